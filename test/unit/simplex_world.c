/* simplex_world.c - see simplex_world.h. */
#include "simplex_world.h"

#include "base/assert.h"

#include <string.h>

struct flight {
    struct sx_node *from, *to;
    struct mk_bytes bytes;
};

static struct sx_node *nodes_end(struct sx_world *w)
{
    return w->node + w->n_nodes;
}

uint64_t sx_below(struct sx_world *w, uint64_t n)
{
    uint64_t x = w->random += UINT64_C(0x9e3779b97f4a7c15); /* SplitMix64 */

    x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
    return (x ^ (x >> 31)) % n;
}

void sx_check(struct sx_world *w, bool holds, const char *otherwise)
{
    if (!holds && w->broken == NULL)
        w->broken = otherwise;
}

static uint64_t after_delay(struct sx_world *w)
{
    MK_ASSERT(w->jitter + 1 < SX_DELAY_MAX);
    return w->now + 1 + sx_below(w, w->jitter + 1);
}

/* --- what tests can see ----------------------------------------------------------------------- */

struct mk_simplex_status sx_status(const struct sx_node *node)
{
    struct mk_simplex_status status = {0};

    if (node->core != NULL)
        mk_simplex_status(node->core, &status);
    return status;
}

uint64_t sx_view(const struct sx_world *w)
{
    uint64_t highest = 0;

    for (unsigned i = 0; i < w->n_nodes; i++) {
        uint64_t view = sx_status(&w->node[i]).view;

        highest = view > highest ? view : highest;
    }
    return highest;
}

struct sx_commit sx_tip(const struct sx_node *node)
{
    size_t n = SX_COUNT(node->chain, struct sx_commit);

    return n > 0 ? SX_ITEMS(node->chain, struct sx_commit)[n - 1] : (struct sx_commit){0};
}

struct mk_simplex_record sx_record(const struct sx_node *node, size_t i)
{
    struct mk_simplex_record r;

    MK_ASSERT(mk_decode(&r, &mk_simplex_record_type, SX_ITEMS(node->disk, struct mk_bytes)[i],
                        &node->w->arena, NULL) == 0);
    return r;
}

bool sx_has_sent(const struct sx_node *node, mk_simplex_kind_d kind, uint64_t view)
{
    const struct mk_simplex_statement *sent =
        SX_ITEMS(node->sent_votes, struct mk_simplex_statement);

    for (size_t i = 0; i < SX_COUNT(node->sent_votes, *sent); i++)
        if (sent[i].kind == kind && sent[i].block.view == view)
            return true;
    return false;
}

/* --- checks ----------------------------------------------------------------------------------- */

/* It does not use mk_simplex_conflict(), which is under test. */
static void check_vote(struct sx_node *node, const struct mk_simplex_statement *st)
{
    const struct mk_simplex_statement *sent =
        SX_ITEMS(node->sent_votes, struct mk_simplex_statement);

    for (size_t i = SX_COUNT(node->sent_votes, *sent); i-- > 0;) {
        if (sent[i].block.view != st->block.view)
            continue;
        if (sent[i].kind == st->kind) {
            sx_check(node->w, mk_id_eq(&sent[i].block.hash, &st->block.hash),
                     "an honest member voted for two blocks of a view");
            return;
        }
        sx_check(node->w, sent[i].kind == SX_NOTARIZE || st->kind == SX_NOTARIZE,
                 "an honest member voted to finalize and to skip a view");
    }
    mk_buf_put(&node->sent_votes, st, sizeof *st);
}

/* No quorum could answer a read with less than the last commit. Liars answer anything. */
static void check_reads(struct sx_world *w)
{
    size_t height = SX_COUNT(w->chain, struct mk_simplex_ref);
    unsigned liars = 0, stale = 0;

    for (unsigned i = 0; height > 0 && i < w->config.n; i++)
        if (w->node[i].liar) {
            liars++;
        } else if (sx_status(&w->node[i]).voting) {
            const struct mk_simplex_cert *c = mk_simplex_highest(w->node[i].core);

            stale += c == NULL || c->says.block.view <
                                      SX_ITEMS(w->chain, struct mk_simplex_ref)[height - 1].view;
        }
    if (liars < 2 * w->config.quorum - w->config.n)
        sx_check(w, liars + stale < w->config.quorum, "a read could miss a commit");
}

