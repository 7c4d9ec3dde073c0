/* conversations.c - nodes in the simulated world, and what a lying member or a stranger says to
 * one.
 *
 * Four nodes found a committee in which a minority may lie. The input then speaks in the place of
 * the last one, with its key or with a stranger's: seals, evidence, removals, signed commands, an
 * operator's requests, proposals, polls, read transactions, relays and call backs. A liar may stop
 * the committee while it is there. Once it has gone, none of the other three may have failed, and
 * they must commit again.
 *
 * The first byte chooses the key and the listener. Each step is a byte that names a protocol, or a
 * pause, and a message with its length before it. Raft's messages have targets of their own. */
#include "targets.h"

#include "collections/certificate.h"
#include "group/raft/frozen/ballot.h"
#include "group/group_int.h"
#include "net/frame.h"
#include "node/proposals/parts.h"
#include "state/writes.h"
#include "toy.h"

#include <mosaik/describe.h>
#include <mosaik/read_versions.h>
#include <mosaik/values.h>

#include <stdio.h>
#include <stdlib.h>

#define MEMBERS 4u
#define LIAR (MEMBERS - 1)
#define STEPS_MAX 64u
#define STEP_MS 3u
#define PAUSE_MS 300u
#define PATIENCE_MS 60000u

#define AS_STRANGER 1u /* bits of the first byte */
#define TO_SECOND 2u   /* else to the founder, who leads at first */

enum opening {
    OPEN_MESSAGE,
    OPEN_HELLO,
    OPEN_DEPLOYMENT,
    OPEN_CLIENT,
    OPEN_RELAY,
    OPEN_PEER,
    OPEN_HELD
};
static const struct protocol {
    const char *name;
    enum opening opening;       /* with OPEN_MESSAGE, each message is a conversation */
    const struct mk_type *type; /* NULL: bytes */
} protocols[] = {
    {"group", OPEN_HELLO, &mk_member_message_type},
    {"removal", OPEN_DEPLOYMENT, &mk_removal_message_type},
    {"snapshot", OPEN_DEPLOYMENT, &mk_snap_want_type},
    {"exec", OPEN_CLIENT, &mk_exec_request_type},
    {"operate", OPEN_MESSAGE, &mk_operate_type},
    {"rosters", OPEN_MESSAGE, &mk_roster_known_type},
    {"config", OPEN_MESSAGE, &mk_id_type},
    {"status-of", OPEN_MESSAGE, &mk_peer_type},
    {"callback", OPEN_MESSAGE, NULL},
    {"relay", OPEN_RELAY, NULL},
    {"relayed", OPEN_PEER, NULL},
    {MK_PROPOSALS_PROTOCOL, OPEN_MESSAGE, &mk_proposal_request_type},
    {"signatures", OPEN_MESSAGE, &mk_gathered_type},
    {"surface", OPEN_MESSAGE, &mk_surface_hello_type},
    {"surface", OPEN_HELD, &mk_lookup_type},
};
#define PROTOCOLS MK_COUNT(protocols)
#define EXEC 3u /* its place there */
#define POLL_IDS 3u

/* --- the committee ---------------------------------------------------------------------------- */

struct committee {
    struct mk_key keys[MEMBERS], stranger;
    struct mk_peer peers[MEMBERS];
    char texts[MEMBERS][80];
    struct mk_str addresses[MEMBERS];
    struct mk_id ids[5]; /* the deployment, the stable id, the map, the roster, a transaction */
    struct mk_roster roster;
};
static const struct mk_trust trust = {MK_TRUST_MAJORITY, 1};

static int committee_order(const void *a, const void *b)
{
    return mk_peer_cmp(&((const struct mk_key *)a)->peer, &((const struct mk_key *)b)->peer);
}

/* The read transaction after the first write. */
static struct mk_id committee_transaction(const struct mk_id *map)
{
    const struct mk_read_versions versions = {&(struct mk_read_version){*map, 1}, 1};
    struct mk_arena a = {0};
    const struct mk_outcome o = {.answer = mk_encode_in(&a, &mk_read_versions_type, &versions)};
    const struct mk_id id = mk_hash(mk_encode_in(&a, &mk_outcome_type, &o));

    mk_arena_done(&a);
    return id;
}

