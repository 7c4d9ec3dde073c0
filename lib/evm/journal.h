/* journal.h - the transactions that an account has signed on one chain.
 *
 * Processes share the file optimistically: each loads it, and can save only if nobody else has
 * saved since. So no lock is held while a node is being asked. */
#ifndef EVM_JOURNAL_H
#define EVM_JOURNAL_H

#include "evm/evm.h"

#include <mosaik/world.h>

#define EVM_ATTEMPTS_MAX 64u

MK_SEQ_DECLARE(evm_attempts, mk_blob)

/* One nonce, and the operation that it is reserved for. */
#define EVM_ENTRY_TABLE(F, S)                                               \
    F(S, mk_u64, nonce)                                                     \
    F(S, mk_id, operation)                                                  \
    F(S, evm_attempts, attempts) /* signed transactions, the newest last */ \
    F(S, mk_u128, max_fee)       /* of the request; 0: none */              \
    F(S, mk_u64, signed_ms)      /* of the newest attempt */                \
    F(S, mk_u64, expires_ms)                                                \
    F(S, mk_u64, first_block) /* the head before the first attempt */       \
    F(S, mk_u64, used_block)  /* a block after which the nonce was used */  \
    F(S, mk_id, used_hash)    /* of that block */                           \
    F(S, mk_bool, final)                                                    \
    F(S, mk_bool, acknowledged)
MK_STRUCT_DECLARE(evm_entry, EVM_ENTRY_TABLE)

struct evm_journal {
    struct mk_env *env;
    const char *path;      /* NULL: it is kept in memory */
    const char *lock_path; /* the account file */
    struct mk_id genesis;  /* of the chain; zero: unknown */
    struct evm_entry *v;   /* valid until the next load */
    size_t n;
    struct mk_buf stored;
    struct mk_arena arena;
};

/** False for an account file in a read-only folder, or one that is a pipe. */
bool evm_journal_fits_beside(const char *account_file, const char *folder);
/** Discards unsaved changes. MK_ECORRUPT, or as mk_files_read(). */
[[nodiscard]] int evm_journal_load(struct evm_journal *j, struct mk_fault *reterr);
/** Makes any changes durable. MK_EINUSE: another process came first, so load and decide again. */
[[nodiscard]] int evm_journal_save(struct evm_journal *j, struct mk_fault *reterr);
void evm_journal_done(struct evm_journal *j);

/** NULL if there is none. */
struct evm_entry *evm_journal_at(const struct evm_journal *j, uint64_t nonce);
/** At most once after each load. */
struct evm_entry *evm_journal_add(struct evm_journal *j, const struct evm_entry *entry);
/** These two move the other entries. */
void evm_journal_remove(struct evm_journal *j, struct evm_entry *entry);
void evm_journal_prune(struct evm_journal *j, uint64_t now_ms);
/** Signs another attempt; the entry must have fewer than EVM_ATTEMPTS_MAX. */
void evm_journal_sign(struct evm_journal *j, struct evm_entry *entry, const struct evm_tx *tx,
                      const struct evm_account *by);
/** The i-th attempt, lent from the journal. */
struct evm_tx evm_entry_tx(const struct evm_entry *entry, size_t i);

#endif /* EVM_JOURNAL_H */
