/* stage.c - the fork is written into NEW.forking, and renamed to NEW once it is complete.
 *
 * A lock file marks that folder as this command's own. So a later run can remove what a crash has
 * left, and removes neither a user's folder nor that of a run in progress. */
#include "fork/fork.h"
#include "node/host.h"
#include "operate/backup.h"

#include <mosaik/gitignore.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define STAGE_LOCK ".fork-lock"

static int stage_remove_leftover(struct fork *f, const char *stage)
{
    const int fd = open(backup_join(&f->arena, stage, STAGE_LOCK), O_RDWR | O_CLOEXEC);
    int status = 0;

    if (fd < 0) {
        if (rmdir(stage) == 0 || errno == ENOENT)
            return 0;
        return complain(STATUS_CHECK, "%s is in the way; remove it, or name another -o", stage);
    }
    if (flock(fd, LOCK_EX | LOCK_NB) == 0)
        backup_discard(stage);
    else
        status = complain(STATUS_CHECK, "another `coalition fork` is writing %s", f->output);
    close(fd);
    return status;
}

int fork_stage_open(struct fork *f)
{
    const char *stage =
        mk_arena_printf(&f->arena, "%s.forking", host_absolute(&f->arena, f->output));
    int status;

    if (f->stage != NULL)
        return 0;
    status = stage_remove_leftover(f, stage);
    if (status != 0)
        return status;
    if (mkdir_durably(stage, 0700) != 0)
        return backup_failed(f->output);
    f->stage = stage;
    f->lock = open(fork_path(f, STAGE_LOCK), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (f->lock < 0 || flock(f->lock, LOCK_EX | LOCK_NB) != 0 || !mk_gitignore_new_directory(stage))
        return backup_failed(stage);
    return 0;
}

int fork_stage_close(struct fork *f, int status)
{
    if (f->stage == NULL)
        return status;
    if (f->unpacked != NULL)
        backup_discard(f->unpacked);
    if (status == 0 && rename(f->stage, f->output) != 0)
        status = backup_failed(f->output);
    if (status != 0) {
        backup_discard(f->stage);
    } else {
        unlink(backup_join(&f->arena, f->output, STAGE_LOCK));
        status = durable_sync_parent(f->output) == 0 ? 0 : backup_failed(f->output);
    }
    if (f->lock >= 0)
        close(f->lock);
    return status;
}

const char *fork_path(struct fork *f, const char *fmt, ...)
{
    char name[PATH_MAX];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(name, sizeof name, fmt, ap);
    va_end(ap);
    return backup_join(&f->arena, f->stage, name);
}

int fork_write(const char *path, struct mk_buf *text, unsigned mode)
{
    int status = backup_make_parents(path);

    if (status == 0)
        status = save_file(path, mk_buf_bytes(text), mode);
    mk_buf_wipe(text);
    return status;
}
