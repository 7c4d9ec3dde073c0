/* bed.c - see bed.h. */
#include "bed.h"

#include "group/certificates/seals.h"
#include "node/node.h"
#include "threshold/threshold.h"

#include <mosaik/deployment.h>
#include <mosaik/files.h>
#include <mosaik/stream.h>
#include <mosaik/text.h>

#define START_SLOTS 30u
#define JUST_BEFORE_MS 5u

/* What was sent under the pads of one peer and round. */
#define PAD_TABLE(F, S) \
    F(S, mk_id, pad)    \
    F(S, mk_id, sum)
MK_STRUCT_DECLARE(bed_pad, PAD_TABLE)
MK_STRUCT_DEFINE(bed_pad, "BedPad", PAD_TABLE)

/* A machine's rules, with the bed's checks around apply(). */
struct watched {
    struct lattice_rules rules;
    const struct lattice_rules *real;
    struct lattice_bed *bed;
    unsigned node;
};

static struct mk_fault fault;
#define bed_must(call)                  \
    do {                                \
        if ((call) != 0)                \
            fail_msg("%s", fault.text); \
    } while (0)

/* --- what is checked throughout --------------------------------------------------------------- */

static void bed_check_secret(const struct lattice_bed *b, struct mk_bytes seen)
{
    if (b->secret.n > 0)
        assert_null(memmem(seen.p, seen.n, b->secret.p, b->secret.n));
}

static void bed_check_pad(struct lattice_bed *b, const struct mk_peer *peer, uint64_t slot,
                          struct mk_bytes sum)
{
    const struct bed_pad now = {
        mk_hash_many(THRESHOLD_PARTS(MK_ID_BYTES(peer), MK_BYTES(&slot, sizeof slot))),
        mk_hash(sum)};

    assert_memory_equal(coa_table_ensure(&b->pads, &now), &now, sizeof now);
}

static int bed_apply(struct lattice_machine *m, struct mk_apply *a, const void *command)
{
    const struct watched *x = mk_container_of(m->rules, struct watched, rules);
    const struct zipnet_command *z = command;
    struct mk_buf bytes = {0};
    int rv;

    mk_encode(&bytes, m->rules->command, command);
    bed_check_secret(x->bed, mk_buf_bytes(&bytes));
    if (m->rules->command == &zipnet_command_type && z->tag == zipnet_command_Partial)
        bed_check_pad(x->bed, &z->u.partial.peer, z->u.partial.slot, mk_buf_bytes(&bytes));
    mk_buf_done(&bytes);
    rv = x->real->apply(m, a, command);
    if (x->bed->applied != NULL)
        x->bed->applied(x->bed, x->node, m);
    return rv;
}

static void bed_watch(struct lattice_bed *b, unsigned node, struct mk_machine *machine)
{
    struct lattice_machine *m = (void *)(uintptr_t)lattice_machine_of(machine);
    struct watched *x = mk_arena_take(&b->arena, sizeof *x);

    *x = (struct watched){*m->rules, m->rules, b, node};
    x->rules.apply = bed_apply;
    m->rules = &x->rules;
}

static void bed_envelope(struct mk_consumer *c, uint64_t seq, struct mk_bytes item)
{
    struct zipnet_envelope e;

    (void)seq;
    bed_must(mk_decode(&e, &zipnet_envelope_type, item, NULL, &fault));
    bed_check_secret(mk_consumer_owner(c), item);
    bed_check_pad(mk_consumer_owner(c), mk_consumer_producer(c), e.slot, e.sum);
}

/* The aggregator is the one node that every client is linked to. */
static void bed_tap(struct lattice_bed *b, struct mk_network *aggregator,
                    const struct mk_peer *client)
{
    static const struct mk_consumer_cbs cbs = {.item = bed_envelope};
    const struct mk_consumer_options o = {
        mk_surface_id(&zipnet_envelopes, &b->plan.ids[LATTICE_ZIPNET].stable_id), *client};
    struct mk_consumer *c;

    mk_consumer_open(aggregator, &c, &o, &cbs, b);
}

static void bed_log(void *bed, const struct mk_log_line *line)
{
    struct lattice_bed *b = bed;

    if (strcmp(line->event, "driver") != 0)
        return;
    b->log.n--;
    mk_buf_printf(&b->log, "%s\n%c", line->text, 0);
}

/* --- nodes ------------------------------------------------------------------------------------ */

static const struct mk_key *bed_key(const struct lattice_bed *b, unsigned node)
{
    if (node < LATTICE_PLAN_MEMBERS)
        return &b->plan.members[node];
    if (node == BED_USER)
        return &b->plan.operator_;
    return node == BED_AGGREGATOR ? &b->plan.aggregator : &b->plan.covers[node - BED_COVER];
}

