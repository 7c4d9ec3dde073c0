/* full_disk.c - see full_disk.h. */
#include "group/upkeep/full_disk.h"
#include "group/upkeep/headroom.h"
#include "group/readers/serve.h"

#include <stdio.h>

#define POLL_NS (500 * MK_MS)
#define PAUSE_NS MK_S
#define DOUBLINGS_MAX 4u
#define PAUSE_NS_PER_BYTE 100u    /* so that attempts write at most 10 MB/s on average */
#define NEXT_OFFER_NS (60 * MK_S) /* without one, the member no longer needs that snapshot */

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

static void full_disk_withdraw(struct mk_group *g)
{
    char why[MK_REASON_MAX];

    if (!mk_group_has_withdrawn(g, why))
        return;
    for (unsigned i = 0; i < g->members.n; i++)
        mk_member_drop(g->members.v[i], MK_CLOSE_NOT_READY, why);
    mk_exec_close(g);
    if (mk_group_refuses_readers(g, why))
        mk_serve_dismiss(g->serve, why);
}

void mk_full_disk_turn(struct mk_group *g)
{
    const enum mk_disk_room room = mk_full_disk_room(g);

    if (room != g->full_disk.seen) {
        mk_headroom_measure_soon(g);
        mk_group_changed(g);
    }
    g->full_disk.seen = room;
    full_disk_withdraw(g);
}

/* The log is shared by all groups, and tells none of them when it fills up or has room again. */
uint64_t mk_full_disk_deadline(const struct mk_group *g)
{
    return mk_full_disk_room(g) != MK_DISK_HAS_ROOM ? mk_now(g->env) + POLL_NS : UINT64_MAX;
}
