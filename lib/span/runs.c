/* runs.c - the command Run, which observes a backlog of any length (state.h).
 *
 * A member keeps only its newest certificate, and hashes prove commits backwards from there, while
 * commits must be observed forwards. So a backlog takes two passes:
 *
 *   cursor ...... 1024 ...... 2048 ...... 3072 ... certified head
 *                   <-- Runs of hashes alone, each of which leaves checkpoints --
 *     -- Runs of payloads, each proven by the hashes up to the next checkpoint -->
 *
 * A checkpoint is a verified fact at a fixed index. So it serves every peer, whichever head that
 * one has seen, and a new leader continues where the last one stopped. */
#include "span/state.h"

#include <internal/evidence.h>
#include <mosaik/distrust.h>
#include <mosaik/retention.h>
#include <mosaik/roster.h>

MK_STRUCT_DEFINE(span_head, "SpanHead", SPAN_HEAD_TABLE)
MK_OPTION_DEFINE(span_opt_head, span_head)
MK_SEQ_DEFINE(span_items, mk_blob, SPAN_RUN_ITEMS_MAX, 0)
MK_SEQ_DEFINE(span_links, mk_id, SPAN_RUN_LINKS_MAX, 0)
MK_STRUCT_DEFINE(span_run, "Run", SPAN_RUN_TABLE)
MK_STRUCT_DEFINE(span_checkpoint, "SpanCheckpoint", SPAN_CHECKPOINT_TABLE)

#define CHECKPOINTS_MAX (MK_RETAIN_COMMITS_MAX / SPAN_CHECKPOINT_STEP + 1) /* of one surface */

/** A Run while it is applied. */
struct running {
    const struct span_run *run;
    struct span_seat *seat;
    struct span_cursor *cursor;
    const struct mk_evidence_surface *cited;
    struct mk_id surface;
    size_t n;             /* items and links */
    struct mk_id *hashes; /* [i] is that of commit run->after + i */
    struct mk_peer signers[MK_ROSTER_MAX];
    size_t n_signers;
};

void span_run_put(struct mk_buf *out, const struct span_run *run)
{
    mk_put_varint(out, SPAN_RUN_TAG);
    mk_encode(out, &span_run_type, run);
}

/* --- checkpoints ------------------------------------------------------------------------------ */

const struct span_checkpoint *span_checkpoint_at(const struct span *s, const struct span_seat *seat,
                                                 unsigned surface, uint64_t index)
{
    const struct span_checkpoint *c = coa_table_find(
        &s->checkpoints,
        &(struct span_checkpoint){mk_member_id_of(&seat->member.stable_id), surface, index});

    return c != NULL && mk_id_eq(&c->deployment, &seat->record.deployment) ? c : NULL;
}

struct coa_range span_checkpoints_of(const struct span *s, const struct span_seat *seat,
                                     unsigned surface)
{
    return coa_table_range(
        &s->checkpoints,
        &(struct span_checkpoint){mk_member_id_of(&seat->member.stable_id), surface},
        COA_KEY_SIZE(span_checkpoint, surface));
}

/* The commits before a checkpoint are judged by its signers, whoever sends them. */
static bool run_may_keep(struct span *s, const struct mk_apply *a, const struct running *r,
                         uint64_t index)
{
    const struct span_datum d = {.role = (enum span_role)r->seat->member.role,
                                 .signers = r->signers,
                                 .n_signers = r->n_signers};

    return span_cards_cover(s, &d) ||
           span_loss_agree(s, a, r->seat, r->cursor, index, r->run->after + r->n);
}

/* Keeps the run's checkpoints that lie ahead of the cursor, and drops those that do not. */
static void run_keep_checkpoints(struct span *s, const struct mk_apply *a, const struct running *r)
{
    const struct span_run *run = r->run;
    const struct coa_range old = span_checkpoints_of(s, r->seat, run->surface);

    for (size_t i = old.end; i-- > old.first;) {
        const struct span_checkpoint *c = coa_table_at(&s->checkpoints, i);

        if (c->index <= r->cursor->index || !mk_id_eq(&c->deployment, &run->deployment))
            coa_table_remove(&s->checkpoints, c);
    }
    for (size_t i = 0; i < r->n; i++) {
        const uint64_t index = run->after + i;

        if (index % SPAN_CHECKPOINT_STEP == 0 && index > r->cursor->index &&
            run_may_keep(s, a, r, index))
            coa_table_put(&s->checkpoints, &(struct span_checkpoint){run->member,
                                                                     run->surface,
                                                                     index,
                                                                     run->deployment,
                                                                     r->hashes[i],
                                                                     {r->signers, r->n_signers}});
    }
    coa_table_trim_range(&s->checkpoints, span_checkpoints_of(s, r->seat, run->surface),
                         CHECKPOINTS_MAX);
}

