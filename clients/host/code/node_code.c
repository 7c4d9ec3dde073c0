/* node_code.c - see node_code.h. */
#include "host/code/node_code.h"
#include "host/code/hosted_code.h"
#include "host/code/withdrawn.h"

#include "organism/code.h"
#include "wasm/engine_version.h"
#include "wasm/module.h"

#include <coalition/bind.h>
#include <internal/code_status.h>
#include <internal/hosted.h>
#include <internal/reopen.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#include <string.h>

#define GATE_POLL_NS (100 * MK_MS) /* while a module is compiled */

/** One organism. */
struct gate {
    struct gate *next;
    struct node_code *of;
    const struct coa_node_component *entry; /* of the node file; NULL: a release has brought it */
    struct hosted_code code;
    enum mk_code_state state;
    struct mk_id module; /* that the state is about */
    struct mk_fault why;
    bool is_first; /* its chain has only the first module */
    bool is_new;   /* it has become ready after waiting, and is not opened yet */
    struct code_fetch fetch;
    const struct coa_service *service; /* of its chain, once all files are here */
    struct wasm_preparation *preparation;
};

struct node_code {
    struct node_code_options o;
    struct gate *gates;
    struct mk_code_server *server;
    struct mk_code_reporter reporter;
    struct mk_timer timer;
    bool due;
    struct mk_arena arena;
};

static struct code_places gate_places(const struct gate *g)
{
    return (struct code_places){g->code.io, g->code.config, g->code.file, g->of->o.loop,
                                g->code.deployment};
}

static void gate_log(const struct gate *g, bool warning, const char *text)
{
    io_log(g->code.io, &(struct mk_log_line){"code", mk_str_of(g->code.name), warning, text});
}

/** Sets the state, and logs the text if it is new. */
static void gate_wait(struct gate *g, enum mk_code_state state, const char *text)
{
    if (strcmp(text, g->why.text) != 0)
        gate_log(g, state != MK_CODE_COMPILING, text);
    g->state = state;
    mk_fault(&g->why, 0, "%s", text);
}

/* --- fetching --------------------------------------------------------------------------------- */

static bool gate_find(struct code_fetch *x, struct mk_buf *out, const struct mk_id *hash)
{
    const struct code_places at = gate_places(mk_container_of(x, struct gate, fetch));
    struct mk_fault unused;

    return code_find(out, &at, hash, &unused) == 0;
}

/* The node file's folder may be read-only, as in a container. */
static int gate_keep(const struct gate *g, struct mk_fault *reterr)
{
    const struct mk_buf *files[] = {&g->fetch.interpreter, &g->fetch.module};
    const int status = hosted_code_keep(&g->code, &g->fetch, reterr);
    int rv = 0;

    for (size_t i = 0; status != 0 && rv == 0 && i < MK_COUNT(files); i++) {
        if (files[i]->n > 0)
            rv = mk_filestore_save(g->of->o.loop, &g->code.deployment, mk_buf_bytes(files[i]));
    }
    return rv;
}

static void gate_on_fetched(struct code_fetch *x, int status, const struct mk_fault *fault)
{
    struct gate *g = mk_container_of(x, struct gate, fetch);
    struct mk_fault why = *fault;

    if (status == 0)
        status = gate_keep(g, &why);
    if (status != 0)
        gate_wait(g, MK_CODE_FAILED, why.text);
    else
        gate_log(g, /* warning= */ false, "the module has arrived, and has the right hash");
    code_fetch_done(x);
    g->of->due = true;
}

static void gate_fetch_missing(struct gate *g, struct mk_ids chain, const struct mk_fault *cause,
                               struct mk_arena *a)
{
    const struct code_places at = gate_places(g);
    struct mk_fault why = *cause;
    struct wasm_module *m;
    size_t i = 0;

    while (i < chain.n && code_load(&m, &at, &chain.v[i], &why) == 0)
        i++;
    if (i == chain.n) {
        gate_wait(g, MK_CODE_FAILED, cause->text);
        return;
    }
    g->module = chain.v[i];
    gate_wait(g, MK_CODE_FETCHING, mk_arena_printf(a, "%s; it asks the other hosts", why.text));
    g->fetch =
        (struct code_fetch){hosted_code_sources(&g->code, mk_node_network(g->of->o.node), a),
                            g->module, g->code.hosts, .find = gate_find, .cb = gate_on_fetched};
    code_fetch_start(&g->fetch, 0);
}

