/* erased.c - the chore that removes erased texts from the gateway's files (erase.h).
 *
 * It follows the board's map `erasures`. state/erased.json says how far it has come, so a gateway
 * that was off catches up. Each step can be repeated, and the file is written last. */
#include "gateway/calls/log.h"
#include "gateway/tools/erase_posts.h"
#include "gateway/tools/tasks/redact.h"
#include "gateway/directory/home.h"
#include "gateway/directory/kept.h"
#include "gateway/directory/state.h"
#include "gateway/tools/offline.h"
#include "gateway/tools/table.h"
#include "gateway/tools/tasks/archived.h"
#include "gateway/tools/tasks/erase.h"

#define ERASED_EVERY_MS 1000u /* between two attempts */

struct erased_state {
    bool has_head;
    struct mk_id head;   /* the commit of the map that needs nothing more */
    uint64_t noticed_ns; /* 0: nothing is pending */
    struct mk_id noticed;
};
DOOR_CALL_STATE(erased_state, NULL)

struct erased_news {
    json_t *tasks;    /* as in redact.h */
    uint64_t changed; /* the highest number in the map */
    bool any;         /* also if only a segment was replaced */
};

static struct erased_news erased_since(const struct door_surface *map, uint64_t handled)
{
    struct erased_news news = {json_object()};
    struct mk_id cursor = MK_ZERO_ID, task;
    struct mk_bytes key, value;
    struct board_erasure e;

    while (mk_archive_each(door_present(map), &cursor, &key, &value)) {
        if (mk_decode(&task, &mk_id_type, key, NULL, NULL) != 0 ||
            mk_decode(&e, &board_erasure_type, value, NULL, NULL) != 0)
            continue;
        news.changed = mk_max(news.changed, e.changed);
        if (e.number > handled)
            door_redact_add(news.tasks, &task, e.text > handled);
    }
    news.any = news.changed != handled;
    return news;
}

/* A fork or a restored backup counts anew, so then all of its erasures are news. */
static struct erased_news erased_news(struct door *d, const struct door_surface *map,
                                      const char *path)
{
    json_t *stored = door_state_load(d->loop, path);
    const struct mk_id *deployment = &mk_archive_head(door_present(map))->deployment;
    const uint64_t handled =
        web_is(stored, "deployment", MK_HEX(deployment)) ? web_get_number(stored, "changed") : 0;
    struct erased_news news = erased_since(map, handled);

    json_decref(stored);
    if (news.changed >= handled)
        return news;
    json_decref(news.tasks);
    return erased_since(map, 0);
}

/* --- files ------------------------------------------------------------------------------------ */

static const unsigned erased_surfaces[] = {BOARD_TRACES,   BOARD_OUTCOMES, BOARD_BACKLOG,
                                           BOARD_FINISHED, BOARD_HISTORY,  BOARD_DETAILS,
                                           BOARD_TEXTS,    BOARD_TIMELINE};

/* Have the whole copies seen the erasure? */
static bool erased_copies_have_caught_up(const struct door_board *v)
{
    bool all = true;

    for (size_t i = 0; i < MK_COUNT(erased_surfaces); i++) {
        const struct door_surface *s = door_board_surface(v, erased_surfaces[i]);

        if (door_has_part(s, DOOR_WHOLE) || door_copy_is_coming(s))
            all &= door_board_need(v, erased_surfaces[i]) != NULL;
    }
    return all && door_board_need(v, BOARD_TRACES) != NULL;
}

static int erased_remove(struct door *d, const char *path, struct mk_fault *reterr)
{
    mk_files_remove(d->loop, path, 0);
    return door_path_exists(path) ? mk_fault(reterr, MK_EIO, "cannot delete %s", path) : 0;
}

