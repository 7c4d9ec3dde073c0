/* room.c - what follows from a member's free memory and disk space, which upkeep/ measures. */
#include "group/core/room.h"

#include "collections/trim.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"

#include <inttypes.h>
#include <stdio.h>

#define LOG_BYTES_MIN (4u << 20)
#define LOG_SHARE 8u             /* the log takes an eighth of what is left */
#define DISK_MARGIN (64u << 20)  /* for the log; an eighth of a smaller disk */
#define COMMANDS_RESERVE_PART 6u /* of the memory; a full node has a quarter left */
#define COMMANDS_COPIES 16u
#define COMMANDS_SMALL_BYTES 1024u
#define COMMANDS_SMALL_ROOM (512u << 10)
#define HISTORY_STEP_BYTES (4u << 20)
#define MARGIN_PERCENT 3u
#define PAUSE_NS MK_S
#define PAUSE_NS_PER_BYTE 100u /* so that attempts write at most 10 MB/s on average */
#define DOUBLINGS_MAX 4u
#define NEXT_OFFER_NS (60 * MK_S) /* without one, the member no longer needs that snapshot */

uint64_t mk_headroom_excess(const struct mk_headroom *m)
{
    const uint64_t percent = mk_add_sat(m->memory_used, m->memory_free) / 100;

    return m->memory_used > percent * MK_RECOVERED_PERCENT
               ? m->memory_used - percent * (MK_RECOVERED_PERCENT - MARGIN_PERCENT)
               : 0;
}

uint64_t mk_headroom_snapshot_bytes(const struct mk_group *g)
{
    return mk_max(g->snap_take.bytes, mk_surfaces_bytes(mk_state_surfaces(g->st)));
}

/* The old snapshot is deleted only after the next one is written. */
uint64_t mk_headroom_disk_needed(const struct mk_group *g)
{
    return mk_headroom_snapshot_bytes(g) + mk_min(DISK_MARGIN, g->headroom.measured.disk_size / 8);
}

/* Short entries can leave large commits, so a backlog could fill the memory within one slice. */
bool mk_headroom_history_has_grown(const struct mk_group *g)
{
    return mk_surfaces_history_memory(mk_state_surfaces(g->st)) >=
           g->headroom.history + HISTORY_STEP_BYTES;
}

uint64_t mk_headroom_log_max(const struct mk_group *g)
{
    const struct mk_headroom *m = &g->headroom.measured;

    if (g->headroom.due_ns == 0)
        return UINT64_MAX;
    return mk_max(LOG_BYTES_MIN, mk_min(m->memory_free, m->disk_free) / LOG_SHARE);
}

static bool room_awaits_snapshot(const struct mk_group *g)
{
    return g->snap_take.running != NULL || g->snap_check.image != NULL || g->snap_take.again ||
           g->snap_take.log_bytes >= mk_headroom_log_max(g);
}

/* A command is refused only after it is logged. By then it was copied for the disk and every link,
 * and it stays in memory until the next snapshot is written. So writers must not outrun that. Small
 * commands still pass, and a large one whenever the log is short, so that data can be deleted. */
bool mk_headroom_takes_command(const struct mk_group *g, size_t pending, size_t n)
{
    const struct mk_headroom *m = &g->headroom.measured;
    const uint64_t reserve = mk_add_sat(m->memory_used, m->memory_free) / COMMANDS_RESERVE_PART;
    const uint64_t room = mk_sub_sat(m->memory_free, reserve) / COMMANDS_COPIES;

    return g->headroom.due_ns == 0 ||
           pending + n <= room + (n <= COMMANDS_SMALL_BYTES ? COMMANDS_SMALL_ROOM : 0) ||
           (pending == 0 && !room_awaits_snapshot(g));
}

