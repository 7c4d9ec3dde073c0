/* test_intents.c - the router's rules. Cheats are numbered as in lib/span/test/cheats.txt. */
#include "span/test/bed.h"

#include "intents/intents.h"
#include "span/test/observers/lattices.h"
#include "unseal/unseal.h"

#define STEP_MS 1000u
#define WINDOW_MS 2000u
#define OPEN_MS 60000u

static const struct mk_member_id lattices[2] = {{{0xa1}}, {{0xa2}}};
static const struct intents_output wanted = {.amount = 100};
static struct bed_member unseals[2];
static struct bed b;

static struct intents_intent intent(uint64_t nonce)
{
    return (struct intents_intent){.nonce = nonce,
                                   .open_deadline = BED_START_MS + OPEN_MS,
                                   .min_received = {&wanted, 1},
                                   .targets = {lattices, 2}};
}

/* A pool with the intent of this nonce, or with a cut one if the nonce is 0. */
static void pool(unsigned lattice, uint64_t slot, uint64_t nonce)
{
    const struct intents_intent x = intent(nonce);
    struct unseal_order order = {0};
    const struct unseal_pool item = {slot, .orders = {&order, 1}};
    struct mk_buf tx = {0};

    mk_buf_put_str(&tx, INTENTS_PREFIX);
    mk_encode(&tx, &intents_intent_type, &x);
    order.tx = MK_BYTES(tx.p, tx.n - (nonce == 0));
    bed_done(&b, bed_say(&b, &unseals[lattice], &item));
    mk_buf_done(&tx);
}

static void open_router(const char *keys)
{
    lattices_start(&b, &intents_service, keys, &unseal_evidence, lattices, unseals, 2);
    pool(0, 10, 0);
    pool(1, 50, 0);
}

/* A command's window begins with the next step of machine time. */
static void end_window(void)
{
    bed_pass(&b, STEP_MS);
    bed_pass(&b, WINDOW_MS);
}

static int publish(struct intents_intent x)
{
    return bed_send(&b, &b.operator_, &intents_command_type,
                    &(struct intents_command){intents_command_Publish, .u.publish = x});
}

/* Each amount comes from a solver of its own. */
static int quote(struct mk_id id, struct mk_member_id target, uint8_t amount)
{
    return bed_send(
        &b, &(struct mk_key){.peer = {{amount}}}, &intents_command_type,
        &(struct intents_command){intents_command_Quote, .u.quote = {id, target, amount}});
}

static struct intents_entries routed(unsigned lattice, uint64_t slot)
{
    const struct intents_routed *r =
        bed_entry(&b, INTENTS_ROUTED, &(struct society_at){lattices[lattice], slot});

    return r != NULL ? r->intents : (struct intents_entries){0};
}

static void the_best_quote_wins_among_many(void **state)
{
    struct mk_id id;

    (void)state;
    open_router("");
    bed_done(&b, publish(intent(1)));
    assert_int_equal(mk_decode(&id, &mk_id_type, b.answer, NULL, NULL), 0);
    bed_refused(&b, quote(id, lattices[0], 99), "amount:");
    bed_refused(&b, quote(id, (struct mk_member_id){{1}}, 200), "target:");
    for (uint8_t i = 1; i <= INTENTS_QUOTES_MAX; i++)
        bed_done(&b, quote(id, lattices[0], 100 + i));
    bed_refused(&b, quote(id, lattices[0], 100), "amount:");
    bed_done(&b, quote(id, lattices[1], 150));
    end_window();
    assert_int_equal(routed(1, 51).v[0].amount, 150);
    assert_int_equal(routed(1, 51).v[0].solver.v.b[0], 150);
    bed_refused(&b, quote(id, lattices[1], 200), "intent:");
    bed_close(&b);
}

