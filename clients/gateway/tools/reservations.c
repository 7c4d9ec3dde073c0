/* reservations.c - see reservations.h. Also the tool behind `agent check-commit`. */
#include "gateway/tools/reservations.h"

#include "gateway/calls/moves.h"
#include "gateway/calls/names.h"
#include "gateway/calls/site.h"
#include "gateway/tools/table.h"

#include <mosaik/consistency.h>

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <utf8proc.h>

#define INDEX_SPARE 4096u                                        /* entries of expired records */
#define RESERVATIONS_NAMES_MAX ((size_t)4 * WORKSPACE_HOLDS_MAX) /* on a page */
/* Until hosts that have refused `repository_holds` are asked again. */
#define RESERVATIONS_RETRY_NS (60 * MK_S)
#define RESERVATIONS_EXPANSION 4u /* characters that one decomposes into, at most */

struct reservation_key {
    char text[sizeof "18446744073709551615 " + WORKSPACE_NAME_MAX];
};

static struct reservation_key reservations_key(struct mk_str name, uint64_t until_ms)
{
    struct reservation_key key;

    (void)snprintf(key.text, sizeof key.text, "%" PRIu64 " %.*s", until_ms, (int)name.n, name.p);
    return key;
}

static void reservations_add(json_t *index, json_t *record)
{
    const json_t *names = json_object_get(record, "names");

    if (web_has(record, "for_task")) /* no reservation ends at 0, so these keys are free */
        json_object_set(index, reservations_key(web_str(door_record_worker(record)), 0).text,
                        record);
    for (size_t i = 0; i < json_array_size(names); i++) {
        const struct mk_str name = web_str(json_array_get(names, i));

        json_object_set(index, reservations_key(name, web_get_number(record, "until_ms")).text,
                        record);
        if (web_has(record, "before_ms"))
            json_object_set(index, reservations_key(name, web_get_number(record, "before_ms")).text,
                            record);
    }
}

static void reservations_rebuild(struct door *d)
{
    struct door_workers *w = &d->workers;
    const char *key;
    json_t *record;

    json_decref(w->reservations);
    w->reservations = json_object();
    json_object_foreach(d->home.acts, key, record)
    {
        if (web_is(record, "tool", door_hold.name) &&
            !web_has(json_object_get(record, "outcome"), "error"))
            reservations_add(w->reservations, record);
    }
    w->reservations_limit = 2 * json_object_size(w->reservations) + INDEX_SPARE;
}

static const json_t *reservations_index(struct door *d)
{
    if (d->workers.reservations == NULL)
        reservations_rebuild(d);
    return d->workers.reservations;
}

void door_reservations_note(struct door *d, json_t *record)
{
    if (json_object_size(d->workers.reservations) >= d->workers.reservations_limit)
        reservations_rebuild(d);
    reservations_add(d->workers.reservations, record);
}

json_t *door_reservation_record(struct door *d, struct mk_str name,
                                const struct workspace_hold *hold)
{
    if (!mk_peer_eq(&hold->holder, &d->key.peer))
        return NULL;
    return json_object_get(reservations_index(d), reservations_key(name, hold->until_ms).text);
}

bool door_reservation_is_own(const struct door_call *c, struct mk_str name,
                             const struct workspace_hold *hold)
{
    const json_t *record = door_reservation_record(c->door, name, hold);

    return record != NULL ? door_is_own_worker(c, web_str(door_record_worker(record)))
                          : mk_peer_eq(&hold->holder, &c->door->key.peer);
}

bool door_reservations_any_for_task(const struct door_call *c)
{
    return web_has(reservations_index(c->door),
                   reservations_key(mk_str_of(door_worker(c)), 0).text);
}

struct door_surface *door_repository_holds(struct door_call *c, bool *io_coming)
{
    struct door *d = c->door;
    struct door_surface *s = door_workspace(d, WORKSPACE_REPOSITORY_HOLDS);
    uint64_t *since_ns = &d->workers.repository_holds_ns;
    bool coming = false;

    if (s == NULL)
        return NULL;
    if (c->offline)
        return door_peek(d, s, &coming) != NULL ? s : NULL;
    if (*since_ns == 0)
        *since_ns = mk_now(d->loop);
    if (s->archive != NULL && mk_archive_status(s->archive)->error != 0 &&
        mk_now(d->loop) - *since_ns > RESERVATIONS_RETRY_NS) {
        door_unfollow(s);
        *since_ns = mk_now(d->loop);
    }
    return door_peek(d, s, io_coming) != NULL && mk_archive_status(s->archive)->error == 0 ? s
                                                                                           : NULL;
}

bool door_reservations_are_current(struct door_call *c)
{
    bool coming = false;
    const struct door_surface *s = door_repository_holds(c, &coming);
    const struct mk_head *head = s != NULL ? mk_archive_head(door_present(s)) : NULL;

    return !coming && (s == NULL || mk_bond_expected(s->component->bond, head) <= head->index);
}

struct workspace_repository door_reservations_repository(const struct door_call *c,
                                                         struct mk_arena *a)
{
    const json_t *checkout = json_object_get(c->arguments, DOOR_CHECKOUT);
    const json_t *given = json_object_get(checkout, "roots");
    const size_t n = mk_min(json_array_size(given), WORKSPACE_ROOTS_MAX);
    uint32_t *roots = mk_arena_take(a, WORKSPACE_ROOTS_MAX * sizeof *roots);

