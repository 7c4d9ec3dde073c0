/* partials.c - cheats while a signature is made. */
#include "bed.h"

#include "group/certificates/seals.h"
#include "node/node.h"

#include "compute/card.h"
#include "net/net.h"

#define CHEATER 2u

/* Signs until the cheater has had its turn. */
static void sign_until_fault(const char *rule)
{
    for (unsigned i = 0; i < 10 && bed_machine(1)->tallies.n == 0; i++)
        assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    bed_expect_fault(CHEATER, rule);
}

static bool flip_partial(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)holder, (void)node;
    for (size_t i = 0; w->tag == signer_word_Signed && i < w->u.combined.partials.n; i++) {
        struct signer_partial *p = (struct signer_partial *)&w->u.combined.partials.v[i];

        if (p->number != CHEATER)
            continue;
        p->share = bed_flipped(p->share, p->share.n - 1);
        mk_sign_value(&signer_partial_type, p, SIGNER_TAG_PARTIAL, &bed.key.deployment,
                      &bed.keys[CHEATER]);
        w->u.combined.signature.n = 0;
        return true;
    }
    return false;
}

static void flip_partials_of(const char *content, unsigned n, const char *rule)
{
    bed_start(content, n);
    bed.tamper = flip_partial;
    bed.restless = true;
    sign_until_fault(rule);
    assert_int_equal(bed.reused, 0);
}

static void test_a_wrong_partial_names_its_holder_and_others_sign(void **state)
{
    (void)state;
    flip_partials_of(BED_ED25519, "partial");
    flip_partials_of("type_tag = \"bip340-bytes.v1\"\n" BED_SCHNORR, "partial");
    flip_partials_of(BED_ECDSA(4), "proof");
    flip_partials_of("scheme = 5\nthreshold = 2\n", 3, "partial");
}

static void test_a_holder_who_does_not_prove_is_at_fault(void **state)
{
    (void)state;
    bed_start(BED_ECDSA(3));
    bed.tamper = flip_partial;
    assert_int_equal(bed_send(bed_signed(bed_request("x"))), 0);
    BED_AWAIT(bed_driver(CHEATER)->given > 0);
    bed_driver(CHEATER)->quiet_until_ms = UINT64_MAX;
    bed_expect_fault(CHEATER, "silent");
}

static bool garble_nonces(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)node;
    if (w->tag == signer_word_Nonces && holder == CHEATER)
        w->u.nonces.pairs.p = mk_arena_take(&bed.arena, w->u.nonces.pairs.n);
    return holder == CHEATER;
}

static void test_a_nonce_that_is_no_point_names_its_holder(void **state)
{
    (void)state;
    bed_open(1, BED_SCHNORR);
    bed.tamper = garble_nonces;
    bed_create();
    sign_until_fault("encoding");
}

static void test_a_silent_holder_is_passed_over_without_blame(void **state)
{
    (void)state;
    for (unsigned ecdsa = 0; ecdsa < 2; ecdsa++) {
        ecdsa ? bed_start(BED_ECDSA(4)) : bed_start(BED_SCHNORR);
        assert_int_equal(bed_sign(BED_TEXT("x")), 0);
        world_isolate(bed.w, CHEATER);
        for (unsigned i = 0; i < 2; i++)
            assert_int_equal(bed_sign(BED_TEXT("x")), 0);
        world_heal(bed.w);
        BED_AWAIT(
            signer_holders_of(bed_machine(1), mk_host_roster(bed_driver(1)->host)->peers).awake ==
            THRESHOLD_ALL(bed.n));
        assert_int_equal(bed_machine(1)->tallies.n, 0);
    }
}

/* --- whoever combines ------------------------------------------------------------------------- */

static struct signer_combined intercepted;

static bool intercept_signed(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)holder, (void)node;
    if (w->tag != signer_word_Signed)
        return false;
    mk_datum_copy(&intercepted, &signer_combined_type, &w->u.combined, &bed.arena);
    w->u.combined.partials.n = 0;
    return true;
}

