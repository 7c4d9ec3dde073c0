/* scenario_enrolment.c - the ACL clause InMap (spec/committees.md, "Keys that rules admit"). Most
 * cases run under both trusts. */
#include "outsider.h"

#include "group/core/order.h"
#include "group/group_int.h"
#include "state/access.h"
#include "tickets/gate.h"

#include <internal/access.h>
#include <internal/cause.h>
#include <mosaik/text.h>

#define PATIENCE_MS 60000u
#define USERS 2u /* the surface */
#define CROWD 20u
#define SECOND_TRY_MS 50u /* a client waits so long before it asks again */

enum { OPERATOR, LISTED, ANN, BOB, KEYS };
enum { WITH_LISTED = 1, WITH_READERS = 2, WITH_REVISION = 4 };

static struct {
    struct cluster *c;
    struct mk_key keys[KEYS];
    struct outsider *clients[KEYS];
    struct mk_acl_clause clauses[3];
    struct mk_acl_composition acl;
    struct mk_surface_spec surfaces[3];
    struct mk_machine_ops ops;
    uint64_t writes; /* so that each value is new */
    struct mk_admitter own;
    unsigned judged[KEYS];
} bed;

/* "+KEY VALUE" enrols or updates, "-KEY" removes, ">KEY" moves the sender to a new key, "!KEY"
 * removes a key after a crowd of others, "0" empties the map, and "w..." is any other write. */
static int users_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes command)
{
    const uint8_t value[1] = {command.p[command.n - 1] & 0x7f};
    struct mk_peer key = {{0}};

    (void)m;
    if (mk_apply_require_writer(a) != 0)
        return MK_EREFUSED;
    if (command.n >= MK_ID_HEX)
        assert_int_equal(mk_peer_unhex(&key, mk_bytes_str(MK_BYTES(command.p + 1, MK_ID_HEX - 1))),
                         0);
    for (uint8_t i = 0; command.p[0] == '!' && i < CROWD; i++) {
        const struct mk_peer other = {{i}};

        mk_map_insert(a, USERS, MK_ID_BYTES(&other), MK_BYTES(value, 1), NULL);
        mk_map_remove(a, USERS, MK_ID_BYTES(&other), NULL);
    }
    if (command.p[0] == '>')
        mk_map_remove(a, USERS, MK_ID_BYTES(mk_apply_sender(a)), NULL);
    if (command.p[0] == '+' || command.p[0] == '>')
        return mk_map_insert(a, USERS, MK_ID_BYTES(&key), MK_BYTES(value, 1), NULL);
    if (command.p[0] == '-' || command.p[0] == '!')
        return mk_map_remove(a, USERS, MK_ID_BYTES(&key), NULL);
    if (command.p[0] == '0')
        return mk_map_clear(a, USERS, NULL);
    mk_stream_append(a, CLUSTER_TICKS, MK_BYTES(value, 1));
    return 0;
}

static int users_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes query,
                       struct mk_buf *answer, struct mk_fault *reterr)
{
    (void)m;
    (void)s;
    (void)reterr;
    mk_buf_put(answer, query.p, query.n);
    return 0;
}

static void users_free(struct mk_machine *m)
{
    mk_free(m);
}

static struct mk_machine *users_new(void)
{
    struct mk_machine *m = mk_alloc(sizeof *m);

    m->ops = &bed.ops;
    return m;
}

static void begin(void **state, unsigned with, const char *map)
{
    const enum mk_trust_rule trust = *(const enum mk_trust_rule *)*state;
    size_t n = 0;

    memset(&bed, 0, sizeof bed);
    for (unsigned i = 0; i < KEYS; i++)
        cluster_key(&bed.keys[i], 100 + i);
    memcpy(bed.surfaces, cluster_surfaces, sizeof cluster_surfaces);
    bed.surfaces[USERS] =
        (struct mk_surface_spec){MK_SURFACE_MAP, "users", &mk_peer_type, &mk_u64_type};
    bed.ops = (struct mk_machine_ops){.name = "users",
                                      .surfaces = bed.surfaces,
                                      .n_surfaces = MK_COUNT(bed.surfaces),
                                      .apply = users_apply,
                                      .query = users_query,
                                      .free = users_free};
    bed.surfaces[USERS].since = bed.ops.revision = (with & WITH_REVISION) != 0;
    if ((with & WITH_LISTED) != 0)
        bed.clauses[n++] = (struct mk_acl_clause){mk_acl_clause_Listed,
                                                  .u.listed.peers = {&bed.keys[LISTED].peer, 1}};
    bed.clauses[n++] = (struct mk_acl_clause){mk_acl_clause_InMap, .u.in_map.name = mk_str_of(map)};
    if ((with & WITH_READERS) != 0)
        bed.clauses[n++] = (struct mk_acl_clause){.tag = mk_acl_clause_GateReaders};
    bed.acl.clauses = (struct mk_acl_clauses){bed.clauses, n};
    bed.c = cluster_new(&(struct cluster_options){.seed = 121,
                                                  .n = trust == MK_TRUST_ALL ? 3 : 4,
                                                  .trust = trust,
                                                  .snapshot_entries = 32,
                                                  .operator_ = &bed.keys[OPERATOR].peer,
                                                  .acl = &bed.acl,
                                                  .machine = users_new});
}

