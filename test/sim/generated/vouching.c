/* vouching.c - a liar's false answers to polls, which it signs, and its false read transactions.
 *
 * Liars that follow one rule tell the same lie, so their votes add up. */
#include "liar.h"

#include "group/group_int.h"
#include "group/readers/serve_int.h"
#include "net/net_int.h"

#include <internal/cause.h>
#include <mosaik/values.h>

#define VOUCHING_FLOOD 40u /* more votes than a client keeps of one member */
#define VOUCHING_RUN_MS 3600000u
#define VOUCHING_POLLS_MAX 4096u
#define VOUCHING_FIRST_MAX 4096u /* bytes of an answer that is kept */

enum forgery {
    FORGERY_ANSWER,
    FORGERY_OWN_ANSWER, /* each liar has another, as if the query read a clock */
    FORGERY_REFUSAL,
    FORGERY_STALE, /* the first answer that it gave to this query, at the present entry */
    FORGERY_DATE,  /* the true answer, at an entry and a time to come */
    FORGERY_EPOCH,
    FORGERY_NEEDS_QUORUM,
    FORGERY_SIGNATURE,
    FORGERY_UNSIGNED,
    FORGERY_SEVERAL, /* the first liar contradicts; the others agree, and then bury that vote */
    FORGERIES
};

/* A poll that a liar was given, and its first answer to it. */
struct polled {
    const struct mk_conv *conv; /* it may have been freed */
    uint64_t id;
    struct mk_id deployment, query;
    struct mk_buf first;
};

static struct polled polls[VOUCHING_POLLS_MAX]; /* the newest ones, as a ring */
static uint64_t n_polls;

void vouching_note(const struct liar *l, const struct mk_conv *c, const struct mk_exec_poll *poll)
{
    struct polled *p = &polls[n_polls++ % VOUCHING_POLLS_MAX];

    mk_buf_done(&p->first);
    *p = (struct polled){c, poll->id, l->g->deployment, mk_hash(poll->query)};
}

/* age 0 is the newest. NULL: there are no more. */
static struct polled *vouching_poll(uint64_t age)
{
    return age < mk_min(n_polls, VOUCHING_POLLS_MAX)
               ? &polls[(n_polls - 1 - age) % VOUCHING_POLLS_MAX]
               : NULL;
}

/* NULL: it is forgotten, or came before the plan. */
static struct polled *vouching_find(const struct mk_conv *c, uint64_t id)
{
    struct polled *p;

    for (uint64_t age = 0; (p = vouching_poll(age)) != NULL; age++)
        if (p->conv == c && p->id == id)
            break;
    return p;
}

static struct mk_bytes vouching_first_answer(const struct polled *like, struct mk_bytes present)
{
    struct mk_bytes first = present;
    const struct polled *p;

    for (uint64_t age = 0; (p = vouching_poll(age)) != NULL; age++)
        if (p->first.n > 0 && mk_id_eq(&p->query, &like->query) &&
            mk_id_eq(&p->deployment, &like->deployment))
            first = mk_buf_bytes(&p->first);
    return first;
}

static void vouching_say(struct mk_conv *c, uint64_t id, unsigned step, struct mk_bytes answer)
{
    const struct mk_exec_answer a = {id, (uint8_t)step, {.answer = answer}};
    struct mk_arena arena = {0};

    liar_send(c, mk_encode_in(&arena, &mk_exec_answer_type, &a));
    mk_arena_done(&arena);
}

static void vouching_send(struct mk_conv *c, uint64_t id, const struct mk_vouch *v)
{
    struct mk_arena arena = {0};

    vouching_say(c, id, MK_EXEC_STEP_VOUCH, mk_encode_in(&arena, &mk_vouch_type, v));
    mk_arena_done(&arena);
}

static void vouching_sign(struct mk_vouch *io, const struct liar *l, const struct polled *p)
{
    const struct mk_vouch_subject subject = {l->g->deployment, *mk_link_peer(p->conv->link),
                                             p->query, mk_hash(io->outcome)};
    const struct mk_head head = mk_vouch_head(&subject, io->epoch, io->entry, io->time_ms);

    io->signature.some = true;
    mk_head_sign(l->g->key, &head, &io->signature.v);
}

/* The last byte is of the total, or of the second map's version. A refusal becomes an answer. */
static struct mk_bytes vouching_falsify(struct mk_bytes pc, unsigned by, struct mk_arena *arena)
{
    const struct mk_outcome *truth = mk_decode_in(arena, &mk_outcome_type, pc);
    struct mk_buf answer = {0};

    mk_buf_put(&answer, truth->answer.p, truth->answer.n);
    if (answer.n > 0)
        answer.p[answer.n - 1] ^= (uint8_t)by;
    return mk_encode_in(arena, &mk_outcome_type,
                        &(struct mk_outcome){.answer = mk_arena_keep_bytes(arena, &answer)});
}

