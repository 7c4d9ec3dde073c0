/* tactics.c - see tactics.h. */
#include "tactics.h"

#include "arbitrary.h"
#include "group/core/core.h"
#include "group/simplex/driver_int.h"

#define BLOCKS_OF_A_FLOOD 8u /* in one tick */

/** An honest member's vote, which the liars learn and send back as their own. */
struct echo {
    struct mk_peer voter;
    struct mk_id instance;
    struct mk_simplex_statement says;
};

static struct liars *liars;
static struct mk_simplex_ops honest_ops, changed_ops;

static bool uses(const struct face *f, enum lie tactic)
{
    return (f->tactics >> tactic & 1) != 0;
}

static void count(enum lie tactic, bool arrives)
{
    liars->counts->told[tactic]++;
    liars->counts->chances[tactic] += arrives;
}

/* NULL: it is honest. */
static struct face *face_of(const struct mk_group *g)
{
    for (unsigned i = 0; liars != NULL && i < liars->n_faces; i++)
        if (face_group(liars, &liars->faces[i]) == g)
            return &liars->faces[i];
    return NULL;
}

static struct mk_simplex_vote vote(const struct mk_group *g, const struct mk_id *instance,
                                   struct mk_simplex_statement says)
{
    const struct mk_id digest = mk_simplex_digest(instance, &says);
    struct mk_simplex_vote v = {says};

    mk_sign(g->key, MK_ID_BYTES(&digest), &v.signature);
    return v;
}

static bool send_to(struct mk_group *g, const struct mk_peer *peer, struct mk_simplex_message msg)
{
    struct mk_member *m = mk_member_of_peer(g, peer);

    return m != NULL && mk_sx_send(m, &(struct mk_sx_message){mk_sx_message_Core, .u.core = msg});
}

/* The same proposal with an input of its own in place of the others', and with both votes. */
static bool propose_variant(struct mk_group *g, const struct mk_peer *to,
                            struct mk_simplex_message msg, uint8_t variant)
{
    struct mk_simplex_vote votes[2];
    struct mk_simplex_ref ref;
    struct mk_buf payload = {0};
    const uint8_t input[] = {mk_logged_Check, variant};
    bool sent;

    mk_sx_payload_put(&payload, MK_BYTES(input, sizeof input));
    msg.body.u.proposal.payload = mk_buf_bytes(&payload);
    ref = mk_simplex_block_ref(&msg.instance, &msg.body.u.proposal);
    votes[0] = vote(g, &msg.instance, (struct mk_simplex_statement){mk_simplex_kind_Notarize, ref});
    votes[1] = vote(g, &msg.instance, (struct mk_simplex_statement){mk_simplex_kind_Finalize, ref});
    msg.votes = (struct mk_simplex_votes){votes, MK_COUNT(votes)};
    sent = send_to(g, to, msg);
    mk_buf_done(&payload);
    return sent;
}

/* --- the core's messages ---------------------------------------------------------------------- */

/* true: the message must not leave as it is. */
static bool intercept(const struct face *f, const struct mk_sx_instance *in, unsigned peer,
                      const struct mk_simplex_message *msg)
{
    const bool proposes = msg->body.tag == mk_simplex_body_Proposal && peer < in->roster.peers.n;
    const bool is_victim = (f->victims >> peer % CLUSTER_MEMBERS_MAX & 1) != 0;

    if (uses(f, LIE_SILENCE) && is_victim)
        count(LIE_SILENCE, true);
    else if (uses(f, LIE_EQUIVOCATION) && proposes && is_victim)
        count(LIE_EQUIVOCATION,
              propose_variant(in->x->g, &in->peers[peer], *msg, (uint8_t)liars_draw(liars, 2)));
    else if (uses(f, LIE_CENSORSHIP) && proposes)
        count(LIE_CENSORSHIP, propose_variant(in->x->g, &in->peers[peer], *msg, 0));
    else if (uses(f, LIE_NO_BLOCKS) && (proposes || msg->body.tag == mk_simplex_body_Chain))
        count(LIE_NO_BLOCKS, true);
    else
        return false;
    return true;
}

static void changed_send(void *arg, unsigned peer, const struct mk_simplex_message *msg)
{
    const struct mk_sx_instance *in = arg;
    const struct face *f = face_of(in->x->g);

    if (f != NULL && intercept(f, in, peer, msg))
        return;
    honest_ops.send(arg, peer, msg);
    if (liars == NULL || f != NULL || peer >= in->roster.peers.n ||
        !mk_peer_eq(&in->peers[peer], &liars->c->peers[liars->faces[0].member]))
        return;
    for (size_t i = 0; i < msg->votes.n; i++)
        mk_buf_put(&liars->echoes,
                   &(struct echo){in->x->g->key->peer, msg->instance, msg->votes.v[i].says},
                   sizeof(struct echo));
}

