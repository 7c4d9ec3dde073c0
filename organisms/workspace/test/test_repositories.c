/* test_repositories.c - holds in several repositories, against a plain model. */
#include "twins.h"
#include "workspace/workspace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define KEYS 2u
#define NAMES 3u
#define PLACES 3u /* the first is an unknown repository */

static struct twins *t;
static struct mk_arena arena;
static struct workspace_hold model[KEYS][NAMES][PLACES]; /* a fence of 0: there is none */
static const char *const names[NAMES] = {"a.c", "src/**", "src/b.c"};

static uint32_t draw(uint32_t below)
{
    static uint32_t seed = 1;

    seed = seed * 1664525u + 1013904223u;
    return (seed >> 16) % below;
}

static struct workspace_repository repository(unsigned place)
{
    static const uint32_t roots[PLACES] = {0, 1, 2};

    return (struct workspace_repository){.roots = {&roots[place], place > 0}};
}

static bool meet(unsigned x, unsigned y)
{
    return x == y || x == 0 || y == 0;
}

static int send_as(unsigned key, struct workspace_command c)
{
    return twins_send(t, &t->members[key], &workspace_command_type, &c);
}

static const void *get(unsigned surface, const void *key)
{
    const struct mk_surface_spec *spec = &workspace_surfaces[surface];
    struct mk_bytes value;

    return mk_map_get(twins_surfaces(t), surface, mk_encode_in(&arena, spec->key, key), &value) == 0
               ? mk_decode_in(&arena, spec->value, value)
               : NULL;
}

static uint64_t next_fence(void)
{
    return mk_surface_index(twins_surfaces(t), WORKSPACE_HOLDS) +
           mk_surface_index(twins_surfaces(t), WORKSPACE_REPOSITORY_HOLDS) + 1;
}

static void take(unsigned key, unsigned name, unsigned place, bool only_here)
{
    static uint64_t greatest;
    const struct mk_str text = mk_str_of(names[name]);
    const struct workspace_take_in in = {
        {{&text, 1}, t->now_ms + 1000 + draw(20000)}, repository(place), only_here};
    struct workspace_hold hold = {t->members[key].peer, in.take.until_ms, next_fence()};
    bool renews = false, conflict = false;
    unsigned to = place;

    assert_true(hold.fence > greatest);
    for (unsigned p = 0; p < PLACES; p++)
        renews |= model[key][name][p].fence != 0 && meet(p, place);
    for (unsigned n = 0; n < NAMES; n++) {
        for (unsigned p = 0; p < PLACES; p++)
            conflict |= model[!key][n][p].fence != 0 && (n == 0) == (name == 0) &&
                        (meet(p, place) || !(only_here || renews));
    }
    assert_int_equal(
        send_as(key, place > 0
                         ? (struct workspace_command){workspace_command_TakeIn, .u.take_in = in}
                         : (struct workspace_command){workspace_command_Take, .u.take = in.take}),
        conflict ? MK_ESTALE : 0);
    if (conflict)
        return;
    for (unsigned p = 0; p < PLACES; p++) {
        if (model[key][name][p].fence != 0 && (meet(p, place) || !(only_here || renews))) {
            hold.fence = mk_min(hold.fence, model[key][name][p].fence);
            model[key][name][p].fence = 0;
            to = p == place ? to : 0;
        }
    }
    model[key][name][to] = hold;
    greatest = mk_max(greatest, hold.fence);
}

/* The other key's attempt comes first, and must end nothing. */
static void release(unsigned key, unsigned name, unsigned place, bool everywhere)
{
    const struct workspace_hold_key which = {mk_str_of(names[name]), model[key][name][place].fence};
    const struct workspace_command each = {workspace_command_ReleaseEach,
                                           .u.release_each = {{&which, 1}}};

    if (draw(3) == 0) {
        assert_int_equal(send_as(!key, each), 0);
        return;
    }
    assert_int_equal(send_as(key, everywhere
                                      ? (struct workspace_command){workspace_command_Release,
                                                                   .u.release = {{&which.name, 1}}}
                                      : each),
                     0);
    for (unsigned p = 0; p < PLACES; p++) {
        if (everywhere || p == place)
            model[key][name][p].fence = 0;
    }
}

