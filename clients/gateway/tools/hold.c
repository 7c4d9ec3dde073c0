/* hold.c - the tool `hold`. The workspace decides; the door words what its certified copy shows.
 *
 * A hold states its end, so it outlives the gateway. The record keeps that end, which makes a
 * resumed call the same command. Only a hold that goes with a claim is renewed (tasks/claims.h). */
#include "gateway/calls/connection.h"
#include "gateway/calls/moves.h"
#include "gateway/calls/names.h"
#include "gateway/calls/site.h"
#include "gateway/tools/hook_warning.h"
#include "gateway/tools/table.h"
#include "gateway/tools/worktrees.h"
#include "gateway/tools/reservations.h"
#include "gateway/tools/tasks/claims.h"

#include <mosaik/values.h>

#include <inttypes.h>
#include <stdio.h>

#define AGAIN_MS 500u /* after a conflict that the copy does not show */
#define HOLD_ANEW "You do not hold them. Call again with a new `once`, or with none."

struct hold_state {
    uint64_t again_ms; /* the age of the call at which it may send again */
    bool partial;      /* its last Release could not name all */
    bool untimed;      /* the caller left out `minutes` */
};
DOOR_CALL_STATE(hold_state, NULL)

/* Completes *io from a value of `repository_holds`. False: that names no repository. */
static bool hold_read_repository(const struct door_call *c, struct door_held *io,
                                 struct mk_bytes bytes)
{
    struct workspace_repository_hold value;
    struct mk_arena a = {0};
    const bool known = mk_decode(&value, &workspace_repository_hold_type, bytes, &a, NULL) == 0 &&
                       workspace_repository_is_known(&value.repository);

    if (known) {
        const struct workspace_repository own = door_reservations_repository(c, &a);
        const struct workspace_repository *r = &value.repository;

        io->hold = value.hold;
        io->is_elsewhere = workspace_repositories_differ(&own, r);
        if (r->name.n > 0)
            (void)snprintf(io->repository, sizeof io->repository, "%.*s", (int)r->name.n,
                           r->name.p);
        else
            (void)snprintf(io->repository, sizeof io->repository, "%08" PRIx32, r->roots.v[0]);
    }
    mk_arena_done(&a);
    return known;
}

static bool hold_look_up(const struct door_surface *s, struct mk_bytes *ret,
                         const struct mk_type *key_type, const void *key)
{
    struct mk_arena a = {0};
    const bool found = mk_archive_get(door_present(s), mk_encode_in(&a, key_type, key), ret) == 0;

    mk_arena_done(&a);
    return found;
}

/* The next entry of `holds`. placed is the copy of `repository_holds`, or NULL. */
static bool hold_next_listed(const struct door_call *c, const struct door_surface *s,
                             const struct door_surface *placed, struct door_held *io)
{
    struct mk_bytes key, value;

    *io = (struct door_held){io->cursor};
    while (mk_archive_each(door_present(s), &io->cursor, &key, &value)) {
        if (mk_decode(&io->name, &workspace_name_type, key, NULL, NULL) != 0 ||
            mk_decode(&io->hold, &workspace_hold_type, value, NULL, NULL) != 0)
            continue;
        if (placed == NULL ||
            !hold_look_up(placed, &value, &workspace_hold_key_type,
                          &(struct workspace_hold_key){io->name, io->hold.fence}) ||
            hold_read_repository(c, io, value))
            return true;
    }
    *io = (struct door_held){.past_holds = true};
    return false;
}

static bool hold_is_listed(const struct door_surface *s, const struct workspace_hold_key *key)
{
    struct workspace_hold hold;
    struct mk_bytes value;

    return hold_look_up(s, &value, &workspace_name_type, &key->name) &&
           mk_decode(&hold, &workspace_hold_type, value, NULL, NULL) == 0 &&
           hold.fence == key->fence;
}

