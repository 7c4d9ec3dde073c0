/* restore_directory.c - restoring a directory with all its logs (restore.h, backup_directory.c).
 *
 * Old logs must never meet newer ones, or another owner's files, so the target may hold nothing
 * that differs from the backup. The logs come first: nothing starts without the other files. */
#include "restore.h"

#include <mosaik/text.h>

#include <stdio.h>
#include <string.h>

/** Calls step with each store's prefix in the backup, and its folder in the target. */
static int directory_each_store(struct restore *r,
                                int (*step)(struct restore *r, const char *prefix, const char *dir))
{
    const json_t *stores = json_object_get(r->manifest, "stores");
    int status = 0;

    for (size_t i = 0; status == 0 && i < json_array_size(stores); i++) {
        const char *name = json_string_value(json_array_get(stores, i));

        status = step(r, mk_arena_printf(&r->arena, BACKUP_FILES "%s/", name),
                      backup_join(&r->arena, r->folder, name));
    }
    return status;
}

static int directory_check_store(struct restore *r, const char *prefix, const char *dir)
{
    const char *copy = restore_source(r, prefix);
    struct mk_fault fault = {{0}};

    if (backup_check_logs(copy, &r->store, &r->logs, &r->arena, &fault) != 0)
        return complain_from(STATUS_CHECK, &fault, "%s: %s", copy, fault.text);
    if (r->check || !backup_has_log(dir))
        return 0;
    return complain(STATUS_CHECK,
                    "%s has a log, which may be newer than the backup; restore into a new folder",
                    dir);
}

static int directory_check_file(struct restore *r, const char *name, const char *wanted)
{
    const char *path = backup_join(&r->arena, r->folder, name);
    uint64_t bytes = 0;
    struct mk_id hash;
    int status;

    if (!path_exists(path))
        return 0;
    status = backup_hash(path, &hash, &bytes);
    if (status != 0 || strcmp(MK_HEX(&hash), wanted) == 0)
        return status;
    return complain(STATUS_CHECK,
                    "%s exists and differs from the backup; restore into a new folder", path);
}

static int directory_check_target(struct restore *r)
{
    const char *path;
    json_t *hash;
    int status = 0;

    json_object_foreach(r->files, path, hash)
    {
        const char *name = backup_below(path, BACKUP_FILES);

        if (status == 0 && name != NULL)
            status = directory_check_file(r, name, text_at(r->files, path));
    }
    if (status != 0 || r->accept_loss ||
        json_array_size(json_object_get(r->manifest, "stores")) == 0)
        return status;
    return complain(
        STATUS_CHECK,
        "this goes back to %s, and loses all that the directory has recorded since; make "
        "sure that the original no longer runs, and add --accept-loss",
        text_at(r->manifest, "time"));
}

static int directory_restore_store(struct restore *r, const char *prefix, const char *dir)
{
    int status = directory_check_store(r, prefix, dir); /* for r->logs */

    if (status == 0)
        status = restore_mark(r, dir);
    if (status == 0)
        status = restore_store_part(r, prefix, /* logs= */ false, dir);
    return status != 0 ? status : restore_store_part(r, prefix, /* logs= */ true, dir);
}

static int directory_find_code(struct restore *r, const char *prefix, const char *dir)
{
    (void)prefix;
    restore_find_code(r, mk_files_beside(&r->arena, dir, MK_STR("node.toml")));
    return 0;
}

int restore_directory(struct restore *r)
{
    const char *time = text_at(r->manifest, "time");
    int status = directory_each_store(r, directory_check_store);

    if (status != 0 || r->check)
        return status;
    status = directory_check_target(r);
    if (status == 0)
        status = restore_make_folder(r);
    if (status == 0)
        status = directory_each_store(r, directory_restore_store);
    if (status == 0)
        status = restore_tree(r);
    if (status != 0)
        return status;
    directory_each_store(r, directory_find_code);
    if (r->words.json)
        print_report(json_pack("{s:o, s:s, s:i, s:o*}", "directory", mk_json_string(r->folder),
                               "time", time, "written", (int)r->written, "code",
                               restore_code_json(r)));
    else
        printf("restored %u files; %s is as it was at %s\n", r->written, r->folder, time);
    if (!r->words.json)
        restore_print_code(r);
    restore_advise_keys(r);
    restore_advise_queue(r);
    restore_advise_outside(r);
    return 0;
}
