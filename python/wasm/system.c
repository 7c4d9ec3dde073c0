/* system.c - stands in for WASI, which the C library calls and a module does not have. Each call
 * fails with one error, so Python raises an OSError that says why. */
#include "interpreter.h"

#include <wasi/api.h>

#define ROOT_FD 3

/* The C library declares these as imports, under these names. */
#define WASI(name) __imported_wasi_snapshot_preview1_##name
#define FAILS(name, ...)                \
    int32_t WASI(name)(__VA_ARGS__)     \
    {                                   \
        return __WASI_ERRNO_NOTCAPABLE; \
    }
#define I int32_t
#define L int64_t

FAILS(clock_res_get, I a, I b)
FAILS(clock_time_get, I a, L b, I c)
FAILS(fd_close, I a)
FAILS(fd_fdstat_get, I a, I b)
FAILS(fd_fdstat_set_flags, I a, I b)
FAILS(fd_filestat_get, I a, I b)
FAILS(fd_read, I a, I b, I c, I d)
FAILS(fd_readdir, I a, I b, I c, L d, I e)
FAILS(fd_seek, I a, L b, I c, I d)
FAILS(fd_tell, I a, I b)
FAILS(path_create_directory, I a, I b, I c)
FAILS(path_filestat_get, I a, I b, I c, I d, I e)
FAILS(path_filestat_set_times, I a, I b, I c, I d, L e, L f, I g)
FAILS(path_open, I a, I b, I c, I d, I e, L f, L g, I h, I i)
FAILS(path_remove_directory, I a, I b, I c)
FAILS(path_rename, I a, I b, I c, I d, I e, I f)
FAILS(path_unlink_file, I a, I b, I c)
FAILS(poll_oneoff, I a, I b, I c, I d)
FAILS(random_get, I a, I b)
FAILS(environ_get, I a, I b)

int32_t WASI(environ_sizes_get)(uint32_t *count, uint32_t *size)
{
    *count = *size = 0;
    return 0;
}

/** Without a root folder, the C library would report that a file does not exist. */
int32_t WASI(fd_prestat_get)(int32_t fd, __wasi_prestat_t *out)
{
    *out = (__wasi_prestat_t){.tag = __WASI_PREOPENTYPE_DIR, .u.dir.pr_name_len = 1};
    return fd == ROOT_FD ? 0 : __WASI_ERRNO_BADF;
}

int32_t WASI(fd_prestat_dir_name)(int32_t fd, char *name, uint32_t n)
{
    name[0] = '/';
    return 0;
}

/** CPython reports its own fatal errors through the C library. */
int32_t WASI(fd_write)(int32_t fd, const __wasi_ciovec_t *parts, uint32_t n, uint32_t *written)
{
    if (fd != STDOUT_FILENO && fd != STDERR_FILENO)
        return __WASI_ERRNO_NOTCAPABLE;
    *written = 0;
    for (uint32_t i = 0; i < n; i++) {
        wasm_import_log((const char *)parts[i].buf, parts[i].buf_len);
        *written += parts[i].buf_len;
    }
    return 0;
}

_Noreturn void WASI(proc_exit)(int32_t status)
{
    __builtin_trap();
}

/** pyconfig.h gives it to CPython as strerror(). */
char *system_strerror(int number)
{
    if (number == ERANGE)
        return "Numerical result out of range";
    return "a WebAssembly module has no files, network, clock or entropy";
}
