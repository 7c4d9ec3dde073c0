/* journal_bed.c - see journal_bed.h. */
#include "journal_bed.h"

#include "base/protocol.h"
#include "collections/request.h"
#include "net/net_int.h"
#include "state/retirement.h"

#include <internal/carry.h>
#include <internal/freed.h>
#include <mosaik/collection.h>
#include <mosaik/transaction.h>
#include <mosaik/values.h>

#include <stdlib.h>

/* Stored journals have entries from below level 8. To write such entries, hosts must link although
 * they know less (bed_options.protocol). */
const struct mk_protocols mk_protocols = {MK_PROTOCOL_FIRST, MK_PROTOCOL_NEWEST};

#define FIRST_MEMBERS 4u

struct bed bed;

const struct mk_surface_spec bed_surfaces[BED_SURFACES] = {
    {.kind = MK_SURFACE_MAP, .name = "left", .key = &mk_u8_type, .value = &mk_u64_type},
    {.kind = MK_SURFACE_MAP, .name = "right", .key = &mk_u8_type, .value = &mk_u64_type},
    {.kind = MK_SURFACE_STREAM, .name = "items", .value = &mk_u64_type},
};

struct mk_bytes bed_key(unsigned key)
{
    static const uint8_t keys[BED_KEYS] = {0, 1, 2, 3, 4, 5};

    return MK_BYTES(&keys[key % BED_KEYS], 1);
}

/* --- the machine: a command is a verb, a key and a value -------------------------------------- */

enum verb {
    REFUSE,
    NOTHING,
    CLEAR,
    REMOVE,
    SET_TIMER = BED_SET_TIMER,
    BURST = BED_BURST,
    PUT,
    VERBS = PUT + 4
};

struct ledger {
    struct mk_machine machine;
    uint64_t due_ms;
};

static void ledger_put(struct mk_apply *a, unsigned key, struct mk_bytes value)
{
    assert_int_equal(mk_map_insert(a, BED_LEFT, bed_key(key), value, NULL), 0);
    mk_stream_append(a, BED_STREAM, value);
    assert_int_equal(mk_map_insert(a, BED_RIGHT, bed_key(key + 1), value, NULL), 0);
}

static int ledger_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const struct mk_bytes value = MK_BYTES(command.p + 2, command.n - 2);
    const unsigned verb = command.p[0], key = command.p[1];

    if (verb == REFUSE)
        return mk_refuse(a, "never");
    mk_answer(a, value);
    if (verb == CLEAR)
        return mk_map_clear(a, BED_LEFT, NULL);
    if (verb == REMOVE)
        return mk_map_remove(a, BED_LEFT, bed_key(key), NULL);
    if (verb == SET_TIMER)
        ((struct ledger *)m)->due_ms = mk_apply_time_ms(a) + 20;
    for (unsigned i = 0; verb == BURST && key == 0 && i < MK_COMMITS_MAX + 2; i++)
        mk_stream_append(a, BED_STREAM, value);
    if (verb >= BURST)
        ledger_put(a, key, value);
    return 0;
}

static void ledger_advanced(struct mk_machine *m, struct mk_apply *a)
{
    struct ledger *l = (struct ledger *)m;

    if (l->due_ms == 0 || mk_apply_time_ms(a) < l->due_ms)
        return;
    l->due_ms = 0;
    ledger_put(a, 0, bed_key(0));
}

static uint64_t ledger_waits_for(const struct mk_machine *m)
{
    const uint64_t due_ms = ((const struct ledger *)m)->due_ms;

    return due_ms != 0 ? due_ms : UINT64_MAX;
}

static void ledger_revised(struct mk_machine *m, struct mk_apply *a)
{
    (void)m;
    ledger_put(a, 1, bed_key(0));
}

static void ledger_snapshot(const struct mk_machine *m, struct mk_buf *out)
{
    mk_buf_put_u64le(out, ((const struct ledger *)m)->due_ms);
}

static int ledger_restore(struct mk_machine *m, struct mk_bytes snapshot, struct mk_fault *reterr)
{
    (void)reterr;
    ((struct ledger *)m)->due_ms = mk_read_u64le(&(struct mk_reader){snapshot.p, snapshot.n});
    return 0;
}

