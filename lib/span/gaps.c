/* gaps.c - who may pass over a member's commits (state.h).
 *
 * Evidence proves a commit, but not that those before it are gone. Where a minority may lie, one
 * driver could otherwise hide a payment or a vote by observing the commit after it. So a cursor
 * jumps only over commits that enough peers of the roster have said they cannot get. */
#include "span/state.h"

#include <mosaik/distrust.h>

MK_STRUCT_DEFINE(span_skip, "Skip", SPAN_SKIP_TABLE)
MK_STRUCT_DEFINE(span_gap, "SpanGap", SPAN_GAP_TABLE)

int span_apply_skip(struct span *s, struct mk_apply *a, const struct span_skip *skip)
{
    if (span_seat_find(s, &skip->member) == NULL || skip->surface >= SPAN_CITED_MAX)
        return mk_refuse(a, "member: no such member or surface is observed");
    for (size_t i = s->gaps.n; i-- > 0;) {
        const struct span_gap *old = coa_table_at(&s->gaps, i);

        if (!mk_roster_has(mk_apply_roster(a), &old->peer))
            coa_table_remove(&s->gaps, old);
    }
    coa_table_put(&s->gaps, &(struct span_gap){skip->member, skip->surface, *mk_apply_sender(a),
                                               skip->deployment, skip->after, skip->next});
    return 0;
}

bool span_gap_reported(const struct span *s, const struct mk_peer *by, const struct span_skip *gap)
{
    const struct span_gap *g =
        coa_table_find(&s->gaps, &(struct span_gap){gap->member, gap->surface, *by});

    return g != NULL && mk_id_eq(&g->deployment, &gap->deployment) && g->after <= gap->after &&
           g->next >= gap->next;
}

/* A command that was logged before a rewind may begin after a commit that now waits. */
static bool gaps_expects_deferred(const struct span *s, const struct mk_member_id *member)
{
    const struct span_seat *seat = span_seat_find(s, member);

    return seat != NULL && s->rules.expects != NULL &&
           s->rules.expects(s->inner, &seat->member.stable_id);
}

bool span_may_skip(const struct span *s, const struct mk_trust *trust, const struct mk_roster *r,
                   const struct span_skip *gap)
{
    size_t reports = 0;

    if (gap->next <= gap->after || gap->next - gap->after == 1)
        return true;
    if (!mk_trust_tolerates_liars(trust, r->epoch))
        return !gaps_expects_deferred(s, &gap->member);
    for (size_t i = 0; i < r->peers.n; i++)
        reports += span_gap_reported(s, &r->peers.v[i], gap);
    return reports >= mk_trust_to_forge(trust, r);
}

void span_gaps_forget(struct span *s, const struct mk_member_id *member)
{
    coa_table_remove_range(&s->gaps, coa_table_range(&s->gaps, member, sizeof *member));
}
