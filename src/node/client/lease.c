/* lease.c - a lease at its holder: asked for, renewed, and used for locks.
 *
 * The committee counts a ttl from some moment after a request was sent, so the holder counts it
 * from the sending: it is in doubt before anybody else can have its locks. It goes on renewing
 * then, because after an outage the lease is still there. Only the committee's word ends it.
 *
 * A call in flight cannot be taken back, so a closed lease is freed when its last call returns. */
#include "node/network.h"
#include "node/client/carried.h"
#include "node/request.h"

#include <mosaik/distance.h>

#define CALL_MS 10000u /* of one request; the client tries member after member meanwhile */
#define CALL_TRIPS 12u /* enough to outlast a fail-over */
#define RETRY_MS 250u

struct mk_lease {
    struct mk_bond *bond; /* NULL once that is gone */
    struct mk_env *env;
    struct mk_bond_part part;
    struct mk_id deployment; /* that confirmed it last */
    struct mk_lease_options o;
    struct mk_exec call;
    bool calling, closed, ended;
    uint64_t sent_ns, until_ns; /* until_ns 0: never confirmed */
    struct mk_timer renew, doubt;
    struct mk_task tell;
    enum mk_lease_state told;
    int error; /* of the last request, or why it ended */
    struct mk_fault why;
};

uint64_t mk_lease_id(const struct mk_lease *l)
{
    return l->o.id;
}

enum mk_lease_state mk_lease_state(const struct mk_lease *l)
{
    if (l->ended)
        return MK_LEASE_ENDED;
    if (l->until_ns == 0)
        return MK_LEASE_ASKED;
    return mk_clock(l->env) < l->until_ns ? MK_LEASE_HELD : MK_LEASE_IN_DOUBT;
}

static uint32_t lease_call_ms(const struct mk_lease *l)
{
    return l->bond == NULL ? CALL_MS : mk_bond_patience_ms(l->bond, CALL_MS, CALL_TRIPS);
}

static void lease_tell(struct mk_task *t)
{
    struct mk_lease *l = mk_container_of(t, struct mk_lease, tell);
    enum mk_lease_state was = l->told;

    l->told = mk_lease_state(l);
    if (l->told != was && l->o.changed != NULL)
        l->o.changed(l, l->o.owner);
}

static void lease_doubt(struct mk_timer *t)
{
    lease_tell(&mk_container_of(t, struct mk_lease, doubt)->tell);
}

/* why may be NULL, here and in lease_failed(). */
static void lease_end(struct mk_lease *l, int error, const struct mk_fault *why)
{
    if (l->ended)
        return;
    l->ended = true;
    l->error =
        mk_fault_from(&l->why, error, why, "%s", why != NULL ? why->text : mk_strerror(error));
    mk_timer_stop(&l->renew);
    mk_timer_stop(&l->doubt);
    mk_later(l->env, &l->tell);
}

/* --- renewing --------------------------------------------------------------------------------- */

static void lease_failed(struct mk_lease *l, int status, const struct mk_fault *fault)
{
    struct mk_fault why;

    mk_fault_from(&why, status, fault, "%s", fault != NULL ? fault->text : mk_strerror(status));
    if (status == MK_ENOTFOUND || status == MK_EREFUSED || status == MK_ERETIRED ||
        status == MK_EMALFORMED) {
        lease_end(l, status, &why);
        return;
    }
    l->error = status;
    l->why = why;
    mk_timer_start(l->env, &l->renew, mk_now(l->env) + RETRY_MS * MK_MS);
}

static void lease_confirmed(struct mk_lease *l, const struct mk_lease_info *info)
{
    l->error = 0;
    l->o.id = info->id;
    l->deployment = l->bond->component.deployment;
    l->until_ns = l->sent_ns + info->ttl_ms * MK_MS;
    mk_timer_start(l->env, &l->renew, l->sent_ns + info->ttl_ms * MK_MS / 3);
    mk_timer_start(l->env, &l->doubt, l->until_ns);
    mk_later(l->env, &l->tell);
}

