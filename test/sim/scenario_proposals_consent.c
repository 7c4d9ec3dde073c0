/* scenario_proposals_consent.c - what the owners' consent to a proposal can and cannot cause. */
#include "proposals_bed.h"

#include "disk.h"
#include "host/host_change.h"
#include "node/host/tombstones.h"

#include <internal/gather.h>
#include <mosaik/text.h>

#include <string.h>

static bool is_seated(unsigned node, unsigned committee)
{
    const struct mk_host *h =
        mk_node_host_of(host_at(0)->node, &s.committees[committee].deployment);

    return mk_roster_has(mk_group_roster(h->group), &s.keys[node].peer);
}

/* What each node's program does, once, for the first committee. */
static void sign_seating(const struct mk_proposal_record *r, const struct mk_peer *joins,
                         const struct mk_peer *leaves)
{
    const struct mk_seating seating = {r->header.committees.v[0], joins, leaves};
    const struct mk_id hash = mk_proposal_hash(&r->header);

    for (unsigned i = 0; i < NODES; i++) {
        const struct mk_proposal_entry *e =
            host_at(i) != NULL ? mk_proposals_find(host_at(i)->proposals, &hash) : NULL;

        if (e != NULL)
            mk_gather_seating(host_at(i)->node, &seating, &e->is.record, NULL);
    }
}

static void work(const struct mk_proposal_record *r, const struct mk_peer *joins,
                 const struct mk_peer *leaves)
{
    for (unsigned round = 0; round < 10; round++) {
        sign_seating(r, joins, leaves);
        world_run(s.w, 1000);
    }
}

static struct mk_proposal_record newcomer(unsigned node)
{
    const struct mk_proposal_record r = proposal(&s.keys[node], NOTHING);

    world_boot(s.w, node, &host_program, NULL);
    assert_int_equal(mk_proposals_add(host_at(node)->proposals, &r, NULL), 0);
    world_run(s.w, 5000);
    return r;
}

/* Has node 0 signed a roster lately? Any that it signs has a lower id than most others. */
static bool has_signed(void)
{
    for (uint64_t epoch = 0; epoch < 1000; epoch++) {
        const struct mk_roster other = {s.committees[0].deployment, epoch, .peers = {s.peers, 1}};

        if (mk_signature_pool_has_rival(host_at(0)->node, &other))
            return true;
    }
    return false;
}

static void nothing_is_signed_without_a_quorum_and_a_withdrawal_holds(void **state)
{
    const struct mk_proposal_record r = newcomer(3);
    const struct mk_proposal_record agreed = decide(1, &r, true);

    (void)state;
    decide(1, &r, false);
    decide(0, &r, true);
    assert_int_equal(offer_raw(0, agreed), 0);
    assert_int_equal(offer_raw(1, agreed), 0);
    work(&r, &s.keys[3].peer, NULL);
    assert_false(is_seated(3, 0) || has_signed());

    decide(0, &r, false);
    decide(1, &r, true);
    decide(2, &r, true);
    sign_seating(&r, &s.keys[3].peer, NULL);
    assert_false(has_signed());
    work(&r, &s.keys[3].peer, NULL);
    assert_true(is_seated(3, 0));
}

static void a_record_is_verified_wherever_it_comes_from(void **state)
{
    struct mk_proposal_record r = proposal(&s.keys[0], NOTHING);
    const struct mk_id hash = mk_proposal_hash(&r.header);
    struct mk_proposal_answer answer = {mk_proposal_answer_View};

    (void)state;
    assert_int_equal(mk_proposals_add(host_at(0)->proposals, &r, NULL), 0);
    world_run(s.w, 3000);
    answer.u.view = view(0, &r);
    r.signature.b[0] ^= 1;
    assert_int_equal(mk_proposals_add(host_at(0)->proposals, &r, NULL), MK_ESIGNATURE);
    answer.u.view.record = r;
    assert_int_equal(
        mk_proposal_answer_read(&answer, mk_encode_in(&s.arena, &mk_proposal_answer_type, &answer),
                                &s.arena, NULL),
        MK_ESIGNATURE);
    world_disk_rot(s.w, 1, mk_arena_printf(&s.arena, "proposals/%s", MK_HEX(&hash)),
                   mk_encoded_len(&mk_proposal_header_type, &r.header) + 5);
    for (unsigned i = 0; i <= 1; i++) {
        world_isolate(s.w, i);
        world_crash(s.w, i);
        world_restart(s.w, i);
        world_run(s.w, 1000);
        assert_int_equal(has(i, &r), i == 0);
    }
}

