/* vouches.c - what a lying member answers to a client's poll: the client still gets the truth.
 *
 * The liar is one of four, is asked first, and is nearer than the others. The first byte says what
 * the client wants. Each step is a byte of flags, and a pc(Vouch) with its length before it. */
#include "targets.h"

#include "group/group_int.h"
#include "group/requests/exec.h"
#include "reader/poll_int.h"
#include "toy.h"

#include <mosaik/values.h>

#include <stdio.h>

#define VOUCHES_MEMBERS 4u
#define VOUCHES_LIAR 3u
#define VOUCHES_NODE 30u
#define VOUCHES_STEPS 48u
#define VOUCHES_MS 20000u
#define VOUCHES_QUERY mk_str_bytes(MK_STR("get a"))

#define VOUCHES_WITH_PROOF 1u /* bit of the first byte */
#define VOUCHES_SIGNED 1u     /* bits of a step's */
#define VOUCHES_PRESENT 2u    /* its epoch and time are true, and its entry is near the true one */

struct vouches_client {
    struct cluster *c;
    struct mk_key key;
    struct mk_net *net;
    struct mk_dial dials[VOUCHES_MEMBERS];
    struct mk_reader_memory *memory;
    struct mk_client *client;
    struct mk_polling polling;
};

static void vouches_answered(struct mk_polling *p, int status, const struct mk_poll_result *r,
                             const struct mk_fault *fault)
{
    struct cluster *c = mk_container_of(p, struct vouches_client, polling)->c;
    uint64_t highest = 0;

    if (status != 0)
        fuzz_broken(fault->text, __FILE__, __LINE__);
    for (unsigned i = 0; i < VOUCHES_MEMBERS; i++)
        highest = mk_max(highest, mk_state_index(cluster_group(c, i)->st));
    FUZZ_CHECK(r->vouched == MK_VOUCHED_CERTIFIED && r->entry <= highest);
    FUZZ_CHECK(mk_bytes_eq(r->outcome->answer, MK_BYTES("1", 1)));
    FUZZ_CHECK(r->certificate == NULL || r->certificate->signatures.n >= 3);
    for (size_t i = 0; r->certificate != NULL && i < r->certificate->signatures.n; i++) {
        const struct mk_peer_signature *s = &r->certificate->signatures.v[i];

        FUZZ_CHECK(mk_head_verify(&r->certificate->head, &s->peer, &s->signature) == 0);
    }
}

static bool vouches_is_answered(void *x)
{
    return ((struct vouches_client *)x)->polling.impl == NULL;
}

static void vouches_poll(struct vouches_client *x, bool with_proof)
{
    const struct mk_poll_options o = {.with_proof = with_proof, .timeout_ms = VOUCHES_MS};

    FUZZ_CHECK(mk_client_poll(x->client, &x->polling, VOUCHES_QUERY, &o) == 0);
}

static void vouches_open(struct vouches_client *x)
{
    struct cluster *c = x->c;
    struct mk_env *e = world_node(c->w, VOUCHES_NODE);
    const struct mk_component component = {c->deployment, c->stable_id, c->roster,
                                           .trust = cluster_trust(c)};

    cluster_key(&x->key, VOUCHES_MEMBERS);
    mk_env_vouch(e, &x->key.peer);
    FUZZ_CHECK(mk_net_open(e, &x->net, &(struct mk_net_options){&x->key, MK_UNIVERSE, true}) == 0);
    for (unsigned i = 0; i < VOUCHES_MEMBERS; i++) {
        char address[32];

        (void)snprintf(address, sizeof address, "n%u:7000", i);
        mk_net_dial(x->net, &x->dials[i], &c->peers[i], address);
    }
    x->memory = mk_reader_memory_new(&c->roster);
    FUZZ_CHECK(mk_client_open(e, x->net, &x->client, &component, x->memory, NULL) == 0);
    vouches_poll(x, /* with_proof= */ false);
    FUZZ_CHECK(world_run_until(c->w, vouches_is_answered, x, VOUCHES_MS));
}

static void vouches_ignore(struct mk_conv *c, struct mk_bytes m)
{
    mk_conv_consumed(c, m.n);
}

/* NULL: the client has left it. */
static struct mk_conv *vouches_liars_conv(struct cluster *c)
{
    mk_list_each_of (struct mk_exec_conv, x, &cluster_group(c, VOUCHES_LIAR)->exec.clients, node)
        return x->conv;
    return NULL;
}

