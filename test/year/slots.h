/* slots.h - what the workloads of a lattice's organisms and of the searcher share (lib/lattice).
 *
 * Each organism lives alone. The test holds all seats of a planned lattice, certifies the commits
 * of the organisms before it, and sends what the drivers would send. A day's slots follow each
 * other without waiting for the clock. */
#ifndef TEST_YEAR_SLOTS_H
#define TEST_YEAR_SLOTS_H

#include "unit.h"
#include "workload.h"

#include "lattice/plan.h"
#include "lattice/seal.h"

/** The fields of a workload whose edit() calls slots_file(). */
#define SLOTS_WORKLOAD(name, fills) \
    #name, name##_use, name##_careless, fills, .edit = name##_edit, .sourceless = true

/** One lattice for all runs, on the chain 1. */
const struct lattice_plan *slots_plan(void);
/** Replaces an example by the file of that organism of the plan. */
void slots_file(struct mk_buf *text, enum lattice_organism o);
/** The only proposer of the plan's relay, and other accounts. */
struct evm_account slots_account(uint64_t number);
#define SLOTS_PROPOSER 0u

/** Begins the next slot, and returns it. A committee of one goes by its own clock. */
uint64_t slots_next(struct run *r);
/** The slot by a careless writer's clock. */
uint64_t slots_wrong(struct run *r);
/** Each member says that this stage of the present slot has come, by its own clock. */
void slots_turn(struct run *r, unsigned stage);

/** A source's next commit, certified; lent from scratch. */
struct mk_exhibit slots_commit(struct run *r, const struct lattice_source *source,
                               const struct mk_evidence_surface *surface, const void *value);
/** Sends a command with n pieces of evidence. */
int slots_send(struct run *r, const struct mk_key *sender, const void *command,
               const struct mk_exhibit *evidence, size_t n);
/** Signs a command whose variant is a signed record, and sends it. */
int slots_sign(struct run *r, const struct mk_key *by, void *command);
/** The present slot's item of a stream, lent from scratch. It is trouble if there is none, and it
 * is then all zero. */
const void *slots_item(struct run *r, unsigned surface);

#endif