static void begin_running(void **state, unsigned with)
{
    begin(state, with, "users");
    assert_true(cluster_until_ready(bed.c, PATIENCE_MS));
    assert_true(cluster_until_equal(bed.c, PATIENCE_MS));
}

static void hang_up(unsigned who)
{
    if (bed.clients[who] != NULL)
        outsider_free(bed.clients[who]);
    bed.clients[who] = NULL;
}

static void end(void)
{
    for (unsigned i = 0; i < KEYS; i++)
        hang_up(i);
    cluster_free(bed.c);
}

static struct outsider *client(unsigned who)
{
    if (bed.clients[who] == NULL)
        bed.clients[who] = outsider_on_node(bed.c, OUTSIDER_NODE + who, &bed.keys[who], NULL, 0);
    return bed.clients[who];
}

static void change(unsigned by, char verb, unsigned whom)
{
    char command[96];

    snprintf(command, sizeof command, "%c%s %u", verb, MK_HEX(&bed.keys[whom].peer),
             (unsigned)(++bed.writes % 10));
    assert_int_equal(outsider_execute(client(by), command), 0);
}

static bool writes(unsigned who)
{
    struct outsider *x = client(who);
    const int rv = outsider_execute(x, "w");

    if (rv == 0)
        return true;
    assert_int_equal(rv, MK_EREFUSED);
    assert_int_equal(mk_fault_cause(&x->fault), MK_CAUSE_NOT_ENROLLED);
    assert_non_null(strstr(x->text, "not in the map users; ask somebody"));
    return false;
}

static void follow(unsigned who)
{
    outsider_follow(client(who));
    assert_true(world_run_until(bed.c->w, outsider_has_snapshot, client(who), PATIENCE_MS));
}

static void expect_shut_out(unsigned who)
{
    assert_true(world_run_until(bed.c->w, outsider_has_failed, client(who), PATIENCE_MS));
    assert_int_equal(client(who)->failed, MK_EREFUSED);
    assert_int_equal(outsider_query(client(who), "q"), MK_EREFUSED);
    /* For Raft with a trust, the simulator lowers the protocol, and a close then has no cause. */
    if (world_uses_simplex())
        assert_int_equal(mk_fault_cause(&client(who)->fault), MK_CAUSE_NOT_ENROLLED);
}

/* The clients keep their connections throughout. */
static void test_enrolment_removal_and_a_new_key(void **state)
{
    begin_running(state, 0);
    assert_false(writes(ANN));
    assert_int_equal(outsider_query(client(ANN), "q"), 0);
    change(OPERATOR, '+', ANN);
    assert_true(writes(ANN));
    assert_false(writes(BOB));
    change(ANN, '>', BOB);
    assert_true(writes(BOB));
    assert_false(writes(ANN));
    change(OPERATOR, '-', BOB);
    assert_false(writes(BOB));
    end();
}

static void test_a_connected_reader_writes_at_its_first_try(void **state)
{
    uint64_t begun_ms;

    begin_running(state, 0);
    assert_int_equal(outsider_query(client(ANN), "q"), 0);
    change(OPERATOR, '+', ANN);
    assert_true(cluster_until_equal(bed.c, PATIENCE_MS));
    begun_ms = world_time(bed.c->w);
    assert_true(writes(ANN));
    assert_true(world_time(bed.c->w) < begun_ms + SECOND_TRY_MS);
    end();
}