static const void *bed_settings(struct lattice_bed *b, struct mk_env *e,
                                const struct coa_service *service, const struct lattice_seat *seat,
                                const char *text)
{
    void *value = mk_arena_take(&b->arena, service->settings.type->size);
    struct mk_buf file = {0};

    text = text != NULL ? text : "\n";
    if (seat->number != 0) {
        lattice_seat_format(&file, seat, service->type);
        bed_must(mk_files_write(e, service->type, MK_FILES_SECRET, mk_buf_bytes(&file), &fault));
        text = mk_arena_printf(&b->plan.arena, "seat = \"%s\"\n%s", service->type, text);
    }
    bed_must(coa_read(value, &service->settings, "settings", mk_str_of(text), &b->arena, &fault));
    mk_buf_done(&file);
    return value;
}

static void bed_add(struct lattice_bed *b, struct mk_env *e, struct mk_node *node, unsigned at,
                    enum lattice_organism o)
{
    const struct coa_service *service =
        coa_service_of(coa_services, mk_str_of(COA_LATTICE_ORGANISM_NAMES[o]));
    const struct mk_deployment *d = &b->records[o];
    struct coa_start start = {b->plan.contents[o], .encoded = b->plan.configs[o].content,
                              .stable_id = d->stable_id, .deployment = d->deployment,
                              .member = at < LATTICE_PLAN_MEMBERS};
    struct mk_component_options c = {.label = mk_str_of(service->type),
                                     .stable_id = d->stable_id,
                                     .content_hash = d->content_hash,
                                     .deployment = d->deployment,
                                     .roster = &d->roster,
                                     .addresses = d->addresses.v,
                                     .n_addresses = d->addresses.n,
                                     .acl = &b->plan.configs[o].acl,
                                     .found = true,
                                     .replica = !start.member,
                                     .type = service->type,
                                     .signs = service->signs,
                                     .trust = b->trust};
    struct mk_deployment published = *d;
    struct mk_buf record = {0};

    mk_deployment_state_trust(&published, &b->trust, &b->arena);
    mk_deployment_sign(&published, &b->plan.operator_);
    mk_encode(&record, &mk_deployment_type, &published);
    c.record = mk_buf_bytes(&record);
    if (start.member)
        start.settings = bed_settings(b, e, service, &b->plan.seats[o][at], b->plan.settings[o]);
    else
        start.role = at == BED_AGGREGATOR ? "aggregator" : "cover";
    bed_must(service->machine(&c.machine, &start, &fault));
    start.machine = c.machine;
    bed_watch(b, at, c.machine);
    bed_must(service->driver(&c.driver, &start, &fault));
    bed_must(mk_node_add(node, &c, &fault));
    mk_buf_done(&record);
}

static void *bed_boot_node(struct mk_env *e, unsigned at, void *bed)
{
    struct lattice_bed *b = bed;
    const struct mk_node_options o = {.key = bed_key(b, at),
                                      .listen = strchr(b->hints[at].p, '@') + 1,
                                      .hints = b->hints,
                                      .n_hints = BED_USER,
                                      .vouched = true,
                                      .log = bed_log,
                                      .log_arg = b};
    struct mk_node *node = NULL;

    mk_env_vouch(e, &o.key->peer);
    bed_must(mk_node_open(e, &node, &o, &fault));
    for (unsigned i = 0; i < (at < LATTICE_PLAN_MEMBERS ? b->plan.n : 1); i++)
        bed_add(b, e, node, at, i);
    for (unsigned i = BED_COVER; at == BED_AGGREGATOR && i <= BED_USER; i++)
        bed_tap(b, mk_node_network(node), &bed_key(b, i)->peer);
    return node;
}

static void bed_end_node(void *node)
{
    mk_node_close(node);
}

static void bed_open_user(struct lattice_bed *b)
{
    const struct mk_network_options o = {.key = bed_key(b, BED_USER),
                                         .hints = b->hints,
                                         .n_hints = LATTICE_PLAN_MEMBERS,
                                         .vouched = true};

    mk_env_vouch(b->loop, &o.key->peer);
    bed_must(mk_network_open(b->loop, &b->network, &o, &fault));
    for (unsigned i = 0; i < b->plan.n; i++) {
        const struct lattice_source s = {b->records[i].stable_id, b->records[i].deployment,
                                         b->plan.operator_.peer};

        bed_must(lattice_source_bond(b->network, &b->bonds[i], &s, COA_LATTICE_ORGANISM_NAMES[i],
                                     &fault));
    }
    bed_must(zipnet_client_open(
        &b->client,
        &(struct zipnet_client_options){b->loop, b->bonds[LATTICE_ZIPNET], &b->plan.zipnet},
        &fault));
}