static int erased_drop_copies(const struct door_board *v, struct mk_fault *reterr)
{
    struct door *d = v->call->door;
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < MK_COUNT(erased_surfaces); i++) {
        const struct door_surface *s = door_board_surface(v, erased_surfaces[i]);
        const char *path = mk_arena_printf(&v->call->arena, "%s/state/" MK_COPIES_FOLDER "/%s",
                                           d->home.path, MK_HEX(&s->id));

        rv = erased_remove(d, mk_arena_printf(&v->call->arena, "%s.new", path), reterr);
        if (door_has_part(s, DOOR_WHOLE) && mk_archive_status(s->archive)->error == 0)
            mk_archive_store(s->archive); /* offline reads need it, so it is replaced */
        else if (rv == 0)
            rv = erased_remove(d, path, reterr);
    }
    return rv;
}

static int erased_drop_segments(struct door *d, struct mk_fault *reterr)
{
    json_t *files = door_home_list(d, "state/segments");
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < json_array_size(files); i++)
        rv = erased_remove(d, web_str(json_array_get(files, i)).p, reterr);
    json_decref(files);
    return rv;
}

static int erased_clean(const struct door_board *v, const struct erased_news *news,
                        struct mk_fault *reterr)
{
    struct door *d = v->call->door;
    int rv = erased_drop_segments(d, reterr);

    if (rv != 0 || json_object_size(news->tasks) == 0)
        return rv;
    door_kept_forget_answers(d);
    rv = erased_drop_copies(v, reterr);
    return rv != 0 ? rv : door_redact_stored(d, news->tasks, reterr);
}

/* --- the chore -------------------------------------------------------------------------------- */

/* Such a call may still store an answer or a segment that it got before the erasure. */
static bool erased_has_earlier_call(struct door *d, uint64_t noticed_ns)
{
    mk_list_each_of (struct door_call, c, &d->calls, node) {
        if (c->began_ns <= noticed_ns && c->request != NULL &&
            (c->record != NULL || c->tool == &door_tasks || door_is_fetching_segment(c)))
            return true;
    }
    return false;
}

/* True: nothing more is to be done about these. */
static bool erased_handle(struct door_call *c, const struct erased_news *news,
                          const struct mk_head *head, const char *path)
{
    struct erased_state *s = erased_state(c);
    struct mk_fault fault;
    struct door_board v;
    json_t *handled;
    int rv;

    if (s->noticed_ns == 0 || !mk_id_eq(&s->noticed, &head->commit)) {
        s->noticed_ns = mk_now(c->door->loop);
        s->noticed = head->commit;
        c->every_ms = 0;
        door_board_ask_again(c);
    }
    if (!door_board_light_peek(&v, c) || !erased_copies_have_caught_up(&v) ||
        !door_every(c, ERASED_EVERY_MS))
        return false;
    rv = erased_clean(&v, news, &fault);
    if (rv == 0 && erased_has_earlier_call(c->door, s->noticed_ns))
        return false;
    handled = json_pack("{s:o,s:I}", "deployment", json_id(&head->deployment), "changed",
                        (json_int_t)news->changed);
    if (rv == 0)
        rv = door_state_save(c->door->loop, path, handled, &fault);
    json_decref(handled);
    door_log_trouble(
        c->door, mk_files_beside(&c->arena, path, MK_STR(".")),
        rv != 0 ? mk_arena_printf(&c->arena, "an erased text is still stored here: %s", fault.text)
                : NULL);
    return rv == 0;
}

static void erased_step(struct door_call *c)
{
    const struct door_board v = {c, door_board_traces(c->door)};
    const struct door_surface *map =
        door_erasures_follow(c, v.traces != NULL ? door_board_surface(&v, BOARD_ERASURES) : NULL);
    struct erased_state *s = erased_state(c);
    struct erased_news news;
    struct mk_head head;
    const char *path;

    if (map == NULL)
        return;
    head = mk_archive_status(map->archive)->newest->head;
    if (s->has_head && mk_id_eq(&s->head, &head.commit))
        return;
    path = mk_arena_printf(&c->arena, "%s/state/erased.json", c->door->home.path);
    news = erased_news(c->door, map, path);
    if (!news.any || erased_handle(c, &news, &head, path))
        *s = (struct erased_state){true, head.commit};
    json_decref(news.tasks);
}

const struct door_tool door_erasures_chore = {"remove_erased", erased_step};
