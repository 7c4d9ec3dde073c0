/* eth2.h - an Ethereum validator's duties: their signing roots, the slashing guard, and the JSON of
 * the remote signing API, of interchange files (EIP-3076) and of keystores (EIP-2335). All pure. */
#ifndef ORGANISMS_SIGNER_ETH2_H
#define ORGANISMS_SIGNER_ETH2_H

#include "chains/public.h"
#include "chains/ssz.h"

#define SIGNER_ETH2_KEY_LEN 48u

typedef struct signer_b4 signer_b4_d;
extern const struct mk_type signer_b4_type;

#define SIGNER_BLOCK_TABLE(F, S) \
    F(S, mk_u64, slot)           \
    F(S, mk_u64, proposer)       \
    F(S, mk_id, parent)          \
    F(S, mk_id, state)           \
    F(S, mk_id, body)
MK_STRUCT_DECLARE(signer_block, SIGNER_BLOCK_TABLE)
#define SIGNER_VOTE_TABLE(F, S) \
    F(S, mk_u64, slot)          \
    F(S, mk_u64, index)         \
    F(S, mk_id, block)          \
    F(S, mk_u64, source)        \
    F(S, mk_id, source_root)    \
    F(S, mk_u64, target)        \
    F(S, mk_id, target_root)
MK_STRUCT_DECLARE(signer_vote, SIGNER_VOTE_TABLE)
#define SIGNER_OTHER_TABLE(F, S) \
    F(S, signer_b4, domain)      \
    F(S, mk_id, root)
MK_STRUCT_DECLARE(signer_other, SIGNER_OTHER_TABLE)
/** What can be slashed travels whole, the rest as a hash tree root. */
#define SIGNER_OBJECT_TABLE(F, S)       \
    F(S, Block, 0, signer_block, block) \
    F(S, Vote, 1, signer_vote, vote)    \
    F(S, Other, 2, signer_other, other)
MK_ENUM_DECLARE(signer_object, SIGNER_OBJECT_TABLE)
#define SIGNER_DUTY_TABLE(F, S)                \
    F(S, signer_b4, version) /* of the fork */ \
    F(S, mk_id, chain)                         \
    F(S, signer_object, duty)
MK_STRUCT_DECLARE(signer_duty, SIGNER_DUTY_TABLE)

uint32_t signer_duty_domain(const struct signer_duty *d);
#define SIGNER_DOMAIN_RULE \
    "domain: a bare root is signed only under a known domain that cannot be slashed"
/** Is its domain one of Gloas, which revision 0 refuses? */
bool signer_duty_is_gloas(const struct signer_duty *d);
/** NULL, or the rule against it. */
[[nodiscard]] const char *signer_duty_check(const struct signer_duty *d, const struct mk_id *chain);
struct mk_id signer_duty_root(const struct signer_duty *d);

/* --- SSZ -------------------------------------------------------------------------------------- */

struct mk_id signer_ssz_vote(const struct signer_vote *v);

/* --- the guard -------------------------------------------------------------------------------- */

MK_OPTION_DECLARE(signer_opt_u64, mk_u64)
#define SIGNER_MAXIMA_TABLE(F, S) \
    F(S, signer_opt_u64, slot)    \
    F(S, signer_opt_u64, source)  \
    F(S, signer_opt_u64, target)
MK_STRUCT_DECLARE(signer_maxima, SIGNER_MAXIMA_TABLE)
#define SIGNER_GUARD_TABLE(F, S)                                            \
    F(S, signer_maxima, highest)                                            \
    F(S, mk_id, block_root) /* the last of each kind may be signed again */ \
    F(S, mk_id, vote_root)
MK_STRUCT_DECLARE(signer_guard, SIGNER_GUARD_TABLE)

#define SIGNER_UNGUARDED_RULE \
    "guard: this key has signed elsewhere; run `coalition signer interchange import` first"
#define SIGNER_HELD_RULE \
    "guard: it is as old as a backup; run `coalition signer interchange import` first"

/** Records a duty and returns NULL, or returns the rule by which it could be slashed. */
const char *signer_guard_pass(struct signer_guard *g, const struct signer_duty *d);
/** Raises the guard to at least these. */
void signer_guard_raise(struct signer_guard *g, const struct signer_maxima *to);

/* --- the chain (chain.c) ---------------------------------------------------------------------- */

#define SIGNER_FORKS_MAX 64u
#define SIGNER_REVISION_GLOAS 3u /* from which the public networks have its epoch */
#define SIGNER_REVISION_NEWEST SIGNER_REVISION_GLOAS
#define SIGNER_UNDATED CHAINS_UNDATED
#define SIGNER_AHEAD_EPOCHS 2u /* how far a block or a vote may be from the present epoch */
#define SIGNER_FORK_RULE                                                                      \
    "fork: the chain has another version at that epoch; add a new fork by `coalition signer " \
    "chain`"