/* `holds` has one entry for a name, even if that is reserved in several repositories. */
static bool hold_next_unlisted(const struct door_call *c, const struct door_surface *s,
                               const struct door_surface *placed, struct door_held *io)
{
    struct workspace_hold_key key;
    struct mk_bytes key_bytes, value;

    while (mk_archive_each(door_present(placed), &io->cursor, &key_bytes, &value)) {
        if (mk_decode(&key, &workspace_hold_key_type, key_bytes, NULL, NULL) == 0 &&
            !hold_is_listed(s, &key) && hold_read_repository(c, io, value)) {
            io->name = key.name;
            return true;
        }
    }
    return false;
}

/* `holds` comes first, since its order depends only on the names. */
bool door_holds_next(const struct door_call *c, const struct door_surface *s, struct door_held *io)
{
    const struct door_surface *placed = door_workspace(c->door, WORKSPACE_REPOSITORY_HOLDS);
    const bool has_copy = placed != NULL && door_has_part(placed, DOOR_WHOLE) &&
                          mk_archive_status(placed->archive)->error == 0;
    const bool found = (!io->past_holds && hold_next_listed(c, s, has_copy ? placed : NULL, io)) ||
                       (has_copy && hold_next_unlisted(c, s, placed, io));

    if (found) {
        io->record = door_reservation_record(c->door, io->name, &io->hold);
        io->is_own = door_reservation_is_own(c, io->name, &io->hold);
    }
    return found;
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

/* The fence of the worker's hold of that name in its repository; 0: it has none. */
static uint64_t hold_own_fence(const struct door_call *c, const struct door_surface *s,
                               struct mk_str name)
{
    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        if (h.is_own && !h.is_elsewhere && mk_str_eq(h.name, name))
            return h.hold.fence;
    }
    return 0;
}

struct hold_conflict {
    struct door_held with;
    struct mk_str wanted;
    /* The workspace would not refuse it: the holder is another of the agent's workers, or has the
     * name in another form of Unicode. */
    bool is_local;
};

/* Of the holds in the way, the one that ends last. A local one comes first. */
static bool hold_find_conflict(struct door_call *c, const struct door_surface *s,
                               struct workspace_names names, struct hold_conflict *ret)
{
    *ret = (struct hold_conflict){0};
    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        const struct mk_str composed = door_name_composed(&c->arena, h.name);

        if (h.is_own || (h.is_elsewhere && door_site_tag(c).n > 0))
            continue;
        for (size_t i = 0; i < names.n; i++) {
            const struct mk_str wanted = door_name_composed(&c->arena, names.v[i]);
            const bool as_written = workspace_names_conflict(names.v[i], h.name);
            const bool is_local = h.record != NULL || !as_written;

            if (!as_written &&
                ((mk_str_eq(wanted, names.v[i]) && mk_str_eq(composed, h.name)) ||
                 h.hold.until_ms <= door_time_ms(s) || !workspace_names_conflict(wanted, composed)))
                continue;
            if ((is_local == ret->is_local ? h.hold.until_ms > ret->with.hold.until_ms
                                           : is_local) &&
                !(h.is_elsewhere && hold_own_fence(c, s, names.v[i]) != 0))
                *ret = (struct hold_conflict){h, names.v[i], is_local};
        }
    }
    return ret->with.hold.until_ms > 0;
}

static const char *hold_advice(struct door_call *c, const struct door_held *by)
{
    if (door_site_is_pinned(c) && !web_has(by->record, "pinned") && by->record != NULL &&
        web_get_number(by->record, "connection") == door_site_connection(c)->id)
        return "Your client has reserved it without `worktree`. If that was you, take your task "
               "again with `worktree`, which moves its files; or first release it without "
               "`worktree`.";
    if (by->record != NULL)
        return "Another worker of your agent has reserved it. If "
               "these are steps of one job, give them all the same --worker. Otherwise a new call "
               "with wait_s waits until it is free.";
    return "Do not edit it yet. A new call with wait_s waits until it is free; or do other work, "
           "or write to the holder.";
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
              "names: `held_by` holds what overlaps %.*s for %" PRIu64 " min more; you got none",
              (int)wanted.n, wanted.p, minutes);
    door_advise(c, hold_advice(c, by));
    json_object_update_new(json_object_get(c->result, "error"),
                           json_pack("{s:o,s:I,s:I,s:o,s:o}", "held_by", holder, "minutes_left",
                                     (json_int_t)minutes, "until_ms", (json_int_t)by->hold.until_ms,
                                     "ref", door_ref(s->name, head->index, &head->commit),
                                     "untrusted", door_shown(name, WORKSPACE_NAME_MAX, "")));
    door_mark(c->door, json_object_get(c->result, "error"), "held_by", &by->hold.holder);
    json_object_set(json_object_get(c->result, "error"), "worker_label",
                    door_record_worker(by->record));
    json_decref(name);
}

