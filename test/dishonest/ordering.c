/* ordering.c - lies to the other members of a committee that Simplex orders. */
#include "lies.h"

#include "group/core/core.h"
#include "group/simplex/driver_int.h"
#include "state/statements.h"
#include "state/writes.h"

#include <string.h>

#define TICK_NS (50 * MK_MS)
#define TICKS_PER_CLAIM 10u
#define DELAY_NS (2 * MK_S)
#define FLOOD_WRITES 64u /* in each tick */
#define FLOOD_BLOCKS 8u
#define READS_QUEUED 2u

struct held {
    struct mk_list node;
    uint64_t due_ns;
    unsigned peer;
    struct mk_simplex_message message;
    struct mk_arena mem;
};

/** What is kept beside each running instance of the core. */
static struct liar {
    const struct mk_simplex *core;
    struct mk_sx_instance *in;
    struct mk_list held;
    uint64_t tick_ns, ticks;
} liars[64];

static struct mk_simplex_ops honest;

/* NULL finds a free one. */
static struct liar *ordering_find(const struct mk_simplex *core)
{
    size_t i = 0;

    for (; liars[i].core != core; i++)
        MK_ASSERT(i + 1 < MK_COUNT(liars));
    return &liars[i];
}

void ordering_reset(void)
{
    memset(liars, 0, sizeof liars);
}

/* --- blocks and votes ------------------------------------------------------------------------- */

/* A valid payload without any effect. */
static struct mk_bytes ordering_marks(size_t n)
{
    static const uint32_t lengths[MK_SX_WEIGHT_MAX];

    return MK_BYTES(lengths, n * sizeof *lengths);
}

static struct mk_bytes ordering_propose(void *arg, const struct mk_bytes *pending, size_t n)
{
    const struct mk_sx_instance *in = arg;
    const struct mk_bytes payload = honest.propose(arg, pending, n);

    return payload.n > 0 && lies_tell(in->x->g->env, LIE(censors)) ? ordering_marks(1) : payload;
}

static void ordering_hold(struct mk_sx_instance *in, unsigned peer,
                          const struct mk_simplex_message *m, uint64_t ns)
{
    struct held *h = mk_alloc(sizeof *h);

    h->due_ns = mk_now(in->x->g->env) + ns;
    h->peer = peer;
    mk_datum_copy(&h->message, &mk_simplex_message_type, m, &h->mem);
    mk_list_add_tail(&ordering_find(in->core)->held, &h->node);
}

static void ordering_release(struct held *h)
{
    mk_list_del(&h->node);
    mk_arena_done(&h->mem);
    mk_free(h);
}

/* The core's own vote for the true block follows, and conflicts with this one. */
static struct mk_simplex_vote ordering_vote(const struct mk_sx_instance *in,
                                            const struct mk_simplex_block *b)
{
    struct mk_simplex_vote v = {{mk_simplex_kind_Notarize, mk_simplex_block_ref(&in->chain, b)}};
    const struct mk_id digest = mk_simplex_digest(&in->id, &v.says);

    mk_sign(in->x->g->key, MK_ID_BYTES(&digest), &v.signature);
    return v;
}

/* In every second turn the block reaches a bare quorum, without the next leaders. */
static bool ordering_is_left_out(const struct mk_sx_instance *in, unsigned peer, uint64_t view)
{
    const size_t n = in->roster.peers.n;

    return view / n % 2 == 0 || (peer + n - view % n) % n < n - mk_sx_quorum(in);
}

static void ordering_send(void *arg, unsigned peer, const struct mk_simplex_message *original)
{
    struct mk_sx_instance *in = arg;
    struct mk_env *e = in->x->g->env;
    struct mk_simplex_message m = *original;
    const bool proposes = m.body.tag == mk_simplex_body_Proposal;
    struct mk_simplex_vote vote;

    if (proposes && lies_tell(e, LIE(equivocates))) {
        m.body.u.proposal.payload = ordering_marks(2 + peer);
        vote = ordering_vote(in, &m.body.u.proposal);
        m.votes = (struct mk_simplex_votes){&vote, 1};
    }
    if ((proposes ? ordering_is_left_out(in, peer, m.body.u.proposal.view)
                  : m.body.tag == mk_simplex_body_Chain) &&
        lies_tell(e, LIE(withholds)))
        m.body.tag = mk_simplex_body_None;
    if (proposes && lies_tell(e, LIE(delays)))
        ordering_hold(in, peer, &m, DELAY_NS);
    else if (lies_tell(e, LIE(late)))
        ordering_hold(in, peer, &m, mk_sx_timeout_ns(in->x) * 9 / 10);
    else
        honest.send(in, peer, &m);
}

