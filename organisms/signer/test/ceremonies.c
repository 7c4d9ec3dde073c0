/* ceremonies.c - cheats and crashes while shares are made. */
#include "bed.h"

#define CHEATER 2u
#define TEN_MINUTES_MS 620000u /* and the lag of machine time */

static const struct signer_order reshare = {signer_order_Reshare};

/* --- deals that anybody can refute ------------------------------------------------------------ */

static enum {
    ONE_MORE,
    ONE_LESS,
    IDENTITY,
    OFF_SUBGROUP,
    OF_ANOTHER,
    OF_OLD_ATTEMPT,
    VALID
} forgery;

/* A deal of a new secret, by any dealer in any attempt. */
static struct threshold_deal other_deal(unsigned node, unsigned dealer, uint32_t attempt)
{
    struct signer_view view = signer_view_of(bed_machine(node), &bed.arena);
    struct mk_peers roster = mk_host_roster(bed_driver(node)->host)->peers;
    struct threshold_ceremony c, then;
    struct threshold_deal deal;

    assert_true(signer_view_ceremony(&c, &view, &bed.key, roster));
    threshold_ceremony_init(&then, c.suite, &bed.key.deployment, attempt, c.kind, c.k, roster);
    c.context = then.context;
    threshold_deal_make(&c, &deal, dealer, (const uint8_t[32]){7}, NULL, &bed.arena);
    return deal;
}

static bool forge_deal(struct signer_word *w, unsigned holder, unsigned node)
{
    struct threshold_deal *deal = &w->u.deal.deal;
    struct mk_b32 *points;

    if (w->tag != signer_word_Deal || holder != CHEATER)
        return false;
    if (forgery >= OF_ANOTHER) {
        *deal = other_deal(node, forgery == OF_ANOTHER ? 1 : holder,
                           w->u.deal.attempt - (forgery == OF_OLD_ATTEMPT));
        return true;
    }
    points = memcpy(mk_arena_take(&bed.arena, 3 * sizeof *points), deal->commitments.p,
                    2 * sizeof *points);
    points[2] = points[1];
    if (forgery == IDENTITY || forgery == OFF_SUBGROUP)
        points[1] = (struct mk_b32){{forgery == IDENTITY}}; /* y = 0 has order 4 */
    deal->commitments =
        MK_BYTES(points, (2 + (forgery == ONE_MORE) - (forgery == ONE_LESS)) * sizeof *points);
    return true;
}

static void test_a_bad_deal_names_its_dealer(void **state)
{
    static const char *const rules[] = {"commitments", "commitments", "encoding",
                                        "encoding",    "possession",  "possession"};

    (void)state;
    for (forgery = 0; forgery < VALID; forgery++) {
        bed_open(1, BED_ED25519);
        bed.tamper = forge_deal;
        bed_expect_fault(CHEATER, rules[forgery]);
        assert_false(bed_machine(1)->state.attempt.running);
    }
}

static void test_a_holder_reshares_only_its_own_share(void **state)
{
    (void)state;
    bed_start("scheme = 2\nthreshold = 2\n", 2);
    forgery = VALID;
    bed.tamper = forge_deal;
    assert_int_equal(bed_order(reshare), 0);
    bed_expect_fault(CHEATER, "constant");
    BED_REFUSED(bed_sign(BED_TEXT("x")), "holders");
    assert_int_equal(bed_last_outcome().result.u.failure.at_fault.n, 1);
}

/* --- complaints ------------------------------------------------------------------------------- */

static bool spoil_first_share(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)node;
    if (w->tag == signer_word_Deal && holder == CHEATER)
        w->u.deal.deal.shares = bed_flipped(w->u.deal.deal.shares, 40);
    return holder == CHEATER;
}

static bool complain_falsely(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)node;
    if (w->tag == signer_word_Good && holder == CHEATER)
        *w = (struct signer_word){signer_word_Complain, .u.complain = {w->u.good.attempt, 3}};
    return holder == CHEATER;
}

