/* proof_bed.h - proofs of look-ups, signed by keys that the test holds.
 *
 * The map "squares" (u8>u8) has the keys below PROOF_KEYS. Epoch e has the members e - 1 to e + 1,
 * so the last roster shares no majority with the first. */
#ifndef PROOF_BED_H
#define PROOF_BED_H

#include <mosaik/range_read.h>

#define PROOF_KEYS 12u
#define PROOF_EPOCHS 3u
#define PROOF_TIME_MS 1700000000000u

extern const struct mk_surface_spec proof_squares;

struct proof_bed {
    struct mk_key members[PROOF_EPOCHS + 2], operator_; /* members: sorted by peer */
    struct mk_peer peers[PROOF_EPOCHS + 2];
    struct mk_roster_change chain[PROOF_EPOCHS - 1];
    struct mk_deployment record;
    struct mk_reference by_roster, by_operator;
    struct mk_arena arena;
};

void proof_bed_open(struct proof_bed *b);
void proof_bed_close(struct proof_bed *b);
/** An honest proof of a key, certified in that epoch; lent from the bed. */
struct mk_proof proof_bed_prove(struct proof_bed *b, uint8_t key, unsigned epoch);
/** Has n members, from `first` on, sign the proof's head as it is now. */
void proof_bed_certify(struct proof_bed *b, struct mk_proof *p, unsigned first, unsigned n);
/** Is that true of the map? */
bool proof_bed_is_true(const struct proof_bed *b, const struct mk_proven *p);

/** The same two for a page of an ordered map with those entries. */
struct mk_page_proof proof_bed_prove_page(struct proof_bed *b, const struct mk_range *range,
                                          unsigned epoch);
bool proof_bed_page_is_true(const struct mk_proven_page *p);

#endif
