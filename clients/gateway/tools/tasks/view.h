/* view.h - what heads.c, view.c and cited.c share. */
#ifndef DOOR_TOOLS_TASKS_VIEW_H
#define DOOR_TOOLS_TASKS_VIEW_H

#include "gateway/tools/tasks/cards.h"
#include "gateway/tools/tasks/tasks.h"

#define DOOR_BOARD_RETRY_MS 1000u /* after a query that nobody answered, or a refusal */
#define DOOR_SEEN_MAX 64u

/* What the gateway keeps of the board. Calls that begin together share one query. */
struct door_board_state {
    struct door *door;
    struct mk_exec exec;
    uint64_t asked, answered; /* numbers of queries */
    uint64_t asked_ns;
    /* How long one takes. It rises slowly, so that load is not taken for distance. */
    uint64_t query_ns;
    int status; /* of the last that was answered */
    struct mk_fault fault;
    struct board_heads_v5 heads;
    bool overstated; /* a read has waited for these heads in vain */

    /* For reading offline: the last heads that a host named, and those in state/copies. */
    struct board_heads_v5 known, kept;
    bool has_read_kept;

    struct door_cards backlog;
    struct mk_id seen[DOOR_SEEN_MAX]; /* a ring of the tasks that calls have named */
    size_t n_seen;
};
struct door_board_state *door_board_state(struct door *d);

static inline const struct mk_certificate *door_board_newest(const struct door_surface *s)
{
    return s->archive != NULL ? mk_archive_status(s->archive)->newest : NULL;
}

/** Follows that part of a surface. False: it is not here, and unless v->quiet the call may fail. */
bool door_board_has(const struct door_board *v, struct door_surface *s, uint64_t from);
/** The answer to a query that was sent after the call began. NULL: it has failed or waits. */
const struct board_heads_v5 *door_board_heads(const struct door_board *v,
                                              struct door_board_state *s);
/** The version of a surface that the call still waits for, or 0. */
uint64_t door_board_least(const struct door_board *v, const struct door_surface *s);

#endif
