/* map.c - a verified copy of a committee's Map: the group's follower, on a bond.
 *
 * The follower (src/reader/follow.c) shows only what a certificate covers; here a
 * change is decoded into (key, value) for the owner. When the bond moves to
 * another deployment the follower is opened again there, from a fresh snapshot. */
#include "node/client/interrupt.h"
#include "node/map.h"
#include "state/carry.h"

#include <internal/bond_hosts.h>
#include <mosaik/consistency.h>
#include <mosaik/watch.h>

static void map_end(struct mk_map *m, int status, const struct mk_fault *fault)
{
    if (m->ended != 0)
        return;
    m->ended = status;
    mk_signal_raise(&m->signal, NULL);
    if (fault != NULL)
        m->why = *fault;
    mk_follow_close(m->follow);
    m->follow = NULL;
    if (m->cbs.ended != NULL)
        m->cbs.ended(m, status, fault);
}

/* Is this change news to the owner of a filtered map? */
static bool map_filter_passes(struct mk_map_filter *f, struct mk_bytes key,
                              const struct mk_bytes *value)
{
    if (!mk_selection_has(&f->selection, key))
        return false;
    return value != NULL ? mk_trie_set(&f->reported, key, *value)
                         : mk_trie_remove(&f->reported, key);
}

struct map_difference {
    struct mk_map *map;
    const bool *gone;
};

static void map_difference_cb(void *arg, struct mk_bytes key, struct mk_bytes was,
                              struct mk_bytes is)
{
    const struct map_difference *d = arg;

    (void)was;
    if (!*d->gone && d->map->ended == 0 && d->map->cbs.changed != NULL)
        d->map->cbs.changed(d->map, key, is, d->map->version);
}

/* Both sides are forks of its own, since the owner may close the map from a callback. */
static void map_show_difference(struct mk_map *m, const struct mk_trie *entries)
{
    struct map_difference d = {m, m->gone};
    struct mk_trie from = m->filter->reported, to;

    mk_trie_fork(&to, entries);
    mk_trie_fork(&m->filter->reported, entries);
    mk_trie_diff(&from, &to, map_difference_cb, &d);
    mk_trie_done(&from);
    mk_trie_done(&to);
}

static void map_show_cleared(struct mk_map *m)
{
    struct mk_trie empty;

    mk_trie_init(&empty, m->filter->reported.order);
    map_show_difference(m, &empty);
    mk_trie_done(&empty);
}

static void map_changed(struct mk_map *m, struct mk_bytes key, const struct mk_bytes *value)
{
    const struct mk_bytes none = {0};

    if (m->filter != NULL && !map_filter_passes(m->filter, key, value))
        return;
    if (m->shape != NULL)
        m->shape->changed(m->shape, key, value);
    else if (m->cbs.changed != NULL)
        m->cbs.changed(m, key, value != NULL ? *value : none, m->version);
}

/* The owner may close the map from a callback; the rest is then for nobody. */
static void map_show_many(struct mk_map *m, const struct mk_map_changes *changes)
{
    const bool *gone = m->gone;

    for (size_t i = 0; i < changes->n && !*gone; i++)
        map_changed(m, changes->v[i].key, changes->v[i].value.some ? &changes->v[i].value.v : NULL);
}

static void map_show_change(struct mk_map *m, const struct mk_map_op *op)
{
    switch ((enum mk_map_op_tag)op->tag) {
    case mk_map_op_Insert:
        map_changed(m, op->u.insert.key, &op->u.insert.value);
        return;
    case mk_map_op_Remove:
        map_changed(m, op->u.remove.key, NULL);
        return;
    case mk_map_op_CompareSet:
        map_changed(m, op->u.compare_set.key, &op->u.compare_set.value);
        return;
    case mk_map_op_Many:
        map_show_many(m, &op->u.many.changes);
        return;
    case mk_map_op_Clear:
        if (m->shape != NULL)
            m->shape->cleared(m->shape);
        if (m->filter != NULL)
            map_show_cleared(m);
        else if (m->cbs.synced != NULL)
            m->cbs.synced(m);
        return;
    }
}

