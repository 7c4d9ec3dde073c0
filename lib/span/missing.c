/* missing.c - the commits that were passed over, until an operator accepts that (state.h).
 *
 * The list is replicated, so every peer reports it, also after a restart. `coalition doctor` fails
 * while it has an entry. */
#include "span/state.h"

#include <mosaik/distrust.h>
#include <mosaik/roster.h>

#include <inttypes.h>

MK_STRUCT_DEFINE(span_accept, "AcceptGaps", SPAN_ACCEPT_TABLE)
MK_STRUCT_DEFINE(span_missing, "SpanMissing", SPAN_MISSING_TABLE)
MK_STRUCT_DEFINE(span_consent, "SpanConsent", SPAN_CONSENT_TABLE)

#define RANGES_MAX 8u /* of one surface; further gaps widen the last */

void span_missing_add(struct span *s, const struct span_seat *seat,
                      const struct mk_surface_spec *spec, uint64_t first, uint64_t last)
{
    struct span_missing gap = {mk_member_id_of(&seat->member.stable_id), .first = first,
                               .last = last, .count = last - first + 1};
    struct span_missing *newest;
    struct coa_range range;

    while (s->rules.cited[seat->member.role][gap.surface].spec != spec)
        gap.surface++;
    range = coa_table_range(&s->missing, &gap, COA_KEY_SIZE(span_missing, replaced));
    gap.number = (uint8_t)(range.end - range.first);
    newest = gap.number > 0 ? coa_table_at(&s->missing, range.end - 1) : NULL;
    if (newest == NULL || (newest->last + 1 != first && gap.number < RANGES_MAX)) {
        coa_table_put(&s->missing, &gap);
        return;
    }
    newest->first = mk_min(newest->first, first); /* a new deployment counts from 1 again */
    newest->last = mk_max(newest->last, last);
    newest->count = mk_add_sat(newest->count, gap.count);
}

void span_missing_add_ends(struct span *s, const struct span_seat *seat)
{
    const size_t n = span_seat_anchor(s, seat).n_surfaces;

    for (size_t i = 0; i < n; i++) {
        const struct span_cursor *cursor = &seat->histories[0].cursors[i];
        struct span_missing *end;

        if (cursor->retired)
            continue;
        end = coa_table_ensure(&s->missing,
                               &(struct span_missing){mk_member_id_of(&seat->member.stable_id),
                                                      (uint8_t)i, .replaced = true});
        end->first = end->last = mk_add_sat(cursor->index, 1);
        end->count = mk_add_sat(end->count, 1);
    }
}

void span_missing_remove_end(struct span *s, const struct span_seat *seat, unsigned surface,
                             const struct span_cursor *cursor)
{
    struct span_missing *end =
        coa_table_find(&s->missing, &(struct span_missing){mk_member_id_of(&seat->member.stable_id),
                                                           (uint8_t)surface, .replaced = true});

    if (end != NULL && !cursor->retired && end->first == mk_add_sat(cursor->index, 1) &&
        --end->count == 0)
        coa_table_remove(&s->missing, end);
}

uint64_t span_missing_count(const struct span *s, const struct mk_member_id *member)
{
    const struct coa_range range = coa_table_range(&s->missing, member, sizeof *member);
    uint64_t n = 0;

    for (size_t i = range.first; i < range.end; i++)
        n = mk_add_sat(n, ((const struct span_missing *)coa_table_at(&s->missing, i))->count);
    return n;
}

void span_missing_forget(struct span *s, const struct mk_member_id *member)
{
    coa_table_remove_range(&s->missing, coa_table_range(&s->missing, member, sizeof *member));
    coa_table_remove_range(&s->consents, coa_table_range(&s->consents, member, sizeof *member));
}

/* An organism may have no operator. Its peers then decide, but never one that may lie alone. */
static bool missing_peers_agree(struct span *s, struct mk_apply *a,
                                const struct span_accept *accept)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    struct coa_range range;
    size_t n = 0;

    coa_table_put(&s->consents,
                  &(struct span_consent){accept->member, *mk_apply_sender(a), accept->missing});
    range = coa_table_range(&s->consents, &accept->member, sizeof accept->member);
    for (size_t i = range.end; i-- > range.first;) {
        const struct span_consent *c = coa_table_at(&s->consents, i);

        if (c->missing == accept->missing && mk_roster_has(roster, &c->peer))
            n++;
        else
            coa_table_remove(&s->consents, c);
    }
    return !mk_apply_tolerates_liars(a) || n >= mk_trust_to_forge(mk_apply_trust(a), roster);
}

int span_apply_accept(struct span *s, struct mk_apply *a, const struct span_accept *accept)
{
    const uint64_t missing = span_missing_count(s, &accept->member);
    const bool by_operator = span_sent_by_operator(a);
    bool accepted;

    if (!by_operator && !mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)))
        return mk_refuse(a, "sender: only this organism's operator or committee accepts gaps");
    if (missing == 0)
        return mk_refuse(a, "member: no gap of that member waits to be accepted");
    if (missing != accept->missing)
        return mk_refuse(a,
                         "missing: %" PRIu64 " of its commits are missing, not %" PRIu64
                         "; see `coalition doctor`",
                         missing, accept->missing);
    accepted = by_operator || missing_peers_agree(s, a, accept);
    if (accepted)
        span_missing_forget(s, &accept->member);
    mk_apply_answer(a, &mk_bool_type, &accepted);
    return 0;
}
