/* removal.c - ending an epoch without a leader, where a minority may lie (spec/trust.md,
 * "Removal").
 *
 *   owners ask --> members pause --> owners confirm an order --> members accept --> it is decided
 *   --> each member rebuilds the state at its point --> signs the change --> starts Raft afresh
 *
 * A liar can stop members, so none of this depends on the rest of the group: it has a conversation
 * and a task of its own, and goes on in a member that has failed. Only a damaged member takes no
 * part. This file keeps the one fact that all promises are in, and pauses sealing by it. */
#include "group/raft/frozen/removal.h"

#include "base/planted.h"
#include "group/certificates/seals.h"
#include "group/raft/frozen/ballot.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/core/written.h"
#include "group/raft/frozen/removal_int.h"
#include "group/roster/switched.h"
#include "group/snapshots/snapshots.h"
#include "state/ordering.h"

/* --- the record ------------------------------------------------------------------------------- */

/* The newest epoch in which this member has promised to seal no more; 0: none. */
static uint64_t removal_ended(const struct mk_removal *r)
{
    const struct mk_opt_ballot *v[] = {&r->record.confirmed, &r->record.lock, &r->record.decision};
    uint64_t epoch = mk_sub_sat(r->record.generation, 1);

    for (size_t i = 0; i < MK_COUNT(v); i++)
        if (v[i]->some)
            epoch = mk_max(epoch, mk_removal_order_epoch(&v[i]->v.order));
    return epoch;
}

/* After each change of the record. */
static void removal_publish(const struct mk_removal *r)
{
    mk_removals_set(r->g, &(struct mk_removals_part){
                              true, removal_ended(r), r->record.generation,
                              r->record.change.some ? &r->record.change.v : NULL, &r->holds});
}

const struct mk_roster *mk_removal_roster(const struct mk_removal *r)
{
    return mk_removals_roster(r->g);
}

const struct mk_trust *mk_removal_trust(const struct mk_removal *r)
{
    return mk_trusted_at(r->g, mk_removal_roster(r)->epoch);
}

size_t mk_removal_quorum(const struct mk_removal *r)
{
    return mk_trust_quorum(mk_removal_trust(r), mk_removal_roster(r));
}

const struct mk_ballot *mk_removal_current(const struct mk_removal *r,
                                           const struct mk_opt_ballot *b)
{
    return b->some && mk_removal_order_epoch(&b->v.order) == mk_removal_roster(r)->epoch ? &b->v
                                                                                         : NULL;
}

const struct mk_removal_order *mk_removal_pending(const struct mk_removal *r)
{
    const struct mk_opt_ballot *d = &r->record.decision;

    return d->some && d->v.order.next.epoch > r->record.generation ? &d->v.order : NULL;
}

/* The pause ends only when the log has reached a later epoch: until then it may be a dropped one.
 */
static void removal_pause(struct mk_removal *r)
{
    const struct mk_roster *before = mk_state_roster_before(r->g->st);
    uint64_t epoch = (before != NULL ? before : mk_state_roster(r->g->st))->epoch;
    bool paused = r->holds || r->g->removals.ended >= epoch;

    if (paused ? !r->g->seals.paused : r->pauses)
        mk_seals_pause(r->g, paused);
    r->pauses = paused;
}

void mk_removal_store(struct mk_removal *r, const struct mk_removal_record *next)
{
    struct mk_removal_record copy;
    struct mk_arena mem = {0};

    mk_datum_copy(&copy, &mk_removal_record_type, next, &mem);
    mk_arena_done(&r->mem);
    r->mem = mem;
    r->record = copy;
    removal_publish(r);
    r->lsn = mk_fact_put(r->g, FACT_REMOVAL, &mk_removal_record_type, &r->record);
    mk_removal_refresh(r);
    mk_group_changed(r->g);
    mk_removal_wake(r->g);
}

bool mk_removal_is_change(const struct mk_removal *r, const struct mk_roster *old,
                          const struct mk_roster_change *c)
{
    struct mk_trust trust = *mk_trusted_at(r->g, old->epoch);

    /* `old` may still be the first roster, whose members may have left before the trust began. */
    return mk_trust_tolerates_liars(&trust, c->roster.epoch) && mk_change_end_head(c) != NULL &&
           mk_trust_check_change(&trust, c, old, NULL) == 0;
}

/* --- our stance ------------------------------------------------------------------------------- */

/* The roster that our highest sealed point proposes. After a restart that entry may not be applied.
 */
static bool removal_find_proposed(const struct mk_group *g, struct mk_roster *ret,
                                  struct mk_arena *arena)
{
    const struct mk_log_point *p = &g->seals.sealed.point;
    const struct mk_entry *e =
        g->drive.raft != NULL ? mk_consensus_entry(g->drive.raft, p->index) : NULL;