static bool withholds(const struct mk_group *g, const struct mk_member_message *msg)
{
    const struct face *f = face_of(g);

    if (f == NULL || !uses(f, LIE_ONLY_ORDERING) || msg->tag == mk_member_message_Simplex)
        return false;
    count(LIE_ONLY_ORDERING, true);
    return true;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
struct mk_simplex *__real_mk_simplex_new(const struct mk_simplex_config *c);
struct mk_simplex *__wrap_mk_simplex_new(const struct mk_simplex_config *c);
bool __real_mk_member_send(struct mk_member *m, const struct mk_member_message *msg);
bool __wrap_mk_member_send(struct mk_member *m, const struct mk_member_message *msg);
void __real_mk_member_send_all(struct mk_group *g, const struct mk_member_message *msg);
void __wrap_mk_member_send_all(struct mk_group *g, const struct mk_member_message *msg);

bool __wrap_mk_member_send(struct mk_member *m, const struct mk_member_message *msg)
{
    return (m->up && withholds(m->g, msg)) || __real_mk_member_send(m, msg);
}

void __wrap_mk_member_send_all(struct mk_group *g, const struct mk_member_message *msg)
{
    if (!withholds(g, msg))
        __real_mk_member_send_all(g, msg);
}

struct mk_simplex *__wrap_mk_simplex_new(const struct mk_simplex_config *c)
{
    struct mk_simplex_config changed = *c;

    honest_ops = changed_ops = *c->ops;
    changed_ops.send = changed_send;
    changed.ops = &changed_ops;
    return __real_mk_simplex_new(&changed);
}
/* NOLINTEND(bugprone-reserved-identifier) */

/* --- all the time ----------------------------------------------------------------------------- */

static void echo_votes(struct liars *l, struct mk_group *g)
{
    const struct echo *v = (const void *)l->echoes.p;

    for (size_t i = 0; i < l->echoes.n / sizeof *v; i++) {
        const struct mk_simplex_vote own = vote(g, &v[i].instance, v[i].says);

        count(LIE_ALL_VOTES,
              send_to(g, &v[i].voter,
                      (struct mk_simplex_message){v[i].instance, .votes = {&own, 1}}));
    }
}

/* Blocks and votes for later views, and a finalization that has only its own signature. */
static void claim_later_views(struct liars *l, struct mk_group *g)
{
    const struct mk_sx_instance *in = g->simplex->current;
    const struct mk_peer *to = &in->peers[liars_draw(l, in->roster.peers.n)];
    const uint64_t view = mk_sx_status(g->simplex).view + liars_draw(l, 1ull << liars_draw(l, 20));
    struct mk_signature signatures[MK_ROSTER_MAX];
    const struct mk_simplex_cert cert = {{mk_simplex_kind_Finalize, {view, in->id}},
                                         (uint16_t)((1u << mk_sx_quorum(in)) - 1),
                                         {signatures, mk_sx_quorum(in)}};

    for (unsigned i = 0; i < BLOCKS_OF_A_FLOOD; i++)
        propose_variant(
            g, to,
            (struct mk_simplex_message){
                in->id, .body = {mk_simplex_body_Proposal, .u.proposal = {view + i, in->tip}}},
            (uint8_t)liars_draw(l, 256));
    for (size_t i = 0; i < cert.signatures.n; i++)
        signatures[i] = vote(g, &in->id, cert.says).signature;
    count(LIE_LATER_VIEWS, send_to(g, to, (struct mk_simplex_message){in->id, {&cert, 1}}));
}

/* Each kind in turn, and an old entry of anybody. */
static void log_anything(struct liars *l, struct mk_group *g)
{
    struct fuzz_random random = {liars_draw(l, UINT64_MAX)};
    struct arbitrary a = {&random, g->st, g->key};
    const struct mk_logged e = arbitrary_entry(&a, l->next_kind++ % mk_logged_type.n_fields);
    const struct mk_order_entry old =
        mk_order_entry(g, g->simplex->log.first + liars_draw(l, g->simplex->log.n + 1));

    face_log(l, g, LIE_ENTRIES, &e);
    if (old.is_input)
        (void)mk_sx_queue_own(g->simplex, MK_BYTES(old.bytes.p + 1, old.bytes.n - 1));
    mk_arena_done(&a.arena);
}

void tactics_tick(struct liars *l)
{
    for (const struct face *f = l->faces; f < l->faces + l->n_faces; f++) {
        struct mk_group *g = face_group(l, f);

        if (g == NULL || g->simplex->current == NULL || mk_state_founding(g->st) == NULL)
            continue;
        if (!g->simplex->seat.is_admitted) /* it votes at once on an empty disk */
            (void)mk_sx_seat_admit(g->simplex);
        if (uses(f, LIE_ALL_VOTES))
            echo_votes(l, g);
        if (uses(f, LIE_LATER_VIEWS) && liars_draw(l, 8) == 0)
            claim_later_views(l, g);
        if (uses(f, LIE_ENTRIES) && liars_draw(l, 4) == 0)
            log_anything(l, g);
    }
    mk_buf_clear(&l->echoes);
}

void tactics_draw(struct liars *l)
{
    for (struct face *f = l->faces; f < l->faces + l->n_faces; f++) {
        f->tactics = 0;
        f->victims = liars_draw(l, 3) == 0 ? ~0u : (unsigned)liars_draw(l, 1u << l->c->n);
        for (unsigned tactic = LIE_SILENCE; tactic < LIES; tactic++)
            f->tactics |= (unsigned)(liars_draw(l, 3) == 0) << tactic;
    }
}

void tactics_begin(struct liars *l)
{
    liars = l;
}
