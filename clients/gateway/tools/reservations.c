/* reservations.c - see reservations.h. Also the tool behind `agent check-commit`. */
#include "gateway/tools/reservations.h"

#include "gateway/calls/names.h"
#include "gateway/calls/scope.h"
#include "gateway/tools/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define INDEX_SPARE 4096u /* entries of expired records */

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
        json_object_set(index, reservations_key(web_get_str(record, "worker"), 0).text, record);
    for (size_t i = 0; i < json_array_size(names); i++)
        json_object_set(
            index,
            reservations_key(web_str(json_array_get(names, i)), web_get_number(record, "until_ms"))
                .text,
            record);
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

const json_t *door_reservation_record(struct door *d, struct mk_str name,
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

    return record != NULL ? door_scope_includes(c, web_get_str(record, "worker"))
                          : mk_peer_eq(&hold->holder, &c->door->key.peer);
}

bool door_reservations_any_for_task(const struct door_call *c)
{
    return web_has(reservations_index(c->door),
                   reservations_key(mk_str_of(door_worker(c)), 0).text);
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

/* {items: [{name, by, worker_label?, minutes_left}]}: what all other workers have reserved. */
static void reservations_step(struct door_call *c)
{
    struct door_surface *s = door_workspace(c->door, WORKSPACE_HOLDS);
    json_t *rows;

    if (s != NULL && (!door_need_time(c, s) || !door_need_names(c)))
        return;
    rows = json_array();
    for (struct door_held h = {0}; s != NULL && door_holds_next(c, s, &h);) {
        json_t *row;

        if (h.is_own || h.hold.until_ms <= door_time_ms(s))
            continue;
        row = json_pack("{s:s%,s:o,s:O*,s:I}", "name", h.name.p, h.name.n, "by",
                        door_name_of(c->door, &h.hold.holder), "worker_label",
                        json_object_get(h.record, "worker"), "minutes_left",
                        (json_int_t)mk_max(1, door_minutes_until(s, h.hold.until_ms)));
        json_array_append_new(rows, door_mark(c->door, row, "by", &h.hold.holder));
    }
    c->result = json_pack("{s:o}", "items", rows);
}

const struct door_tool door_reserved = {"reserved", reservations_step};