static struct mk_bytes vouching_refusal(struct mk_arena *arena)
{
    struct mk_buf pc = {0};

    mk_outcome_put_tagged(&pc, MK_EREFUSED, "no", MK_TAG_OF(NONE));
    return mk_arena_keep_bytes(arena, &pc);
}

static void vouching_send_several(struct liar *l, struct mk_conv *c, const struct polled *p,
                                  struct mk_vouch v, struct mk_arena *arena)
{
    const bool is_first = l->i == (unsigned)__builtin_ctz(l->plan->liars);
    const struct mk_bytes truth = v.outcome;

    if (!is_first)
        vouching_send(c, p->id, &v);
    v.signature.some = false;
    for (unsigned i = 1; i <= VOUCHING_FLOOD; i++) {
        const struct mk_exec_answer a = {p->id, MK_EXEC_STEP_VOUCH};
        struct message m = {CHANNEL_ANSWERS, .answer = a};

        v.outcome = vouching_falsify(truth, i, arena);
        m.answer.outcome.answer = mk_encode_in(arena, &mk_vouch_type, &v);
        liar_send_later(l, c, message_encode(&m, arena), is_first ? 0 : 100 + i);
    }
}

void vouching_forge(struct liar *l, struct mk_conv *c, const struct rule *r,
                    const struct mk_exec_answer *a, struct mk_arena *arena)
{
    const enum forgery forgery = r->variant % FORGERIES;
    struct polled *p = vouching_find(c, a->id);
    struct mk_vouch v;

    if (p == NULL || mk_decode(&v, &mk_vouch_type, a->outcome.answer, arena, NULL) != 0)
        return;
    if (p->first.n == 0 && v.outcome.n <= VOUCHING_FIRST_MAX)
        mk_buf_put(&p->first, v.outcome.p, v.outcome.n);
    if (forgery == FORGERY_SEVERAL) {
        vouching_send_several(l, c, p, v, arena);
        return;
    }
    if (forgery == FORGERY_ANSWER || forgery == FORGERY_UNSIGNED || forgery == FORGERY_OWN_ANSWER)
        v.outcome =
            vouching_falsify(v.outcome, forgery == FORGERY_OWN_ANSWER ? 1 + l->i : 1, arena);
    if (forgery == FORGERY_REFUSAL)
        v.outcome = vouching_refusal(arena);
    if (forgery == FORGERY_STALE)
        v.outcome = vouching_first_answer(p, v.outcome);
    v.entry += forgery == FORGERY_DATE ? r->ms : 0;
    v.time_ms += forgery == FORGERY_DATE ? r->ms : 0;
    v.epoch += forgery == FORGERY_EPOCH;
    v.needs_quorum |= forgery == FORGERY_NEEDS_QUORUM;
    vouching_sign(&v, l, p);
    v.signature.v.b[0] ^= forgery == FORGERY_SIGNATURE;
    v.signature.some = forgery != FORGERY_UNSIGNED;
    vouching_send(c, a->id, &v);
}

void vouching_pretend(struct mk_conv *c, uint64_t id)
{
    struct mk_buf step = {0};

    mk_put_varint(&step, VOUCHING_RUN_MS);
    mk_buf_put_u8(&step, 0);
    vouching_say(c, 0, MK_EXEC_STEP_DEFERS, MK_BYTES(NULL, 0));
    vouching_say(c, id, MK_EXEC_STEP_BEGUN, mk_buf_bytes(&step));
    mk_buf_done(&step);
}

static const struct rule *vouching_rule_of(const struct mk_serve *s)
{
    mk_list_each_of (const struct liar, l, &liars, node) {
        if (l->plan != NULL && l->g->serve == s)
            return liar_rule(l, kinds_find(FAMILY_HELD, held_request_Hello));
    }
    return NULL;
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(mk_serve_accept) __real_mk_serve_accept, __wrap_mk_serve_accept;

/* It says that it lacks the transaction, or serves the present version in its place. */
unsigned __wrap_mk_serve_accept(struct mk_serve *s, struct mk_conv *c,
                                const struct mk_surface_hello *hello, char detail[MK_REASON_MAX])
{
    const struct rule *r = hello->from.tag == mk_from_Held ? vouching_rule_of(s) : NULL;
    struct mk_surface_hello other = *hello;

    if (r != NULL && r->action == ACTION_refuse)
        other.from.u.held.transaction = (struct mk_id){0};
    if (r != NULL && r->action == ACTION_pretend)
        other.from = (struct mk_from){mk_from_Lookups};
    return __real_mk_serve_accept(s, c, &other, detail);
}
/* NOLINTEND(bugprone-reserved-identifier) */
