/* simplex.c - the entry points: each hands its event to the file that it concerns. */
#include "base/assert.h"
#include "simplex/simplex_int.h"

#include <string.h>

#define SIMPLEX_BLOCK_BYTES (64u << 20)

/* --- starting and ending ---------------------------------------------------------------------- */

struct mk_simplex *mk_simplex_new(const struct mk_simplex_config *c)
{
    struct mk_simplex *s = mk_alloc(sizeof *s);

    MK_ASSERT(c->n / 2 < c->quorum && c->quorum <= c->n && c->n <= MK_SIMPLEX_MEMBERS_MAX);
    MK_ASSERT(c->self < MK_SIMPLEX_PEERS_MAX);
    s->c = *c;
    if (mk_id_is_zero(&c->chain))
        s->c.chain = c->instance;
    if (c->block_bytes == 0)
        s->c.block_bytes = SIMPLEX_BLOCK_BYTES;
    s->view = 1;
    mk_simplex_view_make(s, s->view);
    mk_simplex_chain_start(s, &c->base);
    return s;
}

void mk_simplex_free(struct mk_simplex *s)
{
    if (s == NULL)
        return;
    mk_simplex_chain_free(s);
    mk_simplex_views_free(s);
    mk_free(s);
}

int mk_simplex_restore(struct mk_simplex *s, const struct mk_simplex_record *r)
{
    const struct mk_simplex_fact *f = &r->fact;

    if (!mk_id_eq(&r->instance, &s->c.instance) || mk_simplex_record_view(r) < s->c.base.view)
        return 0;
    mk_simplex_views_prune(s);
    switch ((enum mk_simplex_fact_tag)f->tag) {
    case mk_simplex_fact_Block:
        if (f->u.block.view > s->committed.view)
            mk_simplex_chain_hold(s, &f->u.block)->stored = true;
        return 0;
    case mk_simplex_fact_Vote:
        return mk_simplex_vote_restore(s, &f->u.vote);
    case mk_simplex_fact_Cert:
        return mk_simplex_tally_restore(s, &f->u.cert);
    case mk_simplex_fact_Commit:
        return mk_simplex_chain_restore(s, &f->u.commit);
    }
    return MK_ECORRUPT;
}

void mk_simplex_admit(struct mk_simplex *s)
{
    s->admitted = true;
}

void mk_simplex_retire(struct mk_simplex *s)
{
    if (!s->retired) /* no later message would pass the finalization on */
        mk_simplex_send_again(s, s->links);
    s->retired = true;
}

/* --- events ----------------------------------------------------------------------------------- */

static int simplex_receive_body(struct mk_simplex *s, unsigned peer,
                                const struct mk_simplex_body *b)
{
    switch ((enum mk_simplex_body_tag)b->tag) {
    case mk_simplex_body_None:
        break;
    case mk_simplex_body_Proposal:
        return mk_simplex_rules_proposal(s, peer, &b->u.proposal);
    case mk_simplex_body_Repair:
        mk_simplex_send_again(s, MK_SIMPLEX_BIT(peer));
        break;
    case mk_simplex_body_Fetch:
        mk_simplex_fetch_serve(s, peer, &b->u.fetch);
        break;
    case mk_simplex_body_Chain:
        mk_simplex_fetch_answered(s, peer, b->u.chain.blocks);
        break;
    }
    return 0;
}

int mk_simplex_receive(struct mk_simplex *s, unsigned peer, const struct mk_simplex_message *m)
{
    int rv = mk_id_eq(&m->instance, &s->c.instance) ? 0 : MK_ESTALE;

    MK_ASSERT(peer < MK_SIMPLEX_PEERS_MAX && peer != s->c.self);
    /* Certificates come first, since they move the window for the rest. */
    for (size_t i = 0; rv == 0 && i < m->certs.n; i++)
        rv = mk_simplex_tally_cert(s, &m->certs.v[i]);
    for (size_t i = 0; rv == 0 && i < m->votes.n; i++)
        rv = mk_simplex_tally_vote(s, peer, &m->votes.v[i]);
    if (rv == 0 && !s->forked)
        rv = simplex_receive_body(s, peer, &m->body);
    return rv;
}

void mk_simplex_link(struct mk_simplex *s, unsigned peer, bool up)
{
    MK_ASSERT(peer < MK_SIMPLEX_PEERS_MAX && peer != s->c.self);
    if (!up) {
        s->links &= ~MK_SIMPLEX_BIT(peer);
        return;
    }
    s->links |= MK_SIMPLEX_BIT(peer);
    mk_simplex_send_repair(s, MK_SIMPLEX_BIT(peer));
    /* A timeout does not repeat the block, which may be large and still on its way. */
    if (mk_simplex_leader(s, s->view) == s->c.self)
        mk_simplex_view_find(s, s->view)->proposal_unsent |= MK_SIMPLEX_BIT(peer);
}

void mk_simplex_durable(struct mk_simplex *s, uint64_t sequence)
{
    MK_ASSERT(sequence != UINT64_MAX); /* the number of records that could not be stored */
    if (sequence > s->durable)
        s->durable = sequence;
}

uint64_t mk_simplex_turn(struct mk_simplex *s, const struct mk_simplex_turn *t)
{
    uint64_t committed = s->committed.view, timer, fetch;

    s->turn = *t;
    mk_simplex_vote_release(s);
    mk_simplex_chain_commit(s);
    mk_simplex_views_prune(s);
    if (s->forked)
        return UINT64_MAX;
    MK_ASSERT(s->finalized.view < s->view);
    timer = mk_simplex_timer_turn(s);
    mk_simplex_rules_apply(s);
    fetch = mk_simplex_fetch_turn(s);
    mk_simplex_send_turn(s);
    if (t->waiting && s->committed.view > committed)
        return t->now; /* the commit may have ended the wait, and the timer must then stop */
    return timer < fetch ? timer : fetch;
}

/* --- queries ---------------------------------------------------------------------------------- */

const struct mk_simplex_cert *mk_simplex_highest(const struct mk_simplex *s)
{
    for (size_t i = s->n_views; i-- > 0;) {
        const struct mk_simplex_tally *t = s->views[i]->tally;

        if (t[mk_simplex_kind_Finalize].certified)
            return &t[mk_simplex_kind_Finalize].cert;
        if (t[mk_simplex_kind_Notarize].certified)
            return &t[mk_simplex_kind_Notarize].cert;
    }
    return NULL;
}

void mk_simplex_status(const struct mk_simplex *s, struct mk_simplex_status *ret)
{
    *ret = (struct mk_simplex_status){
        .view = s->view,
        .leader = mk_simplex_leader(s, s->view),
        .finalized = s->finalized,
        .committed = s->committed,
        .voting = mk_simplex_is_voting(s),
        .idle = !s->timer.runs && !mk_simplex_chain_lacks_block(s),
        .forked = s->forked,
        .convicted = (uint16_t)s->convicted,
        .absent = (uint16_t)s->timer.absent,
        .views = s->n_views,
        .block_bytes = s->chain.proposed.bytes + s->chain.path.bytes,
    };
    memcpy(ret->missed, s->missed, sizeof ret->missed);
}
