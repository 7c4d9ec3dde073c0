/* wire.h - the commands and queries of a signer's machine, and what its members send each other. */
#ifndef ORGANISMS_SIGNER_WIRE_H
#define ORGANISMS_SIGNER_WIRE_H

#include "randomness/drand.h"
#include "signer/validators.h"

#define SIGNER_TAG_KEY "signer.key.v1"
#define SIGNER_TAG_CARD "signer.card.v1"
#define SIGNER_TAG_REQUEST "signer.request.v1"
#define SIGNER_TAG_PARTIAL "signer.partial.v1"
#define SIGNER_TAG_WORD "signer.word.v1"
#define SIGNER_TAG_ORDER "signer.order.v1"
#define SIGNER_TAG_ROOT "signer.root.v1"

#define SIGNER_WORDS_MAX 128u       /* of one command */
#define SIGNER_DATA_MAX (32u << 10) /* bytes of a word's nonces or presigning step */
#define SIGNER_HEARTBEAT_MS 10000u  /* machine time lags by at most so much */
#define SIGNER_VOUCH_MS 3600000u    /* a voucher lasts so long, and is renewed at half of that */
#define SIGNER_REST_MS 120000u      /* or so much, in a validator's committee that awaits nothing */
#define SIGNER_PATH_MAX 6u          /* hashes from a record to the root that is signed */
#define SIGNER_LEAVES_MAX (1u << SIGNER_PATH_MAX)
#define SIGNER_STEP_COMPLAINT 255u /* in Presign: a box did not open */

/* --- requests --------------------------------------------------------------------------------- */

/** A record's place among those that were signed together. Without siblings it was signed alone. */
MK_SEQ_DECLARE(signer_siblings, mk_id)
#define SIGNER_PATH_TABLE(F, S) \
    F(S, mk_u8, index)          \
    F(S, signer_siblings, siblings) /* from the leaf upwards */
MK_STRUCT_DECLARE(signer_path, SIGNER_PATH_TABLE)
MK_SEQ_DECLARE(signer_paths, signer_path)

MK_SEQ_DECLARE(signer_tickets, mk_ticket_data)
MK_OPTION_DECLARE(signer_opt_kex, mk_b32)
#define SIGNER_REQUEST_TABLE(F, S)                                  \
    F(S, mk_peer, requester)                                        \
    F(S, signer_tickets, tickets)                                   \
    F(S, mk_blob, body)                                             \
    F(S, signer_opt_kex, reply) /* none: the signature is public */ \
    F(S, mk_u8, floor)                                              \
    F(S, mk_u64, deadline_ms)                                       \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(signer_request, SIGNER_REQUEST_TABLE)
#define SIGNER_LEAF_REQUEST_TABLE(F, S) \
    F(S, signer_request, request)       \
    F(S, signer_path, path)
MK_STRUCT_DECLARE(signer_leaf_request, SIGNER_LEAF_REQUEST_TABLE)

#define SIGNER_PARTIAL_TABLE(F, S)               \
    F(S, mk_id, request) /* the job's binding */ \
    F(S, mk_u16, number)                         \
    F(S, mk_u64, epoch)                          \
    F(S, signer_value, share)                    \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(signer_partial, SIGNER_PARTIAL_TABLE)
MK_SEQ_DECLARE(signer_partials, signer_partial)
/** What a member sends the others from revision 1; before, the partial alone. */
#define SIGNER_LEAF_PARTIAL_TABLE(F, S) \
    F(S, signer_partial, partial)       \
    F(S, signer_path, path)             \
    F(S, signer_value, commitment) /* FROST's R, as a hint for whoever combines */
MK_STRUCT_DECLARE(signer_leaf_partial, SIGNER_LEAF_PARTIAL_TABLE)

#define SIGNER_ENVELOPE_TABLE(F, S)                                                \
    F(S, mk_id, request)                                                           \
    F(S, mk_b32, ephemeral) /* zero for a public signature, which is not sealed */ \
    F(S, threshold_blob, sealed)
MK_STRUCT_DECLARE(signer_envelope, SIGNER_ENVELOPE_TABLE)

/* --- words: the signed messages of members ---------------------------------------------------- */

MK_BLOB_DECLARE(signer_data)
MK_SEQ_DECLARE(signer_numbers, mk_u16)

#define SIGNER_BOOT_TABLE(F, S)                                           \
    F(S, mk_b16, process) /* a new one voids all that the peer offered */ \
    F(S, mk_b32, kex)