/* What an honest member would have committed for a new request. */
static struct signer_word withheld_word(const char *content, unsigned n)
{
    bed_start(content, n);
    bed.tamper = intercept_signed;
    intercepted.partials.n = 0;
    assert_int_equal(bed_send(bed_signed(bed_request("x"))), 0);
    BED_AWAIT(intercepted.partials.n > 0);
    world_run(bed.w, 200);
    return (struct signer_word){signer_word_Signed, .u.combined = intercepted};
}

static void test_a_combiner_can_neither_name_others_nor_spoil_the_signature(void **state)
{
    struct signer_word w = withheld_word(BED_BLS);
    struct signer_partial *p = (struct signer_partial *)w.u.combined.partials.v, honest = p[1];
    struct mk_id digest = mk_hash(w.u.combined.signature);

    (void)state;
    p[1].number = 1 + 2 + 3 - p[0].number - p[1].number;
    BED_REFUSED(bed_say(CHEATER, w), "partials:");
    p[1] = p[0];
    BED_REFUSED(bed_say(CHEATER, w), "partials:");
    p[1] = honest;
    w.u.combined.signature = p[0].share;
    assert_int_equal(bed_say(CHEATER, w), 0);
    assert_true(mk_secret_eq(bed_last_outcome().result.u.success.digest.b, &digest, sizeof digest));
    assert_int_equal(bed_machine(1)->tallies.n, 0);
}

static void test_partials_of_an_earlier_binding_frame_nobody(void **state)
{
    struct signer_word w = withheld_word("scheme = 2\nthreshold = 2\n", 2);

    (void)state;
    world_clock_jump(bed.w, 1, 6000); /* as a resumed memory image: it boots anew */
    BED_AWAIT(((struct signer_job *)coa_table_at(&bed_machine(1)->jobs, 0))->bindings == 2);
    w.u.combined.signature.n = 0;
    BED_REFUSED(bed_say(CHEATER, w), "partials:");
}

/* --- presigning ------------------------------------------------------------------------------- */

static const struct garbling {
    unsigned step;
    size_t at;
} garblings[] = {{1, 40} /* a box */,
                 {2, 0} /* R */,
                 {2, 64} /* w */,
                 {2, 65} /* D */,
                 {2, 98} /* E */,
                 {3, 0} /* W */,
                 {0}},
  *garbling;

static bool garble_presigning(struct signer_word *w, unsigned holder, unsigned node)
{
    (void)node;
    if (w->tag != signer_word_Presign || holder != CHEATER)
        return false;
    if (w->u.presign.step == garbling->step)
        w->u.presign.data = bed_flipped(w->u.presign.data, garbling->at);
    else if (w->u.presign.step == 2 && garbling->step == 0)
        w->u.presign.step = SIGNER_STEP_COMPLAINT;
    return true;
}

static void test_revealed_seeds_name_who_spoilt_a_batch(void **state)
{
    (void)state;
    for (garbling = garblings; garbling < garblings + sizeof garblings / sizeof *garblings;
         garbling++) {
        bed_open(1, BED_ECDSA(3));
        bed.tamper = garble_presigning;
        bed.restless = garbling->step == 3;
        bed_expect_fault(CHEATER, garbling->step != 0 ? "presign" : "complaint");
    }
}

/* --- a leader that lies ----------------------------------------------------------------------- */

static struct signer_request substitute;
static uint16_t deceived;

static void swap_request(struct signer_machine *m, unsigned node)
{
    if (m->jobs.n > 0 && threshold_has(deceived, node))
        ((struct signer_job *)coa_table_at(&m->jobs, 0))->request = substitute;
}

static void test_two_messages_for_one_presignature_give_no_signature(void **state)
{
    (void)state;
    bed_start(BED_ECDSA(3));
    substitute = bed_signed(bed_request("the other")).u.request;
    deceived = THRESHOLD_ONE(3);
    bed.meddle = swap_request;
    assert_int_equal(bed_send(bed_signed(bed_request("the one"))), 0);
    world_run(bed.w, 5000);
    assert_int_equal(bed.partials, 3);
    for (unsigned i = 1; i <= bed.n; i++)
        assert_int_equal(bed_machine(i)->state.successes, 0);
}

