/* A distant client sends its write to all members, and joins their signatures itself
 * (spec/trust.md, "Direct writes"). */
#include "outsider.h"

#include "group/group_int.h"
#include "group/requests/exec.h"
#include "group/simplex/driver_int.h"
#include "reader/direct.h"

#include <mosaik/values.h>

#define MEMBERS 4U
#define RTT_MS 80U
#define QUICK_MS (32U * RTT_MS / 10U)
#define LIAR 0U

enum lie { LIE_NONE, LIE_OUTCOME, LIE_LINK, LIE_SIGNATURE, LIE_NAME, LIE_SILENCE };
enum conduct { SERVES, IGNORES, REFUSES, KEEPS_COPIES };

static struct bed {
    struct issuer issuer;
    struct cluster *c;
    struct outsider *x;
    enum lie lie;
    unsigned lies_told;
    enum conduct conduct[MEMBERS];
    struct mk_conv_cbs honest, faulty;
} bed;

/* --- faulty members --------------------------------------------------------------------------- */

static void falsify(struct mk_exec_answer *a, struct mk_arena *arena)
{
    struct mk_commit_proof *proof = (void *)(uintptr_t)a->proofs.v;
    struct mk_peer_signature *signature = (void *)(uintptr_t)proof->certificate.signatures.v;
    const struct mk_exec_outcomes *all =
        mk_decode_in(arena, &mk_exec_outcomes_type, a->outcome.answer);
    const struct mk_exec_outcome refusal = {all->v[0].id, {(uint32_t)-MK_EREFUSED, MK_STR("no")}};

    bed.lies_told++;
    if (bed.lie == LIE_OUTCOME)
        a->outcome.answer =
            mk_encode_in(arena, &mk_exec_outcomes_type, &(struct mk_exec_outcomes){&refusal, 1});
    if (bed.lie == LIE_LINK)
        proof->commit.commit.b[0] ^= 1;
    if (bed.lie == LIE_SIGNATURE || bed.lie == LIE_NAME)
        signature->signature.b[0] ^= 1;
    if (bed.lie == LIE_NAME)
        signature->peer = bed.c->peers[1];
}

