/* The `leading` role of a committee that Simplex orders: src/group/simplex/role.c and duties.c. */
#include "cluster.h"
#include "group/core/core.h"
#include "group/simplex/driver_int.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define SOON_MS 10000u
#define LATER_MS 60000u

static struct cluster *founded(unsigned n)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = n, .n = n, .trust = MK_TRUST_MAJORITY});

    assert_true(cluster_until_ready(c, SOON_MS));
    assert_true(cluster_write_many(c, 5));
    return c;
}

static struct mk_member *slot(struct cluster *c, unsigned i, unsigned other)
{
    return mk_members_find(cluster_group(c, i), &c->peers[other]);
}

static struct mk_group_status status(struct cluster *c, unsigned i)
{
    struct mk_group_status s;

    cluster_status(c, i, &s);
    return s;
}

/* Never may two members lead. */
static void run(struct cluster *c, unsigned ms)
{
    for (unsigned t = 0; t < ms; t += 10) {
        unsigned leading = 0;

        world_run(c->w, 10);
        for (unsigned i = 0; i < c->n; i++)
            leading += cluster_group(c, i) != NULL && mk_order_is_hub(cluster_group(c, i));
        assert_in_range(leading, 0, 1);
    }
}

/* The member that all running ones name after so long. */
static unsigned leader_after(struct cluster *c, unsigned ms)
{
    unsigned leader;

    run(c, ms);
    leader = (unsigned)cluster_leader(c);
    assert_in_range(leader, 0, c->n - 1);
    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) != NULL)
            assert_memory_equal(status(c, i).leader.b, &c->peers[leader], sizeof *c->peers);
    return leader;
}

static void expect(struct cluster *c, unsigned members, unsigned duty, uint64_t step, unsigned ms)
{
    for (unsigned i = 0; i < c->n; i++)
        if ((members >> i & 1) != 0)
            mk_sx_expect(cluster_group(c, i), duty, step, ms);
}

static void the_role_leaves_a_stopped_member_and_does_not_return(void **state)
{
    (void)state;
    for (unsigned n = 3; n <= 7; n++) {
        struct cluster *c = founded(n);

        for (unsigned i = 0; i <= n; i++) {
            const unsigned old = leader_after(c, 1000);
            const uint64_t term = status(c, old).term;

            world_kill(c->w, old);
            assert_int_equal(leader_after(c, 500), (old + 1) % n);
            assert_true(cluster_write_many(c, n));
            world_restart(c->w, old);
            assert_int_equal(leader_after(c, SOON_MS), (old + 1) % n);
            assert_int_equal(status(c, old).term, term + 1);
        }
        for (unsigned i = 1; i < n; i++) { /* one member alone remembers the term */
            world_kill(c->w, i);
            world_restart(c->w, i);
        }
        (void)leader_after(c, SOON_MS);
        cluster_free(c);
    }
}

static void a_leader_that_is_cut_off_gives_up(void **state)
{
    struct cluster *c = founded(4);
    const unsigned old = leader_after(c, SOON_MS);

    (void)state;
    world_isolate(c->w, old);
    /* Each side notices the silence by its own pings, so two may lead until both have. */
    world_run(c->w, MK_NET_SILENT_MS + MK_NET_MONITOR_MS);
    assert_false(mk_order_is_hub(cluster_group(c, old)));
    run(c, 2 * SOON_MS);
    assert_false(status(c, old).has_leader);
    world_heal(c->w);
    assert_int_equal(leader_after(c, LATER_MS), (old + 1) % 4);
    cluster_free(c);
}

static void one_member_cannot_take_the_role(void **state)
{
    struct cluster *c = founded(4);
    const unsigned old = leader_after(c, 1000), liar = (old + 1) % 4;
    const uint64_t terms[] = {0, 1, liar + 5, UINT64_MAX};

    (void)state;
    for (unsigned k = 0; k < 4; k++) {
        for (unsigned i = 0; i < 4; i++) {
            const struct mk_sx_role r = {terms[k], terms[(k + i) % 4], c->peers[liar]};

            if (i == liar)
                continue;
            assert_true(mk_sx_send(slot(c, liar, i),
                                   &(struct mk_sx_message){mk_sx_message_Role, .u.role = r}));
        }
        assert_int_equal(leader_after(c, SOON_MS), old);
    }
    cluster_free(c);
}

static void a_member_may_ask_for_the_role_but_not_after_objections(void **state)
{
    struct cluster *c = founded(4);
    const unsigned first = leader_after(c, 1000), asker = (first + 2) % 4, next = (asker + 1) % 4;

    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        const unsigned to = i % 2 == 0 ? asker : first;

        assert_int_equal(mk_group_transfer(cluster_group(c, asker), &c->peers[to]), 0);
        assert_int_equal(leader_after(c, 200), to);
    }
    expect(c, 15, 0, 0, 5000);
    assert_int_equal(leader_after(c, SOON_MS), next);
    expect(c, 15, 0, 0, 0);
    assert_int_equal(
        mk_sx_role_transfer(cluster_group(c, next), &c->peers[asker], slot(c, next, asker)),
        MK_EREFUSED);
    assert_int_equal(mk_group_transfer(cluster_group(c, asker), &c->peers[asker]), 0);
    assert_int_equal(leader_after(c, SOON_MS), next);
    assert_int_equal(mk_group_transfer(cluster_group(c, next), &c->peers[asker]), 0);
    assert_int_equal(leader_after(c, 200), asker);
    cluster_free(c);
}

