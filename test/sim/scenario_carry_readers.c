/* What readers with an old file see after its state has been carried to the next deployment. */
#include "carry_steps.h"

static void looked_up(struct mk_get *g, int status, struct mk_bytes value,
                      const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct request *r = mk_container_of(g, struct request, get);

    (void)c;
    (void)fault;
    assert_int_equal(status, 0);
    mk_buf_put(&r->value, value.p, value.n);
    r->wait.done = true;
}

static bool is_synced(void *map)
{
    return mk_map_synced(map);
}

static void assert_value(struct bed *b, struct bed_client *c, bool whole_map, const char *expected)
{
    const struct mk_id surface = mk_surface_id(&cluster_surfaces[0], &c->bond->reference.stable_id);
    struct request r = {.get.cb = looked_up};
    struct mk_buf key = {0}, value = {0};
    struct mk_map *map = NULL;
    struct mk_bytes got;

    toy_text(&key, "k");
    toy_text(&value, expected);
    if (whole_map) {
        assert_int_equal(mk_map_open(c->bond, &map, &cluster_surfaces[0], NULL, NULL), 0);
        assert_true(world_run_until(b->w, is_synced, map, PATIENCE_MS));
        assert_int_equal(mk_map_read(map, mk_buf_bytes(&key), &got), 0);
    } else {
        assert_int_equal(
            mk_client_get(c->bond->client, &r.get, &surface, mk_buf_bytes(&key), 0, PATIENCE_MS),
            0);
        assert_true(world_run_until(b->w, mk_wait_done, &r.wait, PATIENCE_MS));
        got = mk_buf_bytes(&r.value);
    }
    assert_true(mk_bytes_eq(got, mk_buf_bytes(&value)));
    mk_map_close(map);
    mk_buf_done(&key);
    mk_buf_done(&value);
    mk_buf_done(&r.value);
}

static void test_the_old_file_never_gives_an_outdated_value(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);

    (void)state;
    execute(b, "set k old");
    bed_carry_all(b, 0, THREE);
    execute(b, "set k new");
    for (unsigned whole_map = 0; whole_map < 2; whole_map++) {
        struct bed_client c;

        bed_client_open(b, &c, BED_CLIENT + 1 + whole_map, bed_reference(b, 0), NULL);
        mk_feed_close(c.feed);
        c.feed = NULL;
        assert_value(b, &c, whole_map, "new");
        bed_client_close(&c);
    }
    bed_free(b);
}

static void test_a_peer_that_only_the_successor_admits_can_use_the_old_file(void **state)
{
    (void)state;
    for (unsigned how = 0; how < 4; how++) {
        struct bed *b = bed_new(how, 3, how % 2);
        const struct mk_acl_clause clauses[] = {
            {mk_acl_clause_PeerList, .u.peer_list = {{mk_network_peer(b->client.network), 1}}},
            {mk_acl_clause_GateReaders}};
        struct bed_client c;

        b->first_acl.clauses = (struct mk_acl_clauses){clauses, 1 + how / 2};
        for (unsigned i = 0; i < 3; i++)
            bed_reboot(b, i);
        bed_await_client(b, 0);
        bed_client_open(b, &c, BED_CLIENT + 1, bed_reference(b, 0), NULL);
        mk_feed_close(c.feed);
        c.feed = NULL;
        assert_int_equal(execute_as(b, &c, "set k early"), MK_EREFUSED);
        bed_carry_all(b, 0, THREE);
        world_run(b->w, 6000); /* until the client asks members that refused it again */
        assert_int_equal(execute_as(b, &c, "set k late"), 0);
        bed_client_close(&c);
        bed_check_new_client(b, BED_CLIENT + 2, 0, NULL);
        bed_free(b);
    }
}

/* Only the successor replaces lost hosts, so sooner or later the old deployment has no majority.
 * A member that restarts then never applies the marker again. */
