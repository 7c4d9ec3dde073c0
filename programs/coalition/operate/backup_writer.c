/* backup_writer.c - a backup's ordinary files, and its manifest (backup_writer.h). */
#include "backup_writer.h"

#include <internal/libc.h>
#include <mosaik/gitignore.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define SETTING_BYTES_MAX                                                   \
    (16 << 20) /* a larger file that a setting names is an image or a model \
                */

/* --- single files ----------------------------------------------------------------------------- */

/** Links are resolved in its folder only. NULL: that does not exist. */
static const char *backup_absolute(struct backup *b, const char *file)
{
    char folder[PATH_MAX];

    if (realpath(mk_files_beside(&b->arena, file, MK_STR(".")), folder) == NULL)
        return NULL;
    return backup_join(&b->arena, strcmp(folder, "/") == 0 ? "" : folder, mk_file_name(file));
}

const char *backup_inside(struct backup *b, const char *folder, const char *file)
{
    const char *inner = backup_absolute(b, file);
    char outer[PATH_MAX];

    if (inner == NULL || realpath(folder, outer) == NULL)
        return NULL;
    return backup_below(inner, backup_join(&b->arena, strcmp(outer, "/") == 0 ? "" : outer, ""));
}

static void backup_note(struct backup *b, const char *list, const char *text)
{
    json_array_append_new(json_object_get(b->manifest, list), mk_json_string(text));
}

/** False: the file has been met before, perhaps by another path. */
static bool backup_claim(struct backup *b, const char *path)
{
    const char *absolute = backup_absolute(b, path), *key = absolute != NULL ? absolute : path;

    if (json_object_get(b->handled, key) != NULL)
        return false;
    json_object_set_new_nocheck(b->handled, key, json_true());
    return true;
}

void backup_leave_out(struct backup *b, const char *path)
{
    if (backup_claim(b, path))
        backup_note(b, "left_out", path);
}

/** name is relative to the backup. */
static int backup_named_file(struct backup *b, const char *path, const char *name)
{
    struct mk_fault fault = {{0}};
    struct mk_buf content = {0};
    int rv;

    if (b->loop == NULL)
        return backup_copy(path, backup_join(&b->arena, b->folder, name));
    rv = mk_files_read(b->loop, &content, path, 0, BACKUP_NAMED_MAX, &fault);
    if (rv == 0)
        rv = mk_files_write(b->loop, name, MK_FILES_OWN | MK_FILES_SECRET, mk_buf_bytes(&content),
                            &fault);
    mk_buf_wipe(&content);
    return complain_of(rv, &fault);
}

static int backup_add_file(struct backup *b, const char *path, bool is_key)
{
    const char *name = backup_inside(b, b->source, path), *absolute = backup_absolute(b, path);
    struct stat st;
    const bool exists = absolute != NULL && stat(path, &st) == 0;

    if (!backup_claim(b, path))
        return 0;
    if (!exists || (is_key && !b->with_key)) {
        backup_note(b, "left_out", path);
        if (exists && name != NULL)
            backup_note(b, "keys_left_out", name);
        return 0;
    }
    if (name == NULL)
        return backup_named_file(b, path,
                                 mk_arena_printf(&b->arena, BACKUP_OUTSIDE "%s", absolute + 1));
    if ((st.st_mode & S_IXUSR) != 0)
        backup_note(b, "executables", name);
    return backup_named_file(b, path, mk_arena_printf(&b->arena, BACKUP_FILES "%s", name));
}

/* The names that commands give to files with which somebody can act as their owner. */
static bool backup_is_key_name(const char *name)
{
    static const char *const patterns[] = {"*.key",      "*.key.*",     "*.seat",   "*.account",
                                           "*.secret",   "*.coupon",    "*.invite", "*.token",
                                           "proxy.json", "*/proxy.json"};

    for (size_t i = 0; i < MK_COUNT(patterns); i++)
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    return false;
}

/* --- what a node names ------------------------------------------------------------------------ */

