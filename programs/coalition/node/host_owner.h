/* host_owner.h - an owner's connection to its own running node, for the commands on proposals.
 * Functions return a status, after a complaint. */
#ifndef PROGRAMS_HOST_OWNER_H
#define PROGRAMS_HOST_OWNER_H

#include "proposal_texts.h"

struct host_owner {
    const char *dir;   /* as the user named it */
    struct mk_key key; /* the node's; it only signs, and the link has a temporary key */
    struct proposal_site site;
    struct proposal_files files;
    struct mk_proposals_client client;
    struct mk_arena arena;
};

/** Always end with host_owner_close(). */
int host_owner_open(struct host_owner *ret, const char *dir);
void host_owner_close(struct host_owner *o);
/** Asks the node for o->site.status. */
[[nodiscard]] int host_owner_read_status(struct host_owner *o);
/** The status for an error of a request to the node; 0 for none. */
int host_owner_complain(const struct host_owner *o, int error, const struct mk_fault *why);
/** Agrees to each open proposal of that kind and body for exactly these committees, or else makes
 * one. *ret is the one that lacks the fewest owners, lent from o. */
int host_owner_consent(struct host_owner *o, struct mk_proposal_view *ret,
                       const struct proposal_kind *kind, struct mk_proposal_committees committees,
                       struct mk_bytes body);
/** Says that the owner agrees to v, and what comes next. */
void host_owner_print_consent(const struct mk_proposal_view *v);
/** Runs the loop for a moment, between two requests. */
void host_owner_pause(struct host_owner *o);

#endif
