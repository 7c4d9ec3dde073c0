/* web.c - the routes of `up --web`; see web.h. */
#include "web.h"
#include "project.h"
#include "up.h"

#include <coalition/report.h>
#include <mosaik/http_guard.h>
#include <mosaik/loop.h>
#include <mosaik/version.h>

#include <stdlib.h>
#include <string.h>

#define WEB_PREFIX "/_coalition/"
#define WEB_VARIABLE "COALITION_CLIENT_WASM"
#define WEB_BUILT_PROGRAM "/programs/coalition/coalition"
/* The client asks a member over HTTP why it refused a WebSocket. */
#define WEB_POLICY                                                                                 \
    "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; img-src 'self'; " \
    "connect-src 'self' ws://127.0.0.1:* http://127.0.0.1:* wss:; base-uri 'none'; "               \
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
#define WEB_SITE_POLICY "frame-ancestors 'self'" /* the rest is for its developer to choose */

extern const char *const web_files[][2]; /* {path in the source tree, text}, by tools/embed */

struct web {
    struct up *up;
    struct mk_env *loop;
    struct mk_http_server server;
    const char *origin, *coalition_file;
    char site[PATH_MAX]; /* "": none */
    struct mk_buf module;
};

struct web_reply {
    const char *type; /* for status 200; all others are plain text */
    const char *policy;
    struct mk_http_field extra; /* optional */
    struct mk_buf body;
    struct mk_arena arena;
};

/* --- routes; each returns the HTTP status ---------------------------------------------------- */

static unsigned web_text(struct web_reply *r, unsigned status, const char *text)
{
    mk_buf_put_str(&r->body, text);
    return status;
}

static unsigned web_redirect(struct web_reply *r, const char *location)
{
    r->extra = (struct mk_http_field){MK_STR("Location"), mk_str_of(location)};
    return 302;
}

static unsigned web_handshake(const struct web *w, struct web_reply *r)
{
    struct coa_handshake h = {0};
    struct mk_fault fault = {{0}};

    if (coa_handshake_make(&h, w->coalition_file, disk_loader(), &fault) != 0)
        return web_text(r, 500, fault.text);
    mk_buf_put(&r->body, h.json.p, h.json.n);
    coa_handshake_done(&h);
    return 200;
}

static unsigned web_embedded(struct web_reply *r, struct mk_str name)
{
    const char *folder = mk_str_skip(&name, "client/")  ? "npm/"
                         : mk_str_skip(&name, "theme/") ? "src/node/monitor/page/"
                                                        : "programs/coalition/up/page/";

    for (size_t i = 0; web_files[i][0] != NULL; i++) {
        struct mk_str path = mk_str_of(web_files[i][0]);

        if (mk_str_skip(&path, folder) && mk_str_eq(path, name))
            return web_text(r, 200, web_files[i][1]);
    }
    return web_text(r, 404, "There is no such file. The explorer is at " WEB_PREFIX "\n");
}

/** A page of --origin, such as a bundler's development server, may fetch these too. */
static unsigned web_own_file(const struct web *w, struct web_reply *r, struct mk_str name,
                             struct mk_str origin)
{
    for (unsigned i = 0; i < w->up->in.origins.n; i++) {
        if (mk_str_eq(origin, w->up->in.origins.v[i]))
            r->extra = (struct mk_http_field){MK_STR("Access-Control-Allow-Origin"), origin};
    }
    if (mk_str_is(name, COA_HANDSHAKE_ENTRY))
        return web_handshake(w, r);
    if (!mk_str_is(name, "client/client.wasm"))
        return web_embedded(r, name);
    mk_buf_put(&r->body, w->module.p, w->module.n);
    return 200;
}

static unsigned web_site_file(const struct web *w, struct web_reply *r, const char *path,
                              struct mk_str target)
{
    const unsigned status = web_site_read(&r->body, w->site, path);
    struct mk_str folder = mk_str_cut(&target, '?'), name = {0};

    r->policy = WEB_SITE_POLICY;
    if (status != 302)
        return status;
    while (folder.n > 0) /* a relative location cannot name another host */
        name = mk_str_cut(&folder, '/');
    return web_redirect(r, mk_arena_printf(&r->arena, "./%.*s/", (int)name.n, name.p));
}

static unsigned web_route(const struct web *w, struct web_reply *r, const struct mk_http_message *m)
{
    struct mk_str path = mk_http_path(m, &r->arena);

    if (!mk_http_is_loopback(mk_http_value(m, "Host")))
        return web_text(r, 403, "Host: ask for 127.0.0.1 or localhost.\n");
    if (!mk_str_is(m->method, "GET") && !mk_str_is(m->method, "HEAD")) {
        r->extra = (struct mk_http_field){MK_STR("Allow"), MK_STR("GET, HEAD")};
        return web_text(r, 405, "This server has only files. Send commands with the client.\n");
    }
    if (!mk_str_starts(path, "/") || memchr(path.p, '\0', path.n) != NULL)
        return web_text(r, 400, "The path is malformed.\n");
    if (mk_str_is(path, "/_coalition") || (w->site[0] == '\0' && path.n == 1))
        return web_redirect(r, WEB_PREFIX);
    path = mk_str_of(mk_arena_printf(&r->arena, "%.*s%s", (int)path.n, path.p,
                                     path.p[path.n - 1] == '/' ? "index.html" : ""));
    r->type = web_media_type(path.p);
    if (mk_str_skip(&path, WEB_PREFIX))
        return web_own_file(w, r, path, mk_http_value(m, "Origin"));
    if (w->site[0] == '\0')
        return web_text(r, 404, "To serve your own files, give `coalition up` --site DIR.\n");
    return web_site_file(w, r, path.p, m->target);
}

