/* Committees in which a minority may lie (spec/trust.md, "Seals", "Sealed snapshots", "Lost data").
 *
 * The liar is a member with its real key whose memory the test changes. Each lie is told twice: it
 * must fail, and it must succeed once the rule against it is switched off. */
#include "base/planted.h"
#include "cluster.h"
#include "collections/history.h"
#include "collections/versions.h"
#include "group/core/core.h"
#include "group/raft/raft_int.h"
#include "group/roster/roster.h"
#include "group/snapshots/snapshots.h"
#include "group/certificates/seals.h"
#include "raft_only.h"
#include "state/image.h"
#include "state/state_int.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define DAY_MS 86400000u

static struct cluster *committee(uint64_t seed, enum mk_trust_rule trust, unsigned spares)
{
    struct cluster *c = cluster_new(
        &(struct cluster_options){.seed = seed, .n = 4, .spares = spares, .trust = trust});

    assert_true(cluster_until_ready(c, 10000));
    assert_true(cluster_write_many(c, 5));
    assert_true(cluster_until_certified(c, 10000));
    return c;
}

static struct mk_group *leader_of(struct cluster *c)
{
    assert_true(cluster_leader(c) >= 0);
    return cluster_group(c, (unsigned)cluster_leader(c));
}

static unsigned follower(struct cluster *c, unsigned nth)
{
    return ((unsigned)cluster_leader(c) + 1 + nth) % 4;
}

/* The cluster's checkers assume honest members, and would end the test at a lie that succeeds. */
static void stop_checking(struct cluster *c)
{
    world_on_step(c->w, NULL, NULL);
    for (unsigned i = 0; i < c->n; i++)
        if (cluster_group(c, i) != NULL)
            cluster_group(c, i)->options.applied = NULL;
}

static void needs_rule(bool (*succeeds)(void), enum mk_planted without)
{
    bool succeeded;

    assert_false(succeeds());
    if (!mk_plant(without))
        return;
    succeeded = succeeds();
    mk_plant(MK_PLANTED_NONE);
    assert_true(succeeded);
}

static void still_certifies(struct cluster *c)
{
    assert_true(cluster_until_ready(c, 20000));
    assert_true(cluster_write_many(c, 3));
    assert_true(cluster_until_certified(c, 30000));
}

/* --- seals ------------------------------------------------------------------------------------ */

static bool a_head_is_signed_without_a_quorum_of_seals(void)
{
    struct cluster *c = committee(1, MK_TRUST_MAJORITY, 0);
    struct mk_group *g = leader_of(c);
    uint64_t before;
    bool signed_one;

    for (unsigned k = 0; k < 2; k++)
        mk_seals_pause(cluster_group(c, follower(c, k)), true);
    world_run(c->w, 500);
    before = g->heads.n_signed;
    assert_int_equal(cluster_set(c, "k", "unsealed", 3000), 0);
    world_run(c->w, 2000);
    signed_one = g->heads.n_signed > before;
    cluster_free(c);
    return signed_one;
}

static void heads_wait_for_a_sealed_point(void **state)
{
    (void)state;
    needs_rule(a_head_is_signed_without_a_quorum_of_seals, MK_PLANTED_UNSEALED_HEADS);
}

/* An AppendEntries of the next term with another entry at that index. */
static void put_replacement(struct mk_buf *out, const struct mk_consensus *raft, uint64_t index)
{
    uint64_t term = mk_consensus_term(raft) + 1;

    mk_buf_put_u8(out, 1);
    mk_buf_put_u64le(out, term);
    mk_buf_put_u64le(out, index - 1);
    mk_buf_put_u64le(out, mk_consensus_entry(raft, index - 1)->term);
    mk_buf_put_u64le(out, 0);
    mk_buf_put_u32le(out, 1);
    mk_buf_put_u64le(out, term);
    mk_buf_put_u8(out, MK_ENTRY_COMMAND);
    mk_buf_put_u32le(out, 1);
    mk_buf_put_u8(out, MK_ENTRY_MARK);
}

