/* users.c - see users.h. */
#include "users.h"

#include "askers.h"
#include "base/assert.h"
#include "collections/surface.h"
#include "counter.h"
#include "reader/client_int.h"
#include "verdict.h"

#include <stdio.h>
#include <stdlib.h>

#define USERS_REGULAR 2u
#define USERS_STRANGER (USERS - 1)
#define USERS_TIMEOUT_MS 280000u /* beyond any bound */
#define USERS_STRANGER_TIMEOUT_MS 3000u
#define USERS_QUERY_MS 5000u
#define USERS_PAUSE_MS 600u /* at most, between two calls */
#define USERS_LINK_MS 20u   /* between two looks at a new user's links */
#define USERS_COMMANDS_MAX 4096u

/* A fresh read is a barrier and then a look-up. */
enum doing { DOING_NOTHING, DOING_WRITE, DOING_BARRIER, DOING_LOOKUP, DOING_QUERY };
static const char *const doing_names[] = {"pause", "write", "barrier", "look-up", "query"};

struct user {
    unsigned i;
    struct prng random;
    struct user_line line;
    struct mk_timer timer;
    struct mk_call call;
    struct mk_get get;
    enum doing doing;
    uint64_t serial, began_ms;
};

static struct {
    struct user v[USERS];
    bool is_acknowledged[USERS_COMMANDS_MAX];
    uint64_t n_commands, last_acknowledged, until_ms;
} users;

static void users_key(struct mk_key *ret, unsigned i)
{
    const uint8_t seed[32] = {(uint8_t)i, 'u'};

    mk_key_from_seed(ret, seed);
}

