/* scenario_admission.c - writers and readers whose tickets are missing, expired or not yet valid.
 */
#include "outsider.h"

#include "base/planted.h"
#include "group/group_int.h"
#include "state/admissions.h"

/* Who may not write may still read, where readers are not gated. */
static void test_a_writer_without_a_ticket(void **state)
{
    struct issuer o;
    struct cluster *c;
    struct outsider *x;

    (void)state;
    issuer_open(&o, false);
    c = issuer_committee(&o, 205);
    x = outsider_new(c, &o, 0);
    assert_int_equal(outsider_execute(x, "set a stranger"), MK_EREFUSED);
    assert_non_null(strstr(x->text, "clause 0 RecogniseOwnIssuer"));
    assert_int_equal(outsider_query(x, "get a"), 0);
    assert_string_equal(cluster_value(c, 0, "a"), "1");
    outsider_free(x);
    cluster_free(c);
    issuer_close(&o);
}

static void test_a_writers_ticket_expires(void **state)
{
    struct issuer o;
    struct cluster *c;
    struct outsider *x;

    (void)state;
    issuer_open(&o, false);
    c = issuer_committee(&o, 206);
    x = outsider_new(c, &o, WALL_START_S + 12);
    assert_int_equal(outsider_execute(x, "set a 2"), 0);
    world_run(c->w, 13000 - world_time(c->w));
    assert_int_equal(outsider_execute(x, "set a 3"), MK_EREFUSED);
    assert_non_null(strstr(x->text, "clause 0 RecogniseOwnIssuer"));
    assert_non_null(strstr(x->text, "expired"));
    assert_string_equal(cluster_value(c, 0, "a"), "2");
    outsider_free(x);
    cluster_free(c);
    issuer_close(&o);
}

/* A peer that is admitted as a reader may write as soon as its ticket becomes valid. */
static void test_a_writers_ticket_begins(void **state)
{
    struct issuer o;
    struct cluster *c;
    struct outsider *x;

    (void)state;
    issuer_open(&o, false);
    c = issuer_committee(&o, 209);
    o.nbf_s = 90; /* with a skew of 30 s: from the 60th on */
    x = outsider_new(c, &o, WALL_START_S + 3600);
    assert_int_equal(outsider_query(x, "get a"), 0);
    assert_int_equal(outsider_execute(x, "set a 2"), MK_EREFUSED);
    assert_non_null(strstr(x->text, "not valid before"));
    world_run(c->w, 59000 - world_time(c->w));
    assert_int_equal(outsider_execute(x, "set a 3"), MK_EREFUSED);
    world_run(c->w, 61000 - world_time(c->w));
    assert_int_equal(outsider_execute(x, "set a 4"), 0);
    assert_string_equal(cluster_value(c, 0, "a"), "4");
    outsider_free(x);
    cluster_free(c);
    issuer_close(&o);
}

static void test_a_reader_without_a_ticket(void **state)
{
    struct issuer o;
    struct cluster *c;
    struct outsider *x;

    (void)state;
    issuer_open(&o, true);
    c = issuer_committee(&o, 207);
    x = outsider_new(c, &o, 0);
    outsider_follow(x);
    assert_true(world_run_until(c->w, outsider_has_failed, x, 30000));
    assert_int_equal(x->failed, MK_EREFUSED);
    assert_non_null(strstr(x->text, "clause 0 RecogniseOwnIssuer"));
    assert_false(x->snapshot);
    assert_int_equal(outsider_query(x, "get a"), MK_EREFUSED);
    assert_non_null(strstr(x->text, "clause 0 RecogniseOwnIssuer"));
    outsider_free(x);
    cluster_free(c);
    issuer_close(&o);
}

static void test_a_readers_ticket_expires(void **state)
{
    struct issuer o;
    struct cluster *c;
    struct outsider *x;

    (void)state;
    issuer_open(&o, true);
    c = issuer_committee(&o, 208);
    x = outsider_new(c, &o, WALL_START_S + 12);
    outsider_follow(x);
    assert_true(world_run_until(c->w, outsider_has_snapshot, x, 5000));
    assert_int_equal(x->failed, 0);
    assert_true(world_run_until(c->w, outsider_has_failed, x, 30000));
    assert_true(world_time(c->w) >= 12000);
    assert_int_equal(x->failed, MK_EREFUSED);
    assert_non_null(strstr(x->text, "clause 0 RecogniseOwnIssuer"));
    assert_int_equal(cluster_set(c, "a", "2", 5000), 0);
    outsider_free(x);
    cluster_free(c);
    issuer_close(&o);
}

/* --- where a minority may lie ------------------------------------------------------------------
 */

static struct cluster *founded_distrusting(struct issuer *o, uint64_t seed)
{
    issuer_open(o, false);
    o->trust = MK_TRUST_MAJORITY;
    return issuer_committee(o, seed);
}

static uint64_t admitted_ms(struct cluster *c, const struct outsider *x)
{
    return mk_state_admitted_ms(cluster_group(c, 0)->st, &x->key.peer);
}

