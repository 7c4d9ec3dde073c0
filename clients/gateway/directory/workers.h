/* workers.h - the workers of one agent: their labels, and which of them are at work.
 *
 * Each git worktree is a worker. workers.json in the agent's directory remembers its label, which
 * therefore survives a move and differs from that of a namesake. docs/how-to/worktrees.md is the
 * manual. */
#ifndef DOOR_DIRECTORY_WORKERS_H
#define DOOR_DIRECTORY_WORKERS_H

#include "gateway/data/text.h"

#define DOOR_WORKER_BYTES 33u /* of a label, with its terminator */
#define DOOR_WORKER_VARIABLE "COALITION_WORKER"

struct door;

/** All zero at first. */
struct door_workers {
    json_t *worktrees;            /* workers.json */
    json_t *presence;             /* by label: {connections, seen_ms} */
    json_t *reservations;         /* the index of tools/reservations.c */
    size_t reservations_limit;    /* the size at which that is rebuilt */
    json_t *moves;                /* the index of calls/moves.c */
    uint64_t repository_holds_ns; /* when that map was last asked for; or 0 */
    struct door_connection *connections;
    struct door_repositories *repositories; /* NULL until they are needed */
};
/** Reads workers.json. */
void door_workers_open(struct door *d);
void door_workers_done(struct door_workers *w);

/** Can an answer show it? That includes the owner's label, which no user may choose. */
[[nodiscard]] bool door_worker_label_is_valid(struct mk_str label);
/** Copies a label that a user chose. MK_EINVALID. */
int door_worker_named(char ret[DOOR_WORKER_BYTES], struct mk_str name, struct mk_fault *reterr);
/** The same unless name is NULL. Then it is the label of the worktree that contains `folder`, and
 * empty outside git. */
int door_worker_resolve(struct door *d, char ret[DOOR_WORKER_BYTES], const char *name,
                        const char *folder, struct mk_fault *reterr);

/** Is it the label of a worktree that still exists, or of a named worker that has been here? */
bool door_worker_is_known(struct door *d, const char *label);

/** A client of the worker has connected (1), left (-1), or made a call (0). */
void door_worker_note(struct door *d, const char *label, int connections);
bool door_worker_is_connected(const struct door *d, const char *label);
/** How long ago it was last noted: 0 while it is connected, UINT64_MAX if not since the start. */
uint64_t door_worker_absence_ms(const struct door *d, const char *label);

#endif
