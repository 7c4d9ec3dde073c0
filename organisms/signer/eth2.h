/* eth2.h - an Ethereum validator's duties: their signing roots, the slashing guard, and the JSON of
 * the remote signing API, of interchange files (EIP-3076) and of keystores (EIP-2335). All pure. */
#ifndef ORGANISMS_SIGNER_ETH2_H
#define ORGANISMS_SIGNER_ETH2_H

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
/** NULL, or the rule against it. */
const char *signer_duty_check(const struct signer_duty *d, const struct mk_id *chain);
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

#define SIGNER_HELD_RULE \
    "guard: it is as old as a backup; run `coalition signer interchange import` first"

/** Records a duty and returns NULL, or returns the rule by which it could be slashed. */
const char *signer_guard_pass(struct signer_guard *g, const struct signer_duty *d);
/** Raises the guard to at least these. */
void signer_guard_raise(struct signer_guard *g, const struct signer_maxima *to);

/* --- JSON: MK_EMALFORMED names the field ------------------------------------------------------ */

/** The body of a signing request. genesis_fork is the version for validator registrations. */
int signer_duty_parse(struct signer_duty *ret, struct mk_bytes json, struct signer_b4 genesis_fork,
                      struct mk_fault *reterr);
/** The maxima of all entries of a key. MK_EREFUSED: it is of another chain, or lacks that key. */
int signer_interchange_parse(struct signer_maxima *ret, struct mk_bytes json,
                             const struct mk_id *chain, struct mk_bytes key,
                             struct mk_fault *reterr);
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
int signer_keystore_parse(struct signer_keystore *ret, struct mk_bytes json, struct mk_arena *a,
                          struct mk_fault *reterr);
/** The secret, big-endian. The password must be valid UTF-8. MK_EREFUSED: it is wrong. */
int signer_keystore_open(const struct signer_keystore *k, uint8_t ret[32], struct mk_bytes password,
                         struct mk_fault *reterr);

#endif
