/* examined.h - the committees that a command about health examines for a path.
 *
 * For a file, they are its components. For a node, they are those of its present file, whatever
 * else it runs, and the successors of a rotation that is under way. What a complete rotation has
 * retired is left out, since its hosts may be gone. */
#ifndef PROGRAMS_EXAMINED_H
#define PROGRAMS_EXAMINED_H

#include "agent.h"
#include "health.h"
#include "present.h"

struct examined_committee {
    struct agent *agent; /* of its file */
    struct component component;
    bool of_release;    /* its deployment is known exactly */
    bool has_successor; /* a later one of the list replaces it */
};

struct examined {
    struct present node;  /* of the directory of `up`, only the releases */
    struct agent *agents; /* the first one's network reaches the members of all */
    const char **files;   /* of the agents */
    size_t n_agents;
    struct examined_committee *v;
    size_t n;
};

/** r is as for agent_open(). Configs that a file lacks are fetched unless fetch_ms is 0. A status,
 * after a complaint; the files that do open are listed all the same. Always end with
 * examined_close(). */
int examined_open(struct examined *ret, const char *path, const struct reach *r, uint32_t fetch_ms);
void examined_close(struct examined *e);
/** agent_find() among all files. Of several generations, it takes the oldest. */
int examined_find(struct examined *e, const char *name, struct examined_committee *ret);

/** Is it a file or a handshake, which no release keeps up to date? */
bool examined_may_be_old(const struct examined *e);
/** Asks the members of all committees at once, with `probes` as in health_probe(); given. NULL if
 * no file has opened. */
struct mk_survey *examined_survey(const struct examined *e, uint32_t timeout_ms, bool probes);
/** health_read() of the i-th committee. */
void examined_health(struct health *ret, const struct examined *e, const struct mk_survey *s,
                     size_t i);

#endif