static void test_an_empty_map_keeps_the_owners(void **state)
{
    begin_running(state, WITH_LISTED | WITH_READERS);
    change(LISTED, '+', ANN);
    follow(ANN);
    change(ANN, '0', ANN);
    expect_shut_out(ANN);
    assert_true(writes(OPERATOR));
    assert_true(writes(LISTED));
    follow(OPERATOR);
    assert_int_equal(cluster_command(bed.c, 0, "w", PATIENCE_MS), MK_EREFUSED);
    end();
    begin_running(state, 0);
    assert_int_equal(cluster_command(bed.c, 0, "w", PATIENCE_MS), 0);
    assert_false(writes(LISTED));
    end();
}

static void test_a_removed_reader_is_closed(void **state)
{
    begin_running(state, WITH_READERS);
    outsider_follow(client(ANN));
    expect_shut_out(ANN);
    assert_false(client(ANN)->snapshot);
    change(OPERATOR, '+', BOB);
    follow(BOB);
    for (const char *verb = "-!"; *verb != '\0'; verb++) {
        hang_up(ANN);
        change(OPERATOR, '+', ANN);
        follow(ANN);
        assert_int_equal(outsider_query(client(ANN), "q"), 0);
        change(OPERATOR, *verb, ANN);
        expect_shut_out(ANN);
    }
    assert_int_equal(client(BOB)->failed, 0);
    end();
}

/* Each member in turn misses the enrolment, while the new user can reach it. */
static void test_a_member_that_is_behind_does_not_decide(void **state)
{
    begin_running(state, 0);
    for (unsigned late = 0; late < bed.c->n; late++) {
        for (unsigned tries = 0; tries < bed.c->n; tries++) {
            assert_false(writes(ANN));
            for (unsigned i = 0; i < bed.c->n; i++)
                world_cut(bed.c->w, i, late);
            for (unsigned i = 0; i < bed.c->n && cluster_leader(bed.c) == (int)late; i++)
                world_mend(bed.c->w, i, late);
            change(OPERATOR, '+', ANN);
            assert_true(writes(ANN));
            world_heal(bed.c->w);
            change(OPERATOR, '-', ANN);
            assert_true(cluster_until_equal(bed.c, PATIENCE_MS));
            hang_up(ANN);
        }
    }
    end();
}

/* A member that is behind, or dishonest, may log a stranger's command. Here all of them do. */
static void test_the_state_refuses_what_a_member_took(void **state)
{
    static const struct mk_acl_composition open;

    begin_running(state, 0);
    for (unsigned i = 0; i < bed.c->n; i++)
        cluster_group(bed.c, i)->gate.acl = &open;
    assert_false(writes(ANN));
    end();
}

static void test_snapshots_and_restarts(void **state)
{
    unsigned away;

    begin_running(state, WITH_READERS);
    change(OPERATOR, '+', ANN);
    away = cluster_follower(bed.c);
    world_crash(bed.c->w, away);
    change(ANN, '>', BOB);
    for (unsigned i = 0; i < 100; i++)
        assert_true(writes(BOB));
    world_restart(bed.c->w, away);
    assert_true(cluster_until_equal(bed.c, PATIENCE_MS));
    for (unsigned i = 0; i < bed.c->n; i++)
        world_kill(bed.c->w, i);
    for (unsigned i = 0; i < bed.c->n; i++)
        world_restart(bed.c->w, i);
    assert_true(cluster_until_ready(bed.c, PATIENCE_MS));
    assert_true(writes(BOB));
    assert_true(cluster_until_equal(bed.c, PATIENCE_MS));
    for (unsigned i = 0; i < bed.c->n; i++) {
        const struct mk_group *g = cluster_group(bed.c, i);

        assert_true(mk_order_index(g, MK_ORDER_SNAPSHOT) > 0);
        assert_true(mk_state_omits_writer(g->st, &bed.keys[ANN].peer));
        assert_false(mk_state_omits_writer(g->st, &bed.keys[BOB].peer));
    }
    follow(BOB);
    change(OPERATOR, '-', BOB);
    expect_shut_out(BOB);
    end();
}

static enum mk_admission_answer count_ask(struct mk_admitter *x, uint64_t *io_until_ms,
                                          const struct mk_id *stable_id, const struct mk_bearer *b,
                                          enum mk_scope scope, struct mk_fault *reterr)
{
    for (unsigned i = 0; i < KEYS; i++)
        bed.judged[i] += mk_peer_eq(&b->peer, &bed.keys[i].peer);
    return bed.own.ask(x, io_until_ms, stable_id, b, scope, reterr);
}

