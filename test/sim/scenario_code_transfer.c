/* scenario_code_transfer.c - serving and fetching code by its hash, in the simulated world.
 *
 *   n0   a node with the file; one of its two committees is open to readers
 *   n1   a peer that answers as the test says
 *   n2   the client */
#include "toy.h"

#include "node/code/wire.h"
#include "node/node.h"

#include <mosaik/text.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define FILE_SIZE (3 * MK_CODE_PIECE + 5)
#define TIMEOUT_MS 30000u
#define PATIENCE_MS 300000u
#define DRIP_MS 4000u /* between pieces, which is within the limit on silence */

enum { HOST, OTHER, CLIENT, NODES };
enum manner { CHANGES_A_BYTE, IS_SILENT, DRIPS, OFFERS_TOO_MUCH, SENDS_A_SHORT_PIECE };

static const struct mk_id open_to_all = {{1}}, closed = {{2}};

static struct scene {
    struct world *w;
    struct mk_key keys[NODES], operator_, reader, guest;
    char texts[NODES][80];
    struct mk_str addresses[NODES];
    uint8_t file[FILE_SIZE];
    struct mk_id hash;
    bool is_proposed;
    unsigned reads;

    struct mk_node *node;
    struct mk_code_server *server;
    struct mk_network *other, *client;
    struct mk_service service;
    enum manner manner;
    unsigned answers;
    struct mk_conv *dripping;
    struct mk_timer drip;

    struct mk_code_fetch fetch;
    bool ended;
    int status;
    struct mk_fault fault;
} s;

/* --- the host --------------------------------------------------------------------------------- */

static bool host_admits(void *arg, const struct mk_id *deployment, const struct mk_peer *peer)
{
    (void)arg, (void)deployment;
    return mk_peer_eq(peer, &s.guest.peer);
}

static bool host_read_any(void *arg, struct mk_buf *out, const struct mk_id *deployment,
                          const struct mk_id *hash)
{
    (void)arg, (void)deployment;
    s.reads++;
    if (mk_id_eq(hash, &s.hash))
        mk_buf_put(out, s.file, sizeof s.file);
    return out->n > 0;
}

static bool host_read(void *arg, struct mk_buf *out, const struct mk_id *deployment,
                      const struct mk_id *hash)
{
    return !s.is_proposed && host_read_any(arg, out, deployment, hash);
}

static void host_add(const struct mk_id *deployment, const struct mk_acl_composition *acl)
{
    const struct mk_roster first = {*deployment, 1, .peers = {&s.keys[HOST].peer, 1}};
    const struct mk_founding founding = {*deployment, first,
                                         .default_operator = {true, s.operator_.peer}};
    const struct mk_component_options c = {
        MK_STR("toy"),         *deployment, .deployment = *deployment, .roster = &first,
        .founding = &founding, .acl = acl,  .machine = toy_new(),      .found = true};

    assert_int_equal(mk_node_add(s.node, &c, NULL), 0);
}

static void *host_boot(struct mk_env *e, unsigned i, void *arg)
{
    const struct mk_acl_clause clauses[] = {
        {mk_acl_clause_PeerList, .u.peer_list = {{&s.reader.peer, 1}}},
        {mk_acl_clause_GateReaders}};
    const struct mk_node_options options = {&s.keys[i], .listen = &s.texts[i][MK_ID_HEX],
                                            .vouched = true};

    (void)arg;
    mk_env_vouch(e, &s.keys[i].peer);
    assert_int_equal(mk_node_open(e, &s.node, &options, NULL), 0);
    host_add(&open_to_all, &(struct mk_acl_composition){0});
    host_add(&closed, &(struct mk_acl_composition){{clauses, MK_COUNT(clauses)}});
    s.server = mk_code_server_open(
        mk_node_network(s.node),
        &(struct mk_code_server_options){s.node, host_admits, host_read, NULL, host_read_any});
    return s.node;
}

static void host_destroy(void *node)
{
    mk_code_server_close(s.server);
    mk_node_close(node);
}

static bool host_is_ready(void *arg)
{
    (void)arg;
    return mk_node_ready(s.node, NULL);
}

static void host_start(void)
{
    static const struct world_program program = {host_boot, host_destroy};

    world_boot(s.w, HOST, &program, NULL);
    assert_true(world_run_until(s.w, host_is_ready, NULL, PATIENCE_MS));
}

/* --- the other peer --------------------------------------------------------------------------- */

