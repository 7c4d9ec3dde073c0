/* moves.h - claims and reservations that follow an agent into another worktree.
 *
 * The board keeps a claim's first label, and the workspace has none. So a move is only noted in the
 * journal, as `moved_to` in the record of the `take_task` or `hold`. A record's `connection` is the
 * MCP server that made it. It is `pinned` once a call has named its worktree. */
#ifndef DOOR_CALLS_MOVES_H
#define DOOR_CALLS_MOVES_H

#include "gateway/calls/call.h"

/** The label of the worker that has what this record acquired; lent. NULL for no record. */
json_t *door_record_worker(const json_t *record);
/** That of the worker that has the claim with this fence, whose label on the board is `label`. */
struct mk_str door_moves_claimant(struct door *d, const struct mk_id *task, uint64_t fence,
                                  struct mk_str label);
/** The call has taken a task again. If that claim has moved, its new record says so too. */
void door_moves_renew(struct door_call *c);

/** Gives the worker the claims of that MCP server, and its reservations if `files`. */
void door_moves_follow(struct door *d, uint64_t connection, const char *worker, bool files);
/** For a command that was refused because another worker of this agent has that claim: says how to
 * move it. `name` is the task's short id. */
void door_moves_advise(struct door_call *c, const struct mk_id *task, uint64_t fence,
                       const char *name);
/** Gives the call's worker that claim, and the files reserved for it, if the same client has taken
 * it without naming a worktree. The call must have named the task. */
void door_moves_adopt(struct door_call *c, const struct mk_id *task, uint64_t fence);
/** Adds `moved` to the call's result if it has adopted a claim. */
void door_moves_report(struct door_call *c);

#endif