static bool a_sealed_entry_is_replaced_after_a_restart(void)
{
    struct cluster *c = committee(2, MK_TRUST_MAJORITY, 0);
    uint64_t liar = leader_of(c)->found.raft_id, index;
    unsigned victim = follower(c, 0);
    struct mk_buf append = {0};
    struct mk_group *g;
    int rv;

    assert_int_equal(cluster_set(c, "k", "sealed", 3000), 0);
    world_run(c->w, 300);
    index = cluster_group(c, victim)->seals.own.index;
    world_crash(c->w, victim);
    world_restart(c->w, victim);
    g = cluster_group(c, victim);
    assert_true(g->rollback.stored < index);
    put_replacement(&append, g->drive.raft, index);
    rv = mk_consensus_receive(g->drive.raft, liar, mk_buf_bytes(&append), mk_drive_now_ms(g));
    assert_true(rv == 0 || rv == MK_EPROTOCOL);
    mk_buf_done(&append);
    cluster_free(c);
    return rv == 0;
}

static void a_seal_outlasts_a_crash(void **state)
{
    (void)state;
    needs_rule(a_sealed_entry_is_replaced_after_a_restart, MK_PLANTED_FORGOTTEN_SEAL);
}

static void a_group_that_cannot_seal_keeps_its_log_and_refuses_writes(void **state)
{
    struct cluster *c = committee(3, MK_TRUST_MAJORITY, 0);
    unsigned leader = (unsigned)cluster_leader(c), paused[] = {follower(c, 0), follower(c, 1)};
    struct mk_group *g = leader_of(c);
    struct mk_group_status s;

    (void)state;
    for (unsigned k = 0; k < 2; k++)
        mk_seals_pause(cluster_group(c, paused[k]), true);
    assert_int_equal(cluster_set(c, "late", "yes", 3000), 0);
    mk_group_snapshot(g);
    world_run(c->w, 25000);
    assert_int_equal(mk_order_index(g, MK_ORDER_SNAPSHOT), 0);
    assert_int_equal(cluster_set(c, "refused", "no", 40000), MK_ETIMEDOUT);
    cluster_status(c, leader, &s);
    assert_non_null(strstr(s.why, "no quorum seals"));
    assert_string_equal(cluster_value(c, leader, "refused"), "");

    assert_true(mk_snap_behind(g, /* pressed= */ true));
    world_run(c->w, 500);
    assert_false(g->snap_take.behind);
    world_crash(c->w, leader);
    world_restart(c->w, leader);
    assert_int_equal(mk_order_index(cluster_group(c, leader), MK_ORDER_LAST), s.last);

    for (unsigned k = 0; k < 2; k++)
        mk_seals_pause(cluster_group(c, paused[k]), false);
    still_certifies(c);
    cluster_check_durable(c);
    if (!world_uses_simplex()) /* there, the others may still have it in their queues */
        assert_string_equal(cluster_value(c, leader, "refused"), "");
    cluster_free(c);
}

/* --- snapshots -------------------------------------------------------------------------------- */

struct forger {
    struct cluster *c;
    struct mk_group *g;
    void (*forge)(struct forger *f, struct mk_state *s);
    struct mk_buf founding;
};

static struct mk_image *forged_image(struct forger *f)
{
    struct mk_state *s = f->g->st, honest = *s;
    struct mk_image *image;

    f->forge(f, s);
    image = mk_state_freeze(s);
    *s = honest;
    return image;
}

/* It seals the true state, and writes another under those seals. */
static void forge_at_check(void *arg, uint64_t index)
{
    struct forger *f = arg;

    if (f->g->snap_check.index != index)
        return;
    mk_image_free(f->g->snap_check.image);
    f->g->snap_check.image = forged_image(f);
}

/* A member is away while the leader cuts its log behind a forged snapshot. If the member refuses
 * that, it must catch up from an honest leader. */
