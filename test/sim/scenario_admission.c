/* scenario_admission.c - writers and readers whose tickets are missing, expired or not yet valid.
 */
#include "issuer_bed.h"

#include "base/planted.h"
#include "collections/surface.h"
#include "group/group_int.h"
#include "reader/client.h"
#include "state/admissions.h"

#define OUTSIDER_NODE 30u

/* --- clients and readers --------------------------------------------------------------------- */

struct outsider {
    struct cluster *c;
    struct mk_env *env;
    struct mk_key key;
    struct mk_net *net;
    struct mk_dial dials[CLUSTER_MEMBERS_MAX];
    struct mk_reader_memory *memory;
    struct mk_client_report report;
    struct mk_component component;
    struct mk_client *client;
    struct mk_follow *follow;
    struct mk_call call;
    struct mk_bytes ticket;
    struct mk_buf kept;
    bool ended, snapshot;
    int status, failed;
    char text[MK_FAULT_MAX], said[300];
};

static void said(struct mk_client_report *report, const struct mk_peer *peer, unsigned close,
                 const char *text)
{
    struct outsider *x = mk_container_of(report, struct outsider, report);

    (void)peer;
    snprintf(x->said, sizeof x->said, "%s: %s", mk_close_name(close), text);
}

/* exp_s 0: it has no ticket. */
static struct outsider *outsider_new(struct cluster *c, struct issuer *o, uint64_t exp_s)
{
    struct outsider *x = mk_alloc(sizeof *x);
    uint8_t seed[32] = {9, 0x77};
    char address[32];

    x->c = c;
    x->env = world_node(c->w, OUTSIDER_NODE);
    mk_key_from_seed(&x->key, seed);
    mk_env_vouch(x->env, &x->key.peer);
    assert_int_equal(mk_net_open(x->env, &x->net,
                                 &(struct mk_net_options){&x->key, MK_UNIVERSE, .vouched = true}),
                     0);
    for (unsigned i = 0; i < c->n; i++) {
        snprintf(address, sizeof address, "n%u:7000", i);
        mk_net_dial(x->net, &x->dials[i], &c->peers[i], address);
    }
    x->memory = mk_reader_memory_new(&c->roster);
    x->report.said = said;
    x->component = (struct mk_component){.deployment = c->deployment,
                                         .stable_id = c->stable_id,
                                         .roster = c->roster,
                                         .trust = cluster_trust(c)};
    if (exp_s > 0) {
        x->ticket = issuer_ticket(o, &x->key.peer, &c->stable_id, exp_s);
        mk_buf_put(&x->kept, x->ticket.p, x->ticket.n);
        x->ticket = mk_buf_bytes(&x->kept);
        x->component.tickets = &x->ticket;
        x->component.n_tickets = 1;
    }
    assert_int_equal(
        mk_client_open(x->env, x->net, &x->client, &x->component, x->memory, &x->report), 0);
    return x;
}

static void outsider_free(struct outsider *x)
{
    mk_follow_close(x->follow);
    mk_client_close(x->client);
    mk_net_close(x->net);
    mk_reader_memory_free(x->memory);
    mk_buf_done(&x->kept);
    mk_free(x);
}

static void call_cb(struct mk_call *call, int status, const struct mk_outcome *outcome,
                    const struct mk_fault *fault)
{
    struct outsider *x = mk_container_of(call, struct outsider, call);

    (void)outcome;
    x->ended = true;
    x->status = status;
    snprintf(x->text, sizeof x->text, "%s", fault != NULL ? fault->text : "");
}

static bool has_ended(void *arg)
{
    return ((struct outsider *)arg)->ended;
}

static int finish(struct outsider *x)
{
    assert_true(world_run_until(x->c->w, has_ended, x, 30000));
    return x->status;
}

static int execute(struct outsider *x, const char *command)
{
    x->ended = false;
    x->call = (struct mk_call){.cb = call_cb};
    assert_int_equal(mk_client_execute(x->client, &x->call, MK_BYTES(command, strlen(command)),
                                       MK_WANT_CERTIFIED, 8000),
                     0);
    return finish(x);
}

static int query(struct outsider *x, const char *text)
{
    x->ended = false;
    x->call = (struct mk_call){.cb = call_cb};
    assert_int_equal(mk_client_query(x->client, &x->call, MK_BYTES(text, strlen(text)), true, 8000),
                     0);
    return finish(x);
}

