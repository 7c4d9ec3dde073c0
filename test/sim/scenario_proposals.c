/* scenario_proposals.c - proposals among whole nodes in the simulated world: their transport, their
 * limits, and what the owners' consent can and cannot cause.
 *
 *   n0 n1 n2   the members of two committees, under majority trust
 *   n3 n4      hosts that may join
 *   n5         a client, whose blocking calls run the world */
#include "toy.h"

#include "disk.h"
#include "host/host_change.h"
#include "node/host/tombstones.h"
#include "node/proposals/parts.h"

#include <internal/gather.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define MEMBERS 3u
#define NODES 5u
#define CLIENT NODES
#define COMMITTEES 2u
#define PATIENCE_MS 120000u
#define NOTHING ((struct mk_bytes){0})

struct host {
    struct mk_node *node;
    struct mk_proposals *proposals;
};

static struct scene {
    struct world *w;
    struct mk_key keys[NODES], operator_, stranger;
    struct mk_peer peers[MEMBERS];
    char texts[NODES][80];
    struct mk_str addresses[NODES];
    struct mk_proposal_committee committees[COMMITTEES];
    struct mk_network *net;
    struct mk_arena arena;
    uint64_t made; /* makes each proposal differ */
} s;

/* --- the scene -------------------------------------------------------------------------------- */

static int admit(void *arg, struct mk_buf *summary, const struct mk_proposal_record *r,
                 bool by_stranger, struct mk_fault *reterr)
{
    (void)arg, (void)r, (void)by_stranger, (void)reterr;
    mk_buf_put_str(summary, "a change");
    return 0;
}

static void *host_boot(struct mk_env *e, unsigned i, void *arg)
{
    static const struct mk_acl_composition open_to_all;
    const struct mk_node_options options = {&s.keys[i], .listen = &s.texts[i][MK_ID_HEX],
                                            .vouched = true};
    struct host *h = mk_alloc(sizeof *h);

    mk_env_vouch(e, &s.keys[i].peer);
    assert_int_equal(mk_node_open(e, &h->node, &options, NULL), 0);
    for (unsigned k = 0; k < COMMITTEES; k++) {
        const struct mk_roster first = {s.committees[k].deployment, 1, .peers = {s.peers, MEMBERS}};
        const struct mk_founding founding = {first.deployment, first,
                                             .default_operator = {true, s.operator_.peer}};
        const struct mk_component_options c = {MK_STR("toy"),
                                               first.deployment,
                                               .deployment = first.deployment,
                                               .roster = &first,
                                               .addresses = s.addresses,
                                               .n_addresses = MEMBERS,
                                               .founding = &founding,
                                               .acl = &open_to_all,
                                               .machine = toy_new(),
                                               .found = i < MEMBERS && arg != NULL,
                                               .join = i >= MEMBERS,
                                               .trust = {MK_TRUST_MAJORITY, 1}};

        assert_int_equal(mk_node_add(h->node, &c, NULL), 0);
    }
    h->proposals = mk_proposals_open(h->node, &(struct mk_proposals_options){admit});
    return h;
}

static void host_destroy(void *state)
{
    struct host *h = state;

    mk_proposals_close(h->proposals);
    mk_node_close(h->node);
    mk_free(h);
}

static const struct world_program host_program = {host_boot, host_destroy};

static struct host *host_at(unsigned i)
{
    return world_state(s.w, i);
}

static void *client_boot(struct mk_env *e, unsigned i, void *arg)
{
    (void)i, (void)arg;
    mk_env_vouch(e, &s.stranger.peer);
    assert_int_equal(mk_network_open(e, &s.net,
                                     &(struct mk_network_options){&s.stranger, .vouched = true},
                                     NULL),
                     0);
    return s.net;
}

static void client_destroy(void *net)
{
    mk_network_close(net);
}

static int key_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

static bool members_are_ready(void *arg)
{
    (void)arg;
    for (unsigned i = 0; i < MEMBERS; i++) {
        if (!mk_node_ready(host_at(i)->node, NULL))
            return false;
    }
    return true;
}