/* From now on the input speaks for the liar. */
static void vouches_take_over(struct vouches_client *x)
{
    static struct mk_conv_cbs deaf;
    struct mk_conv *conv;

    world_run(x->c->w, 20);
    FUZZ_CHECK(mk_poll_member_connect(&x->client->polls->members[VOUCHES_LIAR]));
    mk_poll_members_prefer(x->client->polls, 1u << VOUCHES_LIAR);
    world_run(x->c->w, 20);
    conv = vouches_liars_conv(x->c);
    deaf = *conv->cbs;
    deaf.message = vouches_ignore;
    conv->cbs = &deaf;
    for (unsigned i = 0; i < VOUCHES_LIAR; i++)
        world_link(x->c->w, i, VOUCHES_NODE, (struct world_link){5000 + 9000 * i, 6000 + 9000 * i});
}

static struct mk_bytes vouches_polish(const struct vouches_client *x, unsigned flags,
                                      struct mk_bytes pc, struct mk_arena *arena)
{
    const struct mk_group *g = cluster_group(x->c, VOUCHES_LIAR);
    struct mk_vouch *v = mk_decode_in(arena, &mk_vouch_type, pc);

    if (v == NULL)
        return pc;
    if ((flags & VOUCHES_PRESENT) != 0) {
        v->epoch = 1;
        v->entry = mk_state_index(g->st) + v->entry % 2;
        v->time_ms = mk_state_time_ms(g->st);
    }
    if ((flags & VOUCHES_SIGNED) != 0) {
        const struct mk_vouch_subject subject = {g->deployment, x->key.peer, mk_hash(VOUCHES_QUERY),
                                                 mk_hash(v->outcome)};
        const struct mk_head head = mk_vouch_head(&subject, v->epoch, v->entry, v->time_ms);

        v->signature.some = true;
        mk_head_sign(g->key, &head, &v->signature.v);
    }
    return mk_encode_in(arena, &mk_vouch_type, v);
}

static void vouches_say(const struct vouches_client *x, unsigned flags, struct mk_bytes pc)
{
    struct mk_conv *conv = vouches_liars_conv(x->c);
    struct mk_arena arena = {0};
    const struct mk_exec_answer a = {x->client->polls->ids,
                                     MK_EXEC_STEP_VOUCH,
                                     {.answer = vouches_polish(x, flags, pc, &arena)}};

    if (conv != NULL && pc.n <= MK_ANSWER_MAX)
        (void)mk_conv_send_datum(conv, &mk_exec_answer_type, &a);
    mk_arena_done(&arena);
}

bool fuzz_vouches(const uint8_t *p, size_t n)
{
    struct vouches_client x = {
        cluster_new(&(struct cluster_options){1, VOUCHES_MEMBERS, .trust = MK_TRUST_MAJORITY}),
        .polling.cb = vouches_answered};
    struct mk_reader in = {p, n};

    world_hash_bytes(x.c->w, false);
    FUZZ_CHECK(cluster_until_ready(x.c, VOUCHES_MS) && cluster_set(x.c, "a", "1", VOUCHES_MS) == 0);
    vouches_open(&x);
    vouches_take_over(&x);
    vouches_poll(&x, (mk_read_u8(&in) & VOUCHES_WITH_PROOF) != 0);
    for (unsigned step = 0; step < VOUCHES_STEPS && in.n > 0 && !in.failed; step++) {
        const unsigned flags = mk_read_u8(&in);

        vouches_say(&x, flags, mk_read_bytes(&in, mk_read_varint(&in)));
        world_run(x.c->w, 1);
    }
    FUZZ_CHECK(world_run_until(x.c->w, vouches_is_answered, &x, VOUCHES_MS));
    mk_client_close(x.client);
    mk_net_close(x.net);
    mk_reader_memory_free(x.memory);
    cluster_free(x.c);
    return !in.failed;
}

void fuzz_make_vouches(struct fuzz_random *r, struct mk_buf *out)
{
    mk_buf_put_u8(out, (uint8_t)fuzz_below(r, 2));
    for (unsigned step = 0; step < VOUCHES_STEPS; step++) {
        const uint8_t digit = (uint8_t)('1' + fuzz_below(r, 4));
        struct mk_vouch v = {1, fuzz_odd_number(r), fuzz_odd_number(r), fuzz_below(r, 4) == 0};
        struct mk_buf outcome = {0}, pc = {0};

        if (fuzz_below(r, 16) == 0)
            fuzz_make_datum(&mk_outcome_type, r, &outcome);
        else
            mk_encode(&outcome, &mk_outcome_type, &(struct mk_outcome){.answer = {&digit, 1}});
        v.outcome = mk_buf_bytes(&outcome);
        mk_encode(&pc, &mk_vouch_type, &v);
        mk_buf_put_u8(out, (uint8_t)fuzz_below(r, 4));
        mk_put_varint(out, pc.n);
        mk_buf_put(out, pc.p, pc.n);
        mk_buf_done(&outcome);
        mk_buf_done(&pc);
    }
}
