/* doctor.h - what the files of `coalition doctor` share.
 *
 * Each check adds findings and never stops the others, because the command is needed most when
 * several things are wrong. No check writes to the directory, or starts a node or a gateway. */
#ifndef PROGRAMS_DOCTOR_H
#define PROGRAMS_DOCTOR_H

#include "membership/membership.h"
#include "target.h"

#include <internal/local_network.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

enum doctor_check {
    DOCTOR_FILES,
    DOCTOR_PERMISSIONS,
    DOCTOR_DISK,
    DOCTOR_PROCESS,
    DOCTOR_PROXY,
    DOCTOR_REACHABILITY,
    DOCTOR_COMMITTEES,
    DOCTOR_CLOCK,
    DOCTOR_TICKETS,
    DOCTOR_VERSIONS,
    DOCTOR_CAPS,
    DOCTOR_PROPOSALS,
    DOCTOR_CODE,
    DOCTOR_HOOKS,
    DOCTOR_READS,
    DOCTOR_WRITES,
    DOCTOR_LIARS,
    DOCTOR_KEEPS,
    DOCTOR_CHECKS
};
enum doctor_verdict { DOCTOR_OK, DOCTOR_SKIPPED, DOCTOR_WARNING, DOCTOR_PROBLEM };

#define DOCTOR_SKEW_S 30 /* a host refuses a ticket that begins further in its future */
#define DOCTOR_LOCAL_NETWORK_ADVICE                                                               \
    "if the other machine is on, allow this program or its terminal in " MK_LOCAL_NETWORK_SETTING \
    ", or start the host in Terminal with --no-systemd"

struct doctor {
    const char *path;
    enum target_kind kind;
    uint32_t timeout_ms;
    struct mk_env *loop;
    bool lacked_local_route; /* a connection of that loop did */

    const char *config; /* the node file, if there is one that loads */
    struct coa_node_file node;
    const char *own_address;      /* of that node, with its peer id; NULL: unknown */
    struct membership membership; /* its charter is NULL outside of a society */
    bool running;                 /* the directory's node or gateway */
    const char *program;          /* the node's own, if only that can read its files; else NULL */
    bool proxied;
    bool founder_answers;

    json_t *findings[DOCTOR_CHECKS];
    struct mk_arena arena;
};

/** Adds a finding, unless the same one is there. In `next`, which may be NULL, @ is the path. */
void doctor_note(struct doctor *d, enum doctor_check check, enum doctor_verdict verdict,
                 const char *next, const char *fmt, ...) __attribute__((format(printf, 5, 6)));
/** Has this check found nothing so far? */
bool doctor_is_clear(const struct doctor *d, enum doctor_check check);
/** The path of a file in the directory. */
const char *doctor_path(struct doctor *d, const char *name);

/* The checks, in the order in which they must run. */
void doctor_check_files(struct doctor *d);   /* files.c */
void doctor_check_agent(struct doctor *d);   /* member.c */
void doctor_check_hooks(struct doctor *d);   /* hooks.c */
void doctor_check_network(struct doctor *d); /* network.c */
void doctor_check_tickets(struct doctor *d); /* member.c */
/** Part of the check of files, for a directory of `up`. */
void doctor_check_up_logs(struct doctor *d); /* up_logs.c */
/** Part of the network check. `component` is one of a node's status. */
void doctor_check_gaps(struct doctor *d, const json_t *component); /* gaps.c */
struct health_member;
struct mk_peer_status;

/* --- committees.c: parts of the network check ------------------------------------------------- */

struct doctor_round {
    json_t *nodes;       /* health_node() by peer id */
    json_t *deployments; /* the set of those whose committee was asked */
    json_t *replaced;    /* the set of names of retired committees that have a successor */
    json_t *orderings;   /* a line for each committee on Simplex */
    json_t *choices[DOCTOR_KEEPS - DOCTOR_READS + 1]; /* components' names by text; may be NULL */
    uint64_t began_ms, ended_ms;                      /* every answer was made between these */
};

struct examined_committee;
struct health;
/** False: it is retired, so its file no longer says who is admitted. */
bool doctor_check_committee(struct doctor *d, struct doctor_round *r, const struct health *h,
                            const struct examined_committee *c);
void doctor_check_unlisted(struct doctor *d, const struct doctor_round *r,
                           struct mk_peer_status *node);

/** choices.c: for each committee, and then once for all. */
struct examined;
void doctor_check_choices(struct doctor *d, struct doctor_round *r, const struct health *h,
                          const struct examined *e, const struct examined_committee *c);
void doctor_note_choices(struct doctor *d, struct doctor_round *r);

/** issuer.c; after the committees. `a` has the coalition's file. */
struct agent;
void doctor_check_issuer(struct doctor *d, const struct doctor_round *r, struct agent *a);

/* --- code.c ----------------------------------------------------------------------------------- */

/** Part of the check of files: the engine, and the modules in the node's directory. */
void doctor_check_code_files(struct doctor *d);
/** Part of the network check: what a node's status says of its modules. */
void doctor_check_code_of(struct doctor *d, const json_t *node, const char *host);

/* --- skips.c: parts of the network check. v: the members that were asked ---------------------- */

void doctor_check_skipped(struct doctor *d, const char *name, const json_t *component,
                          const struct health_member *v, size_t n);
/** blocked: writes do not succeed. true: a member has not finished a run. */
[[nodiscard]] bool doctor_check_undecided(struct doctor *d, const char *name, bool blocked,
                                          const struct health_member *v, size_t n);

/* --- probe.c ---------------------------------------------------------------------------------- */

enum doctor_probe {
    PROBE_OPEN,
    PROBE_REFUSED,
    PROBE_SILENT,
    PROBE_NO_ROUTE,
    PROBE_NO_NAME,
};
/** Opens a direct TCP connection to "host:port", and closes it at once. */
enum doctor_probe doctor_probe(const char *address, uint32_t timeout_ms);
/** Opens a WebSocket, and closes it at once. NULL if that works, else the reason. */
const char *doctor_probe_url(struct doctor *d, enum mk_cause *ret_cause, const char *url);

#endif
