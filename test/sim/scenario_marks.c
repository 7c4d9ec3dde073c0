/* Which entries a leader marks as points to sign, and that no commit stays without a certificate.
 */
#include "many_bed.h"

#include "collections/surface.h"

/* Nobody waits for certificates: one signature stands for many writes, and the last one has its
 * own a moment later. */
static void marks_are_rare_where_nobody_waits(void **state)
{
    struct many *m = quiet(7, 2);
    unsigned l = (unsigned)leader_of(m, 0), n = 300, answered = 0;
    struct asked *a = mk_alloc(n * sizeof *a);
    struct mk_group_status s, before;

    (void)state;
    mk_group_status(shop_of(m, l)->groups[0], &before);
    for (unsigned i = 0; i < n; i++) {
        char command[32];

        a[i].answered = &answered;
        snprintf(command, sizeof command, "set key %u", i);
        ask(m, l, 0, &a[i], command);
        world_run(m->w, 2);
    }
    world_run(m->w, 400);
    assert_int_equal(answered, n);
    for (unsigned i = 0; i < NODES; i++) {
        struct mk_group *g = shop_of(m, i)->groups[0];
        const struct mk_certificate *c;

        mk_group_status(g, &s); /* assembles */
        assert_int_equal(mk_group_certificate(g, &mk_group_surfaces(g)->v[0].id, &c), 0);
        assert_int_equal(c->head.index, n);
        assert_in_range(s.signatures - before.signatures, 2, 3); /* of 600 ms without a pause */
    }
    assert_true(until(m, all_quiet, 10000)); /* no mark asks for another one */
    mk_free(a);
    many_free(m);
}

/* What is certified does not seem to wait: not in the moment in which a write ends a long rest,
 * while machine time stands still; what cannot be certified does, by the clock on the wall. */
static void a_rest_does_not_look_uncertified(void **state)
{
    struct many *m = quiet(9, 2);
    unsigned l = (unsigned)leader_of(m, 0);
    uint64_t late;

    (void)state;
    for (unsigned round = 0; round < 2; round++) {
        unsigned answered = 0;
        struct asked a = {.answered = &answered};

        world_run(m->w, 811000);
        l = (unsigned)leader_of(m, 0);
        ask(m, l, 0, &a, round == 0 ? "set key 1" : "set key 2");
        for (unsigned ms = 0; answered == 0 && ms < 1000; ms++)
            world_run(m->w, 1);
        assert_int_equal(answered, 1);
        for (unsigned i = 0; i < NODES; i++)
            assert_in_range(mk_group_uncertified_ms(shop_of(m, i)->groups[0], 0), 0, 50);
        if (round == 1)
            break; /* not marked yet */
        world_run(m->w, 1000);
        for (unsigned i = 0; i < NODES; i++)
            assert_int_equal(mk_group_uncertified_ms(shop_of(m, i)->groups[0], 0), 0);
    }
    for (unsigned i = 0; i < NODES; i++)
        if (i != l)
            world_crash(m->w, i);
    world_run(m->w, 20000);
    late = mk_group_uncertified_ms(shop_of(m, l)->groups[0], 0);
    assert_in_range(late, 20000, 20100);
    for (unsigned i = 0; i < NODES; i++)
        if (i != l)
            world_restart(m->w, i);
    assert_true(until(m, all_led, 20000));
    world_run(m->w, 5000);
    for (unsigned i = 0; i < NODES; i++)
        assert_int_equal(mk_group_uncertified_ms(shop_of(m, i)->groups[0], 0), 0);
    many_free(m);
}

/* Signed by all, assembled by nobody, and then an epoch begins, whose roster signs nothing older:
 * whoever asks for how long the commit waits has it signed anew. */
static void a_head_that_an_epoch_lost_is_signed_again(void **state)
{
    struct many *m = quiet(10, 2);
    unsigned answered = 0;
    struct asked a = {.answered = &answered};
    bool waited = false;
    uint64_t ms = 1;

    (void)state;
    world_run(m->w, 60000);
    ask(m, (unsigned)leader_of(m, 0), 0, &a, "set key 1");
    world_run(m->w, 500);
    assert_int_equal(answered, 1);
    for (unsigned i = 0; i < NODES; i++)
        mk_heads_epoch(shop_of(m, i)->groups[0]);
    for (unsigned s = 0; s < 10 && ms > 0; s++) {
        ms = 0;
        for (unsigned i = 0; i < NODES; i++)
            ms += mk_group_uncertified_ms(shop_of(m, i)->groups[0], 0);
        waited = waited || ms > 0;
        world_run(m->w, 1000);
    }
    assert_true(waited);
    assert_int_equal(ms, 0);
    assert_true(until(m, all_quiet, 10000));
    many_free(m);
}

