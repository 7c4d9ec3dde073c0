/* sim_committee.c - see sim_committee.h. */
#include "sim_committee.h"
#include "unit.h"

#include "group/group_int.h"
#include "node/node.h"

#include <internal/assert.h>
#include <mosaik/deployment.h>
#include <mosaik/roster.h>
#include <mosaik/stored.h>
#include <mosaik/text.h>

#define COMMITTEE_MEMBERS 3u
#define COMMITTEE_RETRY_MS 100u

static void committee_must(int rv, const struct mk_fault *fault)
{
    if (rv != 0)
        fail_msg("%s: %s", mk_strerror(rv), fault->text);
}

static void committee_await(struct sim_committee *c, bool (*holds)(void *c), const char *what)
{
    if (!world_run_until(c->w, holds, c, 2 * SIM_PATIENCE_MS))
        fail_msg("%s: waited in vain for %s", c->options.service->type, what);
}

/* --- nodes ------------------------------------------------------------------------------------ */

static void committee_add(struct sim_committee *c, struct mk_node *node, const struct mk_peer *self)
{
    static const struct mk_acl_composition everybody;
    const struct coa_service *service = c->options.service;
    const struct mk_reference *r = &c->reference;
    struct coa_start start = c->example.start;
    struct mk_founding founding = {r->deployment, r->roster, .default_operator = r->operator_};
    struct mk_component_options o = {.label = r->label,
                                     .stable_id = r->stable_id,
                                     .content_hash = r->deployed_content,
                                     .deployment = r->deployment,
                                     .roster = &r->roster,
                                     .addresses = r->addresses,
                                     .n_addresses = r->n_addresses,
                                     .founding = &founding,
                                     .acl = c->options.acl != NULL ? c->options.acl : &everybody,
                                     .record = mk_buf_bytes(&c->record),
                                     .found = !c->founded,
                                     .join = !mk_roster_has(&r->roster, self),
                                     .type = service->type,
                                     .signs = service->signs,
                                     .trust = r->trust};
    struct mk_fault fault = {{0}};

    committee_must(service->machine(&o.machine, &start, &fault), &fault);
    if (service->founding != NULL)
        service->founding(&founding, &start, &c->example.arena);
    start.machine = o.machine;
    start.settings = c->settings;
    if (c->example.organism.service == NULL)
        start.coalition = &c->example.coalition;
    if (service->driver != NULL)
        committee_must(service->driver(&o.driver, &start, &fault), &fault);
    committee_must(mk_node_add(node, &o, &fault), &fault);
}

static void *committee_boot_member(struct mk_env *e, unsigned at, void *arg)
{
    struct sim_committee *c = arg;
    struct mk_node_options o = {.key = &c->keys[at - c->first],
                                .listen = strchr(c->hints[at - c->first].p, '@') + 1,
                                .hints = c->hints,
                                .n_hints = c->n_hints,
                                .vouched = true};
    struct mk_fault fault = {{0}};
    struct mk_node *node = NULL;

    mk_env_vouch(e, &o.key->peer);
    committee_must(mk_node_open(e, &node, &o, &fault), &fault);
    committee_add(c, node, &o.key->peer);
    return node;
}

static void committee_end_member(void *node)
{
    mk_node_close(node);
}

static void *committee_boot_client(struct mk_env *e, unsigned at, void *arg)
{
    struct sim_committee *c = arg;
    struct mk_network_options o = {.key = &c->client, .vouched = true};
    struct mk_fault fault = {{0}};

    (void)at;
    mk_env_vouch(e, &c->client.peer);
    committee_must(mk_network_open(e, &c->network, &o, &fault), &fault);
    committee_must(mk_bond_open(c->network, &c->bond, &c->reference, &fault), &fault);
    return c->network;
}

static void committee_end_client(void *network)
{
    mk_network_close(network);
}

/* --- opening ---------------------------------------------------------------------------------- */

static int committee_key_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

struct mk_key sim_committee_operator(void)
{
    struct mk_key key;

    mk_key_from_seed(&key, (const uint8_t[32]){'o'});
    return key;
}

static struct mk_str committee_address(struct sim_committee *c, unsigned i)
{
    return mk_str_of(
        mk_arena_printf(&c->example.arena, "%s@n%u:7000", MK_HEX(&c->keys[i].peer), c->first + i));
}

