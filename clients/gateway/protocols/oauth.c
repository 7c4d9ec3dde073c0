/* oauth.c - see oauth.h.
 *
 * Keys come only from where the operator says, never from a place that a token names. If they
 * cannot be read, the previous ones stay: a file may be half written, and a server may be down. */
#include "gateway/protocols/oauth.h"
#include "web/json.h"
#include "web/retry.h"

#include <mosaik/files.h>
#include <mosaik/http_guard.h>
#include <mosaik/jwt.h>
#include <mosaik/text.h>
#include <mosaik/url.h>

#include <string.h>

#define REREAD_NS MK_S
#define REFETCH_NS (5 * MK_S) /* the most often that bad tokens can cause a fetch */
#define REFRESH_NS (300 * MK_S)
#define STALE_NS (86400 * MK_S) /* blocking the fetch must not keep a withdrawn key valid */
#define FETCH_MS 10000u
#define RETRY_MS 2000u

struct door_oauth {
    struct mk_env *loop;
    const char *source, *issuer; /* a path or a URL; NULL: any */
    bool remote;
    struct mk_str *audiences;
    size_t n_audiences;
    struct mk_jwt_keys *keys; /* NULL until the first fetch */
    uint64_t tried_ns, loaded_ns;
    unsigned failures;
    struct mk_fault why; /* the keys were not loaded */
    struct web_call call;
    struct mk_timer refresh;
};

/* --- keys ------------------------------------------------------------------------------------- */

/* A later set without a usable key withdraws all keys. */
static int oauth_load(struct door_oauth *o, struct mk_bytes text)
{
    struct mk_jwt_keys *keys = mk_jwt_keys_new();
    json_t *set = web_parse(text, NULL);
    const json_t *list = json_object_get(set, "keys");
    bool has_secret = web_is(set, "kty", "oct");
    int rv;

    for (size_t i = 0; i < json_array_size(list); i++)
        has_secret = has_secret || web_is(json_array_get(list, i), "kty", "oct");
    rv = o->remote && has_secret
             ? mk_fault(&o->why, MK_EINVALID, "a published key must not be a shared secret")
             : mk_jwt_keys_add_jwk(keys, text, &o->why);
    if (rv == 0 || (o->keys != NULL && json_is_array(list))) {
        mk_jwt_keys_free(o->keys);
        o->keys = keys;
        o->loaded_ns = mk_now(o->loop);
    } else {
        mk_jwt_keys_free(keys);
    }
    json_decref(set);
    return rv;
}

static void oauth_reread(struct door_oauth *o)
{
    struct mk_buf text = {0};

    o->tried_ns = mk_now(o->loop);
    if (mk_files_read(o->loop, &text, o->source, 0, MK_JWT_JWK_MAX, &o->why) == 0)
        oauth_load(o, mk_buf_bytes(&text));
    mk_buf_wipe(&text);
}

static void oauth_fetched(struct web_call *c, int status, const struct mk_http_message *answer,
                          const struct mk_fault *fault)
{
    struct door_oauth *o = mk_container_of(c, struct door_oauth, call);
    uint64_t pause_ns = REFRESH_NS;

    if (status != 0)
        o->why = *fault;
    else if (answer->status != 200)
        status = mk_fault(&o->why, MK_EIO, "HTTP status %u", answer->status);
    else
        status = oauth_load(o, answer->body);
    o->failures = status == 0 ? 0 : o->failures + 1;
    if (status != 0)
        pause_ns = web_pause_ms(o->loop, RETRY_MS, o->failures, answer) * MK_MS;
    mk_timer_start(o->loop, &o->refresh, mk_now(o->loop) + pause_ns);
}

static void oauth_fetch(struct mk_timer *t)
{
    struct door_oauth *o = mk_container_of(t, struct door_oauth, refresh);

    o->tried_ns = mk_now(o->loop);
    if (o->call.state == NULL) /* the URL was checked */
        web_send(o->loop, &o->call, o->source, NULL, NULL, MK_JWT_JWK_MAX, FETCH_MS, &o->why);
}

/* --- claims ----------------------------------------------------------------------------------- */

static struct mk_str oauth_without_slash(struct mk_str url)
{
    url.n -= url.n > 0 && url.p[url.n - 1] == '/';
    return url;
}

/* Operators who sign their own tokens with a key in a file may leave out iss. A provider whose
 * tenants share keys always sets it. */
static bool oauth_issuer_matches(const struct door_oauth *o, const json_t *claims)
{
    const json_t *iss = json_object_get(claims, "iss");

    return o->issuer == NULL || (iss == NULL && !o->remote) ||
           mk_str_eq(oauth_without_slash(web_str(iss)), oauth_without_slash(mk_str_of(o->issuer)));
}

/* Cognito writes AUDIENCE/SCOPE. */
static bool oauth_is_scope(const struct mk_jwt_policy *p, struct mk_str word, const char *scope)
{
    for (size_t i = 0; i < p->n_audiences; i++) {
        struct mk_str rest = word;

        if (mk_str_skip(&rest, p->audiences[i].p) && mk_str_skip(&rest, "/") &&
            mk_str_is(rest, scope))
            return true;
    }
    return mk_str_is(word, scope);
}

/* Only the first of these claims counts, so that a user's roles never widen what the user has
 * delegated. Entra ID gives an application `roles` alone; an ID token, told by its nonce, may have
 * them too. */
