/* web_site.c - which files of --site may be served.
 *
 * People will name their whole project, with its keys and the members' data in it, and every user
 * of this machine can connect. So a file must pass by its name, its real place and its content. */
#include "program.h"
#include "target.h"
#include "web.h"

#include <mosaik/key.h>
#include <mosaik/sealed.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define WEB_FILE_MAX (64u << 20)

const char *web_media_type(const char *path)
{
    static const char *const types[][2] = {
        {".html", "text/html; charset=utf-8"},
        {".css", "text/css; charset=utf-8"},
        {".js", "text/javascript; charset=utf-8"},
        {".mjs", "text/javascript; charset=utf-8"},
        {".txt", "text/plain; charset=utf-8"},
        {".json", "application/json"},
        {".map", "application/json"},
        {".webmanifest", "application/manifest+json"},
        {".wasm", "application/wasm"},
        {".svg", "image/svg+xml"},
        {".png", "image/png"},
        {".jpg", "image/jpeg"},
        {".jpeg", "image/jpeg"},
        {".gif", "image/gif"},
        {".webp", "image/webp"},
        {".avif", "image/avif"},
        {".ico", "image/x-icon"},
        {".woff", "font/woff"},
        {".woff2", "font/woff2"},
        {".ttf", "font/ttf"},
    };
    const char *extension = strrchr(path, '.');

    for (size_t i = 0; extension != NULL && i < MK_COUNT(types); i++) {
        if (strcasecmp(extension, types[i][0]) == 0)
            return types[i][1];
    }
    return NULL;
}

bool web_read(struct mk_buf *out, const char *path)
{
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* a pipe would block */
    uint8_t piece[16384];
    struct stat st;
    ssize_t n = -1;

    if (fd < 0)
        return false;
    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size <= WEB_FILE_MAX) {
        while ((n = read(fd, piece, sizeof piece)) > 0)
            mk_buf_put(out, piece, (size_t)n);
    }
    close(fd);
    return n == 0;
}

static bool site_is_public_folder(const char *path)
{
    const enum target_kind kind = target_kind_of(path);

    return kind == TARGET_UNKNOWN || kind == TARGET_HANDSHAKE || kind == TARGET_PROJECT;
}

int web_site_root(char out[PATH_MAX], const char *folder)
{
    if (realpath(folder, out) == NULL)
        return complain(STATUS_USAGE, "--site %s: %s", folder, strerror(errno));
    if (!site_is_public_folder(out))
        return complain(STATUS_USAGE, "--site: %s is %s; name the folder that has your index.html",
                        folder, target_kind_text(target_kind_of(out)));
    return 0;
}

/** Is a real path below root, with no hidden name and no private folder on the way? */
static bool site_is_public_place(const char *root, const char *real)
{
    const size_t n = strlen(root);
    char folder[PATH_MAX];

    if (strncmp(real, root, n) != 0 || real[n] != '/' || strstr(real + n, "/.") != NULL)
        return false;
    for (const char *slash = real + n; slash != NULL; slash = strchr(slash + 1, '/')) {
        snprintf(folder, sizeof folder, "%.*s", (int)(slash - real), real);
        if (!site_is_public_folder(folder))
            return false;
    }
    return true;
}

static bool site_is_key(struct mk_bytes file)
{
    const struct mk_str text = mk_str_trim(mk_bytes_str(file));
    struct mk_key key = {0};
    const bool parses = mk_key_parse(&key, file, NULL) == 0;

    mk_key_done(&key);
    return parses || mk_str_starts(text, MK_SEALED_TAG) || mk_str_starts(text, "-----BEGIN ");
}

static unsigned site_refuse(struct mk_buf *out, unsigned status, const char *reason)
{
    mk_buf_wipe(out);
    mk_buf_printf(out, "%s\n", reason);
    return status;
}

unsigned web_site_read(struct mk_buf *out, const char *root, const char *path)
{
    char named[PATH_MAX], real[PATH_MAX];

    /* One answer for all of these, so that it does not reveal which private files exist. */
    if (strstr(path, "/.") != NULL || snprintf(named, PATH_MAX, "%s%s", root, path) >= PATH_MAX ||
        realpath(named, real) == NULL || !site_is_public_place(root, real))
        return site_refuse(out, 404,
                           "The folder of --site has no such file. Dot files, links that leave "
                           "the folder and the directories of nodes are never served.");
    if (target_kind_of(real) != TARGET_FILE)
        return 302;
    if (web_media_type(path) == NULL || web_media_type(real) == NULL)
        return site_refuse(out, 403,
                           "Only pages, scripts, styles, images, fonts, JSON and text are served.");
    if (!web_read(out, real))
        return site_refuse(out, 403, "This file cannot be read, or is larger than 64 MiB.");
    if (out->n > 0 && site_is_key(mk_buf_bytes(out)))
        return site_refuse(out, 403, "Keys are never served.");
    return 200;
}