static void test_members_verify_a_request_themselves(void **state)
{
    (void)state;
    bed_start(BED_SCHNORR);
    substitute = bed_request("nobody signed this");
    deceived = UINT16_MAX;
    bed.meddle = swap_request;
    BED_REFUSED(bed_sign(BED_TEXT("x")), "signature:");
    assert_int_equal(bed.partials, 0);
}

static void outsider_item(struct mk_consumer *c, uint64_t seq, struct mk_bytes item)
{
    (void)c, (void)seq, (void)item;
    fail_msg("a partial has left the committee");
}

static void outsider_state(struct mk_consumer *c, bool subscribed, unsigned close,
                           const char *detail)
{
    bool *refused = mk_consumer_owner(c);

    (void)detail;
    assert_false(subscribed);
    *refused = *refused || close == MK_CLOSE_REFUSED;
}

static void test_not_even_the_requester_reads_partials(void **state)
{
    static const struct mk_consumer_cbs cbs = {.item = outsider_item, .state = outsider_state};

    (void)state;
    bed_start(BED_SCHNORR);
    assert_int_equal(bed_sign(BED_TEXT("x")), 0);
    for (unsigned i = 1; i <= bed.n; i++) {
        struct mk_network *requester = mk_bond_network(signer_client_bond(bed.client));
        struct mk_consumer_options partials = {.surface = bed_driver(i)->exchange.surface,
                                               .producer = bed.keys[i].peer};
        struct mk_consumer *c;
        bool refused = false;

        assert_int_equal(mk_consumer_open(requester, &c, &partials, &cbs, &refused), 0);
        BED_AWAIT(*(bool *)mk_consumer_owner(c));
        mk_consumer_close(c);
    }
}

static void withhold_seals(bool withheld)
{
    for (unsigned i = 1; i <= bed.n; i++)
        mk_seals_pause(bed_driver(i)->host->group, withheld);
}

static void ignore_outcome(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    (void)x, (void)status, (void)outcome, (void)fault;
}

static void test_a_request_that_is_not_sealed_gets_no_partial(void **state)
{
    struct mk_exec x = {ignore_outcome};
    struct signer_command request;
    unsigned before;

    (void)state;
    bed_open_with(1, "trust = \"majority\"\n", "scheme = 3\nthreshold = 3\n", 4);
    bed_create();
    assert_int_equal(bed_sign(BED_TEXT("sealed")), 0);
    before = bed.partials;
    withhold_seals(true);
    request = bed_signed(bed_request("only committed"));
    assert_int_equal(mk_host_execute_value(bed_driver(1)->host, &x, &signer_command_type, &request),
                     0);
    world_run(bed.w, 300);
    assert_int_equal(bed_machine(1)->jobs.n, 1);
    assert_int_equal(bed.partials, before);
    withhold_seals(false);
    BED_AWAIT(bed_machine(1)->jobs.n == 0);
    assert_true(bed.partials > before);
}

const struct CMUnitTest signing_tests[] = {
    cmocka_unit_test(test_a_wrong_partial_names_its_holder_and_others_sign),
    cmocka_unit_test(test_a_holder_who_does_not_prove_is_at_fault),
    cmocka_unit_test(test_a_nonce_that_is_no_point_names_its_holder),
    cmocka_unit_test(test_a_silent_holder_is_passed_over_without_blame),
    cmocka_unit_test(test_a_combiner_can_neither_name_others_nor_spoil_the_signature),
    cmocka_unit_test(test_partials_of_an_earlier_binding_frame_nobody),
    cmocka_unit_test(test_revealed_seeds_name_who_spoilt_a_batch),
    cmocka_unit_test(test_two_messages_for_one_presignature_give_no_signature),
    cmocka_unit_test(test_members_verify_a_request_themselves),
    cmocka_unit_test(test_not_even_the_requester_reads_partials),
    cmocka_unit_test(test_a_request_that_is_not_sealed_gets_no_partial),
    {0},
};
