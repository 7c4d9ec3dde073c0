/* test_fabric.c - the fabric's rules, under a forged PKI. Cheats are numbered as in
 * lib/span/test/cheats.txt. */
#include "span/test/bed.h"

#include "broker/broker.h"
#include "fabric/fabric.h"
#include "forge.h"

#include <mosaik/deployment.h>
#include <mosaik/jwt.h>

#define NOW_MS (FORGE_NOW * 1000ull - BED_START_MS)
#define DAY_MS 86400000ull

static struct forge pki;
static struct mk_quote quote;
static struct mk_key alice, mallory;
static struct bed b;

static int bring_collateral(void)
{
    struct mk_buf doc = {0};
    struct mk_bytes bytes;
    int rv;

    forge_collateral(&pki, &doc);
    bytes = mk_buf_bytes(&doc);
    rv = bed_command(
        &b, &mallory, &fabric_command_type,
        &(struct fabric_command){fabric_command_Collateral, .u.collateral = {{&bytes, 1}}});
    mk_buf_done(&doc);
    return rv;
}

/* `list` is the key of the content that names the quote's TD. */
static void open_unrevised(const char *list)
{
    char content[4096], root[2048], mr_td[97], rtmr1[97];
    struct mk_buf der = {0};

    mk_key_from_seed(&alice, (uint8_t[32]){11});
    mk_key_from_seed(&mallory, (uint8_t[32]){12});
    forge_init(&pki);
    forge_quote(&pki, &quote, 4, MK_BODY_TDX10);
    forge_certificate(&pki, &pki.cert[FORGE_ROOT], &der);
    mk_hex(root, der.p, der.n);
    mk_buf_done(&der);
    mk_hex(mr_td, quote.td.mr_td, 48);
    mk_hex(rtmr1, quote.td.rtmr[1], 48);
    snprintf(content, sizeof content, "root = '%s'\n%s = [{mr_td = '%s', rtmr1 = '%s'}]", root,
             list, mr_td, rtmr1);
    bed_start_unrevised(&b, &fabric_service, content);
}

static void open_fabric(const char *list)
{
    open_unrevised(list);
    bed_revise(&b);
    bed_advance(&b, NOW_MS);
    bed_done(&b, bring_collateral());
}

static void close_fabric(void)
{
    forge_done(&pki);
    bed_close(&b);
}

static struct fabric_data challenge(const struct mk_key *by)
{
    struct mk_head head;
    struct mk_id nonce;

    bed_done(&b, bed_command(&b, by, &fabric_command_type,
                             &(struct fabric_command){fabric_command_Challenge}));
    assert_int_equal(mk_decode(&nonce, &mk_id_type, b.answer, NULL, NULL), 0);
    mk_state_head(b.replicas[0], FABRIC_SCORES, &head);
    return fabric_report_data(&head.deployment, &by->peer, &nonce);
}

static int claim(const struct mk_key *by, struct fabric_data data)
{
    struct mk_buf bytes = {0};
    int rv;

    memcpy(quote.td.report_data, data.b, sizeof data.b);
    forge_sign(&pki, &quote, &bytes);
    if (quote.version == 5)
        forge_extend(&pki, &bytes, 0);
    rv = bed_command(
        &b, by, &fabric_command_type,
        &(struct fabric_command){fabric_command_Claim, .u.claim = {mk_buf_bytes(&bytes)}});
    mk_buf_done(&bytes);
    return rv;
}

static const struct mk_score *card_of_alice(void)
{
    bed_done(&b, claim(&alice, challenge(&alice)));
    return bed_entry(&b, FABRIC_SCORES, &alice.peer);
}

static void a_card_follows_the_list_and_ends_with_the_collateral(void **state)
{
    (void)state;
    open_fabric("accept");
    assert_int_equal(card_of_alice()->score_bps, 5000);
    assert_int_equal(card_of_alice()->valid_until_ms, FORGE_NOW * 1000ull + DAY_MS);
    close_fabric();
    open_fabric("built");
    bed_advance(&b, FORGE_TO * 1000ull - BED_START_MS - DAY_MS / 2);
    assert_int_equal(card_of_alice()->score_bps, 10000);
    assert_in_range(card_of_alice()->valid_until_ms / 1000, FORGE_TO, FORGE_TO + 1);
    close_fabric();
}

static void body_type_4_needs_the_revision(void **state)
{
    (void)state;
    open_unrevised("accept");
    bed_advance(&b, NOW_MS);
    bed_done(&b, bring_collateral());
    forge_quote(&pki, &quote, 5, MK_BODY_TDX15);
    assert_int_not_equal(claim(&alice, challenge(&alice)), 0);
    bed_revise(&b);
    assert_int_equal(card_of_alice()->score_bps, 5000);
    close_fabric();
}

