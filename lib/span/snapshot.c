/* snapshot.c - the frame's state as one datum, with the organism's own snapshot inside (state.h).
 *
 * The codec checks shapes and limits. What it cannot know is checked here, since a snapshot may
 * come from another machine. The tables that revisions have added stand before the datum. */
#include "span/state.h"

#include <string.h>

MK_STRUCT_DEFINE(span_cursor, "SpanCursor", SPAN_CURSOR_TABLE)
MK_STRUCT_DEFINE(span_activity, "SpanActivity", SPAN_ACTIVITY_TABLE)
MK_STRUCT_DEFINE(span_card, "SpanCard", SPAN_CARD_TABLE)
MK_STRUCT_DEFINE(span_progress, "SpanProgress", SPAN_PROGRESS_TABLE)

MK_BLOB_DECLARE(span_saved_bytes)
MK_BLOB_DEFINE(span_saved_bytes, UINT32_MAX)
MK_SEQ_DECLARE(span_saved_cursors, span_cursor)
MK_SEQ_DEFINE(span_saved_cursors, span_cursor, SPAN_CITED_MAX, 0)
MK_SEQ_DECLARE(span_saved_cards, span_card)
MK_SEQ_DEFINE(span_saved_cards, span_card, SPAN_CARDS_MAX, MK_SEQ_KEYED)

#define HISTORY_TABLE(F, S) \
    F(S, mk_id, deployment) \
    F(S, span_saved_cursors, cursors)
MK_STRUCT_DECLARE(span_saved_history, HISTORY_TABLE)
MK_STRUCT_DEFINE(span_saved_history, "SpanHistory", HISTORY_TABLE)
MK_SEQ_DECLARE(span_saved_histories, span_saved_history)
MK_SEQ_DEFINE(span_saved_histories, span_saved_history, SPAN_DEPLOYMENTS_MAX, 0)

#define SEAT_TABLE(F, S)                  \
    F(S, span_member, member)             \
    F(S, span_activity, activity)         \
    F(S, mk_opt_deployment, record)       \
    F(S, span_saved_histories, histories) \
    F(S, span_saved_bytes, book)
MK_STRUCT_DECLARE(span_saved_seat, SEAT_TABLE)
MK_STRUCT_DEFINE(span_saved_seat, "SpanSeat", SEAT_TABLE)
MK_SEQ_DECLARE(span_saved_seats, span_saved_seat)
MK_SEQ_DEFINE(span_saved_seats, span_saved_seat, SPAN_DEPLOYMENTS_MAX, 0)

#define CASE_TABLE(F, S) \
    F(S, mk_blob, key)   \
    F(S, mk_blob, kept)  \
    F(S, mk_u64, opened) \
    F(S, mk_u64, due)    \
    F(S, mk_b32, spoke)
MK_STRUCT_DECLARE(span_saved_case, CASE_TABLE)
MK_STRUCT_DEFINE(span_saved_case, "SpanCase", CASE_TABLE)
MK_SEQ_DECLARE(span_saved_cases, span_saved_case)
MK_SEQ_DEFINE(span_saved_cases, span_saved_case, SPAN_CASES_ROOM, 0)

#define SNAPSHOT_TABLE(F, S)      \
    F(S, span_progress, progress) \
    F(S, span_saved_seats, seats) \
    F(S, span_saved_cases, cases) \
    F(S, span_saved_cards, cards) \
    F(S, span_saved_bytes, inner)
MK_STRUCT_DECLARE(span_saved, SNAPSHOT_TABLE)
MK_STRUCT_DEFINE(span_saved, "SpanSnapshot", SNAPSHOT_TABLE)

/* --- saving ----------------------------------------------------------------------------------- */

static struct span_saved_seat snapshot_seat(const struct span_seat *seat, struct mk_arena *arena)
{
    struct span_saved_history *v = mk_arena_take(arena, seat->n_histories * sizeof *v);
    struct span_saved_seat saved = {seat->member,
                                    seat->activity,
                                    {seat->n_histories > 0, seat->record},
                                    {v, seat->n_histories}};
    struct mk_buf book = {0};

    for (size_t i = 0; i < seat->n_histories; i++)
        v[i] = (struct span_saved_history){seat->histories[i].deployment,
                                           {seat->histories[i].cursors, SPAN_CITED_MAX}};
    mk_evidence_book_snapshot(&seat->book, &book);
    saved.book = mk_arena_keep_bytes(arena, &book);
    return saved;
}

void span_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    const struct span *s = span_of(m);
    struct mk_arena arena = {0};
    struct span_saved_seat *seats = mk_arena_take(&arena, s->n_seats * sizeof *seats);
    struct span_saved_case *cases = mk_arena_take(&arena, s->n_cases * sizeof *cases);
    struct span_card *cards = mk_arena_take(&arena, s->cards.n * sizeof *cards);
    struct span_saved saved = {
        s->progress, {seats, s->n_seats}, {cases, s->n_cases}, {cards, s->cards.n}};
    struct mk_buf inner = {0};

    for (size_t i = 0; i < s->n_seats; i++)
        seats[i] = snapshot_seat(&s->seats[i], &arena);
    for (size_t i = 0; i < s->n_cases; i++) {
        const struct span_open_case *c = s->by_key[i];

        cases[i] = (struct span_saved_case){mk_buf_bytes(&c->key), mk_buf_bytes(&c->kept),
                                            c->opened, c->due, c->spoke};
    }
    for (size_t i = 0; i < s->cards.n; i++)
        cards[i] = *(const struct span_card *)coa_table_at(&s->cards, i);
    if (s->inner->ops->snapshot != NULL)
        s->inner->ops->snapshot(s->inner, &inner);
    saved.inner = mk_buf_bytes(&inner);
    if (m->revision > 0) {
        coa_table_save(&s->barred, out);
        coa_table_save(&s->gaps, out);
    }
    if (m->revision >= SPAN_REVISION_RUNS) {
        coa_table_save(&s->checkpoints, out);
        coa_table_save(&s->missing, out);
        coa_table_save(&s->consents, out);
        coa_table_save(&s->lineage, out);
    }
    if (m->revision >= SPAN_REVISION_LOSSES)
        coa_table_save(&s->losses, out);
    if (m->revision >= SPAN_REVISION_DESCENT)
        coa_table_save(&s->approvals, out);
    mk_encode(out, &span_saved_type, &saved);
    mk_buf_done(&inner);
    mk_arena_done(&arena);
}

