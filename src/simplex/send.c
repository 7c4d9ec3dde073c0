/* send.c - messages, and their repetition after a loss (docs/spec/simplex.md, "Repair").
 *
 * There is no queue. Each certificate, own vote and own proposal has the set of peers to which it
 * is unsent, and every message takes along what is unsent to its peer, oldest view first. So a
 * proposal or a vote follows the certificates that justify it. */
#include "base/planted.h"
#include "simplex/simplex_int.h"

/* Removes the peer from the set, and says whether it was there. */
static bool send_take(uint64_t *peers, unsigned peer)
{
    bool was_there = (*peers & MK_SIMPLEX_BIT(peer)) != 0;

    *peers &= ~MK_SIMPLEX_BIT(peer);
    return was_there;
}

void mk_simplex_send(struct mk_simplex *s, unsigned peer, struct mk_simplex_body body)
{
    struct mk_simplex_cert certs[MK_SIMPLEX_BATCH_MAX];
    struct mk_simplex_vote votes[MK_SIMPLEX_BATCH_MAX];
    struct mk_simplex_message m = {.instance = s->c.instance, .certs.v = certs, .votes.v = votes};

    if (!(s->links & MK_SIMPLEX_BIT(peer)))
        return;
    for (size_t i = 0; i < s->n_views; i++)
        for (unsigned kind = 0; kind < MK_SIMPLEX_KINDS; kind++) {
            struct mk_simplex_tally *t = &s->views[i]->tally[kind];

            if (send_take(&t->cert_unsent, peer))
                certs[m.certs.n++] = t->cert;
            if (send_take(&t->own_unsent, peer)) {
                /* Rule 7. This form of assertion lets a planted bug pass, to show its harm. */
                MK_ASSERT_RULE(t->own_state == MK_SIMPLEX_RELEASED);
                votes[m.votes.n++] = t->own;
            }
            if (m.certs.n == MK_SIMPLEX_BATCH_MAX || m.votes.n == MK_SIMPLEX_BATCH_MAX) {
                s->c.ops->send(s->c.arg, peer, &m);
                m.certs.n = m.votes.n = 0;
            }
        }
    m.body = body;
    if (m.certs.n > 0 || m.votes.n > 0 || body.tag != mk_simplex_body_None)
        s->c.ops->send(s->c.arg, peer, &m);
}

/* The newest finalization, and all certificates and own votes of later views. */
void mk_simplex_send_again(struct mk_simplex *s, uint64_t peers)
{
    for (size_t i = 0; i < s->n_views; i++) {
        struct mk_simplex_view *v = s->views[i];

        if (v->number == s->finalized.view)
            v->tally[mk_simplex_kind_Finalize].cert_unsent |= peers;
        if (v->number <= s->finalized.view)
            continue;
        for (unsigned kind = 0; kind < MK_SIMPLEX_KINDS; kind++) {
            if (v->tally[kind].certified)
                v->tally[kind].cert_unsent |= peers;
            if (v->tally[kind].own_state == MK_SIMPLEX_RELEASED)
                v->tally[kind].own_unsent |= peers;
        }
    }
    s->send.due |= peers;
}

void mk_simplex_send_repair(struct mk_simplex *s, uint64_t peers)
{
    mk_simplex_send_again(s, peers);
    s->send.ask |= peers;
}

/* The peers that have something to get now. A liar can complete a certificate for one member
 * alone, so one that ends a view is passed on at once, or with a vote that only waits for the disk.
 * (A member whose disk hangs counts as faulty, and still repeats everything at its timeout.)
 * A finalization can wait for any next message: the timer of a peer that lacks it still runs. */
static uint64_t send_urgent(const struct mk_simplex *s)
{
    uint64_t votes = 0, certs = 0;
    bool vote_follows = false;

    for (size_t i = 0; i < s->n_views; i++)
        for (unsigned kind = 0; kind < MK_SIMPLEX_KINDS; kind++) {
            const struct mk_simplex_tally *t = &s->views[i]->tally[kind];

            votes |= t->own_unsent;
            vote_follows |= t->own_state == MK_SIMPLEX_SIGNED;
            if (kind != mk_simplex_kind_Finalize)
                certs |= t->cert_unsent;
        }
    return vote_follows ? votes : votes | certs;
}

void mk_simplex_send_turn(struct mk_simplex *s)
{
    struct mk_simplex_view *v = mk_simplex_view_find(s, s->view);
    const struct mk_simplex_held *h = mk_simplex_chain_find(s, &v->proposal);
    uint64_t due = s->send.due | send_urgent(s) | v->proposal_unsent;

    s->send.due = 0;
    for (unsigned peer = 0; due != 0; peer++) {
        struct mk_simplex_body body = {.tag = mk_simplex_body_None};

        if (!send_take(&due, peer))
            continue;
        if (send_take(&s->send.ask, peer))
            mk_simplex_send(s, peer, (struct mk_simplex_body){.tag = mk_simplex_body_Repair});
        if (send_take(&v->proposal_unsent, peer) && h != NULL)
            body = (struct mk_simplex_body){mk_simplex_body_Proposal, .u.proposal = h->block};
        mk_simplex_send(s, peer, body);
    }
}
