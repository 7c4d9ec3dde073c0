/* alter.c - see alter.h. */
#include "alter.h"

#include "base/assert.h"
#include "collections/certificate.h"
#include "group/group_int.h"
#include "group/simplex/driver_int.h"
#include "state/admissions.h"
#include "state/readings.h"
#include "state/skips.h"
#include "state/statements.h"
#include "state/writes.h"

#include <string.h>

struct alter_seq {
    uint8_t *v;
    size_t n;
};

typedef void alter_visitor(void *arg, const struct mk_type *t, void *value);

/* Visits the parts of a value, and then the value. */
static void alter_walk(const struct mk_type *t, void *value, alter_visitor *visit, void *arg)
{
    uint8_t *bytes = value;

    for (size_t i = 0; i < t->n_fields && t->kind != MK_KIND_U8; i++)
        if (t->kind == MK_KIND_STRUCT || t->fields[i].tag == *(uint32_t *)value)
            alter_walk(t->fields[i].type, bytes + t->fields[i].offset, visit, arg);
    if (t->kind == MK_KIND_OPTION && *(bool *)value)
        alter_walk(t->inner, bytes + t->offset, visit, arg);
    if (t->kind == MK_KIND_SEQ) {
        struct alter_seq seq;

        memcpy(&seq, value, sizeof seq);
        for (size_t i = 0; i < seq.n; i++)
            alter_walk(t->inner, seq.v + i * t->inner->size, visit, arg);
    }
    visit(arg, t, value);
}

/* --- fields ----------------------------------------------------------------------------------- */

static uint64_t alter_below(const struct alterer *a, uint64_t n)
{
    return fuzz_below(a->random, n);
}

void alter_invent(const struct alterer *a, const struct mk_type *t, void *ret)
{
    const struct fuzz_known known = {{&a->g->deployment, 1}, mk_group_roster(a->g)->peers};
    struct mk_buf pc = {0};

    fuzz_make_known(t, a->random, &known, &pc);
    MK_ASSERT(mk_decode(ret, t, mk_arena_bytes(a->arena, mk_buf_bytes(&pc)), a->arena, NULL) == 0);
    mk_buf_done(&pc);
}

/* A value near the true one passes more checks. */
static void alter_number(const struct alterer *a, uint64_t *io)
{
    const uint64_t step = 1 + alter_below(a, UINT64_C(1) << 3 * alter_below(a, 5));
    const uint64_t choices[] = {*io + step, *io + step, *io - step, fuzz_odd_number(a->random)};

    *io = choices[alter_below(a, MK_COUNT(choices))];
}

/* The last way keeps a block's payload valid: it adds a bare mark. */
static void alter_bytes(const struct alterer *a, struct mk_bytes *io)
{
    uint8_t *copy = mk_arena_take(a->arena, io->n + sizeof(uint32_t));
    const uint64_t way = io->n > 0 ? alter_below(a, 4) : 3;

    memset(copy + io->n, 0, sizeof(uint32_t));
    if (io->n > 0)
        memcpy(copy, io->p, io->n);
    if (way == 0)
        copy[alter_below(a, io->n)] ^= 1;
    *io = MK_BYTES(copy, way == 0   ? io->n
                         : way == 1 ? alter_below(a, 2) * alter_below(a, io->n)
                                    : io->n + sizeof(uint32_t));
}

static void alter_leaf(const struct alterer *a, const struct mk_type *t, void *io)
{
    struct alter_seq seq;

    if (t->kind == MK_KIND_U64) {
        alter_number(a, io);
    } else if (t->kind == MK_KIND_BOOL) {
        *(bool *)io = !*(bool *)io;
    } else if (t->kind == MK_KIND_ID || t->kind == MK_KIND_ARRAY) {
        ((uint8_t *)io)[alter_below(a, t->size)] ^= 1;
    } else if (t->kind == MK_KIND_BYTES) {
        alter_bytes(a, io);
    } else if (t->kind == MK_KIND_SEQ) {
        memcpy(&seq, io, sizeof seq);
        seq.n = seq.n > 0 ? alter_below(a, seq.n) : 0;
        memcpy(io, &seq, sizeof seq);
    } else {
        alter_invent(a, t, io);
    }
}

struct alter_choice {
    const struct alterer *a;
    const struct mk_type *type;
    void *value;
    uint64_t seen;
};

static void alter_consider(void *arg, const struct mk_type *t, void *value)
{
    struct alter_choice *c = arg;

    if (t->kind == MK_KIND_STRUCT || t->kind == MK_KIND_ENUM || alter_below(c->a, ++c->seen) != 0)
        return;
    c->type = t;
    c->value = value;
}

void alter_field(const struct alterer *a, const struct mk_type *t, void *io)
{
    struct alter_choice c = {a};

    alter_walk(t, io, alter_consider, &c);
    if (c.type != NULL)
        alter_leaf(a, c.type, c.value);
}

