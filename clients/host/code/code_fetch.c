/* code_fetch.c - see code_fetch.h. */
#include "host/code/code_fetch.h"

#include "wasm/module.h"

#include <mosaik/text.h>
#include <mosaik/world.h>

#define FETCH_LOOK_NS 2000000000ull /* between two searches of this machine */

struct fetching {
    struct code_fetch *x;
    struct mk_code_fetch file;
    struct mk_code_sources from;
    struct coa_contacts names;
    uint32_t timeout_ms;
    bool has_module;
    struct mk_timer next; /* so that no callback comes from inside code_fetch_start() */
    struct mk_timer look;
    struct mk_arena arena;
};

static const char *fetch_noun(const struct fetching *f)
{
    return f->has_module ? "interpreter" : "module";
}

/* Whoever was sent only the module does not know that there is a second file. */
static const char *fetch_origin(const struct fetching *f)
{
    return f->has_module ? ", which is in the folder `code` beside the author's module" : "";
}

static void fetch_stop(struct code_fetch *x)
{
    struct fetching *f = x->impl;

    if (f == NULL)
        return;
    x->impl = NULL;
    mk_code_fetch_cancel(&f->file);
    mk_timer_stop(&f->next);
    mk_timer_stop(&f->look);
    mk_arena_done(&f->arena);
    mk_free(f);
}

void code_fetch_done(struct code_fetch *x)
{
    fetch_stop(x);
    mk_buf_done(&x->module);
    mk_buf_done(&x->interpreter);
}

static void fetch_end(struct fetching *f, int status, const struct mk_fault *why)
{
    struct code_fetch *x = f->x;

    fetch_stop(x);
    x->cb(x, status, why);
}

static void fetch_soon(struct fetching *f)
{
    struct mk_env *loop = mk_code_sources_loop(&f->from);

    mk_timer_start(loop, &f->next, mk_now(loop));
}

static void fetch_take(struct fetching *f, struct mk_bytes file)
{
    struct code_fetch *x = f->x;
    struct wasm_module *m = NULL;
    struct mk_fault why = {{0}}, cause = {{0}};
    const int rv = f->has_module ? wasm_interpreter_read(&m, file, &cause)
                                 : wasm_module_read(&m, file, &cause);
    const struct mk_file_id next =
        rv == 0 && !f->has_module ? m->interpreter_id : (struct mk_file_id){0};

    wasm_module_release(m);
    mk_timer_stop(&f->look);
    if (rv != 0)
        mk_fault_from(&why, rv, &cause, "the %s %.16s is not valid: %s", fetch_noun(f),
                      MK_HEX(&f->file.hash), cause.text);
    else
        mk_buf_put(f->has_module ? &x->interpreter : &x->module, file.p, file.n);
    if (next.size == 0) {
        fetch_end(f, rv, &why);
        return;
    }
    f->has_module = true;
    f->file.hash = next.hash;
    f->file.most = next.size;
    fetch_soon(f);
}

static void fetch_on_file(struct mk_code_fetch *file, int status, struct mk_bytes bytes,
                          const struct mk_fault *cause)
{
    struct fetching *f = mk_container_of(file, struct fetching, file);
    struct mk_fault why;

    if (status == 0) {
        fetch_take(f, bytes);
        return;
    }
    mk_fault_from(&why, status, cause, "no host sent the %s %.16s%s: %s", fetch_noun(f),
                  MK_HEX(&file->hash), fetch_origin(f), cause->text);
    fetch_end(f, status, &why);
}

static bool fetch_find(struct fetching *f, struct mk_buf *out)
{
    struct mk_id hash;

    if (f->x->find == NULL || !f->x->find(f->x, out, &f->file.hash))
        return false;
    hash = mk_hash(mk_buf_bytes(out));
    return mk_id_eq(&hash, &f->file.hash);
}

static void fetch_look_later(struct fetching *f)
{
    struct mk_env *loop = mk_code_sources_loop(&f->from);

    mk_timer_start(loop, &f->look, mk_now(loop) + FETCH_LOOK_NS);
}

/* If no host has the file, a fetch without a timeout ends only when the owner supplies it. */
static void fetch_look_again(struct mk_timer *t)
{
    struct fetching *f = mk_container_of(t, struct fetching, look);
    struct mk_buf here = {0};

    if (f->file.size == 0 && fetch_find(f, &here)) {
        mk_code_fetch_cancel(&f->file);
        fetch_take(f, mk_buf_bytes(&here));
    } else {
        fetch_look_later(f);
    }
    mk_buf_done(&here);
}

static void fetch_begin_file(struct mk_timer *t)
{
    struct fetching *f = mk_container_of(t, struct fetching, next);
    struct mk_buf here = {0};

    if (fetch_find(f, &here))
        fetch_take(f, mk_buf_bytes(&here));
    else if (mk_code_fetch(&f->file, &f->from, f->timeout_ms) != 0)
        fetch_on_file(&f->file, MK_ETIMEDOUT, (struct mk_bytes){0},
                      &(struct mk_fault){"there is no other host to ask"});
    else if (f->timeout_ms == 0)
        fetch_look_later(f);
    mk_buf_done(&here);
}

void code_fetch_start(struct code_fetch *x, uint32_t timeout_ms)
{
    struct fetching *f = mk_alloc(sizeof *f);
    struct mk_str *peers = mk_arena_take(&f->arena, (x->from.n_peers + 1) * sizeof *peers);

    for (size_t i = 0; i < x->from.n_peers; i++)
        peers[i] = mk_arena_str(&f->arena, x->from.peers[i]);
    x->impl = f;
    f->x = x;
    f->from = x->from;
    f->from.peers = peers;
    f->names = coa_contacts_merge(x->names, (struct coa_contacts){0}, &f->arena);
    f->timeout_ms = timeout_ms;
    f->file = (struct mk_code_fetch){fetch_on_file, x->hash, WASM_FILE_MAX};
    f->next.cb = fetch_begin_file;
    f->look.cb = fetch_look_again;
    fetch_soon(f);
}

struct mk_fault code_fetch_progress(const struct code_fetch *x)
{
    const struct fetching *f = x->impl;
    struct mk_fault line = {{0}};
    struct mk_buf text = {0};
    struct mk_peer peer;
    const char *report;

    if (f == NULL)
        return line;
    mk_buf_printf(&text, "%s the %s %.16s", f->file.size > 0 ? "fetches" : "waits for",
                  fetch_noun(f), MK_HEX(&f->file.hash));
    if (f->file.size > 0)
        mk_buf_printf(&text, ": %llu of %llu KiB", (unsigned long long)f->file.done >> 10,
                      (unsigned long long)f->file.size >> 10);
    else
        mk_buf_put_str(&text, fetch_origin(f));
    for (size_t i = 0; (report = mk_code_fetch_report(&f->file, &peer, i)) != NULL; i++) {
        const struct coa_contact *c = coa_contacts_find(f->names, &peer);

        if (c != NULL && c->name.n > 0)
            mk_buf_printf(&text, "; %.*s %s", (int)c->name.n, c->name.p, report);
        else
            mk_buf_printf(&text, "; %.8s %s", MK_HEX(&peer), report);
    }
    mk_fault(&line, 0, "%s", mk_buf_text(&text));
    mk_buf_done(&text);
    return line;
}
