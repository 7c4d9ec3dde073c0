/* mev_boost.c - see mev_boost.h. */
#include "evm/mev_boost.h"

#include "web/json.h"
#include "web/retry.h"

#include <mosaik/loop.h>
#include <mosaik/text.h>

#include <string.h>

struct mk_str relay_without_key(struct mk_str endpoint, struct mk_arena *a)
{
    struct mk_str host = endpoint, key;
    const struct mk_str scheme = mk_str_cut(&host, ':');
    struct mk_buf url = {0};
    struct mk_b48 ignored;

    if (!mk_str_skip(&host, "//"))
        return endpoint;
    key = mk_str_cut(&host, '@');
    if (evm_unhex_exact(&ignored, sizeof ignored, key) != 0)
        return endpoint;
    mk_buf_put(&url, scheme.p, scheme.n + strlen("://"));
    mk_buf_put(&url, host.p, host.n);
    return mk_arena_keep(a, &url);
}

const char *relay_url(const char *endpoint, const char *path, struct mk_arena *a)
{
    struct mk_str base = relay_without_key(mk_str_of(endpoint), a);

    base.n -= base.n > 0 && base.p[base.n - 1] == '/';
    return mk_arena_printf(a, "%.*s%s", (int)base.n, base.p, path);
}

int relay_request(struct mk_env *e, struct mk_http_call *c, const char *endpoint, const char *path,
                  json_t *body, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    int rv = evm_json_send(e, c, relay_url(endpoint, path, &arena), body, NULL, MK_HTTP_BODY_MAX,
                           timeout_ms, reterr);

    mk_arena_done(&arena);
    return rv;
}

struct boost_waiter {
    struct web_call call;
    json_t **ret;
    struct mk_fault *reterr;
    bool over;
    int status;
};

static void boost_wake(struct web_call *c, int status, const struct mk_http_message *answer,
                       const struct mk_fault *fault)
{
    struct boost_waiter *w = mk_container_of(c, struct boost_waiter, call);
    json_t *body = relay_json_of(answer), *data = json_object_get(body, "data");

    w->over = true;
    if (status != 0)
        w->status = mk_fault_from(w->reterr, status, fault, "%s", fault->text);
    else if (data == NULL)
        w->status =
            mk_fault(w->reterr, MK_EPROTOCOL,
                     "the answer (HTTP %u) is not a beacon node's; check the URL", answer->status);
    else
        *w->ret = json_incref(data);
    json_decref(body);
}

int relay_get_wait(struct mk_env *e, json_t **ret, const char *endpoint, const char *path,
                   uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct boost_waiter w = {{.done = boost_wake}, ret, reterr};
    struct mk_arena arena = {0};
    const int rv =
        web_send(e, &w.call, relay_url(endpoint, path, &arena), NULL, NULL, 0, timeout_ms, reterr);

    mk_arena_done(&arena);
    while (rv == 0 && !w.over)
        mk_loop_turn(e, timeout_ms);
    return rv != 0 ? rv : w.status;
}

json_t *relay_json_of(const struct mk_http_message *m)
{
    if (m == NULL || web_check_values(m->body, NULL) != 0)
        return NULL;
    return json_loadb((const char *)m->body.p, m->body.n, 0, NULL);
}

bool evm_boost_is_of(const json_t *j, uint64_t slot)
{
    mk_u128_d stated;

    return evm_json_get_decimal(&stated, json_object_get(j, "slot")) == 0 && stated == slot;
}

int relay_duty_find(struct relay_duty *ret, const json_t *answer, uint64_t slot,
                    struct mk_fault *reterr)
{
    for (size_t i = 0; i < json_array_size(answer); i++) {
        const json_t *duty = json_array_get(answer, i);
        const json_t *m = json_object_get(json_object_get(duty, "entry"), "message");
        mk_u128_d gas_limit;

        if (evm_boost_is_of(duty, slot) && EVM_BOOST_READ(&ret->proposer, m, "pubkey") &&
            EVM_BOOST_READ(&ret->fee_recipient, m, "fee_recipient") &&
            evm_json_get_decimal(&gas_limit, json_object_get(m, "gas_limit")) == 0 &&
            gas_limit <= UINT64_MAX) {
            ret->gas_limit = (uint64_t)gas_limit;
            return 0;
        }
    }
    return mk_fault(reterr, MK_ENOTFOUND, "the relay names no proposer for the slot");
}
