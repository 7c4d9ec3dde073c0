/* test_committee.c - a member counts only valid signatures and reports, from its roster.
 *
 * Each case calls the handlers of member 0 while the world stands still. Members 0 to 3 are the
 * roster, so a quorum is three. Peers 4 and 5 have slots, as a host does that waits to join. */
#include "signers.h"

#include "cluster.h"
#include "collections/certificate.h"
#include "group/admin/access.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/group_int.h"
#include "group/raft/frozen/removal_int.h"
#include "group/raft/leader_checks.h"
#include "group/roster/carry_int.h"
#include "group/roster/ended.h"
#include "group/roster/founding.h"
#include "group/roster/roster.h"
#include "group/roster/switched.h"
#include "group/roster/unlisted.h"
#include "group/simplex/driver_int.h"
#include "state/access.h"
#include "state/headroom.h"
#include "state/ordering.h"
#include "state/runs.h"
#include "state/skips.h"
#include "state/state_int.h"

#define STRANGER 4u
#define QUORUM 0x0eu
#define TOO_FEW 0x06u

static struct cluster *c;
static struct mk_group *g;
static struct mk_fault fault;

static void start_as(struct cluster_options o, bool on_simplex)
{
    o.seed = 1;
    o.n = 4;
    o.spares = 2;
    world_use_raft(!on_simplex);
    c = cluster_new(&o);
    if (!o.unfounded) {
        assert_true(cluster_until_ready(c, 10000));
        assert_true(cluster_write_many(c, 2));
    }
    world_run(c->w, 1000);
    g = cluster_group(c, 0);
}

static void start(struct cluster_options o, bool on_simplex)
{
    o.trust = MK_TRUST_MAJORITY;
    start_as(o, on_simplex);
}

static void start_on_raft(void)
{
    start((struct cluster_options){0}, false);
}

static struct mk_sx *start_on_simplex(void)
{
    start((struct cluster_options){0}, true);
    return g->simplex;
}

static int stop(void **state)
{
    cluster_free(c);
    return signers_tear_down(state);
}

static struct mk_member *member(unsigned i)
{
    return mk_members_slot(g, &c->peers[i]);
}

/* The message is taken. */
static struct mk_peer_signatures sign(unsigned who, struct mk_buf *message)
{
    return signers_sign(c->keys, who, mk_arena_keep_bytes(&signers_arena, message));
}

static struct mk_peer_signatures with_one_forged(struct mk_peer_signatures all)
{
    struct mk_peer_signature *v = mk_arena_copy(&signers_arena, all.v, all.n * sizeof *v);

    mk_sign(&c->keys[STRANGER], MK_BYTES("other", 5), &v[0].signature);
    return (struct mk_peer_signatures){v, all.n};
}

static struct mk_sealed sealed_by(unsigned who, struct mk_log_point point)
{
    struct mk_peer_signature *v = mk_arena_take(&signers_arena, c->n * sizeof *v);
    size_t n = 0;

    for (unsigned i = 0; i < c->n; i++) {
        v[n].peer = c->peers[i];
        if (who >> i & 1)
            mk_log_point_sign(&c->keys[i], &point, &v[n++].signature);
    }
    return (struct mk_sealed){point, {v, n}};
}

static struct mk_roster_change change_by(unsigned who)
{
    struct mk_roster_change change = {signers_next(&c->roster)};

    signers_sign_change(&change, c->keys, who);
    return change;
}

/* It adds the stranger. */
static struct mk_proposal proposal_by(unsigned who, enum mk_trust_rule takes)
{
    struct mk_proposal p = {signers_next(&c->roster)};
    struct mk_buf message = {0};

    p.roster.peers = (struct mk_peers){c->peers, STRANGER + 1};
    mk_trust_proposal_message(&message, &p.roster, takes);
    p.signatures = sign(who, &message);
    return p;
}

/* --- seals, rosters and lists ----------------------------------------------------------------- */

static bool awaits_seals(void *arg)
{
    (void)arg;
    return g->seals.own.index > g->seals.sealed.point.index;
}

