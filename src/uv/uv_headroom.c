/* uv_headroom.c - the memory and disk space that are left (mk_env_headroom()).
 *
 * Every group of a process asks, so answers are reused. Counting the heap's unused parts can take
 * long, so it is done only when memory seems short or much was freed, and gets a fiftieth of the
 * time at most. */
#include "uv/uv_env.h"

#include <internal/os.h>

#include <sys/statvfs.h>

#define REUSE_NS (5 * MK_MS)
#define REUSE_PER_COST 50u

static void headroom_measure(struct mk_uv_env *e, bool exact)
{
    const uint64_t began_ns = mk_os_clock_ns();
    struct mk_os_memory memory;
    struct statvfs disk;

    memory = mk_os_memory(exact);
    if (!exact && memory.free < memory.used)
        memory = mk_os_memory(/* exact= */ true);
    e->room = (struct mk_headroom){memory.used, memory.free,       UINT64_MAX,
                                   UINT64_MAX,  memory.fragmented, memory.in_gaps};
    if (e->dirfd >= 0 && fstatvfs(e->dirfd, &disk) == 0 && disk.f_blocks > 0) {
        e->room.disk_size = (uint64_t)disk.f_blocks * disk.f_frsize;
        e->room.disk_free = (uint64_t)disk.f_bavail * disk.f_frsize;
    }
    e->room_until_ns =
        began_ns + mk_min(mk_max(REUSE_NS, (mk_os_clock_ns() - began_ns) * REUSE_PER_COST), MK_S);
}

struct mk_headroom mk_uv_headroom(struct mk_env *base)
{
    struct mk_uv_env *e = mk_uv_env_of(base);

    if (mk_os_clock_ns() >= e->room_until_ns)
        headroom_measure(e, /* exact= */ e->room_until_ns == 0);
    return e->room;
}

void mk_uv_return_memory(struct mk_env *base)
{
    struct mk_uv_env *e = mk_uv_env_of(base);
    const uint64_t began_ns = mk_os_clock_ns();

    e->room_until_ns = 0; /* the next answer is new and exact */
    if (began_ns < e->return_ns)
        return;
    mk_os_return_memory();
    e->return_ns = began_ns + (mk_os_clock_ns() - began_ns) * REUSE_PER_COST;
}