static int scene_up(void **state)
{
    static const struct world_program client_program = {client_boot, client_destroy};

    (void)state;
    s = (struct scene){world_new(7), .committees = {{{{1}}, 1}, {{{2}}, 1}}};
    world_hash_bytes(s.w, false);
    for (unsigned i = 0; i < NODES; i++)
        cluster_key(&s.keys[i], i);
    cluster_key(&s.operator_, NODES);
    cluster_key(&s.stranger, NODES + 1);
    qsort(s.keys, MEMBERS, sizeof s.keys[0], key_order);
    for (unsigned i = 0; i < NODES; i++) {
        snprintf(s.texts[i], sizeof s.texts[i], "%s@n%u:7000", MK_HEX(&s.keys[i].peer), i);
        s.addresses[i] = mk_str_of(s.texts[i]);
    }
    for (unsigned i = 0; i < MEMBERS; i++)
        s.peers[i] = s.keys[i].peer;
    for (unsigned i = 0; i < MEMBERS; i++)
        world_boot(s.w, i, &host_program, &s);
    world_boot(s.w, CLIENT, &client_program, NULL);
    return world_run_until(s.w, members_are_ready, NULL, PATIENCE_MS) ? 0 : -1;
}

static int scene_down(void **state)
{
    (void)state;
    world_free(s.w);
    mk_arena_done(&s.arena);
    return 0;
}

/* --- a client's steps ------------------------------------------------------------------------- */

static uint64_t now_ms(void)
{
    return world_wall_ms(s.w, CLIENT);
}

static struct mk_proposals_client client(unsigned node, const struct mk_key *as)
{
    return (struct mk_proposals_client){s.net, s.addresses[node], as, PATIENCE_MS};
}

static struct mk_bytes bytes_of(size_t n, uint8_t seed)
{
    uint8_t *p = mk_arena_take(&s.arena, n);

    for (size_t i = 0; i < n; i++)
        p[i] = (uint8_t)(seed + i % 251);
    return MK_BYTES(p, n);
}

static struct mk_proposal_record proposal(const struct mk_key *by, struct mk_bytes content)
{
    const struct mk_proposal_header h = {
        MK_STR("test"), .expires_ms = now_ms() + 30 * MK_PROPOSAL_DAY_MS + s.made++,
        .committees = {s.committees, COMMITTEES}, .content = mk_proposal_content_of(content)};

    return mk_proposal_sign(&h, by);
}

static int hand(unsigned node, const struct mk_key *as, const struct mk_proposal_record *r,
                struct mk_bytes content, struct mk_bytes update)
{
    const struct mk_proposals_client c = client(node, as);

    return mk_proposals_hand(&c, NULL, r, content, update, &s.arena, NULL);
}

static int show(struct mk_proposal_view *ret, unsigned node, const struct mk_key *as,
                const struct mk_proposal_record *r)
{
    const struct mk_proposals_client c = client(node, as);
    const struct mk_id hash = mk_proposal_hash(&r->header);

    return mk_proposals_show(&c, ret, &hash, &s.arena, NULL);
}

static struct mk_proposal_view view(unsigned node, const struct mk_proposal_record *r)
{
    struct mk_proposal_view v = {0};

    assert_int_equal(show(&v, node, &s.keys[node], r), 0);
    return v;
}

static bool has(unsigned node, const struct mk_proposal_record *r)
{
    const struct mk_id hash = mk_proposal_hash(&r->header);

    return mk_proposals_find(host_at(node)->proposals, &hash) != NULL;
}

/* The owner's decision, at its own node. Returns the record that was sent. */
static struct mk_proposal_record decide(unsigned node, const struct mk_proposal_record *r,
                                        bool agrees)
{
    struct mk_proposal_record next = view(node, r).record;

    mk_proposal_decide(&next, &s.keys[node], agrees, now_ms(), &s.arena);
    assert_int_equal(hand(node, &s.keys[node], &next, NOTHING, NOTHING), 0);
    world_run(s.w, 500);
    return next;
}

