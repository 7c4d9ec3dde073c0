/* changes.c - see changes.h.
 *
 * Most rules read first and write last, so the changes are only a list until a rule reads a surface
 * that it has written. Each surface then gets a treap of its changed keys, in the map's own order.
 * A loop over millions of changes ends when the run is over its limits, since no result counts
 * then.
 */
#include "organism/changes.h"

#include <internal/guard.h>

#include <string.h>

#define CHANGES_CHECK_BYTES (2u << 20)

struct overlay_node {
    uint64_t priority;
    const struct organism_change *newest;
    struct overlay_node *child[2];
    size_t n_place;
    uint8_t place[]; /* H(key); in an ordered map, the sort key */
};

/* From the start of a range up to `last`, the rule has deleted every entry. Without this, a rule
 * that takes the first entry again and again would pass over all that it has taken each time. */
struct overlay_emptied {
    bool bounded;
    struct mk_sort_key start;
    const struct overlay_node *last; /* NULL: nothing is known */
};

struct organism_overlay {
    struct overlay_node *root;
    int64_t growth;
    struct overlay_emptied *emptied; /* for each direction; may be NULL */
};

void organism_changes_check_memory(struct organism_changes *c)
{
    if (c->arena->used < c->checked + CHANGES_CHECK_BYTES)
        return;
    c->checked = c->arena->used;
    (void)mk_guard_require(CHANGES_CHECK_BYTES);
}

void organism_changes_add(struct organism_changes *c, struct organism_change change)
{
    struct organism_change *added = mk_arena_copy(c->arena, &change, sizeof change);

    *(c->last != NULL ? &c->last->next : &c->first) = added;
    c->last = added;
    if (c->unindexed == NULL)
        c->unindexed = added;
    if (change.kind != ORGANISM_SET_TIMER)
        c->written |= 1ull << change.surface;
    organism_changes_check_memory(c);
}

bool organism_changes_stored(const struct organism_changes *c, unsigned map, struct mk_bytes key,
                             struct mk_bytes *ret_value)
{
    return mk_map_get(c->surfaces, c->first_surface + map, key, ret_value) == 0;
}

static struct mk_bytes changes_place_of(const struct overlay_node *n)
{
    return MK_BYTES(n->place, n->n_place);
}

/* false: an ordered map cannot hold this key. */
static bool changes_place(const struct organism_changes *c, unsigned map, struct mk_bytes key,
                          struct mk_sort_key *ret)
{
    struct mk_id hash;

    if (c->specs[map].kind == MK_SURFACE_ORDERED)
        return mk_sort_key_of(ret, c->specs[map].key, key, NULL) == 0;
    hash = mk_hash(key);
    ret->n = sizeof hash.b;
    memcpy(ret->b, hash.b, sizeof hash.b);
    return true;
}

static bool changes_is_after(const struct overlay_node *a, const struct overlay_node *b)
{
    return mk_bytes_cmp(changes_place_of(a), changes_place_of(b)) > 0;
}

static struct overlay_node *changes_find(struct overlay_node *n, const struct mk_sort_key *place)
{
    while (n != NULL) {
        const int order = mk_bytes_cmp(MK_BYTES(place->b, place->n), changes_place_of(n));

        if (order == 0)
            break;
        n = n->child[order > 0];
    }
    return n;
}

/* The lowest node above `bound`, or with or_equal also at it. */
static const struct overlay_node *changes_above(const struct overlay_node *n, struct mk_bytes bound,
                                                bool or_equal)
{
    const struct overlay_node *least = NULL;

    while (n != NULL) {
        const int order = mk_bytes_cmp(changes_place_of(n), bound);
        const bool above = order > 0 || (or_equal && order == 0);

        if (above)
            least = n;
        n = n->child[!above];
    }
    return least;
}

/* The highest node below `bound`, which may be NULL for none. */
static const struct overlay_node *changes_below(const struct overlay_node *n,
                                                const struct mk_bytes *bound)
{
    const struct overlay_node *greatest = NULL;

    while (n != NULL) {
        const bool below = bound == NULL || mk_bytes_cmp(changes_place_of(n), *bound) < 0;

        if (below)
            greatest = n;
        n = n->child[below];
    }
    return greatest;
}

/* Descends to the node's priority, and splits the subtree there into the node's two children. */
static void changes_insert(struct overlay_node **at, struct overlay_node *node)
{
    struct overlay_node **ends[2] = {&node->child[0], &node->child[1]}, *rest;

    while (*at != NULL && (*at)->priority > node->priority)
        at = &(*at)->child[changes_is_after(node, *at)];
    rest = *at;
    *at = node;
    while (rest != NULL) {
        const bool side = changes_is_after(rest, node);

        *ends[side] = rest;
        ends[side] = &rest->child[!side];
        rest = *ends[side];
    }
    *ends[0] = *ends[1] = NULL;
}