/* Returns how many holds `holds` does not show. */
static unsigned compare(uint64_t *io_lapses)
{
    unsigned placed = 0, hidden = 0;

    for (unsigned n = 0; n < NAMES; n++) {
        const struct mk_str name = mk_str_of(names[n]);
        const struct workspace_hold *shown = get(WORKSPACE_HOLDS, &name), *oldest = NULL;

        for (unsigned i = 0; i < KEYS * PLACES; i++) {
            struct workspace_hold *h = &model[i / PLACES][n][i % PLACES];
            const struct workspace_repository_hold *kept =
                get(WORKSPACE_REPOSITORY_HOLDS, &(struct workspace_hold_key){name, h->fence});

            if (h->fence != 0 && h->until_ms <= t->now_ms) {
                h->fence = 0;
                ++*io_lapses;
            }
            if (h->fence == 0)
                continue;
            assert_int_equal(kept != NULL ? kept->repository.roots.v[0] : 0, i % PLACES);
            placed += kept != NULL;
            hidden += oldest != NULL;
            oldest = oldest == NULL || h->fence < oldest->fence ? h : oldest;
        }
        assert_int_equal(shown != NULL, oldest != NULL);
        assert_true(shown == NULL || oldest == NULL ||
                    (shown->fence == oldest->fence && shown->until_ms == oldest->until_ms &&
                     mk_peer_eq(&shown->holder, &oldest->holder)));
    }
    assert_int_equal(mk_map_count(twins_surfaces(t), WORKSPACE_REPOSITORY_HOLDS), placed);
    assert_int_equal(mk_surface_index(twins_surfaces(t), WORKSPACE_LAPSES), *io_lapses);
    return hidden;
}

static void test_holds_follow_the_model_and_old_readers_see_every_name(void **state)
{
    unsigned hidden = 0;
    uint64_t lapses = 0;

    (void)state;
    t = twins_open(&workspace_service, NULL);
    twins_advance(t, 1000);
    for (unsigned i = 0; i < 1000; i++) {
        const unsigned step = draw(10), key = draw(KEYS), name = draw(NAMES),
                       place = draw(2) > 0 ? 1 + draw(2) : draw(PLACES);

        if (step < 6)
            take(key, name, place, draw(3) > 0);
        else if (step < 9)
            release(key, name, place, draw(2) > 0);
        else
            twins_advance(t, 1 + draw(8000));
        hidden += compare(&lapses);
        mk_arena_done(&arena);
    }
    assert_true(hidden > 100 && lapses > 30);
    assert_true(twins_close(t));
}

static void test_every_hold_of_a_name_counts_against_the_cap(void **state)
{
    const struct mk_str name = MK_STR("a.c");

    (void)state;
    t = twins_open(&workspace_service, NULL);
    twins_advance(t, 1000);
    for (uint32_t root = 0; root <= WORKSPACE_HOLDS_OF_KEY; root++) {
        const struct workspace_take_in in = {
            {{&name, 1}, t->now_ms + 60000}, {.roots = {&root, 1}}, true};

        assert_int_equal(
            send_as(0, (struct workspace_command){workspace_command_TakeIn, .u.take_in = in}),
            root < WORKSPACE_HOLDS_OF_KEY ? 0 : MK_EREFUSED);
    }
    assert_true(twins_close(t));
}

static struct mk_str lapsed_name(uint64_t index)
{
    const struct workspace_lapse *lapse;
    struct mk_bytes item;

    assert_int_equal(mk_stream_get(twins_surfaces(t), WORKSPACE_LAPSES, index, &item), 0);
    lapse = mk_decode_in(&arena, &workspace_lapse_type, item);
    return lapse->name;
}

static void test_holds_lapse_in_the_same_order_in_every_repository(void **state)
{
    const struct mk_str files[] = {MK_STR("a"), MK_STR("b"), MK_STR("c"), MK_STR("d"), MK_STR("e")};
    const size_t n = MK_COUNT(files);

    (void)state;
    t = twins_open(&workspace_service, NULL);
    twins_advance(t, 1000);
    for (unsigned place = 0; place < PLACES; place++) {
        const struct workspace_take_in in = {{{files, n}, t->now_ms + 1000}, repository(place)};

        assert_int_equal(
            send_as(0, (struct workspace_command){workspace_command_TakeIn, .u.take_in = in}), 0);
        twins_advance(t, 2000);
    }
    for (uint64_t i = n + 1; i <= PLACES * n; i++)
        assert_true(mk_str_eq(lapsed_name(i), lapsed_name(i - n)));
    assert_true(twins_close(t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_holds_follow_the_model_and_old_readers_see_every_name),
        cmocka_unit_test(test_holds_lapse_in_the_same_order_in_every_repository),
        cmocka_unit_test(test_every_hold_of_a_name_counts_against_the_cap)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
