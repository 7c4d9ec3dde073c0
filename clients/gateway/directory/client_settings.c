/* client_settings.c - see client_settings.h. */
#include "gateway/directory/client_settings.h"

#include "gateway/data/folder.h"
#include "gateway/directory/state.h"

#include <internal/cleanup.h>
#include <mosaik/files.h>

#include <string.h>

#define CLIENT_SETTINGS_LIST "client-settings.json"

json_t *door_settings_list(struct mk_env *loop, const char *agent)
{
    MK_AUTO_ARENA(a);

    return door_state_load(loop, mk_files_join(&a, agent, MK_STR(CLIENT_SETTINGS_LIST)));
}

int door_settings_save(struct mk_env *loop, const char *agent, json_t *list,
                       struct mk_fault *reterr)
{
    MK_AUTO_ARENA(a);
    const char *path;
    json_t *file;
    void *next;

    json_object_foreach_safe(list, next, path, file)
    {
        if (web_has(file, "root") && !door_path_exists(web_get_text(file, "root")))
            json_object_del(list, path);
    }
    return door_state_save(loop, mk_files_join(&a, agent, MK_STR(CLIENT_SETTINGS_LIST)), list,
                           reterr);
}

/* A copy is named by its content, so the file that git brings never replaces the user's. */
static int client_settings_copy_file(struct mk_env *loop, const char *agent, const char *path,
                                     const char *client, struct mk_fault *reterr)
{
    MK_AUTO_ARENA(a);
    MK_AUTO_BUF(text);
    const char *name = strrchr(path, '/'), *copy;
    struct mk_id hash;

    if (name == NULL || mk_files_read(loop, &text, path, 0, DOOR_SETTINGS_MAX, NULL) != 0)
        return 0;
    hash = mk_hash(mk_buf_bytes(&text));
    copy = mk_arena_printf(&a, "%s/" DOOR_SETTINGS_COPIES "/%s-%.16s-%s", agent, client,
                           MK_HEX(&hash), name + 1);
    return door_path_exists(copy)
               ? 0
               : mk_files_write(loop, copy, MK_FILES_SECRET, mk_buf_bytes(&text), reterr);
}

int door_settings_copy(struct mk_env *loop, const char *agent, struct mk_fault *reterr)
{
    json_t *list = door_settings_list(loop, agent), *file;
    const char *path;
    int rv = 0;

    json_object_foreach(list, path, file)
    {
        if (rv == 0 && web_has(file, "root"))
            rv = client_settings_copy_file(loop, agent, path, web_get_text(file, "client"), reterr);
    }
    json_decref(list);
    return rv;
}
