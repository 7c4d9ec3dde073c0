/* image.c - fetches an image, and unpacks it while hashing it.
 *
 * This runs inside the sandbox, so curl and tar have the workload's network, limits and user ids,
 * and nothing of the image runs before its hash is known. */
#include "run.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#define IMAGE_MOUNT "/tmp" /* any folder that always exists; only the sandbox sees the mount */
#define IMAGE_CHUNK 65536u

static const char *image_place(struct mk_str store, const struct mk_id *hash)
{
    char hex[MK_ID_HEX];

    if (store.n > 0 && store.p[store.n - 1] == '/')
        store.n--;
    return os_format("%.*s/%s", (int)store.n, store.p, mk_id_hex(hash, hex));
}

/* A reader that stops early is no error: tar ignores what follows the end of an archive. */
static int image_copy(struct mk_id *ret_hash, int from, int to, uint64_t size_max)
{
    static char chunk[IMAGE_CHUNK];
    struct mk_hasher hasher;
    uint64_t size = 0;
    ssize_t n;

    mk_hasher_init(&hasher);
    while ((n = read(from, chunk, sizeof chunk)) > 0) {
        size += (uint64_t)n;
        if (size > size_max)
            return run_refuse("image: larger than %" PRIu64 " bytes", size_max);
        mk_hasher_put(&hasher, chunk, (size_t)n);
        if (os_send(to, chunk, (size_t)n) != 0 && errno != EPIPE)
            return os_fail("image");
    }
    *ret_hash = mk_hasher_end(&hasher);
    return n == 0 ? 0 : os_fail("image");
}

static int image_copy_checked(const struct compute_order *o, int from, int to)
{
    struct mk_id hash;
    const int rv = image_copy(&hash, from, to, o->size);

    if (rv == 0 && !mk_id_eq(&hash, &o->image))
        return run_refuse("image: %s, %s expected", MK_HEX(&hash), MK_HEX(&o->image));
    return rv;
}

/* Unpacks it here; or, unless `file` is -1, copies it there. */
static int image_extract(const struct compute_order *o, int source, int file)
{
    static const char *const tar[] = {
        "tar", "-xf", "-", "--numeric-owner", "--anchored", "--exclude=dev/*", "--exclude=./dev/*",
        NULL};
    int errors, pipes[2], rv;
    pid_t pid;

    if (file >= 0)
        return ftruncate(file, 0) == 0 ? image_copy_checked(o, source, file) : os_fail("archive");
    errors = memfd_create("errors", MFD_CLOEXEC);
    if (pipe2(pipes, O_CLOEXEC) != 0)
        return os_fail("pipe");
    pid = os_spawn(tar, pipes[0], -1, errors);
    close(pipes[0]);
    rv = image_copy_checked(o, source, pipes[1]);
    close(pipes[1]);
    if (rv == 0)
        return os_finish(pid, "image: tar", errors);
    os_wait(pid);
    close(errors);
    return rv;
}

static int image_download(const struct compute_order *o, const char *url, int file)
{
    const char *const curl[] = {
        "curl", "-q",           "-fsSLg", "--proto", "=http,https", "--connect-timeout",
        "10",   "--speed-time", "30",     "--url",   url,           NULL};
    int errors = memfd_create("errors", MFD_CLOEXEC), pipes[2], rv;
    struct mk_fault first;
    pid_t pid;

    if (pipe2(pipes, O_CLOEXEC) != 0)
        return os_fail("pipe");
    pid = os_spawn(curl, -1, pipes[1], errors);
    close(pipes[1]);
    rv = image_extract(o, pipes[0], file);
    close(pipes[0]);
    first = run_fault;
    if (os_finish(pid, "curl", errors) != 0 && rv != 0)
        return run_refuse("%s", os_format("%s; %s", first.text, run_fault.text));
    return rv;
}

void image_open(const struct compute_order *o, int ret[COMPUTE_LIST_MAX])
{
    for (size_t i = 0; i < o->from.n; i++)
        ret[i] = compute_is_url(o->from.v[i])
                     ? -1
                     : open(image_place(o->from.v[i], &o->image), O_RDONLY | O_CLOEXEC);
}

static int image_take(const struct compute_order *o, size_t store, int local, int file)
{
    return local >= 0 ? image_extract(o, local, file)
                      : image_download(o, image_place(o->from.v[store], &o->image), file);
}

/* A requester chooses the URL, so curl must not run as root. */
static _Noreturn void image_fetch_as(const struct compute_order *o, const int *local, int file,
                                     uid_t user, int errors)
{
    int rv = run_refuse("image: none of the provider's stores has it");
    const bool dropped = setgroups(0, NULL) == 0 && setresgid(user, user, user) == 0 &&
                         setresuid(user, user, user) == 0;

    if (!dropped)
        os_fail("dropping privileges");
    for (size_t i = 0; dropped && i < o->from.n && rv != 0; i++)
        if (local[i] >= 0 || compute_is_url(o->from.v[i]))
            rv = image_take(o, i, local[i], file);
    dprintf(errors, "%s", run_fault.text);
    _exit(rv != 0);
}

int image_fetch(const struct compute_order *o, const int local[COMPUTE_LIST_MAX], const char *path,
                uid_t user)
{
    const int file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    const int errors = memfd_create("errors", MFD_CLOEXEC);
    pid_t pid;

    if (file < 0 || (pid = fork()) < 0)
        return os_fail(path);
    if (pid == 0)
        image_fetch_as(o, local, file, user, errors);
    close(file);
    return os_finish(pid, "image: fetching", errors);
}

int image_unpack(const struct compute_order *o, const int local[COMPUTE_LIST_MAX])
{
    const char *options = os_format("mode=755,size=%" PRIu64 "m", o->ram_mib);
    int rv = run_refuse("image: none of the provider's stores has it");

    for (size_t i = 0; i < o->from.n && rv != 0; i++) {
        if (local[i] < 0 && !compute_is_url(o->from.v[i]))
            continue;
        if (mount("image", IMAGE_MOUNT, "tmpfs", MS_NOSUID | MS_NODEV, options) != 0 ||
            chdir(IMAGE_MOUNT) != 0)
            return os_fail("mounting the root");
        rv = image_take(o, i, local[i], -1);
        if (rv != 0)
            umount2(IMAGE_MOUNT, MNT_DETACH);
    }
    return rv;
}

int image_add(const char *path, const char *store)
{
    const char *draft = os_format("%s/.new-%d", store, getpid());
    int from = open(path, O_RDONLY | O_CLOEXEC), to;
    struct mk_id hash;
    int rv;

    if (from < 0)
        return os_fail(path);
    mkdir(store, 0755);
    to = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    rv = to >= 0 ? image_copy(&hash, from, to, UINT64_MAX) : os_fail(store);
    if (rv == 0 && (fsync(to) != 0 || rename(draft, image_place(mk_str_of(store), &hash)) != 0))
        rv = os_fail(store);
    if (rv == 0)
        puts(MK_HEX(&hash));
    unlink(draft);
    return rv;
}
