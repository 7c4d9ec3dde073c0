/* restore.c - the command Restore, which brings an archived task back as it was (archiving.h).
 *
 * The sender supplies the record, since `apply` cannot read a file. The index has its hash. */
#include "board/state.h"

#include "kit/table_order.h"

#include <mosaik/distrust.h>
#include <internal/apply.h>

#include <string.h>

#define STAGED_PARTS (BOARD_SEGMENT_MAX / BOARD_PART_BYTES + 16) /* of one pool */
#define STAGED_MS (10 * COA_MINUTE_MS)

/* --- parts ------------------------------------------------------------------------------------ */

static struct board_staged restore_part_key(const struct mk_apply *a, const struct mk_id *subject,
                                            uint32_t index)
{
    struct board_staged row = {*mk_apply_sender(a), *subject};

    for (unsigned i = 0; i < sizeof index; i++)
        row.index.b[i] = (uint8_t)(index >> (24 - 8 * i));
    return row;
}

/* Senders share a pool, whose oldest parts are dropped. A host needs no ticket, so where it may lie
 * it has a pool of its own. */
static bool restore_shares_pool(const struct board_machine *b, const struct mk_apply *a,
                                const struct mk_peer *other)
{
    if (!board_limits_hosts(b) || !mk_apply_tolerates_liars(a))
        return true;
    return society_sent_by_member(a) ? mk_peer_eq(other, mk_apply_sender(a))
                                     : !mk_roster_has(mk_apply_roster(a), other);
}

static void restore_trim_pool(struct board_machine *b, const struct mk_apply *a)
{
    struct coa_table *staged = &b->archive.staged;
    const struct board_staged *row, *next;
    size_t n = 0;

    for (row = coa_table_oldest(staged); row != NULL; row = coa_table_newer(row))
        n += restore_shares_pool(b, a, &row->sender);
    for (row = coa_table_oldest(staged); n > STAGED_PARTS; row = next) {
        next = coa_table_newer(row);
        if (restore_shares_pool(b, a, &row->sender)) {
            coa_table_remove(staged, row);
            n--;
        }
    }
}

int board_parts_join(struct board_machine *b, struct mk_apply *a, struct mk_bytes *ret,
                     const struct board_part *part)
{
    const uint32_t count = board_part_count(part->size);
    const size_t offset = (size_t)part->index * BOARD_PART_BYTES;
    struct board_staged row = restore_part_key(a, &part->subject, part->index);
    struct mk_buf whole = {0};

    if (part->size > BOARD_SEGMENT_MAX || part->index >= count ||
        part->bytes.n != mk_min(part->size - offset, BOARD_PART_BYTES))
        return mk_refuse(a, "part: each but the last has %u bytes", BOARD_PART_BYTES);
    if (part->index + 1 < count) {
        row.at_ms = b->progress.now_ms;
        row.bytes = part->bytes;
        coa_table_put(&b->archive.staged, &row);
        restore_trim_pool(b, a);
        *ret = MK_BYTES(NULL, 0);
        return 0;
    }
    for (uint32_t i = 0; i < part->index; i++) {
        const struct board_staged *earlier;

        row = restore_part_key(a, &part->subject, i);
        earlier = coa_table_find(&b->archive.staged, &row);
        if (earlier == NULL) {
            mk_buf_done(&whole);
            return mk_refuse(a, "part: part %u is missing; send all parts again, in order", i);
        }
        mk_buf_put(&whole, earlier->bytes.p, earlier->bytes.n);
    }
    mk_buf_put(&whole, part->bytes.p, part->bytes.n);
    *ret = mk_arena_keep_bytes(mk_apply_arena(a), &whole);
    return 0;
}

void board_parts_drop(struct board_machine *b, const struct mk_apply *a,
                      const struct mk_id *subject)
{
    const struct board_staged first = restore_part_key(a, subject, 0);

    coa_table_remove_range(
        &b->archive.staged,
        coa_table_range(&b->archive.staged, &first, COA_KEY_SIZE(board_staged, subject)));
}

void board_parts_drop_all(struct board_machine *b, const struct mk_id *subject)
{
    for (size_t i = b->archive.staged.n; i > 0; i--) {
        const struct board_staged *row = coa_table_at(&b->archive.staged, i - 1);

        if (mk_id_eq(&row->subject, subject))
            coa_table_remove(&b->archive.staged, row);
    }
}

void board_parts_expire(struct board_machine *b)
{
    const struct board_staged *row;

    while ((row = coa_table_oldest(&b->archive.staged)) != NULL &&
           b->progress.now_ms - row->at_ms >= STAGED_MS)
        coa_table_remove(&b->archive.staged, row);
}

/* --- putting a task back ---------------------------------------------------------------------- */

/* The first done task on the board that was not done before this one; NULL: there is none. */
static const struct board_entry *restore_successor(const struct board_machine *b,
                                                   const struct board_archived *r)
{
    const struct board_entry *e = coa_table_oldest(&b->done);

    while (e != NULL && e->task.seq < r->task.seq)
        e = coa_table_newer(e);
    return e;
}

/* Readers end a list of done tasks where their traces do not descend. An old archive may be newer
 * than a backup from which the society was restored, and then has traces that never happened. */
static bool restore_fits_the_order(const struct board_machine *b, const struct mk_apply *a,
                                   const struct board_archived *r)
{
    const struct board_entry *next = restore_successor(b, r);

    return r->task.seq <= mk_surface_index(mk_apply_surfaces(a), BOARD_TRACES) &&
           (next == NULL || next->task.seq != r->task.seq);
}

