/* rewrites.c - replaces the segments that have a record of an erased task (erasing.h).
 *
 * `apply` cannot read a file, and the record must not pass through the log again. So each member
 * computes the copy itself and reports its hash. Once the board has named that file, the member
 * stores it and reports again. A quorum with the same hash replaces the segment. The record becomes
 * zeros of the same length, so the places of all others stay valid. */
#include "board/state.h"

#include <mosaik/crypto.h>
#include <mosaik/distrust.h>
#include <mosaik/erasure.h>

#include <string.h>

MK_STRUCT_DEFINE(board_leftover, "BoardLeftover", BOARD_LEFTOVER_TABLE)
MK_STRUCT_DEFINE(board_rewrite, "BoardRewrite", BOARD_REWRITE_TABLE)
MK_STRUCT_DEFINE(board_proposal, "BoardProposal", BOARD_PROPOSAL_TABLE)

struct mk_b16 board_number_key(uint64_t number)
{
    struct mk_b16 key = {{0}};

    for (unsigned i = 0; i < sizeof number; i++)
        key.b[i] = (uint8_t)(number >> (56 - 8 * i));
    return key;
}

void board_leftover_add(struct board_machine *b, const struct mk_id *task, uint32_t segment,
                        unsigned position)
{
    coa_table_put(&b->erasing.leftovers, &(struct board_leftover){*task, board_number_key(segment),
                                                                  segment, (uint8_t)position});
}

const struct board_proposal *board_proposal_of(const struct board_erasing *x,
                                               const struct board_rewrite *job,
                                               const struct mk_peer *member)
{
    return coa_table_find(&x->proposals, &(struct board_proposal){job->key, *member});
}

void board_rewrite_apply(const struct board_rewrite *job, struct mk_buf *io_segment)
{
    struct mk_reader rest = {io_segment->p, io_segment->n};
    struct mk_bytes record;

    for (unsigned i = 0; i < BOARD_SEGMENT_TASKS && board_segment_next(&rest, &record); i++)
        if ((job->positions.b[i / 8] >> i % 8 & 1) != 0)
            memset(io_segment->p + (record.p - io_segment->p), 0, record.n);
}

/* --- jobs ------------------------------------------------------------------------------------- */

static struct mk_id rewrites_entry_key(const struct board_proposal *p)
{
    const struct mk_bytes parts[] = {MK_BYTES(&p->key, sizeof p->key), MK_ID_BYTES(&p->member)};

    return mk_tagged("board-rewrite", parts, MK_COUNT(parts));
}

static void rewrites_drop_proposals(struct board_erasing *x, struct mk_apply *a,
                                    const struct mk_b16 *key)
{
    const struct coa_range range = coa_table_range(&x->proposals, key, sizeof *key);

    for (size_t i = range.first; i < range.end; i++) {
        const struct mk_id entry = rewrites_entry_key(coa_table_at(&x->proposals, i));

        mk_apply_set(a, BOARD_SEALED, &entry, NULL);
    }
    coa_table_remove_range(&x->proposals, range);
}

static void rewrites_add(struct board_erasing *x, struct mk_apply *a, const struct mk_id *task,
                         uint32_t segment, unsigned position)
{
    struct board_rewrite job = {board_number_key(segment), segment};
    const struct board_rewrite *earlier = coa_table_find(&x->rewrites, &job);
    struct mk_id tasks[BOARD_SEGMENT_TASKS];

    MK_ASSERT(board_segment_is_superseded(mk_apply_get(a, BOARD_SEGMENTS, &segment), position));
    if (earlier != NULL) {
        if ((earlier->positions.b[position / 8] >> position % 8 & 1) != 0)
            return;
        job = *earlier;
        memcpy(tasks, job.tasks.v, job.tasks.n * sizeof *tasks);
    }
    tasks[job.tasks.n++] = *task;
    job.tasks.v = tasks;
    job.job = ++x->changes;
    job.positions.b[position / 8] |= (uint8_t)(1u << position % 8);
    rewrites_drop_proposals(x, a, &job.key);
    coa_table_put(&x->rewrites, &job);
}

