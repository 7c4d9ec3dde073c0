/* watches.c - the tool `watch_map`, by which a program uses a watch of mosaik/watch.h.
 *
 * {surface} gives the layout. {surface, id, key | prefix, after, online, wait_ms} gives the events
 * after the first `after`, which are dropped only then. So a cancelled call loses none. It waits
 * until there are some, or `online` is wrong. An event is [version, key, value] in hex; a removal
 * has no value, and the end of the first entries no key. {id, close} ends the watch.
 *
 * A watch that is not read ends by itself. Its program is told `lost`, and opens another. */
#include "gateway/calls/member.h"
#include "gateway/calls/rollback.h"
#include "gateway/calls/surfaces.h"
#include "gateway/tools/table.h"

#include <mosaik/consistency.h>
#include <mosaik/watch.h>

#define WATCHES_IDLE_MS 600000u
#define WATCHES_WAIT_MAX_MS 50000u
#define WATCHES_UNREAD_BYTES (64u << 20) /* besides the first entries */
#define WATCHES_PAGE_BYTES (256u << 10)
#define WATCHES_EVENT_BYTES 256u /* counted besides the key and the value */

struct watches_event {
    struct watches_event *next;
    json_t *row;
    size_t bytes;
};

struct door_watch {
    struct door_watch *next;
    struct door *door;
    struct mk_id id;
    struct mk_map *map;
    struct watches_event *first, *last;
    uint64_t dropped; /* events before `first` */
    size_t bytes, limit;
    bool is_full;
    int status;
    struct mk_fault fault;
    struct mk_timer idle;
};

static void watches_drop(struct door_watch *w, uint64_t until)
{
    for (; w->first != NULL && w->dropped < until; w->dropped++) {
        struct watches_event *e = w->first;

        w->first = e->next;
        w->bytes -= e->bytes;
        json_decref(e->row);
        mk_free(e);
    }
}

static void watches_free(struct door *d, struct door_watch *w)
{
    struct door_watch **at = &d->watches;

    while (*at != w)
        at = &(*at)->next;
    *at = w->next;
    mk_timer_stop(&w->idle);
    mk_map_close(w->map);
    watches_drop(w, UINT64_MAX);
    mk_free(w);
}

void door_watches_close(struct door *d)
{
    while (d->watches != NULL)
        watches_free(d, d->watches);
}

static void watches_expire(struct mk_timer *t)
{
    struct door_watch *w = mk_container_of(t, struct door_watch, idle);

    watches_free(w->door, w);
}

static void watches_append(struct door_watch *w, json_t *row, size_t bytes)
{
    struct watches_event *e = mk_alloc(sizeof *e);

    *e = (struct watches_event){NULL, row, WATCHES_EVENT_BYTES + 2 * bytes};
    if (w->first == NULL)
        door_wake(w->door);
    *(w->first != NULL ? &w->last->next : &w->first) = e;
    w->last = e;
    w->bytes += e->bytes;
    w->is_full = w->bytes > w->limit;
}

static void watches_changed(struct mk_map *m, struct mk_bytes key, struct mk_bytes value,
                            uint64_t version)
{
    struct door_watch *w = mk_map_owner(m);

    if (!w->is_full)
        watches_append(w,
                       json_pack("[I,o,o?]", (json_int_t)version, web_json_hex(key),
                                 value.p != NULL ? web_json_hex(value) : NULL),
                       key.n + value.n);
}

static void watches_synced(struct mk_map *m)
{
    struct door_watch *w = mk_map_owner(m);

    if (w->limit != SIZE_MAX)
        return;
    w->limit = w->bytes + WATCHES_UNREAD_BYTES;
    watches_append(w, json_pack("[I,n,n]", (json_int_t)mk_map_version(m)), 0);
}

static void watches_ended(struct mk_map *m, int status, const struct mk_fault *fault)
{
    struct door_watch *w = mk_map_owner(m);

    w->status = mk_fault_from(&w->fault, status, fault, "%s",
                              fault != NULL ? fault->text : mk_strerror(status));
    door_wake(w->door);
}