static void test_offered_seals_need_a_quorum(void **state)
{
    struct mk_sealed s;

    (void)state;
    start((struct cluster_options){.clients = 1}, false);
    cluster_workload(c, 1, 10);
    assert_true(world_run_until(c->w, awaits_seals, NULL, 10000));
    s = sealed_by(TOO_FEW, g->seals.own);
    mk_seals_offered(g, member(1), &s);
    assert_true(awaits_seals(NULL));
    s = sealed_by(QUORUM, g->seals.own);
    mk_seals_offered(g, member(1), &s);
    assert_false(awaits_seals(NULL));
}

static void test_a_snapshot_needs_the_seals_of_a_quorum(void **state)
{
    struct mk_sealed_copy copy;
    struct mk_sealed s;

    (void)state;
    start_on_raft();
    s = sealed_by(QUORUM, (struct mk_log_point){c->deployment, 1, .index = 1000, .state = {{1}}});
    mk_sealed_copy(&copy, &s);
    assert_int_equal(mk_snap_judge_seals(g, 1000, &copy, NULL), 0);
    copy.n--;
    assert_int_equal(mk_snap_judge_seals(g, 1000, &copy, NULL), MK_ESIGNATURE);
}

static void test_a_later_roster_needs_a_quorum(void **state)
{
    struct mk_roster_change change;

    (void)state;
    start_on_raft();
    change = change_by(TOO_FEW);
    assert_refused(mk_reseat_learn(g, &change, &fault), fault, "2 signatures");
    change = change_by(QUORUM);
    assert_int_equal(mk_reseat_learn(g, &change, NULL), 0);
}

static void test_only_a_certificate_of_the_ended_roster_shows_divergence(void **state)
{
    struct mk_roster_change change;
    struct mk_roster other;
    struct mk_head end;

    (void)state;
    start_on_raft();
    end = (struct mk_head){c->deployment, 1, mk_group_surfaces(g)->v[CLUSTER_MAP].id};
    change = (struct mk_roster_change){signers_next(&c->roster), .heads = {&end, 1}};
    other = c->roster;
    other.peers.v = c->peers + 2;
    mk_ended_learn(g, &other, &change);
    assert_string_equal(g->diverged.why, "");
    mk_ended_learn(g, &c->roster, &change);
    assert_non_null(strstr(g->diverged.why, "certified entries"));
}

static void test_an_unlisted_host_needs_a_quorum_of_members(void **state)
{
    struct mk_acl_composition open;
    struct mk_acl_clause list;
    struct mk_proposal p;

    (void)state;
    start_on_simplex();
    list = (struct mk_acl_clause){mk_acl_clause_PeerList, .u.peer_list = {{c->peers, 4}}};
    open = g->acl;
    g->acl = (struct mk_acl_composition){{&list, 1}};
    p = proposal_by(QUORUM, MK_TRUST_ALL);
    assert_int_equal(mk_unlisted_check_proposal(g, &p, NULL), 0);
    p.signatures = with_one_forged(p.signatures);
    assert_refused(mk_unlisted_check_proposal(g, &p, &fault), fault, "must sign");
    p = proposal_by(TOO_FEW | 1u << STRANGER, MK_TRUST_ALL);
    assert_refused(mk_unlisted_check_proposal(g, &p, &fault), fault, "must sign");
    g->acl = open;
}

static void test_a_new_operator_needs_a_quorum(void **state)
{
    struct mk_signed_access x = {0};
    struct mk_buf message = {0};

    signers_set_up(state);
    start((struct cluster_options){.operator_ = &signers_peers[0]}, true);
    x.change.next_operator = (struct mk_opt_peer){true, signers_peers[1]};
    mk_access_message(&message, &c->deployment, &x.change);
    x.signatures = sign(QUORUM, &message);
    assert_int_equal(mk_group_change_access(g, &x, NULL), 0);
    x.signatures.n--;
    assert_refused(mk_group_change_access(g, &x, &fault), fault, "must sign");
}

