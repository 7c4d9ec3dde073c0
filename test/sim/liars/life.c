/* life.c - see life.h. */
#include "life.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/snapshots/snapshots.h"
#include "group/raft/frozen/removal_int.h"
#include "ledger.h"
#include "state/statements.h"
#include "tactics.h"
#include "writers.h"

#include <mosaik/conflict.h>
#include <mosaik/network.h>
#include <mosaik/replay.h>

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define PATIENCE_MS 60000u
#define FLOOD_EVERY 5000u /* seeds */
#define LONG_EVERY 250u   /* seeds */
#define OPERATORS_NONCE 424242u
#define GIVE_UP_MS 3000u
#define REST_MS 660000u /* longer than an admission lasts */

/** One seed. */
struct life {
    const struct mode *mode;
    struct cluster *c;
    struct audit *audit;
    struct writers *writers;
    struct liars *liars; /* NULL: none, or not yet */
    unsigned liar_bits;
    bool replacing;
    struct mk_peer listed[CLUSTER_MEMBERS_MAX + WRITERS];
    struct mk_acl_clause clause;
    struct mk_acl_composition acl;
};

struct tally tally;
static struct life *living;

static uint64_t draw(struct life *x, uint64_t below)
{
    return world_chaos(x->c->w, below);
}

static bool has(unsigned bits, unsigned i)
{
    return (bits >> i & 1) != 0;
}

static unsigned draw_member(struct life *x, unsigned bits)
{
    unsigned i;

    do
        i = (unsigned)draw(x, x->c->n);
    while (!has(bits, i));
    return i;
}

static unsigned honest(const struct life *x)
{
    return audit_roster(x->audit) & ~x->liar_bits;
}

static void demand(struct life *x, bool ok, const char *what)
{
    struct mk_group_status s;

    if (ok)
        return;
    for (unsigned i = 0; i < x->c->n; i++) {
        cluster_status(x->c, i, &s);
        fprintf(stderr, "  %s %u %s, epoch %" PRIu64 ", applied %" PRIu64 " of %" PRIu64 ": %s\n",
                has(x->liar_bits, i) ? "liar" : "member", i, mk_group_state_name(s.state), s.epoch,
                s.applied, s.last, s.why);
    }
    fprintf(stderr, "  a writer was last told: %s\n", writers_last_fault(x->writers));
    cluster_violation("no progress: %s", what);
}

static void demand_writes(struct life *x, const char *what)
{
    demand(x, writers_until_certified(x->writers, PATIENCE_MS), what);
}

static void heal(struct life *x)
{
    for (unsigned i = 0; i < x->c->n; i++)
        if (has(honest(x), i) && !world_is_up(x->c->w, i))
            world_restart(x->c->w, i);
}

static void crash(struct life *x, unsigned i)
{
    const struct mk_group *g = cluster_group(x->c, i);

    if (!world_is_up(x->c->w, i))
        return;
    if (g != NULL && g->removal != NULL && g->removal->lsn > mk_store_durable(g->store))
        audit_lose_confirmation(x->audit, i);
    world_crash(x->c->w, i);
    tally.events[EVENT_CRASH]++;
}

/* Spares are down until a roster names them, which saves their links. */
static void start(struct life *x, unsigned members)
{
    for (unsigned i = 0; i < x->c->n; i++)
        if (has(members, i) && !world_is_up(x->c->w, i))
            world_restart(x->c->w, i);
}

/* --- with liars ------------------------------------------------------------------------------- */

static void mishap(struct life *x)
{
    switch (draw(x, 8)) {
    case 0:
        crash(x, draw_member(x, honest(x)));
        break;
    case 1:
        for (unsigned i = 0; i < x->c->n; i++)
            if (has(honest(x), i))
                crash(x, i);
        heal(x);
        break;
    case 2:
        world_partition(x->c->w, draw(x, 1u << x->c->n));
        tally.events[EVENT_PARTITION]++;
        world_run(x->c->w, draw(x, 800));
        break;
    default:
        heal(x);
    }
}

