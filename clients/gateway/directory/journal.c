/* journal.c - see journal.h. The seam reads and replaces a user's files but cannot append to them,
 * so lines are written to a descriptor.
 *
 * A failed write or sync is undone by cutting the file back to its last durable line. The sync is
 * never simply repeated, since the kernel may have dropped the data and would then report success.
 */
#include "gateway/directory/journal.h"

#include <internal/os.h>
#include <mosaik/files.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int journal_fail(const struct door_journal *j, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EIO, "%s: %s", j->path, strerror(errno));
}

static int journal_reopen(struct door_journal *j, struct mk_fault *reterr)
{
    if (j->fd >= 0)
        close(j->fd);
    j->fd = open(j->path, O_WRONLY | O_APPEND | O_CLOEXEC); /* tidy: ok, a user's file */
    return j->fd >= 0 ? 0 : journal_fail(j, reterr);
}

static int journal_replay(struct door_journal *j, void (*each)(void *arg, json_t *line), void *arg,
                          struct mk_fault *reterr)
{
    FILE *file = fopen(j->path, "re"); /* tidy: ok, a user's file */
    char *text = NULL;
    size_t room = 0;
    ssize_t n = 0;
    int rv = 0;

    if (file == NULL)
        return journal_fail(j, reterr);
    while (rv == 0 && (n = getline(&text, &room, file)) > 0 && text[n - 1] == '\n') {
        struct mk_str line = mk_str_trim((struct mk_str){text, (size_t)n - 1});
        json_t *value = door_parse(mk_str_bytes(line));

        j->lines++;
        if (json_is_object(value))
            each(arg, value);
        else if (line.n > 0)
            rv = mk_fault(reterr, MK_ECORRUPT, "%s:%zu: this line is damaged; restore or delete it",
                          j->path, j->lines);
        json_decref(value);
    }
    /* A crash can leave a last line without its end. Nothing rests on it, so it is removed. */
    if (rv == 0 && (!feof(file) || (n > 0 && ftruncate(j->fd, ftello(file) - n) != 0)))
        rv = journal_fail(j, reterr);
    free(text); /* tidy: ok, getline() allocated it */
    fclose(file);
    return rv;
}

int door_journal_open(struct door_journal *j, struct mk_env *loop, const char *path,
                      void (*each)(void *arg, json_t *line), void *arg, struct mk_fault *reterr)
{
    struct mk_buf nothing = {0};
    int rv = mk_files_read(loop, &nothing, path, 0, 0, reterr);

    *j = (struct door_journal){loop, path, .fd = -1};
    mk_buf_done(&nothing);
    if (rv == MK_ENOTFOUND || rv == 0)
        rv = mk_files_write(loop, path, MK_FILES_SECRET, MK_BYTES("", 0), reterr);
    else if (rv == MK_ELIMIT) /* it is a regular file, and not empty */
        rv = 0;
    if (rv == 0)
        rv = journal_reopen(j, reterr);
    return rv == 0 ? journal_replay(j, each, arg, reterr) : rv;
}

static bool journal_cut_torn_end(struct door_journal *j)
{
    if (j->torn && ftruncate(j->fd, (off_t)j->end) == 0 && mk_os_sync_data(j->fd) == 0)
        j->torn = false;
    return !j->torn;
}

static bool journal_sync_name(struct door_journal *j)
{
    struct mk_arena a = {0};
    int fd, error;

    if (!j->renamed)
        return true;
    /* tidy: ok, a user's folder */
    fd = open(mk_files_beside(&a, j->path, MK_STR(".")), O_RDONLY | O_CLOEXEC);
    j->renamed = fd < 0 || mk_os_sync(fd) != 0;
    error = errno;
    if (fd >= 0)
        close(fd);
    mk_arena_done(&a);
    errno = error;
    return !j->renamed;
}

/* After a short write, the next one says why. */
static bool journal_write_all(int fd, struct mk_bytes text)
{
    for (size_t done = 0; done < text.n;) {
        const ssize_t n = write(fd, text.p + done, text.n - done);

        if (n == 0)
            errno = ENOSPC;
        if (n > 0)
            done += (size_t)n;
        else if (errno != EINTR)
            return false;
    }
    return true;
}