static void committee_seat(struct sim_committee *c)
{
    const struct sim_committee *before = c->options.after;

    c->members = c->options.members != 0 ? c->options.members : COMMITTEE_MEMBERS;
    c->first = before != NULL ? before->first + before->members + 1 : 0;
    c->operator_ = sim_committee_operator();
    mk_key_from_seed(&c->client, (const uint8_t[32]){'s', (uint8_t)c->first});
    for (unsigned i = 0; i < c->members; i++)
        mk_key_from_seed(&c->keys[i], (const uint8_t[32]){'m', (uint8_t)(c->first + i)});
    qsort(c->keys, c->members, sizeof *c->keys, committee_key_order);
    for (unsigned i = 0; i < c->members; i++) {
        c->peers[i] = c->keys[i].peer;
        c->hints[c->n_hints++] = committee_address(c, i);
        c->contacts[i] = (struct coa_contact){c->peers[i], c->hints[i]};
    }
    for (size_t i = 0; before != NULL && i < before->n_hints; i++)
        c->hints[c->n_hints++] = before->hints[i];
}

/** Puts the operator and the committees of this world into the coalition file, as `up` would. */
static void committee_complete_file(struct sim_committee *c)
{
    struct coa_coalition_file *f = &c->example.coalition;
    enum coa_module_kind kind;

    f->operator = c->reference.operator_;
    for (const struct sim_committee *k = c; k != NULL; k = k->options.after) {
        if (coa_module_kind_of(&kind, k->reference.label) == 0)
            f->modules[kind].committee = (struct coa_contacts){k->contacts, k->members};
    }
}

static struct mk_id committee_content_hash(const struct sim_committee *c)
{
    struct coa_coalition_ids coalition;
    struct coa_organism_ids organism;
    enum coa_module_kind kind;

    if (coa_module_kind_of(&kind, mk_str_of(c->options.service->type)) == 0) {
        coa_coalition_derive(&c->example.coalition.config, &coalition, NULL);
        return coalition.modules[kind].content_hash;
    }
    coa_organism_file_ids(&c->example.organism, &organism);
    return organism.content_hash;
}

static void committee_deploy(struct sim_committee *c)
{
    const struct coa_start *s = &c->example.start;
    const struct mk_trust trust = {(uint8_t)c->options.trust, c->options.trust != MK_TRUST_ALL};
    struct mk_deployment d = {
        .stable_id = s->stable_id,
        .deployment = s->deployment,
        .content_hash = committee_content_hash(c),
        .version = 1,
        .roster = {.deployment = s->deployment, .epoch = 1, .peers = {c->peers, c->members}},
        .addresses = {c->hints, c->members}};

    mk_deployment_state_trust(&d, &trust, &c->example.arena);
    mk_deployment_sign(&d, &c->operator_);
    mk_encode(&c->record, &mk_deployment_type, &d);
    c->reference = (struct mk_reference){.label = mk_str_of(c->options.service->type),
                                         .stable_id = s->stable_id,
                                         .has_version0 = true,
                                         .deployment = d.deployment,
                                         .deployed_content = d.content_hash,
                                         .roster = d.roster,
                                         .operator_ = {true, c->operator_.peer},
                                         .addresses = c->hints,
                                         .n_addresses = c->members,
                                         .trust = trust};
}

static void committee_read_settings(struct sim_committee *c)
{
    const struct coa_form *form = &c->options.service->settings;
    const char *text = c->options.settings != NULL ? c->options.settings : "{}";
    struct mk_fault fault = {{0}};
    void *value;

    if (form->type == NULL)
        return;
    c->settings = value = mk_arena_take(&c->example.arena, form->type->size);
    committee_must(coa_read(value, form, "settings", mk_str_of(text), &c->example.arena, &fault),
                   &fault);
}

struct sim_committee *sim_committee_boot(struct world *w, const struct sim_committee_options *o)
{
    static const struct world_program member = {committee_boot_member, committee_end_member};
    static const struct world_program client = {committee_boot_client, committee_end_client};
    struct sim_committee *c = mk_alloc(sizeof *c);
    struct mk_fault fault = {{0}};

    c->w = w;
    c->options = *o;
    committee_must(coa_example_open(&c->example, o->service, o->text, &fault), &fault);
    committee_read_settings(c);
    committee_seat(c);
    committee_deploy(c);
    committee_complete_file(c);
    for (unsigned i = 0; i <= c->members; i++)
        world_boot(w, c->first + i, i < c->members ? &member : &client, c);
    return c;
}