static bool has_prepared(void *arg)
{
    int leader = cluster_leader(arg);

    return leader < 0 || cluster_group(arg, (unsigned)leader)->order.next_roster == NULL;
}

/* The owners replace an honest member with the second spare, through whoever leads. */
static void propose_replacement(struct life *x)
{
    unsigned spare = 2u << x->mode->n;
    unsigned next = (audit_roster(x->audit) & ~(1u << draw_member(x, honest(x)))) | spare;

    if (x->replacing || cluster_leader(x->c) < 0 || x->c->n < x->mode->n + 2)
        return;
    start(x, spare);
    audit_allow_roster(x->audit, next);
    x->replacing = cluster_propose(x->c, next) == 0;
    if (draw(x, 4) > 0) /* most lies are to meet a change that is in the log */
        world_run_until(x->c->w, has_prepared, x->c, 1000);
    world_run(x->c->w, draw(x, 8));
}

/* Besides the lies, a seed may have an honest member wiped or replaced, but not both. */
static void storm(struct life *x, bool changes_members)
{
    uint64_t change = changes_members ? draw(x, 5) : UINT64_MAX;

    x->liars = liars_new(x->c, x->audit, x->liar_bits, &tally.lies);
    if (change == 0)
        liars_may_wipe(x->liars);
    if (x->c->o.seed % FLOOD_EVERY == 7 && strcmp(x->mode->name, "four") == 0 &&
        !world_uses_simplex())
        liars_tell(x->liars, LIE_FLOOD);
    for (uint64_t n = 2 + draw(x, 4); n > 0; n--) {
        mishap(x);
        if (change == 1 && draw(x, 2) == 0)
            propose_replacement(x);
        liars_tell(x->liars, liars_draw_lie(x->liars));
        audit_check_disks(x->audit);
    }
}

/* The honest members that can sign. */
static unsigned owners_of(struct life *x)
{
    unsigned owners = 0;

    for (unsigned i = 0; i < x->c->n; i++)
        if (has(honest(x), i) && cluster_group(x->c, i) != NULL &&
            !cluster_group(x->c, i)->rejoin.sign_wait &&
            cluster_group(x->c, i)->seals.sealed.point.index > 0)
            owners |= 1u << i;
    return owners;
}

/* A member that came with an empty disk counts as down, and needs a quorum of the others. */
static bool too_few_sign(struct life *x)
{
    return (liars_have_wiped(x->liars) || x->replacing) &&
           (unsigned)__builtin_popcount(owners_of(x)) < audit_quorum(x->audit);
}

/* Only among honest nodes: the liars go on with their last lie. */
static void mend_links(struct life *x)
{
    const uint64_t members = ((1u << x->c->n) - 1) & ~x->liar_bits;
    const uint64_t nodes = members | (uint64_t)((1u << WRITERS) - 1) << WRITERS_NODE;

    for (unsigned i = 0; i < WRITERS_NODE + WRITERS; i++)
        for (unsigned j = 0; j < WRITERS_NODE + WRITERS; j++)
            if ((nodes >> i & nodes >> j & 1) != 0)
                world_mend(x->c->w, i, j);
}

/* Owners begin one after the other and hesitate to confirm. Some give up for a while, and their
 * members crash. The liars' owners stay out, join in, or ask for the removal of an honest member.
 * It ends with the epoch; false: it cannot. */
