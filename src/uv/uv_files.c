/* uv_files.c - whole files by the paths that users write (mosaik/files.h). Any thread may call.
 *
 * A file is written and synced under a temporary name, gets its own name, and then its folder is
 * synced: a name is part of the folder, and syncing the file does not save it. */
#include "uv/uv_gitignore.h"
#include "uv/uv_env.h"
#include "uv/uv_secrets.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <internal/cleanup.h>
#include <internal/file_parts.h>
#include <internal/folders.h>
#include <internal/os.h>
#include <mosaik/gitignore.h>
#include <mosaik/key.h>
#include <mosaik/files.h>
#include <mosaik/sealed.h>
#include <mosaik/text.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define HEAD_MAX 4096u    /* bytes by which a secret is recognised */
#define SECRET_BYTES 32u  /* of one that is stored as it is */
#define SECRET_DIGITS 32u /* at least, of one in hex */

static int files_base(struct mk_env *e, unsigned flags)
{
    return e != NULL && (flags & MK_FILES_OWN) != 0 ? mk_uv_env_of(e)->dirfd : AT_FDCWD;
}

static int files_fail(const char *path, struct mk_fault *reterr)
{
    int err = errno == ENOSPC || errno == EDQUOT ? MK_ENOSPACE : MK_EIO;

    return mk_fault(reterr, errno == ENOENT ? MK_ENOTFOUND : err, "%s: %s", path, strerror(errno));
}

static bool files_take(int fd, struct mk_buf *out, size_t size)
{
    size_t have = 0;

    mk_buf_reserve(out, size);
    while (have < size) {
        ssize_t n = read(fd, out->p + out->n + have, size - have);

        if (n == 0)
            break;
        if (n < 0 && errno != EINTR)
            return false;
        have += n > 0 ? (size_t)n : 0;
    }
    out->n += have;
    return true;
}

void mk_loop_set_unsealer(struct mk_env *e, const struct mk_unsealer *u)
{
    mk_uv_env_of(e)->unsealer = u;
}

static bool files_is_sealed(int fd)
{
    uint8_t head[2 * sizeof MK_SEALED_TAG];
    const ssize_t n = pread(fd, head, sizeof head, 0);
    const bool sealed =
        n > 0 &&
        mk_str_starts(mk_bytes_str(mk_without_bom(MK_BYTES(head, (size_t)n))), MK_SEALED_TAG);

    mk_wipe(head, sizeof head);
    return sealed;
}

static int files_unseal(const struct mk_unsealer *u, struct mk_buf *out, const char *path, int fd,
                        uint64_t size, size_t max, struct mk_fault *reterr)
{
    struct mk_buf file = {0}, secret = {0};
    int rv;

    if (u == NULL)
        rv = mk_fault(reterr, MK_EINVALID, "%s is sealed; " MK_SEALED_ADVICE, path);
    else if (size > MK_SEALED_FILE_MAX)
        rv = mk_fault(reterr, MK_ELIMIT, "%s: larger than any sealed file", path);
    else if (!files_take(fd, &file, (size_t)size))
        rv = files_fail(path, reterr);
    else
        rv = u->open(u, &secret, path, mk_buf_bytes(&file), reterr);
    if (rv == 0 && secret.n > max)
        rv = mk_fault(reterr, MK_ELIMIT, "%s: its secret is larger than %zu bytes", path, max);
    if (rv == 0)
        mk_buf_put(out, secret.p, secret.n);
    mk_buf_wipe(&secret);
    mk_buf_done(&file);
    return rv;
}

/** Keeps a secret out of git if it is new, or has one of this project's formats. A user's own
 * secret, such as an API key, is left to its owner. */
static void files_ignore(struct mk_env *e, const char *path, unsigned flags, size_t size,
                         bool written)
{
    MK_AUTO_ARENA(a);
    const char *entry = path;

    /* The node lists its own folders, so the rule for a file in one names that folder. */
    if (e != NULL && (flags & MK_FILES_OWN) != 0 && path[0] != '/') {
        entry = mk_arena_printf(&a, "%s/%.*s", mk_uv_env_of(e)->dir,
                                (int)(path[0] == '.' ? strlen(path) : strcspn(path, "/")), path);
        path = mk_arena_printf(&a, "%s/%s", mk_uv_env_of(e)->dir, path);
    }
    if ((flags & MK_FILES_NEW) == 0 && size != SECRET_BYTES && !mk_uv_is_own_secret(path))
        return;
    if (written)
        mk_gitignore_path(entry);
    else
        mk_gitignore_found(path);
}

