/* payee.h - a provider's side of the rail (rail.h): says whether a grant is paid, and claims for
 * each grant that has closed.
 *
 * Only its transactions are stored. The module's maps say which grants the provider had, and the
 * contract says which of them are unclaimed, so after a crash it finds all that is still owed. */
#ifndef ORGANISMS_COMPUTE_PAYEE_H
#define ORGANISMS_COMPUTE_PAYEE_H

#include "compute/rail.h"

struct compute_payee_options {
    const char *file;             /* the rail file */
    struct compute_client client; /* its key is not used */
    /** "claimed" and "fee" with their grant, or "trouble" without. The text names no grant or
     * requester. */
    void (*event)(void *owner, const char *event, const struct mk_id *grant, const char *text);
    void *owner;
};

struct compute_payee;
/** Fails as compute_rail_load(). The chain may be down. */
int compute_payee_open(struct compute_payee **ret, const struct compute_payee_options *o,
                       struct mk_fault *reterr);
/** Adds a provider whose grants it claims; before the first turn. */
void compute_payee_add(struct compute_payee *p, const struct mk_peer *provider);
#define COMPUTE_PAYEE_SCHEMES 2u
/** Writes the schemes for the providers' cards, which are lent, and returns their number. */
size_t compute_payee_schemes(const struct compute_payee *p,
                             struct mk_str out[COMPUTE_PAYEE_SCHEMES]);

/* The functions below take NULL for a provider without a rail. */

void compute_payee_close(struct compute_payee *p);
/** Tells it of a provider's report; its jobs are the grants that have not closed. */
void compute_payee_hear(struct compute_payee *p, const struct compute_report *report);
/** Starts what is due; call it every second or more often. The maps are the module's, or NULL. */
void compute_payee_turn(struct compute_payee *p, const struct mk_map *requests,
                        const struct mk_map *grants);
/** 0: the grant may start. MK_EFULL: that is not known yet. MK_EREFUSED: it is unpaid, and reterr
 * says why, without naming anybody. */
int compute_payee_verdict(struct compute_payee *p, const struct mk_id *grant,
                          struct mk_fault *reterr);
/** Forgets all, as a crash does. For a member that has stopped or begun to lead. */
void compute_payee_reset(struct compute_payee *p);
/** May a claim still be due? */
bool compute_payee_busy(const struct compute_payee *p);
/** The micro-dollars that the account has claimed on this rail, ever. False: not known yet. */
bool compute_payee_earned(const struct compute_payee *p, uint64_t *ret);

#endif
