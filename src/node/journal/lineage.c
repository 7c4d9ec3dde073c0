/* lineage.c - see lineage.h. */
#include "node/journal/lineage.h"

MK_SEQ_DEFINE(mk_lineage_steps, mk_carry_step, MK_CARRY_STEPS_MAX, 0)
MK_STRUCT_DEFINE(mk_lineage_ancestors, "JournalAncestors", MK_LINEAGE_ANCESTORS_TABLE)
MK_STRUCT_DEFINE(mk_journal_lineage, "JournalLineage", MK_JOURNAL_LINEAGE_TABLE)

const struct mk_id *mk_lineage_deployment(const struct mk_journal_lineage *l, size_t i)
{
    return i < l->ancestors.steps.n ? &l->ancestors.steps.v[i].from : &l->deployment;
}

size_t mk_lineage_find(const struct mk_journal_lineage *l, const struct mk_id *deployment)
{
    for (size_t i = 0; i <= l->ancestors.steps.n; i++) {
        if (mk_id_eq(mk_lineage_deployment(l, i), deployment))
            return i;
    }
    return SIZE_MAX;
}

static const struct mk_roster *lineage_last_roster(const struct mk_committee *c)
{
    return c->n_changes > 0 ? &c->changes[c->n_changes - 1].roster : &c->first;
}

static int lineage_follow_changes(struct mk_committee *io, const struct mk_journal_lineage *l,
                                  size_t i, struct mk_fault *reterr)
{
    const struct mk_carry_changes all =
        i < l->ancestors.steps.n ? l->ancestors.steps.v[i].changes : l->changes;

    for (size_t k = 0; k < all.n; k++) {
        if (io->n_changes == 0 && all.v[k].roster.epoch <= io->first.epoch)
            continue;
        if (mk_trust_check_change(&io->trust, &all.v[k], lineage_last_roster(io), reterr) != 0)
            return MK_ESIGNATURE;
        if (io->n_changes++ == 0)
            io->changes = &all.v[k];
    }
    return 0;
}

static int lineage_go_back(struct mk_committee *v, const struct mk_journal_lineage *l, size_t at,
                           const struct mk_reference *anchor, struct mk_arena *arena,
                           struct mk_fault *reterr)
{
    struct mk_ancestors earlier = {l->ancestors.first, {l->ancestors.steps.v, at}};
    int rv = mk_ancestry_read(&earlier, mk_encode_in(arena, &mk_ancestors_type, &earlier),
                              &anchor->roster, &anchor->trust, arena, reterr);

    for (size_t i = 0; i < at && rv == 0; i++) {
        v[i].first = mk_ancestry_first_of(&earlier, i, &v[i].trust);
        rv = lineage_follow_changes(&v[i], l, i, reterr);
    }
    return rv != 0 ? MK_ESIGNATURE : 0;
}

static int lineage_go_forward(struct mk_committee *ret, const struct mk_committee *from,
                              const struct mk_opt_carried *c, const struct mk_reference *anchor,
                              struct mk_fault *reterr)
{
    if (!c->some || mk_carried_follows(&c->v, lineage_last_roster(from), &from->trust, reterr) != 0)
        return mk_fault(reterr, MK_ESIGNATURE, "a rotation lacks the signatures of a quorum");
    if (anchor->content_hash.some)
        return mk_fault(reterr, MK_EREFUSED, "it goes on with another content than the pinned one");
    ret->first = c->v.carry.founding.roster;
    ret->trust.rule = (uint8_t)mk_max(from->trust.rule, c->v.carry.trust.rule);
    ret->trust.since = ret->trust.rule != MK_TRUST_ALL;
    return mk_ancestry_check_successor(anchor, &c->v.carry, reterr);
}

int mk_lineage_verify(struct mk_committees *ret, const struct mk_journal_lineage *l,
                      const struct mk_reference *anchor, struct mk_arena *arena,
                      struct mk_fault *reterr)
{
    const size_t n = l->ancestors.steps.n + 1, at = mk_lineage_find(l, &anchor->roster.deployment);
    const bool looks_back =
        at > 0 && !anchor->content_hash.some && !mk_reference_relies_on_quotes(anchor);
    struct mk_committee *v = mk_arena_take(arena, n * sizeof *v);
    int rv = 0;

    if (at == SIZE_MAX)
        return mk_fault(reterr, MK_EREFUSED, "it is of another deployment, %.16s",
                        MK_HEX(&l->deployment));
    if (looks_back)
        rv = lineage_go_back(v, l, at, anchor, arena, reterr);
    mk_datum_copy(&v[at].first, &mk_roster_type, &anchor->roster, arena);
    v[at].trust = anchor->trust;
    for (size_t i = at; i < n && rv == 0; i++) {
        rv = lineage_follow_changes(&v[i], l, i, reterr);
        if (rv == 0 && i + 1 < n)
            rv = lineage_go_forward(&v[i + 1], &v[i], &l->ancestors.steps.v[i].carried, anchor,
                                    reterr);
    }
    if (rv == 0)
        *ret = looks_back ? (struct mk_committees){v, n} : (struct mk_committees){v + at, n - at};
    return rv;
}
