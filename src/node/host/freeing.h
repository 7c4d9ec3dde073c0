/* freeing.h - whether a node may close a retired copy or delete its log, and if not, why
 * (spec/committees.md, "Freeing a copy").
 *
 * These functions read nothing but their argument. freed.c collects the facts, and closes and
 * deletes only what they permit. Facts that are all zero permit nothing. */
#ifndef NODE_HOST_FREEING_H
#define NODE_HOST_FREEING_H

#include <internal/freed.h>

/** A marker's time may be long past, and its sender still waits for the confirmation. */
#define MK_FREED_MARKED_MS 10000u

enum mk_freeing_kind {
    MK_FREEING_CARRIED,   /* a member whose state a successor has taken over */
    MK_FREEING_KEPT_LOG,  /* the log that has outlasted such a member */
    MK_FREEING_RETIRED,   /* a member whose successor has started empty */
    MK_FREEING_ABANDONED, /* the successor in a rotation that was abandoned */
};

/** This node's member of the newest successor. */
struct mk_successor_facts {
    bool is_here; /* and is not the copy itself; otherwise the rest is zero */
    bool is_founded, has_leader, relies_on_state;
    bool is_damaged, is_blocked; /* its log, and the node's store */
    bool has_snapshot, has_files;
    bool has_all_members; /* each other one is linked, and no longer blank */
};

/** Periods are in milliseconds, and 0 until they have begun. */
struct mk_freeing_facts {
    enum mk_freeing_kind kind;
    struct mk_id deployment;
    struct mk_freeing when;
    struct mk_successor_facts next;
    bool has_conflict;    /* the copy has evidence of one */
    bool has_tombstone;   /* with its certified marker */
    uint64_t absent_ms;   /* for which a member of the successor has been waited for */
    uint64_t needless_ms; /* since the grace began */
    struct {
        bool is_certified; /* a quorum of the old roster has handed its state to the successor */
        bool has_readers, has_leader;
        bool is_erasing, has_entries;
        uint64_t snapshot_bytes;
    } carried;
    struct {
        bool is_damaged;
        bool may_hold_erased; /* the successor has erased something since the member closed */
        bool is_superseded;   /* a later rotation has retired its direct successor */
        bool is_in_the_way;   /* the next rotation lacks disk space */
    } kept;
    struct {
        uint64_t marked_ms;    /* since this node first had the certified marker */
        uint64_t effective_ms; /* since the marker's time; 0 if it names none */
        bool maps_fit;         /* the tombstone has all of the copy's data */
    } retired;
    struct {
        bool is_in_effect; /* its own marker */
        bool hands_over;   /* that marker passes its state on */
    } abandoned;
};

/** The first condition that is not met. */
enum mk_obstacle {
    MK_OBSTACLE_NO_SUCCESSOR,
    MK_OBSTACLE_NEW_MARKER,
    MK_OBSTACLE_NOT_IN_EFFECT,
    MK_OBSTACLE_HANDS_OVER,
    MK_OBSTACLE_CONFLICT,
    MK_OBSTACLE_SUCCESSOR_DOWN,
    MK_OBSTACLE_ABSENT_MEMBER,
    MK_OBSTACLE_STATE_MISSING,
    MK_OBSTACLE_GRACE,
    MK_OBSTACLE_UNCERTIFIED,
    MK_OBSTACLE_READERS,
    MK_OBSTACLE_NO_TOMBSTONE,
    MK_OBSTACLE_ONLY_COPY,
    MK_OBSTACLE_NONE
};
enum mk_obstacle mk_freeing_obstacle(const struct mk_freeing_facts *f);

/** Does the log stay on disk when that member is closed? */
bool mk_freeing_keeps_log(const struct mk_freeing_facts *f);
/** For a kept log without an obstacle: why it is deleted now. Static. */
const char *mk_freeing_reason(const struct mk_freeing_facts *f);

#endif