bool mk_headroom_explain(const struct mk_group *g, char out[MK_REASON_MAX])
{
    const struct mk_headroom *m = &g->headroom.measured;
    const struct mk_peer *self = mk_net_self(g->net);
    const struct mk_unfit_snapshot *unfit = &g->snap_fetch.unfit;

    if (unfit->size > 0 &&
        (g->snap_fetch.running != NULL || mk_now(g->env) < unfit->until_ns + NEXT_OFFER_NS)) {
        snprintf(
            out, MK_REASON_MAX,
            "member %.16s is short of memory and cannot catch up (the state needs at least %" PRIu64
            " MiB more): give it as much as the others have, or delete data",
            MK_HEX(self), (unfit->lacking >> 20) + 1);
        return true;
    }
    if (g->headroom.lacks_memory)
        snprintf(out, MK_REASON_MAX,
                 "member %.16s is short of memory (%" PRIu64 " MiB used, %" PRIu64 " left)%s",
                 MK_HEX(self), m->memory_used >> 20, m->memory_free >> 20,
                 g->headroom.has_left
                     ? " and has stopped following the others: give it more, or delete data"
                     : ": give it more, or delete data");
    else if (g->headroom.lacks_disk)
        snprintf(out, MK_REASON_MAX,
                 "member %.16s is short of disk space (%" PRIu64 " MiB free, %" PRIu64
                 " needed for its next snapshot and its log): free some, or delete data",
                 MK_HEX(self), m->disk_free >> 20, mk_headroom_disk_needed(g) >> 20);
    else if (g->headroom.over_budget)
        snprintf(out, MK_REASON_MAX, "member %.16s is over its budget of %" PRIu64 " MiB%s",
                 MK_HEX(self), g->headroom.budget >> 20,
                 g->headroom.has_left
                     ? " and has stopped following the others: raise the budget, or delete data"
                     : ": raise it, or delete data");
    return g->headroom.lacks_memory || g->headroom.lacks_disk || g->headroom.over_budget;
}

static bool full_disk_lacks_fetched(const struct mk_group *g)
{
    const struct mk_backoff *b = &g->full_disk.fetch;

    return b->failures > 0 &&
           (g->snap_fetch.running != NULL || mk_now(g->env) < b->until_ns + NEXT_OFFER_NS);
}

enum mk_disk_room mk_full_disk_room(const struct mk_group *g)
{
    if (mk_store_is_blocked(g->store))
        return MK_DISK_BLOCKED;
    return mk_store_is_full(g->store) || g->full_disk.take.failures > 0 ||
                   full_disk_lacks_fetched(g)
               ? MK_DISK_FULL
               : MK_DISK_HAS_ROOM;
}

bool mk_full_disk_explain(const struct mk_group *g, char out[MK_REASON_MAX])
{
    const enum mk_disk_room room = mk_full_disk_room(g);

    if (room == MK_DISK_HAS_ROOM)
        return false;
    snprintf(out, MK_REASON_MAX,
             "the disk of member %.16s is full (no space left for %s): free some space on it, and "
             "the member recovers by itself",
             MK_HEX(mk_net_self(g->net)), mk_store_is_full(g->store) ? "its log" : "a snapshot");
    return true;
}

bool mk_group_has_withdrawn(const struct mk_group *g, char out[MK_REASON_MAX])
{
    return (mk_store_is_blocked(g->store) && mk_full_disk_explain(g, out)) ||
           (g->headroom.has_left && mk_headroom_explain(g, out));
}

bool mk_group_refuses_readers(const struct mk_group *g, char out[MK_REASON_MAX])
{
    struct mk_fault why;

    /* A member that restarts can be below the floor only because it has no quorum to commit with.
     */
    if (mk_group_check_serves(g, &why) != 0) {
        (void)snprintf(out, MK_REASON_MAX, "%.255s",
                       mk_order_is(g, MK_ORDER_AVAILABLE)
                           ? why.text
                           : "this member waits for a quorum of its committee");
        return true;
    }
    return g->reseat.roster.peers.n > 1 && mk_group_has_withdrawn(g, out);
}

void mk_full_disk_back_off(struct mk_group *g, struct mk_backoff *b, uint64_t bytes)
{
    const uint64_t pause_ns = PAUSE_NS << mk_min(b->failures, DOUBLINGS_MAX);

    b->failures++;
    b->until_ns = mk_now(g->env) + mk_max(pause_ns, bytes * PAUSE_NS_PER_BYTE);
    mk_group_changed(g);
}

void mk_full_disk_reset(struct mk_group *g, struct mk_backoff *b)
{
    if (b->failures > 0)
        mk_group_changed(g);
    *b = (struct mk_backoff){0};
}