#define SIGNER_FORK_TABLE(F, S) \
    F(S, mk_name, name)         \
    F(S, signer_b4, version)    \
    F(S, mk_u64, epoch)
MK_STRUCT_DECLARE(signer_fork, SIGNER_FORK_TABLE)
MK_SEQ_DECLARE(signer_forks, signer_fork)
#define SIGNER_CHAIN_TABLE(F, S)                            \
    F(S, mk_u64, genesis_s)                                 \
    F(S, mk_u64, seconds_per_slot)                          \
    F(S, mk_u64, slots_per_epoch)                           \
    F(S, mk_u64, committees)  /* MAX_COMMITTEES_PER_SLOT */ \
    F(S, signer_forks, forks) /* in their order */
MK_STRUCT_DECLARE(signer_chain, SIGNER_CHAIN_TABLE)
MK_OPTION_DECLARE(signer_opt_chain, signer_chain)
#define SIGNER_MOMENT_TABLE(F, S) \
    F(S, mk_u64, slot)            \
    F(S, mk_u64, epoch)
MK_STRUCT_DECLARE(signer_moment, SIGNER_MOMENT_TABLE)

/** The forks whose objects this build can hash. */
enum signer_form {
    SIGNER_FORM_PHASE0,
    SIGNER_FORM_ALTAIR,
    SIGNER_FORM_BELLATRIX,
    SIGNER_FORM_CAPELLA,
    SIGNER_FORM_DENEB,
    SIGNER_FORM_ELECTRA,
    SIGNER_FORM_FULU,
    SIGNER_FORM_GLOAS,
    SIGNER_FORM_UNKNOWN,
};
enum signer_form signer_form_named(struct mk_str name);

/** The public network with this genesis_validators_root as a revision knows it, or NULL. */
const struct signer_chain *signer_chain_builtin(const struct mk_id *root, unsigned revision);
/** NULL, or the rule that it breaks. The functions below need a chain that breaks none. */
[[nodiscard]] const char *signer_chain_check(const struct signer_chain *c);
/** The same, and it must not contradict the public network with that root up to Fulu. */
[[nodiscard]] const char *signer_chain_check_for(const struct signer_chain *c,
                                                 const struct mk_id *root);
/** Adds a fork in its place, instead of one with its name. The list is then lent from a. */
void signer_chain_put_fork(struct signer_chain *io, struct signer_fork fork, struct mk_arena *a);
struct signer_moment signer_chain_now(const struct signer_chain *c, uint64_t now_ms);

/* From here on a NULL chain is one that nobody has described: it has no fork and bounds nothing. */

/** A fork by its name in any case, by its version, or the one in force at an epoch; else NULL. */
const struct signer_fork *signer_fork_named(const struct signer_chain *c, struct mk_str name);
const struct signer_fork *signer_fork_of(const struct signer_chain *c, struct signer_b4 version);
const struct signer_fork *signer_fork_at(const struct signer_chain *c, uint64_t epoch);
/** Can the chain have this version at that epoch? */
bool signer_version_fits(const struct signer_chain *c, struct signer_b4 version, uint64_t epoch);
/** The last slot and epoch for which something slashable is signed at that time. */
struct signer_moment signer_chain_horizon(const struct signer_chain *c, uint64_t now_ms);
bool signer_maxima_beyond(const struct signer_maxima *m, struct signer_moment horizon);
/** NULL, or the rule by which a block or a vote does not fit the chain at that time. */
const char *signer_chain_judge(const struct signer_chain *c, const struct signer_duty *d,
                               uint64_t now_ms);

/* --- freeing a guard that the far future has locked ---------------------------------------------
 */

/** A key's whole history, divided at a horizon. */
#define SIGNER_HISTORY_TABLE(F, S) \
    F(S, signer_maxima, near)      \
    F(S, signer_maxima, far)       \
    F(S, signer_moment, first) /* the least slot, and source or target, of the far; or all ones */
MK_STRUCT_DECLARE(signer_history, SIGNER_HISTORY_TABLE)
/** What stays of a lock. Before `first` nothing can conflict with what was signed for the far
 * future; from there on a duty must also pass a guard of `far`. */
#define SIGNER_FREED_TABLE(F, S)                             \
    F(S, signer_maxima, locked) /* what the guard was */     \
    F(S, signer_maxima, floor)  /* what it was lowered to */ \
    F(S, signer_maxima, far)                                 \
    F(S, signer_moment, first)