static void test_the_old_file_needs_only_one_member_of_its_deployment(void **state)
{
    enum { COMMAND, QUERY, BARRIER, KINDS };

    (void)state;
    for (unsigned how = 0; how < 6; how++) {
        const bool majority = how % 2, restarts = how >= 2, refuses = how >= 4;
        struct bed *b = bed_new(1, 3, majority);
        const struct mk_acl_clause only_first = {
            mk_acl_clause_PeerList, .u.peer_list = {{mk_network_peer(b->client.network), 1}}};

        bed_carry_all(b, 0, THREE);
        for (unsigned i = 1; i < 3; i++) {
            b->members[i].oldest = 1;
            bed_reboot(b, i);
        }
        b->first_acl.clauses = (struct mk_acl_clauses){&only_first, refuses};
        b->members[0].oldest = refuses;
        if (restarts)
            bed_reboot(b, 0);
        if (refuses) /* the node finds the pair in either order */
            bed_open_late(b, 0, 0);
        bed_await_client(b, 1);
        for (unsigned kind = 0; kind < (majority ? KINDS : BARRIER); kind++) {
            const unsigned node = BED_CLIENT + 1 + kind;
            struct request q = {.exec.cb = executed};
            struct bed_client c;

            bed_client_open(b, &c, node, bed_reference(b, 0), NULL);
            for (unsigned i = 1; i < 3; i++) { /* they would say that they run another one */
                world_cut(b->w, node, i);
                world_cut(b->w, i, node);
            }
            mk_feed_close(c.feed);
            c.feed = NULL;
            assert_int_equal(
                kind == BARRIER ? mk_barrier(c.bond, &q.exec, &cluster_surfaces[0], PATIENCE_MS)
                : kind == QUERY
                    ? mk_bond_ask_newest(c.bond, &q.exec, &cluster_surfaces[0], PATIENCE_MS)
                    : mk_execute(c.bond, &q.exec, mk_str_bytes(MK_STR("set k v")),
                                 MK_STEP_CERTIFIED, PATIENCE_MS),
                0);
            assert_true(world_run_until(b->w, mk_wait_done, &q.wait, 1000));
            assert_int_equal(q.wait.status, 0);
            assert_true(is_bound_to(b, &c, 1));
            bed_client_close(&c);
        }
        bed_free(b);
    }
}

static void test_a_pinned_file_stays(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ true);
    struct mk_reference pinned = bed_reference(b, 0);
    struct bed_client c;

    (void)state;
    bed_carry_all(b, 0, THREE);
    pinned.content_hash = (struct mk_opt_id){true, pinned.deployed_content};
    bed_client_open(b, &c, BED_CLIENT + 1, pinned, NULL);
    assert_int_equal(execute_as(b, &c, "add 0"), MK_ERETIRED);
    assert_true(is_bound_to(b, &c, 0));
    bed_client_close(&c);
    bed_free(b);
}

static struct mk_buf record_of(const struct bed *b, unsigned deployment, uint64_t version)
{
    const struct mk_reference r = bed_reference(b, deployment);
    struct mk_deployment d = {r.stable_id, r.deployment, r.deployed_content,
                              version,     r.roster,     {r.addresses, r.n_addresses}};
    struct mk_buf record = {0};

    mk_deployment_sign(&d, &b->operator_);
    mk_encode(&record, &mk_deployment_type, &d);
    return record;
}

static void publish(struct bed *b, unsigned deployment)
{
    struct mk_buf record = record_of(b, deployment, deployment + 1);

    assert_int_equal(mk_network_publish(b->client.network, mk_buf_bytes(&record), NULL), 0);
    mk_buf_done(&record);
}

static bool knows_a_deployment(void *arg)
{
    const struct bed *b = arg;
    const struct mk_id stable_id = bed_reference(b, 0).stable_id;
    struct mk_deployment d;

    return mk_discovery_deployment(b->members[2].node->network->discovery, &d, &stable_id,
                                   &b->operator_.peer) == 0;
}