static const struct committee *committee(void)
{
    static struct committee c;

    if (c.roster.epoch != 0)
        return &c;
    cluster_key(&c.stranger, MEMBERS);
    for (unsigned i = 0; i < MEMBERS; i++)
        cluster_key(&c.keys[i], i);
    qsort(c.keys, MEMBERS, sizeof c.keys[0], committee_order);
    for (unsigned i = 0; i < MEMBERS; i++) {
        c.peers[i] = c.keys[i].peer;
        snprintf(c.texts[i], sizeof c.texts[i], "%s@n%u:7000", MK_HEX(&c.peers[i]), i);
        c.addresses[i] = mk_str_of(c.texts[i]);
    }
    c.ids[0] = (struct mk_id){{1}};
    c.ids[1] = (struct mk_id){{2}};
    c.roster = (struct mk_roster){c.ids[0], 1, .peers = {c.peers, MEMBERS}};
    c.ids[2] = mk_surface_id(&cluster_surfaces[CLUSTER_MAP], &c.ids[1]);
    c.ids[3] = mk_roster_id(&c.roster);
    c.ids[4] = committee_transaction(&c.ids[2]);
    return &c;
}

static void committee_failed(void *arg, const char *why)
{
    (void)arg;
    fuzz_broken(why, __FILE__, __LINE__);
}

static int committee_admit(void *arg, struct mk_buf *summary, const struct mk_proposal_record *r,
                           bool by_stranger, struct mk_fault *reterr)
{
    (void)arg, (void)by_stranger, (void)reterr;
    mk_buf_put(summary, r->header.body.p, r->header.body.n);
    return 0;
}

static void *committee_boot(struct mk_env *e, unsigned i, void *arg)
{
    static const struct mk_acl_composition open_to_all;
    const struct committee *c = committee();
    const struct mk_component_options component = {MK_STR("toy"),
                                                   c->ids[1],
                                                   .deployment = c->ids[0],
                                                   .roster = &c->roster,
                                                   .addresses = c->addresses,
                                                   .n_addresses = MEMBERS,
                                                   .acl = &open_to_all,
                                                   .machine = toy_new(),
                                                   .found = true,
                                                   .trust = trust};
    const struct mk_node_options options = {&c->keys[i], .listen = &c->texts[i][MK_ID_HEX],
                                            .vouched = true, .failed = committee_failed};
    struct mk_node *node;

    (void)arg;
    mk_env_vouch(e, &c->peers[i]);
    FUZZ_CHECK(mk_node_open(e, &node, &options, NULL) == 0);
    FUZZ_CHECK(mk_node_add(node, &component, NULL) == 0);
    mk_node_describe(node, &c->ids[0], MK_BYTES("config", 6));
    mk_proposals_open(node, &(struct mk_proposals_options){committee_admit});
    return node;
}

static void committee_destroy(void *node)
{
    mk_proposals_close(((struct mk_node *)node)->proposals);
    mk_node_close(node);
}

static struct mk_host *committee_host(struct world *w, unsigned i)
{
    return mk_node_host_of(world_state(w, i), &committee()->ids[0]);
}

struct write {
    struct mk_exec exec;
    bool done;
};

static void committee_written(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault)
{
    (void)outcome;
    if (status != 0)
        fuzz_broken(fault != NULL ? fault->text : mk_strerror(status), __FILE__, __LINE__);
    mk_container_of(x, struct write, exec)->done = true;
}

static bool committee_has_written(void *arg)
{
    return ((struct write *)arg)->done;
}

static bool committee_is_founded(void *w)
{
    return mk_node_ready(world_state(w, 0), NULL) && mk_node_ready(world_state(w, LIAR), NULL);
}

static void committee_write(struct world *w, struct mk_str command)
{
    struct write x = {{.cb = committee_written}};

    FUZZ_CHECK(mk_host_execute(committee_host(w, 0), &x.exec, mk_str_bytes(command)) == 0);
    FUZZ_CHECK(world_run_until(w, committee_has_written, &x, PATIENCE_MS));
}

/* --- the speaker ------------------------------------------------------------------------------ */

struct speaker {
    const struct mk_key *key;
    unsigned listener;
    uint64_t raft_id; /* of the member whose place it takes */
    uint64_t started_ms;
    struct mk_net *net;
    struct mk_dial dial;
    struct mk_conv *convs[PROTOCOLS];
};

