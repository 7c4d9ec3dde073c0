/* one_member.c - what one member of four can log under majority trust. */
#include "bed.h"

#include "compute/card.h"
#include "node/node.h"
#include "web/text.h"

#define LIAR 2u
#define MAJORITY "trust = \"majority\"\n"
#define FROST "scheme = 2\nthreshold = 3\n"
#define ECDSA "scheme = 4\nthreshold = 3\n"
#define VALIDATOR                                                               \
    "scheme = 1\nthreshold = 3\ntype_tag = \"eth2-validator.v1\"\nchain = \"01" \
    "00000000000000000000000000000000000000000000000000000000000000\"\n"

static void await_revision(void)
{
    for (unsigned i = 1; i <= bed.n; i++) {
        BED_AWAIT(bed_machine(i)->base.machine.revision == SIGNER_REVISION_NEWEST &&
                  bed_machine(i)->state.time_ms > 0);
    }
}

static void start(const char *content)
{
    bed_open_with(1, MAJORITY, content, 4);
    bed_create();
    await_revision();
    world_run(bed.w, 500);
    bed.restless = true;
}

static struct signer_command word_of(unsigned holder, struct signer_word word)
{
    return (struct signer_command){
        signer_command_Word,
        .u.word = signer_sign_word(bed_driver(holder), &bed.key.deployment, word)};
}

static void say(unsigned holder, struct signer_word word)
{
    assert_int_equal(bed_log(holder, word_of(holder, word)), 0);
}

/* From then on, the drivers of exactly these members send no words. */
static void silence(uint16_t members)
{
    for (unsigned i = 1; i <= bed.n; i++) {
        bed_driver(i)->quiet_until_ms = threshold_has(members, i) ? UINT64_MAX : 0;
        signer_wake(bed_driver(i));
    }
}

static const struct signer_job *only_job(void)
{
    BED_AWAIT(bed_machine(1)->jobs.n == 1);
    return coa_table_at(&bed_machine(1)->jobs, 0);
}

static struct signer_holders holders(void)
{
    return signer_holders_of(bed_machine(1), mk_host_roster(bed_driver(1)->host)->peers);
}

/* --- a deal that cancels a coefficient -------------------------------------------------------- */

static struct signer_word held[THRESHOLD_SLOTS];

static bool hold_deals(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)node;
    if (w->tag != signer_word_Deal && w->tag != signer_word_PageDeal)
        return false;
    mk_datum_copy(&held[holder], &signer_word_type, w, &bed.arena);
    *w = (struct signer_word){signer_word_Reopen};
    return true;
}

/* Plays holders who all accept shares that do not fit. */
static bool accept_any_share(struct signer_word *w, unsigned holder, unsigned node)
{
    static const uint8_t sealed[SIGNER_SEALED_LEN(1)];
    const struct signer_machine *m = bed_machine(node);
    const struct signer_page_row *page = signer_page_of(m, SIGNER_PAGE_DRAFT, 1);
    const struct signer_record *draft = signer_record_of(m, SIGNER_DRAFT);
    uint32_t attempt = m->state.attempt.number;

    if (w->tag != signer_word_Complain)
        return false;
    if (page != NULL)
        *w = (struct signer_word){
            signer_word_PageKeep,
            .u.page_keep = {attempt, 1, mk_hash(page->commitments), {sealed, sizeof sealed}}};
    else if (draft != NULL)
        *w = (struct signer_word){
            signer_word_Good,
            .u.good = {attempt, signer_host_sign(bed_driver(holder), SIGNER_TAG_KEY,
                                                 &signer_record_type, draft)}};
    return true;
}

static uint8_t *second_commitment(unsigned dealer)
{
    const struct signer_word *w = &held[dealer];
    const struct threshold_deal *d =
        w->tag == signer_word_Deal ? &w->u.deal.deal : w->u.page_deal.deals.v;

    return (uint8_t *)d->commitments.p + mk_point_len(bed.key.suite);
}

