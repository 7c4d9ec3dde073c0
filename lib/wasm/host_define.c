/* host_define.c - the imports by which a guest describes itself at build time (host.h). They only
 * record; reading the sealed module checks the definition. */
#include "wasm/host.h"

#include <internal/about.h>
#include <mosaik/text.h>

#include <string.h>

static uint64_t define_mistake(struct wasm_host *h, const char *why)
{
    wasm_host_fail(h, mk_str_of(why));
    h->stop = WASM_STOP_DECIDED;
    return 0;
}

static struct mk_str define_text(struct wasm_host *h, struct wasm_argument a)
{
    if (a.n > MK_TEXT_MAX) {
        define_mistake(h, "a text of the definition has over 64 KiB");
        a.n = 0;
    }
    return mk_arena_str(&h->recording->arena, wasm_text(a));
}

static uint16_t define_number(struct wasm_host *h, struct wasm_argument a)
{
    if (a.n > UINT16_MAX)
        define_mistake(h, "a revision is over 65535");
    return (uint16_t)a.n;
}

static uint64_t define_add(struct wasm_host *h, struct mk_buf *list, const void *item, size_t size)
{
    if (h->recording->arena.used > (size_t)16 * WASM_MANIFEST_MAX)
        return define_mistake(h, "the definition is too large");
    if (list != NULL)
        mk_buf_put(list, item, size);
    return 0;
}

static uint64_t define_organism(struct wasm_host *h, const struct wasm_argument *a)
{
    struct wasm_definition *d = &h->recording->definition;
    struct mk_str rest = wasm_text(a[1]);
    struct wasm_argument own = a[1];

    if (d->type.p != NULL)
        return define_mistake(h, "a WebAssembly module defines only one organism");
    d->type = define_text(h, a[0]);
    own.n = mk_str_cut(&rest, COA_ABOUT_MARK).n;
    d->about = define_text(h, own);
    rest.n = mk_min(rest.n, WASM_MANIFEST_MAX);
    h->recording->descriptions = mk_arena_str(&h->recording->arena, rest);
    d->revision = define_number(h, a[2]);
    return 0;
}

static uint64_t define_content(struct wasm_host *h, const struct wasm_argument *a)
{
    struct wasm_definition *d = &h->recording->definition;

    d->content = define_text(h, a[0]);
    d->defaults = define_text(h, a[1]);
    d->n_added = define_number(h, a[2]);
    return define_add(h, NULL, NULL, 0);
}

static struct wasm_surface define_spec(struct wasm_host *h, const struct wasm_argument *a)
{
    return (struct wasm_surface){define_text(h, a[0]), define_text(h, a[1]),
                                 (a[3].n & WASM_SURFACE_ORDERED) != 0, define_number(h, a[2])};
}

static uint64_t define_surface(struct wasm_host *h, const struct wasm_argument *a)
{
    const uint64_t closed = a[2].n >> WASM_CLOSED_SHIFT;
    struct wasm_argument plain[] = {a[0], a[1], a[2], a[3]};
    struct wasm_surface s;

    if (closed <= MK_CLOSED_OWN_KEY)
        plain[2].n &= UINT16_MAX;
    s = define_spec(h, plain);
    s.closure = (struct wasm_opt_closure){
        closed != MK_OPEN, {(uint8_t)closed, (uint16_t)(a[3].n >> WASM_CLOSED_SHIFT)}};
    return define_add(h, &h->recording->surfaces, &s, sizeof s);
}

static uint64_t define_handler(struct wasm_host *h, struct mk_buf *list,
                               const struct wasm_argument *a)
{
    const struct wasm_handler x = {define_text(h, a[0]), define_text(h, a[1]), define_text(h, a[2]),
                                   define_number(h, a[3])};

    return define_add(h, list, &x, sizeof x);
}

static uint64_t define_command(struct wasm_host *h, const struct wasm_argument *a)
{
    return define_handler(h, &h->recording->commands, a);
}

