/* beacon.h - the light client sync protocol of Ethereum's consensus specifications, from Capella to
 * Gloas. Everything is pure; follower.h fetches the messages. */
#ifndef ORGANISMS_CHAINS_BEACON_H
#define ORGANISMS_CHAINS_BEACON_H

#include "evm/rpc.h"
#include "web/json.h"

#define CHAINS_COMMITTEE_MAX 512u
#define CHAINS_KEY_LEN 48u
#define CHAINS_SIGNATURE_LEN 96u
#define CHAINS_SIGNATURE_DST "BLS_SIG_BLS12381G2_XMD:SHA-256_SSWU_RO_POP_"
#define CHAINS_BRANCH_MAX 11u

/* --- networks (network.c) --- */

enum chains_fork {
    CHAINS_PHASE0,
    CHAINS_ALTAIR,
    CHAINS_BELLATRIX,
    CHAINS_CAPELLA,
    CHAINS_DENEB,
    CHAINS_ELECTRA,
    CHAINS_FULU,
    CHAINS_GLOAS,
    CHAINS_FORK_UNKNOWN,
};

struct chains_network {
    uint64_t committee_size, slots_per_epoch, slots_per_period, seconds_per_slot;
    uint64_t chain_id, genesis_time; /* 0: not stated */
    struct evm_word genesis_validators_root;
    struct chains_activation {
        bool scheduled;
        uint64_t epoch;
        uint8_t version[4];
    } forks[CHAINS_FORK_UNKNOWN + 1];
};

/** Reads a chain file (README.md); an empty one stands for mainnet. MK_EMALFORMED. */
[[nodiscard]] int chains_network_parse(struct chains_network *ret, struct mk_bytes file,
                                       struct mk_fault *reterr);
/** Does the `data` of a node's /eth/v1/config/spec have a fork that n lacks, or schedules
 * otherwise? If so, *ret_how describes the first, as the rest of a sentence about the node. */
bool chains_network_differs(const struct chains_network *n, json_t *spec, struct mk_fault *ret_how);
enum chains_fork chains_fork_named(const char *name);
enum chains_fork chains_fork_at(const struct chains_network *n, uint64_t slot);

/* --- SSZ Merkle trees (merkle.c) --- */

/** A shorter branch has zeros in front, which is how the specifications normalize one. */
struct chains_branch {
    struct evm_word nodes[CHAINS_BRANCH_MAX];
};
/** Generalized indices: of the payload and of its hash in a block's body, and of the others in a
 * state. From Gloas on a body has no payload, but the hash of the last one before it. */
struct chains_gindices {
    unsigned payload, finality, committee, next_committee, block_hash;
};

struct chains_gindices chains_gindices_of(enum chains_fork fork);
unsigned chains_gindex_depth(unsigned gindex);
bool chains_is_zero(const void *p, size_t n);
struct evm_word chains_hash_pair(struct evm_word left, struct evm_word right);
/** The root of n bytes as chunks, padded with zeros to a power of two. */
struct evm_word chains_merkleize(const void *p, size_t n);
/** The same, padded to at least so many chunks. */
struct evm_word chains_merkleize_padded(struct mk_bytes data, size_t chunks);
[[nodiscard]] bool chains_branch_holds(const struct chains_branch *b, struct evm_word leaf,
                                       unsigned gindex, struct evm_word root);

/* --- messages (message.c) --- */

/** What is kept of a LightClientHeader. The default header is all zero. */
struct chains_header {
    uint64_t slot;
    struct evm_word root, state_root;
    bool payload_proven; /* its branch ties the following to `root` */
    struct chains_block {
        uint64_t number, time_s;
        struct evm_word payload_root, hash, state_root;
        bool hash_only; /* as Gloas has it: the rest must come from the execution header */
    } block;
};
struct chains_committee {
    uint8_t keys[CHAINS_COMMITTEE_MAX][CHAINS_KEY_LEN], aggregate[CHAINS_KEY_LEN];
};
/** A LightClientUpdate. Finality and optimistic updates leave their missing parts zero. A bootstrap
 * has the first three members alone, and its committee is the current one. */
struct chains_update {
    struct chains_header attested;
    struct chains_committee committee;
    struct chains_branch committee_branch;
    struct chains_header finalized;
    struct chains_branch finality_branch;
    uint8_t bits[CHAINS_COMMITTEE_MAX / 8], signature[CHAINS_SIGNATURE_LEN];
    uint64_t signature_slot;
};
enum chains_message { CHAINS_BOOTSTRAP, CHAINS_UPDATE };

/** Reads decimal text (may be NULL) as a little-endian number. False: it is none, or too large. */
[[nodiscard]] bool chains_decimal(uint8_t *number, size_t size, const char *text);
/** Decodes the beacon API's {version, data}. *out is overwritten in any case. MK_EMALFORMED names
 * the field; MK_ENOTSUP: the fork is not known. */
[[nodiscard]] int chains_message_of_json(struct chains_update *out, const struct chains_network *n,
                                         enum chains_message kind, const json_t *message,
                                         struct mk_fault *reterr);
/** The same of SSZ, in the layout of the fork of the first header's slot, up to Fulu. */
[[nodiscard]] int chains_message_of_ssz(struct chains_update *out, const struct chains_network *n,
                                        enum chains_message kind, struct mk_bytes ssz,
                                        struct mk_fault *reterr);

/* --- the store (store.c) --- */

/** A LightClientStore. It takes 75 KB and may be copied. */
struct chains_store {
    struct chains_network network; /* with the genesis time that follows from the checkpoint */
    struct chains_header finalized, optimistic;
    struct chains_header supermajority; /* the newest that two thirds signed, or the checkpoint */
    struct chains_committee current, next;
    bool knows_next, has_best;
    struct chains_update best;
    uint64_t previous_max_signers, current_max_signers;
};

/** initialize_light_client_store. MK_EREFUSED with the rule; MK_ENOTSUP: the fork is not known, or
 * the build has no BLS. */
[[nodiscard]] int chains_store_init(struct chains_store *ret, const struct chains_network *n,
                                    const struct evm_word *checkpoint,
                                    const struct chains_update *bootstrap, struct mk_fault *reterr);
/** process_light_client_update. An error leaves the store unchanged: those above, MK_ESIGNATURE, or
 * MK_ESTALE for an update that is behind the store. */
[[nodiscard]] int chains_store_update(struct chains_store *s, const struct chains_update *u,
                                      uint64_t current_slot, struct mk_fault *reterr);
/** process_light_client_store_force_update. Test cases have it; a reader never forces. */
void chains_store_force(struct chains_store *s, uint64_t current_slot);
uint64_t chains_store_period(const struct chains_store *s, uint64_t slot);
uint64_t chains_store_time_s(const struct chains_store *s, uint64_t slot);
/** What the committee signed for an update, whose signature_slot is above 0. */
struct evm_word chains_signing_root(const struct chains_network *n, const struct chains_update *u);

#endif /* ORGANISMS_CHAINS_BEACON_H */