static void assert_content(unsigned node, const struct mk_proposal_record *r, struct mk_bytes want)
{
    const struct mk_proposals_client c = client(node, &s.keys[node]);
    const struct mk_proposal_content content = mk_proposal_content_of(want);
    const struct mk_id hash = mk_proposal_hash(&r->header);
    struct mk_buf got = {0};

    assert_int_equal(mk_proposals_fetch(&c, &got, &hash, &content, NULL), 0);
    assert_true(mk_bytes_eq(mk_buf_bytes(&got), want));
    mk_buf_done(&got);
}

static void update(struct mk_proposal_record *io, uint64_t number, struct mk_bytes content)
{
    mk_proposal_sign_update(
        io, (struct mk_proposal_update){number, .content = mk_proposal_content_of(content)},
        &s.operator_);
}

/* --- transport -------------------------------------------------------------------------------- */

static void a_member_that_was_away_gets_content_updates_and_decisions(void **state)
{
    const struct mk_bytes content = bytes_of(MK_PROPOSAL_CONTENT_MAX, 1);
    const struct mk_bytes second = bytes_of(700000, 2), third = bytes_of(9, 3);
    struct mk_proposal_record r = proposal(&s.operator_, content), old;

    (void)state;
    world_crash(s.w, 2);
    assert_int_equal(hand(0, &s.operator_, &r, content, NOTHING), 0);
    world_crash(s.w, 0); /* it had answered, so it has stored */
    world_restart(s.w, 0);
    world_run(s.w, 10000);
    decide(1, &r, true);
    update(&r, 1, second);
    old = r;
    assert_int_equal(hand(1, &s.operator_, &r, content, second), 0);
    update(&r, 2, third);
    assert_int_equal(hand(0, &s.operator_, &r, content, third), 0);
    assert_int_equal(hand(0, &s.operator_, &old, content, second), 0);
    world_run(s.w, 3000);
    world_crash(s.w, 0);
    for (unsigned i = 0; i <= CLIENT; i++)
        world_clock_jump(s.w, i, 21 * (int64_t)MK_PROPOSAL_DAY_MS);
    world_restart(s.w, 2);
    world_run(s.w, 20000);
    assert_int_equal(view(2, &r).record.update.v.number, 2);
    assert_int_equal(view(2, &r).missing, 1);
    assert_content(2, &r, content);
    assert_content(2, &r, third);
    assert_true(world_disk_used(s.w, 1, "proposals") < content.n + second.n);

    for (unsigned i = 0; i <= CLIENT; i++)
        world_clock_jump(s.w, i, 10 * (int64_t)MK_PROPOSAL_DAY_MS);
    world_run(s.w, 5000);
    assert_int_equal(world_disk_used(s.w, 2, "proposals"), 0);
    assert_int_equal(hand(2, &s.operator_, &r, content, third), MK_ESTALE);
}

static void damaged_content_is_never_served_and_comes_again(void **state)
{
    const struct mk_bytes content = bytes_of(1000, 1), other = bytes_of(1000, 2);
    const struct mk_proposal_record r = proposal(&s.operator_, content);
    const struct mk_id hash = mk_proposal_hash(&r.header);
    struct mk_buf path = {0}, got = {0};

    (void)state;
    assert_int_equal(hand(0, &s.operator_, &r, other, NOTHING), MK_ECORRUPT);
    assert_false(has(0, &r));
    world_disk_fail(s.w, 0, "proposals", MK_ENOSPACE, 1);
    assert_int_equal(hand(0, &s.operator_, &r, content, NOTHING), MK_ENOSPACE);
    assert_false(has(0, &r));
    assert_int_equal(hand(0, &s.operator_, &r, content, NOTHING), 0);
    world_run(s.w, 1000);
    mk_buf_printf(&path, "proposals/%s.%s", MK_HEX(&hash), MK_HEX(&r.header.content.hash));
    world_disk_rot(s.w, 1, mk_buf_text(&path), 5);
    assert_int_equal(mk_proposals_read(host_at(1)->proposals, &got, &hash, &r.header.content),
                     MK_ECORRUPT);
    world_run(s.w, 5000);
    assert_content(1, &r, content);
    mk_buf_done(&path);
}

