/* internal.h - what the files of the router share. */
#ifndef ORGANISMS_INTENTS_INTERNAL_H
#define ORGANISMS_INTENTS_INTERNAL_H

#include "intents/intents.h"
#include "span/observer.h"

struct router {
    struct society_machine base;
    struct intents content;
    struct mk_id stable_id;
    struct mk_surface_spec ticks; /* of `pair` */
    struct coa_table heads, open, offers, done;
    uint64_t restart_ms; /* the window begins again when machine time reaches this; 0: never */
    /* From revision 1. */
    struct coa_table origins, shares;
    struct coa_table terms;   /* of the open intents that have legs, by id */
    struct coa_table pending; /* each lattice's legs, until their slot is closed */
    struct coa_table placed;  /* the slots of routed intents that had legs */
    struct coa_table price;   /* one row: the last tick */
};

/* signed.c */
struct evm_address intents_user_address(const struct intents_intent *intent);
bool intents_leg_is_for(const struct intents_leg *leg, const struct mk_member_id *target);

/* route.c */
struct intents_slot *intents_slot_with_room(struct intents_slot *slots, size_t n,
                                            const struct mk_member_id *target);

/* legs.c */
void intents_legs_init(struct router *r);
/** The rule by which such a router refuses a signed intent's legs or limits, or NULL. */
const char *intents_legs_rule(const struct intents *c, const struct mk_id *router,
                              const struct intents_signed *x);
void intents_legs_admit(struct router *r, const struct mk_id *id,
                        const struct intents_terms *terms);
void intents_legs_note_tick(struct router *r, const struct span_datum *d);
/** Routes the intents with legs that can go, oldest first, and takes their room. Lists an order
 * for each of their targets, and returns how many. */
size_t intents_legs_route(struct router *r, struct mk_apply *a, struct intents_order *ret,
                          struct intents_slot *slots, size_t n_slots);
/** Commits the route of a slot, with all legs that wait for its lattice. */
void intents_legs_close(struct router *r, const struct span *s, struct mk_apply *a,
                        struct society_at at);
/** Where an intent's legs went; lent. None: it had no legs, or is not routed. */
struct intents_slots intents_legs_slots(const struct router *r, const struct mk_id *id);

extern const struct coa_command intents_commands[];

#endif /* ORGANISMS_INTENTS_INTERNAL_H */