/* All deferred lines become durable, or none does. */
static int journal_write_deferred(struct door_journal *j, struct mk_fault *reterr)
{
    off_t end;
    int rv;

    if (j->fd < 0 && journal_reopen(j, reterr) != 0)
        return MK_EIO;
    if (!journal_cut_torn_end(j) || !journal_sync_name(j))
        return journal_fail(j, reterr);
    end = lseek(j->fd, 0, SEEK_END);
    if (end < 0)
        return journal_fail(j, reterr);
    if (journal_write_all(j->fd, mk_buf_bytes(&j->deferred)) && mk_os_sync_data(j->fd) == 0) {
        mk_buf_clear(&j->deferred);
        return 0;
    }
    rv = journal_fail(j, reterr);
    j->end = (uint64_t)end;
    j->torn = true;
    journal_cut_torn_end(j);
    return rv;
}

static void journal_defer(struct door_journal *j, const json_t *line)
{
    web_dump(&j->deferred, line, 0);
    mk_buf_put_u8(&j->deferred, '\n');
    j->lines++;
}

int door_journal_append(struct door_journal *j, const json_t *line, struct mk_fault *reterr)
{
    const size_t earlier = j->deferred.n;
    int rv;

    journal_defer(j, line);
    rv = journal_write_deferred(j, reterr);
    if (rv != 0) {
        j->deferred.n = earlier;
        j->lines--;
    }
    return rv;
}

void door_journal_append_or_defer(struct door_journal *j, const json_t *line)
{
    journal_defer(j, line);
    door_journal_flush(j);
}

void door_journal_flush(struct door_journal *j)
{
    if (j->deferred.n > 0 || j->torn)
        journal_write_deferred(j, NULL);
}

void door_journal_rotate(struct door_journal *j, json_t *kept)
{
    struct mk_buf text = {0}, old = {0};
    const char *key;
    json_t *line;

    if (j->deferred.n > 0 || j->torn) /* both refer to the present file */
        return;
    json_object_foreach(kept, key, line)
    {
        web_dump(&text, line, 0);
        mk_buf_put_u8(&text, '\n');
    }
    mk_buf_printf(&old, "%s.1", j->path);
    mk_files_remove(j->loop, mk_buf_text(&old), 0);
    if (link(j->path, mk_buf_text(&old)) == 0) {
        j->renamed =
            mk_files_write(j->loop, j->path, MK_FILES_SECRET, mk_buf_bytes(&text), NULL) != 0;
        if (!j->renamed)
            j->lines = json_object_size(kept);
    }
    journal_reopen(j, NULL); /* even a write that failed may have replaced the file */
    mk_buf_done(&text);
    mk_buf_done(&old);
}

/* Appends the edited lines. False: none has changed. */
static bool journal_edit_lines(struct mk_buf *out, struct mk_str lines,
                               bool (*edit)(const void *arg, json_t *io_line), const void *arg)
{
    bool changed = false;

    while (lines.n > 0) {
        const struct mk_str text = mk_str_cut(&lines, '\n');
        json_t *line = door_parse(mk_str_bytes(text));

        if (json_is_object(line) && edit(arg, line)) {
            web_dump(out, line, 0);
            changed = true;
        } else {
            mk_buf_put(out, text.p, text.n);
        }
        mk_buf_put_u8(out, '\n');
        json_decref(line);
    }
    return changed;
}

static int journal_edit_file(struct door_journal *j, const char *path,
                             bool (*edit)(const void *arg, json_t *io_line), const void *arg,
                             struct mk_fault *reterr)
{
    struct mk_buf before = {0}, after = {0};
    int rv = mk_files_read(j->loop, &before, path, 0, SIZE_MAX / 2, reterr);

    if (rv == 0 && journal_edit_lines(&after, mk_buf_str(&before), edit, arg))
        rv = mk_files_write(j->loop, path, MK_FILES_SECRET, mk_buf_bytes(&after), reterr);
    mk_buf_done(&before);
    mk_buf_done(&after);
    return rv == MK_ENOTFOUND ? 0 : rv;
}

int door_journal_edit(struct door_journal *j, bool (*edit)(const void *arg, json_t *io_line),
                      const void *arg, struct mk_fault *reterr)
{
    struct mk_buf old = {0};
    int rv = j->deferred.n > 0 || j->torn ? journal_write_deferred(j, reterr) : 0;

    if (rv != 0)
        return rv;
    rv = journal_edit_file(j, j->path, edit, arg, reterr);
    j->renamed |= rv != 0;
    journal_reopen(j, NULL); /* even a write that failed may have replaced the file */
    mk_buf_printf(&old, "%s.1", j->path);
    if (rv == 0)
        rv = journal_edit_file(j, mk_buf_text(&old), edit, arg, reterr);
    mk_buf_done(&old);
    return rv;
}

void door_journal_close(struct door_journal *j)
{
    door_journal_flush(j);
    if (j->path != NULL && j->fd >= 0)
        close(j->fd);
    j->fd = -1;
    j->torn = false;
    mk_buf_done(&j->deferred);
}