static bool is_installed(enum mk_trust_rule trust,
                         void (*forge)(struct forger *, struct mk_state *))
{
    struct cluster *c = committee(4, trust, 3);
    struct forger f = {c, leader_of(c), forge};
    unsigned liar = (unsigned)cluster_leader(c), victim = follower(c, 0);
    bool installed;

    world_crash(c->w, victim);
    assert_true(cluster_write_many(c, 5));
    f.g->options.applied = forge_at_check;
    f.g->options.applied_arg = &f;
    mk_snap_vacate(f.g);
    if (trust == MK_TRUST_ALL)
        mk_snap_write(f.g, forged_image(&f), mk_state_index(f.g->st), 0, NULL);
    else
        mk_group_snapshot(f.g);
    world_run(c->w, 1000);
    assert_true(mk_order_index(f.g, MK_ORDER_SNAPSHOT) > 0);
    if (f.g->simplex != NULL) /* it would ask the honest members too */
        world_partition(c->w, 1u << liar | 1u << victim);
    world_restart(c->w, victim);
    stop_checking(c);
    world_run(c->w, 3000);
    installed = cluster_group(c, victim)->snap_install.n_done > 0;
    if (!installed) {
        assert_true(cluster_warns(c, victim, "sent a snapshot that is refused"));
        assert_int_equal(cluster_group(c, victim)->epoch.vouched, 0);
        if (f.g->simplex != NULL)
            world_heal(c->w);
        else
            assert_int_equal(mk_group_transfer(f.g, &c->peers[(liar + 2) % 4]), 0);
        world_run(c->w, 1000);
        still_certifies(c);
    }
    mk_buf_done(&f.founding);
    cluster_free(c);
    return installed;
}

static void forge_time(struct forger *f, struct mk_state *s)
{
    (void)f;
    s->time_ms += DAY_MS;
}

static bool another_time_is_installed(void)
{
    return is_installed(MK_TRUST_MAJORITY, forge_time);
}

static void a_leader_cannot_invent_a_state(void **state)
{
    (void)state;
    needs_rule(another_time_is_installed, MK_PLANTED_UNSEALED_SNAPSHOT);
}

/* A change that nobody authorised, to the leader's own three keys. */
static void forge_roster(struct forger *f, struct mk_state *s)
{
    s->before = s->roster;
    s->roster =
        (struct mk_roster){s->deployment, 2, mk_roster_id(&s->before), {f->c->peers + 4, 3}};
    s->draft = (struct mk_roster_change){.roster = s->roster};
    s->changing = true;
}

static bool another_roster_is_installed(void)
{
    return is_installed(MK_TRUST_MAJORITY, forge_roster);
}

static void a_leader_cannot_invent_a_roster(void **state)
{
    (void)state;
    needs_rule(another_roster_is_installed, MK_PLANTED_UNSEALED_SNAPSHOT);
}

static void forge_operator(struct forger *f, struct mk_state *s)
{
    struct mk_founding founding = s->founding;

    founding.default_operator = (struct mk_opt_peer){.some = true, .v = f->c->peers[4]};
    mk_encode(&f->founding, &mk_founding_type, &founding);
    s->founding_pc = f->founding;
}

static bool another_operator_is_installed(void)
{
    return is_installed(MK_TRUST_ALL, forge_operator);
}

static void no_committee_takes_another_founding(void **state)
{
    (void)state;
    needs_rule(another_operator_is_installed, MK_PLANTED_OTHER_FOUNDING);
}

static bool a_version_or_a_history_changes_unseen(void)
{
    struct cluster *c = committee(5, MK_TRUST_MAJORITY, 0);
    struct mk_state *s = leader_of(c)->st;
    struct mk_surface *map = &s->surfaces.v[CLUSTER_MAP];
    struct mk_id honest, versions, history;

    s->surfaces.versioned = true;
    honest = mk_state_hash(s);
    map->versions_from = map->index;
    versions = mk_state_hash(s);
    map->versions_from = 0;
    map->history->n_window--;
    history = mk_state_hash(s);
    map->history->n_window++;
    cluster_free(c);
    return mk_id_eq(&honest, &versions) || mk_id_eq(&honest, &history);
}

static bool is_walking(void *arg)
{
    struct mk_group *g = arg;

    return g->st->surfaces.v[CLUSTER_MAP].versions != NULL;
}

