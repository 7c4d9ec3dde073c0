/* sealing.c - how ended tasks leave the board for the archive (archiving.h).
 *
 * The board seals its oldest ended tasks into a segment, but keeps them. Members write the file and
 * report that. Once a quorum has, each task whose record is still the same leaves the board. No
 * member has a say in what a segment holds. */
#include "board/state.h"

#include <internal/checked.h>
#include <internal/filestore.h>
#include <mosaik/distrust.h>

#include <string.h>

MK_STRUCT_DEFINE(board_queued, "BoardQueued", BOARD_QUEUED_TABLE)
MK_BLOB_DEFINE(board_segment_bytes, BOARD_SEGMENT_MAX)
MK_STRUCT_DEFINE(board_sealed, "BoardSealed", BOARD_SEALED_TABLE)
MK_STRUCT_DEFINE(board_staged, "BoardStaged", BOARD_STAGED_TABLE)
MK_STRUCT_DEFINE(board_archiving, "BoardArchiving", BOARD_ARCHIVING_TABLE)

_Static_assert(BOARD_SEGMENT_MAX <= MK_FILE_MAX, "a segment is one file");

#define FULL_SCALE_MIB 128u /* a board with a lower `results_mib` keeps less, in proportion */
#define KEPT_SEGMENTS 16u   /* the ended tasks that stay would fill so many */
#define PENDING_SEGMENTS 8u
#define PENDING_BYTES (8u << 20)
#define STORED_SEGMENTS 4u /* that stay in the state */
#define STORED_BYTES (4u << 20)
#define RECORD_BYTES 400u /* about what a record has besides its texts */

/* --- the state -------------------------------------------------------------------------------- */

#define ARCHIVE_TABLES(x) {&(x)->done, &(x)->cancelled, &(x)->sealed, &(x)->receipts, &(x)->staged}

void board_archive_init(struct board_archive *ret)
{
    *ret = (struct board_archive){.done = {&board_queued_type, sizeof(struct mk_id)},
                                  .cancelled = {&board_queued_type, sizeof(struct mk_id)},
                                  .sealed = {&board_sealed_type, sizeof(struct mk_id)},
                                  .receipts = {&board_touch_type, COA_KEY_SIZE(board_touch, task)},
                                  .staged = {&board_staged_type, COA_KEY_SIZE(board_staged, index)},
                                  .adopters = {&board_adopter_type, sizeof(struct mk_peer)}};
}

void board_archive_clear(struct board_archive *x)
{
    struct coa_table *tables[] = ARCHIVE_TABLES(x);

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_clear(tables[i]);
    coa_table_clear(&x->adopters);
    x->progress = (struct board_archiving){0};
}

void board_archive_save(const struct board_archive *x, struct mk_buf *out)
{
    const struct coa_table *tables[] = ARCHIVE_TABLES(x);

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_save(tables[i], out);
    mk_put_varint(out, mk_encoded_len(&board_archiving_type, &x->progress));
    mk_encode(out, &board_archiving_type, &x->progress);
}

void board_archive_load(struct board_archive *x, struct mk_reader *in)
{
    struct coa_table *tables[] = ARCHIVE_TABLES(x);

    for (size_t i = 0; i < MK_COUNT(tables); i++)
        coa_table_load(tables[i], in);
    if (mk_decode(&x->progress, &board_archiving_type, mk_read_stated(in, mk_read_varint(in)), NULL,
                  NULL) != 0)
        in->failed = true;
}

const struct board_archive *board_archive_of(const struct mk_machine *m)
{
    const struct board_machine *b = board_machine_of(mk_machine_innermost(m));

    return board_has_archive(b) ? &b->archive : NULL;
}

bool board_archive_has_receipt(const struct board_archive *x, const struct mk_peer *member,
                               const struct mk_id *sealed)
{
    return coa_table_find(&x->receipts, &(struct board_touch){*member, *sealed}) != NULL;
}