static void ledger_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_machine *machine_new(void)
{
    static struct mk_machine_ops ops[2];
    struct ledger *l;

    if (bed.o.machine != NULL)
        return bed.o.machine();
    if (bed.o.collections)
        return mk_collections_machine_new("ledger", 1, bed_surfaces, bed.n_surfaces);
    ops[bed.revision] = (struct mk_machine_ops){.name = "ledger",
                                                .version = 1,
                                                .surfaces = bed_surfaces,
                                                .n_surfaces = BED_SURFACES,
                                                .apply = ledger_apply,
                                                .snapshot = ledger_snapshot,
                                                .restore = ledger_restore,
                                                .advanced = ledger_advanced,
                                                .waits_for = ledger_waits_for,
                                                .free = ledger_free,
                                                .revision = (uint16_t)bed.revision,
                                                .revised = ledger_revised};
    l = mk_alloc(sizeof *l);
    l->machine.ops = &ops[bed.revision];
    return &l->machine;
}

/* --- hosts ------------------------------------------------------------------------------------ */

static struct mk_group *group_of(unsigned host, unsigned deployment)
{
    const struct mk_host *h =
        bed.nodes[host] != NULL
            ? mk_node_host_of(bed.nodes[host], &bed.references[deployment].deployment)
            : NULL;

    return h != NULL ? h->group : NULL;
}

struct mk_group *bed_group(unsigned host)
{
    return group_of(host, bed.deployment);
}

static void host_add(unsigned host, unsigned deployment)
{
    static const struct mk_acl_composition open_to_all;
    const struct mk_peer readers[] = {bed.clients[0].key.peer, bed.clients[1].key.peer};
    const struct mk_reference *r = &bed.references[deployment];
    const struct mk_founding founding = {.default_operator = {bed.o.has_operator, r->operator_.v}};
    const bool is_listed = mk_roster_has(&r->roster, &bed.peers[host]);
    struct mk_node *n = bed.nodes[host];
    struct mk_group *g;

    if (mk_node_has_freed(n, &r->deployment) || (deployment > 0 && !is_listed))
        return;
    bed_assert(mk_node_add(n,
                           &(struct mk_component_options){.label = r->label,
                                                          .stable_id = r->stable_id,
                                                          .content_hash = r->deployed_content,
                                                          .deployment = r->deployment,
                                                          .roster = &r->roster,
                                                          .addresses = r->addresses,
                                                          .n_addresses = r->n_addresses,
                                                          .founding = &founding,
                                                          .acl = &open_to_all,
                                                          .machine = machine_new(),
                                                          .trust = r->trust,
                                                          .found = is_listed,
                                                          .join = !is_listed},
                           &bed.fault) == 0);
    if (deployment > 0)
        mk_node_carry(n, &r->deployment, &bed.references[0].deployment);
    if ((bed.o.keepers >> host & 1) != 0)
        bed_assert(mk_node_keep_journal(n, &r->deployment,
                                        &(struct mk_journal_options){{bed.o.is_public, readers, 2},
                                                                     .is_chosen = true},
                                        &bed.fault) == 0);
    g = group_of(host, deployment);
    if (bed.o.snapshot_entries > 0) {
        g->options.snapshot_entries = bed.o.snapshot_entries;
        g->options.trailing = bed.o.snapshot_entries / 4;
    }
}

static void host_log(void *arg, const struct mk_log_line *line)
{
    const struct mk_peer *peer = arg;

    if (getenv("JOURNAL_LOG") != NULL)
        printf("# %llu host %td: %s\n", (unsigned long long)world_time(bed.w), peer - bed.peers,
               line->text);
}

static void *host_boot(struct mk_env *e, unsigned host, void *arg)
{
    const struct mk_node_options o = {.key = &bed.keys[host],
                                      .listen = strchr(bed.addresses[host].p, '@') + 1,
                                      .vouched = true,
                                      .log = host_log,
                                      .log_arg = &bed.peers[host]};

    (void)arg;
    mk_env_vouch(e, &o.key->peer);
    bed_assert(mk_node_open(e, &bed.nodes[host], &o, &bed.fault) == 0);
    if (bed.o.protocol != 0)
        bed.nodes[host]->network->net->protocols.newest = bed.o.protocol;
    for (unsigned d = 0; d <= bed.deployment; d++)
        host_add(host, d);
    return &bed.nodes[host];
}

static void host_destroy(void *state)
{
    struct mk_node **node = state;

    mk_node_close(*node);
    *node = NULL;
}

