/* beacon.h - what relay knows from its beacon node: the chain's constants, and who proposes which
 * slot. It asks twice a slot, since a reorganization can change an epoch's proposers. */
#ifndef ORGANISMS_RELAY_BEACON_H
#define ORGANISMS_RELAY_BEACON_H

#include "lattice/driver.h"
#include "relay/wire.h"

#define RELAY_DUTIES 256u

#define RELAY_PROPOSER_TABLE(F, S) \
    F(S, mk_u64, slot)             \
    F(S, mk_u64, validator_index)  \
    F(S, mk_b48, pubkey)
MK_STRUCT_DECLARE(relay_proposer, RELAY_PROPOSER_TABLE)

struct relay_beacon {
    struct lattice_driver *driver;
    const char *url; /* NULL: it has none */
    json_t *spec;    /* NULL until the node has answered */
    struct mk_id validators_root;
    struct relay_proposer proposers[RELAY_DUTIES]; /* by slot */
    bool has_genesis, failing;
    /* private */
    struct mk_http_call call;
    bool calling;
    uint64_t again_ms;
};

/** For the driver's step(). */
void relay_beacon_step(struct relay_beacon *b);
void relay_beacon_stop(struct relay_beacon *b);
/** NULL if it is not known. Otherwise `spec` and `validators_root` are known too. */
const struct relay_proposer *relay_beacon_proposer(const struct relay_beacon *b, uint64_t slot);
/** "electra" or "fulu", and its version. NULL for a slot of any other fork. */
const char *relay_beacon_fork(const struct relay_beacon *b, struct relay_fork *ret, uint64_t slot);

#endif /* ORGANISMS_RELAY_BEACON_H */
