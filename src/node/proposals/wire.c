/* wire.c - see wire.h. */
#include "node/proposals/wire.h"

MK_STRUCT_DEFINE(mk_proposal_place, "ProposalPlace", MK_PROPOSAL_PLACE_TABLE)
MK_BLOB_DEFINE(mk_proposal_chunk, MK_PROPOSAL_CHUNK_MAX)
MK_STRUCT_DEFINE(mk_proposal_offer, "ProposalOffer", MK_PROPOSAL_OFFER_TABLE)
MK_STRUCT_DEFINE(mk_proposal_fetch, "ProposalFetch", MK_PROPOSAL_FETCH_TABLE)
MK_ENUM_DEFINE(mk_proposal_question, "ProposalQuestion", MK_PROPOSAL_QUESTION_TABLE)
MK_OPTION_DEFINE(mk_proposal_caller, mk_peer_signature)
MK_STRUCT_DEFINE(mk_proposal_request, "ProposalRequest", MK_PROPOSAL_REQUEST_TABLE)
MK_STRUCT_DEFINE(mk_proposal_refusal, "ProposalRefusal", MK_PROPOSAL_REFUSAL_TABLE)
MK_ENUM_DEFINE(mk_proposal_answer, "ProposalAnswer", MK_PROPOSAL_ANSWER_TABLE)
MK_STRUCT_DEFINE(mk_gathered, "GatheredSignature", MK_GATHERED_TABLE)
MK_STRUCT_DEFINE(mk_stored_proposal, "StoredProposal", MK_STORED_PROPOSAL_TABLE)

void mk_proposal_caller_message(struct mk_buf *out, const struct mk_peer *link,
                                const struct mk_peer *server)
{
    mk_buf_put_str(out, "mosaik.proposal.caller.v1");
    mk_buf_put(out, link->b, sizeof link->b);
    mk_buf_put(out, server->b, sizeof server->b);
}

int mk_proposal_answer_read(struct mk_proposal_answer *ret, struct mk_bytes in, struct mk_arena *a,
                            struct mk_fault *reterr)
{
    const struct mk_proposal_refusal *refused = &ret->u.refused;
    int rv = mk_decode(ret, &mk_proposal_answer_type, in, a, reterr);

    if (rv != 0)
        return rv;
    if (ret->tag == mk_proposal_answer_Refused)
        return mk_fault(reterr, refused->error != 0 ? -(int)refused->error : MK_EREFUSED, "%.*s",
                        (int)refused->reason.n, refused->reason.p);
    if (ret->tag != mk_proposal_answer_View)
        return 0;
    /* A later release may have more states. None of them is taken for a success. */
    if (ret->u.view.state >= MK_PROPOSAL_STATES ||
        mk_proposal_has_ended(ret->u.view.state) != ret->u.view.ended)
        ret->u.view.state = ret->u.view.ended ? MK_PROPOSAL_NOT_DONE : MK_PROPOSAL_OPEN;
    ret->u.view.hash = mk_proposal_hash(&ret->u.view.record.header);
    return mk_proposal_verify(&ret->u.view.record, reterr);
}

struct mk_bytes mk_proposal_chunk_at(struct mk_bytes content, uint32_t offset)
{
    if (offset >= content.n)
        return (struct mk_bytes){0};
    return MK_BYTES(content.p + offset, mk_min(content.n - offset, MK_PROPOSAL_CHUNK_MAX));
}