static int files_read(struct mk_env *e, struct mk_buf *out, const char *path, unsigned flags,
                      size_t max, struct mk_fault *reterr)
{
    int rv = 0, fd = openat(files_base(e, flags), path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct stat st;

    if (fd < 0)
        return files_fail(path, reterr);
    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
        rv = mk_fault(reterr, MK_EINVALID, "%s: not a regular file", path);
    else if ((flags & MK_FILES_SECRET) != 0 && files_is_sealed(fd))
        rv = files_unseal(mk_uv_env_of(e)->unsealer, out, path, fd, (uint64_t)st.st_size, max,
                          reterr);
    else if ((flags & MK_FILES_SECRET) != 0 && !mk_files_is_private(st.st_mode, st.st_uid))
        rv = mk_fault(reterr, MK_EINVALID, "%s: others may read this secret; make it 0600", path);
    else if ((uint64_t)st.st_size > max)
        rv = mk_fault(reterr, MK_ELIMIT, "%s: larger than %zu bytes", path, max);
    else if (!files_take(fd, out, (size_t)st.st_size))
        rv = files_fail(path, reterr);
    close(fd);
    if (rv == 0 && (flags & MK_FILES_SECRET) != 0)
        files_ignore(e, path, flags & MK_FILES_OWN, (size_t)st.st_size, /* written= */ false);
    return rv;
}

/* A folder that may not be read, or whose file system has no such sync, cannot be helped. */
static bool files_sync_name(int base, const char *path)
{
    char copy[PATH_MAX];
    bool synced;
    int fd;

    snprintf(copy, sizeof copy, "%s", path);
    fd = openat(base, dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return errno == EACCES;
    synced = mk_os_sync(fd) == 0 || errno == EINVAL;
    close(fd);
    return synced;
}

bool mk_files_sync_name(const char *path)
{
    return files_sync_name(AT_FDCWD, path);
}

static bool files_make_folders(int base, const char *whole)
{
    char path[PATH_MAX];
    bool made = true;

    snprintf(path, sizeof path, "%s", whole);
    for (char *slash = path; made && *slash != '\0' && (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        made = mkdirat(base, path, 0755) == 0 ? files_sync_name(base, path) : errno == EEXIST;
        *slash = '/';
    }
    return made;
}

static bool files_put(int fd, struct mk_bytes content)
{
    for (size_t done = 0; done < content.n;) {
        ssize_t n = write(fd, content.p + done, content.n - done);

        if (n < 0 && errno != EINTR)
            return false;
        done += n > 0 ? (size_t)n : 0;
    }
    return true;
}

/* `more` may be NULL. */
static bool files_fill(int fd, struct mk_bytes content, const struct mk_file_parts *more)
{
    do {
        if (!files_put(fd, content))
            return false;
        if (more != NULL && !more->next(more->arg, &content)) {
            errno = ECANCELED;
            return false;
        }
    } while (more != NULL && content.n > 0);
    return mk_os_sync_data(fd) == 0;
}

/** head is terminated. own: only the formats that this project writes. */
static bool files_looks_secret(const char *head, const struct stat *st, bool own)
{
    static const char *const tags[] = {"mosaik-ed25519-key-", "mosaik-share-", "lattice-seat-",
                                       "BEGIN-COALITION-INVITATION-"};
    struct mk_str line = mk_str_trim(mk_bytes_str(mk_without_bom(MK_BYTES(head, strlen(head)))));

    for (size_t i = 0; i < MK_COUNT(tags); i++) {
        if (mk_str_starts(line, tags[i]))
            return true;
    }
    if (!mk_files_is_private(st->st_mode, st->st_uid))
        return false;
    mk_str_skip(&line, "0x");
    if (own)
        /* messages: data, the start of a file */
        return (mk_str_starts(line, "An invitation for ") &&
                strstr(head, "\n    coalition ") != NULL) ||
               (line.n == 2 * SECRET_BYTES && strspn(line.p, "0123456789abcdef") == line.n);
    return st->st_size == SECRET_BYTES ||
           (line.n >= SECRET_DIGITS && line.n <= 4 * SECRET_BYTES &&
            strspn(line.p, "0123456789abcdefABCDEF") == line.n) ||
           strstr(head, "PRIVATE KEY-----") != NULL ||
           (strstr(head, "\"kdf\"") != NULL && strstr(head, "\"cipher\"") != NULL);
}

/* Another user's private file cannot be examined, so it counts as a secret. */
static bool files_holds_secret(int base, const char *path, const struct stat *st, bool own)
{
    const int fd = openat(base, path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    char head[HEAD_MAX + 1] = "";
    bool secret;

    if (fd < 0)
        return !own && errno == EACCES;
    secret = read(fd, head, HEAD_MAX) > 0 && files_looks_secret(head, st, own);
    mk_wipe(head, sizeof head);
    close(fd);
    return secret;
}

bool mk_uv_is_own_secret(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && files_holds_secret(AT_FDCWD, path, &st, true);
}

static int files_refuse_taken(const char *path, struct mk_fault *reterr)
{
    return mk_fault(reterr, MK_EEXISTS,
                    "%s: it already exists; a key is never overwritten, so name a new file", path);
}

/** A device or a link is not replaced, since renaming would put it away. */
static int files_check_replaceable(int base, const char *path, unsigned flags,
                                   struct mk_fault *reterr)
{
    struct stat st;

    if (fstatat(base, path, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return 0;
    if ((flags & MK_FILES_NEW) != 0)
        return files_refuse_taken(path, reterr);
    if (!S_ISREG(st.st_mode))
        return mk_fault(reterr, MK_EINVALID,
                        "%s: it exists and is not a regular file; name another", path);
    if ((flags & MK_FILES_SPARE_SECRETS) != 0 && files_holds_secret(base, path, &st, false))
        return mk_fault(reterr, MK_EINVALID,
                        "%s: it holds a key or another secret, which is never overwritten; name "
                        "another file",
                        path);
    return 0;
}

static bool files_rename(int base, const char *from, const char *to, unsigned flags)
{
    if ((flags & MK_FILES_NEW) == 0)
        return renameat(base, from, base, to) == 0;
    return mk_os_rename_new(base, from, to) == 0;
}

static int files_store(struct mk_env *e, const char *path, unsigned flags, unsigned mode,
                       struct mk_bytes content, const struct mk_file_parts *more,
                       struct mk_fault *reterr)
{
    const int base = files_base(e, flags);
    int fd, rv = files_check_replaceable(base, path, flags, reterr);
    char temporary[PATH_MAX];

    if (rv != 0)
        return rv;
    /* Several processes and threads may write one path. */
    if (snprintf(temporary, sizeof temporary, "%s.%llu.new", path, mk_os_thread_id()) >= PATH_MAX)
        return mk_fault(reterr, MK_EINVALID, "%.200s: the path is too long; use a shorter one",
                        path);
    unlinkat(base, temporary, 0);
    fd = openat(base, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0)
        return files_fail(path, reterr);
    if (!files_fill(fd, content, more) || !files_rename(base, temporary, path, flags) ||
        !files_sync_name(base, path)) {
        rv = errno == EEXIST ? files_refuse_taken(path, reterr) : files_fail(path, reterr);
        unlinkat(base, temporary, 0);
    }
    close(fd);
    if (rv == 0 && (mode & 077) == 0)
        files_ignore(e, path, flags, content.n, /* written= */ true);
    return rv;
}

int mk_files_store(const char *path, unsigned flags, unsigned mode, struct mk_bytes content,
                   struct mk_fault *reterr)
{
    const int rv = files_store(NULL, path, flags, mode, content, NULL, reterr);

    return rv == MK_EIO && errno == ENOTDIR ? MK_ENOTFOUND : rv;
}

int mk_files_store_parts(const char *path, unsigned flags, unsigned mode,
                         const struct mk_file_parts *parts, struct mk_fault *reterr)
{
    const int rv = files_store(NULL, path, flags, mode, (struct mk_bytes){0}, parts, reterr);

    if (rv == MK_EIO && errno == ECANCELED)
        return MK_ECANCELED;
    return rv == MK_EIO && errno == ENOTDIR ? MK_ENOTFOUND : rv;
}

static int files_write(struct mk_env *e, const char *path, unsigned flags, struct mk_bytes content,
                       struct mk_fault *reterr)
{
    const int base = files_base(e, flags);

    if (!files_make_folders(base, path))
        return files_fail(path, reterr);
    return files_store(e, path, flags, (flags & MK_FILES_SECRET) != 0 ? 0600 : 0644, content, NULL,
                       reterr);
}

static void files_remove(struct mk_env *e, const char *path, unsigned flags)
{
    if (unlinkat(files_base(e, flags), path, 0) != 0 && (errno == EISDIR || errno == EPERM))
        unlinkat(files_base(e, flags), path, AT_REMOVEDIR);
}

static bool files_has(struct mk_env *e, const char *path)
{
    (void)e;
    return access(path, F_OK) == 0;
}

static void files_list(struct mk_env *e, struct mk_buf *out, const char *folder, struct mk_arena *a)
{
    DIR *dir = opendir(folder);
    const struct dirent *d;

    (void)e;
    if (dir == NULL)
        return;
    while ((d = readdir(dir)) != NULL) {
        const struct mk_files_entry x = {mk_arena_str(a, mk_str_of(d->d_name)).p,
                                         d->d_type == DT_REG};

        if (strcmp(x.name, ".") != 0 && strcmp(x.name, "..") != 0)
            mk_buf_put(out, &x, sizeof x);
    }
    closedir(dir);
}

const struct mk_files_ops mk_uv_files = {files_read, files_write, files_remove, files_has,
                                         files_list};

struct mk_env *mk_files_env(void)
{
    static const struct mk_env_ops only_files = {.files = &mk_uv_files};
    static struct mk_uv_env e = {.base = {.ops = &only_files}};

    return &e.base;
}