static bool ask_for_removal(struct life *x, unsigned spare)
{
    const uint64_t epoch = audit_epoch(x->audit), began = world_time(x->c->w);
    const uint64_t unrest_ms = draw(x, 2) * draw(x, 1000), liars_ask = draw(x, 3);
    const unsigned members = honest(x), victim = 1u << draw_member(x, members);
    /* The audit counts a change once the liars could complete it. Until they do, the owner of a
     * member that it replaces is still needed. */
    const unsigned owners = members | (((1u << x->mode->n) - 1) & ~x->liar_bits);
    struct cluster_owner v[CLUSTER_MEMBERS_MAX];
    uint64_t from_ms[CLUSTER_MEMBERS_MAX] = {0}, sure_ms[CLUSTER_MEMBERS_MAX] = {0};

    audit_allow_roster(x->audit, members | spare);
    for (unsigned i = 0; i < x->c->n; i++) {
        bool rival = has(x->liar_bits, i) && liars_ask == 2;

        v[i] = (struct cluster_owner){i, rival ? victim : x->liar_bits, spare, .epoch = epoch};
        from_ms[i] = draw(x, unrest_ms / 2 + 1);
        sure_ms[i] = draw(x, unrest_ms + 1);
    }
    tally.events[EVENT_RIVAL] += liars_ask == 2;
    for (uint64_t ms = 0; audit_epoch(x->audit) == epoch; ms = world_time(x->c->w) - began) {
        for (unsigned i = 0; i < x->c->n; i++) {
            v[i].declines = ms < sure_ms[i];
            if (ms >= from_ms[i] && (has(owners, i) || (has(x->liar_bits, i) && liars_ask > 0)))
                (void)cluster_owner_ask(x->c, &v[i], MK_REMOVAL_ASK);
        }
        world_run(x->c->w, ms < unrest_ms ? draw(x, 20) : 40);
        if (ms < unrest_ms && draw(x, 10) == 0) {
            unsigned i = draw_member(x, members);

            (void)cluster_owner_ask(x->c, &v[i], MK_REMOVAL_WITHDRAW);
            world_run(x->c->w, draw(x, 3));
            crash(x, i);
            heal(x);
            from_ms[i] = ms + draw(x, 300);
        }
        liars_write(x->liars);
        if (ms >= GIVE_UP_MS && too_few_sign(x))
            return false;
        for (unsigned i = 0; i < x->c->n && ms >= PATIENCE_MS; i++)
            if (has(members, i))
                fprintf(stderr, "  owner %u is told: %s\n", i, v[i].note.text);
        demand(x, ms < PATIENCE_MS, "the removal");
    }
    return true;
}

static void remove_liars(struct life *x)
{
    /* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): n is at most 7 */
    const unsigned spare = 1u << x->mode->n;
    bool apart = liars_have_split(x->liars);

    heal(x);
    mend_links(x);
    start(x, spare);
    while ((audit_roster(x->audit) & x->liar_bits) != 0) {
        if (!ask_for_removal(x, spare)) {
            tally.events[liars_have_wiped(x->liars) ? EVENT_NO_QUORUM : EVENT_NEWCOMER]++;
            return;
        }
    }
    demand_writes(x, "certified writes after the removal");
    world_run(x->c->w, 50);
    audit_check_kept(x->audit);
    tally.events[EVENT_REMOVAL]++;
    tally.events[EVENT_REMOVAL_APART] += apart;
    tally.events[EVENT_REPLACEMENT] += audit_epoch(x->audit) > 2;
}

static void live_with_liars(struct life *x)
{
    storm(x, true);
    tally.events[EVENT_WIPE] += liars_have_wiped(x->liars);
    remove_liars(x);
}

/* false: its log was cut, and may not reach back to the fork. */
static bool add_store(struct life *x, struct mk_inquiry *q, unsigned i)
{
    struct cluster *c = x->c;
    struct mk_replay_options o = {c->stable_id, c->deployment, &c->roster, ledger_new(),
                                  cluster_trust(c)};
    struct mk_replay *r;
    struct mk_fault f;
    bool whole;

    world_disk_copy(c->w, WORLD_NODES_MAX - 1 - i, i, NULL);
    if (mk_replay_open(world_node(c->w, WORLD_NODES_MAX - 1 - i), &r, &o, &f) != 0)
        cluster_violation("the store of member %u cannot be read: %s", i, f.text);
    mk_inquiry_add_store(q, r);
    whole = mk_replay_snapshot(r) == 0;
    mk_replay_close(r);
    return whole;
}

