/* removal.h - `coalition committee --force`: one owner's part in a change without a leader. */
#ifndef PROGRAMS_REMOVAL_H
#define PROGRAMS_REMOVAL_H

#include "agent.h"

#include <mosaik/removal.h>

struct removal {
    struct agent *agent;
    const struct mk_reference *reference;
    const struct mk_key *key;   /* of the owner's member */
    const char *const *leaving; /* peer ids, or their starts */
    unsigned n_leaving;
    struct mk_removal_peers joining;
    const char *order; /* the only one to confirm, in hex; NULL: any */
    bool yes, json;
    uint32_t timeout_ms; /* for each step */
};

/** A status, after a complaint. */
int removal_run(const struct removal *r);

#endif
