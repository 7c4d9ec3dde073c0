/* removed_keys.c - see removed_keys.h. */
#include "group/requests/removed_keys.h"

#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "group/requests/exec.h"
#include "state/access.h"

#include <internal/cleanup.h>
#include <mosaik/values.h>

#include <string.h>

#define REMOVED_KEYS_SINGLY 8u /* of one entry; for more, all clients are judged in one pass */

struct removed_keys {
    struct mk_peer v[REMOVED_KEYS_SINGLY];
    unsigned n;
};

/* Notes a changed key, unless it is still admitted. False: there are too many. */
static bool removed_keys_add(struct removed_keys *io, const struct mk_state *s, struct mk_bytes key)
{
    struct mk_peer peer;

    if (key.n != sizeof peer.b)
        return false;
    memcpy(peer.b, key.p, key.n);
    if (!mk_state_omits_writer(s, &peer) && !mk_state_may_only_join(s, &peer))
        return true;
    if (io->n == REMOVED_KEYS_SINGLY)
        return false;
    io->v[io->n++] = peer;
    return true;
}

/* False: it may have removed keys that are not in io. */
static bool removed_keys_read(struct removed_keys *io, const struct mk_state *s,
                              const struct mk_surface *map, uint64_t index)
{
    MK_AUTO_ARENA(arena);
    const struct mk_map_op *op;
    struct mk_commit c;

    if (mk_surface_private_commit_at(map, index, &c) != 0)
        return false;
    op = mk_decode_in(&arena, &mk_map_op_type, c.payload);
    if (op == NULL)
        return false;
    switch ((enum mk_map_op_tag)op->tag) {
    case mk_map_op_Insert:
        return removed_keys_add(io, s, op->u.insert.key);
    case mk_map_op_Remove:
        return removed_keys_add(io, s, op->u.remove.key);
    case mk_map_op_CompareSet:
        return removed_keys_add(io, s, op->u.compare_set.key);
    case mk_map_op_Many:
        for (size_t i = 0; i < op->u.many.changes.n; i++) {
            if (!removed_keys_add(io, s, op->u.many.changes.v[i].key))
                return false;
        }
        return true;
    case mk_map_op_Clear:
        break;
    }
    return false;
}

void mk_removed_keys_applied(struct mk_group *g)
{
    const struct mk_surface *map = mk_state_access_map(g->st);
    struct removed_keys removed = {.n = 0};
    bool are_known = true;

    if (map == NULL || map->index == g->removed_keys.map_index)
        return;
    for (uint64_t i = g->removed_keys.map_index + 1; are_known && i <= map->index; i++)
        are_known = removed_keys_read(&removed, g->st, map, i);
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
