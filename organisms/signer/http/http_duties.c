/* http_duties.c - a validator's duties in `coalition signer http` (http.h).
 *
 * Each is read by the chain as the committee has it. That is asked for every second while duties
 * come, so a duty waits for it only after a pause, or when the known chain would refuse it. */
#include "signer/http/http.h"

#define HTTP_POLL_NS MK_S /* a chain is asked for so often */
/* and for so long after a duty; longer would keep the group awake. */
#define HTTP_ACTIVE_NS (2 * MK_S)
#define HTTP_RETRY_NS (50 * MK_MS)
#define HTTP_LARGE_BYTES (256u << 10)

static struct signer_context http_context(const struct served *signer)
{
    return (struct signer_context){&signer->key->content.chain.v, signer->chain,
                                   mk_bond_time(signer_client_bond(signer->client)).ms};
}

/* 0, or the status that refuses the body. */
static unsigned http_read_duty(struct signer_duty *ret, struct signer_context c,
                               const struct signer_b4 *genesis_fork, struct mk_bytes json,
                               struct mk_fault *reterr)
{
    const char *rule;

    if (signer_duty_parse(ret, &rule, json, &c, genesis_fork, reterr) != 0)
        return 400;
    if (rule != NULL) {
        mk_fault(reterr, 0, "signingRoot: it is needed, since %s", rule);
        return 400;
    }
    /* The members judge this too, but not before all of them are upgraded. */
    if ((rule = signer_duty_check(ret, c.root)) == NULL &&
        (rule = signer_chain_judge(c.chain, ret, c.now_ms)) == NULL)
        return 0;
    mk_fault(reterr, 0, "%s", rule);
    return 412;
}

static void http_ask_duty(struct waiting *w, const struct signer_duty *duty)
{
    const char *rule = signer_pool_check(w->signer->server->pool, &w->asking.key);

    if (rule != NULL) {
        signer_http_refuse(w, 412, rule);
        return;
    }
    mk_list_del(&w->node);
    mk_list_add_tail(&w->signer->server->waiting, &w->node);
    mk_timer_stop(&w->start);
    mk_buf_done(&w->body);
    mk_encode(&w->body, &signer_duty_type, duty);
    signer_http_await(w, duty, 0);
}

/* --- large bodies ----------------------------------------------------------------------------- */

static void http_large_run(struct mk_work *work)
{
    struct large *l = mk_container_of(work, struct large, work);

    l->status =
        http_read_duty(&l->duty, l->context, l->genesis_fork, mk_buf_bytes(&l->body), &l->fault);
}

static void http_large_release(struct large *l)
{
    mk_buf_done(&l->body);
    mk_arena_done(&l->arena);
    l->running = false;
    l->waiting = NULL;
}

static void http_large_done(struct mk_work *work)
{
    struct large *l = mk_container_of(work, struct large, work);
    struct waiting *w = l->waiting;

    http_large_release(l);
    if (w == NULL)
        return;
    w->large = NULL;
    if (l->status == 0)
        http_ask_duty(w, &l->duty);
    else
        signer_http_refuse(w, l->status, l->fault.text);
}

/* The thread gets its own copy of the chain, which the next poll replaces. */
static void http_large_start(struct waiting *w)
{
    struct large *l = w->large;

    *l = (struct large){w,
                        true,
                        {http_large_run, http_large_done},
                        w->body,
                        http_context(w->signer),
                        .genesis_fork = w->signer->server->genesis_fork};
    w->body = (struct mk_buf){0};
    if (l->context.chain != NULL) {
        struct signer_chain *copy = mk_arena_take(&l->arena, sizeof *copy);

        mk_datum_copy(copy, &signer_chain_type, l->context.chain, &l->arena);
        l->context.chain = copy;
    }
    mk_work_start(w->signer->server->loop, &l->work);
}

static bool http_large_reserve(struct server *s, struct waiting *w)
{
    for (struct large *l = s->large; l < s->large + HTTP_LARGE_MAX; l++) {
        if (l->waiting == NULL && !l->running) {
            l->waiting = w;
            w->large = l;
            return true;
        }
    }
    return false;
}

void signer_http_stop_reading(struct server *s)
{
    for (struct large *l = s->large; l < s->large + HTTP_LARGE_MAX; l++) {
        mk_work_cancel(&l->work);
        http_large_release(l);
    }
}

/* --- waiting for the chain -------------------------------------------------------------------- */

/* Reads the duties that came before the chain was asked for. */
static void http_read_waiting(struct served *signer)
{
    struct server *s = signer->server;
    uint64_t next_ns = mk_now(s->loop) + HTTP_POLL_NS;

    mk_list_each_of (struct waiting, w, &s->unread, node) {
        struct signer_duty duty;
        struct mk_fault fault;
        unsigned status;

        if (w->signer != signer)
            continue;
        if (w->large != NULL) { /* it is read only once, so by the newest chain */
            if (w->since_ns > signer->asked_ns)
                next_ns = mk_now(s->loop);
            else if (!w->large->running)
                http_large_start(w);
            continue;
        }
        status = http_read_duty(&duty, http_context(signer), s->genesis_fork,
                                mk_buf_bytes(&w->body), &fault);
        if (status == 0)
            http_ask_duty(w, &duty);
        else if (w->since_ns <= signer->asked_ns)
            signer_http_refuse(w, status, fault.text);
        else
            next_ns = mk_now(s->loop);
    }
    if (next_ns == mk_now(s->loop) || mk_now(s->loop) < signer->duty_ns + HTTP_ACTIVE_NS)
        mk_timer_start(s->loop, &signer->poll, next_ns);
}