    for (size_t i = 0; i < n; i++)
        roots[i] = (uint32_t)json_integer_value(json_array_get(given, i));
    return (struct workspace_repository){web_get_str(checkout, "name"), {roots, n}};
}

struct workspace_command door_reservations_release(const struct door_held *v, size_t n,
                                                   struct mk_arena *a)
{
    struct workspace_hold_key *keys = mk_arena_take(a, (n + 1) * sizeof *keys);
    struct mk_str *names = mk_arena_take(a, (n + 1) * sizeof *names);
    bool has_repository = false;

    for (size_t i = 0; i < n; i++) {
        keys[i] = (struct workspace_hold_key){v[i].name, v[i].hold.fence};
        names[i] = v[i].name;
        has_repository |= v[i].repository[0] != '\0';
    }
    if (has_repository)
        return (struct workspace_command){workspace_command_ReleaseEach,
                                          .u.release_each = {{keys, n}}};
    return (struct workspace_command){workspace_command_Release, .u.release = {{names, n}}};
}

struct mk_str door_name_composed(struct mk_arena *a, struct mk_str name)
{
    const utf8proc_option_t options = UTF8PROC_STABLE | UTF8PROC_COMPOSE;
    const utf8proc_ssize_t room = (utf8proc_ssize_t)(RESERVATIONS_EXPANSION * name.n);
    utf8proc_int32_t *text;
    utf8proc_ssize_t n;
    size_t ascii = 0;

    while (ascii < name.n && (uint8_t)name.p[ascii] < 0x80)
        ascii++;
    if (ascii == name.n)
        return name;
    text = mk_arena_take(a, ((size_t)room + 1) * sizeof *text);
    n = utf8proc_decompose((const uint8_t *)name.p, (utf8proc_ssize_t)name.n, text, room, options);
    n = n >= 0 && n <= room ? utf8proc_reencode(text, n, options) : -1;
    return n >= 0 ? (struct mk_str){(const char *)text, (size_t)n} : name;
}

bool door_reservations_are_changing(const struct door_call *c, const struct door_surface *holds)
{
    mk_list_each_of (const struct door_call, other, &c->door->calls, node) {
        const bool concerns =
            other->is_duty || (other->tool == &door_hold &&
                               (c->is_duty || strcmp(door_worker(other), door_worker(c)) != 0));
        uint64_t index;

        if (other == c || !concerns || other->sent_to != holds->component)
            continue;
        if (other->sending ||
            (other->status == 0 &&
             mk_decode(&index, &mk_u64_type, mk_buf_bytes(&other->answer), NULL, NULL) == 0 &&
             index > mk_archive_head(door_present(holds))->index))
            return true;
    }
    return false;
}

/* {items: [{name, by, same_agent?, worker_label?, minutes_left}]}: the reservations of other
 * workers that the caller must respect. */
static void reservations_step(struct door_call *c)
{
    struct door_surface *s = door_workspace(c->door, WORKSPACE_HOLDS);
    const bool current = door_reservations_are_current(c);
    json_t *rows;

    if (s != NULL && (!door_need_time(c, s) || !door_need_names(c) || !current))
        return;
    rows = json_array();
    for (struct door_held h = {0}; s != NULL && door_holds_next(c, s, &h);) {
        json_t *row;

        if (h.is_own || h.hold.until_ms <= door_time_ms(s) ||
            (h.is_elsewhere && door_site_tag(c).n > 0))
            continue;
        row = json_pack("{s:s%,s:o,s:O*,s:I}", "name", h.name.p, h.name.n, "by",
                        door_name_of(c->door, &h.hold.holder), "worker_label",
                        door_record_worker(h.record), "minutes_left",
                        (json_int_t)mk_max(1, door_minutes_until(s, h.hold.until_ms)));
        if (h.record != NULL)
            json_object_set_new(row, "same_agent", json_true());
        json_array_append_new(rows, door_mark(c->door, row, "by", &h.hold.holder));
    }
    c->result = json_pack("{s:o}", "items", rows);
}

const struct door_tool door_reserved = {"reserved", reservations_step};

/* {names, next?}: those of all present reservations, and then in pages of those that ran out. */
static void reservations_list_names(struct door_call *c)
{
    struct door_surface *holds = door_workspace(c->door, WORKSPACE_HOLDS);
    struct door_surface *lapses = door_workspace(c->door, WORKSPACE_LAPSES);
    uint64_t index = web_get_number(c->arguments, "after");
    const struct mk_archive_status *held;
    struct workspace_lapse lapse;
    json_t *names;

    if (!c->raw || holds == NULL) {
        door_fail(c, "not_found", "the coalition has no reservations");
        return;
    }
    if (!door_need_current(c, holds) || !door_need_current(c, lapses))
        return;
    names = json_array();
    for (struct door_held h = {0}; index == 0 && door_holds_next(c, holds, &h);)
        json_array_append_new(names, json_stringn(h.name.p, h.name.n));
    held = mk_archive_status(lapses->archive);
    index = mk_max(index, mk_sub_sat(held->first, 1));
    while (index < held->last && json_array_size(names) < RESERVATIONS_NAMES_MAX) {
        if (door_decode(&lapse, lapses, &workspace_surfaces[WORKSPACE_LAPSES], ++index, &c->arena))
            json_array_append_new(names, json_stringn(lapse.name.p, lapse.name.n));
    }
    c->result = json_pack("{s:o}", "names", names);
    if (index < held->last)
        web_set_number(c->result, "next", index);
}

const struct door_tool door_reserved_names = {"reserved_names", reservations_list_names};