/* --- restoring -------------------------------------------------------------------------------- */

void span_clear(struct span *s)
{
    span_cases_clear(s);
    span_seats_clear(s);
    coa_table_clear(&s->cards);
    coa_table_clear(&s->barred);
    coa_table_clear(&s->gaps);
    coa_table_clear(&s->checkpoints);
    coa_table_clear(&s->missing);
    coa_table_clear(&s->consents);
    coa_table_clear(&s->lineage);
    coa_table_clear(&s->losses);
    coa_table_clear(&s->approvals);
    s->progress = (struct span_progress){0};
}

static bool snapshot_restore_seat(struct span *s, const struct span_saved_seat *saved)
{
    const struct span_saved_histories *h = &saved->histories;
    struct span_seat *seat;

    if (saved->member.role >= SPAN_ROLES || saved->record.some != (h->n > 0))
        return false;
    seat = span_seat_add(s, &saved->member);
    seat->activity = saved->activity;
    if (saved->record.some) {
        span_seat_keep(seat, &saved->record.v);
        seat->histories = mk_alloc(h->n * sizeof *seat->histories);
        seat->n_histories = h->n;
    }
    for (size_t i = 0; i < h->n; i++) {
        if (h->v[i].cursors.n != SPAN_CITED_MAX)
            return false;
        seat->histories[i].deployment = h->v[i].deployment;
        memcpy(seat->histories[i].cursors, h->v[i].cursors.v, sizeof seat->histories[i].cursors);
    }
    return mk_evidence_book_restore(&seat->book, saved->book, NULL) == 0;
}

static bool snapshot_restore_case(struct span *s, const struct span_saved_case *saved)
{
    struct span_open_case *c;

    if (saved->kept.n > SPAN_KEPT_MAX ||
        (s->n_cases > 0 &&
         mk_bytes_cmp(mk_buf_bytes(&s->by_key[s->n_cases - 1]->key), saved->key) >= 0))
        return false;
    span_open_admitted(s, saved->key, saved->due);
    c = s->by_key[s->n_cases - 1];
    c->opened = saved->opened;
    c->spoke = saved->spoke;
    for (size_t i = 0; i < s->n_seats; i++)
        s->seats[i].n_cases += span_case_has(c, i);
    mk_buf_put(&c->kept, saved->kept.p, saved->kept.n);
    return true;
}

static int snapshot_restore_all(struct span *s, const struct span_saved *saved,
                                struct mk_fault *reterr)
{
    bool whole = s->inner->ops->restore != NULL || saved->inner.n == 0;

    s->progress = saved->progress;
    for (size_t i = 0; i < saved->cards.n; i++)
        coa_table_put(&s->cards, &saved->cards.v[i]);
    for (size_t i = 0; i < saved->seats.n && whole; i++)
        whole = snapshot_restore_seat(s, &saved->seats.v[i]);
    for (size_t i = 0; i < saved->cases.n && whole; i++)
        whole = snapshot_restore_case(s, &saved->cases.v[i]);
    if (!whole)
        return mk_fault(reterr, MK_EMALFORMED,
                        "snapshot: the observer framework's state is damaged");
    return s->inner->ops->restore != NULL ? s->inner->ops->restore(s->inner, saved->inner, reterr)
                                          : 0;
}

int span_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    struct mk_reader in = {snapshot.p, snapshot.n};
    struct mk_arena arena = {0};
    struct span_saved saved;
    int rv = MK_EMALFORMED;

    span_clear(span_of(m));
    if (m->revision > 0) {
        coa_table_load(&span_of(m)->barred, &in);
        coa_table_load(&span_of(m)->gaps, &in);
    }
    if (m->revision >= SPAN_REVISION_RUNS) {
        coa_table_load(&span_of(m)->checkpoints, &in);
        coa_table_load(&span_of(m)->missing, &in);
        coa_table_load(&span_of(m)->consents, &in);
        coa_table_load(&span_of(m)->lineage, &in);
    }
    if (m->revision >= SPAN_REVISION_LOSSES)
        coa_table_load(&span_of(m)->losses, &in);
    if (m->revision >= SPAN_REVISION_DESCENT)
        coa_table_load(&span_of(m)->approvals, &in);
    if (in.failed)
        return mk_fault(reterr, MK_EMALFORMED,
                        "snapshot: the observer framework's state is damaged");
    if (mk_decode(&saved, &span_saved_type, MK_BYTES(in.p, in.n), &arena, reterr) == 0)
        rv = snapshot_restore_all(span_of(m), &saved, reterr);
    mk_arena_done(&arena);
    return rv;
}
