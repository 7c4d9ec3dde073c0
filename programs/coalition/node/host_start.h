/* host_start.h - the parts of `host start`. An int is a status, after a complaint. */
#ifndef PROGRAMS_HOST_START_H
#define PROGRAMS_HOST_START_H

#include "host.h"
#include "host_code.h"

#include <internal/peer_status.h>

/* --- host_setup.c ----------------------------------------------------------------------------- */

/** What `host start FILE` was given. plan.dir is absolute, and plan.http may be NULL. */
struct host_setup {
    const char *file;
    const char *shown; /* the directory as it was typed, quoted for a shell */
    struct host_plan plan;
    bool found, force;
    struct host_consent consent; /* the paths in it are not set yet */
};
/** Copies the public files into the directory and writes its node file, unless that was done
 * before. *ret_digests is that of digests_of(); given. */
int host_set_up(json_t **ret_digests, const struct host_setup *s, struct mk_arena *arena);

/* --- host_progress.c -------------------------------------------------------------------------- */

/** How far a running node is. */
struct host_progress {
    bool answered, ready;
    bool unfounded;        /* it is a first member of each of its committees, and has no data */
    bool unseated;         /* a roster lacks it */
    bool lacks_code;       /* an organism waits for its WebAssembly module, or cannot run it */
    bool has_failed;       /* a member has stopped */
    bool joining;          /* its own proposal is open */
    bool needs_consent;    /* and lacks a quorum */
    struct mk_id proposal; /* the hash of that */
    struct mk_peer self;   /* the proposer */
    unsigned n_left;       /* committees of which it is no longer a member */
    unsigned n_waiting;    /* the others that are not ready */
    struct mk_peer_status *status; /* the node's last answer; may be NULL */
    json_t *code;                  /* {hash, runtime} of its program; may be NULL */
    json_t *components;            /* [{component, ready, why}]; `why` may quote other peers */
    json_t *absent;                /* members without a link: [{peer, name, address, detail}] */
    struct mk_buf refusing; /* the peers of those that refuse this host, or that it refuses */
};
/** Asks the node in dir until it is ready, its process fails, or the time is over. Unless
 * `patient`, it also gives up soon if only other owners can help. End with host_progress_done(). */
void host_progress_await(struct host_progress *ret, struct mk_env *loop, const char *dir,
                         uint32_t timeout_ms, bool patient);
/** dir is quoted for a shell. */
void host_progress_print(const struct host_progress *p, const char *dir);
/** Names each member that has stopped, on stderr. */
void host_progress_warn(const struct host_progress *p, const char *dir);
void host_progress_done(struct host_progress *p);

#endif
