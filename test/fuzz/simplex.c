/* simplex.c - one member of four sends any messages to the Simplex cores of the other three.
 *
 * The input is a sequence of steps: a control byte, a varint length and a message. The liar's votes
 * are signed for it, so that mutations get past the signature check. Afterwards the others must
 * still agree, commit, and become idle. */
#include "../unit/simplex_world.h"
#include "targets.h"

#define SIMPLEX_STEPS_MAX 24u
#define SIMPLEX_PATIENCE (500 * SX_TIMEOUT)

/* The control byte. Its lowest three bits are the receivers. */
#define SIMPLEX_ON_TIP 0x08u  /* the message is about the receiver's present view and chain */
#define SIMPLEX_RESTART 0x10u /* the receivers restart first */
#define SIMPLEX_TICKS(control) ((control) >> 5)

static void simplex_deliver(struct sx_node *to, unsigned control, struct mk_simplex_message m)
{
    struct mk_simplex_vote votes[MK_SIMPLEX_BATCH_MAX];
    bool on_tip = control & SIMPLEX_ON_TIP, proposes = m.body.tag == mk_simplex_body_Proposal;

    if (control & SIMPLEX_RESTART) {
        sx_stop(to);
        sx_start(to);
    }
    if (on_tip && proposes) {
        m.body.u.proposal.view = sx_status(to).view;
        m.body.u.proposal.parent = sx_tip(to).ref;
    }
    if (on_tip && m.body.tag == mk_simplex_body_Fetch)
        m.body.u.fetch.block = sx_tip(to).ref;
    for (size_t i = 0; i < m.votes.n; i++)
        votes[i] = sx_vote(to->w, 0, m.votes.v[i].says.kind,
                           on_tip && proposes ? sx_ref(to->w, m.body.u.proposal)
                                              : m.votes.v[i].says.block);
    m.votes.v = votes;
    sx_give(to, 0, m);
}

/* A fuzzer could copy the world's signatures from comparisons. They all end with a zero. */
static void simplex_prevent_forgery(const struct mk_simplex_message *m)
{
    for (size_t i = 0; i < m->certs.n; i++)
        for (size_t k = 1; k < m->certs.v[i].signatures.n; k++)
            ((struct mk_signature *)m->certs.v[i].signatures.v)[k].b[63] = 1;
}

bool fuzz_simplex(const uint8_t *p, size_t n)
{
    struct mk_reader r = {p, n, false};
    struct sx_world *w = sx_new(4, 3, 1);
    bool accepted = true;

    w->node[0].liar = true;
    w->busy = true;
    sx_heal(w);
    for (unsigned step = 0; step < SIMPLEX_STEPS_MAX && r.n > 0 && accepted; step++) {
        unsigned control = mk_read_u8(&r);
        struct mk_bytes bytes = mk_read_bytes(&r, (size_t)mk_read_varint(&r));
        struct mk_simplex_message m;

        accepted =
            !r.failed && mk_decode(&m, &mk_simplex_message_type, bytes, &w->arena, NULL) == 0;
        if (accepted)
            simplex_prevent_forgery(&m);
        for (unsigned i = 0; i < 3 && accepted; i++)
            if (control >> i & 1)
                simplex_deliver(&w->node[1 + i], control, m);
        sx_run(w, SIMPLEX_TICKS(control));
    }
    w->busy = false;
    FUZZ_CHECK(sx_commits(w, SIMPLEX_PATIENCE));
    FUZZ_CHECK(sx_rests(w, SIMPLEX_PATIENCE));
    FUZZ_CHECK(!w->forked && w->broken == NULL);
    sx_free(w);
    return accepted;
}

void fuzz_make_simplex(struct fuzz_random *r, struct mk_buf *out)
{
    for (uint64_t steps = 1 + fuzz_below(r, SIMPLEX_STEPS_MAX); steps > 0; steps--) {
        struct mk_simplex_ref ref = {1 + fuzz_below(r, 8), {{(uint8_t)fuzz_below(r, 2)}}};
        struct mk_simplex_block b = {.view = ref.view, .payload = MK_BYTES("ab", fuzz_below(r, 3))};
        struct mk_simplex_vote vote = {.says = {(uint8_t)fuzz_below(r, MK_SIMPLEX_KINDS), ref}};
        struct mk_signature signatures[3] = {0};
        struct mk_simplex_cert cert = {vote.says, 0x7, {signatures, 3}};
        struct mk_simplex_body bodies[] = {
            {mk_simplex_body_None},
            {mk_simplex_body_Proposal, .u.proposal = b},
            {mk_simplex_body_Repair},
            {mk_simplex_body_Fetch, .u.fetch = {ref, 0}},
            {mk_simplex_body_Chain, .u.chain = {{&b, 1}}},
        };
        struct mk_simplex_message m = {.certs = {&cert, fuzz_below(r, 8) == 0},
                                       .votes = {&vote, 1}};
        uint8_t control = (uint8_t)fuzz_u64(r);

        m.body = bodies[fuzz_below(r, sizeof bodies / sizeof *bodies)];
        mk_buf_put(out, &control, 1);
        mk_put_varint(out, mk_encoded_len(&mk_simplex_message_type, &m));
        mk_encode(out, &mk_simplex_message_type, &m);
    }
}
