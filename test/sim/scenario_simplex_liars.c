/* Directed lies against members that Simplex orders: false votes, forks and slow snapshots. */
#include "cluster.h"
#include "group/certificates/conflicts.h"
#include "group/core/core.h"
#include "group/roster/ended.h"
#include "group/simplex/driver_int.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define SOON_MS 10000u
#define LATER_MS 60000u

static struct cluster *founded(struct cluster_options o)
{
    struct cluster *c;

    o.trust = MK_TRUST_MAJORITY;
    c = cluster_new(&o);
    assert_true(cluster_until_ready(c, SOON_MS));
    assert_true(cluster_write_many(c, 5));
    assert_true(cluster_until_equal(c, SOON_MS));
    world_run(c->w, SOON_MS);
    return c;
}

static struct mk_sx *driver(struct cluster *c, unsigned i)
{
    return cluster_group(c, i)->simplex;
}

/* Member `other` as member i knows it. */
static struct mk_member *slot(struct cluster *c, unsigned i, unsigned other)
{
    return mk_member_of_peer(cluster_group(c, i), &c->peers[other]);
}

/* The cluster's checkers would end the test at a fork. */
static void stop_checking(struct cluster *c)
{
    world_on_step(c->w, NULL, NULL);
    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) != NULL)
            cluster_group(c, i)->options.applied = NULL;
}

static void reboot(struct cluster *c, unsigned i)
{
    world_crash(c->w, i);
    world_restart(c->w, i);
    stop_checking(c);
}

static struct mk_simplex_vote vote(const struct mk_key *key, const struct mk_sx *to,
                                   struct mk_simplex_statement says)
{
    const struct mk_id digest = mk_simplex_digest(&to->current->id, &says);
    struct mk_simplex_vote v = {says};

    mk_sign(key, MK_BYTES(digest.b, sizeof digest.b), &v.signature);
    return v;
}

/* The keys of `signers` finalize a block of bare marks for member `to` alone. */
static void finalize_for(struct cluster *c, unsigned to, uint16_t signers, size_t marks)
{
    static const uint32_t lengths[MK_SX_WEIGHT_MAX];
    const struct mk_sx_instance *in = driver(c, to)->current;
    const struct mk_simplex_block b = {in->tip.view + 1, in->tip,
                                       MK_BYTES(lengths, marks * sizeof *lengths)};
    struct mk_signature v[MK_ROSTER_MAX];
    struct mk_simplex_cert cert = {
        {mk_simplex_kind_Finalize, mk_simplex_block_ref(&in->id, &b)}, signers, {v}};
    const struct mk_simplex_message m = {
        in->id, {&cert, 1}, .body = {mk_simplex_body_Chain, .u.chain = {{&b, 1}}}};

    for (unsigned i = 0; i < c->n; i++)
        if ((signers >> i & 1) != 0)
            v[cert.signatures.n++] = vote(&c->keys[i], in->x, cert.says).signature;
    for (unsigned i = 0; i < 2; i++) { /* it wants the block only after a turn */
        mk_sx_instances_receive(slot(c, to, to == 0), &m);
        MK_ORDER_NOTIFY(in->x->g, MK_ORDER_RESUMED);
        world_run(c->w, 50);
    }
    assert_int_equal(in->tip.view, b.view);
}

/* The members that the status of member i names with that finding, as bits. */
static unsigned guilty(struct cluster *c, unsigned i, enum mk_finding finding)
{
    const struct mk_conflict *v;
    unsigned bits = 0;

    for (unsigned k = 0; (v = mk_group_conflict_at(cluster_group(c, i), k, NULL)) != NULL; k++)
        for (unsigned m = 0; m < c->n && v->finding == finding; m++)
            bits |= (unsigned)(mk_conflict_blame(v, &c->peers[m]) == MK_BLAME_GUILTY) << m;
    return bits;
}

/* --- evidence --------------------------------------------------------------------------------- */

