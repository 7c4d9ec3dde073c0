/* answers.c - lies in the answers to queries, and in read transactions. Each signature is real, so
 * a client notices only by comparing members, or by checking versions. A lie is noted only where it
 * differs from the truth. */
#include "lies.h"

#include "group/readers/held.h"
#include "group/readers/serve_int.h"
#include "group/requests/query.h"

#include <mosaik/values.h>

#define ANSWERS_KEPT_MAX 64u

/* The first outcome of each query since the lies about the past began. */
static struct {
    struct mk_id query;
    struct mk_buf outcome;
} answers_first[ANSWERS_KEPT_MAX];
static size_t answers_kept;

static struct mk_bytes answers_recall(const struct mk_id *query, struct mk_bytes outcome)
{
    for (size_t i = 0; i < answers_kept; i++)
        if (mk_id_eq(&answers_first[i].query, query))
            return mk_buf_bytes(&answers_first[i].outcome);
    if (answers_kept < ANSWERS_KEPT_MAX) {
        answers_first[answers_kept].query = *query;
        mk_buf_clear(&answers_first[answers_kept].outcome);
        mk_buf_put(&answers_first[answers_kept++].outcome, outcome.p, outcome.n);
    }
    return outcome;
}

/* Changes the last byte, but not to 0, so that a varint stays well formed. */
static struct mk_bytes answers_forge(struct mk_bytes pc, struct mk_arena *arena)
{
    struct mk_outcome outcome;
    struct mk_buf answer = {0};

    if (mk_decode(&outcome, &mk_outcome_type, pc, arena, NULL) != 0 || outcome.answer.n == 0)
        return pc;
    mk_buf_put(&answer, outcome.answer.p, outcome.answer.n);
    answer.p[answer.n - 1] ^= answer.p[answer.n - 1] == 1 ? 2u : 1u;
    outcome.answer = mk_arena_keep_bytes(arena, &answer);
    return mk_encode_in(arena, &mk_outcome_type, &outcome);
}

/* Returns the lie that it has put into *io, or 0. */
static unsigned answers_falsify(struct mk_vouch *io, const struct mk_query *q,
                                struct mk_arena *arena)
{
    struct mk_group *g = q->x->g;
    const unsigned lie =
        lies_of(g->env) & (q->polled.begins ? LIE(rewinds) : LIE(forges) | LIE(repeats));
    const struct mk_bytes truth = io->outcome;
    struct mk_vouch_subject subject = {g->deployment, *mk_link_peer(q->x->conv->link),
                                       mk_hash(MK_BYTES(q->p, q->n))};
    struct mk_head head;

    if ((lies_of(g->env) & (LIE(repeats) | LIE(rewinds))) == 0)
        answers_kept = 0;
    if (lie == 0)
        return 0;
    io->outcome = (lie & LIE(forges)) != 0 ? answers_forge(truth, arena)
                                           : answers_recall(&subject.query, truth);
    subject.outcome = mk_hash(io->outcome);
    if (lie == LIE(rewinds)) /* so that a client that believes it can also read there */
        (void)mk_held_keep(g->serve, &subject.outcome, &g->key->peer, /* is_again= */ true);
    head = mk_vouch_head(&subject, io->epoch, io->entry, io->time_ms);
    io->signature.some = true;
    mk_head_sign(g->key, &head, &io->signature.v);
    return mk_bytes_eq(io->outcome, truth) ? 0 : lie;
}

static const struct mk_query *answers_find(const struct mk_exec_conv *x, uint64_t id)
{
    mk_list_each_of (const struct mk_query, q, &x->polled, polled.of_client) {
        if (q->id == id)
            return q;
    }
    return NULL;
}

REPLACE(void, mk_exec_plain, struct mk_exec_conv *x, uint64_t id, unsigned step, struct mk_bytes pc)
{
    const struct mk_query *q = step == MK_EXEC_STEP_VOUCH ? answers_find(x, id) : NULL;
    struct mk_arena arena = {0};
    struct mk_outcome outcome;
    struct mk_vouch vouch;

    if (q != NULL && mk_decode(&outcome, &mk_outcome_type, pc, &arena, NULL) == 0 &&
        mk_decode(&vouch, &mk_vouch_type, outcome.answer, &arena, NULL) == 0) {
        lies_note(answers_falsify(&vouch, q, &arena));
        outcome.answer = mk_encode_in(&arena, &mk_vouch_type, &vouch);
        pc = mk_encode_in(&arena, &mk_outcome_type, &outcome);
    }
    __real_mk_exec_plain(x, id, step, pc);
    mk_arena_done(&arena);
}

/* Is a later version of that map certified than the transaction has? */
static bool answers_is_outdated(struct mk_serve *s, const struct mk_surface_hello *hello)
{
    struct mk_surfaces *surfaces = s->host->surfaces(s->host);
    const struct mk_surface *map =
        surfaces != NULL ? mk_surfaces_find(surfaces, &hello->surface) : NULL;
    struct mk_serve_reader probe = {.surface = map != NULL ? (unsigned)(map - surfaces->v) : 0};
    const struct mk_certificate *newest;
    char detail[MK_REASON_MAX];

    if (map == NULL || mk_held_attach(s, &probe, &hello->from.u.held.transaction, detail) != 0)
        return false;
    newest = s->host->certificate(s->host, probe.surface);
    return probe.served->certified && newest != NULL &&
           newest->head.index > probe.served->certificate.head.index;
}

REPLACE(unsigned, mk_serve_accept, struct mk_serve *s, struct mk_conv *c,
        const struct mk_surface_hello *hello, char detail[MK_REASON_MAX])
{
    struct mk_surface_hello other = *hello;

    if (hello->from.tag == mk_from_Held && answers_is_outdated(s, hello) &&
        lies_tell(s->env, LIE(swaps)))
        other.from =
            (struct mk_from){hello->from.u.held.of_ranges ? mk_from_Ranges : mk_from_Lookups};
    return __real_mk_serve_accept(s, c, &other, detail);
}