/* --- life cycle ------------------------------------------------------------------------------- */

struct lattice_bed *lattice_bed_new(uint64_t seed, unsigned n, uint32_t slot_ms)
{
    struct lattice_bed *b = mk_alloc(sizeof *b);

    b->w = world_new(seed);
    b->loop = world_node(b->w, BED_USER);
    b->pads = (struct coa_table){&bed_pad_type, sizeof(struct mk_id)};
    mk_buf_put_u8(&b->log, 0);
    lattice_plan_init(&b->plan, b->loop, "sim", n, lattice_preset_L2, slot_ms);
    b->plan.zipnet.places = 8;
    b->plan.zipnet.payload = 320;
    b->plan.offer.bundle_bytes = 512;
    return b;
}

static bool bed_has_everybody(void *bed)
{
    return zipnet_client_status(((struct lattice_bed *)bed)->client)->crowd ==
           LATTICE_PLAN_COVERS + 1;
}

void lattice_bed_start(struct lattice_bed *b)
{
    static const struct world_program node = {bed_boot_node, bed_end_node};
    char hex[MK_ID_HEX];

    bed_must(lattice_plan_link(&b->plan, &fault));
    for (unsigned i = 0; i < BED_USER; i++)
        b->hints[i] = mk_str_of(mk_arena_printf(&b->plan.arena, "%s@n%u:7000",
                                                mk_peer_hex(&bed_key(b, i)->peer, hex), i));
    for (unsigned o = 0; o < b->plan.n; o++) {
        const struct coa_organism_ids *ids = &b->plan.ids[o];

        b->records[o] = (struct mk_deployment){
            .stable_id = ids->stable_id,
            .deployment = ids->organism_id,
            .content_hash = ids->content_hash,
            .version = 1,
            .roster = {ids->organism_id, 1, .peers = {b->plan.peers, LATTICE_PLAN_MEMBERS}},
            .addresses = {b->hints, LATTICE_PLAN_MEMBERS}};
        mk_deployment_sign(&b->records[o], &b->plan.operator_);
    }
    for (unsigned i = 0; i < BED_USER; i++)
        world_boot(b->w, i, &node, b);
    bed_open_user(b);
    if (!world_run_until(b->w, bed_has_everybody, b, START_SLOTS * b->plan.zipnet.clock.slot_ms))
        fail_msg("no full round: %s\n%s", zipnet_client_status(b->client)->why.text, b->log.p);
}

void lattice_bed_free(struct lattice_bed *b)
{
    zipnet_client_close(b->client);
    unseal_letter_done(&b->letter);
    mk_network_close(b->network);
    world_free(b->w);
    coa_table_clear(&b->pads);
    lattice_plan_done(&b->plan);
    mk_buf_done(&b->log);
    mk_arena_done(&b->arena);
    mk_free(b);
}

/* --- slots ------------------------------------------------------------------------------------ */

struct mk_host *lattice_bed_host(struct lattice_bed *b, unsigned member, enum lattice_organism o)
{
    struct mk_node *node = world_state(b->w, member);
    struct mk_list *at = node != NULL ? node->hosts.next : NULL;

    for (unsigned i = 0; at != NULL && i < o; i++)
        at = at->next;
    return at != NULL ? mk_container_of(at, struct mk_host, node) : NULL;
}

void lattice_bed_withhold_seals(struct lattice_bed *b, enum lattice_organism o, bool withheld)
{
    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++)
        mk_seals_pause(lattice_bed_host(b, i, o)->group, withheld);
}

void lattice_bed_run_to(struct lattice_bed *b, uint64_t slot, uint32_t before_ms)
{
    const uint64_t at_ms = lattice_time_ms(&b->plan.zipnet.clock, slot, before_ms);

    if (at_ms > mk_wall_ms(b->loop))
        world_run(b->w, at_ms - mk_wall_ms(b->loop));
}

uint64_t lattice_bed_next_slot(struct lattice_bed *b)
{
    const struct lattice_clock *clock = &b->plan.zipnet.clock;
    const uint64_t slot = lattice_slot_at(clock, mk_wall_ms(b->loop), clock->slot_ms);

    lattice_bed_run_to(b, slot, JUST_BEFORE_MS);
    return slot + 1;
}

