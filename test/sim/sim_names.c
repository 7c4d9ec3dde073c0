/* A sorted table of paths, each of which holds a reference to its inode. */
#include "sim_disk.h"

#include <string.h>

size_t sim_names_index(const struct sim_names *ns, const char *path, bool *ret_found)
{
    size_t lo = 0, hi = ns->n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;
        int c = strcmp(ns->a[mid].path, path);

        if (c == 0) {
            *ret_found = true;
            return mid;
        }
        if (c < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    *ret_found = false;
    return lo;
}

struct sim_inode *sim_names_get(const struct sim_names *ns, const char *path)
{
    bool found;
    size_t i = sim_names_index(ns, path, &found);

    return found ? ns->a[i].inode : NULL;
}

void sim_names_set(struct sim_names *ns, const char *path, struct sim_inode *inode)
{
    bool found;
    size_t i = sim_names_index(ns, path, &found);

    sim_inode_ref(inode);
    if (found) {
        sim_inode_unref(ns->a[i].inode);
        ns->a[i].inode = inode;
        return;
    }
    if (ns->n == ns->cap) {
        ns->cap = ns->cap == 0 ? 8 : 2 * ns->cap;
        ns->a = mk_realloc(ns->a, ns->cap * sizeof(*ns->a));
    }
    memmove(&ns->a[i + 1], &ns->a[i], (ns->n - i) * sizeof(*ns->a));
    ns->a[i] = (struct sim_name){mk_strdup(path), inode};
    ns->n++;
}

void sim_names_del_at(struct sim_names *ns, size_t i)
{
    sim_inode_unref(ns->a[i].inode);
    mk_free(ns->a[i].path);
    ns->n--;
    memmove(&ns->a[i], &ns->a[i + 1], (ns->n - i) * sizeof(*ns->a));
}

void sim_names_del(struct sim_names *ns, const char *path, const struct sim_inode *inode)
{
    bool found;
    size_t i = sim_names_index(ns, path, &found);

    if (found && ns->a[i].inode == inode)
        sim_names_del_at(ns, i);
}

void sim_names_done(struct sim_names *ns)
{
    while (ns->n > 0)
        sim_names_del_at(ns, ns->n - 1);
    mk_free(ns->a);
    *ns = (struct sim_names){0};
}
