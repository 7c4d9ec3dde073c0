/* cursors.c - see the header. */
#include "gateway/directory/cursors.h"
#include "gateway/data/folder.h"
#include "gateway/directory/state.h"

#include <mosaik/files.h>
#include <mosaik/world.h>

#include <stdio.h>

#define CURSORS_FILE_NAME MK_STR("wait.json")
#define FOLDER "cursors"
#define RECENT MK_STR(FOLDER "/recent.json")
#define OLDER MK_STR(FOLDER "/older.json")
#define DAY_MS 86400000u
#define SUFFIX ".checkpoints"

struct cursor_keys {
    char index[MK_ID_HEX];
    char checkpoints[MK_ID_HEX + sizeof SUFFIX];
};

static const char *cursors_path(struct mk_arena *a, const char *home, const char *worker)
{
    return *worker == '\0' ? mk_files_join(a, home, CURSORS_FILE_NAME)
                           : door_state_path(a, home, FOLDER, worker);
}

bool door_cursors_exist(struct mk_env *loop, const char *home, const char *worker)
{
    struct mk_arena arena = {0};
    const bool exist = mk_files_exists(loop, cursors_path(&arena, home, worker), 0);

    mk_arena_done(&arena);
    return exist;
}

static bool cursors_are_a_day_old(struct mk_env *loop, const json_t *snapshot)
{
    return mk_wall_ms(loop) - web_get_number(snapshot, "saved_ms") >= DAY_MS;
}

static void cursors_advance_to(json_t *io, json_t *other, struct mk_arena *a)
{
    const char *key;
    json_t *index;

    json_object_foreach(other, key, index)
    {
        const char *checkpoints = mk_arena_printf(a, "%s" SUFFIX, key);

        if (web_has(other, checkpoints) && web_get_number(other, key) > web_get_number(io, key)) {
            json_object_set(io, key, index);
            json_object_set(io, checkpoints, json_object_get(other, checkpoints));
        }
    }
}

static json_t *cursors_of_new_worker(struct mk_env *loop, const char *home, struct mk_arena *a)
{
    json_t *cursors = door_state_load(loop, cursors_path(a, home, ""));
    json_t *recent = door_state_load(loop, mk_files_join(a, home, RECENT));
    json_t *older = door_state_load(loop, mk_files_join(a, home, OLDER));

    cursors_advance_to(cursors, cursors_are_a_day_old(loop, recent) ? recent : older, a);
    json_decref(recent);
    json_decref(older);
    return cursors;
}

json_t *door_cursors_load(struct mk_env *loop, const char *home, const char *worker)
{
    struct mk_arena arena = {0};
    const char *path = cursors_path(&arena, home, worker);
    json_t *cursors;

    if (mk_files_exists(loop, path, 0)) {
        cursors = door_state_load(loop, path);
    } else {
        cursors = *worker != '\0' ? cursors_of_new_worker(loop, home, &arena) : json_object();
        if (mk_files_exists(loop, home, 0)) /* a deleted agent directory must not come back */
            /* A position that is not stored only makes news repeat. */
            (void)door_state_save(loop, path, cursors, NULL);
    }
    mk_arena_done(&arena);
    return cursors;
}

static void cursors_snapshot(struct mk_env *loop, const char *home, json_t *cursors,
                             struct mk_arena *a)
{
    json_t *recent = door_state_load(loop, mk_files_join(a, home, RECENT));

    if (cursors_are_a_day_old(loop, recent)) {
        /* A position that is not stored only makes news repeat. */
        (void)door_state_save(loop, mk_files_join(a, home, OLDER), recent, NULL);
        cursors_advance_to(recent, cursors, a);
        web_set_number(recent, "saved_ms", mk_wall_ms(loop));
        (void)door_state_save(loop, mk_files_join(a, home, RECENT), recent, NULL);
    }
    json_decref(recent);
}

int door_cursors_save(struct mk_env *loop, const char *home, const char *worker, json_t *cursors,
                      struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    int rv;

    if (*worker != '\0')
        cursors_snapshot(loop, home, cursors, &arena);
    rv = door_state_save(loop, cursors_path(&arena, home, worker), cursors, reterr);
    mk_arena_done(&arena);
    return rv;
}

/* Saves `cursors` (taken) at `path` if the file at `from` is ahead of them. */
static int cursors_merge(struct mk_env *loop, const char *path, json_t *cursors, const char *from,
                         struct mk_fault *reterr)
{
    json_t *before = json_copy(cursors), *other = door_state_load(loop, from);
    struct mk_arena a = {0};
    int rv;

    cursors_advance_to(cursors, other, &a);
    rv = json_equal(cursors, before) ? 0 : door_state_save(loop, path, cursors, reterr);
    mk_arena_done(&a);
    json_decref(before);
    json_decref(other);
    json_decref(cursors);
    return rv;
}

