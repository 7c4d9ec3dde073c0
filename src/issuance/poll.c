/* poll.c - see poll.h. */
#include "issuance/poll.h"

#include "issuance/signer.h"
#include "tickets/quorum.h"

#include <internal/outcome.h>

#include <string.h>

#define AGAIN_NS (50 * MK_MS)

static bool poll_is_own(const struct mk_ballot *b)
{
    return mk_peer_eq(&b->peer, &b->poll->network->key.peer);
}

static int poll_judge(struct mk_ballot *b, const struct mk_outcome *o)
{
    const struct mk_bytes message = mk_buf_bytes(&b->poll->message);
    struct mk_signature signature;

    if (o->status != 0) {
        bool known = o->status == (uint32_t)-MK_EFULL || o->status == (uint32_t)-MK_ESTALE;

        mk_outcome_runtime_fault(o, &b->fault);
        return known ? -(int)o->status : MK_EREFUSED;
    }
    if (message.n > 0 && (mk_decode(&signature, &mk_signature_type, o->answer, NULL, NULL) != 0 ||
                          mk_verify(&b->peer, message, &signature) != 0))
        return mk_fault(&b->fault, MK_EREFUSED, "its signature does not verify");
    mk_buf_put(&b->answer, o->answer.p, o->answer.n);
    return 0;
}

void mk_ballot_cast(struct mk_ballot *b, struct mk_bytes outcome)
{
    struct mk_arena arena = {0};
    struct mk_outcome o;

    if (mk_decode(&o, &mk_outcome_type, outcome, &arena, &b->fault) == 0)
        b->status = poll_judge(b, &o);
    else
        b->status = MK_EREFUSED;
    mk_arena_done(&arena);
    if (b->status == MK_EFULL) {
        b->state = MK_BALLOT_UNASKED;
        return;
    }
    b->state = b->status == 0 ? MK_BALLOT_ANSWERED : MK_BALLOT_REFUSED;
    if (!b->poll->result.done)
        mk_timer_start(b->poll->network->env, &b->poll->timer, 0);
}

static void poll_message_cb(struct mk_conv *c, struct mk_bytes m)
{
    struct mk_ballot *b = c->owner;

    mk_ballot_cast(b, m);
    b->conv = NULL;
    mk_conv_close(c, MK_CLOSE_NONE, NULL);
}

static void poll_no_signer(struct mk_ballot *b)
{
    b->state = MK_BALLOT_REFUSED;
    b->status = mk_fault(&b->fault, MK_EREFUSED,
                         "its node does not run this issuer; the issuer was rotated, or the node "
                         "file lacks the component ticket_issuer");
}

static void poll_closed_cb(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_ballot *b = c->owner;

    b->conv = NULL;
    b->state = MK_BALLOT_UNASKED;
    mk_fault(&b->fault, 0, "%s", mk_close_explain(close, detail).text);
    if (close == MK_CLOSE_NO_PROTOCOL)
        poll_no_signer(b);
}

static void poll_ask(struct mk_poll *p, struct mk_ballot *b)
{
    static const struct mk_conv_cbs cbs = {.message = poll_message_cb, .closed = poll_closed_cb};
    struct mk_service *own = mk_net_served(p->network->net, p->protocol);
    struct mk_link *link = mk_net_link(p->network->net, &b->peer);
    const struct mk_bytes request = mk_buf_bytes(&p->request);

    if (poll_is_own(b) && own == NULL) {
        poll_no_signer(b);
    } else if (poll_is_own(b)) {
        b->state = MK_BALLOT_ASKED;
        mk_signer_ask_own(own, b, request);
    } else if (link != NULL && mk_conv_open(link, &b->conv, p->protocol, request, &cbs, b) == 0) {
        b->state = MK_BALLOT_ASKED;
    }
}

static bool poll_is_linked(const struct mk_ballot *b)
{
    return poll_is_own(b) || mk_net_link(b->poll->network->net, &b->peer) != NULL;
}

/** Says why one of the signers is missing. */
static int poll_expire(struct mk_poll *p, struct mk_ballot *b)
{
    if (b->fault.text[0] == '\0')
        mk_network_why_not(p->network, &b->peer, b->fault.text);
    return mk_fault(&p->result.fault, p->begun ? MK_ENOMAJORITY : MK_EUNREACHABLE,
                    "no %s of the issuer's %zu signers %s in time; %.16s: %s",
                    p->quorum > p->n / 2 + 1 ? "two thirds" : "majority", p->n,
                    p->begun ? "agreed" : "was reached", MK_HEX(&b->peer),
                    b->fault.text[0] != '\0' ? b->fault.text : "no answer");
}

