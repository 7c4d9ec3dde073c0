/* Taking snapshots: the log's beginning, replaced by the state it led to.
 *
 *   describe -> freeze -> slices (read and hashed on a thread, written and synced on
 *   another) -> the reference is made durable -> the ordering drops the entries
 *
 * The writer of the group is not stopped: what is frozen is a fork of each trie and a few
 * numbers (image.h), and commits go on copying what they change. In memory there are two
 * blocks of the file at a time, never the whole. Those copies could add up to a second state, so
 * applying waits for the file once a third of the free memory is gone.
 *
 * One is due when enough entries were applied since the last; with a large state, when they
 * also are an eighth of its bytes, so that writing snapshots costs no more than some eight
 * times what writing the log does. While one is being given to a member the next waits (four
 * times as long at most): what it is given must lead to entries that are still there.
 * Entries that are large or slow to apply make one due sooner, which bounds memory and restarts.
 * The log is also in memory, so a slow writer, for which snapshots cost little, gets a lower bound.
 * So does a machine that shares its blocks: it keeps what the log holds, which would double it. So
 * do one that saves memory, and a member with little room.
 *
 * Some entries below it are kept for followers that are a little behind; few, where they hold
 * the oldest part of the log that all groups of this process share, and none in a group at rest
 * (mk_store_on_behind()).
 *
 * Where a minority may lie, snap_check.c says when the state is frozen and written.
 *
 * A snapshot for which the disk has no room is deleted, and taken again after a pause. */
#include "collections/outline.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"
#include "journal/recorder.h"
#include "store/snap_block.h"

#include <string.h>

#define TAKE_PENDING_MAX 3u /* blocks on their way to the disk above which reading waits */
#define SMALL (16u << 20)   /* bytes of a state up to which entries alone count */
#define ENTRIES_FACTOR 8u   /* so many times the entries are enough, whatever their bytes */
#define GIVING_FACTOR 4u
#define REPLAY_NS (10 * MK_S)   /* of applying, which a restart would repeat */
#define REPLAY_NS_PER_BYTE 100u /* of the state: a large one takes long to load as well */
#define LOG_BYTES (256u << 20)
#define SLOW_LOG_BYTES (16u << 20) /* in place of LOG_BYTES, once the log is SLOW_LOG_NS old */
#define SLOW_LOG_NS (600 * MK_S)
#define BEHIND_TRAILING 256u /* entries that one keeps which writes, and holds the log */
#define PHASES 4u /* members take their first at different times: one busy disk at a time */

struct mk_snapping {
    struct mk_group *g; /* NULL: it has not begun */
    struct mk_order_snapshot cut;
    uint64_t bytes;                /* given to the writer so far */
    struct mk_sealed_copy sealed;  /* where a minority may lie */
    struct mk_image *image;        /* until it was read */
    struct mk_snap_writer *writer; /* until the file is whole */
    uint64_t memory_floor;         /* free bytes below which applying waits */
    uint64_t data, changed; /* bytes: of the surfaces before the last entry; added or deleted */
    struct mk_work work;
    bool working, finishing;
    /* work's own while it works */
    struct mk_buf slice; /* from a chunk's beginning on */
    size_t slice_bytes;  /* read of the image at a time */
    bool more;
    struct mk_buf hashes; /* of the slice's chunks */
    uint64_t n_entries;   /* in which rules had run when it was frozen (results.c) */
    bool held;            /* the file is whole, and waits for a quorum or for the journal */
    struct mk_store_wait wait;
    bool waiting;
};

static void take_end(struct mk_snapping *s)
{
    if (s->g != NULL)
        s->g->snap_take.running = NULL;
    mk_image_free(s->image);
    mk_buf_done(&s->cut.position);
    mk_buf_done(&s->slice);
    mk_buf_done(&s->hashes);
    mk_free(s);
}

static void take_failed(struct mk_group *g, const struct mk_snapping *s, int status)
{
    if (status != MK_ENOSPACE) {
        mk_group_fail(g, status, "a snapshot could not be written");
        return;
    }
    g->snap_take.again = true;
    g->snap_take.vacates |= s->cut.trailing == 0;
    /* Where a minority may lie, each attempt makes all members write theirs. */
    mk_full_disk_back_off(g, &g->full_disk.take,
                          mk_max(s->bytes, s->sealed.point.index != 0 ? g->snap_take.bytes : 0));
}

static void take_referenced(struct mk_store_wait *w, int status)
{
    struct mk_snapping *s = mk_container_of(w, struct mk_snapping, wait);
    struct mk_group *g = s->g;

    s->waiting = false;
    if (status != 0) {
        mk_group_fail(g, status, "the disk failed");
    } else if (g->ordering->snapshot(g, MK_SNAPSHOT_DURABLE, &s->cut) == 0) {
        g->snap_take.n_taken++;
        if (mk_state_surfaces(g->st)->lean)
            mk_env_return_memory(g->env);
        mk_group_wake(g);
    }
    take_end(s);
}

