/* removal_talk.c - conversations "removal".
 *
 * A member that has something to say, or is spoken to, opens one to each of the others and sends
 * its stance whenever that changes. So nothing is acknowledged or repeated, and a committee that
 * never had a removal has none. A stance is verified in the next turn, and again in a new epoch;
 * what is not true in it is left out.
 *
 * Failure modes: a conversation that is refused or ends is opened again, ever more seldom. What its
 * peer said counts only while it lasts. */
#include "group/raft/frozen/ballot.h"
#include "group/core/core.h"
#include "group/raft/raft.h"
#include "group/raft/raft_int.h"
#include "group/raft/frozen/removal.h"
#include "group/raft/frozen/removal_int.h"

#include <stdio.h>

#define RETRY_MIN_MS 50u

struct mk_party *mk_talk_party(const struct mk_removal *r, const struct mk_peer *peer)
{
    for (unsigned i = 0; i < r->n_parties; i++)
        if (mk_peer_eq(&r->parties[i]->peer, peer))
            return r->parties[i];
    return NULL;
}

static struct mk_party *talk_meet(struct mk_removal *r, const struct mk_peer *peer)
{
    struct mk_party *p = mk_talk_party(r, peer);

    if (p != NULL || r->n_parties == MK_PARTIES_MAX || mk_peer_eq(peer, mk_net_self(r->g->net)))
        return p;
    p = mk_alloc(sizeof *p);
    p->r = r;
    p->peer = *peer;
    r->parties[r->n_parties++] = p;
    return p;
}

static bool talk_concerns(const struct mk_removal *r, const struct mk_peer *peer)
{
    const struct mk_removal_order *order = mk_removal_pending(r);

    return mk_roster_has(mk_removal_roster(r), peer) ||
           (order != NULL && mk_roster_has(&order->next, peer)) ||
           (mk_member_of_peer(r->g, peer) != NULL && !mk_removal_bars(r->g, peer));
}

void mk_talk_stances(const struct mk_removal *r, struct mk_stances *ret,
                     const struct mk_roster *roster)
{
    ret->n = 0;
    for (size_t i = 0; i < roster->peers.n; i++) {
        const struct mk_peer *peer = &roster->peers.v[i];
        const struct mk_party *p = mk_talk_party(r, peer);

        if (!mk_peer_eq(peer, mk_net_self(r->g->net)) && (p == NULL || p->said.n == 0))
            continue;
        ret->peers[ret->n] = *peer;
        ret->v[ret->n++] = p != NULL ? &p->stance : &r->own;
    }
}

/* --- hearing ---------------------------------------------------------------------------------- */

/* Whether we speak Raft with it depends on its generation. */
static void talk_replace_stance(struct mk_party *p, const struct mk_stance *s)
{
    struct mk_group *g = p->r->g;
    struct mk_member *m = mk_member_of_peer(g, &p->peer);
    bool shared = m != NULL && mk_removal_shares_raft(g, m);

    p->stance = *s;
    if (m != NULL && m->up && shared != mk_removal_shares_raft(g, m))
        mk_drive_link(g, m, true);
}

static void talk_forget(struct mk_party *p)
{
    talk_replace_stance(p, &(struct mk_stance){0});
    mk_arena_done(&p->mem);
    mk_buf_done(&p->said);
    p->abandoned = MK_ZERO_ID;
    p->in = NULL;
}

static bool talk_is_confirmation(const struct mk_party *p, const struct mk_ballot *b)
{
    return b != NULL && b->signatures.n == 1 && mk_peer_eq(&b->signatures.v[0].peer, &p->peer) &&
           mk_ballot_is_signed(b, MK_VOTE_CONFIRM, &b->signatures.v[0]) &&
           mk_agree_is_sound(p->r, b);
}

static void talk_drop_untrue(const struct mk_party *p, struct mk_stance *s)
{
    const struct mk_removal *r = p->r;
    const struct mk_roster *roster = mk_removal_roster(r);
    const struct mk_trust *trust = mk_removal_trust(r);
    struct mk_removal_record *x = &s->record;

    x->confirmed.some = talk_is_confirmation(p, mk_removal_current(r, &x->confirmed));
    x->lock.some = x->lock.some && mk_ballot_has_quorum(&x->lock.v, MK_VOTE_CONFIRM, roster, trust);
    x->change.some = x->change.some && r->record.before.some &&
                     mk_removal_is_change(r, &r->record.before.v, &x->change.v);
    s->acceptance.some = s->acceptance.some && x->lock.some &&
                         mk_ballot_is_signed(&x->lock.v, MK_VOTE_ACCEPT,
                                             &(struct mk_peer_signature){p->peer, s->acceptance.v});
    s->sealed.some = s->sealed.some && mk_sealed_check(&s->sealed.v, roster, trust, NULL) == 0;
    s->proposed.some =
        s->proposed.some && s->sealed.some && mk_removal_order_continues(&s->proposed.v, roster);
}

