/* wire.h - the protocols "proposals" and "signatures", and a proposal's file (spec/proposals.md).
 *
 * Opening a conversation is the request. "proposals" answers it with one message; "signatures" has
 * no answer. */
#ifndef NODE_PROPOSALS_WIRE_H
#define NODE_PROPOSALS_WIRE_H

#include <internal/proposals.h>

#define MK_PROPOSALS_PROTOCOL "proposals"
#define MK_PROPOSAL_CHUNK_MAX (512u << 10)
/* Of one attempt: the content and the update, and each again if an upload was interrupted. */
#define MK_PROPOSAL_OFFERS_MAX (4 * (MK_PROPOSAL_CONTENT_MAX / MK_PROPOSAL_CHUNK_MAX + 1))

#define MK_PROPOSAL_PLACE_TABLE(F, S) \
    F(S, mk_id, content)              \
    F(S, mk_u32, offset)
MK_STRUCT_DECLARE(mk_proposal_place, MK_PROPOSAL_PLACE_TABLE)

MK_BLOB_DECLARE(mk_proposal_chunk)
#define MK_PROPOSAL_OFFER_TABLE(F, S) \
    F(S, mk_proposal_record, record)  \
    F(S, mk_proposal_place, place)    \
    F(S, mk_proposal_chunk, chunk) /* empty until the receiver wants one */
MK_STRUCT_DECLARE(mk_proposal_offer, MK_PROPOSAL_OFFER_TABLE)

#define MK_PROPOSAL_FETCH_TABLE(F, S) \
    F(S, mk_id, proposal)             \
    F(S, mk_proposal_place, place)
MK_STRUCT_DECLARE(mk_proposal_fetch, MK_PROPOSAL_FETCH_TABLE)

#define MK_PROPOSAL_QUESTION_TABLE(F, S)     \
    F(S, Offer, 0, mk_proposal_offer, offer) \
    F(S, List, 1, mk_unit, list)             \
    F(S, Show, 2, mk_id, show)               \
    F(S, Fetch, 3, mk_proposal_fetch, fetch)
MK_ENUM_DECLARE(mk_proposal_question, MK_PROPOSAL_QUESTION_TABLE)

MK_OPTION_DECLARE(mk_proposal_caller, mk_peer_signature)
#define MK_PROPOSAL_REQUEST_TABLE(F, S)                                         \
    F(S, mk_proposal_caller, caller) /* none: the peer of the link is asking */ \
    F(S, mk_proposal_question, question)
MK_STRUCT_DECLARE(mk_proposal_request, MK_PROPOSAL_REQUEST_TABLE)

#define MK_PROPOSAL_REFUSAL_TABLE(F, S) \
    F(S, mk_u8, error) /* -MK_E... */   \
    F(S, mk_text, reason)
MK_STRUCT_DECLARE(mk_proposal_refusal, MK_PROPOSAL_REFUSAL_TABLE)

#define MK_PROPOSAL_ANSWER_TABLE(F, S)             \
    F(S, Refused, 0, mk_proposal_refusal, refused) \
    F(S, Want, 2, mk_proposal_place, want)         \
    F(S, Hashes, 3, mk_ids, hashes)                \
    F(S, Chunk, 4, mk_proposal_chunk, chunk)       \
    F(S, View, 5, mk_proposal_view, view)
MK_ENUM_DECLARE(mk_proposal_answer, MK_PROPOSAL_ANSWER_TABLE)

/** The signature of the link's peer over a change of that committee. */
#define MK_GATHERED_TABLE(F, S)                                                     \
    F(S, mk_id, deployment)                                                         \
    F(S, mk_id, subject) /* the next roster's id, or the hash of another message */ \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_gathered, MK_GATHERED_TABLE)

/* The state has a file of its own (disk.c). */
#define MK_STORED_PROPOSAL_TABLE(F, S)                              \
    F(S, mk_proposal_record, record)                                \
    F(S, mk_opt_peer, sponsor) /* whose limits it counts against */ \
    F(S, mk_u64, received_ms)                                       \
    F(S, mk_text, summary)                                          \
    F(S, mk_text, outcome) /* empty until it has ended on this node */
MK_STRUCT_DECLARE(mk_stored_proposal, MK_STORED_PROPOSAL_TABLE)

/** Appends what a key signs to let the peer `link` ask the node `server` in its name. */
void mk_proposal_caller_message(struct mk_buf *out, const struct mk_peer *link,
                                const struct mk_peer *server);
/** Decodes an answer, and verifies its record. A refusal becomes its error. Lent from in and a. */
[[nodiscard]] int mk_proposal_answer_read(struct mk_proposal_answer *ret, struct mk_bytes in,
                                          struct mk_arena *a, struct mk_fault *reterr);
/** The chunk of content that begins at offset; empty past the end. */
struct mk_bytes mk_proposal_chunk_at(struct mk_bytes content, uint32_t offset);
/** Adds or replaces a peer's decision, unless the record is full (record.c); lent from a. */
void mk_proposal_put_decision(struct mk_proposal_record *io, const struct mk_proposal_decision *d,
                              struct mk_arena *a);

#endif
