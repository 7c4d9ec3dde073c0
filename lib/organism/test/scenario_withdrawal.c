/* Commands and timers wait while a module that owners have stopped is being replaced, in the
 * simulator. */
#include "code_cluster.h"
#include "group/core/order.h"
#include "group/core/consent.h"
#include "group/signed.h"
#include "state/writes.h"

static void withdraw(unsigned members)
{
    FOR_EACH(i, members)
    mk_consent_set(cluster_group(c, i), 1);
}

/* On Raft for an even seed, else on Simplex. */
static unsigned found_with_b(unsigned seed)
{
    unsigned all;

    world_use_simplex(true);
    all = found_four(seed, 0);
    reopen(all, "AB");
    await(all, "A", 0);
    return all;
}

/* A has noted its start and the command of found(). B notes its upgrade and the one that waits. */
static void replace_before(struct sent *note, unsigned members)
{
    assert_false(world_run_until(c->w, has_ended, note, QUIET_MS));
    approve(members, 'B');
    expect_done(note);
    await(members, "AB", 0);
    assert_string_equal(bed_notes(mk_state_surfaces(state_of(note->member))), "A0 A0 B1 B1");
    finish();
}

static void fill_queue(unsigned member)
{
    static uint8_t unknown[MK_COMMAND_MAX] = {99};

    for (size_t n = sizeof unknown; n > 0;)
        if (send_command(member, MK_BYTES(unknown, n))->status == MK_EFULL)
            n /= 2;
}

static void commands_wait_for_the_replacement_of_a_withdrawn_module(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 8; seed++) {
        const unsigned all = found_with_b(seed), first = leader();
        const unsigned pair = 1u << first | 1u << (first + 1) % 4;
        struct sent *note;

        withdraw(seed < 4 ? pair : all & ~pair);
        world_run(c->w, QUIET_MS);
        note = send_note((first + (seed & 2)) % 4);
        if (seed < 2)
            fill_queue(first);
        replace_before(note, all);
    }
}

static bool is_open(void *member)
{
    return cluster_group(c, *(unsigned *)member) != NULL;
}

static bool is_alone(void *member)
{
    const struct mk_group *g = cluster_group(c, *(unsigned *)member);

    for (unsigned i = 0; i < g->members.n; i++)
        if (i != g->members.self && g->members.v[i]->up)
            return false;
    return true;
}

/* The quorum that returns needs that member, so on Raft its log wins. */
static void a_member_that_is_left_alone_logs_no_command(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 2; seed++) {
        const unsigned all = found_with_b(seed);
        unsigned first = leader();
        const unsigned pair = 1u << (first + 1) % 4 | 1u << (first + 2) % 4;
        struct sent *note;

        FOR_EACH(i, all & ~(1u << first))
        mk_life_stop(cluster_group(c, i), "its owner has withdrawn consent");
        run_until(is_alone, &first);
        note = send_note(first);
        world_run(c->w, QUIET_MS);
        FOR_EACH(i, pair)
        {
            reopen(1u << i, "AB");
            run_until(is_open, &i);
            withdraw(1u << i);
        }
        replace_before(note, pair | 1u << first);
    }
}

static void one_withdrawal_holds_no_command(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 4; seed++) {
        const unsigned all = found_with_b(seed);

        withdraw(1u << (leader() + seed / 2) % 4);
        world_run(c->w, QUIET_MS);
        FOR_EACH(i, all)
        expect_done(send_note(i));
        finish();
    }
}

/* One member ignores the withdrawals, so it relays and proposes its command. */
static void members_do_not_vote_for_a_liars_commands(void **state)
{
    const unsigned all = found_with_b(1), liar = (leader() + 1) % 4;

    (void)state;
    withdraw(all & ~(1u << liar | 1u << leader()));
    world_run(c->w, QUIET_MS);
    FOR_EACH(i, all)
    mk_consent_received(cluster_group(c, liar)->members.v[i], 0);
    replace_before(send_note(liar), all);
}

static void set_timer(const char *script)
{
    struct mk_buf command = {0};

    mk_buf_put_u8(&command, BED_DO);
    mk_encode(&command, &bed_do_type, &(struct bed_do){mk_str_of(script)});
    expect_done(send_command(0, mk_buf_bytes(&command)));
    mk_buf_done(&command);
}

static size_t count_fired(unsigned member)
{
    return mk_map_count(mk_state_surfaces(state_of(member)), 1 + BED_VALUES);
}

/* The stop is longer than a signed command lives. Members that have not withdrawn approve first. */
static void timers_wait_for_the_replacement(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 6; seed++) {
        const unsigned all = found_with_b(seed), first = leader();
        const unsigned pair = 1u << first | 1u << (first + 1) % 4;
        const unsigned stopped = seed < 2 ? all : seed < 4 ? pair : all & ~pair;
        struct sent *early[4] = {0};
        unsigned last = 0;

        world_run(c->w, UINT64_C(6) * QUIET_MS); /* the committee enters protocol 7 */
        set_timer("t1,60000");
        FOR_EACH(i, stopped)
        mk_life_stop(cluster_group(c, i), "its owner has withdrawn consent");
        world_run(c->w, UINT64_C(2) * MK_WRITE_AHEAD_MS);
        FOR_EACH(i, all & ~stopped)
        early[i] = send_approval(i, 'B');
        FOR_EACH(i, stopped)
        {
            reopen(1u << i, "AB");
            run_until(is_open, &i);
            withdraw(1u << i);
            last = i;
        }
        world_run(c->w, UINT64_C(4) * QUIET_MS);
        FOR_EACH(i, all & ~stopped)
        expect_done(early[i]);
        if (stopped == all)
            approve(0x3, 'B');
        world_run(c->w, QUIET_MS);
        FOR_EACH(i, all)
        assert_int_equal(count_fired(i), 0);
        assert_string_equal(mk_signed_why_held(cluster_group(c, last)), MK_CONSENT_BUSY);
        approve(1u << last, 'B');
        await(all, "AB", 0);
        assert_int_equal(count_fired(last), 1);
        finish();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CODE_TEST(commands_wait_for_the_replacement_of_a_withdrawn_module),
        CODE_TEST(a_member_that_is_left_alone_logs_no_command),
        CODE_TEST(one_withdrawal_holds_no_command),
        CODE_TEST(members_do_not_vote_for_a_liars_commands),
        CODE_TEST(timers_wait_for_the_replacement),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