/* The liar sees the others' deals before they are logged, and is not the last to deal. */
static void deal_to_cancel(bool page)
{
    uint16_t dealers = THRESHOLD_ALL(page ? 4 : 3);
    struct mk_point sum = {{0}}, term;
    struct mk_scalar own = {{1}}, weight = {{1}};
    const struct mk_suite *s;

    start(page ? VALIDATOR : FROST);
    s = bed.key.suite;
    memset(held, 0, sizeof held);
    bed.tamper = hold_deals;
    assert_int_equal(bed_order((struct signer_order){
                         page ? signer_order_Grow : signer_order_Reshare, .u.grow = {1}}),
                     0);
    THRESHOLD_EACH (i, dealers) {
        BED_AWAIT(held[i].tag != 0);
    }
    silence(THRESHOLD_ALL(4));
    world_run(bed.w, 500);
    THRESHOLD_EACH (i, dealers & ~THRESHOLD_ONE(LIAR)) {
        if (!page) {
            threshold_lagrange(s, &own, dealers, LIAR);
            threshold_lagrange(s, &weight, dealers, i);
        }
        mk_scalar_do(s, &weight, &weight, '/', &own);
        assert_int_equal(mk_point_decode(s, &term, second_commitment(i)), 0);
        threshold_add_multiple(s, &sum, &weight, &term);
    }
    mk_point_negate(s, &sum, &sum);
    mk_point_encode(s, second_commitment(LIAR), &sum);
    THRESHOLD_EACH (i, dealers)
        say(i, held[i]);
    bed.tamper = NULL;
    silence(0);
}

static void test_one_member_is_blamed_for_its_cancelling_deal(void **state)
{
    (void)state;
    for (unsigned page = 0; page < 2; page++) {
        deal_to_cancel(page);
        bed_expect_fault(LIAR, "share");
    }
}

static void test_one_member_gets_no_cancelled_coefficient_installed(void **state)
{
    (void)state;
    for (unsigned page = 0; page < 2; page++) {
        deal_to_cancel(page);
        bed.tamper = accept_any_share;
        BED_AWAIT(page ? bed_machine(1)->validators.n == 1 : bed_has_epoch(2));
        assert_int_equal(bed_machine(1)->state.attempt.number, 2);
    }
}

/* --- commands of clients ---------------------------------------------------------------------- */

static void test_one_member_raises_no_guard_until_the_acl_admits_it(void **state)
{
    struct signer_key_duty far = {
        .duty = {.chain = {{1}}, .duty = {signer_object_Block, .u.block = {1000000}}}};
    const struct signer_command duties = {signer_command_Duties, .u.duties = {{&far, 1}}};
    struct signer_request r;

    (void)state;
    start(VALIDATOR);
    far.key = signer_page_key(bed.key.content.key, 1, 0);
    r = bed_request("");
    r.body = mk_encode_in(&bed.arena, &signer_duty_type, &far.duty);
    BED_REFUSED(bed_log(LIAR, duties), "tickets:");
    BED_REFUSED(bed_log(LIAR, bed_signed(r)), "tickets:");
    BED_REFUSED(bed_log(LIAR, (struct signer_command){signer_command_LeafRequest,
                                                      .u.leaf = {bed_signed(r).u.request}}),
                "tickets:");
    assert_false(bed_machine(LIAR)->state.guard.highest.slot.some);
    assert_int_equal(bed_machine(LIAR)->state.requests, 0);
    assert_int_equal(bed_send(duties), 0);
    BED_AWAIT(bed_machine(LIAR)->state.guard.highest.slot.some);
}

static void test_one_member_is_served_as_a_client_that_the_acl_admits(void **state)
{
    (void)state;
    start(FROST);
    world_kill(bed.w, LIAR);
    bed_connect_as(&bed.keys[LIAR]);
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
}

static struct signer_command card_of(const struct mk_key *key)
{
    struct signer_command c = {signer_command_Card,
                               .u.card = {key->peer, key->peer, MK_STR("n9:7000"),
                                          .refreshed_ms = bed_machine(LIAR)->state.time_ms}};

    mk_sign_value(&signer_card_type, &c.u.card, SIGNER_TAG_CARD, &bed.key.deployment, key);
    return c;
}

