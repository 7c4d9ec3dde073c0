/* changes.c - see changes.h.
 *
 * Most rules read first and write last, so the changes are only a list until a rule reads a surface
 * that it has written. Each surface then gets a treap of its changed keys, in the map's own order.
 */
#include "organism/changes.h"

#include <internal/apply.h>

#include <string.h>

struct overlay_node {
    struct mk_id hash; /* of the key */
    uint64_t priority;
    const struct organism_change *newest;
    struct overlay_node *child[2];
};

struct organism_overlay {
    struct overlay_node *root;
    int64_t growth;
};

void organism_changes_add(struct organism_changes *c, struct organism_change change)
{
    struct organism_change *added = mk_arena_copy(c->arena, &change, sizeof change);

    *(c->last != NULL ? &c->last->next : &c->first) = added;
    c->last = added;
    if (c->unindexed == NULL)
        c->unindexed = added;
    if (change.kind != ORGANISM_SET_TIMER)
        c->written |= 1ull << change.surface;
}

static bool changes_is_after(const struct mk_id *a, const struct mk_id *b)
{
    return memcmp(a->b, b->b, sizeof a->b) > 0;
}

static struct overlay_node *changes_find(struct overlay_node *n, const struct mk_id *hash)
{
    while (n != NULL && !mk_id_eq(&n->hash, hash))
        n = n->child[changes_is_after(hash, &n->hash)];
    return n;
}

static const struct overlay_node *changes_after(const struct overlay_node *n,
                                                const struct mk_id *hash)
{
    const struct overlay_node *least = NULL;

    while (n != NULL) {
        const bool after = changes_is_after(&n->hash, hash);

        if (after)
            least = n;
        n = n->child[!after];
    }
    return least;
}

/* Descends to the node's priority, and splits the subtree there into the node's two children. */
static void changes_insert(struct overlay_node **at, struct overlay_node *node)
{
    struct overlay_node **ends[2] = {&node->child[0], &node->child[1]}, *rest;

    while (*at != NULL && (*at)->priority > node->priority)
        at = &(*at)->child[changes_is_after(&node->hash, &(*at)->hash)];
    rest = *at;
    *at = node;
    while (rest != NULL) {
        const bool side = changes_is_after(&rest->hash, &node->hash);

        *ends[side] = rest;
        ends[side] = &rest->child[!side];
        rest = *ends[side];
    }
    *ends[0] = *ends[1] = NULL;
}

static void changes_index_key(struct organism_changes *c, const struct organism_change *change)
{
    struct organism_overlay *o = &c->overlays[change->surface];
    const struct mk_id hash = mk_hash(change->key);
    struct overlay_node *n = changes_find(o->root, &hash);
    struct mk_bytes stored;

    if (n != NULL) {
        o->growth -= n->newest->kind == ORGANISM_SET;
    } else {
        o->growth -= mk_map_get(c->surfaces, change->surface, change->key, &stored) == 0;
        n = mk_arena_take(c->arena, sizeof *n);
        n->hash = hash;
        memcpy(&n->priority, hash.b + sizeof hash.b - sizeof n->priority, sizeof n->priority);
        changes_insert(&o->root, n);
    }
    o->growth += change->kind == ORGANISM_SET;
    n->newest = change;
}

static struct organism_overlay changes_overlay(struct organism_changes *c, unsigned surface)
{
    if ((c->written >> surface & 1) == 0)
        return (struct organism_overlay){0};
    if (c->overlays == NULL)
        c->overlays = mk_arena_take(c->arena, ORGANISM_SURFACES_MAX * sizeof *c->overlays);
    for (; c->unindexed != NULL; c->unindexed = c->unindexed->next) {
        if (c->unindexed->kind == ORGANISM_APPEND)
            c->overlays[c->unindexed->surface].growth++;
        else if (c->unindexed->kind != ORGANISM_SET_TIMER)
            changes_index_key(c, c->unindexed);
    }
    return c->overlays[surface];
}

bool organism_changes_get(struct organism_changes *c, unsigned map, struct mk_bytes key,
                          struct mk_bytes *ret_value)
{
    struct overlay_node *n = changes_overlay(c, map).root;

    if (n != NULL) {
        const struct mk_id hash = mk_hash(key);

        n = changes_find(n, &hash);
    }
    if (n == NULL)
        return mk_map_get(c->surfaces, map, key, ret_value) == 0;
    *ret_value = n->newest->value;
    return n->newest->kind == ORGANISM_SET;
}

bool organism_changes_next(struct organism_changes *c, unsigned map, struct mk_id *cursor,
                           struct mk_bytes *ret_key, struct mk_bytes *ret_value)
{
    const struct overlay_node *root = changes_overlay(c, map).root, *changed;

    do {
        struct mk_id stored = *cursor;
        const bool has_stored = mk_map_next(c->surfaces, map, &stored, ret_key, ret_value);

        changed = changes_after(root, cursor);
        if (changed == NULL || (has_stored && changes_is_after(&changed->hash, &stored))) {
            *cursor = stored;
            return has_stored;
        }
        *cursor = changed->hash;
    } while (changed->newest->kind == ORGANISM_DELETE);
    *ret_key = changed->newest->key;
    *ret_value = changed->newest->value;
    return true;
}

uint64_t organism_changes_count(struct organism_changes *c, unsigned surface, bool is_map)
{
    const uint64_t stored =
        is_map ? mk_map_count(c->surfaces, surface) : mk_surface_index(c->surfaces, surface);

    return stored + (uint64_t)changes_overlay(c, surface).growth;
}

bool organism_changes_is_last(struct organism_changes *c, const struct organism_change *change)
{
    const struct mk_id hash = mk_hash(change->key);
    const struct overlay_node *n = changes_find(changes_overlay(c, change->surface).root, &hash);

    return n != NULL && n->newest == change;
}

bool organism_changes_add_data(struct organism_changes *c)
{
    uint64_t before = 0, after = 0;
    struct mk_bytes stored;

    for (const struct organism_change *x = c->first; x != NULL; x = x->next) {
        if ((x->kind != ORGANISM_SET && x->kind != ORGANISM_DELETE) ||
            !organism_changes_is_last(c, x))
            continue;
        if (mk_map_get(c->surfaces, x->surface, x->key, &stored) == 0)
            before += MK_ENTRY_OVERHEAD + x->key.n + stored.n;
        if (x->kind == ORGANISM_SET)
            after += MK_ENTRY_OVERHEAD + x->key.n + x->value.n;
    }
    return after > before;
}
