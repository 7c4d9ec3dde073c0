/* watch.c - a map's changes or a stream's items, and whether they are current.
 *
 * A member could hide new commits behind a slow replay of old certificates. So their time must keep
 * up with the committee's, which is that of the last confirmation plus what has passed here since.
 * If it does not, the committee is asked again, and the watch is stale until it has that. */
#include "browser/request.h"

#include "node/feed.h"
#include "node/map.h"

#include <internal/changes.h>
#include <mosaik/watch.h>

#include <inttypes.h>

#define WATCH_DOUBT_MS 8000u /* a head is renewed every 5 s */
#define WATCH_STALE_MS 13000u
#define WATCH_GRACE_NS (2 * MK_S) /* to change to another member unnoticed */

struct browser_watch {
    struct browser_request r; /* its deadline is when it turns stale */
    struct mk_map *map;
    struct mk_feed *feed;
    struct mk_feed_options options;
    uint64_t next;            /* the index of the next item; 0: any */
    struct mk_id deployment;  /* of the items so far */
    struct mk_bytes selected; /* a key, or else a prefix */
    bool is_of_key;
    bool has_changed; /* since it last said `whole` */
    enum { WATCH_STARTING, WATCH_CURRENT, WATCH_STALE } said;
};

static struct browser_watch *watch_of(struct browser_request *r)
{
    return mk_container_of(r, struct browser_watch, r);
}

static void watch_say_stale(struct browser_watch *w)
{
    struct mk_buf message = {0};
    json_t *text;

    if (w->said == WATCH_STALE)
        return;
    w->said = WATCH_STALE;
    browser_explain_wait(&w->r);
    text = json_string(w->r.fault.text);
    mk_json_dump(&message, text, JSON_ENCODE_ANY);
    browser_emit(&w->r, "\"type\":\"stale\",\"message\":%s", mk_buf_text(&message));
    json_decref(text);
    mk_buf_done(&message);
}

/* key and value may be NULL. */
static void watch_report(struct browser_request *r, const char *type, const struct mk_bytes *key,
                         const struct mk_bytes *value, uint64_t index)
{
    struct mk_buf members = {0};

    /* What arrives after a pause of the page is old. */
    if (watch_of(r)->said == WATCH_CURRENT && browser_left_ms(r) == 0)
        watch_say_stale(watch_of(r));
    if (browser_put_entry(r, &members, key, value) != 0)
        browser_fail(r, MK_EMALFORMED, &r->fault);
    else
        browser_emit(r, "\"type\":\"%s\",%s\"%s\":\"%" PRIu64 "\"", type, mk_buf_text(&members),
                     key != NULL ? "version" : "index", index);
    mk_buf_done(&members);
}

static void watch_changed_cb(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                             uint64_t version)
{
    watch_of(mk_map_owner(m))->has_changed = true;
    if (value.p != NULL)
        watch_report(mk_map_owner(m), "set", &key, &value, version);
    else
        watch_report(mk_map_owner(m), "remove", &key, NULL, version);
}

/* Accounts for a stream up to that index, so that no item is left out silently. */
static void watch_pass(struct browser_watch *w, uint64_t last)
{
    struct browser_request *r = &w->r;

    if (!mk_feed_standing(w->feed, &w->deployment).continues)
        browser_fail(
            r, MK_ERETIRED,
            &(struct mk_fault){"the stream has begun again in a new deployment; watch it again"});
    w->deployment = r->component->bond->component.deployment;
    if (w->next != 0 && last >= w->next)
        browser_emit(r, "\"type\":\"gap\",\"first\":\"%" PRIu64 "\",\"last\":\"%" PRIu64 "\"",
                     w->next, last);
    w->next = mk_max(w->next, last + 1);
}

static void watch_item_cb(struct mk_feed *f, uint64_t index, struct mk_bytes item)
{
    struct browser_watch *w = watch_of(mk_feed_owner(f));

    watch_pass(w, index - 1);
    w->next = index + 1;
    watch_report(&w->r, "item", NULL, &item, index);
}

static void watch_gap_cb(struct mk_feed *f, uint64_t first, uint64_t last)
{
    watch_pass(watch_of(mk_feed_owner(f)), first - 1);
    watch_pass(watch_of(mk_feed_owner(f)), last);
}

static void watch_map_ended_cb(struct mk_map *m, int status, const struct mk_fault *fault)
{
    browser_fail(mk_map_owner(m), status, fault);
}

static void watch_feed_ended_cb(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    browser_fail(mk_feed_owner(f), status, fault);
}

