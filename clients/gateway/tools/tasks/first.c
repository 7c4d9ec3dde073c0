/* first.c - cards for a board at revision 0, which publishes none (tasks.h).
 *
 * The map `tasks` gives the states, and the traces that are held give the rest. A task whose Posted
 * has left them has no title and no hash, and counts as posted at its last trace. */
#include "gateway/tools/tasks/tasks.h"

static void first_note(struct board_card *card, const struct board_trace *t, struct mk_arena *a)
{
    const bool lapsed = t->event.tag == board_event_Lapsed;

    if (t->event.tag == board_event_Posted) {
        card->posted = t->seq;
        card->title = board_title_of(t->body, mk_arena_take(a, BOARD_TITLE_MAX));
        card->text = mk_hash(t->body);
    } else if (t->event.tag == board_event_Claimed) {
        card->claimed = t->seq;
    } else if ((lapsed || t->event.tag == board_event_Released) &&
               card->stage.tag != board_stage_Done) {
        board_card_return(card, &t->author,
                          mk_arena_take(a, BOARD_RETURNED_MAX * sizeof t->author));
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
            card = board_named_card(cards, n, &trace.task);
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
    size_t n = 0;

    while (mk_archive_each(state, &cursor, &key, &value))
        n++;
    cards = mk_arena_take(a, (n + 1) * sizeof *cards);
    for (n = 0, cursor = MK_ZERO_ID; mk_archive_each(state, &cursor, &key, &value);)
        n += board_card_of_task(&cards[n], key, value);
    board_name_cards(cards, n);
    first_read_traces(cards, n, traces->archive, a);
    *ret_n = n;
    return cards;
}
