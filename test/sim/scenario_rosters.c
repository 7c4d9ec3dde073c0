/* Roster changes while members are down, and changes that must not or do not finish. Each test runs
 * under both trust settings. Sets of members are bits. */
#include "group/group_int.h"
#include "readers.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct bed {
    struct cluster *c;
    struct reader *reader;
    unsigned n, all;       /* the first roster; the spares are n and n + 1 */
    unsigned first, other; /* two of its followers */
};

static struct mk_group *leader_of(const struct bed *b)
{
    assert_true(cluster_leader(b->c) >= 0);
    return cluster_group(b->c, (unsigned)cluster_leader(b->c));
}

static void assert_serves(const struct bed *b, uint64_t epoch)
{
    struct call x;

    reader_start(b->reader, &x, "set k v", MK_WANT_CERTIFIED, 3000);
    assert_int_equal(reader_finish(b->reader, &x), 0);
    assert_int_equal(mk_group_roster(leader_of(b))->epoch, epoch);
}

/* n 0: the smallest committee that the trust is meant for. */
static struct bed bed_open(void **state, unsigned n)
{
    const enum mk_trust_rule trust = *(enum mk_trust_rule *)*state;
    struct bed b = {.n = n != 0 ? n : 3 + (trust != MK_TRUST_ALL)};

    b.c = cluster_new(&(struct cluster_options){.seed = 1, .n = b.n, .spares = 2, .trust = trust});
    assert_true(cluster_until_ready(b.c, 10000));
    b.reader = reader_new(b.c, READER_NODE);
    b.all = (1u << b.n) - 1;
    assert_serves(&b, 1);
    b.first = ((unsigned)cluster_leader(b.c) + 1) % b.n;
    b.other = (b.first + 1) % b.n;
    return b;
}

static void bed_close(struct bed *b)
{
    reader_free(b->reader);
    cluster_free(b->c);
}

static void stop(const struct bed *b, unsigned i)
{
    world_kill(b->c->w, i);
    world_run(b->c->w, 100);
}

static void change(const struct bed *b, unsigned roster, uint64_t epoch)
{
    assert_int_equal(cluster_propose(b->c, roster), 0);
    assert_true(cluster_until_settled(b->c, 10000));
    assert_serves(b, epoch);
}

static unsigned replaced(unsigned roster, unsigned leaves, unsigned joins)
{
    return (roster & ~(1u << leaves)) | 1u << joins;
}

static void test_add_before_removing_a_dead_member(void **state)
{
    struct bed b = bed_open(state, 0);

    stop(&b, b.first);
    change(&b, b.all | 1u << b.n, 2);
    change(&b, replaced(b.all, b.first, b.n), 3);
    bed_close(&b);
}

static void test_replace_one_while_another_is_dead(void **state)
{
    struct bed b = bed_open(state, 0);

    stop(&b, b.first);
    change(&b, replaced(b.all, b.other, b.n), 2);
    stop(&b, b.other);
    assert_serves(&b, 2);
    bed_close(&b);
}

static void test_two_dead_of_five_are_replaced_in_turn(void **state)
{
    struct bed b = bed_open(state, 5);

    stop(&b, b.first);
    stop(&b, b.other);
    change(&b, replaced(b.all, b.first, 5), 2);
    change(&b, replaced(replaced(b.all, b.first, 5), b.other, 6), 3);
    bed_close(&b);
}

static void test_a_wiped_member_rejoins_while_another_is_dead(void **state)
{
    struct bed b = bed_open(state, 5);

    stop(&b, b.first);
    stop(&b, b.other);
    cluster_lose_disk(b.c, b.other);
    assert_true(cluster_until_state(b.c, b.other, MK_GROUP_FOLLOWING, 10000));
    assert_true(cluster_until_settled(b.c, 10000));
    bed_close(&b);
}

static void test_the_only_member_that_stays_is_too_slow_to_lead(void **state)
{
    struct bed b = bed_open(state, 3);

    world_disk_speed(b.c->w, b.first, 600000000, 600000001);
    assert_int_equal(cluster_propose(b.c, 1u << b.first | 3u << b.n), 0);
    world_run(b.c->w, 30000);
    assert_true(mk_group_settled(leader_of(&b)));
    assert_int_equal(mk_group_roster(leader_of(&b))->epoch, 2);
    bed_close(&b);
}