static void test_one_member_lists_half_of_the_providers_at_most(void **state)
{
    struct mk_key key;

    (void)state;
    start(FROST);
    bed.restless = false;
    for (unsigned i = 0; i <= 512; i++) {
        mk_key_from_seed(&key, (const uint8_t[32]){'p', (uint8_t)i, (uint8_t)(i >> 8)});
        assert_int_equal(bed_log(LIAR, card_of(&key)), i < 512 ? 0 : MK_EREFUSED);
    }
    assert_int_equal(bed_send(card_of(&key)), 0);
    assert_int_equal(bed_log(3, card_of(&bed.keys[3])), 0);
}

static void test_one_member_blocks_no_import_by_naming_a_source(void **state)
{
    struct signer_command adopt = {signer_command_Adopt};
    static struct mk_arena kept;

    (void)state;
    bed_open(1, BED_SCHNORR);
    BED_AWAIT(bed_has_epoch(1));
    adopt.u.adopt.deployment = bed.key.deployment;
    mk_datum_copy(&adopt.u.adopt.record, &signer_record_type,
                  signer_record_of(bed_machine(1), SIGNER_CURRENT), &kept);
    bed_open_with(1, MAJORITY,
                  mk_arena_printf(&kept, FROST "key = \"%s\"\n",
                                  web_hex(bed_machine(1)->key.content.key, &kept)),
                  4);
    await_revision();
    BED_REFUSED(bed_log(LIAR, adopt), "only the operator");
    bed_connect_as(&bed.operator_);
    assert_int_equal(bed_send(adopt), 0);
    BED_AWAIT(bed_machine(1)->state.attempt.kind == THRESHOLD_CARRY);
    assert_int_equal(bed_order((struct signer_order){signer_order_Reshare}), 0);
    BED_AWAIT(bed_machine(1)->state.attempt.kind == THRESHOLD_IMPORT);
    mk_arena_done(&kept);
}

/* --- words ------------------------------------------------------------------------------------ */

static void test_one_member_cannot_outdate_a_word_by_logging_the_next(void **state)
{
    struct signer_command first, second;
    struct signer_word boot = {signer_word_Boot};

    (void)state;
    start(FROST);
    silence(THRESHOLD_ALL(4));
    boot.u.boot = bed_driver(3)->boot;
    first = word_of(3, boot);
    second = word_of(3, boot);
    BED_REFUSED(bed_log(LIAR, second), "peer:");
    assert_int_equal(bed_log(3, first), 0);
}

static void name_absent(unsigned witness, uint16_t holder)
{
    say(witness,
        (struct signer_word){signer_word_Absent, .u.absent = {only_job()->binding, {&holder, 1}}});
    world_run(bed.w, 100);
}

static void test_one_member_makes_nobody_absent(void **state)
{
    (void)state;
    start(FROST);
    silence(THRESHOLD_ALL(4));
    assert_int_equal(bed_send(bed_signed(bed_request("x"))), 0);
    assert_int_equal(only_job()->bound, THRESHOLD_ALL(3));
    name_absent(LIAR, 3);
    name_absent(LIAR, 3);
    name_absent(4, 1);
    assert_int_equal(holders().awake, THRESHOLD_ALL(4));
    name_absent(4, 3);
    assert_int_equal(holders().awake, THRESHOLD_ALL(4) & ~THRESHOLD_ONE(3));
    name_absent(LIAR, 1); /* member 4 said so of the earlier binding */
    assert_true(threshold_has(holders().awake, 1));
    silence(0);
    assert_int_equal(bed_last_outcome().result.tag, signer_result_Signed);
    assert_int_equal(bed_machine(1)->notices.n, 0);
}

static void test_one_member_is_passed_over_when_silent(void **state)
{
    (void)state;
    for (unsigned ecdsa = 0; ecdsa < 2; ecdsa++) {
        start(ecdsa ? ECDSA : FROST);
        world_kill(bed.w, LIAR);
        assert_int_equal(bed_sign(BED_TEXT("x")), 0);
        world_run(bed.w, 100);
        assert_false(threshold_has(holders().awake, LIAR));
        assert_int_equal(bed_machine(1)->tallies.n + bed_machine(1)->notices.n, 0);
    }
}

