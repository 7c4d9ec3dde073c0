/* cache.c - see cache.h. An entry is its keyed hash and then the code. Nothing is synced, since a
 * torn entry fails its hash and is compiled again. */
#include "wasm/cache.h"

#include "wasm/module.h"

#include <internal/libc.h>
#include <internal/os.h>
#include <mosaik/files.h>
#include <mosaik/key.h>
#include <mosaik/text.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CACHE_BYTES_MAX (UINT64_C(1) << 30)
#define CACHE_ENTRIES_MAX 1000u
#define CACHE_KEY_FILE "key"
#define CACHE_LOCK_FILE "lock"
#define CACHE_SUFFIX ".code"
#define CACHE_NAME_MAX 96u
#define CACHE_OPEN (O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)

static char cache_fallback[PATH_MAX];

void wasm_engine_set_fallback_cache(const char *dir)
{
    char absolute[PATH_MAX];

    if (realpath(dir, absolute) != NULL)
        memcpy(cache_fallback, absolute, sizeof absolute);
}

bool wasm_read_descriptor(struct mk_buf *out, int fd, size_t max)
{
    struct stat st;
    uint8_t *p;

    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) || (uint64_t)st.st_size > max)
        return false;
    p = mk_buf_grow(out, (size_t)st.st_size);
    for (off_t at = 0; at < st.st_size;) {
        const ssize_t n = pread(fd, p + at, (size_t)(st.st_size - at), at);

        if (n == 0 || (n < 0 && errno != EINTR))
            return false;
        at += n > 0 ? n : 0;
    }
    return true;
}

bool wasm_write_descriptor(int fd, struct mk_bytes bytes)
{
    for (size_t at = 0; at < bytes.n;) {
        const ssize_t n = write(fd, bytes.p + at, bytes.n - at);

        if (n == 0 || (n < 0 && errno != EINTR))
            return false;
        at += n > 0 ? (size_t)n : 0;
    }
    return true;
}

/* --- the folder and its key ------------------------------------------------------------------- */

static int cache_open_folder(char *path)
{
    struct stat st;
    int dir;

    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
        *slash = '\0';
        (void)mkdir(path, 0700);
        *slash = '/';
    }
    (void)mkdir(path, 0700);
    dir =
        open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC); /* tidy: ok, it also runs without a loop */
    if (dir >= 0 && (fstat(dir, &st) != 0 || st.st_uid != geteuid() || access(path, W_OK) != 0)) {
        close(dir);
        return -1;
    }
    return dir;
}

static bool cache_read_key(struct wasm_cache *c)
{
    const int fd = openat(c->dir, CACHE_KEY_FILE, O_RDONLY | CACHE_OPEN);
    struct mk_buf text = {0};
    struct stat st;
    const bool usable =
        fd >= 0 && fstat(fd, &st) == 0 && st.st_uid == geteuid() && (st.st_mode & 077) == 0 &&
        wasm_read_descriptor(&text, fd, sizeof c->secret) && text.n == sizeof c->secret;

    if (usable) {
        const uint64_t identity[] = {st.st_ino, (uint64_t)mk_os_changed(&st).tv_sec,
                                     (uint64_t)mk_os_changed(&st).tv_nsec};

        c->secret = mk_hash_many(
            (struct mk_bytes[]){mk_buf_bytes(&text), MK_BYTES(identity, sizeof identity)}, 2);
    }
    if (fd >= 0)
        close(fd);
    mk_buf_wipe(&text);
    return usable;
}

/* Byte 0 of the file guards the key, and the others one compilation each. Closing any descriptor
 * of the file gives up all of this process's locks. */
static int cache_lock_byte(const struct wasm_cache *c, off_t at)
{
    struct flock range = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = at, .l_len = 1};
    const int fd = openat(c->dir, CACHE_LOCK_FILE, O_RDWR | O_CREAT | CACHE_OPEN, 0600);

    while (fd >= 0 && fcntl(fd, F_SETLKW, &range) != 0 && errno == EINTR)
        continue;
    return fd;
}

/* A key that is torn or that others may read is replaced. That only costs compilations. */
static bool cache_make_key(struct wasm_cache *c)
{
    const int lock = cache_lock_byte(c, 0);
    bool usable = cache_read_key(c);

    if (!usable && lock >= 0) {
        uint8_t fresh[sizeof c->secret];
        int fd;

        mk_os_random(fresh, sizeof fresh);
        (void)unlinkat(c->dir, CACHE_KEY_FILE, 0);
        fd = openat(c->dir, CACHE_KEY_FILE, O_WRONLY | O_CREAT | O_EXCL | CACHE_OPEN, 0600);
        usable = fd >= 0 && wasm_write_descriptor(fd, MK_BYTES(fresh, sizeof fresh));
        if (fd >= 0)
            close(fd);
        mk_wipe(fresh, sizeof fresh);
        usable = usable && cache_read_key(c);
    }
    if (lock >= 0)
        close(lock);
    return usable;
}