/* --- verifying -------------------------------------------------------------------------------- */

/* NULL, or the refusal. */
static const char *run_begin(struct span *s, const struct mk_apply *a, struct running *r)
{
    const struct span_run *run = r->run;

    r->seat = span_seat_find(s, &run->member);
    r->n = run->items.n + run->links.n;
    if (!mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)))
        return "sender: only this organism's own committee observes and seals";
    if (r->seat == NULL || r->seat->activity.bars != 0)
        return "run: its member is not enrolled, or is dismissed or forked";
    if (r->seat->n_histories == 0 || !mk_id_eq(&run->deployment, &r->seat->record.deployment))
        return "run: its deployment is not the enrolled one";
    if (run->surface >= span_seat_anchor(s, r->seat).n_surfaces)
        return "run: no such surface is observed";
    if (r->n == 0 || run->after > UINT64_MAX - r->n)
        return "run: it has no commits, or their indices overflow";
    r->cursor = &r->seat->histories[0].cursors[run->surface];
    r->cited = &s->rules.cited[r->seat->member.role][run->surface];
    r->surface = mk_surface_id(r->cited->spec, &r->seat->member.stable_id);
    return NULL;
}

static void run_hash(struct running *r, struct mk_arena *arena)
{
    const struct span_run *run = r->run;
    struct mk_chain_link link = {mk_surface_schema(r->cited->spec)};

    r->hashes = mk_arena_take(arena, (r->n + 1) * sizeof *r->hashes);
    r->hashes[0] = run->before;
    for (size_t i = 0; i < r->n; i++) {
        link.payload = i < run->items.n ? mk_hash(run->items.v[i]) : run->links.v[i - run->items.n];
        if (run->marker && i + 1 == r->n)
            link.digest = mk_schema_digest(&mk_retirement_marker_type);
        r->hashes[i + 1] = mk_chain_link_hash(&r->hashes[i], run->after + i + 1, &link);
    }
}

static int run_verify_checkpoint(const struct span *s, struct running *r, struct mk_fault *reterr)
{
    const struct span_checkpoint *c =
        span_checkpoint_at(s, r->seat, r->run->surface, r->run->after + r->n);

    if (c == NULL || !mk_id_eq(&c->commit, &r->hashes[r->n]))
        return mk_fault(reterr, MK_ENOTFOUND, "its commits do not lead to a checkpoint");
    for (; r->n_signers < c->signers.n; r->n_signers++)
        r->signers[r->n_signers] = c->signers.v[r->n_signers];
    return 0;
}

static int run_verify_head(const struct span *s, struct running *r, struct mk_fault *reterr)
{
    const struct mk_evidence_anchor anchor = span_seat_anchor(s, r->seat);
    struct mk_exhibit e = {.chain = r->run->head.v.chain,
                           .certificate = r->run->head.v.certificate};
    const struct mk_head *head = &e.certificate.head;
    int rv;

    if (!mk_id_eq(&head->deployment, &r->run->deployment) ||
        !mk_id_eq(&head->surface, &r->surface) || head->index != r->run->after + r->n ||
        !mk_id_eq(&head->commit, &r->hashes[r->n]))
        return mk_fault(reterr, MK_ENOTFOUND, "its commits do not lead to the certified head");
    rv = mk_evidence_verify_head(&r->seat->book, &anchor, &e, reterr);
    if (rv == MK_ECONFLICT && e.chain.n > 0) {
        /* A change that contradicts a known roster may be unsigned. Only certificates convict. */
        e.chain.n = 0;
        rv = mk_evidence_verify_head(&r->seat->book, &anchor, &e, reterr);
    }
    for (; rv == 0 && r->n_signers < e.certificate.signatures.n; r->n_signers++)
        r->signers[r->n_signers] = e.certificate.signatures.v[r->n_signers].peer;
    return rv;
}

