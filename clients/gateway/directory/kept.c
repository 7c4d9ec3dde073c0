/* kept.c - see kept.h. A file is a signature, followed by JSON. */
#include "gateway/directory/kept.h"

#include <internal/archive.h>
#include <internal/libc.h>
#include <mosaik/crypto.h>
#include <mosaik/files.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEPT_BYTES_MAX (256u << 10)

static const char *kept_path(const struct door *d, const char *name, struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/state/" MK_COPIES_FOLDER "/%s", d->home.path, name);
}

static struct mk_id kept_digest(const struct door *d, const char *name, struct mk_bytes text)
{
    const struct mk_id named = mk_hash(mk_str_bytes(mk_str_of(name)));
    const struct mk_bytes parts[] = {MK_ID_BYTES(&d->catalog.fingerprint), MK_ID_BYTES(&named),
                                     text};

    return mk_tagged("gateway-kept", parts, MK_COUNT(parts));
}

static bool kept_create(const char *path, const struct mk_signature *signature,
                        struct mk_bytes text)
{
    const int flags = O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW;
    const int fd = open(path, flags, 0600); /* tidy: ok, a cache needs no sync */
    bool whole;

    if (fd < 0)
        return false;
    whole = write(fd, signature, sizeof *signature) == (ssize_t)sizeof *signature &&
            write(fd, text.p, text.n) == (ssize_t)text.n;
    return close(fd) == 0 && whole;
}

void door_kept_write(const struct door *d, const char *name, const json_t *value)
{
    struct mk_signature signature;
    struct mk_buf text = {0};
    struct mk_arena a = {0};
    const char *path, *temporary;
    struct mk_id digest;

    if (d->home.path == NULL)
        return;
    path = kept_path(d, name, &a);
    temporary = mk_arena_printf(&a, "%s.new", path);
    web_dump(&text, value, 0);
    digest = kept_digest(d, name, mk_buf_bytes(&text));
    mk_sign(&d->key, MK_ID_BYTES(&digest), &signature);
    mkdir(kept_path(d, "", &a), 0700);
    if (text.n > KEPT_BYTES_MAX || !kept_create(temporary, &signature, mk_buf_bytes(&text)) ||
        rename(temporary, path) != 0) {
        unlink(temporary);
        unlink(path);
    }
    mk_buf_done(&text);
    mk_arena_done(&a);
}

json_t *door_kept_read(const struct door *d, const char *name)
{
    struct mk_signature signature;
    struct mk_buf file = {0};
    struct mk_arena a = {0};
    json_t *value = NULL;

    if (d->home.path != NULL &&
        mk_files_read(d->loop, &file, kept_path(d, name, &a), 0, sizeof signature + KEPT_BYTES_MAX,
                      NULL) == 0 &&
        file.n > sizeof signature) {
        const struct mk_bytes text = MK_BYTES(file.p + sizeof signature, file.n - sizeof signature);
        const struct mk_id digest = kept_digest(d, name, text);

        memcpy(&signature, file.p, sizeof signature);
        if (mk_verify(&d->key.peer, MK_ID_BYTES(&digest), &signature) == 0)
            value =
                json_loadb((const char *)text.p, text.n, JSON_ALLOW_NUL | JSON_DECODE_ANY, NULL);
    }
    mk_buf_done(&file);
    mk_arena_done(&a);
    return value;
}

void door_kept_remove(const struct door *d, const char *name)
{
    struct mk_arena a = {0};

    if (d->home.path != NULL)
        unlink(kept_path(d, name, &a));
    mk_arena_done(&a);
}

struct kept_file {
    const char *path;
    time_t written;
};

static int kept_newest_first(const void *x, const void *y)
{
    const struct kept_file *a = x, *b = y;

    return (a->written < b->written) - (a->written > b->written);
}

void door_kept_trim(const struct door *d, const char *prefix, size_t most)
{
    struct mk_arena a = {0};
    json_t *paths = d->home.path != NULL ? door_folder_list(kept_path(d, "", &a)) : NULL;
    struct kept_file *files = mk_arena_take(&a, (json_array_size(paths) + 1) * sizeof *files);
    struct stat s;
    size_t n = 0;

    for (size_t i = 0; i < json_array_size(paths); i++) {
        const char *path = web_str(json_array_get(paths, i)).p, *slash = strrchr(path, '/');

        if (slash != NULL && mk_str_starts(mk_str_of(slash + 1), prefix))
            files[n++].path = path;
    }
    for (size_t i = 0; n > most && i < n; i++)
        files[i].written = stat(files[i].path, &s) == 0 ? s.st_mtime : 0;
    if (n > most)
        mk_sort(files, n, sizeof *files, kept_newest_first);
    while (n > most)
        unlink(files[--n].path);
    json_decref(paths);
    mk_arena_done(&a);
}

void door_kept_forget_answers(const struct door *d)
{
    door_kept_trim(d, DOOR_KEPT_ANSWER, 0);
}