static struct overlay_node *changes_new_node(struct organism_changes *c,
                                             const struct organism_change *change,
                                             const struct mk_sort_key *place)
{
    struct overlay_node *n = mk_arena_take(c->arena, sizeof *n + place->n);
    struct mk_id hash;

    n->n_place = place->n;
    memcpy(n->place, place->b, place->n);
    if (c->specs[change->surface].kind == MK_SURFACE_ORDERED)
        hash = mk_hash(change->key);
    else
        memcpy(hash.b, place->b, sizeof hash.b);
    memcpy(&n->priority, hash.b + sizeof hash.b - sizeof n->priority, sizeof n->priority);
    /* A rule could choose keys whose hashes make the treap a list, but it cannot know an address.
     * The shape decides no result. */
    n->priority *= (uint64_t)(uintptr_t)n | 1;
    return n;
}

static void changes_index_key(struct organism_changes *c, const struct organism_change *change)
{
    struct organism_overlay *o = &c->overlays[change->surface];
    struct mk_sort_key place;
    struct overlay_node *n;
    struct mk_bytes stored;

    if (!changes_place(c, change->surface, change->key, &place))
        return;
    n = changes_find(o->root, &place);
    if (n != NULL) {
        o->growth -= n->newest->kind == ORGANISM_SET;
    } else {
        o->growth -= organism_changes_stored(c, change->surface, change->key, &stored);
        n = changes_new_node(c, change, &place);
        changes_insert(&o->root, n);
        organism_changes_check_memory(c);
    }
    o->growth += change->kind == ORGANISM_SET;
    n->newest = change;
    for (unsigned reverse = 0; o->emptied != NULL && reverse < 2; reverse++) {
        const struct overlay_node *last = o->emptied[reverse].last;

        if (change->kind == ORGANISM_SET && last != NULL &&
            !(reverse ? changes_is_after(last, n) : changes_is_after(n, last)))
            o->emptied[reverse].last = NULL;
    }
}

static struct organism_overlay changes_overlay(struct organism_changes *c, unsigned surface)
{
    if ((c->written >> surface & 1) == 0)
        return (struct organism_overlay){0};
    if (c->overlays == NULL)
        c->overlays = mk_arena_take(c->arena, ORGANISM_SURFACES_MAX * sizeof *c->overlays);
    for (; c->unindexed != NULL && mk_guard_expired() == MK_GUARD_FINISHED;
         c->unindexed = c->unindexed->next) {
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
    struct mk_sort_key place;

    if (n != NULL)
        n = changes_place(c, map, key, &place) ? changes_find(n, &place) : NULL;
    if (n == NULL)
        return organism_changes_stored(c, map, key, ret_value);
    *ret_value = n->newest->value;
    return n->newest->kind == ORGANISM_SET;
}

bool organism_changes_next(struct organism_changes *c, unsigned map, struct mk_id *cursor,
                           struct mk_bytes *ret_key, struct mk_bytes *ret_value)
{
    const struct overlay_node *root = changes_overlay(c, map).root, *changed;

