/* status_proposals.h - the `proposals` of a node's status, as text for `status` and `doctor`. */
#ifndef PROGRAMS_STATUS_PROPOSALS_H
#define PROGRAMS_STATUS_PROPOSALS_H

#include "health.h"
#include "present.h"
#include "program.h"

/** One line: its hash, who has agreed, and its summary. Lent from a. */
const char *status_proposal_text(const struct mk_reported_proposal *proposal, struct mk_arena *a);
/** The command by which the node's owner agrees to it; lent from a. dir is quoted for a shell
 * already. NULL: the owner has agreed. */
const char *status_proposal_command(const struct mk_reported_proposal *proposal,
                                    const struct mk_peer_status *node, const char *dir,
                                    struct mk_arena *a);
/** What to do if the node does not run an organism that the proposal has added; else NULL. */
const char *status_addition_advice(const struct mk_reported_proposal *proposal, const char *dir,
                                   struct mk_arena *a);
/** Prints those of a node, which may be NULL. dir: its directory. */
void status_print_proposals(const struct mk_peer_status *node, const char *dir);
/** The commands that accept the rotations which a quorum has agreed to without the node's owner,
 * each in backquotes; or NULL. The arguments are those of status_proposal_command(). */
const char *status_missed_rotations(const struct mk_peer_status *node, const char *dir,
                                    struct mk_arena *a);
/** What to tell the owner of a node that has no release for a committee's successor; lent from a.
 * NULL if the committee has no successor, or the node was not among its members. */
const char *status_missed_successor(const struct health *h, const struct present *node,
                                    struct mk_arena *a);

#endif