static void test_only_members_vote_on_room(void **state)
{
    struct mk_buf vote = {0};

    (void)state;
    start_on_simplex();
    mk_headroom_vote_put(&vote, MK_HEADROOM_ENOUGH);
    assert_true(mk_headroom_take_vote(g->st, &c->peers[1], mk_buf_bytes(&vote)));
    assert_false(mk_headroom_take_vote(g->st, &c->peers[STRANGER], mk_buf_bytes(&vote)));
    mk_buf_done(&vote);
}

static void test_only_a_signed_ballot_is_foreseen(void **state)
{
    struct mk_logged e = {mk_logged_Ballot};

    (void)state;
    start_on_simplex();
    for (int honest = 0; honest <= 1; honest++) {
        struct mk_buf entry = {0};

        mk_skip_ballot_sign(&e.u.ballot, &c->keys[honest ? 1 : 2], &c->deployment);
        e.u.ballot.member = c->peers[1];
        mk_buf_put_u8(&entry, 0);
        mk_encode(&entry, &mk_logged_type, &e);
        mk_state_foresee(g->st, 1000, mk_arena_keep_bytes(&signers_arena, &entry));
        assert_int_equal(g->st->runs.foreseen.n > 0, honest);
    }
}

static bool has_reported(void *arg)
{
    (void)arg;
    return g->results.reported == mk_state_index(g->st);
}

static void test_only_a_quorum_of_members_outvotes_a_result(void **state)
{
    (void)state;
    start_on_simplex();
    assert_true(world_run_until(c->w, has_reported, NULL, 10000));
    for (unsigned i = STRANGER; i >= 1; i--) {
        mk_results_received(member(i), &(struct mk_result_report){
                                           g->results.reported, g->st->log, {{1}}, MK_RESULT_OWN});
        mk_results_turn(g);
        assert_int_equal(g->recorded.stops, i == 1);
    }
}

/* --- founding --------------------------------------------------------------------------------- */

static void test_only_a_quorum_of_members_refutes_a_founding(void **state)
{
    bool was_up;

    (void)state;
    start_on_raft();
    assert_int_equal(mk_store_put(g->disk, NULL, FACT_SEALED, MK_BYTES(NULL, 0)), 0);
    g->found.is_new = true;
    was_up = member(STRANGER)->up;
    member(STRANGER)->up = true;
    for (unsigned i = STRANGER; i >= 1; i--) {
        mk_founding_compare(member(i), &g->plan);
        assert_int_equal(g->diverged.why[0] != '\0', i == 1);
    }
    member(STRANGER)->up = was_up;
}

static bool keeps_vote(unsigned from, unsigned by, bool is_forged)
{
    struct mk_carried vote = {{.founding = g->plan}};
    struct mk_buf message = {0};

    mk_carry_message(&message, &vote.carry);
    vote.signatures = sign(1u << by, &message);
    if (is_forged)
        vote.signatures = with_one_forged(vote.signatures);
    mk_carry_received(member(from), &vote);
    return g->carry != NULL && !mk_id_is_zero(&g->carry->p.votes[member(from)->i].carry);
}

static void test_a_vote_for_carried_state_is_a_members_own(void **state)
{
    (void)state;
    start((struct cluster_options){.unfounded = true}, false);
    assert_false(keeps_vote(1, 2, false));
    assert_false(keeps_vote(1, 1, true));
    assert_false(keeps_vote(STRANGER, STRANGER, false));
    assert_true(keeps_vote(1, 1, false));
    assert_false(g->carry->p.certified);
}

/* --- Raft, and the switch from it ------------------------------------------------------------- */

static void test_only_a_majority_of_members_bars_a_leader(void **state)
{
    (void)state;
    start_on_raft();
    mk_censorship_complaint_received(member(1), &c->peers[3]);
    mk_censorship_complaint_received(member(2), &c->peers[3]);
    mk_censorship_complaint_received(member(STRANGER), &c->peers[3]);
    assert_false(mk_censorship_bars(member(3)));
    mk_censorship_complaint_received(member(0), &c->peers[3]);
    assert_true(mk_censorship_bars(member(3)));
}

