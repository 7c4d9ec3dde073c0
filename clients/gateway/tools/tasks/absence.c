/* absence.c - what `read` and `verify` say of entries that have moved to the archive (archived.h).
 *
 * A map's proof of absence is true of the map, but a caller takes it to mean that the task does not
 * exist, or is not done. */
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/workspace.h"

#include <string.h>

struct absence_state {
    bool asked;
};
DOOR_CALL_STATE(absence_state, NULL)

/* The maps whose keys begin with a task's id, and the ended tasks that each has until they move. */
static const struct absence_map {
    unsigned surface;
    bool done, cancelled;
} absence_maps[] = {{BOARD_FINISHED, true, false}, {BOARD_BACKLOG, false, true},
                    {BOARD_TASKS, true, true},     {BOARD_DETAILS, true, true},
                    {BOARD_TEXTS, true, true},     {BOARD_TIMELINE, true, true},
                    {BOARD_HISTORY, true, true}};

/* NULL: it is none of them. */
static const struct absence_map *absence_map_of(struct door_call *c, const struct door_surface *s)
{
    const struct door_board v = {c, door_board_traces(c->door)};

    for (size_t i = 0; v.traces != NULL && i < MK_COUNT(absence_maps); i++) {
        if (door_board_surface(&v, absence_maps[i].surface) == s)
            return &absence_maps[i];
    }
    return NULL;
}

static bool absence_fail(const struct door_board *v, const struct door_surface *s,
                         const struct board_place *place)
{
    struct door_call *c = v->call;
    const struct board_page_key page = door_archived_page_of(v, place);
    const struct mk_bytes key = mk_encode_in(&c->arena, &board_page_key_type, &page);
    const char *index = door_board_surface(v, BOARD_INDEX)->name;
    const char *hex = mk_arena_printf(&c->arena, "hex:%s", mk_arena_hex(&c->arena, key.p, key.n));
    const struct board_name name = board_name(&place->task, place->name_bytes);

    door_fail(c, "stale", "key: %s is %s, and has moved from %s to the archive", name.text,
              place->standing.tag != board_standing_Certified ? "in a host's uncertified record"
              : place->cancelled                              ? "cancelled"
                                                              : "done",
              s->name);
    door_advise(c, mk_arena_printf(&c->arena,
                                   "coalition_tasks with this `task` verifies and shows it. For a "
                                   "proof of its state and its record's hash, read %s with key %s.",
                                   index, hex));
    json_object_update_new(json_object_get(c->result, "error"),
                           json_pack("{s:b,s:s,s:{s:s,s:s}}", "archived", true, "task", name.text,
                                     "proof", "surface", index, "key", hex));
    return false;
}

bool door_archived_confirm_absence(struct door_call *c, const struct door_surface *s,
                                   struct mk_bytes key)
{
    const struct absence_map *map = absence_map_of(c, s);
    struct board_place place;
    struct door_board v;
    struct mk_id task;
    int rv;

    if (map == NULL || key.n < sizeof task)
        return true;
    if (!absence_state(c)->asked) { /* the index must be at least as new as the absence */
        absence_state(c)->asked = true;
        c->limit_ms = mk_max(c->limit_ms, c->elapsed_ms + c->timeout_ms);
        door_board_ask_again(c);
    }
    if (!door_board_light_view(&v, c))
        return false;
    memcpy(&task, key.p, sizeof task);
    rv = door_archived_locate(&v, &place, &task, sizeof task);
    if (rv != 0)
        return rv == MK_ENOTFOUND;
    return !(place.cancelled ? map->cancelled : map->done) || absence_fail(&v, s, &place);
}

bool door_archived_count_left(struct door_call *c, uint64_t *ret, const struct door_surface *s)
{
    const struct absence_map *map = absence_map_of(c, s);
    struct board_archive_tally tally = {0};
    struct door_board v;

    *ret = 0;
    if (map == NULL)
        return true;
    if (!door_board_light_peek(&v, c) || door_archived_tally(&v, &tally, NULL) != 0)
        return c->result == NULL && (c->offline || door_patience_ended(c));
    *ret = (map->done ? tally.done : 0) + (map->cancelled ? tally.cancelled : 0);
    return true;
}
