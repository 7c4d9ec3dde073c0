/* backup_store.c - copying the data of a node that may be running (backup_writer.h).
 *
 * A running node appends to its log, reuses segments and replaces snapshots, so one pass over the
 * files can give a copy that never existed. Therefore the copy is opened as a store, and the files
 * that changed are copied again until it is whole. Then each log is loaded into its state machine,
 * if there is room. */
#include "backup_writer.h"

#include "organism/note.h"

#include <internal/lost_files.h>

#include <fnmatch.h>
#include <string.h>

#define PASSES_MAX 20u
#define LOADS_MAX 3u

/* With the mark of host.h, restored members would found a second history. */
static bool backup_leaves_out(const char *name)
{
    static const char *const patterns[] = {"damaged/*",
                                           "diverged/*",
                                           "listening/*",
                                           "lock",
                                           MK_LOST_NOTE,
                                           "found-once",
                                           "*.tmp",
                                           "*.part",
                                           "journal/*.part/*",
                                           "notes/*.nobackup",
                                           (BACKUP_STAGE "/*"),
                                           ORGANISM_NOTE_FILE,
                                           "files/*/*-*.*" /* unfinished */};

    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch(patterns[i], name, 0) == 0)
            return true;
    return false;
}

static int backup_data_file(struct backup *b, struct backup_store *s, const char *name)
{
    return backup_copy(backup_join(&b->arena, s->dir, name), backup_join(&b->arena, s->copy, name));
}

/** part: "log/", "snap/", "history/", "files/", "journal/", or "" for all the rest. */
static int backup_data_part(struct backup *b, struct backup_store *s, const char *part)
{
    const char *key = s->node->key != NULL ? backup_inside(b, s->dir, s->node->key) : NULL;
    const char *store_key =
        s->node->store_key != NULL ? backup_inside(b, s->dir, s->node->store_key) : NULL;
    json_t *names = json_array();
    int status = backup_list(names, s->dir, part);

    for (size_t i = 0; status == 0 && i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));

        if (backup_leaves_out(name) || backup_is_compiled(name, /* in_data= */ true) ||
            (key != NULL && strcmp(name, key) == 0) ||
            (store_key != NULL && strcmp(name, store_key) == 0) ||
            (part[0] == '\0' && backup_is_log(name)) || strcmp(name, "log/top") == 0)
            continue;
        status = backup_data_file(b, s, name);
    }
    json_decref(names);
    return status;
}

/* `top` names the newest segment, so it must not be newer than the segments. The log may refer to
 * a snapshot that was there before it was copied, or to one that came meanwhile. A journal
 * is continued from the log, so it must be neither ahead of it nor older than its snapshot. */
static int backup_pass(struct backup *b, struct backup_store *s)
{
    int status = backup_data_part(b, s, "snap/");

    if (status == 0)
        status = backup_data_part(b, s, "journal/");
    if (status == 0)
        status = backup_data_file(b, s, "log/top");
    if (status == 0)
        status = backup_data_part(b, s, "log/");
    return status != 0 ? status : backup_data_part(b, s, "snap/");
}

/* The state may name files that were written after the first copy of these folders, or that the
 * member is only about to write. */
static int backup_late_files(struct backup *b, struct backup_store *s)
{
    const int status = backup_data_part(b, s, "history/");

    return status != 0 ? status : backup_data_part(b, s, "files/");
}

/* first: the index of this store's first log in the manifest. */
static int backup_load(struct backup *b, struct backup_store *s, size_t first)
{
    json_t *unloaded = json_object_get(b->manifest, BACKUP_NOT_LOADED);
    struct mk_fault fault = {{0}};

    for (unsigned pass = 0; pass < LOADS_MAX; pass++) {
        const int status = backup_late_files(b, s);
        int rv = 0;

        if (status == 0 && !b->no_load)
            rv = backup_load_logs(unloaded, s->node->path, s->copy, &s->node->store, &fault);
        if (b->no_load || rv == MK_ENOMEM)
            backup_note_not_loaded(b->manifest, first);
        if (rv == 0 || rv == MK_ENOMEM)
            return status;
    }
    return complain_from(STATUS_CHECK, &fault, "%s: %s; back up another member", s->dir,
                         fault.text);
}

static int backup_logs(struct backup *b, struct backup_store *s)
{
    struct mk_fault fault = {{0}};

    for (unsigned pass = 0; pass < PASSES_MAX; pass++) {
        int status = backup_pass(b, s);
        int rv = status != 0
                     ? 0
                     : backup_check_logs(s->copy, &s->node->store, &s->logs, &b->arena, &fault);

        if (rv == MK_EINVALID) /* the key does not fit, which no further pass changes */
            return complain_from(STATUS_USAGE, &fault, "%s: %s", s->dir, fault.text);
        if (rv == 0)
            return status;
    }
    return complain_from(
        STATUS_CHECK, &fault,
        "%s: %s; the data is damaged or changes too fast: back up another member, or "
        "stop this one first",
        s->dir, fault.text);
}

/* The logs come last, so that an archive or a driver's note is never ahead of them. */
int backup_add_store(struct backup *b, struct backup_store *s)
{
    json_t *logs = json_object_get(b->manifest, "logs");
    const size_t first = json_array_size(logs);
    int status;

    if (backup_inside(b, s->dir, backup_join(&b->arena, b->folder, BACKUP_MANIFEST)) != NULL)
        return complain(STATUS_USAGE, "%s: it is inside the node's `dir`; name another place",
                        b->folder);
    status = backup_data_part(b, s, "");
    if (status == 0)
        status = backup_logs(b, s);
    for (size_t i = 0; status == 0 && i < s->logs.n; i++)
        json_array_append_new(logs, backup_describe(s->node, &s->logs.v[i]));
    if (status == 0 && s->node->path != NULL)
        status = backup_load(b, s, first);
    else if (status == 0)
        status = backup_late_files(b, s);
    if (s->node->path == NULL ||
        json_object_size(json_object_get(b->manifest, BACKUP_NOT_LOADED)) > 0)
        json_object_set_new(b->manifest, "loaded", json_false());
    return status;
}