static void judge(struct life *x)
{
    struct cluster *c = x->c;
    struct mk_inquiry *q = mk_inquiry_new();
    struct mk_conflict verdict;
    bool whole = true, convicted = false;
    int rv;

    for (unsigned i = 0; i < c->n; i++)
        if (has(honest(x), i))
            whole = add_store(x, q, i) && whole;
    rv = mk_inquiry_judge(q, &verdict,
                          &(struct mk_reference){
                              .has_version0 = true, .roster = c->roster, .trust = cluster_trust(c)},
                          NULL);
    MK_ASSERT(rv == 0);
    mk_inquiry_free(q);
    for (unsigned i = 0; i < c->n; i++) {
        if (mk_conflict_blame(&verdict, &c->peers[i]) != MK_BLAME_GUILTY)
            continue;
        if (!has(x->liar_bits, i))
            cluster_violation("honest member %u is convicted: %s", i, verdict.what);
        convicted = verdict.finding == MK_FINDING_FORK;
    }
    if (!audit_forked(x->audit))
        return;
    if ((whole || world_uses_simplex()) && !convicted) /* its certificates outlast the log */
        cluster_violation("a fork convicts nobody: %s", verdict.what);
    tally.events[EVENT_FORK]++;
    tally.events[EVENT_CONVICTION] += convicted;
}

/* A member that lost its disk looks like a liar, so none does here. */
static void live_with_forks(struct life *x)
{
    storm(x, false);
    judge(x);
}

/* --- without liars ---------------------------------------------------------------------------- */

static bool all_sign(void *arg)
{
    return owners_of(arg) == honest(arg);
}

static void settle(struct life *x, const char *what)
{
    world_heal(x->c->w);
    heal(x);
    demand(x, world_run_until(x->c->w, all_sign, x, PATIENCE_MS), what);
    demand(x, cluster_until_settled(x->c, PATIENCE_MS), what);
    demand_writes(x, what);
}

static void change_roster(struct life *x, unsigned next, enum mk_trust_rule takes)
{
    const uint64_t epoch = audit_epoch(x->audit), end = world_time(x->c->w) + PATIENCE_MS;

    start(x, next);
    audit_allow_roster(x->audit, next);
    while (audit_epoch(x->audit) == epoch && world_time(x->c->w) < end) {
        int leader = cluster_leader(x->c);

        if (leader >= 0 && mk_group_roster(cluster_group(x->c, (unsigned)leader))->epoch == epoch)
            (void)cluster_propose_taking(x->c, next, takes);
        world_run(x->c->w, 200);
    }
    demand(x, audit_epoch(x->audit) > epoch, "a change of the roster");
}

/* The members are restarted with the present build, one after the other. */
static void upgrade(struct life *x)
{
    for (unsigned i = 0; i < x->mode->n; i++) {
        x->c->old &= ~(1u << i);
        world_kill(x->c->w, i);
        world_restart(x->c->w, i);
        world_run(x->c->w, draw(x, 500));
    }
    change_roster(x, honest(x), x->mode->trust);
    writers_trust(x->writers, &(struct mk_trust){(uint8_t)x->mode->trust, 2});
    settle(x, "certified writes after an upgrade");
    tally.events[EVENT_UPGRADE]++;
}

static void snapshot_behind(struct life *x, unsigned away)
{
    crash(x, away);
    demand_writes(x, "certified writes while a member is down");
    for (unsigned i = 0; i < x->c->n; i++) {
        if (!has(honest(x), i) || cluster_group(x->c, i) == NULL)
            continue;
        mk_snap_vacate(cluster_group(x->c, i));
        mk_group_snapshot(cluster_group(x->c, i));
    }
    world_run(x->c->w, 100);
    heal(x);
    demand(x, cluster_until_equal(x->c, PATIENCE_MS), "a member that catches up");
    tally.events[EVENT_SNAPSHOT] += cluster_group(x->c, away)->snap_install.n_done;
}

