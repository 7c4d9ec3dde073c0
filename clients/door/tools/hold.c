/* hold.c - the tool `hold`. The workspace decides; the door words what its certified copy shows.
 *
 * A hold states its end, so it needs no renewal and outlives the door. The record keeps that end,
 * which makes a resumed call the same command. */
#include "door/calls/names.h"
#include "door/tools/table.h"
#include "door/tools/workspace.h"

#include <mosaik/values.h>

#include <inttypes.h>

#define AGAIN_MS 500u /* after a conflict that the copy does not show */
#define HOLD_ANEW "You do not hold them. Call again with a new `once`, or with none."

struct hold_state {
    uint64_t again_ms; /* the age of the call at which it may send again */
};
DOOR_CALL_STATE(hold_state, NULL)

bool door_holds_next(const struct door_call *c, const struct door_surface *s, struct door_held *io)
{
    struct mk_bytes key, value;

    while (mk_archive_each(door_present(s), &io->cursor, &key, &value)) {
        if (mk_decode(&io->name, &workspace_name_type, key, NULL, NULL) == 0 &&
            mk_decode(&io->hold, &workspace_hold_type, value, NULL, NULL) == 0) {
            io->is_own = mk_peer_eq(&io->hold.holder, &c->door->key.peer);
            return true;
        }
    }
    return false;
}

json_t *door_holds_of(struct door_call *c, const struct door_surface *holds)
{
    json_t *rows = json_array();

    for (struct door_held h = {0}; door_holds_next(c, holds, &h);) {
        if (h.is_own && h.hold.until_ms > door_time_ms(holds))
            json_array_append_new(
                rows, json_pack("{s:s%,s:I,s:I}", "name", h.name.p, h.name.n, "minutes_left",
                                (json_int_t)door_minutes_until(holds, h.hold.until_ms), "fence",
                                (json_int_t)h.hold.fence));
    }
    return rows;
}

static bool hold_names(struct door_call *c, struct workspace_names *ret)
{
    json_t *given = json_object_get(c->arguments, "names");
    struct mk_str *v = mk_arena_take(&c->arena, WORKSPACE_NAMES_MAX * sizeof *v);

    *ret = (struct workspace_names){v, mk_min(json_array_size(given), WORKSPACE_NAMES_MAX)};
    for (size_t i = 0; i < ret->n; i++) {
        const char *rule =
            workspace_name_normal(&v[i], web_str(json_array_get(given, i)), &c->arena);

        if (rule != NULL)
            return door_fail(c, "argument", "names: %s", rule);
    }
    return true;
}

/* Of the holds in the way, the one that ends last. */
static bool hold_find_conflict(const struct door_call *c, const struct door_surface *s,
                               struct workspace_names names, struct door_held *ret,
                               size_t *ret_which)
{
    *ret = (struct door_held){0};
    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        for (size_t i = 0; i < names.n && !h.is_own && h.hold.until_ms > ret->hold.until_ms; i++) {
            if (workspace_names_overlap(names.v[i], h.name)) {
                *ret = h;
                *ret_which = i;
            }
        }
    }
    return ret->hold.until_ms > 0;
}

static void hold_refuse(struct door_call *c, const struct door_surface *s,
                        const struct door_held *by, struct mk_str wanted)
{
    const struct mk_head *head = mk_archive_head(door_present(s));
    const uint64_t minutes = mk_max(1, door_minutes_until(s, by->hold.until_ms));
    json_t *holder = door_name_of(c->door, &by->hold.holder);
    json_t *name = json_stringn(by->name.p, by->name.n);

    door_act_settle(c);
    door_fail(c, "stale",
              "names: %s holds what overlaps %.*s for %" PRIu64 " min more; you got none",
              json_string_value(holder), (int)wanted.n, wanted.p, minutes);
    door_advise(c, "Do not edit it yet. A new call with wait_s waits until it is free; or do other "
                   "work, or write to the holder.");
    json_object_update_new(json_object_get(c->result, "error"),
                           json_pack("{s:o,s:I,s:I,s:o,s:o}", "held_by", holder, "minutes_left",
                                     (json_int_t)minutes, "until_ms", (json_int_t)by->hold.until_ms,
                                     "ref", door_ref(s->name, head->index, &head->commit),
                                     "untrusted", door_shown(name, WORKSPACE_NAME_MAX, "")));
    json_decref(name);
}

