/* test_hidden.c - requesters behind a zipnet, with a Compute module and a bridge, in the simulated
 * world. Links are not encrypted there, so the test reads every frame that a client sends. */
#include "bridge/test/bed.h"
#include "lattice/test/bed.h"

#include "compute/courier.h"
#include "compute/shuffled.h"
#include "compute/state.h"
#include "env/env_ops.h"
#include "net/net_int.h"
#include "node/node.h"

#include <internal/reach.h>
#include <mosaik/text.h>

#define CLIENTS 4u
#define FIRST_CLIENT 20u
#define PENDING 1

extern const struct coa_service compute_service;

static struct client {
    struct mk_key link, key;
    struct mk_network *network;
    struct compute_client client;
    struct compute_courier *courier;
    struct mk_buf sent; /* a line for each frame and each dial */
    int status;
    struct mk_fault fault;
} clients[CLIENTS];

static struct lattice_bed *shuffle;
static struct coa_coalition_file file;
static const struct mk_env_ops *real;

/* --- what the others see ---------------------------------------------------------------------- */

static struct client *hidden_client_of(const struct mk_env *e)
{
    size_t i = 0;

    while (i + 1 < CLIENTS && clients[i].client.loop != e)
        i++;
    return &clients[i];
}

/* Keep-alives, flow control and discovery follow random timers, and how the incoming bytes are
 * split. */
static bool hidden_is_upkeep(const struct mk_sock *s, const struct mk_frame *f)
{
    struct mk_link *link = s->owner;

    mk_list_each_of (struct conv, c, &link->convs, node) {
        if (c->id == f->conv && strcmp(c->proto, "discovery") == 0)
            return true;
    }
    return f->type == MK_FRAME_PING || f->type == MK_FRAME_PONG || f->type == MK_FRAME_PROGRESS ||
           f->type == MK_FRAME_CREDIT;
}

static int hidden_write(struct mk_sock *s, const void *p, size_t n)
{
    struct mk_frame f;

    for (size_t at = 0, used = 0; at < n; at += used) {
        assert_int_equal(mk_frame_parse((const uint8_t *)p + at, n - at, &f, &used, NULL), 0);
        assert_true(used > 0);
        if (!hidden_is_upkeep(s, &f))
            mk_buf_printf(&hidden_client_of(s->env)->sent, "%s type %d size %zu\n",
                          real->sock_remote(s), f.type, used);
    }
    return real->sock_write(s, p, n);
}

static int hidden_connect(struct mk_env *e, struct mk_connect *c, const char *address)
{
    mk_buf_printf(&hidden_client_of(e)->sent, "dial %s\n", address);
    return real->connect(e, c, address);
}

static void hidden_watch(void)
{
    static struct mk_env_ops ops;

    real = shuffle->loop->ops;
    ops = *real;
    ops.sock_write = hidden_write;
    ops.connect = hidden_connect;
    lattice_bed_next_slot(shuffle);
    for (size_t i = 0; i < CLIENTS; i++)
        clients[i].client.loop->ops = &ops;
}

static void hidden_assert_alike(void)
{
    lattice_bed_next_slot(shuffle);
    assert_true(clients[0].sent.n > 0);
    for (size_t i = 1; i < CLIENTS; i++)
        assert_string_equal(mk_buf_text(&clients[0].sent), mk_buf_text(&clients[i].sent));
}

/* --- the world -------------------------------------------------------------------------------- */

static void hidden_open_committees(const char *role)
{
    static struct sim_committee before;
    const struct coa_organism_ids *zipnet = &shuffle->plan.ids[LATTICE_ZIPNET];
    const struct mk_id bridge = coa_stable_id(MK_STR("bridge"), &MK_UNIVERSE);
    const struct mk_peer *operator_ = &shuffle->plan.operator_.peer;
    const char *text = mk_arena_printf(
        &bed.arena,
        "schema_version = 1\ninstance_name = 'c'\n[[organism]]\nrole = 'bridge'\nstable_id = '%s'\n"
        "[[organism]]\nrole = '%s'\nstable_id = '%s'\noperator = '%s'\n"
        "[compute]\ninstance = 'default'\nacl = []\ncard_max_age = 120000\n",
        MK_HEX(&bridge), role, MK_HEX(&zipnet->stable_id), MK_HEX(operator_));

    before = (struct sim_committee){.members = BED_USER, .n_hints = BED_COVER};
    memcpy(before.hints, shuffle->hints, sizeof shuffle->hints);
    bed.module = bed.all[bed.n_committees++] =
        sim_committee_open(bed.w, &(struct sim_committee_options){&compute_service, text,
                                                                  .members = 1, .after = &before});
    bed.bridge = bed_bridge(
        bed.module, "bridge", 1,
        mk_arena_printf(
            &bed.arena, "shuffle = { stable_id = '%s', deployment = '%s', operator = '%s' }",
            MK_HEX(&zipnet->stable_id), MK_HEX(&zipnet->organism_id), MK_HEX(operator_)));
    BED_UNTIL(bed_card().declared_rates.n > 0);
}