static void hold_conclude(struct door_call *c, const struct door_surface *s,
                          struct workspace_names names, bool takes)
{
    const struct mk_head *head = mk_archive_head(door_present(s));
    uint64_t fence = 0;

    for (size_t i = 0; takes && i < names.n; i++) {
        const uint64_t own = hold_own_fence(c, s, names.v[i]);

        if (own == 0) {
            door_act_settle(c);
            door_fail(c, "stale", "names: the hold has ended already");
            door_advise(c, HOLD_ANEW);
            return;
        }
        fence = mk_max(fence, own);
    }
    c->result =
        json_pack("{s:o,s:o*,s:o}", "ref", door_ref(s->name, head->index, &head->commit), "fence",
                  takes ? json_integer((json_int_t)fence) : NULL, "holds", door_holds_of(c, s));
    door_hook_warning_add(c);
    if (takes)
        door_worktrees_warn_if_shared(c);
}

static bool hold_names_have(struct workspace_names names, struct mk_str name)
{
    for (size_t i = 0; i < names.n; i++) {
        if (mk_str_eq(names.v[i], name))
            return true;
    }
    return false;
}

/* It must not end what another worker has, or what this one has in another repository.  */
static void hold_release(struct door_call *c, struct door_surface *s, struct workspace_names names)
{
    struct door_held *own = mk_arena_take(&c->arena, WORKSPACE_NAMES_MAX * sizeof *own);
    struct workspace_command command = {workspace_command_Release, .u.release = {names}};
    const bool all = hold_names_have(names, MK_STR("**"));
    bool spares = false;
    size_t n = 0;

    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        if (!mk_peer_eq(&h.hold.holder, &c->door->key.peer) ||
            (!all && !hold_names_have(names, h.name)))
            continue;
        if ((!h.is_own &&
             (all || !door_may_end_work_of(c, web_str(door_record_worker(h.record))))) ||
            (!all && h.is_elsewhere && door_site_tag(c).n > 0))
            spares = true;
        else if (n++ < WORKSPACE_NAMES_MAX)
            own[n - 1] = h;
    }
    hold_state(c)->partial = spares && n > WORKSPACE_NAMES_MAX;
    if (spares)
        command = door_reservations_release(own, mk_min(n, WORKSPACE_NAMES_MAX), &c->arena);
    if (!door_act_begin(c, json_object(), NULL))
        return;
    if (!spares || n > 0)
        door_send(c, s->component, &workspace_command_type, &command);
    else
        hold_conclude(c, s, names, /* takes= */ false);
}

static json_t *hold_note(struct door_call *c, struct workspace_take take)
{
    /* A program's reservation may guard other work that runs beside its task, so it outlasts that.
     */
    const bool for_task = !c->raw && door_worker_has_claim(c);
    json_t *names = json_array();

    for (size_t i = 0; i < take.names.n; i++)
        json_array_append_new(names, json_stringn(take.names.v[i].p, take.names.v[i].n));
    return json_pack("{s:I,s:o,s:s,s:o*,s:o*}", "until_ms", (json_int_t)take.until_ms, "names",
                     names, "worker", door_worker(c), "for_task", for_task ? json_true() : NULL,
                     "renews", for_task && hold_state(c)->untimed ? json_true() : NULL);
}

/* A record is found by name and end, so two workers that have one name in different repositories
 * need different ends. */
