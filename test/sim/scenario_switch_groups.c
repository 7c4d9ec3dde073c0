/* Further groups of the same nodes: the pace of their switches, and the ordering at a founding. */
#include "switch_bed.h"

#include "group/core/hub_int.h"
#include "group/core/order.h"
#include "group/roster/reserved.h"
#include "state/ordering.h"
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

static void a_node_leads_two_switches_at_a_time(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 12, .trust = MK_TRUST_MAJORITY});
    struct mk_group *v[3 * 24];
    uint64_t most = 0;

    (void)state;
    for (unsigned k = 0; k < MK_COUNT(v); k++) {
        v[k] = open_other(c, k % 3, k / 3, other_id(k / 3));
        v[k]->found.raft_id = k + 1; /* as an older host draws it */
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

/* Member 0 acts as if it had never left Raft: as a founder, or with a reserved seat. The last two
 * successors have a new stable id, as a rotated coalition's modules do. */
static void a_successor_does_not_fall_back_to_raft(void **state)
{
    struct cluster *c =
        cluster_new(&(struct cluster_options){.seed = 13, .n = 4, .trust = MK_TRUST_MAJORITY});
    struct mk_group *hidden; /* from the liar's new groups, which would follow its ordering */

    (void)state;
    for (unsigned i = 0; i < 4; i++)
        mk_reserved_date_store(cluster_process(c, i)->env, cluster_process(c, i)->store);
    world_run(c->w, SOON_MS);
    hidden = cluster_group(c, 0);
    for (unsigned k = 0; k < 4; k++) {
        const bool reserved = k % 2 == 1;
        const struct mk_id next = other_id(k);
        struct mk_group *v[4];

        for (unsigned i = 0; i < 4; i++) {
            if (reserved)
                mk_reserved_allow(cluster_process(c, i)->env, cluster_process(c, i)->store, &next,
                                  world_wall_ms(c->w, i));
            v[i] = open_other(c, i, k, k < 2 ? c->stable_id : next);
        }
        mk_list_del(&hidden->hub.node);
        if (reserved)
            mk_found_take_reserved(v[0], 0, /* is_simplex= */ false);
        else
            v[0]->found.raft_id = 1;
        UNTIL(c, v[0]->drive.raft != NULL);
        mk_list_add_tail(&hidden->hub.joined->groups, &hidden->hub.node);
        world_run(c->w, SOON_MS);
        for (unsigned i = 1; i < 4; i++)
            assert_true(reserved ? v[i]->order.is_open &&
                                       mk_founding_is_tagged(&v[i]->found.founding, MK_SEAT_SIMPLEX)
                                 : !v[i]->found.known);
        for (unsigned i = 0; i < 4; i++)
            mk_group_close(v[i]);
    }
    cluster_free(c);
}

/* The liar holds its seat under the other ordering, and only member 1 sees that. */
static void a_liar_does_not_split_a_reserved_founding(void **state)
{
    (void)state;
    for (unsigned after_raft = 0; after_raft < 2; after_raft++) {
        struct cluster *c =
            cluster_new(&(struct cluster_options){.seed = 19, .n = 4, .trust = MK_TRUST_MAJORITY});
        const struct mk_id next = other_id(0);
        struct mk_group *v[4];

        cluster_group(c, 0)->found.raft_id = 1; /* so it is founded on Raft */
        for (unsigned i = 0; i < 4; i++)
            mk_reserved_date_store(cluster_process(c, i)->env, cluster_process(c, i)->store);
        world_run(c->w, 1000);
        world_cut(c->w, 0, 2);
        world_cut(c->w, 0, 3);
        for (unsigned i = 0; i < 4; i++) {
            mk_reserved_allow(cluster_process(c, i)->env, cluster_process(c, i)->store, &next,
                              world_wall_ms(c->w, i));
            v[i] = open_other(c, i, 0, after_raft ? c->stable_id : next);
        }
        mk_found_take_reserved(v[0], 0, /* is_simplex= */ after_raft);
        for (unsigned i = 1; i < 4; i++) {
            UNTIL(c, v[i]->found.known);
            assert_int_equal(v[i]->simplex == NULL, after_raft);
        }
        for (unsigned i = 0; i < 4; i++)
            mk_group_close(v[i]);
        cluster_free(c);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_leads_two_switches_at_a_time),
        cmocka_unit_test(a_successor_does_not_fall_back_to_raft),
        cmocka_unit_test(a_liar_does_not_split_a_reserved_founding),
    };

    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
