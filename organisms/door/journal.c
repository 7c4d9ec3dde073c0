/* journal.c - see journal.h. The seam reads and replaces a user's files but cannot append to them,
 * so lines are written to a descriptor. */
#include "door/journal.h"

#include <mosaik/files.h>

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#define JOURNAL_MAX (1u << 30)

static int journal_fail(struct door_journal *j, struct mk_fault *reterr)
{
    j->failed = true;
    return mk_fault(reterr, MK_EIO, "%s: %s", j->path, strerror(errno));
}

static int journal_reopen(struct door_journal *j, struct mk_fault *reterr)
{
    door_journal_close(j);
    j->fd = open(j->path, O_WRONLY | O_APPEND | O_CLOEXEC); /* tidy: ok, a user's file */
    return j->fd >= 0 ? 0 : journal_fail(j, reterr);
}

/* A crash can leave a last line without its end. Nothing rests on that line, so it is removed. */
static int journal_cut_torn_line(struct door_journal *j, struct mk_buf *text,
                                 struct mk_fault *reterr)
{
    const size_t size = text->n;

    while (text->n > 0 && text->p[text->n - 1] != '\n')
        text->n--;
    return text->n == size || ftruncate(j->fd, (off_t)text->n) == 0 ? 0 : journal_fail(j, reterr);
}

int door_journal_open(struct door_journal *j, struct mk_env *loop, const char *path,
                      void (*each)(void *arg, json_t *line), void *arg, struct mk_fault *reterr)
{
    struct mk_buf text = {0};
    int rv = mk_files_read(loop, &text, path, 0, JOURNAL_MAX, reterr);

    *j = (struct door_journal){loop, path, .fd = -1};
    if (rv == MK_ENOTFOUND || (rv == 0 && text.n == 0))
        rv = mk_files_write(loop, path, MK_FILES_SECRET, MK_BYTES("", 0), reterr);
    if (rv == 0)
        rv = journal_reopen(j, reterr);
    if (rv == 0)
        rv = journal_cut_torn_line(j, &text, reterr);
    for (struct mk_str rest = mk_buf_str(&text); rv == 0 && rest.n > 0;) {
        struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));
        json_t *value = door_parse(mk_str_bytes(line));

        j->lines++;
        if (json_is_object(value))
            each(arg, value);
        else if (line.n > 0)
            rv = mk_fault(reterr, MK_ECORRUPT, "%s:%zu: this line is damaged; restore or delete it",
                          path, j->lines);
        json_decref(value);
    }
    mk_buf_done(&text);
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
    errno = ENOSPC; /* a short write sets none */
    if (write(j->fd, text.p, text.n) != (ssize_t)text.n || fdatasync(j->fd) != 0)
        rv = journal_fail(j, reterr);
    mk_buf_done(&text);
    return rv;
}

void door_journal_rotate(struct door_journal *j, json_t *kept)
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
    mk_buf_printf(&old, "%s.1", j->path);
    mk_files_remove(j->loop, mk_buf_text(&old), 0);
    if (link(j->path, mk_buf_text(&old)) == 0 &&
        mk_files_write(j->loop, j->path, MK_FILES_SECRET, mk_buf_bytes(&text), NULL) == 0)
        j->lines = json_object_size(kept);
    journal_reopen(j, NULL); /* even a write that failed may have replaced the file */
    mk_buf_done(&text);
    mk_buf_done(&old);
}

void door_journal_close(struct door_journal *j)
{
    if (j->path != NULL && j->fd >= 0)
        close(j->fd);
    j->fd = -1;
}