/* The longest run of commands in the leader's log without a mark; how many marks there are. */
static unsigned longest_unmarked(struct mk_group *g, unsigned *ret_marks)
{
    uint64_t first = mk_consensus_first(g->drive.raft), last = mk_consensus_last(g->drive.raft);
    unsigned run = 0, longest = 0;

    *ret_marks = 0;
    for (uint64_t i = first; i <= last; i++) {
        const struct mk_entry *e = mk_consensus_entry(g->drive.raft, i);
        bool marked = (e->blob->n > 0 && (e->blob->p[0] & MK_ENTRY_MARK) != 0);

        if (e->type != MK_ENTRY_COMMAND)
            continue;
        *ret_marks += marked;
        run = marked ? 0 : run + 1;
        longest = run > longest ? run : longest;
    }
    return longest;
}

static bool tail_is_marked(struct mk_group *g)
{
    const struct mk_entry *e = NULL;

    for (uint64_t i = mk_consensus_last(g->drive.raft); e == NULL || e->type != MK_ENTRY_COMMAND;
         i--) {
        e = mk_consensus_entry(g->drive.raft, i);
        assert_non_null(e);
    }
    return (e->blob->p[0] & MK_ENTRY_MARK) != 0;
}

/* The entry that is nothing but a mark comes while leadership is being handed over to one who does
 * not hear of it, and is refused. Nobody writes again, or asks: it comes by itself. */
static void a_mark_that_was_refused_comes_again(void **state)
{
    struct many *m = quiet(12, 2);
    unsigned l = (unsigned)leader_of(m, 0), to = (l + 1) % NODES, answered = 0;
    struct mk_group *g = shop_of(m, l)->groups[0];
    struct asked a = {.answered = &answered};
    uint64_t term = term_of(m, 0);

    (void)state;
    ask(m, l, 0, &a, "set key 1");
    for (unsigned ms = 0; answered == 0 && ms < 1000; ms++)
        world_run(m->w, 1);
    assert_int_equal(answered, 1);
    assert_false(tail_is_marked(g));
    world_isolate(m->w, to);
    assert_int_equal(mk_group_transfer(g, &m->peers[to]), 0);
    world_run(m->w, 200);
    assert_false(tail_is_marked(g)); /* it was due after 100 ms */
    world_run(m->w, 3000);
    assert_int_equal(term_of(m, 0), term); /* it leads on */
    assert_true(tail_is_marked(g));
    many_free(m);
}

/* In the midst of a burst whose leader goes, too, one in 256 is marked, and hardly more. */
static void one_in_256_is_marked_in_a_burst(void **state)
{
    struct many *m = quiet(9, 2);
    unsigned n = 3000, answered = 0, before, marks;
    struct asked *a = mk_alloc(n * sizeof *a);
    struct mk_group *g;

    (void)state;
    assert_true(longest_unmarked(shop_of(m, (unsigned)leader_of(m, 0))->groups[0], &before) < 256);
    for (unsigned i = 0; i < n; i++) {
        char command[32];
        int l = leader_of(m, 0);

        a[i].answered = &answered;
        snprintf(command, sizeof command, "set key %u", i);
        ask(m, l < 0 ? 0 : (unsigned)l, 0, &a[i], command);
        if (i % 100 == 99)
            world_run(m->w, 1);
        if (i == n / 2)
            mk_group_transfer(shop_of(m, (unsigned)l)->groups[0], NULL);
    }
    for (unsigned at = 0; answered < n && at < 10000; at++)
        world_run(m->w, 5);
    assert_int_equal(answered, n);
    world_run(m->w, 400);
    g = shop_of(m, (unsigned)leader_of(m, 0))->groups[0];
    assert_in_range(longest_unmarked(g, &marks), 100, 255);
    assert_in_range(marks - before, n / 256, n / 256 + 12);
    mk_free(a);
    many_free(m);
}

/* Only a full turn plans the capacity, so a plan that stays erased shows short turns. */
static void upkeep_is_rare_but_never_late_under_load(void **state)
{
    struct many *m = quiet(7, 2);
    unsigned l = (unsigned)leader_of(m, 0), n = 300, answered = 0, n_planned = 0, planned_at = 0;
    struct asked *a = mk_alloc(n * sizeof *a);
    struct mk_group *g = shop_of(m, l)->groups[0];

    (void)state;
    for (unsigned ms = 0; ms < n; ms++) {
        g->capacity.planned.holds = 0;
        a[ms].answered = &answered;
        ask(m, l, 0, &a[ms], "set key 1");
        world_run(m->w, 1);
        if (g->capacity.planned.holds != 0) {
            n_planned++;
            planned_at = ms;
        }
        assert_in_range(ms - planned_at, 0, 21);
    }
    assert_in_range(n_planned, 1, n / 2);
    assert_true(until(m, all_quiet, 10000));
    assert_int_equal(answered, n);
    mk_free(a);
    many_free(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(marks_are_rare_where_nobody_waits),
        cmocka_unit_test(a_rest_does_not_look_uncertified),
        cmocka_unit_test(a_head_that_an_epoch_lost_is_signed_again),
        cmocka_unit_test(a_mark_that_was_refused_comes_again),
        cmocka_unit_test(one_in_256_is_marked_in_a_burst),
        cmocka_unit_test(upkeep_is_rare_but_never_late_under_load),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
