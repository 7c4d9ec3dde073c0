/* parts.h - the components of a coalition file that make up one broker. */
#ifndef ORGANISMS_BROKER_PARTS_H
#define ORGANISMS_BROKER_PARTS_H

#include "broker/broker.h"
#include "unseal/unseal.h"
#include "zipnet/zipnet.h"

#include <coalition/bind.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Each component has its organism file. */
struct broker_parts {
    const struct coa_coalition_file *file;
    const struct broker_content *content;
    const struct coa_component *broker, *zipnet, *unseal, *market;
    const struct coa_component *workers[BROKER_WORKERS_MAX]; /* as content->workers */
    const struct coa_component *all;
    size_t n_all;
};
/** Finds the broker with that stable id, or with NULL the first. ret is lent from file and arena.
 * MK_EINVALID: a part is missing, or the parts do not fit each other. */
int broker_parts_find(struct broker_parts *ret, const struct coa_coalition_file *file,
                      const struct mk_id *stable_id, struct mk_arena *arena,
                      struct mk_fault *reterr);
/** Opens a network handle that knows the file's peers. key is borrowed; NULL draws a fresh one.
 * Errors as mk_network_open(). */
int broker_parts_connect(const struct broker_parts *p, struct mk_network **ret, struct mk_env *loop,
                         const struct mk_key *key, struct mk_fault *reterr);
/** How a driver, which cannot keep the file, finds a component later. */
struct lattice_source broker_source_of(const struct coa_component *c);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_BROKER_PARTS_H */