/* A value of either map begins with a board_file. */
static bool sealing_name_file(struct mk_named_file *ret, unsigned surface, struct mk_bytes key,
                              struct mk_bytes value)
{
    struct mk_arena arena = {0};
    const struct board_file *file = mk_decode_in(&arena, board_surfaces_v5[surface].value, value);
    const bool named = file != NULL;

    (void)key;
    if (named)
        *ret = (struct mk_named_file){{file->hash, file->size}, surface == BOARD_SEGMENTS};
    mk_arena_done(&arena);
    return named;
}

const struct mk_file_hooks board_file_hooks = {1u << BOARD_SEGMENTS | 1u << BOARD_SEALED,
                                               sealing_name_file};

/* --- the queues ------------------------------------------------------------------------------- */

static struct coa_table *sealing_queue_with(struct board_archive *x, const struct mk_id *task)
{
    return coa_table_find(&x->done, task) != NULL        ? &x->done
           : coa_table_find(&x->cancelled, task) != NULL ? &x->cancelled
                                                         : NULL;
}

void board_queue_add(struct board_machine *b, struct mk_apply *a, const struct mk_id *task)
{
    struct board_archive *x = &b->archive;
    const struct mk_surfaces *s = mk_apply_surfaces(a);
    struct board_queued row = {*task};

    if (!board_archives(b) || sealing_queue_with(x, task) != NULL)
        return;
    row.turn = x->progress.turns++;
    row.bytes = RECORD_BYTES + mk_min(board_text_of(s, task).n, BOARD_BODY_MAX) +
                board_timeline_bytes(s, board_detail_of(b, task));
    x->progress.queued_bytes += row.bytes;
    coa_table_put(coa_table_find(&b->done, task) != NULL ? &x->done : &x->cancelled, &row);
}

void board_queue_remove(struct board_machine *b, const struct mk_id *task)
{
    struct coa_table *queue = sealing_queue_with(&b->archive, task);
    const struct board_queued *row = queue != NULL ? coa_table_find(queue, task) : NULL;

    if (row == NULL)
        return;
    b->archive.progress.queued_bytes -= row->bytes;
    coa_table_remove(queue, row);
}

void board_queue_touch(struct board_machine *b, const struct mk_id *task, uint64_t bytes)
{
    struct board_archive *x = &b->archive;
    struct coa_table *queue = sealing_queue_with(x, task);
    const struct board_queued *row = queue != NULL ? coa_table_find(queue, task) : NULL;

    if (row == NULL)
        return;
    x->progress.queued_bytes += bytes;
    coa_table_put(queue, &(struct board_queued){*task, x->progress.turns++, row->bytes + bytes});
}

/* --- records ---------------------------------------------------------------------------------- */

static bool sealing_read(const struct mk_surfaces *s, void *ret, unsigned surface, const void *key,
                         struct mk_arena *arena)
{
    const struct mk_surface_spec *spec = &board_surfaces_v5[surface];
    struct mk_bytes value;

    return mk_map_get(s, surface, mk_encode_in(arena, spec->key, key), &value) == 0 &&
           mk_decode(ret, spec->value, value, arena, NULL) == 0;
}

struct mk_bytes board_record_encode(const struct board_machine *b, const struct mk_surfaces *s,
                                    const struct mk_id *task, struct mk_arena *arena)
{
    const struct board_origin *origin = coa_table_find(&b->origins, task);
    const struct board_kept *result = coa_table_find(&b->results, task);
    struct board_archived r = {.task = board_find(b, task)->task,
                               .detail = *board_detail_of(b, task)};
    struct board_record *timeline = mk_arena_take(arena, (r.detail.records + 1) * sizeof *timeline);

    if (!sealing_read(s, &r.card, BOARD_FINISHED, task, arena))
        r.card = *board_card_of(b, task);
    r.card.older.some = r.card.older_own.some = false;
    if (origin != NULL)
        r.origin = (struct mk_opt_id){true, origin->digest};
    r.text.some = sealing_read(s, &r.text.v, BOARD_TEXTS, task, arena);
    if (result != NULL && r.detail.result == 0)
        r.result = result->bytes;
    for (struct board_note_key key = {*task}; key.index < r.detail.records; key.index++)
        r.timeline.n += sealing_read(s, &timeline[r.timeline.n], BOARD_TIMELINE, &key, arena);
    r.timeline.v = timeline;
    return mk_encode_in(arena, &board_archived_type, &r);
}