static void test_a_removal_needs_a_quorums_seals_and_votes(void **state)
{
    struct mk_peer_signature votes[3];
    struct mk_ballot b = {.round = 1};
    struct mk_voter voters[3];

    (void)state;
    start_on_raft();
    b.order = (struct mk_removal_order){g->seals.own, .voters = {voters, 3}};
    b.order.next = b.order.wish = signers_next(&c->roster);
    for (unsigned i = 0; i < 3; i++)
        voters[i] = (struct mk_voter){c->peers[i], i + 1};
    b.seals = sealed_by(TOO_FEW, b.order.point).signatures;
    assert_false(mk_agree_is_sound(g->removal, &b));
    b.seals = sealed_by(QUORUM, b.order.point).signatures;
    assert_true(mk_agree_is_sound(g->removal, &b));
    for (unsigned i = 0; i < 3; i++) {
        votes[i].peer = c->peers[i];
        mk_ballot_sign(&b, &votes[i].signature, MK_VOTE_ACCEPT, &c->keys[i]);
        b.signatures = (struct mk_peer_signatures){votes, i + 1};
        mk_agree_offered(g->removal, &b);
        assert_int_equal(g->removal->record.decision.some, i == 2);
    }
}

/* During a removal that also adds the stranger, members 0 and 1 have abandoned a run.
 * True if it is skipped once this third host reports the same. */
static bool removal_skips_run(unsigned third)
{
    const struct mk_roster next = proposal_by(QUORUM, MK_TRUST_ALL).roster;
    const struct mk_doubt doubt = {{.epoch = 1, .index = mk_state_index(g->st)}};
    const struct mk_id run =
        mk_hash(mk_encode_in(&signers_arena, &mk_run_place_type, &doubt.place));
    struct mk_removal r = {g, .record.decision = {true, {.order = {.next = next, .wish = next}}}};
    struct mk_party others[] = {{&r, c->peers[1], .abandoned = run},
                                {&r, c->peers[third], .abandoned = run}};

    r.parties[r.n_parties++] = &others[0];
    r.parties[r.n_parties++] = &others[1];
    mk_buf_clear(&g->st->runs.doubts);
    mk_buf_put(&g->st->runs.doubts, &doubt, sizeof doubt);
    mk_rebuild_doubt_turn(&r);
    return r.rebuild.step == MK_REBUILD_REACHED;
}

static void test_only_a_quorum_of_members_skips_a_run_in_a_removal(void **state)
{
    (void)state;
    start_on_raft();
    assert_false(removal_skips_run(STRANGER));
    assert_true(removal_skips_run(2));
}

static void test_a_switch_that_takes_the_trust_continues_the_roster(void **state)
{
    struct mk_reconfigure r = {0};

    (void)state;
    start_as((struct cluster_options){0}, true);
    g->st->level = MK_PROTOCOL_STATEMENTS;
    r.proposal = proposal_by(QUORUM, MK_TRUST_MAJORITY);
    assert_true(mk_switch_is_valid(g->st, &r, mk_state_index(g->st) + 1));
    r.proposal = proposal_by(TOO_FEW, MK_TRUST_MAJORITY);
    assert_false(mk_switch_is_valid(g->st, &r, mk_state_index(g->st) + 1));
    c->roster.epoch++;
    r.proposal = proposal_by(QUORUM, MK_TRUST_MAJORITY);
    c->roster.epoch--;
    assert_false(mk_switch_is_valid(g->st, &r, mk_state_index(g->st) + 1));
}

static struct mk_switched switch_of(struct mk_roster before)
{
    const struct mk_id a = mk_hash(mk_str_bytes(MK_STR("mosaik.simplex.v1"))), b = mk_log_surface();
    struct mk_head *heads = mk_arena_take(&signers_arena, 2 * sizeof *heads);
    struct mk_switched s = {before, {signers_next(&before), .heads = {heads, 2}}};

