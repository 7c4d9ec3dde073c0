/* service_hooks.h - asks a component's service about a change of its hosts (hosting.h). */
#ifndef HOST_SERVICE_HOOKS_H
#define HOST_SERVICE_HOOKS_H

#include "hosting.h"

/** A component, and the change that is asked of it; all borrowed. */
struct service_change {
    const char *name; /* as owners know it; of a module, its kind */
    const struct coa_coalition_file *file;
    const struct coa_organism_file *organism; /* NULL for a module */
    struct mk_peers roster;                   /* the present one */
    struct mk_peers joins, leaves;
};

/** One peer, or none for NULL; borrowed. */
struct mk_peers service_one_peer(const struct mk_peer *peer);
/** As in struct coa_hosting; organism may be NULL. */
bool service_needs_every_host(const struct coa_organism_file *organism);
/** Appends a line "NAME: ..." if more than the roster will change; out may be NULL. MK_EREFUSED:
 * the service cannot follow the change. A roster that has changed already is not asked about. */
int service_before_change(struct mk_buf *out, const struct service_change *c,
                          struct mk_fault *reterr);
/** On the host that joins, whose settings are in that file. MK_EREFUSED: it lacks a secret. */
[[nodiscard]] int service_check_newcomer(struct mk_env *e, const char *settings,
                                         const struct service_change *c, struct mk_fault *reterr);
/** Has the service of that node's member done its part? c->roster is not read. MK_ESTALE: not yet,
 * with what it waits for. */
int service_after_change(struct mk_node *node, const struct mk_id *deployment,
                         const struct service_change *c, struct mk_fault *reterr);

/** The signers of a ticket issuer are in the coalition's file, so no proposal changes them. If that
 * host is one, this returns what the owners must do, as static text; else NULL. Both may be NULL.
 */
const char *service_issuer_duty(const struct coa_coalition_file *f, const struct mk_peer *leaves);

#endif