static bool take_keeps_short_log(const struct mk_group *g)
{
    return mk_state_machine(g->st)->ops->share != NULL || mk_state_surfaces(g->st)->lean;
}

static uint64_t take_log_max(const struct mk_group *g)
{
    if (take_keeps_short_log(g))
        return SLOW_LOG_BYTES + g->snap_take.bytes / 8;
    return mk_now(g->env) - g->snap_take.log_began_ns >= SLOW_LOG_NS ? SLOW_LOG_BYTES : LOG_BYTES;
}

/* An erasure, or a store that needs the room, comes before a member that is catching up. */
static uint64_t take_spare_bytes(const struct mk_group *g, const struct mk_snapping *s)
{
    if (s->cut.trailing == 0 || g->snap_take.is_pressed)
        return 0;
    return mk_min(take_log_max(g), mk_headroom_log_max(g));
}

/* The entries are the only way back from wrong code, so they stay until a quorum has the results
 * that the snapshot holds. Seals show that already. */
void mk_snap_release(struct mk_group *g)
{
    struct mk_snapping *s = g->snap_take.running;
    int rv;

    if (s == NULL || !s->held || (s->sealed.point.index == 0 && s->n_entries > g->results.n_agreed))
        return;
    if (g->recorder != NULL &&
        !mk_recorder_save(g->recorder, s->cut.index, /* may_wait= */ !g->snap_take.is_pressed))
        return;
    s->held = false;
    s->cut.spare_bytes = take_spare_bytes(g, s);
    rv = g->ordering->snapshot(g, MK_SNAPSHOT_WRITTEN, &s->cut);
    if (rv != 0) {
        if (rv != MK_ESTALE)
            mk_group_fail(g, rv, "a snapshot could not be referenced");
        take_end(s);
        return;
    }
    if (s->sealed.point.index != 0) {
        struct mk_sealed sealed = mk_sealed_of(&s->sealed);

        s->cut.lsn = mk_fact_put(g, FACT_SNAPSHOT_SEALS, &mk_sealed_type, &sealed);
    }
    g->snap_take.bytes = s->cut.info.size;
    s->waiting = true;
    s->wait.cb = take_referenced;
    mk_store_wait(g->store, &s->wait, s->cut.lsn);
}

static void take_written(void *arg, int status, const struct mk_snap_info *info)
{
    struct mk_snapping *s = arg;
    struct mk_group *g = s->g;

    s->writer = NULL;
    MK_ASSERT(g->snap_take.running == s);
    mk_group_wake(g);
    if (status != 0) {
        take_failed(g, s, status);
        take_end(s);
        return;
    }
    mk_full_disk_reset(g, &g->full_disk.take);
    s->cut.info = *info;
    s->held = true;
    mk_snap_release(g);
}

/* --- slices ------------------------------------------------------------------------------- */

static void take_slice_run(struct mk_work *w)
{
    struct mk_snapping *s = mk_container_of(w, struct mk_snapping, work);
    size_t at = 0;

    s->more = mk_image_read(s->image, &s->slice, s->slice_bytes);
    mk_buf_clear(&s->hashes);
    while (s->slice.n - at >= MK_SNAP_CHUNK || (!s->more && at < s->slice.n)) {
        size_t n = mk_min(s->slice.n - at, MK_SNAP_CHUNK);
        struct mk_id hash = mk_hash(MK_BYTES(s->slice.p + at, n));

        mk_buf_put(&s->hashes, &hash, sizeof hash);
        at += n;
    }
}

static void take_slice_next(struct mk_snapping *s)
{
    if (s->working || s->finishing ||
        mk_snap_pending(s->writer) > TAKE_PENDING_MAX * mk_snap_block(s->writer))
        return;
    s->working = true;
    s->slice_bytes = mk_max(mk_snap_block(s->writer) / 2, MK_SNAP_CHUNK);
    mk_work_start(s->g->env, &s->work);
}

static void take_slice_done(struct mk_work *w)
{
    struct mk_snapping *s = mk_container_of(w, struct mk_snapping, work);
    const struct mk_id *hashes = (const struct mk_id *)s->hashes.p;
    size_t at = 0;

    s->working = false;
    for (size_t i = 0; i < s->hashes.n / sizeof *hashes; i++) {
        size_t n = mk_min(s->slice.n - at, MK_SNAP_CHUNK);

        mk_snap_put(s->writer, MK_BYTES(s->slice.p + at, n), &hashes[i]);
        at += n;
    }
    s->bytes += at;
    mk_buf_drop_front(&s->slice, at);
    if (s->more && mk_snap_status(s->writer) == 0) {
        take_slice_next(s);
        return;
    }
    mk_image_free(s->image);
    s->image = NULL;
    s->finishing = true;
    mk_snap_finish(s->writer, NULL, take_written, s);
}

