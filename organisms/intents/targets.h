/* targets.h - what the commands learn from the lattices that an intent's legs are for. */
#ifndef ORGANISMS_INTENTS_TARGETS_H
#define ORGANISMS_INTENTS_TARGETS_H

#include "intents/intents.h"
#include "offer/offer.h"

#include <coalition/tool.h>

enum intents_state {
    INTENTS_PENDING, /* it may still land, or the lattice could not be asked */
    INTENTS_LANDED,
    INTENTS_LOST
};
struct intents_outcome {
    uint64_t slot;
    struct evm_word tx;
    enum intents_state state;
    struct mk_str reason; /* terminated */
};

/** The legs of one intent on one lattice. All is borrowed. */
struct intents_trace {
    struct coa_tool *tool;
    struct mk_bond *router;
    const struct coa_lattice_file *lattice;
    struct mk_id intent;
    struct society_at at; /* as the router has answered */
    uint64_t deadline_ns;
    bool waits; /* until no leg is pending */
    /* Results, lent from the tool. */
    struct intents_outcome legs[INTENTS_LEGS_MAX];
    size_t n_legs;
};

/** The config of a target in the tool's coalition file; NULL: it has none. With `fetch`, the
 * members of a lattice that the file names by its operator are asked for it. */
const struct coa_lattice_file *intents_target_file(struct coa_tool *t,
                                                   const struct mk_member_id *target, bool fetch);
/** The content of its offer. NULL if l is, or states none; such a lattice cannot be traced. */
const struct offer_content *intents_target_offer(const struct coa_lattice_file *l);
/** Refuses a leg that its lattice cannot run because of its chain id, and warns where that id is
 * unknown. An exit status. */
[[nodiscard]] int intents_targets_check(struct coa_tool *t, struct intents_legs legs);
/** Follows the legs from the router to the chain (trace.c). Blocks. MK_ENOTFOUND: their route has
 * none; or why the route could not be read. */
int intents_trace(struct intents_trace *io, struct mk_fault *reterr);

#endif /* ORGANISMS_INTENTS_TARGETS_H */
