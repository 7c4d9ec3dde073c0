/* Fetching a snapshot.
 *
 * A member that was away too long is offered one: consensus names it by its size and root,
 * the bytes travel beside, asked for by the member, so that it sets the pace:
 *
 *   the table of the chunks' hashes (its own hash is the root, so the sender need not be trusted)
 *   -> what an earlier fetch left of the file, checked chunk by chunk and written once more -> the
 *   rest, some chunks ahead, each checked when it comes, written and parsed -> the file is durable
 *   and verified -> consensus hears of it -> it is installed (replication/install.c)
 *
 * The present state is untouched until then. snap_memory.c says what is kept beside it.
 *
 * A link that is lost, or a giver of which no part of a chunk comes for 5 s, pauses the fetch: the
 * leader is asked to offer its snapshot again, and the fetch resumes with the current leader.
 * Chunks that come meanwhile are kept. A process that ends leaves the file: the next one resumes
 * it. An offer of another snapshot, or the log arriving first, ends it.
 *
 * If the disk has no room for it, the file is deleted, and offers are declined for a while. */
#include "base/assert.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/snapshots/snapshots.h"
#include "net/bulk.h"
#include "state/image.h"
#include "state/runs.h"
#include "store/snap_block.h"

#include <internal/cause.h>
#include <internal/code_hooks.h>
#include <string.h>

#define STALL_MS 5000u
#define STALL_TRIPS 4u
#define TURN_MAX_NS (60 * MK_S) /* that a chunk may wait behind other transfers of its link */
#define AGAIN_NS (100 * MK_MS)
#define AGAIN_MAX_NS (1 * MK_S)
#define UNFIT_NS (30 * MK_S)
#define AHEAD_EXTRA 2u /* chunks asked for beyond those that the window holds */
#define PENDING_MAX 4u /* blocks on their way to the disk above which asking waits */

enum fetch_stage { FETCH_TABLE, FETCH_KEPT, FETCH_CHUNKS, FETCH_FINISHING, FETCH_WHOLE };

struct mk_fetching {
    struct mk_group *g;
    uint64_t index, from;
    struct mk_member *giver; /* NULL: whoever names the seat `from` */
    struct mk_snap_info info;
    enum fetch_stage stage;
    bool paused;
    struct mk_buf table;
    uint64_t n; /* chunks */
    uint64_t there, asked, have;
    struct mk_snap_writer *writer; /* NULL once whole */
    struct mk_filling *filling;    /* NULL once an outline is verified */
    struct mk_sealed_copy sealed;  /* its seals, where a minority may lie */
    struct mk_conv *conv;          /* "snapshot", to the giver; NULL: none is open */
    uint64_t heard_ns;
    uint64_t again_ns; /* paused: when to ask for another offer */
    struct mk_work work;
    bool working;
    /* work's own while it works */
    struct mk_buf kept;
    int status;
};

static struct mk_member *fetch_giver(const struct mk_fetching *f)
{
    return f->giver != NULL ? f->giver : mk_member_of_raft(f->g, f->from);
}

/* --- the end of a fetch -------------------------------------------------------------------- */

static int fetch_tell(struct mk_group *g, enum mk_snapshot_step step, uint64_t index)
{
    return g->ordering->snapshot(g, step, &(struct mk_order_snapshot){index});
}

static void fetch_free(struct mk_fetching *f)
{
    mk_buf_done(&f->table);
    mk_buf_done(&f->kept);
    mk_filling_free(f->filling);
    mk_free(f);
}

static void fetch_close(struct mk_fetching *f)
{
    if (f->conv != NULL)
        mk_conv_close(f->conv, MK_CLOSE_NONE, NULL);
    f->conv = NULL;
}

static void fetch_forget(struct mk_group *g)
{
    struct mk_fetching *f = g->snap_fetch.running;

    if (f == NULL)
        return;
    g->snap_fetch.running = NULL;
    g->snap_fetch.beside = NULL;
    fetch_close(f);
    if (f->working)
        mk_work_cancel(&f->work);
    if (f->writer != NULL)
        mk_snap_cancel(f->writer);
    fetch_free(f);
}

/* It may go on with the next offer. */
static void fetch_pause(struct mk_group *g)
{
    struct mk_fetching *f = g->snap_fetch.running;

    f->paused = true;
    f->again_ns = mk_now(g->env) + AGAIN_NS;
    f->asked = f->have;
    (void)fetch_tell(g, MK_SNAPSHOT_ABANDONED, f->index);
    mk_group_wake(g);
}