/* One member walks at once, so the seals show that slices give the same hash. */
static void a_check_walks_a_large_map_in_slices(void **state)
{
    struct cluster *c = committee(5, MK_TRUST_MAJORITY, 0);
    struct mk_group *g = leader_of(c), *hasty = cluster_group(c, follower(c, 0));
    uint64_t check = mk_state_index(g->st) + 1;

    (void)state;
    stop_checking(c);
    for (unsigned i = 0; i < c->n; i++) {
        struct mk_surfaces *s = &cluster_group(c, i)->st->surfaces;

        s->versioned = true;
        for (uint32_t key = 0; key < 40000; key++)
            mk_trie_set(&s->v[CLUSTER_MAP].map, MK_BYTES(&key, sizeof key), MK_BYTES("v", 1));
    }
    assert_true(mk_versions_prepare(&hasty->st->surfaces, SIZE_MAX));
    assert_int_equal(mk_group_check(g, 0, NULL), 0);
    assert_true(world_run_until(c->w, is_walking, g, 1000));
    assert_false(mk_versions_prepare(&g->st->surfaces, 0));
    world_run(c->w, 500);
    assert_in_range(hasty->seals.sealed.point.index, check, UINT64_MAX);
    cluster_free(c);
}

static void the_state_hash_covers_all_that_a_machine_reads(void **state)
{
    (void)state;
    needs_rule(a_version_or_a_history_changes_unseen, MK_PLANTED_UNHASHED_VERSIONS);
}

static bool knows_epoch_2(void *arg)
{
    return mk_rosters_epoch(arg) == 2;
}

static int judge_sealed_by_first_roster(struct cluster *c, struct mk_group *g,
                                        const struct mk_log_point *point)
{
    struct mk_sealed_copy s = {*point, .n = 3};

    for (unsigned i = 0; i < s.n; i++) {
        s.v[i].peer = c->peers[i];
        mk_log_point_sign(&c->keys[i], point, &s.v[i].signature);
    }
    return mk_snap_judge_seals(g, point->index, &s, NULL);
}

static bool old_keys_seal_another_end(void)
{
    struct cluster *c = committee(6, MK_TRUST_MAJORITY, 3);
    struct mk_log_point end;
    bool believed;

    assert_int_equal(cluster_propose(c, 0x78), 0); /* three new peers at once, and one that stays */
    world_run(c->w, 500);
    assert_true(cluster_until_settled(c, 30000));
    still_certifies(c);
    assert_true(mk_change_end(mk_group_change(leader_of(c), 2), &end));
    world_crash(c->w, 3);
    cluster_lose_disk(c, 3);
    assert_true(world_run_until(c->w, knows_epoch_2, cluster_group(c, 3), 10000));
    assert_int_equal(judge_sealed_by_first_roster(c, cluster_group(c, 3), &end), 0);
    end.state.b[0] ^= 1;
    believed = judge_sealed_by_first_roster(c, cluster_group(c, 3), &end) == 0;
    still_certifies(c);
    cluster_free(c);
    return believed;
}

static void an_ended_epoch_has_one_snapshot(void **state)
{
    (void)state;
    needs_rule(old_keys_seal_another_end, MK_PLANTED_ENDED_SNAPSHOT);
}

/* --- lost data -------------------------------------------------------------------------------- */

static bool a_leader_unseats_a_member(void)
{
    struct cluster *c = committee(7, MK_TRUST_MAJORITY, 0);
    struct mk_group *g = leader_of(c);
    const struct mk_peer *victim = &c->peers[follower(c, 0)];
    struct mk_signed_seat x = {{*victim, mk_state_seat(g->st, victim), 4242}};
    uint64_t before = mk_state_membership_index(g->st);
    struct mk_buf message = {0};
    bool unseated;

    mk_seat_message(&message, &c->deployment, x.seat.raft_id);
    mk_sign(g->key, mk_buf_bytes(&message), &x.signature);
    mk_buf_done(&message);
    mk_level_propose(g, &(struct mk_logged){.tag = mk_logged_SignedSeat, .u.signed_seat = x});
    mk_level_propose(g, &(struct mk_logged){.tag = mk_logged_Seat, .u.seat = x.seat});
    world_run(c->w, 500);
    unseated = mk_state_membership_index(g->st) > before;
    cluster_free(c);
    return unseated;
}

