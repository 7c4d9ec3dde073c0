/* code_cluster.c - see code_cluster.h. */
#include "code_cluster.h"

#include "group/core/order.h"

#include <mosaik/roster.h>

#include <inttypes.h>
#include <string.h>

struct cluster *c;
const char *chains[CLUSTER_MEMBERS_MAX];
static uint64_t sessions;

/* What each member's map said after the entry before. */
static struct seen {
    uint64_t index;
    size_t n_periods, n_approvals;
    struct coa_code_approval approvals[MK_ROSTER_MAX];
} seen[CLUSTER_MEMBERS_MAX];

unsigned censors, n_dropped;

/* The linker wraps this function. */
unsigned real_take(struct mk_group *g, struct mk_blob **ret,
                   unsigned room) __asm__("__real_mk_pending_take");
unsigned censored_take(struct mk_group *g, struct mk_blob **ret,
                       unsigned room) __asm__("__wrap_mk_pending_take");

unsigned censored_take(struct mk_group *g, struct mk_blob **ret, unsigned room)
{
    mk_list_each_of (struct mk_pending, p, &g->commands.queue, input.queue) {
        if ((censors >> g->members.self & 1) != 0 && !mk_peer_eq(&p->sender, mk_net_self(g->net))) {
            mk_list_del(&p->input.queue);
            n_dropped++;
        }
    }
    return real_take(g, ret, room);
}

struct mk_state *state_of(unsigned i)
{
    return cluster_group(c, i)->st;
}

static struct code_map map_of(struct mk_state *st, struct mk_arena *a)
{
    struct code_map map;

    assert_true(organism_code_read(&map, mk_state_machine(st), mk_state_surfaces(st), a));
    return map;
}

static const char *history_of(unsigned i)
{
    return bed_history(mk_state_machine(state_of(i)), mk_state_surfaces(state_of(i)));
}

/* --- invariants, after every entry on every member -------------------------------------------- */

static void check_quorum(struct mk_state *st, const struct seen *before,
                         const struct coa_code_module *m)
{
    size_t votes = 0;

    for (const struct coa_code_approval *x = before->approvals;
         x < before->approvals + before->n_approvals; x++)
        votes +=
            mk_roster_has(mk_state_roster(st), &x->member) && coa_code_module_eq(&x->module, m);
    if (votes < mk_trust_quorum(mk_state_trust(st), mk_state_roster(st)))
        cluster_violation("a module began with %zu approvals", votes);
}

static void check_entry(void *process, uint64_t index)
{
    const struct process *p = process;
    struct seen *before = &seen[p->i];
    struct mk_arena a = {0};
    struct code_map map;

    if (p->group == NULL)
        return;
    map = map_of(p->group->st, &a);
    if (map.n_periods > 1 && index == before->index + 1 && map.n_periods > before->n_periods)
        check_quorum(p->group->st, before, &map.periods[map.n_periods - 1].module);
    if (map.n_periods > 0 &&
        strchr(chains[p->i], map.periods[map.n_periods - 1].module.file.hash.b[0]) == NULL)
        cluster_violation("member %u goes on without the module in force", p->i);
    if (!bed_notes_match_map(mk_state_machine(p->group->st), mk_state_surfaces(p->group->st)))
        cluster_violation("on member %u another module has run than the code map names", p->i);
    *before = (struct seen){index, map.n_periods, map.approvals.n};
    for (size_t i = 0; i < map.approvals.n; i++)
        before->approvals[i] = map.approvals.v[i];
    mk_arena_done(&a);
}

/* --- waiting ---------------------------------------------------------------------------------- */

void run_until(bool (*holds)(void *arg), void *arg)
{
    struct mk_group_status s;

    if (world_run_until(c->w, holds, arg, PATIENCE_MS))
        return;
    for (unsigned i = 0; i < c->n; i++) {
        if (cluster_group(c, i) == NULL)
            continue;
        cluster_status(c, i, &s);
        print_error("member %u with %s at %s: %s, applied %" PRIu64 " of %" PRIu64 ": %s\n", i,
                    chains[i], history_of(i), mk_group_state_name(s.state), s.applied, s.last,
                    s.why);
    }
    fail_msg("seed %" PRIu64 ", %u members, trust %d", c->o.seed, c->n, c->o.trust);
}

static char failure_of(unsigned i)
{
    struct mk_arena a = {0};
    const struct coa_code_opt_failure failure = map_of(state_of(i), &a).failure;

    mk_arena_done(&a);
    return (char)(failure.some ? failure.v.module.file.hash.b[0] : 0);
}