static void talk_judge_party(struct mk_party *p)
{
    struct mk_removal *r = p->r;
    struct mk_removal_message m;
    struct mk_stance *s = &m.u.stance;
    struct mk_arena mem = {0};
    int rv = mk_decode(&m, &mk_removal_message_type, mk_arena_bytes(&mem, mk_buf_bytes(&p->said)),
                       &mem, NULL);

    MK_ASSERT(rv == 0); /* it was decoded when it came */
    if (s->record.change.some && mk_removal_is_change(r, mk_removal_roster(r), &s->record.change.v))
        mk_removal_learn(r->g, mk_removal_roster(r), &s->record.change.v);
    if (s->record.decision.some)
        mk_agree_offered(r, &s->record.decision.v);
    talk_drop_untrue(p, s);
    talk_replace_stance(p, s);
    mk_arena_done(&p->mem);
    p->mem = mem;
    p->judged = mk_removal_roster(r)->epoch;
}

void mk_talk_judge(struct mk_removal *r)
{
    uint64_t epoch;

    do {
        epoch = mk_removal_roster(r)->epoch;
        for (unsigned i = 0; i < r->n_parties; i++)
            if (r->parties[i]->said.n > 0 && r->parties[i]->judged != epoch)
                talk_judge_party(r->parties[i]);
    } while (epoch != mk_removal_roster(r)->epoch);
}

static void talk_on_message(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_party *p = c->owner;
    struct mk_removal_message m;
    struct mk_arena arena = {0};
    struct mk_fault f = {{0}};

    mk_conv_consumed(c, bytes.n);
    if (mk_decode(&m, &mk_removal_message_type, bytes, &arena, &f) != 0) {
        talk_forget(p);
        mk_conv_close(c, MK_CLOSE_MALFORMED, f.text);
    } else if (m.tag == mk_removal_message_Stance) {
        mk_buf_clear(&p->said);
        mk_buf_put(&p->said, bytes.p, bytes.n);
        p->judged = 0;
    } else {
        mk_rebuild_received(p, &m);
    }
    mk_arena_done(&arena);
    mk_removal_wake(p->r->g);
}

static void talk_in_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_party *p = c->owner;

    (void)close;
    (void)detail;
    talk_forget(p);
    mk_removal_wake(p->r->g);
}

static void talk_ignore_message(struct mk_conv *c, struct mk_bytes bytes)
{
    mk_conv_consumed(c, bytes.n);
}

static void talk_ignore_close(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)c;
    (void)close;
    (void)detail;
}

/* A member that has stopped, or halted for an order, has no other conversation. */
static void talk_answer_with_switch(const struct mk_group *g, struct mk_conv *c)
{
    static const struct mk_conv_cbs cbs = {.message = talk_ignore_message,
                                           .closed = talk_ignore_close};
    struct mk_buf pc = {0};

    c->cbs = &cbs;
    mk_encode(&pc, &mk_roster_change_type, &g->switched.proof->change);
    (void)mk_conv_send(c, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
}

unsigned mk_removal_accept(struct mk_group *g, struct mk_conv *c, char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {.message = talk_on_message, .closed = talk_in_closed};
    const struct mk_peer *peer = mk_link_peer(c->link);
    struct mk_party *p =
        g->removal != NULL && talk_concerns(g->removal, peer) ? talk_meet(g->removal, peer) : NULL;

    if (g->removal == NULL && g->switched.proof != NULL &&
        mk_roster_has(&g->switched.proof->change.roster, peer)) {
        talk_answer_with_switch(g, c);
        return 0;
    }
    if (p == NULL) {
        snprintf(detail, MK_REASON_MAX, "not a peer of a roster that is known here");
        return MK_CLOSE_REFUSED;
    }
    if (p->in != NULL)
        mk_conv_close(p->in, MK_CLOSE_DUPLICATE, "");
    talk_forget(p);
    p->in = c;
    p->retry_ns = p->retry_ms = 0;
    c->cbs = &cbs;
    c->owner = p;
    mk_removal_wake(g);
    return 0;
}

/* --- telling ---------------------------------------------------------------------------------- */

static void talk_out_message(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_removal *r = ((struct mk_party *)c->owner)->r;
    struct mk_roster_change change;
    struct mk_arena arena = {0};

    if (mk_decode(&change, &mk_roster_change_type, bytes, &arena, NULL) == 0 &&
        mk_removal_is_change(r, mk_removal_roster(r), &change))
        mk_removal_learn(r->g, mk_removal_roster(r), &change);
    mk_arena_done(&arena);
    mk_conv_consumed(c, bytes.n);
}

static void talk_out_writable(struct mk_conv *c)
{
    mk_outbox_flush(&((struct mk_party *)c->owner)->out);
}

static void talk_out_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_party *p = c->owner;

    (void)close;
    (void)detail;
    mk_outbox_done(&p->out);
    mk_removal_wake(p->r->g);
}

