/* challenge.h - asks a rented machine for a fresh TDX quote through its login, and judges it. */
#ifndef ORGANISMS_COMPUTE_CHALLENGE_H
#define ORGANISMS_COMPUTE_CHALLENGE_H

#include "compute/client.h"
#include "compute/remote.h"

/** Zero at first. */
struct compute_challenge {
    uint64_t until_ns; /* 0: it has not begun */
    uint8_t data[64];
    struct mk_process ssh;
    bool over;
    struct mk_buf quote;
    struct mk_fault said; /* the last line that was no quote */
};

/** binding is compute_machine_binding() of what the requester expects. */
void compute_challenge_begin(struct compute_challenge *x, const struct compute_client *c,
                             const struct compute_remote *login, const struct mk_id *binding);
/** 0: the machine is a TDX guest, with those pins if there are any. MK_EFULL: ask again.
 * MK_EREFUSED.
 */
int compute_challenge_judge(struct compute_challenge *x, const struct compute_client *c,
                            const struct mk_opt_measurements *pins, struct mk_fault *reterr);
void compute_challenge_done(struct compute_challenge *x);

#endif
