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
    bool is_certified;             /* a command's answer needs a certified receipt */
    struct mk_buf receipt;         /* its proof, until the callback */
    struct mk_query_request query; /* a command uses only with_proof */
    struct mk_querying querying;
};

static int call_encode(struct browser_call *k)
{
    k->attempt = (struct mk_retry){0};
    k->r.effect = MK_EFFECT_NONE;
    return coa_call_encode(&k->call, &k->encoded, k->arguments, &k->r.arena, &k->r.fault);
}

static struct mk_read_versions call_versions(const struct mk_outcome *o, struct mk_arena *a)
{
    struct mk_read_version *v = mk_arena_take(a, (o->commits.n + 1) * sizeof *v);

    for (size_t i = 0; i < o->commits.n; i++)
        v[i] = (struct mk_read_version){o->commits.v[i].surface, o->commits.v[i].index};
    return (struct mk_read_versions){v, o->commits.n};
}

static void call_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                    const struct mk_fault *fault)
{
    struct browser_call *k = mk_container_of(x, struct browser_call, r.exec);
    struct browser_request *r = &k->r;
    const struct mk_bytes proof = mk_arena_keep_bytes(&r->arena, &k->receipt);
    struct mk_buf result = {0};

    r->is_executing = false;
    if (r->has_ended || (coa_call_fall_back(&k->call, status, fault) && call_encode(k) == 0))
        return;
    r->can_retry = status != 0 && k->attempt.is_open;
    r->effect = r->can_retry ? MK_EFFECT_UNKNOWN : mk_effect_of(status, fault);
    if (status != 0) {
        browser_fail_with(r, status, fault,
                          proof.n > 0 ? json_pack("{s:o}", "proof", web_json_hex(proof)) : NULL);
        return;
    }
    mk_buf_put_u8(&result, '{');
    browser_put_versions(r, &result, call_versions(outcome, &r->arena));
    mk_buf_printf(&result, "\"value\":%s,\"certified\":%s",
                  coa_call_answer_exact(&k->call, outcome->answer, &r->arena).p,
                  k->is_certified ? "true" : "false");
    if (proof.n > 0)
        mk_buf_printf(&result, ",\"proof\":\"%s\"", mk_arena_hex(&r->arena, proof.p, proof.n));
    mk_buf_put_u8(&result, '}');
    browser_finish(r, 0, &result);
}

static json_t *call_vouching(const struct mk_query_result *result)
{
    return json_pack("{s:b,s:s,s:o*}", "certified", result->vouched == MK_VOUCHED_CERTIFIED,
                     "vouched", mk_vouched_name(result->vouched), "proof",
                     result->proof.n > 0 ? web_json_hex(result->proof) : NULL);
}

static void call_query_cb(struct mk_querying *q, int status, const struct mk_query_result *result,
                          const struct mk_fault *fault)
{
    struct browser_call *k = mk_container_of(q, struct browser_call, querying);
    struct browser_request *r = &k->r;
    struct mk_buf text = {0};

    if (r->has_ended || (coa_call_fall_back(&k->call, status, fault) && call_encode(k) == 0))
        return;
    r->can_retry = false;
    if (status != 0) {
        const bool is_refusal =
            result->vouched == MK_VOUCHED_CERTIFIED || mk_cause_of(status, fault) == MK_CAUSE_RULE;

        browser_fail_with(r, status, fault, is_refusal ? call_vouching(result) : NULL);
        return;
    }
    mk_json_write(&text, call_vouching(result));
    text.n--; /* the last brace */
    mk_buf_printf(&text, ",\"value\":%s}",
                  coa_call_answer_exact(&k->call, result->answer, &r->arena).p);
    browser_finish(r, 0, &text);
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

    if (r->is_executing || k->querying.impl != NULL)
        return 0;
    if (ms == 0 || browser_is_hopeless(r))
        return call_not_sent(k, browser_explain_wait(r));
    if (!browser_is_ready(r))
        return 0;
    if (k->call.is_query) {
        k->query.query = k->encoded;
        k->query.timeout_ms = ms;
        rv = mk_query_ask(b, &k->querying, &k->query);
    } else if (k->query.with_proof) {
        k->is_certified = true;
        rv = mk_bond_check_receipts(b, &r->fault);
        if (rv == 0)
            rv = mk_execute_once_proven(b, &r->exec, &k->attempt, &k->receipt, k->encoded, ms);
        r->is_executing = rv == 0;
    } else {
        k->is_certified = mk_bond_tolerates_liars(b);
        rv = mk_execute_once(b, &r->exec, &k->attempt, k->encoded, MK_STEP_RELIABLE, ms);
        r->is_executing = rv == 0;
    }
    if (r->is_executing)
        r->effect = MK_EFFECT_UNKNOWN;
    return rv == 0 ? 0 : call_not_sent(k, rv);
}

static void call_stop(struct browser_request *r)
{
    mk_querying_cancel(&mk_container_of(r, struct browser_call, r)->querying);
}

static int call_read_options(struct browser_call *k, const json_t *json)
{
    struct browser_request *r = &k->r;
    bool certified = false, one_member = false;

    if (browser_read_flag(r, &certified, json, "certified") != 0 ||
        browser_read_flag(r, &one_member, json, "one_member") != 0 ||
        browser_read_flag(r, &k->query.with_proof, json, "proof") != 0)
        return MK_EINVALID;
    if (!k->call.is_query && (certified || one_member))
        return mk_fault(&r->fault, MK_EINVALID,
                        "%s is a command; only a query takes certified and oneMember",
                        k->call.name);
    if (one_member && (certified || k->query.with_proof))
        return mk_fault(&r->fault, MK_EINVALID,
                        "one member's answer is neither certified nor proven; leave out oneMember");
    k->query.mode = certified    ? MK_QUERY_CERTIFIED
                    : one_member ? MK_QUERY_ONE_MEMBER
                                 : MK_QUERY_BY_TRUST;
    return 0;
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
    k->querying.cb = call_query_cb;
    return call_read_options(k, json) != 0 ? MK_EINVALID : call_encode(k);
}

const struct browser_op browser_call_op = {
    .name = "call",
    .fields = BROWSER_FIELDS("role", "name", "arguments", "certified", "one_member", "proof"),
    .size = sizeof(struct browser_call),
    .start = call_start,
    .advance = call_advance,
    .stop = call_stop};
