/* test_tickets.c - tickets, tokens and revocation lists that must not count. */
#include "signers.h"

#include "issuance/wire.h"
#include "node/network.h"
#include "tickets/jws.h"

#include <mosaik/base64.h>
#include <mosaik/issuers.h>

#define NOW_MS UINT64_C(1800000000000)

static const struct mk_id root = {{1}}, other_root = {{2}};
static struct mk_fault fault;

/* A revocation list of `root`, signed by signers_roster(1). */
static void tickets_put_list(struct mk_buf *out)
{
    const struct mk_ticket_revocations list = {root, 1, NOW_MS};
    const struct mk_bytes body = mk_encode_in(&signers_arena, &mk_ticket_revocations_type, &list);
    struct mk_peer_signature share = {signers_peers[0]};

    mk_revocations_sign(&signers_keys[0], &root, 1, body, &share.signature);
    assert_int_equal(mk_revocations_build(out, body, &share, 1, NULL), 0);
}

static void test_a_revocation_list_counts_only_for_its_issuer(void **state)
{
    const struct mk_roster roster = signers_roster(1);
    struct mk_network network = {.issuers = mk_issuer_book_new()};
    struct mk_ticket_revocations read;
    struct mk_buf list = {0};

    (void)state;
    tickets_put_list(&list);
    assert_int_equal(mk_issuer_book_add(network.issuers, &root, &roster, NULL), 0);
    assert_int_equal(
        mk_issuer_read_list(&network, &read, &root, mk_buf_bytes(&list), &signers_arena, &fault),
        0);
    assert_refused(mk_issuer_read_list(&network, &read, &other_root, mk_buf_bytes(&list),
                                       &signers_arena, &fault),
                   fault, "another issuer");
    mk_issuer_book_free(network.issuers);
    mk_buf_done(&list);
}

static void test_a_ticket_that_no_gate_would_read_is_not_built(void **state)
{
    static const uint8_t claims[MK_TICKET_MAX];
    const struct mk_peer_signature share = {signers_peers[0]};
    struct mk_buf out = {0};

    (void)state;
    assert_int_equal(
        mk_ticket_build(&out, &root, 1, MK_BYTES(claims, sizeof claims), &share, 1, NULL),
        MK_ELIMIT);
    assert_int_equal(out.n, 0);
}

static void test_an_algorithm_name_must_fit_its_buffer(void **state)
{
    struct mk_buf token = {0};
    struct mk_jws jws;
    const char *header =
        mk_arena_printf(&signers_arena, "{\"alg\":\"%0*d\"}", (int)sizeof jws.alg, 0);

    (void)state;
    mk_base64url_put(&token, MK_BYTES(header, strlen(header)));
    mk_buf_put_str(&token, ".e30.AAAA");
    assert_refused(mk_jws_open(&jws, mk_buf_bytes(&token), &fault), fault, "alg is unknown");
    mk_buf_done(&token);
}

static void test_a_signature_with_trailing_bytes_is_refused(void **state)
{
    struct mk_jws jws = {.message = MK_BYTES("e30.e30", 7)};
    struct mk_signature signature;

    (void)state;
    mk_sign(&signers_keys[0], jws.message, &signature);
    mk_buf_put(&jws.signature, signature.b, sizeof signature.b);
    assert_int_equal(mk_jws_signature_check(MK_JWS_EdDSA, MK_ID_BYTES(&signers_peers[0]), &jws), 0);
    mk_buf_put_u8(&jws.signature, 0);
    assert_int_equal(mk_jws_signature_check(MK_JWS_EdDSA, MK_ID_BYTES(&signers_peers[0]), &jws),
                     MK_ESIGNATURE);
    mk_jws_done(&jws);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_revocation_list_counts_only_for_its_issuer),
        cmocka_unit_test(test_a_ticket_that_no_gate_would_read_is_not_built),
        cmocka_unit_test(test_an_algorithm_name_must_fit_its_buffer),
        cmocka_unit_test(test_a_signature_with_trailing_bytes_is_refused),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