/* --- other messages --------------------------------------------------------------------------- */

/* The lies that suppress this message. */
static unsigned ordering_suppressor(const struct mk_member_message *m)
{
    if (m->tag == mk_member_message_Simplex)
        return m->u.simplex.p[0] == mk_sx_message_Input      ? LIE(censors)
               : m->u.simplex.p[0] == mk_sx_message_Role     ? LIE(leads)
               : m->u.simplex.p[0] == mk_sx_message_SyncTime ? LIE(slow_disk)
                                                             : 0;
    if (m->tag == mk_member_message_Signatures)
        return LIE(abstains) | LIE(hides);
    if (m->tag == mk_member_message_Result || m->tag == mk_member_message_Seals ||
        m->tag == mk_member_message_Vouch)
        return LIE(abstains);
    return m->tag == mk_member_message_Judged ? LIE(censors) : 0;
}

REPLACE(bool, mk_member_send, struct mk_member *m, const struct mk_member_message *msg)
{
    return lies_tell(m->g->env, ordering_suppressor(msg)) ? m->up : __real_mk_member_send(m, msg);
}

REPLACE(void, mk_member_send_late, struct mk_member *m, const struct mk_member_message *msg)
{
    if (!lies_tell(m->g->env, ordering_suppressor(msg)))
        __real_mk_member_send_late(m, msg);
}

REPLACE(void, mk_member_send_all, struct mk_group *g, const struct mk_member_message *msg)
{
    if (!lies_tell(g->env, ordering_suppressor(msg)))
        __real_mk_member_send_all(g, msg);
}

static void ordering_tell_all(struct mk_group *g, struct mk_sx_message m)
{
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_sx_message_type, &m);
    __real_mk_member_send_all(
        g, &(struct mk_member_message){mk_member_message_Simplex, .u.simplex = mk_buf_bytes(&pc)});
    mk_buf_done(&pc);
}

static void ordering_log(struct mk_sx *x, struct mk_logged e)
{
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_logged_type, &e);
    ordering_tell_all(x->g, (struct mk_sx_message){mk_sx_message_Input,
                                                   .u.input = {mk_sx_last(x), mk_buf_bytes(&pc)}});
    mk_buf_done(&pc);
}

/* --- unprompted lies -------------------------------------------------------------------------- */

static void ordering_ask_to_lead(const struct mk_sx_instance *in)
{
    struct mk_group *g = in->x->g;
    const size_t n = in->roster.peers.n;
    uint64_t term = mk_max(in->x->role.term, 1);

    for (size_t i = 0; i < n && !mk_peer_eq(&in->peers[(term - 1) % n], &g->key->peer); i++)
        term++;
    ordering_tell_all(
        g, (struct mk_sx_message){mk_sx_message_Role, .u.role = {term, term, g->key->peer}});
    mk_member_send_all(g, &(struct mk_member_message){mk_member_message_Transfer,
                                                      .u.transfer = {true, g->key->peer}});
}

static void ordering_raise(struct mk_sx *x)
{
    const struct mk_machine *m = mk_state_machine(x->g->st);
    const struct mk_revise next = {mk_str_of(m->ops->name), (uint16_t)(m->revision + 1)};
    const struct mk_known_revision known = {mk_hash(mk_str_bytes(next.machine)), next.revision};
    const uint16_t level = (uint16_t)(mk_state_level(x->g->st) + 1);
    const struct mk_claim knows = {mk_claim_Knows, .u.knows = {level, {&known, 1}}};

    ordering_log(x, mk_statement_sign(x->g->st, x->g->key, knows));
    ordering_log(x, (struct mk_logged){mk_logged_Level, .u.level = {level}});
    ordering_log(x, (struct mk_logged){mk_logged_Revise, .u.revise = next});
}

static void ordering_send_later_blocks(const struct liar *l)
{
    struct mk_sx_message m = {mk_sx_message_Core, .u.core.instance = l->in->id};
    struct mk_simplex_status s;

    mk_simplex_status(l->core, &s);
    for (unsigned i = 0; i < FLOOD_BLOCKS; i++) {
        m.u.core.body = (struct mk_simplex_body){
            mk_simplex_body_Proposal,
            .u.proposal = {s.view + i, s.finalized, ordering_marks(MK_SX_WEIGHT_MAX)}};
        ordering_tell_all(l->in->x->g, m);
    }
    m.u.core.body.tag = mk_simplex_body_Repair;
    ordering_tell_all(l->in->x->g, m);
}

