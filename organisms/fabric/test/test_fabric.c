/* test_fabric.c - the fabric's rules, under a forged PKI. Cheats are numbered as in
 * spec/society.md. */
#include "span/test/bed.h"

#include "fabric/fabric.h"
#include "forge.h"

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
static void open_fabric(const char *list)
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
    bed_start(&b, &fabric_service, content);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_card_follows_the_list_and_ends_with_the_collateral),
        cmocka_unit_test(a_revocation_cannot_be_rolled_back_or_forged),
        cmocka_unit_test(a_batch_goes_when_a_later_one_replaces_all_of_it),
        cmocka_unit_test(cheat_38_an_old_quote_or_that_of_another_peer),
        cmocka_unit_test(cheat_39_a_td_under_debug_or_not_listed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