static void take_drained(void *arg)
{
    take_slice_next(arg);
}

/* --- when --------------------------------------------------------------------------------- */

bool mk_snap_is_busy(const struct mk_group *g)
{
    return g->snap_take.running != NULL || g->snap_fetch.running != NULL ||
           g->snap_install.running != NULL;
}

static uint64_t take_changed(const struct mk_snapping *s)
{
    const uint64_t data = mk_surfaces_data_memory(mk_state_surfaces(s->g->st));

    return s->changed + mk_max(data, s->data) - mk_min(data, s->data);
}

/* Deletes count too: they free nothing while the state is frozen, yet the other members may already
 * let the next entry fill that room. */
bool mk_snap_delays_applying(const struct mk_group *g)
{
    const struct mk_snapping *s = g->snap_take.running;

    return s != NULL && s->writer != NULL &&
           (take_changed(s) > s->memory_floor / 2 ||
            mk_env_headroom(g->env).memory_free < s->memory_floor);
}

bool mk_snap_is_due(const struct mk_group *g)
{
    uint64_t factor = mk_snap_gives(g) ? GIVING_FACTOR : 1;
    uint64_t since = mk_state_index(g->st) - g->snap_take.index;
    uint64_t state_bytes = g->snap_take.bytes, log_bytes = g->snap_take.log_bytes;
    uint64_t entries = factor * g->options.snapshot_entries;
    uint64_t log_max = take_log_max(g) + (take_keeps_short_log(g) ? 0 : state_bytes);
    bool costly = log_bytes >= factor * mk_min(log_max, mk_headroom_log_max(g)) ||
                  g->snap_take.apply_ns >= factor * (REPLAY_NS + REPLAY_NS_PER_BYTE * state_bytes);

    if (mk_now(g->env) < g->full_disk.take.until_ns)
        return false;
    if (g->snap_take.again || g->snap_take.behind || costly)
        return true;
    if (g->snap_take.index == 0)
        entries += entries * (g->members.self % PHASES) / PHASES;
    if (state_bytes > SMALL && log_bytes < factor * (state_bytes / 8))
        entries *= ENTRIES_FACTOR;
    return since >= entries;
}

void mk_snap_applied(struct mk_group *g, size_t bytes)
{
    struct mk_snapping *s = g->snap_take.running;

    if (s != NULL) {
        s->changed = take_changed(s);
        s->data = mk_surfaces_data_memory(mk_state_surfaces(g->st));
    }
    if (g->snap_take.log_bytes == 0)
        g->snap_take.log_began_ns = mk_now(g->env);
    g->snap_take.log_bytes += bytes;
}

void mk_snap_spent(struct mk_group *g, uint64_t ns)
{
    g->snap_take.apply_ns += ns;
}

void mk_snap_loaded(struct mk_group *g, uint64_t index, uint64_t bytes)
{
    g->snap_take.index = index;
    g->snap_take.bytes = bytes;
    g->snap_take.log_bytes = g->snap_take.apply_ns = 0;
}

void mk_snap_vacate(struct mk_group *g)
{
    g->snap_take.vacates = true;
}

void mk_snap_again(struct mk_group *g)
{
    g->snap_take.again = true;
    mk_group_wake(g);
}

void mk_group_snapshot(struct mk_group *g)
{
    mk_snap_again(g);
}

/* One at rest does it at once. One that writes does it when there is no other way, and not if it
 * takes its own often enough. */
bool mk_snap_behind(void *group, bool pressed)
{
    struct mk_group *g = group;
    bool takes_own;

    if (!g->order.is_open)
        return false;
    takes_own = (!mk_trusted_doubts(g) || mk_snap_check_can_seal(g)) &&
                mk_order_index(g, MK_ORDER_LAST) - mk_order_index(g, MK_ORDER_FIRST) >
                    2 * (uint64_t)g->options.trailing;
    if (!mk_order_is(g, MK_ORDER_IDLE) && (!pressed || g->snap_take.running != NULL || takes_own))
        return false;
    g->snap_take.behind = true;
    mk_group_wake(g);
    return true;
}

/* Entries that stay below the snapshot which is taken now. */
static unsigned take_trailing(const struct mk_group *g)
{
    uint64_t since = mk_state_index(g->st) - g->snap_take.index;
    uint64_t bytes = mk_min(take_log_max(g), mk_headroom_log_max(g)) / 4;
    uint64_t most =
        g->snap_take.behind ? BEHIND_TRAILING : bytes / (g->snap_take.log_bytes / (since + 1) + 1);

    if (g->snap_take.vacates || (g->snap_take.behind && mk_order_is(g, MK_ORDER_IDLE)))
        return 0;
    return most < g->options.trailing ? (unsigned)most : g->options.trailing;
}