/* The clients' file has both configs, and always the role. */
static void hidden_make_file(void)
{
    static struct coa_organism_file zipnet;
    static struct coa_organism_ref listed[2];
    static struct coa_notes notes[2];

    file = bed.module->example.coalition;
    zipnet = (struct coa_organism_file){shuffle->plan.configs[LATTICE_ZIPNET],
                                        .content_type = MK_STR("zipnet"),
                                        .content = &shuffle->plan.zipnet};
    for (size_t i = 0; i < MK_COUNT(notes); i++) {
        listed[i] = file.config.organisms.v[i];
        notes[i] = (struct coa_notes){file.operator, .organism = &bed.bridge->example.organism};
        if (!mk_str_is(listed[i].role, "bridge")) {
            listed[i].role = MK_STR(COMPUTE_SHUFFLE_ROLE);
            notes[i] = (struct coa_notes){file.organisms[i].operator, .organism = &zipnet};
        }
    }
    file.config.organisms.v = listed;
    file.organisms = notes;
}

static void hidden_open_client(uint8_t i)
{
    struct client *c = &clients[i];
    const struct mk_network_options o = {.key = &c->link,
                                         .hints = bed.bridge->hints,
                                         .n_hints = bed.bridge->n_hints,
                                         .vouched = true};

    *c = (struct client){.client = {world_node(bed.w, FIRST_CLIENT + i), .key = &c->key}};
    mk_key_from_seed(&c->link, (uint8_t[32]){'l', i});
    mk_key_from_seed(&c->key, (uint8_t[32]){'r', i});
    mk_env_vouch(c->client.loop, &c->link.peer);
    world_clock_jump(bed.w, FIRST_CLIENT + i, 77);
    assert_int_equal(mk_network_open(c->client.loop, &c->network, &o, NULL), 0);
    assert_int_equal(mk_bond_open(c->network, &c->client.bond, &bed.module->reference, NULL), 0);
    assert_int_equal(compute_courier_open_hidden(&c->courier, &c->client, &file, NULL), 0);
}

static int hidden_open(void **role)
{
    shuffle = lattice_bed_new(1, LATTICE_ZIPNET + 1, 0);
    shuffle->plan.zipnet.payload = COMPUTE_ITEM_SIZE;
    shuffle->plan.zipnet.places = 4;
    lattice_bed_start(shuffle);
    bed_init(shuffle->w);
    bed.ask.duration_sec = 600;
    bed.ask.patience_ms = 20000;
    hidden_open_committees(*role);
    hidden_make_file();
    for (uint8_t i = 0; i < CLIENTS; i++)
        hidden_open_client(i);
    BED_UNTIL(zipnet_client_status(shuffle->client)->crowd == LATTICE_PLAN_COVERS + 1 + CLIENTS);
    return 0;
}

static int hidden_close(void **state)
{
    (void)state;
    for (size_t i = 0; i < CLIENTS; i++) {
        clients[i].client.loop->ops = shuffle->loop->ops;
        compute_courier_close(clients[i].courier);
        mk_network_close(clients[i].network);
        mk_buf_done(&clients[i].sent);
    }
    lattice_bed_free(shuffle);
    bed_done();
    return 0;
}

/* --- renting ---------------------------------------------------------------------------------- */

static void hidden_claimed(void *owner, int status, const struct compute_remote *login,
                           const struct mk_fault *fault)
{
    struct client *c = owner;

    assert_true((login != NULL) == (status == 0));
    c->status = status;
    c->fault = *fault;
}

static struct compute *hidden_module(void)
{
    return COMPUTE_OF(sim_committee_host(bed.module, 0)->machine);
}

static void hidden_granted(void *owner, int status, const struct compute_grant *grant,
                           const struct mk_fault *fault)
{
    const struct lattice_clock *clock = &shuffle->plan.zipnet.clock;
    struct client *c = owner;

    if (status != 0) {
        hidden_claimed(c, status, NULL, fault);
        return;
    }
    assert_int_equal(
        (compute_entry_of(hidden_module(), &grant->request_id)->job.deadline - clock->genesis_ms) %
            clock->slot_ms,
        0);
    compute_courier_claim(
        c->courier, &(struct compute_claim){grant->request_id, &bed.ask, NULL, hidden_claimed, c});
}

static int hidden_request(struct client *c, uint64_t max_price)
{
    c->status = PENDING;
    return compute_courier_request(
        c->courier,
        &(struct compute_hidden_request){
            &bed.ask, {{true, max_price}}, .done = hidden_granted, .owner = c},
        NULL);
}

static void hidden_expect(struct client *c, int status, const char *text)
{
    BED_UNTIL(c->status != PENDING);
    if (c->status != status || strstr(c->fault.text, text) == NULL)
        fail_msg("%d: %s", c->status, c->fault.text);
}

