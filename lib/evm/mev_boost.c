/* mev_boost.c - see mev_boost.h. */
#include "evm/mev_boost.h"

#include <string.h>

int relay_request(struct mk_env *e, struct mk_http_call *c, const char *endpoint, const char *path,
                  json_t *body, uint32_t timeout_ms, struct mk_fault *reterr)
{
    size_t n = strlen(endpoint);
    struct mk_buf url = {0};
    int rv;

    n -= n > 0 && endpoint[n - 1] == '/';
    mk_buf_printf(&url, "%.*s%s%c", (int)n, endpoint, path, 0);
    rv = evm_json_send(e, c, (const char *)url.p, body, NULL, MK_HTTP_BODY_MAX, timeout_ms, reterr);
    mk_buf_done(&url);
    return rv;
}

json_t *relay_json_of(const struct mk_http_message *m)
{
    return m != NULL ? json_loadb((const char *)m->body.p, m->body.n, 0, NULL) : NULL;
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