/* There is one at this very index: only the entries below it go. */
static void take_drop_entries(struct mk_group *g, uint64_t index)
{
    struct mk_store_state st;
    struct mk_buf description = {0};
    int rv;

    mk_store_state(g->disk, &st);
    if (st.snapshot_index != index)
        return; /* being installed: it voids the log itself */
    mk_buf_put(&description, st.snapshot.p, st.snapshot.n);
    rv = mk_store_set_snapshot(g->disk, NULL, index, mk_buf_bytes(&description), index + 1, false);
    mk_buf_done(&description);
    if (rv != 0)
        mk_group_fail(g, rv, "a snapshot could not be referenced");
}

void mk_snap_unpin(struct mk_group *g, bool can_take)
{
    uint64_t index = mk_state_index(g->st);
    bool has_one = mk_order_index(g, MK_ORDER_SNAPSHOT) == index;

    if (can_take && !has_one) {
        g->snap_take.vacates |= mk_order_is(g, MK_ORDER_IDLE); /* a Check would wake it first */
        return;
    }
    g->snap_take.behind = false;
    if (has_one)
        take_drop_entries(g, index);
    if (!can_take)
        MK_ORDER_NOTIFY(g, MK_ORDER_LOG_PINNED);
}

unsigned mk_snap_begin(struct mk_group *g)
{
    unsigned trailing = take_trailing(g);

    g->snap_take.index = mk_state_index(g->st);
    g->snap_take.memory_free = mk_env_headroom(g->env).memory_free;
    g->snap_take.is_pressed = g->snap_take.behind;
    g->snap_take.again = g->snap_take.vacates = g->snap_take.behind = false;
    g->snap_take.log_bytes = g->snap_take.apply_ns = 0;
    return trailing;
}

void mk_snap_turn(struct mk_group *g)
{
    uint64_t index = mk_state_index(g->st);

    if (mk_state_tolerates_liars(g->st) || mk_snap_is_busy(g) || !mk_snap_is_due(g) ||
        !mk_group_may(g, MK_SNAPSHOT))
        return;
    if (g->snap_take.behind && mk_order_index(g, MK_ORDER_SNAPSHOT) == index)
        mk_snap_unpin(g, /* can_take= */ true);
    else if (mk_order_can_cut(g, index))
        mk_snap_write(g, mk_state_freeze(g->st), index, mk_snap_begin(g), NULL);
}

void mk_snap_write(struct mk_group *g, struct mk_image *image, uint64_t index, unsigned trailing,
                   const struct mk_sealed_copy *sealed)
{
    struct mk_snapping *s = mk_alloc(sizeof *s);
    int rv;

    MK_ASSERT(g->snap_take.running == NULL && index <= mk_state_index(g->st));
    s->cut.index = index;
    rv = g->ordering->snapshot(g, MK_SNAPSHOT_BEGUN, &s->cut);
    s->image = image;
    if (sealed != NULL)
        s->sealed = *sealed;
    s->cut.trailing = trailing;
    if (rv == 0 && (rv = mk_snap_create(g->disk, &s->writer, index)) != 0)
        take_failed(g, s, rv);
    if (rv != 0) {
        take_end(s);
        return;
    }
    s->n_entries = g->results.now.n_entries;
    s->memory_floor = g->snap_take.memory_free / 3 * 2;
    s->data = mk_surfaces_data_memory(mk_state_surfaces(g->st));
    s->g = g;
    g->snap_take.running = s;
    s->work = (struct mk_work){.run = take_slice_run, .done = take_slice_done};
    mk_snap_watch(s->writer, take_drained, s);
    take_slice_next(s);
}

void mk_snap_adopt(struct mk_group *g, uint64_t index, const struct mk_snap_info *info,
                   const struct mk_sealed_copy *sealed)
{
    struct mk_order_snapshot cut = {index, *info, .trailing = g->options.trailing};
    struct mk_snapping *s;

    if (g->snap_take.running != NULL || g->ordering->snapshot(g, MK_SNAPSHOT_BEGUN, &cut) != 0)
        return;
    g->snap_take.running = s = mk_alloc(sizeof *s);
    *s = (struct mk_snapping){g, cut, .sealed = *sealed, .held = true};
    mk_snap_release(g);
}

void mk_snap_take_stop(struct mk_group *g)
{
    struct mk_snapping *s = g->snap_take.running;

    mk_snap_check_stop(g);
    if (s == NULL)
        return;
    if (s->working)
        mk_work_cancel(&s->work);
    if (s->waiting)
        mk_store_wait_cancel(&s->wait);
    if (s->writer != NULL)
        mk_snap_cancel(s->writer);
    take_end(s);
}
