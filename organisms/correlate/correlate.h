/* correlate.h - joins the ticks of several price feeds by time (spec/society.md).
 *
 * A bin is one window of the ticks' own timestamps. It stays open for one window more, and is then
 * published on `joined`: the last tick of each feed, their median, and how far each is from it.
 * With `lattices`, each slot that is due in the bin is published on `paired`.
 * README.md in this folder is the manual. */
#ifndef ORGANISMS_CORRELATE_H
#define ORGANISMS_CORRELATE_H

#include "span/span.h"

#ifdef __cplusplus
extern "C" {
#endif

#define CORRELATE_LATTICES_MAX 16u
#define CORRELATE_SLOTS_MAX 64u /* of one lattice in one bin */

/** A member of the role `market`, and the clock in its content. */
#define CORRELATE_LATTICE_TABLE(F, S)  \
    F(S, mk_id, offer) /* stable id */ \
    F(S, mk_u64, genesis_ms)           \
    F(S, mk_u32, slot_ms)
MK_STRUCT_DECLARE(correlate_lattice, CORRELATE_LATTICE_TABLE)
MK_SEQ_DECLARE(correlate_lattices, correlate_lattice)

#define CORRELATE_TABLE(F, S)                                   \
    F(S, span_frame, frame) /* its voices are price feeds */    \
    F(S, mk_name, base)     /* their surface is "base/quote" */ \
    F(S, mk_name, quote)                                        \
    F(S, mk_u8, scale) /* decimals of a mantissa */             \
    F(S, correlate_lattices, lattices)
MK_STRUCT_DECLARE(correlate, CORRELATE_TABLE)

#define CORRELATE_ROW_TABLE(F, S)   \
    F(S, mk_evidence_pointer, tick) \
    F(S, mk_i128, mantissa)         \
    F(S, mk_i64, off_bps) /* (mantissa - median) * 10000 / median, towards zero */
MK_STRUCT_DECLARE(correlate_row, CORRELATE_ROW_TABLE)
MK_SEQ_DECLARE(correlate_rows, correlate_row) /* sorted by member */

/** A bin. With fewer feeds than the quorum it has no rows, and median and spread are 0. */
#define CORRELATE_JOINED_TABLE(F, S)                                   \
    F(S, mk_u64, seq)                                                  \
    F(S, mk_u64, bin)        /* timestamp_ms / window */               \
    F(S, mk_i128, median)    /* the lower one */                       \
    F(S, mk_u64, spread_bps) /* (highest - lowest) * 10000 / median */ \
    F(S, correlate_rows, rows)
MK_STRUCT_DECLARE(correlate_joined, CORRELATE_JOINED_TABLE)

/** A tick or an outcome whose bin was over or lay ahead. */
#define CORRELATE_LATE_TABLE(F, S) \
    F(S, mk_u64, seq)              \
    F(S, mk_u64, bin)              \
    F(S, mk_evidence_pointer, evidence)
MK_STRUCT_DECLARE(correlate_late, CORRELATE_LATE_TABLE)

/** A slot, and the price of the bin in which its block is due. Either side may be missing. */
#define CORRELATE_PAIRED_TABLE(F, S)                                                     \
    F(S, mk_u64, seq)                                                                    \
    F(S, mk_u64, bin)                                                                    \
    F(S, mk_member_id, offer)                                                            \
    F(S, mk_u64, slot)                                                                   \
    F(S, mk_opt_evidence_pointer, tick) /* that has the median; none without a quorum */ \
    F(S, mk_i128, mantissa)                                                              \
    F(S, mk_opt_evidence_pointer, outcome)                                               \
    F(S, mk_u128, price) /* that the winner pays; 0: there is none */
MK_STRUCT_DECLARE(correlate_paired, CORRELATE_PAIRED_TABLE)

enum { CORRELATE_JOINED, CORRELATE_LATE, CORRELATE_SURFACES };
enum { CORRELATE_PAIRED = CORRELATE_SURFACES, CORRELATE_ALL_SURFACES }; /* from revision 1 */
extern const struct mk_surface_spec correlate_all_surfaces[CORRELATE_ALL_SURFACES];
extern const struct mk_surface_spec correlate_surfaces[CORRELATE_SURFACES];
extern const struct mk_metric correlate_metrics[]; /* ends with a zero */

/** A difference of two prices in basis points of median, rounded towards zero. */
mk_i128_d correlate_bps(mk_i128_d difference, mk_i128_d median);
/** Fills in each row's off_bps, and the median, spread and rows (borrowed) of *io. n and every
 * mantissa are above 0. A figure too large for its field becomes the largest that fits. */
void correlate_join(struct correlate_joined *io, struct correlate_row *rows, size_t n);

/** The rules of a struct correlate: MK_EMALFORMED with the one that it breaks. */
MK_NODISCARD int correlate_check(const void *content, struct mk_fault *reterr);
/** The machine for a content, which is copied; its driver is span_driver_new(). MK_EMALFORMED. */
int correlate_machine_new(struct mk_machine **ret, const struct correlate *content,
                          struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_CORRELATE_H */
