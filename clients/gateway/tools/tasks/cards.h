/* cards.h - the decoded cards of the map `backlog`, oldest first.
 *
 * They follow the certified maps change by change, so a call on a busy board does not pay for
 * decoding the whole backlog. */
#ifndef DOOR_TOOLS_TASKS_CARDS_H
#define DOOR_TOOLS_TASKS_CARDS_H

#include "board/listing.h"

#include <mosaik/archive.h>

/** All zero is empty. */
struct door_cards {
    struct board_card *cards;
    struct board_brief *briefs; /* one for each card */
    size_t n;

    size_t room, decoded;
    struct mk_arena arena;
    struct mk_head backlog, details; /* of the states that it reflects */
};

/** Catches up with the loaded copies.  */
void door_cards_follow(struct door_cards *io, struct mk_archive *backlog,
                       struct mk_archive *details);
void door_cards_done(struct door_cards *io);

#endif
