/* insisting.h - what a quorum of members can begin without the others (spec/committees.md,
 * "Without every member").
 *
 * A level or a revision normally waits for every member. A member that *insists* is ready to leave
 * the others behind, and what a quorum of such members knows may begin. */
#ifndef STATE_INSISTING_H
#define STATE_INSISTING_H

#include "state/state.h"

#include <internal/levels.h>

/** The newest rules to which a member is ready to go. */
struct mk_offer {
    uint16_t protocol;
    /* Of the outermost machine first. A replay may add one wrapper to those that members run. */
    uint16_t revisions[MK_MACHINE_LAYERS_MAX + 1];
};

/** The newest rules that one and the same quorum of these offers knows; all zero if there is none.
 * Each offer is of another member of the roster. */
struct mk_offer mk_offer_of_quorum(const struct mk_state *s, const struct mk_offer *v, size_t n);

/** The same for the members whose Knows statements insist (statements.h). */
struct mk_offer mk_state_insisted(const struct mk_state *s);
/** The revision of that machine which those statements allow now. */
uint16_t mk_state_insisted_revision(const struct mk_state *s, struct mk_str machine);

/** A Knows insists by this bit of its protocol. Members of protocol 8 would refuse a new kind of
 * claim, and their state would then differ even if nothing came of it. */
#define MK_KNOWS_INSISTS 0x8000u

/** The bit is part of any lower protocol, as it was when stored logs were written. */
static inline bool mk_knows_insists(const struct mk_knows *k)
{
    return k->protocol >= (MK_KNOWS_INSISTS | MK_PROTOCOL_INSISTING);
}

static inline uint16_t mk_knows_protocol(const struct mk_knows *k)
{
    return (uint16_t)(mk_knows_insists(k) ? k->protocol & ~MK_KNOWS_INSISTS : k->protocol);
}

/** Finds the machines by name, since a log must give the same state under other wrappers. */
struct mk_offer mk_offer_of_knows(const struct mk_state *s, const struct mk_knows *k);

/** The revision that k states of that machine; 0 if it names none such. */
uint16_t mk_knows_revision(const struct mk_knows *k, struct mk_str machine);

#endif