static void a_revocation_cannot_be_rolled_back_or_forged(void **state)
{
    (void)state;
    open_fabric("accept");
    bed_done(&b, bring_collateral());
    pki.info_from++;
    pki.json_signer = FORGE_STRANGER;
    bed_refused(&b, bring_collateral(), "docs:");
    assert_non_null(card_of_alice());
    pki.json_signer = FORGE_TCB;
    pki.list_from++;
    pki.revoked_by_ca = pki.cert[FORGE_PCK].serial;
    bed_done(&b, bring_collateral());
    pki.list_from--;
    pki.revoked_by_ca = 0;
    bed_refused(&b, bring_collateral(), "docs:");
    bed_refused(&b, claim(&alice, challenge(&alice)), "revoked");
    close_fabric();
}

static void a_batch_goes_when_a_later_one_replaces_all_of_it(void **state)
{
    (void)state;
    open_fabric("accept");
    pki.info_from++;
    bed_done(&b, bring_collateral());
    assert_int_equal(bed_cap(&b, "collateral_batches").used, 1);
    pki.fmspc = "00906ED50000"; /* of another platform */
    pki.list_from++;
    bed_done(&b, bring_collateral());
    assert_int_equal(bed_cap(&b, "collateral_batches").used, 2);
    close_fabric();
}

static void cheat_38_an_old_quote_or_that_of_another_peer(void **state)
{
    struct fabric_data data;

    (void)state;
    open_fabric("accept");
    data = challenge(&alice);
    challenge(&mallory);
    bed_refused(&b, claim(&mallory, data), "report data:");
    bed_done(&b, claim(&alice, data));
    bed_refused(&b, claim(&alice, data), "report data:");
    challenge(&alice);
    bed_refused(&b, claim(&alice, data), "report data:");
    data = challenge(&alice);
    bed_advance(&b, NOW_MS + 60001);
    bed_refused(&b, claim(&alice, data), "report data:");
    assert_int_equal(bed_length(&b, FABRIC_ATTESTED), 1);
    close_fabric();
}

static void cheat_39_a_td_under_debug_or_not_listed(void **state)
{
    (void)state;
    open_fabric("accept");
    quote.td.td_attributes[0] = 1;
    bed_refused(&b, claim(&alice, challenge(&alice)), "under debug");
    quote.td.td_attributes[0] = 0;
    quote.td.rtmr[1][0] ^= 1;
    bed_refused(&b, claim(&alice, challenge(&alice)), "rtmr1:");
    quote.td.mr_td[0] ^= 1;
    bed_refused(&b, claim(&alice, challenge(&alice)), "mr_td:");
    assert_null(bed_entry(&b, FABRIC_SCORES, &alice.peer));
    close_fabric();
}

/* --- credentials ------------------------------------------------------------------------------ */

static const struct mk_id fabric_id = {{0xee}}; /* the bed's stable id and deployment */
static struct mk_key issuer, digest;
static struct bed_member broker;

static void open_credentials(void)
{
    char content[1024];

    mk_key_from_seed(&alice, (uint8_t[32]){11});
    mk_key_from_seed(&mallory, (uint8_t[32]){12});
    mk_key_from_seed(&issuer, (uint8_t[32]){13});
    mk_key_from_seed(&digest, (uint8_t[32]){14});
    broker = bed_member(1, broker_evidence);
    snprintf(content, sizeof content,
             "issuers = [{issuer = 'idp', algorithm = 'EdDSA', key = '%s', score_bps = 2000}]\n"
             "brokers = [{stable_id = '%s', operator = '%s', genesis_ms = %llu, slot_ms = 1000, "
             "score_bps = 1000}]",
             MK_HEX(&issuer.peer), MK_HEX(&broker.stable_id), MK_HEX(&broker.operator_.peer),
             BED_START_MS);
    bed_start_unrevised(&b, &fabric_service, content);
}

/* A token for Alice that ends so many seconds after the start. */
static int show_token(const struct mk_key *by, const struct mk_key *signer, unsigned end_s)
{
    struct mk_buf claims = {0}, jwt = {0};
    int rv;

    mk_buf_printf(&claims, "{\"iss\":\"idp\",\"aud\":\"%s\",\"sub\":\"%s\",\"exp\":%llu}",
                  MK_HEX(&fabric_id), MK_HEX(&alice.peer), BED_START_MS / 1000 + end_s);
    mk_jwt_issue(&jwt, signer, mk_buf_bytes(&claims));
    rv = bed_command(
        &b, by, &fabric_command_type,
        &(struct fabric_command){fabric_command_Token, .u.token = {mk_buf_bytes(&jwt)}});
    mk_buf_done(&claims);
    mk_buf_done(&jwt);
    return rv;
}