    if (mk_state_change_index(g->st) == p->index) {
        *ret = mk_state_draft(g->st)->roster;
        return true;
    }
    return !mk_id_is_zero(&p->state) && e != NULL && e->type == MK_ENTRY_COMMAND &&
           mk_entry_roster(MK_BYTES(e->blob->p, e->blob->n), ret, arena);
}

static void removal_fill_stance(const struct mk_removal *r, struct mk_stance *s,
                                struct mk_arena *arena)
{
    const struct mk_group *g = r->g;
    uint64_t epoch = mk_removal_roster(r)->epoch;

    *s = (struct mk_stance){.record = r->record,
                            .raft_id = g->found.known ? g->found.raft_id : 0,
                            .paused = mk_removals_pause(r->g),
                            .vouch = {r->restart.vouched, r->restart.vouch}};
    if (r->wish_ns != 0)
        s->record.wish = r->wish;
    s->vouched = s->paused && mk_rejoin_has_vouched(g, epoch + 1);
    if (s->paused && g->seals.sealed.point.epoch == epoch) {
        s->sealed = (struct mk_opt_order_sealed){true, mk_sealed_of(&g->seals.sealed)};
        s->proposed.some = removal_find_proposed(g, &s->proposed.v, arena);
    }
    s->acceptance.some = mk_removal_current(r, &r->record.lock) != NULL;
    if (s->acceptance.some)
        mk_ballot_sign(&r->record.lock.v, &s->acceptance.v, MK_VOTE_ACCEPT, g->key);
}

void mk_removal_refresh(struct mk_removal *r)
{
    struct mk_removal_message m = {.tag = mk_removal_message_Stance};
    struct mk_arena scratch = {0}, mem = {0};
    struct mk_buf now = {0};

    removal_pause(r);
    removal_fill_stance(r, &m.u.stance, &scratch);
    mk_encode(&now, &mk_removal_message_type, &m);
    if (!mk_bytes_eq(mk_buf_bytes(&now), mk_buf_bytes(&r->saying))) {
        mk_datum_copy(&r->own, &mk_stance_type, &m.u.stance, &mem);
        mk_arena_done(&r->own_mem);
        r->own_mem = mem;
        mk_buf_clear(&r->saying);
        mk_buf_put(&r->saying, now.p, now.n);
        for (unsigned i = 0; i < r->n_parties; i++)
            r->parties[i]->told = false;
    }
    mk_buf_done(&now);
    mk_arena_done(&scratch);
}

/* --- the work --------------------------------------------------------------------------------- */

static void removal_run(struct mk_task *t)
{
    struct mk_removal *r = mk_container_of(t, struct mk_removal, task);
    struct mk_group *g = r->g;
    uint64_t at;

    if (g->life.state == MK_GROUP_DAMAGED || mk_life_has_given_up(g))
        return;
    if (r->wish_ns != 0 && mk_now(g->env) >= r->wish_ns) {
        r->wish_ns = 0;
        r->holds = false;
    }
    mk_removal_refresh(r);
    mk_talk_judge(r);
    mk_agree_turn(r);
    at = mk_restart_turn(r);
    mk_store_wait_cancel(&r->wait);
    if (r->lsn > mk_store_durable(g->store))
        mk_store_wait(g->store, &r->wait, r->lsn);
    else
        at = mk_min(mk_min(at, mk_talk_tell(r)), mk_rebuild_tell(r));
    if (r->wish_ns != 0)
        at = mk_min(at, r->wish_ns);
    if (at == UINT64_MAX)
        mk_timer_stop(&r->timer);
    else
        mk_timer_start(g->env, &r->timer, at);
}

void mk_removal_wake(struct mk_group *g)
{
    if (g->removal != NULL)
        mk_later(g->env, &g->removal->task);
}

static void removal_timer_cb(struct mk_timer *t)
{
    mk_removal_wake(mk_container_of(t, struct mk_removal, timer)->g);
}

static void removal_durable(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_removal, wait)->g;

    if (status != 0)
        mk_group_fail(g, status, "the disk failed");
    mk_group_changed(g);
    mk_removal_wake(g);
}

static struct mk_removal *removal_of(struct mk_group *g)
{
    struct mk_removal *r = g->removal;

    if (r != NULL)
        return r;
    r = mk_alloc(sizeof *r);
    r->g = g;
    r->task.cb = removal_run;
    r->timer.cb = removal_timer_cb;
    r->wait.cb = removal_durable;
    if (mk_state_index(g->st) == 0)
        mk_state_snapshot(g->st, &r->pristine);
    g->removal = r; /* tidy: ok, this file's part */
    removal_publish(r);
    return r;
}

/* A blank member learns the rosters before it knows that Raft orders the log. */
static void removal_learn_shown(struct mk_group *g)
{
    const struct mk_roster_change *c = mk_ended_change(g, mk_rosters_epoch(g));
    struct mk_arena arena = {0};
    struct mk_roster old;

    if (c != NULL && mk_fact_get(g->disk, &old, FACT_ENDED_ROSTER, &mk_roster_type, &arena) &&
        old.epoch + 1 == c->roster.epoch)
        mk_removal_learn(g, &old, c);
    mk_arena_done(&arena);
}

