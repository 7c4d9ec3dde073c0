/* add.c - files that code beside the member adds, one at a time. */
#include "group/files/disk.h"
#include "group/files/parts.h"

struct add_request {
    struct mk_list node;
    struct mk_filestore *store;
    struct mk_file_add *x;
    struct mk_file_writer *writer;
};

/* No key is zero, so no upload or fetch writes under this name. */
static const struct mk_peer add_sender;

void mk_file_add_cancel(struct mk_file_add *x)
{
    struct add_request *r = x->impl;

    if (r == NULL)
        return;
    x->impl = NULL;
    mk_file_writer_cancel(r->writer);
    mk_filestore_wake(r->store);
    mk_list_del(&r->node);
    mk_free(r);
}

static void add_end(struct add_request *r, int status)
{
    struct mk_file_add *x = r->x;

    mk_file_add_cancel(x);
    x->cb(x, status);
}

static void add_ready(void *owner, uint64_t offset)
{
    struct add_request *r = owner;
    struct mk_file_source *source = &r->x->source;
    const size_t n = mk_min(r->x->id.size - offset, MK_FILE_PIECE_MAX);
    uint8_t *slice;

    if (source->read == NULL) {
        mk_file_writer_put(r->writer, MK_BYTES(source->bytes.p + offset, n));
        return;
    }
    slice = mk_realloc(NULL, n);
    if (source->read(source, slice, offset, n))
        mk_file_writer_put(r->writer, MK_BYTES(slice, n));
    else
        add_end(r, MK_ECANCELED);
    mk_free(slice);
}

/* Success is reported in the next turn, when the index has the file. */
static void add_done(void *owner, int status)
{
    struct add_request *r = owner;

    r->writer = NULL;
    if (status != 0)
        add_end(r, status);
}

int mk_filestore_add(struct mk_filestore *s, struct mk_file_add *x)
{
    struct add_request *r;

    if (x->id.size > MK_FILE_MAX)
        return MK_ELIMIT;
    if (x->source.read == NULL && x->source.bytes.n != x->id.size)
        return MK_EINVALID;
    r = mk_alloc(sizeof *r);
    *r = (struct add_request){.store = s, .x = x};
    mk_list_add_tail(&s->adds, &r->node);
    x->impl = r;
    mk_filestore_wake(s);
    return 0;
}

void mk_file_adds_turn(struct mk_filestore *s)
{
    static const struct mk_file_writer_cbs cbs = {add_ready, add_done};
    struct add_request *r = mk_list_after(&s->adds, &s->adds, offsetof(struct add_request, node));
    struct mk_file_entry *f = r != NULL ? mk_file_find(s, &r->x->id) : NULL;
    int rv;

    if (r == NULL || r->writer != NULL || !mk_filestore_spend(s, MK_FILE_BLOCK))
        return;
    if (f != NULL && f->present) {
        if (f->n_names == 0)
            mk_file_move(s, f, MK_FILES_ADDED);
        add_end(r, 0);
        return;
    }
    rv = mk_file_writer_open(s, &r->writer, &r->x->id, &add_sender, &cbs, r);
    if (rv == MK_EINUSE)
        mk_filestore_due(s, mk_now(s->env) + 10 * MK_MS);
    else if (rv != 0)
        add_end(r, rv);
}

void mk_file_adds_close(struct mk_filestore *s)
{
    mk_list_each_of (struct add_request, r, &s->adds, node)
        mk_file_add_cancel(r->x);
}
