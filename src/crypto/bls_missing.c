/* bls_missing.c - replaces bls.c in a build without blst: everything links, and a service that
 * needs BLS12-381 learns from mk_suite_check() what to tell its operator. */
#include "crypto/suite.h"

#include "base/assert.h"
#include <mosaik/pairing.h>

static const char bls_advice[] =
    "this build has no BLS12-381: run `tools/blst fetch` in the source "
    "tree and build again (`make install` does both)";

const struct mk_suite mk_bls_g1 = {.point_len = 48, .missing = bls_advice};
const struct mk_suite mk_bls_g2 = {.point_len = 96, .missing = bls_advice};

bool mk_pairings_equal(const struct mk_point *a1, const struct mk_point *a2,
                       const struct mk_point *b1, const struct mk_point *b2)
{
    (void)a1, (void)a2, (void)b1, (void)b2;
    mk_assert_failed(bls_advice, __FILE__, __LINE__);
}

struct mk_id mk_pairing_hash(const char *tag, const struct mk_point *g1, const struct mk_point *g2)
{
    (void)tag, (void)g1, (void)g2;
    mk_assert_failed(bls_advice, __FILE__, __LINE__);
}