static void live_honestly(struct life *x)
{
    unsigned spare = x->mode->n;

    if (x->c->o.trust == MK_TRUST_ALL)
        upgrade(x);
    for (uint64_t n = 2 + draw(x, 2); n > 0; n--) {
        unsigned i = draw_member(x, honest(x)), what = (unsigned)draw(x, 16);

        if (what == 0) {
            writers_rest(x->writers, true);
            world_run(x->c->w, REST_MS);
            writers_rest(x->writers, false);
            tally.events[EVENT_REST]++;
        } else if (what < 5 && spare < x->c->n) {
            if (draw(x, 2) == 0)
                crash(x, i);
            change_roster(x, (honest(x) & ~(1u << i)) | 1u << spare++, MK_TRUST_ALL);
            tally.events[EVENT_REPLACEMENT]++;
        } else if (what < 9) {
            crash(x, i);
            cluster_lose_disk(x->c, i);
            tally.events[EVENT_WIPE]++;
        } else if (what < 12) {
            world_isolate(x->c->w, i);
            tally.events[EVENT_PARTITION]++;
            demand_writes(x, "certified writes while a member is cut off");
        } else {
            snapshot_behind(x, i);
        }
        settle(x, "all members sign, and writes are certified");
    }
    world_run(x->c->w, 50);
    audit_check_kept(x->audit);
}

/* --- beside liars that stay ------------------------------------------------------------------- */

static bool all_vote(void *arg)
{
    struct life *x = arg;

    for (unsigned i = 0; i < x->c->n; i++) {
        const struct mk_group *g = cluster_group(x->c, i);

        if (has(honest(x), i) &&
            (g == NULL || !mk_order_is(g, MK_ORDER_HAS_LOG) || g->order.next_roster != NULL ||
             mk_state_is_paused(g->st) || mk_state_roster(g->st)->epoch != audit_epoch(x->audit)))
            return false;
    }
    return true;
}

/* Each honest member is linked to the others, and has applied as much as they have. */
static bool all_are_level(void *arg)
{
    struct life *x = arg;
    const struct mk_group *first = cluster_group(x->c, (unsigned)__builtin_ctz(honest(x)));

    if (!all_vote(x))
        return false;
    for (unsigned i = 0; i < x->c->n; i++) {
        const struct mk_group *g = cluster_group(x->c, i);

        for (unsigned k = 0; has(honest(x), i) && k < x->c->n; k++)
            if (has(honest(x), k) && (!mk_member_is_live(mk_members_find(g, &x->c->peers[k])) ||
                                      mk_state_index(g->st) != mk_state_index(first->st)))
                return false;
    }
    return true;
}

static void serve_beside_liars(struct life *x)
{
    tactics_draw(x->liars);
    liars_write(x->liars);
    world_run(x->c->w, draw(x, 300));
    demand(x,
           bounds_check_input(x->c, x->audit, honest(x), draw_member(x, honest(x)), PATIENCE_MS,
                              &tally.peaks),
           "an honest member's input");
    tally.events[EVENT_SERVED]++;
    for (unsigned i = 0; i < x->c->n; i++)
        if (has(honest(x), i))
            bounds_check_space(x->c, i, &tally.peaks);
}

static bool is_revised(void *group)
{
    return mk_state_machine(((struct mk_group *)group)->st)->revision == 1;
}

static bool is_checked(void *group)
{
    struct mk_group_check check;

    return mk_group_checked(group, &check) && check.nonce == OPERATORS_NONCE;
}

static void check_beside_liars(struct life *x)
{
    struct mk_group *g = cluster_group(x->c, draw_member(x, honest(x)));

    demand(x,
           mk_group_check(g, OPERATORS_NONCE, NULL) == 0 &&
               world_run_until(x->c->w, is_checked, g, PATIENCE_MS),
           "the operator's check");
}

