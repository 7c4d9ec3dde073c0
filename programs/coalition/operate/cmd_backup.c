/* cmd_backup.c - `coalition backup NODE -o BACKUP`: a verified copy of a node, which may be
 * running.
 *
 * A running node appends to its log, reuses segments and replaces snapshots, so one pass over the
 * files can give a copy that never existed. Therefore the copy is opened as a store, and the files
 * that changed are copied again until it is whole. Then each log is loaded into its machine. */
#include "backup.h"

#include <mosaik/text.h>

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define PASSES_MAX 20u
#define LOADS_MAX 3u

struct backup {
    struct words words; /* NODE */
    const char *folder;
    bool with_key;

    struct backup_node node;
    struct mk_env *loop; /* in the backup's folder, if it is encrypted */
    const char *data;    /* the copy of its `dir` */
    struct mk_stored_logs logs;
    json_t *left_out; /* named files that are not in the backup */
    struct mk_arena arena;
};

static void backup_parse(struct backup *b, int argc, char **argv)
{
    const struct cli_option options[] = {
        {"output", 'o', "BACKUP", "The folder to create", .text = &b->folder, .required = true},
        {"with-key", 0, NULL,
         "Include the node's key; whoever reads the backup can then act as the node",
         .given = &b->with_key},
        {0},
    };
    const struct syntax syntax = {
        .usage = "NODE -o BACKUP",
        .about = "Copy a node's data and the files that the node file NODE names, and verify the "
                 "copy. The node may keep running.\vBring it back only with `coalition restore`: a "
                 "log that is copied back by hand can lose acknowledged writes.",
        .options = options,
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };

    parse_command(&b->words, &syntax, argc, argv);
}

/** The path of a file relative to a folder; NULL: it is not inside. The file may be a link. */
static const char *backup_inside(struct backup *b, const char *folder, const char *file)
{
    char outer[PATH_MAX], inner[PATH_MAX];

    if (realpath(folder, outer) == NULL ||
        realpath(mk_files_beside(&b->arena, file, MK_STR(".")), inner) == NULL)
        return NULL;
    return backup_below(backup_join(&b->arena, inner, basename(file)),
                        backup_join(&b->arena, outer, ""));
}

static int backup_name_releases(struct backup *b)
{
    const char *folder = mk_files_beside(&b->arena, b->node.path, b->node.file.releases);
    json_t *names = json_array();
    int status = backup_list(names, folder, "");

    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));

        json_object_set_new_nocheck(b->node.named, backup_join(&b->arena, folder, name),
                                    json_true());
    }
    json_decref(names);
    return status;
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

static int backup_outside_file(struct backup *b, const char *path)
{
    char folder[PATH_MAX];
    const char *absolute;

    if (realpath(mk_files_beside(&b->arena, path, MK_STR(".")), folder) == NULL)
        return backup_failed(path);
    absolute = backup_join(&b->arena, folder, basename(path));
    return backup_named_file(b, path,
                             mk_arena_printf(&b->arena, BACKUP_OUTSIDE "%s", absolute + 1));
}

/** NULL without one. */
static const char *backup_store_key_path(struct backup *b)
{
    return b->node.store.some ? mk_files_beside(&b->arena, b->node.path, b->node.file.store_key)
                              : NULL;
}

static int backup_named_files(struct backup *b)
{
    const char *home = mk_files_beside(&b->arena, b->node.path, MK_STR(".")), *path;
    json_t *unused;
    int status = b->node.file.releases.p != NULL ? backup_name_releases(b) : 0;

    if (b->with_key)
        json_object_set_new_nocheck(b->node.named, b->node.key, json_true());
    else
        json_array_append_new(b->left_out, json_string(b->node.key));
    if (b->node.store.some)
        json_array_append_new(b->left_out, json_string(backup_store_key_path(b)));
    json_object_foreach(b->node.named, path, unused)
    {
        const char *name = backup_inside(b, home, path);

        if (access(path, F_OK) != 0)
            json_array_append_new(b->left_out, json_string(path));
        else if (status == 0 && name == NULL)
            status = backup_outside_file(b, path);
        else if (status == 0)
            status =
                backup_named_file(b, path, mk_arena_printf(&b->arena, BACKUP_FILES "%s", name));
    }
    return status;
}

/* With the mark of host.h, restored members would found a second history. */
static bool backup_leaves_out(const char *name)
{
    static const char *const patterns[] = {"damaged/*",      "lock",   "found-once",
                                           "*.tmp",          "*.part", "notes/*.nobackup",
                                           BACKUP_STAGE "/*"};

    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    return false;
}

static int backup_data_file(struct backup *b, const char *name)
{
    return backup_copy(backup_join(&b->arena, b->node.dir, name),
                       backup_join(&b->arena, b->data, name));
}

/** part: "log/", "snap/", "history/", or "" for all the rest. */
static int backup_data_part(struct backup *b, const char *part)
{
    const char *key = backup_inside(b, b->node.dir, b->node.key);
    const char *store_key =
        b->node.store.some ? backup_inside(b, b->node.dir, backup_store_key_path(b)) : NULL;
    json_t *names = json_array();
    int status = backup_list(names, b->node.dir, part);

    for (size_t i = 0; status == 0 && i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));

        if (backup_leaves_out(name) || (key != NULL && strcmp(name, key) == 0) ||
            (store_key != NULL && strcmp(name, store_key) == 0) ||
            (part[0] == '\0' && backup_is_log(name)) || strcmp(name, "log/top") == 0)
            continue;
        status = backup_data_file(b, name);
    }
    json_decref(names);
    return status;
}

