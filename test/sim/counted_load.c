/* counted_load.c - see counted_load.h. */
#include "counted_load.h"
#include "../../bench/kv.h"
#include "base/assert.h"

#include <mosaik/map.h>
#include <mosaik/proof.h>

#include <stdlib.h>

#define MEMBERS_MAX 4u
#define SLOTS_MAX 64u
#define KEYS 64u
#define VALUE_BYTES 128u
#define LINK_US 100u
#define SYNC_US 300u
#define TIMEOUT_MS 30000u
#define START_MS 3000u /* for the founding, and for discovery */
#define TAIL_MS 50u    /* work that is put off until after the last answer counts too */

struct slot {
    struct run *run;
    struct mk_bond *bond;
    struct mk_exec exec;
    struct mk_proving proving;
    unsigned awaited; /* the answer, and perhaps the watcher */
};

struct run {
    const struct load *load;
    struct world *w;
    struct kv_committee committee;
    struct kv_group group;
    struct slot slots[SLOTS_MAX];
    struct mk_buf command;
    enum load_kind kind;
    unsigned sent, ended, last;
};

static struct slot *watched;

static void must(int status, const struct mk_fault *fault)
{
    if (status == 0)
        return;
    fprintf(stderr, "status %d: %s\n", status, fault != NULL ? fault->text : "not sent");
    abort();
}

static int slot_request(struct slot *s, unsigned number)
{
    const uint8_t name[16] = {(uint8_t)(number % KEYS)};
    const uint8_t value[VALUE_BYTES] = {(uint8_t)number, (uint8_t)(number >> 8)};
    const struct mk_bytes key = MK_BYTES(name, sizeof name);
    struct run *r = s->run;

    if (r->kind == LOAD_PROVEN)
        return mk_collection_prove(s->bond, &s->proving, kv_surfaces, key, 0, TIMEOUT_MS);
    if (r->kind == LOAD_WEAK || r->kind == LOAD_LINEAR)
        return mk_query(s->bond, &s->exec, key,
                        r->kind == LOAD_WEAK ? MK_READ_WEAK : MK_READ_LINEAR, TIMEOUT_MS);
    r->command.n = 0;
    mk_encode(&r->command, &kv_put_type, &(struct kv_put){key, MK_BYTES(value, sizeof value)});
    return mk_execute(s->bond, &s->exec, mk_buf_bytes(&r->command),
                      r->kind == LOAD_CERTIFIED ? MK_STEP_CERTIFIED : MK_STEP_COMMITTED,
                      TIMEOUT_MS);
}

static void slot_next(struct slot *s)
{
    if (s->run->sent == s->run->last)
        return;
    s->awaited = s->run->kind == LOAD_WATCHED ? 2 : 1;
    must(slot_request(s, s->run->sent++), NULL);
}

static void slot_answered(struct slot *s)
{
    MK_ASSERT(s->awaited > 0);
    if (--s->awaited > 0)
        return;
    s->run->ended++;
    slot_next(s);
}

static void executed_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    (void)outcome;
    must(status, fault);
    slot_answered(mk_container_of(x, struct slot, exec));
}

static void proven_cb(struct mk_proving *p, int status, struct mk_bytes proof,
                      const struct mk_fault *fault)
{
    (void)proof;
    must(status, fault);
    slot_answered(mk_container_of(p, struct slot, proving));
}

static void changed_cb(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                       uint64_t version)
{
    (void)m, (void)key, (void)value, (void)version;
    slot_answered(watched);
}

static bool all_ended(void *arg)
{
    const struct run *r = arg;

    return r->ended == r->last;
}

static void run_requests(struct run *r, enum load_kind kind, unsigned n)
{
    r->kind = kind;
    r->last += n;
    for (unsigned i = 0; i < r->load->outstanding; i++)
        slot_next(&r->slots[i]);
    MK_ASSERT(world_run_until(r->w, all_ended, r, TIMEOUT_MS));
    world_run(r->w, TAIL_MS);
}

static void *member_boot(struct mk_env *e, unsigned i, void *arg)
{
    static const struct mk_acl_composition open;
    const struct run *r = arg;
    const struct mk_component_options component = {.label = mk_str_of(r->group.label),
                                                   .stable_id = r->group.stable_id,
                                                   .content_hash = r->group.content,
                                                   .deployment = r->group.deployment,
                                                   .roster = &r->group.roster,
                                                   .trust = r->group.trust,
                                                   .addresses = r->committee.address_list,
                                                   .n_addresses = r->committee.n,
                                                   .acl = &open,
                                                   .machine = kv_machine_new(),
                                                   .found = true};
    const struct mk_node_options options = {.key = &r->committee.keys[i],
                                            .listen = r->committee.hosts[i]};
    struct mk_fault fault = {{0}};
    struct mk_node *node;

    must(mk_node_open(e, &node, &options, &fault), &fault);
    must(mk_node_add(node, &component, &fault), &fault);
    return node;
}