/* --- effects ---------------------------------------------------------------------------------- */

static struct mk_signature signature_of(unsigned member, const struct mk_id *digest)
{
    struct mk_signature signature = {{(uint8_t)member}};

    memcpy(signature.b + 1, digest->b, sizeof digest->b);
    return signature;
}

static void on_sign(void *arg, struct mk_signature *ret, const struct mk_id *digest)
{
    *ret = signature_of(((struct sx_node *)arg)->peer, digest);
}

static bool on_verify(void *arg, unsigned member, const struct mk_id *digest,
                      const struct mk_signature *signature)
{
    struct mk_signature good = signature_of(member, digest);

    ((struct sx_node *)arg)->w->verifications++;
    return memcmp(&good, signature, sizeof good) == 0;
}

static uint64_t on_store(void *arg, const struct mk_simplex_record *r)
{
    struct sx_node *node = arg;
    struct mk_bytes bytes = mk_encode_in(&node->w->arena, &mk_simplex_record_type, r);

    if (node->sync_at == 0)
        node->sync_at = after_delay(node->w);
    mk_buf_put(&node->disk, &bytes, sizeof bytes);
    return SX_COUNT(node->disk, bytes);
}

static void on_send(void *arg, unsigned peer, const struct mk_simplex_message *m)
{
    struct flight f = {.from = arg};
    struct sx_world *w = f.from->w;

    w->messages++;
    for (size_t i = 0; i < m->votes.n && !f.from->liar; i++)
        check_vote(f.from, &m->votes.v[i].says);
    for (struct sx_node *to = w->node; to < nodes_end(w); to++) {
        if (to->peer != peer || to->core == NULL || to->group != f.from->group ||
            sx_below(w, 100) < w->loss || (w->drops != NULL && w->drops(f.from, to, m)))
            continue;
        if (f.to == NULL)
            f.bytes = mk_encode_in(&w->arena, &mk_simplex_message_type, m);
        f.to = to;
        sx_check(w, f.bytes.n <= MK_SIMPLEX_MESSAGE_MAX, "a message is too long");
        mk_buf_put(&w->in_flight[after_delay(w) % SX_DELAY_MAX], &f, sizeof f);
    }
}

static uint64_t inputs_of(struct mk_bytes payload)
{
    struct sx_payload p = {0};

    if (payload.n == sizeof p)
        memcpy(&p, payload.p, sizeof p);
    return p.inputs;
}

static struct mk_bytes new_payload(struct sx_world *w)
{
    struct sx_payload p = {w->inputs, sx_below(w, UINT64_MAX)};

    return mk_arena_bytes(&w->arena, MK_BYTES(&p, sizeof p));
}

static struct mk_bytes on_propose(void *arg, const struct mk_bytes *pending, size_t n_pending)
{
    struct sx_node *node = arg;
    bool has_new = sx_tip(node).inputs < node->w->inputs;

    for (size_t i = 0; i < n_pending; i++)
        has_new &= inputs_of(pending[i]) < node->w->inputs;
    return has_new ? new_payload(node->w) : MK_BYTES(NULL, 0);
}

static bool on_accept(void *arg, struct mk_bytes payload)
{
    (void)payload;
    return !((struct sx_node *)arg)->refuses;
}

static void admit_if_seated(struct sx_node *node)
{
    if (sx_tip(node).inputs >= node->seat)
        mk_simplex_admit(node->core);
}

static void on_commit(void *arg, const struct mk_simplex_ref *ref, const struct mk_simplex_block *b)
{
    struct sx_node *node = arg;
    struct sx_world *w = node->w;
    struct sx_commit tip = sx_tip(node), c = {*ref, *b, inputs_of(b->payload)};
    struct mk_simplex_ref true_ref = sx_ref(w, *b);
    size_t height = SX_COUNT(node->chain, c);

    sx_check(w, mk_simplex_ref_eq(&b->parent, &tip.ref), "a commit left out a block");
    sx_check(w, mk_simplex_ref_eq(ref, &true_ref), "a commit has another block's content");
    c.block.payload = mk_arena_bytes(&w->arena, b->payload);
    c.inputs = c.inputs > tip.inputs ? c.inputs : tip.inputs;
    mk_buf_put(&node->chain, &c, sizeof c);
    admit_if_seated(node);
    if (node->liar)
        return;
    if (height == SX_COUNT(w->chain, *ref))
        mk_buf_put(&w->chain, ref, sizeof *ref);
    w->forked |= !mk_simplex_ref_eq(ref, &SX_ITEMS(w->chain, struct mk_simplex_ref)[height]);
}