MK_STRUCT_DECLARE(signer_boot, SIGNER_BOOT_TABLE)
#define SIGNER_JOIN_TABLE(F, S) \
    F(S, mk_u32, attempt)       \
    F(S, mk_b32, kex)
MK_STRUCT_DECLARE(signer_join, SIGNER_JOIN_TABLE)
#define SIGNER_DEAL_TABLE(F, S) \
    F(S, mk_u32, attempt)       \
    F(S, threshold_deal, deal)
MK_STRUCT_DECLARE(signer_deal, SIGNER_DEAL_TABLE)
#define SIGNER_GOOD_TABLE(F, S) \
    F(S, mk_u32, attempt)       \
    F(S, mk_signature, signature) /* of the KeyRecord */
MK_STRUCT_DECLARE(signer_good, SIGNER_GOOD_TABLE)
#define SIGNER_COMPLAIN_TABLE(F, S) \
    F(S, mk_u32, attempt)           \
    F(S, mk_u16, dealer)
MK_STRUCT_DECLARE(signer_complain, SIGNER_COMPLAIN_TABLE)
#define SIGNER_OPEN_TABLE(F, S) \
    F(S, mk_u32, attempt)       \
    F(S, mk_u16, holder)        \
    F(S, mk_id, secret)
MK_STRUCT_DECLARE(signer_open, SIGNER_OPEN_TABLE)
#define SIGNER_JUDGE_TABLE(F, S) \
    F(S, mk_id, provider)        \
    F(S, mk_u8, level)           \
    F(S, mk_u64, until_ms)
MK_STRUCT_DECLARE(signer_judge, SIGNER_JUDGE_TABLE)
#define SIGNER_ATTEST_TABLE(F, S) \
    F(S, mk_u8, level)            \
    F(S, mk_u64, until_ms)        \
    F(S, signer_shown, shown)
MK_STRUCT_DECLARE(signer_attest, SIGNER_ATTEST_TABLE)
#define SIGNER_NONCES_TABLE(F, S) \
    F(S, mk_u64, first)           \
    F(S, signer_data, pairs)
MK_STRUCT_DECLARE(signer_nonces, SIGNER_NONCES_TABLE)
#define SIGNER_PRESIGN_TABLE(F, S) \
    F(S, mk_u64, batch)            \
    F(S, mk_u8, step)              \
    F(S, signer_data, data)
MK_STRUCT_DECLARE(signer_presign, SIGNER_PRESIGN_TABLE)
#define SIGNER_REVEAL_TABLE(F, S) \
    F(S, mk_u64, batch)           \
    F(S, mk_b32, seed)
MK_STRUCT_DECLARE(signer_reveal, SIGNER_REVEAL_TABLE)
#define SIGNER_COMBINED_TABLE(F, S) \
    F(S, mk_id, request)            \
    F(S, signer_value, signature)   \
    F(S, signer_partials, partials)
MK_STRUCT_DECLARE(signer_combined, SIGNER_COMBINED_TABLE)
#define SIGNER_LEAF_COMBINED_TABLE(F, S) \
    F(S, signer_combined, combined)      \
    F(S, signer_paths, paths) /* of its partials; none: each was signed alone */
MK_STRUCT_DECLARE(signer_leaf_combined, SIGNER_LEAF_COMBINED_TABLE)
MK_SEQ_DECLARE(signer_combined_list, signer_leaf_combined)
#define SIGNER_SIGNED_MANY_TABLE(F, S) F(S, signer_combined_list, list)
MK_STRUCT_DECLARE(signer_signed_many, SIGNER_SIGNED_MANY_TABLE)
#define SIGNER_PROVE_TABLE(F, S) \
    F(S, mk_id, request)         \
    F(S, threshold_blob, proof)
MK_STRUCT_DECLARE(signer_prove, SIGNER_PROVE_TABLE)
#define SIGNER_ABSENT_TABLE(F, S)                   \
    F(S, mk_id, request) /* or a batch's context */ \
    F(S, signer_numbers, holders)
MK_STRUCT_DECLARE(signer_absent, SIGNER_ABSENT_TABLE)
#define SIGNER_DECLINE_TABLE(F, S) \
    F(S, mk_id, request)           \
    F(S, mk_name, rule)
