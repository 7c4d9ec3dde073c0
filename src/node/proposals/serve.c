/* serve.c - answers the protocol "proposals". */
#include "node/proposals/parts.h"

#include <stdio.h>

struct serving {
    struct mk_proposals *p;
    struct mk_peer caller;
    struct mk_proposal_answer answer;
    struct mk_buf bytes; /* that the answer points to */
};

/* A running member's key cannot open a second link, so its owner's commands sign instead. */
static int serve_identify(struct serving *s, const struct mk_proposal_caller *caller,
                          struct mk_fault *reterr)
{
    struct mk_buf message = {0};
    int rv;

    if (!caller->some)
        return 0;
    mk_proposal_caller_message(&message, &s->caller, mk_network_peer(s->p->node->network));
    rv = mk_verify(&caller->v.peer, mk_buf_bytes(&message), &caller->v.signature);
    mk_buf_done(&message);
    if (rv != 0)
        return mk_fault(reterr, MK_ESIGNATURE, "the caller's signature is not valid");
    s->caller = caller->v.peer;
    return 0;
}

/* A stranger gets the same answer as for an unknown proposal. */
static const struct mk_proposal_entry *serve_find(struct serving *s, const struct mk_id *hash,
                                                  struct mk_fault *reterr)
{
    const struct mk_proposal_entry *e = mk_proposals_find(s->p, hash);

    if (e != NULL && mk_proposals_may_access(s->p, &e->is.record.header, &s->caller))
        return e;
    mk_fault(reterr, MK_ENOTFOUND, "the node has no proposal %.16s that this key may read",
             MK_HEX(hash));
    return NULL;
}

static int serve_list(struct serving *s)
{
    mk_list_each_of (const struct mk_proposal_entry, e, &s->p->entries, node) {
        if (mk_proposals_may_access(s->p, &e->is.record.header, &s->caller))
            mk_buf_put(&s->bytes, &e->hash, sizeof e->hash);
    }
    s->answer.tag = mk_proposal_answer_Hashes;
    s->answer.u.hashes =
        (struct mk_ids){(const void *)s->bytes.p, s->bytes.n / sizeof(struct mk_id)};
    return 0;
}

static int serve_show(struct serving *s, const struct mk_id *hash, struct mk_fault *reterr)
{
    const struct mk_proposal_entry *e = serve_find(s, hash, reterr);
    struct mk_proposals *p = s->p;

    if (e != NULL) {
        s->answer.tag = mk_proposal_answer_View;
        s->answer.u.view = mk_proposals_view(p, e);
        return 0;
    }
    if (mk_peer_eq(&s->caller, mk_network_peer(p->node->network)) &&
        !mk_id_among(hash, p->expected, MK_PROPOSALS_EXPECTED_MAX))
        p->expected[p->n_expected++ % MK_PROPOSALS_EXPECTED_MAX] = *hash;
    return MK_ENOTFOUND;
}

static int serve_fetch(struct serving *s, const struct mk_proposal_fetch *f,
                       struct mk_fault *reterr)
{
    const struct mk_proposal_entry *e = serve_find(s, &f->proposal, reterr);
    const struct mk_proposal_content *c;
    int rv;

    if (e == NULL)
        return MK_ENOTFOUND;
    c = mk_proposal_find_content(&e->is.record, &f->place.content);
    rv = c != NULL ? mk_proposals_read(s->p, &s->bytes, &e->hash, c) : MK_ENOTFOUND;
    if (rv != 0)
        return mk_fault(reterr, rv, "the node cannot read the proposal's content: %s",
                        mk_strerror(rv));
    s->answer.tag = mk_proposal_answer_Chunk;
    s->answer.u.chunk = mk_proposal_chunk_at(mk_buf_bytes(&s->bytes), f->place.offset);
    return 0;
}

static int serve_dispatch(struct serving *s, const struct mk_proposal_question *q,
                          struct mk_fault *reterr)
{
    int rv;

    switch ((enum mk_proposal_question_tag)q->tag) {
    case mk_proposal_question_Offer:
        rv = mk_proposal_verify(&q->u.offer.record, reterr);
        return rv != 0 ? rv : mk_proposals_take(s->p, &s->answer, &q->u.offer, &s->caller, reterr);
    case mk_proposal_question_List:
        return serve_list(s);
    case mk_proposal_question_Show:
        return serve_show(s, &q->u.show, reterr);
    case mk_proposal_question_Fetch:
        return serve_fetch(s, &q->u.fetch, reterr);
    }
    return mk_fault(reterr, MK_EMALFORMED, "unknown question");
}

static void serve_on_message(struct mk_conv *c, struct mk_bytes m)
{
    (void)m;
    mk_conv_close(c, MK_CLOSE_MALFORMED, "proposals takes no further messages");
}

static unsigned serve_accept(struct mk_service *service, struct mk_conv *c, struct mk_bytes first,
                             char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = serve_on_message};
    struct serving s = {mk_container_of(service, struct mk_proposals, service),
                        *mk_link_peer(c->link)};
    struct mk_proposal_request request;
    struct mk_fault why = {{0}};
    struct mk_arena arena = {0};
    int rv = mk_decode(&request, &mk_proposal_request_type, first, &arena, &why);

    if (rv == 0)
        rv = serve_identify(&s, &request.caller, &why);
    if (rv == 0)
        rv = serve_dispatch(&s, &request.question, &why);
    if (rv != 0) {
        why = mk_proposal_line(mk_str_of(why.text));
        s.answer.tag = mk_proposal_answer_Refused;
        s.answer.u.refused = (struct mk_proposal_refusal){(uint8_t)-rv, mk_str_of(why.text)};
    }
    c->cbs = &cbs;
    rv = mk_conv_send_datum(c, &mk_proposal_answer_type, &s.answer);
    mk_buf_done(&s.bytes);
    mk_arena_done(&arena);
    if (rv != 0)
        snprintf(detail, MK_REASON_MAX, "the answer does not fit on the link now");
    return rv != 0 ? MK_CLOSE_BUSY : 0;
}

void mk_proposals_serve(struct mk_proposals *p)
{
    int rv;

    p->service = (struct mk_service){.proto = MK_PROPOSALS_PROTOCOL, .accept = serve_accept};
    rv = mk_net_serve(p->node->network->net, &p->service);
    MK_ASSERT(rv == 0); /* nobody else serves it */
}
