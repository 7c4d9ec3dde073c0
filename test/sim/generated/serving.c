/* serving.c - what a liar says to a client's request, and whether it relays a write, which does not
 * depend on what it says. */
#include "liar.h"

#include "group/group_int.h"
#include "group/requests/exec.h"
#include "net/net_int.h"

#include <string.h>

#define SERVING_GIVEN_BYTES (8u << 20) /* beyond which the oldest are forgotten */

/* A write that a liar was given. */
struct given {
    struct mk_timer timer;
    struct mk_list node;
    struct liar *l;
    unsigned left, ms; /* of its relays */
    struct mk_buf input;
};

static struct mk_list givens = {&givens, &givens}; /* the oldest first */
static size_t given_bytes;
static struct mk_conv_cbs real_cbs, lying_cbs;

static void serving_relay(struct mk_timer *t)
{
    struct given *w = mk_container_of(t, struct given, timer);
    struct mk_env *e = w->l->g->env;

    if (w->l->plan != NULL)
        liar_relay(w->l, mk_buf_bytes(&w->input));
    if (--w->left > 0)
        mk_timer_start(e, t, mk_now(e) + w->ms * MK_MS);
}

static void serving_forget(struct given *w)
{
    given_bytes -= sizeof *w + w->input.cap;
    mk_timer_stop(&w->timer);
    mk_list_del(&w->node);
    mk_buf_done(&w->input);
    mk_free(w);
}

static void serving_keep(struct liar *l, const struct mk_signed_write *write, const struct rule *r)
{
    struct given *w = mk_alloc(sizeof *w);

    mk_list_each_of (struct given, oldest, &givens, node) {
        if (given_bytes <= SERVING_GIVEN_BYTES)
            break;
        serving_forget(oldest);
    }
    *w = (struct given){.timer.cb = serving_relay, .l = l, .left = r->n, .ms = r->ms};
    mk_list_add_tail(&givens, &w->node);
    mk_encode(&w->input, &mk_logged_type, &(struct mk_logged){mk_logged_Write, .u.write = *write});
    given_bytes += sizeof *w + w->input.cap;
    if (w->left > 0)
        mk_timer_start(l->g->env, &w->timer, mk_now(l->g->env) + r->ms * MK_MS);
}

void serving_relay_all(void)
{
    for (struct mk_list *at = givens.prev; at != &givens; at = at->prev) {
        struct given *w = mk_container_of(at, struct given, node);

        if (w->left++ == 0)
            mk_timer_start(w->l->g->env, &w->timer, mk_now(w->l->g->env));
    }
}

void serving_close(struct liar *l)
{
    mk_list_each_of (struct given, w, &givens, node) {
        if (w->l == l)
            serving_forget(w);
    }
}

struct mk_group *serving_group(const struct mk_conv *c)
{
    return c->cbs == &lying_cbs ? ((const struct mk_exec_conv *)c->owner)->g : NULL;
}

/* The real code's own statuses are the likelier ones, since a client counts equal refusals. */
static int serving_status(const struct rule *r)
{
    static const int statuses[] = {MK_EUNKNOWN,   MK_ESTALE,     MK_ERETIRED,  MK_EFULL,
                                   MK_ETIMEDOUT,  MK_ENOTLEADER, MK_ELIMIT,    MK_EMALFORMED,
                                   MK_ESIGNATURE, MK_ENOTSUP,    MK_ECONFLICT, MK_ENOMAJORITY};

    return r->variant % 2 == 0 ? MK_EREFUSED : statuses[r->variant / 2 % MK_COUNT(statuses)];
}

static unsigned serving_close_code(const struct rule *r)
{
#define SERVING_CODE(name, code, text) code,
    static const unsigned codes[] = {MK_CLOSE_MAP(SERVING_CODE)};

    return codes[r->variant % MK_COUNT(codes)];
}

static void serving_say(struct mk_conv *c, uint64_t id, unsigned step, int status)
{
    static const uint8_t in_time = MK_EXEC_IN_TIME;
    const struct mk_exec_answer a = {
        id, (uint8_t)step, {(uint32_t)-status, .answer = MK_BYTES(&in_time, step == 0 ? 1 : 0)}};
    struct mk_arena arena = {0};

    liar_send(c, mk_encode_in(&arena, &mk_exec_answer_type, &a));
    mk_arena_done(&arena);
}