static bool poll_decide(struct mk_poll *p)
{
    struct mk_ballot *refusal = NULL, *silent = NULL;
    size_t answered = 0, refused = 0;

    for (struct mk_ballot *b = p->ballots; b < p->ballots + p->n; b++) {
        answered += b->state == MK_BALLOT_ANSWERED;
        refused += b->state == MK_BALLOT_REFUSED;
        if (b->state == MK_BALLOT_REFUSED)
            refusal = b;
        else if (b->state != MK_BALLOT_ANSWERED && (silent == NULL || !poll_is_linked(b)))
            silent = b;
    }
    if (answered >= p->quorum)
        return true;
    if (refusal != NULL && p->n - refused < p->quorum)
        p->result.status =
            mk_fault_from(&p->result.fault, refusal->status, &refusal->fault,
                          "signer %.16s refuses: %s", MK_HEX(&refusal->peer), refusal->fault.text);
    else if (silent != NULL && mk_now(p->network->env) >= p->deadline_ns)
        p->result.status = poll_expire(p, refusal != NULL ? refusal : silent);
    return p->result.status != 0;
}

static void poll_timer_cb(struct mk_timer *t)
{
    struct mk_poll *p = mk_container_of(t, struct mk_poll, timer);
    size_t linked = 0;

    p->result.done = poll_decide(p);
    if (p->result.done) {
        if (p->cb != NULL)
            p->cb(p);
        return;
    }
    mk_timer_start(p->network->env, t, mk_now(p->network->env) + AGAIN_NS);
    for (size_t i = 0; i < p->n; i++)
        linked += poll_is_linked(&p->ballots[i]);
    p->begun |= linked >= p->quorum;
    for (struct mk_ballot *b = p->ballots; p->begun && b < p->ballots + p->n; b++) {
        if (b->state == MK_BALLOT_UNASKED)
            poll_ask(p, b);
    }
}

bool mk_issuer_tolerates_liars(struct mk_network *n, const struct mk_id *root,
                               const struct mk_roster *roster)
{
    struct mk_issuers *issuers = mk_issuer_book_issuers(n->issuers);

    return mk_trust_tolerates_liars(issuers->trust(issuers, root), roster->epoch);
}

void mk_poll_start(struct mk_poll *p, struct mk_network *n, const struct mk_id *root,
                   const struct mk_roster *roster, const struct mk_issuer_request *r,
                   uint32_t timeout_ms)
{
    struct mk_issuers *issuers = mk_issuer_book_issuers(n->issuers);

    p->network = n;
    p->quorum = mk_trust_quorum(issuers->trust(issuers, root), roster);
    p->deadline_ns = mk_clock(n->env) + timeout_ms * MK_MS;
    mk_issuer_protocol(root, p->protocol);
    mk_encode(&p->request, &mk_issuer_request_type, r);
    for (p->n = 0; p->n < roster->peers.n; p->n++) {
        struct mk_ballot *b = &p->ballots[p->n];

        *b = (struct mk_ballot){.poll = p, .peer = roster->peers.v[p->n]};
        if (!poll_is_own(b))
            mk_discovery_want(n->discovery, &b->peer, NULL);
    }
    p->timer.cb = poll_timer_cb;
    mk_timer_start(n->env, &p->timer, 0);
}

void mk_poll_extend(struct mk_poll *p, struct mk_network *n, const struct mk_id *root,
                    const struct mk_roster *roster, const struct mk_issuer_extend *x,
                    struct mk_bytes list, uint32_t timeout_ms)
{
    const struct mk_issuer_request r = {mk_issuer_request_Extend, .u.extend = *x};

    mk_quorum_message(&p->message, MK_REVOCATIONS_TAG, root, roster->epoch, list);
    mk_poll_start(p, n, root, roster, &r, timeout_ms);
}

size_t mk_poll_shares(const struct mk_poll *p, struct mk_peer_signature ret[MK_ROSTER_MAX])
{
    size_t n = 0;

    for (const struct mk_ballot *b = p->ballots; b < p->ballots + p->n; b++) {
        if (b->state != MK_BALLOT_ANSWERED)
            continue;
        ret[n].peer = b->peer;
        memcpy(&ret[n++].signature, b->answer.p, sizeof ret->signature);
    }
    return n;
}

void mk_poll_done(struct mk_poll *p)
{
    for (struct mk_ballot *b = p->ballots; b < p->ballots + p->n; b++) {
        if (b->conv != NULL)
            mk_conv_close(b->conv, MK_CLOSE_NONE, NULL);
        if (poll_is_own(b))
            mk_signer_forget_own(mk_net_served(p->network->net, p->protocol), b);
        else
            mk_discovery_unwant(p->network->discovery, &b->peer);
        mk_buf_done(&b->answer);
    }
    mk_timer_stop(&p->timer);
    mk_buf_done(&p->message);
    mk_buf_done(&p->request);
    *p = (struct mk_poll){0};
}