static void live_beside_liars(struct life *x)
{
    demand(x, world_run_until(x->c->w, is_revised, cluster_group(x->c, 0), PATIENCE_MS),
           "the revision");
    storm(x, true);
    /* NOLINTNEXTLINE(clang-analyzer-core.UndefinedBinaryOperatorResult): n is at most 7 */
    start(x, ((1u << x->mode->n) - 1) & ~x->liar_bits); /* a leaving member orders until the end */
    heal(x);
    mend_links(x);
    tally.events[EVENT_WIPE] += liars_have_wiped(x->liars);
    /* Until it has rejoined, a wiped member is one fault too many. */
    if (liars_have_wiped(x->liars) && !world_run_until(x->c->w, all_vote, x, GIVE_UP_MS)) {
        tally.events[EVENT_TRUCE]++;
        liars_regroup(x->liars);
        if (!world_run_until(x->c->w, all_vote, x, PATIENCE_MS) && liars_are_broken(x->liars)) {
            tally.events[EVENT_TOO_FEW]++;
            return;
        }
    }
    demand_writes(x, "certified writes beside the liars");
    demand(x, world_run_until(x->c->w, all_are_level, x, PATIENCE_MS), "all catch up");
    for (unsigned n = x->c->o.seed % LONG_EVERY == 0 ? 1000 : 4; n > 0; n--)
        serve_beside_liars(x);
    if (draw(x, 4) == 0)
        check_beside_liars(x);
    if (liars_have_split(x->liars))
        cluster_violation("honest members have applied different logs");
    audit_check_kept(x->audit);
    tally.events[EVENT_REPLACEMENT] += audit_epoch(x->audit) > 1;
}

/* --- across the switch ------------------------------------------------------------------------ */

static bool all_have_switched(void *arg)
{
    struct life *x = arg;

    for (unsigned i = 0; i < x->c->n; i++)
        if (has(honest(x), i) &&
            (cluster_group(x->c, i) == NULL || cluster_group(x->c, i)->simplex == NULL))
            return false;
    return all_vote(x);
}

/* The liar tells Raft's lies, and is removed only if it keeps the others from switching. */
static void live_through_switch(struct life *x)
{
    audit_allow_roster(x->audit, audit_roster(x->audit));
    x->c->old = ~0u;
    x->c->o.old_protocol = MK_PROTOCOL_STATEMENTS;
    for (unsigned i = 0; i < x->mode->n; i++) {
        world_kill(x->c->w, i);
        world_restart(x->c->w, i);
    }
    world_run(x->c->w, draw(x, 2500));
    storm(x, false);
    heal(x);
    mend_links(x);
    if (world_run_until(x->c->w, all_have_switched, x, GIVE_UP_MS))
        tally.events[EVENT_UPGRADE]++;
    else
        remove_liars(x);
    demand(x, world_run_until(x->c->w, all_have_switched, x, PATIENCE_MS), "the switch");
    demand_writes(x, "certified writes after the switch");
    world_run(x->c->w, 50);
    audit_check_kept(x->audit);
}

/* --- a seed ----------------------------------------------------------------------------------- */

#define BIT(event) (1u << EVENT_##event)
#define WITH_LIARS (BIT(CRASH) | BIT(PARTITION) | BIT(WIPE) | BIT(REMOVAL) | BIT(REMOVAL_APART))

static const struct mode modes[] = {
    {"four", 4, 1, MK_TRUST_MAJORITY, live_with_liars, 200, 10000, WITH_LIARS},
    {"seven", 7, 2, MK_TRUST_TWO_THIRDS, live_with_liars, 60, 1000, WITH_LIARS},
    {"three", 3, 1, MK_TRUST_MAJORITY, live_with_forks, 100, 2000, BIT(FORK) | BIT(CONVICTION)},
    {"switch", 4, 1, MK_TRUST_MAJORITY, live_through_switch, 100, 5000,
     BIT(UPGRADE) | BIT(REMOVAL)},
    {"honest", 4, 0, MK_TRUST_MAJORITY, live_honestly, 40, 1000,
     BIT(WIPE) | BIT(SNAPSHOT) | BIT(REPLACEMENT) | BIT(UPGRADE) | BIT(REST)},
};

#define BESIDE_LIARS (BIT(CRASH) | BIT(PARTITION) | BIT(SERVED))

