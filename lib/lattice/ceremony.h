/* ceremony.h - makes a threshold key that nobody ever holds whole. Each member of the committee
 * hands out one Deal, and computes the key and its own seat from all of them. A Deal is public:
 * the shares in it are sealed to the members' peer keys. */
#ifndef ORGANISMS_LATTICE_CEREMONY_H
#define ORGANISMS_LATTICE_CEREMONY_H

#include "lattice/lattice.h"
#include "threshold/threshold.h"

#ifdef __cplusplus
extern "C" {
#endif

#define LATTICE_DEAL_TABLE(F, S)      \
    F(S, mk_id, ceremony)             \
    F(S, mk_u8, seat)                 \
    F(S, threshold_blob, commitments) \
    F(S, threshold_blob, proof)       \
    F(S, threshold_blob, shares)      \
    LATTICE_SIGNED(F, S)
MK_STRUCT_DECLARE(lattice_deal, LATTICE_DEAL_TABLE)

/** What all members must state alike. Borrowed. */
struct lattice_ceremony {
    const char *organism; /* "unseal" or "offer" */
    struct mk_id stable_id;
    struct mk_peers committee; /* sorted; a seat is a place in it, from 1 */
    unsigned threshold;
    uint32_t attempt; /* 1, and one more after each that failed */
};

/** Deals from a fresh, secret seed; ret is lent from a. MK_EINVALID: the key is no member's, or the
 * threshold is no majority of the committee. */
int lattice_deal_make(const struct lattice_ceremony *c, struct lattice_deal *ret,
                      const struct mk_key *member, const uint8_t seed[32], struct mk_arena *a,
                      struct mk_fault *reterr);
/** Takes every member's deal, in any order; ret_key is lent from a. MK_EREFUSED: reterr names whose
 * deal is wrong, missing or repeated. MK_EINVALID as above. With member and ret_seat NULL, it
 * computes only the public key, and cannot tell whether the shares are right. */
int lattice_deals_join(const struct lattice_ceremony *c, struct lattice_key *ret_key,
                       struct lattice_seat *ret_seat, const struct mk_key *member,
                       const struct lattice_deal *deals, size_t n, struct mk_arena *a,
                       struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_LATTICE_CEREMONY_H */
