/* test_cofactored.c - mk_verify() keeps its rule with a libsodium that verifies by the cofactored
 * equation. Every signature here fulfils that one, so a stand-in that accepts them all will do. */
#include "ed25519_edges.h"
#include "sodium_only.h"

#include <mosaik/key.h>

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses this name */
int __wrap_crypto_sign_verify_detached(const uint8_t *sig, const uint8_t *m, unsigned long long n,
                                       const uint8_t *key);
int __wrap_crypto_sign_verify_detached(const uint8_t *sig, const uint8_t *m, unsigned long long n,
                                       const uint8_t *key)
{
    (void)sig;
    (void)m;
    (void)n;
    (void)key;
    return 0;
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void test_the_edge_cases_get_the_same_verdicts(void **state)
{
    (void)state;
    for (unsigned n = 0; n < EDGE_CASES; n++) {
        const struct mk_bytes message = MK_BYTES(&n, sizeof n);
        const struct mk_peer peer = edge_peer(edge_case(n));
        struct mk_signature signature;
        const bool due = edge_sign(&signature, edge_case(n), message);

        assert_int_equal(mk_verify(&peer, message, &signature), due ? 0 : MK_ESIGNATURE);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_edge_cases_get_the_same_verdicts),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
