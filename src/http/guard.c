/* guard.c - see mosaik/http_guard.h. */
#include <mosaik/http_guard.h>

#include <string.h>
#include <strings.h>

static bool guard_is_of(struct mk_str s, const char *characters)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '\0' || strchr(characters, s.p[i]) == NULL)
            return false;
    }
    return true;
}

/** Anything else than digits after the last colon stays, and makes it no known host. */
static struct mk_str guard_without_port(struct mk_str authority)
{
    size_t n = authority.n;

    while (n > 0 && authority.p[n - 1] >= '0' && authority.p[n - 1] <= '9')
        n--;
    return n > 0 && authority.p[n - 1] == ':' ? (struct mk_str){authority.p, n - 1} : authority;
}

static bool guard_ends(struct mk_str s, const char *end)
{
    const size_t n = strlen(end);

    return s.n >= n && strncasecmp(s.p + s.n - n, end, n) == 0;
}

static bool guard_is_ipv4(struct mk_str host)
{
    return guard_is_of(host, "0123456789.");
}

bool mk_http_is_loopback(struct mk_str authority)
{
    const struct mk_str host = guard_without_port(authority);

    return (mk_str_starts(host, "127.") && guard_is_ipv4(host)) || mk_str_is(host, "[::1]") ||
           (host.n == strlen("localhost") && guard_ends(host, "localhost"));
}

bool mk_http_is_loopback_origin(struct mk_str origin)
{
    return mk_str_skip(&origin, "http://") && mk_http_is_loopback(origin);
}

/** Nobody can register it in the public DNS. Clients of HTTP/1.0 may send none. */
static bool guard_is_private(struct mk_str host)
{
    return host.n == 0 || host.p[0] == '[' || memchr(host.p, '.', host.n) == NULL ||
           guard_is_ipv4(host) || guard_ends(host, ".localhost") || guard_ends(host, ".internal");
}

static bool guard_has(const struct mk_http_message *m, const char *field)
{
    return mk_http_value(m, field).p != NULL;
}

/* A script can add the fields that proxies add, except Via. But it cannot keep its browser from
 * sending Accept-Language, nor make it send Sec-Fetch-Mode over plain HTTP to a name. */
static bool guard_is_proxied(const struct mk_http_message *m)
{
    const bool forwarded = guard_has(m, "Forwarded") || guard_has(m, "X-Forwarded-For") ||
                           guard_has(m, "X-Forwarded-Proto") || guard_has(m, "X-Real-IP");

    return guard_has(m, "Via") ||
           (forwarded && (guard_has(m, "Sec-Fetch-Mode") || !guard_has(m, "Accept-Language")));
}

const char *mk_http_refusal(const struct mk_http_message *m, bool loopback)
{
    const struct mk_str origin = mk_http_value(m, "Origin");
    const bool reads = mk_str_is(m->method, "GET") || mk_str_is(m->method, "HEAD");

    if (!reads && origin.p != NULL && !mk_http_is_loopback_origin(origin))
        return "Origin: web pages may only read here.\n";
    if (loopback && !guard_is_private(guard_without_port(mk_http_value(m, "Host"))) &&
        !guard_is_proxied(m))
        return "Host: this server listens on loopback. Ask for 127.0.0.1 or localhost, or have "
               "your proxy send a Via field.\n";
    return NULL;
}