MK_STRUCT_DECLARE(signer_decline, SIGNER_DECLINE_TABLE)
#define SIGNER_ROUND_TABLE(F, S) F(S, mk_u64, round)
MK_STRUCT_DECLARE(signer_round, SIGNER_ROUND_TABLE)

#define SIGNER_WORD_TABLE(F, S)                                                           \
    F(S, Boot, 0, signer_boot, boot)                                                      \
    F(S, Join, 1, signer_join, join)                                                      \
    F(S, Deal, 2, signer_deal, deal)                                                      \
    F(S, Good, 3, signer_good, good)                                                      \
    F(S, Complain, 4, signer_complain, complain)                                          \
    F(S, Open, 5, signer_open, open)                                                      \
    F(S, Judge, 6, signer_judge, judge)                                                   \
    F(S, Nonces, 7, signer_nonces, nonces)                                                \
    F(S, Presign, 8, signer_presign, presign)                                             \
    F(S, Reveal, 9, signer_reveal, reveal)                                                \
    F(S, Signed, 10, signer_combined, combined)                                           \
    F(S, Prove, 11, signer_prove, prove)                                                  \
    F(S, Absent, 12, signer_absent, absent)                                               \
    F(S, Decline, 13, signer_decline, decline)                                            \
    F(S, Reopen, 14, signer_round, reopen)  /* a round that the beacon missed */          \
    F(S, Attest, 15, signer_attest, attest) /* from revision 1: a Judge with its quote */ \
    F(S, PageDeal, 16, signer_page_deal, page_deal)                                       \
    F(S, PageKeep, 17, signer_page_keep, page_keep)                                       \
    F(S, PageOpen, 18, signer_page_open, page_open)                                       \
    F(S, SignedMany, 19, signer_signed_many, many)
MK_ENUM_DECLARE(signer_word, SIGNER_WORD_TABLE)
#define SIGNER_SIGNED_WORD_TABLE(F, S)   \
    F(S, mk_peer, peer)                  \
    F(S, mk_u64, number) /* ascending */ \
    F(S, signer_word, word)              \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(signer_signed_word, SIGNER_SIGNED_WORD_TABLE)
MK_SEQ_DECLARE(signer_word_list, signer_signed_word)
#define SIGNER_WORDS_TABLE(F, S) F(S, signer_word_list, list)
MK_STRUCT_DECLARE(signer_words, SIGNER_WORDS_TABLE)

/* --- commands --------------------------------------------------------------------------------- */

#define SIGNER_ORDER_TABLE(F, S)                                                      \
    F(S, Elect, 0, signer_round, elect)                                               \
    F(S, Import, 1, threshold_deal, import)                                           \
    F(S, Guard, 2, signer_maxima, guard)                                              \
    F(S, Reshare, 3, mk_unit, reshare)  /* without shares: prepare for an Import */   \
    F(S, Chain, 4, signer_chain, chain) /* from revision 1, as is all that follows */ \
    F(S, Free, 5, signer_history, free)                                               \
    F(S, Grow, 6, signer_grow, grow)                                                  \
    F(S, ImportPage, 7, signer_page_deal, import_page)                                \
    F(S, CarryPage, 8, signer_left_page, carry_page)                                  \
    F(S, Guards, 9, signer_guards, guards)                                            \
    F(S, FreeKey, 10, signer_key_history, free_key)
MK_ENUM_DECLARE(signer_order, SIGNER_ORDER_TABLE)
#define SIGNER_SIGNED_ORDER_TABLE(F, S)  \
    F(S, mk_u64, number) /* ascending */ \
    F(S, signer_order, order)            \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(signer_signed_order, SIGNER_SIGNED_ORDER_TABLE)
#define SIGNER_ADOPT_TABLE(F, S) \
    F(S, mk_id, deployment)      \
    F(S, signer_record, record)
MK_STRUCT_DECLARE(signer_adopt, SIGNER_ADOPT_TABLE)

#define SIGNER_COMMAND_TABLE(F, S)                                                          \
    F(S, Card, 0, signer_card, card)                                                        \
    F(S, Request, 1, signer_request, request) /* answers a bool: is it still open? */       \
    F(S, Word, 2, signer_signed_word, word)                                                 \
    F(S, Order, 3, signer_signed_order, order)                                              \
    F(S, Adopt, 4, signer_adopt, adopt)                                                     \
    F(S, Words, 5, signer_words, words)    /* the answer is the first refusal, or empty */  \
    F(S, Duties, 6, signer_duties, duties) /* from revision 1; answers a ruling for each */ \
    F(S, LeafRequest, 7, signer_leaf_request, leaf) /* a Request that was signed with others */
