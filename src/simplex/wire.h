/* wire.h - what Simplex sends and stores (docs/spec/simplex.md, "Data"). */
#ifndef SIMPLEX_WIRE_H
#define SIMPLEX_WIRE_H

#include <mosaik/datum.h>

#define MK_SIMPLEX_MEMBERS_MAX 15u          /* the largest roster; `signers` has a bit for each */
#define MK_SIMPLEX_PAYLOAD_MAX (512u << 10) /* bytes; a block fits a message of a link */
#define MK_SIMPLEX_BATCH_MAX 16u   /* certificates, or votes, in a message; any number works */
#define MK_SIMPLEX_CHAIN_MAX 1024u /* blocks in a message; limits the work for one Fetch */
/* Bytes of an honest message. Full batches of certificates and votes take under 18 KiB. */
#define MK_SIMPLEX_MESSAGE_MAX (MK_SIMPLEX_PAYLOAD_MAX + (20u << 10))

/* Names a block. All zeros name the genesis, which is final from the start. */
#define MK_SIMPLEX_REF_TABLE(F, S) \
    F(S, mk_u64, view)             \
    F(S, mk_id, hash)
MK_STRUCT_DECLARE(mk_simplex_ref, MK_SIMPLEX_REF_TABLE)

MK_BLOB_DECLARE(mk_simplex_payload)
#define MK_SIMPLEX_BLOCK_TABLE(F, S) \
    F(S, mk_u64, view)               \
    F(S, mk_simplex_ref, parent)     \
    F(S, mk_simplex_payload, payload)
MK_STRUCT_DECLARE(mk_simplex_block, MK_SIMPLEX_BLOCK_TABLE)

#define MK_SIMPLEX_KIND_TABLE(F, S) \
    F(S, Notarize, 0)               \
    F(S, Finalize, 1)               \
    F(S, Skip, 2)
MK_CHOICE_DECLARE(mk_simplex_kind, MK_SIMPLEX_KIND_TABLE)
#define MK_SIMPLEX_KINDS 3u

/* What a vote says. The hash of a Skip is zero. */
#define MK_SIMPLEX_STATEMENT_TABLE(F, S) \
    F(S, mk_simplex_kind, kind)          \
    F(S, mk_simplex_ref, block)
MK_STRUCT_DECLARE(mk_simplex_statement, MK_SIMPLEX_STATEMENT_TABLE)

/* Its signer is the member that sends or stores it. */
#define MK_SIMPLEX_VOTE_TABLE(F, S)  \
    F(S, mk_simplex_statement, says) \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(mk_simplex_vote, MK_SIMPLEX_VOTE_TABLE)

/* A quorum of equal votes. Bit i of `signers` is member i; the signatures are in that order. */
MK_SEQ_DECLARE(mk_simplex_signatures, mk_signature)
#define MK_SIMPLEX_CERT_TABLE(F, S)  \
    F(S, mk_simplex_statement, says) \
    F(S, mk_u16, signers)            \
    F(S, mk_simplex_signatures, signatures)
MK_STRUCT_DECLARE(mk_simplex_cert, MK_SIMPLEX_CERT_TABLE)

/* --- messages --------------------------------------------------------------------------------- */

/* Asks for a block, and for its ancestors in views after `above`. */
#define MK_SIMPLEX_FETCH_TABLE(F, S) \
    F(S, mk_simplex_ref, block)      \
    F(S, mk_u64, above)
MK_STRUCT_DECLARE(mk_simplex_fetch, MK_SIMPLEX_FETCH_TABLE)

/* The answer, newest first. It is empty if the sender lacks the block. */
MK_SEQ_DECLARE(mk_simplex_blocks, mk_simplex_block)
#define MK_SIMPLEX_CHAIN_TABLE(F, S) F(S, mk_simplex_blocks, blocks)
MK_STRUCT_DECLARE(mk_simplex_chain, MK_SIMPLEX_CHAIN_TABLE)

/* Repair asks the receiver to send its certificates and votes again. */
#define MK_SIMPLEX_BODY_TABLE(F, S)               \
    F(S, None, 0, mk_unit, none)                  \
    F(S, Proposal, 1, mk_simplex_block, proposal) \
    F(S, Repair, 2, mk_unit, repair)              \
    F(S, Fetch, 3, mk_simplex_fetch, fetch)       \
    F(S, Chain, 4, mk_simplex_chain, chain)
MK_ENUM_DECLARE(mk_simplex_body, MK_SIMPLEX_BODY_TABLE)

MK_SEQ_DECLARE(mk_simplex_certs, mk_simplex_cert)
MK_SEQ_DECLARE(mk_simplex_votes, mk_simplex_vote)
#define MK_SIMPLEX_MESSAGE_TABLE(F, S) \
    F(S, mk_id, instance)              \
    F(S, mk_simplex_certs, certs)      \
    F(S, mk_simplex_votes, votes)      \
    F(S, mk_simplex_body, body)
MK_STRUCT_DECLARE(mk_simplex_message, MK_SIMPLEX_MESSAGE_TABLE)

/* --- records ---------------------------------------------------------------------------------- */

/* A Vote is the member's own. A Commit follows the Block that it names. */
#define MK_SIMPLEX_FACT_TABLE(F, S)         \
    F(S, Block, 0, mk_simplex_block, block) \
    F(S, Vote, 1, mk_simplex_vote, vote)    \
    F(S, Cert, 2, mk_simplex_cert, cert)    \
    F(S, Commit, 3, mk_simplex_ref, commit)
MK_ENUM_DECLARE(mk_simplex_fact, MK_SIMPLEX_FACT_TABLE)

#define MK_SIMPLEX_RECORD_TABLE(F, S) \
    F(S, mk_id, instance)             \
    F(S, mk_simplex_fact, fact)
MK_STRUCT_DECLARE(mk_simplex_record, MK_SIMPLEX_RECORD_TABLE)

/* --- functions of the data alone -------------------------------------------------------------- */

bool mk_simplex_ref_eq(const struct mk_simplex_ref *a, const struct mk_simplex_ref *b);
struct mk_simplex_ref mk_simplex_block_ref(const struct mk_id *instance,
                                           const struct mk_simplex_block *b);
/** What a vote signs. */
struct mk_id mk_simplex_digest(const struct mk_id *instance, const struct mk_simplex_statement *st);
/** Is it a fault for one member to sign both? */
bool mk_simplex_conflict(const struct mk_simplex_statement *a,
                         const struct mk_simplex_statement *b);
uint64_t mk_simplex_record_view(const struct mk_simplex_record *r);

#endif
