/* rest_history.c - one page of a component's past commands and changes. Each request has its own
 * reader, since a cursor is all that the next one needs. */
#include "gateway/calls/surfaces.h"
#include "gateway/directory/home.h"
#include "gateway/directory/mandate.h"
#include "gateway/protocols/rest.h"
#include "gateway/tools/organism_call.h"

#include <internal/history.h>

#include <string.h>

struct rest_history {
    struct mk_journal_reading reading;
    struct mk_journal_reader *reader;
    struct door_call *call; /* NULL until it has begun */
    struct coa_history_view view;
    struct coa_history_excerpt excerpt;
    bool has_ended;
    int status;
    struct mk_fault fault;
    struct mk_arena arena;
};

static void rest_history_done(void *arg)
{
    struct rest_history *h = arg;

    mk_journal_close(h->reader);
    mk_buf_done(&h->excerpt.records);
    mk_arena_done(&h->arena);
}

DOOR_CALL_STATE(rest_history, rest_history_done)

static void rest_history_cb(struct mk_journal_reading *reading, int status,
                            const struct mk_journal_page *page, const struct mk_fault *fault)
{
    struct rest_history *h = mk_container_of(reading, struct rest_history, reading);
    struct door_call *c = h->call;
    struct mk_journal_step step;

    if (status == 0)
        coa_history_gather(&h->excerpt, &h->view, page);
    if (status == 0 && coa_history_next_step(&h->excerpt, &step, mk_now(c->door->loop)) &&
        mk_journal_read(h->reader, reading, &step) == 0)
        return;
    h->has_ended = true;
    h->status = status;
    if (status != 0)
        h->fault = *fault;
    mk_later(c->door->loop, &c->task);
}

static struct coa_history_view rest_history_view(const struct door_catalog *catalog,
                                                 const struct door_rest *x, struct mk_arena *a)
{
    struct mk_buf specs = {0};
    struct coa_history_view v = {.stable_id = x->component->reference.stable_id,
                                 .calls = door_calls_of(catalog, x->component, a),
                                 .key = x->route.key.p != NULL ? &x->selection.key : NULL,
                                 .exact = true,
                                 .hides_runtime = !x->route.runtime};

    for (const struct door_surface *s = catalog->surfaces; s != NULL; s = s->next) {
        if (s->component == x->component)
            mk_buf_put(&specs, &s->spec, sizeof s->spec);
    }
    v.n_surfaces = specs.n / sizeof *v.surfaces;
    v.surfaces = specs.n > 0 ? mk_arena_copy(a, specs.p, specs.n) : NULL;
    mk_buf_done(&specs);
    return v;
}

static int rest_history_begin(struct rest_history *h, struct door_call *c,
                              const struct door_rest *x)
{
    const uint32_t wait_ms = x->route.wait_s * 1000;
    const struct mk_str after = x->route.after;
    struct mk_journal_step step;
    int rv;

    if (after.p != NULL && strlen(after.p) != after.n)
        return mk_fault(&h->fault, MK_EINVALID, "after: pass the `cursor` of a page or record");
    h->view = rest_history_view(&c->door->catalog, x, &h->arena);
    rv = mk_journal_open(
        x->component->bond, &h->reader,
        &(struct mk_journal_request){.after = after.p,
                                     .surface = x->surface != NULL ? &x->surface->spec : NULL,
                                     .key = h->view.key,
                                     .complete = x->route.complete,
                                     .surfaces = h->view.surfaces,
                                     .n_surfaces = h->view.n_surfaces},
        &h->fault);
    if (rv != 0)
        return rv;
    h->reading.cb = rest_history_cb;
    h->excerpt.asked = (struct mk_journal_step){x->route.limit, c->timeout_ms, wait_ms};
    h->excerpt.began_ns = mk_now(c->door->loop);
    (void)coa_history_next_step(&h->excerpt, &step, h->excerpt.began_ns);
    /* The reader times out first, because it knows what each host said. */
    c->limit_ms = c->elapsed_ms + 2 * (uint64_t)c->timeout_ms + wait_ms;
    return mk_journal_read(h->reader, &h->reading, &step);
}

/* The history has every caller's commands, and closed maps, so no allowed call implies it. */
static bool rest_history_is_allowed(struct door_call *c, const char *role)
{
    struct mk_fault fault = {{0}};
    json_t *mandate = door_mandate(c->door, &fault);
    const bool is_read = mandate != NULL;
    const bool is_allowed = door_mandate_allows_history(mandate, role, mk_wall_ms(c->door->loop));

    json_decref(mandate);
    if (c->door->home.path == NULL)
        return door_fail(c, "mandate",
                         "the history needs an agent's mandate; give the gateway --home");
    if (!is_read)
        return door_fail(c, "mandate", "%s", fault.text);
    return is_allowed ||
           door_fail(c, "mandate",
                     "mandate: the history needs a table [[history]] with role = \"%s\" in "
                     "mandate.toml, before its `until`; the gateway's owner can append one",
                     role);
}

static void rest_history_step(struct door_call *c)
{
    struct door_rest *x = mk_container_of(c->request, struct door_rest, request);
    struct rest_history *h = rest_history(c);

    if (h->call == NULL) {
        if (!rest_history_is_allowed(c, x->component->name) || !door_need_bond(c, x->component))
            return;
        h->call = c;
        h->status = rest_history_begin(h, c, x);
        h->has_ended = h->status != 0;
    }
    if (!h->has_ended)
        return;
    if (h->status == 0) {
        coa_history_put_excerpt(&x->body, &h->view, &h->excerpt, mk_journal_warning(h->reader));
        mk_buf_put_u8(&x->body, '\n');
        c->result = json_object();
    } else if (h->status == MK_EINVALID) {
        door_fail(c, "argument", "%s", h->fault.text);
    } else {
        door_fail_by(c, x->component, h->status == MK_ECONFLICT ? MK_ESTALE : h->status, &h->fault);
    }
}

const struct door_tool door_rest_history = {"history", rest_history_step};