int door_cursors_start_after(struct mk_env *loop, const char *home, const char *file,
                             struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *recent = mk_files_join(&a, home, RECENT), *older = mk_files_join(&a, home, OLDER);
    int rv = cursors_merge(loop, recent, door_state_load(loop, recent), file, reterr);

    if (rv == 0)
        rv = cursors_merge(loop, older, door_state_load(loop, older), file, reterr);
    mk_arena_done(&a);
    return rv;
}

void door_cursors_catch_up(struct mk_env *loop, const char *home, const char *worker,
                           const char *other)
{
    struct mk_arena a = {0};

    /* A position that is not stored only makes news repeat. */
    (void)cursors_merge(loop, cursors_path(&a, home, worker), door_cursors_load(loop, home, worker),
                        cursors_path(&a, home, other), NULL);
    mk_arena_done(&a);
}

static int cursors_invalidate_file(struct mk_env *loop, const char *path, struct mk_fault *reterr)
{
    json_t *cursors = door_state_load(loop, path), *value;
    const char *key;
    void *next;
    int rv;

    json_object_foreach_safe(cursors, next, key, value)
    {
        if (!json_is_array(value))
            json_object_del(cursors, key);
    }
    rv = door_state_save(loop, path, cursors, reterr);
    json_decref(cursors);
    return rv;
}

int door_cursors_invalidate(struct mk_env *loop, const char *home, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    json_t *files = door_folder_list(mk_files_join(&arena, home, MK_STR(FOLDER)));
    json_t *watches = door_folder_list(mk_files_join(&arena, home, MK_STR(DOOR_WATCH_FOLDER)));
    int rv = cursors_invalidate_file(loop, cursors_path(&arena, home, ""), reterr);

    for (size_t i = 0; rv == 0 && i < json_array_size(files); i++)
        rv = cursors_invalidate_file(loop, web_str(json_array_get(files, i)).p, reterr);
    for (size_t i = 0; i < json_array_size(watches); i++)
        mk_files_remove(loop, web_str(json_array_get(watches, i)).p, 0);
    json_decref(files);
    json_decref(watches);
    mk_arena_done(&arena);
    return rv;
}

static struct cursor_keys cursors_keys(const struct door_surface *s)
{
    const struct mk_head *head = &mk_archive_status(s->archive)->newest->head;
    const struct mk_id id = mk_derive(&head->deployment, mk_str_of(s->spec.name));
    struct cursor_keys keys;

    snprintf(keys.checkpoints, sizeof keys.checkpoints, "%s" SUFFIX, MK_HEX(&id));
    mk_id_hex(&id, keys.index);
    return keys;
}

bool door_cursor_needs_items(const json_t *cursors, const struct door_surface *s)
{
    const struct cursor_keys keys = cursors_keys(s);

    return !web_has(cursors, keys.index) && web_has(cursors, keys.checkpoints);
}

uint64_t door_cursor_get(const json_t *cursors, const struct door_surface *s)
{
    const struct cursor_keys keys = cursors_keys(s);
    const json_t *checkpoints = json_object_get(cursors, keys.checkpoints);

    if (web_has(cursors, keys.index))
        return web_get_number(cursors, keys.index);
    for (size_t i = 0; i < json_array_size(checkpoints); i++) {
        const json_t *checkpoint = json_array_get(checkpoints, i);
        const uint64_t index = web_get_number(checkpoint, "index");
        struct mk_id commit;

        if (mk_archive_item(s->archive, index, NULL, &commit) &&
            web_is(checkpoint, "commit", MK_HEX(&commit)))
            return index;
    }
    return 0;
}

/* Given, or NULL. For an item that is not held, the nearest earlier checkpoint stands in. */
static json_t *cursors_checkpoint(const struct door_surface *s, const json_t *earlier,
                                  uint64_t index)
{
    const struct mk_head *head = &mk_archive_status(s->archive)->newest->head;
    struct mk_id commit = head->commit;

    if (mk_archive_item(s->archive, index, NULL, &commit) || index == head->index)
        return json_pack("{s:I,s:s}", "index", (json_int_t)index, "commit", MK_HEX(&commit));
    for (size_t i = 0; i < json_array_size(earlier); i++) {
        if (web_get_number(json_array_get(earlier, i), "index") <= index)
            return json_incref(json_array_get(earlier, i));
    }
    return NULL;
}

void door_cursor_set(json_t *cursors, const struct door_surface *s, uint64_t index)
{
    const struct cursor_keys keys = cursors_keys(s);
    const json_t *earlier = json_object_get(cursors, keys.checkpoints);
    json_t *checkpoints = json_array();

    for (uint64_t behind = 0; behind < index; behind = 2 * behind + 1) {
        json_t *checkpoint = cursors_checkpoint(s, earlier, index - behind);

        if (!json_equal(checkpoint, json_array_get(checkpoints, json_array_size(checkpoints) - 1)))
            json_array_append(checkpoints, checkpoint);
        json_decref(checkpoint);
    }
    web_set_number(cursors, keys.index, index);
    json_object_set_new(cursors, keys.checkpoints, checkpoints);
}
