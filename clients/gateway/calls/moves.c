/* moves.c - see moves.h. */
#include "gateway/calls/moves.h"

#include "gateway/calls/connection.h"
#include "gateway/calls/site.h"

#include <stdio.h>
#include <string.h>

json_t *door_record_worker(const json_t *record)
{
    return json_object_get(record, web_has(record, "moved_to") ? "moved_to" : "worker");
}

static const char *moves_label(const json_t *record)
{
    return web_str(door_record_worker(record)).p;
}

/* The newest record of each task that has moved. */
static json_t *moves_index(struct door *d)
{
    const char *key;
    json_t *record;

    if (d->workers.moves != NULL)
        return d->workers.moves;
    d->workers.moves = json_object();
    json_object_foreach(d->home.acts, key, record)
    {
        if (web_has(record, "moved_to") && web_has(record, "task"))
            json_object_set(d->workers.moves, web_get_text(record, "task"), record);
    }
    return d->workers.moves;
}

static const json_t *moves_find(struct door *d, const char *task, uint64_t fence)
{
    const json_t *record = json_object_get(moves_index(d), task);

    return record != NULL && web_get_number(record, "fence") == fence ? record : NULL;
}

struct mk_str door_moves_claimant(struct door *d, const struct mk_id *task, uint64_t fence,
                                  struct mk_str label)
{
    const json_t *record =
        json_object_size(moves_index(d)) > 0 ? moves_find(d, MK_HEX(task), fence) : NULL;

    return record != NULL ? web_str(door_record_worker(record)) : label;
}

void door_moves_renew(struct door_call *c)
{
    const char *task = web_get_text(c->record, "task");

    if (moves_find(c->door, task, web_get_number(c->record, "fence")) == NULL)
        return;
    json_object_set_new(c->record, "moved_to", json_string(door_worker(c)));
    json_object_set(moves_index(c->door), task, c->record);
}

static void moves_move(struct door *d, json_t *record, const char *worker, bool pinned)
{
    json_object_set_new(record, "moved_to", json_string(worker));
    if (pinned)
        json_object_set_new(record, "pinned", json_true());
    door_journal_append_or_defer(&d->home.acts_file, record);
    mk_list_each_of (struct door_call, c, &d->calls, node) {
        if (c->record == record)
            (void)snprintf(c->worker, sizeof c->worker, "%s", worker);
    }
    json_decref(d->workers.reservations); /* both are rebuilt when they are needed */
    json_decref(d->workers.moves);
    d->workers.reservations = d->workers.moves = NULL;
}

static bool moves_is_claim(const json_t *record)
{
    return web_is(record, "tool", "take_task") && web_get_number(record, "due") > 0;
}

static bool moves_is_reservation(const struct door *d, const json_t *record)
{
    return web_is(record, "tool", "hold") &&
           web_get_number(record, "until_ms") > mk_wall_ms(d->loop) &&
           !web_has(json_object_get(record, "outcome"), "error");
}

void door_moves_follow(struct door *d, uint64_t connection, const char *worker, bool files)
{
    const char *key;
    json_t *record;

    json_object_foreach(d->home.acts, key, record)
    {
        if (web_get_number(record, "connection") == connection && !web_has(record, "pinned") &&
            strcmp(moves_label(record), worker) != 0 &&
            (moves_is_claim(record) || (files && moves_is_reservation(d, record))))
            moves_move(d, record, worker, /* pinned= */ false);
    }
}

/* --- adopting --------------------------------------------------------------------------------- */

struct moves_state {
    bool adopted;
    size_t reservations;
};
DOOR_CALL_STATE(moves_state, NULL)

static bool moves_is_open_claim(const struct door_call *c)
{
    return c->is_duty && c->result == NULL && moves_is_claim(c->record);
}

