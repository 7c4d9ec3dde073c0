/* restore_files.c - writing a backup's files back (restore.h).
 *
 * No existing file is replaced, since it is at least as new as the backup. Each file appears whole.
 */
#include "restore.h"
#include "gateway/directory/queue_files.h"
#include "project.h"

#include <internal/folders.h>
#include <internal/lost_files.h>
#include <internal/recovery.h>
#include <mosaik/files.h>
#include <mosaik/gitignore.h>
#include <mosaik/rollback.h>
#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>
#include <time.h>
#include <sys/stat.h>
#include <unistd.h>

const char *restore_source(struct restore *r, const char *name)
{
    return backup_join(&r->arena, r->words.v[0], name);
}

int restore_move(const char *from, const char *to)
{
    return rename(from, to) == 0 && durable_sync_parent(to) == 0 ? 0 : backup_failed(to);
}

/* Whoever made a backup must not choose the program that the restored node runs. Any file may be
 * used as a node file, whatever its name. */
static int restore_adopt(struct restore *r, struct mk_buf *io_content, const char *name,
                         struct mk_fault *reterr)
{
    const int rv = project_adopt_node_file(io_content, restore_source(r, name), reterr);

    if (rv != 0)
        restore_undo(r);
    else
        r->held += door_queue_hold_restored(io_content, name);
    return rv;
}

static int restore_adopt_copy(struct restore *r, const char *name, const char *copy)
{
    struct mk_fault fault = {{0}};
    struct mk_buf content = {0};
    struct mk_id before, after;
    struct stat st;
    int rv;

    if (stat(copy, &st) == 0 && st.st_size > COA_FILE_MAX)
        return 0;
    rv = read_file(copy, &content, &fault);
    before = mk_hash(mk_buf_bytes(&content));
    if (rv == 0)
        rv = restore_adopt(r, &content, name, &fault);
    after = mk_hash(mk_buf_bytes(&content));
    if (rv == 0 && !mk_id_eq(&before, &after))
        rv = write_file(copy, mk_buf_bytes(&content), 0600, &fault);
    if (rv != 0)
        unlink(copy);
    mk_buf_wipe(&content);
    return complain_of(rv, &fault);
}

static int restore_decrypt(struct restore *r, const char *name, const char *to)
{
    struct mk_fault fault = {{0}};
    struct mk_buf content = {0};
    int rv = mk_files_read(r->loop, &content, name, MK_FILES_OWN, BACKUP_NAMED_MAX, &fault);

    if (rv == 0)
        rv = restore_adopt(r, &content, name, &fault);
    if (rv == 0)
        rv = mk_files_write(r->loop, to, MK_FILES_SECRET, mk_buf_bytes(&content), &fault);
    mk_buf_wipe(&content);
    return complain_of(rv, &fault);
}

/** name is relative to the backup. */
static int restore_file(struct restore *r, const char *name, const char *to)
{
    const char *temporary = mk_arena_printf(&r->arena, "%s.restore.tmp", to);
    int status;

    if (path_exists(to)) {
        r->kept++;
        return 0;
    }
    r->written++;
    if (r->loop != NULL && backup_below(name, BACKUP_DATA) == NULL)
        return restore_decrypt(r, name, to);
    unlink(temporary);
    status = backup_copy(restore_source(r, name), temporary);
    if (status == 0)
        status = restore_adopt_copy(r, name, temporary);
    if (status == 0)
        status = backup_sync(temporary);
    return status != 0 ? status : restore_move(temporary, to);
}

static int restore_make_ignored(struct restore *r, const char *folder)
{
    const int status = backup_make_parents(backup_join(&r->arena, folder, ""));

    return status != 0 || mk_gitignore_new_directory(folder) ? status : backup_failed(folder);
}

