/* hosting.h - how a service takes part in a change of its committee's hosts.
 *
 * A service that keeps shares, seats or keys for each host defines NAME_hosting, and has a line in
 * organisms/hostings.c. Other services need none. The hooks are not fields of struct coa_service,
 * since programs were compiled against its layout. */
#ifndef KIT_HOSTING_H
#define KIT_HOSTING_H

#include <coalition/service.h>

/** A change of one committee; all lent for the call. */
struct coa_host_change {
    const struct coa_coalition_file *file;    /* that names the component; may be NULL */
    const struct coa_organism_file *organism; /* NULL for a module */
    struct mk_peers joins, leaves;            /* either may be empty */
    struct mk_peers next;                     /* the roster after the change, in no order */
};

/** This node's member of that committee; lent for the call. */
struct coa_hosted_member {
    struct mk_node *node;
    struct mk_id deployment;
    struct mk_machine *machine; /* NULL once it has left the roster */
    struct mk_driver *driver;   /* NULL: it has none */
};

/** A deployment that a component has started with mk_host_add_successor(); lent from its driver. */
struct coa_successor {
    struct mk_id deployment;
    const char *key, *value; /* its file is the component's with this TOML value: "content.key" */
};

/** Static. Each hook may be NULL, and none may run the loop. */
struct coa_hosting {
    const struct coa_service *service;
    /** Before anybody agrees: appends what else will change, as sentences without a line's end. Or
     * it returns MK_EREFUSED, with the cause and what to do instead. Commands call it as well as
     * nodes, so it sees no state. */
    int (*before)(struct mk_buf *out, const struct coa_host_change *c, struct mk_fault *reterr);
    /** On each member of the new roster, at least every two seconds until it returns 0: the service
     * has done its part. MK_ESTALE: not yet, with what it waits for. c->next is the present roster.
     */
    int (*after)(const struct coa_hosted_member *m, const struct coa_host_change *c,
                 struct mk_fault *reterr);
    /** In `host join`, before the proposal is written: has the new host the secrets that it must
     * bring? `settings` is the path of its settings, which need not exist. Errors as `before`. */
    int (*equipped)(struct mk_env *e, const char *settings, const struct coa_host_change *c,
                    struct mk_fault *reterr);
    /** Its job stops while any host is down. `before` says so, and commands promise no spare host.
     */
    bool needs_every_host;
    /** Has another deployment taken this one's place? The node then names that one in handshakes,
     * reports and proposals. It is asked in every turn of the loop, so it must be cheap. */
    bool (*successor)(const struct coa_hosted_member *m, struct coa_successor *ret);
    /** In the place of `after`, on a host that has left the roster: may its owner wipe it? */
    int (*after_leaving)(const struct coa_hosted_member *m, struct mk_fault *reterr);
};

/** All of this build (organisms/hostings.c); ends with NULL. */
extern const struct coa_hosting *const coa_hostings[];

/** NULL: that service, which may be NULL, has no hooks. */
const struct coa_hosting *coa_hosting_of(const struct coa_service *service);

#endif