static void http_keep_chain(struct served *signer, struct mk_bytes answer)
{
    struct mk_arena arena = {0};
    const struct signer_chain_view *v =
        mk_decode_in(&arena, &signer_chain_view_type,
                     MK_BYTES(mk_arena_copy(&arena, answer.p, answer.n), answer.n));

    if (v == NULL || !v->chain.some ||
        signer_chain_check_for(&v->chain.v, &signer->key->content.chain.v) != NULL) {
        mk_arena_done(&arena);
        return;
    }
    mk_arena_done(&signer->arena);
    signer->arena = arena;
    signer->chain = &v->chain.v;
}

static void http_poll_again(struct served *signer)
{
    struct mk_env *loop = signer->server->loop;

    if (mk_now(loop) < signer->duty_ns + signer->server->deadline_ms * MK_MS)
        mk_timer_start(loop, &signer->poll, mk_now(loop) + HTTP_RETRY_NS);
}

/* A member whose build lacks the query refuses it. */
static void http_chain_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                                const struct mk_fault *fault)
{
    struct served *signer = mk_container_of(x, struct served, query);

    (void)fault;
    signer->asking = false;
    if (status == 0) {
        http_keep_chain(signer, outcome->answer);
    } else if (status != MK_EMALFORMED && status != MK_EREFUSED && status != MK_ERETIRED) {
        http_poll_again(signer);
        return;
    }
    signer->fresh_until_ns = mk_now(signer->server->loop) + 2 * HTTP_POLL_NS;
    http_read_waiting(signer);
}

void signer_http_poll(struct mk_timer *t)
{
    static const uint8_t query[] = {signer_query_Chain};
    struct served *signer = mk_container_of(t, struct served, poll);
    struct mk_bond *bond = signer_client_bond(signer->client);

    if (signer->asking)
        return;
    signer->asked_ns = mk_now(signer->server->loop);
    signer->query.cb = http_chain_answered;
    signer->asking = mk_query(bond, &signer->query, MK_BYTES(query, sizeof query), MK_READ_LINEAR,
                              signer->server->deadline_ms) == 0;
    if (!signer->asking)
        http_poll_again(signer);
}

static void http_unread_too_long(struct mk_timer *t)
{
    signer_http_refuse(mk_container_of(t, struct waiting, start), 503,
                       "no signature in time: the committee does not answer");
}

/* A duty that the known chain refuses is read again by the newest, since a fork may have come. */
static void http_take_duty(struct exchange *x, struct served *signer, struct mk_bytes key)
{
    struct server *s = x->server;
    struct waiting *w = signer_http_wait(x, signer, &s->unread);
    struct signer_duty duty;
    struct mk_fault fault;

    w->asking.key = signer_page_key(key, 1, 0);
    signer->duty_ns = w->since_ns;
    if (x->message->body.n > HTTP_LARGE_BYTES && !http_large_reserve(s, w)) {
        signer_http_refuse(w, 503, "other large requests are being read; try again");
        return;
    }
    if (w->large == NULL && w->since_ns < signer->fresh_until_ns &&
        http_read_duty(&duty, http_context(signer), s->genesis_fork, x->message->body, &fault) ==
            0) {
        http_ask_duty(w, &duty);
        return;
    }
    mk_buf_put(&w->body, x->message->body.p, x->message->body.n);
    w->start.cb = http_unread_too_long;
    mk_timer_start(s->loop, &w->start, w->since_ns + s->deadline_ms * MK_MS);
    mk_timer_start(s->loop, &signer->poll, w->since_ns);
}

/* Browsers send Origin with every POST, and no web page may have a validator sign. */
void signer_http_sign(struct exchange *x)
{
    struct served *signer;
    struct mk_bytes key = {0};
    struct mk_fault fault;

    (void)web_unhex(&key, x->path, &x->arena); /* no signer has the empty key */
    signer = signer_http_find(x->server, SIGNER_ETH2, &key);
    if (!mk_str_is(x->message->method, "POST")) {
        web_refuse_method(x->asked, "POST", "use POST");
    } else if (mk_http_value(x->message, "Origin").p != NULL) {
        web_answer_text(x->asked, 403, "requests from web pages are not signed");
    } else if (web_check_values(x->message->body, &fault) != 0) {
        web_answer_text(x->asked, 413, fault.text);
    } else if (signer == NULL && signer_pool_is_loading(x->server->pool)) {
        signer_http_count(x->server, 503);
        web_answer_text(x->asked, 503, "a committee has not given its list of keys yet");
    } else if (signer == NULL) {
        signer_http_count(x->server, 404);
        web_answer_text(x->asked, 404, "no such key");
    } else {
        http_take_duty(x, signer, key);
    }
}