static bool fetch_is_running(const struct mk_fetching *f)
{
    return f != NULL && !f->paused && (f->stage == FETCH_TABLE || f->stage == FETCH_CHUNKS);
}

/* Ours to mend, where another giver or another snapshot would not help. */
static void fetch_disk_refuses(struct mk_group *g, int status)
{
    const struct mk_fetching *f = g->snap_fetch.running;

    if (status == MK_EIO)
        mk_group_fail(g, status, "a snapshot could not be stored");
    if (status != MK_ENOSPACE)
        return;
    mk_full_disk_back_off(g, &g->full_disk.fetch, f != NULL ? f->have * MK_SNAP_CHUNK : 0);
    g->snap_fetch.owes_request = true;
    if (f != NULL)
        (void)fetch_tell(g, MK_SNAPSHOT_ABANDONED, f->index);
    fetch_forget(g);
}

/* The leader offers one again. One that is only out of date is no lie. */
static void fetch_reject(struct mk_group *g, int rv, const char *why)
{
    struct mk_fetching *f = g->snap_fetch.running;

    if (rv != 0 && rv != MK_ESTALE)
        mk_warning_doubt(g, fetch_giver(f), "sent a snapshot that is refused: %.160s", why);
    (void)fetch_tell(g, MK_SNAPSHOT_ABANDONED, f->index);
    fetch_forget(g);
    mk_group_wake(g);
}

static bool fetch_fits(struct mk_fetching *f)
{
    struct mk_group *g = f->g;
    const uint64_t lacking = mk_snap_memory_lacking(g, &f->filling);

    g->snap_fetch.unfit = (struct mk_unfit_snapshot){0};
    if (lacking == 0)
        return true;
    g->snap_fetch.unfit =
        (struct mk_unfit_snapshot){f->info.size, lacking, mk_now(g->env) + UNFIT_NS};
    g->snap_fetch.owes_request = true;
    mk_group_changed(g);
    return false;
}

static void fetch_finished(void *arg, int status, const struct mk_snap_info *info)
{
    struct mk_fetching *f = arg;
    struct mk_group *g = f->g;
    struct mk_fault why = {{0}};
    uint64_t index = f->index;
    int rv;

    (void)info;
    f->writer = NULL;
    f->stage = FETCH_WHOLE;
    if (status == 0)
        mk_full_disk_reset(g, &g->full_disk.fetch);
    if (status == MK_ENOSPACE) {
        fetch_disk_refuses(g, status);
    } else if (status != 0) {
        fetch_forget(g);
        (void)fetch_tell(g, MK_SNAPSHOT_ABANDONED, index);
        fetch_disk_refuses(g, status);
    } else if ((rv = mk_snap_judge_whole(g, index, &f->sealed, f->filling, &why)) != 0 ||
               g->ordering->snapshot(
                   g, MK_SNAPSHOT_RECEIVED,
                   &(struct mk_order_snapshot){index, .from = f->from, .content = f->filling,
                                               .sealed = &f->sealed.point}) != 0 ||
               !fetch_fits(f)) {
        fetch_reject(g, rv, why.text);
    } else if (g->snap_fetch.beside) {
        g->snap_fetch.beside(g, index, &f->info, &f->sealed);
        fetch_forget(g);
    } else if (fetch_tell(g, MK_SNAPSHOT_VERIFIED, index) != 0) {
        mk_group_fail(g, MK_ECORRUPT, "a fetched snapshot was not expected");
    }
    mk_group_wake(g);
}

/* --- asking -------------------------------------------------------------------------------- */

static void fetch_on_message(struct mk_conv *c, struct mk_bytes bytes)
{
    struct mk_group *g = c->owner;
    struct mk_member *m = mk_member_of_peer(g, mk_link_peer(c->link));
    struct mk_arena arena = {0};
    struct mk_fault why = {{0}};
    struct mk_snap_chunk chunk;

    mk_conv_consumed(c, bytes.n);
    if (m == NULL)
        return;
    if (mk_decode(&chunk, &mk_snap_chunk_type, bytes, &arena, &why) != 0)
        mk_member_drop(m, MK_CLOSE_MALFORMED, why.text);
    else
        mk_snap_chunk_received(g, m, &chunk);
    mk_arena_done(&arena);
}