static void member_destroy(void *node)
{
    mk_node_close(node);
}

static void run_found(struct run *r)
{
    static const struct world_program member = {member_boot, member_destroy};
    struct kv_committee *c = &r->committee;
    char hex[MK_ID_HEX];

    kv_committee_init(c, r->load->majority ? MEMBERS_MAX : 3, 0);
    for (unsigned i = 0; i < c->n; i++) {
        snprintf(c->hosts[i], sizeof c->hosts[i], "n%u:7000", i);
        snprintf(c->addresses[i], sizeof c->addresses[i], "%s@n%u:7000",
                 mk_peer_hex(&c->peers[i], hex), i);
        c->address_list[i] = mk_str_of(c->addresses[i]);
    }
    kv_group_init(&r->group, c, 0);
    if (r->load->majority)
        r->group.trust = (struct mk_trust){MK_TRUST_MAJORITY, 1};
    for (unsigned i = 0; i < c->n; i++) {
        world_disk_speed(r->w, i, SYNC_US, SYNC_US);
        world_boot(r->w, i, &member, r);
    }
    world_run(r->w, START_MS);
}

static void *client_boot(struct mk_env *e, unsigned i, void *arg)
{
    struct mk_fault fault = {{0}};
    struct mk_network *net;

    (void)i, (void)arg;
    must(mk_network_open(e, &net, &(struct mk_network_options){0}, &fault), &fault);
    return net;
}

static void client_destroy(void *net)
{
    mk_network_close(net);
}

static struct mk_bond *run_connect(struct run *r, unsigned nth)
{
    static const struct world_program client = {client_boot, client_destroy};
    const struct mk_reference reference = kv_reference(&r->committee, &r->group);
    struct mk_fault fault = {{0}};
    struct mk_bond *bond;

    world_boot(r->w, MEMBERS_MAX + nth, &client, NULL);
    must(mk_bond_open(world_state(r->w, MEMBERS_MAX + nth), &bond, &reference, &fault), &fault);
    must(mk_bond_wait(bond, TIMEOUT_MS, &fault), &fault);
    return bond;
}

static struct mk_map *run_watch(struct run *r)
{
    static const struct mk_map_cbs cbs = {NULL, changed_cb, NULL};
    struct mk_map *map;

    MK_ASSERT(r->load->outstanding == 1);
    watched = &r->slots[0];
    must(mk_map_open(run_connect(r, r->load->clients), &map, kv_surfaces, &cbs, NULL), NULL);
    world_run(r->w, TAIL_MS);
    return map;
}

struct counts load_count(const struct load *load)
{
    struct run *r = mk_alloc(sizeof *r);
    struct mk_map *watcher = NULL;
    struct counts counts;

    MK_ASSERT(load->outstanding <= SLOTS_MAX);
    r->load = load;
    r->w = world_new(1);
    counters_attach(r->w);
    world_steady(r->w);
    world_link(r->w, WORLD_ALL, WORLD_ALL, (struct world_link){LINK_US, LINK_US});
    run_found(r);
    for (unsigned i = 0; i < load->outstanding; i++) {
        struct mk_bond *bond =
            i < load->clients ? run_connect(r, i) : r->slots[i - load->clients].bond;

        r->slots[i] = (struct slot){r, bond, .exec.cb = executed_cb, .proving.cb = proven_cb};
    }
    run_requests(r, LOAD_WRITE, KEYS);
    for (unsigned i = 0; load->never_wrote && i < load->clients; i++)
        r->slots[i].bond = run_connect(r, load->clients + i);
    if (load->kind == LOAD_WATCHED)
        watcher = run_watch(r);
    run_requests(r, load->kind, 2 * load->outstanding);

    counters_take();
    run_requests(r, load->kind, load->requests);
    if (load->planted_sync)
        must(mk_dir_sync(world_node(r->w, 0), ""), NULL);
    counts = counters_take();

    if (watcher != NULL)
        mk_map_close(watcher);
    world_free(r->w);
    mk_buf_done(&r->command);
    mk_free(r);
    return counts;
}