static void gate_attach(struct gate *g, struct mk_ids chain, struct mk_arena *a)
{
    const struct code_places at = gate_places(g);
    struct coa_organism_file f = {0};
    struct mk_fault why = {{0}};
    const int rv = io_load_organism(at.io, &f, g->code.file, &why) == 0
                       ? code_attach(&f, &at, chain, &why)
                       : MK_EMALFORMED;

    if (rv == 0)
        g->service = f.service;
    else if (rv == MK_ENOTFOUND)
        gate_fetch_missing(g, chain, &why, a);
    else
        gate_wait(g, MK_CODE_FAILED, why.text);
    coa_organism_file_done(&f);
}

static void gate_gather(struct gate *g)
{
    struct mk_arena a = {0};
    struct mk_fault why = {{0}};
    struct mk_ids chain = {0};
    const int rv = hosted_code_chain(&chain, &g->code, g->entry == NULL, &a, &why);

    g->is_first = chain.n == 1;
    if (rv != 0)
        gate_wait(g, MK_CODE_FAILED, why.text);
    else if (chain.n == 0)
        gate_wait(g, MK_CODE_NEEDS_CONSENT,
                  mk_arena_printf(&a,
                                  "waits for consent to the WebAssembly module %s; see it with "
                                  "`coalition host agree NODE`",
                                  MK_HEX(&g->module)));
    else if (wasm_engine_load(NULL, &why) != 0)
        gate_wait(g, MK_CODE_NEEDS_ENGINE, why.text);
    else
        gate_attach(g, chain, &a);
    mk_arena_done(&a);
}

/* --- compiling -------------------------------------------------------------------------------- */

static void gate_compile(struct gate *g)
{
    struct wasm_module *const *chain = NULL;
    const size_t n = wasm_service_chain(g->service, &chain);
    struct mk_fault why = {{0}};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < n; i++) {
        if (g->preparation == NULL &&
            (wasm_is_prepared(chain[i]) || (i + 1 < n && wasm_has_failed(chain[i], NULL))))
            continue;
        if (g->preparation != NULL && !mk_id_eq(&g->module, &chain[i]->id.hash))
            continue;
        g->module = chain[i]->id.hash;
        if (g->preparation == NULL)
            g->preparation = wasm_prepare_begin(chain[i]);
        rv = wasm_prepare_poll(g->preparation, &why);
        if (rv != WASM_PREPARING) {
            wasm_prepare_end(g->preparation);
            g->preparation = NULL;
        }
        if (rv < 0 && i + 1 < n && wasm_has_failed(chain[i], NULL)) {
            gate_log(g, /* warning= */ true, why.text); /* the member may not need that one */
            rv = 0;
        }
    }
    if (rv == WASM_PREPARING) {
        mk_fault(&why, 0, "compiles the module %.16s", MK_HEX(&g->module));
        gate_wait(g, MK_CODE_COMPILING, why.text);
        mk_timer_start(g->of->o.loop, &g->of->timer, mk_now(g->of->o.loop) + GATE_POLL_NS);
    } else if (rv != 0) {
        gate_wait(g, MK_CODE_FAILED, why.text);
    } else {
        g->state = MK_CODE_RUNNING;
        g->module = g->code.subject.first;
        g->why = (struct mk_fault){{0}};
    }
}

static bool gate_is_stuck(const struct gate *g)
{
    return g->state == MK_CODE_FAILED || g->state == MK_CODE_NEEDS_ENGINE;
}

static void gate_advance(struct gate *g)
{
    if (g->service == NULL && g->fetch.impl == NULL)
        gate_gather(g);
    if (g->service != NULL)
        gate_compile(g);
}

/* --- serving and reporting -------------------------------------------------------------------- */

static const struct gate *gate_of(const struct node_code *c, const struct mk_id *deployment)
{
    const struct gate *g = c->gates;

    while (g != NULL && !mk_id_eq(&g->code.deployment, deployment))
        g = g->next;
    return g;
}

