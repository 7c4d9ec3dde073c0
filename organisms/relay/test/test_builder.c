/* test_builder.c - registrations whose caller hangs up, and the choice between SSZ and JSON. The
 * fuzz target builder_api drives the routes in both encodings. */
#include "unit.h"
#include "world.h"

#include "chains/ssz.h"
#include "node/node.h"
#include "relay/driver.h"
#include "relay/ssz.h"

#include <string.h>

#define VALIDATORS 10u
#define RECORD_LEN ((size_t)180)

static void put_registration(struct mk_buf *out, unsigned validator)
{
    const struct mk_id seed = mk_hash(MK_BYTES(&validator, sizeof validator)), payee = {{0xee}};
    struct mk_scalar secret;
    struct mk_b48 key;
    struct mk_id root;
    json_t *signature;

    mk_scalar_reduce(&mk_bls_g1, &secret, MK_ID_BYTES(&seed));
    key = relay_public_key(&secret);
    root = SIGNER_SSZ_CONTAINER(payee, signer_ssz_number(60000000), signer_ssz_number(7),
                                signer_ssz_merkleize(MK_ID_BYTES(&key), 0));
    signature = relay_sign(&secret, relay_signing_root(root, SIGNER_DOMAIN_BUILDER,
                                                       (struct relay_fork){{0}}, MK_ZERO_ID));
    mk_buf_put(out, &payee, 20);
    mk_buf_put_u64le(out, 60000000);
    mk_buf_put_u64le(out, 7);
    mk_buf_put(out, &key, sizeof key);
    assert_int_equal(evm_json_get_data(out, signature), 0);
    json_decref(signature);
}

/* A request that is gone must not be touched, so any address can stand for it. */
static void post_and_hang_up(struct relay_registry *r, struct mk_buf *ssz)
{
    relay_registry_add(r, (struct mk_http_asked *)ssz, mk_buf_bytes(ssz), /* is_ssz= */ true);
    relay_registry_gone(r, (struct mk_http_asked *)ssz);
}

static void test_abandoned_batches_are_finished_within_a_bound(void **state)
{
    static struct mk_node node;
    static struct mk_mirror mirror;
    struct mk_host host = {&node, .mirror = &mirror};
    const size_t half = RECORD_LEN * RELAY_REGISTRATIONS_MAX / 2;
    struct world *w = world_new(1);
    struct relay_registry r;
    struct mk_buf ssz = {0};

    (void)state;
    node.env = world_node(w, 0);
    mk_slewed_start(&mirror.clock, node.env);
    relay_registry_open(&r, &host, (struct relay_fork){{0}});
    for (unsigned i = 0; i < VALIDATORS; i++)
        put_registration(&ssz, i);
    ssz.p[RECORD_LEN] ^= 1; /* the second has not signed this payee */
    post_and_hang_up(&r, &ssz);
    world_run(w, 1000);
    assert_int_equal(r.validators.n, VALIDATORS - 1);
    assert_true(mk_list_empty(&r.batches));

    memset(mk_buf_grow(&ssz, half), 0, half);
    post_and_hang_up(&r, &ssz);
    post_and_hang_up(&r, &ssz);
    assert_true(!mk_list_empty(&r.batches) && r.batches.next == r.batches.prev);
    relay_registry_close(&r);
    mk_buf_done(&ssz);
    world_free(w);
}

static void test_accept(void **state)
{
    static const char *const ssz[] = {RELAY_SSZ_TYPE,
                                      RELAY_SSZ_TYPE ";q=1.0,application/json;q=0.9",
                                      "application/json; q=0.85 , Application/Octet-Stream; q=0.9",
                                      RELAY_SSZ_TYPE ",application/json"};
    static const char *const json[] = {"",
                                       "*/*",
                                       ",;,",
                                       RELAY_SSZ_TYPE ";q=0",
                                       "application/json," RELAY_SSZ_TYPE,
                                       RELAY_SSZ_TYPE ";q=0.9,application/json"};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(ssz); i++)
        assert_true(relay_ssz_is_preferred(mk_str_of(ssz[i])));
    for (size_t i = 0; i < MK_COUNT(json); i++)
        assert_false(relay_ssz_is_preferred(mk_str_of(json[i])));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_abandoned_batches_are_finished_within_a_bound),
        cmocka_unit_test(test_accept),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
