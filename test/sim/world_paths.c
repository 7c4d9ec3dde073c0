/* The paths between nodes, as a test sets them: their speed, and which are cut. */
#include "world_int.h"

static void links_each(struct world *w, unsigned from, unsigned to,
                       void (*cb)(struct sim_link *l, const void *arg), const void *arg)
{
    for (unsigned f = 0; f < WORLD_NODES_MAX; f++) {
        for (unsigned t = 0; t < WORLD_NODES_MAX; t++) {
            if ((from == WORLD_ALL || from == f) && (to == WORLD_ALL || to == t))
                cb(&w->links[f][t], arg);
        }
    }
}

static void link_set_cb(struct sim_link *l, const void *arg)
{
    l->set = *(const struct world_link *)arg;
}

static void link_cut_cb(struct sim_link *l, const void *arg)
{
    l->cut = *(const bool *)arg;
}

void world_link(struct world *w, unsigned from, unsigned to, struct world_link link)
{
    links_each(w, from, to, link_set_cb, &link);
}

void world_cut(struct world *w, unsigned from, unsigned to)
{
    links_each(w, from, to, link_cut_cb, &(bool){true});
}

void world_mend(struct world *w, unsigned from, unsigned to)
{
    links_each(w, from, to, link_cut_cb, &(bool){false});
}

void world_partition(struct world *w, uint64_t side)
{
    for (unsigned f = 0; f < WORLD_NODES_MAX; f++) {
        for (unsigned t = 0; t < WORLD_NODES_MAX; t++) {
            if ((side >> f & 1) != (side >> t & 1))
                w->links[f][t].cut = true;
        }
    }
}

void world_isolate(struct world *w, unsigned i)
{
    world_partition(w, 1ull << i);
}

void world_heal(struct world *w)
{
    world_mend(w, WORLD_ALL, WORLD_ALL);
}

void world_tcp_window(struct world *w, size_t most)
{
    w->tcp_window = most;
}