void mk_removal_open(struct mk_group *g)
{
    struct mk_bytes pc;
    struct mk_removal *r;
    bool stored = mk_store_get(g->disk, &pc, FACT_REMOVAL) == 0;

    if (!stored && !mk_trusted_doubts(g))
        return;
    r = removal_of(g);
    mk_arena_done(&r->mem);
    if (!stored || g->life.state == MK_GROUP_DAMAGED ||
        mk_decode(&r->record, &mk_removal_record_type, mk_arena_bytes(&r->mem, pc), &r->mem,
                  NULL) != 0)
        r->record = (struct mk_removal_record){0};
    if (MK_PLANTED(FORGOTTEN_ROUND))
        r->record.confirmed.some = r->record.lock.some = false;
    removal_publish(r);
    removal_pause(r);
    if (g->found.known && g->life.state != MK_GROUP_DAMAGED)
        removal_learn_shown(g);
    mk_removal_wake(g);
}

void mk_removal_store_again(struct mk_group *g)
{
    if (g->removal != NULL)
        mk_removal_store(g->removal, &g->removal->record);
}

void mk_removal_close(struct mk_group *g)
{
    struct mk_removal *r = g->removal;

    if (r == NULL)
        return;
    g->removal = NULL; /* tidy: ok, this file's part */
    mk_removals_set(g, &(struct mk_removals_part){0});
    mk_later_cancel(&r->task);
    mk_timer_stop(&r->timer);
    mk_store_wait_cancel(&r->wait);
    mk_restart_stop(r);
    mk_rebuild_close(r);
    mk_talk_close(r, /* barred_only= */ false);
    mk_buf_done(&r->pristine);
    mk_buf_done(&r->saying);
    mk_arena_done(&r->own_mem);
    mk_arena_done(&r->mem);
    mk_free(r);
}

bool mk_removal_halts(struct mk_group *g)
{
    if (g->removal == NULL || mk_removal_pending(g->removal) == NULL)
        return false;
    mk_seals_open(g);
    mk_rebuild_keep_log(g->removal);
    mk_life_halt(g, "a removal is decided: it rebuilds its state, and then goes on by itself");
    return true;
}

void mk_removal_learn(struct mk_group *g, const struct mk_roster *old,
                      const struct mk_roster_change *c)
{
    struct mk_removal_record next;
    struct mk_removal *r;

    if (mk_change_end_head(c) == NULL)
        return;
    r = removal_of(g);
    if (c->roster.epoch <= mk_removal_roster(r)->epoch)
        return;
    mk_snap_judge_learn(g, old, c);
    if (g->found.known)
        mk_switched_learn(g, old, c);
    next = r->record;
    next.change = (struct mk_opt_order_change){true, *c};
    next.before = (struct mk_opt_order_roster){true, *old};
    next.wish = MK_ZERO_ID;
    r->wish_ns = 0;
    r->holds = false;
    mk_removal_store(r, &next);
}

/* Changes that came by the log, or in a snapshot. */
static void removal_follow_state(struct mk_group *g)
{
    uint64_t epoch = mk_state_roster(g->st)->epoch - (mk_state_draft(g->st) != NULL);
    const struct mk_roster_change *c = mk_state_change(g->st, epoch);
    const struct mk_roster_change *earlier = mk_state_change(g->st, epoch - 1);

    if (c != NULL && (g->removal == NULL || epoch > mk_removal_roster(g->removal)->epoch))
        mk_removal_learn(g, earlier != NULL ? &earlier->roster : &g->plan.roster, c);
}

void mk_removal_turn(struct mk_group *g)
{
    struct mk_removal *r;
    uint64_t seen;

    if (mk_state_tolerates_liars(g->st))
        removal_follow_state(g);
    r = g->removal;
    if (r == NULL)
        return;
    removal_pause(r);
    seen = 4 * mk_rosters_epoch(g) + (g->found.known ? 2 : 0) + (g->rejoin.sign_wait ? 1 : 0);
    if (seen == r->seen)
        return;
    r->seen = seen;
    for (unsigned i = 0; i < r->n_parties; i++)
        r->parties[i]->judged = 0;
    mk_removal_wake(g);
}

/* --- what it means for the rest --------------------------------------------------------------- */

/* A member of generation 0 need not ask: one of a later generation neither answers it nor calls. */
bool mk_removal_shares_raft(const struct mk_group *g, const struct mk_member *m)
{
    const struct mk_party *p;

    if (mk_removal_generation(g) == 0 || MK_PLANTED(MIXED_GENERATIONS))
        return true;
    p = mk_talk_party(g->removal, &m->peer);
    return p != NULL && p->stance.record.generation == mk_removal_generation(g);
}