static void fetch_on_closed(struct mk_conv *c, unsigned close, const char *detail)
{
    struct mk_group *g = c->owner;

    (void)close;
    (void)detail;
    g->snap_fetch.running->conv = NULL;
    if (fetch_is_running(g->snap_fetch.running))
        fetch_pause(g);
}

static bool fetch_open(struct mk_group *g, struct mk_link *l)
{
    static const struct mk_conv_cbs cbs = {.message = fetch_on_message, .closed = fetch_on_closed};
    struct mk_fetching *f = g->snap_fetch.running;

    if (f->conv != NULL)
        return true;
    if (mk_conv_open(l, &f->conv, "snapshot", MK_BYTES(g->deployment.b, sizeof g->deployment.b),
                     &cbs, g) != 0)
        return false;
    mk_conv_widen(f->conv, MK_NET_WINDOW_MAX);
    return true;
}

static uint64_t fetch_ahead(const struct mk_fetching *f)
{
    size_t window = f->conv != NULL ? mk_conv_window(f->conv) : MK_NET_WINDOW;

    return mk_min(window / MK_SNAP_CHUNK + AHEAD_EXTRA, MK_SNAP_WANTS_MAX);
}

static bool fetch_want(struct mk_group *g, uint64_t offset)
{
    struct mk_fetching *f = g->snap_fetch.running;
    const struct mk_member *m = fetch_giver(f);
    const struct mk_snap_want want = {.index = f->index, .offset = offset};

    return m != NULL && m->up && fetch_open(g, m->conv->link) &&
           mk_conv_send_datum(f->conv, &mk_snap_want_type, &want) == 0;
}

static void fetch_finish(struct mk_fetching *f)
{
    f->stage = FETCH_FINISHING;
    fetch_close(f);
    mk_snap_finish(f->writer, &f->info, fetch_finished, f);
}

static void fetch_more(struct mk_group *g)
{
    struct mk_fetching *f = g->snap_fetch.running;

    if (f->stage == FETCH_CHUNKS && f->have == f->n) {
        fetch_finish(f);
        return;
    }
    if (mk_snap_status(f->writer) != 0) {
        fetch_disk_refuses(g, mk_snap_status(f->writer));
        return;
    }
    if (!fetch_is_running(f))
        return;
    if (f->stage == FETCH_TABLE && !fetch_want(g, f->info.size + f->table.n)) {
        fetch_pause(g);
        return;
    }
    while (f->stage == FETCH_CHUNKS && f->asked < f->n && f->asked - f->have < fetch_ahead(f) &&
           mk_snap_pending(f->writer) < PENDING_MAX * mk_snap_block(f->writer)) {
        if (!fetch_want(g, f->asked * MK_SNAP_CHUNK)) {
            fetch_pause(g);
            return;
        }
        f->asked++;
    }
    mk_group_wake(g); /* the deadline is another */
}

static void fetch_kept_next(struct mk_fetching *f);

static void fetch_drained(void *arg)
{
    struct mk_fetching *f = arg;

    if (f->stage == FETCH_KEPT)
        fetch_kept_next(f);
    else if (!f->paused)
        fetch_more(f->g);
}

/* --- what an earlier fetch left ------------------------------------------------------------ */

static size_t fetch_chunk_size(const struct mk_fetching *f, uint64_t i)
{
    uint64_t left = f->info.size - i * MK_SNAP_CHUNK;

    return left < MK_SNAP_CHUNK ? left : MK_SNAP_CHUNK;
}

static const struct mk_id *fetch_chunk_hash(const struct mk_fetching *f, uint64_t i)
{
    return (const struct mk_id *)(const void *)f->table.p + i;
}

/* Into the next state. */
static bool fetch_fill(struct mk_group *g, struct mk_bytes chunk)
{
    struct mk_fetching *f = g->snap_fetch.running;
    struct mk_fault why = {{0}};
    bool lacks_code, is_vouched;
    int rv;

    mk_snap_memory_limit(g, f->filling, f->info.size);
    rv = mk_filling_put(f->filling, chunk, &why);
    g->snap_fetch.lacks_revision = rv != 0 && mk_fault_cause(&why) == MK_CAUSE_LATER_REVISION;
    if (rv == 0)
        return true;
    lacks_code = rv == MK_ENOTSUP && mk_machine_code_hooks(mk_state_machine(g->st)) != NULL;
    is_vouched = lacks_code && mk_trusted_doubts(g) && mk_code_in_force_lacked(g) != NULL;
    if (is_vouched)
        why = *mk_code_in_force_lacked(g);
    if (is_vouched || (lacks_code && !mk_trusted_doubts(g)))
        mk_life_stop(g, why.text);
    else if (mk_trusted_doubts(g))
        fetch_reject(g, lacks_code ? MK_ESTALE : MK_EMALFORMED, why.text);
    else
        mk_group_fail(g, MK_EMALFORMED, why.text);
    if (g->life.state == MK_GROUP_FAILED)
        mk_life_take_cause(g, &why);
    return false;
}