    while (mk_guard_expired() == MK_GUARD_FINISHED) {
        struct mk_id stored = *cursor;
        const bool has_stored =
            mk_map_next(c->surfaces, c->first_surface + map, &stored, ret_key, ret_value);

        changed = changes_above(root, MK_ID_BYTES(cursor), /* or_equal= */ false);
        if (changed == NULL ||
            (has_stored && mk_bytes_cmp(changes_place_of(changed), MK_ID_BYTES(&stored)) > 0)) {
            *cursor = stored;
            return has_stored;
        }
        memcpy(cursor->b, changed->place, sizeof cursor->b);
        *ret_key = changed->newest->key;
        *ret_value = changed->newest->value;
        if (changed->newest->kind != ORGANISM_DELETE)
            return true;
    }
    return false;
}

/* --- ranges ----------------------------------------------------------------------------------- */

static void changes_move_to(struct mk_range_cursor *at, const struct overlay_node *n)
{
    at->count = 1;
    at->last.n = n->n_place;
    memcpy(at->last.b, n->place, n->n_place);
}

/* The next changed key of the range. */
static const struct overlay_node *changes_in_range(const struct overlay_node *root,
                                                   const struct mk_range *r,
                                                   const struct mk_range_cursor *at)
{
    const struct mk_bytes last = MK_BYTES(at->last.b, at->last.n);
    const struct mk_bytes *to = r->to.some ? &r->to.v : NULL;
    const struct overlay_node *n =
        r->reverse ? changes_below(root, at->count > 0 ? &last : to)
                   : changes_above(root, at->count > 0 ? last : r->from, at->count == 0);

    if (n == NULL || mk_bytes_cmp(changes_place_of(n), r->from) < 0 ||
        (to != NULL && mk_bytes_cmp(changes_place_of(n), *to) >= 0))
        return NULL;
    return n;
}

/* What is known about the start of this range; it replaces what was known about another. */
static struct overlay_emptied *changes_emptied(struct organism_changes *c, unsigned map,
                                               const struct mk_range *r)
{
    const bool bounded = !r->reverse || r->to.some;
    const struct mk_bytes start = r->reverse && bounded ? r->to.v : r->from;
    struct organism_overlay *o = &c->overlays[map];
    struct overlay_emptied *e;

    if (start.n > sizeof e->start.b)
        return NULL;
    if (o->emptied == NULL)
        o->emptied = mk_arena_take(c->arena, 2 * sizeof *o->emptied);
    e = &o->emptied[r->reverse];
    if (e->bounded != bounded || !mk_bytes_eq(start, MK_BYTES(e->start.b, e->start.n))) {
        *e = (struct overlay_emptied){.bounded = bounded, .start.n = start.n};
        if (start.n > 0)
            memcpy(e->start.b, start.p, start.n);
    }
    return e;
}

bool organism_changes_range_next(struct organism_changes *c, unsigned map, const struct mk_range *r,
                                 struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                                 struct mk_bytes *ret_value)
{
    const struct overlay_node *root = changes_overlay(c, map).root;
    const struct mk_range unlimited = {r->from, r->to, r->reverse, 0};
    struct overlay_emptied *emptied;
    struct mk_range_cursor at;

    if (root == NULL)
        return mk_map_range_next(c->surfaces, c->first_surface + map, r, cursor, ret_key,
                                 ret_value);
    if (r->limit > 0 && cursor->count >= r->limit)
        return false;
    at = *cursor;
    emptied = cursor->count == 0 ? changes_emptied(c, map, r) : NULL;
    if (emptied != NULL && emptied->last != NULL)
        changes_move_to(&at, emptied->last);
    for (;;) {
        const struct overlay_node *changed = changes_in_range(root, r, &at);
        const bool stored = mk_map_range_next(c->surfaces, c->first_surface + map, &unlimited, &at,
                                              ret_key, ret_value);
        int order;

        if ((changed == NULL && !stored) || mk_guard_expired() != MK_GUARD_FINISHED)
            return false;
        if (changed == NULL)
            break;
        order = mk_bytes_cmp(MK_BYTES(at.last.b, at.last.n), changes_place_of(changed));
        if (stored && (r->reverse ? order > 0 : order < 0))
            break;
        changes_move_to(&at, changed);
        *ret_key = changed->newest->key;
        *ret_value = changed->newest->value;
        if (changed->newest->kind == ORGANISM_SET)
            break;
        if (emptied != NULL)
            emptied->last = changed;
    }
    cursor->count++;
    cursor->last = at.last;
    return true;
}

/* --- totals ----------------------------------------------------------------------------------- */

uint64_t organism_changes_count(struct organism_changes *c, unsigned surface, bool is_map)
{
    const unsigned own = c->first_surface + surface;
    const uint64_t stored =
        is_map ? mk_map_count(c->surfaces, own) : mk_surface_index(c->surfaces, own);

    return stored + (uint64_t)changes_overlay(c, surface).growth;
}

bool organism_changes_is_last(struct organism_changes *c, const struct organism_change *change)
{
    const struct overlay_node *n = NULL;
    struct mk_sort_key place;

    if (changes_place(c, change->surface, change->key, &place))
        n = changes_find(changes_overlay(c, change->surface).root, &place);
    return n != NULL && n->newest == change;
}

int64_t organism_changes_map_growth(struct organism_changes *c, size_t entry_bytes)
{
    struct mk_bytes stored;
    int64_t growth = 0;

    for (const struct organism_change *x = c->first;
         x != NULL && mk_guard_expired() == MK_GUARD_FINISHED; x = x->next) {
        if ((x->kind != ORGANISM_SET && x->kind != ORGANISM_DELETE) ||
            !organism_changes_is_last(c, x))
            continue;
        if (organism_changes_stored(c, x->surface, x->key, &stored))
            growth -= (int64_t)(entry_bytes + x->key.n + stored.n);
        if (x->kind == ORGANISM_SET)
            growth += (int64_t)(entry_bytes + x->key.n + x->value.n);
    }
    return growth;
}
