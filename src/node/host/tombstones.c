/* tombstones.c - see tombstones.h. */
#include "node/host/tombstones.h"

#include "group/core/core.h"
#include "group/roster/roster.h"
#include "node/host/history.h"

#include <internal/freed.h>
#include <mosaik/text.h>
#include <mosaik/values.h>

const struct mk_tombstone *mk_tombstone_of(struct mk_node *n, const struct mk_id *deployment,
                                           struct mk_arena *arena)
{
    const struct mk_bytes pc = mk_history_fact(n->store, deployment, MK_FACT_TOMBSTONE);

    return pc.n > 0 ? mk_decode_in(arena, &mk_tombstone_type, pc) : NULL;
}

static void tombstones_put(struct mk_node *n, const struct mk_tombstone *t)
{
    struct mk_buf pc = {0};

    mk_encode(&pc, &mk_tombstone_type, t);
    if (pc.n <= MK_STORE_VALUE_MAX)
        mk_store_set(mk_store_group(n->store, &t->first.deployment), NULL, MK_FACT_TOMBSTONE,
                     mk_buf_bytes(&pc));
    mk_buf_done(&pc);
}

/* --- making one ------------------------------------------------------------------------------- */

static bool tombstones_gather_heads(struct mk_group *g, struct mk_last_heads *ret,
                                    struct mk_arena *arena)
{
    const struct mk_surfaces *all = mk_group_surfaces(g);
    struct mk_last_head *v = mk_arena_take(arena, (all->n + 1) * sizeof *v);
    size_t n = 0;

    for (unsigned i = 0; i < all->n && all->v[i].retired; i++, n++) {
        const struct mk_surface *s = &all->v[i];
        const struct mk_certificate *c;

        (void)mk_group_uncertified_ms(g, i); /* it asks for signatures that are overdue */
        if (mk_group_certificate(g, &s->id, &c) != 0 || c->head.index != s->index)
            return false;
        v[i].certificate = *c;
        mk_surface_hash_at(s, s->index - 1, &v[i].before);
    }
    *ret = (struct mk_last_heads){v, n};
    return n > 0;
}

static bool tombstones_make(struct mk_host *h, struct mk_tombstone *ret, struct mk_arena *arena)
{
    bool over;
    const struct mk_bytes marker = mk_group_marker(h->group, &over);
    struct mk_roster_change *changes;

    *ret = (struct mk_tombstone){.first = h->roster};
    if (marker.n == 0 || !tombstones_gather_heads(h->group, &ret->heads, arena) ||
        mk_decode(&ret->marker, &mk_retirement_marker_type, marker, arena, NULL) != 0)
        return false;
    ret->changes.n = (size_t)ret->heads.v[0].certificate.head.epoch - 1;
    ret->changes.v = changes = mk_arena_take(arena, (ret->changes.n + 1) * sizeof *changes);
    for (size_t i = 0; i < ret->changes.n; i++) {
        if (!mk_rosters_change(h->group, &changes[i], i + 2, arena))
            return false;
    }
    return mk_tombstone_is_certified(ret, &(struct mk_trust){0});
}

const struct mk_tombstone *mk_tombstone_keep(struct mk_host *h, struct mk_arena *arena)
{
    struct mk_tombstone t;

    if (mk_history_fact(h->of->store, &h->deployment, MK_FACT_TOMBSTONE).n == 0 &&
        tombstones_make(h, &t, arena))
        tombstones_put(h->of, &t);
    return mk_tombstone_of(h->of, &h->deployment, arena);
}

void mk_node_keep_history(struct mk_node *n)
{
    mk_history_sync(n);
    mk_list_each_of (struct mk_host, h, &n->hosts, node) {
        struct mk_arena arena = {0};
        bool over;

        if (mk_group_marker(h->group, &over).n > 0)
            (void)mk_tombstone_keep(h, &arena);
        mk_arena_done(&arena);
    }
}

bool mk_tombstone_add_entries(struct mk_tombstone *io, const struct mk_host *h,
                              struct mk_arena *arena)
{
    const struct mk_surfaces *all = mk_group_surfaces(h->group);
    struct mk_last_head *v = mk_arena_copy(arena, io->heads.v, io->heads.n * sizeof *v);

