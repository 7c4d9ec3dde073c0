/* source.c - what an auditor trusts, and where it gets a log's files: from the committee's answers
 * to queries, over HTTP, or from a folder. */
#include "chronicle/copy.h"
#include "web/retry.h"

#include <internal/cleanup.h>
#include <internal/pause.h>
#include <mosaik/deployment.h>
#include <mosaik/files.h>
#include <mosaik/world.h>
#include <string.h>

#define SOURCE_POLL_MS 25u
#define SOURCE_REFETCH_MS 200u

int chronicle_trust_open(struct chronicle_trust *ret, const struct coa_coalition_file *f,
                         struct mk_bytes record, struct mk_arena *a, struct mk_fault *reterr)
{
    const struct coa_module_config *body = coa_module_body(&f->config, COA_CHRONICLE);
    struct coa_coalition_ids ids;
    struct mk_deployment d;

    if (body == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "the coalition file has no [chronicle]");
    coa_coalition_derive(&f->config, &ids, NULL);
    *ret = (struct chronicle_trust){f, ids.coalition_id, ids.modules[COA_CHRONICLE].module_id};
    coa_first_roster(f, &ids, COA_CHRONICLE, &ret->first, a);
    ret->committee = (struct chronicle_committee){
        f->modules[COA_CHRONICLE].trust,
        mk_surface_id(&chronicle_surfaces[0], &ids.modules[COA_CHRONICLE].module_root)};
    if (record.n > 0) {
        const struct mk_roster *first = ret->first.peers.n > 0 ? &ret->first : NULL;

        if (mk_decode(&d, &mk_deployment_type, record, a, NULL) != 0 || !f->operator.some ||
            !mk_peer_eq(&d.operator, &f->operator.v) || mk_deployment_verify(&d) != 0 ||
            !mk_id_eq(&d.roster.deployment, &ret->module))
            return mk_fault(reterr, MK_EINVALID,
                            "the deployment is not the operator's record of this Chronicle");
        if (mk_deployment_anchor(&d, &first, &ret->committee.trust, reterr) != 0)
            return MK_EINVALID;
        if (first == &d.roster)
            ret->first = d.roster;
    }
    return mk_decode(&ret->content, &coa_chronicle_content_type, body->content, a, reterr);
}

static int source_lacks(const struct chronicle_source *s, const char *path, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_ENOTFOUND, "%s has no %s", s->name, path);
}

/* --- the committee ---------------------------------------------------------------------------- */

static int source_query(const struct chronicle_source *s, struct mk_buf *out, const char *path,
                        struct mk_fault *reterr)
{
    struct mk_outcome outcome = {0};
    int rv;

    mk_buf_clear(out);
    do {
        const struct chronicle_query query = {mk_str_of(path), (uint32_t)out->n};
        struct mk_arena a = {0};

        rv = mk_query_wait(s->bond, &outcome, mk_encode_in(&a, &chronicle_query_type, &query),
                           MK_READ_LINEAR, s->timeout_ms, &a, reterr);
        if (rv == 0)
            mk_buf_put(out, outcome.answer.p, outcome.answer.n);
        mk_arena_done(&a);
    } while (rv == 0 && outcome.answer.n == MK_ANSWER_MAX && out->n < CHRONICLE_FILE_MAX);
    return rv;
}

/** Waits until the members have cosigned all that is in the log now. */
static int source_await_checkpoint(const struct chronicle_source *s, struct mk_buf *out,
                                   struct mk_fault *reterr)
{
    uint64_t size, deadline;
    struct tlog_checkpoint c;

    MK_TRY(source_query(s, out, "size", reterr));
    if (tlog_number_parse(&size, mk_buf_str(out)) != 0)
        return mk_fault(reterr, MK_EPROTOCOL, "a member gave the log's size as no number");
    deadline = mk_now(s->loop) + s->timeout_ms * MK_MS;
    for (;;) {
        MK_TRY(source_query(s, out, "checkpoint", reterr));
        if (tlog_checkpoint_parse(&c, mk_buf_str(out), NULL) == 0 && c.size >= size)
            return 0;
        if (mk_now(s->loop) >= deadline)
            return mk_fault(reterr, MK_ETIMEDOUT,
                            "no majority has cosigned the newest entries; see `coalition status`");
        mk_loop_pause(s->loop, SOURCE_POLL_MS);
    }
}

/** A member refuses while it is still fetching a tile. */
static int source_await_file(const struct chronicle_source *s, struct mk_buf *out, const char *path,
                             struct mk_fault *reterr)
{
    uint64_t deadline = mk_now(s->loop) + s->timeout_ms * MK_MS;
    int rv;

    while ((rv = source_query(s, out, path, reterr)) == MK_EREFUSED && mk_now(s->loop) < deadline)
        mk_loop_pause(s->loop, SOURCE_REFETCH_MS);
    return rv;
}