static uint64_t hold_distinct_end(struct door_call *c, struct workspace_names names,
                                  uint64_t until_ms)
{
    struct workspace_hold hold = {c->door->key.peer, until_ms};

    for (size_t i = 0; i < names.n;) {
        const json_t *other = door_reservation_record(c->door, names.v[i++], &hold);

        if (other != NULL && !mk_str_is(web_str(door_record_worker(other)), door_worker(c))) {
            hold.until_ms++;
            i = 0;
        }
    }
    return hold.until_ms;
}

static struct workspace_command hold_command(struct door_call *c, struct workspace_take take)
{
    const struct workspace_take_in in = {take, door_reservations_repository(c, &c->arena),
                                         door_site_tag(c).n > 0};

    if (workspace_repository_is_known(&in.repository) &&
        door_repository_holds(c, &(bool){false}) != NULL)
        return (struct workspace_command){workspace_command_TakeIn, .u.take_in = in};
    return (struct workspace_command){workspace_command_Take, .u.take = take};
}

static void hold_take(struct door_call *c, struct door_surface *s, struct workspace_names names,
                      uint64_t ms)
{
    /* The minutes count from the try that succeeds, however long the call has waited. */
    const struct workspace_take take = {
        names, c->resumed ? web_get_number(c->record, "until_ms")
                          : hold_distinct_end(c, names, door_time_ms(s) + ms)};
    const struct workspace_command command = hold_command(c, take);

    if (take.until_ms <= door_time_ms(s)) {
        door_act_settle(c);
        door_fail(c, "stale", "minutes: they have passed since the first call");
        door_advise(c, HOLD_ANEW);
    } else if (door_act_begin(c, hold_note(c, take), NULL)) {
        door_reservations_note(c->door, c->record);
        door_send(c, s->component, &workspace_command_type, &command);
    }
}

static struct door_surface *hold_target(const struct door *d)
{
    return door_workspace(d, WORKSPACE_HOLDS);
}

/* The command that gives these names, which share a record with `first`, another end. */
static struct workspace_command hold_renewal(struct door_call *c, const struct door_held *first,
                                             struct workspace_take take)
{
    const struct door_surface *placed = door_workspace(c->door, WORKSPACE_REPOSITORY_HOLDS);
    struct workspace_repository_hold value;
    struct mk_bytes bytes;

    if (first->repository[0] != '\0' &&
        hold_look_up(placed, &bytes, &workspace_hold_key_type,
                     &(struct workspace_hold_key){first->name, first->hold.fence}) &&
        mk_decode(&value, &workspace_repository_hold_type, bytes, &c->arena, NULL) == 0)
        return (struct workspace_command){workspace_command_TakeIn,
                                          .u.take_in = {take, value.repository, true}};
    return (struct workspace_command){workspace_command_Take, .u.take = take};
}

bool door_reservations_renew(struct door_call *c, uint64_t least_ms, uint64_t until_ms)
{
    struct door_surface *s = hold_target(c->door);
    struct mk_str names[WORKSPACE_NAMES_MAX];
    struct workspace_take take = {{names, 0}};
    struct workspace_command command;
    struct door_held first = {0};
    json_t *record;

    if (s == NULL || door_peek(c->door, s, &(bool){false}) == NULL ||
        !door_reservations_are_current(c) || door_reservations_are_changing(c, s))
        return false;
    for (struct door_held h = {0}; take.names.n < MK_COUNT(names) && door_holds_next(c, s, &h);) {
        if (!h.is_own || !web_has(h.record, "renews") || h.hold.until_ms >= least_ms ||
            h.hold.until_ms <= door_time_ms(s) || (take.names.n > 0 && h.record != first.record))
            continue;
        first = take.names.n == 0 ? h : first;
        names[take.names.n++] = h.name;
    }
    if (take.names.n == 0 || !door_offers(c->door, door_hold.name))
        return false;
    record = door_reservation_record(c->door, first.name, &first.hold);
    /* An earlier attempt may still be applied, so this one states the same end. */
    if (web_get_number(record, "until_ms") == first.hold.until_ms) {
        web_set_number(record, "before_ms", first.hold.until_ms);
        web_set_number(record, "until_ms", hold_distinct_end(c, take.names, until_ms));
        door_journal_append_or_defer(&c->door->home.acts_file, record);
        door_reservations_note(c->door, record);
    }
    take.until_ms = web_get_number(record, "until_ms");
    command = hold_renewal(c, &first, take);
    door_send(c, s->component, &workspace_command_type, &command);
    return true;
}

