/* read_transaction.c - beginning and ending a read transaction (mosaik/read_transaction.h). Its
 * reads are in proof/key_read.c and proof/range_read.c. */
#include "node/client/read_transaction.h"

#include "node/client/ancestors.h"
#include "node/client/exec.h"
#include "node/client/query.h"
#include "node/evidence.h"

#include <internal/cause.h>

#define READ_QUERY mk_str_bytes(MK_STR(MK_QUERY_READ))

struct mk_read_transaction {
    struct mk_bond_part part;
    struct mk_bond *bond; /* NULL once it has closed, or left the deployment */
    struct mk_polling polling;
    struct mk_read_beginning *user; /* while it begins */
    uint64_t deadline_ns;
    struct mk_held_ref held;
    struct mk_read_moment moment;
    struct mk_arena arena;
};

static void read_leave_bond(struct mk_bond_part *p)
{
    struct mk_read_transaction *t = mk_container_of(p, struct mk_read_transaction, part);

    t->bond = NULL;
    mk_list_del(&p->node);
}

static void read_part_end(struct mk_bond_part *p, int status, const struct mk_fault *fault)
{
    (void)status;
    (void)fault;
    read_leave_bond(p);
}

void mk_read_end(struct mk_read_transaction *t)
{
    if (t == NULL)
        return;
    if (t->bond != NULL && t->bond->client != NULL && !mk_id_is_zero(&t->held.id))
        mk_client_release(t->bond->client, &t->held.id);
    read_leave_bond(&t->part);
    mk_arena_done(&t->arena);
    mk_free(t);
}

static int read_take_moment(struct mk_read_transaction *t, const struct mk_poll_result *r,
                            struct mk_fault *reterr)
{
    struct mk_buf proof = {0};
    int rv = mk_decode(&t->moment.versions, &mk_read_versions_type, r->outcome->answer, &t->arena,
                       reterr);

    if (rv == 0 && r->certificate != NULL)
        rv = mk_query_put_proof(&proof, t->bond, READ_QUERY, r, reterr);
    t->held = r->held;
    t->moment.entry = r->entry;
    t->moment.time_ms = r->time_ms;
    t->moment.proof = mk_arena_keep_bytes(&t->arena, &proof);
    return rv;
}

static int read_poll(struct mk_read_transaction *t, const struct mk_read_request *request)
{
    const struct mk_poll_options o = {.with_proof = request->with_proof,
                                      .begins_read = true,
                                      .timeout_ms = request->timeout_ms,
                                      .change = request->change};

    if (request->with_proof)
        (void)mk_ancestors_ask(t->bond);
    return mk_client_poll(t->bond->client, &t->polling, READ_QUERY, &o);
}

static void read_polled_cb(struct mk_polling *p, int status, const struct mk_poll_result *r,
                           const struct mk_fault *fault)
{
    struct mk_read_transaction *t = mk_container_of(p, struct mk_read_transaction, polling);
    struct mk_read_beginning *user = t->user;
    const uint32_t again_ms =
        status == 0 && r->certificate != NULL ? mk_ancestors_again_ms(t->bond, t->deadline_ns) : 0;
    struct mk_fault why = fault != NULL ? *fault : (struct mk_fault){""};

    if (again_ms > 0 && read_poll(t, &(struct mk_read_request){again_ms, true}) == 0) {
        mk_client_release(t->bond->client, &r->held.id);
        return;
    }
    if (status == 0)
        status = read_take_moment(t, r, &why);
    user->impl = t->user = NULL;
    if (status == 0)
        mk_list_add_tail(&t->bond->parts, &t->part.node);
    else
        mk_read_end(t);
    user->cb(user, status, status == 0 ? t : NULL, &why);
}

int mk_read_begin(struct mk_bond *b, struct mk_read_beginning *x,
                  const struct mk_read_request *request)
{
    struct mk_read_transaction *t;
    int rv;

    if (b->reference.n_through > 0)
        return MK_ENOTSUP;
    if (request->with_proof && request->change != NULL)
        return MK_EINVALID;
    if (!b->bound)
        return MK_EUNREACHABLE;
    t = mk_alloc(sizeof *t);
    /* It must not keep the bond from following a rotation, although it ends there. */
    t->part = (struct mk_bond_part){
        .rebind = read_leave_bond, .end = read_part_end, .follows_state = true};
    mk_list_init(&t->part.node);
    t->bond = b;
    t->polling.cb = read_polled_cb;
    t->user = x;
    t->deadline_ns = mk_now(b->network->env) + request->timeout_ms * MK_MS;
    rv = read_poll(t, request);
    if (rv == 0)
        x->impl = t;
    else
        mk_read_end(t);
    return rv;
}