static void a_cancelled_proposal_ends_everywhere_for_good(void **state)
{
    const struct mk_bytes content = bytes_of(100000, 1);
    struct mk_proposal_record r = proposal(&s.operator_, content), cancelled = r;

    (void)state;
    assert_int_equal(hand(0, &s.operator_, &r, content, NOTHING), 0);
    mk_proposal_sign_update(&cancelled, (struct mk_proposal_update){1, true}, &s.operator_);
    assert_int_equal(hand(0, &s.operator_, &cancelled, NOTHING, NOTHING), 0);
    update(&r, 2, content);
    assert_int_equal(hand(0, &s.operator_, &r, content, content), 0);
    world_run(s.w, 3000);
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_true(view(i, &r).ended);
        assert_true(world_disk_used(s.w, i, "proposals") < content.n);
    }
}

/* --- strangers and liars ---------------------------------------------------------------------- */

/* Sends a request as it is, without the client's own checks. Returns the node's error. */
static int send_raw(unsigned node, const struct mk_proposal_request *request)
{
    struct mk_proposal_answer answer;
    struct mk_status_answer a;

    mk_network_hint(s.net, s.addresses[node], NULL);
    mk_network_ask(s.net, MK_PROPOSALS_PROTOCOL,
                   mk_encode_in(&s.arena, &mk_proposal_request_type, request), &s.keys[node].peer,
                   &a, 1, PATIENCE_MS);
    assert_int_equal(a.status, 0);
    return mk_proposal_answer_read(&answer, mk_arena_keep_bytes(&s.arena, &a.json), &s.arena, NULL);
}

static int offer_raw(unsigned node, struct mk_proposal_record r)
{
    return send_raw(node, &(struct mk_proposal_request){
                              .question = {mk_proposal_question_Offer, .u.offer = {r}}});
}

static void nothing_can_be_forged(void **state)
{
    const struct mk_bytes content = bytes_of(10, 1);
    const struct mk_proposal_record real = proposal(&s.operator_, content);
    const struct mk_proposal_record other = proposal(&s.operator_, NOTHING);
    struct mk_proposal_record x = proposal(&s.stranger, NOTHING);
    struct mk_proposal_request list = {{true, {s.keys[0].peer}}, {mk_proposal_question_List}};
    struct mk_buf message = {0};

    (void)state;
    assert_int_equal(hand(0, &s.operator_, &real, content, NOTHING), 0);
    assert_int_equal(hand(0, &s.operator_, &other, NOTHING, NOTHING), 0);
    x.header.proposer = s.operator_.peer;
    assert_int_equal(offer_raw(0, x), MK_ESIGNATURE);
    x = real;
    mk_proposal_sign_update(&x, (struct mk_proposal_update){1, true}, &s.stranger);
    assert_int_equal(offer_raw(0, x), MK_ESIGNATURE);
    x = real;
    x.decisions = decide(0, &other, true).decisions;
    assert_int_equal(offer_raw(0, x), MK_ESIGNATURE);
    x = real;
    mk_proposal_decide(&x, &s.stranger, true, now_ms(), &s.arena);
    assert_int_equal(offer_raw(0, x), 0);
    assert_int_equal(view(0, &real).record.decisions.n, 0);

    mk_proposal_caller_message(&message, &s.keys[4].peer, &s.keys[0].peer); /* another link's */
    mk_sign(&s.keys[0], mk_buf_bytes(&message), &list.caller.v.signature);
    assert_int_equal(send_raw(0, &list), MK_ESIGNATURE);
    mk_buf_done(&message);
}