static void fetch_kept_run(struct mk_work *w)
{
    struct mk_fetching *f = mk_container_of(w, struct mk_fetching, work);

    mk_buf_clear(&f->kept);
    f->status = mk_snap_kept(f->writer, &f->kept, f->have, fetch_chunk_size(f, f->have),
                             fetch_chunk_hash(f, f->have));
}

static void fetch_kept_next(struct mk_fetching *f)
{
    struct mk_group *g = f->g;

    if (f->working)
        return;
    if (mk_snap_status(f->writer) != 0) {
        fetch_disk_refuses(g, mk_snap_status(f->writer));
        return;
    }
    if (f->have < f->there) {
        if (mk_snap_pending(f->writer) <
            PENDING_MAX * mk_snap_block(f->writer)) { /* else fetch_drained() goes on */
            f->working = true;
            mk_work_start(g->env, &f->work);
        }
        return;
    }
    mk_buf_done(&f->kept);
    f->stage = FETCH_CHUNKS;
    f->asked = f->have;
    f->heard_ns = mk_now(g->env);
    if (!f->paused || f->have == f->n)
        fetch_more(g);
}

static void fetch_kept_done(struct mk_work *w)
{
    struct mk_fetching *f = mk_container_of(w, struct mk_fetching, work);
    struct mk_group *g = f->g;

    f->working = false;
    if (f->status != 0) { /* from here on it was torn, or never there */
        f->there = f->have;
    } else { /* that it can be read does not mean that it is durable: see mk_snap_resume() */
        mk_snap_put(f->writer, mk_buf_bytes(&f->kept), fetch_chunk_hash(f, f->have));
        g->snap_fetch.kept_bytes += f->kept.n;
        f->have++;
        if (!fetch_fill(g, mk_buf_bytes(&f->kept)))
            return;
    }
    fetch_kept_next(f);
}

/* --- fetching ------------------------------------------------------------------------------ */

static int fetch_new(struct mk_group *g, const struct mk_order_snapshot *meta, uint64_t from)
{
    struct mk_fetching *f = mk_alloc(sizeof *f);
    int rv = MK_EMALFORMED;

    f->info = meta->info;
    /* At the end of Raft's log, a fetch would only keep the member from storing its own state. */
    if (f->info.size <= MK_SNAP_MAX && !mk_order_has_ended(g) &&
        !mk_snap_memory_declines(g, f->info.size) &&
        g->ordering->snapshot(g, MK_SNAPSHOT_OFFERED,
                              &(struct mk_order_snapshot){meta->index, meta->info, .from = from,
                                                          .giver = meta->giver}) == 0)
        rv = mk_snap_resume(g->disk, &f->writer, &f->there, meta->index, f->info.size);
    if (rv != 0) {
        mk_free(f);
        return rv;
    }
    f->g = g;
    f->index = meta->index;
    f->from = from;
    f->giver = meta->giver;
    f->n = mk_snap_chunks(f->info.size);
    f->filling = mk_state_fill(g->st);
    f->work = (struct mk_work){.run = fetch_kept_run, .done = fetch_kept_done};
    mk_snap_watch(f->writer, fetch_drained, f);
    g->snap_fetch.running = f;
    return 0;
}

static bool fetch_is_same(const struct mk_fetching *f, const struct mk_order_snapshot *meta)
{
    return f != NULL && f->stage != FETCH_FINISHING && f->index == meta->index &&
           meta->info.size == f->info.size && mk_id_eq(&meta->info.hash, &f->info.hash);
}