static void test_a_complaint_convicts_the_dealer_or_its_author(void **state)
{
    (void)state;
    bed_open(1, BED_SCHNORR);
    bed.tamper = spoil_first_share;
    bed.restless = true;
    bed_expect_fault(CHEATER, "share");
    bed_open(1, BED_SCHNORR);
    bed.tamper = complain_falsely;
    bed_expect_fault(CHEATER, "complaint");
}

static void test_a_dealer_who_does_not_open_is_at_fault(void **state)
{
    (void)state;
    bed_open(1, BED_SCHNORR);
    bed.tamper = spoil_first_share;
    BED_AWAIT(threshold_has(bed_machine(1)->state.attempt.dealt, CHEATER));
    world_kill(bed.w, CHEATER);
    world_run(bed.w, TEN_MINUTES_MS - BED_PATIENCE_MS / 2);
    assert_int_equal(bed_machine(1)->tallies.n, 0);
    bed_expect_fault(CHEATER, "silent");
}

/* Node 3 does not open the first holder's box, so only the transcript tells the two deals apart. */
static bool show_two_deals(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)holder;
    return node == 3 && spoil_first_share(w, CHEATER, node);
}

static void test_holders_who_saw_different_deals_keep_the_old_shares(void **state)
{
    (void)state;
    bed_start(BED_SCHNORR);
    bed.tamper = show_two_deals;
    assert_int_equal(bed_order(reshare), 0);
    world_run(bed.w, 5000);
    assert_int_equal(bed_machine(1)->state.attempt.good, THRESHOLD_ALL(2));
    assert_int_equal(bed_machine(3)->state.attempt.good, THRESHOLD_ONE(3));
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    assert_int_equal(bed.call.epoch, 1);
}

/* --- one key ---------------------------------------------------------------------------------- */

static void test_a_twin_makes_one_key_and_a_signer_adopts_no_other(void **state)
{
    struct signer_command adopt = {.tag = signer_command_Adopt};
    struct mk_arena kept = {0};
    char content[256] = "scheme = 2\nthreshold = 2\ngeneration = 2\nkey = \"";

    (void)state;
    bed_open(1, BED_SCHNORR);
    BED_AWAIT(bed_has_epoch(1));
    BED_REFUSED(bed_say(1, (struct signer_word){signer_word_Join, .u.join = {2, {{9}}}}),
                "key: a twin");
    BED_REFUSED(bed_send(bed_signed(bed_request("x"))), "key:");
    adopt.u.adopt.deployment = bed.key.deployment;
    mk_datum_copy(&adopt.u.adopt.record, &signer_record_type,
                  signer_record_of(bed_machine(1), SIGNER_CURRENT), &kept);
    mk_hex(content + strlen(content), adopt.u.adopt.record.commitments.p, THRESHOLD_SEC1_LEN);
    content[strlen(content)] = '"';

    bed_open(2, content, 3);
    BED_AWAIT(bed_machine(1)->state.time_ms > 0);
    BED_REFUSED(bed_send(adopt), "key: only the operator");
    adopt.u.adopt.deployment = bed_machine(1)->twin;
    BED_REFUSED(bed_send(adopt), "key: it is no record");
    mk_arena_done(&kept);
}

static void test_an_old_share_signs_nothing_until_it_is_replaced(void **state)
{
    struct mk_buf old = {0};
    const char *path;

    (void)state;
    bed_start(BED_BLS);
    path = mk_arena_str(&bed.arena, mk_str_of(bed_driver(CHEATER)->vault.path)).p;
    assert_int_equal(world_disk_read(bed.w, CHEATER, path, &old), 0);
    assert_int_equal(bed_order(reshare), 0);
    BED_AWAIT(bed_has_epoch(2));
    world_kill(bed.w, CHEATER);
    world_disk_put(bed.w, CHEATER, path, mk_buf_bytes(&old));
    world_restart(bed.w, CHEATER);
    BED_AWAIT(strstr(bed_driver(CHEATER)->trouble.text, "share of epoch 1, present 2") != NULL);
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    assert_int_equal(bed_driver(CHEATER)->given, 0);
    assert_int_equal(bed_order(reshare), 0);
    BED_AWAIT(bed_has_epoch(3));
    mk_buf_done(&old);
}