/** Has git ignore the outermost part of the path that does not exist yet. */
static int restore_ignore(struct restore *r, const char *name)
{
    const char *path = r->folder;

    for (struct mk_str rest = mk_str_of(name); rest.p != NULL && path_exists(path);)
        path = mk_files_join(&r->arena, path, mk_str_cut(&rest, '/'));
    if (path_exists(path) || json_object_get(r->created, path) != NULL)
        return 0;
    json_object_set_new_nocheck(r->created, path, json_true());
    return mk_gitignore_path(path)
               ? 0
               : complain(STATUS_CHECK, "%s cannot be kept out of git; restore into a new folder",
                          path);
}

static int restore_ignore_new_files(struct restore *r)
{
    json_t *hash;
    const char *path;
    int status = 0;

    json_object_foreach(r->files, path, hash)
    {
        const char *name = backup_below(path, BACKUP_FILES);

        if (status == 0 && name != NULL)
            status = restore_ignore(r, name);
    }
    return status;
}

int restore_make_folder(struct restore *r)
{
    r->created = json_object();
    if (path_exists(r->folder))
        return restore_ignore_new_files(r);
    json_object_set_new_nocheck(r->created, r->folder, json_true());
    return restore_make_ignored(r, r->folder);
}

void restore_undo(struct restore *r)
{
    const char *path;
    json_t *unused;

    json_object_foreach(r->created, path, unused)
    {
        /* A path such as new/../old did not exist, but now names what was there before. */
        if (strstr(path + strspn(path, "./"), "..") == NULL && unlink(path) != 0)
            backup_discard(path);
    }
}

/** The path in r->folder of an item of one of the manifest's lists; NULL after the last. */
static const char *restore_listed(struct restore *r, const char *list, size_t i)
{
    const char *name = json_string_value(json_array_get(json_object_get(r->manifest, list), i));

    return name != NULL ? backup_join(&r->arena, r->folder, name) : NULL;
}

int restore_tree(struct restore *r)
{
    json_t *executables = json_object(), *hash;
    const char *path;
    int status = 0;

    for (size_t i = 0; status == 0 && (path = restore_listed(r, "folders", i)) != NULL; i++)
        status = backup_make_parents(backup_join(&r->arena, path, ""));
    for (size_t i = 0; (path = restore_listed(r, "executables", i)) != NULL; i++) {
        if (!path_exists(path)) /* a file that is kept also keeps its mode */
            json_object_set_new_nocheck(executables, path, json_true());
    }
    json_object_foreach(r->files, path, hash)
    {
        const char *name = backup_below(path, BACKUP_FILES), *to;

        if (status != 0 || name == NULL || backup_is_compiled(name, /* in_data= */ false))
            continue;
        to = backup_join(&r->arena, r->folder, name);
        status = restore_file(r, path, to);
        if (status == 0 && json_object_get(executables, to) != NULL && chmod(to, 0700) != 0)
            status = backup_failed(to);
    }
    json_decref(executables);
    return status;
}

int restore_outside(struct restore *r, const char *folder)
{
    const char *path;
    json_t *hash;
    int status = 0;

    json_object_foreach(r->files, path, hash)
    {
        if (status == 0 && backup_below(path, BACKUP_OUTSIDE) != NULL)
            status = restore_file(r, path, backup_join(&r->arena, folder, path));
    }
    return status;
}

/* The committee may resume from another member's older backup. The node would then refuse its own
 * committee as rolled back. */
static bool restore_is_memory_of_own(const struct restore *r, const char *name)
{
    const char *deployment = backup_below(name, MK_READERS_FOLDER "/");

    return deployment != NULL && json_object_get(r->node.components, deployment) != NULL;
}

int restore_store_part(struct restore *r, const char *prefix, bool logs, const char *dir)
{
    const char *path;
    json_t *hash;
    int status = 0;

    json_object_foreach(r->files, path, hash)
    {
        const char *name = backup_below(path, prefix);

        if (status == 0 && name != NULL && backup_is_log(name) == logs &&
            strcmp(name, MK_BACKUP_TIME_FILE) != 0 && !restore_is_memory_of_own(r, name) &&
            !backup_is_compiled(name, /* in_data= */ true))
            status = restore_file(r, path, backup_join(&r->arena, dir, name));
    }
    return status != 0 || !logs ? status
                                : backup_make_parents(backup_join(&r->arena, dir, "snap/"));
}