static void map_follow_commit(struct mk_follow *f, uint64_t index, struct mk_bytes payload,
                              bool marker)
{
    struct mk_map *m = mk_follow_owner(f);
    struct mk_map_shape *shape = m->shape;
    struct mk_arena arena = {0};
    struct mk_map_op op;
    bool gone = false;

    if (marker && mk_marker_carries(payload))
        return; /* the successor's next commit has this index */
    m->gone = &gone;
    m->version = index;
    if (!marker && (m->cbs.changed != NULL || m->shape != NULL) &&
        mk_decode(&op, &mk_map_op_type, payload, &arena, NULL) == 0)
        map_show_change(m, &op);
    mk_arena_done(&arena);
    if (gone)
        return;
    m->gone = NULL;
    if (m->filter != NULL && m->ended == 0 && index == mk_map_certified(m)) {
        mk_trie_done(&m->filter->reported); /* the two are equal now, so one is enough */
        mk_trie_fork(&m->filter->reported, mk_map_trie(m));
    }
    mk_signal_raise(&m->signal, NULL);
    if (shape != NULL)
        shape->committed(shape, index);
}

static void map_follow_snapshot(struct mk_follow *f, uint64_t index)
{
    struct mk_map *m = mk_follow_owner(f);
    bool gone = false;

    m->version = index;
    m->synced = true;
    mk_signal_raise(&m->signal, NULL);
    mk_bond_advance(m->bond);
    if (m->shape != NULL)
        m->shape->rebuilt(m->shape);
    if (m->filter != NULL && mk_map_synced(m)) {
        m->gone = &gone;
        map_show_difference(m, mk_map_trie(m));
        if (gone)
            return;
        m->gone = NULL;
        if (m->ended != 0)
            return;
    }
    if (m->cbs.synced != NULL)
        m->cbs.synced(m);
}

static void map_follow_certified(struct mk_follow *f, const struct mk_certificate *c)
{
    struct mk_map *m = mk_follow_owner(f);

    (void)c;
    mk_bond_remember(m->bond, false);
}

static void map_follow_failed(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    map_end(mk_follow_owner(f), status, fault);
}

static const struct mk_follow_cbs map_follow_cbs = {.commit = map_follow_commit,
                                                    .snapshot = map_follow_snapshot,
                                                    .certified = map_follow_certified,
                                                    .failed = map_follow_failed};

static void map_part_rebind(struct mk_bond_part *p)
{
    struct mk_map *m = mk_container_of(p, struct mk_map, part);
    struct mk_follow_options o = {.from = mk_from_Snapshot};
    int rv;

    if (m->ended != 0)
        return;
    m->synced = false;
    rv = mk_bond_follow(m->bond, &m->follow, m->spec, o, &map_follow_cbs, m);
    if (rv != 0)
        map_end(m, rv, NULL);
    else if (m->filter != NULL)
        mk_follow_select(m->follow, &m->filter->selection);
}

static void map_part_end(struct mk_bond_part *p, int status, const struct mk_fault *fault)
{
    struct mk_map *m = mk_container_of(p, struct mk_map, part);

    map_end(m, status, fault);
    m->bond = NULL;
}

int mk_map_open(struct mk_bond *b, struct mk_map **ret, const struct mk_surface_spec *spec,
                const struct mk_map_cbs *cbs, void *owner)
{
    struct mk_map *m = mk_alloc(sizeof *m);

    MK_ASSERT(mk_surface_keyed(spec->kind));
    m->part = (struct mk_bond_part){
        .rebind = map_part_rebind, .end = map_part_end, .follows_state = true, .is_copy = true};
    m->bond = b;
    m->env = b->network->env;
    m->spec = spec;
    if (cbs != NULL)
        m->cbs = *cbs;
    m->owner = owner;
    mk_list_add_tail(&b->parts, &m->part.node);
    if (b->bound)
        map_part_rebind(&m->part);
    *ret = m;
    return 0;
}