static void conflicting_votes_reach_all_and_outlast_a_crash(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 1, .n = 4});

    (void)state;
    for (unsigned life = 0; life < 2; life++) {
        const struct mk_sx *x = driver(c, 0);
        const uint64_t view = mk_sx_status(x).view;
        const struct mk_simplex_vote v[] = {
            vote(&c->keys[3], x, (struct mk_simplex_statement){mk_simplex_kind_Skip, {view}}),
            vote(&c->keys[3], x, (struct mk_simplex_statement){mk_simplex_kind_Finalize, {view}})};

        mk_sx_instances_receive(slot(c, 0, 3),
                                &(struct mk_simplex_message){x->current->id, .votes = {v, 2}});
        assert_true(cluster_write_many(c, 8));
        for (unsigned i = 0; i < 3; i++) {
            reboot(c, i);
            assert_int_equal(guilty(c, i, MK_FINDING_EQUIVOCATION), 1u << 3);
            assert_int_equal(mk_group_conflicts(cluster_group(c, i)), 1);
        }
        world_run(c->w, SOON_MS);
    }
    cluster_free(c);
}

static struct mk_statement signed_vote(const struct mk_key *key, struct mk_signed_votes v,
                                       struct mk_peer_signature *room)
{
    const struct mk_id instance = mk_votes_instance(&v.deployment, v.epoch, &v.origin);
    const struct mk_id digest = mk_simplex_digest(&instance, &v.says);

    room->peer = key->peer;
    mk_sign(key, MK_BYTES(digest.b, sizeof digest.b), &room->signature);
    v.signatures = (struct mk_peer_signatures){room, 1};
    return (struct mk_statement){mk_statement_Votes, .u.votes = v};
}

static void honest_votes_convict_nobody(void **state)
{
    const struct mk_signed_votes skip = {{{1}}, 1, {{1}}, {mk_simplex_kind_Skip, {5}}};
    const struct mk_simplex_statement finalize = {mk_simplex_kind_Finalize, {5, {{1}}}};
    const struct mk_signed_votes others[] = {
        {{{1}}, 1, {{1}}, finalize}, /* the only conflict */
        {{{2}}, 1, {{1}}, finalize},
        {{{1}}, 2, {{1}}, finalize},
        {{{1}}, 1, {{2}}, finalize},
        {{{1}}, 1, {{1}}, {mk_simplex_kind_Notarize, {5, {{1}}}}},
        {{{1}}, 1, {{1}}, {mk_simplex_kind_Finalize, {6, {{1}}}}},
    };
    struct mk_peer_signature room[2];
    struct mk_conflict verdict;
    struct mk_key key;
    const struct mk_roster rosters[] = {{{{1}}, 1, .peers = {&key.peer, 1}},
                                        {{{1}}, 2, .peers = {&key.peer, 1}}};

    (void)state;
    cluster_key(&key, 0);
    for (size_t i = 0; i < 2 * MK_COUNT(others); i++) {
        struct mk_statement pair[] = {signed_vote(&key, skip, &room[0]),
                                      signed_vote(&key, others[i / 2], &room[1])};

        if (i % 2 == 1) { /* an accuser presents that signature as one of the conflicting vote */
            pair[1].u.votes = others[0];
            pair[1].u.votes.signatures = (struct mk_peer_signatures){&room[1], 1};
        }
        mk_dossier_judge(&(struct mk_dossier){{pair, 2}}, &verdict, rosters, 2, NULL);
        assert_int_equal(verdict.n_signers, i < 2);
    }
}

static unsigned count_kept(struct cluster *c, unsigned i)
{
    struct mk_arena arena = {0};
    struct mk_statement s;
    unsigned n = 0;

    while (mk_testimony_get_votes(cluster_group(c, i)->disk, &s, n, &arena))
        n++;
    mk_arena_done(&arena);
    return n;
}

/* Member 1 finalizes one block with member 2, and more than are kept with member 0. It then leaves.
 */