/* The roster of an agent's own streams never changes. */
static bool restore_is_agent(const struct restore *r)
{
    return json_object_get(r->files, BACKUP_FILES "agent.toml") != NULL &&
           json_object_get(r->files, BACKUP_FILES "mandate.toml") != NULL;
}

uint64_t restore_time_ms(const struct restore *r)
{
    struct tm date = {0};
    const char *rest = strptime(text_at(r->manifest, "time"), "%Y-%m-%dT%H:%M:%SZ", &date);
    const time_t s = rest != NULL ? timegm(&date) : 0;

    return s > 0 ? (uint64_t)s * SECOND_MS : 0;
}

/* The marks come before the data, so that no driver ever finds old notes without one. */
int restore_mark(struct restore *r, const char *dir)
{
    struct mk_fault fault = {{0}};
    struct mk_env *loop = NULL;
    const char *hex;
    json_t *named;
    int rv, status = path_exists(dir) ? 0 : restore_make_ignored(r, dir);

    if (status != 0)
        return status;
    /* That note would keep the node from starting on the backup's log. */
    mk_files_remove(mk_files_env(), backup_join(&r->arena, dir, MK_LOST_NOTE), 0);
    rv = store_loop_open(&loop, dir, &r->store, &fault);
    if (rv == 0 && r->lost != NULL)
        rv = mk_files_write(loop, MK_BACKUP_TIME_FILE, MK_FILES_OWN,
                            mk_encode_in(&r->arena, &mk_u64_type, &(uint64_t){restore_time_ms(r)}),
                            &fault);
    for (size_t i = 0; rv == 0 && i < r->logs.n; i++) {
        const struct mk_id *deployment = &r->logs.v[i].roster.deployment;

        rv = mk_stored_mark_restored(loop, deployment, &fault);
        if (rv == 0 && (r->lost != NULL ? r->lost[i] : !restore_is_agent(r)))
            rv = mk_stored_mark_old_log(loop, deployment, &fault);
    }
    json_object_foreach(r->node.components, hex, named)
    {
        struct mk_id deployment; /* its log may have been blank */

        if (rv == 0 && mk_unhex(deployment.b, sizeof deployment.b, hex, strlen(hex)) == 0)
            rv = mk_stored_mark_restored(loop, &deployment, &fault);
    }
    mk_loop_free(loop);
    return complain_of(rv, &fault);
}

/* A manifest is not signed, so it must not choose where files are written. The operator does. */
void restore_advise_outside(struct restore *r)
{
    const char *path;
    json_t *hash;

    json_object_foreach(r->files, path, hash)
    {
        const char *name = backup_below(path, BACKUP_OUTSIDE);
        const char *copy =
            r->loop != NULL ? backup_join(&r->arena, r->folder, path) : restore_source(r, path);

        if (name == NULL || access(mk_arena_printf(&r->arena, "/%s", name), R_OK) == 0)
            continue;
        if (r->loop == NULL || restore_file(r, path, copy) == 0)
            complain(STATUS_DONE, "the node needs /%s: copy %s there, readable for its user", name,
                     copy);
    }
}

void restore_advise_queue(const struct restore *r)
{
    if (r->held > 0)
        complain(STATUS_DONE,
                 "queued messages (%u) may have been sent since the backup, and are held back; "
                 "list them with `coalition agent queue DIR`, and --retry or --drop each",
                 r->held);
}

void restore_advise_keys(struct restore *r)
{
    const char *path;

    for (size_t i = 0; (path = restore_listed(r, "keys_left_out", i)) != NULL; i++) {
        if (!path_exists(path))
            complain(STATUS_DONE,
                     "%s is not in the backup: copy it there from where you keep your keys", path);
    }
}