static void intents_wait_for_room_until_their_deadline(void **state)
{
    (void)state;
    open_router("room = 2\nkeep = 3");
    bed_done(&b, publish(intent(1)));
    end_window();
    for (uint64_t nonce = 2; nonce <= 7; nonce++)
        bed_done(&b, publish(intent(nonce)));
    end_window();
    assert_true(routed(0, 11).n == 2 && routed(1, 51).n == 2);
    pool(0, 11, 0);
    end_window();
    assert_int_equal(routed(0, 12).n, 2);
    bed_advance(&b, OPEN_MS + 1);
    pool(0, 15, 0);
    end_window();
    assert_true(routed(0, 16).n == 0 && routed(0, 12).n == 2 && routed(0, 11).n == 0);
    bed_refused(&b, publish(intent(8)), "open_deadline:");
    bed_refused(&b, publish((struct intents_intent){.open_deadline = UINT64_MAX}), "targets:");
    bed_close(&b);
}

static void cheat_41_one_intent_on_two_lattices(void **state)
{
    (void)state;
    open_router("");
    pool(1, 51, 1);
    pool(0, 11, 1);
    end_window();
    assert_true(routed(0, 12).n == 1 && routed(0, 12).v[0].seen.v.clock == 51);
    pool(0, 12, 1);
    bed_done(&b, publish(intent(1)));
    end_window();
    assert_int_equal(bed_length(&b, INTENTS_ROUTED), 1);
    bed_close(&b);
}

static void cheat_42_a_target_stalls(void **state)
{
    (void)state;
    open_router("");
    bed_advance(&b, 10 * WINDOW_MS);
    pool(1, 60, 1);
    end_window();
    assert_true(routed(0, 11).n == 0 && routed(1, 61).n == 1);
    bed_close(&b);
}

static void an_intent_after_a_rest_has_its_whole_window(void **state)
{
    (void)state;
    open_router("");
    bed_done(&b, publish(intent(1)));
    bed_pass(&b, 3); /* the median first moves to another member's old reading */
    bed_pass(&b, 5 * WINDOW_MS);
    bed_pass(&b, WINDOW_MS - 1);
    assert_int_equal(routed(0, 11).n, 0);
    bed_pass(&b, 1);
    assert_int_equal(routed(0, 11).n, 1);
    bed_close(&b);
}

static int execute(const struct mk_key *by, struct intents_command c)
{
    return bed_send(&b, by, &intents_command_type, &c);
}

static void one_key_has_a_share_and_what_is_open_ends(void **state)
{
    const struct mk_key careless = {.peer = {{1}}}, other = {.peer = {{2}}};
    struct intents_command c = {intents_command_Publish, .u.publish = intent(0)};
    struct intents_command withdraw = {intents_command_Withdraw};

    (void)state;
    lattices_start(&b, &intents_service, "", &unseal_evidence, lattices, unseals, 2);
    c.u.publish.open_deadline = UINT64_MAX;
    for (b.hurried = true; execute(&careless, c) == 0; c.u.publish.nonce++)
        memcpy(&withdraw.u.withdraw.id, b.answer.p, sizeof withdraw.u.withdraw.id);
    b.hurried = false;
    bed_refused(&b, execute(&careless, c), "full: this key has its share");
    bed_refused(&b, execute(&other, withdraw), "sender:");
    bed_done(&b, execute(&careless, withdraw));
    bed_done(&b, execute(&careless, c));
    c.u.publish.nonce++;
    bed_done(&b, execute(&other, c));
    memcpy(&withdraw.u.withdraw.id, b.answer.p, sizeof withdraw.u.withdraw.id);
    bed_done(&b, execute(&b.operator_, withdraw));
    end_window();
    bed_pass(&b, INTENTS_OPEN_MAX_MS);
    assert_int_equal(bed_cap(&b, "open_intents").used, INTENTS_OPEN_MAX * 4 / 5 + 1);
    end_window();
    assert_int_equal(bed_cap(&b, "open_intents").used, 0);
    bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_best_quote_wins_among_many),
        cmocka_unit_test(intents_wait_for_room_until_their_deadline),
        cmocka_unit_test(cheat_41_one_intent_on_two_lattices),
        cmocka_unit_test(cheat_42_a_target_stalls),
        cmocka_unit_test(an_intent_after_a_rest_has_its_whole_window),
        cmocka_unit_test(one_key_has_a_share_and_what_is_open_ends),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
