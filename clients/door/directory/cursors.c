/* cursors.c - see the header. */
#include "door/directory/cursors.h"

#include <mosaik/files.h>

#include <stdio.h>

#define FILE_NAME MK_STR("wait.json")
#define SUFFIX ".checkpoints"

struct cursor_keys {
    char index[MK_ID_HEX];
    char checkpoints[MK_ID_HEX + sizeof SUFFIX];
};

json_t *door_cursors_load(struct mk_env *loop, const char *home)
{
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    json_t *cursors = NULL;

    if (mk_files_read(loop, &text, mk_files_join(&arena, home, FILE_NAME), 0, COA_FILE_MAX, NULL) ==
        0)
        cursors = web_parse(mk_buf_bytes(&text), NULL);
    mk_buf_done(&text);
    mk_arena_done(&arena);
    if (json_is_object(cursors))
        return cursors;
    json_decref(cursors);
    return json_object();
}

int door_cursors_save(struct mk_env *loop, const char *home, const json_t *cursors,
                      struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_buf text = {0};
    int rv;

    web_dump(&text, cursors, 0);
    rv = mk_files_write(loop, mk_files_join(&arena, home, FILE_NAME), 0, mk_buf_bytes(&text),
                        reterr);
    mk_buf_done(&text);
    mk_arena_done(&arena);
    return rv;
}

int door_cursors_invalidate(struct mk_env *loop, const char *home, struct mk_fault *reterr)
{
    json_t *cursors = door_cursors_load(loop, home), *value;
    const char *key;
    void *next;
    int rv;

    json_object_foreach_safe(cursors, next, key, value)
    {
        if (!json_is_array(value))
            json_object_del(cursors, key);
    }
    rv = door_cursors_save(loop, home, cursors, reterr);
    json_decref(cursors);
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

void door_cursor_set(json_t *cursors, const struct door_surface *s, uint64_t index)
{
    const struct cursor_keys keys = cursors_keys(s);
    json_t *checkpoints = json_array();
    struct mk_id commit;

    for (uint64_t behind = 0; behind < index; behind = 2 * behind + 1) {
        if (mk_archive_item(s->archive, index - behind, NULL, &commit))
            json_array_append_new(checkpoints,
                                  json_pack("{s:I,s:s}", "index", (json_int_t)(index - behind),
                                            "commit", MK_HEX(&commit)));
    }
    web_set_number(cursors, keys.index, index);
    json_object_set_new(cursors, keys.checkpoints, checkpoints);
}