/* --- sealing ---------------------------------------------------------------------------------- */

struct sealing_size {
    uint64_t count, bytes;
};

/* Of one segment, in tasks. */
static struct sealing_size sealing_segment_size(const struct board_machine *b)
{
    const uint64_t scale = mk_min(b->terms.results_mib, FULL_SCALE_MIB);

    return (struct sealing_size){BOARD_SEGMENT_TASKS * scale / FULL_SCALE_MIB,
                                 (scale << 20) / FULL_SCALE_MIB};
}

/* Of the board's own segments that wait, or else of all that are stored. */
static struct sealing_size sealing_measure(const struct board_archive *x, bool stored)
{
    struct sealing_size size = {0};

    for (const struct board_sealed *s = coa_table_oldest(&x->sealed); s != NULL;
         s = coa_table_newer(s)) {
        if (s->stored == stored && (stored || !s->host.some)) {
            size.count++;
            size.bytes += s->bytes.n;
        }
    }
    return size;
}

/* Every list of open tasks reads the cards of cancelled ones, so fewer of those stay. */
static bool sealing_has_many_cancelled(const struct board_machine *b)
{
    return b->archive.cancelled.n >= (KEPT_SEGMENTS / 2 + 1) * sealing_segment_size(b).count;
}

/* The newest task stays unless room is short, since it may have been restored to be changed. */
static bool sealing_has_candidates(const struct board_machine *b)
{
    const struct mk_cap history = board_cap_of_history(b);

    return b->archive.done.n + b->archive.cancelled.n >
           (society_needs_archiving(history.used, history.allowed) ? 0 : 1);
}

static bool sealing_is_due(const struct board_machine *b)
{
    const struct board_archive *x = &b->archive;
    const struct sealing_size one = sealing_segment_size(b), pending = sealing_measure(x, false);

    return pending.count < PENDING_SEGMENTS && pending.bytes < PENDING_BYTES &&
           sealing_has_candidates(b) &&
           (sealing_has_many_cancelled(b) ||
            x->done.n + x->cancelled.n >= (KEPT_SEGMENTS + 1) * one.count ||
            x->progress.queued_bytes >= (KEPT_SEGMENTS + 1) * one.bytes);
}

static struct board_queued sealing_oldest(const struct board_archive *x, bool only_cancelled)
{
    const struct board_queued *done = coa_table_oldest(&x->done);
    const struct board_queued *cancelled = coa_table_oldest(&x->cancelled);

    if (cancelled != NULL && (only_cancelled || done == NULL || cancelled->turn < done->turn))
        return *cancelled;
    MK_ASSERT(done != NULL);
    return *done;
}

/* The workers of its dependants and children will read it. */
static bool sealing_is_needed(const struct board_machine *b, const struct mk_id *task)
{
    const struct coa_range links = coa_table_range(&b->links, task, sizeof *task);

    for (size_t i = links.first; i < links.end; i++)
        if (!board_has_ended(b, &((const struct board_edge *)coa_table_at(&b->links, i))->task))
            return true;
    return board_detail_of(b, task)->open_children > 0;
}

/* Appends a task's record, unless it could not be read back: such a task stays on the board. */
static bool sealing_append(const struct board_machine *b, const struct mk_apply *a,
                           struct mk_buf *segment, const struct mk_id *task)
{
    struct mk_arena arena = {0};
    const struct mk_bytes record = board_record_encode(b, mk_apply_surfaces(a), task, &arena);
    const bool fits = segment->n + record.n + sizeof(uint64_t) <= BOARD_SEGMENT_MAX &&
                      board_archived_decode(&(struct board_archived){0}, record, &arena, NULL) == 0;

    if (fits) {
        mk_put_varint(segment, record.n);
        mk_buf_put(segment, record.p, record.n);
    }
    mk_arena_done(&arena);
    return fits;
}

