/* internal.h - what the files of relay share. */
#ifndef ORGANISMS_RELAY_INTERNAL_H
#define ORGANISMS_RELAY_INTERNAL_H

#include "lattice/backlog.h"
#include "lattice/driver.h"
#include "relay/wire.h"

#define RELAY_ENDPOINTS_MAX 16u
#define RELAY_RECENT 32u /* slots for which members ask, and the trial proposer answers, again */

MK_SEQ_DECLARE(relay_endpoints, mk_text)
#define RELAY_SETTINGS_TABLE(F, S)                                                           \
    F(S, relay_endpoints, endpoints)                                                         \
    F(S, lattice_opt_address, fee_recipient) /* as in atelier's content */                   \
    F(S, mk_text, bls)                       /* MevBoost: the file with this member's key */ \
    F(S, mk_text, beacon_url)                /* MevBoost: it says who proposes */            \
    F(S, mk_text, listen)                    /* MevBoost: where the builder API is served */
MK_STRUCT_DECLARE(relay_settings, RELAY_SETTINGS_TABLE)

/** A candidate that waits for a proposer to take it. */
#define RELAY_OPEN_TABLE(F, S)           \
    F(S, mk_u64, slot)                   \
    F(S, mk_evidence_pointer, candidate) \
    F(S, lattice_opt_hash, block)
MK_STRUCT_DECLARE(relay_open, RELAY_OPEN_TABLE)

/** A member's Proposal, for the others to check. */
#define RELAY_CLAIM_TABLE(F, S) \
    F(S, mk_u64, slot)          \
    F(S, mk_peer, peer)         \
    F(S, relay_proposal, proposal)
MK_STRUCT_DECLARE(relay_claim, RELAY_CLAIM_TABLE)

struct relay {
    struct lattice_machine base;
    struct relay_content content;
    struct lattice_backlog slots;
    struct coa_table claims; /* of open slots */
};

int relay_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
int relay_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric relay_metrics[];
int relay_command_proposer(struct coa_tool *t);

#endif /* ORGANISMS_RELAY_INTERNAL_H */