/* The ticket has ended, except by the slow clock of the one member that the writer reaches. */
static bool a_slow_clock_admits(void)
{
    struct issuer o;
    struct cluster *c = founded_distrusting(&o, 220);
    unsigned slow = cluster_follower(c);
    struct outsider *x;
    bool written;

    world_run(c->w, 20000);
    world_clock_jump(c->w, slow, -15000);
    for (unsigned i = 0; i < c->n; i++)
        if (i != slow)
            world_cut(c->w, OUTSIDER_NODE, i);
    x = outsider_new(c, &o, WALL_START_S + 19);
    written = outsider_execute(x, "set a late") == 0;
    assert_true(written || strstr(x->text, "clause 0 RecogniseOwnIssuer") != NULL);
    assert_true(cluster_until_equal(c, 5000));
    assert_string_equal(cluster_value(c, (slow + 1) % c->n, "a"), written ? "late" : "1");
    outsider_free(x);
    cluster_free(c);
    issuer_close(&o);
    return written;
}

static void test_one_member_does_not_admit_for_all(void **state)
{
    (void)state;
    assert_false(a_slow_clock_admits());
    if (mk_plant(MK_PLANTED_UNADMITTED_WRITE))
        assert_true(a_slow_clock_admits());
    mk_plant(MK_PLANTED_NONE);
}

static void test_an_admission_ends_with_the_ticket_and_without_a_reader(void **state)
{
    struct issuer o;
    struct cluster *c = founded_distrusting(&o, 221);
    struct outsider *x = outsider_new(c, &o, WALL_START_S + 12);

    (void)state;
    assert_int_equal(outsider_execute(x, "set a 2"), 0);
    assert_int_equal(admitted_ms(c, x), (WALL_START_S + 12) * 1000);
    world_run(c->w, 14000 - world_time(c->w));
    assert_int_equal(admitted_ms(c, x), 0);
    assert_int_equal(outsider_execute(x, "set a 3"), MK_EREFUSED);
    assert_non_null(strstr(x->text, "clause 0 RecogniseOwnIssuer"));
    outsider_free(x);
    cluster_free(c);
    issuer_close(&o);
}

static void test_only_writing_renews_an_admission(void **state)
{
    struct issuer o;
    struct cluster *c = founded_distrusting(&o, 222);
    struct outsider *x = outsider_new(c, &o, WALL_START_S + DAY_S);
    uint64_t first;

    (void)state;
    assert_int_equal(outsider_execute(x, "set a 2"), 0);
    first = admitted_ms(c, x);
    assert_in_range(first, mk_wall_ms(x->env), mk_wall_ms(x->env) + MK_ADMIT_LIFE_MS);
    world_run(c->w, MK_ADMIT_LIFE_MS / 2 + 1000);
    assert_int_equal(admitted_ms(c, x), first);
    assert_int_equal(outsider_execute(x, "set a 3"), 0);
    world_run(c->w, 1000);
    assert_true(admitted_ms(c, x) > first);
    world_run(c->w, MK_ADMIT_LIFE_MS + 2000);
    assert_int_equal(admitted_ms(c, x), 0);
    assert_int_equal(outsider_execute(x, "set a 4"), 0);
    outsider_free(x);
    cluster_free(c);
    issuer_close(&o);
}

static bool has_ended_amid_checks(void *arg)
{
    struct outsider *x = arg;

    for (unsigned i = 0; i < x->c->n; i++)
        mk_exec_rejudge(cluster_group(x->c, i), NULL);
    return x->ended;
}

static void test_a_write_that_meets_a_new_revocation_list_is_admitted(void **state)
{
    struct issuer o;
    struct cluster *c = founded_distrusting(&o, 223);
    struct outsider *x = outsider_new(c, &o, WALL_START_S + DAY_S);
    const uint64_t before = mk_state_index(cluster_group(c, 0)->st);
    unsigned writes = 0;

    (void)state;
    x->call = (struct mk_call){.cb = outsider_call_cb};
    mk_client_execute(x->client, &x->call, MK_BYTES("set a 2", 7), MK_WANT_CERTIFIED, 8000);
    assert_true(world_run_until(c->w, has_ended_amid_checks, x, 30000));
    assert_int_equal(x->status, 0);
    /* A clock reading, the Admit and the Write, but no Write that the log refuses first. */
    if (!world_uses_simplex()) /* there, blocks add headers */
        assert_in_range(mk_state_index(cluster_group(c, 0)->st) - before, 1, 3);
    for (uint64_t i = before + 1; i <= mk_state_index(cluster_group(c, 0)->st); i++)
        writes += mk_order_entry_is(mk_order_entry(cluster_group(c, 0), i), mk_logged_Write);
    assert_int_equal(writes, 1);
    outsider_free(x);
    cluster_free(c);
    issuer_close(&o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_writer_without_a_ticket),
        cmocka_unit_test(test_a_writers_ticket_expires),
        cmocka_unit_test(test_one_member_does_not_admit_for_all),
        cmocka_unit_test(test_an_admission_ends_with_the_ticket_and_without_a_reader),
        cmocka_unit_test(test_only_writing_renews_an_admission),
        cmocka_unit_test(test_a_write_that_meets_a_new_revocation_list_is_admitted),
        cmocka_unit_test(test_a_writers_ticket_begins),
        cmocka_unit_test(test_a_reader_without_a_ticket),
        cmocka_unit_test(test_a_readers_ticket_expires),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
