/* Retained commits give way to data, and only when they must. */
#include "many_maps.h"

#include "collections/history.h"
#include "collections/trim.h"
#include "group/snapshots/snapshots.h"

#include <mosaik/text.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define VALUE 100000U
#define KEYS 4096U /* of a map, in the mixes */

static uint64_t history_of(struct many_maps *b, unsigned member)
{
    return mk_surfaces_history_memory(many_maps_of(b, member));
}

/* Each round leaves a megabyte of commits in each map, and as much data only the first time. */
static void rewrite(struct many_maps *b, unsigned maps, unsigned rounds)
{
    for (unsigned i = 0; i < maps * rounds; i++)
        assert_int_equal(many_maps_put(b, i % maps, 0, 10, VALUE), 0);
}

static void test_a_budget_bounds_the_commits_of_its_member_alone(void **state)
{
    struct many_maps b;

    (void)state;
    many_maps_start(&b, (struct cluster_options){.seed = 1, .n = 4, .trust = MK_TRUST_MAJORITY});
    for (unsigned i = 0; i < 3; i++)
        many_maps_set_budget(&b, i, 8 * MIB);
    rewrite(&b, 4, 8);
    assert_in_range(history_of(&b, 0), 18 * MIB, 21 * MIB);
    assert_true(many_maps_of(&b, 0)->v[0].history->cut);
    assert_int_equal(mk_surface_oldest(&many_maps_of(&b, 3)->v[0]), 1);

    /* No seal covers the older commits, so a trimmed snapshot serves a new disk. */
    for (unsigned i = 0; i < 4; i++) {
        mk_snap_vacate(cluster_group(b.c, i));
        mk_group_snapshot(cluster_group(b.c, i));
    }
    (void)many_maps_run(&b, NULL, 10000);
    world_crash(b.c->w, 3);
    cluster_lose_disk(b.c, 3);
    assert_true(cluster_until_equal(b.c, 60000));
    assert_true(mk_surface_oldest(&many_maps_of(&b, 3)->v[0]) > 1);
    rewrite(&b, 4, 1);
    many_maps_end(&b);
}

/* The commands are short, so it gets them all at once. */
static void test_a_member_trims_while_it_catches_up(void **state)
{
    struct many_maps b;

    (void)state;
    many_maps_start(&b, (struct cluster_options){.seed = 7, .n = 3});
    for (unsigned i = 0; i < 3; i++)
        many_maps_set_budget(&b, i, 8 * MIB);
    rewrite(&b, 4, 7);
    world_isolate(b.c->w, (unsigned)(cluster_leader(b.c) + 1) % 3);
    rewrite(&b, 4, 6);
    (void)many_maps_take_peak_history();
    world_heal(b.c->w);
    assert_true(cluster_until_equal(b.c, 60000));
    assert_in_range(many_maps_take_peak_history(), 18 * MIB, 27 * MIB);
    many_maps_end(&b);
}

static void test_one_map_keeps_its_retention_under_any_budget(void **state)
{
    struct many_maps b;

    (void)state;
    many_maps_start(&b, (struct cluster_options){.seed = 2, .n = 1});
    many_maps_set_budget(&b, 0, 2 * MIB);
    rewrite(&b, 1, 16);
    assert_int_equal(mk_surface_oldest(&many_maps_of(&b, 0)->v[0]), 1);
    many_maps_end(&b);
}

static void test_a_host_of_the_right_size_keeps_all(void **state)
{
    struct many_maps b;

    (void)state;
    many_maps_start(&b, (struct cluster_options){.seed = 3, .n = 1});
    b.memory[0] = 60000000 + 3 * 22000000 / 2 * 3; /* sizing.md */
    many_maps_set_budget(&b, 0, 1000 * MIB);
    rewrite(&b, 3, 16);
    assert_true(many_maps_of(&b, 0)->trims);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(mk_surface_oldest(&many_maps_of(&b, 0)->v[i]), 1);
    many_maps_end(&b);
}

static bool put_soon(struct many_maps *b, unsigned count)
{
    for (unsigned attempt = 0; attempt < 10; attempt++) {
        if (many_maps_put(b, 0, KEYS, count, VALUE) == 0)
            return true;
        (void)many_maps_run(b, NULL, 1500);
    }
    return false;
}