static struct mk_peers peers_of(struct mk_peer room[BED_HOSTS], unsigned hosts)
{
    size_t n = 0;

    for (unsigned i = 0; i < BED_HOSTS; i++) {
        if ((hosts >> i & 1) != 0)
            room[n++] = bed.peers[i];
    }
    return (struct mk_peers){room, n};
}

/* By all members. It frees the message. */
static struct mk_peer_signatures sign_all(struct mk_buf *message)
{
    struct mk_peer_signature *v = mk_arena_take(&bed.arena, BED_HOSTS * sizeof *v);
    size_t n = 0;

    for (unsigned i = 0; i < BED_HOSTS; i++) {
        if ((bed.members >> i & 1) == 0)
            continue;
        v[n].peer = bed.peers[i];
        mk_sign(&bed.keys[i], mk_buf_bytes(message), &v[n++].signature);
    }
    mk_buf_done(message);
    return (struct mk_peer_signatures){v, n};
}

static bool is_settled(unsigned members, uint64_t epoch)
{
    for (unsigned i = 0; i < BED_HOSTS; i++) {
        const struct mk_group *g = bed_group(i);

        if ((members >> i & 1) != 0 && (mk_state_founding(g->st) == NULL ||
                                        mk_group_roster(g)->epoch < epoch || !mk_group_settled(g)))
            return false;
    }
    return true;
}

static void pause_within(uint64_t since_ms)
{
    bed_assert(world_time(bed.w) < since_ms + BED_MS);
    world_run(bed.w, 200);
}

void bed_change_roster(unsigned members, enum mk_trust_rule rule)
{
    const uint64_t since_ms = world_time(bed.w);
    const struct mk_roster *now = mk_group_roster(bed_group(0));
    struct mk_peer peers[BED_HOSTS];
    struct mk_proposal p = {
        {now->deployment, now->epoch + 1, mk_roster_id(now), peers_of(peers, members)}};
    struct mk_buf message = {0};

    mk_trust_proposal_message(&message, &p.roster, rule);
    p.signatures = sign_all(&message);
    while (!is_settled(members, p.roster.epoch)) {
        (void)mk_group_propose(bed_group(0), &p, &bed.fault);
        pause_within(since_ms);
    }
    bed.members = members;
    bed.rule = mk_max(bed.rule, rule);
    bed.o.majority = bed.rule != MK_TRUST_ALL;
}

static struct mk_reference reference_of(unsigned deployment, struct mk_peers peers)
{
    const struct mk_id id = {{1, (uint8_t)deployment}};

    return (struct mk_reference){.label = MK_STR_INIT("ledger"),
                                 .stable_id = {{2}},
                                 .operator_ = {true, bed.operator_.peer},
                                 .has_version0 = true,
                                 .deployment = id,
                                 .deployed_content = {{3, (uint8_t)deployment}},
                                 .roster = {id, 1, .peers = peers},
                                 .addresses = bed.addresses,
                                 .n_addresses = BED_HOSTS,
                                 .trust = {(uint8_t)bed.rule, bed.o.majority}};
}

void bed_rotate(void)
{
    const uint64_t since_ms = world_time(bed.w);
    struct mk_buf message = {0};
    struct mk_retire retire;

    bed.references[1] = reference_of(1, peers_of(bed.successors, bed.members));
    bed.deployment = 1;
    for (unsigned i = 0; i < BED_HOSTS; i++) {
        if (bed.nodes[i] != NULL)
            host_add(i, 1);
    }
    retire.marker = mk_carry_marker(&bed.references[1]);
    mk_retire_message(&message, &bed.references[0].deployment, &retire.marker);
    retire.signatures = sign_all(&message);
    while (!is_settled(bed.members, 1)) {
        pause_within(since_ms);
        if (group_of(0, 0) != NULL)
            (void)mk_group_retire(group_of(0, 0), &retire, &bed.fault);
    }
}

/* --- writers ---------------------------------------------------------------------------------- */

static unsigned choose(unsigned below)
{
    return (unsigned)world_workload(bed.w, below);
}

