/* request.c - a transaction or a request about a lease, sent and waited for. */
#include "node/request.h"

#include "node/network.h"

#include <internal/cleanup.h>
#include <mosaik/clock.h>

#include <string.h>

uint32_t mk_request_left(struct mk_env *e, uint64_t deadline_ns)
{
    uint64_t now = mk_clock(e);

    return deadline_ns > now ? (uint32_t)((deadline_ns - now) / MK_MS) : 0;
}

int mk_request_wait(struct mk_bond *b, struct mk_bytes command, enum mk_step step,
                    uint32_t timeout_ms, const struct mk_type *answer, void *ret,
                    struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_outcome outcome;

    MK_TRY(mk_execute_wait(b, &outcome, command, step, timeout_ms, arena, reterr));
    return mk_decode(ret, answer, outcome.answer, arena, reterr);
}

/* --- leases ----------------------------------------------------------------------------------- */

/* Machine time stands still while a committee rests; the bond's estimate does not. */
static struct mk_lease_info request_lease_info(struct mk_bond *b, const struct mk_lease_report *r)
{
    uint64_t now = mk_bond_time(b).ms;
    uint64_t left = r->deadline_ms > now ? r->deadline_ms - now : 0;
    struct mk_lease_info info = r->info;

    if (r->deadline_ms != 0 && left < info.remaining_ms)
        info.remaining_ms = (uint32_t)left;
    return info;
}

static int request_leases(struct mk_bond *b, const struct mk_request *r, uint32_t timeout_ms,
                          struct mk_lease_infos *ret, struct mk_arena *arena,
                          struct mk_fault *reterr)
{
    struct mk_lease_answer answer;
    struct mk_buf command = {0};
    struct mk_lease_info *v;
    int rv;

    mk_request_put(&command, r);
    rv = mk_request_wait(b, mk_buf_bytes(&command), MK_STEP_CERTIFIED, timeout_ms,
                         &mk_lease_answer_type, &answer, arena, reterr);
    mk_buf_done(&command);
    if (rv != 0)
        return rv;
    v = mk_arena_take(arena, answer.n * sizeof *v);
    for (size_t i = 0; i < answer.n; i++)
        v[i] = request_lease_info(b, &answer.v[i]);
    *ret = (struct mk_lease_infos){v, answer.n};
    return 0;
}

static int request_lease(struct mk_bond *b, const struct mk_request *r, uint32_t timeout_ms,
                         struct mk_lease_info *ret, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_lease_infos infos;
    int rv = request_leases(b, r, timeout_ms, &infos, &arena, reterr);

    if (rv == 0 && infos.n != 1)
        rv = mk_fault(reterr, MK_EMALFORMED, "the answer is not about one lease");
    else if (rv == 0 && ret != NULL)
        *ret = infos.v[0];
    mk_arena_done(&arena);
    return rv;
}

int mk_lease_grant_wait(struct mk_bond *b, uint32_t ttl_ms, uint32_t timeout_ms,
                        struct mk_lease_info *ret, struct mk_fault *reterr)
{
    struct mk_request r = {.tag = mk_request_Grant, .u.grant = {ttl_ms}};

    return request_lease(b, &r, timeout_ms, ret, reterr);
}

int mk_lease_keep_alive_wait(struct mk_bond *b, uint64_t id, uint32_t timeout_ms,
                             struct mk_lease_info *ret, struct mk_fault *reterr)
{
    struct mk_request r = {.tag = mk_request_KeepAlive, .u.keep_alive = {id}};

    return request_lease(b, &r, timeout_ms, ret, reterr);
}

int mk_lease_ttl_wait(struct mk_bond *b, uint64_t id, uint32_t timeout_ms,
                      struct mk_lease_info *ret, struct mk_fault *reterr)
{
    struct mk_request r = {.tag = mk_request_TimeToLive, .u.ttl = {id}};

    return request_lease(b, &r, timeout_ms, ret, reterr);
}

int mk_lease_revoke_wait(struct mk_bond *b, uint64_t id, uint32_t timeout_ms,
                         struct mk_fault *reterr)
{
    struct mk_request r = {.tag = mk_request_Revoke, .u.revoke = {id}};

    return request_lease(b, &r, timeout_ms, NULL, reterr);
}

int mk_lease_list_wait(struct mk_bond *b, uint64_t after, uint32_t timeout_ms,
                       struct mk_lease_infos *ret, struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_request r = {.tag = mk_request_List, .u.after = {after}};

    return request_leases(b, &r, timeout_ms, ret, arena, reterr);
}
