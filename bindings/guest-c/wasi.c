/* wasi.c - stands in for the system calls of the C library, so that a module imports none. There
 * are no files, variables or entropy, the clocks stand at 0, and output goes to the host's log.
 * The linker drops those that a project does not use. */
#include "guest.h"

#define WASI_EBADF 8
#define WASI_ENOSYS 52

/* Declares and begins the function that the C library would import. */
#define WASI_FUNCTION(result, name, ...)                                                           \
    result coa_guest_wasi_##name(__VA_ARGS__) __asm__("__imported_wasi_snapshot_preview1_" #name); \
    result coa_guest_wasi_##name(__VA_ARGS__)
#define WASI_INERT(name, result, ...)         \
    WASI_FUNCTION(int32_t, name, __VA_ARGS__) \
    {                                         \
        return result;                        \
    }
#define I32(name) __attribute__((unused)) int32_t name
#define I64(name) __attribute__((unused)) int64_t name

WASI_FUNCTION(int32_t, fd_write, int32_t fd, const struct mk_str *parts, size_t n, size_t *ret)
{
    if (fd != 1 && fd != 2)
        return WASI_EBADF;
    *ret = 0;
    for (size_t i = 0; i < n; i++) {
        wasm_import_log(GUEST_SPAN(parts[i]));
        *ret += parts[i].n;
    }
    return 0;
}

WASI_FUNCTION(void, proc_exit, int32_t status)
{
    coa_guest_abort("it called exit(%d); in a module, rules and main() must return", status);
}

WASI_FUNCTION(int32_t, environ_sizes_get, size_t *ret_count, size_t *ret_bytes)
{
    *ret_count = *ret_bytes = 0;
    return 0;
}

WASI_FUNCTION(int32_t, clock_time_get, I32(clock), I64(precision), uint64_t *ret_ns)
{
    *ret_ns = 0;
    return 0;
}

/* clang-format off */
WASI_INERT(args_get, WASI_ENOSYS, I32(a), I32(b))
WASI_INERT(args_sizes_get, WASI_ENOSYS, I32(a), I32(b))
WASI_INERT(environ_get, 0, I32(a), I32(b))
WASI_INERT(clock_res_get, WASI_ENOSYS, I32(a), I32(b))
WASI_INERT(fd_advise, WASI_EBADF, I32(a), I64(b), I64(c), I32(d))
WASI_INERT(fd_allocate, WASI_EBADF, I32(a), I64(b), I64(c))
WASI_INERT(fd_close, WASI_EBADF, I32(a))
WASI_INERT(fd_datasync, WASI_EBADF, I32(a))
WASI_INERT(fd_fdstat_get, WASI_EBADF, I32(a), I32(b))
WASI_INERT(fd_fdstat_set_flags, WASI_EBADF, I32(a), I32(b))
WASI_INERT(fd_fdstat_set_rights, WASI_EBADF, I32(a), I64(b), I64(c))
WASI_INERT(fd_filestat_get, WASI_EBADF, I32(a), I32(b))
WASI_INERT(fd_filestat_set_size, WASI_EBADF, I32(a), I64(b))
WASI_INERT(fd_filestat_set_times, WASI_EBADF, I32(a), I64(b), I64(c), I32(d))
WASI_INERT(fd_pread, WASI_EBADF, I32(a), I32(b), I32(c), I64(d), I32(e))
WASI_INERT(fd_prestat_get, WASI_EBADF, I32(a), I32(b))
WASI_INERT(fd_prestat_dir_name, WASI_EBADF, I32(a), I32(b), I32(c))
WASI_INERT(fd_pwrite, WASI_EBADF, I32(a), I32(b), I32(c), I64(d), I32(e))
WASI_INERT(fd_read, WASI_EBADF, I32(a), I32(b), I32(c), I32(d))
WASI_INERT(fd_readdir, WASI_EBADF, I32(a), I32(b), I32(c), I64(d), I32(e))
WASI_INERT(fd_renumber, WASI_EBADF, I32(a), I32(b))
WASI_INERT(fd_seek, WASI_EBADF, I32(a), I64(b), I32(c), I32(d))
WASI_INERT(fd_sync, WASI_EBADF, I32(a))
WASI_INERT(fd_tell, WASI_EBADF, I32(a), I32(b))
WASI_INERT(path_create_directory, WASI_ENOSYS, I32(a), I32(b), I32(c))
WASI_INERT(path_filestat_get, WASI_ENOSYS, I32(a), I32(b), I32(c), I32(d), I32(e))
WASI_INERT(path_filestat_set_times, WASI_ENOSYS,
           I32(a), I32(b), I32(c), I32(d), I64(e), I64(f), I32(g))
WASI_INERT(path_link, WASI_ENOSYS, I32(a), I32(b), I32(c), I32(d), I32(e), I32(f), I32(g))
WASI_INERT(path_open, WASI_ENOSYS,
           I32(a), I32(b), I32(c), I32(d), I32(e), I64(f), I64(g), I32(h), I32(i))
WASI_INERT(path_readlink, WASI_ENOSYS, I32(a), I32(b), I32(c), I32(d), I32(e), I32(f))
WASI_INERT(path_remove_directory, WASI_ENOSYS, I32(a), I32(b), I32(c))
WASI_INERT(path_rename, WASI_ENOSYS, I32(a), I32(b), I32(c), I32(d), I32(e), I32(f))
WASI_INERT(path_symlink, WASI_ENOSYS, I32(a), I32(b), I32(c), I32(d), I32(e))
WASI_INERT(path_unlink_file, WASI_ENOSYS, I32(a), I32(b), I32(c))
WASI_INERT(poll_oneoff, WASI_ENOSYS, I32(a), I32(b), I32(c), I32(d))
WASI_INERT(sched_yield, WASI_ENOSYS, void)
WASI_INERT(random_get, WASI_ENOSYS, I32(a), I32(b))
WASI_INERT(sock_accept, WASI_EBADF, I32(a), I32(b), I32(c))
WASI_INERT(sock_recv, WASI_EBADF, I32(a), I32(b), I32(c), I32(d), I32(e), I32(f))
WASI_INERT(sock_send, WASI_EBADF, I32(a), I32(b), I32(c), I32(d), I32(e))
WASI_INERT(sock_shutdown, WASI_EBADF, I32(a), I32(b))
/* clang-format on */