static void only_valid_signatures_of_members_are_gathered(void **state)
{
    const struct mk_roster first = {s.committees[0].deployment, 1, .peers = {s.peers, MEMBERS}};
    const struct mk_roster next = {first.deployment, 2, mk_roster_id(&first), first.peers};
    const struct mk_gathered x = {first.deployment, mk_roster_id(&next)};
    struct mk_status_answer a;

    (void)state;
    mk_gather_hear(host_at(0)->node, &x.subject, &(struct mk_peer_signature){s.peers[1]});
    assert_int_equal(mk_gather_roster(host_at(0)->node, &next, MK_TRUST_TWO_THIRDS, NULL),
                     MK_ENOMAJORITY);
    mk_network_hint(s.net, s.addresses[0], NULL);
    mk_network_ask(s.net, "signatures", mk_encode_in(&s.arena, &mk_gathered_type, &x), s.peers, &a,
                   1, 5000);
    mk_buf_done(&a.json);
    assert_non_null(strstr(a.fault.text, "only members"));
}

static void a_seat_was_agreed_only_by_a_quorum(void **state)
{
    const struct mk_seating seating = {s.committees[0], &s.keys[3].peer};
    const struct mk_proposal_record r = newcomer(3), one = decide(0, &r, true);
    const struct mk_proposal_record two = decide(1, &r, true);

    (void)state;
    work(&r, seating.joins, NULL);
    assert_true(mk_seating_was_agreed(host_at(0)->node, &seating, &two));
    assert_false(mk_seating_was_agreed(host_at(0)->node, &seating, &one));
}

static bool keeps_tombstone(const struct mk_id *successor, size_t signers)
{
    const struct mk_id digest = mk_marker_digest();
    struct mk_node *node = host_at(0)->node;
    struct mk_peer_signature v[MEMBERS];
    struct mk_last_head last = {{{{{9}}, 1, .index = 1}, {v, signers}}};
    struct mk_head *head = &last.certificate.head;
    const struct mk_tombstone t = {
        {head->deployment, 1, .peers = {s.peers, MEMBERS}},
        .marker.replacement = {true, {.role = MK_STR("toy"), .deployment = {true, *successor}}},
        .heads = {&last, 1}};
    const struct mk_id marker =
        mk_hash(mk_encode_in(&s.arena, &mk_retirement_marker_type, &t.marker));

    head->commit = mk_commit_hash(&last.before, 1, &digest, &marker);
    for (size_t i = 0; i < signers; i++) {
        v[i].peer = s.peers[i];
        mk_head_sign(&s.keys[i], head, &v[i].signature);
    }
    mk_tombstones_take(mk_node_host_of(node, &s.committees[0].deployment),
                       (struct mk_tombstones){&t, 1});
    return mk_tombstone_of(node, &head->deployment, &s.arena) != NULL;
}

static void a_host_keeps_only_certified_tombstones_of_its_predecessors(void **state)
{
    (void)state;
    assert_false(keeps_tombstone(&s.committees[0].deployment, 1));
    assert_false(keeps_tombstone(&s.committees[1].deployment, 2));
    assert_true(keeps_tombstone(&s.committees[0].deployment, 2));
}