static int map_open_filtered(struct mk_bond *b, struct mk_map **ret,
                             const struct mk_surface_spec *spec, struct mk_selection s,
                             const struct mk_map_cbs *cbs, void *owner)
{
    struct mk_map_filter *f;

    if (!mk_surface_is_map(spec->kind))
        return MK_EINVALID;
    if (s.bytes.n > MK_KEY_MAX)
        return MK_ELIMIT;
    f = mk_alloc(sizeof *f);
    f->selection = (struct mk_selection){s.kind, mk_arena_bytes(&f->arena, s.bytes), spec->key};
    mk_datum_copy(&f->selection.range, &mk_range_type, &s.range, &f->arena);
    mk_map_open(b, ret, spec, cbs, owner);
    (*ret)->filter = f;
    if ((*ret)->follow != NULL)
        mk_follow_select((*ret)->follow, &f->selection);
    return 0;
}

int mk_map_watch_key(struct mk_bond *b, struct mk_map **ret, const struct mk_surface_spec *spec,
                     struct mk_bytes key, const struct mk_map_cbs *cbs, void *owner)
{
    return map_open_filtered(b, ret, spec, (struct mk_selection){MK_SELECT_KEY, key}, cbs, owner);
}

int mk_map_watch_range(struct mk_bond *b, struct mk_map **ret, const struct mk_surface_spec *spec,
                       const struct mk_range *range, const struct mk_map_cbs *cbs, void *owner)
{
    struct mk_selection s = {MK_SELECT_RANGE, .range = {range->from, range->to}};

    if (spec->kind != MK_SURFACE_ORDERED || range->limit != 0)
        return MK_EINVALID;
    if (range->from.n > MK_SORT_KEY_MAX || (range->to.some && range->to.v.n > MK_SORT_KEY_MAX))
        return MK_ELIMIT;
    if (range->from.n == 0 && !range->to.some) /* a snapshot is the fastest way to all entries */
        s.kind = MK_SELECT_PREFIX;
    return map_open_filtered(b, ret, spec, s, cbs, owner);
}

/* False: the map has no order, or the prefix ends inside a field or a character. */
static bool map_range_of_prefix(struct mk_range *ret, const struct mk_surface_spec *spec,
                                const struct mk_selection *s, struct mk_arena *arena)
{
    const bool is_sized = s->kind == MK_SELECT_SIZED_PREFIX;
    struct mk_sort_key prefix;

    if (spec->kind != MK_SURFACE_ORDERED || s->bytes.n == 0 || s->bytes.n > MK_KEY_MAX ||
        mk_sort_key_prefix(&prefix, spec->key,
                           is_sized ? mk_encode_in(arena, &mk_blob_type, &s->bytes) : s->bytes,
                           is_sized, NULL) != 0)
        return false;
    *ret = (struct mk_range){0};
    mk_range_narrow(ret, MK_RANGE_PREFIX, &prefix, arena);
    return true;
}

int mk_map_watch_prefix(struct mk_bond *b, struct mk_map **ret, const struct mk_surface_spec *spec,
                        struct mk_bytes prefix, const struct mk_map_cbs *cbs, void *owner)
{
    struct mk_selection s = {MK_SELECT_PREFIX, prefix};
    struct mk_arena arena = {0};
    struct mk_range range;
    int rv;

    if (spec->key != NULL && (spec->key->kind == MK_KIND_STR || spec->key->kind == MK_KIND_BYTES))
        s.kind = MK_SELECT_SIZED_PREFIX;
    rv = map_range_of_prefix(&range, spec, &s, &arena)
             ? mk_map_watch_range(b, ret, spec, &range, cbs, owner)
             : map_open_filtered(b, ret, spec, s, cbs, owner);
    mk_arena_done(&arena);
    return rv;
}

void mk_map_close(struct mk_map *m)
{
    if (m == NULL)
        return;
    if (m->gone != NULL)
        *m->gone = true;
    mk_signal_close(&m->signal);
    mk_follow_close(m->follow);
    if (m->bond != NULL)
        mk_list_del(&m->part.node);
    if (m->filter != NULL) {
        mk_trie_done(&m->filter->reported);
        mk_arena_done(&m->filter->arena);
    }
    mk_free(m->filter);
    mk_free(m);
}