void wasm_cache_open(struct wasm_cache *ret)
{
    const char *const places[][2] = {
        {getenv("COALITION_CODE_CACHE"), ""},          /* tidy: ok, the manual names it */
        {getenv("XDG_CACHE_HOME"), "/coalition/code"}, /* tidy: ok, likewise */
        {getenv("HOME"), "/.cache/coalition/code"},    /* tidy: ok, likewise */
        {cache_fallback, "/compiled"},
    };
    struct mk_arena a = {0};

    *ret = (struct wasm_cache){-1};
    for (size_t i = 0; i < MK_COUNT(places) && ret->dir < 0; i++) {
        if (places[i][0] == NULL || places[i][0][0] != '/')
            continue;
        ret->dir = cache_open_folder(mk_arena_printf(&a, "%s%s", places[i][0], places[i][1]));
        if (ret->dir >= 0 && !cache_read_key(ret) && !cache_make_key(ret))
            wasm_cache_close(ret);
    }
    mk_arena_done(&a);
}

void wasm_cache_close(struct wasm_cache *c)
{
    if (c->dir >= 0)
        close(c->dir);
    mk_wipe(c, sizeof *c);
    c->dir = -1;
}

void wasm_cache_lock(const struct wasm_cache *c, const struct mk_id *key)
{
    if (c->dir >= 0)
        (void)cache_lock_byte(c, 1 + (mk_read_u32le(&(struct mk_reader){key->b, 4}) >> 2));
}

/* --- entries ---------------------------------------------------------------------------------- */

static const char *cache_name(char out[CACHE_NAME_MAX], const struct mk_id *key, const char *infix)
{
    (void)snprintf(out, CACHE_NAME_MAX, "%s%s" CACHE_SUFFIX, MK_HEX(key), infix);
    return out;
}

static struct mk_id cache_mac(const struct wasm_cache *c, const struct mk_id *key,
                              struct mk_bytes compiled)
{
    return mk_hash_many((struct mk_bytes[]){MK_ID_BYTES(&c->secret), MK_ID_BYTES(key), compiled},
                        3);
}

bool wasm_cache_get(const struct wasm_cache *c, struct mk_bytes *ret_compiled, struct mk_buf *io,
                    const struct mk_id *key)
{
    char name[CACHE_NAME_MAX];
    const int fd =
        c->dir < 0 ? -1 : openat(c->dir, cache_name(name, key, ""), O_RDONLY | CACHE_OPEN);
    struct mk_id mac;
    bool authentic = false;

    if (fd < 0)
        return false;
    if (wasm_read_descriptor(io, fd, WASM_COMPILED_MAX + sizeof mac) && io->n > sizeof mac) {
        *ret_compiled = MK_BYTES(io->p + sizeof mac, io->n - sizeof mac);
        mac = cache_mac(c, key, *ret_compiled);
        authentic = mk_secret_eq(mac.b, io->p, sizeof mac);
    }
    if (authentic)
        (void)futimens(fd, NULL);
    close(fd);
    return authentic;
}

struct cache_entry {
    char name[CACHE_NAME_MAX];
    time_t used;
    uint64_t size;
};

static int cache_newest_first(const void *x, const void *y)
{
    const struct cache_entry *a = x, *b = y;

    return (a->used < b->used) - (a->used > b->used);
}

static void cache_list(const struct wasm_cache *c, struct mk_buf *out)
{
    const int fd = openat(c->dir, ".", O_RDONLY | O_CLOEXEC);
    DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *e;

    while (d != NULL && (e = readdir(d)) != NULL) {
        const size_t n = strlen(e->d_name);
        struct cache_entry entry = {0};
        struct stat st;

        if (n < 2 * sizeof(struct mk_id) || n >= sizeof entry.name ||
            strcmp(e->d_name + n - strlen(CACHE_SUFFIX), CACHE_SUFFIX) != 0 ||
            fstatat(c->dir, e->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
            continue;
        memcpy(entry.name, e->d_name, n);
        entry.used = st.st_mtime;
        entry.size = (uint64_t)st.st_size;
        mk_buf_put(out, &entry, sizeof entry);
    }
    if (d != NULL)
        closedir(d);
}

static void cache_make_room(const struct wasm_cache *c, uint64_t bytes)
{
    struct mk_buf list = {0};
    struct cache_entry *v;
    size_t n;

    cache_list(c, &list);
    v = (void *)list.p;
    n = list.n / sizeof *v;
    if (n > 0)
        mk_sort(v, n, sizeof *v, cache_newest_first);
    for (size_t i = 0; i < n; i++) {
        bytes += v[i].size;
        if (bytes > CACHE_BYTES_MAX || i + 1 >= CACHE_ENTRIES_MAX)
            (void)unlinkat(c->dir, v[i].name, 0);
    }
    mk_buf_done(&list);
}

void wasm_cache_put(const struct wasm_cache *c, const struct mk_id *key, struct mk_bytes compiled)
{
    char name[CACHE_NAME_MAX], draft[CACHE_NAME_MAX];
    struct mk_id mac;
    int fd;

    if (c->dir < 0)
        return;
    cache_make_room(c, compiled.n);
    mac = cache_mac(c, key, compiled);
    (void)unlinkat(c->dir, cache_name(draft, key, ".new"), 0);
    fd = openat(c->dir, draft, O_WRONLY | O_CREAT | O_EXCL | CACHE_OPEN, 0600);
    if (fd < 0)
        return;
    if (!wasm_write_descriptor(fd, MK_ID_BYTES(&mac)) || !wasm_write_descriptor(fd, compiled) ||
        renameat(c->dir, draft, c->dir, cache_name(name, key, "")) != 0)
        (void)unlinkat(c->dir, draft, 0);
    close(fd);
}