static void other_ignore(struct mk_conv *c, struct mk_bytes m)
{
    (void)c, (void)m;
}

static void other_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)close, (void)detail;
    if (s.dripping == c)
        s.dripping = NULL;
}

static void other_drip(struct mk_timer *t)
{
    const struct mk_code_piece piece = {MK_FILE_MAX, {s.file, MK_CODE_PIECE}};

    (void)t;
    if (s.dripping != NULL)
        mk_conv_send_datum(s.dripping, &mk_code_piece_type, &piece);
}

static unsigned other_accept(struct mk_service *service, struct mk_conv *c, struct mk_bytes first,
                             char detail[MK_REASON_MAX])
{
    static const struct mk_conv_cbs cbs = {other_ignore, NULL, other_closed};
    struct mk_code_piece piece = {FILE_SIZE};
    struct mk_arena arena = {0};
    struct mk_code_request r;

    (void)service;
    detail[0] = '\0';
    assert_int_equal(mk_decode(&r, &mk_code_request_type, first, &arena, NULL), 0);
    c->cbs = &cbs;
    s.answers++;
    if (s.manner == DRIPS) {
        s.dripping = c;
        s.drip.cb = other_drip;
        mk_timer_start(s.other->env, &s.drip, mk_now(s.other->env) + DRIP_MS * MK_MS);
    } else if (s.manner != IS_SILENT) {
        const size_t n = mk_min(FILE_SIZE - r.offset, MK_CODE_PIECE);
        uint8_t *bytes = mk_arena_copy(&arena, s.file + r.offset, n);

        bytes[0] ^= s.manner == CHANGES_A_BYTE && r.offset == MK_CODE_PIECE;
        piece.bytes = MK_BYTES(bytes, n - (s.manner == SENDS_A_SHORT_PIECE));
        piece.size = s.manner == OFFERS_TOO_MUCH ? MK_FILE_MAX + 1 : FILE_SIZE;
        mk_conv_send_datum(c, &mk_code_piece_type, &piece);
    }
    mk_arena_done(&arena);
    return 0;
}

static void *network_boot(struct mk_env *e, unsigned i, void *ret)
{
    const struct mk_network_options options = {&s.keys[i], .listen = &s.texts[i][MK_ID_HEX],
                                               .vouched = true};

    mk_env_vouch(e, &s.keys[i].peer);
    assert_int_equal(mk_network_open(e, ret, &options, NULL), 0);
    return *(struct mk_network **)ret;
}

static void network_destroy(void *network)
{
    mk_network_close(network);
}

/* --- the client ------------------------------------------------------------------------------- */

static void client_on_end(struct mk_code_fetch *x, int status, struct mk_bytes file,
                          const struct mk_fault *fault)
{
    (void)x;
    s.ended = true;
    s.status = status;
    s.fault = *fault;
    assert_true(mk_bytes_eq(file, MK_BYTES(s.file, status == 0 ? sizeof s.file : 0)));
}

static bool client_has_ended(void *arg)
{
    (void)arg;
    return s.ended;
}

/** From the first n of the host and the other peer. */
static void client_begin(const struct mk_id *deployment, const struct mk_key *as, size_t n,
                         uint32_t timeout_ms)
{
    s.ended = false;
    s.fetch = (struct mk_code_fetch){client_on_end, s.hash, MK_FILE_MAX};
    assert_int_equal(
        mk_code_fetch(&s.fetch,
                      &(struct mk_code_sources){s.client, as, *deployment, s.addresses, n},
                      timeout_ms),
        0);
}

static int client_finish(void)
{
    assert_true(world_run_until(s.w, client_has_ended, NULL, PATIENCE_MS));
    return s.status;
}

static int client_fetch(const struct mk_id *deployment, const struct mk_key *as)
{
    client_begin(deployment, as, 1, TIMEOUT_MS);
    return client_finish();
}

