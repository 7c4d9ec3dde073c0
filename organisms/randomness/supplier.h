/* supplier.h - the part of a driver that brings values to a Randomness module. It follows which
 * round is open, says when that is due, and sends one command at a time. The module's own nodes use
 * it, and so does a signer that is a beacon. */
#ifndef ORGANISMS_RANDOMNESS_SUPPLIER_H
#define ORGANISMS_RANDOMNESS_SUPPLIER_H

#include "randomness/sources.h"

#include <mosaik/driver.h>

/** The owner fills in `sources`, `wanted`, and either `machine` or `bond`. */
struct randomness_supplier {
    struct randomness_sources sources;
    /** The open round has been due for late_ms. Called again and again until the round ends. */
    void (*wanted)(struct randomness_supplier *s, uint64_t late_ms);
    const struct mk_machine *machine; /* on a member of the module */
    struct mk_bond *bond;             /* anywhere else; borrowed */

    struct mk_host *host;
    struct randomness_position at; /* time_ms is 0 until it is known */
    uint64_t opened_ms;            /* when this node saw the round open */
    uint64_t due_ms, retry_ms;
    uint64_t accepted, failures;
    struct mk_fault trouble; /* the last failure; "" after a success */
    struct mk_timer timer;
    struct mk_exec call;
    bool calling;
};

void randomness_supplier_start(struct randomness_supplier *s, struct mk_host *h);
/** Looks at the module now, and not only at the next tick of its timer. */
void randomness_supplier_poll(struct randomness_supplier *s);
/** Sends a command, unless one is under way. */
void randomness_supplier_send(struct randomness_supplier *s, const struct randomness_command *c);
/** Sends a chain's signature for that round of the module. */
void randomness_supplier_send_bls(struct randomness_supplier *s, uint64_t round,
                                  const struct randomness_bls_proof *proof);
/** Counts a failure, logs it unless it repeats the last, and pauses wanted() for a moment. */
void randomness_supplier_fail(struct randomness_supplier *s, const char *why);
/** Also frees `sources`. Safe on one that was never started. */
void randomness_supplier_stop(struct randomness_supplier *s);

#endif
