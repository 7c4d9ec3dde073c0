/* full_disk.c - see full_disk.h. */
#include "group/upkeep/full_disk.h"

#include "group/core/core.h"
#include "group/core/room.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "group/requests/exec.h"
#include "group/upkeep/headroom.h"

#include <stdio.h>

#define POLL_NS (500 * MK_MS)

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
