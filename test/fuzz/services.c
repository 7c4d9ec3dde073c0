/* services.c - every service of organisms/all.c: its content and settings as text, its commands and
 * queries, its snapshots. The first byte of an input names the service. */
#include "../organisms/script.h"

#include "state/state.h"

#include <mosaik/blocks.h>
#include <string.h>

static const struct coa_service *services_pick(uint8_t byte)
{
    const struct coa_service *runnable[256];
    unsigned n = 0;

    for (const struct coa_service *const *s = coa_services; *s != NULL && n < 256; s++) {
        if ((*s)->machine != NULL)
            runnable[n++] = *s;
    }
    return runnable[byte % n];
}

static const struct coa_service *services_choose(struct fuzz_random *r, struct mk_buf *out)
{
    mk_buf_put_u8(out, (uint8_t)fuzz_u64(r));
    return services_pick(out->p[0]);
}

/** The example of a service, read once. */
static const struct coa_start *services_start(const struct coa_service *s)
{
    static struct coa_example examples[256];
    unsigned i = 0;

    while (services_pick((uint8_t)i) != s)
        i++;
    if (examples[i].text == NULL)
        FUZZ_CHECK(coa_example_open(&examples[i], s, NULL, NULL) == 0);
    return &examples[i].start;
}

/** What is accepted prints as a text that gives the same bytes. Returns the value, or NULL. */
static const void *services_read(const struct coa_form *f, struct mk_str text, struct mk_buf *bytes,
                                 struct mk_arena *a)
{
    void *value = mk_arena_take(a, f->type->size);
    struct mk_buf printed = {0}, again = {0};
    struct mk_fault fault = {{0}};

    if (coa_read(value, f, "f", text, a, &fault) != 0) {
        FUZZ_CHECK(strncmp(fault.text, "f:", 2) == 0);
        return NULL;
    }
    mk_buf_clear(bytes);
    mk_encode(bytes, f->type, value);
    mk_buf_put_u8(&printed, '\n');
    coa_print_toml(&printed, f, value);
    FUZZ_CHECK(coa_read(value, f, "f", (struct mk_str){(char *)printed.p, printed.n}, a, &fault) ==
               0);
    mk_encode(&again, f->type, value);
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(bytes), mk_buf_bytes(&again)));
    mk_buf_done(&printed);
    mk_buf_done(&again);
    return value;
}

bool fuzz_service_content(const uint8_t *p, size_t n)
{
    const struct coa_service *s = services_pick(n > 0 ? p[0] : 0);
    struct mk_str text = n > 0 ? (struct mk_str){(const char *)p + 1, n - 1} : MK_STR("");
    struct coa_start start = *services_start(s);
    struct mk_surface_spec specs[MK_SURFACES_MAX];
    struct mk_arena a = {0};
    struct mk_buf bytes = {0};
    struct mk_fault fault;
    struct mk_machine *m;

    if (s->settings.type != NULL)
        services_read(&s->settings, text, &bytes, &a);
    start.content = services_read(&s->content, text, &bytes, &a);
    start.encoded = mk_buf_bytes(&bytes);
    if (start.content != NULL)
        FUZZ_CHECK(coa_service_surfaces(s, specs, start.content, &a) <= MK_SURFACES_MAX);
    if (start.content != NULL && s->machine(&m, &start, &fault) == 0)
        m->ops->free(m);
    mk_buf_done(&bytes);
    mk_arena_done(&a);
    return start.content != NULL;
}

void fuzz_make_service_content(struct fuzz_random *r, struct mk_buf *out)
{
    const struct coa_service *s = services_choose(r, out);

    coa_print_toml(out, &s->content, services_start(s)->content);
}

bool fuzz_service_log(const uint8_t *p, size_t n)
{
    struct twins *t;
    bool whole;

    if (n == 0)
        return false;
    t = twins_open(services_pick(p[0]), NULL);
    whole = script_play(t, MK_BYTES(p + 1, n - 1)) >= 0;
    FUZZ_CHECK(twins_close(t));
    return whole;
}

void fuzz_make_service_log(struct fuzz_random *r, struct mk_buf *out)
{
    script_make(services_choose(r, out), 2, r, out);
}

struct services_trickle {
    struct mk_source source;
    struct mk_bytes rest;
};

static int services_read_byte(struct mk_source *s, struct mk_buf *out, struct mk_fault *reterr)
{
    struct services_trickle *t = mk_container_of(s, struct services_trickle, source);

    (void)reterr;
    FUZZ_CHECK(t->rest.n > 0);
    mk_buf_put_u8(out, *t->rest.p++);
    t->rest.n--;
    return 0;
}

/** A machine that reads its snapshot from a file judges it alike, however little each read gives.
 */
static void services_restore_again(struct mk_machine *m, struct mk_bytes in, bool taken)
{
    struct services_trickle t = {{in.n, services_read_byte}, in};
    struct mk_fault fault;

    FUZZ_CHECK((m->ops->restore_from(m, &t.source, &fault) == 0) == taken);
    mk_source_done(&t.source);
}

/** Restores a new machine and takes its snapshot. head: the service, and whether it is revised. */
static bool services_restore(const uint8_t head[2], struct mk_bytes in, struct mk_buf *out)
{
    const struct coa_service *s = services_pick(head[0]);
    struct mk_fault fault;
    struct mk_machine *m;
    bool taken;

    FUZZ_CHECK(s->machine(&m, services_start(s), &fault) == 0);
    for (struct mk_machine *layer = m; layer != NULL; layer = layer->inner)
        layer->revision = head[1] % 2 == 1 ? layer->ops->revision : 0;
    taken = m->ops->restore != NULL ? m->ops->restore(m, in, &fault) == 0 : in.n == 0;
    if (m->ops->restore_from != NULL)
        services_restore_again(m, in, taken);
    if (taken && m->ops->snapshot != NULL)
        m->ops->snapshot(m, out);
    m->ops->free(m);
    return taken;
}

bool fuzz_service_snapshot(const uint8_t *p, size_t n)
{
    struct mk_buf first = {0}, second = {0};
    bool taken = n > 1 && services_restore(p, MK_BYTES(p + 2, n - 2), &first);

    if (taken) {
        FUZZ_CHECK(services_restore(p, mk_buf_bytes(&first), &second));
        FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&first), mk_buf_bytes(&second)));
    }
    mk_buf_done(&first);
    mk_buf_done(&second);
    return taken;
}

void fuzz_make_service_snapshot(struct fuzz_random *r, struct mk_buf *out)
{
    const struct coa_service *s = services_choose(r, out);
    bool revised = fuzz_u64(r) % 2 == 1;
    struct twins *t = revised ? twins_open(s, NULL) : twins_open_unrevised(s, NULL);
    struct mk_buf script = {0}, snapshot = {0};
    const struct mk_machine *m;

    mk_buf_put_u8(out, revised);
    script_make(s, 4, r, &script);
    script_play(t, mk_buf_bytes(&script));
    m = mk_state_machine(t->plain);
    if (m->ops->snapshot != NULL)
        m->ops->snapshot(m, &snapshot);
    mk_buf_put(out, snapshot.p, snapshot.n);
    mk_buf_done(&snapshot);
    mk_buf_done(&script);
    FUZZ_CHECK(twins_close(t));
}