static bool oauth_has_scope(const struct mk_jwt_policy *p, const json_t *claims, const char *scope)
{
    const json_t *granted = json_object_get(claims, "scope");

    if (granted == NULL)
        granted = json_object_get(claims, "scp");
    if (granted == NULL && json_object_get(claims, "nonce") == NULL)
        granted = json_object_get(claims, "roles");
    for (size_t i = 0; i < json_array_size(granted); i++)
        if (oauth_is_scope(p, web_str(json_array_get(granted, i)), scope))
            return true;
    for (struct mk_str rest = web_str(granted); rest.n > 0;)
        if (oauth_is_scope(p, mk_str_cut(&rest, ' '), scope))
            return true;
    return false;
}

static unsigned oauth_check(struct door_oauth *o, struct door_access *ret, struct mk_bytes token,
                            const struct mk_jwt_policy *p, struct mk_fault *reterr)
{
    struct mk_buf payload = {0};
    uint64_t expires_ms;
    const int rv = mk_jwt_judge(p, token, mk_wall_ms(o->loop), &expires_ms, &payload, reterr);
    json_t *claims = rv == 0 ? web_parse(mk_buf_bytes(&payload), reterr) : NULL;
    const struct mk_str subject = web_get_str(claims, "sub");
    const bool may_write = oauth_has_scope(p, claims, "write");
    int status = 0;

    if (claims == NULL)
        status = 401;
    else if (!oauth_issuer_matches(o, claims))
        status = mk_fault(reterr, 401, "token: iss is not %s", o->issuer);
    else if (!may_write && !oauth_has_scope(p, claims, "read"))
        status = mk_fault(reterr, 403, "token: it has neither the scope read nor write");
    else
        *ret = (struct door_access){mk_hash(subject.n > 0 ? mk_str_bytes(subject) : token),
                                    may_write, oauth_has_scope(p, claims, "history")};
    if (rv != 0 && o->remote && o->failures == 0) /* its key may be new */
        mk_timer_start(o->loop, &o->refresh, o->tried_ns + REFETCH_NS);
    mk_buf_done(&payload);
    json_decref(claims);
    return (unsigned)status;
}

unsigned door_oauth_verify(struct door_oauth *o, struct door_access *ret, struct mk_bytes token,
                           const char *url, struct mk_fault *reterr)
{
    static const char *const endings[] = {"", "/", "/mcp", "/mcp/"};
    struct mk_jwt_policy policy = {.audiences = o->audiences, .n_audiences = o->n_audiences};
    struct mk_str own[MK_COUNT(endings)];
    struct mk_arena arena = {0};
    unsigned status;

    if (!o->remote && mk_now(o->loop) >= o->tried_ns + REREAD_NS)
        oauth_reread(o);
    if (o->keys == NULL || (o->remote && mk_now(o->loop) > o->loaded_ns + STALE_NS))
        return (unsigned)mk_fault_from(reterr, 503, &o->why,
                                       "The keys of --issuer are not available: %s", o->why.text);
    if (o->n_audiences == 0) {
        for (size_t i = 0; i < MK_COUNT(own); i++)
            own[i] = mk_str_of(mk_arena_printf(&arena, "%s%s", url, endings[i]));
        policy.audiences = own;
        policy.n_audiences = MK_COUNT(own);
    }
    policy.keys = o->keys;
    status = oauth_check(o, ret, token, &policy, reterr);
    mk_arena_done(&arena);
    return status;
}

/* --- starting: each function returns an exit status ------------------------------------------- */

static int oauth_open_url(struct door_oauth *o, struct coa_tool *t)
{
    struct mk_str rest = mk_str_of(o->source);

    if (mk_url_check(rest, "--issuer", &o->why) != 0)
        return coa_tool_misuse(t, "%s", o->why.text);
    if (!mk_str_starts(rest, "https://") &&
        !(mk_str_skip(&rest, "http://") && mk_http_is_loopback(mk_str_cut(&rest, '/'))))
        return coa_tool_misuse(t, "--issuer: the URL of the keys must begin with https://");
    if (o->issuer == NULL)
        return coa_tool_misuse(t, "--issuer URL needs --auth-server with your tokens' iss, because "
                                  "a provider's tenants may share keys");
    mk_fault(&o->why, 0, "they are being fetched");
    oauth_fetch(&o->refresh);
    return 0;
}

static int oauth_open_file(struct door_oauth *o, struct coa_tool *t)
{
    struct mk_bytes file;
    const int status = coa_tool_read(t, o->source, false, &file);

    if (status == 0 && oauth_load(o, file) != 0)
        return coa_tool_error_from(t, MK_EINVALID, &o->why, "%s: %s", o->source, o->why.text);
    return status;
}

int door_oauth_open(struct door_oauth **ret, struct mk_env *loop, struct coa_tool *t)
{
    struct door_oauth *o = mk_arena_take(&t->arena, sizeof *o);
    int status;

    *o = (struct door_oauth){.loop = loop,
                             .source = coa_tool_word_or(t, "--issuer", ""),
                             .issuer = coa_tool_word(t, "--auth-server", 0),
                             .n_audiences = coa_tool_count(t, "--audience"),
                             .tried_ns = mk_now(loop),
                             .call.done = oauth_fetched,
                             .refresh.cb = oauth_fetch};
    o->remote = strstr(o->source, "://") != NULL;
    o->audiences = mk_arena_take(&t->arena, o->n_audiences * sizeof *o->audiences);
    for (unsigned i = 0; i < o->n_audiences; i++) {
        o->audiences[i] = mk_str_of(coa_tool_word(t, "--audience", i));
        if (o->audiences[i].n == 0)
            return coa_tool_misuse(t, "--audience: it is empty");
    }
    status = o->remote ? oauth_open_url(o, t) : oauth_open_file(o, t);
    if (status == 0)
        *ret = o;
    return status;
}

void door_oauth_close(struct door_oauth *o)
{
    if (o == NULL)
        return;
    web_cancel(&o->call);
    mk_timer_stop(&o->refresh);
    mk_jwt_keys_free(o->keys);
}
