/* key_read.c - looks up one key in a read transaction (mosaik/read_transaction.h). */
#include "collections/view.h"
#include "node/client/ancestors.h"
#include "node/client/exec.h"
#include "node/client/read_transaction.h"
#include "node/evidence.h"

struct key_job {
    struct mk_get get;
    struct mk_bond *bond;
    const struct mk_surface_spec *spec;
    struct mk_key_reading *user;
    bool with_proof;
    uint64_t deadline_ns;
    struct mk_buf key;
};

static void key_free(struct key_job *job)
{
    mk_buf_done(&job->key);
    mk_free(job);
}

static int key_ask(struct key_job *job, uint32_t timeout_ms)
{
    const struct mk_id surface = mk_surface_id(job->spec, &job->bond->reference.stable_id);
    const struct mk_bytes key = mk_buf_bytes(&job->key);
    struct mk_id element;

    if (job->with_proof)
        (void)mk_ancestors_ask(job->bond);
    return mk_client_get(job->bond->client, &job->get, &surface,
                         job->spec->kind == MK_SURFACE_SET ? mk_element_key(&element, key) : key, 0,
                         timeout_ms);
}

static void key_get_cb(struct mk_get *g, int status, struct mk_bytes value,
                       const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct key_job *job = mk_container_of(g, struct key_job, get);
    struct mk_read_entry entry = {status == 0, value, g->held.version};
    struct mk_buf proof = {0};
    struct mk_fault why = fault != NULL ? *fault : (struct mk_fault){""};
    const uint32_t again_ms =
        c != NULL && job->with_proof ? mk_ancestors_again_ms(job->bond, job->deadline_ns) : 0;

    if (again_ms > 0 && key_ask(job, again_ms) == 0)
        return;
    if (c != NULL) {
        status =
            !job->with_proof
                ? 0
                : mk_lookup_put_proof(&proof, job->bond, job->spec, mk_buf_bytes(&job->key),
                                      (struct mk_opt_blob){entry.present, value}, g->path, c, &why);
        entry.proof = mk_buf_bytes(&proof);
    }
    if (entry.present && job->spec->kind == MK_SURFACE_QUEUE)
        (void)mk_ranked_read(value, &entry.value);
    job->user->impl = NULL;
    job->user->cb(job->user, status, status == 0 ? &entry : NULL, &why);
    mk_buf_done(&proof);
    key_free(job);
}

int mk_read_lookup(struct mk_read_transaction *t, struct mk_key_reading *r,
                   const struct mk_surface_spec *spec, const struct mk_key_request *request,
                   struct mk_fault *reterr)
{
    struct mk_held_ref held;
    struct mk_bond *b;
    struct key_job *job;
    int rv = mk_read_locate(t, &b, &held, spec, reterr);

    if (rv != 0)
        return rv;
    job = mk_alloc(sizeof *job);
    *job =
        (struct key_job){.get = {.cb = key_get_cb, .order = mk_surface_order(spec), .held = held},
                         .bond = b,
                         .spec = spec,
                         .user = r,
                         .with_proof = request->with_proof,
                         .deadline_ns = mk_now(b->network->env) + request->timeout_ms * MK_MS};
    mk_buf_put(&job->key, request->key.p, request->key.n);
    rv = key_ask(job, request->timeout_ms);
    if (rv != 0) {
        key_free(job);
        return mk_fault(reterr, rv, "%s: %s", spec->name, mk_strerror(rv));
    }
    r->impl = job;
    return 0;
}

void mk_key_reading_cancel(struct mk_key_reading *r)
{
    struct key_job *job = r->impl;

    r->impl = NULL;
    if (job == NULL)
        return;
    mk_client_cancel_get(&job->get);
    key_free(job);
}

/* --- blocking --------------------------------------------------------------------------------- */

struct key_waiter {
    struct mk_key_reading reading;
    struct mk_wait wait;
    struct mk_read_entry *ret;
    struct mk_arena *arena;
};

static void key_waiter_cb(struct mk_key_reading *r, int status, const struct mk_read_entry *entry,
                          const struct mk_fault *fault)
{
    struct key_waiter *w = mk_container_of(r, struct key_waiter, reading);

    w->wait.done = true;
    w->wait.status = status;
    w->wait.fault = *fault;
    if (status != 0)
        return;
    *w->ret = *entry;
    w->ret->value = mk_arena_bytes(w->arena, entry->value);
    w->ret->proof = mk_arena_bytes(w->arena, entry->proof);
}

int mk_read_lookup_wait(struct mk_read_transaction *t, struct mk_read_entry *ret,
                        const struct mk_surface_spec *spec, const struct mk_key_request *request,
                        struct mk_arena *arena, struct mk_fault *reterr)
{
    struct key_waiter w = {.reading.cb = key_waiter_cb, .ret = ret, .arena = arena};
    struct mk_key_request rest = *request;
    struct mk_held_ref held;
    struct mk_bond *b;
    int rv = mk_read_locate(t, &b, &held, spec, reterr);

    if (rv == 0 && request->with_proof)
        rv = mk_bond_wait_to_prove(b, &rest.timeout_ms, reterr);
    if (rv == 0)
        rv = mk_read_lookup(t, &w.reading, spec, &rest, reterr);
    if (rv == 0)
        rv = mk_read_wait_for(b, &w.wait, rest.timeout_ms, reterr);
    mk_key_reading_cancel(&w.reading);
    return rv;
}