/* Settings give their secrets any name, but the node reads those only if others cannot. */
static int backup_add_setting(struct backup *b, const struct backup_node *n, const char *path)
{
    struct stat st;

    if (stat(path, &st) != 0 || backup_inside(b, n->dir, path) != NULL)
        return 0;
    if (S_ISREG(st.st_mode) && st.st_size <= SETTING_BYTES_MAX && access(path, R_OK) == 0)
        return backup_add_file(b, path, (st.st_mode & S_IROTH) == 0);
    if (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode))
        backup_leave_out(b, path);
    return 0;
}

static int backup_add_releases(struct backup *b, const struct backup_node *n)
{
    const char *folder = mk_files_beside(&b->arena, n->path, n->file.releases);
    json_t *names = json_array();
    int status = backup_list(names, folder, "");

    for (size_t i = 0; status == 0 && i < json_array_size(names); i++)
        status = backup_add_file(
            b, backup_join(&b->arena, folder, json_string_value(json_array_get(names, i))), false);
    json_decref(names);
    return status;
}

int backup_add_named(struct backup *b, struct backup_node *n)
{
    int status = backup_add_file(b, n->key, /* is_key= */ true);
    const char *path;
    json_t *unused;

    if (status == 0 && n->bad_settings.text[0] != '\0')
        return complain_from(STATUS_USAGE, &n->bad_settings,
                             "%s; the node would not start from this backup", n->bad_settings.text);
    if (n->store_key != NULL)
        backup_leave_out(b, n->store_key);
    if (status == 0 && n->file.releases.p != NULL)
        status = backup_add_releases(b, n);
    json_object_foreach(n->named, path, unused)
    {
        if (status == 0)
            status = backup_add_file(b, path, /* is_key= */ false);
    }
    json_object_foreach(n->in_settings, path, unused)
    {
        if (status == 0)
            status = backup_add_setting(b, n, path);
    }
    return status;
}

/* --- a whole directory ------------------------------------------------------------------------ */

static bool backup_is_a_backup(struct backup *b, const char *path)
{
    return backup_inside(b, b->folder, backup_join(&b->arena, path, BACKUP_MANIFEST)) != NULL ||
           (path_exists(backup_join(&b->arena, path, BACKUP_MANIFEST)) &&
            path_exists(backup_join(&b->arena, path, BACKUP_FILES)));
}

/* A link to a folder is not followed, since it may lead anywhere, or in a circle. */
static int backup_add_entry(struct backup *b, json_t *stores, const char *name)
{
    const char *path = backup_join(&b->arena, b->source, name);
    struct stat st, link;

    if (strcmp(name, ".gitignore") == 0) /* restored into a checkout, it would hide all of that */
        return 0;
    if (backup_is_compiled(name, /* in_data= */ false))
        return 0;
    if (lstat(path, &link) != 0 || stat(path, &st) != 0)
        return errno == ENOENT ? 0 : backup_failed(path);
    if (!mk_utf8_valid(name, strlen(name)))
        return complain(STATUS_CHECK, "%s: the name is not UTF-8; rename or move the file", path);
    if (S_ISREG(st.st_mode))
        return backup_add_file(b, path, backup_is_key_name(name));
    if (!S_ISDIR(st.st_mode) || backup_is_a_backup(b, path))
        return 0;
    if (backup_is_store(path)) {
        json_array_append_new(stores, json_string(name));
    } else if (S_ISLNK(link.st_mode)) {
        backup_leave_out(b, path);
    } else {
        backup_claim(b, path);
        backup_note(b, "folders", name);
    }
    return 0;
}

/** part is empty or ends with a slash. */
static int backup_add_folder(struct backup *b, json_t *stores, const char *part)
{
    const char *path = backup_join(&b->arena, b->source, part);
    struct dirent **entries = NULL;
    const int n = scandir(path, &entries, backup_is_listed, alphasort);
    int status = n < 0 && errno != ENOENT ? backup_failed(path) : 0;

    for (int i = 0; i < n; i++) {
        if (status == 0)
            status = backup_add_entry(b, stores,
                                      mk_arena_printf(&b->arena, "%s%s", part, entries[i]->d_name));
        free(entries[i]);
    }
    free(entries);
    return status;
}