static void lease_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                           const struct mk_fault *fault)
{
    struct mk_lease *l = mk_container_of(x, struct mk_lease, call);
    struct mk_arena arena = {0};
    struct mk_lease_answer a;

    l->calling = false;
    if (l->closed)
        mk_free(l);
    else if (l->ended)
        return;
    else if (status != 0)
        lease_failed(l, status, fault);
    else if (mk_decode(&a, &mk_lease_answer_type, outcome->answer, &arena, NULL) != 0 || a.n != 1 ||
             a.v->info.id == 0 || a.v->info.ttl_ms < MK_LEASE_TTL_MIN_MS)
        lease_failed(l, MK_EMALFORMED, &(struct mk_fault){"the component's answer is not a lease"});
    else
        lease_confirmed(l, &a.v->info);
    mk_arena_done(&arena);
}

static void lease_renew(struct mk_timer *t)
{
    struct mk_lease *l = mk_container_of(t, struct mk_lease, renew);
    struct mk_request r = {.tag = mk_request_KeepAlive, .u.keep_alive = {l->o.id}};
    struct mk_buf command = {0};
    int rv;

    if (l->o.id == 0)
        r = (struct mk_request){.tag = mk_request_Grant, .u.grant = {l->o.ttl_ms}};
    mk_request_put(&command, &r);
    l->sent_ns = mk_now(l->env);
    rv = mk_execute(l->bond, &l->call, mk_buf_bytes(&command), MK_STEP_RELIABLE, lease_call_ms(l));
    l->calling = rv == 0;
    if (rv != 0)
        lease_failed(l, rv, NULL);
    mk_buf_done(&command);
}

/* --- open and close --------------------------------------------------------------------------- */

static void lease_rebind(struct mk_bond_part *p)
{
    struct mk_lease *l = mk_container_of(p, struct mk_lease, part);

    if (l->until_ns != 0 && !mk_bond_continues(l->bond, &l->deployment))
        lease_end(l, MK_ENOTFOUND,
                  &(struct mk_fault){"the component was deployed anew, without its leases"});
}

static void lease_unbind(struct mk_bond_part *p, int status, const struct mk_fault *fault)
{
    struct mk_lease *l = mk_container_of(p, struct mk_lease, part);

    mk_list_del(&p->node);
    l->bond = NULL;
    lease_end(l, status, fault);
}

struct mk_lease *mk_lease_open(struct mk_bond *b, const struct mk_lease_options *o)
{
    struct mk_lease *l = mk_alloc(sizeof *l);

    *l = (struct mk_lease){.bond = b,
                           .env = b->network->env,
                           .part = {.rebind = lease_rebind,
                                    .end = lease_unbind,
                                    .follows_state = true,
                                    .is_lease = true},
                           .o = *o,
                           .call.cb = lease_answered,
                           .renew.cb = lease_renew,
                           .doubt.cb = lease_doubt,
                           .tell.cb = lease_tell};
    mk_list_add_tail(&b->parts, &l->part.node);
    mk_timer_start(l->env, &l->renew, mk_now(l->env));
    if (b->state == MK_BOND_FAILED)
        lease_unbind(&l->part, b->error, &b->why);
    return l;
}

void mk_lease_close(struct mk_lease *l)
{
    if (l == NULL)
        return;
    lease_end(l, MK_ECLOSED, NULL);
    mk_later_cancel(&l->tell);
    mk_list_del(&l->part.node);
    l->closed = true;
    if (!l->calling)
        mk_free(l);
}

static bool lease_settled(void *arg)
{
    return mk_lease_state(arg) == MK_LEASE_HELD || mk_lease_state(arg) == MK_LEASE_ENDED;
}

int mk_lease_wait(struct mk_lease *l, uint32_t timeout_ms, struct mk_fault *reterr)
{
    if (timeout_ms > 0)
        mk_loop_run_until(l->env, lease_settled, l, timeout_ms);
    if (mk_lease_state(l) == MK_LEASE_HELD)
        return 0;
    if (l->error != 0)
        return mk_fault_from(reterr, l->error, &l->why, "%s", l->why.text);
    return mk_fault(reterr, MK_ETIMEDOUT, "the committee did not confirm the lease in time");
}

/* --- locks ------------------------------------------------------------------------------------ */

struct lock {
    struct mk_lease *lease;
    const struct mk_surface_spec *spec;
    struct mk_bytes key, value;
    struct mk_collection *copy; /* opened once the key was found taken */
    uint64_t version;           /* of the key, when it was last read */
    int error;                  /* why the copy ended */
    struct mk_fault why;
};

