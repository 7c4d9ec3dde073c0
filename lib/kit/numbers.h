/* numbers.h - the integer arithmetic of societies (spec/society.md, "Whole numbers").
 *
 * Machines use no floats, so logarithms and decay are defined by these exact steps. Quotients round
 * towards zero. */
#ifndef ORGANISMS_SOCIETY_NUMBERS_H
#define ORGANISMS_SOCIETY_NUMBERS_H

#include <mosaik/datum.h>

#ifdef __cplusplus
extern "C" {
#endif

#define SOCIETY_BPS 10000
#define SOCIETY_NEUTRAL_BPS 5000 /* the score of one who knows nothing */
#define SOCIETY_ONE (1ull << 32) /* of society_keep() */

/** The length of x in bits; 0 for 0. */
unsigned society_bits(uint64_t x);
/** The greatest r with r * r <= x. */
uint64_t society_isqrt(mk_u128_d x);
/** log2(x) in units of 1/65536; x is at least 1. */
uint32_t society_log2q(uint64_t x);
/** What is left of SOCIETY_ONE after `elapsed`; half_life is at least 1. */
uint64_t society_keep(uint64_t elapsed, uint64_t half_life);
/** What is left of value, whose magnitude is below 2^96. */
mk_i128_d society_fade(mk_i128_d value, uint64_t elapsed, uint64_t half_life);

/** Divides total into n parts in proportion to the weights. The parts sum to total, or are all 0
 * if all weights are. ret may be weights. total times the sum of weights is below 2^128. */
void society_split(uint64_t *ret, uint64_t total, const uint64_t *weights, size_t n);

struct society_weighted {
    uint64_t value, weight;
};
/** The least value up to which half of the weight lies. Sorts v. False: nothing has weight. */
bool society_median(uint64_t *ret, struct society_weighted *v, size_t n);

/** H("tie|" draw who), where who is a peer or an id. Among equals the lowest comes first. */
struct mk_id society_tie(const struct mk_id *draw, const uint8_t who[32]);
/** H(tag V organism author nonce): the id of a task ("task|") or of a lot ("lot|"). */
struct mk_id society_posted_id(const char *tag, const struct mk_id *organism,
                               const struct mk_peer *author, uint64_t nonce);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SOCIETY_NUMBERS_H */