const void *lattice_bed_item(struct lattice_bed *b, enum lattice_organism o, unsigned surface,
                             uint64_t slot)
{
    for (unsigned i = 0; i < LATTICE_PLAN_MEMBERS; i++) {
        struct mk_host *h = lattice_bed_host(b, i, o);
        const struct mk_type *type;
        struct mk_bytes item;
        void *value;

        if (h == NULL || !mk_host_founded(h) ||
            lattice_find(mk_host_surfaces(h), surface, slot, &item) == 0)
            continue;
        type = h->machine->ops->surfaces[surface].value;
        value = mk_arena_take(&b->arena, type->size);
        item.p = mk_arena_copy(&b->arena, item.p, item.n);
        bed_must(mk_decode(value, type, item, &b->arena, &fault));
        return value;
    }
    return NULL;
}

/* --- the user --------------------------------------------------------------------------------- */

static void bed_ordered(struct zipnet_letter *l, int status, uint64_t slot)
{
    struct lattice_bed *b = mk_container_of(l, struct lattice_bed, letter.letter);

    assert_int_equal(status, 0);
    b->ordering = false;
    b->order_slot = slot;
}

void lattice_bed_order(struct lattice_bed *b, const struct unseal_order *order)
{
    zipnet_client_cancel(b->client, &b->letter.letter);
    unseal_letter_done(&b->letter);
    bed_must(unseal_letter_init(&b->letter, b->loop, &b->plan.ids[LATTICE_UNSEAL].organism_id,
                                &b->plan.unseal, order, &fault));
    b->letter.letter.done = bed_ordered;
    b->ordering = true;
    assert_int_equal(zipnet_client_send(b->client, &b->letter.letter), 0);
}

static void bed_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                         const struct mk_fault *why)
{
    (void)x;
    (void)status;
    (void)outcome;
    (void)why;
}

void lattice_bed_bid(struct lattice_bed *b, uint64_t slot, evm_wei offered,
                     const struct offer_bundle *bundle)
{
    const struct offer_bidder user = {
        b->loop, {.network = b->network}, b->plan.ids[LATTICE_OFFER].organism_id, &b->plan.offer};
    struct mk_exec *x = mk_arena_take(&b->arena, sizeof *x);
    struct mk_buf command = {0};
    struct offer_bid bid;

    bed_must(
        offer_bid_make(&bid, &user, slot, mk_wall_ms(b->loop), offered, bundle, &b->arena, &fault));
    offer_bid_put(&command, &bid);
    x->cb = bed_answered;
    mk_execute(b->bonds[LATTICE_OFFER], x, mk_buf_bytes(&command), MK_STEP_COMMITTED,
               b->plan.offer.open_ms);
    mk_buf_done(&command);
}

/* --- faults ----------------------------------------------------------------------------------- */

void lattice_bed_strike(struct lattice_bed *b, enum lattice_bed_fault kind)
{
    const unsigned node = (unsigned)world_chaos(b->w, BED_COVER + 1);

    switch (kind) {
    case BED_KILL:
        world_kill(b->w, node);
        break;
    case BED_POWER_CUT:
        world_crash(b->w, node);
        break;
    case BED_POWER_CUT_OF_ALL:
        for (unsigned i = 0; i < BED_USER; i++)
            world_crash(b->w, i);
        break;
    case BED_PAUSE:
        world_pause(b->w, node);
        b->paused[node] = true;
        break;
    case BED_ISOLATE:
        world_isolate(b->w, node);
        break;
    case BED_PARTITION:
        world_partition(b->w, world_chaos(b->w, 1u << BED_USER));
        break;
    case BED_BREAK_LINKS:
        for (unsigned i = 1; i < BED_NODES; i++)
            world_break(b->w, node, (node + i) % BED_NODES);
        break;
    case BED_LOSSY_LINKS:
        world_link(b->w, WORLD_ALL, WORLD_ALL, (struct world_link){1000, 30000, 50000});
        break;
    case BED_CLOCK_JUMP:
        b->jumped_ms[node] = (int64_t)world_chaos(b->w, 20000) - 10000;
        world_clock_jump(b->w, node, b->jumped_ms[node]);
        break;
    case BED_NOTES_FAIL:
        world_disk_fail(b->w, node % LATTICE_PLAN_MEMBERS, "notes", MK_ENOSPACE, UINT16_MAX);
        break;
    case BED_FAULTS:
        break;
    }
}

void lattice_bed_heal(struct lattice_bed *b)
{
    world_heal(b->w);
    world_link(b->w, WORLD_ALL, WORLD_ALL, (struct world_link){100, 400});
    for (unsigned i = 0; i < BED_USER; i++) {
        world_disk_fail(b->w, i, NULL, MK_EIO, 0);
        world_clock_jump(b->w, i, -b->jumped_ms[i]);
        if (b->paused[i])
            world_resume(b->w, i);
        if (!world_is_up(b->w, i))
            world_restart(b->w, i);
        b->jumped_ms[i] = 0;
        b->paused[i] = false;
    }
}