/* A client that is still connected may be another agent, although it started in the same place. */
static bool moves_may_adopt(struct door_call *c, const json_t *claim)
{
    const struct door_connection *k = door_site_connection(c);
    const char *label = moves_label(claim);

    if (k == NULL || web_has(claim, "pinned") || strcmp(label, door_worker(c)) == 0)
        return false;
    if (door_connection_is_open(c->door, claim))
        return web_get_number(claim, "connection") == k->id;
    return strcmp(label, k->worker) == 0 || strcmp(label, k->first_worker) == 0;
}

/* A reservation is for the task that its worker took last before it, or else for the first. */
static bool moves_is_for(const struct door *d, const json_t *hold, const json_t *claim)
{
    const uint64_t hold_ms = web_get_number(hold, "at"), claim_ms = web_get_number(claim, "at");

    if (strcmp(moves_label(hold), moves_label(claim)) != 0 || web_has(hold, "pinned") ||
        web_get_number(hold, "connection") != web_get_number(claim, "connection"))
        return false;
    mk_list_each_of (const struct door_call, other, &d->calls, node) {
        const uint64_t other_ms = web_get_number(other->record, "at");

        if (moves_is_open_claim(other) && other->record != claim &&
            strcmp(door_worker(other), moves_label(claim)) == 0 &&
            (hold_ms < claim_ms ? other_ms < claim_ms : claim_ms < other_ms && other_ms <= hold_ms))
            return false;
    }
    return true;
}

static json_t *moves_find_claim(const struct door *d, const struct mk_id *task, uint64_t fence)
{
    json_t *claim = NULL;

    mk_list_each_of (const struct door_call, other, &d->calls, node) {
        if (moves_is_open_claim(other) && web_is(other->record, "task", MK_HEX(task)) &&
            web_get_number(other->record, "fence") == fence)
            claim = other->record;
    }
    return claim;
}

/* A `worktree` alone moves no claim here, since agents that work side by side may each pass their
 * own. So the caller must also name the worker that it was. */
void door_moves_advise(struct door_call *c, const struct mk_id *task, uint64_t fence,
                       const char *name)
{
    const json_t *claim = moves_find_claim(c->door, task, fence);
    const char *home = c->door->home.path, *label = moves_label(claim);

    if (claim == NULL || door_site_connection(c) == NULL || !c->request->from_shell ||
        web_has(claim, "pinned"))
        return;
    if (door_connection_is_open(c->door, claim))
        door_advise(c, "A connected client of your agent has it. Only that client can move it, by "
                       "taking it again with the new `worktree`.");
    else if (label[0] == '\0')
        door_advise(c, "Your agent took it outside git. If that was you, take it again from there, "
                       "with --worktree and the new worktree's path.");
    else
        door_advise(c,
                    mk_arena_printf(&c->arena,
                                    "Another worker of your agent has it. Leave it, unless that "
                                    "was you. To move it, run this in the new worktree: coalition "
                                    "agent do '%s' take_task %s --worker %s --worktree \"$PWD\"",
                                    strchr(home, '\'') == NULL ? home : "DIR", name, label));
}

void door_moves_adopt(struct door_call *c, const struct mk_id *task, uint64_t fence)
{
    struct door *d = c->door;
    json_t *claim = moves_find_claim(d, task, fence), *record;
    const char *key;

    if (claim == NULL || !web_has(c->arguments, "task") || !moves_may_adopt(c, claim))
        return;
    json_object_foreach(d->home.acts, key, record)
    {
        if (moves_is_reservation(d, record) && moves_is_for(d, record, claim)) {
            moves_move(d, record, door_worker(c), door_site_is_pinned(c));
            moves_state(c)->reservations++;
        }
    }
    moves_state(c)->adopted = true;
    moves_move(d, claim, door_worker(c), door_site_is_pinned(c));
}

void door_moves_report(struct door_call *c)
{
    const struct moves_state *s = moves_state(c);

    if (s->adopted)
        json_object_set_new(
            c->result, "moved",
            json_sprintf("The task%s moved to the worker \"%s\".%s",
                         s->reservations > 0 ? " and its reservations" : "", door_worker(c),
                         door_site_is_pinned(c) ? " Keep passing this `worktree`." : ""));
}