static void a_seat_needs_its_peers_signature(void **state)
{
    (void)state;
    needs_rule(a_leader_unseats_a_member, MK_PLANTED_UNSIGNED_SEAT);
}

static bool a_wiped_member_stands_in_for_one_that_does_not_seal(void)
{
    struct cluster *c = committee(8, MK_TRUST_MAJORITY, 0);
    unsigned wiped = follower(c, 0), paused = follower(c, 1);
    bool has_sealed;

    mk_seals_pause(cluster_group(c, paused), true);
    world_crash(c->w, wiped);
    cluster_lose_disk(c, wiped);
    world_run(c->w, 3000);
    assert_true(cluster_until_settled(c, 10000));
    assert_int_equal(cluster_set(c, "k", "after", 3000), 0);
    assert_true(cluster_until_equal(c, 5000));
    has_sealed = cluster_group(c, wiped)->seals.own.index > 0;
    assert_int_equal(cluster_group(c, wiped)->life.state, MK_GROUP_JOINING);
    mk_seals_pause(cluster_group(c, paused), false);
    if (!has_sealed) {
        assert_true(cluster_until_state(c, wiped, MK_GROUP_FOLLOWING, 5000));
        still_certifies(c);
    }
    cluster_free(c);
    return has_sealed;
}

static void a_member_that_lost_its_disk_counts_as_down(void **state)
{
    (void)state;
    needs_rule(a_wiped_member_stands_in_for_one_that_does_not_seal, MK_PLANTED_EAGER_REJOIN);
}

/* With the liar they would make a quorum, and certify a second history from its first entry. */
static void wiped_members_are_not_founded_anew(void **state)
{
    struct cluster *c = committee(14, MK_TRUST_MAJORITY, 0);
    unsigned wiped[] = {follower(c, 0), follower(c, 1)}, honest = follower(c, 2);
    struct mk_raft_ids *shown = &leader_of(c)->found.founding.raft_ids, real = *shown;
    uint64_t ids[4];

    (void)state;
    stop_checking(c);
    memcpy(ids, real.v, sizeof ids);
    shown->v = ids;
    for (unsigned k = 0; k < 2; k++) {
        world_cut(c->w, honest, wiped[k]);
        world_cut(c->w, wiped[k], honest);
        world_crash(c->w, wiped[k]);
        cluster_lose_disk(c, wiped[k]);
        ids[wiped[k]] = cluster_group(c, wiped[k])->found.raft_id;
    }
    world_run(c->w, 5000);
    for (unsigned k = 0; k < 2; k++)
        assert_false(cluster_group(c, wiped[k])->found.known);
    world_heal(c->w);
    world_run(c->w, 15000);
    for (unsigned k = 0; k < 2; k++)
        assert_true(cluster_group(c, wiped[k])->rejoin.sign_wait);
    *shown = real;
    cluster_free(c);
}

static bool a_leaders_word_damages_a_member(void)
{
    struct cluster *c = committee(9, MK_TRUST_MAJORITY, 0);
    unsigned victim = follower(c, 0);
    bool damaged;

    stop_checking(c);
    mk_member_drop(mk_member_of_peer(leader_of(c), &c->peers[victim]), MK_CLOSE_FORGOT, "a lie");
    world_run(c->w, 1000);
    damaged = mk_store_damage(cluster_group(c, victim)->disk)[0] != 0;
    if (!damaged) {
        assert_true(cluster_warns(c, victim, "says that this member has lost entries"));
        still_certifies(c);
    }
    cluster_free(c);
    return damaged;
}

static bool a_leaders_other_log_stops_a_member(void)
{
    struct cluster *c = committee(10, MK_TRUST_MAJORITY, 0);
    struct mk_group *g = cluster_group(c, follower(c, 0));
    struct mk_buf append = {0};
    bool stopped;

    stop_checking(c);
    put_replacement(&append, g->drive.raft, g->seals.own.index);
    mk_drive_received(g, mk_member_leader(g), mk_buf_bytes(&append));
    mk_buf_done(&append);
    world_run(c->w, 3000);
    stopped = g->life.state == MK_GROUP_FAILED;
    assert_true(stopped || cluster_warns(c, g->members.self, "contradicts entry"));
    cluster_free(c);
    return stopped;
}

