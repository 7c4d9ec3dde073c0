/* test_abandoned.c - what nodes delete when an abandoned release drops its deployments. */
#include "hosts.h"
#include "sim_host.h"

#include <internal/freed.h>
#include <internal/hosted.h>

#define OPERATOR (SHELF + 1)
#define WAIT_MS 8000u
#define GRACE_MS 1000u
#define ABANDONED "abandoned"

static struct abandoned {
    struct hosts h;
    struct mk_key operator_;
    struct mk_id successor;
} t;

#define OK(call) MUST(&t.h, call)

static void abandoned_report(void *unused, const char *event, enum rotation_step step,
                             const char *text)
{
    (void)unused, (void)event, (void)step, (void)text;
}

static int abandoned_deliver(void *folder, struct mk_fault *reterr)
{
    (void)reterr;
    hosts_deliver(&t.h, world_node(t.h.w, OPERATOR), folder);
    return 0;
}

static void abandoned_rotate(const char *before, const char *after, char *folder,
                             enum rotation_step until)
{
    const struct rotation_options o = {world_node(t.h.w, OPERATOR),
                                       world_state(t.h.w, OPERATOR),
                                       before,
                                       after,
                                       .folder = folder,
                                       .keys = {&t.operator_, 1},
                                       .window_ms = &(uint64_t){0},
                                       .grace_ms = GRACE_MS,
                                       .timeout_ms = WAIT_MS,
                                       .until = until,
                                       .empties = true,
                                       .report = abandoned_report,
                                       .deliver = abandoned_deliver,
                                       .arg = folder};

    OK(rotation_run(&o, &t.h.fault));
}

/* The release ABANDONED has started a successor. */
static int abandoned_set_up(void **state)
{
    struct rotation_release release;
    struct mk_env *e;

    (void)state;
    hosts_init(&t.h, world_new(1));
    mk_key_from_seed(&t.operator_, (const uint8_t[32]){'o'});
    world_boot(t.h.w, OPERATOR, &hosts_client, &t.operator_);
    e = world_node(t.h.w, OPERATOR);
    hosts_put_log(&t.h, e, "1.toml", &t.operator_.peer, "");
    hosts_put_log(&t.h, e, "2.toml", &t.operator_.peer, "{ require = 'readers' }");
    hosts_put_log(&t.h, e, "3.toml", &t.operator_.peer,
                  mk_arena_printf(&t.h.arena, "{ require = 'peers', peers = ['%s'] }",
                                  MK_HEX(&t.operator_.peer)));
    hosts_boot(&t.h, "1.toml");
    world_run(t.h.w, WAIT_MS);
    abandoned_rotate("1.toml", "2.toml", (char[]){ABANDONED}, ROTATION_DEPLOY);
    OK(rotation_release_read(e, &release, ABANDONED, &t.h.arena, &t.h.fault));
    t.successor = release.components.v[0].deployment;
    return 0;
}

static int abandoned_tear_down(void **state)
{
    (void)state;
    world_free(t.h.w);
    mk_arena_done(&t.h.arena);
    return 0;
}

/* It writes the manifest that abandon.c writes. */
static void abandoned_drop_and_expect(bool is_deleted, bool runs)
{
    struct mk_env *e = world_node(t.h.w, OPERATOR);
    const struct rotation_file flag = {MK_STR(ROTATION_ABANDONED), mk_hash(MK_BYTES("", 0))};
    const struct rotation_release empty = {1, {rotation_stage_Running}, .files = {&flag, 1}};
    struct rotation r = {&(struct rotation_options){e, .folder = ABANDONED}, &t.h.fault};

    world_run(t.h.w, GRACE_MS + WAIT_MS);
    OK(rotation_write(&r, ROTATION_ABANDONED, MK_BYTES("", 0)));
    OK(rotation_write_json(&r, ROTATION_MANIFEST, &rotation_release_type, &empty));
    mk_arena_done(&r.arena);
    hosts_deliver(&t.h, e, ABANDONED);
    for (unsigned i = 0; i < HOSTS; i++) {
        const struct sim_host *x = world_state(t.h.w, i);

        assert_int_equal(mk_node_has_freed(x->run.node, &t.successor), is_deleted);
        assert_int_equal(mk_hosted_runs(x->run.node, &t.successor), runs);
    }
}

static void a_successor_without_a_marker_is_only_closed(void **state)
{
    (void)state;
    abandoned_drop_and_expect(/* is_deleted= */ false, /* runs= */ false);
}

static void a_retired_successor_is_deleted(void **state)
{
    (void)state;
    abandoned_rotate("2.toml", NULL, (char[]){"retirement"}, ROTATION_RECORD);
    abandoned_drop_and_expect(/* is_deleted= */ true, /* runs= */ false);
}

static void one_that_another_rotation_has_put_to_use_keeps_its_data(void **state)
{
    (void)state;
    abandoned_rotate("1.toml", "2.toml", (char[]){"again"}, ROTATION_RECORD);
    abandoned_rotate("2.toml", "3.toml", (char[]){"later"}, ROTATION_RECORD);
    abandoned_drop_and_expect(/* is_deleted= */ false, /* runs= */ true);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, abandoned_set_up, abandoned_tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_successor_without_a_marker_is_only_closed), CASE(a_retired_successor_is_deleted),
        CASE(one_that_another_rotation_has_put_to_use_keeps_its_data)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
