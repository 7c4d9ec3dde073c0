/* removed_keys.c - see removed_keys.h. */
#include "group/requests/removed_keys.h"

#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "group/requests/exec.h"
#include "state/access.h"

#include <mosaik/values.h>

#include <string.h>

#define REMOVED_KEYS_SINGLY 8u /* of one entry; for more, all clients are judged in one pass */

struct removed_keys {
    struct mk_peer v[REMOVED_KEYS_SINGLY];
    unsigned n;
};

static bool removed_keys_add(struct removed_keys *io, struct mk_bytes key)
{
    if (io->n == REMOVED_KEYS_SINGLY || key.n != sizeof io->v->b)
        return false;
    memcpy(io->v[io->n++].b, key.p, key.n);
    return true;
}

static bool removed_keys_add_many(struct removed_keys *io, const struct mk_map_many_op *many)
{
    for (size_t i = 0; i < many->changes.n; i++) {
        if (!many->changes.v[i].value.some && !removed_keys_add(io, many->changes.v[i].key))
            return false;
    }
    return true;
}

/* False: it may have removed keys that are not in io. */
static bool removed_keys_read(struct removed_keys *io, const struct mk_surface *map, uint64_t index)
{
    struct mk_arena arena = {0};
    const struct mk_map_op *op;
    struct mk_commit c;
    bool is_known = false;

    if (mk_surface_private_commit_at(map, index, &c) != 0 || c.payload.n == 0)
        return false;
    if (c.payload.p[0] == mk_map_op_Insert || c.payload.p[0] == mk_map_op_CompareSet)
        return true;
    op = mk_decode_in(&arena, &mk_map_op_type, c.payload);
    if (op != NULL && op->tag == mk_map_op_Remove)
        is_known = removed_keys_add(io, op->u.remove.key);
    else if (op != NULL && op->tag == mk_map_op_Many)
        is_known = removed_keys_add_many(io, &op->u.many);
    mk_arena_done(&arena);
    return is_known;
}

void mk_removed_keys_applied(struct mk_group *g)
{
    const struct mk_surface *map = mk_state_access_map(g->st);
    struct removed_keys removed = {.n = 0};
    bool are_known = true;

    if (map == NULL || map->index == g->removed_keys.map_index)
        return;
    for (uint64_t i = g->removed_keys.map_index + 1; are_known && i <= map->index; i++)
        are_known = removed_keys_read(&removed, map, i);
    g->removed_keys.map_index = map->index;
    if (!are_known) {
        mk_group_rejudge(g);
        return;
    }
    for (unsigned i = 0; i < removed.n; i++) {
        mk_exec_rejudge(g, &removed.v[i]);
        mk_serve_rejudge(g->serve, &removed.v[i]);
        mk_group_wake(g);
    }
}

void mk_removed_keys_reset(struct mk_group *g)
{
    const struct mk_surface *map = mk_state_access_map(g->st);

    g->removed_keys.map_index = map != NULL ? map->index : 0;
}