static void sealing_seal_oldest(struct board_machine *b, struct mk_apply *a)
{
    const struct sealing_size limit = sealing_segment_size(b);
    const bool only_cancelled = sealing_has_many_cancelled(b);
    size_t may_spare = (b->archive.done.n + b->archive.cancelled.n) / 2;
    struct mk_buf segment = {0};

    for (uint64_t n = 0; n < limit.count && sealing_has_candidates(b);) {
        const struct board_queued next = sealing_oldest(&b->archive, only_cancelled);

        if (n > 0 && segment.n + next.bytes > limit.bytes)
            break;
        if (may_spare > 0 && next.bytes <= limit.bytes && sealing_is_needed(b, &next.task)) {
            may_spare--;
            board_queue_touch(b, &next.task, 0);
            continue;
        }
        board_queue_remove(b, &next.task);
        n += sealing_append(b, a, &segment, &next.task);
    }
    if (segment.n > 0)
        board_seal(b, a, mk_buf_bytes(&segment), NULL);
    mk_buf_done(&segment);
}

void board_seal(struct board_machine *b, struct mk_apply *a, struct mk_bytes segment,
                const struct mk_peer *host)
{
    struct board_sealed row = {.hash = mk_hash(segment), .bytes = segment};

    row.key = mk_hash_value("sealed|", &row.hash, &mk_u64_type, &b->archive.progress.turns);
    b->archive.progress.turns++;
    if (host != NULL)
        row.host = (struct mk_opt_peer){true, *host};
    coa_table_put(&b->archive.sealed, &row);
    mk_apply_set(a, BOARD_SEALED, &row.key, &(struct board_file){row.hash, (uint32_t)segment.n});
}

void board_seal_surplus(struct board_machine *b, struct mk_apply *a)
{
    while (board_archives(b) && sealing_is_due(b))
        sealing_seal_oldest(b, a);
}

/* --- removing --------------------------------------------------------------------------------- */

static void sealing_remove_task(struct board_machine *b, struct mk_apply *a,
                                struct board_filing *filing, struct mk_bytes record)
{
    struct mk_arena arena = {0};
    struct board_archived r = {0};
    const bool ended =
        board_archived_decode(&r, record, &arena, NULL) == 0 && board_has_ended(b, &r.card.id);

    if (ended &&
        mk_bytes_eq(record, board_record_encode(b, mk_apply_surfaces(a), &r.card.id, &arena))) {
        board_filing_add(filing, a, &r, record, r.card.name_bytes, board_standing_Certified);
        board_queue_remove(b, &r.card.id);
        board_forget_task(b, a, r.card.stage.tag == board_stage_Done ? &b->done : &b->cancelled,
                          board_find(b, &r.card.id));
    } else {
        board_filing_skip(filing, &r.card.id);
        if (ended)
            board_queue_add(b, a, &r.card.id);
    }
    mk_arena_done(&arena);
}

static bool sealing_remove_tasks(struct board_machine *b, struct mk_apply *a,
                                 const struct board_sealed *sealed)
{
    struct mk_reader rest = {sealed->bytes.p, sealed->bytes.n};
    struct board_filing filing;
    struct mk_bytes record;

    board_filing_begin(&filing, a, sealed);
    while (board_segment_next(&rest, &record))
        sealing_remove_task(b, a, &filing, record);
    return board_filing_end(&filing, b, a);
}

static void sealing_trim_stored(struct board_archive *x)
{
    struct sealing_size stored = sealing_measure(x, true);
    const struct board_sealed *next;

    for (const struct board_sealed *s = coa_table_oldest(&x->sealed);
         s != NULL && (stored.count > STORED_SEGMENTS || stored.bytes > STORED_BYTES); s = next) {
        next = coa_table_newer(s);
        if (s->stored) {
            stored.count--;
            stored.bytes -= s->bytes.n;
            coa_table_remove(&x->sealed, s);
        }
    }
}

