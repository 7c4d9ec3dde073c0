/* copy.c - the changes of a map or a range, for live data.
 *
 * Unlike a watch, it says nothing of freshness, and so adds nothing to the log. Its user takes the
 * version to show from a read transaction. */
#include "browser/request.h"

#include "node/map.h"

#include <mosaik/watch.h>

#include <inttypes.h>

struct browser_copy {
    struct browser_request r;
    struct mk_map *map;
    struct mk_range range;  /* of an ordered map */
    struct mk_bytes prefix; /* of another */
    uint64_t said_version;
    bool has_loaded; /* since it last said `whole` */
};

static struct browser_copy *copy_of(struct browser_request *r)
{
    return mk_container_of(r, struct browser_copy, r);
}

static void copy_changed_cb(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                            uint64_t version)
{
    struct browser_request *r = mk_map_owner(m);
    struct mk_buf members = {0};
    struct mk_arena arena = {0};
    struct mk_sort_key sorted;
    struct mk_bytes place = key;

    if (r->surface->kind == MK_SURFACE_ORDERED &&
        mk_sort_key_of(&sorted, r->surface->key, key, NULL) == 0)
        place = MK_BYTES(sorted.b, sorted.n);
    if (value.p != NULL && browser_put_entry(r, &members, &key, &value) != 0)
        mk_buf_put_str(&members, "\"unfit\":1,");
    browser_emit(r, "\"type\":\"%s\",%s\"place\":\"%s\",\"version\":%" PRIu64,
                 value.p != NULL ? "set" : "remove", mk_buf_text(&members),
                 mk_arena_hex(&arena, place.p, place.n), version);
    mk_arena_done(&arena);
    mk_buf_done(&members);
}

static void copy_synced_cb(struct mk_map *m)
{
    copy_of(mk_map_owner(m))->has_loaded = true;
}

static void copy_ended_cb(struct mk_map *m, int status, const struct mk_fault *fault)
{
    browser_fail(mk_map_owner(m), status, fault);
}

static int copy_advance(struct browser_request *r)
{
    static const struct mk_map_cbs cbs = {
        .changed = copy_changed_cb, .synced = copy_synced_cb, .ended = copy_ended_cb};
    struct browser_copy *d = copy_of(r);
    struct mk_bond *b = r->component->bond;

    if (d->map == NULL)
        return r->surface->kind == MK_SURFACE_ORDERED
                   ? mk_map_watch_range(b, &d->map, r->surface, &d->range, &cbs, r)
                   : mk_map_watch_prefix(b, &d->map, r->surface, d->prefix, &cbs, r);
    if (!mk_map_synced(d->map) || (!d->has_loaded && mk_map_version(d->map) == d->said_version))
        return 0;
    d->said_version = mk_map_version(d->map);
    browser_emit(
        r, "\"type\":\"whole\",\"version\":%" PRIu64 ",\"deployment\":\"%s\",\"loaded\":%s",
        d->said_version, MK_HEX(&b->component.deployment), d->has_loaded ? "true" : "false");
    d->has_loaded = false;
    return 0;
}

static int copy_start(struct browser_request *r, const json_t *json)
{
    const int rv = browser_find_surface(r, json);

    if (rv != 0)
        return rv;
    if (r->surface->kind == MK_SURFACE_ORDERED)
        return browser_read_bounds(r, &copy_of(r)->range, json);
    if (!mk_surface_is_map(r->surface->kind) || web_has(json, "from") || web_has(json, "after") ||
        web_has(json, "through") || web_has(json, "before"))
        return mk_fault(&r->fault, MK_EINVALID, "%s is not an ordered map", r->surface->name);
    return browser_read_prefix(r, &copy_of(r)->prefix, json);
}

static void copy_stop(struct browser_request *r)
{
    mk_map_close(copy_of(r)->map);
    copy_of(r)->map = NULL;
}

const struct browser_op browser_copy_op = {
    .name = "copy",
    .fields = BROWSER_FIELDS("role", "surface", "prefix", "from", "after", "through", "before"),
    .size = sizeof(struct browser_copy),
    .start = copy_start,
    .advance = copy_advance,
    .stop = copy_stop};
