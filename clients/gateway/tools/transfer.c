/* transfer.c - see transfer.h. */
#include "gateway/tools/transfer.h"

#include <mosaik/values.h>

#define STALL_TIMEOUTS 6u /* a window on a slow line takes longer than a call */

struct door_transfer *door_transfer_new(struct door_call *c, struct door_component *workspace)
{
    struct door_transfer *t = mk_alloc(sizeof *t);

    t->call = c;
    t->workspace = workspace;
    return t;
}

void door_transfer_free(struct door_transfer *t)
{
    if (t == NULL)
        return;
    for (struct door_chunk *k = t->window; k < t->window + DOOR_TRANSFER_WINDOW; k++) {
        if (k->flying)
            mk_exec_abandon(&k->exec);
        mk_buf_done(&k->data);
    }
    mk_file_upload_cancel(&t->file.upload);
    mk_file_fetch_cancel(&t->file.fetch);
    mk_buf_done(&t->data);
    mk_free(t);
}

/* --- a download in chunks --------------------------------------------------------------------- */

static void transfer_arrived(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                             const struct mk_fault *fault)
{
    struct door_chunk *k = mk_container_of(x, struct door_chunk, exec);
    struct door_call *c = k->of->call;

    k->flying = false;
    k->status = mk_fault_from(&k->fault, status, fault, "%s",
                              fault != NULL ? fault->text : mk_strerror(status));
    if (outcome != NULL)
        mk_buf_put(&k->data, outcome->answer.p, outcome->answer.n);
    mk_later(c->door->loop, &c->task);
}

static int transfer_send(struct door_transfer *t, struct mk_exec *x, uint32_t index)
{
    const uint32_t timeout_ms = STALL_TIMEOUTS * t->call->door->timeout_ms;
    const struct workspace_query query = {workspace_query_Chunk, .u.chunk = {t->copy, index}};

    return mk_query(t->workspace->bond, x,
                    mk_encode_in(&t->call->arena, &workspace_query_type, &query), MK_READ_LINEAR,
                    timeout_ms);
}

static void transfer_ask(struct door_transfer *t, uint32_t index)
{
    struct door_chunk *k = &t->window[index % DOOR_TRANSFER_WINDOW];
    int rv;

    mk_buf_clear(&k->data);
    k->of = t;
    k->exec.cb = transfer_arrived;
    k->status = 0;
    k->flying = true;
    rv = transfer_send(t, &k->exec, index);
    if (rv != 0)
        transfer_arrived(&k->exec, rv, NULL, NULL);
}

static bool transfer_step_chunks(struct door_transfer *t)
{
    const uint32_t n = workspace_chunks(t->bytes), before = t->asked;
    struct door_call *c = t->call;

    for (; t->done < n; t->done++) {
        const struct door_chunk *k = &t->window[t->done % DOOR_TRANSFER_WINDOW];

        while (t->asked < n && t->asked < t->done + DOOR_TRANSFER_WINDOW)
            transfer_ask(t, t->asked++);
        if (k->flying)
            break;
        c->status = k->status;
        if (k->status != 0)
            return door_fail_by(c, t->workspace, k->status, &k->fault);
        if (k->data.n != workspace_chunk_bytes(t->bytes, t->done))
            return door_fail(c, "unreachable", "a member sent a chunk of the wrong size");
        mk_buf_put(&t->data, k->data.p, k->data.n);
    }
    if (t->asked > before)
        c->limit_ms = c->elapsed_ms + (uint64_t)STALL_TIMEOUTS * c->door->timeout_ms;
    if (c->request != NULL) {
        c->request->progress = mk_min((uint64_t)t->done * WORKSPACE_CHUNK, t->bytes);
        c->request->total = t->bytes;
    }
    return t->done == n;
}

/* --- as a file -------------------------------------------------------------------------------- */

static void transfer_end_file(struct door_transfer *t, int status, const struct mk_fault *fault)
{
    t->file.ended = true;
    t->file.status = mk_fault_from(&t->file.fault, status, fault, "%s",
                                   fault != NULL ? fault->text : mk_strerror(status));
    mk_later(t->call->door->loop, &t->call->task);
}

static void transfer_uploaded_cb(struct mk_file_upload *x, int status, const struct mk_fault *fault)
{
    transfer_end_file(mk_container_of(x, struct door_transfer, file.upload), status, fault);
}

static void transfer_fetched_cb(struct mk_file_fetch *x, int status, struct mk_bytes piece,
                                const struct mk_fault *fault)
{
    (void)piece;
    transfer_end_file(mk_container_of(x, struct door_transfer, file.fetch), status, fault);
}

static bool transfer_data_cb(struct mk_file_fetch *x, uint64_t offset, struct mk_bytes bytes)
{
    struct door_transfer *t = mk_container_of(x, struct door_transfer, file.fetch);

    t->data.n = mk_min(t->data.n, offset);
    t->saved = mk_min(t->saved, offset);
    mk_buf_put(&t->data, bytes.p, bytes.n);
    mk_later(t->call->door->loop, &t->call->task);
    return true;
}

static void transfer_begin_file(struct door_transfer *t)
{
    const uint32_t timeout_ms = STALL_TIMEOUTS * t->call->door->timeout_ms;
    const struct mk_file_id id = {t->copy.artifact, t->bytes};
    int rv;

    t->file.begun = true;
    if (t->up) {
        t->file.upload =
            (struct mk_file_upload){transfer_uploaded_cb, id, {mk_buf_bytes(&t->data)}};
        rv = mk_file_upload(t->workspace->bond, &t->file.upload, timeout_ms);
    } else {
        t->file.fetch = (struct mk_file_fetch){transfer_fetched_cb, transfer_data_cb, id,
                                               .length = id.size, .piece_hash = id.hash};
        rv = mk_file_fetch(t->workspace->bond, &t->file.fetch, timeout_ms);
    }
    if (rv != 0)
        transfer_end_file(t, rv, NULL);
}

static bool transfer_fail_file(struct door_transfer *t)
{
    struct door_call *c = t->call;

    if (t->file.status == MK_ENOSPACE) {
        door_act_settle(c);
        door_fail(c, "refused", "the hosts have no room on their disks for this file");
        door_advise(c, "Remove attachments with `coalition artifact rm`, or tell the hosts' "
                       "owners. Then attach it again.");
        return false;
    }
    if (t->file.status == MK_ENOTFOUND && !t->up) {
        door_act_settle(c);
        door_fail(c, "not_found", "artifact: no host that answers has an intact copy of it");
        door_advise(c, "Fetch it again when all hosts are up. If that fails too, ask its owner to "
                       "attach it again.");
        return false;
    }
    c->status = t->file.status;
    return door_fail_by(c, t->workspace, t->file.status, &t->file.fault);
}

bool door_transfer_step(struct door_transfer *t)
{
    struct door_call *c = t->call;

    if (t->as_file && !t->file.begun)
        transfer_begin_file(t);
    if (t->as_file && !t->up && t->file.status == MK_ENOTSUP) { /* a read replica, for instance */
        t->as_file = false;
        t->saved = t->data.n = 0;
    }
    if (!t->as_file)
        return transfer_step_chunks(t);
    if (t->file.status != 0)
        return transfer_fail_file(t);
    if (!t->file.ended) /* it ends by itself once it stalls */
        c->limit_ms = c->elapsed_ms + (uint64_t)STALL_TIMEOUTS * c->door->timeout_ms;
    if (c->request != NULL) {
        c->request->progress = t->up ? t->file.upload.done : t->data.n;
        c->request->total = t->bytes;
    }
    return t->file.ended;
}