    if (mk_acl_gates_readers(mk_group_gate(h->group)->acl) || io->heads.n != mk_surfaces_live(all))
        return false;
    io->heads.v = v;
    for (size_t i = 0; i < io->heads.n; i++) {
        const struct mk_surface *s = &all->v[i];
        struct mk_snap_item *items;
        struct mk_trie_walk walk;

        if (!mk_surface_keyed(s->spec->kind) || s->closed.is || s->map.count > MK_WIRE_BATCH_MAX ||
            !mk_id_eq(&s->commit, s->retired ? &v[i].certificate.head.commit : &v[i].before))
            return false;
        items = mk_arena_take(arena, (s->map.count + 1) * sizeof *items);
        v[i].entries = (struct mk_last_entries){true, {items, s->map.count}};
        mk_trie_walk_begin(&walk, &s->map);
        while (mk_trie_walk_next(&walk, &items->key, &items->value))
            items++;
    }
    return mk_encode_in(arena, &mk_tombstone_type, io).n <= MK_STORE_VALUE_MAX;
}

/* --- passing them on -------------------------------------------------------------------------- */

static struct mk_tombstone tombstones_brief(struct mk_tombstone t, struct mk_arena *arena)
{
    struct mk_last_head *v = mk_arena_copy(arena, t.heads.v, t.heads.n * sizeof *v);

    for (size_t i = 0; i < t.heads.n; i++)
        v[i].entries.some = false;
    t.heads.v = v;
    return t;
}

struct mk_tombstones mk_tombstones_from(struct mk_node *n, const struct mk_id *deployment,
                                        struct mk_arena *arena)
{
    struct mk_buf all = {0};
    size_t count = 0;

    for (; deployment != NULL && count < MK_TOMBSTONE_CHAIN_MAX; count++) {
        const struct mk_tombstone *t = mk_tombstone_of(n, deployment, arena);

        if (t == NULL || mk_carry_is_marker(&t->marker))
            break;
        mk_buf_put(&all, (struct mk_tombstone[]){tombstones_brief(*t, arena)}, sizeof *t);
        deployment = mk_tombstone_successor(t);
    }
    return (struct mk_tombstones){(const void *)mk_arena_keep_bytes(arena, &all).p, count};
}

struct mk_tombstones mk_tombstones_before(struct mk_node *n, const struct mk_id *deployment,
                                          struct mk_arena *arena)
{
    struct mk_buf stored = {0};
    struct mk_tombstone *v;
    const struct mk_id *id;
    size_t count, found = 0;

    for (size_t cursor = 0; (id = mk_store_next(n->store, &cursor)) != NULL;) {
        const struct mk_tombstone *t = mk_tombstone_of(n, id, arena);

        if (t != NULL && mk_tombstone_successor(t) != NULL && !mk_carry_is_marker(&t->marker))
            mk_buf_put(&stored, t, sizeof *t);
    }
    count = stored.n / sizeof *v;
    v = (void *)stored.p;
    for (size_t done = 0; done <= found; done++) {
        for (size_t i = found; i < count && found < MK_TOMBSTONE_CHAIN_MAX; i++) {
            const struct mk_tombstone t = v[i];

            if (!mk_id_eq(mk_tombstone_successor(&t),
                          done > 0 ? &v[done - 1].first.deployment : deployment))
                continue;
            v[i] = v[found];
            v[found++] = tombstones_brief(t, arena);
        }
    }
    return (struct mk_tombstones){(const void *)mk_arena_keep_bytes(arena, &stored).p, found};
}

/* Other members of one committee must not speak for another that runs here. */
static bool tombstones_is_acceptable(const struct mk_host *h, const struct mk_tombstone *t,
                                     struct mk_arena *arena)
{
    const struct mk_id *successor = mk_tombstone_successor(t);
    const struct mk_tombstone *next =
        successor != NULL ? mk_tombstone_of(h->of, successor, arena) : NULL;

    return mk_node_host_of(h->of, &t->first.deployment) == NULL &&
           mk_tombstone_of(h->of, &t->first.deployment, arena) == NULL &&
           mk_tombstone_leads_to(t, next != NULL ? &next->first : &h->roster) &&
           mk_tombstone_is_certified(t, &(struct mk_trust){0});
}

void mk_tombstones_take(const struct mk_host *h, struct mk_tombstones all)
{
    for (size_t i = 0; i < all.n; i++) {
        struct mk_arena arena = {0};
        const struct mk_tombstone t = tombstones_brief(all.v[i], &arena);

        if (tombstones_is_acceptable(h, &t, &arena))
            tombstones_put(h->of, &t);
        mk_arena_done(&arena);
    }
}
