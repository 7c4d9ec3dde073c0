/* liar.c - see liar.h. */
#include "liar.h"
#include "group/core/core.h"
#include "group/raft/raft_int.h"
#include "group/certificates/results.h"
#include "group/core/order.h"
#include "jobs.h"
#include "liars/usurp.h"
#include "state/runs.h"
#include "state/statements.h"

#include <string.h>

#define HEAD_PREFIX "mosaik.head.v1"
#define SEAL_PREFIX "mosaik.seal.v1"
#define BACKUP_NODE 24u
#define LIES_PER_BALLOT 3u /* or it would fill the log while the others wait */
#define FORK_STEP_MS 10u
#define MOMENT_MS 200u

/** A message that waits until the honest member's turn is over. */
struct echo {
    unsigned to;
    enum mk_member_message_tag kind;
    struct mk_result_report report;
    struct mk_head_signature head;
    struct mk_log_seal seal;
};

struct liar {
    struct cluster *c;
    unsigned member;
    struct liar_counts *counts;
    struct mk_buf echoes;
    struct mk_buf ballots; /* that honest members have signed and the log has held */
    struct mk_run_place wanted;
    uint32_t attempt;
    unsigned lies; /* that are left */
    bool due;
    bool waits; /* it votes only afterwards, so that more honest votes are withdrawn */
};

static uint64_t liar_draw(const struct liar *l, uint64_t below)
{
    return world_chaos(l->c->w, below);
}

/* NULL: it is down, has stopped, or has no log. */
static struct mk_group *liar_group(const struct liar *l)
{
    struct mk_group *g = cluster_group(l->c, l->member);

    return g != NULL && g->life.state != MK_GROUP_FAILED && g->order.is_open ? g : NULL;
}

/* --- ballots ---------------------------------------------------------------------------------- */

/* Can it have any entry logged? */
static bool liar_proposes(struct mk_group *g)
{
    return g->simplex != NULL || mk_group_leads(g);
}

static void liar_log(struct mk_group *g, const struct mk_skip_ballot *b)
{
    struct mk_member *leader;
    struct mk_buf entry = {0};

    if (g->simplex != NULL) {
        (void)mk_order_submit(g, &(struct mk_logged){mk_logged_Ballot, .u.ballot = *b}, NULL);
        return;
    }
    leader = mk_member_leader(g);
    if (leader != NULL)
        mk_member_send(leader,
                       &(struct mk_member_message){mk_member_message_Ballot, .u.ballot = *b});
    mk_buf_put_u8(&entry, MK_ENTRY_MARK);
    mk_encode(&entry, &mk_logged_type, &(struct mk_logged){mk_logged_Ballot, .u.ballot = *b});
    if (mk_group_leads(g))
        mk_batch_add(g, mk_blob_new(entry.p, entry.n));
    mk_buf_done(&entry);
}

static struct mk_skip_ballot liar_ballot(struct liar *l, struct mk_group *g, unsigned member)
{
    struct mk_key key = l->c->keys[l->member];
    struct mk_skip_ballot b = {.raft_id = mk_state_seat(g->st, &l->c->peers[member]),
                               .place = l->wanted,
                               .attempt = l->attempt++};

    b.withdrawn = liar_draw(l, 8) == 0;
    mk_skip_ballot_sign(&b, &key, &l->c->deployment);
    b.member = l->c->peers[member];
    return b;
}

static void liar_vote(struct liar *l, struct mk_group *g)
{
    const struct mk_skip_ballot *old = (const struct mk_skip_ballot *)(const void *)l->ballots.p;
    const size_t n_old = l->ballots.n / sizeof *old;
    struct mk_skip_ballot b = liar_ballot(l, g, l->member);

    liar_log(g, &b);
    l->counts->votes++;
    mk_member_send_all(g, &(struct mk_member_message){
                              mk_member_message_Stance,
                              .u.stance = {l->wanted.skips, l->wanted.index, l->wanted.number,
                                           (uint8_t)liar_draw(l, MK_STANCE_ANSWERED + 1)}});
    if (!liar_proposes(g))
        return;
    if (n_old > 0) {
        liar_log(g, &old[n_old - 1 - liar_draw(l, mk_min(n_old, 4))]);
        l->counts->replays++;
    }
    b = liar_ballot(l, g, (unsigned)liar_draw(l, l->c->roster.peers.n));
    liar_log(g, &b);
    l->counts->forgeries++;
}

/* --- echoes ----------------------------------------------------------------------------------- */

static void liar_echo(struct liar *l, struct mk_group *g, struct echo *e)
{
    struct mk_member *to = mk_member_of_peer(g, &l->c->peers[e->to]);
    struct mk_member_message m = {e->kind, .u.result = e->report};

    if (to == NULL || !to->up)
        return;
    if (e->kind == mk_member_message_Signatures) {
        mk_head_sign(g->key, &e->head.head, &e->head.signature);
        m = (struct mk_member_message){e->kind, .u.signatures = {&e->head, 1}};
    } else if (e->kind == mk_member_message_Seals) {
        mk_log_point_sign(g->key, &e->seal.point, &e->seal.signature);
        m = (struct mk_member_message){e->kind, .u.seals = {&e->seal, 1}};
    } else {
        l->counts->reports++;
    }
    mk_member_send(to, &m);
}

