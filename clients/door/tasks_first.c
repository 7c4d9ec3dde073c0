/* tasks_first.c - cards for a board at revision 0, which publishes none (tasks.h).
 *
 * The map `tasks` gives the states, and the traces that are held give the rest. A task whose Posted
 * has left them has no title and no hash, and counts as posted at its last trace. */
#include "door/tasks.h"

#include <stdlib.h>
#include <string.h>

/* A card begins with its id. */
static int first_by_id(const void *x, const void *y)
{
    return memcmp(x, y, sizeof(struct mk_id));
}

static struct board_card first_card(struct mk_bytes id, const struct board_task *task)
{
    static const enum board_stage_tag stages[] = {[board_state_Open] = board_stage_Open,
                                                  [board_state_Held] = board_stage_Held,
                                                  [board_state_Done] = board_stage_Done,
                                                  [board_state_Parked] = board_stage_Failed};
    struct board_card card = {.name_bytes = BOARD_NAME_BYTES,
                              .seq = task->seq,
                              .posted = task->seq,
                              .author = task->author};

    memcpy(card.id.b, id.p, sizeof card.id.b);
    board_card_follow(&card, task, stages[task->state.tag]);
    if (task->state.tag == board_state_Done)
        card.result = (struct board_opt_handed){true, {task->seq, task->state.u.done.result}};
    return card;
}

static void first_tell_apart(struct board_card *x, struct board_card *y)
{
    uint8_t bytes = BOARD_NAME_BYTES;

    while (memcmp(&x->id, &y->id, bytes) == 0)
        bytes++;
    x->name_bytes = (uint8_t)mk_max(x->name_bytes, bytes);
    y->name_bytes = bytes;
}

static void first_note(struct board_card *card, const struct board_trace *t, struct mk_arena *a)
{
    const bool lapsed = t->event.tag == board_event_Lapsed;

    if (t->event.tag == board_event_Posted) {
        card->posted = t->seq;
        card->title = mk_arena_str(a, board_title_of(t->body));
        card->text = mk_hash(t->body);
    } else if (t->event.tag == board_event_Claimed) {
        card->claimed = t->seq;
    } else if ((lapsed || t->event.tag == board_event_Released) &&
               card->stage.tag != board_stage_Done) {
        board_card_return(card, &t->author, mk_arena_take(a, BOARD_RETURNED_MAX * sizeof t->author));
        card->last = (struct board_opt_outcome){
            true, {t->seq, {lapsed ? board_cause_Lapsed : board_cause_GivenBack}, t->author}};
    }
}

static void first_read_traces(struct board_card *cards, size_t n, const struct mk_archive *traces,
                              struct mk_arena *a)
{
    struct mk_bytes item;

    for (uint64_t i = mk_archive_status(traces)->first; mk_archive_item(traces, i, &item, NULL);
         i++) {
        struct mk_arena cites = {0};
        struct board_card *card = NULL;
        struct board_trace trace;

        if (mk_decode(&trace, &board_trace_type, item, &cites, NULL) == 0)
            card = bsearch(&trace.task, cards, n, sizeof *cards, first_by_id);
        if (card != NULL)
            first_note(card, &trace, a);
        mk_arena_done(&cites);
    }
}

struct board_card *door_board_first_cards(size_t *ret_n, const struct door_surface *tasks,
                                          const struct door_surface *traces, struct mk_arena *a)
{
    const struct mk_archive_state *state = door_present(tasks);
    struct mk_id cursor = MK_ZERO_ID;
    struct board_card *cards;
    struct mk_bytes key, value;
    struct board_task task;
    size_t n = 0;

    while (mk_archive_each(state, &cursor, &key, &value))
        n++;
    cards = mk_arena_take(a, (n + 1) * sizeof *cards);
    for (n = 0, cursor = MK_ZERO_ID; mk_archive_each(state, &cursor, &key, &value);)
        if (key.n == sizeof cards->id && mk_decode(&task, &board_task_type, value, NULL, NULL) == 0)
            cards[n++] = first_card(key, &task);
    qsort(cards, n, sizeof *cards, first_by_id);
    for (size_t i = 1; i < n; i++)
        first_tell_apart(&cards[i - 1], &cards[i]);
    first_read_traces(cards, n, traces->archive, a);
    *ret_n = n;
    return cards;
}
