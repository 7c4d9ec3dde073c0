/* diff.h - what changed between two coalition files, in the operators' words. */
#ifndef COALITION_DIFF_H
#define COALITION_DIFF_H

#include "coalition/json_out.h"

#include <coalition/report.h>

struct side {
    const struct coa_coalition_file *f;
    struct coa_coalition_ids ids;
};

struct diff {
    const struct side *old, *new;
    json_t *rotations; /* {kind, component} */
    json_t *moves;     /* {id, old, new} */
    json_t *advise;    /* text */
    json_t *steps;     /* text, in order */
    bool folded;       /* something that the fingerprint covers */
    bool content;      /* a member's content, not folded */
    bool anchors;      /* operators, first rosters */
    bool retired;      /* a member's stable id */
    bool renamed;
    bool stop; /* the first roster of a deployment that stays the same */
};

#define DIFF_STOP                                                                                  \
    "`committee` is the roster of the founding; once a committee is founded, readers and members " \
    "fail with any other. Restore it, change members with `coalition committee --add --remove`, "  \
    "and put their addresses into `peers`"

/** Fills advise and steps from what was found. */
void coa_diff_advise(struct diff *d);

#endif
