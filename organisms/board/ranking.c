/* ranking.c - which of two ready tasks a worker should get first. */
#include "board/aside.h"
#include "board/listing.h"

#include <string.h>

#define RANKING_TIERS (2 * BOARD_PRIORITIES + 1) /* that board_tier() gives */

bool board_precedes(const struct board_rank *x, const struct board_rank *y)
{
    if (x->returned != y->returned)
        return x->returned < y->returned;
    return memcmp(&x->order, &y->order, sizeof x->order) < 0;
}

struct board_choice board_choice_of(const struct board_card *card,
                                    const struct board_detail *detail, const struct mk_peer *peer,
                                    uint64_t now_ms, uint64_t half_life)
{
    const struct board_task task = {.strength = card->strength, .at_ms = card->at_ms};
    const bool reviews = card->review && mk_peer_eq(board_reviewer_of(card, detail), peer);
    bool returned = board_is_worker(card, peer); /* it has let the lease end */

    for (size_t i = 0; i < card->returned.n; i++)
        returned |= mk_peer_eq(&card->returned.v[i], peer);
    return (struct board_choice){
        board_tier(detail->priority, returned, reviews),
        reviews,
        detail->assignee.some && !returned,
        board_was_tried(card),
        {returned ? 1 + card->seq : 0, board_order(&card->id, &task, peer, now_ms, half_life)}};
}

bool board_choice_for_worker(struct board_choice *io, const struct board_card *card,
                             const struct board_detail *detail, struct board_opt_label worker)
{
    const struct mk_str awaited = worker.some ? board_awaited_worker(card->tags) : MK_STR("");
    /* A worker that had taken the task over, and whose claim ran out, has work on it too. */
    const bool was_last = card->stage.tag == board_stage_Held && detail->worker.some &&
                          board_is_worker(card, &detail->assignee.v) &&
                          mk_str_eq(detail->worker.v, worker.v);

    if (!detail->assignee.some || (awaited.n == 0 && board_kept_until(card->tags) == 0))
        return true;
    if (awaited.n > 0 && !mk_str_eq(awaited, worker.v) && !was_last) {
        io->tier = RANKING_TIERS + detail->priority;
        return false;
    }
    io->tier = board_tier(detail->priority, /* returned= */ false, io->reviews);
    io->assigned = true;
    io->rank.returned = 0;
    return true;
}

unsigned board_tier(unsigned priority, bool returned, bool reviews)
{
    /* By priority alone, a peer would get the urgent task that it cannot do again and again. */
    const unsigned tier = returned ? BOARD_PRIORITIES : priority;

    return reviews && tier >= BOARD_PRIORITY_DEFAULT ? tier + BOARD_PRIORITIES : tier;
}

bool board_was_tried(const struct board_card *card)
{
    return card->returned.n > 0 || card->stage.tag == board_stage_Held;
}

bool board_prefers(const struct board_choice *x, const struct board_choice *y)
{
    if (x->tier != y->tier)
        return x->tier < y->tier;
    if (x->reviews != y->reviews)
        return y->reviews;
    if (x->assigned != y->assigned)
        return x->assigned;
    return x->tried != y->tried ? y->tried : board_precedes(&x->rank, &y->rank);
}
