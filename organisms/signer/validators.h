/* validators.h - a validator's signer holds a table of further keys: what is ordered, said and
 * asked about it (spec/signer.md, "The table of validators"). All of it came with revision 1.
 *
 * The keys are independent of each other and of the file's. They are kept and dealt in pages, which
 * count from 1; page 0 stands for the file's own key. */
#ifndef ORGANISMS_SIGNER_VALIDATORS_H
#define ORGANISMS_SIGNER_VALIDATORS_H

#include "signer/ethereum/eth2.h"
#include "signer/signer.h"

#define SIGNER_VALIDATORS_MAX 32768u /* keys of a table */
#define SIGNER_PAGE_KEYS 32u         /* so that checking one deal holds a member up only briefly */
#define SIGNER_COMMIT_DUTIES 384u    /* of one command; all their refusals fit into its answer */
#define SIGNER_CALL_DUTIES 64u       /* of one call to a member */
#define SIGNER_ORDER_GUARDS 1024u

/* --- duties ----------------------------------------------------------------------------------- */

/** The order in which duties are served. */
enum signer_priority {
    SIGNER_PRIORITY_BLOCK, /* and randao */
    SIGNER_PRIORITY_VOTE,
    SIGNER_PRIORITY_SLOT,  /* whatever else is due within its slot */
    SIGNER_PRIORITY_EPOCH, /* selection proofs and registrations, which come for all keys at once */
    SIGNER_PRIORITIES
};
enum signer_priority signer_priority_of(const struct signer_duty *d);

#define SIGNER_KEY_DUTY_TABLE(F, S) \
    F(S, mk_b48, key)               \
    F(S, signer_duty, duty)
MK_STRUCT_DECLARE(signer_key_duty, SIGNER_KEY_DUTY_TABLE)
MK_SEQ_DECLARE(signer_key_duties, signer_key_duty)
#define SIGNER_DUTIES_TABLE(F, S) F(S, signer_key_duties, list)
MK_STRUCT_DECLARE(signer_duties, SIGNER_DUTIES_TABLE)

/** What became of a duty: the rule against it, or none. A member then adds its partial. */
#define SIGNER_RULING_TABLE(F, S) \
    F(S, mk_text, rule)           \
    F(S, signer_value, partial)
MK_STRUCT_DECLARE(signer_ruling, SIGNER_RULING_TABLE)
MK_SEQ_DECLARE(signer_rulings, signer_ruling)

/* --- pages ------------------------------------------------------------------------------------ */

MK_SEQ_DECLARE(signer_deals, threshold_deal) /* one for each key of a page */
#define SIGNER_PAGE_DEAL_TABLE(F, S) \
    F(S, mk_u32, attempt)            \
    F(S, mk_u16, page)               \
    F(S, signer_deals, deals)
MK_STRUCT_DECLARE(signer_page_deal, SIGNER_PAGE_DEAL_TABLE)
#define SIGNER_PAGE_KEEP_TABLE(F, S)                      \
    F(S, mk_u32, attempt)                                 \
    F(S, mk_u16, page)                                    \
    F(S, mk_id, digest)          /* of the commitments */ \
    F(S, threshold_blob, sealed) /* its shares */
MK_STRUCT_DECLARE(signer_page_keep, SIGNER_PAGE_KEEP_TABLE)
#define SIGNER_PAGE_OPEN_TABLE(F, S) \
    F(S, mk_u32, attempt)            \
    F(S, mk_u16, holder)             \
    F(S, mk_ids, secrets) /* for each key of the page, then for the file's */
MK_STRUCT_DECLARE(signer_page_open, SIGNER_PAGE_OPEN_TABLE)

enum signer_page_role { SIGNER_PAGE_CURRENT, SIGNER_PAGE_DRAFT, SIGNER_PAGE_DEALT };
/** A page in the machine. A row of SIGNER_PAGE_DEALT has a dealer's number, and its deals alone. */
#define SIGNER_PAGE_ROW_TABLE(F, S)                                                     \
    F(S, mk_u16, role)                                                                  \
    F(S, mk_u16, number)                                                                \
    F(S, mk_u8, count)                                                                  \
    F(S, mk_blob, commitments)                                                          \
    F(S, mk_blob, kept) /* each holder's sealed shares; empty while it is carried in */ \
    F(S, signer_deals, deals)
MK_STRUCT_DECLARE(signer_page_row, SIGNER_PAGE_ROW_TABLE)

#define SIGNER_PAGING_TABLE(F, S)                              \
    F(S, mk_u16, pages)                                        \
    F(S, mk_u32, wanted) /* keys that are still to be added */ \
    F(S, mk_bool, imported)                                    \
    F(S, mk_u16, page) /* the one that is being dealt, or 0 */ \
    F(S, mk_u8, count) /* its keys */                          \
    F(S, mk_u16, dealt)                                        \
    F(S, mk_bool, drafted)                                     \
    F(S, mk_u16, kept)