static void test_shares_are_refreshed_by_age_and_only_onto_a_disk(void **state)
{
    (void)state;
    bed_start("refresh = \"30s\"\n" BED_SCHNORR);
    world_disk_fail(bed.w, 3, "shares", MK_ENOSPACE, 1000);
    world_run(bed.w, 45000);
    assert_int_equal(bed_machine(1)->state.attempt.joined, THRESHOLD_ALL(2));
    world_disk_fail(bed.w, 3, NULL, MK_ENOSPACE, 0);
    BED_AWAIT(bed_has_epoch(2));
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    assert_int_equal(bed.call.epoch, 2);
}

/* --- crashes ---------------------------------------------------------------------------------- */

static struct {
    unsigned victim, after, said;
    uint64_t number;
    bool struck;
} crash;

/* Kills the victim once it has sent so many commands: at once, or when the last is committed. */
static void crash_look(struct world *w, void *arg)
{
    const struct signer_driver *d = bed_driver(crash.victim);

    crash.said += d->number != crash.number && d->number != 0;
    crash.number = d->number;
    if (2 * crash.said + !d->sending < crash.after + 2) {
        world_after(w, 1, crash_look, arg);
        return;
    }
    (world_chaos(w, 2) == 0 ? world_kill : world_crash)(w, crash.victim);
    world_restart(w, crash.victim);
    crash.struck = true;
}

/* False: the victim says fewer words in all of it. */
static bool life_with_crash(const char *content, unsigned n, unsigned victim, unsigned after)
{
    memset(&crash, 0, sizeof crash);
    crash.victim = victim;
    crash.after = after;
    bed_open(100 * victim + after, content, n);
    world_link(bed.w, WORLD_ALL, WORLD_ALL,
               (struct world_link){1000, 1500}); /* slower than a look */
    world_after(bed.w, 1, crash_look, NULL);
    bed_create();
    assert_int_equal(bed_sign(BED_TEXT("\0\0\0\0\0\0\0\1")), 0);
    assert_int_equal(bed_order(reshare), 0);
    BED_AWAIT(bed_has_epoch(2));
    assert_int_equal(bed_sign(BED_TEXT("\0\0\0\0\0\0\0\2")), 0);
    assert_int_equal(bed_machine(victim % n + 1)->state.attempt.number, 1);
    assert_int_equal(bed_machine(victim % n + 1)->tallies.n + bed.reused, 0);
    return crash.struck;
}

static void crash_everywhere(const char *content, unsigned n)
{
    for (unsigned victim = 1; victim <= n; victim++) {
        unsigned after = bed_size(3 * victim - 1, 0);

        while (life_with_crash(content, n, victim, after))
            after += bed_size(11, 1);
        assert_true(after >= 12);
    }
}

static void test_a_crash_after_any_word_changes_nothing(void **state)
{
    (void)state;
    crash_everywhere(BED_SCHNORR);
    if (bed_size(0, 1) == 0)
        return;
    crash_everywhere(BED_ECDSA(3));
    crash_everywhere("scheme = 0\nthreshold = 3\ntype_tag = \"beacon-round.v1\"\nrounds = { "
                     "genesis_s = 1, period_s = 30 }\n",
                     5);
}

const struct CMUnitTest ceremony_tests[] = {
    cmocka_unit_test(test_a_bad_deal_names_its_dealer),
    cmocka_unit_test(test_a_holder_reshares_only_its_own_share),
    cmocka_unit_test(test_a_complaint_convicts_the_dealer_or_its_author),
    cmocka_unit_test(test_a_dealer_who_does_not_open_is_at_fault),
    cmocka_unit_test(test_holders_who_saw_different_deals_keep_the_old_shares),
    cmocka_unit_test(test_a_twin_makes_one_key_and_a_signer_adopts_no_other),
    cmocka_unit_test(test_an_old_share_signs_nothing_until_it_is_replaced),
    cmocka_unit_test(test_shares_are_refreshed_by_age_and_only_onto_a_disk),
    cmocka_unit_test(test_a_crash_after_any_word_changes_nothing),
    {0},
};
