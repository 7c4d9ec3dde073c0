/* fork.c - see fork.h.
 *
 * The store ends up as that of a founder who has compacted its whole log. So a start needs no
 * special case, and later members get the inherited state as an ordinary snapshot. */
#include "group/raft/fork.h"

#include "group/core/written.h"
#include "group/raft/raft_int.h"
#include "state/image.h"

#include <internal/cleanup.h>
#include <mosaik/loop.h>

#define TURN_MS 1000u
#define PENDING_MAX (8u << 20)

struct fork_file {
    bool finished;
    int status;
    struct mk_snap_info info;
};

static void fork_finished(void *arg, int status, const struct mk_snap_info *info)
{
    struct fork_file *file = arg;

    file->finished = true;
    file->status = status;
    if (status == 0)
        file->info = *info;
}

static void fork_put_image(struct mk_env *e, struct mk_snap_writer *w, struct mk_state *s)
{
    struct mk_image *image = mk_state_freeze(s);
    struct mk_buf bytes = {0};

    for (bool more = true; (more || bytes.n > 0) && mk_snap_status(w) == 0;) {
        const size_t n = mk_min(bytes.n, MK_SNAP_CHUNK);

        if (mk_snap_pending(w) > PENDING_MAX) {
            mk_loop_turn(e, TURN_MS);
        } else if (more && n < MK_SNAP_CHUNK) {
            more = mk_image_read(image, &bytes, MK_SNAP_CHUNK);
        } else {
            mk_snap_put(w, MK_BYTES(bytes.p, n), NULL);
            mk_buf_drop_front(&bytes, n);
        }
    }
    mk_buf_done(&bytes);
    mk_image_free(image);
}

/* One turn's records are one frame, so a crash leaves all of these or none. */
static int fork_put_records(struct mk_store_group *disk, uint64_t *ret_lsn, struct mk_state *s,
                            const struct mk_snap_info *info)
{
    const struct mk_founding *f = mk_state_founding(s);
    struct mk_snapshot_meta meta = mk_raft_first_snapshot(f, mk_state_index(s), info);
    MK_AUTO_BUF(b);

    MK_ASSERT(f->raft_ids.n == 1);
    MK_TRY(mk_store_set_term(disk, NULL, meta.term, 0));
    mk_written_put(disk, mk_state_machine(s)->ops);
    mk_buf_put_u64le(&b, f->raft_ids.v[0]);
    MK_TRY(mk_store_put(disk, NULL, FACT_RAFT_ID, mk_buf_bytes(&b)));
    mk_buf_clear(&b);
    mk_encode(&b, &mk_founding_type, f);
    MK_TRY(mk_store_put(disk, NULL, FACT_FOUNDING, mk_buf_bytes(&b)));
    mk_buf_clear(&b);
    mk_snapshot_meta_encode(&meta, &b);
    return mk_store_set_snapshot(disk, ret_lsn, meta.index, mk_buf_bytes(&b), meta.index + 1, true);
}

static int fork_write(struct mk_env *e, struct mk_store *store, struct mk_state *s)
{
    const struct mk_id *deployment = &mk_state_founding(s)->deployment;
    struct fork_file file = {0};
    struct mk_store_group *disk;
    struct mk_snap_writer *w;
    uint64_t lsn = 0;
    int rv;

    if (mk_store_find(store, deployment) != NULL)
        return MK_EEXISTS;
    disk = mk_store_group(store, deployment);
    rv = mk_snap_create(disk, &w, mk_state_index(s));
    if (rv != 0)
        return rv;
    fork_put_image(e, w, s);
    mk_snap_finish(w, NULL, fork_finished, &file);
    while (!file.finished)
        mk_loop_turn(e, TURN_MS);
    rv = file.status != 0 ? file.status : fork_put_records(disk, &lsn, s, &file.info);
    while (rv == 0 && mk_store_durable(store) < lsn) {
        mk_loop_turn(e, TURN_MS);
        rv = mk_store_status(store);
    }
    return rv;
}

static void fork_closed(void *closed)
{
    *(bool *)closed = true;
}

int mk_fork_store(struct mk_env *e, struct mk_state *s, const struct mk_fork_options *o,
                  struct mk_fault *reterr)
{
    struct mk_fork_options seated = *o;
    struct mk_store *store = NULL;
    uint64_t raft_id = 0;
    bool closed = false;
    int rv;

    while (raft_id == 0)
        mk_entropy(e, &raft_id, sizeof raft_id);
    seated.founding.raft_ids = (struct mk_raft_ids){&raft_id, 1};
    rv = mk_state_fork(s, &seated, reterr);
    if (rv == 0)
        rv = mk_store_open(e, &store, &(struct mk_store_options){0}, reterr);
    if (rv != 0)
        return rv;
    rv = fork_write(e, store, s);
    mk_store_close(store, fork_closed, &closed);
    while (!closed)
        mk_loop_turn(e, TURN_MS);
    return rv == 0 ? 0 : mk_fault(reterr, rv, "cannot store it: %s", mk_strerror(rv));
}