static void make_transaction(struct mk_buf *out, struct mk_bytes value, uint64_t lease)
{
    const unsigned key = choose(BED_KEYS);
    struct mk_txn *t = mk_txn_new();

    if (choose(4) == 0)
        mk_txn_if_absent(t, &bed_surfaces[BED_RIGHT], bed_key(key));
    mk_txn_put(t, MK_TXN_THEN, &bed_surfaces[BED_LEFT], bed_key(key), value, lease);
    mk_txn_put(t, MK_TXN_THEN, &bed_surfaces[BED_RIGHT], bed_key(key), value, lease);
    if (choose(2) == 0)
        mk_txn_put(t, MK_TXN_THEN, &bed_surfaces[BED_LEFT], bed_key(key + 1), value, lease);
    if (choose(2) == 0)
        mk_txn_remove(t, MK_TXN_THEN, &bed_surfaces[BED_RIGHT], bed_key(key + 2));
    assert_int_equal(mk_txn_command_put(out, t, NULL), 0);
    mk_txn_free(t);
}

/* No two commands are equal. */
static struct mk_bytes make_command(struct bed_writer *w, uint64_t serial)
{
    const struct mk_bytes value = mk_encode_in(&bed.arena, &mk_u64_type, &serial);
    const unsigned verb = choose(VERBS);
    struct mk_buf out = {0};

    w->grants = bed.o.collections && verb == SET_TIMER;
    if (!bed.o.collections || verb == REFUSE) {
        mk_buf_put_u8(&out, (uint8_t)(bed.o.collections ? 0x7f : verb));
        mk_buf_put_u8(&out, (uint8_t)choose(BED_KEYS));
        mk_buf_put(&out, value.p, value.n);
    } else if (w->grants) {
        mk_request_put(
            &out, &(struct mk_request){mk_request_Grant, .u.grant = {1000 + (uint32_t)serial}});
    } else if (verb == REMOVE && w->lease != 0) {
        mk_request_put(&out, &(struct mk_request){mk_request_Revoke, .u.revoke = {w->lease}});
        w->lease = 0;
    } else {
        make_transaction(&out, value, verb % 2 == 0 ? w->lease : 0);
    }
    return mk_arena_keep_bytes(&bed.arena, &out);
}

static void writer_pause(struct bed_writer *w)
{
    struct mk_env *e = w->client->network->env;

    mk_timer_start(e, &w->timer, mk_now(e) + choose(300) * MK_MS);
}

static void writer_timer_cb(struct mk_timer *t)
{
    struct bed_writer *w = mk_container_of(t, struct bed_writer, timer);
    const uint32_t timeout_ms = choose(5) == 0 ? 1 + choose(4) : 3000;
    int rv;

    if (w->command == NULL && bed.n_commands == bed.n_wanted)
        return;
    if (w->command == NULL) {
        w->command = &bed.commands[bed.n_commands++];
        *w->command = (struct bed_command){&w->client->key.peer, make_command(w, bed.n_commands)};
        w->retry = (struct mk_retry){0};
    }
    rv = mk_execute_once(w->client->bond, &w->exec, &w->retry, w->command->bytes, MK_STEP_CERTIFIED,
                         timeout_ms);
    if (rv == MK_EUNKNOWN)
        w->command = NULL;
    if (rv != 0)
        writer_pause(w);
}

static void writer_exec_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct bed_writer *w = mk_container_of(x, struct bed_writer, exec);
    struct mk_lease_answer granted;

    if (bed.n_wanted == 0) /* the bed closes */
        return;
    if (status == 0) {
        w->command->result = BED_ACCEPTED;
        w->command->answer = mk_arena_bytes(&bed.arena, outcome->answer);
    } else if (status == MK_EREFUSED && !bed.o.collections &&
               strstr(fault->text, "never") != NULL) {
        w->command->result = BED_REFUSED;
    }
    if (status == 0 && w->grants) {
        assert_int_equal(
            mk_decode(&granted, &mk_lease_answer_type, w->command->answer, &bed.arena, NULL), 0);
        w->lease = granted.v->info.id;
    }
    bed.n_retries += w->retry.is_open;
    if (!w->retry.is_open)
        w->command = NULL;
    writer_pause(w);
}

void bed_send(size_t n)
{
    bed.n_wanted += n;
    assert_true(bed.n_wanted <= BED_COMMANDS_MAX);
    for (struct bed_writer *w = bed.writers; w < bed.writers + BED_WRITERS; w++) {
        if (w->command == NULL)
            writer_pause(w);
    }
}