static void old_consent_does_not_seat_a_removed_host_again(void **state)
{
    const struct mk_proposal_committee twice[] = {s.committees[0], {s.committees[0].deployment, 3}};
    struct mk_proposal_record r = newcomer(3), removal = proposal(&s.keys[0], NOTHING);

    (void)state;
    decide(0, &r, true);
    decide(1, &r, true);
    decide(2, &r, true);
    work(&r, &s.keys[3].peer, NULL);
    assert_true(is_seated(3, 0));
    assert_int_equal(hand(0, &s.keys[0], &removal, NOTHING, NOTHING), 0);
    for (unsigned i = 0; i < MEMBERS; i++)
        decide(i, &removal, true);
    work(&removal, NULL, &s.keys[3].peer);
    assert_false(is_seated(3, 0));
    work(&r, &s.keys[3].peer, NULL);
    assert_false(is_seated(3, 0));

    r.header.committees = (struct mk_proposal_committees){twice, 2};
    assert_int_equal(offer_raw(0, mk_proposal_sign(&r.header, &s.keys[0])), MK_EMALFORMED);
}

static void two_changes_at_once_both_finish_despite_a_crash(void **state)
{
    const struct mk_proposal_record a = newcomer(3), b = newcomer(4);
    unsigned waiting = 0;

    (void)state;
    world_link(s.w, WORLD_ALL, WORLD_ALL, (struct world_link){100000, 150000});
    for (unsigned i = 0; i < MEMBERS; i++) {
        decide(i, &a, true);
        decide(i, &b, true);
    }
    for (unsigned i = 0; i < 4; i++) {
        const struct mk_seating seating = {s.committees[0], &s.keys[MEMBERS + i % 2].peer};
        const struct mk_proposal_record r = view(0, i % 2 == 0 ? &a : &b).record;
        const int rv = mk_gather_seating(host_at(0)->node, &seating, &r, NULL);

        waiting += i >= 2 && rv == MK_EFULL;
    }
    assert_int_equal(waiting, 1); /* a member pursues one change at a time */
    for (unsigned round = 0; round < 90 && !(is_seated(3, 0) && is_seated(4, 0)); round++) {
        sign_seating(&a, &s.keys[3].peer, NULL);
        sign_seating(&b, &s.keys[4].peer, NULL);
        world_run(s.w, 1000);
        if (round == 1) {
            world_crash(s.w, 1);
            world_restart(s.w, 1);
        }
    }
    assert_true(is_seated(3, 0) && is_seated(4, 0));
}

static int sign_retirement(unsigned node, unsigned committee)
{
    const struct mk_retirement_marker marker = {
        {mk_retirement_instant_AtTimestamp, .u.at_timestamp = {UINT64_C(1) << 50}},
        {mk_retirement_reason_Retired}};
    const int rv = mk_gather_retirement(host_at(node)->node, &s.committees[committee].deployment,
                                        &marker, NULL);

    world_run(s.w, 1000);
    return rv;
}

static void a_quorum_retires_a_committee_whose_members_then_back_nothing(void **state)
{
    const struct mk_proposal_record r = newcomer(3);
    struct mk_proposal_record x = proposal(&s.keys[2], NOTHING);

    (void)state;
    assert_int_equal(sign_retirement(0, 1), MK_ENOMAJORITY);
    assert_int_equal(sign_retirement(3, 1), MK_ENOTFOUND);
    assert_int_equal(sign_retirement(0, 1), MK_ENOMAJORITY);
    assert_int_equal(sign_retirement(1, 1), 0);
    assert_int_equal(sign_retirement(2, 1), MK_EEXISTS);

    decide(0, &r, true);
    decide(1, &r, true);
    work(&r, &s.keys[3].peer, &s.keys[2].peer);
    assert_false(is_seated(2, 0));
    assert_true(is_seated(2, 1));
    assert_int_equal(hand(0, &s.keys[2], &x, NOTHING, NOTHING), 0);
    assert_false(view(0, &x).backed);
}

/* --- the kind "host" -------------------------------------------------------------------------- */

static struct mk_proposal_record host_proposal(unsigned by, unsigned joins, const char *address)
{
    const struct host_change c = {
        mk_str_of(mk_arena_printf(&s.arena, "new=%s@%s", MK_HEX(&s.keys[joins].peer), address))};

