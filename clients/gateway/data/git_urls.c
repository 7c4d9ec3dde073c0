/* git_urls.c - see git_urls.h. */
#include "gateway/data/git_urls.h"

#include <string.h>
#include <strings.h>

#define GIT_URLS_MAX 300u
#define GIT_URLS_HOST "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"

/* Takes the scheme off a URL. NULL: it is no protocol of a server. */
static const char *git_urls_scheme(struct mk_str *io)
{
    static const char *const schemes[][2] = {{"https://", "https"}, {"http://", "http"},
                                             {"ssh://", "ssh"},     {"git+ssh://", "ssh"},
                                             {"ssh+git://", "ssh"}, {"git://", "git"}};

    for (size_t i = 0; i < MK_COUNT(schemes); i++) {
        if (mk_str_skip(io, schemes[i][0]))
            return schemes[i][1];
    }
    return NULL;
}

/* A name with an optional port. A single letter is a drive. */
static bool git_urls_is_server(const char *host)
{
    const size_t name = strspn(host, GIT_URLS_HOST);
    const char *port = host + name + (host[name] == ':');

    return name > 1 && port[strspn(port, "0123456789")] == '\0' && strncmp(host, "127.", 4) != 0 &&
           !mk_str_is((struct mk_str){host, name}, "0.0.0.0") &&
           !(name == strlen("localhost") && strncasecmp(host, "localhost", name) == 0);
}

static struct mk_str git_urls_trim(struct mk_str path)
{
    while (path.n > 0 && path.p[path.n - 1] == '/')
        path.n--;
    if (path.n >= 4 && memcmp(path.p + path.n - 4, ".git", 4) == 0)
        path.n -= 4;
    while (path.n > 0 && path.p[path.n - 1] == '/')
        path.n--;
    return path;
}

const char *door_remote_public(struct mk_arena *a, struct mk_str url)
{
    const char *scheme = git_urls_scheme(&url), *text = mk_arena_str(a, url).p, *host;
    const size_t end = strcspn(text, scheme != NULL ? "/?#" : ":/");
    struct mk_str path;

    /* A later `@` may end a password that was not escaped. */
    if (text[end] != (scheme != NULL ? '/' : ':') || strchr(text + end, '@') != NULL ||
        (scheme == NULL && strncmp(text + end, "://", 3) == 0))
        return NULL;
    host = mk_arena_str(a, (struct mk_str){text, end}).p;
    if (strrchr(host, '@') != NULL)
        host = strrchr(host, '@') + 1;
    path.p = text + end + 1 + strspn(text + end + 1, "/");
    path.n = strcspn(path.p, "?#");
    if (strspn(path.p, GIT_URLS_HOST "/~%+") < path.n)
        return NULL;
    path = git_urls_trim(path);
    if (path.n == 0 || !git_urls_is_server(host) || strlen(host) + path.n > GIT_URLS_MAX)
        return NULL;
    return mk_arena_printf(a, "%s://%s/%.*s", scheme != NULL ? scheme : "ssh", host, (int)path.n,
                           path.p);
}

struct mk_str door_remote_name(struct mk_arena *a, struct mk_str url)
{
    const char *shown = door_remote_public(a, url);
    const bool local = mk_str_starts(url, "/") || mk_str_starts(url, "file://");
    const struct mk_str path = shown != NULL ? mk_str_of(shown)
                               : local       ? git_urls_trim(url)
                                             : MK_STR("");
    size_t start = path.n;

    while (start > 0 && path.p[start - 1] != '/')
        start--;
    return (struct mk_str){path.p + start, path.n - start};
}

const char *door_file_uri_path(struct mk_arena *a, struct mk_str uri)
{
    char *path = mk_arena_take(a, uri.n + 1);
    size_t n = 0;

    if (!(mk_str_skip(&uri, "file://localhost") || mk_str_skip(&uri, "file://") ||
          mk_str_skip(&uri, "file:")) ||
        !mk_str_starts(uri, "/"))
        return NULL;
    /* Some clients escape nothing, so a `%` without digits stands for itself. */
    for (size_t i = 0; i < uri.n; i++, n++) {
        struct mk_bytes byte;

        path[n] = uri.p[i];
        if (uri.p[i] == '%' && i + 2 < uri.n &&
            web_unhex(&byte, (struct mk_str){uri.p + i + 1, 2}, a) == 0 && byte.n == 1) {
            path[n] = (char)byte.p[0];
            i += 2;
        }
    }
    path[n] = '\0';
    return strlen(path) == n ? path : NULL;
}