MK_STRUCT_DECLARE(signer_freed, SIGNER_FREED_TABLE)
MK_OPTION_DECLARE(signer_opt_freed, signer_freed)

#define SIGNER_SURROUND_RULE                                                                     \
    "guard: a vote from the present to the far future was signed, and would surround every new " \
    "one; votes stay locked, so exit this validator"
/** Works out how a guard is freed, given how it was before, if ever. NULL, or the rule by which
 * none of it safely can be. Where its blocks alone can, `first` keeps the votes locked. */
const char *signer_guard_free(struct signer_opt_freed *io, const struct signer_guard *g,
                              const struct signer_history *h, const struct signer_chain *c,
                              uint64_t now_ms);
/** Lowers those maxima of a guard that were freed and are still beyond the horizon. */
void signer_guard_lower(struct signer_guard *g, const struct signer_freed *f,
                        struct signer_moment horizon);

/* --- judging a duty --------------------------------------------------------------------------- */

struct signer_context {
    const struct mk_id *root;         /* the content's `chain` */
    const struct signer_chain *chain; /* may be NULL */
    uint64_t now_ms;
    const struct signer_freed *freed; /* of this key; may be NULL */
};
/** Judges a duty by its domain, the chain, the time and one key's guard. Records it there and gives
 * its signing root, or returns the rule against it and changes nothing. ret_root may be NULL. */
const char *signer_duty_judge(struct mk_id *ret_root, struct signer_guard *g,
                              const struct signer_duty *d, const struct signer_context *c);

/* --- JSON: MK_EMALFORMED names the field ------------------------------------------------------ */

/** The body of a signing request. genesis_fork (may be NULL) counts where the chain lacks phase0.
 * *ret_guess is NULL, or says why the duty may not be the one that was meant: do not sign it then.
 */
[[nodiscard]] int signer_duty_parse(struct signer_duty *ret, const char **ret_guess,
                                    struct mk_bytes json, const struct signer_context *c,
                                    const struct signer_b4 *genesis_fork, struct mk_fault *reterr);
/** A chain file (README.md), lent from a. MK_EREFUSED: it is of another chain. */
[[nodiscard]] int signer_chain_parse(struct signer_chain *ret, struct mk_bytes json,
                                     const struct mk_id *root, struct mk_arena *a,
                                     struct mk_fault *reterr);
/** The maxima of all entries of a key. MK_EREFUSED: it is of another chain, or lacks that key. */
[[nodiscard]] int signer_interchange_parse(struct signer_maxima *ret, struct mk_bytes json,
                                           const struct mk_id *chain, struct mk_bytes key,
                                           struct mk_fault *reterr);
/** The same entries, divided at a horizon. */
[[nodiscard]] int signer_history_parse(struct signer_history *ret, struct mk_bytes json,
                                       const struct mk_id *chain, struct mk_bytes key,
                                       struct signer_moment horizon, struct mk_fault *reterr);
struct signer_interchange_counts {
    size_t blocks, votes; /* records of the keys that were asked for */
    size_t unknown;       /* entries of other keys */
};
struct signer_json;
/** The same for n keys, which are joined and sorted; ret and ret_listed have room for each. The
 * file must list one of them. The stream is read to its end, and freed. */
[[nodiscard]] int signer_histories_parse(struct signer_history *ret, bool *ret_listed,
                                         struct signer_interchange_counts *ret_counts,
                                         struct signer_json *json, const struct mk_id *chain,
                                         struct mk_bytes keys, size_t n,
                                         struct signer_moment horizon, struct mk_fault *reterr);
/** Of n keys, which are joined; and of one. */
void signer_interchange_print_all(struct mk_buf *out, const struct signer_maxima *m,
                                  const struct mk_id *chain, struct mk_bytes keys, size_t n);
void signer_interchange_print(struct mk_buf *out, const struct signer_maxima *m,
                              const struct mk_id *chain, struct mk_bytes key);

/** A keystore before it is decrypted. Bytes are lent from the arena. */
struct signer_keystore {
    struct mk_bytes key; /* the public one, if it is stated */
    uint64_t rounds;     /* of PBKDF2; 0: scrypt with */
    uint64_t n, r, p;
    struct mk_bytes salt;
    uint8_t checksum[32], iv[16], encrypted[32];
};
[[nodiscard]] int signer_keystore_parse(struct signer_keystore *ret, struct mk_bytes json,
                                        struct mk_arena *a, struct mk_fault *reterr);
/** The secret, big-endian. The password must be valid UTF-8. MK_EREFUSED: it is wrong. */
[[nodiscard]] int signer_keystore_open(const struct signer_keystore *k, uint8_t ret[32],
                                       struct mk_bytes password, struct mk_fault *reterr);

#endif