    heads[mk_id_cmp(&a, &b) > 0] = (struct mk_head){before.deployment, before.epoch, a, 1};
    heads[mk_id_cmp(&a, &b) < 0] = (struct mk_head){before.deployment, before.epoch, b, 1};
    signers_sign_change(&s.change, c->keys, QUORUM);
    return s;
}

/* The member knows of the next epoch, but not that it began with the switch. */
static void test_a_past_switch_is_signed_for_this_deployment(void **state)
{
    struct mk_switched honest, forged, foreign;
    struct mk_roster_change change;

    (void)state;
    start_on_raft();
    honest = forged = switch_of(c->roster);
    forged.change.old = forged.change.new = with_one_forged(honest.change.new);
    foreign = switch_of((struct mk_roster){{{9}}, 1, .peers = c->roster.peers});
    assert_true(mk_removal_is_change(g->removal, &c->roster, &honest.change));
    assert_false(mk_removal_is_change(g->removal, &c->roster, &forged.change));
    change = change_by(QUORUM);
    assert_int_equal(mk_reseat_learn(g, &change, NULL), 0);
    mk_switched_received(g, &forged);
    mk_switched_received(g, &foreign);
    forged = switch_of((struct mk_roster){c->deployment, 1, .peers = {c->peers + 3, 3}});
    signers_sign_change(&forged.change, c->keys, 0x38); /* only one of them is a member */
    mk_switched_received(g, &forged);
    assert_null(g->switched.proof);
    mk_switched_received(g, &honest);
    assert_non_null(g->switched.proof);
}

/* --- Simplex ---------------------------------------------------------------------------------- */

static void test_a_certificate_has_its_signers_signatures(void **state)
{
    const struct mk_sx *x = start_on_simplex();
    const struct mk_sx_instance *in = x->current;
    struct mk_signature v[3];
    struct mk_simplex_cert cert = {{mk_simplex_kind_Skip, {mk_sx_status(x).view}}, QUORUM, {v, 3}};
    const struct mk_simplex_message message = {in->id, {&cert, 1}};
    const struct mk_id digest = mk_simplex_digest(&in->id, &cert.says);
    struct mk_simplex_record stored = {in->id, {mk_simplex_fact_Cert, .u.cert = cert}};

    (void)state;
    mk_sign(&c->keys[1], MK_ID_BYTES(&digest), &v[0]);
    mk_sign(&c->keys[2], MK_ID_BYTES(&digest), &v[1]);
    v[2] = v[1];
    assert_int_equal(mk_simplex_receive(in->core, 1, &message), MK_EMALFORMED);
    mk_sign(&c->keys[3], MK_ID_BYTES(&digest), &v[2]);
    assert_int_equal(mk_simplex_receive(in->core, 1, &message), 0);
    assert_int_equal(mk_simplex_restore(in->core, &stored), 0);
    stored.fact.u.cert.signers = TOO_FEW;
    assert_int_equal(mk_simplex_restore(in->core, &stored), MK_ECORRUPT);
}

static void test_only_a_quorum_ends_an_instance(void **state)
{
    struct mk_sx *x = start_on_simplex();
    struct mk_logged e = {mk_logged_Changed, .u.changed = change_by(TOO_FEW)};

    (void)state;
    mk_sx_epoch_follow(x, mk_encode_in(&signers_arena, &mk_logged_type, &e));
    assert_int_equal(x->current->roster.epoch, 1);
    e.u.changed = change_by(QUORUM);
    mk_sx_epoch_follow(x, mk_encode_in(&signers_arena, &mk_logged_type, &e));
    assert_int_equal(x->current->roster.epoch, 2);
}