static void *speaker_boot(struct mk_env *e, unsigned node, void *arg)
{
    struct speaker *s = arg;
    const struct committee *c = committee();

    (void)node;
    s->started_ms = mk_wall_ms(e);
    mk_env_vouch(e, &s->key->peer);
    FUZZ_CHECK(mk_net_open(e, &s->net, &(struct mk_net_options){s->key, MK_UNIVERSE, true}) == 0);
    mk_net_dial(s->net, &s->dial, &c->peers[s->listener], &c->texts[s->listener][MK_ID_HEX]);
    return s;
}

static void speaker_destroy(void *state)
{
    struct speaker *s = state;

    mk_net_undial(&s->dial);
    mk_net_close(s->net);
}

static struct mk_link *speaker_link(const struct speaker *s)
{
    return mk_net_link(s->net, &committee()->peers[s->listener]);
}

static bool speaker_is_linked(void *arg)
{
    return speaker_link(arg) != NULL;
}

static void speaker_heard(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

static void speaker_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_conv **slot = c->owner;

    (void)close;
    (void)detail;
    if (*slot == c)
        *slot = NULL;
}

static struct mk_bytes speaker_opening(const struct speaker *s, enum opening opening,
                                       struct mk_bytes message, struct mk_arena *a)
{
    const struct committee *c = committee();
    const struct mk_member_hello hello = {c->ids[0],
                                          cluster_machine_id(),
                                          .level = MK_PROTOCOL_NEWEST,
                                          .raft_id = s->raft_id,
                                          .founded = true,
                                          .epoch = 1};
    struct mk_buf first = {0};

    switch (opening) {
    case OPEN_MESSAGE:
        return message;
    case OPEN_HELLO:
        return mk_encode_in(a, &mk_member_message_type,
                            &(struct mk_member_message){mk_member_message_TrustHello,
                                                        .u.trust_hello = {hello, trust}});
    case OPEN_DEPLOYMENT:
        return MK_ID_BYTES(&c->ids[0]);
    case OPEN_CLIENT:
        return mk_encode_in(a, &mk_exec_hello_type, &(struct mk_exec_hello){c->ids[0], c->ids[1]});
    case OPEN_RELAY:
        mk_buf_put(&first, c->peers[2].b, sizeof c->peers[2].b);
        mk_encode(&first, &mk_wire_tickets_type, &(struct mk_wire_tickets){0});
        return mk_arena_keep_bytes(a, &first);
    case OPEN_HELD:
        return mk_encode_in(
            a, &mk_surface_hello_type,
            &(struct mk_surface_hello){
                c->ids[0], c->ids[1], c->ids[2], 1, {mk_from_Held, .u.held = {c->ids[4]}}});
    case OPEN_PEER:
        break;
    }
    return MK_ID_BYTES(&c->peers[2]);
}

/** A liar signs its lies. Empty for a message of Raft. */
static struct mk_bytes speaker_sign(const struct speaker *s, struct mk_bytes message,
                                    struct mk_arena *a)
{
    struct mk_member_message m;

    if (mk_decode(&m, &mk_member_message_type, message, a, NULL) != 0)
        return message;
    if (m.tag == mk_member_message_Raft)
        return MK_BYTES(NULL, 0);
    if (m.tag == mk_member_message_Write)
        mk_write_sign(&m.u.write.write, s->key, &committee()->ids[0]);
    for (size_t i = 0; m.tag == mk_member_message_Seals && i < m.u.seals.n; i++) {
        struct mk_log_seal *seal = (struct mk_log_seal *)&m.u.seals.v[i];

        mk_log_point_sign(s->key, &seal->point, &seal->signature);
    }
    for (size_t i = 0; m.tag == mk_member_message_Signatures && i < m.u.signatures.n; i++) {
        struct mk_head_signature *head = (struct mk_head_signature *)&m.u.signatures.v[i];

        mk_head_sign(s->key, &head->head, &head->signature);
    }
    return mk_encode_in(a, &mk_member_message_type, &m);
}

/** An offer gets valid signatures and a time that is accepted, and its chunk becomes its content.
 */
