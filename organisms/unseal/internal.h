/* internal.h - what the files of unseal share. */
#ifndef ORGANISMS_UNSEAL_INTERNAL_H
#define ORGANISMS_UNSEAL_INTERNAL_H

#include "lattice/opening.h"
#include "unseal/unseal.h"
#include "zipnet/zipnet.h"

/** The broadcast of the present slot, once it is taken. */
#define UNSEAL_TAKEN_TABLE(F, S)             \
    F(S, mk_opt_evidence_pointer, broadcast) \
    F(S, mk_u16, voided) /* its messages that did not check */
MK_STRUCT_DECLARE(unseal_taken, UNSEAL_TAKEN_TABLE)

struct unseal {
    struct lattice_machine base;
    uint16_t payload;
    struct unseal_taken taken;
    struct lattice_opening opening;
    uint64_t voided; /* in total, for metrics */
};

[[nodiscard]] int unseal_machine_new(struct mk_machine **ret, const struct coa_start *s,
                                     struct mk_fault *reterr);
[[nodiscard]] int unseal_driver_new(struct mk_driver **ret, const struct coa_start *s,
                                    struct mk_fault *reterr);
extern const struct mk_metric unseal_metrics[];

#endif /* ORGANISMS_UNSEAL_INTERNAL_H */