static int scene_up(void **state)
{
    static const struct world_program program = {network_boot, network_destroy};

    (void)state;
    memset(&s, 0, sizeof s);
    s.w = world_new(7);
    world_hash_bytes(s.w, false);
    for (unsigned i = 0; i < NODES; i++) {
        cluster_key(&s.keys[i], i);
        snprintf(s.texts[i], sizeof s.texts[i], "%s@n%u:7000", MK_HEX(&s.keys[i].peer), i);
        s.addresses[i] = mk_str_of(s.texts[i]);
    }
    cluster_key(&s.operator_, NODES);
    cluster_key(&s.reader, NODES + 1);
    cluster_key(&s.guest, NODES + 2);
    for (size_t i = 0; i < sizeof s.file; i++)
        s.file[i] = (uint8_t)(i % 251);
    s.hash = mk_hash(MK_BYTES(s.file, sizeof s.file));
    world_boot(s.w, OTHER, &program, (void *)&s.other);
    world_boot(s.w, CLIENT, &program, (void *)&s.client);
    s.service = (struct mk_service){.proto = MK_CODE_PROTOCOL, .accept = other_accept};
    return mk_net_serve(s.other->net, &s.service);
}

static int scene_down(void **state)
{
    (void)state;
    mk_code_fetch_cancel(&s.fetch);
    mk_timer_stop(&s.drip);
    mk_net_unserve(&s.service);
    world_free(s.w);
    return 0;
}

/* --- the cases -------------------------------------------------------------------------------- */

static void a_bad_peer_is_named_and_gives_nothing(void **state)
{
    static const char *const reports[] = {[CHANGES_A_BYTE] = "sent wrong bytes",
                                          [IS_SILENT] = "is too slow",
                                          [OFFERS_TOO_MUCH] = "too large",
                                          [SENDS_A_SHORT_PIECE] = "malformed"};

    (void)state;
    for (s.manner = 0; s.manner < MK_COUNT(reports); s.manner++) {
        if (reports[s.manner] == NULL)
            continue;
        client_begin(&open_to_all, NULL, 2, TIMEOUT_MS);
        assert_int_equal(client_finish(), MK_ETIMEDOUT);
        assert_non_null(strstr(s.fault.text, reports[s.manner]));
        assert_non_null(strstr(s.fault.text, "is not reachable"));
    }
}

static bool other_was_asked(void *arg)
{
    (void)arg;
    return s.answers > 0;
}

static void a_bad_peer_is_passed_over_for_a_host_that_starts_later(void **state)
{
    (void)state;
    for (s.manner = 0; s.manner <= SENDS_A_SHORT_PIECE; s.manner++) {
        s.answers = 0;
        client_begin(&open_to_all, NULL, 2, 0);
        assert_true(world_run_until(s.w, other_was_asked, NULL, PATIENCE_MS));
        host_start();
        assert_int_equal(client_finish(), 0);
        world_kill(s.w, HOST);
        world_run(s.w, 1000);
    }
}

static void a_slow_link_gets_more_time(void **state)
{
    (void)state;
    host_start();
    world_link(s.w, HOST, CLIENT, (struct world_link){100, 400, .bytes_per_s = 20000});
    client_begin(&open_to_all, NULL, 1, 0);
    assert_int_equal(client_finish(), 0);
}

static void a_closed_organism_serves_only_those_who_may_have_its_code(void **state)
{
    const struct mk_key *const admitted[] = {&s.keys[HOST], &s.operator_, &s.reader, &s.guest};
    struct mk_key forged;

    (void)state;
    host_start();
    for (size_t i = 0; i < MK_COUNT(admitted); i++)
        assert_int_equal(client_fetch(&closed, admitted[i]), 0);
    assert_int_equal(s.reads, 1);
    assert_int_equal(client_fetch(&closed, NULL), MK_ETIMEDOUT);
    assert_non_null(strstr(s.fault.text, "does not give it to this key"));
    forged = s.keys[CLIENT];
    forged.peer = s.operator_.peer;
    assert_int_equal(client_fetch(&closed, &forged), MK_ETIMEDOUT);
    assert_int_equal(client_fetch(&(struct mk_id){{3}}, &s.operator_), MK_ETIMEDOUT);
    assert_int_equal(client_fetch(&open_to_all, NULL), 0);
}

static void readers_do_not_get_proposed_code(void **state)
{
    (void)state;
    s.is_proposed = true;
    host_start();
    assert_int_equal(client_fetch(&open_to_all, &s.operator_), 0);
    assert_int_equal(client_fetch(&open_to_all, NULL), MK_ETIMEDOUT);
    assert_non_null(strstr(s.fault.text, "does not have it"));
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, scene_up, scene_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_bad_peer_is_named_and_gives_nothing),
        CASE(a_bad_peer_is_passed_over_for_a_host_that_starts_later),
        CASE(a_slow_link_gets_more_time),
        CASE(a_closed_organism_serves_only_those_who_may_have_its_code),
        CASE(readers_do_not_get_proposed_code),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