static void a_leaders_word_erases_and_stops_nothing(void **state)
{
    (void)state;
    needs_rule(a_leaders_word_damages_a_member, MK_PLANTED_LEADER_ERASES);
    needs_rule(a_leaders_other_log_stops_a_member, MK_PLANTED_LEADER_ERASES);
}

static void a_damaged_member_is_refilled_once_a_quorum_is_there(void **state)
{
    struct cluster *c = committee(12, MK_TRUST_TWO_THIRDS, 0);
    unsigned damaged = follower(c, 0), away = follower(c, 1);
    const struct mk_member *m;

    (void)state;
    assert_int_equal(mk_store_set_damage(cluster_group(c, damaged)->disk, NULL, "a bit"), 0);
    world_run(c->w, 200);
    world_crash(c->w, damaged);
    world_cut(c->w, away, damaged);
    world_restart(c->w, damaged);
    world_run(c->w, 3000);
    m = mk_member_of_peer(cluster_group(c, damaged), &c->peers[cluster_leader(c)]);
    assert_true(m->up);
    assert_int_equal(cluster_group(c, damaged)->life.state, MK_GROUP_DAMAGED);
    world_heal(c->w);
    assert_true(cluster_until_state(c, damaged, MK_GROUP_FOLLOWING, 60000));
    world_crash(c->w, away);
    assert_true(cluster_write_many(c, 3));
    world_run(c->w, 500);
    assert_true(cluster_group(c, damaged)->seals.durable > leader_of(c)->reseat.notable);
    cluster_free(c);
}

/* --- a member's trust ------------------------------------------------------------------------- */

static void a_file_changes_no_trust(void **state)
{
    static const enum mk_trust_rule cases[][2] = {{MK_TRUST_MAJORITY, MK_TRUST_ALL},
                                                  {MK_TRUST_TWO_THIRDS, MK_TRUST_MAJORITY},
                                                  {MK_TRUST_ALL, MK_TRUST_MAJORITY}};

    (void)state;
    for (size_t i = 0; i < MK_COUNT(cases); i++) {
        struct cluster *c = committee(11, cases[i][0], 0);
        unsigned edited = follower(c, 0);
        const struct mk_member *m = mk_member_of_peer(leader_of(c), &c->peers[edited]);

        stop_checking(c);
        c->o.trust = cases[i][1];
        world_crash(c->w, edited);
        world_restart(c->w, edited);
        assert_non_null(strstr(cluster_process(c, edited)->failed, "restore the file"));
        world_crash(c->w, edited);
        cluster_lose_disk(c, edited);
        world_run(c->w, 5000);
        assert_int_equal(cluster_group(c, edited)->life.state, MK_GROUP_BLANK);
        assert_non_null(strstr(m->detail, "give both one file"));
        cluster_free(c);
    }
}

static void propose_trust(struct cluster *c)
{
    struct mk_peer_signature signatures[4];
    struct mk_proposal p = {{c->deployment, 2, mk_roster_id(&c->roster), c->roster.peers},
                            {signatures, MK_COUNT(signatures)}};
    struct mk_buf message = {0};

    mk_trust_proposal_message(&message, &p.roster, MK_TRUST_MAJORITY);
    for (unsigned i = 0; i < MK_COUNT(signatures); i++) {
        signatures[i].peer = c->peers[i];
        mk_sign(&c->keys[i], mk_buf_bytes(&message), &signatures[i].signature);
    }
    mk_buf_done(&message);
    assert_int_equal(mk_group_propose(leader_of(c), &p, NULL), 0);
}

static struct mk_log_point take_trust_after(const char *value)
{
    struct cluster *c = committee(15, MK_TRUST_ALL, 0);
    struct mk_log_point end;

    assert_int_equal(cluster_set(c, "k", value, 3000), 0);
    propose_trust(c);
    world_run(c->w, 1000);
    assert_true(mk_change_end(mk_group_change(leader_of(c), 2), &end));
    cluster_free(c);
    return end;
}

