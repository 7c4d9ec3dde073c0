/* stage.c - the journal of a write.
 *
 * Changes are made on the surface itself, while the journal keeps what each touched key held
 * before. At the end the journal is what changed: keys that hold again what they held fall out, one
 * key becomes an Insert or a Remove, several a Many, and that is the commit.
 *
 * Emptying is its own commit, Clear, whatever the size: the whole trie is set aside, not journaled.
 */
#include "collections/stage.h"

#include "base/assert.h"

#define SORT_KEY_MAX (MK_KEY_MAX + 16u)

struct mk_cleared {
    struct mk_trie map;
    struct mk_view view;
};

int mk_stage_refuse(struct mk_stage *st, const char *rule)
{
    return mk_fault(st->fault, MK_EREFUSED, "%s: %s", st->s->spec->name, rule);
}

struct mk_bytes mk_stage_keep(struct mk_stage *st, struct mk_bytes b)
{
    return mk_arena_bytes(&st->arena, b);
}

/* --- changes ---------------------------------------------------------------------------------- */

static struct mk_bytes stage_sort_key(uint8_t room[SORT_KEY_MAX], struct mk_bytes key)
{
    struct mk_buf b = {.p = room, .cap = SORT_KEY_MAX};

    MK_ASSERT(key.n <= MK_KEY_MAX);
    mk_put_varint(&b, key.n);
    mk_buf_put(&b, key.p, key.n);
    return mk_buf_bytes(&b);
}

struct mk_touched *mk_stage_find(const struct mk_stage *st, struct mk_bytes key)
{
    uint8_t room[SORT_KEY_MAX];
    uint64_t at;

    if (st->n == 0 || mk_order_find(&st->keys, stage_sort_key(room, key), &at) != 0)
        return NULL;
    return &st->v[at];
}

static struct mk_touched *stage_touch(struct mk_stage *st, struct mk_bytes key)
{
    struct mk_touched *t = mk_stage_find(st, key);
    uint8_t room[SORT_KEY_MAX];

    if (t != NULL)
        return t;
    if (st->n == st->cap) {
        st->cap = st->cap > 0 ? 2 * st->cap : 4;
        st->v = mk_realloc(st->v, st->cap * sizeof *st->v);
    }
    mk_order_put(&st->keys, stage_sort_key(room, key), st->n);
    t = &st->v[st->n++];
    *t = (struct mk_touched){.key = mk_stage_keep(st, key), .path = mk_hash(key)};
    t->was = mk_trie_find(&st->s->map, &t->path, t->key, &t->before);
    if (t->was)
        t->before.value = mk_stage_keep(st, t->before.value);
    return t;
}

static void stage_store(struct mk_surface *s, const struct mk_touched *t, struct mk_trie_entry e)
{
    mk_trie_store(&s->map, &t->path, t->key, e);
    mk_view_put(&s->view, t->key, e.value);
}

static void stage_erase(struct mk_surface *s, const struct mk_touched *t)
{
    mk_view_remove(&s->view, t->key);
    mk_trie_remove(&s->map, t->key);
}

void mk_stage_put(struct mk_stage *st, struct mk_bytes key, struct mk_bytes value)
{
    struct mk_touched *t = stage_touch(st, key);
    struct mk_trie_entry e = {value, st->s->index + 1 + (st->cleared != NULL)};

    if (t->was && mk_bytes_eq(value, t->before.value))
        e.version = t->before.version; /* it will not be in the commit */
    t->lease = st->lease;
    stage_store(st->s, t, e);
}

void mk_stage_remove(struct mk_stage *st, struct mk_bytes key)
{
    struct mk_touched *t;
    struct mk_bytes value;

    if (mk_trie_get(&st->s->map, key, &value) != 0)
        return;
    t = stage_touch(st, key);
    t->lease = 0;
    stage_erase(st->s, t);
}

static void stage_rewind(struct mk_stage *st)
{
    for (size_t i = 0; i < st->n; i++) {
        if (st->v[i].was)
            stage_store(st->s, &st->v[i], st->v[i].before);
        else
            stage_erase(st->s, &st->v[i]);
    }
    st->n = 0;
    mk_order_done(&st->keys);
}

static void stage_swap(struct mk_surface *s, struct mk_cleared *c)
{
    struct mk_cleared own = {s->map, s->view};

    s->map = c->map;
    s->view = c->view;
    *c = own;
}