/* Does the verified run belong to another history than the cursor or a checkpoint? */
static bool run_contradicts(const struct span *s, const struct running *r)
{
    for (size_t i = 0; i <= r->n; i++) {
        const uint64_t index = r->run->after + i;
        const struct span_checkpoint *c =
            index % SPAN_CHECKPOINT_STEP == 0
                ? span_checkpoint_at(s, r->seat, r->run->surface, index)
                : NULL;

        if (c != NULL && !mk_id_eq(&c->commit, &r->hashes[i]))
            return true;
        if (span_cursor_has_hash(r->cursor) && index == r->cursor->index &&
            !mk_id_eq(&r->cursor->commit, &r->hashes[i]))
            return true;
    }
    return false;
}

/* --- taking ----------------------------------------------------------------------------------- */

static bool run_may_take(const struct span *s, struct mk_apply *a, const struct running *r,
                         uint64_t index)
{
    const struct span_run *run = r->run;

    return span_allowance(s, r->seat) > 0 &&
           span_may_skip(s, mk_apply_trust(a), mk_apply_roster(a),
                         &(struct span_skip){run->member, run->surface, run->deployment,
                                             r->cursor->index, index});
}

/* The last commit's hash covers the others, so it alone is cited. */
static void run_take(struct span *s, struct mk_apply *a, const struct running *r,
                     struct span_counts *counts)
{
    const struct span_run *run = r->run;
    const struct span_member *m = &r->seat->member;
    struct mk_resolved c = {
        {run->member, r->surface}, m->stable_id, run->deployment, .spec = r->cited->spec};
    struct span_datum d = {&c, (enum span_role)m->role, &m->operator, r->signers, r->n_signers};
    struct mk_evidence_pointer cited;
    bool cites = false;

    for (size_t i = 0; i < run->items.n && run_may_take(s, a, r, run->after + i + 1); i++) {
        c.index = run->after + i + 1;
        c.pointer.commit = r->hashes[i + 1];
        c.marker = run->marker && i + 1 == r->n;
        c.payload = run->items.v[i];
        if (mk_evidence_clock(r->cited, c.index, c.marker, c.payload, &c.pointer.clock) == 0) {
            d.before = r->hashes[i];
            d.value = span_value_of(&c, mk_apply_arena(a));
            span_take(s, a, r->seat, r->cursor, &d, run->after + run->items.n, counts);
            cited = c.pointer;
            cites = true;
        } else {
            span_pass(s, a, r->seat, r->cursor, &c);
        }
    }
    if (cites)
        mk_apply_cite(a, &cited, /* resolved= */ true, "");
}

int span_apply_run(struct span *s, struct mk_apply *a, struct mk_bytes in)
{
    struct running r = {mk_apply_command(a, &span_run_type, in)};
    struct span_counts counts = {0};
    const char *refusal;
    struct mk_fault why;
    int rv;

    if (r.run == NULL)
        return MK_EREFUSED;
    refusal = run_begin(s, a, &r);
    if (refusal != NULL)
        return mk_refuse(a, "%s", refusal);
    if (!r.run->head.some && r.run->after + r.n <= r.cursor->index) {
        /* Another peer was faster, and the checkpoint is gone. */
        span_answer_counts(s, a, &(struct span_counts){.repeated = r.run->items.n});
        return 0;
    }
    run_hash(&r, mk_apply_arena(a));
    rv = r.run->head.some ? run_verify_head(s, &r, &why) : run_verify_checkpoint(s, &r, &why);
    if (rv != 0 && rv != MK_ECONFLICT)
        return mk_refuse(a, "run: %.140s", why.text);
    if (rv == 0 && span_awaits_carry(s, r.seat, &r.surface, r.run->after + 1, &r.run->before))
        return mk_refuse(a, "run: " SPAN_AWAITS_CARRY);
    if (rv == MK_ECONFLICT || run_contradicts(s, &r)) {
        r.seat->activity.bars |= SPAN_FORKED;
    } else {
        run_take(s, a, &r, &counts);
        run_keep_checkpoints(s, a, &r);
    }
    span_answer_counts(s, a, &counts);
    return 0;
}
