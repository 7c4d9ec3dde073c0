/* scenario_journal_owner.c - who may drop a journal, and what becomes of one whose machine erases.
 */
#include "world.h"

#include <internal/journaling.h>
#include <internal/peer_status.h>
#include <mosaik/erasure.h>
#include <mosaik/journal.h>
#include <mosaik/text.h>

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define PATIENCE_MS 60000u

static struct {
    struct world *w;
    bool is_chosen;
    struct mk_key key, client_key;
    struct mk_str address;
    struct mk_reference reference;
    struct mk_node *node;
    struct mk_network *client;
    struct mk_bond *bond;
    struct mk_arena arena;
} bed;

/* An empty command erases the first post. */
static int posts_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    (void)m;
    if (command.n == 0 && !mk_can_erase(a))
        return mk_refuse(a, "not yet");
    if (command.n == 0)
        mk_stream_erase(a, 0, 1);
    mk_stream_append(a, 0, MK_BYTES("\x07", 1));
    return 0;
}

static void posts_free(struct mk_machine *m)
{
    mk_free(m);
}

static void *host_boot(struct mk_env *e, unsigned host, void *arg)
{
    static const struct mk_surface_spec posts = {MK_SURFACE_STREAM, "posts", .value = &mk_u8_type};
    static const struct mk_machine_ops ops = {"posts", 1,           &posts,
                                              1,       posts_apply, .free = posts_free};
    static const struct mk_acl_composition open_to_all;
    const struct mk_reference *r = &bed.reference;
    const struct mk_node_options node = {.key = &bed.key, .listen = "n0:7000"};
    const struct mk_component_options member = {.label = r->label,
                                                .stable_id = r->stable_id,
                                                .deployment = r->deployment,
                                                .roster = &r->roster,
                                                .acl = &open_to_all,
                                                .machine = mk_alloc(sizeof(struct mk_machine)),
                                                .found = true};

    (void)host;
    (void)arg;
    member.machine->ops = &ops;
    assert_int_equal(mk_node_open(e, &bed.node, &node, NULL), 0);
    assert_int_equal(mk_node_add(bed.node, &member, NULL), 0);
    assert_int_equal(mk_node_keep_journal(
                         bed.node, &r->deployment,
                         &(struct mk_journal_options){{.is_public = true}, bed.is_chosen}, NULL),
                     0);
    return bed.node;
}

static void host_destroy(void *node)
{
    mk_node_close(node);
}

static const struct world_program host_program = {host_boot, host_destroy};

static int bed_send(struct mk_bytes command)
{
    struct mk_outcome outcome;

    return mk_execute_wait(bed.bond, &outcome, command, MK_STEP_CERTIFIED, PATIENCE_MS, &bed.arena,
                           NULL);
}

static int bed_open(void **state)
{
    memset(&bed, 0, sizeof bed);
    bed.is_chosen = *state == NULL;
    bed.w = world_new(1);
    mk_key_from_seed(&bed.key, (uint8_t[32]){1});
    mk_key_from_seed(&bed.client_key, (uint8_t[32]){2});
    bed.address = mk_str_of(mk_arena_printf(&bed.arena, "%s@n0:7000", MK_HEX(&bed.key.peer)));
    bed.reference = (struct mk_reference){.label = MK_STR_INIT("posts"),
                                          .stable_id = {{2}},
                                          .has_version0 = true,
                                          .deployment = {{1}},
                                          .roster = {{{1}}, 1, .peers = {&bed.key.peer, 1}},
                                          .addresses = &bed.address,
                                          .n_addresses = 1};
    world_boot(bed.w, 0, &host_program, NULL);
    assert_int_equal(mk_network_open(world_node(bed.w, 1), &bed.client,
                                     &(struct mk_network_options){.key = &bed.client_key}, NULL),
                     0);
    assert_int_equal(mk_bond_open(bed.client, &bed.bond, &bed.reference, NULL), 0);
    assert_int_equal(mk_bond_wait(bed.bond, PATIENCE_MS, NULL), 0);
    assert_int_equal(bed_send(MK_BYTES("secret", 6)), 0);
    world_run(bed.w, 5000);
    return 0;
}