/* A removal rebuilds the state from another member's entries, and judges them by that hash. */
static void the_log_hash_covers_the_history_before_the_trust(void **state)
{
    struct mk_log_point a = take_trust_after("a"), b = take_trust_after("b");

    (void)state;
    assert_int_equal(a.index, b.index);
    assert_false(mk_id_eq(&a.log, &b.log));
}

static void a_trust_that_the_chain_has_shown_outlasts_a_crash(void **state)
{
    struct cluster *c = committee(16, MK_TRUST_ALL, 0);
    unsigned away = follower(c, 0);

    (void)state;
    world_isolate(c->w, away);
    propose_trust(c);
    world_run(c->w, 10000);
    assert_int_equal(
        mk_reseat_learn(cluster_group(c, away), mk_group_change(leader_of(c), 2), NULL), 0);
    world_run(c->w, 500);
    world_crash(c->w, away);
    world_restart(c->w, away);
    assert_int_equal(mk_seals_trust(cluster_group(c, away))->since, 2);
    cluster_free(c);
}

/* No file names the trust. One member misses the change, and another loses its disk after it.
 * The switch to Simplex waits for the first, and so takes an epoch of its own. */
static void sealing_begins_at_the_change_that_brings_the_trust(void **state)
{
    struct cluster *c = committee(13, MK_TRUST_ALL, 0);
    unsigned away = follower(c, 0), wiped = follower(c, 1);
    uint64_t epoch;

    (void)state;
    world_crash(c->w, away);
    assert_true(cluster_write_many(c, 3));
    mk_snap_vacate(leader_of(c));
    propose_trust(c);
    world_run(c->w, 3000);
    world_restart(c->w, away);
    still_certifies(c);
    assert_true(cluster_group(c, away)->snap_install.n_done > 0);
    if (world_uses_simplex()) /* unless that change was the switch, one follows after 10 s */
        world_run(c->w, 15000);
    assert_int_equal(leader_of(c)->simplex != NULL, world_uses_simplex());
    epoch = mk_state_roster(leader_of(c)->st)->epoch;
    assert_in_range(epoch, 2, 2 + world_uses_simplex());
    world_crash(c->w, wiped);
    cluster_lose_disk(c, wiped);
    assert_true(cluster_until_state(c, wiped, MK_GROUP_FOLLOWING, 30000));
    assert_true(cluster_until_certified(c, 10000)); /* it follows before its seals are durable */
    for (unsigned i = 0; i < c->n; i++) {
        world_crash(c->w, i);
        world_restart(c->w, i);
        assert_int_equal(mk_seals_trust(cluster_group(c, i))->since, 2);
        assert_int_equal(cluster_group(c, i)->seals.sealed.point.epoch, epoch);
    }
    still_certifies(c);
    cluster_check_durable(c);
    cluster_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(heads_wait_for_a_sealed_point),
        RAFT_ONLY(a_seal_outlasts_a_crash),
        cmocka_unit_test(a_group_that_cannot_seal_keeps_its_log_and_refuses_writes),
        cmocka_unit_test(a_leader_cannot_invent_a_state),
        cmocka_unit_test(a_leader_cannot_invent_a_roster),
        cmocka_unit_test(no_committee_takes_another_founding),
        cmocka_unit_test(the_state_hash_covers_all_that_a_machine_reads),
        cmocka_unit_test(a_check_walks_a_large_map_in_slices),
        cmocka_unit_test(an_ended_epoch_has_one_snapshot),
        RAFT_ONLY(a_seat_needs_its_peers_signature),
        RAFT_ONLY(a_member_that_lost_its_disk_counts_as_down),
        cmocka_unit_test(wiped_members_are_not_founded_anew),
        RAFT_ONLY(a_leaders_word_erases_and_stops_nothing),
        cmocka_unit_test(a_damaged_member_is_refilled_once_a_quorum_is_there),
        cmocka_unit_test(a_file_changes_no_trust),
        cmocka_unit_test(the_log_hash_covers_the_history_before_the_trust),
        cmocka_unit_test(a_trust_that_the_chain_has_shown_outlasts_a_crash),
        cmocka_unit_test(sealing_begins_at_the_change_that_brings_the_trust),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