/* Without a member only the first roster is known, and its hosts may have left before an upgrade.
 */
static bool gate_admits(void *arg, const struct mk_id *deployment, const struct mk_peer *peer)
{
    const struct node_code *c = arg;
    const struct gate *g = gate_of(c, deployment);

    if (g != NULL && g->state != MK_CODE_RUNNING && g->is_first &&
        coa_contacts_find(g->code.committee, peer) != NULL)
        return true;
    return c->o.backs(c->o.arg, deployment, peer);
}

static bool gate_read(void *arg, struct mk_buf *out, const struct mk_id *deployment,
                      const struct mk_id *hash)
{
    const struct gate *g = gate_of(arg, deployment);
    struct mk_arena a = {0};
    struct mk_fault unused;
    struct mk_ids chain;
    bool found = false;

    if (g != NULL && hosted_code_chain(&chain, &g->code, g->entry == NULL, &a, &unused) == 0) {
        const struct code_places at = gate_places(g);

        found = hosted_code_load(out, &at, chain, hash);
    }
    mk_arena_done(&a);
    return found;
}

static bool gate_read_offered(void *arg, struct mk_buf *out, const struct mk_id *deployment,
                              const struct mk_id *hash)
{
    const struct node_code *c = arg;
    struct mk_arena a = {0};
    const bool found =
        hosted_code_load(out, &(struct code_places){c->o.io, c->o.config},
                         hosted_code_offers(c->o.io, c->o.config, deployment, &a), hash);

    mk_arena_done(&a);
    return found;
}

static void gate_report_stop(const struct gate *g, struct mk_code_report *io,
                             const struct mk_id *lacked, struct mk_arena *a)
{
    struct mk_ids allowed = {0};

    code_allowed(g->code.io, &allowed, g->code.config, &g->code.subject, a, NULL);
    io->state = mk_id_among(lacked, allowed.v, allowed.n) ? MK_CODE_CATCHING_UP : MK_CODE_MISSED;
    if (code_is_withdrawn(g->code.io, g->code.config, lacked))
        io->state = MK_CODE_WITHDRAWN;
    io->module = *lacked;
}

/* It stays ready, since it still serves all that it served before. */
static void gate_report_replica(struct mk_code_report *io, const struct mk_member_view *view,
                                struct mk_arena *a)
{
    const struct coa_code_module *chain;
    struct code_map map;

    if (organism_code_read(&map, view->machine, view->copy, a) &&
        map.n_periods > organism_code_chain(view->machine, &chain))
        mk_fault(&io->why, 0,
                 "this replica does not serve the maps and streams that an upgrade has added; its "
                 "owner can accept the upgrade with `coalition host agree NODE`");
}

static bool gate_report(struct mk_code_reporter *r, struct mk_code_report *ret, size_t i)
{
    const struct node_code *c = mk_container_of(r, struct node_code, reporter);
    const struct gate *g = c->gates;
    struct mk_arena a = {0};
    struct mk_member_view view = {0};
    struct mk_hosted member;
    struct code_map map;

    while (g != NULL && i-- > 0)
        g = g->next;
    if (g == NULL)
        return false;
    *ret = (struct mk_code_report){g->code.name, g->code.deployment, g->state, g->module,
                                   .why = g->why};
    ret->engine = wasm_engine_version();
    if (g->state == MK_CODE_FETCHING)
        ret->why = code_fetch_progress(&g->fetch);
    (void)mk_node_member_view(c->o.node, &view, &g->code.deployment);
    if (view.copy != NULL) {
        gate_report_replica(ret, &view, &a);
    } else if (view.has_stopped && !mk_id_is_zero(&view.lacked)) {
        gate_report_stop(g, ret, &view.lacked, &a);
    } else if (mk_hosted_state(c->o.node, &member, &g->code.deployment) &&
               organism_code_read(&map, member.machine, member.surfaces, &a) && map.n_periods > 0) {
        ret->in_force = true;
        ret->module = map.periods[map.n_periods - 1].module.file.hash;
        ret->revision = map.periods[map.n_periods - 1].module.revision;
    }
    mk_arena_done(&a);
    return true;
}

