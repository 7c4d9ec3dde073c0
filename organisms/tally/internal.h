/* internal.h - what the files of tally share. */
#ifndef ORGANISMS_TALLY_INTERNAL_H
#define ORGANISMS_TALLY_INTERNAL_H

#include "atelier/atelier.h"
#include "lattice/backlog.h"
#include "lattice/driver.h"
#include "relay/relay.h"
#include "tally/contract.h"
#include "tally/signatures.h"

#define TALLY_SETTINGS_TABLE(F, S) \
    F(S, mk_text, seat)            \
    F(S, mk_text, rpc_url)         \
    F(S, lattice_opt_address, builder) /* as in atelier's content */
MK_STRUCT_DECLARE(tally_settings, TALLY_SETTINGS_TABLE)

/** An accepted slot that has no attestation yet. */
#define TALLY_OPEN_TABLE(F, S)                                                  \
    F(S, mk_u64, slot)                                                          \
    F(S, tally_take, take)                                                      \
    F(S, atelier_candidate, candidate)                                          \
    F(S, lattice_address, proposer) /* its payee */                             \
    F(S, lattice_opt_hash, digest)  /* of its refund, once that is committed */ \
    F(S, mk_u64, signers)           /* bit i: signer i has signed */            \
    F(S, tally_signatures, signatures)
MK_STRUCT_DECLARE(tally_open, TALLY_OPEN_TABLE)

struct tally {
    struct lattice_machine base;
    struct tally_content content;
    struct lattice_backlog slots;
    struct coa_table divided;  /* hashes of the latest blocks with a refund */
    evm_wei earned;            /* for metrics */
    struct coa_table releases; /* of the open slots that have legs */
};

/** MK_EREFUSED with the rule, unless this can be the candidate's block. */
[[nodiscard]] int tally_seen_check(const struct tally_seen *s, const struct atelier_candidate *c,
                                   struct mk_fault *reterr);
/** The payments for a block that has passed that check; lent from a. */
struct tally_payments tally_divide(const struct tally_seen *s, const struct atelier_candidate *c,
                                   const struct evm_address *proposer, struct mk_arena *a);

/** Is the escrow the refund address of one of its orders? */
bool tally_has_legs(const struct tally_content *c, const struct atelier_candidate *candidate);
/** The release of a candidate's legs, as yet without amounts; lent from legs and a. */
struct tally_release tally_release_of(const struct tally_content *c,
                                      const struct atelier_included *legs, struct mk_arena *a);
/** Moves the legs' amounts from the refund to the release, and pays their sum to the escrow. The
 * results are lent from a. */
void tally_divide_legs(const struct tally_content *c, struct tally_refund *io_refund,
                       struct tally_release *io, struct mk_arena *a);

/** Looks for one candidate's block on this member's node. */
struct tally_watcher {
    /** 0 and `seen`, without its builder. MK_ESTALE: `missing` more blocks are needed.
     * MK_ECONFLICT: the chain has another block in its place. Otherwise the node has failed. */
    void (*done)(struct tally_watcher *w, int status, const struct mk_fault *fault);
    struct mk_env *loop;
    const struct tally_content *content;
    const char *url;
    struct tally_seen seen;
    uint64_t missing;
    struct atelier_candidate candidate;
    /* private */
    struct atelier_block block;
    size_t ahead; /* transactions before the candidate's */
    struct evm_rpc rpc;
    struct mk_arena arena;
};
/** Both values are copied. Results are lent until the next start or the stop. */
void tally_watcher_start(struct tally_watcher *w, const struct atelier_candidate *c,
                         const struct atelier_block *b);
void tally_watcher_stop(struct tally_watcher *w);

int tally_machine_new(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
int tally_driver_new(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct mk_metric tally_metrics[];
extern const struct coa_command tally_commands[];

#endif /* ORGANISMS_TALLY_INTERNAL_H */