static bool on_load(void *arg, struct mk_simplex_block *ret, const struct mk_simplex_ref *ref)
{
    const struct sx_node *node = arg;
    const struct sx_commit *chain = SX_ITEMS(node->chain, struct sx_commit);

    for (size_t i = node->snapshot; i < SX_COUNT(node->chain, *chain); i++)
        if (mk_simplex_ref_eq(&chain[i].ref, ref)) {
            *ret = chain[i].block;
            node->w->loads++;
            return true;
        }
    return false;
}

static void on_missing(void *arg, unsigned member)
{
    struct sx_node *node = arg;

    node->snapshot_from = &node->w->node[member];
}

static void on_evidence(void *arg, unsigned member, const struct mk_simplex_vote *a,
                        const struct mk_simplex_vote *b)
{
    struct sx_node *node = arg;
    struct mk_id of_a = mk_simplex_digest(&node->w->config.instance, &a->says);
    struct mk_id of_b = mk_simplex_digest(&node->w->config.instance, &b->says);

    node->evidence++;
    sx_check(node->w, node->w->node[member].liar, "an honest member was convicted");
    sx_check(node->w,
             on_verify(arg, member, &of_a, &a->signature) &&
                 on_verify(arg, member, &of_b, &b->signature) && !mk_id_eq(&of_a, &of_b),
             "evidence proves nothing");
}

static const struct mk_simplex_ops OPS = {
    .sign = on_sign,
    .verify = on_verify,
    .store = on_store,
    .send = on_send,
    .propose = on_propose,
    .accept = on_accept,
    .commit = on_commit,
    .load = on_load,
    .missing = on_missing,
    .evidence = on_evidence,
};

/* --- nodes ------------------------------------------------------------------------------------ */

struct sx_world *sx_new(unsigned n, unsigned quorum, uint64_t seed)
{
    struct sx_world *w = mk_alloc(sizeof *w);

    w->config =
        (struct mk_simplex_config){.instance = {{1}}, .n = n, .quorum = quorum, .ops = &OPS};
    w->random = seed;
    for (unsigned i = 0; i < n; i++)
        sx_add(w, i);
    return w;
}

struct sx_node *sx_add(struct sx_world *w, unsigned peer)
{
    struct sx_node *node = &w->node[w->n_nodes];

    MK_ASSERT(w->n_nodes < SX_NODES_MAX);
    *node = (struct sx_node){.w = w, .peer = peer};
    if (w->n_nodes++ >= w->config.n && peer < w->config.n)
        node->liar = w->node[peer].liar = true;
    return node;
}

void sx_free(struct sx_world *w)
{
    for (struct sx_node *node = w->node; node < nodes_end(w); node++) {
        mk_simplex_free(node->core);
        mk_buf_done(&node->disk);
        mk_buf_done(&node->chain);
        mk_buf_done(&node->sent_votes);
    }
    for (unsigned i = 0; i < SX_DELAY_MAX; i++)
        mk_buf_done(&w->in_flight[i]);
    mk_buf_done(&w->chain);
    mk_arena_done(&w->arena);
    mk_free(w);
}

static void set_link(struct sx_node *node, const struct sx_node *other, bool up)
{
    if (node->core != NULL && node->peer != other->peer) {
        mk_simplex_link(node->core, other->peer, up && (other->core != NULL || other->liar));
        node->deadline = 0;
    }
}