static bool has_outcomes(void *arg)
{
    (void)arg;
    for (unsigned i = 0; i < BED_WRITERS; i++) {
        if (bed.writers[i].command != NULL)
            return false;
    }
    return bed.n_commands == bed.n_wanted;
}

void bed_await_outcomes(void)
{
    bed_assert(world_run_until(bed.w, has_outcomes, NULL, BED_MS));
}

void bed_write(size_t n)
{
    bed_send(n);
    bed_await_outcomes();
}

/* --- readers ---------------------------------------------------------------------------------- */

static struct mk_journal_record copy_record(const struct mk_journal_record *from)
{
    struct mk_journal_change *v = mk_arena_take(&bed.arena, (from->n_changes + 1) * sizeof *v);
    struct mk_journal_record r = *from;

    for (size_t i = 0; i < r.n_changes; i++) {
        v[i] = r.changes[i];
        v[i].payload = mk_arena_bytes(&bed.arena, v[i].payload);
    }
    r.changes = v;
    r.command = mk_arena_bytes(&bed.arena, r.command);
    mk_datum_copy(&r.outcome, &mk_outcome_type, &from->outcome, &bed.arena);
    return r;
}

void bed_keep_page(struct mk_buf *out, const struct mk_journal_page *page)
{
    for (size_t i = 0; i < page->n; i++) {
        const struct mk_journal_record copy = copy_record(&page->records[i]);

        mk_buf_put(out, &copy, sizeof copy);
    }
}

struct bed_history bed_drain(struct mk_journal_reader *r, uint32_t limit)
{
    struct mk_journal_page page = {.more = true};
    struct bed_history h = {0};
    struct mk_buf records = {0};

    bed.fault.text[0] = '\0';
    while (page.more && (h.status = mk_journal_read_wait(
                             r, &page, &(struct mk_journal_step){limit, 30000}, &bed.fault)) == 0) {
        bed_keep_page(&records, &page);
        h.missing += page.missing;
        h.behind = page.behind;
        h.is_complete = page.is_complete;
    }
    if (mk_journal_warning(r) != NULL)
        h.warning = *mk_journal_warning(r);
    mk_journal_close(r);
    h.n = records.n / sizeof *h.v;
    h.v = h.n > 0 ? mk_arena_copy(&bed.arena, records.p, records.n) : NULL;
    mk_buf_done(&records);
    return h;
}

struct mk_journal_reader *bed_reader(struct mk_journal_request request)
{
    struct mk_journal_reader *r = NULL;

    request.surfaces = bed_surfaces;
    request.n_surfaces = bed.n_surfaces;
    bed_assert(mk_journal_open(bed.clients[0].bond, &r, &request, &bed.fault) == 0);
    return r;
}

struct bed_history bed_read(struct mk_journal_request request)
{
    return bed_drain(bed_reader(request), choose(2) * 7);
}

struct mk_env *bed_copy_disk(unsigned host)
{
    (void)world_node(bed.w, BED_COPY);
    world_crash(bed.w, BED_COPY);
    if (host < BED_HOSTS)
        world_disk_copy(bed.w, BED_COPY, host, NULL);
    else
        world_lose_disk(bed.w, BED_COPY);
    world_restart(bed.w, BED_COPY);
    return world_node(bed.w, BED_COPY);
}

struct bed_history bed_read_copy(unsigned file, struct mk_journal_request request)
{
    struct mk_journal_reader *r;
    const int rv = mk_journal_open_folder(world_node(bed.w, BED_COPY), &r, &bed.references[file],
                                          &request, &bed.fault);

    return rv == 0 ? bed_drain(r, 0) : (struct bed_history){rv};
}

bool bed_records_equal(const struct mk_journal_record *a, const struct mk_journal_record *b)
{
    bool is_equal = strcmp(a->cursor, b->cursor) == 0 && a->origin == b->origin &&
                    mk_peer_eq(&a->sender, &b->sender) && mk_bytes_eq(a->command, b->command) &&
                    a->outcome.status == b->outcome.status && a->applied_ms == b->applied_ms &&
                    mk_bytes_eq(a->outcome.answer, b->outcome.answer) &&
                    a->n_changes == b->n_changes;

    for (size_t i = 0; is_equal && i < a->n_changes; i++)
        is_equal = mk_id_eq(&a->changes[i].surface, &b->changes[i].surface) &&
                   a->changes[i].index == b->changes[i].index &&
                   mk_bytes_eq(a->changes[i].payload, b->changes[i].payload);
    return is_equal;
}