static void on_request(struct mk_conv *conv, struct mk_bytes bytes)
{
    struct mk_exec_conv *x = conv->owner;
    struct mk_arena arena = {0};
    const struct mk_exec_request *r = mk_decode_in(&arena, &mk_exec_request_type, bytes);
    enum conduct conduct = SERVES;

    for (unsigned i = 0; i < MEMBERS && r->tag != mk_exec_request_Time; i++)
        conduct = x->g == cluster_group(bed.c, i) ? bed.conduct[i] : conduct;
    if (conduct == REFUSES || (conduct == KEEPS_COPIES && r->tag != mk_exec_request_Copy))
        mk_exec_error(x, r->u.write.ids.v[0], MK_EXEC_STEP_TURNED_AWAY, MK_EREFUSED, "no");
    if (conduct == SERVES)
        bed.honest.message(conv, bytes);
    else
        mk_conv_consumed(conv, bytes.n);
    mk_arena_done(&arena);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
__typeof__(mk_conv_sendv) __real_mk_conv_sendv, __wrap_mk_conv_sendv;
__typeof__(mk_exec_accept) __real_mk_exec_accept, __wrap_mk_exec_accept;

int __wrap_mk_conv_sendv(struct mk_conv *conv, const struct mk_bytes *parts, size_t n)
{
    struct mk_arena arena = {0};
    struct mk_buf whole = {0};
    struct mk_exec_answer *a = NULL;
    int rv = 0;

    if (bed.lie != LIE_NONE && conv->cbs == &bed.faulty &&
        ((struct mk_exec_conv *)conv->owner)->g == cluster_group(bed.c, LIAR)) {
        for (size_t i = 0; i < n; i++)
            mk_buf_put(&whole, parts[i].p, parts[i].n);
        a = mk_decode_in(&arena, &mk_exec_answer_type, mk_buf_bytes(&whole));
    }
    if (a == NULL || (a->step != MK_EXEC_STEP_SIGNED && bed.lie != LIE_SILENCE)) {
        rv = __real_mk_conv_sendv(conv, parts, n);
    } else if (bed.lie != LIE_SILENCE) {
        falsify(a, &arena);
        rv = __real_mk_conv_sendv(
            conv, (struct mk_bytes[]){mk_encode_in(&arena, &mk_exec_answer_type, a)}, 1);
    }
    mk_buf_done(&whole);
    mk_arena_done(&arena);
    return rv;
}

unsigned __wrap_mk_exec_accept(struct mk_group *g, struct mk_conv *conv,
                               const struct mk_exec_hello *h, char detail[MK_REASON_MAX])
{
    const unsigned close = __real_mk_exec_accept(g, conv, h, detail);

    if (close == 0) {
        bed.faulty = bed.honest = *conv->cbs;
        bed.faulty.message = on_request;
        conv->cbs = &bed.faulty;
    }
    return close;
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

/* --- the bed ---------------------------------------------------------------------------------- */

static struct world_link link_of(unsigned rtt_ms)
{
    return (struct world_link){rtt_ms * 500, rtt_ms * 500 + 100};
}

static void set_client_distance(unsigned member, unsigned rtt_ms)
{
    world_link(bed.c->w, OUTSIDER_NODE, member, link_of(rtt_ms));
    world_link(bed.c->w, member, OUTSIDER_NODE, link_of(rtt_ms));
}

/* The client has written once, through that member, and so is admitted. */
static void begin(unsigned rtt_ms, unsigned member)
{
    bed = (struct bed){0};
    issuer_open(&bed.issuer, /* readers_too= */ false);
    bed.issuer.trust = MK_TRUST_MAJORITY;
    bed.c = issuer_committee(&bed.issuer, 7);
    world_link(bed.c->w, WORLD_ALL, WORLD_ALL, link_of(rtt_ms));
    bed.x = outsider_new(bed.c, &bed.issuer, WALL_START_S + DAY_S);
    world_run(bed.c->w, 20000);
    assert_true(mk_chooser_prefer(&bed.x->client->chooser, &bed.c->peers[member]));
    assert_int_equal(outsider_execute(bed.x, "set k 0"), 0);
    world_run(bed.c->w, 2000);
}

static void end(void)
{
    outsider_free(bed.x);
    cluster_free(bed.c);
    issuer_close(&bed.issuer);
}

static uint64_t receipts(void)
{
    struct mk_state *st = cluster_group(bed.c, 1)->st;

    return mk_state_surface(st, mk_state_surfaces(st)->n)->index;
}

static uint64_t ticks(void)
{
    return mk_group_surfaces(cluster_group(bed.c, 1))->v[CLUSTER_TICKS].index;
}

/* Each write takes so long at most, and is logged once. */
static void write_several(uint64_t most_ms)
{
    const uint64_t receipts_before = receipts(), ticks_before = ticks();

    for (unsigned i = 0; i < 2 * MEMBERS; i++) {
        const uint64_t began = world_time(bed.c->w);

        assert_int_equal(outsider_execute(bed.x, "tick 1"), 0);
        assert_in_range(world_time(bed.c->w) - began, 0, most_ms);
    }
    world_run(bed.c->w, 2000);
    assert_int_equal(receipts() - receipts_before, 2 * MEMBERS);
    assert_int_equal(ticks() - ticks_before, 2 * MEMBERS);
}

static bool is_ignored(unsigned member)
{
    const struct mk_direct *d = bed.x->client->direct;

    for (size_t i = 0; i < d->n; i++)
        if (mk_peer_eq(&d->members[i].peer, &bed.c->peers[member]))
            return d->members[i].is_ignored;
    fail();
    return false;
}

/* --- tests ------------------------------------------------------------------------------------ */

static void test_a_write_takes_three_round_trips_whoever_leads(void **state)
{
    (void)state;
    begin(RTT_MS, 2);
    write_several(QUICK_MS);
    assert_string_equal(bed.x->said, "");
    end();
}

static void test_a_near_client_sends_no_copies(void **state)
{
    (void)state;
    begin(1, 2);
    write_several(QUICK_MS);
    assert_null(bed.x->client->direct);
    end();
}

static void test_a_write_that_comes_after_its_copies_is_not_logged_again(void **state)
{
    (void)state;
    for (unsigned late = 1; late <= 2; late++) { /* a copy, and the write itself */
        uint64_t before;

        begin(RTT_MS, 2);
        set_client_distance(late, 5 * RTT_MS + 20);
        before = receipts();
        assert_int_equal(outsider_execute(bed.x, "tick 1"), 0);
        world_run(bed.c->w, 2000);
        for (unsigned i = 0; i < MEMBERS; i++) /* each member leads */
            assert_int_equal(cluster_set(bed.c, "a", "2", 10000), 0);
        world_run(bed.c->w, 1000);
        assert_int_equal(receipts() - before, 1 + MEMBERS);
        end();
    }
}

/* Its answer arrives first, and spoils an honest member's quorum; or third, and completes one. */
static void test_a_liar_changes_no_outcome_and_costs_no_wait(void **state)
{
    (void)state;
    for (unsigned k = 2 * LIE_OUTCOME; k < 2 * LIE_SILENCE; k++) {
        const enum lie lie = k / 2;
        const bool is_first = k % 2 != 0;
        /* Only the answer that completes a quorum is read. */
        const bool is_noticed = !is_first || lie >= LIE_SIGNATURE;

        begin(RTT_MS, 1);
        set_client_distance(LIAR, is_first ? RTT_MS - 8 : RTT_MS + 8);
        set_client_distance(3, RTT_MS + 16);
        bed.lie = lie;
        write_several(QUICK_MS + 16);
        assert_in_range(bed.lies_told, 1, UINT32_MAX);
        for (unsigned i = 0; i < MEMBERS; i++)
            assert_int_equal(is_ignored(i), i == LIAR && is_noticed);
        end();
    }
}

static void test_a_silent_member_in_use_costs_no_wait(void **state)
{
    (void)state;
    begin(RTT_MS, LIAR);
    bed.lie = LIE_SILENCE;
    write_several(QUICK_MS);
    end();
}

static bool has_copy(void *member)
{
    return cluster_group(bed.c, *(unsigned *)member)->pending.table.n > 0;
}

static void test_a_lone_copy_skips_no_leader_until_its_client_asks_for_it(void **state)
{
    unsigned holder = 1;
    const struct mk_sx *x;

    (void)state;
    begin(RTT_MS, LIAR);
    x = cluster_group(bed.c, holder)->simplex;
    holder += mk_peer_eq(&x->current->peers[mk_sx_status(x).leader], &bed.c->peers[holder]);
    for (unsigned i = 0; i < MEMBERS; i++)
        bed.conduct[i] = i == holder ? SERVES : IGNORES;
    bed.x->ended = false;
    assert_int_equal(mk_client_execute(bed.x->client, &bed.x->call, mk_str_bytes(MK_STR("tick 1")),
                                       MK_WANT_CERTIFIED, 20000),
                     0);
    assert_true(world_run_until(bed.c->w, has_copy, &holder, 1000));
    world_run(bed.c->w, 2ul * RTT_MS);
    for (unsigned i = 0; i < MEMBERS; i++)
        assert_true(mk_sx_status(cluster_group(bed.c, i)->simplex).idle);
    assert_int_equal(ticks(), 0);
    assert_true(world_run_until(bed.c->w, outsider_has_ended, bed.x, 30000));
    assert_int_equal(bed.x->status, 0);
    assert_int_equal(ticks(), 1);
    end();
}

/* Nobody takes the cancellation either. */
static void test_a_refusal_is_not_final_while_a_member_may_hold_a_copy(void **state)
{
    (void)state;
    for (unsigned keeps = 0; keeps < 2; keeps++) {
        begin(RTT_MS, 1);
        for (unsigned i = 0; i < MEMBERS; i++)
            bed.conduct[i] = keeps && i == LIAR ? KEEPS_COPIES : REFUSES;
        assert_int_equal(outsider_execute(bed.x, "tick 1"), keeps ? MK_ETIMEDOUT : MK_EREFUSED);
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_write_takes_three_round_trips_whoever_leads),
        cmocka_unit_test(test_a_near_client_sends_no_copies),
        cmocka_unit_test(test_a_write_that_comes_after_its_copies_is_not_logged_again),
        cmocka_unit_test(test_a_liar_changes_no_outcome_and_costs_no_wait),
        cmocka_unit_test(test_a_silent_member_in_use_costs_no_wait),
        cmocka_unit_test(test_a_lone_copy_skips_no_leader_until_its_client_asks_for_it),
        cmocka_unit_test(test_a_refusal_is_not_final_while_a_member_may_hold_a_copy),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
