/* journal.c - see journal.h. These are a user's files, not a node's disk, so they bypass the seam.
 */
#include "door/journal.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int journal_fail(struct door_journal *j, struct mk_fault *reterr)
{
    j->failed = true;
    return mk_fault(reterr, MK_EIO, "%s: %s", j->path, strerror(errno));
}

/* A new file's name survives a power cut only once its folder is synced. */
static void journal_sync_folder(const char *path)
{
    char *copy = mk_strdup(path);
    DIR *folder = opendir(dirname(copy));

    if (folder != NULL) {
        fsync(dirfd(folder));
        closedir(folder);
    }
    mk_free(copy);
}

int door_journal_open(struct door_journal *j, const char *path,
                      void (*each)(void *arg, json_t *line), void *arg, struct mk_fault *reterr)
{
    char *text = NULL;
    size_t room = 0;
    ssize_t n = 0;
    off_t whole = 0;
    int rv = 0;

    j->path = path;
    j->file = fopen(path, "a+e"); /* tidy: ok, a user's file */
    if (j->file == NULL)
        return journal_fail(j, reterr);
    while (rv == 0 && (n = getline(&text, &room, j->file)) > 0 && text[n - 1] == '\n') {
        json_t *line = door_parse(MK_BYTES(text, (size_t)n));

        j->lines++;
        whole += n;
        if (json_is_object(line))
            each(arg, line);
        else if (strspn(text, " \t\r\n") < (size_t)n)
            rv = mk_fault(reterr, MK_ECORRUPT, "%s:%zu: this line is damaged; restore or delete it",
                          path, j->lines);
        json_decref(line);
    }
    free(text); /* tidy: ok, getline() allocated it */
    if (rv == 0 && (ferror(j->file) || (n > 0 && ftruncate(fileno(j->file), whole) != 0)))
        rv = journal_fail(j, reterr);
    if (whole == 0) {
        fchmod(fileno(j->file), 0600);
        journal_sync_folder(path);
    }
    return rv;
}

int door_journal_append(struct door_journal *j, const json_t *line, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv = 0;

    if (j->failed)
        return mk_fault(reterr, MK_EIO, "%s: a write failed; the agent must be restarted", j->path);
    web_dump(&text, line, 0);
    mk_buf_put_u8(&text, '\n');
    j->lines++;
    errno = ENOSPC; /* what a short write means */
    if (write(fileno(j->file), text.p, text.n) != (ssize_t)text.n ||
        fdatasync(fileno(j->file)) != 0)
        rv = journal_fail(j, reterr);
    mk_buf_done(&text);
    return rv;
}

void door_journal_rotate(struct door_journal *j, struct mk_env *loop, json_t *kept)
{
    struct mk_buf text = {0}, old = {0};
    const char *key;
    json_t *line;

    if (j->failed)
        return;
    json_object_foreach(kept, key, line)
    {
        web_dump(&text, line, 0);
        mk_buf_put_u8(&text, '\n');
    }
    mk_buf_printf(&old, "%s.1%c", j->path, '\0');
    mk_files_remove(loop, (const char *)old.p, 0);
    if (link(j->path, (const char *)old.p) == 0 &&
        mk_files_write(loop, j->path, MK_FILES_SECRET, mk_buf_bytes(&text), NULL) == 0)
        j->lines = json_object_size(kept);
    /* A write can also fail after it has replaced the file. */
    door_journal_close(j);
    j->file = fopen(j->path, "ae"); /* tidy: ok, a user's file */
    j->failed = j->file == NULL;
    mk_buf_done(&text);
    mk_buf_done(&old);
}

void door_journal_close(struct door_journal *j)
{
    if (j->file != NULL)
        fclose(j->file);
    j->file = NULL;
}

bool door_path_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

int door_folder_make(const char *path, struct mk_fault *reterr)
{
    json_t *inside = door_folder_list(path);
    size_t n = json_array_size(inside);

    json_decref(inside);
    if (n > 0)
        return mk_fault(reterr, MK_EEXISTS, "%s: it is not empty; name a new folder", path);
    if (mkdir(path, 0700) != 0 && errno != EEXIST)
        return mk_fault(reterr, MK_EINVALID, "%s: %s", path, strerror(errno));
    journal_sync_folder(path);
    return 0;
}

json_t *door_folder_list(const char *path)
{
    json_t *paths = json_array();
    DIR *folder = opendir(path);

    if (folder == NULL)
        return paths;
    for (struct dirent *e; (e = readdir(folder)) != NULL;) {
        if (e->d_name[0] != '.')
            json_array_append_new(paths, json_sprintf("%s/%s", path, e->d_name));
    }
    closedir(folder);
    return paths;
}