static struct mk_bytes speaker_propose(const struct speaker *s, struct mk_bytes message,
                                       struct mk_arena *a)
{
    struct mk_proposal_request q;
    struct mk_proposal_offer *offer = &q.question.u.offer;
    struct mk_proposal_record r;

    if (mk_decode(&q, &mk_proposal_request_type, message, a, NULL) != 0 ||
        q.question.tag != mk_proposal_question_Offer)
        return message;
    r = offer->record;
    r.header.expires_ms = s->started_ms + 1 + r.header.expires_ms % PATIENCE_MS;
    r.header.content = r.update.v.content = mk_proposal_content_of(offer->chunk);
    r.header.committees.n = 1;
    offer->place = (struct mk_proposal_place){r.header.content.hash};
    offer->record = mk_proposal_sign(&r.header, s->key);
    if (r.update.some)
        mk_proposal_sign_update(&offer->record, r.update.v, s->key);
    if (r.decisions.n > 0)
        mk_proposal_decide(&offer->record, s->key, r.decisions.v->agrees, r.decisions.v->number, a);
    q.caller.some = false;
    return mk_encode_in(a, &mk_proposal_request_type, &q);
}

/** Polls and steers get few ids, so that they meet, and mostly a query or a transaction that
 * exists. A report gets the signatures that this key can make. */
static struct mk_bytes speaker_poll(const struct speaker *s, struct mk_bytes message,
                                    struct mk_arena *a)
{
    static const char *const queries[] = {MK_QUERY_READ, MK_QUERY_READ, "get before"};
    struct mk_exec_request *r = mk_decode_in(a, &mk_exec_request_type, message);

    if (r == NULL)
        return message;
    if (r->tag == mk_exec_request_Poll) {
        if (r->u.poll.id % 4 < MK_COUNT(queries))
            r->u.poll.query = mk_str_bytes(mk_str_of(queries[r->u.poll.id % 4]));
        r->u.poll.id %= POLL_IDS;
    }
    if (r->tag == mk_exec_request_Await)
        r->u.await.id %= POLL_IDS;
    if (r->tag == mk_exec_request_Steer) {
        if (r->u.steer.id % 4 != 0)
            r->u.steer.transaction = (struct mk_opt_id){true, committee()->ids[4]};
        r->u.steer.id %= POLL_IDS;
        r->u.steer.what %= MK_STEER_KEEP_AGAIN + 2;
    }
    for (size_t i = 0; r->tag == mk_exec_request_Dissent && i < r->u.dissent.answers.n; i++) {
        const struct mk_exec_dissent *d = &r->u.dissent;
        struct mk_signed_answer *x = (struct mk_signed_answer *)&d->answers.v[i];
        const struct mk_vouch_subject subject = {committee()->ids[0], s->key->peer, d->query,
                                                 x->outcome};
        const struct mk_head head = mk_vouch_head(&subject, d->epoch, d->entry, x->time_ms);

        mk_head_sign(s->key, &head, &x->signature);
    }
    return mk_encode_in(a, &mk_exec_request_type, r);
}

static void speaker_say(struct speaker *s, size_t which, struct mk_bytes message)
{
    static const struct mk_conv_cbs cbs = {.message = speaker_heard, .closed = speaker_closed};
    const struct protocol *p = &protocols[which];
    struct mk_conv **conv = &s->convs[which];
    struct mk_arena arena = {0};

    if (p->opening == OPEN_HELLO)
        message = speaker_sign(s, message, &arena);
    if (p->opening == OPEN_CLIENT)
        message = speaker_poll(s, message, &arena);
    if (p->type == &mk_proposal_request_type)
        message = speaker_propose(s, message, &arena);
    if (speaker_is_linked(s) && (*conv == NULL || p->opening == OPEN_MESSAGE))
        mk_conv_open(speaker_link(s), conv, p->name,
                     speaker_opening(s, p->opening, message, &arena), &cbs, conv);
    if (*conv != NULL && p->opening != OPEN_MESSAGE && message.n > 0)
        mk_conv_send(*conv, message);
    mk_arena_done(&arena);
}