static int watch_open(struct browser_watch *w)
{
    static const struct mk_map_cbs map_cbs = {.changed = watch_changed_cb,
                                              .ended = watch_map_ended_cb};
    static const struct mk_feed_cbs feed_cbs = {watch_item_cb, watch_gap_cb, watch_feed_ended_cb};
    struct browser_request *r = &w->r;
    struct mk_bond *b = r->component->bond;

    if (r->surface->kind == MK_SURFACE_STREAM) {
        const int rv = mk_feed_open(b, &w->feed, r->surface, &w->options, &feed_cbs, r);

        w->deployment = b->component.deployment;
        w->next = w->options.from == MK_FEED_OLDEST ? 1 : 0;
        if (rv == 0)
            mk_feed_ask_all(w->feed);
        return rv;
    }
    return (w->is_of_key ? mk_map_watch_key : mk_map_watch_prefix)(b, &w->map, r->surface,
                                                                   w->selected, &map_cbs, r);
}

/* How long ago the committee last vouched for what f has. f may be NULL. */
static uint64_t watch_age_ms(const struct browser_request *r, const struct mk_follow *f)
{
    const struct mk_certificate *c = f != NULL ? mk_follow_certificate(f) : NULL;

    if (!browser_is_confirmed(r))
        return UINT64_MAX;
    return mk_sub_sat((browser_now(r) - r->confirmed.asked_ns) / MK_MS,
                      c != NULL && r->confirmed.time_ms != 0
                          ? mk_sub_sat(c->head.time_ms, r->confirmed.time_ms)
                          : 0);
}

static bool watch_has_all(const struct browser_watch *w, struct mk_follow *f)
{
    struct mk_id commit;
    uint64_t index;

    if (f == NULL || !mk_follow_is_current(f))
        return false;
    if (w->map != NULL)
        return mk_map_synced(w->map) && mk_map_version(w->map) >= w->r.confirmed.version;
    return mk_follow_position(f, &index, &commit) && index >= w->r.confirmed.version;
}

static int watch_advance(struct browser_request *r)
{
    struct browser_watch *w = watch_of(r);
    struct mk_follow *f = w->map != NULL    ? w->map->follow
                          : w->feed != NULL ? mk_feed_follower(w->feed)
                                            : NULL;
    const uint64_t age_ms = watch_age_ms(r, f);

    if (w->map == NULL && w->feed == NULL && browser_is_confirmed(r))
        return watch_open(w);
    /* A turn delivers all commits up to a certified head, and that lies between two commands. */
    if (w->has_changed)
        browser_emit(r, "\"type\":\"whole\"");
    w->has_changed = false;
    if (watch_has_all(w, f) && age_ms < WATCH_STALE_MS) {
        if (w->feed != NULL)
            watch_pass(w, mk_feed_standing(w->feed, &w->deployment).reached);
        if (w->said != WATCH_CURRENT)
            browser_emit(r, "\"type\":\"current\"");
        w->said = WATCH_CURRENT;
        r->deadline_ns = browser_now(r) + WATCH_GRACE_NS;
    } else if (browser_left_ms(r) == 0) {
        watch_say_stale(w);
    }
    if (age_ms >= WATCH_DOUBT_MS)
        browser_confirm(r);
    return 0;
}

static int watch_read_selection(struct browser_watch *w, const json_t *json)
{
    struct browser_request *r = &w->r;

    w->is_of_key = json_object_get(json, "key") != NULL;
    if (web_has(json, "from") || (w->is_of_key && web_has(json, "prefix")))
        return mk_fault(&r->fault, MK_EINVALID, "a map's watch takes either a key or a prefix");
    if (w->is_of_key)
        return browser_read_key(r, &w->selected, r->surface->key, json);
    return browser_read_prefix(r, &w->selected, json);
}

static int watch_start(struct browser_request *r, const json_t *json)
{
    const bool newest = web_is(json, "from", "newest");
    const int rv = browser_find_surface(r, json);

    if (rv != 0)
        return rv;
    if (mk_surface_is_map(r->surface->kind))
        return watch_read_selection(watch_of(r), json);
    if (r->surface->kind != MK_SURFACE_STREAM)
        return mk_fault(&r->fault, MK_ENOTSUP, "%s is a %s; only maps and streams can be watched",
                        r->surface->name, mk_surface_kind_name(r->surface->kind));
    if (web_has(json, "key") || web_has(json, "prefix") ||
        (web_has(json, "from") && !newest && !web_is(json, "from", "oldest")))
        return mk_fault(&r->fault, MK_EINVALID,
                        "a stream's watch takes only from: oldest or newest");
    watch_of(r)->options.from = newest ? MK_FEED_NEWEST : MK_FEED_OLDEST;
    return 0;
}

static void watch_stop(struct browser_request *r)
{
    struct browser_watch *w = watch_of(r);

    mk_map_close(w->map);
    mk_feed_close(w->feed);
    w->map = NULL;
    w->feed = NULL;
}

const struct browser_op browser_watch_op = {
    .name = "watch",
    .fields = BROWSER_FIELDS("role", "surface", "key", "prefix", "from"),
    .size = sizeof(struct browser_watch),
    .start = watch_start,
    .advance = watch_advance,
    .stop = watch_stop};
