/* Further groups of the same nodes: the pace of their switches, and the ordering at a founding. */
#include "switch_bed.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/roster/founding.h"
#include "group/roster/reserved.h"
#include "toy.h"

static struct mk_id other_id(unsigned k)
{
    return mk_hash(MK_BYTES(&k, sizeof k));
}

static struct mk_group *open_other(struct cluster *c, unsigned i, unsigned k,
                                   struct mk_id stable_id)
{
    static const struct mk_acl_composition acl;
    const struct process *p = cluster_process(c, i);
    const struct mk_roster roster = {other_id(k), 1, .peers = c->roster.peers};
    const struct mk_group_options o = {.deployment = roster.deployment,
                                       .stable_id = stable_id,
                                       .roster = &roster,
                                       .trust = cluster_trust(c),
                                       .key = &c->keys[i],
                                       .machine = toy_new(),
                                       .acl = &acl,
                                       .switch_ms = p->group->options.switch_ms,
                                       .found = true};
    struct mk_group *g;

    assert_int_equal(mk_group_open(p->env, p->net, p->store, &g, &o, NULL), 0);
    return g;
}

static void date_stores(struct cluster *c)
{
    for (unsigned i = 0; i < c->n; i++)
        mk_reserved_date_store(cluster_process(c, i)->env, cluster_process(c, i)->store);
    world_run(c->w, 1000);
}

static void a_node_leads_two_switches_at_a_time(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 12, .trust = MK_TRUST_MAJORITY});
    struct mk_group *v[3 * 24];
    uint64_t most = 0;

    (void)state;
    date_stores(c);
    for (unsigned k = 0; k < MK_COUNT(v); k++) {
        const struct process *p = cluster_process(c, k % 3);
        const struct mk_id id = other_id(k / 3);

        mk_reserved_allow(p->env, p->store, &id, world_wall_ms(c->w, k % 3));
        v[k] = open_other(c, k % 3, k / 3, id);
        mk_found_take_reserved(v[k], k % 3, /* is_simplex= */ false);
        world_disk_speed(c->w, k % 3, 20000, 30000);
    }
    for (unsigned done = 0; done < MK_COUNT(v) / 3;) {
        unsigned busy = 0;

        assert_true(world_step(c->w) && world_time(c->w) < LATER_MS);
        done = 0;
        for (unsigned k = 0; k < MK_COUNT(v); k += 3) {
            busy += mk_order_has_ended(v[k]);
            done += mk_state_change(v[k]->st, 2) != NULL;
        }
        most = mk_max(most, busy);
    }
    assert_in_range(most, 2, 6);
    for (unsigned k = 0; k < MK_COUNT(v); k++)
        mk_group_close(v[k]);
    cluster_free(c);
}

/* Each opens a new group, and those of `on_raft` store its Founding on Raft. */
static void open_four(struct cluster *c, struct mk_group *ret[4], unsigned k, bool reserved,
                      unsigned on_raft)
{
    const struct mk_id next = other_id(k);

    for (unsigned i = 0; i < 4; i++) {
        if (reserved)
            mk_reserved_allow(cluster_process(c, i)->env, cluster_process(c, i)->store, &next,
                              world_wall_ms(c->w, i));
        ret[i] = open_other(c, i, k, next);
        if ((on_raft >> i & 1) != 0)
            mk_found_take_reserved(ret[i], i, /* is_simplex= */ false);
    }
}

static void close_four(struct mk_group *v[4])
{
    for (unsigned i = 0; i < 4; i++)
        mk_group_close(v[i]);
}

/* Member 0 asks for Raft: with a reserved seat, and as a founder. */
static void a_liar_cannot_found_on_raft(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 13, .n = 4, .trust = MK_TRUST_MAJORITY});
    uint64_t ids[4] = {1};
    struct mk_founding lie;
    struct mk_group *v[4];

    (void)state;
    date_stores(c);
    open_four(c, v, 0, /* reserved= */ true, 0x1);
    world_run(c->w, SOON_MS);
    for (unsigned i = 1; i < 4; i++)
        assert_true(v[i]->simplex != NULL && mk_group_level(v[i]) == MK_PROTOCOL_NEWEST);
    close_four(v);

    open_four(c, v, 1, /* reserved= */ false, 0);
    v[0]->options.found = false;
    v[0]->found.raft_id = ids[0];
    v[0]->mend.refilling = true; /* or it would draw another id */
    world_run(c->w, SOON_MS);
    lie = v[0]->plan;
    for (unsigned i = 1; i < 4; i++)
        ids[i] = v[i]->found.raft_id;
    lie.raft_ids = (struct mk_raft_ids){ids, 4};
    mk_member_send_all(v[0],
                       &(struct mk_member_message){mk_member_message_Founding, .u.founding = lie});
    world_run(c->w, SOON_MS);
    for (unsigned i = 1; i < 4; i++)
        assert_int_equal(mk_found_phase(v[i]), MK_FOUND_OFFERED);
    close_four(v);
    cluster_free(c);
}

/* Two of four had stored it when their hosts were upgraded. The others could not found alone. */
static void a_founding_that_was_begun_on_raft_is_finished(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 19, .n = 4, .trust = MK_TRUST_MAJORITY});
    struct mk_group *v[4];

    (void)state;
    date_stores(c);
    open_four(c, v, 0, /* reserved= */ true, 0x6);
    for (unsigned i = 0; i < 4; i++) {
        UNTIL(c, v[i]->switched.proof != NULL && v[i]->simplex != NULL);
        assert_int_equal(v[i]->found.raft_id, mk_reserved_id(i));
    }
    close_four(v);
    cluster_free(c);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_leads_two_switches_at_a_time),
        cmocka_unit_test(a_liar_cannot_found_on_raft),
        cmocka_unit_test(a_founding_that_was_begun_on_raft_is_finished),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