struct sim_committee *sim_committee_open(struct world *w, const struct sim_committee_options *o)
{
    struct sim_committee *c = sim_committee_boot(w, o);

    sim_committee_recover(c);
    c->founded = true;
    return c;
}

void sim_committee_free(struct sim_committee *c)
{
    coa_example_done(&c->example);
    coa_example_done(&c->former);
    mk_buf_done(&c->record);
    mk_free(c);
}

/* --- members ---------------------------------------------------------------------------------- */

struct mk_host *sim_committee_host(struct sim_committee *c, unsigned i)
{
    struct mk_node *node = world_state(c->w, c->first + i);

    return node != NULL ? mk_container_of(node->hosts.next, struct mk_host, node) : NULL;
}

static struct mk_group_status committee_glance(struct sim_committee *c, unsigned i)
{
    struct mk_group_status s;

    mk_group_glance(sim_committee_host(c, i)->group, &s);
    return s;
}

/** c->members where nobody leads. */
static unsigned committee_find_leader(struct sim_committee *c)
{
    unsigned best = c->members;

    for (unsigned i = 0; i < c->members; i++) {
        if (sim_committee_host(c, i) != NULL && mk_host_leads(sim_committee_host(c, i)) &&
            (best == c->members || committee_glance(c, i).term > committee_glance(c, best).term))
            best = i;
    }
    return best;
}

static bool committee_is_led(void *arg)
{
    struct sim_committee *c = arg;

    return committee_find_leader(c) < c->members;
}

unsigned sim_committee_leader(struct sim_committee *c)
{
    committee_await(c, committee_is_led, "a leader");
    return committee_find_leader(c);
}

const struct mk_surfaces *sim_committee_surfaces(struct sim_committee *c)
{
    return mk_host_surfaces(sim_committee_host(c, sim_committee_leader(c)));
}

void sim_committee_stop_driver(struct sim_committee *c, unsigned i)
{
    const uint64_t until = world_time(c->w) + SIM_PATIENCE_MS;

    while (sim_committee_host(c, i) == NULL || sim_committee_host(c, i)->commands.queued > 0)
        assert_true(world_step(c->w) && world_time(c->w) < until);
    mk_driver_stop(sim_committee_host(c, i));
}

/* --- commands --------------------------------------------------------------------------------- */

struct posted {
    struct mk_exec exec;
    struct sim_committee *c;
    int *status;
};

static void committee_answered_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                                  const struct mk_fault *fault)
{
    struct posted *p = mk_container_of(x, struct posted, exec);
    struct mk_arena *arena = &p->c->example.arena;
    struct mk_buf copy = {0};

    *p->status = status;
    p->c->pending--;
    if (status == 0) {
        mk_encode(&copy, &mk_outcome_type, outcome);
        MK_MUST(mk_decode(&p->c->outcome, &mk_outcome_type,
                          MK_BYTES(mk_arena_copy(arena, copy.p, copy.n), copy.n), arena, NULL));
    } else if (fault != NULL) {
        p->c->fault = *fault;
    }
    mk_buf_done(&copy);
}

void sim_committee_post(struct sim_committee *c, const struct mk_type *type, const void *command,
                        int *status)
{
    struct posted *p = mk_arena_take(&c->example.arena, sizeof *p);
    struct mk_buf bytes = {0};
    int rv;

    *p = (struct posted){{committee_answered_cb}, c, status};
    mk_encode(&bytes, type, command);
    rv = mk_execute(c->bond, &p->exec, mk_buf_bytes(&bytes), MK_STEP_CERTIFIED, SIM_PATIENCE_MS);
    mk_buf_done(&bytes);
    *status = rv == 0 ? SIM_PENDING : rv;
    c->pending += rv == 0;
}

static bool committee_is_answered(void *arg)
{
    return ((struct sim_committee *)arg)->pending == 0;
}

int sim_committee_send(struct sim_committee *c, const struct mk_type *type, const void *command)
{
    int status;

    sim_committee_post(c, type, command, &status);
    committee_await(c, committee_is_answered, "an answer");
    return status;
}