static int source_read_live(const struct chronicle_source *s, struct mk_buf *out, const char *path,
                            struct mk_fault *reterr)
{
    int rv = strcmp(path, "checkpoint") == 0 ? source_await_checkpoint(s, out, reterr)
                                             : source_await_file(s, out, path, reterr);

    return rv == 0 && out->n == 0 ? source_lacks(s, path, reterr) : rv;
}

struct chronicle_source chronicle_source_live(struct mk_env *e, struct mk_bond *b,
                                              uint32_t timeout_ms)
{
    return (struct chronicle_source){source_read_live, "the committee", true, e, b, timeout_ms};
}

/* --- a URL or a folder ------------------------------------------------------------------------ */

struct source_fetch {
    struct web_call call;
    const char *path;
    struct mk_buf *out;
    struct mk_fault *reterr;
    bool over;
    int status;
};

static void source_fetched(struct web_call *c, int status, const struct mk_http_message *answer,
                           const struct mk_fault *fault)
{
    struct source_fetch *f = mk_container_of(c, struct source_fetch, call);

    f->over = true;
    if (status != 0)
        f->status = mk_fault_from(f->reterr, status, fault, "%s", fault->text);
    else if (answer->status != 200)
        f->status = mk_fault(f->reterr, answer->status == 404 ? MK_ENOTFOUND : MK_EPROTOCOL,
                             "%s: HTTP status %u", f->path, answer->status);
    else
        mk_buf_put(f->out, answer->body.p, answer->body.n);
}

static int source_read_at(const struct chronicle_source *s, struct mk_buf *out, const char *path,
                          struct mk_fault *reterr)
{
    struct source_fetch f = {{.done = source_fetched}, path, out, reterr};
    size_t n = strlen(s->name);
    struct mk_buf whole = {0};

    mk_buf_printf(&whole, "%s%s%s%c", s->name, n > 0 && s->name[n - 1] != '/' ? "/" : "", path, 0);
    f.path = (const char *)whole.p;
    if (strstr(s->name, "://") == NULL) {
        f.status = mk_files_read(s->loop, out, f.path, 0, CHRONICLE_FILE_MAX, reterr);
    } else {
        f.status = web_send(s->loop, &f.call, f.path, NULL, NULL, CHRONICLE_FILE_MAX, s->timeout_ms,
                            reterr);
        while (f.status == 0 && !f.over)
            mk_loop_turn(s->loop, s->timeout_ms);
    }
    mk_buf_done(&whole);
    return f.status;
}

struct chronicle_source chronicle_source_at(struct mk_env *e, const char *location,
                                            uint32_t timeout_ms)
{
    return (struct chronicle_source){source_read_at, location, false, e, NULL, timeout_ms};
}

/* --- files ------------------------------------------------------------------------------------ */

/* The manifest is read second, so it has the roster that signed the checkpoint. */
int chronicle_head_read(const struct chronicle_source *s, struct chronicle_head *ret,
                        struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_buf note = {0}, manifest = {0};
    struct mk_fault why;
    int rv = s->read(s, &note, "checkpoint", reterr);

    if (rv == 0)
        rv = s->read(s, &manifest, "manifest", reterr);
    if (rv == 0) {
        ret->note = tlog_text_clean(mk_buf_bytes(&note), a);
        ret->manifest_file = MK_BYTES(mk_arena_copy(a, manifest.p, manifest.n), manifest.n);
        if (tlog_checkpoint_parse(&ret->checkpoint, ret->note, &why) != 0 ||
            mk_decode(&ret->manifest, &chronicle_manifest_type, ret->manifest_file, a, &why) != 0)
            rv = mk_fault_from(reterr, MK_EMALFORMED, &why, "%s: %s", s->name, why.text);
    }
    mk_buf_done(&note);
    mk_buf_done(&manifest);
    return rv;
}

int chronicle_tile_read(const struct chronicle_source *s, struct mk_buf *out, struct tlog_tile tile,
                        struct mk_fault *reterr)
{
    const struct tlog_tile full = {tile.level, tile.index, TLOG_WIDTH};
    char path[TLOG_TILE_PATH_MAX];
    struct mk_reader rest;
    int rv;

    mk_buf_clear(out);
    rv = s->read(s, out, tlog_tile_path(tile, path), reterr);
    if (rv != MK_ENOTFOUND || tile.width == TLOG_WIDTH ||
        chronicle_tile_read(s, out, full, NULL) != 0)
        return rv;
    rest = (struct mk_reader){out->p, out->n, false};
    for (unsigned i = 0; i < tile.width; i++) {
        if (tile.level == TLOG_ENTRIES)
            tlog_bundle_next(&rest);
        else
            mk_read_bytes(&rest, sizeof(struct mk_b32));
    }
    out->n -= rest.n;
    return 0;
}
