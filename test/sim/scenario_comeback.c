/* A member that has left for its budget or memory follows again once the data is deleted. */
#include "many_maps.h"

#include "group/upkeep/comeback.h"
#include "state/room.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define VALUE 20000U
#define BATCH 25U /* half a megabyte */
#define BATCHES 24U
#define SMALL 1U /* the member with too little room */

static bool has_left(struct many_maps *b)
{
    return cluster_warns(b->c, SMALL, "has stopped following");
}

static bool follows(struct many_maps *b)
{
    return !cluster_warns(b->c, SMALL, "member") &&
           mk_state_room(cluster_group(b->c, SMALL)->st).size < MIB;
}

static void import(struct many_maps *b)
{
    for (unsigned i = 0; i < BATCHES; i++) {
        assert_int_equal(many_maps_put(b, 0, i * BATCH, BATCH, VALUE), 0);
        (void)many_maps_run(b, NULL, 1000);
    }
    assert_true(has_left(b));
}

static void start(struct many_maps *b, enum mk_trust_rule trust, bool by_budget)
{
    many_maps_start(
        b, (struct cluster_options){.seed = 1, .n = trust == MK_TRUST_ALL ? 3 : 4, .trust = trust});
    if (by_budget)
        many_maps_set_budget(b, SMALL, MIB);
    else
        b->memory[SMALL] = MANY_MAPS_BASE + 6 * MIB;
    import(b);
}

static void comes_back(enum mk_trust_rule trust, bool by_budget)
{
    struct many_maps b;

    start(&b, trust, by_budget);
    for (unsigned round = 0; round < 2; round++) {
        if (round > 0)
            import(&b);
        many_maps_delete(&b, 0, 0, BATCH); /* too little */
        (void)many_maps_run(&b, NULL, 60000);
        assert_true(has_left(&b));

        many_maps_delete(&b, 0, 0, BATCH * BATCHES);
        assert_true(many_maps_run(&b, follows, 60000));
        assert_true(b.peak_size[SMALL] < b.peak_size[0] / 2); /* it has not replayed the import */
    }
    many_maps_end(&b);
}

static void test_deleting_brings_back_a_member_that_was_over_its_budget(void **state)
{
    (void)state;
    comes_back(MK_TRUST_ALL, /* by_budget= */ true);
    comes_back(MK_TRUST_MAJORITY, /* by_budget= */ true);
}

static void test_deleting_brings_back_a_member_that_lacked_memory(void **state)
{
    (void)state;
    comes_back(MK_TRUST_ALL, /* by_budget= */ false);
    comes_back(MK_TRUST_MAJORITY, /* by_budget= */ false);
}

/* That snapshot keeps entries below it, and an idle Raft member can take no second one there. */
static void test_it_comes_back_after_a_snapshot_at_the_last_entry(void **state)
{
    struct many_maps b;

    (void)state;
    start(&b, MK_TRUST_ALL, /* by_budget= */ true);
    cluster_group(b.c, SMALL)->comeback.ask_ns += 10 * MK_S;
    many_maps_delete(&b, 0, 0, BATCH * BATCHES);
    (void)many_maps_run(&b, NULL, 5000);
    for (unsigned i = 0; i < 3; i += 2)
        mk_group_snapshot(cluster_group(b.c, i));
    assert_true(many_maps_run(&b, follows, 60000));
    many_maps_end(&b);
}

static void test_one_members_word_does_not_bring_it_back(void **state)
{
    struct many_maps b;
    struct mk_group *g;

    (void)state;
    start(&b, MK_TRUST_MAJORITY, /* by_budget= */ true);
    g = cluster_group(b.c, SMALL);
    g->members.v[0]->room.is_ready = true;
    mk_comeback_turn(g, mk_state_room(g->st).size);
    assert_false(mk_comeback_is_under_way(g));

    /* Of two, one is honest. */
    g->members.v[0]->room.is_ready = g->members.v[2]->room.is_ready = true;
    mk_comeback_turn(g, mk_state_room(g->st).size);
    assert_true(mk_comeback_is_under_way(g));
    many_maps_set_budget(&b, SMALL, 0);
    many_maps_end(&b);
}

static unsigned last_close;

static void note_answer(struct mk_conv *c, struct mk_bytes bytes)
{
    mk_conv_consumed(c, bytes.n);
}

static void note_close(struct mk_conv *c, unsigned close, const char *detail)
{
    (void)c;
    (void)detail;
    last_close = close;
}

/* Asks member 0 as if any state fitted. Returns the close code. */
static unsigned pester(struct many_maps *b, unsigned asker)
{
    static const struct mk_conv_cbs cbs = {.message = note_answer, .closed = note_close};
    const struct mk_group *g = cluster_group(b->c, 0);
    const struct mk_room_question question = {g->deployment, mk_state_index(g->st) - 1, UINT64_MAX};
    struct mk_link *l = mk_net_link(cluster_process(b->c, asker)->net, &b->c->peers[0]);
    struct mk_conv *c;

    assert_non_null(l);
    last_close = UINT32_MAX;
    assert_int_equal(
        mk_conv_open_datum(l, &c, "room", &mk_room_question_type, &question, &cbs, NULL), 0);
    (void)many_maps_run(b, NULL, 500);
    return last_close;
}

static void test_questions_cause_few_snapshots(void **state)
{
    struct many_maps b;
    const struct mk_group *g;
    uint64_t before;

    (void)state;
    many_maps_start(&b, (struct cluster_options){.seed = 2, .n = 3, .spares = 1});
    many_maps_set_budget(&b, SMALL, MIB);
    import(&b);
    g = cluster_group(b.c, 0);
    before = g->snap_take.n_taken;
    assert_int_equal(pester(&b, 2), MK_CLOSE_NOT_READY); /* it has not left */
    assert_int_equal(pester(&b, 3), MK_CLOSE_REFUSED);   /* it is no member */
    assert_int_equal(g->snap_take.n_taken, before);
    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(many_maps_put(&b, 1, 0, 1, 8), 0);
        assert_int_equal(pester(&b, SMALL), MK_CLOSE_NONE);
    }
    assert_int_equal(g->snap_take.n_taken, before + 1);
    cluster_free(b.c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_deleting_brings_back_a_member_that_was_over_its_budget),
        cmocka_unit_test(test_deleting_brings_back_a_member_that_lacked_memory),
        cmocka_unit_test(test_it_comes_back_after_a_snapshot_at_the_last_entry),
        cmocka_unit_test(test_one_members_word_does_not_bring_it_back),
        cmocka_unit_test(test_questions_cause_few_snapshots),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