uint32_t board_rewrites_begin(struct board_machine *b, struct mk_apply *a, const struct mk_id *task)
{
    struct board_erasing *x = &b->erasing;
    const struct coa_range leftovers = coa_table_range(&x->leftovers, task, sizeof *task);
    const struct board_places bucket =
        board_bucket_of(mk_apply_surfaces(a), task, mk_apply_arena(a));
    uint32_t waiting = 0;

    board_unseal(b, a, task);
    board_parts_drop_all(b, task);
    for (size_t i = leftovers.first; i < leftovers.end; i++) {
        const struct board_leftover *l = coa_table_at(&x->leftovers, i);

        rewrites_add(x, a, task, l->segment, l->position);
    }
    coa_table_remove_range(&x->leftovers, leftovers);
    for (const struct board_place *p = bucket.v; p < bucket.v + bucket.n; p++)
        if (p->standing.tag == board_standing_Replaced && mk_id_eq(&p->task, task))
            rewrites_add(x, a, task, p->segment, p->position);
    for (size_t i = 0; i < x->rewrites.n; i++) {
        const struct board_rewrite *job = coa_table_at(&x->rewrites, i);

        waiting += mk_id_among(task, job->tasks.v, job->tasks.n);
    }
    return waiting;
}

/* --- reports ---------------------------------------------------------------------------------- */

static bool rewrites_is_durable(const struct board_erasing *x, const struct mk_apply *a,
                                const struct board_rewrite *job, const struct mk_id *hash)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    size_t n = 0;

    for (size_t i = 0; i < roster->peers.n; i++) {
        const struct board_proposal *p = board_proposal_of(x, job, &roster->peers.v[i]);

        n += p != NULL && p->stored && mk_id_eq(&p->hash, hash);
    }
    return n >= mk_trust_quorum(mk_apply_trust(a), roster);
}

static void rewrites_finish(struct board_erasing *x, struct mk_apply *a,
                            const struct board_rewrite *job, struct board_segment *segment)
{
    mk_apply_set(a, BOARD_SEGMENTS, &job->segment, segment);
    mk_map_erase_history(a, BOARD_SEGMENTS); /* so that a member's status waits for the old file */
    rewrites_drop_proposals(x, a, &job->key);
    for (size_t i = 0; i < job->tasks.n; i++) {
        struct board_erasure *e = mk_apply_get(a, BOARD_ERASURES, &job->tasks.v[i]);

        MK_ASSERT(e != NULL && e->segments > 0);
        e->segments--;
        e->changed = ++x->changes;
        mk_apply_set(a, BOARD_ERASURES, &job->tasks.v[i], e);
    }
    coa_table_remove(&x->rewrites, job);
}

int board_note_rewritten(struct board_machine *b, struct mk_apply *a,
                         const struct board_rewritten *report)
{
    struct board_erasing *x = &b->erasing;
    struct board_proposal now = {board_number_key(report->segment), *mk_apply_sender(a),
                                 report->hash};
    const struct board_rewrite *job = coa_table_find(&x->rewrites, &now.key);
    const struct board_proposal *earlier = coa_table_find(&x->proposals, &now);
    const struct mk_id entry = rewrites_entry_key(&now);
    struct board_segment *segment;

    if (!society_sent_by_member(a))
        return mk_refuse(a, "operator: only the hosts store the archive");
    if (job == NULL || job->job != report->job)
        return 0;
    /* A file that had no name yet may have been deleted since the member wrote it. */
    now.stored = report->stored && earlier != NULL && mk_id_eq(&earlier->hash, &now.hash);
    segment = mk_apply_get(a, BOARD_SEGMENTS, &job->segment);
    segment->file.hash = now.hash;
    coa_table_put(&x->proposals, &now);
    mk_apply_set(a, BOARD_SEALED, &entry, &segment->file);
    if (rewrites_is_durable(x, a, job, &now.hash))
        rewrites_finish(x, a, job, segment);
    return 0;
}
