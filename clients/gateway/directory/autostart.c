/* autostart.c - see autostart.h. */
#include "gateway/directory/autostart.h"
#include "gateway/data/folder.h"
#include "supervisor/supervisor.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ENTRY_BYTES_MAX ((size_t)4 * PATH_MAX)

/* Not $XDG_STATE_HOME, which MCP clients do not pass on to a gateway. NULL: there is no HOME. */
static const char *autostart_directory(struct mk_arena *a)
{
    const char *home = getenv("HOME"); /* tidy: ok, the list is per user */

    if (home == NULL || home[0] != '/')
        return NULL;
    return mk_arena_printf(a, "%s/.local/state/coalition/hosts", home);
}

static const char *autostart_entry(struct mk_arena *a, const char *dir)
{
    const char *list = autostart_directory(a);
    const struct mk_id id = mk_hash(mk_str_bytes(mk_str_of(dir)));

    return list != NULL ? mk_arena_printf(a, "%s/%.16s.json", list, MK_HEX(&id)) : NULL;
}

int door_autostart_add(struct mk_env *loop, const char *dir, const char *program,
                       const struct mk_id *society, struct mk_fault *reterr)
{
    struct mk_arena a = {0};
    const char *path = autostart_entry(&a, dir);
    json_t *entry =
        json_pack("{s:s, s:s, s:s}", "society", MK_HEX(society), "dir", dir, "program", program);
    const size_t n = json_dumpb(entry, NULL, 0, 0);
    char *text = mk_arena_take(&a, n + 1);
    int rv;

    json_dumpb(entry, text, n, 0);
    rv = path != NULL ? mk_files_write(loop, path, MK_FILES_SECRET, MK_BYTES(text, n), reterr)
                      : mk_fault(reterr, MK_EINVALID, "set HOME to your home directory");
    json_decref(entry);
    mk_arena_done(&a);
    return rv;
}

bool door_autostart_has(const char *dir)
{
    struct mk_arena a = {0};
    const char *path = autostart_entry(&a, dir);
    const bool has = path != NULL && door_path_exists(path);

    mk_arena_done(&a);
    return has;
}

bool door_autostart_remove(const char *dir)
{
    struct mk_arena a = {0};
    const char *path = autostart_entry(&a, dir);
    const bool removed = path != NULL && unlink(path) == 0;

    if (removed)
        (void)mk_files_sync_name(path); /* not every file system can */
    mk_arena_done(&a);
    return removed;
}

static void autostart_resume_entry(json_t *entry)
{
    const char *dir = web_get_text(entry, "dir"), *program = web_get_text(entry, "program");
    const char *argv[] = {program, "host", "start", dir, "--resume", "--timeout", "2", NULL};
    struct mk_buf ignored = {0}; /* the host has its own log */

    if (access(program, X_OK) != 0)
        argv[0] = "coalition"; /* an upgrade has moved it */
    if (door_path_exists(dir) && supervisor_holder(dir, SUPERVISOR_RUNS) == 0)
        supervisor_command(&ignored, argv);
    mk_buf_done(&ignored);
}

static void autostart_resume(struct mk_env *loop, const char *key, const char *value)
{
    struct mk_arena a = {0};
    const char *list = autostart_directory(&a);
    json_t *paths = NULL;
    struct stat owner;

    /* Entries name programs, and `sudo` may have kept another user's HOME. */
    if (list != NULL && stat(list, &owner) == 0 && owner.st_uid == geteuid())
        paths = door_folder_list(list);
    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = json_string_value(json_array_get(paths, i));
        struct mk_buf text = {0};
        json_t *entry = NULL;

        if (mk_files_read(loop, &text, path, MK_FILES_SECRET, ENTRY_BYTES_MAX, NULL) == 0)
            entry = json_loads(mk_buf_text(&text), 0, NULL);
        if (entry != NULL && strcmp(web_get_text(entry, key), value) == 0)
            autostart_resume_entry(entry);
        json_decref(entry);
        mk_buf_done(&text);
    }
    json_decref(paths);
    mk_arena_done(&a);
}

void door_autostart_resume(struct mk_env *loop, const struct mk_id *society)
{
    autostart_resume(loop, "society", MK_HEX(society));
}

void door_autostart_resume_host(struct mk_env *loop, const char *dir)
{
    autostart_resume(loop, "dir", dir);
}