static void a_fork_is_proved_long_after_the_log_was_cut(void **state)
{
    struct cluster *c =
        founded((struct cluster_options){.seed = 2, .n = 3, .snapshot_entries = 200});

    (void)state;
    assert_true(cluster_write_many(c, 150));
    world_run(c->w, SOON_MS);
    assert_in_range(count_kept(c, 0), 1, 48);
    stop_checking(c);
    world_isolate(c->w, 2);
    finalize_for(c, 2, 0x6, 3);
    world_crash(c->w, 2);
    for (unsigned life = 0; life < 2; life++) {
        assert_true(cluster_write_many(c, MK_TESTIMONY_VOTES_MAX / 2));
        reboot(c, 0);
        assert_true(cluster_until_ready(c, SOON_MS));
    }
    assert_in_range(count_kept(c, 0), 1, MK_TESTIMONY_VOTES_MAX * 2 / 3 + 1);
    world_kill(c->w, 1);
    world_heal(c->w);
    world_restart(c->w, 2);
    stop_checking(c);
    world_run(c->w, SOON_MS);
    assert_int_equal(guilty(c, 0, MK_FINDING_FORK), 1u << 1);
    assert_int_equal(guilty(c, 2, MK_FINDING_FORK), 1u << 1);
    cluster_free(c);
}

/* --- catching up ------------------------------------------------------------------------------ */

static bool votes_in_epoch_2(void *c)
{
    return mk_sx_status(driver(c, 3)).voting && driver(c, 3)->current->roster.epoch == 2;
}

/* Member 3 misses the change that replaces the others. Their false log is shorter or longer. */
static void a_false_log_of_a_former_roster_is_left(void **state)
{
    (void)state;
    for (size_t marks = 1; marks <= 1000; marks *= 1000) {
        struct cluster *c = founded((struct cluster_options){.seed = 3, .n = 4, .spares = 3});

        stop_checking(c);
        world_isolate(c->w, 3);
        assert_int_equal(cluster_propose(c, 0x78), 0);
        world_run(c->w, UINT64_C(2) * SOON_MS);
        assert_int_equal(cluster_command(c, 4, "set k true", SOON_MS), 0);
        finalize_for(c, 3, 0x7, marks);
        for (unsigned i = 0; i < 3; i++)
            world_kill(c->w, i);
        world_heal(c->w);
        assert_true(world_run_until(c->w, votes_in_epoch_2, c, LATER_MS));
        world_run(c->w, SOON_MS);
        assert_string_equal(cluster_value(c, 3, "k"), "true");
        cluster_free(c);
    }
}

static bool is_fetching(void *c)
{
    return driver(c, 3)->transfer.fetched.n > 0;
}

static bool has_installed(void *c)
{
    return cluster_group(c, 3)->snap_install.n_done > 0;
}

/* First one giver is slow, and then all are: the member must still finish. */
static void a_slow_giver_loses_its_turn(void **state)
{
    const struct world_link slow = {100, 200, 0, 20000};

    (void)state;
    for (unsigned all = 0; all < 2; all++) {
        struct cluster *c =
            founded((struct cluster_options){.seed = 4, .n = 4, .snapshot_entries = 40});
        uint64_t slow_ms;

        world_kill(c->w, 3);
        assert_int_equal(cluster_command(c, 0, "bulk 1", SOON_MS), 0);
        assert_int_equal(cluster_command(c, 0, "bulk 2", SOON_MS), 0);
        assert_true(cluster_write_many(c, 80));
        world_run(c->w, SOON_MS);
        slow_ms = cluster_group(c, 0)->snap_take.bytes / 20;
        assert_in_range(slow_ms, 2 * SOON_MS, UINT32_MAX);
        world_restart(c->w, 3);
        assert_true(world_run_until(c->w, is_fetching, c, SOON_MS));
        world_link(c->w, all ? WORLD_ALL : driver(c, 3)->transfer.giver, 3, slow);
        assert_true(world_run_until(c->w, has_installed, c, all ? 5 * slow_ms : SOON_MS));
        cluster_free(c);
    }
}