void *mk_map_owner(const struct mk_map *m)
{
    return m->owner;
}

bool mk_map_synced(const struct mk_map *m)
{
    return m->synced && m->follow != NULL;
}

uint64_t mk_map_version(const struct mk_map *m)
{
    return m->version;
}

uint64_t mk_map_time_ms(const struct mk_map *m)
{
    const struct mk_certificate *c = m->follow != NULL ? mk_follow_certificate(m->follow) : NULL;

    return c != NULL ? c->head.time_ms : 0;
}

size_t mk_map_size(const struct mk_map *m)
{
    return mk_map_synced(m) ? mk_follow_map(m->follow)->count : 0;
}

int mk_map_read(const struct mk_map *m, struct mk_bytes key, struct mk_bytes *ret_value)
{
    if (m->filter != NULL && !mk_selection_has(&m->filter->selection, key))
        return MK_EINVALID;
    return mk_map_synced(m) ? mk_trie_get(mk_follow_map(m->follow), key, ret_value) : MK_ENOTFOUND;
}

bool mk_map_each(const struct mk_map *m, struct mk_id *cursor, struct mk_bytes *ret_key,
                 struct mk_bytes *ret_value)
{
    return mk_map_synced(m) && mk_trie_next(mk_follow_map(m->follow), cursor, ret_key, ret_value);
}

const struct mk_trie *mk_map_trie(const struct mk_map *m)
{
    return mk_follow_map(m->follow);
}

uint64_t mk_map_certified(const struct mk_map *m)
{
    const struct mk_certificate *c = mk_follow_certificate(m->follow);

    return c != NULL ? c->head.index : 0;
}

bool mk_map_lags(const struct mk_map *m)
{
    return mk_map_synced(m) &&
           mk_bond_expected(m->bond, &mk_follow_certificate(m->follow)->head) != 0;
}

bool mk_map_current(struct mk_map *m)
{
    return mk_map_synced(m) && mk_follow_is_current(m->follow);
}

/* --- blocking ------------------------------------------------------------------------------- */

struct fresh_wait {
    struct mk_map *map;
    uint64_t max_age_ms;
    uint64_t version; /* expected when the wait began: later writes do not prolong it */
};

static bool map_lacks_write(const struct fresh_wait *w)
{
    return w->map->version < w->version && mk_map_lags(w->map);
}

static bool map_is_fresh(const struct mk_map *m, uint64_t max_age_ms, struct mk_fault *reterr)
{
    const struct mk_certificate *c = mk_map_synced(m) ? mk_follow_certificate(m->follow) : NULL;

    return c != NULL && (max_age_ms == 0 || mk_reader_fresh(c, mk_wall_ms(m->bond->network->env),
                                                            max_age_ms, reterr) == 0);
}

static bool map_fresh_or_ended(void *arg)
{
    const struct fresh_wait *w = arg;

    return w->map->ended != 0 || (map_is_fresh(w->map, w->max_age_ms, NULL) && !map_lacks_write(w));
}

int mk_map_wait(struct mk_map *m, uint64_t max_age_ms, uint32_t timeout_ms, struct mk_fault *reterr)
{
    struct fresh_wait w = {.map = m, .max_age_ms = max_age_ms};
    struct mk_fault clock;
    struct mk_fault why;

    if (m->ended == 0) {
        const struct mk_id surface = mk_surface_id(m->spec, &m->bond->reference.stable_id);

        w.version = mk_acks_newest(m->bond->component.acks, &surface).index;
        mk_loop_run_until(m->bond->network->env, map_fresh_or_ended, &w, timeout_ms);
    }
    if (m->ended != 0)
        return mk_fault_from(reterr, m->ended, &m->why, "%s", m->why.text);
    if (map_lacks_write(&w))
        return mk_fault(reterr, MK_ETIMEDOUT, "%s is at version %llu, not at %llu, after %u ms",
                        m->spec->name, (unsigned long long)m->version,
                        (unsigned long long)w.version, timeout_ms);
    if (map_is_fresh(m, max_age_ms, reterr))
        return 0;
    if (mk_map_synced(m) && mk_bond_time(m->bond).ahead_ms > 0 &&
        mk_bond_clock_warning(m->bond, &clock))
        return mk_fault_from(reterr, MK_ESTALE, &clock, "no head counts as fresh: %s", clock.text);
    if (mk_map_synced(m))
        return MK_ESTALE; /* reterr says the age */
    mk_bond_why_unserved(m->bond, &why);
    return mk_fault_from(
        reterr, MK_ETIMEDOUT, &why, "no certified snapshot of %s within %u ms: %s%s", m->spec->name,
        timeout_ms, m->bond->state != MK_BOND_READY ? "" : mk_bond_advice(m->bond).text,
        why.text[0] != '\0' ? why.text : "members are linked, but none served one");
}

