/* See mosaik/trust.h. */
#include <mosaik/trust.h>

MK_STRUCT_DEFINE(mk_trust, "Trust", MK_TRUST_TABLE)

bool mk_trust_tolerates_liars(const struct mk_trust *t, uint64_t epoch)
{
    return t != NULL && t->rule != MK_TRUST_ALL && epoch >= t->since;
}

size_t mk_trust_quorum(const struct mk_trust *t, const struct mk_roster *r)
{
    if (mk_trust_tolerates_liars(t, r->epoch) && t->rule == MK_TRUST_TWO_THIRDS)
        return (2 * r->peers.n + 2) / 3;
    return mk_roster_majority(r);
}

size_t mk_trust_to_forge(const struct mk_trust *t, const struct mk_roster *r)
{
    return mk_trust_tolerates_liars(t, r->epoch) ? (r->peers.n - 1) / 2 + 1 : 1;
}

size_t mk_trust_to_fork(const struct mk_trust *t, const struct mk_roster *r)
{
    /* Two quorums share so many members. Without seals, a leader alone can fork. */
    return mk_trust_tolerates_liars(t, r->epoch) ? 2 * mk_trust_quorum(t, r) - r->peers.n : 1;
}
