/* transfer.c - passes a key's tasks to the key that replaces it (state.h).
 *
 * Traces and timelines still name the key that acted. */
#include "state.h"

static bool transfer_replace(struct mk_opt_peer *io, const struct board_transfer *x)
{
    if (!io->some || !mk_peer_eq(&io->v, &x->from))
        return false;
    io->v = x->to;
    return true;
}

static void transfer_author(struct board_machine *b, struct mk_apply *a, struct board_entry *e,
                            const struct board_transfer *x)
{
    const struct board_touch row = {x->from, e->id};
    struct board_card *unfinished = board_card_of(b, &e->id);
    struct board_card *card = unfinished != NULL ? unfinished : board_card_copy(b, a, &e->id);

    e->task.author = card->author = x->to;
    if (coa_table_find(&b->authors, &row) != NULL) {
        coa_table_remove(&b->authors, &row);
        board_start_expiry(b, e);
    }
    mk_apply_set(a, BOARD_TASKS, &e->id, &e->task);
    mk_apply_set(a, unfinished != NULL ? BOARD_BACKLOG : BOARD_FINISHED, &e->id, card);
    board_offers_update(b, &e->id);
}

/* Rebuilds the list of an author's done tasks. */
static void transfer_relink(struct board_machine *b, struct mk_apply *a,
                            const struct mk_peer *author)
{
    struct board_tally tally = {0};

    for (const struct board_entry *e = coa_table_oldest(&b->done); e != NULL;
         e = coa_table_newer(e)) {
        struct board_card *card;

        if (!mk_peer_eq(&e->task.author, author))
            continue;
        card = board_card_copy(b, a, &e->id);
        if (!mk_id_eq(&card->older_own.v, &tally.newest)) {
            card->older_own = (struct mk_opt_id){tally.done > 0, tally.newest};
            mk_apply_set(a, BOARD_FINISHED, &e->id, card);
        }
        tally = (struct board_tally){tally.done + 1, e->id};
    }
    mk_apply_set(a, BOARD_TALLIES, author, tally.done > 0 ? &tally : NULL);
}

uint32_t board_transfer_tasks(struct board_machine *b, struct mk_apply *a,
                              const struct board_transfer *x)
{
    const struct mk_peer nobody = {{0}};
    uint32_t n = 0;

    if (mk_peer_eq(&x->from, &x->to) || mk_peer_eq(&x->from, &nobody) ||
        mk_peer_eq(&x->to, &nobody))
        return 0;
    for (size_t i = 0; i < b->details.n && n < BOARD_BATCH_MAX; i++) {
        struct board_detail *d = coa_table_at(&b->details, i);
        struct board_entry *e = board_find(b, &d->id);
        const bool author = mk_peer_eq(&e->task.author, &x->from);
        const bool assignee = transfer_replace(&d->assignee, x);
        const bool reviewer = transfer_replace(&d->reviewer, x);

        if (author)
            transfer_author(b, a, e, x);
        if (assignee || reviewer)
            board_detail_publish(b, a, &d->id);
        n += author || assignee || reviewer;
    }
    if (board_archives(b))
        board_archive_transfer(a, x);
    if (n > 0) {
        transfer_relink(b, a, &x->from);
        transfer_relink(b, a, &x->to);
    }
    return n;
}