MK_ENUM_DECLARE(signer_command, SIGNER_COMMAND_TABLE)

/* --- queries ---------------------------------------------------------------------------------- */

#define SIGNER_DELIVER_TABLE(F, S) F(S, mk_id, request)
MK_STRUCT_DECLARE(signer_deliver, SIGNER_DELIVER_TABLE)
#define SIGNER_QUERY_TABLE(F, S)                                                          \
    F(S, Deliver, 0, signer_deliver, deliver) /* answers a SealedSignature */             \
    F(S, Round, 1, signer_round, round)       /* a beacon's signature, or nothing */      \
    F(S, View, 2, mk_unit, view)                                                          \
    F(S, Chain, 3, mk_unit, chain)   /* answers a SignerChainView */                      \
    F(S, Quotes, 4, mk_unit, quotes) /* answers a u64: the items of that stream so far */ \
    F(S, Table, 5, mk_unit, table)   /* answers a SignerTableView */
MK_ENUM_DECLARE(signer_query, SIGNER_QUERY_TABLE)

/** The present ceremony, or the last. */
#define SIGNER_ATTEMPT_TABLE(F, S)                         \
    F(S, mk_u32, number)                                   \
    F(S, mk_u8, kind)                                      \
    F(S, mk_bool, running)                                 \
    F(S, mk_u64, deadline_ms) /* of the present step */    \
    F(S, mk_u16, joined)      /* sets of holders */        \
    F(S, mk_u16, dealt)       /* of dealers */             \
    F(S, mk_u16, good)                                     \
    F(S, mk_u8, complainer) /* 0: nobody has complained */ \
    F(S, mk_u8, accused)                                   \
    F(S, mk_u64, complaint_number)                         \
    F(S, mk_signature, complaint_signature)                \
    F(S, mk_bool, excused) /* the accused has booted since */
MK_STRUCT_DECLARE(signer_attempt, SIGNER_ATTEMPT_TABLE)
/** A holder in it. Dealers verify its Join themselves before they seal a share to it. */
#define SIGNER_SEAT_TABLE(F, S)        \
    F(S, mk_peer, peer)                \
    F(S, mk_b32, kex)                  \
    F(S, mk_u64, join_number)          \
    F(S, mk_signature, join_signature) \
    F(S, mk_signature, good_signature)
MK_STRUCT_DECLARE(signer_seat, SIGNER_SEAT_TABLE)
MK_SEQ_DECLARE(signer_seats, signer_seat)
MK_OPTION_DECLARE(signer_opt_record, signer_record)
#define SIGNER_VIEW_TABLE(F, S)                                                 \
    F(S, mk_u64, time_ms)                                                       \
    F(S, mk_u64, orders)     /* the number of the last */                       \
    F(S, mk_u64, created_ms) /* of the first shares here */                     \
    F(S, signer_opt_record, record)                                             \
    F(S, mk_bool, ordered) /* a ceremony that the operator wants is not done */ \
    F(S, signer_attempt, attempt)                                               \
    F(S, signer_seats, seats)                                                   \
    F(S, mk_u64, events) /* items of the two streams so far */                  \
    F(S, mk_u64, outcomes)
MK_STRUCT_DECLARE(signer_view, SIGNER_VIEW_TABLE)
#define SIGNER_CHAIN_VIEW_TABLE(F, S) \
    F(S, mk_u16, revision)            \
    F(S, signer_opt_chain, chain)     \
    F(S, signer_maxima, highest)      \
    F(S, signer_opt_freed, freed)
MK_STRUCT_DECLARE(signer_chain_view, SIGNER_CHAIN_VIEW_TABLE)
MK_OPTION_DECLARE(signer_opt_page_row, signer_page_row)
#define SIGNER_TABLE_VIEW_TABLE(F, S)                                               \
    F(S, signer_view, view)                                                         \
    F(S, signer_paging, paging)                                                     \
    F(S, mk_u32, keys)                                                              \
    F(S, mk_id, digest)               /* of the pages, while they are carried in */ \
    F(S, signer_opt_page_row, origin) /* the page whose shares are being renewed */
MK_STRUCT_DECLARE(signer_table_view, SIGNER_TABLE_VIEW_TABLE)
/** What a retired member shows in its status, since its machine answers no more. */
#define SIGNER_LEGACY_TABLE(F, S) \
    F(S, signer_adopt, shares)    \
    F(S, signer_maxima, highest)