int sim_committee_say(struct sim_committee *c, unsigned i, struct mk_bytes command)
{
    int status = SIM_PENDING;
    struct posted p = {{committee_answered_cb}, c, &status};

    assert_int_equal(mk_host_execute(sim_committee_host(c, i), &p.exec, command), 0);
    c->pending++;
    committee_await(c, committee_is_answered, "an answer");
    return status;
}

struct submitted {
    struct mk_submit submit;
    struct sim_committee *c;
    struct mk_arena *arena;
    struct mk_bytes answer;
    int status;
    bool applied;
};

static void committee_applied_cb(struct mk_submit *submit, int status,
                                 const struct mk_outcome *outcome)
{
    struct submitted *s = mk_container_of(submit, struct submitted, submit);

    s->status = status;
    s->applied = outcome != NULL;
    s->c->pending--;
    if (status == 0)
        s->answer = mk_arena_bytes(s->arena, outcome->answer);
    else if (outcome != NULL)
        mk_fault(&s->c->fault, status, "%.*s", (int)outcome->rule.n, outcome->rule.p);
}

int sim_committee_send_as(struct sim_committee *c, struct mk_bytes *ret_answer,
                          const struct mk_peer *sender, struct mk_bytes command, struct mk_arena *a)
{
    struct submitted s = {{committee_applied_cb}, c, a};
    const uint64_t until_ms = world_time(c->w) + SIM_PATIENCE_MS;

    /* After a change of the leader it is sent again, and the session sees that it runs once. */
    for (c->sessions++; !s.applied;) {
        struct mk_group *g = sim_committee_host(c, sim_committee_leader(c))->group;
        struct mk_waiter *w = mk_waiter_new(MK_WAITER_SUBMIT, 0, false);

        /* Each command begins a session, so a long fill must wait for old sessions to expire. */
        if (world_time(c->w) >= until_ms + (s.status == MK_EFULL ? MK_SESSION_RETRIED_MS : 0))
            fail_msg("the command was not applied; its last status: %s", mk_strerror(s.status));
        w->submit = &s.submit;
        assert_int_equal(mk_pending_add(g, sender, c->sessions, 1, command, w), 0);
        c->pending++;
        committee_await(c, committee_is_answered, "an answer");
        if (!s.applied)
            world_run(c->w, COMMITTEE_RETRY_MS);
    }
    *ret_answer = s.answer;
    return s.status;
}

/* --- faults ----------------------------------------------------------------------------------- */

void sim_committee_strike(struct sim_committee *c, enum sim_fault fault)
{
    static const struct {
        void (*strike)(struct world *w, unsigned node);
        enum { LEADER, FOLLOWER, ALL } whom;
    } faults[SIM_FAULTS] = {
        [SIM_KILL_LEADER] = {world_kill, LEADER},
        [SIM_KILL_FOLLOWER] = {world_kill, FOLLOWER},
        [SIM_KILL_ALL] = {world_kill, ALL},
        [SIM_POWER_CUT] = {world_crash, ALL},
        [SIM_ISOLATE_LEADER] = {world_isolate, LEADER},
        [SIM_ISOLATE_FOLLOWER] = {world_isolate, FOLLOWER},
        [SIM_ISOLATE_ALL] = {world_isolate, ALL},
    };
    unsigned victim = faults[fault].whom != ALL ? sim_committee_leader(c) : 0;

    if (faults[fault].whom == FOLLOWER && c->members > 1)
        victim = (victim + 1 + (unsigned)world_chaos(c->w, c->members - 1)) % c->members;
    for (unsigned i = 0; i < c->members; i++) {
        if ((faults[fault].whom == ALL || i == victim) && world_is_up(c->w, c->first + i))
            faults[fault].strike(c->w, c->first + i);
    }
}

static bool committee_is_settled(void *arg)
{
    struct sim_committee *c = arg;
    unsigned leader = committee_find_leader(c);
    struct mk_group_status led;
    struct mk_bond_status bond;

    if (leader == c->members || c->pending > 0)
        return false;
    led = committee_glance(c, leader);
    for (unsigned i = 0; i < c->members; i++) {
        struct mk_group_status s = committee_glance(c, i);

        if (!mk_host_founded(sim_committee_host(c, i)) || s.term != led.term ||
            s.applied != led.last)
            return false;
    }
    mk_bond_status(c->bond, &bond);
    return bond.state == MK_BOND_READY;
}

