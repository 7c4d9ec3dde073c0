/* health.h - the library's verdict on a committee, beside each member's status for printing. */
#ifndef PROGRAMS_HEALTH_H
#define PROGRAMS_HEALTH_H

#include "program.h"

#include <internal/peer_status.h>
#include <internal/reports.h>
#include <mosaik/health.h>

/** For a committee of which half or more do not answer. */
#define HEALTH_FORK_ADVICE                                                                       \
    "have the absent hosts started; only if those hosts are permanently lost, `coalition fork` " \
    "continues a surviving copy"

#define HEALTH_RELAY_ADVICE                                                                      \
    "restart a relay that is down, or let each owner add one with `coalition host address NODE " \
    "--via RELAY`"

struct health_member {
    struct mk_str address;         /* lent by the survey; it begins with the peer id */
    struct mk_str route;           /* where requests go: mk_survey_route() */
    json_t *node;                  /* as health_node() gives it */
    const json_t *component;       /* in node; NULL: no answer, or the node does not run it */
    struct mk_peer_status *status; /* `node`, decoded; NULL: no answer */
    const struct mk_component_status *said; /* `component`, decoded; mk_no_component for NULL */
};

struct health {
    struct health_member members[MK_ROSTER_MAX];
    unsigned n;
    const struct health_member *best; /* the leader, else the one that knows most; NULL: none */
    struct mk_reports reports;        /* the members' components again */
    struct mk_health verdict;
    bool is_undecided; /* the probes had no outcome in time */
};

/** Has the survey ask for probes. Their wait ends with timeout_ms only if --timeout was given. */
void health_probe(struct mk_survey *s, uint32_t timeout_ms);
/** As mk_survey_health(). ret is given: health_done(). */
void health_read(struct health *ret, const struct mk_survey *s, size_t committee,
                 const struct mk_reference *r, bool any_deployment);
void health_done(struct health *h);

/** Does a member of the committee say so? It may still answer lookups. */
bool health_is_retired(const struct health *h);
/** The relay without which too few members are linked to elect a leader, if that is no member. Lent
 * from h; NULL: there is none, or the committee has other problems. */
const struct mk_peer *health_sole_relay(const struct health *h);
/** Why a component of a node's status cannot work, by that node's own account; NULL if it can, or
 * if it is retired. Lent from it. */
const char *health_own_problem(const struct mk_component_status *c);

/** Sets "host_name" in an object with a "peer" to the user's name for that host, or deletes it. */
void health_put_name(json_t *o);
/** A node's status with its "address", or an object with "peer", "address" and "error"; given. */
json_t *health_node(const struct mk_status_answer *a);

#endif
