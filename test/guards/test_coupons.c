/* test_coupons.c - a Byzantine broker tries to mark a buyer's coupons by using another mint key.
 * The test answers in its place, since an honest committee would refuse such a batch itself. */
#include "signers.h"

#include "broker/commands.h"
#include "world.h"

static const struct mk_scalar published = {{1, 2}}, marking = {{3, 4}}, nonce = {{5}};
static const struct mk_scalar *mint_key;

/* NOLINTNEXTLINE(bugprone-reserved-identifier): the linker's name */
__typeof__(mk_execute_wait) __wrap_mk_execute_wait;

int __wrap_mk_execute_wait(struct mk_bond *b, struct mk_outcome *ret, struct mk_bytes command,
                           enum mk_step step, uint32_t timeout_ms, struct mk_arena *arena,
                           struct mk_fault *reterr)
{
    struct mk_b32 evaluated;
    struct broker_mint mint = {.evaluated = {&evaluated, 1}};
    struct mk_evidenced sent;
    struct span_command outer;
    struct broker_command c;

    (void)b, (void)step, (void)timeout_ms;
    assert_int_equal(mk_decode(&sent, &mk_evidenced_type, command, arena, reterr), 0);
    assert_int_equal(mk_decode(&outer, &span_command_type, sent.command, arena, reterr), 0);
    assert_int_equal(mk_decode(&c, &broker_command_type, outer.u.own.command, arena, reterr), 0);
    assert_int_equal(
        broker_mint_evaluate(mint_key, &evaluated, &mint.proof, c.u.issue.blinded, &nonce), 0);
    *ret = (struct mk_outcome){.answer = mk_encode_in(arena, &broker_mint_type, &mint)};
    return 0;
}

static void test_a_buyer_takes_coupons_only_from_the_published_key(void **state)
{
    const struct broker_content content = {.mint = broker_mint_public(&published)};
    const struct mk_id lot = {{1}}, secret = {{2}};
    const struct coa_component broker = {0};
    struct world *w = world_new(1);
    struct coa_tool tool = {0};
    struct broker_tool b = {&tool, world_node(w, 0), {.content = &content, .broker = &broker}};
    struct broker_shop shop = {&b, &signers_keys[0]};
    struct broker_coupon coupon;

    (void)state;
    mint_key = &published;
    assert_int_equal(broker_shop_collect(&shop, &coupon, 1, &lot, &secret), 0);
    assert_true(broker_coupon_valid(&published, &coupon));
    mint_key = &marking;
    assert_refused(broker_shop_collect(&shop, &coupon, 1, &lot, &secret), b.fault, "not made with");
    mk_arena_done(&tool.arena);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_buyer_takes_coupons_only_from_the_published_key),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