static void the_operator_moves_a_holder_that_ignores_requests(void **state)
{
    struct cluster *c = founded(4);
    const unsigned old = leader_after(c, 1000), next = (old + 1) % 4;

    (void)state;
    cluster_group(c, old)->simplex->role.offer_ns = UINT64_MAX;
    for (unsigned i = 0; i < 2; i++) { /* one member's key gains nothing by asking all */
        const unsigned at = (next + i) % 4;

        for (unsigned k = 0; k <= 8; k++)
            assert_int_equal(
                mk_sx_role_transfer(cluster_group(c, at), NULL, slot(c, at, (old + 3) % 4)),
                k < 8 ? 0 : MK_ENOTLEADER);
    }
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(leader_after(c, 200), old);
        assert_int_equal(mk_group_transfer(cluster_group(c, (next + i) % 4), NULL), 0);
    }
    assert_int_equal(leader_after(c, 200), next);
    assert_int_equal(mk_group_transfer(cluster_group(c, old), &c->peers[old]), 0);
    assert_int_equal(leader_after(c, SOON_MS), next);
    cluster_free(c);
}

static void a_stopped_member_keeps_its_progress_and_has_no_recent_misses(void **state)
{
    struct cluster *c = founded(4);
    const unsigned old = leader_after(c, SOON_MS), next = (old + 1) % 4;
    const uint64_t last = status(c, old).last;

    (void)state;
    world_kill(c->w, old);
    for (unsigned i = 0; i < 20; i++)
        assert_int_equal(cluster_command(c, next, "fill 1", SOON_MS), 0);
    assert_int_equal(leader_after(c, 1000), next);
    assert_int_equal(mk_sx_stored_by(slot(c, next, old)), last);
    assert_true(mk_sx_standing(slot(c, next, old)).turns.missed >= 4);
    assert_int_equal(mk_sx_standing(slot(c, next, old)).turns.recent_missed, 0);
    cluster_free(c);
}

static void the_leader_hands_over_to_any_member(void **state)
{
    (void)state;
    for (unsigned n = 3; n <= 5; n++) {
        struct cluster *c = founded(n);

        for (unsigned i = 0; i < 3 * n; i++) {
            const unsigned old = leader_after(c, 500), to = (old + i) % n;

            assert_int_equal(mk_group_transfer(cluster_group(c, old), &c->peers[to]), 0);
            assert_int_equal(leader_after(c, 100), to);
        }
        cluster_free(c);
    }
}

static void overdue_work_moves_the_role_once_two_members_see_it(void **state)
{
    struct cluster *c = founded(4);
    const unsigned old = leader_after(c, SOON_MS);
    const uint64_t last = status(c, 0).last;
    uint64_t term;

    (void)state;
    for (unsigned step = 0; step < 10; step++) {
        expect(c, 15, 0, step, 5000);
        assert_int_equal(leader_after(c, 5000), old);
    }
    expect(c, 15 & ~(1u << (old + 1) % 4), 0, 0, 0);
    assert_int_equal(leader_after(c, LATER_MS), old);
    expect(c, 1u << (old + 2) % 4, 0, 1, 5000);
    assert_int_equal(leader_after(c, SOON_MS), (old + 1) % 4);

    term = status(c, 0).term;
    expect(c, 15, 0, 2, 5000); /* which nobody can do */
    world_run(c->w, 10ull * LATER_MS);
    assert_in_range(status(c, 0).term - term, 12, 20);
    assert_int_equal(status(c, 0).last, last);
    cluster_free(c);
}

static void only_its_own_commands_keep_a_leader_of_unseen_work(void **state)
{
    struct cluster *c = founded(4);
    const unsigned old = leader_after(c, 1000), next = (old + 1) % 4;

    (void)state;
    expect(c, 15, MK_DUTY_ANY_COMMAND, 0, 5000);
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(cluster_command(c, i < 5 ? old : next, "fill 1", SOON_MS), 0);
        assert_int_equal(leader_after(c, 4500), i < 5 ? old : next);
    }
    cluster_free(c);
}

static void two_liars_cannot_keep_the_role_between_them(void **state)
{
    struct cluster *c = founded(7);
    const unsigned a = leader_after(c, 1000), b = (a + 3) % 7;

    (void)state;
    expect(c, 127, 0, 0, 5000);
    for (unsigned i = 0, at = a; at == a || at == b; i++, at = leader_after(c, 2000)) {
        assert_in_range(i, 0, 7);
        assert_int_equal(mk_group_transfer(cluster_group(c, at), &c->peers[a + b - at]), 0);
    }
    cluster_free(c);
}

