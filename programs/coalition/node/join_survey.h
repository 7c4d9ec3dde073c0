/* join_survey.h - which committees of a handshake a new host is to join, according to their present
 * members. The answers are only advice: each owner's node verifies the change itself. */
#ifndef PROGRAMS_JOIN_SURVEY_H
#define PROGRAMS_JOIN_SURVEY_H

#include "examined.h"
#include "host.h"

struct join_wish {
    const char *handshake;
    struct coa_contact self;
    const char *replaces; /* as typed; may be NULL */
    const char *components[HOST_LIST_MAX];
    unsigned n_components;
    uint32_t timeout_ms;
};

struct join_committee {
    struct component component;
    const char *name; /* as in `host configure --join` */
    bool answered, retired, has_leader;
    uint64_t epoch;
    struct mk_trust trust;
    struct mk_peers roster;
    bool chosen;
    bool seated; /* the host is a member already */
};

struct join_survey {
    struct examined examined;
    struct join_committee *v;
    size_t n;
    struct mk_opt_peer leaves;
    struct coa_contacts names;   /* of the handshake */
    struct coa_contacts members; /* that answered, where they did */
    struct coa_contacts relays;  /* that those report */
    struct mk_buf advertised;    /* struct coa_contact: every address that members announce */
    struct mk_arena arena;
};

/** It replaces an outdated w->handshake with the present one. A status, after a complaint. Always
 * end with join_survey_done(). */
int join_survey(struct join_survey *ret, struct join_wish *w);
void join_survey_done(struct join_survey *s);
/** Complains of the chosen committees whose ACL wants a ticket that dir lacks, and warns of other
 * clauses that a member must meet. A status. */
[[nodiscard]] int join_check_acls(const struct join_survey *s, const struct mk_peer *self,
                                  const char *dir);

#endif
