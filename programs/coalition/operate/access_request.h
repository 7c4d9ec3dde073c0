/* access_request.h - proposes a change of writers or of the operator, and waits for it. `writers`,
 * `rotate --admit` and `host operator` use it. Nothing is kept on disk: a repeated command finds
 * its proposal on the nodes. Functions return an exit status, after a complaint. */
#ifndef PROGRAMS_ACCESS_REQUEST_H
#define PROGRAMS_ACCESS_REQUEST_H

#include "access_target.h"

struct access_request {
    const char *path, *component; /* as for access_target_open() */
    const char *key;              /* the proposer's file; NULL: the node proposes and agrees */
    const char *const *admit, *const *exclude; /* peer ids or hosts' names */
    unsigned n_admit, n_exclude;
    const char *next_operator; /* instead of those; may be NULL */
    uint32_t timeout_ms;       /* 0: a day for the owners */
    bool json, yes, withdraw, dry_run, detach;
};

/* clang-format off */
#define OPTIONS_ACCESS_REQUEST(r) \
    {"detach", 0, NULL, "Propose it, and do not wait for the owners", .given = &(r)->detach}, \
    {"withdraw", 0, NULL, "End the proposal that the same command has made", .given = &(r)->withdraw}, \
    {"timeout", 't', "S", "How long to wait (default: 10s for the hosts, and 24h for the owners)", .ms = &(r)->timeout_ms}
/* clang-format on */

int access_request_run(const struct access_request *r);

#endif
