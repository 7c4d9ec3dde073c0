/* eventlog.h - the events that a firmware measured, by the TDX register that they extend.
 *
 * A log is a claim. Its digests are true only if they fold to the registers of a verified quote. */
#ifndef MOSAIK_EVENTLOG_H
#define MOSAIK_EVENTLOG_H

#include <mosaik/attest.h>

#ifdef __cplusplus
extern "C" {
#endif

/** What the indexes in a log mean. */
enum mk_eventlog_kind {
    MK_EVENTLOG_CCEL, /* a TD's: 1 to 4 are RTMR0 to RTMR3 */
    /** A TPM's. PCRs 1 and 7 stand for RTMR0, 2 to 6 for RTMR1, and 8 to 15 for RTMR2. Events of
     * other PCRs are left out, and so are the separators of PCRs 1, 2, 3, 5 and 6: a TD's firmware
     * measures one separator for each register. */
    MK_EVENTLOG_TPM
};

struct mk_event {
    unsigned number;      /* in the log, from 0 */
    unsigned rtmr;        /* 0 to 3 */
    uint32_t type;        /* of the TCG's firmware profile */
    struct mk_b48 digest; /* SHA-384 */
    struct mk_bytes data; /* what the firmware says that it measured; borrowed from the log */
};

/** Folds a log, and lists its ret->n_extended events, lent from the arena. The errors are
 * those of mk_eventlog_replay(). */
MK_NODISCARD int mk_eventlog_read(struct mk_eventlog_result *ret,
                                  const struct mk_event **ret_events, struct mk_bytes log,
                                  enum mk_eventlog_kind kind, struct mk_arena *arena,
                                  struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_EVENTLOG_H */
