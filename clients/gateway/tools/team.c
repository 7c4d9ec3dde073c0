/* team.c - the members of a society and what each is working on, for `overview` (workspace.h). */
#include "gateway/calls/key_changes.h"
#include "gateway/calls/member_list.h"
#include "gateway/calls/moves.h"
#include "gateway/calls/names.h"
#include "gateway/tools/reservations.h"
#include "gateway/tools/workspace.h"
#include "gateway/tools/tasks/tasks.h"

#define TEAM_BYTES 2500u /* the list is full after the row that passes this */
#define EACH_MAX 4u      /* tasks, and holds, that a row names */
#define HOLD_CHARACTERS 60u

/* The member of an object under that key, which begins as `fresh` (taken). */
static json_t *team_at(json_t *object, const char *key, json_t *fresh)
{
    if (!web_has(object, key))
        json_object_set(object, key, fresh);
    json_decref(fresh);
    return json_object_get(object, key);
}

/* Appends the value (taken) to a list of `in`, or counts it in the row's `more`. */
static void team_add(json_t *row, json_t *in, const char *key, json_t *value)
{
    json_t *list = team_at(in, key, json_array());

    if (json_array_size(list) < EACH_MAX)
        json_array_append(list, value);
    else
        web_set_number(row, "more", web_get_number(row, "more") + 1);
    json_decref(value);
}

static void team_add_tasks(json_t *rows, const struct door_board *v)
{
    for (size_t i = 0; i < v->copy.n; i++) {
        const struct board_card *card = &v->copy.cards[i];

        if (board_stage_at(card, v->copy.now_ms) == board_stage_Held) {
            json_t *row = team_at(rows, MK_HEX(&card->worker.v), json_object());
            const struct board_detail detail = board_copy_detail(&v->copy, &card->id);
            json_t *task = door_task_name(card);

            if (detail.worker.some && detail.worker.v.n > 0 &&
                board_label_is_valid(detail.worker.v) &&
                json_array_size(json_object_get(row, "tasks")) < EACH_MAX)
                json_object_set_new(team_at(row, "worker_labels", json_object()), web_str(task).p,
                                    json_text(door_moves_claimant(v->call->door, &card->id,
                                                                  card->fence, detail.worker.v)));
            team_add(row, row, "tasks", task);
        }
    }
}

static void team_add_holds(json_t *rows, const struct door_call *c, const struct door_surface *s)
{
    for (struct door_held h = {0}; door_holds_next(c, s, &h);) {
        if (h.hold.until_ms > door_time_ms(s)) {
            json_t *row = team_at(rows, MK_HEX(&h.hold.holder), json_object());
            json_t *name = json_stringn(h.name.p, h.name.n);

            team_add(row, team_at(row, "untrusted", json_object()), "holds",
                     door_shown(name, HOLD_CHARACTERS, s->name));
            json_decref(name);
        }
    }
}

static void team_add_idle(json_t *rows, struct door *d, bool former)
{
    json_t *names = door_names_all(d);
    struct mk_peer peer;

    for (size_t i = 0; i < json_array_size(names); i++) {
        if (door_peer_named(d, &peer, web_str(json_array_get(names, i))) &&
            (door_former_state(d, &peer) != NULL) == former)
            team_at(rows, MK_HEX(&peer), json_object());
    }
    json_decref(names);
}

static json_t *team_list(struct door *d, json_t *rows)
{
    json_t *list = json_array(), *row;
    struct mk_peer peer;
    const char *hex;

    json_object_foreach(rows, hex, row)
    {
        json_t *named;

        if (door_size(list) >= TEAM_BYTES || mk_peer_unhex(&peer, mk_str_of(hex)) != 0)
            break;
        named = json_pack("{s:o}", "name", door_name_of(d, &peer));
        json_object_update_new(named, door_member_marks(d, &peer));
        json_object_update(named, row);
        json_array_append_new(list, named);
    }
    return list;
}

bool door_team(struct door_call *c, json_t **ret)
{
    struct door *d = c->door;
    struct door_surface *names = door_surface_like(&d->catalog, NULL, &door_names_spec);
    struct door_surface *holds = door_workspace(d, WORKSPACE_HOLDS), *traces = door_board_traces(d);
    bool coming, has_names, has_holds, has_tasks, whole;
    struct door_board board;
    json_t *rows; /* by key, those at work first */

    if (names == NULL || d->home.component == NULL)
        return true;
    coming = !door_need_member_list(c);
    has_names = door_peek(d, names, &coming) != NULL;
    has_holds = door_peek(d, holds, &coming) != NULL;
    door_repository_holds(c, &coming);
    has_tasks = c->offline ? traces != NULL : door_peek_part(d, traces, DOOR_HEAD, &coming) != NULL;
    if (has_tasks && !door_board_peek(&board, c)) {
        has_tasks = false;
        coming = true;
    }
    if (coming && !door_patience_ended(c))
        return false;
    rows = json_object();
    if (has_tasks)
        team_add_tasks(rows, &board);
    if (has_holds)
        team_add_holds(rows, c, holds);
    team_add_idle(rows, d, /* former= */ false);
    team_add_idle(rows, d, /* former= */ true);
    whole = has_names && (has_holds || holds == NULL) && (has_tasks || traces == NULL);
    *ret = json_pack("{s:o,s:I,s:o*}", "members", team_list(d, rows), "total",
                     (json_int_t)json_object_size(rows), "incomplete", whole ? NULL : json_true());
    json_object_set_new(*ret, "key_changes", door_key_changes(d));
    json_decref(rows);
    return true;
}