/* --- claims that nobody has verified ---------------------------------------------------------- */

static void claimed_conflicts_are_verified_at_a_limited_rate(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 5, .n = 4});
    struct mk_arena arena = {0};
    struct mk_peer_signature room;
    struct mk_statement s;
    struct mk_sx_certs answer = {.certs = {&s, 1}};
    unsigned liar = 1;

    (void)state;
    assert_true(
        mk_testimony_get_votes(cluster_group(c, 0)->disk, &s, count_kept(c, 0) - 1, &arena));
    while (!mk_peer_eq(&c->peers[liar], &s.u.votes.signatures.v[1].peer))
        liar++;
    s.u.votes.says.block.hash.b[0] ^= 1;
    /* It uses up its allowance, and then sends a true conflict. */
    for (unsigned i = 0; i < 100; i++)
        mk_conflicts_received(slot(c, 0, liar), &(struct mk_testimony){0});
    s = signed_vote(&c->keys[liar], s.u.votes, &room);
    answer.up_to = (struct mk_sx_position){1, driver(c, 0)->current->tip.view};
    for (unsigned later = 0; later < 2; later++) {
        mk_sx_evidence_answered(slot(c, 0, liar), &answer);
        assert_int_equal(mk_group_conflicts(cluster_group(c, 0)), later);
        world_run(c->w, SOON_MS + 1000);
    }
    mk_arena_done(&arena);
    cluster_free(c);
}

static void append_unapplied(struct mk_sx *x, const struct mk_logged *e)
{
    struct mk_blob *input = mk_input_encode(e);

    assert_true(mk_sx_log_append(x, MK_SX_INPUT, MK_BYTES(input->p, input->n)));
    mk_blob_unref(input);
}

static void unapplied_entries_prove_no_roster_change(void **state)
{
    struct cluster *c = founded((struct cluster_options){.seed = 6, .n = 4, .spares = 1});
    struct mk_group *g = cluster_group(c, 3);
    struct mk_roster_change real, forged, found;
    struct mk_arena arena = {0};

    (void)state;
    world_isolate(c->w, 3);
    assert_int_equal(cluster_propose(c, 0x1f), 0);
    world_run(c->w, 2ull * SOON_MS);
    assert_true(mk_rosters_change(cluster_group(c, 0), &real, 2, &arena));
    g->reseat.ahead = real.roster;
    forged = real;
    forged.roster.peers.n--;
    append_unapplied(g->simplex, &(struct mk_logged){mk_logged_Changed, .u.changed = forged});
    assert_false(mk_rosters_change(g, &found, 2, &arena));
    append_unapplied(g->simplex,
                     &(struct mk_logged){mk_logged_Propose, .u.propose = {forged.roster}});
    assert_int_equal(mk_ended_logged_epoch(g), 1);
    append_unapplied(g->simplex, &(struct mk_logged){mk_logged_Changed, .u.changed = real});
    assert_true(mk_rosters_change(g, &found, 2, &arena));
    assert_true(mk_rosters_are_equal(&found.roster, &real.roster));
    g->reseat.ahead = (struct mk_roster){0};
    mk_arena_done(&arena);
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(conflicting_votes_reach_all_and_outlast_a_crash),
        cmocka_unit_test(honest_votes_convict_nobody),
        cmocka_unit_test(a_fork_is_proved_long_after_the_log_was_cut),
        cmocka_unit_test(a_false_log_of_a_former_roster_is_left),
        cmocka_unit_test(a_slow_giver_loses_its_turn),
        cmocka_unit_test(claimed_conflicts_are_verified_at_a_limited_rate),
        cmocka_unit_test(unapplied_entries_prove_no_roster_change),
    };

    world_use_simplex(true);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