void sx_start(struct sx_node *node)
{
    struct mk_simplex_config c = node->w->config;

    MK_ASSERT(node->core == NULL);
    node->chain.n = node->snapshot * sizeof(struct sx_commit);
    c.self = node->peer;
    c.base = sx_tip(node).ref;
    c.arg = node;
    node->core = mk_simplex_new(&c);
    node->deadline = 0;
    for (size_t i = 0; i < node->durable; i++) {
        struct mk_simplex_record r = sx_record(node, i);

        sx_check(node->w, mk_simplex_restore(node->core, &r) == 0, "a record was refused");
    }
    admit_if_seated(node);
    check_reads(node->w);
    for (struct sx_node *other = node->w->node; other < nodes_end(node->w); other++) {
        set_link(node, other, true);
        set_link(other, node, true);
    }
}

void sx_stop(struct sx_node *node)
{
    mk_simplex_free(node->core);
    node->core = NULL;
    node->disk.n = node->durable * sizeof(struct mk_bytes);
    node->sync_at = 0;
    for (struct sx_node *other = node->w->node; other < nodes_end(node->w); other++) {
        if (!node->liar)
            set_link(other, node, false);
    }
}

void sx_sync(struct sx_node *node)
{
    node->durable = SX_COUNT(node->disk, struct mk_bytes);
    node->sync_at = node->deadline = 0;
    if (node->core != NULL)
        mk_simplex_durable(node->core, node->durable);
}

void sx_wipe(struct sx_node *node)
{
    node->durable = node->snapshot = node->chain.n = 0;
    node->seat = ++node->w->inputs;
    sx_stop(node);
}

void sx_snapshot(struct sx_node *node)
{
    sx_sync(node);
    node->snapshot = SX_COUNT(node->chain, struct sx_commit);
}

static void install_snapshot(struct sx_node *node, const struct sx_node *from)
{
    const struct sx_commit *chain = SX_ITEMS(from->chain, struct sx_commit);

    if (from->snapshot <= SX_COUNT(node->chain, *chain))
        return;
    node->chain.n = 0;
    mk_buf_put(&node->chain, chain, from->snapshot * sizeof *chain);
    sx_snapshot(node);
    sx_stop(node);
    sx_start(node);
    node->w->jumps++;
}

void sx_partition(struct sx_world *w, const unsigned groups[SX_NODES_MAX])
{
    for (unsigned a = 0; a < w->n_nodes; a++)
        for (unsigned b = 0; b < w->n_nodes; b++)
            if (groups[a] == groups[b] && w->node[a].group != w->node[b].group)
                set_link(&w->node[a], &w->node[b], true);
    for (unsigned a = 0; a < w->n_nodes; a++)
        w->node[a].group = groups[a];
}

void sx_heal(struct sx_world *w)
{
    w->loss = w->jitter = 0;
    w->drops = NULL;
    for (struct sx_node *node = w->node; node < nodes_end(w); node++) {
        node->group = 0;
        node->refuses = false;
        if (node->core == NULL && !node->liar)
            sx_start(node);
        for (struct sx_node *other = w->node; other < nodes_end(w); other++) {
            set_link(node, other, true);
        }
    }
}

/* --- time ------------------------------------------------------------------------------------- */

static void deliver(struct sx_world *w, const struct flight *f)
{
    struct mk_simplex_message m;

    if (f->to->core == NULL)
        return;
    MK_ASSERT(mk_decode(&m, &mk_simplex_message_type, f->bytes, &w->arena, NULL) == 0);
    sx_check(w, mk_simplex_receive(f->to->core, f->from->peer, &m) == 0, "a message was refused");
    f->to->deadline = 0;
}

/* A node gets a turn only after an event or at its deadline, so a missing deadline shows. */
static void turn(struct sx_world *w, struct sx_node *node)
{
    if (node->sync_at != 0 && node->sync_at <= w->now)
        sx_sync(node);
    if (node->snapshot_from != NULL)
        install_snapshot(node, node->snapshot_from);
    node->snapshot_from = NULL;
    if (node->inputs_seen != w->inputs)
        node->deadline = 0;
    node->inputs_seen = w->inputs;
    for (unsigned turns = 0; node->deadline <= w->now; turns++) {
        struct mk_simplex_turn t = {w->now, SX_TIMEOUT, sx_tip(node).inputs < w->inputs};

        MK_ASSERT(turns < 2);
        node->deadline = mk_simplex_turn(node->core, &t);
        w->forked |= node->deadline == UINT64_MAX && !node->liar && sx_status(node).forked;
    }
}

