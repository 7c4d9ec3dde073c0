/* roll.h - the attestation on which a quorum of fabrics agrees (README.md).
 *
 * Its surfaces are fabric_surfaces, so a roll can stand wherever a fabric can. */
#ifndef ORGANISMS_ROLL_H
#define ORGANISMS_ROLL_H

#include "fabric/fabric.h"

#ifdef __cplusplus
extern "C" {
#endif

#define ROLL_CARDS_MAX 4096u /* that it keeps of one fabric */

#define ROLL_TABLE(F, S) F(S, span_frame, frame) /* its voices are fabrics */
MK_STRUCT_DECLARE(roll, ROLL_TABLE)

extern const struct coa_service roll_service;

/** The best score that `quorum` of n cards reach, and until when that many do. False: n is below
 * the quorum, which is at least 1. n is at most SPAN_DEPLOYMENTS_MAX. */
bool roll_agree(struct mk_score *ret, const struct mk_score *cards, size_t n, unsigned quorum);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_ROLL_H */