    return host_change_propose(&c, (struct mk_proposal_committees){s.committees, COMMITTEES},
                               &s.keys[by], now_ms(), &s.arena);
}

/* The node has no files, so it knows no names. */
static struct proposal_site site_of(unsigned node)
{
    static struct proposal_files none;
    static struct coa_disk_loader loader;
    static struct host_io io;

    loader = coa_disk_loader(world_node(s.w, node));
    io = (struct host_io){loader.loop, &loader.base.loader};
    none.read_ns = mk_now(world_node(s.w, node));
    return (struct proposal_site){&io,
                                  "",
                                  &s.keys[node].peer,
                                  world_node(s.w, node),
                                  host_at(node)->node,
                                  host_at(node)->proposals,
                                  &none};
}

static int summarise(struct mk_proposal_header h)
{
    const struct proposal_site site = site_of(0);
    struct mk_buf line = {0};
    const int rv = host_change_kind.summarise(&site, &line, &h, NULL);

    mk_buf_done(&line);
    return rv;
}

static void a_new_host_proposes_only_itself_and_only_for_now(void **state)
{
    struct mk_proposal_header h = host_proposal(3, 3, "n3:7000").header;

    (void)state;
    assert_int_equal(summarise(h), 0);
    assert_int_equal(summarise(host_proposal(3, 4, "n3:7000").header), MK_EMALFORMED);
    assert_int_equal(summarise(host_proposal(3, 3, "wss://n3/\xe2\x80\xae").header), MK_EMALFORMED);
    h.committees = (struct mk_proposal_committees){
        &(struct mk_proposal_committee){s.committees[0].deployment, 2}, 1};
    assert_int_equal(summarise(h), MK_ESTALE);
    h.expires_ms += 2 * MK_PROPOSAL_DAY_MS;
    assert_int_equal(summarise(h), MK_ELIMIT);
}

static void work_cb(void *site, const struct mk_proposal_view *v)
{
    host_change_kind.work(site, v);
}

static void a_host_that_was_removed_from_one_committee_gets_no_seat_in_another(void **state)
{
    const struct mk_proposal_record r = host_proposal(3, 3, "n3:7000");
    const struct mk_proposal_record removal = proposal(&s.keys[0], NOTHING);

    (void)state;
    world_boot(s.w, 3, &host_program, NULL);
    assert_int_equal(mk_proposals_add(host_at(3)->proposals, &r, NULL), 0);
    assert_int_equal(hand(0, &s.keys[0], &removal, NOTHING, NOTHING), 0);
    world_run(s.w, 5000);
    for (unsigned i = 0; i < MEMBERS; i++) {
        decide(i, &r, true);
        decide(i, &removal, true);
    }
    work(&r, &s.keys[3].peer, NULL);
    assert_true(is_seated(3, 0));
    work(&removal, NULL, &s.keys[3].peer);
    for (unsigned round = 0; round < 10 * MEMBERS; round++) {
        struct proposal_site site = site_of(round % MEMBERS);

        mk_proposals_each(site.proposals, work_cb, &site);
        world_run(s.w, 400);
    }
    assert_false(is_seated(3, 0) || is_seated(3, 1));
    assert_true(view(0, &r).ended);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_A_SCENE(nothing_is_signed_without_a_quorum_and_a_withdrawal_holds),
        IN_A_SCENE(a_record_is_verified_wherever_it_comes_from),
        IN_A_SCENE(only_valid_signatures_of_members_are_gathered),
        IN_A_SCENE(a_seat_was_agreed_only_by_a_quorum),
        IN_A_SCENE(a_host_keeps_only_certified_tombstones_of_its_predecessors),
        IN_A_SCENE(old_consent_does_not_seat_a_removed_host_again),
        IN_A_SCENE(two_changes_at_once_both_finish_despite_a_crash),
        IN_A_SCENE(a_quorum_retires_a_committee_whose_members_then_back_nothing),
        IN_A_SCENE(a_new_host_proposes_only_itself_and_only_for_now),
        IN_A_SCENE(a_host_that_was_removed_from_one_committee_gets_no_seat_in_another),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