/* Ends the reservations of these names that the member in `holder` has. Which of another member's
 * workers has one is known only to its gateway, so there a worker's name stands for the member. */
static void hold_revoke(struct door_call *c, struct door_surface *s, struct workspace_names names)
{
    const struct mk_str name = mk_str_trim(web_get_str(c->arguments, "holder"));
    const struct mk_str worker = door_address_of(name).worker;
    struct workspace_hold_key *keys = mk_arena_take(&c->arena, WORKSPACE_NAMES_MAX * sizeof *keys);
    struct mk_peer holder;
    size_t n = 0;

    if (!door_peer_named(c->door, &holder, name)) {
        door_fail(c, "not_found", "holder: no member has that name; coalition_overview lists them");
        return;
    }
    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        if (mk_peer_eq(&h.hold.holder, &holder) &&
            (hold_names_have(names, MK_STR("**")) || hold_names_have(names, h.name)) &&
            (worker.n == 0 || h.record == NULL ||
             mk_str_eq(web_str(door_record_worker(h.record)), worker)) &&
            n++ < WORKSPACE_NAMES_MAX)
            keys[n - 1] = (struct workspace_hold_key){h.name, h.hold.fence};
    }
    hold_state(c)->partial = n > WORKSPACE_NAMES_MAX;
    if (n == 0 && c->record == NULL)
        door_fail(
            c, "not_found",
            "names: that holder has reserved none of them; name them as coalition_overview does");
    else if (n == 0)
        hold_conclude(c, s, names, /* takes= */ false);
    else if (door_act_begin(c, json_object(), NULL))
        door_send(
            c, s->component, &workspace_command_type,
            &(struct workspace_command){workspace_command_Revoke,
                                        .u.revoke = {{keys, mk_min(n, WORKSPACE_NAMES_MAX)}}});
}

/* Ending another's reservation is an owner's decision, so models are not offered `holder`. */
static bool hold_check_holder(struct door_call *c, uint64_t ms)
{
    if (!web_has(c->arguments, "holder"))
        return true;
    if (c->request != NULL && !c->request->from_shell)
        return door_fail(c, "argument",
                         "holder: only `coalition agent do` takes it; ask your owner");
    return ms == 0 || door_fail(c, "argument", "holder: it ends reservations, so pass --minutes 0");
}

static void hold_step(struct door_call *c)
{
    struct door_surface *s = hold_target(c->door);
    const uint64_t ms = door_extra(c, "ms") != NULL
                            ? (uint64_t)json_integer_value(door_extra(c, "ms"))
                            : web_get_number(c->arguments, "minutes") * DOOR_MINUTE_MS;
    const uint64_t wait_ms = COA_SECOND_MS * web_get_number(c->arguments, "wait_s");
    const bool waits = door_before(c, wait_ms), named = door_need_names(c);
    const bool current = door_reservations_are_current(c);
    const bool knows_hook = ms == 0 || door_hook_warning_is_ready(c);
    struct workspace_names names;
    struct hold_conflict conflict;
    uint64_t version;
    bool taken;

    c->limit_ms = wait_ms + c->door->timeout_ms;
    if (!hold_names(c, &names) || !hold_check_holder(c, ms) || !door_need_time(c, s) || !current ||
        !knows_hook)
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
        if (!web_has(c->arguments, "holder"))
            hold_release(c, s, names);
        else if (named)
            hold_revoke(c, s, names);
        return;
    }
    taken = hold_find_conflict(c, s, names, &conflict);
    if (taken && waits && (conflict.is_local || conflict.with.hold.until_ms > door_time_ms(s)))
        return;
    if (taken && !waits && (c->sent || conflict.is_local)) {
        if (named)
            hold_refuse(c, s, &conflict.with, conflict.wanted);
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
    door_repository_holds(c, &coming);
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
