/* freeing.c - see freeing.h.
 *
 * The successor's state has every predecessor's roster changes and certificate, so it leads clients
 * on from an old file, and refills members. A host that has not started the successor yet takes its
 * seat with the old members' help even if the successor has no leader. So the grace begins only
 * when all have been seen there, or after a week. */
#include "node/host/freeing.h"

#include <internal/assert.h>

static bool freeing_works(const struct mk_successor_facts *next)
{
    return next->is_founded && next->has_leader && next->relies_on_state && !next->is_damaged &&
           !next->is_blocked;
}

static enum mk_obstacle freeing_check_needless(const struct mk_freeing_facts *f)
{
    if (f->has_conflict) /* that evidence exists nowhere else */
        return MK_OBSTACLE_CONFLICT;
    if (!freeing_works(&f->next))
        return MK_OBSTACLE_SUCCESSOR_DOWN;
    if (!f->next.has_all_members && f->absent_ms < MK_FREED_ABSENT_MS)
        return MK_OBSTACLE_ABSENT_MEMBER;
    return MK_OBSTACLE_NONE;
}

static enum mk_obstacle freeing_check_carried(const struct mk_freeing_facts *f)
{
    const enum mk_obstacle needed = freeing_check_needless(f);

    if (!f->next.is_here)
        return MK_OBSTACLE_NO_SUCCESSOR;
    if (needed != MK_OBSTACLE_NONE)
        return needed;
    if (!f->next.has_snapshot || !f->next.has_files)
        return MK_OBSTACLE_STATE_MISSING;
    if (f->needless_ms < f->when.grace_ms)
        return MK_OBSTACLE_GRACE;
    if (!f->carried.is_certified) /* or any committee could claim to be its successor */
        return MK_OBSTACLE_UNCERTIFIED;
    if (f->needless_ms >= MK_FREED_READERS_MS)
        return MK_OBSTACLE_NONE;
    if (f->carried.has_readers)
        return MK_OBSTACLE_READERS;
    /* Only a committee with a leader can still certify its marker. */
    return !f->has_tombstone && f->carried.has_leader ? MK_OBSTACLE_NO_TOMBSTONE : MK_OBSTACLE_NONE;
}

/* Erased data must leave the disk even while the successor has no leader. Otherwise the log
 * outlasts the successor's troubles. Its certificate was checked when the member closed. */
static enum mk_obstacle freeing_check_kept_log(const struct mk_freeing_facts *f)
{
    if (!f->next.is_here)
        return MK_OBSTACLE_NO_SUCCESSOR;
    if (!f->next.has_snapshot || f->next.is_damaged)
        return MK_OBSTACLE_STATE_MISSING;
    if (f->kept.is_damaged || f->kept.may_hold_erased)
        return MK_OBSTACLE_NONE;
    if (!freeing_works(&f->next))
        return MK_OBSTACLE_SUCCESSOR_DOWN;
    if (!f->next.has_files)
        return MK_OBSTACLE_STATE_MISSING;
    if (f->kept.is_superseded || f->kept.is_in_the_way)
        return MK_OBSTACLE_NONE;
    return f->needless_ms < f->when.keep_ms ? MK_OBSTACLE_GRACE : MK_OBSTACLE_NONE;
}

static enum mk_obstacle freeing_check_retired(const struct mk_freeing_facts *f)
{
    const enum mk_obstacle needed = freeing_check_needless(f);

    if (!f->has_tombstone)
        return MK_OBSTACLE_NO_TOMBSTONE;
    if (!f->next.is_here)
        return MK_OBSTACLE_NO_SUCCESSOR;
    if (f->retired.marked_ms < MK_FREED_MARKED_MS)
        return MK_OBSTACLE_NEW_MARKER;
    if (f->retired.effective_ms < MK_FREED_RETIRED_MS)
        return MK_OBSTACLE_GRACE;
    if (needed != MK_OBSTACLE_NONE)
        return needed;
    return f->retired.maps_fit ? MK_OBSTACLE_NONE : MK_OBSTACLE_ONLY_COPY;
}

static enum mk_obstacle freeing_check_abandoned(const struct mk_freeing_facts *f)
{
    if (!f->has_tombstone)
        return MK_OBSTACLE_NO_TOMBSTONE;
    if (!f->abandoned.is_in_effect)
        return MK_OBSTACLE_NOT_IN_EFFECT;
    if (f->abandoned.hands_over)
        return MK_OBSTACLE_HANDS_OVER;
    return f->has_conflict ? MK_OBSTACLE_CONFLICT : MK_OBSTACLE_NONE;
}

enum mk_obstacle mk_freeing_obstacle(const struct mk_freeing_facts *f)
{
    switch (f->kind) {
    case MK_FREEING_CARRIED:
        return freeing_check_carried(f);
    case MK_FREEING_KEPT_LOG:
        return freeing_check_kept_log(f);
    case MK_FREEING_RETIRED:
        return freeing_check_retired(f);
    case MK_FREEING_ABANDONED:
        return freeing_check_abandoned(f);
    }
    return MK_OBSTACLE_NO_SUCCESSOR;
}

/* A closed member cannot finish an erasure, so its log is kept only if none is under way. */
bool mk_freeing_keeps_log(const struct mk_freeing_facts *f)
{
    return f->kind == MK_FREEING_CARRIED && f->when.keep_ms > 0 &&
           f->carried.snapshot_bytes <= f->when.keep_bytes && !f->carried.is_erasing &&
           f->carried.has_entries;
}

const char *mk_freeing_reason(const struct mk_freeing_facts *f)
{
    MK_ASSERT(f->kind == MK_FREEING_KEPT_LOG && mk_freeing_obstacle(f) == MK_OBSTACLE_NONE);
    if (f->kept.is_damaged)
        return "it is damaged";
    if (f->kept.may_hold_erased)
        return "its successor has erased data that it may hold";
    if (f->kept.is_superseded)
        return "a later rotation has retired its successor";
    return f->kept.is_in_the_way ? "the next rotation needs its disk space" : "its time is over";
}
