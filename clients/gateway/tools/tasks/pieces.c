/* pieces.c - fetches records and segments of the archive for a call (archived.h). */
#include "gateway/directory/segment_cache.h"
#include "gateway/tools/tasks/archived.h"

#include <internal/filestore.h>

struct fetched {
    struct fetched *next;
    struct door_call *call;
    struct mk_file_fetch fetch;
    struct door_segment_piece piece;
    uint32_t segments; /* as door_fetch_segment() takes it */
    int status;        /* MK_ESTALE while it is on its way */
    struct mk_fault fault;
    struct mk_buf bytes;
};

struct pieces_state {
    struct fetched *first;
};

static void pieces_free_first(struct fetched **io)
{
    struct fetched *f = *io;

    *io = f->next;
    mk_file_fetch_cancel(&f->fetch);
    mk_buf_done(&f->bytes);
    mk_free(f);
}

static void pieces_state_done(void *arg)
{
    struct pieces_state *s = arg;

    while (s->first != NULL)
        pieces_free_first(&s->first);
}

DOOR_CALL_STATE(pieces_state, pieces_state_done)

void door_archived_progress(struct door_call *c)
{
    c->limit_ms = mk_max(c->limit_ms, c->elapsed_ms + c->timeout_ms);
}

static void pieces_arrived(struct mk_file_fetch *x, int status, struct mk_bytes piece,
                           const struct mk_fault *fault)
{
    struct fetched *f = mk_container_of(x, struct fetched, fetch);
    struct door *d = f->call->door;

    f->status = mk_fault(&f->fault, status == MK_ESTALE ? MK_EUNREACHABLE : status, "%s",
                         fault != NULL ? fault->text : mk_strerror(status));
    if (status == 0)
        mk_buf_put(&f->bytes, piece.p, piece.n);
    if (status == 0 && piece.n == f->piece.segment_size &&
        (f->segments > 0 || door_segment_is_large(piece.n)))
        door_segment_cache_write(d, f->piece.segment, f->segments, piece);
    mk_later(d->loop, &f->call->task);
}

static struct fetched **pieces_find(struct door_call *c, const struct mk_id *hash)
{
    struct fetched **at = &pieces_state(c)->first;

    while (*at != NULL && !mk_id_eq(&(*at)->piece.hash, hash))
        at = &(*at)->next;
    return at;
}

static struct fetched *pieces_start(const struct door_board *v, const struct board_file *file,
                                    const struct door_segment_piece *piece, uint32_t segments)
{
    struct door_call *c = v->call;
    struct fetched *f = mk_alloc(sizeof *f);
    int rv;

    *f = (struct fetched){.call = c,
                          .fetch = {pieces_arrived, .id = {file->hash, file->size},
                                    .offset = piece->offset, .length = piece->size,
                                    .piece_hash = piece->hash},
                          .piece = *piece,
                          .segments = segments};
    if (door_segment_cache_read(c->door, &f->bytes, piece))
        return f;
    if (c->offline) {
        f->status = MK_ENOTFOUND;
        return f;
    }
    rv = mk_file_fetch(v->traces->component->bond, &f->fetch, c->timeout_ms);
    f->status = rv == 0 ? MK_ESTALE : mk_fault(&f->fault, rv, "%s", mk_strerror(rv));
    return f;
}

/* A fetch ends by itself when it makes no progress, so the call need not. */
static int pieces_get(const struct door_board *v, struct mk_bytes *ret,
                      const struct board_file *file, const struct door_segment_piece *piece,
                      uint32_t segments)
{
    struct door_call *c = v->call;
    struct fetched **at = pieces_find(c, &piece->hash), *f;

    if (*at == NULL)
        *at = pieces_start(v, file, piece, segments);
    f = *at;
    *ret = mk_buf_bytes(&f->bytes);
    if (f->status == MK_ESTALE && !v->quiet)
        door_archived_progress(c);
    if (f->status == 0 || f->status == MK_ESTALE || f->status == MK_ENOTFOUND)
        return f->status;
    if (v->quiet)
        return MK_ENOTFOUND;
    if (f->status == MK_EUNREACHABLE) {
        door_fail(c, "unreachable", "segment %u of the archive cannot be fetched: no host sends it",
                  piece->segment);
        json_object_set_new(json_object_get(c->result, "error"), "archived", json_true());
    } else {
        door_fail_by(c, v->traces->component, f->status, &f->fault);
    }
    return MK_ESTALE;
}

int door_fetch_record(const struct door_board *v, struct mk_bytes *ret,
                      const struct board_segment *s, const struct board_place *place)
{
    return pieces_get(v, ret, &s->file,
                      &(struct door_segment_piece){place->segment, s->file.size, place->offset,
                                                   place->size, place->hash},
                      0);
}

int door_fetch_segment(const struct door_board *v, struct mk_bytes *ret,
                       const struct board_segment *s, uint32_t number, uint32_t segments)
{
    return pieces_get(
        v, ret, &s->file,
        &(struct door_segment_piece){number, s->file.size, 0, s->file.size, s->file.hash},
        segments);
}

bool door_is_fetching_segment(struct door_call *c)
{
    for (const struct fetched *f = pieces_state(c)->first; f != NULL; f = f->next)
        if (f->status == MK_ESTALE)
            return true;
    return false;
}

void door_release_segment(const struct door_board *v, const struct board_segment *s)
{
    struct fetched **at = pieces_find(v->call, &s->file.hash);

    if (*at != NULL)
        pieces_free_first(at);
}