static struct mk_exhibit answered(struct bed_member *by, uint8_t request, uint32_t outcome)
{
    const struct broker_result r = {
        by->index + 1, {{request}}, 1, {outcome, .u.agreed = {digest.peer}}};
    struct mk_exhibit e = bed_commit(&b, by, &r);

    e.record = (struct mk_opt_deployment){true, bed_enrolment(by, SPAN_VOICE).u.enrol.record};
    e.record.v.roster.peers.v = mk_arena_copy(&b.arena, &by->key.peer, sizeof by->key.peer);
    return e;
}

static int show_answer(const struct mk_key *by, const struct mk_key *signer, struct mk_exhibit e)
{
    struct fabric_command c = {fabric_command_Answer, .u.answer = {e}};
    struct mk_buf message = {0};

    fabric_answer_message(&message, &fabric_id, &by->peer);
    mk_sign(signer, mk_buf_bytes(&message), &c.u.answer.signature);
    mk_buf_done(&message);
    return bed_command(&b, by, &fabric_command_type, &c);
}

static void a_forged_an_expired_and_a_repeated_token_get_no_card(void **state)
{
    const struct mk_score *card;

    (void)state;
    open_credentials();
    bed_refused(&b, show_token(&alice, &issuer, 600), "unknown variant");
    bed_revise(&b);
    bed_advance(&b, 100000);
    bed_refused(&b, show_token(&alice, &mallory, 600), "token:");
    bed_refused(&b, show_token(&mallory, &issuer, 600), "token:");
    bed_refused(&b, show_token(&alice, &issuer, 100), "token:");
    assert_int_equal(bed_length(&b, FABRIC_ATTESTED), 0);
    bed_done(&b, show_token(&alice, &issuer, 600));
    card = bed_entry(&b, FABRIC_SCORES, &alice.peer);
    assert_true(card->score_bps == 2000 && card->valid_until_ms == BED_START_MS + 600000);
    bed_refused(&b, show_token(&alice, &issuer, 600), "repeated:");
    bed_refused(&b, show_answer(&alice, &digest, answered(&broker, 1, broker_outcome_Agreed)),
                "card:");
    bed_done(&b, show_token(&alice, &issuer, 1000000));
    card = bed_entry(&b, FABRIC_SCORES, &alice.peer);
    assert_int_equal(card->valid_until_ms, BED_START_MS + 100000 + DAY_MS);
    bed_close(&b);
}

static void a_forged_an_expired_and_a_repeated_answer_get_no_card(void **state)
{
    struct bed_member impostor;
    const struct mk_score *card;
    struct mk_exhibit good;

    (void)state;
    open_credentials();
    bed_revise(&b);
    bed_advance(&b, 5000);
    impostor = broker;
    impostor.operator_ = mallory;
    good = answered(&broker, 1, broker_outcome_Agreed);
    bed_refused(&b, show_answer(&alice, &digest, answered(&impostor, 1, broker_outcome_Agreed)),
                "another operator");
    bed_refused(&b, show_answer(&alice, &digest, answered(&broker, 2, broker_outcome_Split)),
                "agreed on none");
    bed_refused(&b, show_answer(&mallory, &mallory, good), "has not signed");
    bed_done(&b, show_answer(&alice, &digest, good));
    card = bed_entry(&b, FABRIC_SCORES, &alice.peer);
    assert_true(card->score_bps == 1000 && card->valid_until_ms == BED_START_MS + 1000 + DAY_MS);
    bed_refused(&b, show_answer(&mallory, &digest, good), "repeated:");
    bed_advance(&b, DAY_MS + 1000);
    bed_refused(&b, show_answer(&mallory, &digest, answered(&broker, 3, broker_outcome_Agreed)),
                "expired:");
    assert_int_equal(bed_length(&b, FABRIC_ATTESTED), 1);
    bed_close(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_card_follows_the_list_and_ends_with_the_collateral),
        cmocka_unit_test(body_type_4_needs_the_revision),
        cmocka_unit_test(a_revocation_cannot_be_rolled_back_or_forged),
        cmocka_unit_test(a_batch_goes_when_a_later_one_replaces_all_of_it),
        cmocka_unit_test(cheat_38_an_old_quote_or_that_of_another_peer),
        cmocka_unit_test(cheat_39_a_td_under_debug_or_not_listed),
        cmocka_unit_test(a_forged_an_expired_and_a_repeated_token_get_no_card),
        cmocka_unit_test(a_forged_an_expired_and_a_repeated_answer_get_no_card),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
