/* life.c - see life.h. */
#include "life.h"
#include "group/core/order.h"
#include "group/group_int.h"
#include "liars/signatures.h"
#include "outcomes.h"
#include "preempt.h"
#include "senders.h"
#include "state/runs.h"

#include <inttypes.h>
#include <string.h>

#define HEAD_PREFIX "mosaik.head.v1"
#define ROUNDS 3u
#define FAULTS_MAX 4u /* of one round */
#define POLL_MS 250u
#define ATTEMPTS_MAX 16u /* at one run; the pauses between them add up to two hours */
#define NOBODY (~0u)

struct committee {
    unsigned n;
    enum mk_trust_rule trust;
    bool liar; /* only where one member cannot fork */
};

static const struct committee committees[] = {{4, MK_TRUST_MAJORITY, true},
                                              {5, MK_TRUST_TWO_THIRDS, true},
                                              {4, MK_TRUST_MAJORITY, true},
                                              {3, MK_TRUST_ALL},
                                              {4, MK_TRUST_ALL},
                                              {5, MK_TRUST_ALL},
                                              {3, MK_TRUST_MAJORITY},
                                              {4, MK_TRUST_MAJORITY}};
#define WITH_LIAR 3u /* the first rows */

struct life {
    const struct life_options *o;
    struct cluster *c;
    struct world *w;
    struct senders *senders;
    struct liar *liar; /* NULL: none */
    unsigned liar_member;
    unsigned roster, next; /* members as bits: the present ones, and those that the owners want */
    uint64_t limit_ms;
    uint64_t doubts; /* how often a member has applied an entry in doubt */
    bool wiped, upgraded, forked;
};

struct life_counts life_counts;
static struct life *living;

static uint64_t draw(const struct life *x, uint64_t below)
{
    return world_chaos(x->w, below);
}

static bool has(unsigned bits, unsigned i)
{
    return (bits >> i & 1) != 0;
}

static unsigned honest(const struct life *x)
{
    return x->roster & ~(x->liar != NULL ? 1u << x->liar_member : 0);
}

static unsigned draw_member(const struct life *x, unsigned bits)
{
    for (uint64_t n = draw(x, (uint64_t)__builtin_popcount(bits)); n > 0; n--)
        bits &= bits - 1;
    return (unsigned)__builtin_ctz(bits);
}

static void say(const struct life *x, const char *what, unsigned which)
{
    if (x->o->print)
        printf("%7" PRIu64 " %s %u\n", world_time(x->w), what, which);
}

/* The quorum may need a very slow member, which runs its whole log again at each of its retries. */
static uint64_t patience_ms(const struct life *x)
{
    return 120000 + 10000 * x->limit_ms;
}

/* --- watching --------------------------------------------------------------------------------- */

static void print_entry(const struct life *x, const struct process *p, uint64_t index)
{
    struct mk_state *s = p->group->st;
    const struct mk_order_entry e = mk_order_entry(p->group, index);
    const struct mk_skip_ballot *own = mk_state_ballot(s, &x->c->peers[p->i]);

    printf("%7" PRIu64 " member %u applies %" PRIu64 " of kind %d: %" PRIu64 " skips",
           world_time(x->w), p->i, index, e.is_input && e.bytes.n > 1 ? e.bytes.p[1] : -1,
           mk_state_n_skips(s));
    if (mk_state_in_doubt(s))
        printf(", in doubt from %" PRIu64 "%s", mk_state_doubt_index(s),
               mk_state_must_rewind(s) ? ", must rewind" : "");
    if (own != NULL)
        printf(", has %s %" PRIu64 ".%u in attempt %u", own->withdrawn ? "withdrawn" : "voted on",
               own->place.index, own->place.number, own->attempt);
    printf("\n");
}

static void applied(void *arg, uint64_t index)
{
    const struct process *p = arg;
    struct life *x = living;

    if (p->group == NULL || x->senders == NULL)
        return;
    if (x->o->print)
        print_entry(x, p, index);
    x->doubts += mk_state_in_doubt(p->group->st);
    outcomes_applied(p);
    if (x->liar != NULL)
        liar_applied(x->liar, p);
}