void sx_run(struct sx_world *w, uint64_t ticks)
{
    for (; ticks > 0; ticks--) {
        struct mk_buf *due = &w->in_flight[++w->now % SX_DELAY_MAX];
        size_t chain = w->chain.n;

        w->inputs += w->busy;
        for (size_t i = 0; i < SX_COUNT(*due, struct flight); i++)
            deliver(w, &SX_ITEMS(*due, struct flight)[i]);
        due->n = 0;
        for (struct sx_node *node = w->node; node < nodes_end(w); node++) {
            if (node->core != NULL)
                turn(w, node);
        }
        if (w->chain.n > chain)
            check_reads(w);
    }
}

bool sx_commits(struct sx_world *w, uint64_t ticks)
{
    uint64_t input = ++w->inputs;
    bool all = false;

    for (; ticks > 0 && !all && !w->forked; ticks--) {
        sx_run(w, 1);
        all = true;
        for (struct sx_node *node = w->node; node < nodes_end(w); node++) {
            all &= node->liar || node->core == NULL || sx_tip(node).inputs >= input;
        }
    }
    return all;
}

bool sx_rests(struct sx_world *w, uint64_t ticks)
{
    bool all = false;

    for (; ticks > 0 && !all; ticks--) {
        sx_run(w, 1);
        all = true;
        for (struct sx_node *node = w->node; node < nodes_end(w); node++) {
            all &= node->core == NULL || (node->deadline == UINT64_MAX && node->sync_at == 0);
        }
        for (unsigned i = 0; i < SX_DELAY_MAX; i++)
            all &= w->in_flight[i].n == 0;
    }
    return all;
}

/* --- messages that a test writes -------------------------------------------------------------- */

struct mk_simplex_block sx_block(struct sx_world *w, uint64_t view, struct mk_simplex_ref parent)
{
    return (struct mk_simplex_block){view, parent, new_payload(w)};
}

struct mk_simplex_ref sx_ref(const struct sx_world *w, struct mk_simplex_block b)
{
    return mk_simplex_block_ref(&w->config.instance, &b);
}

struct mk_simplex_vote sx_vote(const struct sx_world *w, unsigned member, mk_simplex_kind_d kind,
                               struct mk_simplex_ref block)
{
    struct mk_simplex_statement st = {kind,
                                      {block.view, kind == SX_SKIP ? MK_ZERO_ID : block.hash}};
    struct mk_id digest = mk_simplex_digest(&w->config.instance, &st);

    return (struct mk_simplex_vote){st, signature_of(member, &digest)};
}

struct mk_simplex_cert sx_cert(struct sx_world *w, unsigned signers, mk_simplex_kind_d kind,
                               struct mk_simplex_ref block)
{
    struct mk_signature *all = mk_arena_take(&w->arena, MK_SIMPLEX_MEMBERS_MAX * sizeof *all);
    struct mk_simplex_cert c = {sx_vote(w, 0, kind, block).says, (uint16_t)signers, {all, 0}};

    for (unsigned member = 0; member < MK_SIMPLEX_MEMBERS_MAX; member++)
        if (signers >> member & 1)
            all[c.signatures.n++] = sx_vote(w, member, kind, block).signature;
    return c;
}

int sx_give(struct sx_node *to, unsigned from, struct mk_simplex_message m)
{
    m.instance = to->w->config.instance;
    to->deadline = 0;
    return mk_simplex_receive(to->core, from, &m);
}

int sx_give_vote(struct sx_node *to, unsigned from, struct mk_simplex_vote vote)
{
    return sx_give(to, from, (struct mk_simplex_message){.votes = {&vote, 1}});
}

int sx_give_cert(struct sx_node *to, unsigned from, struct mk_simplex_cert cert)
{
    return sx_give(to, from, (struct mk_simplex_message){.certs = {&cert, 1}});
}

int sx_give_block(struct sx_node *to, unsigned from, struct mk_simplex_block b)
{
    return sx_give(
        to, from, (struct mk_simplex_message){.body = {mk_simplex_body_Proposal, .u.proposal = b}});
}
