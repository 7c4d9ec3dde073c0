/* What a test asks of a simulated disk: its speed, its faults, and its files behind the node's
 * back. */
#include "sim_disk.h"

#include <string.h>

void world_disk_speed(struct world *w, unsigned i, uint32_t min_us, uint32_t mean_us)
{
    struct sim_disk *d = sim_node_get(w, i)->disk;

    d->min_us = min_us;
    d->mean_us = mean_us;
}

void world_disk_capacity(struct world *w, unsigned i, uint64_t bytes)
{
    sim_node_get(w, i)->disk->capacity = bytes;
}

void world_headroom(struct world *w, unsigned i, struct mk_headroom room)
{
    sim_node_get(w, i)->room = room;
}

void world_disk_fail(struct world *w, unsigned i, const char *part, int err, unsigned count)
{
    world_disk_fail_on(w, i, WORLD_WRITES | WORLD_SYNCS, part, err, count);
}

void world_disk_fail_on(struct world *w, unsigned i, unsigned what, const char *part, int err,
                        unsigned count)
{
    struct sim_disk *d = sim_node_get(w, i)->disk;

    d->fail_what = what;
    d->fail_part = part;
    d->fail_err = err;
    d->fail_count = count;
}

void world_disk_turns(struct world *w, unsigned i, const char *part)
{
    sim_node_get(w, i)->disk->turn_part = part;
}

void world_skip_sync(struct world *w, unsigned i,
                     bool (*match)(void *arg, const char *path, const void *p, size_t n), void *arg)
{
    if (i == WORLD_ALL) {
        w->skip_match = match;
        w->skip_arg = arg;
    } else {
        sim_node_get(w, i)->disk->skip_match = match;
        sim_node_get(w, i)->disk->skip_arg = arg;
    }
}

bool world_path_contains(void *arg, const char *path, const void *p, size_t n)
{
    (void)p;
    (void)n;
    return strstr(path, arg) != NULL;
}

int world_disk_read(struct world *w, unsigned i, const char *path, struct mk_buf *out)
{
    struct sim_inode *inode = sim_names_get(&sim_node_get(w, i)->disk->now, path);

    if (inode == NULL || inode->is_dir)
        return MK_ENOTFOUND;
    mk_buf_put(out, inode->data.p, inode->data.n);
    return 0;
}

void world_disk_rot(struct world *w, unsigned i, const char *path, uint64_t off)
{
    struct sim_inode *inode = sim_names_get(&sim_node_get(w, i)->disk->now, path);

    MK_ASSERT(inode != NULL && off < inode->data.n);
    inode->data.p[off] ^= (uint8_t)(1u << prng_below(&w->prng[SIM_DISKS], 8));
}

void world_disk_put(struct world *w, unsigned i, const char *path, struct mk_bytes content)
{
    struct sim_inode *inode = sim_names_get(&sim_node_get(w, i)->disk->now, path);

    MK_ASSERT(inode != NULL && inode->n_ops == 0);
    mk_buf_clear(&inode->data);
    mk_buf_put(&inode->data, content.p, content.n);
}

void world_disk_copy(struct world *w, unsigned to, unsigned from, bool (*leave)(const char *path))
{
    const struct sim_names *source = &sim_node_get(w, from)->disk->now;
    struct sim_disk *d;

    world_lose_disk(w, to);
    d = sim_node_get(w, to)->disk;
    for (size_t k = 0; k < source->n; k++) {
        const struct sim_inode *original = source->a[k].inode;
        struct sim_inode *copy;

        if (leave != NULL && leave(source->a[k].path))
            continue;
        copy = sim_inode_new(original->is_dir);
        mk_buf_put(&copy->data, original->data.p, original->data.n);
        sim_names_set(&d->now, source->a[k].path, copy);
        sim_names_set(&d->durable, source->a[k].path, copy);
        sim_inode_unref(copy);
    }
}

uint64_t world_disk_used(struct world *w, unsigned i, const char *prefix)
{
    const struct sim_names *ns = &sim_node_get(w, i)->disk->now;
    uint64_t used = 0;

    for (size_t k = 0; k < ns->n; k++) {
        if (strncmp(ns->a[k].path, prefix, strlen(prefix)) == 0)
            used += ns->a[k].inode->data.n;
    }
    return used;
}

void world_disk_remove(struct world *w, unsigned i, const char *path)
{
    struct sim_disk *d = sim_node_get(w, i)->disk;
    bool found;
    size_t at = sim_names_index(&d->now, path, &found);

    MK_ASSERT(found);
    sim_names_del_at(&d->now, at);
    at = sim_names_index(&d->durable, path, &found);
    if (found)
        sim_names_del_at(&d->durable, at);
}