static void signed_by(void *arg, const struct mk_peer *signer, struct mk_bytes message,
                      const struct mk_roster_change *change)
{
    const size_t n = sizeof HEAD_PREFIX - 1;
    const struct life *x = arg;
    struct mk_arena none = {0};
    struct mk_head h;
    unsigned member = 0;

    while (member < x->c->n && !mk_peer_eq(&x->c->peers[member], signer))
        member++;
    if (member == x->c->n)
        return;
    for (size_t i = 0; change != NULL && i < change->heads.n; i++)
        outcomes_signed(member, &change->heads.v[i]);
    if (message.n > n && memcmp(message.p, HEAD_PREFIX, n) == 0 &&
        mk_decode(&h, &mk_head_type, MK_BYTES(message.p + n, message.n - n), &none, NULL) == 0)
        outcomes_signed(member, &h);
    if (x->liar != NULL)
        liar_signed(x->liar, member, message);
}

static void give_up(const struct life *x, const char *what)
{
    struct mk_group_status s;

    for (unsigned i = 0; i < x->c->n; i++) {
        const struct mk_group *g = cluster_group(x->c, i);

        if (g == NULL)
            continue;
        cluster_status(x->c, i, &s);
        (void)fprintf(stderr,
                      "  %s %u, slowness %u, %s, epoch %" PRIu64 ", applied %" PRIu64 " of %" PRIu64
                      ", in doubt from %" PRId64 ": %s\n",
                      i == x->liar_member ? "liar" : "member", i, jobs_host(i)->slowness,
                      mk_group_state_name(s.state), s.epoch, s.applied, s.last,
                      (int64_t)mk_state_doubt_index(g->st), s.why);
    }
    (void)fprintf(stderr, "  a sender was last told: %s\n", senders_last_fault(x->senders));
    cluster_violation("%s", what);
}

/* --- inputs ----------------------------------------------------------------------------------- */

/* Under the default trust, an uneven job is only safe while its fast member can be heard. */
static struct job draw_job(const struct life *x)
{
    static const enum job_kind kinds[] = {
        JOB_GOOD,       JOB_GOOD,    JOB_GOOD,  JOB_BORDERLINE, JOB_BORDERLINE,
        JOB_BORDERLINE, JOB_ENDLESS, JOB_CRASH, JOB_HALT,       JOB_DEPENDENT,
        JOB_FLAKY,      JOB_FLAKY,   JOB_UNEVEN};
    const enum job_kind kind = kinds[draw(x, MK_COUNT(kinds) - (x->c->o.trust == MK_TRUST_ALL))];
    const uint64_t percent =
        kind == JOB_GOOD ? draw(x, 11) : 30 + draw(x, draw(x, 4) == 0 ? 270 : 80);

    return (struct job){kind, (unsigned)percent, draw_member(x, x->roster)};
}

static uint32_t send_job(struct life *x, unsigned sender, struct job j, bool certified)
{
    const uint32_t job = jobs_add(j);

    for (unsigned i = 0; i < j.timers; i++)
        (void)jobs_add(draw_job(x));
    say(x, "a sender sends a job of kind", j.kind);
    senders_send(x->senders, sender, job, certified || x->c->o.trust != MK_TRUST_ALL);
    return job;
}

static void send_some(struct life *x)
{
    const unsigned sender = (unsigned)draw(x, SENDERS);

    for (uint64_t n = 1 + draw(x, 2) * draw(x, 4); n > 0; n--) {
        struct job j = draw_job(x);

        j.timers = draw(x, 8) == 0 ? 1 + (unsigned)draw(x, 3) : 0;
        (void)send_job(x, sender, j, draw(x, 3) == 0);
    }
    if (x->c->o.trust == MK_TRUST_ALL && draw(x, 2) == 0)
        senders_query(x->senders, (unsigned)draw(x, SENDERS));
}

/* --- faults ----------------------------------------------------------------------------------- */

