/* legacy.h - what a host does only for earlier releases, or for the data that they left. */
#ifndef SOCIETY_LEGACY_H
#define SOCIETY_LEGACY_H

#include "society/archive.h"

#include <internal/filestore.h>

struct coa_tool;
struct membership;
struct membership_proposals;
struct society_node;

/* --- changes of hosts while only the founder has the member list (consent.c) ------------------ */

/** Agrees that a host gets, or loses, its seat. */
int society_consent(struct coa_tool *t, const struct membership *m, struct mk_str name, bool seat);
/** Signs those of the proposals to which the host's owner has agreed. */
void society_seats_sign(struct society_node *s, const struct membership_proposals *proposals);

/* --- the map `names`, for gateways that read it ----------------------------------------------- */

/** The versions at which the map `names` last matched the member list. */
struct society_names {
    uint64_t map, list;
    uint64_t due_ns; /* when a follower corrects it; 0: it matches */
};
/** Corrects the map `names` (names.c). It blocks. */
int society_names_work(struct society_node *s, struct mk_fault *reterr);

/* --- attachments that releases up to 0.4.0 moved to a host's `archive/artifacts` -------------- */

/* The host gives each back to the workspace, unless its owner has removed it there, and then writes
 * HASH.adopted beside it. It also lists the attachments that tasks name and that no
 * host has brought back. The functions block, and may be repeated after any crash. */

/** Below the archive; a line of JSON for each attachment, with a task that names it. */
#define SOCIETY_MISSING_FILES "artifacts-missing.jsonl"

/** It starts as all zero. */
struct society_old_files {
    uint64_t adopt_ns; /* when the next batch is due; UINT64_MAX: all are adopted */
    size_t next;       /* of the folder's sorted files, the first of that batch */
    bool unfinished;   /* this round has passed a file that it must come back to */
    int error;         /* of such a file */
    struct mk_fault fault;

    bool has_searched;
    uint64_t report_ns;    /* UINT64_MAX: none is missing */
    size_t seen, reported; /* numbers of missing ones */
};

/** Adopts the next batch (old_files.c). */
int society_adopt_files(struct society_node *s, struct mk_fault *reterr);
/** Writes the list, unless it exists (missing_files.c). */
int society_missing_files_find(struct society_node *s, struct mk_fault *reterr);
/** Removes from the list what has come back, and tells the host's owner about the rest. */
int society_missing_files_report(struct society_node *s, struct mk_fault *reterr);

/* --- tasks that left the board before it had an archive of its own ---------------------------- */

/* Until the board's revision 5, each host writes them to archive/tasks/ID.json. Then it offers
 * those files to the board, and keeps them. */

/** The record that such a file stands for; lent from a. Hosts that wrote the same task get the same
 * record. Of l it uses only `names`. MK_ECORRUPT. (old_task_file.c) */
[[nodiscard]] int society_old_task_parse(struct board_archived *ret, const struct society_local *l,
                                         struct mk_bytes file, struct mk_arena *a);

/** Offers the next few of the host's files. It blocks. (old_tasks.c) */
int society_adopt_old_tasks(struct society_node *s, struct mk_fault *reterr);

/** The tasks that the board's links and traces name, but that are neither on it nor in its archive.
 * With `reads_files` it also reads the traces in the host's archive. Sorted, and lent from a. The
 * board has revision 5 or later. (missing_tasks.c) */
struct mk_ids society_missing_tasks(const struct society_local *l, bool reads_files,
                                    struct mk_arena *a);

#endif