static void test_only_members_relay_inputs_and_proposals(void **state)
{
    const struct mk_sx *x = start_on_simplex();
    const struct mk_logged e = {mk_logged_Check};
    const struct mk_sx_input input = {mk_sx_last(x),
                                      mk_encode_in(&signers_arena, &mk_logged_type, &e)};
    const struct mk_proposal p = proposal_by(QUORUM, MK_TRUST_ALL);

    (void)state;
    for (unsigned i = STRANGER; i >= STRANGER - 1; i--) {
        const size_t queued = x->peers[member(i)->i].queue.n;

        mk_sx_queue_received(member(i), &input);
        assert_int_equal(x->peers[member(i)->i].queue.n - queued, i != STRANGER);
        mk_sx_change_received(member(i), &p);
        assert_int_equal(x->change != NULL, i != STRANGER);
    }
}

static void test_a_read_waits_for_a_quorum_of_members(void **state)
{
    struct mk_sx *x = start_on_simplex();

    (void)state;
    x->reads.is_wanted = true;
    mk_sx_reads_turn(x);
    for (unsigned i = STRANGER; i >= 2; i--) { /* it answers itself too */
        assert_true(x->reads.is_asking);
        mk_sx_reads_answered(member(i), &(struct mk_sx_highest){x->reads.round, 1});
        mk_sx_reads_turn(x);
    }
    assert_false(x->reads.is_asking);
}

static void test_a_leader_is_named_by_a_quorum(void **state)
{
    struct mk_sx *x = start_on_simplex();

    (void)state;
    x->peers[member(1)->i].role.names = c->peers[STRANGER];
    assert_non_null(mk_sx_hub(g));
    x->peers[member(2)->i].role.names = c->peers[STRANGER];
    assert_null(mk_sx_hub(g));
}

static void test_a_huge_snapshot_needs_a_second_members_word(void **state)
{
    const uint64_t huge = UINT64_C(1) << 40;
    struct mk_sx *x = start_on_simplex();
    const bool was_up = member(STRANGER)->up;
    bool allows;

    (void)state;
    x->peers[member(STRANGER)->i].snapshot_size = huge;
    member(STRANGER)->up = true;
    allows = mk_sx_transfer_allows(x, member(1), huge);
    member(STRANGER)->up = was_up;
    assert_false(allows);
    x->peers[member(2)->i].snapshot_size = huge;
    assert_true(mk_sx_transfer_allows(x, member(1), huge));
}

/* The owners have named member 0 as the survivor, and no quorum is live. */
static struct mk_sx *start_recovery(void)
{
    struct mk_sx *x = start_on_simplex();

    world_crash(c->w, 2);
    world_crash(c->w, 3);
    world_run(c->w, 30000);
    x->restart.record = (struct mk_sx_restart){.recovery = {{1}}, .survivor = c->peers[0]};
    return x;
}

static void report(unsigned from, struct mk_sx_restart record, bool has_log)
{
    struct mk_sx *x = g->simplex;

    x->peers[member(from)->i].report = (struct mk_sx_report){record, has_log, 1, x->current->tip};
    mk_sx_restart_turn(x);
}

static void test_no_recovery_begins_while_a_quorum_has_logs(void **state)
{
    const struct mk_sx_restart *own = &start_recovery()->restart.record;

    (void)state;
    for (unsigned i = 1; i <= 3; i++)
        report(i, *own, i < 3);
    assert_false(own->has_begun);
    report(2, *own, false);
    assert_true(own->has_begun);
}

static void test_a_recovery_is_joined_on_the_word_of_two_voters(void **state)
{
    const struct mk_sx *x = start_recovery();
    struct mk_roster_change change = {proposal_by(QUORUM, MK_TRUST_ALL).roster};
    struct mk_sx_restart begun = x->restart.record;

    (void)state;
    signers_sign_change(&change, c->keys, QUORUM);
    assert_int_equal(mk_reseat_learn(g, &change, NULL), 0);
    begun.has_begun = true;
    begun.generations.last = (struct mk_sx_generation){1, begun.recovery, x->current->tip};
    for (unsigned i = STRANGER; i >= 2; i--) {
        report(i, begun, false);
        assert_int_equal(x->restart.record.has_begun, i == 2);
    }
}