static void stop(struct life *x, unsigned i)
{
    const bool power = draw(x, 2) == 0;

    say(x, power ? "the power fails at member" : "killed: member", i);
    (power ? world_crash : world_kill)(x->w, i);
    life_counts.restarts++;
}

static void start(const struct life *x, unsigned bits)
{
    for (unsigned i = 0; i < x->c->n; i++)
        if (has(bits, i))
            jobs_start(i);
}

static void restart(struct life *x, unsigned bits)
{
    for (unsigned i = 0; i < x->c->n; i++)
        if (has(bits, i))
            stop(x, i);
    start(x, bits);
}

/* A member without its disk counts as down, and so does a liar. So a round has only one of them. */
static bool may_lose_member(const struct life *x)
{
    return x->liar == NULL && !x->wiped && x->next == x->roster;
}

static void wipe(struct life *x, unsigned i)
{
    stop(x, i);
    say(x, "wiped: member", i);
    jobs_wipe(i);
    jobs_start(i);
    x->wiped = true;
    life_counts.wipes++;
}

static void replace(struct life *x, unsigned i)
{
    const unsigned spare = 1u << (x->c->n - 1);

    if (has(x->roster, x->c->n - 1))
        return;
    say(x, "the owners replace member", i);
    x->next = (x->roster & ~(1u << i)) | spare;
    start(x, spare);
    (void)cluster_propose(x->c, x->next);
}

static void upgrade(struct life *x)
{
    if (x->upgraded)
        return;
    x->upgraded = true;
    jobs_set_upgrade(draw_job(x));
    say(x, "all are upgraded, with a job of kind", jobs_get(0)->kind);
    for (unsigned i = 0; i < x->c->n; i++)
        jobs_host(i)->upgraded = true;
    for (unsigned i = 0; i < x->c->n; i++)
        if (world_is_up(x->w, i))
            restart(x, 1u << i);
}

static void snapshot(struct life *x)
{
    say(x, "snapshots are asked of members", x->roster);
    for (unsigned i = 0; i < x->c->n; i++) {
        struct mk_group *g = cluster_group(x->c, i);

        if (g == NULL || !g->order.is_open)
            continue;
        mk_snap_vacate(g);
        mk_group_snapshot(g);
    }
}

static void lie(struct life *x)
{
    const unsigned victim = draw_member(x, honest(x));

    if (world_uses_simplex()) { /* it leads in its turn anyway, and there is only one log */
        liar_revive_votes(x->liar);
        return;
    }
    if (draw(x, 6) > 0) {
        say(x, "the lead is asked for by liar", x->liar_member);
        liar_lead(x->liar);
        return;
    }
    say(x, "the liar shows another log to member", victim);
    x->forked = true;
    liar_fork(x->liar, victim, draw(x, 1000 + 4 * x->limit_ms));
}

static void fault(struct life *x)
{
    const unsigned i = draw_member(x, x->roster), some = (unsigned)draw(x, 1u << x->c->n);
    const uint64_t what = draw(x, x->liar != NULL ? 16 : 12);

    if (what < 3) {
        restart(x, what == 0 ? x->roster : x->roster & (some | 1u << i));
    } else if (what == 3) {
        stop(x, i);
    } else if (what < 6) {
        say(x, "a partition has the members", some);
        world_partition(x->w, some | draw(x, 1u << SENDERS) << SENDERS_NODE);
        life_counts.partitions++;
    } else if (what == 6) {
        say(x, "all is healed for members", x->roster);
        world_heal(x->w);
        start(x, x->roster);
    } else if (what == 7) {
        snapshot(x);
    } else if (what == 8) {
        upgrade(x);
    } else if (what >= 12) {
        lie(x);
    } else if (what < 11 && may_lose_member(x)) {
        (what == 9 ? wipe : replace)(x, i);
    } else if (what < 11 && x->liar != NULL && world_uses_simplex() && x->next == x->roster) {
        replace(x, draw_member(x, honest(x)));
    } else {
        send_some(x);
    }
}

