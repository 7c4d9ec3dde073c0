/* test_store_crash.c - the log after a power loss or kill -9 at any moment.
 *
 * The test lists everything it appended, in order, with the lsn of each. What is recovered must
 * equal some prefix of that list, and the prefix must contain everything that was reported
 * durable. The test then continues from there. `test_store_crash FROM TO` plays other seeds. */
#include "store_bed.h"

#define SEEDS 100

/* Something that a group would do. */
static void put_something(struct world *w, struct mk_store *s, size_t bytes_max)
{
    unsigned k = (unsigned)world_workload(w, GROUPS), what = (unsigned)world_workload(w, 100);
    struct model_group *g = &model.now[k];
    bool empty = g->first > g->last;
    uint64_t live = empty ? 0 : g->last - g->first + 1, index = g->last + 1;

    if (k == 2 && what > 10)
        return; /* an idle group */
    if (what < 70 || live < 3) {
        if (what < 8 && live > 3)
            index = g->last - world_workload(w, 3); /* replaces a tail */
        if (index < 4000)
            put_entry(w, s, k, index, (size_t)world_workload(w, bytes_max));
    } else if (what < 78) {
        put_term(w, s, k);
    } else if (what < 86) {
        put_fact(w, s, k);
    } else if (what < 97) {
        uint64_t at = g->first + world_workload(w, live), back = world_workload(w, 4);

        if (at > g->snapshot)
            put_snapshot(s, k, at, at + 1 > back ? at + 1 - back : 1, /* void_log= */ false);
    } else if (what < 99) {
        if (g->last < 3900)
            put_snapshot(
                s, k, g->snapshot > g->last ? g->snapshot + 5 : g->last - world_workload(w, 3) + 1,
                1, /* void_log= */ true);
    } else {
        put_removal(s, k);
    }
}

static uint64_t first_seed, end_seed = SEEDS;

static void crash_run(uint64_t seed, unsigned rounds)
{
    struct world *w = world_new(seed);
    struct node *n = boot(w);
    size_t bytes_max = seed % 4 == 0 ? 20000 : 300;

    model_begin();
    for (unsigned round = 0; round < rounds; round++) {
        unsigned turns = (unsigned)world_chaos(w, 60);
        uint64_t durable;

        for (unsigned t = 0; t < turns; t++) {
            for (unsigned i = (unsigned)world_workload(w, 8); i > 0; i--)
                put_something(w, n->store, bytes_max);
            for (unsigned steps = (unsigned)world_chaos(w, 5); steps > 0; steps--)
                if (!world_step(w))
                    break;
        }
        durable = mk_store_durable(n->store);
        if (world_chaos(w, 4) == 0)
            world_kill(w, 0);
        else
            world_crash(w, 0);
        n = restart(w);
        check_prefix(n->store, durable, seed);
        if (world_chaos(w, 3) == 0) { /* recovery of recovery: at once, nothing appended */
            world_crash(w, 0);
            n = restart(w);
            check_prefix(n->store, 0, seed);
        }
    }
    world_free(w);
}

static void what_was_durable_survives_any_crash(void **state)
{
    (void)state;
    segment_bytes = 64 << 10;
    for (uint64_t seed = first_seed; seed < end_seed; seed += unit_stride())
        crash_run(seed, 12);
    segment_bytes = 0;
}

static uint64_t noted_segment(struct world *w)
{
    struct mk_buf b = {0};
    uint64_t best = 0, v;

    assert_int_equal(world_disk_read(w, 0, "log/top", &b), 0);
    assert_int_equal(b.n, MK_TOP_BYTES);
    for (size_t at = 0; at < b.n; at += MK_TOP_BYTES / 2) {
        struct mk_reader r = {b.p + at + 8, 8, false};

        v = mk_read_u64le(&r);
        best = v > best ? v : best;
    }
    mk_buf_done(&b);
    return best;
}

/* Power goes at each step of it, also between the new segment and the note of it: the log opens,
 * and holds all that was reported. */
static void a_crash_while_a_segment_begins(void **state)
{
    unsigned between = 0, begun = 0;

    (void)state;
    segment_bytes = 1 << 20;
    for (unsigned steps = 0; steps < 120; steps++) {
        struct world *w = world_new(steps / 40);
        struct node *n = boot(w);
        const struct mk_slot *slot = mk_slot_current(n->store);
        uint64_t durable;

        model_begin();
        while (slot->end + 45000 < slot->size) {
            put_entry(w, n->store, 0, model.now[0].last + 1, 20000);
            settle(w);
        }
        for (unsigned i = 0; i < 4; i++)
            put_entry(w, n->store, 0, model.now[0].last + 1, 20000);
        for (unsigned i = 0; i < steps % 40; i++)
            world_step(w);
        durable = mk_store_durable(n->store);
        world_crash(w, 0);
        n = restart(w);
        check_prefix(n->store, durable, steps);
        begun += n->store->segment == 2;
        world_free(w);
    }
    for (unsigned seed = 0; seed < 60; seed += unit_stride()) { /* ... and just there */
        struct world *w = world_new(seed);
        struct node *n = boot(w);
        uint64_t durable, noted;

        model_begin();
        while (n->store->segment == 1) {
            put_entry(w, n->store, 0, model.now[0].last + 1, 20000);
            for (unsigned i = 0; i < 3 && n->store->segment == 1; i++)
                world_step(w);
        }
        while (n->store->rotating && n->store->top_write.n == 0)
            world_step(w);
        durable = mk_store_durable(n->store);
        world_crash(w, 0);
        noted = noted_segment(w);
        n = restart(w);
        check_prefix(n->store, durable, seed);
        between += noted < n->store->segment;
        assert_int_equal(noted_segment(w), n->store->segment);
        world_free(w);
    }
    assert_true(begun > 0 && begun < 120);
    assert_true(between > 0);
    segment_bytes = 0;
}

static uint64_t number(const char *digits)
{
    uint64_t v = 0;

    for (; *digits >= '0' && *digits <= '9'; digits++)
        v = 10 * v + (uint64_t)(*digits - '0');
    return v;
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_durable_survives_any_crash),
        cmocka_unit_test(a_crash_while_a_segment_begins),
    };

    if (argc == 3) {
        first_seed = number(argv[1]);
        end_seed = number(argv[2]);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