static int users_peer_cmp(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

const struct mk_acl_composition *users_acl(unsigned n_members)
{
    static struct mk_peer listed[CLUSTER_MEMBERS_MAX + USERS];
    static struct mk_acl_clause clause;
    static const struct mk_acl_composition acl = {.clauses = {&clause, 1}};
    const size_t n = n_members + USERS_STRANGER;
    struct mk_key key;

    for (unsigned i = 0; i < n; i++) {
        if (i < n_members)
            cluster_key(&key, i);
        else
            users_key(&key, i - n_members);
        listed[i] = key.peer;
    }
    qsort(listed, n, sizeof *listed, users_peer_cmp);
    clause = (struct mk_acl_clause){mk_acl_clause_PeerList, .u.peer_list.peers = {listed, n}};
    return &acl;
}

unsigned users_number(const struct mk_peer *peer)
{
    unsigned i = 0;

    while (i < USERS && !mk_peer_eq(&users.v[i].line.key.peer, peer))
        i++;
    return i;
}

static unsigned user_member(const struct mk_peer *peer)
{
    unsigned i = 0;

    while (i < run.c->n && !mk_peer_eq(&run.c->peers[i], peer))
        i++;
    return i;
}

static bool user_is_stranger(const struct user *u)
{
    return u->i == USERS_STRANGER && run.plan->has_acl;
}

/* --- answers ---------------------------------------------------------------------------------- */

/* While an honest host is absent, a liar is one fault too many. */
static uint64_t user_waited_ms(const struct user *u)
{
    return mk_sub_sat(world_time(run.c->w), mk_max(u->began_ms, run.whole_ms));
}

/* A client gives each member twice the time of the one before. So after an outage a liar can keep
 * it for about as long again. A query has a longer first wait (spec/committees.md, "Timeouts"). */
static uint64_t user_bound_ms(const struct user *u)
{
    const uint64_t waits = (1u << plan_liars(run.plan)) - 1;
    const uint64_t outage_ms = mk_sub_sat(mk_min(run.whole_ms, world_time(run.c->w)), u->began_ms);

    return run.bound_ms + waits * (outage_ms + (u->doing == DOING_QUERY ? USERS_QUERY_MS : 0));
}

static void user_pause(struct user *u, uint64_t most_ms)
{
    mk_timer_start(u->line.env, &u->timer,
                   mk_now(u->line.env) + prng_below(&u->random, most_ms) * MK_MS);
}

static void user_end(struct user *u)
{
    const unsigned percent = (unsigned)(100 * user_waited_ms(u) / user_bound_ms(u));

    run_note("user %u: the %s of %llu ends after %llu ms", u->i, doing_names[u->doing],
             (unsigned long long)u->serial,
             (unsigned long long)(world_time(run.c->w) - u->began_ms));
    if (run.lies_ms != 0 && !user_is_stranger(u)) {
        run.outcome->calls++;
        run.outcome->slowest_percent = (unsigned)mk_max(run.outcome->slowest_percent, percent);
    }
    u->doing = DOING_NOTHING;
    if (u->i < USERS_REGULAR)
        user_pause(u, USERS_PAUSE_MS);
}

static void user_demand_success(const struct user *u, int status, const struct mk_fault *fault)
{
    if (status != 0)
        run_fail(FAILURE_error, "the %s of user %u ends with \"%s\": %s", doing_names[u->doing],
                 u->i, mk_strerror(status), fault != NULL ? fault->text : "");
}

static void user_demand_count(const struct user *u, unsigned count)
{
    if (count != 1)
        run_fail(FAILURE_effect, "the %s of user %u shows %u effects of acknowledged command %llu",
                 doing_names[u->doing], u->i, count, (unsigned long long)u->serial);
}

static void user_found(struct mk_get *g, int status, struct mk_bytes value,
                       const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct user *u = mk_container_of(g, struct user, get);

    (void)c;
    if (status != MK_ENOTFOUND)
        user_demand_success(u, status, fault);
    user_demand_count(u, status == 0 ? counter_of_value(value) : 0);
    user_end(u);
}

static void user_look_up(struct user *u)
{
    const struct mk_id map = mk_surface_id(&counter_surface, &run.c->stable_id);
    struct mk_arena arena = {0};

    u->doing = DOING_LOOKUP;
    MK_ASSERT(mk_client_get(u->line.client, &u->get, &map,
                            mk_encode_in(&arena, &mk_u64_type, &u->serial), 0,
                            USERS_TIMEOUT_MS) == 0);
    mk_arena_done(&arena);
}

static void user_answered(struct mk_call *call, int status, const struct mk_outcome *o,
                          const struct mk_fault *fault)
{
    struct user *u = mk_container_of(call, struct user, call);

    if (user_is_stranger(u)) {
        if (status == 0)
            run_fail(FAILURE_effect, "a stranger's write is acknowledged");
    } else if (u->doing != DOING_QUERY) {
        user_demand_success(u, status, fault);
    } else if (!plan_is_liar(run.plan, user_member(&u->line.client->peer))) { /* it is one's word */
        user_demand_success(u, status, fault);
        user_demand_count(u, o->answer.n == 1 ? o->answer.p[0] : 0);
    }
    if (u->doing == DOING_WRITE && status == 0) {
        users.is_acknowledged[users.last_acknowledged = u->serial] = true;
        askers_note_write(u->serial, o->commits.v[0].index);
    }
    if (u->doing == DOING_BARRIER)
        user_look_up(u);
    else
        user_end(u);
}

static void user_told(struct mk_client_report *r, const struct mk_peer *peer, unsigned close,
                      const struct mk_fault *why)
{
    run_note("user %u leaves member %u: %s: %s", mk_container_of(r, struct user_line, report)->i,
             user_member(peer), mk_close_name(close), why->text);
}

/* --- calls ------------------------------------------------------------------------------------ */

void user_line_reopen(struct user_line *l)
{
    const struct cluster *c = run.c;
    const struct mk_component component = {.deployment = c->deployment,
                                           .stable_id = c->stable_id,
                                           .roster = c->roster,
                                           .trust = cluster_trust(c),
                                           .acks = &l->acks};

    mk_client_close(l->client);
    mk_reader_raise_trust(l->memory, &component.trust);
    MK_ASSERT(mk_client_open(l->env, l->net, &l->client, &component, l->memory, &l->report) == 0);
}

void user_line_open(struct user_line *ret, unsigned i)
{
    struct cluster *c = run.c;

    *ret = (struct user_line){i, world_node(c->w, RUN_USERS_NODE + i), .report.said = user_told};
    users_key(&ret->key, i);
    mk_env_vouch(ret->env, &ret->key.peer);
    MK_ASSERT(mk_net_open(ret->env, &ret->net,
                          &(struct mk_net_options){&ret->key, MK_UNIVERSE, .vouched = true}) == 0);
    for (unsigned k = 0; k < c->n; k++) {
        char address[32];

        (void)snprintf(address, sizeof address, "n%u:7000", k);
        mk_net_dial(ret->net, &ret->dials[k], &c->peers[k], address);
    }
    ret->memory = mk_reader_memory_new(&c->roster);
    user_line_reopen(ret);
}

/* A client stays with a member that serves it, and so would meet a liar only once. */
static void user_begin_anew(struct user *u)
{
    unsigned first = (unsigned)prng_below(&u->random, run.c->n);

    if (prng_one_in(&u->random, 2))
        while (!plan_is_liar(run.plan, first) && run.plan->liars != 0)
            first = (first + 1) % run.c->n;
    user_line_reopen(&u->line);
    (void)mk_chooser_prefer(&u->line.client->chooser, &run.c->peers[first]);
}

static void user_begin(struct user *u, enum doing doing, unsigned ballast_kb)
{
    const struct mk_id map = mk_surface_id(&counter_surface, &run.c->stable_id);
    const uint32_t ms = user_is_stranger(u) ? USERS_STRANGER_TIMEOUT_MS : USERS_TIMEOUT_MS;
    struct mk_arena arena = {0};
    struct mk_bytes command;

    u->doing = doing;
    u->began_ms = world_time(run.c->w);
    u->serial = doing == DOING_WRITE ? ++users.n_commands : users.last_acknowledged;
    MK_ASSERT(u->serial < USERS_COMMANDS_MAX);
    command =
        mk_encode_in(&arena, &counter_command_type,
                     &(struct counter_command){u->line.key.peer, u->serial, (uint8_t)ballast_kb});
    MK_ASSERT((doing == DOING_WRITE
                   ? mk_client_execute(u->line.client, &u->call, command, MK_WANT_CERTIFIED, ms)
               : doing == DOING_BARRIER
                   ? mk_client_barrier(u->line.client, &u->call, &map, ms)
                   : mk_client_query(u->line.client, &u->call, command, MK_READ_LINEAR, ms)) == 0);
    mk_arena_done(&arena);
}

static bool user_is_linked(const struct user *u)
{
    for (unsigned i = 0; i < run.c->n; i++)
        if (world_is_up(run.c->w, i) && mk_net_link(u->line.net, &run.c->peers[i]) == NULL)
            return false;
    return true;
}

static void user_wake(struct mk_timer *t)
{
    static const enum doing mix[] = {DOING_WRITE, DOING_WRITE, DOING_BARRIER, DOING_QUERY};
    struct user *u = mk_container_of(t, struct user, timer);
    const bool is_regular = u->i < USERS_REGULAR;

    if (world_time(run.c->w) >= users.until_ms || u->doing != DOING_NOTHING)
        return;
    if (u->line.net == NULL)
        user_line_open(&u->line, u->i);
    if (!is_regular && !user_is_linked(u)) {
        mk_timer_start(u->line.env, t, mk_now(u->line.env) + USERS_LINK_MS * MK_MS);
        return;
    }
    if (!is_regular || prng_one_in(&u->random, 2))
        user_begin_anew(u);
    user_begin(u, is_regular ? mix[prng_below(&u->random, MK_COUNT(mix))] : DOING_WRITE, 0);
}

static struct user *users_at(unsigned i)
{
    struct user *u = &users.v[i];

    if (u->line.env == NULL)
        *u = (struct user){i,
                           prng_of(plan_prng(run.plan, "users").s, i),
                           .line.env = world_node(run.c->w, RUN_USERS_NODE + i),
                           .timer.cb = user_wake,
                           .call.cb = user_answered,
                           .get.cb = user_found};
    return u;
}

void users_write(unsigned ballast_kb)
{
    for (unsigned i = 0; i < USERS_REGULAR; i++) {
        if (users_at(i)->line.net == NULL)
            user_line_open(&users_at(i)->line, i);
        user_begin(users_at(i), DOING_WRITE, ballast_kb);
    }
}

void users_work(uint64_t ms)
{
    users.until_ms = world_time(run.c->w) + ms;
    for (unsigned i = 0; i < USERS; i++)
        user_pause(users_at(i), i < USERS_REGULAR ? USERS_PAUSE_MS : ms * 3 / 4);
}

bool users_are_idle(void)
{
    for (unsigned i = 0; i < USERS; i++)
        if (users.v[i].doing != DOING_NOTHING)
            return false;
    return world_time(run.c->w) >= users.until_ms;
}

/* --- checks ----------------------------------------------------------------------------------- */

void users_check_waits(void)
{
    for (const struct user *u = users.v; u < users.v + USERS; u++) {
        if (u->doing == DOING_NOTHING || user_is_stranger(u) ||
            user_waited_ms(u) <= user_bound_ms(u))
            continue;
        verdict_note();
        run_fail(FAILURE_late, "the %s of user %u has taken over %llu ms", doing_names[u->doing],
                 u->i, (unsigned long long)user_bound_ms(u));
    }
}

void users_check_effects(unsigned member)
{
    const struct mk_surfaces *s = mk_group_surfaces(cluster_group(run.c, member));

    for (uint64_t serial = 1; serial <= users.n_commands; serial++) {
        const unsigned count = counter_get(s, serial);
        const bool is_acknowledged = users.is_acknowledged[serial];

        if (count != (is_acknowledged ? 1 : 0))
            run_fail(FAILURE_effect, "%s command %llu has %u effects at member %u",
                     is_acknowledged ? "acknowledged" : "refused", (unsigned long long)serial,
                     count, member);
    }
}
