/* test_outages.c - the operator's links fail briefly during a rotation, as they do when another
 * process uses the same key. Each case is repeated with the outage at each of its waits in turn. */
#include "blocking.h"
#include "hosts.h"

#include <mosaik/collection.h>
#include <mosaik/feed.h>
#include <mosaik/text.h>

#define OPERATOR (SHELF + 1)
#define USER (SHELF + 2)
#define OUTAGE_MS 2500u /* longer than one survey of the members */
#define TIMEOUT_MS 8000u
#define FOLDER "rotation"

static const struct mk_surface_spec lines = {
    .name = "lines", .kind = MK_SURFACE_STREAM, .value = &mk_u64_type};

static struct outages {
    struct hosts h;
    struct mk_key operator_, user;
    struct rotation_options o;
    unsigned waits_left; /* the outage begins with the last of them; 0: none is due */
    bool happened;
} t;

#define OK(call) MUST(&t.h, call)

static void outage_end(struct world *w, void *unused)
{
    (void)unused;
    world_heal(w);
}

static void outage_begin_if_due(void)
{
    if (t.waits_left > 0 && --t.waits_left == 0) {
        t.happened = true;
        for (unsigned i = 0; i < HOSTS; i++)
            world_break(t.h.w, OPERATOR, i);
        world_isolate(t.h.w, OPERATOR);
        world_after(t.h.w, OUTAGE_MS, outage_end, NULL);
    }
}

static void outage_report(void *unused, const char *event, enum rotation_step step,
                          const char *text)
{
    (void)unused, (void)event, (void)step, (void)text;
}

static int outage_deliver(void *unused, struct mk_fault *reterr)
{
    (void)unused, (void)reterr;
    hosts_deliver(&t.h, world_node(t.h.w, OPERATOR), FOLDER);
    return 0;
}

static void outage_set_up(void)
{
    static const uint64_t no_window = 0;
    struct world *w = world_new(1);

    t = (struct outages){0};
    hosts_init(&t.h, w);
    mk_key_from_seed(&t.operator_, (const uint8_t[32]){'o'});
    mk_key_from_seed(&t.user, (const uint8_t[32]){'u'});
    world_boot(w, OPERATOR, &hosts_client, &t.operator_);
    world_boot(w, USER, &hosts_client, &t.user);
    hosts_put_log(&t.h, world_node(w, OPERATOR), "old.toml", &t.operator_.peer, "");
    hosts_put_log(&t.h, world_node(w, OPERATOR), "new.toml", &t.operator_.peer,
                  "{ require = 'readers' }");
    hosts_boot(&t.h, "old.toml");
    world_run(w, TIMEOUT_MS);
    t.o = (struct rotation_options){world_node(w, OPERATOR),  world_state(w, OPERATOR),
                                    .before = "old.toml",     .after = "new.toml",
                                    .folder = FOLDER,         .keys = {&t.operator_, 1},
                                    .window_ms = &no_window,  .grace_ms = ROTATION_DAY_MS,
                                    .timeout_ms = TIMEOUT_MS, .until = ROTATION_RECORD,
                                    .report = outage_report,  .deliver = outage_deliver,
                                    .empties = true};
}

/** Ends with a run that has fewer waits than the outage needs, and so has no outage. */
static void outage_at_each_wait(void (*play)(unsigned wait))
{
    unsigned wait = 0;

    do {
        outage_set_up();
        play(++wait);
        world_free(t.h.w);
        mk_arena_done(&t.h.arena);
    } while (t.happened);
    assert_true(wait > 2);
}

static void outage_propose(unsigned wait)
{
    struct mk_proposal_record record;

    t.o.propose = true;
    t.o.empties = false;
    t.waits_left = wait;
    if (rotation_run(&t.o, &t.h.fault) != ROTATION_PROPOSED)
        fail_msg("after an outage at wait %u: %s", wait, t.h.fault.text);
    OK(rotation_read_json(t.o.loop, &record, &mk_proposal_record_type, FOLDER "/" ROTATION_PROPOSAL,
                          &t.h.arena, &t.h.fault));
    assert_int_equal(record.header.committees.v[0].epoch, 1);
}

static void a_proposal_reaches_the_members_and_names_their_epoch(void **state)
{
    (void)state;
    outage_at_each_wait(outage_propose);
}

static void outage_line_cb(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    (void)f, (void)index, (void)item;
}

static void outage_retire(unsigned wait)
{
    static const struct mk_feed_cbs cbs = {outage_line_cb};
    const struct mk_bytes line = mk_encode_in(&t.h.arena, &mk_u64_type, &(uint64_t){1});
    const struct mk_op append = {mk_op_Append, .u.append = {{&line, 1}}};
    struct coa_coalition_file file;
    struct mk_written written;
    struct coa_component log;
    struct mk_feed *follower;
    struct mk_bond *bond;

    OK(coa_file_open(&file, "old.toml", &t.h.loader.loader, &t.h.fault));
    OK(coa_file_component(&log, &file, "log", &t.h.arena, &t.h.fault));
    OK(mk_bond_open(world_state(t.h.w, USER), &bond, &log.reference, &t.h.fault));
    OK(mk_feed_open(bond, &follower, &lines, NULL, &cbs, NULL));
    t.o.until = ROTATION_DRAIN;
    OK(rotation_run(&t.o, &t.h.fault));
    mk_feed_pause(follower, true);
    OK(mk_collection_write_wait(bond, &lines, &append, MK_STEP_CERTIFIED, TIMEOUT_MS, &written,
                                &t.h.fault));
    t.o.until = ROTATION_RECORD;
    t.waits_left = wait;
    if (rotation_run(&t.o, &t.h.fault) == 0)
        fail_msg("after an outage at wait %u, the rotation did not wait for the follower", wait);
    assert_true(t.happened || strstr(t.h.fault.text, "followers that have not reached") != NULL);
    mk_feed_close(follower);
    mk_bond_close(bond);
    coa_coalition_file_done(&file);
}

static void silence_does_not_mean_that_the_followers_have_left(void **state)
{
    (void)state;
    outage_at_each_wait(outage_retire);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_proposal_reaches_the_members_and_names_their_epoch),
        cmocka_unit_test(silence_does_not_mean_that_the_followers_have_left)};

    sim_before_wait = outage_begin_if_due;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