static const struct mode simplex_modes[] = {
    {"four", 4, 1, MK_TRUST_MAJORITY, live_beside_liars, 100, 5000,
     BESIDE_LIARS | BIT(WIPE) | BIT(REPLACEMENT)},
    {"seven", 7, 2, MK_TRUST_TWO_THIRDS, live_beside_liars, 40, 1000, BESIDE_LIARS},
    {"three", 3, 1, MK_TRUST_MAJORITY, live_with_forks, 100, 2000, BIT(FORK) | BIT(CONVICTION)},
    {"honest", 4, 0, MK_TRUST_MAJORITY, live_honestly, 40, 1000,
     BIT(WIPE) | BIT(SNAPSHOT) | BIT(REPLACEMENT) | BIT(REST)},
};

static void applied(void *arg, uint64_t index)
{
    struct process *p = arg;

    if (p->group == NULL || living->audit == NULL)
        return;
    audit_applied(living->audit, p);
    if (living->liars != NULL)
        liars_applied(living->liars, p, index);
}

static int peer_cmp(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

/* Only members and the honest writers are admitted. */
static void list_peers(struct life *x, unsigned n_members)
{
    struct mk_key key;

    for (unsigned i = 0; i < n_members + WRITERS; i++) {
        if (i < n_members)
            cluster_key(&key, i);
        else
            writers_key(&key, i - n_members);
        x->listed[i] = key.peer;
    }
    qsort(x->listed, n_members + WRITERS, sizeof x->listed[0], peer_cmp);
    x->clause = (struct mk_acl_clause){mk_acl_clause_PeerList,
                                       .u.peer_list.peers = {x->listed, n_members + WRITERS}};
    x->acl.clauses.v = &x->clause;
    x->acl.clauses.n = 1;
}

static void found(struct life *x, uint64_t seed, bool print)
{
    const struct mode *m = x->mode;
    bool upgrades = m->n_liars == 0 && seed % 4 == 0;
    struct cluster_options o = {.seed = seed,
                                .n = m->n,
                                .spares = m->n == 4 ? 2 : 1,
                                .snapshot_entries = seed % 3 == 0 ? 16 : 0,
                                .old = upgrades ? (1u << m->n) - 1 : 0,
                                .trust = upgrades ? MK_TRUST_ALL : m->trust,
                                .acl = &x->acl,
                                .machine = ledger_new,
                                .applied = applied};

    if (m->live == live_beside_liars && o.snapshot_entries == 0)
        o.snapshot_entries = BOUNDS_SNAPSHOT_ENTRIES;
    list_peers(x, o.n + o.spares);
    x->c = cluster_new(&o);
    world_hash_bytes(x->c->w, false); /* their lengths tell two runs apart */
    if (print)
        world_print(x->c->w, stdout);
    while ((unsigned)__builtin_popcount(x->liar_bits) < m->n_liars)
        x->liar_bits |= 1u << draw(x, m->n);
    x->audit = audit_new(x->c, x->liar_bits, m->live == live_with_forks);
    for (unsigned i = m->n; i < x->c->n; i++)
        world_kill(x->c->w, i);
    x->writers = writers_new(x->c, x->audit);
    demand_writes(x, "the first certified writes");
}

const struct mode *life_mode(const char *name)
{
    const struct mode *v = world_uses_simplex() ? simplex_modes : modes;
    const size_t n = world_uses_simplex() ? MK_COUNT(simplex_modes) : MK_COUNT(modes);

    for (size_t i = 0; i < n; i++)
        if (strcmp(name, v[i].name) == 0)
            return &v[i];
    return NULL;
}

uint64_t life_run(const struct mode *mode, uint64_t seed, bool print)
{
    struct life x = {mode};
    uint64_t hash;

    living = &x;
    found(&x, seed, print);
    mode->live(&x);
    audit_check_disks(x.audit);
    tally.writes += writers_certified(x.writers);
    tally.certificates += audit_certificates(x.audit);
    hash = world_hash(x.c->w);
    writers_free(x.writers);
    cluster_free(x.c);
    if (x.liars != NULL)
        liars_free(x.liars);
    audit_free(x.audit);
    living = NULL;
    return hash;
}
