/* pool.c - takes the shuffled bids out of unseal's pool for the present slot (internal.h).
 *
 * The pool is certified and is taken whole, so a member cannot choose among its bids. They join the
 * direct ones, and are opened and ranked by the same rules. A shuffled bid is one whose id is also
 * its searcher, so the state needs no mark of its own. */
#include "offer/internal.h"
#include "lattice/seal.h"
#include "unseal/unseal.h"

#include <inttypes.h>
#include <string.h>

bool offer_pool_is_source(const struct offer *m, const struct mk_exhibit *e)
{
    return m->content.unseal.some && mk_id_eq(&e->stable_id, &m->content.unseal.v.stable_id);
}

size_t offer_pool_count(const struct offer *m)
{
    size_t n = 0;

    for (size_t i = 0; i < m->bids.n; i++) {
        const struct offer_standing *s = coa_table_at(&m->bids, i);

        n += s->sealed.some && memcmp(s->bid.b, s->searcher.b, sizeof s->bid.b) == 0;
    }
    return n;
}

bool offer_pool_is_wanted(const struct offer *m)
{
    return m->content.unseal.some && lattice_is_revised(&m->base) && !m->base.over &&
           m->base.stages <= OFFER_STAGE_CLOSE && offer_pool_count(m) == 0;
}

/** False: the order is no bid, or was not sealed for this slot and its own id. */
static bool pool_read_bid(const struct offer *m, struct offer_standing *ret, uint64_t slot,
                          struct mk_bytes order)
{
    struct lattice_label label = {m->base.deployment, LATTICE_PRICE, slot};
    struct offer_shuffled bid;
    struct mk_id id;

    if (!offer_shuffled_read(&bid, order) ||
        bid.sealed.price.n != OFFER_PRICE_LEN + LATTICE_SEAL_MORE ||
        bid.sealed.bundle.n > m->content.bundle_bytes + LATTICE_SEAL_MORE)
        return false;
    id = offer_shuffled_id(&m->base.deployment, slot, &bid.nonce);
    memcpy(label.who.b, id.b, sizeof id.b);
    if (!lattice_sealed_check(&label, bid.sealed.price))
        return false;
    label.kind = LATTICE_BUNDLE;
    if (!lattice_sealed_check(&label, bid.sealed.bundle))
        return false;
    *ret = (struct offer_standing){label.who, UINT64_MAX, id, {true, bid.sealed}};
    return true;
}

bool offer_pool_has_bid(const struct offer *m, const struct unseal_pool *pool)
{
    struct offer_standing bid;

    for (size_t i = 0; i < pool->orders.n; i++) {
        if (pool_read_bid(m, &bid, pool->slot, pool->orders.v[i].tx))
            return true;
    }
    return false;
}

static void pool_add_bids(struct offer *m, const struct unseal_pool *pool)
{
    size_t n = 0;

    for (size_t i = 0; i < pool->orders.n && n < m->content.max_bids; i++) {
        struct offer_standing bid;

        if (!pool_read_bid(m, &bid, pool->slot, pool->orders.v[i].tx) ||
            coa_table_find(&m->bids, &bid.searcher) != NULL)
            continue;
        coa_table_put(&m->bids, &bid);
        n++;
    }
    m->taken += n;
}

int offer_pool_take(struct offer *m, struct mk_apply *a, const struct mk_exhibit *e)
{
    const struct lattice_source *unseal = &m->content.unseal.v;
    const struct offer_router source = {unseal->stable_id, unseal->operator};
    const struct unseal_pool *pool;
    struct mk_resolved commit = {0};
    struct mk_fault why = {{0}};
    int rv = lattice_check_slot(&m->base, a, e->pointer.clock);

    if (rv != 0)
        return rv;
    if (!offer_pool_is_wanted(m))
        return mk_refuse(a, "pool: slot %" PRIu64 " has its pool, or is closed", m->base.slot);
    rv = offer_resolve(m, a, &source, &unseal_evidence, e, &commit, &why);
    mk_apply_cite(a, &e->pointer, /* resolved= */ rv == 0, rv == 0 ? "" : why.text);
    if (rv != 0)
        return mk_refuse(a, "pool: it is not resolved: %.120s", why.text);
    if (!mk_id_eq(&commit.deployment, &unseal->deployment))
        return mk_refuse(a, "pool: of another deployment");
    pool =
        commit.marker ? NULL : mk_decode_in(mk_apply_arena(a), &unseal_pool_type, commit.payload);
    if (pool == NULL || pool->slot != m->base.slot)
        return mk_refuse(a, "pool: not of this slot");
    pool_add_bids(m, pool);
    return 0;
}