static void web_asked(struct mk_http_server *s, struct mk_http_asked *a,
                      const struct mk_http_message *m)
{
    struct web_reply r = {.policy = WEB_POLICY};
    const unsigned status = web_route(mk_container_of(s, struct web, server), &r, m);
    const struct mk_http_field fields[] = {
        {MK_STR("Content-Type"), mk_str_of(status == 200 ? r.type : web_media_type(".txt"))},
        {MK_STR("Cache-Control"), MK_STR("no-store")},
        {MK_STR("X-Content-Type-Options"), MK_STR("nosniff")},
        {MK_STR("Cross-Origin-Resource-Policy"), MK_STR("same-origin")},
        {MK_STR("Content-Security-Policy"), mk_str_of(r.policy)},
        r.extra,
    };
    const struct mk_http_message answer = {
        .status = status,
        .fields = fields,
        .n_fields = MK_COUNT(fields) - (r.extra.name.n == 0 ? 1 : 0),
        .body = mk_buf_bytes(&r.body),
    };

    mk_http_answer(a, &answer, /* more= */ false);
    mk_buf_done(&r.body);
    mk_arena_done(&r.arena);
}

/* --- the client's module, which needs a compiler that the program's own build does not -------- */

/** NULL unless the program runs from a build directory that has the module. */
static const char *web_built_module(struct mk_arena *a)
{
    const char *program = project_origin() != NULL ? project_origin() : "", *path;
    const size_t n = strlen(program), tail = strlen(WEB_BUILT_PROGRAM);

    if (n < tail || strcmp(program + n - tail, WEB_BUILT_PROGRAM) != 0)
        return NULL;
    path = mk_arena_printf(a, "%.*s/client/client.wasm", (int)(n - tail), program);
    return path_exists(path) ? path : NULL;
}

static const char *web_module_path(struct mk_arena *a)
{
    const char *stated = getenv(WEB_VARIABLE), *built = web_built_module(a);
    const char *cache = getenv("XDG_CACHE_HOME"), *home = getenv("HOME");

    if (stated != NULL && stated[0] != '\0')
        return stated;
    if (built != NULL)
        return built;
    if (cache == NULL || cache[0] != '/')
        cache = mk_arena_printf(a, "%s/.cache", home != NULL ? home : "");
    return mk_arena_printf(a, "%s/coalition/client-" MK_RELEASE ".wasm", cache);
}

static int web_load_module(struct web *w)
{
    const char *path = web_module_path(&w->up->arena);

    if (web_read(&w->module, path) && w->module.n > 4 && memcmp(w->module.p, "\0asm", 4) == 0)
        return 0;
    return complain(STATUS_USAGE,
                    "web pages need the client's WebAssembly module, which is not at %s; install "
                    "this release's coalition-client.tgz with npm and set " WEB_VARIABLE
                    "=node_modules/coalition-client/client.wasm, or run `make client-wasm` once in "
                    "coalition's source folder",
                    path);
}

/* --- the server ------------------------------------------------------------------------------ */

static int web_listen(struct web *w)
{
    struct up *u = w->up;
    const char *address = mk_arena_printf(&u->arena, "127.0.0.1:%u", (unsigned)u->in.web_port);
    struct mk_fault fault = {{0}};
    const char *port;

    if (mk_loop_open(&w->loop, NULL, &fault) != 0)
        return complain_from(STATUS_CHECK, &fault, "%s", fault.text);
    if (mk_http_listen(w->loop, &w->server, address, &fault) != 0)
        return complain_from(STATUS_CHECK, &fault, "%s; choose another port with --web-port",
                             fault.text);
    /* An origin leaves out its scheme's default port. */
    port = u->in.web_port == 80 ? "" : mk_arena_printf(&u->arena, ":%u", mk_http_port(&w->server));
    w->origin = mk_arena_printf(&u->arena, "http://127.0.0.1%s", port);
    origins_add(&u->in.origins, w->origin);
    origins_add(&u->in.origins, mk_arena_printf(&u->arena, "http://localhost%s", port));
    return 0;
}

int web_open(struct up *u)
{
    struct web *w = mk_alloc(sizeof *w);
    int status = u->in.site != NULL ? web_site_root(w->site, u->in.site) : 0;

    u->web = w;
    w->up = u;
    w->coalition_file = up_below(u, "local.toml");
    w->server = (struct mk_http_server){.asked = web_asked, .body_max = 4096};
    if (status == 0)
        status = web_load_module(w);
    return status != 0 ? status : web_listen(w);
}

void web_announce(struct web *w)
{
    struct up *u = w->up;
    json_t *e = up_event("web");
    const char *site = "";

    json_object_set_new(e, "explorer", json_sprintf("%s" WEB_PREFIX, w->origin));
    if (u->in.site != NULL) {
        json_object_set_new(e, "site", json_sprintf("%s/", w->origin));
        site = mk_arena_printf(&u->arena, "site       %s/\n", w->origin);
    }
    up_say(u, e, "%sexplorer   %s" WEB_PREFIX, site, w->origin);
}

void web_turn(struct web *w, uint32_t wait_ms)
{
    mk_loop_turn(w->loop, wait_ms);
}

void web_close(struct web *w)
{
    if (w == NULL)
        return;
    mk_http_close(&w->server);
    mk_loop_free(w->loop);
    mk_buf_done(&w->module);
    mk_free(w);
}