static void a_stranger_reads_nothing_and_stores_nothing(void **state)
{
    const struct mk_bytes content = bytes_of(10, 1);
    const struct mk_proposal_record real = proposal(&s.operator_, content);
    const struct mk_proposals_client c = client(0, NULL);
    const struct mk_id hash = mk_proposal_hash(&real.header);
    struct mk_proposal_record x = proposal(&s.stranger, content);
    struct mk_proposal_views all;
    struct mk_proposal_view v;
    struct mk_buf got = {0};

    (void)state;
    assert_int_equal(hand(0, NULL, &x, content, NOTHING), MK_EREFUSED);
    assert_int_equal(hand(0, NULL, &real, content, NOTHING), MK_EREFUSED);
    x = proposal(&s.keys[4], NOTHING);
    assert_int_equal(hand(0, NULL, &x, NOTHING, NOTHING), MK_EREFUSED);
    x = proposal(&s.stranger, NOTHING);
    assert_int_equal(hand(0, NULL, &x, NOTHING, NOTHING), 0);
    assert_false(view(0, &x).backed);
    world_run(s.w, 70000);
    assert_false(has(0, &x) || has(1, &x));
    assert_int_equal(world_disk_used(s.w, 0, "proposals"), 0);
    mk_proposal_sign_update(&x, (struct mk_proposal_update){1, false, real.header.content},
                            &s.stranger);
    assert_int_equal(offer_raw(0, x), MK_EMALFORMED);

    assert_int_equal(hand(0, &s.operator_, &real, content, NOTHING), 0);
    assert_int_equal(show(&v, 0, NULL, &real), MK_ENOTFOUND);
    assert_int_equal(mk_proposals_fetch(&c, &got, &hash, &real.header.content, NULL), MK_ENOTFOUND);
    assert_int_equal(mk_proposals_list(&c, &all, &s.arena, NULL), 0);
    assert_int_equal(all.n, 0);
}

static void nobody_crowds_out_another(void **state)
{
    const struct mk_proposal_record early = proposal(&s.keys[3], NOTHING);
    const struct mk_proposal_record late = proposal(&s.keys[4], NOTHING);
    struct mk_proposal_record x;
    struct mk_proposal_view v;

    (void)state;
    assert_int_equal(hand(0, &s.keys[3], &early, NOTHING, NOTHING), 0);
    for (unsigned i = 1; i <= MK_PROPOSAL_STRANGERS_MAX; i++) {
        x = proposal(&s.stranger, NOTHING);
        assert_int_equal(hand(0, NULL, &x, NOTHING, NOTHING),
                         i < MK_PROPOSAL_STRANGERS_MAX ? 0 : MK_EFULL);
    }
    assert_int_equal(show(&v, 0, NULL, &x), MK_ENOTFOUND); /* that makes no room */
    assert_int_equal(hand(0, NULL, &x, NOTHING, NOTHING), MK_EFULL);
    assert_true(has(0, &early));
    assert_int_equal(hand(0, &s.keys[4], &late, NOTHING, NOTHING), MK_EFULL);
    assert_int_equal(show(&v, 0, &s.keys[0], &late), MK_ENOTFOUND);
    assert_int_equal(hand(0, &s.keys[4], &late, NOTHING, NOTHING), 0);
    decide(0, &late, true);
    assert_true(view(1, &late).backed);

    for (unsigned i = 0; i <= MK_PROPOSAL_SPONSORED_MAX; i++) {
        x = proposal(&s.keys[2], NOTHING);
        assert_int_equal(hand(0, &s.keys[2], &x, NOTHING, NOTHING),
                         i < MK_PROPOSAL_SPONSORED_MAX ? 0 : MK_ELIMIT);
    }
    x = proposal(&s.operator_, NOTHING);
    assert_int_equal(hand(0, &s.operator_, &x, NOTHING, NOTHING), 0);
    x.header.expires_ms = now_ms() + 2 * MK_PROPOSAL_LIFE_MAX_MS;
    assert_int_equal(offer_raw(0, mk_proposal_sign(&x.header, &s.operator_)), MK_ELIMIT);
    assert_true(has(0, &late));
}

/* --- what consent causes ---------------------------------------------------------------------- */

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

#define IN_A_SCENE(f) cmocka_unit_test_setup_teardown(f, scene_up, scene_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_A_SCENE(a_member_that_was_away_gets_content_updates_and_decisions),
        IN_A_SCENE(damaged_content_is_never_served_and_comes_again),
        IN_A_SCENE(a_cancelled_proposal_ends_everywhere_for_good),
        IN_A_SCENE(nothing_can_be_forged),
        IN_A_SCENE(a_stranger_reads_nothing_and_stores_nothing),
        IN_A_SCENE(nobody_crowds_out_another),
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