static void restore_texts(struct board_machine *b, struct mk_apply *a,
                          const struct board_archived *r)
{
    struct mk_arena *arena = mk_apply_arena(a);
    const struct mk_id *id = &r->card.id;

    if (r->text.some) {
        board_text_set(b, a, id, &r->text.v);
        board_keep(&b->bodies, &b->totals.body_bytes, id, board_excerpt(r->text.v, arena));
    }
    board_keep(&b->results, &b->totals.result_bytes, id,
               board_excerpt(board_archived_result(r), arena));
    for (struct board_note_key key = {*id}; key.index < r->timeline.n; key.index++) {
        b->keeping.history_bytes += mk_encoded_len(&board_record_type, &r->timeline.v[key.index]);
        mk_apply_set(a, BOARD_TIMELINE, &key, &r->timeline.v[key.index]);
    }
}

static void restore_card(struct board_machine *b, struct mk_apply *a, struct board_archived *r)
{
    const struct board_entry entry = {r->card.id, r->task, r->card.posted};

    if (r->card.stage.tag == board_stage_Done) {
        const struct board_entry *next = restore_successor(b, r);
        const struct board_entry *e = coa_table_put_before(&b->done, &entry, next);

        board_card_refinish(b, a, e, &r->card);
        board_publish(b, a, e);
        return;
    }
    coa_table_put(&b->cancelled, &entry);
    coa_table_put(&b->cards, &r->card);
    if (r->card.last.some)
        mk_apply_set(a, BOARD_OUTCOMES, &entry.id, &r->card.last.v);
    board_card_replace(b, a, &r->card);
    board_card_refresh_dependants(b, a, &entry.id);
}

/* The search for cycles does not pass through archived tasks, so edits may have closed one. The
 * returning task gives up those links, and its history says so. */
static void restore_break_cycles(struct board_machine *b, struct mk_apply *a,
                                 const struct board_archived *r)
{
    const struct mk_id *id = &r->card.id;
    struct board_update u = {*id, .set = BOARD_SET_PARENT | BOARD_SET_AFTER,
                             .fields = {.parent = r->detail.parent, .after = r->card.after}};
    struct mk_id after[BOARD_AFTER_MAX];

    if (!board_links_close_cycle(b, a, id, &u.fields))
        return;
    if (board_links_close_cycle(b, a, id, &(struct board_fields){.parent = r->detail.parent}))
        u.fields.parent.some = false;
    u.fields.after = (struct board_after){after, 0};
    for (size_t i = 0; i < r->card.after.n; i++)
        if (!board_links_close_cycle(b, a, id,
                                     &(struct board_fields){.after = {&r->card.after.v[i], 1}}))
            after[u.fields.after.n++] = r->card.after.v[i];
    board_edit_unchecked(b, a, &u);
}

static void restore_task(struct board_machine *b, struct mk_apply *a,
                         const struct board_place *place, struct board_archived *r)
{
    const struct board_children children = board_children_take(b, a, &place->task);

    board_index_withdraw(a, place, r);
    board_leftover_add(b, &place->task, place->segment, place->position);
    board_archived_update(r, place->segment,
                          board_key_changes_of(mk_apply_surfaces(a), mk_apply_arena(a)), &children);
    r->card.name_bytes = place->name_bytes;
    if (r->origin.some)
        coa_table_put(&b->origins, &(struct board_origin){place->task, r->origin.v});
    coa_table_put(&b->details, &r->detail);
    coa_table_put(&b->ended, &place->task);
    board_links_replace(b, &place->task, (struct board_after){0}, r->card.after);
    restore_texts(b, a, r);
    restore_card(b, a, r);
    restore_break_cycles(b, a, r);
    board_queue_add(b, a, &place->task);
}

/* --- the command ------------------------------------------------------------------------------ */

static int restore_refuse_absent(struct mk_apply *a, const struct mk_id *task)
{
    const struct board_index_page all = {
        board_bucket_of(mk_apply_surfaces(a), task, mk_apply_arena(a))};
    struct board_place place = {0};

    board_index_consider(&place, &all, task, sizeof *task);
    if (place.size == 0)
        return mk_refuse(a, "task: this board has none of that id");
    return mk_refuse(a, "task: too few hosts have its old record to certify it, so it cannot be "
                        "changed; post a new task");
}

int board_restore(struct board_machine *b, struct mk_apply *a, const struct board_part *part)
{
    struct mk_bytes record = {0};
    struct board_archived r;
    struct board_place place;
    struct mk_fault why;
    struct mk_id hash;

    if (board_find(b, &part->subject) != NULL) {
        board_parts_drop(b, a, &part->subject);
        return 0;
    }
    if (!board_is_archived(b, mk_apply_surfaces(a), &place, &part->subject))
        return restore_refuse_absent(a, &part->subject);
    if (part->size != place.size)
        return mk_refuse(a, "record: it is not the one that the archive has; read the task again");
    if (board_timeline_check_room(b, 0, BOARD_FOR_NOTES, &why) != 0)
        return mk_refuse_with(a, &why);
    if (board_check_retained_room(b, a) != 0 || board_parts_join(b, a, &record, part) != 0)
        return MK_EREFUSED;
    if (record.n == 0)
        return 0;
    hash = mk_hash(record);
    if (!mk_id_eq(&hash, &place.hash) ||
        board_archived_decode(&r, record, mk_apply_arena(a), NULL) != 0)
        return mk_refuse(a, "record: it is not the one that the archive has; read the task again");
    if (!restore_fits_the_order(b, a, &r))
        return mk_refuse(a, "task: its old record is from a history that this board has lost, so "
                            "it cannot be changed; post a new task");
    board_parts_drop(b, a, &part->subject);
    restore_task(b, a, &place, &r);
    return 0;
}