static bool speaker_play(struct world *w, struct speaker *s, struct mk_reader in)
{
    static const struct world_program program = {speaker_boot, speaker_destroy};

    world_kill(w, LIAR);
    world_boot(w, LIAR, &program, s);
    FUZZ_CHECK(world_run_until(w, speaker_is_linked, s, PATIENCE_MS));
    for (unsigned step = 0; step < STEPS_MAX && in.n > 0 && !in.failed; step++) {
        const size_t which = mk_read_u8(&in) % (PROTOCOLS + 1);
        const struct mk_bytes message = mk_read_bytes(&in, mk_read_varint(&in));

        if (which < PROTOCOLS)
            speaker_say(s, which, message);
        world_run(w, which < PROTOCOLS ? STEP_MS : PAUSE_MS);
    }
    world_kill(w, LIAR);
    return !in.failed;
}

bool fuzz_conversations(const uint8_t *p, size_t n)
{
    static const struct world_program program = {committee_boot, committee_destroy};
    struct mk_reader in = {p, n};
    const uint8_t how = mk_read_u8(&in);
    struct speaker s = {(how & AS_STRANGER) != 0 ? &committee()->stranger
                                                 : &committee()->keys[LIAR],
                        (how & TO_SECOND) != 0};
    struct world *w = world_new(1);
    bool whole;

    world_hash_bytes(w,
                     false); /* nobody reads the hash, and each store begins with 1 MiB of zeros */
    for (unsigned i = 0; i < MEMBERS; i++)
        world_boot(w, i, &program, NULL);
    FUZZ_CHECK(world_run_until(w, committee_is_founded, w, PATIENCE_MS));
    committee_write(w, MK_STR("set before 1"));
    s.raft_id = committee_host(w, LIAR)->group->found.raft_id;
    whole = speaker_play(w, &s, in);
    committee_write(w, MK_STR("set after 1"));
    world_free(w);
    return whole;
}

/* --- what is said ----------------------------------------------------------------------------- */

static void conversations_make_message(struct fuzz_random *r, struct mk_buf *out,
                                       const struct protocol *p)
{
    const struct committee *c = committee();
    const struct fuzz_known known = {{c->ids, MK_COUNT(c->ids)}, c->roster.peers};
    struct mk_buf dossier = {0};

    if (p->opening == OPEN_HELLO && fuzz_below(r, 8) == 0) {
        fuzz_make_dossier(r, &dossier);
        mk_encode(out, p->type,
                  &(struct mk_member_message){mk_member_message_Testimony,
                                              .u.testimony = {true, mk_buf_bytes(&dossier)}});
        mk_buf_done(&dossier);
    } else if (p->type != NULL) {
        fuzz_make_known(p->type, r, &known, out);
    } else if (p->opening != OPEN_MESSAGE) {
        mk_frame_put_hello(out, mk_protocols, &MK_UNIVERSE, (uint8_t[MK_FRAME_INSTANCE]){1});
        mk_frame_put_header(out, MK_FRAME_READY, 0, 0);
    } else {
        mk_buf_put(out, &c->peers[LIAR], sizeof c->peers[LIAR]);
        fuzz_make_known(&mk_peer_type, r, &known, out);
        mk_buf_put_u64le(out, fuzz_odd_number(r));
        fuzz_make_datum(&mk_signature_type, r, out);
    }
}

void fuzz_make_conversations(struct fuzz_random *r, struct mk_buf *out)
{
    const bool reads = fuzz_below(r, 3) == 0;
    struct mk_buf message = {0};

    mk_buf_put_u8(out, (fuzz_below(r, 4) == 0 ? AS_STRANGER : 0) |
                           (fuzz_below(r, 2) == 0 ? TO_SECOND : 0));
    for (uint64_t left = STEPS_MAX / 2; left > 0; left--) {
        const size_t usual = !reads ? 0 : fuzz_below(r, 4) != 0 ? EXEC : PROTOCOLS - 1;
        const size_t which =
            fuzz_below(r, reads ? 8 : 2) != 0 ? usual : fuzz_below(r, PROTOCOLS + 1);

        mk_buf_clear(&message);
        if (which < PROTOCOLS)
            conversations_make_message(r, &message, &protocols[which]);
        mk_buf_put_u8(out, (uint8_t)which);
        mk_put_varint(out, message.n);
        mk_buf_put(out, message.p, message.n);
    }
    mk_buf_done(&message);
}