/* `top` names the newest segment, so it must not be newer than the segments. The log may refer to
 * a snapshot that was there before it was copied, or to one that came meanwhile. */
static int backup_pass(struct backup *b)
{
    int status = backup_data_part(b, "snap/");

    if (status == 0)
        status = backup_data_file(b, "log/top");
    if (status == 0)
        status = backup_data_part(b, "log/");
    return status != 0 ? status : backup_data_part(b, "snap/");
}

/* A snapshot may rest on files in `history` that were written after the first copy of that folder,
 * or that the member is only about to write. */
static int backup_load(struct backup *b)
{
    struct mk_fault fault = {{0}};

    for (unsigned pass = 0; pass < LOADS_MAX; pass++) {
        int status = backup_data_part(b, "history/");

        if (status != 0 || backup_load_logs(b->node.path, b->data, &b->node.store, &fault) == 0)
            return status;
    }
    return complain(STATUS_CHECK, "%s: %s; back up another member", b->node.dir, fault.text);
}

static int backup_logs(struct backup *b)
{
    struct mk_fault fault = {{0}};

    for (unsigned pass = 0; pass < PASSES_MAX; pass++) {
        int status = backup_pass(b);
        int rv = status != 0
                     ? 0
                     : backup_check_logs(b->data, &b->node.store, &b->logs, &b->arena, &fault);

        if (rv == MK_EINVALID) /* the key does not fit, which no further pass changes */
            return complain(STATUS_USAGE, "%s: %s", b->node.dir, fault.text);
        if (rv == 0)
            return status;
    }
    return complain(STATUS_CHECK,
                    "%s: %s; the data is damaged or changes too fast: back up another member, or "
                    "stop this one first",
                    b->node.dir, fault.text);
}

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
    size_t i;
    json_t *v;

    if (json) {
        print_json(json_incref(manifest));
        return;
    }
    printf("%s: node %.16s at %s, %zu files, %lld bytes, verified\n", folder,
           text_at(manifest, "peer"), text_at(manifest, "time"),
           json_object_size(json_object_get(manifest, "files")), number_of(manifest, "bytes"));
    json_array_foreach(json_object_get(manifest, "logs"), i, v)
    {
        printf("  %s: up to entry %lld of deployment %.16s\n", backup_name_of(v),
               number_of(v, "entries"), text_at(v, "deployment"));
    }
    json_array_foreach(json_object_get(manifest, "left_out"), i, v)
    {
        if (json_is_string(v))
            printf("  not in the backup: %s\n", json_string_value(v));
    }
}

static int backup_finish(struct backup *b, time_t begun)
{
    json_t *logs = json_array(), *manifest;
    char date[MK_DATE_TEXT];
    int status;

    for (size_t i = 0; i < b->logs.n; i++)
        json_array_append_new(logs, backup_describe(&b->node, &b->logs.v[i]));
    manifest = json_pack("{s:s, s:o, s:s, s:s, s:o, s:O}", "format", BACKUP_FORMAT, "peer",
                         json_id(&b->node.peer), "time", mk_date_text((uint64_t)begun, date),
                         "node", basename(b->node.path), "logs", logs, "left_out", b->left_out);
    json_object_set_new(manifest, "loaded", json_true());
    status = backup_hash_all(b, manifest);
    if (status == 0)
        status = backup_write_manifest(b, manifest);
    if (status == 0)
        backup_print(b->folder, manifest, b->words.json);
    json_decref(manifest);
    return status;
}

/* The logs come last, so that an archive or a driver's note is never ahead of them. */
static int backup_fill(struct backup *b)
{
    struct mk_fault fault = {{0}};
    time_t begun = time(NULL);
    int status;

    if (backup_inside(b, b->node.dir, backup_join(&b->arena, b->folder, BACKUP_MANIFEST)) != NULL)
        return complain(STATUS_USAGE, "%s: it is inside the node's `dir`; name another place",
                        b->folder);
    if (b->node.store.some && store_loop_open(&b->loop, b->folder, &b->node.store, &fault) != 0)
        return complain(STATUS_CHECK, "%s", fault.text);
    b->data = backup_join(&b->arena, b->folder, BACKUP_DATA);
    status = backup_named_files(b);
    if (status == 0)
        status = backup_data_part(b, "");
    if (status == 0)
        status = backup_logs(b);
    if (status == 0)
        status = backup_load(b);
    return status != 0 ? status : backup_finish(b, begun);
}

static int backup_run(struct backup *b)
{
    int status;

    if (access(backup_join(&b->arena, b->node.dir, "log"), F_OK) != 0 && errno == ENOENT)
        return complain(STATUS_CHECK, "%s: there is no log; the node has not run here",
                        b->node.dir);
    if (mkdir_durably(b->folder, 0700) != 0)
        return complain(STATUS_USAGE, "%s: %s; name a new folder in an existing one", b->folder,
                        strerror(errno));
    status = backup_fill(b);
    if (status != 0)
        backup_discard(b->folder);
    return status;
}

int cmd_backup(int argc, char **argv)
{
    struct backup b = {0};
    int status;

    backup_parse(&b, argc, argv);
    b.left_out = json_array();
    status = backup_node_open(&b.node, file_in_folder(b.words.v[0], "node.toml"));
    if (status == 0)
        status = backup_run(&b);
    mk_loop_free(b.loop);
    backup_node_close(&b.node);
    json_decref(b.left_out);
    mk_arena_done(&b.arena);
    return status;
}
