/* url.c - the narrow form of URL on which all parsers agree. Whatever would let two of them see
 * different hosts (a user name, a backslash, an escape in the host) is refused. */
#include "http/url.h"

#include "http/message.h"
#include <internal/reach.h>
#include <mosaik/url.h>
#include <string.h>

#define URL_NAME "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._"
#define URL_IPV6 "abcdefABCDEF0123456789:."

/* Fills host and address from the authority. */
static bool url_locate(struct mk_url *u)
{
    struct mk_str a = u->authority;
    const char *implied = u->tls ? ":443" : ":80";
    uint16_t port;

    if (a.n == 0 || a.n + strlen(implied) >= sizeof u->address)
        return false;
    if (a.p[a.n - 1] != ']' && memchr(a.p, ':', a.n) != NULL)
        implied = "";
    memcpy(u->address, a.p, a.n);
    memcpy(u->address + a.n, implied, strlen(implied) + 1);
    return mk_address_split(u->address, u->host, &port) == 0 && port != 0 && u->host[0] != '.' &&
           u->host[strspn(u->host, a.p[0] == '[' ? URL_IPV6 : URL_NAME)] == '\0';
}

static const char *url_split(struct mk_url *u, const char *text)
{
    const char *rest = strstr(text, "://");
    struct mk_str scheme = {text, rest != NULL ? (size_t)(rest - text) : 0};

    *u = (struct mk_url){.tls = mk_http_is(scheme, "https") || mk_http_is(scheme, "wss")};
    if (!u->tls && !mk_http_is(scheme, "http") && !mk_http_is(scheme, "ws"))
        return "a URL begins with http://, https://, ws:// or wss://";
    rest += strlen("://");
    u->authority = (struct mk_str){rest, strcspn(rest, "/?#")};
    rest += u->authority.n;
    u->target = (struct mk_str){rest, strcspn(rest, "#")};
    if (memchr(u->authority.p, '@', u->authority.n) != NULL)
        return "the URL has a user name or password, which is never sent: leave it out";
    return url_locate(u) ? NULL : "the URL's host or port is not valid";
}

int mk_url_parse(struct mk_url *ret, const char *text, struct mk_fault *reterr)
{
    struct mk_url u;
    const char *refusal = url_split(&u, text);

    if (refusal != NULL)
        return mk_fault(reterr, MK_EINVALID, "%s", refusal);
    *ret = u;
    return 0;
}

const char *mk_url_refusal(struct mk_str url)
{
    struct mk_arena arena = {0};
    const char *text = mk_arena_str(&arena, url).p;
    struct mk_url u;
    const char *refusal = url_split(&u, text);

    if (refusal == NULL && (strlen(text) < url.n || !mk_http_is_target(u.target)))
        refusal = MK_HTTP_BAD_TARGET;
    mk_arena_done(&arena);
    return refusal;
}

/* Any peer can announce an address, so it is kept to what routing by path needs. */
const char *mk_address_url_refusal(struct mk_str address)
{
    char text[MK_HOST_MAX] = "";
    const char *refusal;
    struct mk_url u;

    if (address.n >= sizeof text)
        return "an address has at most 255 characters";
    memcpy(text, address.p, address.n);
    refusal = url_split(&u, text);
    if (refusal == NULL && u.target.p + strspn(u.target.p, URL_NAME "/~") != text + address.n)
        return "the path may have only letters, digits and / - . _ ~";
    return refusal;
}

int mk_url_check(struct mk_str url, const char *key, struct mk_fault *reterr)
{
    const char *refusal = mk_url_refusal(url);

    return refusal != NULL ? mk_fault(reterr, MK_EMALFORMED, "%s: %s (in `%s`)", key, refusal, key)
                           : 0;
}

int mk_urls_check(const struct mk_str *urls, size_t n, const char *key, struct mk_fault *reterr)
{
    for (size_t i = 0; i < n; i++) {
        const char *refusal = mk_url_refusal(urls[i]);

        if (refusal != NULL)
            return mk_fault(reterr, MK_EMALFORMED, "%s.%zu: %s (in `%s`)", key, i, refusal, key);
    }
    return 0;
}