/* Asks to replace a member with a spare whose disk hangs. */
static void begin_stuck_change(const struct bed *b)
{
    world_disk_speed(b->c->w, b->n, 600000000, 600000001);
    assert_int_equal(cluster_propose(b->c, replaced(b->all, b->first, b->n)), 0);
    assert_false(cluster_until_settled(b->c, 5000));
    assert_serves(b, 1);
}

static void test_another_change_supersedes_a_stuck_one(void **state)
{
    struct bed b = bed_open(state, 0);

    begin_stuck_change(&b);
    change(&b, replaced(b.all, b.first, b.n + 1), 2);
    assert_false(cluster_in_roster(b.c, b.n));
    bed_close(&b);
}

static void test_only_who_may_change_the_roster_cancels(void **state)
{
    struct bed b = bed_open(state, 0);
    struct mk_peer_signature one = {.peer = b.c->peers[0]};
    const struct mk_proposal p = {
        {b.c->deployment, 2, mk_roster_id(&b.c->roster), b.c->roster.peers}, {&one, 1}};
    struct mk_buf message = {0};

    begin_stuck_change(&b);
    mk_proposal_message(&message, &p.roster);
    mk_sign(&b.c->keys[0], mk_buf_bytes(&message), &one.signature);
    mk_buf_done(&message);
    assert_int_equal(mk_group_propose(leader_of(&b), &p, NULL), MK_EREFUSED);
    assert_false(cluster_until_settled(b.c, 1000));
    change(&b, b.all, 1);
    assert_int_equal(cluster_propose(b.c, b.all), MK_EREFUSED);
    bed_close(&b);
}

static void test_a_change_is_dropped_when_its_new_member_stays_away(void **state)
{
    struct bed b = bed_open(state, 0);

    begin_stuck_change(&b);
    stop(&b, b.n);
    assert_true(cluster_until_settled(b.c, 35000));
    assert_serves(&b, 1);
    assert_null(mk_member_of_peer(leader_of(&b), &b.c->peers[b.n]));
    bed_close(&b);
}

/* The leader first takes the change, since it does not know yet that two are cut off. */
static void test_a_change_without_a_quorum_is_never_logged(void **state)
{
    struct bed b = bed_open(state, 5);
    const unsigned next = b.all & ~(1u << (b.other + 1) % 5);

    world_isolate(b.c->w, b.first);
    world_isolate(b.c->w, b.other);
    assert_int_equal(cluster_propose(b.c, next), 0);
    assert_true(cluster_until_settled(b.c, 60000));
    assert_int_equal(cluster_propose(b.c, next), MK_EREFUSED);
    assert_serves(&b, 1);
    bed_close(&b);
}

static void test_a_forced_removal_of_a_stranger_is_refused(void **state)
{
    struct bed b = bed_open(state, 0);
    struct cluster_owner owner = {.leaving = 1u << b.n, .epoch = 1};

    assert_int_equal(cluster_owner_ask(b.c, &owner, MK_REMOVAL_ASK), MK_EREFUSED);
    bed_close(&b);
}

#define BOTH(test) cmocka_unit_test_prestate(test, &all), cmocka_unit_test_prestate(test, &majority)

int main(void)
{
    enum mk_trust_rule all = MK_TRUST_ALL, majority = MK_TRUST_MAJORITY;
    const struct CMUnitTest tests[] = {
        BOTH(test_add_before_removing_a_dead_member),
        BOTH(test_replace_one_while_another_is_dead),
        BOTH(test_two_dead_of_five_are_replaced_in_turn),
        BOTH(test_a_wiped_member_rejoins_while_another_is_dead),
        BOTH(test_the_only_member_that_stays_is_too_slow_to_lead),
        BOTH(test_another_change_supersedes_a_stuck_one),
        BOTH(test_only_who_may_change_the_roster_cancels),
        BOTH(test_a_change_is_dropped_when_its_new_member_stays_away),
        BOTH(test_a_change_without_a_quorum_is_never_logged),
        cmocka_unit_test_prestate(test_a_forced_removal_of_a_stranger_is_refused, &majority),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
