/* cards.c - the cards that the board publishes, and how tasks wait for each other (state.h).
 *
 * A card repeats a task's entry, so each change of an entry ends in board_publish(). The cards of
 * done tasks live in the map `finished` alone. Each links to the next older one, and the oldest
 * may link to one that has left the board. Before revision 1 there are no cards. */
#include "board/listing.h"
#include "board/state.h"

#include <string.h>

static const struct mk_peer cards_nobody;

struct board_card *board_card_of(const struct board_machine *b, const struct mk_id *task)
{
    return coa_table_find(&b->cards, task);
}

struct board_card *board_card_copy(const struct board_machine *b, struct mk_apply *a,
                                   const struct mk_id *task)
{
    const struct board_card *card = board_card_of(b, task);
    struct mk_arena *arena = mk_apply_arena(a);

    if (card == NULL)
        return mk_apply_get(a, BOARD_FINISHED, task);
    return mk_decode_in(arena, &board_card_type, mk_encode_in(arena, &board_card_type, card));
}

static bool cards_read(const struct mk_surfaces *s, unsigned surface, struct mk_bytes key,
                       void *ret, struct mk_arena *arena)
{
    struct mk_bytes value;

    return mk_map_get(s, surface, key, &value) == 0 &&
           mk_decode(ret, board_all_surfaces[surface].value, value, arena, NULL) == 0;
}

struct board_tally board_tally_of(const struct mk_surfaces *s, const struct mk_peer *author)
{
    struct board_tally tally = {0};

    cards_read(s, BOARD_TALLIES, MK_ID_BYTES(author), &tally, NULL);
    return tally;
}

static void cards_stamp(struct mk_apply *a, struct board_card *card)
{
    card->seq = mk_surface_index(mk_apply_surfaces(a), BOARD_TRACES);
}

/* --- waiting ---------------------------------------------------------------------------------- */

/* The bits of `waiting` and `stuck` that stand for that task. */
static uint16_t cards_bits(const struct board_card *card, const struct mk_id *task)
{
    unsigned bits = 0;

    for (size_t i = 0; i < card->after.n; i++)
        bits |= (unsigned)mk_id_eq(&card->after.v[i], task) << i;
    return (uint16_t)bits;
}

/* It will not be done unless an author steps in. */
static bool cards_is_hopeless(const struct board_card *card)
{
    return card->stage.tag == board_stage_Failed || card->stage.tag == board_stage_Cancelled ||
           card->stuck != 0;
}

/* Tells all that wait for a task, however indirectly, that it has become hopeless or is so no more.
 * A chain may be as long as the backlog, so this keeps its own stack. */
static void cards_spread(struct board_machine *b, struct mk_apply *a, struct mk_id task,
                         bool hopeless)
{
    struct mk_buf stack = {0};

    for (mk_buf_put(&stack, &task, sizeof task); stack.n > 0;) {
        struct coa_range edges;

        stack.n -= sizeof task;
        memcpy(&task, stack.p + stack.n, sizeof task);
        edges = coa_table_range(&b->edges, &task, sizeof task);
        for (size_t i = edges.first; i < edges.end; i++) {
            const struct board_edge *edge = coa_table_at(&b->edges, i);
            struct board_card *card = board_card_of(b, &edge->task);
            const uint16_t bits = cards_bits(card, &task);
            const bool was = cards_is_hopeless(card);

            card->stuck = (uint16_t)(hopeless ? card->stuck | bits : card->stuck & ~bits);
            if (card->stage.tag == board_stage_Blocked)
                cards_stamp(a, card);
            mk_apply_set(a, BOARD_BACKLOG, &card->id, card);
            if (cards_is_hopeless(card) != was)
                mk_buf_put(&stack, &card->id, sizeof card->id);
        }
    }
    mk_buf_done(&stack);
}

void board_open_or_block(const struct board_machine *b, struct board_entry *e)
{
    const struct board_card *card = board_card_of(b, &e->id);

    e->task.state =
        card != NULL && card->waiting != 0
            ? (struct board_state){board_state_Held, .u.held = {cards_nobody, UINT64_MAX}}
            : (struct board_state){board_state_Open};
}

