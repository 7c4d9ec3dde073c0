/* cards.c - see cards.h. A card's place is found by `posted`, which is unique. */
#include "gateway/tools/tasks/cards.h"

#include <string.h>

#define SPARE_CARDS 256u /* outdated ones in the arena, beyond one for each current one */

struct update {
    struct door_cards *all;
    const struct mk_archive_state *backlog, *details;
    struct mk_buf added; /* cards */
    size_t first_removed;
};

static const uint8_t REMOVED = UINT8_MAX; /* as the stage of a brief */

/* The place of an encoded card, or all->n. */
static size_t cards_place(const struct door_cards *all, struct mk_bytes value)
{
    struct mk_arena arena = {0};
    struct board_card card;
    size_t low = 0, high = all->n;
    int rv =
        value.p != NULL ? mk_decode(&card, &board_card_type, value, &arena, NULL) : MK_ENOTFOUND;

    mk_arena_done(&arena);
    if (rv != 0)
        return all->n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (all->briefs[middle].posted < card.posted)
            low = middle + 1;
        else
            high = middle;
    }
    while (low < all->n && !mk_id_eq(&all->cards[low].id, &card.id))
        low++;
    return low;
}

static void cards_summarize(const struct update *u, size_t i)
{
    const struct board_card *card = &u->all->cards[i];
    struct board_detail detail;
    struct mk_bytes value;
    const bool known = mk_archive_get(u->details, MK_ID_BYTES(&card->id), &value) == 0 &&
                       mk_decode(&detail, &board_detail_type, value, NULL, NULL) == 0;

    u->all->briefs[i] = board_brief_of(card, known ? &detail : NULL);
    /* Its detail is still on the way, and may name an assignee. */
    u->all->briefs[i].restricted |= !known;
}

static void cards_card_changed(void *arg, struct mk_bytes key, struct mk_bytes was,
                               struct mk_bytes is)
{
    struct update *u = arg;
    struct door_cards *all = u->all;
    const size_t i = cards_place(all, was);
    struct board_card card;
    const bool present =
        is.p != NULL &&
        mk_decode(&card, &board_card_type, mk_arena_bytes(&all->arena, is), &all->arena, NULL) == 0;

    (void)key;
    all->decoded += present;
    if (present && i < all->n && card.posted == all->cards[i].posted) {
        all->cards[i] = card;
        cards_summarize(u, i);
        return;
    }
    if (i < all->n) {
        all->briefs[i].stage = REMOVED;
        u->first_removed = mk_min(u->first_removed, i);
    }
    if (present)
        mk_buf_put(&u->added, &card, sizeof card);
}

static void cards_detail_changed(void *arg, struct mk_bytes key, struct mk_bytes was,
                                 struct mk_bytes is)
{
    const struct update *u = arg;
    struct mk_bytes card;
    const size_t i =
        mk_archive_get(u->backlog, key, &card) == 0 ? cards_place(u->all, card) : u->all->n;

    (void)was;
    (void)is;
    if (i < u->all->n)
        cards_summarize(u, i);
}

static void cards_move(struct door_cards *all, size_t to, size_t from)
{
    all->cards[to] = all->cards[from];
    all->briefs[to] = all->briefs[from];
}

static void cards_drop_removed(const struct update *u)
{
    size_t kept = u->first_removed;

    for (size_t i = kept; i < u->all->n; i++)
        if (u->all->briefs[i].stage != REMOVED)
            cards_move(u->all, kept++, i);
    u->all->n = kept;
}

/* From the end, where all but reopened tasks belong. */
static void cards_merge_added(const struct update *u)
{
    struct board_card *added = (struct board_card *)(void *)u->added.p;
    struct door_cards *all = u->all;
    size_t old = all->n, left = u->added.n / sizeof *added;

    board_sort_cards(added, left);
    all->n += left;
    if (all->n >= all->room) {
        all->room = 2 * all->n + 1;
        all->cards = mk_realloc(all->cards, all->room * sizeof *all->cards);
        all->briefs = mk_realloc(all->briefs, all->room * sizeof *all->briefs);
    }
    while (left > 0) {
        const size_t to = old + left - 1;

        if (old > 0 && all->briefs[old - 1].posted > added[left - 1].posted) {
            cards_move(all, to, --old);
        } else {
            all->cards[to] = added[--left];
            cards_summarize(u, to);
        }
    }
}

/* NULL: the copy holds that state no more. */
static const struct mk_archive_state *cards_state_at(struct mk_archive *a,
                                                     const struct mk_head *head)
{
    const struct mk_archive_state *s = mk_archive_state(a, head->index);

    return s != NULL && mk_id_eq(&mk_archive_head(s)->commit, &head->commit) ? s : NULL;
}

static const struct mk_archive_state *cards_present(struct mk_archive *a)
{
    return mk_archive_state(a, mk_archive_status(a)->newest->head.index);
}

void door_cards_follow(struct door_cards *io, struct mk_archive *backlog,
                       struct mk_archive *details)
{
    /* The present states come first, since asking for one may displace the oldest. */
    struct update u = {io, cards_present(backlog), cards_present(details)};
    const struct mk_archive_state *old_backlog = cards_state_at(backlog, &io->backlog);
    const struct mk_archive_state *old_details = cards_state_at(details, &io->details);

    if (old_backlog == NULL || old_details == NULL || io->decoded > 2 * io->n + SPARE_CARDS) {
        door_cards_done(io);
        old_backlog = old_details = NULL;
    }
    u.first_removed = io->n;
    mk_archive_diff(old_backlog, u.backlog, cards_card_changed, &u);
    cards_drop_removed(&u);
    cards_merge_added(&u);
    mk_buf_done(&u.added);
    if (old_details != NULL)
        mk_archive_diff(old_details, u.details, cards_detail_changed, &u);
    io->backlog = *mk_archive_head(u.backlog);
    io->details = *mk_archive_head(u.details);
}

void door_cards_done(struct door_cards *io)
{
    mk_free(io->cards);
    mk_free(io->briefs);
    mk_arena_done(&io->arena);
    *io = (struct door_cards){0};
}
