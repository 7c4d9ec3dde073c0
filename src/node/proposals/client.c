/* client.c - asking a node about proposals (internal/proposals.h). */
#include "node/network.h"
#include "node/proposals/wire.h"

#include <internal/cause.h>

#include <string.h>

static struct mk_proposal_caller client_caller(const struct mk_proposals_client *c,
                                               const struct mk_peer *server)
{
    struct mk_proposal_caller caller = {c->as != NULL};
    struct mk_buf message = {0};

    if (c->as == NULL)
        return caller;
    caller.v.peer = c->as->peer;
    mk_proposal_caller_message(&message, mk_network_peer(c->network), server);
    mk_sign(c->as, mk_buf_bytes(&message), &caller.v.signature);
    mk_buf_done(&message);
    return caller;
}

/* ret is lent from a. */
static int client_ask(const struct mk_proposals_client *c, struct mk_proposal_answer *ret,
                      const struct mk_proposal_question *q, struct mk_arena *a,
                      struct mk_fault *reterr)
{
    char host_port[MK_HOST_PORT_MAX];
    struct mk_status_answer answer;
    struct mk_buf first = {0};
    struct mk_peer peer;
    int rv = mk_net_parse_address(&peer, host_port, c->address, reterr);

    if (rv != 0)
        return rv;
    mk_encode(&first, &mk_proposal_request_type,
              &(struct mk_proposal_request){client_caller(c, &peer), *q});
    mk_discovery_want(c->network->discovery, &peer, host_port);
    mk_network_ask(c->network, MK_PROPOSALS_PROTOCOL, mk_buf_bytes(&first), &peer, &answer, 1,
                   c->timeout_ms);
    mk_discovery_unwant(c->network->discovery, &peer);
    mk_buf_done(&first);
    if (answer.status == 0)
        return mk_proposal_answer_read(ret, mk_arena_keep_bytes(a, &answer.json), a, reterr);
    mk_buf_done(&answer.json);
    mk_fault_from(reterr, 0, &answer.fault, "%s", answer.fault.text);
    return answer.status;
}

static int client_unexpected(struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EPROTOCOL, "the node's answer does not fit the request");
}

static int client_take_view(struct mk_proposal_view *ret, const struct mk_proposal_answer *answer,
                            const struct mk_id *hash, struct mk_fault *reterr)
{
    if (answer->tag != mk_proposal_answer_View || !mk_id_eq(&answer->u.view.hash, hash))
        return client_unexpected(reterr);
    if (ret != NULL)
        *ret = answer->u.view;
    return 0;
}

int mk_proposals_hand(const struct mk_proposals_client *c, struct mk_proposal_view *ret,
                      const struct mk_proposal_record *r, struct mk_bytes content,
                      struct mk_bytes update, struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_proposal_question q = {mk_proposal_question_Offer, .u.offer = {*r}};
    struct mk_proposal_offer *offer = &q.u.offer;
    struct mk_proposal_answer answer = {0};
    const struct mk_id hash = mk_proposal_hash(&r->header);
    int rv = mk_proposal_verify(r, reterr);

    for (unsigned i = 0; rv == 0 && i < MK_PROPOSAL_OFFERS_MAX; i++) {
        rv = client_ask(c, &answer, &q, a, reterr);
        if (rv != 0 || answer.tag != mk_proposal_answer_Want)
            break;
        offer->place = answer.u.want;
        offer->chunk = mk_proposal_chunk_at(
            mk_id_eq(&offer->place.content, &r->header.content.hash) ? content : update,
            offer->place.offset);
        if (offer->chunk.n == 0)
            rv = mk_fault(reterr, MK_ENOTFOUND, "the node lacks the proposal's content");
    }
    return rv != 0 ? rv : client_take_view(ret, &answer, &hash, reterr);
}

int mk_proposals_show(const struct mk_proposals_client *c, struct mk_proposal_view *ret,
                      const struct mk_id *hash, struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_proposal_question q = {mk_proposal_question_Show, .u.show = *hash};
    struct mk_proposal_answer answer = {0};
    const int rv = client_ask(c, &answer, &q, a, reterr);

    return rv != 0 ? rv : client_take_view(ret, &answer, hash, reterr);
}

int mk_proposals_list(const struct mk_proposals_client *c, struct mk_proposal_views *ret,
                      struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_proposal_question q = {mk_proposal_question_List};
    struct mk_proposal_answer answer = {0};
    struct mk_proposal_view *v;
    size_t n = 0;
    int rv = client_ask(c, &answer, &q, a, reterr);

    if (rv != 0)
        return rv;
    if (answer.tag != mk_proposal_answer_Hashes)
        return client_unexpected(reterr);
    v = mk_arena_take(a, (answer.u.hashes.n + 1) * sizeof *v);
    for (size_t i = 0; i < answer.u.hashes.n; i++) {
        rv = mk_proposals_show(c, &v[n], &answer.u.hashes.v[i], a, reterr);
        if (rv != 0 && rv != MK_ENOTFOUND) /* one may have expired meanwhile */
            return rv;
        n += rv == 0;
    }
    *ret = (struct mk_proposal_views){v, n};
    return 0;
}

int mk_proposals_fetch(const struct mk_proposals_client *c, struct mk_buf *out,
                       const struct mk_id *hash, const struct mk_proposal_content *content,
                       struct mk_fault *reterr)
{
    struct mk_proposal_question q = {mk_proposal_question_Fetch,
                                     .u.fetch = {*hash, {content->hash}}};
    struct mk_proposal_answer answer = {0};
    struct mk_proposal_content found;
    struct mk_arena a = {0};
    struct mk_buf b = {0};
    int rv = 0;

    while (rv == 0 && b.n < content->size) {
        q.u.fetch.place.offset = (uint32_t)b.n;
        rv = client_ask(c, &answer, &q, &a, reterr);
        if (rv == 0 && (answer.tag != mk_proposal_answer_Chunk ||
                        answer.u.chunk.n != mk_min(content->size - b.n, MK_PROPOSAL_CHUNK_MAX)))
            rv = client_unexpected(reterr);
        if (rv == 0)
            mk_buf_put(&b, answer.u.chunk.p, answer.u.chunk.n);
    }
    found = mk_proposal_content_of(mk_buf_bytes(&b));
    if (rv == 0 && !mk_id_eq(&found.hash, &content->hash))
        rv = mk_fault(reterr, MK_ECORRUPT, "the content does not have the proposal's hash");
    if (rv == 0)
        mk_buf_put(out, b.p, b.n);
    mk_buf_done(&b);
    mk_arena_done(&a);
    return rv;
}
