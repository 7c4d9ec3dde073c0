/* page_keys.c - the arithmetic of a page. Each of its keys is dealt exactly as a signer's own,
 * under a context that also names the page and the key's place. */
#include "signer/validators.h"

#include <string.h>

enum signer_priority signer_priority_of(const struct signer_duty *d)
{
    uint32_t domain = signer_duty_domain(d);

    if (domain == SIGNER_DOMAIN_BLOCK || domain == SIGNER_DOMAIN_RANDAO)
        return SIGNER_PRIORITY_BLOCK;
    if (domain == SIGNER_DOMAIN_VOTE)
        return SIGNER_PRIORITY_VOTE;
    return domain == SIGNER_DOMAIN_SELECTION || domain == SIGNER_DOMAIN_BUILDER
               ? SIGNER_PRIORITY_EPOCH
               : SIGNER_PRIORITY_SLOT;
}

/* Validators sign the same root in one slot, and hashing it takes nearly as long as signing it. The
 * last point is kept for the thread, since those validators may belong to different signers. */
struct mk_point signer_root_point(const struct mk_id *root)
{
    static _Thread_local struct {
        bool is_set;
        struct mk_id root;
        struct mk_point point;
    } last;
    const struct threshold_bls *bls = &threshold_bls_ethereum;

    if (!last.is_set || !mk_id_eq(&last.root, root)) {
        mk_point_of_hash(bls->signatures, &last.point, MK_ID_BYTES(root), bls->dst);
        last.root = *root;
        last.is_set = true;
    }
    return last.point;
}

struct mk_bytes signer_page_commitments(struct mk_bytes all, size_t count, size_t i)
{
    return MK_BYTES(all.p + i * (all.n / count), all.n / count);
}

struct mk_b48 signer_page_key(struct mk_bytes all, size_t count, size_t i)
{
    struct mk_b48 key;

    memcpy(&key, signer_page_commitments(all, count, i).p, sizeof key);
    return key;
}

int signer_page_public_share(struct mk_point *ret, struct mk_bytes commitments, unsigned holder)
{
    struct mk_point points[THRESHOLD_HOLDERS_MAX];
    size_t k = commitments.n / SIGNER_ETH2_KEY_LEN;

    if (k > THRESHOLD_HOLDERS_MAX || threshold_points(&mk_bls_g1, points, k, commitments) != 0)
        return MK_EMALFORMED;
    threshold_evaluate_points(&mk_bls_g1, ret, points, (unsigned)k, holder);
    return 0;
}

struct threshold_ceremony signer_page_ceremony(const struct threshold_ceremony *attempt,
                                               unsigned page, size_t i)
{
    struct threshold_ceremony c = *attempt;

    c.context = mk_tagged("signer-page", THRESHOLD_PARTS(MK_ID_BYTES(&attempt->context),
                                                         THRESHOLD_U16(page), THRESHOLD_U16(i)));
    return c;
}

int signer_page_deal(struct signer_deals *ret, const struct threshold_ceremony *attempt,
                     const struct signer_paging *p, unsigned dealer, const uint8_t seed[32],
                     const struct mk_scalar *constants, struct mk_arena *a)
{
    struct threshold_deal *deals = mk_arena_take(a, p->count * sizeof *deals);
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < p->count; i++) {
        struct threshold_ceremony c = signer_page_ceremony(attempt, p->page, i);

        rv = threshold_deal_make(&c, &deals[i], dealer, seed,
                                 constants != NULL ? &constants[i] : NULL, a);
    }
    if (rv == 0)
        *ret = (struct signer_deals){deals, p->count};
    return rv;
}

void signer_page_digest(struct mk_id *io, struct mk_bytes commitments)
{
    *io = mk_tagged("signer-table", THRESHOLD_PARTS(MK_ID_BYTES(io), commitments));
}