/* As when it first has to compile a module. The other Deployment is newer, or has its version. */
static void test_a_member_opens_after_its_node_has_heard_of_another_deployment(void **state)
{
    (void)state;
    for (unsigned version = 1; version <= 2; version++) {
        struct bed *b = bed_new(1, 3, /* majority= */ true);
        struct mk_buf record = record_of(b, 0, version);

        bed_carry_all(b, 0, THREE);
        publish(b, 1);
        b->members[2].oldest = 1;
        bed_reboot(b, 2);
        assert_true(world_run_until(b->w, knows_a_deployment, b, PATIENCE_MS));
        b->first_record = mk_buf_bytes(&record);
        bed_open_late(b, 2, 0);
        bed_await_voter(b, 2, 1);
        assert_non_null(bed_group(b, 2, 0));
        bed_free(b);
        mk_buf_done(&record);
    }
}

static void test_deployments_neither_cancel_calls_nor_move_a_client_back(void **state)
{
    struct bed *b = bed_new(1, 3, /* majority= */ false);

    (void)state;
    bed_prepare(b, THREE);
    world_pause(b->w, BED_CLIENT);
    bed_carry(b, 0);
    world_run(b->w, 1500);
    world_resume(b->w, BED_CLIENT);
    publish(b, 1); /* it comes before the client has heard of the marker */
    bed_await_client(b, 1);
    bed_carry_all(b, 1, THREE);
    bed_carry_all(b, 2, THREE);
    publish(b, 2);
    world_run(b->w, 100);
    assert_true(is_bound_to(b, &b->client, 3));
    bed_free(b);
}

struct citing {
    uint64_t last, wanted; /* items */
    struct mk_fault ended;
};

static void cite(struct mk_evidence_feed *feed, const struct mk_exhibit *e)
{
    struct citing *c = mk_evidence_feed_owner(feed);

    if (!e->marker)
        assert_int_equal(e->index, ++c->last);
}

static void cite_no_more(struct mk_evidence_feed *feed, int status, const struct mk_fault *fault)
{
    mk_fault(&((struct citing *)mk_evidence_feed_owner(feed))->ended, status, "%s", fault->text);
}

static bool has_cited(void *arg)
{
    const struct citing *c = arg;

    return c->last >= c->wanted || c->ended.text[0] != '\0';
}

static void test_an_evidence_feed_repeats_nothing_or_ends_with_advice(void **state)
{
    static const struct mk_evidence_feed_cbs cbs = {cite, .ended = cite_no_more};

    (void)state;
    for (unsigned majority = 0; majority < 2; majority++) {
        struct bed *b = bed_new(1, 3, majority);
        const struct mk_reference first = bed_reference(b, 0);
        const struct mk_evidence_surface surface = {&cluster_surfaces[1]};
        struct citing c = {.wanted = b->client.items};
        struct mk_evidence_feed *feed;
        struct mk_bond *bond;

        assert_int_equal(mk_bond_open(b->client.network, &bond, &first, NULL), 0);
        mk_evidence_feed_open(bond, &feed, &surface, 0, NULL, &cbs, &c);
        assert_true(world_run_until(b->w, has_cited, &c, PATIENCE_MS));
        bed_carry_all(b, 0, THREE);
        publish(b, 1);
        c.wanted = b->client.items;
        assert_true(world_run_until(b->w, has_cited, &c, PATIENCE_MS));
        if (majority)
            assert_non_null(strstr(c.ended.text, "get that file or handshake"));
        else
            assert_int_equal(c.last, c.wanted);
        mk_evidence_feed_close(feed);
        mk_bond_close(bond);
        bed_free(b);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_old_file_never_gives_an_outdated_value),
        cmocka_unit_test(test_a_peer_that_only_the_successor_admits_can_use_the_old_file),
        cmocka_unit_test(test_the_old_file_needs_only_one_member_of_its_deployment),
        cmocka_unit_test(test_a_pinned_file_stays),
        cmocka_unit_test(test_a_member_opens_after_its_node_has_heard_of_another_deployment),
        cmocka_unit_test(test_deployments_neither_cancel_calls_nor_move_a_client_back),
        cmocka_unit_test(test_an_evidence_feed_repeats_nothing_or_ends_with_advice),
    };

    if (getenv("CARRY_ONLY") != NULL)
        cmocka_set_test_filter(getenv("CARRY_ONLY"));
    return cmocka_run_group_tests(tests, NULL, NULL);
}