int backup_add_tree(struct backup *b, json_t *stores)
{
    const json_t *folders = json_object_get(b->manifest, "folders"); /* grows as they are found */
    int status = backup_add_folder(b, stores, "");

    for (size_t i = 0; status == 0 && i < json_array_size(folders); i++)
        status = backup_add_folder(
            b, stores, backup_join(&b->arena, json_string_value(json_array_get(folders, i)), ""));
    return status != 0 ? status : backup_check_membership(b->source);
}

/* --- the manifest ----------------------------------------------------------------------------- */

/** Syncs every file, and adds `bytes` and `files` to the manifest. */
static int backup_hash_all(struct backup *b, json_t *manifest)
{
    json_t *names = json_array(), *files = json_object();
    uint64_t bytes = 0;
    int status = backup_list(names, b->folder, "");

    for (size_t i = 0; status == 0 && i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const char *path = backup_join(&b->arena, b->folder, name);
        struct mk_id hash = {0};

        if (strcmp(name, ".gitignore") == 0) /* a backup is whole without it */
            continue;
        status = backup_sync(path);
        if (status == 0)
            status = backup_hash(path, &hash, &bytes);
        json_object_set_new(files, name, json_id(&hash));
    }
    json_object_set_new(manifest, "bytes", json_integer((json_int_t)bytes));
    json_object_set_new(manifest, "files", files);
    json_decref(names);
    return status;
}

static int backup_write_manifest(struct backup *b, const json_t *manifest)
{
    char *text = json_dumps(manifest, JSON_INDENT(2));
    const struct mk_id hash = mk_hash(MK_BYTES(text, strlen(text)));
    struct mk_fault fault = {{0}};
    int status = 0;

    if (b->loop != NULL)
        status = complain_of(mk_files_write(b->loop, BACKUP_MAC, MK_FILES_OWN | MK_FILES_SECRET,
                                            MK_ID_BYTES(&hash), &fault),
                             &fault);
    if (status == 0)
        status = save_file(backup_join(&b->arena, b->folder, BACKUP_MANIFEST),
                           MK_BYTES(text, strlen(text)), 0600);
    free(text);
    return status;
}

void backup_print(const char *folder, json_t *manifest, bool json)
{
    json_t *unloaded = json_object_get(manifest, BACKUP_NOT_LOADED);
    const char *name;
    size_t i;
    json_t *v;

    if (json) {
        print_json(json_incref(manifest));
        return;
    }
    printf("%s: %s%.16s at %s, %zu files, %lld bytes, %s\n", folder,
           backup_is_of_directory(manifest) ? "directory" : "node ", text_at(manifest, "peer"),
           text_at(manifest, "time"), json_object_size(json_object_get(manifest, "files")),
           number_of(manifest, "bytes"),
           json_object_size(unloaded) > 0 ? "checksums match" : "verified");
    json_array_foreach(json_object_get(manifest, "logs"), i, v)
    {
        printf("  %s: up to entry %lld of deployment %.16s\n", backup_name_of(v),
               number_of(v, "entries"), text_at(v, "deployment"));
    }
    json_object_foreach(unloaded, name, v)
    {
        printf("  not loaded: %s\n", name);
    }
    json_array_foreach(json_object_get(manifest, "left_out"), i, v)
    {
        if (json_is_string(v))
            printf("  not in the backup: %s\n", json_string_value(v));
    }
}

int backup_begin(struct backup *b, const char *format)
{
    char date[MK_DATE_TEXT];

    if (mkdir_durably(b->folder, 0700) != 0)
        return complain(STATUS_USAGE, "%s: %s; name a new folder in an existing one", b->folder,
                        strerror(errno));
    if (!mk_gitignore_new_directory(b->folder))
        return backup_end(b, backup_failed(b->folder));
    b->handled = json_object();
    b->manifest =
        json_pack("{s:s, s:s, s:[], s:[], s:[], s:[], s:[], s:b, s:{}}", "format", format, "time",
                  mk_date_text((uint64_t)time(NULL), date), "logs", "left_out", "keys_left_out",
                  "folders", "executables", "loaded", true, BACKUP_NOT_LOADED);
    return 0;
}

int backup_end(struct backup *b, int status)
{
    if (status == 0)
        status = backup_hash_all(b, b->manifest);
    if (status == 0)
        status = backup_write_manifest(b, b->manifest);
    if (status != 0)
        backup_discard(b->folder);
    return status;
}