static void liar_act(struct world *w, void *arg)
{
    struct liar *l = arg;
    struct mk_group *g = liar_group(l);
    struct echo *v = (struct echo *)(void *)l->echoes.p;

    (void)w;
    l->due = false;
    for (size_t i = 0; g != NULL && i < l->echoes.n / sizeof *v; i++)
        liar_echo(l, g, &v[i]);
    mk_buf_clear(&l->echoes);
    if (g != NULL && mk_state_held_roster(g->st) != NULL &&
        mk_state_claim(g->st, &g->key->peer, mk_claim_Settled) == NULL) { /* even in doubt */
        const struct mk_logged e =
            mk_statement_sign(g->st, g->key, (struct mk_claim){mk_claim_Settled});

        (void)mk_order_submit(g, &e, NULL);
    }
    if (g != NULL && !l->waits && l->lies > 0 && liar_draw(l, 2) == 0) {
        l->lies--;
        liar_vote(l, g);
    }
}

static void liar_queue(struct liar *l, const struct echo *e)
{
    mk_buf_put(&l->echoes, e, sizeof *e);
    if (!l->due)
        world_after(l->c->w, liar_draw(l, 3), liar_act, l);
    l->due = true;
}

/* --- watching the others ---------------------------------------------------------------------- */

static void liar_remember(struct liar *l, const struct mk_skip_ballot *b)
{
    const struct mk_skip_ballot *v = (const struct mk_skip_ballot *)(const void *)l->ballots.p;

    for (size_t i = 0; i < l->ballots.n / sizeof *v; i++)
        if (memcmp(&v[i].signature, &b->signature, sizeof b->signature) == 0)
            return;
    mk_buf_put(&l->ballots, b, sizeof *b);
    l->lies = LIES_PER_BALLOT;
}

void liar_applied(struct liar *l, const struct process *p)
{
    struct mk_state *s = p->group->st;
    const struct mk_skip_ballot *b = mk_state_ballot(s, &l->c->peers[p->i]);
    const struct mk_doubt *doubt = mk_state_doubt(s, 0);

    if (p->i == l->member)
        return;
    if (b != NULL)
        liar_remember(l, b);
    if (doubt != NULL && !mk_run_place_eq(&doubt->place, &l->wanted)) {
        l->wanted = doubt->place;
        l->lies = LIES_PER_BALLOT;
    }
    liar_queue(l, &(struct echo){p->i,
                                 mk_member_message_Result,
                                 {mk_state_index(s), *mk_state_log_hash(s), mk_result_of(s)}});
}

static bool liar_decode(void *ret, const struct mk_type *type, const char *prefix,
                        struct mk_bytes message)
{
    const size_t n = strlen(prefix);
    struct mk_arena none = {0};

    return message.n > n && memcmp(message.p, prefix, n) == 0 &&
           mk_decode(ret, type, MK_BYTES(message.p + n, message.n - n), &none, NULL) == 0;
}

void liar_signed(struct liar *l, unsigned member, struct mk_bytes message)
{
    struct echo e = {member};

    if (member == l->member)
        return;
    if (liar_decode(&e.head.head, &mk_head_type, HEAD_PREFIX, message))
        e.kind = mk_member_message_Signatures;
    else if (liar_decode(&e.seal.point, &mk_log_point_type, SEAL_PREFIX, message))
        e.kind = mk_member_message_Seals;
    else
        return;
    liar_queue(l, &e);
}

/* --- leading ---------------------------------------------------------------------------------- */

void liar_lead(struct liar *l)
{
    struct mk_group *g = liar_group(l);

    if (g != NULL && !liar_proposes(g))
        (void)mk_group_transfer(g, &l->c->peers[l->member]);
}

void liar_revive_votes(struct liar *l)
{
    struct mk_group *g;

    jobs_start(l->member);
    world_run(l->c->w, MOMENT_MS);
    liar_lead(l);
    world_run(l->c->w, MOMENT_MS);
    g = liar_group(l);
    for (size_t at = 0; g != NULL && liar_proposes(g) && at < l->ballots.n;
         at += sizeof(struct mk_skip_ballot)) {
        struct mk_skip_ballot b;

        memcpy(&b, l->ballots.p + at, sizeof b);
        if (b.withdrawn || b.place.skips != mk_state_n_skips(g->st))
            continue;
        liar_log(g, &b);
        l->wanted = b.place;
        b = liar_ballot(l, g, l->member);
        liar_log(g, &b);
        l->counts->replays++;
    }
    world_run(l->c->w, MOMENT_MS);
}

static void liar_cut(struct world *w, unsigned a, unsigned b)
{
    world_cut(w, a, b);
    world_cut(w, b, a);
}

void liar_fork(struct liar *l, unsigned victim, uint64_t ms)
{
    struct world *w = l->c->w;

    if (liar_group(l) == NULL || victim == l->member)
        return;
    l->counts->forks++;
    world_disk_copy(w, BACKUP_NODE, l->member, NULL);
    for (unsigned i = 0; i < l->c->n; i++) {
        if (i == victim || i == l->member)
            continue;
        liar_cut(w, i, victim);
        liar_cut(w, i, l->member);
    }
    for (uint64_t t = 0; t < ms && liar_group(l) != NULL; t += FORK_STEP_MS) {
        if (mk_group_leads(liar_group(l)))
            usurp_acknowledge(l->c, liar_group(l), 1u << victim | 1u << l->member);
        else
            usurp_lead(l->c, liar_group(l));
        world_run(w, FORK_STEP_MS);
    }
    world_kill(w, l->member);
    jobs_wipe(l->member);
    world_disk_copy(w, l->member, BACKUP_NODE, NULL);
    world_heal(w);
    jobs_start(l->member);
    l->lies = LIES_PER_BALLOT;
}

struct liar *liar_new(struct cluster *c, unsigned member, struct liar_counts *counts)
{
    struct liar *l = mk_alloc(sizeof *l);

    *l = (struct liar){c, member, counts, .waits = world_chaos(c->w, 3) == 0};
    return l;
}

void liar_free(struct liar *l)
{
    mk_buf_done(&l->echoes);
    mk_buf_done(&l->ballots);
    mk_free(l);
}