MK_STRUCT_DECLARE(signer_paging, SIGNER_PAGING_TABLE)

/* --- orders ----------------------------------------------------------------------------------- */

#define SIGNER_GROW_TABLE(F, S) \
    F(S, mk_u32, keys)          \
    F(S, mk_bool, imported)
MK_STRUCT_DECLARE(signer_grow, SIGNER_GROW_TABLE)
#define SIGNER_KEY_MAXIMA_TABLE(F, S) \
    F(S, mk_b48, key)                 \
    F(S, signer_maxima, highest)
MK_STRUCT_DECLARE(signer_key_maxima, SIGNER_KEY_MAXIMA_TABLE)
MK_SEQ_DECLARE(signer_maxima_list, signer_key_maxima)
#define SIGNER_GUARDS_TABLE(F, S) F(S, signer_maxima_list, list)
MK_STRUCT_DECLARE(signer_guards, SIGNER_GUARDS_TABLE)
#define SIGNER_KEY_HISTORY_TABLE(F, S) \
    F(S, mk_b48, key)                  \
    F(S, signer_history, history)
MK_STRUCT_DECLARE(signer_key_history, SIGNER_KEY_HISTORY_TABLE)

#define SIGNER_LEFT_GUARD_TABLE(F, S) \
    F(S, mk_bool, guarded)            \
    F(S, signer_maxima, highest)
MK_STRUCT_DECLARE(signer_left_guard, SIGNER_LEFT_GUARD_TABLE)
MK_SEQ_DECLARE(signer_left_guards, signer_left_guard)
/** A page of a retired signer, as its members give it and as its successor takes it. */
#define SIGNER_LEFT_PAGE_TABLE(F, S) \
    F(S, mk_u16, pages)              \
    F(S, mk_u16, number)             \
    F(S, mk_blob, commitments)       \
    F(S, signer_left_guards, guards)
MK_STRUCT_DECLARE(signer_left_page, SIGNER_LEFT_PAGE_TABLE)

/* --- calls to a member (mosaik/call.h) -------------------------------------------------------- */

#define SIGNER_SIGN_TABLE(F, S) \
    F(S, mk_u64, epoch)         \
    F(S, mk_u8, floor)          \
    F(S, signer_key_duties, duties)
MK_STRUCT_DECLARE(signer_sign, SIGNER_SIGN_TABLE)
#define SIGNER_LEAVE_TABLE(F, S) F(S, mk_u16, page)
MK_STRUCT_DECLARE(signer_leave, SIGNER_LEAVE_TABLE)
#define SIGNER_ASKING_TABLE(F, S)    \
    F(S, Sign, 0, signer_sign, sign) \
    F(S, Left, 1, signer_leave, left)
MK_ENUM_DECLARE(signer_asking, SIGNER_ASKING_TABLE)
#define SIGNER_REPLY_TABLE(F, S)                 \
    F(S, Later, 0, mk_text, later) /* and why */ \
    F(S, Rulings, 1, signer_rulings, rulings)    \
    F(S, Left, 2, signer_left_page, left)
MK_ENUM_DECLARE(signer_reply, SIGNER_REPLY_TABLE)

/* --- arithmetic (page_keys.c) ----------------------------------------------------------------- */

/** The bytes of one holder's sealed shares of so many keys. */
#define SIGNER_SEALED_LEN(count) ((size_t)(count) * THRESHOLD_SCALAR_LEN + MK_SEAL_MORE)

/** The point of G2 that a key multiplies to sign that root. From any thread. */
struct mk_point signer_root_point(const struct mk_id *root);
/** The commitments of key i among `count`, and the key itself, which is the first of them. */
struct mk_bytes signer_page_commitments(struct mk_bytes all, size_t count, size_t i);
struct mk_b48 signer_page_key(struct mk_bytes all, size_t count, size_t i);
/** Holder i's public share by one key's commitments. MK_EMALFORMED. */
int signer_page_public_share(struct mk_point *ret, struct mk_bytes commitments, unsigned holder);
/** The ceremony of one key of a page, within an attempt's. */
struct threshold_ceremony signer_page_ceremony(const struct threshold_ceremony *attempt,
                                               unsigned page, size_t i);
/** Deals a page: the constants, or new secrets where that is NULL. Fails as threshold_deal_make().
 */
int signer_page_deal(struct signer_deals *ret, const struct threshold_ceremony *attempt,
                     const struct signer_paging *p, unsigned dealer, const uint8_t seed[32],
                     const struct mk_scalar *constants, struct mk_arena *a);
/** Folds a page into the digest of a table, which begins as zero. */
void signer_page_digest(struct mk_id *io, struct mk_bytes commitments);

#endif