static void hold_conclude(struct door_call *c, const struct door_surface *s,
                          struct workspace_names names, bool takes)
{
    const struct mk_head *head = mk_archive_head(door_present(s));
    struct workspace_hold hold;
    struct mk_bytes value;
    uint64_t fence = 0;

    for (size_t i = 0; takes && i < names.n; i++) {
        struct mk_bytes key = mk_encode_in(&c->arena, &workspace_name_type, &names.v[i]);

        if (mk_archive_get(door_present(s), key, &value) != 0 ||
            mk_decode(&hold, &workspace_hold_type, value, NULL, NULL) != 0 ||
            !mk_peer_eq(&hold.holder, &c->door->key.peer)) {
            door_act_settle(c);
            door_fail(c, "stale", "names: the hold has ended already");
            door_advise(c, HOLD_ANEW);
            return;
        }
        fence = mk_max(fence, hold.fence);
    }
    c->result =
        json_pack("{s:o,s:o*,s:o}", "ref", door_ref(s->name, head->index, &head->commit), "fence",
                  takes ? json_integer((json_int_t)fence) : NULL, "holds", door_holds_of(c, s));
}

static void hold_send(struct door_call *c, struct door_surface *s, struct workspace_names names,
                      uint64_t ms)
{
    struct workspace_command command = {workspace_command_Release, .u.release = {names}};
    /* The minutes count from the try that succeeds, however long the call has waited. */
    const uint64_t until_ms =
        c->resumed ? web_get_number(c->record, "until_ms") : door_time_ms(s) + ms;

    if (ms > 0)
        command = (struct workspace_command){workspace_command_Take, .u.take = {names, until_ms}};
    if (ms > 0 && until_ms <= door_time_ms(s)) {
        door_act_settle(c);
        door_fail(c, "stale", "minutes: they have passed since the first call");
        door_advise(c, HOLD_ANEW);
    } else if (door_act_begin(c, json_pack("{s:I}", "until_ms", (json_int_t)until_ms), NULL)) {
        door_send(c, s->component, &workspace_command_type, &command);
    }
}

static struct door_surface *hold_target(const struct door *d)
{
    return door_workspace(d, WORKSPACE_HOLDS);
}

static void hold_step(struct door_call *c)
{
    struct door_surface *s = hold_target(c->door);
    const uint64_t ms = door_extra(c, "ms") != NULL
                            ? (uint64_t)json_integer_value(door_extra(c, "ms"))
                            : web_get_number(c->arguments, "minutes") * DOOR_MINUTE_MS;
    const uint64_t wait_ms = COA_SECOND_MS * web_get_number(c->arguments, "wait_s");
    const bool waits = door_before(c, wait_ms), named = door_need_names(c);
    struct workspace_names names;
    struct door_held conflict;
    uint64_t version;
    size_t which = 0;
    bool taken;

    c->limit_ms = wait_ms + c->door->timeout_ms;
    if (!hold_names(c, &names) || !door_need_time(c, s))
        return;
    if (c->sent && c->status != MK_ESTALE) {
        if (door_workspace_shows(c, s, &version))
            hold_conclude(c, s, names, ms > 0);
        return;
    }
    taken = ms > 0 && hold_find_conflict(c, s, names, &conflict, &which);
    if (taken && waits && conflict.hold.until_ms > door_time_ms(s))
        return;
    if (taken && !waits && c->sent) {
        if (named)
            hold_refuse(c, s, &conflict, names.v[which]);
    } else if (!c->sent || !door_before(c, hold_state(c)->again_ms)) {
        hold_state(c)->again_ms = c->elapsed_ms + AGAIN_MS;
        hold_send(c, s, names, ms);
    }
}

static bool hold_refresh(struct door_call *c, json_t *io)
{
    struct door_surface *holds = door_workspace(c->door, WORKSPACE_HOLDS);
    bool coming = false;

    json_object_del(io, "holds");
    if (door_peek(c->door, holds, &coming) != NULL)
        json_object_set_new(io, "holds", door_holds_of(c, holds));
    return !coming || door_patience_ended(c);
}

const struct door_tool door_hold = {"hold", hold_step, hold_target, .refresh = hold_refresh};
