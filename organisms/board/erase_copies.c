/* erase_copies.c - the maps and tables in which the board repeats a task's texts (erasing.h). */
#include "board/state.h"

#include "kit/table_order.h"

#include <mosaik/erasure.h>

struct board_archived board_task_gather(const struct board_machine *b, struct mk_apply *a,
                                        const struct mk_id *task)
{
    const struct board_submit *submitted = coa_table_find(&b->submissions, task);
    struct mk_arena *arena = mk_apply_arena(a);
    struct board_archived r = {0};
    const int rv =
        mk_decode(&r, &board_archived_type,
                  board_record_encode(b, mk_apply_surfaces(a), task, arena), arena, NULL);

    MK_ASSERT(rv == 0);
    r.card = *board_card_copy(b, a, task); /* with its links to older tasks */
    if (submitted != NULL && r.detail.result == 0)
        r.result = mk_arena_bytes(arena, submitted->result);
    return r;
}

/* Rows expire in the order in which they were put, so the new one takes the place of the old. */
static void copies_replace_row(struct coa_table *t, const void *row)
{
    coa_table_put_before(t, row, coa_table_newer(coa_table_find(t, row)));
}

static void copies_replace_kept(struct coa_table *t, uint64_t *io_bytes, const struct mk_id *task,
                                struct mk_bytes bytes)
{
    const struct board_kept *kept = coa_table_find(t, task);

    if (kept == NULL || mk_bytes_eq(kept->bytes, bytes))
        return;
    *io_bytes = *io_bytes - kept->bytes.n + bytes.n;
    copies_replace_row(t, &(struct board_kept){*task, bytes});
}

static void copies_store_text(struct board_machine *b, struct mk_apply *a,
                              const struct board_archived *task)
{
    const struct mk_id *id = &task->card.id;
    struct board_entry e = *board_find(b, id);

    if (!task->text.some || mk_bytes_eq(task->text.v, board_text_of(mk_apply_surfaces(a), id)))
        return;
    board_text_set(b, a, id, &task->text.v);
    e.body = board_excerpt(task->text.v, mk_apply_arena(a));
    if (board_has_ended(b, id))
        copies_replace_kept(&b->bodies, &b->totals.body_bytes, id, e.body);
    else
        copies_replace_row(e.task.state.tag == board_state_Parked ? &b->parked : &b->unfinished,
                           &e);
}

static void copies_store_result(struct board_machine *b, struct mk_apply *a,
                                const struct board_archived *task)
{
    const struct mk_bytes result = board_excerpt(board_archived_result(task), mk_apply_arena(a));
    const struct board_submit *submitted = coa_table_find(&b->submissions, &task->card.id);

    board_find(b, &task->card.id)->task = task->task; /* it has the result's hash */
    copies_replace_kept(&b->results, &b->totals.result_bytes, &task->card.id, result);
    if (submitted != NULL) {
        struct board_submit changed = *submitted;

        changed.result = result;
        copies_replace_row(&b->submissions, &changed);
    }
}

static void copies_store_timeline(struct board_machine *b, struct mk_apply *a,
                                  const struct board_archived *task)
{
    struct mk_arena arena = {0};

    for (struct board_note_key key = {task->card.id}; key.index < task->timeline.n; key.index++) {
        const struct board_record old = board_timeline_get(mk_apply_surfaces(a), key, &arena);
        const struct board_record *now = &task->timeline.v[key.index];
        const struct mk_bytes was = mk_encode_in(&arena, &board_record_type, &old);
        const struct mk_bytes is = mk_encode_in(&arena, &board_record_type, now);

        if (!mk_bytes_eq(was, is)) {
            b->keeping.history_bytes = b->keeping.history_bytes - was.n + is.n;
            mk_apply_set(a, BOARD_TIMELINE, &key, now);
        }
        mk_arena_done(&arena);
    }
}

void board_task_store_texts(struct board_machine *b, struct mk_apply *a,
                            const struct board_archived *task)
{
    const struct mk_id *id = &task->card.id;

    copies_store_text(b, a, task);
    copies_store_result(b, a, task);
    copies_store_timeline(b, a, task);
    copies_replace_row(&b->details, &task->detail);
    if (mk_apply_get(a, BOARD_OUTCOMES, id) != NULL && task->card.last.some)
        mk_apply_set(a, BOARD_OUTCOMES, id, &task->card.last.v);
    if (board_card_of(b, id) != NULL)
        copies_replace_row(&b->cards, &task->card);
    else
        mk_apply_set(a, BOARD_FINISHED, id, &task->card);
    if (board_has_ended(b, id)) { /* its size has changed, or it was in a sealed segment */
        board_queue_remove(b, id);
        board_queue_add(b, a, id);
    }
}

/* Readers download a map again when it loses its past, so only those lose it that had the text. */
static unsigned copies_maps_of(const struct board_slot *slot)
{
    const unsigned cards = 1u << BOARD_BACKLOG | 1u << BOARD_FINISHED;

    if (slot->kind == board_slot_kind_Tag)
        return cards;
    if (slot->kind == board_slot_kind_Source)
        return 1u << BOARD_DETAILS;
    if (slot->of_task)
        return slot->events != 0 ? cards | 1u << BOARD_TEXTS : 0;
    return slot->events != 0 ? cards | 1u << BOARD_OUTCOMES | 1u << BOARD_HISTORY : 0;
}

void board_erase_past(struct mk_apply *a, const struct mk_id *task, struct board_slots erased)
{
    unsigned maps = 1u << BOARD_TIMELINE;

    for (size_t i = 0; i < erased.n; i++)
        maps |= copies_maps_of(&erased.v[i]);
    for (unsigned surface = 0; surface < BOARD_SURFACES_V3; surface++)
        if ((maps & 1u << surface) != 0)
            mk_map_erase_history(a, surface);
    if ((maps & 1u << BOARD_TEXTS) != 0) /* the answer to a claim has the text */
        mk_erase_answers(a, MK_ID_BYTES(task));
}