/* A task is done, so nothing waits for it any more. */
static void cards_unblock(struct board_machine *b, struct mk_apply *a, const struct mk_id *done)
{
    const struct coa_range edges = coa_table_range(&b->edges, done, sizeof *done);

    cards_spread(b, a, *done, /* hopeless= */ false);
    for (size_t i = edges.first; i < edges.end; i++) {
        const struct board_edge *edge = coa_table_at(&b->edges, i);
        struct board_card *card = board_card_of(b, &edge->task);
        struct board_entry *e = board_find(b, &edge->task);

        card->waiting &= (uint16_t)~cards_bits(card, done);
        if (card->waiting == 0 && card->stage.tag == board_stage_Blocked) {
            board_open_or_block(b, e);
            board_start_expiry(b, e);
        }
        board_publish(b, a, e);
    }
    coa_table_remove_range(&b->edges, edges);
}

static void cards_remove_edges(struct board_machine *b, const struct board_card *card)
{
    for (size_t i = 0; i < card->after.n; i++)
        coa_table_remove(&b->edges, &(struct board_edge){card->after.v[i], card->id});
}

/* Does a blocker without a card in the backlog hold a task back? One that was forgotten before it
 * was done keeps blocking. */
static bool cards_still_blocks(const struct board_machine *b, const struct mk_apply *a,
                               const struct mk_id *id, const struct board_card *before)
{
    struct board_place place;

    if (board_archives(b) && board_has_ended(b, id))
        return false;
    if (board_is_archived(b, mk_apply_surfaces(a), &place, id))
        return place.cancelled;
    return before != NULL && (before->waiting & cards_bits(before, id)) != 0;
}

/* Sets `waiting` and `stuck`. */
static void cards_add_edges(struct board_machine *b, const struct mk_apply *a,
                            struct board_card *io, const struct board_card *before)
{
    io->waiting = io->stuck = 0;
    for (size_t i = 0; i < io->after.n; i++) {
        const struct mk_id *id = &io->after.v[i];
        const struct board_card *first = board_card_of(b, id);

        if (first == NULL && !cards_still_blocks(b, a, id, before))
            continue;
        io->waiting |= (uint16_t)(1u << i);
        io->stuck |= (uint16_t)((unsigned)(first == NULL || cards_is_hopeless(first)) << i);
        coa_table_put(&b->edges, &(struct board_edge){*id, io->id});
    }
}

void board_card_replace(struct board_machine *b, struct mk_apply *a, struct board_card *card)
{
    const struct board_card *before = board_card_of(b, &card->id);
    struct board_entry *e = board_find(b, &card->id);
    const bool was_hopeless = cards_is_hopeless(card);

    if (before == NULL) {
        mk_apply_set(a, BOARD_FINISHED, &card->id, card);
        return;
    }
    cards_remove_edges(b, before);
    cards_add_edges(b, a, card, before);
    if (card->stuck != 0 && !was_hopeless && card->stage.tag == board_stage_Blocked)
        cards_stamp(a, card);
    coa_table_put(&b->cards, card);
    if (cards_is_hopeless(card) != was_hopeless)
        cards_spread(b, a, card->id, !was_hopeless);
    if (e->task.state.tag == board_state_Open || card->stage.tag == board_stage_Blocked) {
        board_open_or_block(b, e);
        board_start_expiry(b, e);
    }
    board_publish(b, a, e);
}

void board_card_refresh_dependants(struct board_machine *b, struct mk_apply *a,
                                   const struct mk_id *task)
{
    const struct coa_range links = coa_table_range(&b->links, task, sizeof *task);

    for (size_t i = links.first; i < links.end; i++) {
        const struct board_edge *link = coa_table_at(&b->links, i);

        board_card_replace(b, a, board_card_copy(b, a, &link->task));
    }
}

/* --- publishing ------------------------------------------------------------------------------- */

/* An older task keeps its name, so nobody can take that by searching for a similar id. */
uint8_t board_name_bytes(const struct board_machine *b, const struct mk_apply *a,
                         const struct mk_id *id)
{
    const struct coa_table *tables[] = {&b->unfinished, &b->done, &b->parked, &b->cancelled};
    const size_t own = board_find(b, id) != NULL;
    size_t bytes = board_archive_name_bytes(b, mk_apply_surfaces(a), id) - 1, alike;

    do {
        bytes++;
        alike = 0;
        for (size_t i = 0; i < MK_COUNT(tables); i++) {
            struct coa_range same = coa_table_range(tables[i], id, bytes);

            alike += same.end - same.first;
        }
    } while (alike > own && bytes < sizeof *id);
    return (uint8_t)bytes;
}

