/* internal.h - what the files of the ledger share. */
#ifndef ORGANISMS_LEDGER_INTERNAL_H
#define ORGANISMS_LEDGER_INTERNAL_H

#include "ledger/ledger.h"
#include "span/map.h"
#include "span/observer.h"
#include "tally/signatures.h"

/** A block's credits, until they have their attestation. */
#define LEDGER_OPEN_TABLE(F, S)                            \
    F(S, mk_id, key) /* the hash of `at` */                \
    F(S, society_at, at)                                   \
    F(S, tally_release, release)                           \
    F(S, mk_evidence_pointer, of)                          \
    F(S, mk_u64, signers) /* bit i: signer i has signed */ \
    F(S, tally_signatures, signatures)
MK_STRUCT_DECLARE(ledger_open, LEDGER_OPEN_TABLE)

struct ledger_machine {
    struct society_machine base;
    struct ledger_content content;
    struct society_map shared;
    uint64_t rows;
    /* The rest is state only of a ledger with signers. */
    struct society_map intents;
    struct coa_table open;
    struct coa_table credited; /* keys of the slots whose credits are booked */
    struct coa_table unpaid;   /* keys of the rows of `shared` that have credits and no refund */
};

[[nodiscard]] int ledger_check(const void *content, struct mk_fault *reterr);
int ledger_service_machine(struct mk_machine **ret, const struct coa_start *start,
                           struct mk_fault *reterr);
/** d may be NULL. */
bool ledger_driver_has_seat(const struct mk_driver *d);
int ledger_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric ledger_metrics[];
extern const struct coa_command ledger_commands[];
int ledger_command_new(struct coa_tool *t);

#endif /* ORGANISMS_LEDGER_INTERNAL_H */