static int bed_close(void **state)
{
    (void)state;
    mk_network_close(bed.client);
    world_free(bed.w);
    mk_arena_done(&bed.arena);
    return 0;
}

static int bed_read(size_t *ret_records)
{
    struct mk_journal_reader *reader;
    struct mk_journal_page page = {0};
    int rv;

    assert_int_equal(mk_journal_open(bed.bond, &reader, &(struct mk_journal_request){0}, NULL), 0);
    rv = mk_journal_read_wait(reader, &page, &(struct mk_journal_step){.timeout_ms = PATIENCE_MS},
                              NULL);
    *ret_records = page.n;
    mk_journal_close(reader);
    return rv;
}

static int bed_drop(const struct mk_key *as, const char *organism)
{
    return mk_node_drop_journal(bed.client, &(struct mk_journal_dropped){0}, as, bed.address,
                                organism, UINT64_MAX, PATIENCE_MS, NULL);
}

static struct mk_reported_journal bed_status(void)
{
    struct mk_reported_journal journal;
    struct mk_peer_status *s;

    assert_int_equal(mk_peer_status_ask(bed.client, &s, bed.address, PATIENCE_MS, NULL), 0);
    journal = s->components[0].journal;
    mk_peer_status_free(s);
    return journal;
}

static void only_the_nodes_key_drops(void **state)
{
    size_t records;

    (void)state;
    assert_int_equal(bed_drop(&bed.client_key, NULL), MK_EUNREACHABLE);
    assert_int_equal(bed_drop(&bed.client_key, "posts"), MK_EUNREACHABLE);
    assert_int_equal(bed_drop(&bed.key, "another"), 0);
    assert_int_equal(bed_read(&records), 0);
    assert_true(records > 0 && !bed_status().was_dropped);
    assert_int_equal(bed_drop(&bed.key, NULL), 0);
    assert_true(bed_status().was_dropped);
}

static void an_erasure_ends_the_journal(void **state)
{
    size_t records;

    (void)state;
    assert_int_equal(bed_send(MK_BYTES("", 0)), 0);
    assert_int_equal(bed_read(&records), MK_ENOTFOUND);
    world_run(bed.w, 30000);
    assert_non_null(bed_status().problem);
    world_kill(bed.w, 0);
    world_boot(bed.w, 0, &host_program, NULL);
    world_run(bed.w, 30000);
    assert_int_equal(bed_read(&records), MK_ENOTFOUND);
    assert_non_null(bed_status().problem);
    assert_int_equal(bed_drop(&bed.key, "posts"), 0);
    assert_false(bed_status().is_kept);
}

static void an_erasure_deletes_a_journal_that_nobody_chose(void **state)
{
    size_t records;

    (void)state;
    assert_true(bed_status().bytes > 0);
    assert_int_equal(bed_send(MK_BYTES("", 0)), 0);
    for (unsigned starts = 0; starts < 2; starts++) {
        world_run(bed.w, 30000);
        assert_int_equal(bed_read(&records), MK_ENOTFOUND);
        assert_false(bed_status().is_kept);
        world_kill(bed.w, 0);
        world_boot(bed.w, 0, &host_program, NULL);
    }
}

static void a_default_journal_can_be_chosen_later(void **state)
{
    const struct mk_journal_options chosen = {{.is_public = true}, .is_chosen = true};

    assert_int_equal(mk_node_keep_journal(bed.node, &bed.reference.deployment, &chosen, NULL), 0);
    bed.is_chosen = true;
    an_erasure_ends_the_journal(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_the_nodes_key_drops, bed_open, bed_close),
        cmocka_unit_test_setup_teardown(an_erasure_ends_the_journal, bed_open, bed_close),
        cmocka_unit_test_prestate_setup_teardown(an_erasure_deletes_a_journal_that_nobody_chose,
                                                 bed_open, bed_close, "by default"),
        cmocka_unit_test_prestate_setup_teardown(a_default_journal_can_be_chosen_later, bed_open,
                                                 bed_close, "by default"),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