void mk_snap_fetch_beside(struct mk_group *g, const struct mk_order_snapshot *meta, uint64_t from,
                          mk_fetched_fn *done)
{
    MK_ASSERT(g->snap_fetch.running == NULL);
    if (mk_now(g->env) < g->full_disk.fetch.until_ns || fetch_new(g, meta, from) != 0)
        return;
    g->snap_fetch.beside = done;
    g->snap_fetch.running->heard_ns = mk_now(g->env);
    fetch_more(g);
}

void mk_snap_fetch_stop_beside(struct mk_group *g)
{
    if (g->snap_fetch.beside)
        fetch_forget(g);
}

void mk_snap_fetch(struct mk_group *g, const struct mk_order_snapshot *meta, uint64_t from)
{
    int rv = 0;

    mk_snap_fetch_stop_beside(g);
    if (!fetch_is_same(g->snap_fetch.running, meta)) {
        fetch_forget(g);
        rv = mk_now(g->env) < g->full_disk.fetch.until_ns ? MK_EFULL : fetch_new(g, meta, from);
    }
    if (rv != 0) {
        (void)fetch_tell(g, MK_SNAPSHOT_ABANDONED, meta->index);
        fetch_disk_refuses(g, rv);
        return;
    }
    if (g->snap_fetch.running->from != from || g->snap_fetch.running->giver != meta->giver) {
        fetch_close(g->snap_fetch.running);
        g->snap_fetch.running->asked = g->snap_fetch.running->have;
        if (g->snap_fetch.running->stage == FETCH_TABLE) /* a part cannot be verified */
            mk_buf_clear(&g->snap_fetch.running->table);
    }
    g->snap_fetch.running->from = from;
    g->snap_fetch.running->giver = meta->giver;
    g->snap_fetch.running->paused = false;
    g->snap_fetch.running->heard_ns = mk_now(g->env);
    if (g->snap_fetch.running->stage == FETCH_WHOLE) {
        if (fetch_tell(g, MK_SNAPSHOT_VERIFIED, meta->index) != 0)
            mk_group_fail(g, MK_ECORRUPT, "a fetched snapshot was not expected");
        mk_group_wake(g);
        return;
    }
    fetch_more(g);
}

static void fetch_table_received(struct mk_group *g, struct mk_bytes piece)
{
    struct mk_fetching *f = g->snap_fetch.running;
    uint64_t size = f->n * sizeof(struct mk_id);
    struct mk_id root;

    if (piece.n > size - f->table.n) {
        fetch_pause(g);
        return;
    }
    mk_buf_put(&f->table, piece.p, piece.n);
    if (f->table.n < size) {
        fetch_more(g);
        return;
    }
    root = mk_snap_root(f->info.size, (const struct mk_id *)(const void *)f->table.p);
    if (!mk_id_eq(&root, &f->info.hash) ||
        mk_snap_judge_seals(g, f->index, &f->sealed, NULL) != 0) {
        mk_buf_clear(&f->table);
        fetch_pause(g);
        return;
    }
    f->stage = FETCH_KEPT;
    fetch_kept_next(f);
}

static void fetch_next_received(struct mk_group *g, struct mk_bytes chunk)
{
    struct mk_fetching *f = g->snap_fetch.running;

    if (chunk.n != fetch_chunk_size(f, f->have) ||
        !mk_snap_is_chunk(chunk, fetch_chunk_hash(f, f->have))) {
        if (!f->paused)
            fetch_pause(g); /* not what the table says: it will be asked for again */
        return;
    }
    mk_snap_put(f->writer, chunk, fetch_chunk_hash(f, f->have));
    g->snap_fetch.bytes += chunk.n;
    f->have++;
    f->asked = mk_max(f->asked, f->have);
    if (fetch_fill(g, chunk) && !f->paused)
        fetch_more(g);
}

static void fetch_seals_received(struct mk_fetching *f, struct mk_bytes pc)
{
    struct mk_arena arena = {0};
    struct mk_sealed sealed;

    if (mk_decode(&sealed, &mk_sealed_type, pc, &arena, NULL) == 0)
        mk_sealed_copy(&f->sealed, &sealed);
    mk_arena_done(&arena);
}