static void test_a_forged_vote_does_not_hold_up_a_recovery(void **state)
{
    struct mk_sx *x = start_recovery();
    struct mk_sx_restart theirs;
    struct mk_id digest;

    (void)state;
    for (unsigned i = 1; i <= 3; i++)
        report(i, x->restart.record, false);
    theirs = x->restart.record;
    world_run(c->w, 1000);
    digest = mk_simplex_digest(
        &x->current->id,
        &(struct mk_simplex_statement){mk_simplex_kind_Finalize, theirs.generations.last.base});
    for (unsigned i = 1; i <= 3; i++) {
        mk_sign(&c->keys[i == 1 ? STRANGER : i], MK_ID_BYTES(&digest), &theirs.vote);
        report(i, theirs, false);
    }
    assert_int_equal(mk_sx_status(x).finalized.view, 0);
    world_run(c->w, 1000);
    assert_true(mk_sx_status(x).finalized.view > 0);
}

static void test_a_later_recovery_is_followed_on_the_word_of_a_quorum(void **state)
{
    const struct mk_sx *x = start_on_simplex();

    (void)state;
    for (unsigned i = STRANGER; i >= 1; i--) {
        report(i, (struct mk_sx_restart){.generations.last = {2, {{1}}}}, false);
        assert_int_equal(x->restart.record.generations.last.epoch, i == 1 ? 2 : 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_offered_seals_need_a_quorum, stop),
        cmocka_unit_test_teardown(test_a_snapshot_needs_the_seals_of_a_quorum, stop),
        cmocka_unit_test_teardown(test_a_later_roster_needs_a_quorum, stop),
        cmocka_unit_test_teardown(test_only_a_certificate_of_the_ended_roster_shows_divergence,
                                  stop),
        cmocka_unit_test_teardown(test_an_unlisted_host_needs_a_quorum_of_members, stop),
        cmocka_unit_test_teardown(test_a_new_operator_needs_a_quorum, stop),
        cmocka_unit_test_teardown(test_only_members_vote_on_room, stop),
        cmocka_unit_test_teardown(test_only_a_signed_ballot_is_foreseen, stop),
        cmocka_unit_test_teardown(test_only_a_quorum_of_members_outvotes_a_result, stop),
        cmocka_unit_test_teardown(test_only_a_quorum_of_members_refutes_a_founding, stop),
        cmocka_unit_test_teardown(test_a_vote_for_carried_state_is_a_members_own, stop),
        cmocka_unit_test_teardown(test_only_a_majority_of_members_bars_a_leader, stop),
        cmocka_unit_test_teardown(test_a_removal_needs_a_quorums_seals_and_votes, stop),
        cmocka_unit_test_teardown(test_only_a_quorum_of_members_skips_a_run_in_a_removal, stop),
        cmocka_unit_test_teardown(test_a_switch_that_takes_the_trust_continues_the_roster, stop),
        cmocka_unit_test_teardown(test_a_past_switch_is_signed_for_this_deployment, stop),
        cmocka_unit_test_teardown(test_a_certificate_has_its_signers_signatures, stop),
        cmocka_unit_test_teardown(test_only_a_quorum_ends_an_instance, stop),
        cmocka_unit_test_teardown(test_only_members_relay_inputs_and_proposals, stop),
        cmocka_unit_test_teardown(test_a_read_waits_for_a_quorum_of_members, stop),
        cmocka_unit_test_teardown(test_a_leader_is_named_by_a_quorum, stop),
        cmocka_unit_test_teardown(test_a_huge_snapshot_needs_a_second_members_word, stop),
        cmocka_unit_test_teardown(test_no_recovery_begins_while_a_quorum_has_logs, stop),
        cmocka_unit_test_teardown(test_a_recovery_is_joined_on_the_word_of_two_voters, stop),
        cmocka_unit_test_teardown(test_a_forged_vote_does_not_hold_up_a_recovery, stop),
        cmocka_unit_test_teardown(test_a_later_recovery_is_followed_on_the_word_of_a_quorum, stop),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