void sim_committee_recover(struct sim_committee *c)
{
    struct mk_id first;

    world_heal(c->w);
    for (unsigned i = 0; i < c->members; i++) {
        if (!world_is_up(c->w, c->first + i))
            world_restart(c->w, c->first + i);
    }
    committee_await(c, committee_is_settled, "all members to apply the same entries");
    if (c->hurried)
        return;
    first = mk_group_state_hash(sim_committee_host(c, 0)->group);
    for (unsigned i = 1; i < c->members; i++) {
        struct mk_id other = mk_group_state_hash(sim_committee_host(c, i)->group);

        if (!mk_id_eq(&first, &other))
            fail_msg("%s: members 0 and %u have different states", c->options.service->type, i);
    }
}

/* --- long lives ------------------------------------------------------------------------------- */

static struct mk_group *committee_group(struct sim_committee *c, unsigned i)
{
    return sim_committee_host(c, i)->group;
}

/** Asks until it holds, since a request can be lost with its leader. */
static void committee_insist(struct sim_committee *c, void (*ask)(struct sim_committee *, void *),
                             bool (*holds)(struct sim_committee *, void *), void *arg,
                             const char *what)
{
    for (unsigned waited = 0; !holds(c, arg); waited += COMMITTEE_RETRY_MS) {
        if (waited > 2 * SIM_PATIENCE_MS)
            fail_msg("%s: waited in vain for %s", c->options.service->type, what);
        if (waited % (10 * COMMITTEE_RETRY_MS) == 0)
            ask(c, arg);
        world_run(c->w, COMMITTEE_RETRY_MS);
    }
}

static void committee_ask_time(struct sim_committee *c, void *wall_ms)
{
    (void)wall_ms;
    for (unsigned i = 0; i < c->members; i++)
        mk_time_want(committee_group(c, i));
}

static bool committee_has_time(struct sim_committee *c, void *wall_ms)
{
    return committee_glance(c, sim_committee_leader(c)).time_ms >= *(uint64_t *)wall_ms;
}

void sim_committee_skip(struct sim_committee *c, uint64_t ms)
{
    /* The client's clock is right. A committee of one has no other clock than its own. */
    uint64_t wall_ms =
        mk_wall_ms(world_node(c->w, c->first + (c->members > 1 ? c->members : 0))) + ms;

    for (unsigned i = 0; i <= c->members; i++)
        world_pause(c->w, c->first + i);
    world_run(c->w, ms);
    for (unsigned i = 0; i <= c->members; i++)
        world_resume(c->w, c->first + i);
    committee_insist(c, committee_ask_time, committee_has_time, &wall_ms, "machine time");
    sim_committee_recover(c);
}

static void committee_ask_snapshots(struct sim_committee *c, void *index)
{
    for (unsigned i = 0; i < c->members; i++) {
        struct mk_group *g = committee_group(c, i);

        if (committee_glance(c, i).snapshot < *(uint64_t *)index && g->snap_take.running == NULL) {
            mk_snap_vacate(g);
            mk_snap_again(g);
        }
    }
}

static bool committee_has_snapshots(struct sim_committee *c, void *index)
{
    for (unsigned i = 0; i < c->members; i++) {
        if (committee_glance(c, i).snapshot < *(uint64_t *)index)
            return false;
    }
    return true;
}

void sim_committee_compact(struct sim_committee *c)
{
    uint64_t index;

    sim_committee_recover(c);
    index = committee_glance(c, 0).applied;
    committee_insist(c, committee_ask_snapshots, committee_has_snapshots, &index, "snapshots");
    sim_committee_recover(c);
}

void sim_committee_succeed(struct sim_committee *c, const char *text)
{
    struct mk_fault fault = {{0}};

    for (unsigned i = 0; i <= c->members; i++)
        world_kill(c->w, c->first + i);
    c->former = c->example;
    committee_must(coa_example_open(&c->example, c->options.service, text, &fault), &fault);
    mk_buf_clear(&c->record);
    committee_deploy(c);
    world_lose_disk(c->w, c->first + c->members);
    world_restart(c->w, c->first + c->members);
    sim_committee_recover(c);
}