static bool map_current_or_ended(void *arg)
{
    struct mk_map *m = arg;

    return m->ended != 0 || mk_map_current(m);
}

int mk_map_wait_current(struct mk_map *m, uint32_t timeout_ms, struct mk_fault *reterr)
{
    const uint32_t resuming_ms = mk_map_synced(m) ? mk_follow_resuming_ms(m->follow) : 0;
    const bool is_over = mk_loop_run_until(m->env, map_current_or_ended, m,
                                           (uint32_t)mk_max(timeout_ms, resuming_ms));
    struct mk_bond_status st;

    if (m->ended != 0)
        return mk_fault_from(reterr, MK_ESTALE, &m->why,
                             "the copy of %s has ended; open it again: %.300s", m->spec->name,
                             m->why.text[0] != '\0' ? m->why.text : mk_strerror(m->ended));
    if (is_over)
        return 0;
    mk_bond_status(m->bond, &st);
    return mk_fault(reterr, MK_ESTALE,
                    "no member has confirmed the copy of %s within %u ms: %.280s", m->spec->name,
                    timeout_ms,
                    st.text[0] != '\0' ? st.text
                                       : "members are linked, but may lack a majority; see "
                                         "`coalition status`");
}

struct get_wait {
    struct mk_get get;
    struct mk_wait wait;
    struct mk_bytes *ret;
    struct mk_arena *arena;
    bool abandoned; /* its caller was interrupted, so the callback frees it */
};

static void map_get_cb(struct mk_get *g, int status, struct mk_bytes value,
                       const struct mk_certificate *c, const struct mk_fault *fault)
{
    struct get_wait *w = mk_container_of(g, struct get_wait, get);

    (void)c;
    if (w->abandoned) {
        mk_free(w);
        return;
    }
    w->wait.done = true;
    w->wait.status = status;
    if (fault != NULL)
        w->wait.fault = *fault;
    if (status == 0)
        *w->ret = mk_arena_bytes(w->arena, value);
}

int mk_map_lookup_wait(struct mk_bond *b, const struct mk_surface_spec *spec, struct mk_bytes key,
                       uint64_t max_age_ms, uint32_t timeout_ms, struct mk_bytes *ret,
                       struct mk_arena *arena, struct mk_fault *reterr)
{
    struct get_wait *w = mk_alloc(sizeof *w);
    struct mk_id surface = mk_surface_id(spec, &b->reference.stable_id);
    int rv;

    *w = (struct get_wait){
        .get = {.cb = map_get_cb, .order = mk_surface_order(spec)}, .ret = ret, .arena = arena};
    rv = b->bound ? mk_client_get(b->client, &w->get, &surface, key, max_age_ms, timeout_ms)
                  : MK_EUNREACHABLE;
    if (rv != 0) {
        mk_free(w);
        return mk_fault(reterr, rv, "%.*s: %s", (int)b->reference.label.n, b->reference.label.p,
                        mk_strerror(rv));
    }
    while (!w->wait.done) {
        if (mk_wait_interrupted(b->network, &w->wait, timeout_ms)) {
            w->abandoned = true;
            return mk_fault(reterr, MK_ECANCELED, "interrupted");
        }
    }
    mk_bond_remember(b, false);
    if (reterr != NULL)
        *reterr = w->wait.fault;
    rv = w->wait.status;
    mk_free(w);
    return rv;
}