static void four_clients_look_alike_while_one_rents(void **state)
{
    struct compute_renter *direct;

    (void)state;
    bed_rival(COMPUTE_DIRECT_SCHEME "http://n30/"); /* cheaper, but not behind the shuffle */
    hidden_watch();
    assert_int_equal(hidden_request(&clients[2], UINT64_MAX), 0);
    hidden_expect(&clients[2], 0, "");
    hidden_assert_alike();

    direct = compute_renter_open(&clients[2].client, &bed.ask, NULL); /* this one shows */
    lattice_bed_next_slot(shuffle);
    world_run(bed.w, shuffle->plan.zipnet.clock.slot_ms);
    assert_true(clients[2].sent.n > clients[0].sent.n);
    compute_renter_close(direct);
}

static void a_failing_request_shows_nobody(void **state)
{
    const struct mk_str schemes[] = {MK_STR("zipnet x"),
                                     MK_STR(COMPUTE_DIRECT_SCHEME "http://n30/")};
    struct compute_command card = {compute_command_Register};

    (void)state;
    hidden_watch();
    bed.ask.patience_ms = 2000;
    hidden_request(&clients[0], 0);
    hidden_expect(&clients[0], MK_ENOTFOUND, "for at most $0");

    bed.ask.workload.image = MK_ZERO_ID; /* the bridge closes the grant */
    hidden_request(&clients[1], UINT64_MAX);
    hidden_expect(&clients[1], MK_ENOTFOUND, "ended without a login");

    card.u.card = bed_card();
    card.u.card.schemes = (struct compute_texts){schemes, MK_COUNT(schemes)};
    card.u.card.declared_rates = (struct compute_rates){&(struct compute_rate){MK_STR("free")}, 1};
    compute_command_sign(&card, &bed.module->reference.deployment, &bed.requester);
    assert_int_equal(sim_committee_send(bed.module, &compute_command_type, &card), 0);
    hidden_request(&clients[3], UINT64_MAX);
    hidden_expect(&clients[3], MK_ENOTSUP, "not behind the shuffle");
    hidden_assert_alike();

    clients[2].key = clients[2].link;
    assert_int_equal(hidden_request(&clients[2], 0), MK_EINVALID);
    assert_true(mk_proxy_fallback_is_forbidden(shuffle->loop)); /* of a plain zipnet client */
}

static void a_request_that_the_module_missed_is_sent_again(void **state)
{
    (void)state;
    world_kill(bed.w, bed.module->first);
    hidden_request(&clients[0], UINT64_MAX);
    world_run(bed.w, 3ull * shuffle->plan.zipnet.clock.slot_ms);
    world_restart(bed.w, bed.module->first);
    hidden_expect(&clients[0], 0, "");
    assert_int_equal(hidden_module()->entries.n, 1);
}

static void hidden_assert_ignored(void)
{
    const size_t before = hidden_module()->entries.n;

    bed.ask.patience_ms = 2000;
    hidden_request(&clients[0], UINT64_MAX);
    hidden_expect(&clients[0], MK_ETIMEDOUT, "did not answer");
    assert_int_equal(hidden_module()->entries.n, before);
}

static void a_module_ignores_a_shuffle_of_another_role(void **state)
{
    (void)state;
    hidden_assert_ignored();
}

static void half_of_the_room_is_kept_for_direct_requests(void **state)
{
    (void)state;
    hidden_module()->n_open = COMPUTE_OPEN_MAX / 2;
    hidden_assert_ignored();
}

static void only_a_whole_signed_message_is_read(void **state)
{
    struct compute_command c = {compute_command_SubmitLimits};
    struct compute_submit_limits read;
    struct mk_arena arena = {0};
    struct mk_buf m = {0};
    struct mk_key key;

    (void)state;
    mk_key_from_seed(&key, (uint8_t[32]){1});
    compute_command_sign(&c, &MK_UNIVERSE, &key);
    compute_shuffled_put(&m, &c.u.submit_limits, &MK_UNIVERSE);
    assert_true(compute_shuffled_read(&read, mk_buf_bytes(&m), &MK_UNIVERSE, &arena));
    for (size_t i = 0; i < m.n; i++) {
        assert_false(compute_shuffled_read(&read, MK_BYTES(m.p, i), &MK_UNIVERSE, &arena));
        m.p[i] ^= 1;
        assert_false(compute_shuffled_read(&read, mk_buf_bytes(&m), &MK_UNIVERSE, &arena));
        m.p[i] ^= 1;
    }
    mk_buf_done(&m);
    mk_arena_done(&arena);
}

#define WITH_ROLE(test, role) \
    cmocka_unit_test_prestate_setup_teardown(test, hidden_open, hidden_close, (char[]){role})

int main(void)
{
    const struct CMUnitTest tests[] = {
        WITH_ROLE(four_clients_look_alike_while_one_rents, COMPUTE_SHUFFLE_ROLE),
        WITH_ROLE(a_failing_request_shows_nobody, COMPUTE_SHUFFLE_ROLE),
        WITH_ROLE(a_request_that_the_module_missed_is_sent_again, COMPUTE_SHUFFLE_ROLE),
        WITH_ROLE(half_of_the_room_is_kept_for_direct_requests, COMPUTE_SHUFFLE_ROLE),
        WITH_ROLE(a_module_ignores_a_shuffle_of_another_role, "shuffle"),
        cmocka_unit_test(only_a_whole_signed_message_is_read),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
