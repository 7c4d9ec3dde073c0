/* snapshots.h - the data of ../snapshots. parts.h says who may use it. */
#ifndef GROUP_PARTS_SNAPSHOTS_H
#define GROUP_PARTS_SNAPSHOTS_H

#include "group/parts/limits.h"

struct mk_fetching;
struct mk_image;
struct mk_installing;
struct mk_snapping;

/** The file of a fetched snapshot is whole, and verified. */
typedef void mk_fetched_fn(struct mk_group *g, uint64_t index, const struct mk_snap_info *info,
                           const struct mk_sealed_copy *sealed);

/** The state at the last Check, until it is sealed and written.
 * Also used by core, certificates, upkeep. */
struct mk_snap_check_part {
    struct mk_image *image;        /* NULL: none */
    struct mk_sealed_copy *sealed; /* NULL: not yet */
    uint64_t index, frozen_ns;
    unsigned trailing;
    uint64_t ask_ns; /* when to ask for a Check; 0: none is wanted */
};

/** The member's own snapshots.
 * Also used by core, certificates, admin, skips, upkeep, raft, member, simplex. */
struct mk_snap_take_part {
    struct mk_snapping *running; /* NULL: none is being taken */
    uint64_t index;              /* of the last one */
    uint64_t bytes;              /* its size */
    uint64_t log_bytes;          /* of the entries that were applied since */
    uint64_t apply_ns;           /* that they took */
    uint64_t log_began_ns;       /* when the first of them was applied */
    bool again;                  /* the last one is not to be trusted */
    bool behind;                 /* our entries hold the log's oldest slot */
    bool vacates;                /* the next one keeps no entry below it */
    bool is_pressed;             /* the last one was begun because of `behind` */
    uint64_t memory_free;        /* when the state was last frozen */
    uint64_t n_taken;
};

/** Snapshots sent to others.
 * Also used by member. */
struct mk_snap_give_part {
    uint64_t bytes;
};

/** A verified snapshot that was declined for lack of memory. All zero: there is none. */
struct mk_unfit_snapshot {
    uint64_t size, lacking; /* in bytes */
    uint64_t until_ns;      /* none of that size is fetched before */
};

/** Snapshots received from others.
 * Also used by core, roster, skips, raft, member, simplex. */
struct mk_snap_fetch_part {
    struct mk_fetching *running; /* NULL: none */
    mk_fetched_fn *beside;       /* gets that one, if it is not for the ordering */
    bool owes_request;           /* the leader waits for us to install what we had no room for */
    bool lacks_revision;         /* by the last one, which may be a liar's */
    struct mk_unfit_snapshot unfit;
    uint64_t bytes;
    uint64_t kept_bytes;
};

/** Received snapshots that have replaced the state.
 * Also used by skips, raft, member, simplex. */
struct mk_snap_install_part {
    struct mk_installing *running; /* not durable yet; NULL: none */
    uint64_t n_done;
};

#endif
