/* components.h - the components of a node file, as the library wants them. */
#ifndef HOST_COMPONENTS_H
#define HOST_COMPONENTS_H

#include "host/code/code.h"

#include <coalition/service.h>
#include <mosaik/issuance.h>
#include <mosaik/node.h>

struct component_use;

/** An organism whose WebAssembly module cannot run now. Lent for the call. */
struct component_unopened {
    const struct coa_node_component *entry;
    const struct component_use *use;
    struct mk_str label;     /* the path of its file, if that cannot be read */
    struct mk_id deployment; /* zero in that case */
    int status;
    const struct mk_fault *why;
};

/** What is done with each component of a node file. */
struct component_use {
    /** o is lent, its machine (and driver) are taken. */
    int (*use)(void *arg, struct mk_component_options *o, struct mk_fault *fault);
    void *arg;
    struct mk_network *net; /* learns issuers, and the organisms that ACLs name; NULL: none */
    bool drives;            /* components get their drivers */
    /** If set, it makes the machines in the place of service->machine(). */
    int (*machine)(struct mk_machine **ret, const struct coa_service *service,
                   const struct coa_start *s, struct mk_fault *fault);
    /** Takes the place of `use` for a ticket issuer; o is lent. NULL: issuers are skipped. */
    int (*sign)(void *arg, struct mk_issuer_options *o, struct mk_fault *fault);
    bool found;           /* blank committees may be founded */
    struct mk_node *node; /* gives out the organisms' configs; NULL: nobody does */
    /** If set, nothing is opened, and this gets each entry of the node file instead; c is lent. */
    int (*list)(void *arg, const struct coa_node_component *c, struct mk_fault *fault);
    /** Gets such an organism instead of `use`, and the others go on. NULL: it is an error. */
    void (*unopened)(void *arg, const struct component_unopened *x);
    /** If set, an organism that names a module comes here, and then to `use` without a machine.
     * That needs neither the module nor the engine. */
    void (*names_code)(void *arg, const struct code_subject *s);
    /** If set, it may replace the chain of modules that an organism is opened with. */
    void (*choose_code)(void *arg, struct mk_ids *io, const struct code_places *at);
    struct mk_env *loop; /* on the node's `dir`, where modules may be; NULL: unknown */
    /** If set, the node is reached at this address and may found what its own file lists. */
    const char *founds_at;
    bool released;   /* the entry comes from a release, and not from the node file */
    bool has_run;    /* elsewhere, so it is only joined, even by a node that may found others */
    bool had_stored; /* the node had data before this start */
};

/** Calls u for each component; ends at its first error. Paths are seen from config's folder. What
 * components borrow for their life is taken from arena. */
int each_component(struct host_io *io, const char *config, const struct coa_node_file *file,
                   struct component_use u, struct mk_arena *arena, struct mk_fault *fault);

/** A signer is no service, but its settings are read like those of one. */
extern const struct coa_service ticket_issuer_service;

/** Sets start->settings, from the component's file or table or else the defaults, and
 * start->folder. Lent from arena. config: the node file. MK_EMALFORMED, MK_EINVALID with the place.
 */
[[nodiscard]] int load_settings(struct host_io *io, struct coa_start *start,
                                const struct coa_service *service, const char *config,
                                const struct coa_node_component *c, struct mk_arena *arena,
                                struct mk_fault *fault);

#endif