static void serving_answer(struct mk_conv *c, const struct rule *r, uint64_t id, unsigned step)
{
    if (r->action == ACTION_refuse)
        serving_say(c, id, step, serving_status(r));
    if (r->action != ACTION_pretend)
        return;
    serving_say(c, id, step == MK_EXEC_STEP_TURNED_AWAY ? answer_step_Committed : step, 0);
    serving_say(c, id, answer_step_Waiting, 0);
}

static void serving_answer_all(struct mk_conv *c, const struct rule *r,
                               const struct mk_exec_request *request)
{
    switch ((enum mk_exec_request_tag)request->tag) {
    case mk_exec_request_Execute:
        serving_answer(c, r, request->u.execute.id, answer_step_Committed);
        break;
    case mk_exec_request_Poll:
        if (r->action == ACTION_pretend)
            vouching_pretend(c, request->u.poll.id);
        else
            serving_answer(c, r, request->u.poll.id, answer_step_Committed);
        break;
    case mk_exec_request_Steer:
        if (r->action == ACTION_pretend)
            vouching_pretend(c, request->u.steer.id);
        else
            serving_answer(c, r, request->u.steer.id, answer_step_Committed);
        break;
    case mk_exec_request_Await:
        if (r->action == ACTION_pretend)
            vouching_pretend(c, request->u.await.id);
        else
            serving_answer(c, r, request->u.await.id, answer_step_Committed);
        break;
    case mk_exec_request_Dissent:
        break;
    case mk_exec_request_Query:
        serving_answer(c, r, request->u.query.id, answer_step_Committed);
        break;
    case mk_exec_request_Time:
        serving_answer(c, r, request->u.time.id, answer_step_Time);
        break;
    case mk_exec_request_Write:
    case mk_exec_request_Direct:
    case mk_exec_request_Copy:
        for (size_t i = 0; i < request->u.write.ids.n; i++)
            serving_answer(c, r, request->u.write.ids.v[i], answer_step_TurnedAway);
        break;
    }
}

static bool serving_is_write(const struct mk_exec_request *r)
{
    return r->tag == mk_exec_request_Write || r->tag == mk_exec_request_Direct ||
           r->tag == mk_exec_request_Copy;
}

static void serving_message(struct mk_conv *c, struct mk_bytes bytes)
{
    struct liar *l = liar_of(c);
    struct mk_exec_request request;
    struct mk_arena arena = {0};
    const struct rule *r;

    if (l == NULL) {
        real_cbs.message(c, bytes);
        return;
    }
    MK_ASSERT(mk_decode(&request, &mk_exec_request_type, bytes, &arena, NULL) == 0);
    r = liar_rule(l, kinds_find(FAMILY_REQUEST, request.tag));
    if (r == NULL && request.tag == mk_exec_request_Direct) /* a distant client's Write */
        r = liar_rule(l, kinds_find(FAMILY_REQUEST, mk_exec_request_Write));
    if (r != NULL && serving_is_write(&request))
        serving_keep(l, &request.u.write.write, r);
    if (request.tag == mk_exec_request_Poll)
        vouching_note(l, c, &request.u.poll);
    if (request.tag == mk_exec_request_Await)
        vouching_note(l, c,
                      &(struct mk_exec_poll){request.u.await.id,
                                             .query = mk_str_bytes(MK_STR(MK_QUERY_READ))});
    if (r == NULL || r->action == ACTION_serve) {
        real_cbs.message(c, bytes);
    } else if (r->action == ACTION_close) {
        if (request.tag == mk_exec_request_Poll && r->variant % 2 == 0) /* as if it crashed */
            vouching_pretend(c, request.u.poll.id);
        real_cbs.closed(c, MK_CLOSE_NONE, "");
        mk_conv_close(c, serving_close_code(r), "");
    } else {
        serving_answer_all(c, r, &request);
        mk_conv_consumed(c, bytes.n);
    }
    mk_arena_done(&arena);
}

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names */
__typeof__(mk_exec_accept) __real_mk_exec_accept, __wrap_mk_exec_accept;

unsigned __wrap_mk_exec_accept(struct mk_group *g, struct mk_conv *c, const struct mk_exec_hello *h,
                               char detail[MK_REASON_MAX])
{
    const unsigned close = __real_mk_exec_accept(g, c, h, detail);

    if (close == 0) {
        lying_cbs = real_cbs = *c->cbs;
        lying_cbs.message = serving_message;
        c->cbs = &lying_cbs;
    }
    return close;
}
/* NOLINTEND(bugprone-reserved-identifier) */