void board_card_open(struct board_machine *b, struct mk_apply *a, const struct board_entry *e,
                     const struct board_plan *plan)
{
    char title[BOARD_TITLE_MAX];
    struct board_card card = {.id = e->id,
                              .name_bytes = board_name_bytes(b, a, &e->id),
                              .seq = e->task.seq,
                              .posted = e->posted,
                              .author = e->task.author,
                              .title = board_title_of(plan->body, title),
                              .text = mk_hash(plan->body),
                              .tags = plan->tags,
                              .attachments = plan->attachments,
                              .review = plan->review,
                              .after = plan->after};

    cards_add_edges(b, a, &card, NULL);
    coa_table_put(&b->cards, &card);
}

void board_card_note(struct board_machine *b, const struct mk_id *task,
                     const struct board_outcome *outcome)
{
    struct board_card card = *board_card_of(b, task);
    struct mk_peer returned[BOARD_RETURNED_MAX];

    card.last = (struct board_opt_outcome){true, *outcome};
    if (outcome->cause.tag == board_cause_Redo)
        card.redo = outcome->reason;
    if (outcome->cause.tag <= board_cause_Lapsed)
        board_card_return(&card, &outcome->by, returned);
    coa_table_put(&b->cards, &card);
}

void board_card_hand_in(struct board_machine *b, const struct mk_id *task,
                        const struct board_handed *result)
{
    struct board_card card = *board_card_of(b, task);

    card.result = (struct board_opt_handed){true, *result};
    coa_table_put(&b->cards, &card);
}

static enum board_stage_tag cards_stage(const struct board_machine *b, const struct board_entry *e,
                                        const struct board_card *card)
{
    switch ((enum board_state_tag)e->task.state.tag) {
    case board_state_Held:
        return card->waiting != 0 && mk_peer_eq(&e->task.state.u.held.by, &cards_nobody)
                   ? board_stage_Blocked
               : board_is_submitted(b, &e->id) ? board_stage_Submitted
                                               : board_stage_Held;
    case board_state_Done:
        return board_stage_Done;
    case board_state_Parked:
        return coa_table_find(&b->cancelled, e) != NULL ? board_stage_Cancelled
                                                        : board_stage_Failed;
    case board_state_Open:
        break;
    }
    return board_stage_Open;
}

/* Counts a done task for an author, and returns the one that was newest. */
static struct mk_opt_id cards_count(struct mk_apply *a, const struct mk_peer *author,
                                    const struct mk_id *task)
{
    const struct board_tally was = board_tally_of(mk_apply_surfaces(a), author);

    mk_apply_set(a, BOARD_TALLIES, author, &(struct board_tally){was.done + 1, *task});
    return (struct mk_opt_id){was.done > 0, was.newest};
}

static void cards_uncount(struct mk_apply *a, const struct mk_peer *author)
{
    struct board_tally tally = board_tally_of(mk_apply_surfaces(a), author);

    mk_apply_set(a, BOARD_TALLIES, author, --tally.done > 0 ? &tally : NULL);
}

static void cards_finish(struct board_machine *b, struct mk_apply *a, struct board_card *card)
{
    const struct mk_id task = card->id;

    card->last.some = card->last.some && card->last.v.cause.tag == board_cause_Accepted;
    card->returned.n = card->redo.n = 0;
    card->former.some = false;
    if (card->waiting != 0) /* it gained a blocker after it was taken, or was imported so */
        cards_remove_edges(b, card);
    card->waiting = card->stuck = 0;
    card->older = cards_count(a, &cards_nobody, &task);
    card->older_own = cards_count(a, &card->author, &task);
    mk_apply_set(a, BOARD_FINISHED, &task, card);
    mk_apply_set(a, BOARD_BACKLOG, &task, NULL);
    board_offers_remove(b, card);
    coa_table_remove(&b->cards, &task);
    cards_unblock(b, a, &task);
}

/* In the list of an author, or of all, makes what follows a done task link to `older`. It adds
 * `count` to the tally. */
