/* scenario_member_tickets.c - a member without a valid ticket is refused, and the others go on. */
#include "issuer_bed.h"

static void reboot(struct cluster *c, unsigned i)
{
    world_kill(c->w, i);
    world_restart(c->w, i);
}

/* --- conditions ------------------------------------------------------------------------- */

struct says {
    struct cluster *c;
    unsigned member, of; /* what member says of another, or (the same) of itself */
    const char *part;
};

static bool does_say(void *arg)
{
    struct says *x = arg;
    struct mk_group *g = cluster_group(x->c, x->member);
    char detail[MK_REASON_MAX];
    struct mk_group_status s;
    struct mk_peer peer;
    uint64_t match;
    bool linked;

    if (x->member == x->of) {
        cluster_status(x->c, x->member, &s);
        return strstr(s.why, x->part) != NULL;
    }
    assert_true(mk_group_member(g, x->of, &peer, &linked, &match, detail));
    return !linked && strstr(detail, x->part) != NULL;
}

static void until_says(struct cluster *c, unsigned member, unsigned of, const char *part)
{
    struct says x = {c, member, of, part};

    assert_true(world_run_until(c->w, does_say, &x, 10000));
}

/* --- members -------------------------------------------------------------------------------- */

/* With a new ticket the member catches up, and nothing is lost. */
static void readmit_and_finish(struct cluster *c, struct issuer *o, unsigned member)
{
    o->exp_s[member] = WALL_START_S + DAY_S;
    reboot(c, member);
    assert_true(cluster_until_equal(c, 10000));
    cluster_check_durable(c);
    cluster_free(c);
    issuer_close(o);
}

static void test_a_member_without_a_ticket(void **state)
{
    struct issuer o;
    struct cluster *c;

    (void)state;
    issuer_open(&o, false);
    c = issuer_committee(&o, 201);
    o.exp_s[2] = 0;
    reboot(c, 2);
    until_says(c, 0, 2, "clause 0 RecogniseOwnIssuer");
    until_says(c, 1, 2, "clause 0 RecogniseOwnIssuer");
    until_says(c, 2, 2, "no majority: refused by 2 members");
    until_says(c, 2, 2, "clause 0 RecogniseOwnIssuer");
    assert_int_equal(cluster_set(c, "a", "2", 5000), 0); /* the others go on without it */
    assert_string_not_equal(cluster_value(c, 2, "a"), "2");
    readmit_and_finish(c, &o, 2);
}

static void test_refused_members_cost_the_majority(void **state)
{
    struct issuer o;
    struct cluster *c;

    (void)state;
    issuer_open(&o, false);
    c = issuer_committee(&o, 202);
    o.exp_s[1] = o.exp_s[2] = 0;
    reboot(c, 1);
    reboot(c, 2);
    until_says(c, 0, 0, "no majority: 2 members refused by clause 0");
    assert_int_equal(cluster_command(c, 0, "set c 2", 3000), MK_ETIMEDOUT);
    o.exp_s[1] = WALL_START_S + DAY_S;
    reboot(c, 1);
    assert_true(cluster_until_ready(c, 10000));
    assert_int_equal(cluster_set(c, "b", "1", 5000), 0);
    readmit_and_finish(c, &o, 2);
}

static void test_a_members_ticket_expires(void **state)
{
    struct issuer o;
    struct cluster *c;
    uint64_t left_ms;

    (void)state;
    issuer_open(&o, false);
    o.exp_s[2] = WALL_START_S + 12;
    c = issuer_committee(&o, 203);
    assert_true(world_time(c->w) < 10000);
    left_ms = 12000 - world_time(c->w);
    world_run(c->w, left_ms - 200);
    assert_int_equal(cluster_set(c, "a", "2", 150), 0); /* to the last moment */
    assert_true(cluster_until_equal(c, 100));
    world_run(c->w, 500);
    until_says(c, 0, 2, "expired");
    until_says(c, 1, 2, "clause 0 RecogniseOwnIssuer");
    until_says(c, 2, 2, "refused by 2 members");
    assert_int_equal(cluster_set(c, "a", "3", 5000), 0);
    assert_string_equal(cluster_value(c, 2, "a"), "2");
    readmit_and_finish(c, &o, 2);
}

/* The leader's own ticket: the others drop it, elect another, and lose nothing. */
static void test_the_leaders_ticket_expires(void **state)
{
    struct issuer o;
    struct cluster *c;
    unsigned old;

    (void)state;
    issuer_open(&o, false);
    for (unsigned i = 0; i < 3; i++)
        o.exp_s[i] = WALL_START_S + 12;
    c = issuer_committee(&o, 204);
    old = (unsigned)cluster_leader(c);
    for (unsigned i = 0; i < 3; i++) {
        if (i == old)
            continue;
        o.exp_s[i] = WALL_START_S + DAY_S;
        reboot(c, i);
        assert_true(cluster_until_equal(c, 10000));
        assert_int_equal(cluster_leader(c), (int)old);
    }
    world_run(c->w, 14000 - world_time(c->w));
    assert_int_not_equal(cluster_leader(c), (int)old);
    until_says(c, old, old, "refused by 2 members");
    assert_int_equal(cluster_set(c, "a", "2", 5000), 0);
    readmit_and_finish(c, &o, old);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_member_without_a_ticket),
        cmocka_unit_test(test_refused_members_cost_the_majority),
        cmocka_unit_test(test_a_members_ticket_expires),
        cmocka_unit_test(test_the_leaders_ticket_expires),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
