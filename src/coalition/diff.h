/* diff.h - what changed between two coalition files, in the operators' words. */
#ifndef COALITION_DIFF_H
#define COALITION_DIFF_H

#include <internal/json.h>

#include <coalition/changes.h>
#include <coalition/report.h>

struct side {
    const struct coa_coalition_file *f;
    struct coa_coalition_ids ids;
};

struct diff {
    const struct side *old, *new;
    struct coa_changes changes;
    json_t *rotations; /* {kind, component} */
    json_t *moves;     /* {id, old, new} */
    json_t *advise;    /* text */
    json_t *steps;     /* text, in order */
    bool folded;       /* something that the fingerprint covers */
    bool content;      /* a member's content, not folded */
    bool anchors;      /* operators, first rosters */
    bool retired;      /* a member's stable id */
    bool renamed;
    bool roots;       /* a member's ticket root */
    bool images;      /* TDX measurements */
    const char *stop; /* why the new file must not be used; or NULL */
};

#define DIFF_STOP_ROSTER                                                                           \
    "`committee` is the roster of the founding; once a committee is founded, readers and members " \
    "fail with any other. Restore it, change members with `coalition committee --add --remove`, "  \
    "and put their addresses into `peers`"
#define DIFF_STOP_SIGNERS                                                                          \
    "the signers of a ticket issuer cannot change under one root. Give the issuer another `name` " \
    "too"
#define DIFF_STOP_LOWERED \
    "no committee lowers its trust. Restore `trust`, `quorum` and `trust_since`"
#define DIFF_STOP_TRUST                                                                           \
    "a running committee takes a trust once, by `coalition committee --trust`, which prints the " \
    "lines for the file"
#define DIFF_STOP_SPENT \
    "this instance name was retired and is spent. Choose another, such as one with a version"

/** "lattice" or "organism"; empty for a module. */
const char *coa_diff_kind_of(const struct coa_part *p);
/** Fills advise and steps from what was found. */
void coa_diff_advise(struct diff *d);

#endif
