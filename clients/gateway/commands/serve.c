/* serve.c - `coalition gateway`: HTTP from a handshake alone.
 *
 * Its directory is an ordinary agent's, with a mandate that allows the handshake's calls. That file
 * begins with the hash of its rest, so one that a person wrote or edited is never replaced. */
#include "gateway/commands/serve.h"
#include "gateway/directory/home.h"
#include "gateway/protocols/rpc.h"
#include "gateway/tools/organism_call.h"
#include "toml_out.h"

#include <internal/escape.h>
#include <internal/interfaces.h>
#include <mosaik/files.h>

#include <string.h>

#define SERVE_NAME_BYTES 8u

/* --- the directory ---------------------------------------------------------------------------- */

static const char *serve_mandate_heading(struct mk_str rest, struct mk_arena *a)
{
    const struct mk_id hash = mk_hash(mk_str_bytes(rest));

    return mk_arena_printf(a, "# `coalition gateway` rewrites this file until you edit it. %.16s",
                           MK_HEX(&hash));
}

static const char *serve_mandate(const struct door *d, struct mk_arena *a)
{
    struct mk_buf text = {0};
    struct mk_str rest;

    for (const struct door_component *k = d->catalog.components; k != NULL; k = k->next) {
        const struct coa_calls calls = door_calls_of(&d->catalog, k, a);

        for (size_t i = 0; k != d->home.component && i < calls.n; i++) {
            const struct mk_id pin = coa_call_pin(&calls.v[i], &k->reference.stable_id);

            coa_toml_put(&text,
                         "\n[[call]]\nrole = \"%s\"\nname = \"%s\"\nrate = \"1000000/m\"\n"
                         "layout = \"%s\"\n",
                         k->name, calls.v[i].name, MK_HEX(&pin));
        }
    }
    rest = mk_arena_keep(a, &text);
    return mk_arena_printf(a, "%s\n%s", serve_mandate_heading(rest, a), rest.p);
}

static int serve_renew_mandate(struct door *d, struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_bytes wanted = mk_str_bytes(mk_str_of(serve_mandate(d, a)));
    struct mk_bytes file = {0};
    const int rv = door_read_file(d, &file, d->home.mandate_path, reterr);
    struct mk_str rest = mk_bytes_str(file), heading;

    if (rv != 0 || mk_bytes_eq(file, wanted))
        return rv;
    heading = mk_str_cut(&rest, '\n');
    if (!mk_str_is(heading, serve_mandate_heading(rest, a)))
        return 0;
    return mk_files_store(d->home.mandate_path, 0, 0644, wanted, reterr);
}

/* An agent's name is its stable id, so each gateway has a random one. */
static int serve_make_directory(const struct door *guest, const char *path, struct mk_arena *a,
                                struct mk_fault *reterr)
{
    static const char *const speaks[] = {"acts", NULL};
    struct door_home_plan plan = {.path = path,
                                  .mission = "Serve HTTP.",
                                  .speaks = speaks,
                                  .judges = speaks + 1,
                                  .mandate = serve_mandate(guest, a),
                                  .key = &guest->key};
    uint8_t name[SERVE_NAME_BYTES];
    struct mk_peer peer;

    mk_entropy(guest->loop, name, sizeof name);
    plan.name = mk_arena_printf(a, "gateway-%s", mk_arena_hex(a, name, sizeof name));
    return door_home_make(guest->loop, &peer, &plan, reterr);
}

/* The files are read first, so that a wrong handshake or key leaves nothing behind. The caller
 * closes *ret, also after a failure. */
static int serve_open(struct door **ret, const struct door_options *o, struct mk_arena *a,
                      struct mk_fault *reterr)
{
    const struct door_options files = {o->file, .expect = o->expect, .key = o->key,
                                       .offline = true};
    struct door *guest = NULL;
    int rv = door_open(&guest, &files, reterr);

    if (rv == 0 && door_home_check(o->home, NULL) != 0)
        rv = serve_make_directory(guest, o->home, a, reterr);
    if (rv == 0)
        rv = door_open(ret, o, reterr);
    if (rv == MK_EINUSE)
        mk_fault(reterr, rv,
                 "a gateway already uses %s; pass another --dir, or share that gateway with "
                 "`coalition mcp --listen`",
                 o->home);
    if (rv == 0 && o->key != NULL && !mk_peer_eq(&guest->key.peer, &(*ret)->key.peer))
        rv = mk_fault(reterr, MK_EINVALID, "%s has another key than --key; pass a new --dir",
                      o->home);
    if (rv == 0)
        rv = serve_renew_mandate(*ret, a, reterr);
    door_close(guest);
    return rv;
}

/* --- the first lines -------------------------------------------------------------------------- */

/* Names are a stranger's text, and the line is pasted into a shell. */
static void serve_put_segment(struct mk_buf *out, const char *name)
{
    mk_buf_put_u8(out, '/');
    mk_escape_percent(out, mk_str_of(name), "-._");
}

static const char *serve_example(const struct door *d, const char *url, const char *token,
                                 struct mk_arena *a)
{
    const struct door_surface *s = d->catalog.surfaces;
    struct mk_buf line = {0};

    mk_buf_put_str(&line, "curl -H \"Authorization: Bearer $(cat ");
    mk_escape_sh(&line, mk_str_of(token));
    mk_buf_printf(&line, ")\" %s", url);
    while (s != NULL && (s->component == d->home.component || s->component->organism == NULL))
        s = s->next;
    mk_buf_put_str(&line, s != NULL ? "/v1" : "/openapi.json");
    if (s != NULL) {
        serve_put_segment(&line, s->component->name);
        serve_put_segment(&line, mk_surface_keyed(s->spec.kind) ? "maps" : "streams");
        serve_put_segment(&line, s->spec.name);
    }
    return mk_arena_keep(a, &line).p;
}

static void serve_announce(struct coa_tool *t, const struct door *d, const char *url,
                           const char *token)
{
    const char *example = serve_example(d, url, token, &t->arena);

    if (t->json) {
        web_print(t, json_pack("{s:s,s:s,s:s,s:s}", "url", url, "token_file", token, "peer",
                               MK_HEX(&d->key.peer), "example", example));
        return;
    }
    coa_tool_print(t, "listening on %s; /openapi.json lists the routes", url);
    coa_tool_print(t, "commands are signed with the key %s", MK_HEX(&d->key.peer));
    coa_tool_print(t, "try:");
    coa_tool_print(t, "  %s", example);
}

int door_command_serve(struct coa_tool *t, struct door_options o)
{
    struct door_http *h = NULL;
    const char *token = NULL;
    struct door *d = NULL;
    struct mk_fault fault;
    const int rv = serve_open(&d, &o, &t->arena, &fault);
    int status = coa_tool_fail(t, rv, &fault);

    if (rv == 0) {
        door_warn(d, t);
        token = coa_tool_word_or(t, "--token", door_home_file(d, "token"));
        status =
            door_http_listen(&h, d, t, coa_tool_word_or(t, "--listen", COA_GATEWAY_ADDRESS), token);
    }
    if (h != NULL) {
        door_http_set_call_tools(h, coa_tool_has(t, "--call-tools"));
        mk_loop_stop_on_signal(d->loop);
        serve_announce(t, d, door_http_local_url(h), token);
        mk_loop_run(d->loop);
    }
    door_http_close(h);
    door_close(d);
    return status;
}