static void requests_cannot_keep_every_leader_from_its_work(void **state)
{
    struct cluster *c = founded(4);
    const unsigned liar = (leader_after(c, 1000) + 1) % 4;

    (void)state;
    expect(c, 15, 0, 0, LATER_MS);
    for (unsigned i = 0; i < 6; i++) {
        const unsigned at = leader_after(c, SOON_MS);

        assert_int_equal(mk_sx_role_transfer(cluster_group(c, at), NULL, slot(c, at, liar)),
                         i < 4 ? 0 : MK_ENOTLEADER);
    }
    cluster_free(c);
}

static void a_linked_member_that_misses_its_turns_loses_the_role(void **state)
{
    struct cluster *c = founded(4);
    const unsigned old = leader_after(c, SOON_MS), next = (old + 1) % 4;
    const uint64_t view = mk_order_index(cluster_group(c, next), MK_ORDER_VIEW);
    uint64_t before[4], turns;

    (void)state;
    for (unsigned i = 0; i < 4; i++)
        before[i] = mk_sx_standing(slot(c, next, i)).turns.missed;
    mk_simplex_retire(cluster_group(c, old)->simplex->current->core);
    for (unsigned i = 0; i < 30; i++) {
        assert_int_equal(cluster_command(c, next, "fill 1", SOON_MS), 0);
        run(c, 300);
    }
    assert_int_equal(leader_after(c, 1000), next);
    turns = (mk_order_index(cluster_group(c, next), MK_ORDER_VIEW) - view) / 4;
    for (unsigned i = 0; i < 4; i++)
        assert_in_range(mk_sx_standing(slot(c, next, i)).turns.missed - before[i],
                        i == old ? turns : 0, i == old ? turns + 1 : 0);
    assert_in_range(mk_sx_standing(slot(c, next, old)).turns.recent_missed, turns, turns + 1);
    world_run(c->w, 61ull * LATER_MS);
    assert_int_equal(mk_sx_standing(slot(c, next, old)).turns.recent_missed, 0);
    cluster_free(c);
}

static void status_has_places_logs_and_progress(void **state)
{
    struct cluster *c = founded(4);
    const unsigned leader = leader_after(c, SOON_MS), wiped = (leader + 1) % 4;

    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        assert_string_equal(mk_group_place(cluster_group(c, leader), i), "voter");
        assert_true(mk_group_has_log(cluster_group(c, i), &(uint64_t){0}));
        assert_int_equal(mk_sx_stored_by(slot(c, leader, i)), status(c, leader).last);
    }
    world_kill(c->w, (leader + 2) % 4);
    world_kill(c->w, wiped);
    cluster_lose_disk(c, wiped);
    run(c, SOON_MS);
    assert_false(mk_group_has_log(cluster_group(c, wiped), &(uint64_t){0}));
    assert_string_equal(mk_group_place(cluster_group(c, leader), wiped), "joining");
    assert_false(status(c, leader).has_leader);
    cluster_free(c);
}

static void reconnecting_does_not_clear_the_missed_turns_of_a_leader(void **state)
{
    struct cluster *c = founded(4);
    const unsigned old = leader_after(c, SOON_MS), next = (old + 1) % 4;

    (void)state;
    mk_simplex_retire(cluster_group(c, old)->simplex->current->core);
    for (unsigned i = 0; i < 30; i++) {
        const unsigned other = (old + 1 + i % 3) % 4;
        struct mk_member *ends[] = {slot(c, other, old), slot(c, old, other)};

        assert_int_equal(cluster_command(c, next, "fill 1", SOON_MS), 0);
        ends[1]->g->simplex->peers[old].misses.n = 0; /* a liar does not step aside */
        for (unsigned k = 0; k < 2; k++) {            /* faster than an honest member dials again */
            MK_ORDER_NOTIFY(ends[k]->g, MK_ORDER_MEMBER_DOWN, .member = ends[k]);
            MK_ORDER_NOTIFY(ends[k]->g, MK_ORDER_MEMBER_UP, .member = ends[k]);
        }
        run(c, 300);
    }
    assert_int_equal(leader_after(c, 1000), next);
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_role_leaves_a_stopped_member_and_does_not_return),
        cmocka_unit_test(a_leader_that_is_cut_off_gives_up),
        cmocka_unit_test(one_member_cannot_take_the_role),
        cmocka_unit_test(a_member_may_ask_for_the_role_but_not_after_objections),
        cmocka_unit_test(the_operator_moves_a_holder_that_ignores_requests),
        cmocka_unit_test(a_stopped_member_keeps_its_progress_and_has_no_recent_misses),
        cmocka_unit_test(the_leader_hands_over_to_any_member),
        cmocka_unit_test(overdue_work_moves_the_role_once_two_members_see_it),
        cmocka_unit_test(only_its_own_commands_keep_a_leader_of_unseen_work),
        cmocka_unit_test(two_liars_cannot_keep_the_role_between_them),
        cmocka_unit_test(requests_cannot_keep_every_leader_from_its_work),
        cmocka_unit_test(a_linked_member_that_misses_its_turns_loses_the_role),
        cmocka_unit_test(status_has_places_logs_and_progress),
        cmocka_unit_test(reconnecting_does_not_clear_the_missed_turns_of_a_leader),
    };

    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