static void cards_relink(struct mk_apply *a, const struct board_entry *e,
                         const struct mk_peer *author, struct mk_opt_id older, int count)
{
    struct board_tally tally = board_tally_of(mk_apply_surfaces(a), author);
    const struct board_entry *newer = coa_table_newer(e);

    while (newer != NULL && author != &cards_nobody && !mk_peer_eq(&newer->task.author, author))
        newer = coa_table_newer(newer);
    if (newer != NULL) {
        struct board_card *card = mk_apply_get(a, BOARD_FINISHED, &newer->id);

        *(author == &cards_nobody ? &card->older : &card->older_own) = older;
        mk_apply_set(a, BOARD_FINISHED, &card->id, card);
    } else {
        tally.newest = older.v;
    }
    tally.done += (uint32_t)count;
    mk_apply_set(a, BOARD_TALLIES, author, tally.done > 0 ? &tally : NULL);
}

static void cards_unlink(struct mk_apply *a, const struct board_entry *e,
                         const struct board_card *card)
{
    cards_relink(a, e, &cards_nobody, card->older, -1);
    cards_relink(a, e, &e->task.author, card->older_own, -1);
}

void board_card_refinish(struct board_machine *b, struct mk_apply *a, const struct board_entry *e,
                         struct board_card *card)
{
    const struct mk_opt_id self = {true, e->id};

    for (const struct board_entry *x = coa_table_oldest(&b->done); x != e; x = coa_table_newer(x)) {
        card->older = (struct mk_opt_id){true, x->id};
        if (mk_peer_eq(&x->task.author, &e->task.author))
            card->older_own = card->older;
    }
    mk_apply_set(a, BOARD_FINISHED, &e->id, card);
    cards_relink(a, e, &cards_nobody, self, 1);
    cards_relink(a, e, &e->task.author, self, 1);
}

void board_card_unfinish(struct board_machine *b, struct mk_apply *a, const struct board_entry *e)
{
    struct board_card *card = board_card_copy(b, a, &e->id);

    cards_unlink(a, e, card);
    card->older.some = card->older_own.some = false;
    mk_apply_set(a, BOARD_FINISHED, &e->id, NULL);
    coa_table_put(&b->cards, card);
}

void board_publish(struct board_machine *b, struct mk_apply *a, const struct board_entry *e)
{
    struct board_card *card = board_card_of(b, &e->id);
    enum board_stage_tag stage;
    bool was_hopeless;

    mk_apply_set(a, BOARD_TASKS, &e->id, &e->task);
    if (card != NULL)
        board_detail_follow(b, a, card, cards_stage(b, e, card));
    board_detail_publish(b, a, &e->id);
    if (card == NULL)
        return;
    stage = cards_stage(b, e, card);
    was_hopeless = cards_is_hopeless(card);
    if (stage != card->stage.tag || e->task.fence != card->fence)
        cards_stamp(a, card);
    b->totals.blocked -= card->stage.tag == board_stage_Blocked;
    b->totals.blocked += stage == board_stage_Blocked;
    board_card_follow(card, &e->task, stage);
    card->result.some &= stage == board_stage_Submitted || stage == board_stage_Done;
    if (stage == board_stage_Done) {
        cards_finish(b, a, card);
        return;
    }
    mk_apply_set(a, BOARD_BACKLOG, &e->id, card);
    board_offers_update(b, &e->id);
    if (cards_is_hopeless(card) != was_hopeless)
        cards_spread(b, a, e->id, !was_hopeless);
}

void board_card_forget(struct board_machine *b, struct mk_apply *a, const struct board_entry *e)
{
    const struct board_card *card = board_card_of(b, &e->id);

    if (card == NULL && e != coa_table_oldest(&b->done)) {
        cards_unlink(a, e, board_card_copy(b, a, &e->id));
        mk_apply_set(a, BOARD_FINISHED, &e->id, NULL);
        return;
    }
    if (card == NULL) {
        mk_apply_set(a, BOARD_FINISHED, &e->id, NULL);
        cards_uncount(a, &cards_nobody);
        cards_uncount(a, &e->task.author);
        return;
    }
    cards_remove_edges(b, card);
    mk_apply_set(a, BOARD_BACKLOG, &e->id, NULL);
    board_offers_remove(b, card);
    coa_table_remove(&b->cards, &e->id);
}
