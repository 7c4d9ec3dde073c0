/* range_read.c - reads a page of an ordered map through a bond (mosaik/range_read.h). The client
 * (reader/lookup.c) chooses the member and verifies its answer. */
#include <mosaik/range_read.h>

#include "node/client/ancestors.h"
#include "node/client/interrupt.h"
#include "node/evidence.h"
#include "node/range_page.h"

struct range_job {
    struct mk_get get;
    struct mk_bond *bond;
    const struct mk_surface_spec *spec;
    struct mk_range_reading *user;
    bool with_proof;
    uint64_t max_age_ms, deadline_ns;
};

static int range_ask(struct range_job *job, const struct mk_range *range, uint32_t timeout_ms)
{
    const struct mk_id surface = mk_surface_id(job->spec, &job->bond->reference.stable_id);

    if (job->with_proof)
        (void)mk_ancestors_ask(job->bond);
    job->deadline_ns = mk_now(job->bond->network->env) + timeout_ms * MK_MS;
    return mk_client_get_range(job->bond->client, &job->get, &surface, range, job->max_age_ms,
                               timeout_ms);
}

static int range_put_proof(struct mk_buf *out, const struct range_job *job,
                           const struct mk_certificate *c, struct mk_arena *arena,
                           struct mk_fault *reterr)
{
    const struct mk_proof origin = mk_proof_origin(job->bond, job->spec, c, arena);
    const struct mk_page_proof p = {.stable_id = origin.stable_id,
                                    .surface = origin.surface,
                                    .layout = origin.layout,
                                    .record = origin.record,
                                    .chain = origin.chain,
                                    .certificate = origin.certificate,
                                    .range = *job->get.range,
                                    .page = *job->get.page};
    const int rv = mk_validate(&mk_page_proof_type, &p, reterr);

    if (rv == 0)
        mk_page_proof_encode(out, &p);
    return rv;
}

static struct mk_range_page range_page_of(const struct range_job *job,
                                          const struct mk_certificate *c, struct mk_arena *arena)
{
    const struct mk_roster *roster = mk_reader_roster(job->bond->memory, c->head.epoch);
    struct mk_range_page page = {.entries = job->get.page->entries,
                                 .more = job->get.more,
                                 .version = c->head.index,
                                 .time_ms = c->head.time_ms,
                                 .members = roster != NULL ? (unsigned)roster->peers.n : 0};

    mk_range_page_set_next(&page, job->get.range, job->spec->key, arena);
    return page;
}

static void range_get_cb(struct mk_get *g, int status, struct mk_bytes value,
                         const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct range_job *job = mk_container_of(g, struct range_job, get);
    struct mk_arena arena = {0};
    struct mk_buf proof = {0};
    struct mk_range_page page;
    struct mk_fault why;
    const uint32_t again_ms =
        status == 0 && job->with_proof ? mk_ancestors_again_ms(job->bond, job->deadline_ns) : 0;

    (void)value;
    if (again_ms > 0 && range_ask(job, g->range, again_ms) == 0)
        return;
    why.text[0] = '\0';
    if (status == 0) {
        page = range_page_of(job, c, &arena);
        if (job->with_proof)
            status = range_put_proof(&proof, job, c, &arena, &why);
        page.proof = mk_buf_bytes(&proof);
    }
    job->user->impl = NULL;
    job->user->cb(job->user, status, status == 0 ? &page : NULL, fault != NULL ? fault : &why);
    mk_buf_done(&proof);
    mk_arena_done(&arena);
    mk_free(job);
}

int mk_range_read(struct mk_bond *b, struct mk_range_reading *r, const struct mk_surface_spec *spec,
                  const struct mk_range_request *request)
{
    struct range_job *job;
    int rv;

    if (spec->kind != MK_SURFACE_ORDERED)
        return MK_EINVALID;
    if (b->client == NULL)
        return MK_EUNREACHABLE;
    job = mk_alloc(sizeof *job);
    *job = (struct range_job){.get = {.cb = range_get_cb, .order = spec->key},
                              .bond = b,
                              .spec = spec,
                              .user = r,
                              .with_proof = request->with_proof,
                              .max_age_ms = request->max_age_ms};
    rv = range_ask(job, &request->range, request->timeout_ms);
    if (rv == 0)
        r->impl = job;
    else
        mk_free(job);
    return rv;
}

void mk_range_reading_cancel(struct mk_range_reading *r)
{
    struct range_job *job = r->impl;

    if (job != NULL)
        mk_client_cancel_get(&job->get);
    mk_free(job);
    r->impl = NULL;
}

/* --- blocking --------------------------------------------------------------------------------- */

struct range_waiter {
    struct mk_range_reading reading;
    struct mk_wait wait;
    struct mk_range_page *ret;
    struct mk_arena *arena;
};

static void range_waiter_cb(struct mk_range_reading *r, int status,
                            const struct mk_range_page *page, const struct mk_fault *fault)
{
    struct range_waiter *w = mk_container_of(r, struct range_waiter, reading);

    w->wait.done = true;
    w->wait.status = status;
    if (status != 0) {
        w->wait.fault = *fault;
        return;
    }
    *w->ret = *page;
    mk_datum_copy(&w->ret->entries, &mk_range_entries_type, &page->entries, w->arena);
    mk_datum_copy(&w->ret->next, &mk_range_type, &page->next, w->arena);
    w->ret->proof = mk_arena_bytes(w->arena, page->proof);
}

int mk_range_read_wait(struct mk_bond *b, struct mk_range_page *ret,
                       const struct mk_surface_spec *spec, const struct mk_range_request *request,
                       struct mk_arena *arena, struct mk_fault *reterr)
{
    struct range_waiter w = {.reading.cb = range_waiter_cb, .ret = ret, .arena = arena};
    struct mk_range_request rest = *request;
    int rv = 0;

    if (spec->kind != MK_SURFACE_ORDERED)
        return mk_fault(reterr, MK_EINVALID, "%s is a %s; only an ordered map has ranges",
                        spec->name, mk_surface_kind_name(spec->kind));
    if (request->with_proof || b->client == NULL)
        rv = mk_bond_wait_to_prove(b, &rest.timeout_ms, reterr);
    if (rv != 0)
        return rv;
    rv = mk_range_read(b, &w.reading, spec, &rest);
    if (rv != 0)
        return mk_fault(reterr, rv, "%s: %s", spec->name, mk_strerror(rv));
    while (!w.wait.done) {
        if (mk_wait_interrupted(b->network, &w.wait, rest.timeout_ms)) {
            mk_range_reading_cancel(&w.reading);
            return mk_fault(reterr, MK_ECANCELED, "interrupted");
        }
    }
    mk_bond_remember(b, false);
    return w.wait.status == 0
               ? 0
               : mk_fault_from(reterr, w.wait.status, &w.wait.fault, "%s", w.wait.fault.text);
}