void mk_read_beginning_cancel(struct mk_read_beginning *x)
{
    struct mk_read_transaction *t = x->impl;

    x->impl = NULL;
    if (t != NULL)
        mk_client_cancel_poll(&t->polling);
    mk_read_end(t);
}

const struct mk_read_moment *mk_read_moment(const struct mk_read_transaction *t)
{
    return &t->moment;
}

int mk_read_version_of(const struct mk_read_transaction *t, uint64_t *ret,
                       const struct mk_surface_spec *spec)
{
    struct mk_id surface;

    if (t->bond == NULL)
        return MK_ESTALE;
    surface = mk_surface_id(spec, &t->bond->reference.stable_id);
    for (size_t i = 0; i < t->moment.versions.n; i++) {
        if (mk_id_eq(&t->moment.versions.v[i].surface, &surface)) {
            *ret = t->moment.versions.v[i].version;
            return 0;
        }
    }
    return MK_ENOTFOUND;
}

int mk_read_locate(const struct mk_read_transaction *t, struct mk_bond **ret_bond,
                   struct mk_held_ref *ret, const struct mk_surface_spec *spec,
                   struct mk_fault *reterr)
{
    *ret = t->held;
    *ret_bond = t->bond;
    if (!mk_surface_keyed(spec->kind))
        return mk_fault(reterr, MK_EINVALID, "%s is a stream; it has no keys", spec->name);
    if (t->bond == NULL || t->bond->client == NULL)
        return mk_fault_for(reterr, MK_ESTALE, MK_CAUSE_TRANSACTION_ENDED,
                            "the read transaction has ended with its connection; begin another");
    if (mk_read_version_of(t, &ret->version, spec) != 0)
        return mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_NO_SURFACE,
                            "this component has no %s \"%s\" with these types, or it is closed",
                            mk_surface_kind_name(spec->kind), spec->name);
    return 0;
}

/* --- blocking --------------------------------------------------------------------------------- */

struct read_waiter {
    struct mk_read_beginning beginning;
    struct mk_wait wait;
    struct mk_read_transaction **ret;
};

static void read_waiter_cb(struct mk_read_beginning *x, int status, struct mk_read_transaction *t,
                           const struct mk_fault *fault)
{
    struct read_waiter *w = mk_container_of(x, struct read_waiter, beginning);

    w->wait.done = true;
    w->wait.status = status;
    w->wait.fault = *fault;
    *w->ret = t;
}

int mk_read_begin_wait(struct mk_bond *b, struct mk_read_transaction **ret,
                       const struct mk_read_request *request, struct mk_fault *reterr)
{
    struct read_waiter w = {.beginning.cb = read_waiter_cb, .ret = ret};
    struct mk_read_request rest = *request;
    int rv = 0;

    *ret = NULL;
    if (b->reference.n_through > 0)
        return mk_fault_for(reterr, MK_ENOTSUP, MK_CAUSE_NOT_CERTIFIED, MK_READ_THROUGH_TEXT);
    if (request->with_proof && request->change != NULL)
        return mk_fault(reterr, MK_EINVALID, "a transaction that waits for a change has no proof");
    if (request->with_proof || !b->bound)
        rv = mk_bond_wait_to_prove(b, &rest.timeout_ms, reterr);
    if (rv != 0)
        return rv;
    rv = mk_read_begin(b, &w.beginning, &rest);
    if (rv != 0)
        return mk_exec_not_started(b, rv, /* has_left= */ false, reterr);
    if (rest.change != NULL)
        rest.timeout_ms +=
            mk_min(mk_min(rest.change->wait_ms, MK_READ_WAIT_MAX_MS), UINT32_MAX - rest.timeout_ms);
    rv = mk_read_wait_for(b, &w.wait, rest.timeout_ms, reterr);
    mk_read_beginning_cancel(&w.beginning);
    return rv;
}
