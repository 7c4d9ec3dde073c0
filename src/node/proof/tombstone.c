/* tombstone.c - see tombstone.h. */
#include "node/proof/tombstone.h"

#include "collections/certificate.h"
#include "collections/surface.h"

#include <string.h>

MK_OPTION_DEFINE(mk_last_entries, mk_snap_items)
MK_STRUCT_DEFINE(mk_last_head, "LastHead", MK_LAST_HEAD_TABLE)
MK_SEQ_DEFINE(mk_last_heads, mk_last_head, MK_HEADS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(mk_tombstone, "Tombstone", MK_TOMBSTONE_TABLE)
MK_SEQ_DEFINE(mk_tombstones, mk_tombstone, MK_TOMBSTONE_CHAIN_MAX, 0)

const struct mk_roster *mk_tombstone_roster(const struct mk_tombstone *t, uint64_t epoch)
{
    const size_t n = (size_t)mk_min(mk_sub_sat(epoch, 1), t->changes.n);

    return n > 0 ? &t->changes.v[n - 1].roster : &t->first;
}

const struct mk_id *mk_tombstone_successor(const struct mk_tombstone *t)
{
    const struct mk_opt_component_ref *next = &t->marker.replacement;

    return next->some && next->v.deployment.some ? &next->v.deployment.v : NULL;
}

bool mk_tombstone_is_certified(const struct mk_tombstone *t, struct mk_trust *io_trust)
{
    const struct mk_id digest = mk_marker_digest();
    const struct mk_roster *roster = &t->first;
    struct mk_buf marker = {0};
    bool is = t->first.epoch == 1;
    struct mk_id payload;

    mk_encode(&marker, &mk_retirement_marker_type, &t->marker);
    payload = mk_hash(mk_buf_bytes(&marker));
    mk_buf_done(&marker);
    for (size_t i = 0; is && i < t->changes.n; i++) {
        is = mk_trust_check_change(io_trust, &t->changes.v[i], roster, NULL) == 0;
        roster = &t->changes.v[i].roster;
    }
    for (size_t i = 0; is && i < t->heads.n; i++) {
        const struct mk_certificate *c = &t->heads.v[i].certificate;
        const struct mk_id commit =
            mk_commit_hash(&t->heads.v[i].before, c->head.index, &digest, &payload);

        is = mk_id_eq(&commit, &c->head.commit) &&
             mk_trust_check_certificate(io_trust, c, roster, NULL) == 0;
    }
    return is;
}

bool mk_tombstone_leads_to(const struct mk_tombstone *t, const struct mk_roster *first)
{
    const struct mk_id *successor = mk_tombstone_successor(t);
    const struct mk_roster *last = mk_tombstone_roster(t, UINT64_MAX);
    bool was_roster = false;
    size_t stayed = 0;

    for (size_t i = 0; i <= t->changes.n; i++) {
        const struct mk_peers *peers = &mk_tombstone_roster(t, i + 1)->peers;

        was_roster |= peers->n == first->peers.n &&
                      memcmp(peers->v, first->peers.v, peers->n * sizeof *peers->v) == 0;
    }
    for (size_t i = 0; i < first->peers.n; i++)
        stayed += mk_roster_has(last, &first->peers.v[i]);
    return successor != NULL && mk_id_eq(successor, &first->deployment) && was_roster &&
           stayed >= mk_roster_majority(first);
}

const struct mk_tombstone *mk_tombstones_follow(struct mk_tombstones all,
                                                const struct mk_roster *known,
                                                struct mk_trust *io_trust)
{
    const struct mk_id ours = mk_roster_id(known);
    const struct mk_tombstone *newest = NULL;

    for (size_t i = 0; i < all.n; i++) {
        const struct mk_tombstone *t = &all.v[i];
        const struct mk_id theirs = mk_roster_id(mk_tombstone_roster(t, known->epoch));
        struct mk_trust trust = *io_trust;

        if (!(newest != NULL ? mk_tombstone_leads_to(newest, &t->first)
                             : mk_id_eq(&ours, &theirs)) ||
            !mk_tombstone_is_certified(t, &trust))
            break;
        *io_trust = (struct mk_trust){trust.rule, trust.rule != MK_TRUST_ALL};
        newest = t;
    }
    return newest;
}