/* --- signatures ------------------------------------------------------------------------------- */

static bool alter_is_self(const struct mk_group *g, const struct mk_peer *peer)
{
    return mk_peer_eq(peer, &g->key->peer);
}

static void alter_sign_head(struct mk_group *g, void *io)
{
    struct mk_head_signature *s = io;

    mk_head_sign(g->key, &s->head, &s->signature);
}

static void alter_sign_seal(struct mk_group *g, void *io)
{
    struct mk_log_seal *s = io;

    mk_log_point_sign(g->key, &s->point, &s->signature);
}

static void alter_sign_vote(struct mk_group *g, void *io)
{
    struct mk_simplex_vote *v = io;
    struct mk_id digest;

    if (g->simplex == NULL || g->simplex->current == NULL)
        return;
    digest = mk_simplex_digest(&g->simplex->current->id, &v->says);
    mk_sign(g->key, MK_ID_BYTES(&digest), &v->signature);
}

static void alter_sign_write(struct mk_group *g, void *io)
{
    struct mk_signed_write *w = io;

    if (alter_is_self(g, &w->sender))
        mk_write_sign(w, g->key, &g->deployment);
}

static void alter_sign_claim(struct mk_group *g, void *io)
{
    struct mk_signed_claim *c = io;

    if (alter_is_self(g, &c->member))
        *c = mk_statement_sign(g->st, g->key, c->claim).u.statement;
}

static void alter_sign_reading(struct mk_group *g, void *io)
{
    struct mk_advance *r = io;

    if (alter_is_self(g, &r->peer))
        *r = mk_reading_sign(g->st, g->key, r->unix_ms);
}

static void alter_sign_ballot(struct mk_group *g, void *io)
{
    struct mk_skip_ballot *b = io;

    if (alter_is_self(g, &b->member))
        mk_skip_ballot_sign(b, g->key, &g->deployment);
}

/* A share does not name its writer. The real code has just signed one, so that is the writer. */
static struct mk_peer last_admitted;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(mk_admit_sign) __real_mk_admit_sign, __wrap_mk_admit_sign;

struct mk_admit_share __wrap_mk_admit_sign(const struct mk_key *key, const struct mk_id *deployment,
                                           const struct mk_peer *writer, uint64_t until_ms)
{
    last_admitted = *writer;
    return __real_mk_admit_sign(key, deployment, writer, until_ms);
}
/* NOLINTEND(bugprone-reserved-identifier) */

static void alter_sign_share(struct mk_group *g, void *io)
{
    struct mk_admit_share *s = io;

    if (alter_is_self(g, &s->member))
        *s = mk_admit_sign(g->key, &g->deployment, &last_admitted, s->until_ms);
}

/* Each struct that has a signature. Those without a function keep the one that they have. */
static const struct alter_signer {
    const struct mk_type *type;
    void (*sign)(struct mk_group *g, void *io);
} signers[] = {
    {&mk_head_signature_type, alter_sign_head},
    {&mk_log_seal_type, alter_sign_seal},
    {&mk_simplex_vote_type, alter_sign_vote},
    {&mk_signed_write_type, alter_sign_write},
    {&mk_signed_claim_type, alter_sign_claim},
    {&mk_advance_type, alter_sign_reading},
    {&mk_skip_ballot_type, alter_sign_ballot},
    {&mk_admit_share_type, alter_sign_share},
    /* One of a quorum's. */
    {&mk_peer_signature_type},
    /* Only on Raft, or in a roster change or a recovery, which no simulated run has. */
    {&mk_signed_seat_type},
    {&mk_change_signature_type},
    {&mk_sx_restart_type},
    {&mk_sx_wish_type},
    /* In a client's report. */
    {&mk_signed_answer_type},
    /* An operator's. */
    {&mk_deployment_type},
};

static const struct alter_signer *alter_signer_of(const struct mk_type *t)
{
    for (size_t i = 0; i < MK_COUNT(signers); i++)
        if (signers[i].type == t)
            return &signers[i];
    return NULL;
}

static void alter_sign_one(void *g, const struct mk_type *t, void *value)
{
    const struct alter_signer *s = alter_signer_of(t);

    if (s != NULL && s->sign != NULL)
        s->sign(g, value);
}

void alter_sign(const struct alterer *a, const struct mk_type *t, void *io)
{
    alter_walk(t, io, alter_sign_one, a->g);
}

const struct mk_type *alter_find_unlisted(const struct mk_type *t)
{
    const struct mk_type *found = t->inner != NULL ? alter_find_unlisted(t->inner) : NULL;

    for (size_t i = 0; i < t->n_fields && t->kind != MK_KIND_U8 && found == NULL; i++) {
        if (t->kind == MK_KIND_STRUCT && t->fields[i].type == &mk_signature_type &&
            alter_signer_of(t) == NULL)
            return t;
        found = alter_find_unlisted(t->fields[i].type);
    }
    return found;
}