static void sealing_end_wait(struct board_archive *x, struct mk_apply *a,
                             const struct board_sealed *sealed)
{
    mk_apply_set(a, BOARD_SEALED, &sealed->key, NULL);
    for (size_t i = x->receipts.n; i > 0; i--) {
        const struct board_touch *receipt = coa_table_at(&x->receipts, i - 1);

        if (mk_id_eq(&receipt->task, &sealed->key))
            coa_table_remove(&x->receipts, receipt);
    }
}

/* Appends the records of all other tasks. */
static void sealing_copy_without(struct mk_buf *out, struct mk_bytes segment,
                                 const struct mk_id *task)
{
    struct mk_reader rest = {segment.p, segment.n};
    struct mk_bytes record;

    while (board_segment_next(&rest, &record)) {
        if (memcmp(record.p, task, sizeof *task) != 0) { /* a record begins with its task's id */
            mk_put_varint(out, record.n);
            mk_buf_put(out, record.p, record.n);
        }
    }
}

void board_unseal(struct board_machine *b, struct mk_apply *a, const struct mk_id *task)
{
    struct board_archive *x = &b->archive;
    const struct board_sealed *next;

    for (const struct board_sealed *s = coa_table_oldest(&x->sealed); s != NULL; s = next) {
        struct mk_buf others = {0};

        next = coa_table_newer(s);
        sealing_copy_without(&others, s->bytes, task);
        if (others.n < s->bytes.n) {
            if (!s->stored)
                sealing_end_wait(x, a, s);
            if (!s->stored && others.n > 0)
                board_seal(b, a, mk_buf_bytes(&others), s->host.some ? &s->host.v : NULL);
            coa_table_remove(&x->sealed, s);
        }
        mk_buf_done(&others);
    }
}

static void sealing_commit(struct board_machine *b, struct mk_apply *a, struct board_sealed *sealed)
{
    struct board_archive *x = &b->archive;

    sealed->stored =
        sealed->host.some ? board_adopt_commit(b, a, sealed) : sealing_remove_tasks(b, a, sealed);
    sealing_end_wait(x, a, sealed);
    if (!sealed->stored)
        coa_table_remove(&x->sealed, sealed);
    sealing_trim_stored(x);
}

/* This is about disks, so it takes a quorum also where each member is trusted. */
static bool sealing_is_durable(const struct board_archive *x, const struct mk_apply *a,
                               const struct mk_id *sealed)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    size_t n = 0;

    for (size_t i = 0; i < roster->peers.n; i++)
        n += board_archive_has_receipt(x, &roster->peers.v[i], sealed);
    return n >= mk_trust_quorum(mk_apply_trust(a), roster);
}

static void sealing_begin(struct board_machine *b, struct mk_apply *a)
{
    const struct board_entry *done = coa_table_oldest(&b->done);
    const struct board_entry *cancelled = coa_table_oldest(&b->cancelled);

    b->archive.progress =
        (struct board_archiving){true, mk_surface_index(mk_apply_surfaces(a), BOARD_TRACES)};
    while (done != NULL || cancelled != NULL) {
        const struct board_entry **next =
            done == NULL || (cancelled != NULL && cancelled->task.seq < done->task.seq) ? &cancelled
                                                                                        : &done;

        board_queue_add(b, a, &(*next)->id);
        *next = coa_table_newer(*next);
    }
}

int board_note_stored(struct board_machine *b, struct mk_apply *a, struct board_batch sealed)
{
    struct board_archive *x = &b->archive;

    if (!society_sent_by_member(a))
        return mk_refuse(a, "operator: only the hosts store the archive");
    if (!b->keeping.retention.retains)
        return mk_refuse(a, "archive: a board with time limits has none; send Retain first");
    if (!board_archives(b) && society_endorse(&b->endorsements, a, MK_BYTES("archive", 7)))
        sealing_begin(b, a);
    for (size_t i = 0; i < sealed.n; i++) {
        struct board_sealed *row = coa_table_find(&x->sealed, &sealed.v[i]);

        if (row == NULL || row->stored)
            continue;
        coa_table_ensure(&x->receipts, &(struct board_touch){*mk_apply_sender(a), row->key});
        if (sealing_is_durable(x, a, &row->key))
            sealing_commit(b, a, row);
    }
    return 0;
}