static void on_snapshot(struct mk_follow *f, uint64_t index)
{
    (void)index;
    ((struct outsider *)mk_follow_owner(f))->snapshot = true;
}

static void on_commit(struct mk_follow *f, uint64_t index, struct mk_bytes payload, bool marker)
{
    (void)f;
    (void)index;
    (void)payload;
    (void)marker;
}

static void on_failed(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    struct outsider *x = mk_follow_owner(f);

    x->failed = status;
    snprintf(x->text, sizeof x->text, "%s", fault->text);
}

static void follow(struct outsider *x)
{
    static const struct mk_follow_cbs cbs = {
        .commit = on_commit, .snapshot = on_snapshot, .failed = on_failed};
    const struct mk_surface_spec *s = &cluster_surfaces[CLUSTER_MAP];
    struct mk_follow_options o = {.surface = mk_surface_id(s, &x->c->stable_id),
                                  .kind = s->kind,
                                  .schema = mk_surface_schema(s),
                                  .from = mk_from_Snapshot};

    assert_int_equal(mk_follow_open(x->env, x->net, &x->follow, &x->component, x->memory, &o, &cbs,
                                    x, &x->report),
                     0);
}

static bool has_snapshot(void *arg)
{
    return ((struct outsider *)arg)->snapshot;
}

static bool has_failed(void *arg)
{
    return ((struct outsider *)arg)->failed != 0;
}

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
    assert_int_equal(execute(x, "set a stranger"), MK_EREFUSED);
    assert_non_null(strstr(x->text, "clause 0 RecogniseOwnIssuer"));
    assert_int_equal(query(x, "get a"), 0);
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
    assert_int_equal(execute(x, "set a 2"), 0);
    world_run(c->w, 13000 - world_time(c->w));
    assert_int_equal(execute(x, "set a 3"), MK_EREFUSED);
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
    assert_int_equal(query(x, "get a"), 0);
    assert_int_equal(execute(x, "set a 2"), MK_EREFUSED);
    assert_non_null(strstr(x->text, "not valid before"));
    world_run(c->w, 59000 - world_time(c->w));
    assert_int_equal(execute(x, "set a 3"), MK_EREFUSED);
    world_run(c->w, 61000 - world_time(c->w));
    assert_int_equal(execute(x, "set a 4"), 0);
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
    follow(x);
    assert_true(world_run_until(c->w, has_failed, x, 30000));
    assert_int_equal(x->failed, MK_EREFUSED);
    assert_non_null(strstr(x->text, "clause 0 RecogniseOwnIssuer"));
    assert_false(x->snapshot);
    assert_int_equal(query(x, "get a"), MK_EREFUSED);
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
    follow(x);
    assert_true(world_run_until(c->w, has_snapshot, x, 5000));
    assert_int_equal(x->failed, 0);
    assert_true(world_run_until(c->w, has_failed, x, 30000));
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
    written = execute(x, "set a late") == 0;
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
    assert_int_equal(execute(x, "set a 2"), 0);
    assert_int_equal(admitted_ms(c, x), (WALL_START_S + 12) * 1000);
    world_run(c->w, 14000 - world_time(c->w));
    assert_int_equal(admitted_ms(c, x), 0);
    assert_int_equal(execute(x, "set a 3"), MK_EREFUSED);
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
    assert_int_equal(execute(x, "set a 2"), 0);
    first = admitted_ms(c, x);
    assert_in_range(first, mk_wall_ms(x->env), mk_wall_ms(x->env) + MK_ADMIT_LIFE_MS);
    world_run(c->w, MK_ADMIT_LIFE_MS / 2 + 1000);
    assert_int_equal(admitted_ms(c, x), first);
    assert_int_equal(execute(x, "set a 3"), 0);
    world_run(c->w, 1000);
    assert_true(admitted_ms(c, x) > first);
    world_run(c->w, MK_ADMIT_LIFE_MS + 2000);
    assert_int_equal(admitted_ms(c, x), 0);
    assert_int_equal(execute(x, "set a 4"), 0);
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

    (void)state;
    x->call = (struct mk_call){.cb = call_cb};
    mk_client_execute(x->client, &x->call, MK_BYTES("set a 2", 7), MK_WANT_CERTIFIED, 8000);
    assert_true(world_run_until(c->w, has_ended_amid_checks, x, 30000));
    assert_int_equal(x->status, 0);
    /* A clock reading, the Admit and the Write, but no Write that the log refuses first. */
    assert_in_range(mk_state_index(cluster_group(c, 0)->st) - before, 1, 3);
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
