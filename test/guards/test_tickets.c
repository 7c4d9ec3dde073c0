/* test_tickets.c - tickets, tokens and revocation lists that must not count. */
#include "signers.h"

#include "issuance/ledger.h"
#include "issuance/wire.h"
#include "node/network.h"
#include "tickets/jws.h"
#include "world.h"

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

static void test_a_network_holds_only_well_formed_tickets(void **state)
{
    static const uint8_t zeros[MK_TICKET_MAX + 1];
    const struct mk_bytes cut = {zeros, 1}, large = {zeros, sizeof zeros};
    struct mk_network_options o = {.key = &signers_keys[0], .tickets = &cut, .n_tickets = 1};
    struct world *w = world_new(1);
    struct mk_network *n;

    (void)state;
    assert_refused(mk_network_open(world_node(w, 0), &n, &o, &fault), fault, "ticket is malformed");
    o.n_tickets = 0;
    assert_int_equal(mk_network_open(world_node(w, 0), &n, &o, &fault), 0);
    assert_refused(mk_network_renew(n, &large, 1, &fault), fault, "ticket 0 has more than");
    mk_network_close(n);
    world_free(w);
}

static void test_a_request_needs_a_scope_and_a_life(void **state)
{
    const char *surfaces =
        mk_arena_printf(&signers_arena, "%0*d", (int)MK_TICKET_SURFACES_MAX + 1, 0);
    const struct mk_ticket_request wrong[] = {
        {.life_s = 1},
        {.surfaces = surfaces, .life_s = 1},
        {.read = true},
        {.read = true, .life_s = MK_TICKET_DAYS_MAX * UINT64_C(86400) + 1}};
    const struct mk_network_options o = {.key = &signers_keys[0]};
    struct world *w = world_new(1);
    struct mk_buf out = {0};
    struct mk_network *n;

    (void)state;
    assert_int_equal(mk_network_open(world_node(w, 0), &n, &o, &fault), 0);
    for (size_t i = 0; i < MK_COUNT(wrong); i++)
        assert_refused(mk_issuer_request_wait(n, &out, &wrong[i], 1, &fault), fault,
                       "needs a scope");
    mk_network_close(n);
    world_free(w);
}

static void test_a_full_ledger_refuses_a_new_bearer(void **state)
{
    static struct mk_ledger ledger;
    const struct mk_issued ticket = {.jti = {{1}}, .sub = signers_peers[0], .exp = 2};
    struct mk_ledger_shard *shard = &ledger.shards[mk_ledger_shard_of(&ticket.sub)];

    (void)state;
    shard->n = MK_ISSUED_MAX / MK_LEDGER_SHARDS;
    shard->v = mk_alloc(shard->n * sizeof *shard->v);
    for (size_t i = 0; i < shard->n; i++)
        shard->v[i] = (struct mk_issued){.exp = ticket.exp};
    assert_refused(mk_ledger_add(&ledger, NULL, &ticket, 1, 1, &fault), fault, "records are full");
    mk_free(shard->v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_revocation_list_counts_only_for_its_issuer),
        cmocka_unit_test(test_a_ticket_that_no_gate_would_read_is_not_built),
        cmocka_unit_test(test_an_algorithm_name_must_fit_its_buffer),
        cmocka_unit_test(test_a_signature_with_trailing_bytes_is_refused),
        cmocka_unit_test(test_a_network_holds_only_well_formed_tickets),
        cmocka_unit_test(test_a_request_needs_a_scope_and_a_life),
        cmocka_unit_test(test_a_full_ledger_refuses_a_new_bearer),
    };

    return cmocka_run_group_tests(tests, signers_set_up, signers_tear_down);
}