bool is_reached(void *arg)
{
    const struct goal *goal = arg;
    struct mk_id first = MK_ZERO_ID;

    FOR_EACH(i, goal->members)
    {
        const struct mk_group *g = cluster_group(c, i);

        if (g == NULL || !g->order.is_open || g->life.state == MK_GROUP_FAILED ||
            mk_group_withholds(g) || mk_state_index(g->st) < mk_order_index(g, MK_ORDER_LAST) ||
            strcmp(history_of(i), goal->history) != 0 || failure_of(i) != goal->failed)
            return false;
    }
    FOR_EACH(i, goal->members)
    {
        const struct mk_id hash = mk_state_hash(state_of(i));

        if (!mk_id_is_zero(&first) && !mk_id_eq(&first, &hash))
            return false;
        first = hash;
    }
    return cluster_leader(c) >= 0 && (goal->members >> cluster_leader(c) & 1) != 0;
}

void await(unsigned members, const char *history, char failed)
{
    run_until(is_reached, &(struct goal){members, history, failed});
}

const char *why_stopped(unsigned i)
{
    const struct process *p = cluster_process(c, i);

    if (p == NULL)
        return NULL;
    if (p->group == NULL)
        return p->failed;
    return p->group->life.state == MK_GROUP_FAILED ? p->group->life.failure : NULL;
}

static bool has_stopped(void *member)
{
    const unsigned i = *(unsigned *)member;

    if (cluster_group(c, i) != NULL && cluster_warns(c, i, "is refused"))
        cluster_violation("member %u accuses an honest member", i);
    return why_stopped(i) != NULL;
}

void await_stop(unsigned member, char module)
{
    const struct process *p;
    struct mk_id lacked;

    run_until(has_stopped, &member);
    p = cluster_process(c, member);
    lacked = p->group != NULL ? mk_group_lacked_module(p->group) : p->lacked;
    if (lacked.b[0] != (uint8_t)module)
        fail_msg("member %u: %s", member, why_stopped(member));
}

/* --- acting ----------------------------------------------------------------------------------- */

static void sent_ended(struct mk_submit *s, int status, const struct mk_outcome *o)
{
    struct sent *x = mk_container_of(s, struct sent, submit);

    (void)o;
    x->ended = true;
    x->status = status;
}

bool has_ended(void *sent)
{
    return ((struct sent *)sent)->ended;
}

/* A member may answer after the test has lost interest, so requests are never freed. */
struct sent *send_command(unsigned member, struct mk_bytes command)
{
    static struct sent all[1024];
    struct sent *x = &all[++sessions % MK_COUNT(all)];

    *x = (struct sent){{sent_ended}, member};
    x->status = mk_group_submit(cluster_group(c, member), &x->submit, sessions, 1, command);
    x->ended = x->status != 0;
    return x;
}

struct sent *send_approval(unsigned member, char letter)
{
    const struct coa_code_module module = bed_module(letter);
    struct mk_buf command = {0};
    struct sent *x;

    organism_code_put_approval(&command, letter != 0 ? &module : NULL);
    x = send_command(member, mk_buf_bytes(&command));
    mk_buf_done(&command);
    return x;
}

void expect_done(struct sent *x)
{
    run_until(has_ended, x);
    assert_int_equal(x->status, 0);
}

void approve(unsigned members, char letter)
{
    FOR_EACH(i, members)
    expect_done(send_approval(i, letter));
}

struct sent *send_note(unsigned member)
{
    return send_command(member, MK_BYTES(&(uint8_t){BED_NOTE}, 1));
}

unsigned leader(void)
{
    assert_true(cluster_leader(c) >= 0);
    return (unsigned)cluster_leader(c);
}

static struct mk_machine *new_machine(void)
{
    return bed_machine(c != NULL ? chains[c->booting] : "A");
}

void reopen(unsigned members, const char *chain)
{
    FOR_EACH(i, members)
    {
        world_kill(c->w, i);
        chains[i] = chain;
        world_restart(c->w, i);
    }
}

unsigned found(struct cluster_options o)
{
    const unsigned all = (1u << o.n) - 1;

    for (unsigned i = 0; i < CLUSTER_MEMBERS_MAX; i++) {
        chains[i] = "A";
        seen[i] = (struct seen){0};
    }
    censors = n_dropped = 0;
    bed_set_limit(1u << 20);
    o.applied = check_entry;
    o.machine = new_machine;
    c = cluster_new(&o);
    await(all, "A", 0);
    expect_done(send_note(0));
    return all;
}

void finish(void)
{
    cluster_free(c);
    c = NULL;
    bed_done();
}

unsigned found_four(unsigned seed, unsigned spares)
{
    return found((struct cluster_options){
        seed + 1, 4, spares, .trust = seed % 2 == 0 ? MK_TRUST_ALL : MK_TRUST_MAJORITY});
}

int forget_cluster(void **state)
{
    (void)state;
    c = NULL; /* after a failure */
    world_use_simplex(false);
    return 0;
}
