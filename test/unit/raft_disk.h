/* raft_disk.h - what a member of raft_world.h has stored, and the writes that change it. It knows
 * no time: the world decides when a write ends, and whether it survives a crash. */
#ifndef UNIT_RAFT_DISK_H
#define UNIT_RAFT_DISK_H

#include "consensus/consensus.h"

#include <stdbool.h>
#include <stdint.h>

struct world_snapshot {
    struct mk_snapshot_meta meta;
    uint64_t state;
};

struct world_disk {
    uint64_t term, vote;
    uint64_t first;
    struct mk_entry *e;
    size_t n, cap;
    struct world_snapshot snap; /* meta.index 0: none */
};

/** A write under way. */
struct world_write {
    struct world_write *next;
    bool has_meta, installs;
    uint64_t term, vote;
    uint64_t from; /* entries from here; 0: none */
    struct mk_entry *e;
    size_t n;
    struct world_snapshot snap;
    struct mk_buf *held; /* messages that wait for it */
    uint64_t *held_to;
    size_t n_held;
};

/** Makes a write durable. Its entries replace those from their first index on. */
void disk_apply(struct world_disk *d, const struct world_write *wr);
/** Keeps the first n entries. */
void disk_truncate(struct world_disk *d, size_t n);
/** Drops the entries below the index `first`, as after a snapshot. */
void disk_drop_before(struct world_disk *d, uint64_t first);
/** Also frees the messages that it still holds. */
void disk_write_free(struct world_write *wr);

#endif
