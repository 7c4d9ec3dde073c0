/* file_fetch.c - a client fetches a piece of a file (internal/filestore.h).
 *
 * The next member continues where the last one stopped. If the hash is then wrong, the liar is not
 * known, so from then on each member sends the whole piece. */
#include "node/client/file_transfer.h"

#include "net/bulk.h"

#include <mosaik/loop.h>

struct file_fetch {
    struct mk_file_transfer transfer;
    struct mk_file_fetch *x;
    struct mk_hasher hasher;
    struct mk_buf piece;
    uint64_t furthest; /* since the last wrong hash */
    bool mixed;        /* an earlier attempt sent the start */
    bool restarts;
};

static struct file_fetch *file_fetch_of(struct mk_file_transfer *t)
{
    return mk_container_of(t, struct file_fetch, transfer);
}

void mk_file_fetch_cancel(struct mk_file_fetch *x)
{
    struct file_fetch *f = x->impl;

    if (f == NULL)
        return;
    x->impl = NULL;
    mk_file_transfer_done(&f->transfer);
    mk_buf_done(&f->piece);
    mk_free(f);
}

static void file_fetch_end(struct mk_file_transfer *t, int status, const struct mk_fault *fault)
{
    struct file_fetch *f = file_fetch_of(t);
    struct mk_file_fetch *x = f->x;
    struct mk_buf piece = f->piece;

    f->piece = (struct mk_buf){0};
    mk_file_fetch_cancel(x);
    x->cb(x, status, MK_BYTES(piece.p, status == 0 ? piece.n : 0), fault);
    mk_buf_done(&piece);
}

static struct mk_file_request file_fetch_request(struct mk_file_transfer *t)
{
    struct file_fetch *f = file_fetch_of(t);
    struct mk_file_fetch *x = f->x;

    if (f->restarts || x->done == 0) {
        x->done = 0;
        mk_buf_clear(&f->piece);
        mk_hasher_init(&f->hasher);
    }
    f->mixed = x->done > 0;
    return (struct mk_file_request){mk_file_request_Get,
                                    .u.get = {x->id, x->offset + x->done, x->length - x->done}};
}

static void file_fetch_lied(struct mk_file_transfer *t)
{
    static const struct mk_fault why = {"it sent wrong bytes of a file"};

    mk_bond_note(t->bond, &t->member->peer, MK_CLOSE_MALFORMED, &why);
    mk_file_transfer_leave(t, MK_ENOTFOUND, true, why.text);
}

static void file_fetch_verify(struct file_fetch *f)
{
    const struct mk_id hash = mk_hasher_end(&f->hasher);

    if (mk_id_eq(&hash, &f->x->piece_hash)) {
        file_fetch_end(&f->transfer, 0, &(struct mk_fault){{0}});
        return;
    }
    f->restarts = true;
    f->furthest = 0;
    if (f->mixed)
        mk_file_transfer_leave(&f->transfer, MK_EUNREACHABLE, false,
                               "some member sent wrong bytes");
    else
        file_fetch_lied(&f->transfer);
}

static void file_fetch_message(struct mk_file_transfer *t, struct mk_bytes m)
{
    struct file_fetch *f = file_fetch_of(t);
    struct mk_file_fetch *x = f->x;

    if (m.n != mk_min(x->length - x->done, MK_FILE_MESSAGE)) {
        file_fetch_lied(t);
        return;
    }
    if (x->data == NULL) {
        mk_buf_reserve(&f->piece, x->length - x->done);
        mk_buf_put(&f->piece, m.p, m.n);
    } else if (!x->data(x, x->done, m)) {
        file_fetch_end(t, MK_ECANCELED, &(struct mk_fault){"the bytes could not be kept"});
        return;
    }
    mk_conv_widen(t->conv, 4 * MK_NET_WINDOW);
    mk_hasher_put(&f->hasher, m.p, m.n);
    x->done += m.n;
    mk_file_transfer_advanced(t, x->done > f->furthest);
    f->furthest = mk_max(f->furthest, x->done);
    if (x->done == x->length)
        file_fetch_verify(f);
}

static void file_fetch_not_found(struct mk_file_transfer *t, const char *why)
{
    mk_file_transfer_leave(t, MK_ENOTFOUND, true, why);
}

static void file_fetch_empty(struct mk_timer *timer)
{
    struct mk_file_transfer *t = mk_container_of(timer, struct mk_file_transfer, timer);
    const struct mk_id hash = mk_hash(MK_BYTES("", 0));

    if (mk_id_eq(&hash, &file_fetch_of(t)->x->piece_hash))
        file_fetch_end(t, 0, &(struct mk_fault){{0}});
    else
        file_fetch_end(t, MK_ENOTFOUND, &(struct mk_fault){"no empty piece has that hash"});
}

int mk_file_fetch(struct mk_bond *b, struct mk_file_fetch *x, uint32_t timeout_ms)
{
    static const struct mk_file_transfer_ops ops = {file_fetch_request, file_fetch_message, NULL,
                                                    file_fetch_not_found, file_fetch_end};
    struct file_fetch *f;

    if (!mk_file_get_is_valid(&(struct mk_file_get){x->id, x->offset, x->length}))
        return MK_EINVALID;
    if (!b->bound || b->state == MK_BOND_FAILED)
        return MK_EUNREACHABLE;
    f = mk_alloc(sizeof *f);
    f->x = x;
    x->impl = f;
    x->done = 0;
    mk_file_transfer_start(&f->transfer, &ops, b, timeout_ms);
    mk_entropy(b->network->env, &f->transfer.turn, 1);
    if (x->length == 0)
        f->transfer.timer.cb = file_fetch_empty;
    return 0;
}

struct file_fetch_wait {
    struct mk_file_fetch fetch;
    struct mk_buf *out;
    struct mk_fault *fault;
    bool ended;
    int status;
};

static void file_fetch_arrived(struct mk_file_fetch *x, int status, struct mk_bytes piece,
                               const struct mk_fault *fault)
{
    struct file_fetch_wait *w = mk_container_of(x, struct file_fetch_wait, fetch);

    w->ended = true;
    w->status = status;
    if (status == 0)
        mk_buf_put(w->out, piece.p, piece.n);
    else
        mk_fault_from(w->fault, status, fault, "%s",
                      fault != NULL ? fault->text : mk_strerror(status));
}

static bool file_fetch_has_ended(void *arg)
{
    return ((const struct file_fetch_wait *)arg)->ended;
}

int mk_file_fetch_wait(struct mk_bond *b, struct mk_buf *out, const struct mk_file_fetch *x,
                       uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct file_fetch_wait w = {*x, out, reterr};
    int rv;

    w.fetch.cb = file_fetch_arrived;
    rv = mk_file_fetch(b, &w.fetch, timeout_ms);
    if (rv != 0)
        return mk_fault(reterr, rv, "%s", mk_strerror(rv));
    while (!mk_loop_run_until(b->network->env, file_fetch_has_ended, &w, mk_max(timeout_ms, 1)))
        continue; /* the fetch ends by itself when it makes no progress */
    return w.status;
}