static bool spoil_partial(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)holder, (void)node;
    for (size_t i = 0; w->tag == signer_word_Signed && i < w->u.combined.partials.n; i++) {
        struct signer_partial *p = (struct signer_partial *)&w->u.combined.partials.v[i];

        if (p->number != LIAR)
            continue;
        p->share = bed_flipped(p->share, p->share.n - 1);
        mk_sign_value(&signer_partial_type, p, SIGNER_TAG_PARTIAL, &bed.key.deployment,
                      &bed.keys[LIAR]);
        w->u.combined.signature.n = 0;
    }
    return true;
}

/* These holders boot while the liar's partial is disputed. The liar says nothing else. */
static void boot_in_dispute(uint16_t booting)
{
    start(ECDSA);
    silence(booting | THRESHOLD_ONE(LIAR));
    bed.tamper = spoil_partial;
    assert_int_equal(bed_send(bed_signed(bed_request("x"))), 0);
    BED_AWAIT(only_job()->disputed.n > 0);
    assert_int_equal(only_job()->bound & booting, booting);
    THRESHOLD_EACH (i, booting)
        say(i, (struct signer_word){signer_word_Boot, .u.boot = {{{7}}, bed_driver(i)->boot.kex}});
    world_run(bed.w, 200);
    bed.tamper = NULL;
}

static void test_one_member_ends_no_dispute_by_booting(void **state)
{
    (void)state;
    boot_in_dispute(THRESHOLD_ONE(LIAR));
    bed_expect_fault(LIAR, "partial");
    assert_int_equal(bed_last_outcome().result.tag, signer_result_Signed);
    boot_in_dispute(THRESHOLD_ONE(3));
    bed_expect_fault(LIAR, "silent");
    boot_in_dispute(THRESHOLD_ONE(LIAR) | THRESHOLD_ONE(3));
    assert_int_equal(bed_last_outcome().result.tag, signer_result_Signed);
    assert_int_equal(bed_machine(1)->tallies.n + bed.reused, 0);
}

static void test_one_member_stops_no_request_by_booting_repeatedly(void **state)
{
    struct signer_word boot = {signer_word_Boot};

    (void)state;
    for (unsigned ecdsa = 0; ecdsa < 2; ecdsa++) {
        start(ecdsa ? ECDSA : FROST);
        silence(THRESHOLD_ALL(4));
        assert_int_equal(bed_send(bed_signed(bed_request("x"))), 0);
        assert_true(threshold_has(only_job()->bound, LIAR));
        for (uint8_t i = 0; bed_machine(1)->state.successes == 0; i++) {
            assert_true(i < 20);
            boot.u.boot = (struct signer_boot){{{i}}, bed_driver(LIAR)->boot.kex};
            say(LIAR, boot);
            silence(THRESHOLD_ONE(LIAR));
            world_run(bed.w, 100);
        }
    }
}

const struct CMUnitTest one_member_tests[] = {
    cmocka_unit_test(test_one_member_is_blamed_for_its_cancelling_deal),
    cmocka_unit_test(test_one_member_gets_no_cancelled_coefficient_installed),
    cmocka_unit_test(test_one_member_raises_no_guard_until_the_acl_admits_it),
    cmocka_unit_test(test_one_member_is_served_as_a_client_that_the_acl_admits),
    cmocka_unit_test(test_one_member_lists_half_of_the_providers_at_most),
    cmocka_unit_test(test_one_member_blocks_no_import_by_naming_a_source),
    cmocka_unit_test(test_one_member_cannot_outdate_a_word_by_logging_the_next),
    cmocka_unit_test(test_one_member_makes_nobody_absent),
    cmocka_unit_test(test_one_member_is_passed_over_when_silent),
    cmocka_unit_test(test_one_member_ends_no_dispute_by_booting),
    cmocka_unit_test(test_one_member_stops_no_request_by_booting_repeatedly),
    {0},
};