static void test_a_large_input_fits_again_after_deleting(void **state)
{
    struct many_maps b;

    (void)state;
    many_maps_start(&b, (struct cluster_options){.seed = 5, .n = 1});
    b.memory[0] = 40 * MIB;
    rewrite(&b, 2, 16);
    many_maps_delete(&b, 0, 0, 10);
    many_maps_delete(&b, 1, 0, 10);
    assert_int_equal(many_maps_put(&b, 0, KEYS, 80, VALUE), MK_EREFUSED);
    assert_true(put_soon(&b, 80));
    many_maps_end(&b);
}

static void test_commits_do_not_fill_a_disk_for_good(void **state)
{
    struct many_maps b;

    (void)state;
    many_maps_start(&b, (struct cluster_options){.seed = 6, .n = 1});
    b.memory[0] = 1000 * MIB;
    b.disk = 24 * MIB;
    rewrite(&b, 2, 14);
    many_maps_delete(&b, 0, 0, 10);
    many_maps_delete(&b, 1, 0, 10);
    assert_true(put_soon(&b, 1));
    many_maps_end(&b);
}

static void mix(uint64_t seed)
{
    static const unsigned shapes[][2] = {{1, VALUE}, {8, VALUE}, {200, 2000}, {2000, 8}};
    const bool doubts = seed % 2 == 0;
    struct many_maps b;
    unsigned maps;

    many_maps_start(&b,
                    (struct cluster_options){.seed = seed,
                                             .n = doubts ? 4 : 3,
                                             .trust = doubts ? MK_TRUST_MAJORITY : MK_TRUST_ALL});
    maps = seed % 4 < 2 ? MANY_MAPS : 2 + (unsigned)world_workload(b.c->w, MANY_MAPS - 1);
    for (unsigned i = 0; i < b.c->n; i++)
        b.memory[i] = (20 + world_workload(b.c->w, 4)) * MIB;
    for (unsigned step = 0; step < 80; step++) {
        const unsigned *shape = shapes[world_workload(b.c->w, MK_COUNT(shapes))];
        const unsigned map = (unsigned)world_workload(b.c->w, maps);
        const unsigned first = (unsigned)world_workload(b.c->w, 2) * shape[0];
        const uint64_t writes = world_workload(b.c->w, 8); /* all but the first add no data */

        if (writes < 2)
            many_maps_delete(&b, map, 0, KEYS);
        for (uint64_t i = 0; writes >= 2 && i < writes; i++) {
            const int rv = many_maps_put(&b, map, first, shape[0], shape[1]);

            assert_true(rv == 0 || rv == MK_EREFUSED);
        }
    }
    for (unsigned map = 0; map < maps; map++)
        many_maps_delete(&b, map, 0, KEYS);
    assert_true(put_soon(&b, 10));
    (void)many_maps_run(&b, NULL, 90000);
    for (unsigned i = 0; i < b.c->n; i++) {
        assert_true(b.peak_used[i] < b.memory[i]);
        assert_false(cluster_warns(b.c, i, "short of"));
    }
    many_maps_end(&b);
}

static void test_seeded_mixes_stay_in_memory_and_can_write_again(void **state)
{
    const char *setting = getenv("RETENTION_SEEDS");
    uint64_t seeds = 2;

    (void)state;
    if (setting != NULL)
        assert_int_equal(mk_str_u64(&seeds, mk_str_of(setting), UINT32_MAX), 0);
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        print_message("# seed %u\n", (unsigned)seed);
        mix(seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_budget_bounds_the_commits_of_its_member_alone),
        cmocka_unit_test(test_a_member_trims_while_it_catches_up),
        cmocka_unit_test(test_one_map_keeps_its_retention_under_any_budget),
        cmocka_unit_test(test_a_host_of_the_right_size_keeps_all),
        cmocka_unit_test(test_a_large_input_fits_again_after_deleting),
        cmocka_unit_test(test_commits_do_not_fill_a_disk_for_good),
        cmocka_unit_test(test_seeded_mixes_stay_in_memory_and_can_write_again),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