struct doubts_wait {
    const struct life *x;
    uint64_t doubts;
};

static bool has_doubted(void *arg)
{
    const struct doubts_wait *until = arg;

    return until->x->doubts >= until->doubts;
}

/* The steps of a vote take a millisecond each, between runs that take seconds. */
static void run_to_a_moment(struct life *x)
{
    if (draw(x, 4) == 0) {
        world_run(x->w, draw(x, 3 * x->limit_ms));
        return;
    }
    (void)world_run_until(x->w, has_doubted, &(struct doubts_wait){x, x->doubts + draw(x, 8)},
                          1000 + 2 * x->limit_ms);
    if (draw(x, 2) == 0)
        world_run(x->w, draw(x, 2) * x->limit_ms);
    for (uint64_t n = draw(x, 80); n > 0; n--)
        (void)world_step(x->w);
}

/* --- settling --------------------------------------------------------------------------------- */

static uint64_t step_of(const struct mk_group *g)
{
    return jobs_step(mk_state_machine(g->st));
}

/* Every honest member signs, has applied the same log, and has nothing left to run or decide. */
static bool is_settled(const struct life *x)
{
    const int leader = cluster_leader(x->c);
    const struct mk_group *l = leader >= 0 ? cluster_group(x->c, (unsigned)leader) : NULL;

    for (unsigned i = 0; l != NULL && i < x->c->n; i++) {
        struct mk_group *g = cluster_group(x->c, i);

        if (has(honest(x), i) &&
            (g == NULL || mk_clock(g->env) > mk_now(g->env) || mk_state_in_doubt(g->st) ||
             g->rejoin.sign_wait || jobs_has_timers(mk_state_machine(g->st)) ||
             mk_state_index(g->st) != mk_order_index(l, MK_ORDER_LAST) ||
             (g->life.state != MK_GROUP_FOLLOWING && g->life.state != MK_GROUP_LEADING)))
            return false;
    }
    return l != NULL && (!x->c->may_switch || l->simplex != NULL) && x->next == x->roster &&
           mk_group_settled(l);
}

/* The owners ask until the new roster has taken over, and then stop the member that has left. */
static void pursue_replacement(struct life *x)
{
    const int leader = cluster_leader(x->c);
    struct mk_group *g = leader >= 0 ? cluster_group(x->c, (unsigned)leader) : NULL;

    if (g == NULL || x->next == x->roster)
        return;
    if (!mk_roster_has(mk_group_roster(g), &x->c->peers[x->c->n - 1])) {
        (void)cluster_propose(x->c, x->next);
    } else if (mk_group_settled(g)) {
        world_kill(x->w, (unsigned)__builtin_ctz(x->roster & ~x->next));
        x->roster = x->next;
        life_counts.replacements++;
    }
}

/* Members that retry without end would take very long to use up patience_ms(). */
static void check_progress(const struct life *x, const struct mk_group *g)
{
    const struct mk_doubt *first = mk_state_doubt(g->st, 0);

    if (g->life.state == MK_GROUP_FAILED)
        give_up(x, "an honest member has stopped");
    if (first != NULL && first->attempt >= ATTEMPTS_MAX)
        give_up(x, "an honest member tries one run again and again");
}

/* A lying leader can always stop Raft, so it is deposed. It may lie on as a follower. */
static void poll(struct life *x)
{
    if (x->liar != NULL && !world_uses_simplex() && cluster_leader(x->c) == (int)x->liar_member)
        world_kill(x->w, x->liar_member);
    pursue_replacement(x);
    world_run(x->w, POLL_MS);
    for (unsigned i = 0; i < x->c->n; i++)
        if (has(honest(x), i) && cluster_group(x->c, i) != NULL)
            check_progress(x, cluster_group(x->c, i));
}