void mk_snap_chunk_received(struct mk_group *g, struct mk_member *m, const struct mk_snap_chunk *c)
{
    struct mk_fetching *f = g->snap_fetch.running;

    if (f == NULL || fetch_giver(f) != m || c->index != f->index)
        return;
    f->heard_ns = mk_now(g->env);
    if (c->bytes.n == 0) { /* it is not there any more */
        if (fetch_is_running(f))
            fetch_pause(g);
    } else if (f->stage == FETCH_TABLE) {
        if (c->offset == MK_SNAP_SEALS_AT)
            fetch_seals_received(f, c->bytes);
        else if (!f->paused && c->offset == f->info.size + f->table.n)
            fetch_table_received(g, c->bytes);
    } else if (f->stage == FETCH_CHUNKS && f->have < f->n && c->offset == f->have * MK_SNAP_CHUNK) {
        fetch_next_received(g, c->bytes);
    }
}

void mk_snap_link_lost(struct mk_group *g, struct mk_member *m)
{
    struct mk_fetching *f = g->snap_fetch.running;

    if (f == NULL || fetch_giver(f) != m)
        return;
    fetch_close(f);
    if (fetch_is_running(f))
        fetch_pause(g);
}

/* When the giver counts as silent. */
static uint64_t fetch_stall_ns(const struct mk_fetching *f)
{
    const struct mk_member *m = fetch_giver(f);
    const struct mk_conv *c = f->conv != NULL ? f->conv : m != NULL ? m->conv : NULL;
    uint64_t heard;

    if (c == NULL)
        return f->heard_ns + STALL_MS * MK_MS;
    heard = mk_max(f->heard_ns, mk_conv_arriving(c).at_ns);
    heard = mk_max(heard, mk_min(mk_link_transfer_ns(c->link), heard + TURN_MAX_NS));
    return heard + mk_link_patience_ns(c->link, STALL_MS, STALL_TRIPS);
}

/* The leader is waiting for us to install its offer, which we will not do. */
static void fetch_ask_again(struct mk_group *g)
{
    if (fetch_tell(g, MK_SNAPSHOT_AWAITED, 0) != 0)
        mk_group_fail(g, MK_ECORRUPT, "the log and consensus contradict each other");
}

void mk_snap_stalled(struct mk_group *g)
{
    struct mk_fetching *f = g->snap_fetch.running;

    if (g->snap_fetch.owes_request &&
        mk_now(g->env) >= mk_max(g->full_disk.fetch.until_ns, g->snap_fetch.unfit.until_ns)) {
        g->snap_fetch.owes_request = false;
        fetch_ask_again(g);
    }
    if (f == NULL)
        return;
    if (g->snap_fetch.beside && (f->paused || !mk_state_in_doubt(g->st))) {
        fetch_forget(g);
    } else if ((mk_order_has_ended(g) ||
                (!g->snap_fetch.beside && mk_state_index(g->st) >= f->index)) &&
               f->stage != FETCH_FINISHING) {
        /* the log was faster; consensus takes the next offer only when it knows that */
        (void)fetch_tell(g, MK_SNAPSHOT_ABANDONED, f->index);
        fetch_forget(g);
    } else if (fetch_is_running(f) && mk_now(g->env) >= fetch_stall_ns(f)) {
        fetch_pause(g);
    } else if (f->paused && mk_now(g->env) >= f->again_ns) {
        f->again_ns = mk_now(g->env) + AGAIN_MAX_NS;
        fetch_ask_again(g);
    }
}

uint64_t mk_snap_deadline(const struct mk_group *g)
{
    if (fetch_is_running(g->snap_fetch.running))
        return fetch_stall_ns(g->snap_fetch.running);
    return g->snap_fetch.running != NULL && g->snap_fetch.running->paused
               ? g->snap_fetch.running->again_ns
               : UINT64_MAX;
}

/* --- the result ---------------------------------------------------------------------------- */

bool mk_snap_fetch_is_whole(const struct mk_group *g, const struct mk_order_snapshot *meta)
{
    return fetch_is_same(g->snap_fetch.running, meta) &&
           g->snap_fetch.running->stage == FETCH_WHOLE;
}

struct mk_filling *mk_snap_fetch_take(struct mk_group *g, struct mk_sealed_copy *ret_seals,
                                      const struct mk_order_snapshot *meta)
{
    struct mk_fetching *f = g->snap_fetch.running;
    struct mk_filling *filling = NULL;

    if (mk_snap_fetch_is_whole(g, meta)) {
        *ret_seals = f->sealed;
        filling = f->filling;
        f->filling = NULL;
    }
    fetch_forget(g);
    return filling;
}

void mk_snap_fetch_stop(struct mk_group *g)
{
    fetch_forget(g);
    mk_snap_install_stop(g);
}
