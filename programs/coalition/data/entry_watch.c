/* entry_watch.c - `coalition get --watch`: a key or a prefix, and then each change to it; or
 * a whole collection at each version. */
#include "entry.h"

#include <internal/cause.h>
#include <mosaik/world.h>
#include <mosaik/watch.h>

#include <string.h>

struct collection_watch {
    const struct mk_surface_spec *spec;
    struct mk_env *loop;
    uint64_t count; /* it ends after so many changes; 0: never */
    bool json;
    uint64_t n;
    int status;
    struct mk_fault fault;
};

/** Counts a change. False: it came after the last one, as the loop stops only at its turn's end. */
static bool collection_watch_take(struct collection_watch *w)
{
    if (w->count > 0 && w->n == w->count)
        return false;
    if (++w->n == w->count)
        mk_loop_stop(w->loop);
    return true;
}

static void collection_watch_end(struct collection_watch *w, int status,
                                 const struct mk_fault *fault)
{
    w->status = status;
    if (fault != NULL)
        w->fault = *fault;
    mk_loop_stop(w->loop);
}

/** Runs the loop until the watch ends or a signal comes; a status. */
static int collection_watch_run(struct collection_watch *w)
{
    mk_loop_stop_on_signal(w->loop);
    mk_loop_run(w->loop);
    return complain_of(w->status, &w->fault);
}

#define WATCH_CHECK_NS MK_S
#define WATCH_MISSES 2u

struct entry_watcher {
    struct collection_watch watch;
    const struct entry_call *call;
    struct mk_bond *bond;
    struct mk_timer timer;
    unsigned misses; /* consecutive checks without a member */
};

/* One miss is not reported, since a reader may be changing to another member. */
static void watch_check_members(struct mk_timer *t)
{
    struct entry_watcher *w = mk_container_of(t, struct entry_watcher, timer);
    struct mk_bond_status status;
    struct mk_fault why;

    mk_bond_status(w->bond, &status);
    if (status.state == MK_BOND_READY) {
        if (w->misses >= WATCH_MISSES)
            complain(STATUS_DONE, "a member is reachable again");
        w->misses = 0;
    } else if (++w->misses == WATCH_MISSES) {
        mk_bond_fault(w->bond, &why);
        complain_from(STATUS_DONE, &why, "no member is reachable; still trying (%s)", why.text);
    }
    mk_timer_start(w->watch.loop, t, mk_now(w->watch.loop) + WATCH_CHECK_NS);
}

static int entry_watch_run(struct entry_watcher *w, struct mk_bond *bond)
{
    int status;

    w->bond = bond;
    w->timer.cb = watch_check_members;
    watch_check_members(&w->timer);
    status = collection_watch_run(&w->watch);
    mk_timer_stop(&w->timer);
    return status;
}

static void entry_watch_print_text(const struct entry_call *c, const struct collection_entry *e)
{
    const char between = c->null ? '\0' : '\t', end = c->null ? '\0' : '\n';
    const bool removed = e->value.p == NULL;
    struct mk_arena arena = {0};

    entry_print(mk_str_of(removed ? "del" : "put"), between);
    entry_print(datum_word(c->spec->key, e->key, &arena), between);
    entry_print(removed ? MK_STR("") : datum_word(c->spec->value, e->value, &arena), end);
    mk_arena_done(&arena);
}

static void entry_watch_changed(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                                uint64_t version)
{
    struct entry_watcher *w = mk_map_owner(m);
    const struct collection_entry e = {.key = key, .value = value};

    if (!collection_watch_take(&w->watch))
        return;
    if (w->watch.json) {
        const struct mk_surface_spec *s = w->call->spec;

        print_json(json_pack("{s:o, s:o?, s:b, s:I}", "key", datum_json(s->key, key), "value",
                             value.p != NULL ? datum_json(s->value, value) : NULL, "removed",
                             value.p == NULL, "version", (json_int_t)version));
    } else {
        entry_watch_print_text(w->call, &e);
    }
    flush_output();
}

