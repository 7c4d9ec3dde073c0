/* hold.c - the tool `hold`. The workspace decides; the door words what its certified copy shows.
 *
 * A hold states its end, so it needs no renewal and outlives the door. The record keeps that end,
 * which makes a resumed call the same command. */
#include "gateway/calls/names.h"
#include "gateway/calls/scope.h"
#include "gateway/tools/table.h"
#include "gateway/tools/reservations.h"
#include "gateway/tools/tasks/claims.h"

#include <mosaik/values.h>

#include <inttypes.h>

#define AGAIN_MS 500u /* after a conflict that the copy does not show */
#define HOLD_ANEW "You do not hold them. Call again with a new `once`, or with none."

struct hold_state {
    uint64_t again_ms; /* the age of the call at which it may send again */
    bool partial;      /* its last Release could not name all */
    bool untimed;      /* the caller left out `minutes` */
};
DOOR_CALL_STATE(hold_state, NULL)

bool door_holds_next(const struct door_call *c, const struct door_surface *s, struct door_held *io)
{
    struct mk_bytes key, value;

    while (mk_archive_each(door_present(s), &io->cursor, &key, &value)) {
        if (mk_decode(&io->name, &workspace_name_type, key, NULL, NULL) == 0 &&
            mk_decode(&io->hold, &workspace_hold_type, value, NULL, NULL) == 0) {
            io->is_own = door_reservation_is_own(c, io->name, &io->hold);
            io->record = door_reservation_record(c->door, io->name, &io->hold);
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

/* Of the holds in the way, the one that ends last. One of the agent's other workers comes first,
 * since the workspace would not refuse that. */
static bool hold_find_conflict(const struct door_call *c, const struct door_surface *s,
                               struct workspace_names names,
                               bool (*overlap)(struct mk_str, struct mk_str), struct door_held *ret,
                               size_t *ret_which)
{
    *ret = (struct door_held){0};
    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        const bool precedes = (h.record != NULL) == (ret->record != NULL)
                                  ? h.hold.until_ms > ret->hold.until_ms
                                  : h.record != NULL;

        for (size_t i = 0; i < names.n && !h.is_own && precedes; i++) {
            if (overlap(names.v[i], h.name)) {
                *ret = h;
                *ret_which = i;
                break;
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
    const char *label = web_get_text(by->record, "worker");
    json_t *name = json_stringn(by->name.p, by->name.n);

    door_act_settle(c);
    door_fail(c, "stale",
              "names: %s%s%s holds what overlaps %.*s for %" PRIu64 " min more; you got none",
              json_string_value(holder), label[0] != '\0' ? "/" : "", label, (int)wanted.n,
              wanted.p, minutes);
    door_advise(c, "Do not edit it yet. A new call with wait_s waits until it is free; or do other "
                   "work, or write to the holder.");
    json_object_update_new(json_object_get(c->result, "error"),
                           json_pack("{s:o,s:I,s:I,s:o,s:o}", "held_by", holder, "minutes_left",
                                     (json_int_t)minutes, "until_ms", (json_int_t)by->hold.until_ms,
                                     "ref", door_ref(s->name, head->index, &head->commit),
                                     "untrusted", door_shown(name, WORKSPACE_NAME_MAX, "")));
    door_mark(c->door, json_object_get(c->result, "error"), "held_by", &by->hold.holder);
    json_object_set(json_object_get(c->result, "error"), "worker_label",
                    json_object_get(by->record, "worker"));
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
            !door_reservation_is_own(c, names.v[i], &hold)) {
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

static bool hold_names_have(struct workspace_names names, struct mk_str name)
{
    for (size_t i = 0; i < names.n; i++) {
        if (mk_str_eq(names.v[i], name))
            return true;
    }
    return false;
}

/* The names to release without ending what another worker has. Programs without workers reserve in
 * one place and release in another, so for them the exact name counts. */
static struct workspace_names hold_releasable(struct door_call *c, const struct door_surface *s,
                                              struct workspace_names names)
{
    struct mk_str *own = mk_arena_take(&c->arena, WORKSPACE_NAMES_MAX * sizeof *own);
    const bool all = hold_names_have(names, MK_STR("**"));
    bool spares = false;
    size_t n = 0;

    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        if (!mk_peer_eq(&h.hold.holder, &c->door->key.peer) ||
            (!all && !hold_names_have(names, h.name)))
            continue;
        if (!h.is_own && (all || !door_scope_may_end(c, web_get_str(h.record, "worker"))))
            spares = true;
        else if (n++ < WORKSPACE_NAMES_MAX)
            own[n - 1] = h.name;
    }
    hold_state(c)->partial = spares && n > WORKSPACE_NAMES_MAX;
    return spares ? (struct workspace_names){own, mk_min(n, WORKSPACE_NAMES_MAX)} : names;
}

static void hold_release(struct door_call *c, struct door_surface *s, struct workspace_names names)
{
    const struct workspace_command command = {workspace_command_Release,
                                              .u.release = {hold_releasable(c, s, names)}};

    if (!door_act_begin(c, json_object(), NULL))
        return;
    if (command.u.release.names.n > 0)
        door_send(c, s->component, &workspace_command_type, &command);
    else
        hold_conclude(c, s, names, /* takes= */ false);
}

/* A program's reservation may guard other work that runs beside its task, so it outlasts that. So
 * may one for a stated time, such as for the merge after the task. */
static bool hold_ends_with_task(struct door_call *c)
{
    const enum door_worker_rules rules = door_scope_rules(c);

    return !c->raw && door_worker_has_claim(c) &&
           (rules == DOOR_WORKERS_0_4 || (rules == DOOR_WORKERS_MIXED && hold_state(c)->untimed));
}

static json_t *hold_note(struct door_call *c, struct workspace_take take)
{
    json_t *names = json_array();

    for (size_t i = 0; i < take.names.n; i++)
        json_array_append_new(names, json_stringn(take.names.v[i].p, take.names.v[i].n));
    return json_pack("{s:I,s:o,s:s,s:o*}", "until_ms", (json_int_t)take.until_ms, "names", names,
                     "worker", door_worker(c), "for_task",
                     hold_ends_with_task(c) ? json_true() : NULL);
}

static void hold_take(struct door_call *c, struct door_surface *s, struct workspace_names names,
                      uint64_t ms)
{
    /* The minutes count from the try that succeeds, however long the call has waited. */
    const struct workspace_take take = {names, c->resumed ? web_get_number(c->record, "until_ms")
                                                          : door_time_ms(s) + ms};

    if (take.until_ms <= door_time_ms(s)) {
        door_act_settle(c);
        door_fail(c, "stale", "minutes: they have passed since the first call");
        door_advise(c, HOLD_ANEW);
    } else if (door_act_begin(c, hold_note(c, take), NULL)) {
        door_reservations_note(c->door, c->record);
        door_send(c, s->component, &workspace_command_type,
                  &(struct workspace_command){workspace_command_Take, .u.take = take});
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
        if (!door_workspace_shows(c, s, &version))
            return;
        if (!hold_state(c)->partial) {
            hold_conclude(c, s, names, ms > 0);
            return;
        }
    }
    if (door_reservations_are_changing(c, s))
        return;
    if (ms == 0) {
        hold_release(c, s, names);
        return;
    }
    /* A workspace before revision 2 refuses more names. */
    taken = hold_find_conflict(c, s, names, workspace_names_conflict, &conflict, &which) ||
            (c->sent && !waits &&
             hold_find_conflict(c, s, names, workspace_names_overlap, &conflict, &which));
    if (taken && waits && (conflict.record != NULL || conflict.hold.until_ms > door_time_ms(s)))
        return;
    if (taken && !waits && (c->sent || conflict.record != NULL)) {
        if (named)
            hold_refuse(c, s, &conflict, names.v[which]);
    } else if (!c->sent || !door_before(c, hold_state(c)->again_ms)) {
        hold_state(c)->again_ms = c->elapsed_ms + AGAIN_MS;
        hold_take(c, s, names, ms);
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

static void hold_prepare(struct door_call *c, const json_t *given)
{
    const json_t *minutes = json_object_get(given, "minutes");

    hold_state(c)->untimed = !json_is_number(minutes) && web_str(minutes).n == 0;
}

const struct door_tool door_hold = {
    "hold",          hold_step, hold_target, .prepare = hold_prepare, .refresh = hold_refresh,
    .acquires = true};
