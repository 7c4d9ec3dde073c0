/* bed.h - the first n organisms of a lattice as whole nodes in the simulated world, laid out as
 * `coalition up` does, with a user beside them.
 *
 *     struct lattice_bed *b = lattice_bed_new(seed, 3, 0);
 *
 *     b->plan.offer.reserve = 5;               // any contents and settings
 *     lattice_bed_start(b);
 *     slot = lattice_bed_next_slot(b);
 *     lattice_bed_order(b, &order);
 *     ...
 *     pool = lattice_bed_item(b, LATTICE_UNSEAL, UNSEAL_POOL, slot);
 *     lattice_bed_free(b);
 *
 * Throughout, it fails the test if a server answers two sets of one slot, or a client makes
 * two different envelopes for one. */
#ifndef LATTICE_TEST_BED_H
#define LATTICE_TEST_BED_H

#include "unit.h"
#include "world.h"

#include "lattice/machine.h"
#include "lattice/plan.h"
#include "offer/bid.h"
#include "unseal/wallet.h"

/** Nodes of the world. The members come first; numbers from BED_NODES on are free. */
enum {
    BED_AGGREGATOR = LATTICE_PLAN_MEMBERS,
    BED_COVER,
    BED_USER = BED_COVER + LATTICE_PLAN_COVERS, /* dials only, and no fault strikes it */
    BED_NODES
};

struct lattice_bed {
    struct world *w;
    struct lattice_plan plan; /* with few and short places */
    struct mk_trust trust;    /* of every organism; set it before the start */
    struct mk_arena arena;
    /* The user's. */
    struct mk_env *loop;
    struct mk_network *network;
    struct mk_bond *bonds[COA_LATTICE_ORGANISMS];
    struct zipnet_client *client;
    struct unseal_letter letter;
    bool ordering;          /* the letter is on its way */
    uint64_t order_slot;    /* whose broadcast had the last order */
    struct mk_buf log;      /* of all nodes' drivers; terminated */
    struct mk_bytes secret; /* if set, no command and no envelope may contain it */
    /** Called after a member has applied a command other than a Turn. May be NULL. */
    void (*applied)(struct lattice_bed *b, unsigned member, struct lattice_machine *m);
    /* private */
    struct mk_str hints[BED_USER];
    struct mk_deployment records[COA_LATTICE_ORGANISMS];
    struct coa_table pads;
    bool paused[BED_USER];
    int64_t jumped_ms[BED_USER];
};

/** Makes the world and the plan, with the times of l2; slot_ms 0: 2 s. */
struct lattice_bed *lattice_bed_new(uint64_t seed, unsigned n, uint32_t slot_ms);
/** Boots all nodes, and runs until a round has had every client. */
void lattice_bed_start(struct lattice_bed *b);
void lattice_bed_free(struct lattice_bed *b);

/** The host of an organism on a member; NULL while that is down. */
struct mk_host *lattice_bed_host(struct lattice_bed *b, unsigned member, enum lattice_organism o);
/** Runs until before_ms ahead of the slot's end. */
void lattice_bed_run_to(struct lattice_bed *b, uint64_t slot, uint32_t before_ms);
/** Runs until a slot is just about to begin, and returns it. */
uint64_t lattice_bed_next_slot(struct lattice_bed *b);
/** The slot's commit on a stream as any member has it, or NULL; lent until the bed is freed. */
const void *lattice_bed_item(struct lattice_bed *b, enum lattice_organism o, unsigned surface,
                             uint64_t slot);

/** Has the user send an order, in the place of one that is still on its way. */
void lattice_bed_order(struct lattice_bed *b, const struct unseal_order *order);
/** Has the user send a bid, without waiting for the answer. */
void lattice_bed_bid(struct lattice_bed *b, uint64_t slot, evm_wei offered,
                     const struct offer_bundle *bundle);

/** While so, that organism commits entries and seals none. */
void lattice_bed_withhold_seals(struct lattice_bed *b, enum lattice_organism o, bool withheld);

enum lattice_bed_fault {
    BED_KILL,
    BED_POWER_CUT,
    BED_POWER_CUT_OF_ALL,
    BED_PAUSE,
    BED_ISOLATE,
    BED_PARTITION,
    BED_BREAK_LINKS,
    BED_LOSSY_LINKS,
    BED_CLOCK_JUMP,
    BED_NOTES_FAIL,
    BED_FAULTS
};
/** Strikes a node that the seed chooses. Heal before the next one. */
void lattice_bed_strike(struct lattice_bed *b, enum lattice_bed_fault fault);
void lattice_bed_heal(struct lattice_bed *b);

#endif