/* 0: the key is ours; MK_EINUSE. */
static int lease_lock_try(struct lock *k, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_txn_result r;
    struct mk_txn *t;
    int rv = mk_lease_wait(k->lease, lease_call_ms(k->lease), reterr);

    if (rv != 0)
        return rv;
    t = mk_txn_new();
    mk_txn_if_absent(t, k->spec, k->key);
    mk_txn_put(t, MK_TXN_THEN, k->spec, k->key, k->value, k->lease->o.id);
    mk_txn_get(t, MK_TXN_ELSE, k->spec, k->key, /* with_value= */ false);
    rv = mk_txn_commit_wait(k->lease->bond, t, MK_STEP_CERTIFIED, lease_call_ms(k->lease), &r,
                            &arena, reterr);
    if (rv == 0) {
        k->version = r.steps.v->version;
        if (!r.succeeded && r.steps.v->lease != k->lease->o.id)
            rv = mk_fault(reterr, MK_EINUSE, "%s: somebody else holds the lock%s", k->spec->name,
                          r.steps.v->lease == 0 ? ", without a lease: remove the key" : "");
    }
    mk_txn_free(t);
    mk_arena_done(&arena);
    return rv;
}

static void lease_lock_copy_ended(struct mk_collection *c, int status, const struct mk_fault *fault)
{
    struct lock *k = mk_collection_owner(c);

    k->error = mk_fault_from(&k->why, status, fault, "%s",
                             fault != NULL ? fault->text : mk_strerror(status));
}

static bool lease_lock_worth_trying(void *arg)
{
    const struct lock *k = arg;
    const struct mk_view *v = mk_collection_view(k->copy);
    struct mk_bytes value;

    return k->lease->ended || k->error != 0 ||
           (v != NULL && mk_collection_version(k->copy) > k->version &&
            mk_view_get(v, k->key, &value) != 0);
}

int mk_lock_wait(struct mk_lease *l, const struct mk_surface_spec *spec, struct mk_bytes key,
                 struct mk_bytes value, uint32_t timeout_ms, uint64_t *ret_token,
                 struct mk_fault *reterr)
{
    static const struct mk_collection_cbs cbs = {.ended = lease_lock_copy_ended};
    struct lock k = {.lease = l, .spec = spec, .key = key, .value = value};
    uint64_t deadline = mk_clock(l->env) + timeout_ms * MK_MS;
    int rv = lease_lock_try(&k, reterr);

    if (rv == MK_EINUSE && timeout_ms > 0 && l->bond != NULL)
        mk_collection_open(l->bond, &k.copy, spec, &cbs, &k);
    while (
        rv == MK_EINUSE && k.copy != NULL &&
        mk_loop_run_until(l->env, lease_lock_worth_trying, &k, mk_request_left(l->env, deadline)))
        rv = k.error != 0 ? mk_fault_from(reterr, k.error, &k.why, "%s", k.why.text)
                          : lease_lock_try(&k, reterr);
    mk_collection_close(k.copy);
    if (rv == 0)
        *ret_token = k.version;
    return rv;
}

int mk_unlock_wait(struct mk_lease *l, const struct mk_surface_spec *spec, struct mk_bytes key,
                   uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct mk_txn_result r = {.succeeded = false};
    struct mk_arena arena = {0};
    struct mk_txn *t = mk_txn_new();
    int rv = 0;

    mk_txn_if(t, spec, key, MK_TXN_KEY_LEASE, MK_TXN_EQUAL, l->o.id);
    mk_txn_remove(t, MK_TXN_THEN, spec, key);
    if (l->ended)
        rv = mk_lease_wait(l, 0, reterr);
    else if (l->o.id != 0)
        rv = mk_txn_commit_wait(l->bond, t, MK_STEP_CERTIFIED, timeout_ms, &r, &arena, reterr);
    if (rv == 0 && !r.succeeded)
        rv = mk_fault(reterr, MK_ENOTFOUND, "%s: this lease does not hold the lock", spec->name);
    mk_txn_free(t);
    mk_arena_done(&arena);
    return rv;
}
