/* proposals_bed.c - see proposals_bed.h. */
#include "proposals_bed.h"

#include "toy.h"

#include <mosaik/loop.h>
#include <mosaik/text.h>
#include <stdio.h>
#include <stdlib.h>

struct scene s;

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

const struct world_program host_program = {host_boot, host_destroy};

struct host *host_at(unsigned i)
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

int scene_up(void **state)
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

int scene_down(void **state)
{
    (void)state;
    world_free(s.w);
    mk_arena_done(&s.arena);
    return 0;
}

/* --- a client's steps ------------------------------------------------------------------------- */

uint64_t now_ms(void)
{
    return world_wall_ms(s.w, CLIENT);
}

struct mk_proposals_client client(unsigned node, const struct mk_key *as)
{
    return (struct mk_proposals_client){s.net, s.addresses[node], as, PATIENCE_MS};
}

struct mk_bytes bytes_of(size_t n, uint8_t seed)
{
    uint8_t *p = mk_arena_take(&s.arena, n);

    for (size_t i = 0; i < n; i++)
        p[i] = (uint8_t)(seed + i % 251);
    return MK_BYTES(p, n);
}

struct mk_proposal_record proposal(const struct mk_key *by, struct mk_bytes content)
{
    const struct mk_proposal_header h = {
        MK_STR("test"), .expires_ms = now_ms() + 30 * MK_PROPOSAL_DAY_MS + s.made++,
        .committees = {s.committees, COMMITTEES}, .content = mk_proposal_content_of(content)};

    return mk_proposal_sign(&h, by);
}

int hand(unsigned node, const struct mk_key *as, const struct mk_proposal_record *r,
         struct mk_bytes content, struct mk_bytes update)
{
    const struct mk_proposals_client c = client(node, as);

    return mk_proposals_hand(&c, NULL, r, content, update, &s.arena, NULL);
}

int show(struct mk_proposal_view *ret, unsigned node, const struct mk_key *as,
         const struct mk_proposal_record *r)
{
    const struct mk_proposals_client c = client(node, as);
    const struct mk_id hash = mk_proposal_hash(&r->header);

    return mk_proposals_show(&c, ret, &hash, &s.arena, NULL);
}

struct mk_proposal_view view(unsigned node, const struct mk_proposal_record *r)
{
    struct mk_proposal_view v = {0};

    assert_int_equal(show(&v, node, &s.keys[node], r), 0);
    return v;
}

bool has(unsigned node, const struct mk_proposal_record *r)
{
    const struct mk_id hash = mk_proposal_hash(&r->header);

    return mk_proposals_find(host_at(node)->proposals, &hash) != NULL;
}

struct mk_proposal_record decide(unsigned node, const struct mk_proposal_record *r, bool agrees)
{
    struct mk_proposal_record next = view(node, r).record;

    mk_proposal_decide(&next, &s.keys[node], agrees, now_ms(), &s.arena);
    assert_int_equal(hand(node, &s.keys[node], &next, NOTHING, NOTHING), 0);
    world_run(s.w, 500);
    return next;
}

void assert_content(unsigned node, const struct mk_proposal_record *r, struct mk_bytes want)
{
    const struct mk_proposals_client c = client(node, &s.keys[node]);
    const struct mk_proposal_content content = mk_proposal_content_of(want);
    const struct mk_id hash = mk_proposal_hash(&r->header);
    struct mk_buf got = {0};

    assert_int_equal(mk_proposals_fetch(&c, &got, &hash, &content, NULL), 0);
    assert_true(mk_bytes_eq(mk_buf_bytes(&got), want));
    mk_buf_done(&got);
}

void update(struct mk_proposal_record *io, uint64_t number, struct mk_bytes content)
{
    mk_proposal_sign_update(
        io, (struct mk_proposal_update){number, .content = mk_proposal_content_of(content)},
        &s.operator_);
}

int send_raw(unsigned node, const struct mk_proposal_request *request)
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

int offer_raw(unsigned node, struct mk_proposal_record r)
{
    return send_raw(node, &(struct mk_proposal_request){
                              .question = {mk_proposal_question_Offer, .u.offer = {r}}});
}