static void watch_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct entry_watcher *w = mk_map_owner(m);

    collection_watch_end(&w->watch, status, fault);
}

/** The key or the prefix, as mosaik/watch.h takes it. A status. */
static int entry_watch_parse(struct entry_call *c, struct mk_bytes *ret)
{
    const enum mk_kind kind = c->spec->key->kind;
    const char *prefix = c->keys.prefix != NULL ? c->keys.prefix : "";
    const size_t n = strlen(prefix);
    uint8_t *bytes;

    if (c->words.n > 1)
        return datum_parse(ret, c->spec->key, c->words.v[1], "KEY", &c->agent.arena);
    *ret = MK_BYTES(prefix, n);
    if (kind == MK_KIND_STR || n == 0)
        return 0;
    if (kind != MK_KIND_BYTES && kind != MK_KIND_ID && kind != MK_KIND_PEER &&
        kind != MK_KIND_ARRAY)
        return complain(STATUS_USAGE, "--watch takes --prefix only if the keys are text, bytes or "
                                      "ids; watch one KEY or the whole map");
    bytes = mk_arena_take(&c->agent.arena, n);
    *ret = MK_BYTES(bytes, n / 2);
    if (mk_unhex(bytes, n / 2, prefix, n) != 0)
        return complain(STATUS_USAGE, "--prefix: expected hex, two digits per byte");
    return 0;
}

int entry_watch(struct entry_call *c)
{
    static const struct mk_map_cbs cbs = {.changed = entry_watch_changed, .ended = watch_ended};
    struct entry_watcher w = {{c->spec, c->agent.loop, c->count, c->words.json}, c};
    struct mk_fault fault = {{0}};
    struct mk_bytes selected;
    struct mk_bond *bond;
    struct mk_map *map;
    uint64_t version;
    int rv;

    rv = entry_watch_parse(c, &selected);
    if (rv == 0)
        rv = entry_begin_read(c, NULL, &bond, &version);
    if (rv != 0)
        return rv;
    rv = c->words.n > 1 ? mk_map_watch_key(bond, &map, c->spec, selected, &cbs, &w)
                        : mk_map_watch_prefix(bond, &map, c->spec, selected, &cbs, &w);
    if (rv != 0)
        return complain(STATUS_USAGE, "a key has at most %u bytes", MK_KEY_MAX);
    rv = mk_map_wait(map, 0, left_until(c->deadline), &fault);
    rv = rv == 0 ? entry_watch_run(&w, bond) : entry_complain(c, rv, &fault);
    mk_map_close(map);
    return rv;
}

static void snapshots_print(struct mk_collection *copy)
{
    struct entry_watcher *w = mk_collection_owner(copy);

    if (!collection_watch_take(&w->watch))
        return;
    entry_print_all(w->call, copy);
    flush_output();
}

static void snapshots_updated(struct mk_collection *copy, uint64_t version)
{
    (void)version;
    snapshots_print(copy);
}

static void snapshots_ended(struct mk_collection *copy, int status, const struct mk_fault *fault)
{
    struct entry_watcher *w = mk_collection_owner(copy);

    collection_watch_end(&w->watch, status, fault);
}

int entry_watch_snapshots(struct entry_call *c)
{
    static const struct mk_collection_cbs cbs = {
        .synced = snapshots_print, .updated = snapshots_updated, .ended = snapshots_ended};
    struct entry_watcher w = {{c->spec, c->agent.loop, c->count, c->words.json}, c};
    struct mk_fault fault = {{0}};
    struct mk_collection *copy;
    struct mk_bond *bond;
    uint64_t version;
    int rv = entry_begin_read(c, NULL, &bond, &version);

    if (rv != 0)
        return rv;
    mk_collection_open(bond, &copy, c->spec, &cbs, &w);
    rv = mk_collection_wait(copy, 0, left_until(c->deadline), &fault);
    rv = rv == 0 ? entry_watch_run(&w, bond) : entry_complain(c, rv, &fault);
    mk_collection_close(copy);
    return rv;
}