MK_STRUCT_DECLARE(signer_legacy, SIGNER_LEGACY_TABLE)

/* --- making and checking them (records.c) ----------------------------------------------------- */

/** Appends a record's encoding without its last field, the signature. */
void signer_unsigned(struct mk_buf *out, const struct mk_type *type, const void *record);
/** Appends u64le number || pc(value): what is signed of a word or an order. */
void signer_numbered(struct mk_buf *out, uint64_t number, const struct mk_type *type,
                     const void *value);
/** Signs that with a key that is at hand. */
struct mk_signature signer_sign_numbered(const struct mk_key *key, const char *tag,
                                         const struct mk_id *deployment, uint64_t number,
                                         const struct mk_type *type, const void *value);
[[nodiscard]] bool signer_word_valid(const struct signer_signed_word *w,
                                     const struct mk_id *deployment);
[[nodiscard]] bool signer_request_valid(const struct signer_request *r, struct signer_path path,
                                        const struct mk_id *deployment);
[[nodiscard]] bool signer_partial_valid(const struct signer_partial *p, struct signer_path path,
                                        const struct signer_record *r,
                                        const struct mk_id *deployment);
struct mk_id signer_request_id(const struct signer_request *r, const struct mk_id *deployment);
void signer_card_report_data(uint8_t ret[64], const struct signer_card *card);

/** Appends pc(SealedSignature); the same bytes on every member. */
void signer_envelope_seal(struct mk_buf *out, const struct mk_id *request,
                          const struct signer_opt_kex *reply, struct mk_bytes signature);
/** Appends the signature in it. MK_EMALFORMED, MK_ESIGNATURE. */
[[nodiscard]] int signer_envelope_open(struct mk_buf *out, struct mk_bytes envelope,
                                       const struct mk_b32 *reply, const uint8_t secret[32]);

/** The number of shares that make a key. */
unsigned signer_quorum(uint8_t scheme, unsigned threshold);
/** Holder i's public share, of a valid record. */
struct mk_point signer_public_share(const struct mk_suite *s, const struct signer_record *r,
                                    unsigned i);
bool signer_same_peers(struct mk_peers a, struct mk_peers b);
/** The ceremony of a view. False unless exactly these holders have signed a Join for it, and a
 * complaint is its complainer's: an Open discloses that holder's part. */
bool signer_view_ceremony(struct threshold_ceremony *ret, const struct signer_view *v,
                          const struct signer_key *k, struct mk_peers holders);

/* --- batch signing (merkle.c) ----------------------------------------------------------------- */

/** Records whose last field is their signature. */
struct signer_kind {
    const struct mk_type *type;
    const char *tag;
    const struct mk_id *deployment;
};
/** Gives an array of up to SIGNER_LEAVES_MAX records one signature, and each its path, lent from a.
 * A single record gets the ordinary signature, which revision 0 knows too. */
void signer_sign_batch(const struct signer_kind *kind, struct signer_path *ret,
                       const struct mk_network *author, void *records, size_t n,
                       struct mk_arena *a);
bool signer_signed_by(const struct signer_kind *kind, const struct mk_peer *author,
                      const void *record, struct signer_path path);

/* --- the content (key.c) ---------------------------------------------------------------------- */

[[nodiscard]] int signer_content_check(const void *content, struct mk_fault *reterr);
/** A key that moves keeps its scheme and what it signs. */
bool signer_may_carry(const struct signer_key *from, const struct signer_key *to);
/** Reads a signer's organism file. End *ret_file with coa_organism_file_done() in any case. */
[[nodiscard]] int signer_file_read(struct coa_organism_file *ret_file, struct signer_key *ret,
                                   const char *path, struct mk_bytes text, struct mk_fault *reterr);
/** The reference that binds exactly this deployment, whatever its operator has published. */
struct mk_reference signer_reference(const struct signer_key *k, const struct coa_notes *notes,
                                     const struct mk_acl_composition *acl, struct mk_arena *a);

/** A beacon as a drand chain, lent from k; and its bodies, which are u64be rounds. */
struct randomness_chain signer_beacon_chain(const struct signer_key *k);
uint64_t signer_beacon_round(struct mk_bytes body);
struct mk_bytes signer_beacon_body(uint8_t ret[8], uint64_t round);

#endif