void mk_stage_clear(struct mk_stage *st)
{
    stage_rewind(st);
    if (st->s->map.count == 0)
        return;
    st->cleared = mk_arena_take(&st->arena, sizeof *st->cleared);
    mk_trie_init(&st->cleared->map, st->s->map.order);
    mk_view_init(&st->cleared->view, st->s->spec->kind, &st->s->map);
    stage_swap(st->s, st->cleared);
}

static size_t stage_items(const struct mk_stage *st)
{
    return st->items.n / sizeof(struct mk_bytes);
}

int mk_stage_append(struct mk_stage *st, const struct mk_op_values *items)
{
    if (stage_items(st) + items->n > MK_OP_APPEND_MAX)
        return mk_stage_refuse(st, "more items than one write appends; do it in parts");
    mk_buf_put(&st->items, items->v, items->n * sizeof *items->v);
    return 0;
}

/* --- the end ---------------------------------------------------------------------------------- */

/* What a touched key holds now; false when that is what it held before. */
static bool stage_change(struct mk_stage *st, size_t sorted, struct mk_map_change *ret)
{
    struct mk_trie_entry now = {0};
    uint64_t at = 0;
    const struct mk_touched *t;
    bool is;

    mk_order_find(&st->keys, mk_order_at(&st->keys, sorted), &at);
    t = &st->v[at];
    is = mk_trie_find(&st->s->map, &t->path, t->key, &now);
    if (is == t->was && (!is || mk_bytes_eq(now.value, t->before.value)))
        return false;
    *ret = (struct mk_map_change){.key = t->key, .value = {.some = is, .v = now.value}};
    return true;
}

static struct mk_map_op stage_map_op(const struct mk_map_change *v, size_t n)
{
    if (n > 1)
        return (struct mk_map_op){.tag = mk_map_op_Many, .u.many = {.changes = {v, n}}};
    if (v->value.some)
        return (struct mk_map_op){.tag = mk_map_op_Insert, .u.insert = {v->key, v->value.v}};
    return (struct mk_map_op){.tag = mk_map_op_Remove, .u.remove = {v->key}};
}

int mk_stage_prepare(struct mk_stage *st)
{
    struct mk_map_change *v;
    struct mk_map_op op;
    size_t n = 0;

    if (st->rule != NULL && st->rule->admit(st->rule, st) != 0)
        return MK_EREFUSED;
    if (st->n == 0)
        return 0;
    v = mk_arena_take(&st->arena, st->n * sizeof *v);
    for (size_t i = 0; i < st->n; i++)
        if (stage_change(st, i, &v[n]))
            n++;
    if (n == 0)
        return 0;
    if (n > MK_MAP_CHANGES_MAX)
        return mk_stage_refuse(st, MK_STAGE_TOO_MANY);
    op = stage_map_op(v, n);
    mk_encode(&st->payload, &mk_map_op_type, &op);
    if (st->payload.n > MK_PAYLOAD_MAX)
        return mk_stage_refuse(st, "it changes more bytes than one commit takes; do it in parts");
    return 0;
}

uint64_t mk_stage_commits(const struct mk_stage *st)
{
    return stage_items(st) + (st->cleared != NULL) + (st->payload.n > 0);
}

void mk_stage_commit(struct mk_stage *st)
{
    static const uint8_t clear[] = {mk_map_op_Clear};
    const struct mk_bytes *items = (const void *)st->items.p;
    struct mk_surface *s = st->s;

    if (st->cleared != NULL)
        mk_surface_commit(s, &s->schema, MK_BYTES(clear, sizeof clear));
    if (st->payload.n > 0)
        mk_surface_commit(s, &s->schema, mk_buf_bytes(&st->payload));
    for (size_t i = 0; i < stage_items(st); i++)
        mk_surface_commit(s, &s->schema, items[i]);
}

void mk_stage_undo(struct mk_stage *st)
{
    stage_rewind(st);
    if (st->cleared != NULL)
        stage_swap(st->s, st->cleared);
}

void mk_stage_done(struct mk_stage *st)
{
    if (st->cleared != NULL) {
        mk_view_done(&st->cleared->view);
        mk_trie_done(&st->cleared->map);
    }
    mk_order_done(&st->keys);
    mk_free(st->v);
    mk_buf_done(&st->items);
    mk_buf_done(&st->payload);
    mk_arena_done(&st->arena);
}
