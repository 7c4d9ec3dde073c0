/* process.c - finds out what runs in a host's directory, and runs short commands. */
#include "internal.h"

#include <internal/os.h>

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

pid_t supervisor_holder(const char *dir, enum supervisor_flag flag)
{
    struct mk_arena a = {0};
    struct flock lock = {.l_type = F_WRLCK, .l_start = flag, .l_len = 1};
    const char *path = mk_files_join(&a, dir, MK_STR(SUPERVISOR_LOCK));
    const int fd = open(path, O_RDONLY | O_CLOEXEC); /* tidy: ok, to test its lock */
    const bool held = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (fd >= 0)
        close(fd);
    mk_arena_done(&a);
    return !held ? 0 : lock.l_pid > 0 ? lock.l_pid : -1;
}

bool supervisor_data_in_use(const char *data)
{
    const int fd = open(data, O_RDONLY | O_CLOEXEC); /* tidy: ok, to test its lock */
    const bool locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;

    if (fd >= 0)
        close(fd);
    return locked;
}

bool supervisor_command(struct mk_buf *out, const char *const *argv)
{
    int ends[2], error;
    char bytes[512];
    pid_t child;

    if (mk_os_pipe(ends) != 0)
        return false;
    error = mk_os_spawn(&child, argv, (int[]){MK_OS_DEV_NULL, ends[1], ends[1]});
    close(ends[1]);
    for (ssize_t n; (n = mk_os_read(ends[0], bytes, sizeof bytes)) > 0;)
        mk_buf_put(out, bytes, (size_t)n);
    close(ends[0]);
    if (error != 0)
        mk_buf_printf(out, "cannot run %s: %s", argv[0], strerror(error));
    return error == 0 && mk_os_wait(child) == 0;
}

bool supervisor_ask_manager(const struct supervised *s, const char **ret_output,
                            const char *const *argv)
{
    struct mk_buf out = {0};
    const bool ok = supervisor_command(&out, argv);

    while (out.n > 0 && out.p[out.n - 1] == '\n')
        out.n--;
    *ret_output = mk_arena_keep(s->arena, &out).p;
    return ok;
}