static void test_other_keys_are_not_judged_again(void **state)
{
    begin_running(state, WITH_READERS);
    change(OPERATOR, '+', ANN);
    follow(ANN);
    assert_true(writes(ANN));
    world_run(bed.c->w, 2000);
    bed.own = cluster_group(bed.c, 0)->admission.writers;
    for (unsigned i = 0; i < bed.c->n; i++)
        cluster_group(bed.c, i)->admission.writers.ask = count_ask;
    change(OPERATOR, '+', ANN);
    change(OPERATOR, '+', BOB);
    change(OPERATOR, '-', BOB);
    world_run(bed.c->w, 100);
    assert_int_equal(bed.judged[ANN], 0);
    change(OPERATOR, '-', ANN);
    world_run(bed.c->w, 100);
    assert_true(bed.judged[ANN] > 0);
    end();
}

static bool is_revised(void *arg)
{
    return mk_state_machine(cluster_group(arg, 0)->st)->revision == 1;
}

static void test_a_map_of_a_later_revision(void **state)
{
    begin(state, WITH_REVISION, "users");
    world_run(bed.c->w, 1);
    assert_false(is_revised(bed.c));
    assert_true(mk_state_omits_writer(cluster_group(bed.c, 0)->st, &bed.keys[ANN].peer));
    assert_true(world_run_until(bed.c->w, is_revised, bed.c, PATIENCE_MS));
    assert_false(writes(ANN));
    change(OPERATOR, '+', ANN);
    assert_true(writes(ANN));
    end();
}

/* As a read replica has it. */
static void test_a_gate_without_the_state_refuses(void **state)
{
    const struct mk_gate gate = {.acl = &bed.acl};
    struct mk_verdict v;

    begin(state, WITH_READERS, "users");
    mk_gate_judge(&gate, &v, &(struct mk_bearer){bed.keys[OPERATOR].peer}, MK_SCOPE_READ, 0);
    assert_false(v.admitted);
    assert_non_null(strstr(v.reason, "ask a member"));
    end();
}

static void test_a_user_is_not_a_host(void **state)
{
    struct mk_verdict v;

    begin_running(state, 0);
    change(OPERATOR, '+', ANN);
    assert_true(cluster_until_equal(bed.c, PATIENCE_MS));
    mk_gate_judge(&cluster_group(bed.c, 0)->gate, &v, &(struct mk_bearer){bed.keys[ANN].peer},
                  MK_SCOPE_COMMITTEE, 0);
    assert_false(v.admitted);
    assert_true(mk_acl_omits(&bed.acl, &bed.keys[ANN].peer)); /* so a seat needs a quorum */
    end();
}

static void test_no_member_starts_without_the_map(void **state)
{
    static const char *const names[] = {"nobody", "words", "ticks"};

    for (size_t i = 0; i < MK_COUNT(names); i++) {
        begin(state, 0, names[i]);
        bed.c->may_fail = true;
        bed.c->excuse = "no such map";
        world_run(bed.c->w, 1000);
        assert_null(cluster_group(bed.c, 0));
        assert_non_null(strstr(cluster_process(bed.c, 0)->failed, "no such map"));
        end();
    }
}

#define BOTH_TRUSTS(f)                              \
    {#f, f, NULL, NULL, &trusts[0]},                \
    {                                               \
        #f " (majority)", f, NULL, NULL, &trusts[1] \
    }

int main(void)
{
    static enum mk_trust_rule trusts[] = {MK_TRUST_ALL, MK_TRUST_MAJORITY};
    const struct CMUnitTest tests[] = {
        BOTH_TRUSTS(test_enrolment_removal_and_a_new_key),
        cmocka_unit_test_prestate(test_a_connected_reader_writes_at_its_first_try, &trusts[0]),
        BOTH_TRUSTS(test_an_empty_map_keeps_the_owners),
        BOTH_TRUSTS(test_a_removed_reader_is_closed),
        BOTH_TRUSTS(test_a_member_that_is_behind_does_not_decide),
        BOTH_TRUSTS(test_the_state_refuses_what_a_member_took),
        BOTH_TRUSTS(test_snapshots_and_restarts),
        BOTH_TRUSTS(test_other_keys_are_not_judged_again),
        BOTH_TRUSTS(test_a_map_of_a_later_revision),
        BOTH_TRUSTS(test_a_gate_without_the_state_refuses),
        BOTH_TRUSTS(test_a_user_is_not_a_host),
        BOTH_TRUSTS(test_no_member_starts_without_the_map),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