static bool committee_all_vote(void *arg)
{
    struct sim_committee *c = arg;

    for (unsigned i = 0; i < c->members; i++) {
        enum mk_group_state state = committee_glance(c, i).state;

        if ((state != MK_GROUP_FOLLOWING && state != MK_GROUP_LEADING) ||
            !mk_group_settled(committee_group(c, i)))
            return false;
    }
    return true;
}

static void committee_await_votes(struct sim_committee *c)
{
    committee_await(c, committee_all_vote, "every member to vote");
    sim_committee_recover(c);
}

void sim_committee_wipe(struct sim_committee *c, unsigned i)
{
    world_kill(c->w, c->first + i);
    world_lose_disk(c->w, c->first + i);
    world_restart(c->w, c->first + i);
    committee_await_votes(c);
}

static int committee_peer_order(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

static void committee_propose(struct sim_committee *c, void *proposal)
{
    struct mk_host *leader = sim_committee_host(c, sim_committee_leader(c));

    mk_host_dial_roster(leader, &((struct mk_proposal *)proposal)->roster);
    mk_group_propose(leader->group, proposal, &c->fault);
}

static bool committee_has_roster(struct sim_committee *c, void *proposal)
{
    return committee_glance(c, sim_committee_leader(c)).epoch ==
           ((struct mk_proposal *)proposal)->roster.epoch;
}

void sim_committee_replace(struct sim_committee *c, unsigned i)
{
    const struct mk_roster *r = mk_group_roster(committee_group(c, sim_committee_leader(c)));
    struct mk_peer_signature by = {c->operator_.peer};
    struct mk_peer peers[MK_ROSTER_MAX];
    struct mk_proposal p = {{r->deployment, r->epoch + 1, mk_roster_id(r), {peers, c->members}},
                            {&by, 1}};
    struct mk_id seed = mk_hash(MK_BYTES(&c->newcomers, sizeof c->newcomers));
    struct mk_buf message = {0};

    c->newcomers++;
    world_kill(c->w, c->first + i);
    world_lose_disk(c->w, c->first + i);
    mk_key_from_seed(&c->keys[i], seed.b);
    c->hints[i] = committee_address(c, i);
    world_restart(c->w, c->first + i);
    for (unsigned k = 0; k < c->members; k++)
        peers[k] = c->keys[k].peer;
    qsort(peers, c->members, sizeof *peers, committee_peer_order);
    mk_proposal_message(&message, &p.roster);
    mk_sign(&c->operator_, mk_buf_bytes(&message), &by.signature);
    mk_buf_done(&message);
    committee_insist(c, committee_propose, committee_has_roster, &p, "the next roster");
    committee_await_votes(c);
}

static void committee_ask_recovery(struct sim_committee *c, void *arg)
{
    (void)arg;
    mk_group_recover(committee_group(c, 0), &c->fault);
}

static bool committee_is_recovered(struct sim_committee *c, void *arg)
{
    (void)arg;
    return committee_is_led(c);
}

static bool committee_is_log(const char *path)
{
    const struct mk_str folder = {path, strcspn(path, "/")};

    return mk_str_is(folder, "log") || mk_str_is(folder, "snap");
}

static void committee_restore_member(struct sim_committee *c, unsigned i, unsigned backup)
{
    const struct mk_id *deployment = &c->reference.deployment;
    struct mk_env *e = world_node(c->w, backup);
    struct mk_fault fault = {{0}};
    struct mk_stored_logs logs;

    committee_must(mk_stored_logs_check(e, &logs, &c->example.arena, &fault), &fault);
    committee_must(mk_stored_mark_restored(e, deployment, &fault), &fault);
    world_kill(c->w, backup);
    world_disk_copy(c->w, c->first + i, backup, i == 0 ? NULL : committee_is_log);
    world_lose_disk(c->w, backup);
}

void sim_committee_restore(struct sim_committee *c, unsigned backups)
{
    /* The client has seen what the backups lack, so it must forget, as any reader must. */
    for (unsigned i = 0; i <= c->members; i++) {
        world_kill(c->w, c->first + i);
        world_lose_disk(c->w, c->first + i);
    }
    for (unsigned i = 0; i < c->members; i++)
        committee_restore_member(c, i, backups + i);
    for (unsigned i = 0; i <= c->members; i++)
        world_restart(c->w, c->first + i);
    committee_insist(c, committee_ask_recovery, committee_is_recovered, NULL, "the recovery");
    committee_await_votes(c);
}