/* false: it is still not settled after ms. */
static bool settle_within(struct life *x, uint64_t ms)
{
    const uint64_t end = world_time(x->w) + ms;
    uint32_t job = 0;
    unsigned calm = 0; /* polls in a row, so that the disks have caught up too */

    say(x, "all is healed, to settle members", x->roster);
    world_heal(x->w);
    start(x, x->roster | x->next);
    if (x->liar != NULL && draw(x, 3) == 0)
        world_kill(x->w, x->liar_member);
    while (world_time(x->w) < end) {
        if (job == 0 ||
            (senders_has_ended(x->senders, job) && !senders_was_answered(x->senders, job)))
            job = send_job(x, 0, (struct job){JOB_GOOD}, /* certified= */ true);
        poll(x);
        calm = senders_was_answered(x->senders, job) && is_settled(x) ? calm + 1 : 0;
        if (calm == 2) {
            x->wiped = false;
            return true;
        }
    }
    return false;
}

/* A member that has applied a liar's other log may need the owners' help. */
static bool settle(struct life *x)
{
    if (settle_within(x, x->forked ? 5000 + 20 * x->limit_ms : patience_ms(x)))
        return true;
    if (!x->forked)
        give_up(x, "writes do not resume");
    return false;
}

static bool is_answered(void *arg)
{
    return senders_was_answered(((const struct life *)arg)->senders, jobs_count() - 1);
}

/* A member that has answered is silent for a while, so it cannot prevent a skip. */
static void send_and_silence(struct life *x)
{
    const unsigned leader = (unsigned)cluster_leader(x->c);

    (void)send_job(x, 0, (struct job){JOB_FLAKY}, /* certified= */ false);
    (void)world_run_until(x->w, is_answered, x, x->limit_ms);
    world_isolate(x->w, leader);
    world_run(x->w, 5000);
    (void)settle(x);
}

/* The fast member answers at once, and so must keep the others from skipping the job. */
static void send_uneven(struct life *x)
{
    (void)send_job(x, 0, (struct job){JOB_UNEVEN, .fast = (unsigned)cluster_leader(x->c)},
                   /* certified= */ false);
    world_run(x->w, 3 * x->limit_ms);
    (void)settle(x);
}

/* --- the end ---------------------------------------------------------------------------------- */

static void check_members(const struct life *x)
{
    const struct mk_group *first = cluster_group(x->c, (unsigned)__builtin_ctz(honest(x)));
    const struct mk_id hash = mk_state_hash(first->st);

    outcomes_finalize(step_of(first), "the last state");
    if (outcomes_skips(step_of(first)) != mk_state_n_skips(first->st))
        give_up(x, "the runs that were skipped are not those that the log has decided");
    for (unsigned i = 0; i < x->c->n; i++) {
        struct mk_group *g = has(honest(x), i) ? cluster_group(x->c, i) : NULL;
        const struct mk_id own = g != NULL ? mk_state_hash(g->st) : hash;

        if (!mk_id_eq(&own, &hash))
            give_up(x, "honest members end in different states");
        if (g == NULL)
            continue;
        if (x->liar == NULL && g->conflicts != NULL)
            give_up(x, "there is evidence against an honest member");
        life_counts.snapshots += g->snap_install.n_done;
    }
    replays_check(x->c, honest(x), /* settled= */ true, &life_counts.replays);
}

static void count_outcomes(void)
{
    for (uint32_t job = 0; job < jobs_count(); job++) {
        life_counts.ran[jobs_get(job)->kind] += outcomes_of(job) == OUTCOME_RAN;
        life_counts.skipped[jobs_get(job)->kind] += outcomes_of(job) == OUTCOME_SKIPPED;
    }
}

/* --- a seed ----------------------------------------------------------------------------------- */

/* Hosts differ by a factor of three at most, except that one may be very slow. */
static void draw_hosts(struct life *x)
{
    for (unsigned i = 0; i < x->c->n; i++) {
        *jobs_host(i) = (struct job_host){draw(x, 2) == 0 ? 1 : 1 + (unsigned)draw(x, 3)};
        jobs_host(i)->restarts = draw(x, 2) == 0;
        jobs_host(i)->yields = preempt_is_used() && draw(x, 4) > 0;
        if (draw(x, 4) == 0)
            world_disk_speed(x->w, i, 2000, 8000);
    }
    if (draw(x, 4) == 0)
        jobs_host(draw_member(x, x->roster))->slowness = JOBS_SLOWEST;
}

