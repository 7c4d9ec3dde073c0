/* call.c - commands and queries. A retry advances the same request again, with its attempt. */
#include "browser/request.h"

#include <internal/retry.h>
#include <mosaik/cause.h>

struct browser_call {
    struct browser_request r;
    struct coa_call call;
    struct mk_str arguments;
    struct mk_bytes encoded;
    struct mk_retry attempt;
    bool is_certified; /* the answer needs a certified receipt */
};

static int call_encode(struct browser_call *k)
{
    k->attempt = (struct mk_retry){0};
    k->r.effect = MK_EFFECT_NONE;
    return coa_call_encode(&k->call, &k->encoded, k->arguments, &k->r.arena, &k->r.fault);
}

static void call_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                    const struct mk_fault *fault)
{
    struct browser_call *k = mk_container_of(x, struct browser_call, r.exec);
    struct browser_request *r = &k->r;
    struct mk_buf result = {0};

    r->is_executing = false;
    if (r->has_ended || (coa_call_fall_back(&k->call, status, fault) && call_encode(k) == 0))
        return;
    r->can_retry = status != 0 && k->attempt.is_open;
    if (!k->call.is_query)
        r->effect = r->can_retry ? MK_EFFECT_UNKNOWN : mk_effect_of(status, fault);
    if (status != 0) {
        browser_fail(r, status, fault);
        return;
    }
    mk_buf_printf(&result, "{\"value\":%s,\"certified\":%s}",
                  coa_call_answer_exact(&k->call, outcome->answer, &r->arena).p,
                  k->is_certified ? "true" : "false");
    browser_finish(r, 0, &result);
}

/* For an error before anything was sent this time. An earlier attempt may still have acted. */
static int call_not_sent(struct browser_call *k, int status)
{
    const struct mk_fault why = k->r.fault;

    k->r.can_retry = status == MK_EFULL || status == MK_EUNREACHABLE || status == MK_ETIMEDOUT;
    if (k->r.can_retry || !k->attempt.is_open)
        return status;
    return mk_fault(&k->r.fault, MK_EUNKNOWN,
                    "%.300s; read the state to learn whether the call acted",
                    why.text[0] != '\0' ? why.text : mk_strerror(status));
}

static int call_advance(struct browser_request *r)
{
    struct browser_call *k = mk_container_of(r, struct browser_call, r);
    struct mk_bond *b = r->component->bond;
    const uint32_t ms = browser_left_ms(r);
    int rv;

    if (r->is_executing)
        return 0;
    if (ms == 0 || browser_is_hopeless(r))
        return call_not_sent(k, browser_explain_wait(r));
    if (!browser_is_ready(r))
        return 0;
    k->is_certified = !k->call.is_query && mk_bond_tolerates_liars(b);
    rv = k->call.is_query
             ? mk_query(b, &r->exec, k->encoded, MK_READ_LINEAR, ms)
             : mk_execute_once(b, &r->exec, &k->attempt, k->encoded, MK_STEP_RELIABLE, ms);
    r->is_executing = rv == 0;
    if (r->is_executing && !k->call.is_query)
        r->effect = MK_EFFECT_UNKNOWN;
    return rv == 0 ? 0 : call_not_sent(k, rv);
}

static int call_start(struct browser_request *r, const json_t *json)
{
    struct browser_call *k = mk_container_of(r, struct browser_call, r);
    const int rv = browser_find_component(r, json);
    const struct coa_call *found;
    struct mk_buf names = {0};

    if (rv != 0)
        return rv;
    found = coa_call_find(r->component->calls, web_get_text(json, "name"), false);
    if (found == NULL) {
        for (size_t i = 0; i < r->component->calls.n; i++)
            mk_buf_printf(&names, "%s%s", i > 0 ? ", " : "", r->component->calls.v[i].name);
        return mk_fault(
            &r->fault, MK_ENOTFOUND, "there is no call \"%.64s\"; the handshake has: %s",
            web_get_text(json, "name"), names.n > 0 ? mk_arena_keep(&r->arena, &names).p : "none");
    }
    k->call = *found;
    k->arguments = browser_text_of(r, json_object_get(json, "arguments"));
    r->exec.cb = call_cb;
    return call_encode(k);
}

const struct browser_op browser_call_op = {"call", BROWSER_FIELDS("role", "name", "arguments"),
                                           sizeof(struct browser_call), call_start, call_advance};