static uint64_t define_query(struct wasm_host *h, const struct wasm_argument *a)
{
    return define_handler(h, &h->recording->queries, a);
}

static uint64_t define_source(struct wasm_host *h, const struct wasm_argument *a)
{
    const struct wasm_source s = {define_text(h, a[0]), define_spec(h, a + 1)};

    return define_add(h, &h->recording->sources, &s, sizeof s);
}

static uint64_t define_adoption(struct wasm_host *h, const struct wasm_argument *a)
{
    struct wasm_recording *r = h->recording;
    struct wasm_adoptions *list;
    struct wasm_adoption *all;

    if (r->sources.n == 0)
        return define_mistake(h, "an adoption must follow its source");
    list = &((struct wasm_source *)(void *)(r->sources.p + r->sources.n))[-1].adopts;
    all = mk_arena_take(&r->arena, (list->n + 1) * sizeof *all);
    for (size_t i = 0; i < list->n; i++)
        all[i] = list->v[i];
    all[list->n++] = (struct wasm_adoption){define_number(h, a[0]), define_number(h, a[1])};
    list->v = all;
    return define_add(h, NULL, NULL, 0);
}

static uint64_t define_gaps(struct wasm_host *h, const struct wasm_argument *a)
{
    (void)a;
    h->recording->definition.gaps = true;
    return 0;
}

static uint64_t define_driver(struct wasm_host *h, const struct wasm_argument *a)
{
    (void)a;
    return define_mistake(h, "a WebAssembly module can have no driver and no settings; do that "
                             "work in a client, or run the organism natively");
}

static uint64_t define_build_file(struct wasm_host *h, const struct wasm_argument *a)
{
    const struct wasm_build *b = h->recording->build;
    bool found;

    mk_buf_clear(&h->value);
    found = b->file != NULL && b->file(b->arg, &h->value, wasm_text(a[0]));
    h->slots[WASM_SLOT_VALUE] = mk_buf_bytes(&h->value);
    return found;
}

const struct wasm_import wasm_define_imports[] = {
    {"define_organism", "bbi", 0, WASM_AT_BUILD, 1000, 1, define_organism},
    {"define_content", "bbi", 0, WASM_AT_BUILD, 1000, 1, define_content},
    {"define_surface", "bbii", 0, WASM_AT_BUILD, 1000, 1, define_surface},
    {"define_command", "bbbi", 0, WASM_AT_BUILD, 1000, 1, define_command},
    {"define_query", "bbbi", 0, WASM_AT_BUILD, 1000, 1, define_query},
    {"define_source", "bbbii", 0, WASM_AT_BUILD, 1000, 1, define_source},
    {"define_adoption", "ii", 0, WASM_AT_BUILD, 1000, 0, define_adoption},
    {"define_gaps", "", 0, WASM_AT_BUILD, 1000, 0, define_gaps},
    {"define_driver", "", 0, WASM_AT_BUILD, 1000, 0, define_driver},
    {"build_file", "b", WASM_I32, WASM_AT_BUILD, 100000, 1, define_build_file},
    {0},
};

void wasm_recording_finish(struct wasm_recording *r)
{
    struct wasm_definition *d = &r->definition;

    d->surfaces =
        (struct wasm_surfaces){(void *)r->surfaces.p, r->surfaces.n / sizeof *d->surfaces.v};
    d->commands =
        (struct wasm_handlers){(void *)r->commands.p, r->commands.n / sizeof *d->commands.v};
    d->queries = (struct wasm_handlers){(void *)r->queries.p, r->queries.n / sizeof *d->queries.v};
    d->sources = (struct wasm_sources){(void *)r->sources.p, r->sources.n / sizeof *d->sources.v};
}

void wasm_recording_done(struct wasm_recording *r)
{
    mk_buf_done(&r->surfaces);
    mk_buf_done(&r->commands);
    mk_buf_done(&r->queries);
    mk_buf_done(&r->sources);
    mk_arena_done(&r->arena);
}