static bool is_at_level_six(void *arg)
{
    const struct life *x = arg;

    for (unsigned i = 0; i < x->c->roster.peers.n; i++)
        if (mk_group_level(cluster_group(x->c, i)) < MK_PROTOCOL_SKIPS)
            return false;
    return true;
}

static void found(struct life *x, uint64_t seed)
{
    static const uint64_t limits_ms[] = {100, 100, 500, 500, 5000};
    const struct committee *k =
        x->o->switches ? &(struct committee){.n = 4, .trust = MK_TRUST_MAJORITY}
                       : &committees[seed % (x->o->liar ? WITH_LIAR : MK_COUNT(committees))];

    x->limit_ms = limits_ms[seed % MK_COUNT(limits_ms)];
    jobs_pace_queries = preempt_is_used() && seed % 3 > 0;
    x->c = jobs_open((struct cluster_options){.seed = seed,
                                              .n = k->n,
                                              .spares = !k->liar || world_uses_simplex(),
                                              .trust = k->trust,
                                              .snapshot_entries = seed % 7 < 2 ? 12 : 0,
                                              .applied = applied},
                     x->limit_ms, &life_counts.jobs);
    jobs_query_ms = jobs_pace_queries ? 80 : 0;
    x->w = x->c->w;
    x->roster = x->next = (1u << k->n) - 1;
    world_hash_bytes(x->w, false);
    world_kill(x->w, k->n);
    draw_hosts(x);
    x->liar_member = k->liar ? draw_member(x, x->roster) : NOBODY;
    outcomes_open(x->c, k->liar ? 1u << x->liar_member : 0);
    signatures_watch(signed_by, x);
    x->senders = senders_new(x->c, (uint32_t)(20000 + 20 * x->limit_ms));
    if (!world_run_until(x->w, is_at_level_six, x, patience_ms(x)))
        give_up(x, "the committee does not reach protocol 6");
    x->c->o.unfounded = true; /* or a wiped founder could begin another history */
    (void)settle(x);
    if (x->o->switches) {
        cluster_allow_switch(x->c);
        restart(x, x->roster);
        world_run(x->w, 1500 + draw(x, 1200));
    }
    if (k->liar) {
        x->liar = liar_new(x->c, x->liar_member, &life_counts.lies);
        jobs_host(x->liar_member)->reckless = draw(x, 2) == 0;
        life_counts.liars++;
    }
}

/* false: a fork has left the committee unsettled. */
static bool live(struct life *x)
{
    for (unsigned round = 0; round < ROUNDS; round++) {
        if (x->liar != NULL && draw(x, 2) == 0) {
            jobs_start(x->liar_member);
            liar_lead(x->liar);
        }
        send_some(x);
        for (uint64_t n = draw(x, FAULTS_MAX + 1); n > 0; n--) {
            run_to_a_moment(x);
            fault(x);
        }
        run_to_a_moment(x);
        if (!x->forked && draw(x, 4) == 0)
            replays_check(x->c, honest(x), /* settled= */ false, &life_counts.replays);
        if ((round + 1 == ROUNDS || draw(x, 3) > 0) && !settle(x))
            return false;
    }
    if (x->c->o.trust == MK_TRUST_ALL)
        (draw(x, 2) == 0 ? send_uneven : send_and_silence)(x);
    if (x->liar == NULL)
        return true;
    liar_revive_votes(x->liar);
    return settle(x);
}

uint64_t life_run(uint64_t seed, const struct life_options *o)
{
    struct life x = {o};
    uint64_t hash;

    living = &x;
    found(&x, seed);
    if (live(&x))
        check_members(&x);
    count_outcomes();
    hash = world_hash(x.w);
    signatures_watch(NULL, NULL);
    senders_free(x.senders);
    jobs_close();
    outcomes_close();
    if (x.liar != NULL)
        liar_free(x.liar);
    living = NULL;
    return hash;
}