static struct door_watch *watches_open(struct door_call *c, struct door_surface *s)
{
    static const struct mk_map_cbs cbs = {watches_synced, watches_changed, watches_ended};
    const bool has_key = web_has(c->arguments, "key");
    const struct mk_str hex = web_get_str(c->arguments, has_key ? "key" : "prefix");
    uint8_t *bytes = mk_arena_take(&c->arena, hex.n / 2 + 1);
    struct door_watch *w;

    if (!door_need_bond(c, s->component))
        return NULL;
    w = mk_alloc(sizeof *w);
    *w = (struct door_watch){.next = c->door->watches,
                             .door = c->door,
                             .id = web_get_id(c->arguments, "id"),
                             .limit = SIZE_MAX,
                             .idle.cb = watches_expire};
    if (mk_unhex(bytes, hex.n / 2, hex.p, hex.n) != 0 ||
        (has_key ? mk_map_watch_key : mk_map_watch_prefix)(
            s->component->bond, &w->map, &s->spec, MK_BYTES(bytes, hex.n / 2), &cbs, w) != 0) {
        mk_free(w);
        door_fail(c, "argument", "a key or a prefix has at most %u bytes", MK_KEY_MAX);
        return NULL;
    }
    c->door->watches = w;
    return w;
}

static void watches_answer(struct door_call *c, const struct door_surface *s, struct door_watch *w,
                           uint64_t wait_ms)
{
    const bool online = mk_map_current(w->map);
    json_t *events;
    size_t bytes = 0;

    mk_timer_stop(&w->idle);
    mk_timer_start(c->door->loop, &w->idle, mk_now(c->door->loop) + WATCHES_IDLE_MS * MK_MS);
    watches_drop(w, web_get_number(c->arguments, "after"));
    if (w->first == NULL && (w->is_full || w->status != 0)) {
        if (w->is_full)
            c->result = json_pack("{s:b}", "lost", true);
        else
            door_fail_by(c, s->component, w->status, &w->fault);
        watches_free(c->door, w);
        return;
    }
    if (w->first == NULL && online == json_is_true(json_object_get(c->arguments, "online")) &&
        door_before(c, wait_ms))
        return;
    events = json_array();
    for (const struct watches_event *e = w->first; e != NULL && bytes < WATCHES_PAGE_BYTES;
         e = e->next) {
        json_array_append(events, e->row);
        bytes += e->bytes;
    }
    c->result = json_pack("{s:o,s:b}", "events", events, "online", online);
}

static void watches_step(struct door_call *c)
{
    struct door_surface *s =
        door_surface_named(&c->door->catalog, web_get_str(c->arguments, "surface"));
    const uint64_t wait_ms = mk_min(web_get_number(c->arguments, "wait_ms"), WATCHES_WAIT_MAX_MS);
    const struct mk_id id = web_get_id(c->arguments, "id");
    struct door_watch *w = c->door->watches;

    c->limit_ms = wait_ms;
    while (w != NULL && !mk_id_eq(&w->id, &id))
        w = w->next;
    if (web_has(c->arguments, "close")) {
        if (w != NULL)
            watches_free(c->door, w);
        c->result = json_object();
    } else if (s == NULL || !c->raw) {
        door_fail(c, "not_found", "surface: the coalition has none of that name");
    } else if (!mk_surface_is_map(s->spec.kind)) {
        door_fail(c, "argument", "%s is not a map; use follow()", s->name);
    } else if (!web_has(c->arguments, "id")) {
        c->result = json_pack("{s:s%}", "layout", s->layout.p, s->layout.n);
    } else if (w == NULL && web_get_number(c->arguments, "after") > 0) {
        c->result = json_pack("{s:b}", "lost", true);
    } else if (door_need_membership(c) && door_rollback_check(c, s->component)) {
        w = w != NULL ? w : watches_open(c, s);
        if (w != NULL)
            watches_answer(c, s, w, wait_ms);
    }
}

const struct door_tool door_watch_map = {"watch_map", watches_step};