bool bed_histories_equal(const struct bed_history *a, const struct bed_history *b)
{
    bool is_equal = a->status == 0 && b->status == 0 && a->n == b->n;

    for (size_t i = 0; i < mk_min(a->n, b->n); i++) {
        if (bed_records_equal(&a->v[i], &b->v[i]))
            continue;
        (void)mk_fault(&bed.fault, 0, "record %zu is %s of origin %u, not %s of origin %u", i,
                       a->v[i].cursor, a->v[i].origin, b->v[i].cursor, b->v[i].origin);
        return false;
    }
    if (a->n != b->n && a->n > 0 && b->n > 0)
        (void)mk_fault(&bed.fault, 0, "it ends at %s, not at %s", a->v[a->n - 1].cursor,
                       b->v[b->n - 1].cursor);
    return is_equal;
}

/* --- the bed ---------------------------------------------------------------------------------- */

static int by_peer(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static void client_open(struct bed_client *c, unsigned node)
{
    struct mk_env *e = world_node(bed.w, node);

    mk_env_vouch(e, &c->key.peer);
    bed_assert(mk_network_open(e, &c->network,
                               &(struct mk_network_options){.key = &c->key, .vouched = true},
                               &bed.fault) == 0);
    bed_assert(mk_bond_open(c->network, &c->bond, &bed.references[0], &bed.fault) == 0);
    bed_assert(mk_bond_wait(c->bond, BED_MS, &bed.fault) == 0);
}

void bed_become_operator(unsigned client)
{
    mk_network_close(bed.clients[client].network);
    bed.clients[client].key = bed.operator_;
    client_open(&bed.clients[client], BED_FIRST_CLIENT + client);
}

void bed_open(struct bed_options o)
{
    static const struct world_program program = {host_boot, host_destroy};

    memset(&bed, 0, sizeof bed);
    bed.o = o;
    bed.rule = o.majority ? MK_TRUST_MAJORITY : MK_TRUST_ALL;
    bed.w = world_new(o.seed);
    bed.members = (1u << FIRST_MEMBERS) - 1;
    bed.n_surfaces = o.collections ? BED_STREAM : BED_SURFACES;
    for (uint8_t i = 0; i < BED_HOSTS; i++)
        mk_key_from_seed(&bed.keys[i], (uint8_t[32]){'m', i});
    for (uint8_t i = 0; i < BED_CLIENTS; i++)
        mk_key_from_seed(&bed.clients[i].key, (uint8_t[32]){'c', i});
    mk_key_from_seed(&bed.operator_, (uint8_t[32]){'o'});
    qsort(bed.keys, BED_HOSTS, sizeof *bed.keys, by_peer);
    for (unsigned i = 0; i < BED_HOSTS; i++) {
        char text[100];

        bed.peers[i] = bed.keys[i].peer;
        (void)snprintf(text, sizeof text, "%s@n%u:7000", MK_HEX(&bed.peers[i]), i);
        bed.addresses[i] = mk_arena_str(&bed.arena, mk_str_of(text));
    }
    bed.references[0] = reference_of(0, (struct mk_peers){bed.peers, FIRST_MEMBERS});
    for (unsigned i = 0; i < BED_HOSTS; i++)
        world_boot(bed.w, i, &program, NULL);
    while (!is_settled(bed.members, 1))
        pause_within(0);
    for (unsigned i = 0; i < BED_CLIENTS; i++)
        client_open(&bed.clients[i], BED_FIRST_CLIENT + i);
    for (unsigned i = 0; i < BED_WRITERS; i++)
        bed.writers[i] = (struct bed_writer){
            .exec.cb = writer_exec_cb, .timer.cb = writer_timer_cb, .client = &bed.clients[i % 2]};
}

int bed_close(void **state)
{
    (void)state;
    if (bed.w == NULL)
        return 0;
    bed.n_wanted = 0;
    for (unsigned i = 0; i < BED_WRITERS; i++)
        mk_timer_stop(&bed.writers[i].timer);
    for (unsigned i = 0; i < BED_CLIENTS; i++)
        mk_network_close(bed.clients[i].network);
    world_free(bed.w);
    mk_arena_done(&bed.arena);
    bed.w = NULL;
    return 0;
}