static bool talk_put(struct mk_party *p, struct mk_bytes message)
{
    struct mk_conv *c = p->out.conv;

    if (c == NULL || mk_outbox_put(&p->out, &message, 1))
        return c != NULL;
    talk_out_closed(c, MK_CLOSE_SLOW, NULL);
    mk_conv_close(c, MK_CLOSE_SLOW, "it does not read its messages");
    return false;
}

bool mk_talk_send(struct mk_party *p, const struct mk_removal_message *m)
{
    struct mk_buf b = {0};
    bool sent;

    mk_encode(&b, &mk_removal_message_type, m);
    sent = talk_put(p, mk_buf_bytes(&b));
    mk_buf_done(&b);
    return sent;
}

static void talk_open(struct mk_party *p, struct mk_link *l)
{
    static const struct mk_conv_cbs cbs = {
        .message = talk_out_message, .writable = talk_out_writable, .closed = talk_out_closed};
    struct mk_group *g = p->r->g;

    p->retry_ms = mk_min(mk_max(2ull * p->retry_ms, RETRY_MIN_MS), MK_REFUSED_RETRY_MS);
    p->retry_ns = mk_now(g->env) + p->retry_ms * MK_MS;
    p->told = false;
    if (mk_conv_open(l, &p->out.conv, "removal", MK_BYTES(g->deployment.b, sizeof g->deployment.b),
                     &cbs, p) != 0)
        p->out.conv = NULL;
}

static bool talk_has_news(const struct mk_removal *r)
{
    if (r->g->life.state == MK_GROUP_FAILED)
        return true; /* the answer may be the switch */
    return r->record.generation != 0 || r->record.decision.some || r->own.paused || r->wish_ns != 0;
}

static void talk_meet_all(struct mk_removal *r)
{
    const struct mk_removal_order *order = mk_removal_pending(r);
    const struct mk_roster *roster = mk_removal_roster(r);

    for (size_t i = 0; i < roster->peers.n; i++)
        talk_meet(r, &roster->peers.v[i]);
    for (size_t i = 0; order != NULL && i < order->next.peers.n; i++)
        talk_meet(r, &order->next.peers.v[i]);
    for (unsigned i = 0; i < r->g->members.n; i++)
        if (r->g->members.v[i]->used && talk_concerns(r, &r->g->members.v[i]->peer))
            talk_meet(r, &r->g->members.v[i]->peer);
}

static void talk_drop(struct mk_removal *r, unsigned place)
{
    struct mk_party *p = r->parties[place];

    if (p->in != NULL)
        mk_conv_close(p->in, MK_CLOSE_NONE, "");
    if (p->out.conv != NULL)
        mk_conv_close(p->out.conv, MK_CLOSE_NONE, "");
    mk_outbox_done(&p->out);
    mk_arena_done(&p->mem);
    mk_buf_done(&p->said);
    mk_free(p);
    r->parties[place] = r->parties[--r->n_parties];
}

uint64_t mk_talk_tell(struct mk_removal *r)
{
    uint64_t at = UINT64_MAX;

    if (talk_has_news(r))
        talk_meet_all(r);
    for (unsigned i = r->n_parties; i > 0; i--) {
        struct mk_party *p = r->parties[i - 1];
        struct mk_link *l = mk_net_link(r->g->net, &p->peer);

        if (p->in == NULL && !(talk_has_news(r) && talk_concerns(r, &p->peer))) {
            talk_drop(r, i - 1);
            continue;
        }
        if (p->out.conv == NULL && l != NULL && mk_now(r->g->env) >= p->retry_ns)
            talk_open(p, l);
        if (!p->told)
            p->told = talk_put(p, mk_buf_bytes(&r->saying));
        if (p->out.conv == NULL && l != NULL)
            at = mk_min(at, p->retry_ns);
    }
    return at;
}

void mk_talk_close(struct mk_removal *r, bool barred_only)
{
    for (unsigned i = r->n_parties; i > 0; i--)
        if (!barred_only || mk_removal_bars(r->g, &r->parties[i - 1]->peer))
            talk_drop(r, i - 1);
}
