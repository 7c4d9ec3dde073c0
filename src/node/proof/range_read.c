/* range_read.c - reads a page of an ordered map through a bond (mosaik/range_read.h). The client
 * (reader/lookup.c) chooses the member and verifies its answer. */
#include <mosaik/range_read.h>

#include "node/client/ancestors.h"
#include "node/client/exec.h"
#include "node/client/read_transaction.h"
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

static int range_start(struct mk_bond *b, struct mk_range_reading *r,
                       const struct mk_surface_spec *spec, const struct mk_range_request *request,
                       const struct mk_held_ref *held)
{
    struct range_job *job;
    int rv;

    if (spec->kind != MK_SURFACE_ORDERED)
        return MK_EINVALID;
    if (b->client == NULL)
        return MK_EUNREACHABLE;
    job = mk_alloc(sizeof *job);
    *job = (struct range_job){.get = {.cb = range_get_cb, .order = spec->key, .held = *held},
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

int mk_range_read(struct mk_bond *b, struct mk_range_reading *r, const struct mk_surface_spec *spec,
                  const struct mk_range_request *request)
{
    return range_start(b, r, spec, request, &(struct mk_held_ref){0});
}

static int range_check_kind(const struct mk_surface_spec *spec, struct mk_fault *reterr)
{
    if (spec->kind == MK_SURFACE_ORDERED)
        return 0;
    return mk_fault(reterr, MK_EINVALID, "%s is a %s; only an ordered map has ranges", spec->name,
                    mk_surface_kind_name(spec->kind));
}

int mk_read_range(struct mk_read_transaction *t, struct mk_range_reading *r,
                  const struct mk_surface_spec *spec, const struct mk_range_request *request,
                  struct mk_fault *reterr)
{
    struct mk_held_ref held;
    struct mk_bond *b;
    int rv = range_check_kind(spec, reterr);

    if (rv == 0)
        rv = mk_read_locate(t, &b, &held, spec, reterr);
    if (rv != 0)
        return rv;
    rv = range_start(b, r, spec, request, &held);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "%s: %s", spec->name, mk_strerror(rv));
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

void mk_range_page_copy(struct mk_range_page *ret, const struct mk_range_page *page,
                        struct mk_arena *arena)
{
    *ret = *page;
    mk_datum_copy(&ret->entries, &mk_range_entries_type, &page->entries, arena);
    mk_datum_copy(&ret->next, &mk_range_type, &page->next, arena);
    ret->proof = mk_arena_bytes(arena, page->proof);
}

static void range_waiter_cb(struct mk_range_reading *r, int status,
                            const struct mk_range_page *page, const struct mk_fault *fault)
{
    struct mk_range_waiter *w = mk_container_of(r, struct mk_range_waiter, reading);

    w->wait.done = true;
    w->wait.status = status;
    if (status != 0)
        w->wait.fault = *fault;
    else
        mk_range_page_copy(w->ret, page, w->arena);
}

struct mk_range_waiter mk_range_waiter_of(struct mk_range_page *ret, struct mk_arena *arena)
{
    return (struct mk_range_waiter){.reading.cb = range_waiter_cb, .ret = ret, .arena = arena};
}

int mk_range_prepare_wait(struct mk_bond *b, struct mk_range_request *io,
                          const struct mk_surface_spec *spec, struct mk_fault *reterr)
{
    const int rv = range_check_kind(spec, reterr);

    if (rv != 0 || (!io->with_proof && b->client != NULL))
        return rv;
    return mk_bond_wait_to_prove(b, &io->timeout_ms, reterr);
}

int mk_range_read_wait(struct mk_bond *b, struct mk_range_page *ret,
                       const struct mk_surface_spec *spec, const struct mk_range_request *request,
                       struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_range_waiter w = mk_range_waiter_of(ret, arena);
    struct mk_range_request rest = *request;
    int rv = mk_range_prepare_wait(b, &rest, spec, reterr);

    if (rv != 0)
        return rv;
    rv = mk_range_read(b, &w.reading, spec, &rest);
    if (rv != 0)
        return mk_fault(reterr, rv, "%s: %s", spec->name, mk_strerror(rv));
    rv = mk_read_wait_for(b, &w.wait, rest.timeout_ms, reterr);
    mk_range_reading_cancel(&w.reading);
    return rv;
}

int mk_read_range_wait(struct mk_read_transaction *t, struct mk_range_page *ret,
                       const struct mk_surface_spec *spec, const struct mk_range_request *request,
                       struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_range_waiter w = mk_range_waiter_of(ret, arena);
    struct mk_range_request rest = *request;
    struct mk_held_ref held;
    struct mk_bond *b;
    int rv = mk_read_locate(t, &b, &held, spec, reterr);

    if (rv == 0)
        rv = mk_range_prepare_wait(b, &rest, spec, reterr);
    if (rv == 0)
        rv = mk_read_range(t, &w.reading, spec, &rest, reterr);
    if (rv == 0)
        rv = mk_read_wait_for(b, &w.wait, rest.timeout_ms, reterr);
    mk_range_reading_cancel(&w.reading);
    return rv;
}