/* --- the node's side -------------------------------------------------------------------------- */

static void gate_on_timer(struct mk_timer *t)
{
    mk_container_of(t, struct node_code, timer)->due = true;
}

struct node_code *node_code_open(const struct node_code_options *o)
{
    struct node_code *c = mk_alloc(sizeof *c);

    io_enter_node(o->io, o->config);
    c->o = *o;
    c->timer.cb = gate_on_timer;
    c->reporter.report = gate_report;
    mk_node_set_code_reporter(o->node, &c->reporter);
    c->server = mk_code_server_open(
        mk_node_network(o->node),
        &(struct mk_code_server_options){o->node, gate_admits, gate_read, c, gate_read_offered});
    return c;
}

void node_code_close(struct node_code *c)
{
    if (c == NULL)
        return;
    for (struct gate *g = c->gates; g != NULL; g = g->next) {
        code_fetch_done(&g->fetch);
        wasm_prepare_end(g->preparation);
    }
    mk_timer_stop(&c->timer);
    mk_node_set_code_reporter(c->o.node, NULL);
    mk_code_server_close(c->server);
    mk_arena_done(&c->arena);
    mk_free(c);
}

bool node_code_is_ready(struct node_code *c, const struct coa_node_component *entry,
                        bool of_release)
{
    struct gate **at = &c->gates;
    struct hosted_code code;

    if (entry->component.p != NULL ||
        !hosted_code_read(c->o.io, &code, c->o.config,
                          mk_files_beside(&c->arena, c->o.config, entry->file), &c->arena))
        return true;
    while (*at != NULL && !mk_id_eq(&(*at)->code.deployment, &code.deployment))
        at = &(*at)->next;
    if (*at == NULL) {
        *at = mk_arena_take(&c->arena, sizeof **at);
        **at = (struct gate){
            NULL, c, of_release ? NULL : entry, code, MK_CODE_NEEDS_CONSENT, code.subject.first};
        gate_advance(*at);
    }
    return (*at)->state == MK_CODE_RUNNING;
}

bool node_code_is_coming(const struct node_code *c, const struct mk_id *deployment)
{
    const struct gate *g = gate_of(c, deployment);

    return g != NULL && (g->state == MK_CODE_FETCHING || g->state == MK_CODE_COMPILING);
}

bool node_code_delays_member(const struct node_code *c)
{
    for (const struct gate *g = c->gates; g != NULL; g = g->next) {
        if (g->state != MK_CODE_RUNNING && g->state != MK_CODE_NEEDS_CONSENT)
            return true;
    }
    return false;
}

bool node_code_is_due(const struct node_code *c)
{
    return c->due;
}

bool node_code_work(struct node_code *c)
{
    bool any = false;

    c->due = false;
    for (struct gate *g = c->gates; g != NULL; g = g->next) {
        if (g->state == MK_CODE_RUNNING || gate_is_stuck(g))
            continue;
        gate_advance(g);
        g->is_new = g->state == MK_CODE_RUNNING;
        any |= g->is_new;
    }
    return any;
}

const struct coa_node_component *node_code_next_ready(struct node_code *c)
{
    for (struct gate *g = c->gates; g != NULL; g = g->next) {
        if (g->is_new && g->entry != NULL) {
            g->is_new = false;
            return g->entry;
        }
    }
    return NULL;
}

void node_code_fail(struct node_code *c, const struct coa_node_component *entry,
                    const struct mk_fault *why)
{
    for (struct gate *g = c->gates; g != NULL; g = g->next) {
        if (g->entry == entry)
            gate_wait(g, MK_CODE_FAILED, why->text);
    }
}

bool node_code_is_hopeless(const struct node_code *c, size_t n, struct mk_fault *ret_why)
{
    size_t stuck = 0;

    for (const struct gate *g = c->gates; g != NULL; g = g->next) {
        if (!gate_is_stuck(g))
            return false;
        stuck += g->entry != NULL;
    }
    if (stuck == 0 || stuck < n)
        return false;
    mk_fault_from(ret_why, 0, &c->gates->why, "%s: %s", c->gates->code.name, c->gates->why.text);
    return true;
}
