/* native.h - the commands' side of host/program/program.h. An int is a status, after a complaint.
 *
 *   upgrade/native_copy.c     copies a program into a node's directory, and tries it there
 *   upgrade/native_propose.c  `upgrade NODE PROGRAM`
 *   upgrade/native_agree.c    what `host agree` shows and does
 *   upgrade/native_launch.c   restarts a node with another program, and undoes that if it fails */
#ifndef PROGRAMS_NATIVE_H
#define PROGRAMS_NATIVE_H

#include "host/program/program.h"
#include "node/host_owner.h"

/* --- native_copy.c ---------------------------------------------------------------------------- */

/** A program in a node's directory; lent from the owner's arena. */
struct native_copy {
    struct mk_id digest;
    struct program_consent consent;
    /* After native_try(): */
    json_t *report;     /* of `check upgrade --json`; given */
    const char *source; /* as mk_reported_source_of() */
};
/** Runs a script, to learn the names of its file and of the modules in its folder; given. NULL: it
 * has failed. */
json_t *native_list_source(const char *python, const char *script);
/** Runs a command of an organism's program, and shows only its errors. argv ends with NULL. */
bool native_succeeds(const char *const *argv);
/** Runs a script that the user has named, to learn which files it imports. *ret is their encoding.
 */
int native_gather(struct mk_bytes *ret, const char *script, struct mk_arena *a);
/** Writes such files, and runs nothing. Returns an error. */
int native_copy_source(struct native_copy *ret, const char *config, struct mk_bytes content,
                       struct mk_arena *a, struct mk_fault *reterr);
int native_copy_executable(struct native_copy *ret, const char *config, const char *path,
                           struct mk_arena *a);
/** Runs the copy's `check upgrade` on the node's data. It needs the owner's consent. */
int native_try(struct native_copy *io, struct host_owner *o);
/** The revision to which the trial has taken that organism; 0: none. */
unsigned native_revision_of(const struct native_copy *c, const char *component);
/** The node file's `program`, with absolute paths; lent from a. */
struct program_words native_words_of_node(const char *config, struct mk_arena *a);
/** The arguments that start such a command; lent from a. */
const char *const *native_argv(struct program_words command, const char *const *arguments,
                               struct mk_arena *a);

/* --- native_propose.c ------------------------------------------------------------------------- */

struct native_request {
    const char *dir, *program, *component; /* the last two may be NULL */
    bool yes, wait, json;
    uint32_t timeout_ms;
};
/** Is it a Python script, or an executable that is no WebAssembly module? */
bool native_is_program(const char *path);
int native_propose(const struct native_request *r);
/** Cancels the owner's proposals of programs. *ret_found: there was one. */
int native_cancel(const struct native_request *r, bool *ret_found);

/* --- native_agree.c --------------------------------------------------------------------------- */

/** Lists the node's proposals, and waits while it restarts with another program. An error. */
int native_list(struct host_owner *o, struct mk_proposal_views *ret, struct mk_fault *reterr);
/** Copies and tries the program, once the owner has said yes. It does nothing for another kind. */
int native_accept(struct host_owner *o, const struct mk_proposal_view *v);
/** Withdraws the owner's consent from the other open programs for that committee. */
int native_withdraw_others(struct host_owner *o, const struct mk_proposal_view *v, bool quietly);

/* --- native_launch.c -------------------------------------------------------------------------- */

/** This process's own command; lent from a. Empty if it has only built-in services. */
struct program_words native_own_words(struct mk_arena *a);
/** For a process whose node has stored a switch, and is closed. Returns when the node has ended. */
int native_relaunch(const char *config);
/** At a node's start: if its program is still on trial, runs it in the same way, and never returns.
 */
void native_resume(const char *config);

#endif
