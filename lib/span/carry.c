/* carry.c - the command Carry: a member's new deployment has the old one's commits (state.h).
 *
 *   old deployment:  1 2 3 marker
 *   its successor:   1 2 3 4 5 ...      the same hashes up to 3
 *
 * So the cursors go on in the successor, and never move onto that marker. The proof is the
 * certificate that a quorum of the member's committee signed (spec/committees.md). It also moves
 * the seat to the successor, without the operator.
 *
 * Anybody can enrol the operator's record of the successor first, which begins a new history. The
 * certificate then joins the two. Until it comes nothing can be repeated: commit 1 is refused,
 * because its hash shows another deployment, and a later one needs a gap (gaps.c). */
#include "span/state.h"

#include <internal/carry.h>
#include <mosaik/deployment.h>

MK_STRUCT_DEFINE(span_lineage, "SpanLineage", SPAN_LINEAGE_TABLE)

#define CARRY_LINEAGE_MAX 64u /* of one member; more than one certificate names */

const struct span_lineage *span_lineage_of(const struct span *s, const struct span_seat *seat,
                                           const struct mk_id *deployment)
{
    return coa_table_find(
        &s->lineage, &(struct span_lineage){mk_member_id_of(&seat->member.stable_id), *deployment});
}

bool span_is_superseded(const struct span *s, const struct span_seat *seat,
                        const struct mk_id *deployment)
{
    const struct span_lineage *known = span_lineage_of(s, seat, deployment);

    return known != NULL && known->superseded;
}

bool span_origin_is_open(const struct span *s, const struct span_seat *seat)
{
    return seat->n_histories > 1 && span_lineage_of(s, seat, &seat->record.deployment) == NULL;
}

bool span_awaits_carry(const struct span *s, const struct span_seat *seat,
                       const struct mk_id *surface, uint64_t index, const struct mk_id *before)
{
    return span_revision(s) >= SPAN_REVISION_RUNS && index == 1 && span_origin_is_open(s, seat) &&
           mk_chain_is_inherited(surface, &seat->record.deployment, before);
}

bool span_is_carry_marker(const struct span *s, bool marker, struct mk_bytes payload)
{
    return marker && span_revision(s) >= SPAN_REVISION_RUNS && mk_marker_carries(payload);
}

bool span_cursor_has_hash(const struct span_cursor *cursor)
{
    return cursor->index > 0 && !mk_id_eq(&cursor->commit, &MK_ZERO_ID);
}

/* --- applying --------------------------------------------------------------------------------- */

/* An earlier revision moved onto the marker, and did not keep the hash before it. */
static struct span_cursor carry_before_marker(struct span_cursor cursor)
{
    return cursor.retired ? (struct span_cursor){.index = mk_sub_sat(cursor.index, 1)} : cursor;
}

/* The record keeps the version and the signature of the operator's last one, for Enrol. */
static void carry_move_seat(struct span *s, struct mk_apply *a, struct span_seat *seat,
                            const struct mk_carry_facts *f)
{
    const struct mk_member_id member = mk_member_id_of(&seat->member.stable_id);
    struct span_history *present = &seat->histories[0];
    struct mk_deployment next;

    mk_datum_copy(&next, &mk_deployment_type, &seat->record, mk_apply_arena(a));
    next.addresses.n -= span_seat_trust(seat).rule != MK_TRUST_ALL; /* the last one states it */
    next.addresses.n = mk_min(next.addresses.n, mk_addresses_type.limit - 1);
    next.stable_id = seat->member.stable_id;
    next.deployment = f->roster.deployment;
    next.content_hash = f->content_hash;
    next.roster = f->roster;
    mk_deployment_state_trust(&next, &f->trust, mk_apply_arena(a));
    span_seat_keep(seat, &next);
    mk_evidence_book_done(&seat->book);
    if (s->rules.forget_deployment != NULL)
        s->rules.forget_deployment(s->inner, &member, &present->deployment);
    present->deployment = next.deployment;
    for (unsigned i = 0; i < SPAN_CITED_MAX; i++)
        present->cursors[i] = carry_before_marker(present->cursors[i]);
}

static bool carry_precedes(const struct mk_carry_facts *f, const struct mk_id *deployment)
{
    for (size_t i = 0; i < f->n_predecessors; i++) {
        if (mk_id_eq(&f->predecessors[i], deployment))
            return true;
    }
    return false;
}

/* Takes the other histories of the same state into the present one. */
static void carry_join_histories(struct span *s, struct span_seat *seat,
                                 const struct mk_carry_facts *f)
{
    struct span_history *present = &seat->histories[0];

    for (size_t k = seat->n_histories; k-- > 1;) {
        const struct span_history *h = &seat->histories[k];
        const bool precedes = carry_precedes(f, &h->deployment);

        if (!precedes && !mk_id_eq(&h->deployment, &present->deployment))
            continue;
        for (unsigned i = 0; i < SPAN_CITED_MAX; i++) {
            const struct span_cursor had =
                precedes ? carry_before_marker(h->cursors[i]) : h->cursors[i];

            span_missing_remove_end(s, seat, i, &h->cursors[i]);
            if (had.index > present->cursors[i].index)
                present->cursors[i] = had;
        }
        span_seat_forget_history(s, seat, k);
    }
}

static void carry_note_lineage(struct span *s, const struct mk_member_id *member,
                               const struct mk_carry_facts *f)
{
    for (size_t i = 0; i < f->n_predecessors; i++)
        coa_table_put(&s->lineage, &(struct span_lineage){*member, f->predecessors[i], true});
    coa_table_put(&s->lineage, &(struct span_lineage){*member, f->roster.deployment, false});
    coa_table_trim_range(&s->lineage, coa_table_range(&s->lineage, member, sizeof *member),
                         CARRY_LINEAGE_MAX);
}

/* Another peer was faster. */
static bool carry_is_known(const struct span *s, const struct span_seat *seat,
                           const struct mk_id *successor)
{
    const struct span_lineage *known = span_lineage_of(s, seat, successor);

    return known != NULL && (known->superseded || mk_id_eq(successor, &seat->record.deployment));
}

int span_apply_carry(struct span *s, struct mk_apply *a, const struct span_carry *c)
{
    struct span_seat *seat = span_seat_find(s, &c->member);
    struct mk_evidence_anchor anchor;
    struct mk_carry_facts f;
    struct mk_fault why;

    if (seat == NULL || seat->activity.bars != 0 || seat->n_histories == 0)
        return mk_refuse(a, "member: it is not enrolled, or no longer observed");
    if (seat->member.role == SPAN_CLOCK)
        return mk_refuse(a, "deployment: the clock names another Almanac");
    if (mk_carry_read(&f, c->carried, mk_apply_arena(a)) == 0 &&
        carry_is_known(s, seat, &f.roster.deployment))
        return 0;
    anchor = span_seat_anchor(s, seat);
    if (mk_evidence_verify_carry(&seat->book, &f, &anchor, c->chain, c->carried, mk_apply_arena(a),
                                 &why) != 0)
        return mk_refuse(a, "certificate: %.140s", why.text);
    if (!mk_id_eq(&f.roster.deployment, &seat->record.deployment))
        carry_move_seat(s, a, seat, &f);
    carry_join_histories(s, seat, &f);
    carry_note_lineage(s, &c->member, &f);
    seat->activity.heard = span_now(s);
    return 0;
}