static void ordering_flood(const struct liar *l, unsigned writes)
{
    struct mk_group *g = l->in->x->g;
    struct mk_write_command c = {l->ticks, 0, mk_wall_ms(g->env) + 60000, ordering_marks(64)};
    struct mk_logged e = {mk_logged_Write, .u.write = {{&c, 1}, .sender = g->key->peer}};

    mk_sign(g->key, c.command, &e.u.write.signature); /* it takes a whole verification to refuse */
    for (; c.number < writes; c.number++)
        ordering_log(l->in->x, e);
    ordering_send_later_blocks(l);
}

/* Views then follow each other as fast as any quorum votes. */
static void ordering_read(struct mk_sx *x)
{
    static uint64_t session;
    struct mk_group *g = x->g;
    const struct mk_write_command c = {++session, 1, mk_state_time_ms(g->st) + MK_WRITE_LIFE_MS,
                                       MK_ID_BYTES(&mk_state_surfaces(g->st)->v[0].id)};
    struct mk_logged e = {mk_logged_Write, .u.write = {{&c, 1}, .barrier = true}};
    struct mk_buf pc = {0};

    mk_write_sign(&e.u.write, g->key, &g->deployment);
    mk_encode(&pc, &mk_logged_type, &e);
    (void)mk_sx_queue_own(x, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
}

static void ordering_tick(struct liar *l)
{
    struct mk_group *g = l->in->x->g;

    serving_tick(g->outer, l->tick_ns);
    l->tick_ns = mk_now(g->env);
    if (lies_tell(g->env, LIE(floods)))
        ordering_flood(l, FLOOD_WRITES);
    if (lies_tell(g->env, LIE(overloads)))
        ordering_flood(l, MK_SX_WEIGHT_MAX);
    if (l->ticks++ % TICKS_PER_CLAIM != 0)
        return;
    if (l->in->end != 0 && lies_tell(g->env, LIE(stays)))
        ordering_send_later_blocks(l);
    if (lies_tell(g->env, LIE(leads)))
        ordering_ask_to_lead(l->in);
    if (lies_tell(g->env, LIE(raises)))
        ordering_raise(l->in->x);
    if (lies_tell(g->env, LIE(slow_disk)))
        ordering_tell_all(g,
                          (struct mk_sx_message){mk_sx_message_SyncTime, .u.sync_ns = 3600 * MK_S});
}

/* --- the core --------------------------------------------------------------------------------- */

REPLACE(struct mk_simplex *, mk_simplex_new, const struct mk_simplex_config *c)
{
    static struct mk_simplex_ops ops;
    struct mk_simplex_config changed = *c;
    struct liar *l = ordering_find(NULL);
    struct mk_simplex *core;

    honest = ops = *c->ops;
    ops.send = ordering_send;
    ops.propose = ordering_propose;
    changed.ops = &ops;
    core = __real_mk_simplex_new(&changed);
    *l = (struct liar){core, c->arg};
    mk_list_init(&l->held);
    return core;
}

REPLACE(void, mk_simplex_free, struct mk_simplex *core)
{
    struct liar *l = ordering_find(core);

    if (core == NULL)
        return;
    mk_list_each_of (struct held, h, &l->held, node)
        ordering_release(h);
    l->core = NULL;
    __real_mk_simplex_free(core);
}

REPLACE(void, mk_simplex_retire, struct mk_simplex *core)
{
    if (!lies_tell(ordering_find(core)->in->x->g->env, LIE(stays)))
        __real_mk_simplex_retire(core);
}

REPLACE(uint64_t, mk_simplex_turn, struct mk_simplex *core, const struct mk_simplex_turn *t)
{
    struct liar *l = ordering_find(core);
    struct mk_sx *x = l->in->x;
    uint64_t next_ns = __real_mk_simplex_turn(core, t);

    mk_list_each_of (struct held, h, &l->held, node) {
        if (h->due_ns > t->now) {
            next_ns = mk_min(next_ns, h->due_ns);
            continue;
        }
        honest.send(l->in, h->peer, &h->message);
        ordering_release(h);
    }
    if (lies_of(x->g->env) == 0)
        return next_ns;
    if (x->peers[x->g->members.self].queue.n < READS_QUEUED && lies_tell(x->g->env, LIE(reads)))
        ordering_read(x);
    if (t->now >= l->tick_ns + TICK_NS)
        ordering_tick(l);
    return mk_min(next_ns, l->tick_ns + TICK_NS);
}
