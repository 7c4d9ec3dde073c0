/* sim_disk.h - the parts of a simulated disk.
 *
 *     sim_inode.c   the content of one file, and which of it would survive
 *     sim_names.c   a table of paths
 *     sim_disk.c    handles, faults and power loss; the calls of the seam
 *     world_disk.c  what a test asks for */
#ifndef SIM_DISK_H
#define SIM_DISK_H

#include "world_int.h"

struct sim_op; /* a write or truncation not yet durable */

struct sim_inode {
    unsigned refs; /* names (present and durable) and handles */
    bool is_dir;
    struct mk_buf data; /* as a reader sees it */
    struct sim_op *ops; /* oldest first */
    size_t n_ops, ops_cap;
    uint64_t next_serial;
};

struct sim_inode *sim_inode_new(bool is_dir); /* one ref */
void sim_inode_ref(struct sim_inode *i);
void sim_inode_unref(struct sim_inode *i);
void sim_inode_write(struct sim_inode *i, const void *p, size_t n, uint64_t off);
void sim_inode_truncate(struct sim_inode *i, uint64_t size);
/** How many operations there are: what a sync that starts now will make durable. */
uint64_t sim_inode_mark(const struct sim_inode *i);
/** The operations before mark are durable. */
void sim_inode_settle(struct sim_inode *i, uint64_t mark);
/** The sync of those before mark failed: no later one makes them durable either. */
void sim_inode_doom(struct sim_inode *i, uint64_t mark);

enum sim_fate { SIM_ALL_KEPT, SIM_ALL_LOST, SIM_MIXED };
/** The operations that are left are kept, lost or torn; then there are none. */
void sim_inode_crash(struct sim_inode *i, struct prng *p, enum sim_fate fate);

struct sim_name {
    char *path;
    struct sim_inode *inode; /* one ref */
};

struct sim_names {
    struct sim_name *a; /* sorted by path */
    size_t n, cap;
};

/** The index of path, or where it belongs. */
size_t sim_names_index(const struct sim_names *ns, const char *path, bool *ret_found);
struct sim_inode *sim_names_get(const struct sim_names *ns, const char *path);
void sim_names_set(struct sim_names *ns, const char *path, struct sim_inode *inode);
void sim_names_del_at(struct sim_names *ns, size_t i);
/** Removes path if it still means inode. */
void sim_names_del(struct sim_names *ns, const char *path, const struct sim_inode *inode);
void sim_names_done(struct sim_names *ns);

struct sim_name_op; /* a change of names not yet durable */

struct sim_disk {
    struct sim_node *node;
    struct sim_names now, durable;
    struct sim_name_op *ops;
    size_t n_ops, ops_cap;
    uint64_t capacity;
    uint32_t min_us, mean_us;
    const char *fail_part;
    int fail_err;
    unsigned fail_count, fail_what;
    bool (*skip_match)(void *arg, const char *path, const void *p, size_t n);
    void *skip_arg;
    const char *turn_part; /* a bit of each write to such paths turns */
};

#endif
