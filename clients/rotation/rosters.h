/* rosters.h - the present members of committees, for a new file's `committee` and for comparing a
 * proposal with them. A roster counts only if its signed chain, or enough members, confirm it
 * (mosaik/survey.h). */
#ifndef ROTATION_ROSTERS_H
#define ROTATION_ROSTERS_H

#include <coalition/file.h>
#include <internal/contacts.h>
#include <mosaik/reference.h>

struct mk_env;

struct rotation_roster {
    const struct mk_reference *of; /* the caller sets this */
    struct coa_contacts members;   /* with names; an address is empty if none is known */
    enum mk_trust_rule trust;      /* the file's, or a stricter one that most members report */
    struct mk_opt_peer operator_;  /* that a majority reports; a handover changes no file */
    bool confirmed;                /* a majority of them answered, and runs it */
    bool retired;                  /* a majority has its marker */
    uint64_t epoch;
    bool is_planned; /* the caller sets this if it need not run; answers then confirm it */
};

/** Asks under a fresh key until each is confirmed, or the time is up; blocks. `known` gives names,
 * and addresses to dial. Results are lent from a. Fails only as mk_network_open(). */
int rotation_ask_rosters(struct mk_env *loop, struct rotation_roster *v, size_t n,
                         struct coa_contacts known, uint32_t timeout_ms, struct mk_arena *a,
                         struct mk_fault *reterr);
/** A host's name in `known`, or else the beginning of its id. Lent from a. */
const char *rotation_host_name(struct coa_contacts known, const struct mk_peer *peer,
                               struct mk_arena *a);
/** The TOML value of `committee`. Lent from a. */
const char *rotation_committee_text(struct coa_contacts members, struct mk_arena *a);

#endif
