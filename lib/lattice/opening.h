/* opening.h - how a committee opens ciphertexts of the present slot, for unseal and offer. The
 * machine lists them, each driver with a seat proposes its Shares, and `threshold` of those open
 * the list. */
#ifndef ORGANISMS_LATTICE_OPENING_H
#define ORGANISMS_LATTICE_OPENING_H

#include "lattice/driver.h"
#include "lattice/seal.h"

#include <mosaik/distrust.h>

#define LATTICE_OPENING_MAX 256u /* ciphertexts */

/** A part of a machine's state. */
struct lattice_opening {
    struct lattice_machine *machine;
    struct lattice_key key;
    struct coa_table sealed, shares;
};
/** key is copied. */
void lattice_opening_init(struct lattice_opening *o, struct lattice_machine *m,
                          const struct lattice_key *key);
void lattice_opening_clear(struct lattice_opening *o);
/** Lists a ciphertext that has passed lattice_sealed_check(). All of a list are of one kind. */
void lattice_opening_add(struct lattice_opening *o, const struct lattice_label *l,
                         struct mk_bytes ciphertext);
/** Applies a Shares command: 0, or its refusal. */
int lattice_opening_take(struct lattice_opening *o, struct mk_apply *a,
                         const struct lattice_shares *s);
bool lattice_opening_complete(const struct lattice_opening *o);
/** The label of the i-th ciphertext. */
struct lattice_label lattice_opening_label(const struct lattice_opening *o, size_t i);
/** Its plaintext, lent until the command ends; empty if it does not open. */
struct mk_bytes lattice_opening_read(const struct lattice_opening *o, struct mk_apply *a, size_t i);
/** Appends "waits for shares: 1 of 2". */
void lattice_opening_describe(const struct lattice_opening *o, struct mk_buf *text);

/** The first field of a driver whose machine has an opening. */
struct lattice_opener {
    struct lattice_driver base;
    const struct lattice_opening *opening;
    struct lattice_proposal shares;
    struct mk_sighting sighting; /* of the list that is to be opened */
};
/** Its start(). MK_EINVALID: its seat is not of this key. */
int lattice_opener_start(struct lattice_driver *d, struct mk_fault *reterr);
/** Its step(): proposes this seat's shares, if they are missing. */
void lattice_opener_step(struct lattice_driver *d);

#endif /* ORGANISMS_LATTICE_OPENING_H */
