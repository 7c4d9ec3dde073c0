/* organism.c - see organism.h. All of a definition's rules are one function, which calls back. */
#include "organism.h"

#include "ffi/private.h"
#include "organism/declared.h"
#include "organism/driver.h"
#include "organism/encoded.h"
#include "organism/guard.h"
#include "organism/testing.h"
#include "wasm/module.h"

#include <internal/guard.h>
#include <string.h>

_Static_assert((int)MKF_RULE_QUERY == (int)ORGANISM_QUERY && (int)MKF_RULE_GAP == (int)ORGANISM_GAP,
               "the two lists of kinds have one order");

struct mkf_organism {
    struct organism_declared declared;
    mkf_rule_cb *rule;
    mkf_driver_cb *driver;
    void *arg;
    int (*fork)(void);
    const struct coa_service *service;
    const struct coa_service *module; /* that tests run instead; or NULL */
};

struct rule_handle {
    struct mkf_rule shown;
    struct organism_run *run;
};
#define RUN_OF(r) (mk_container_of(r, struct rule_handle, shown)->run)

/* --- callbacks -------------------------------------------------------------------------------- */

static struct rule_handle organism_handle(struct coa_context *c)
{
    struct organism_run *run = organism_run_of(c);
    struct rule_handle h = {{.kind = run->kind,
                             .index = run->index,
                             .input = run->input,
                             .content = run->machine->encoded,
                             .time_ms = c->time_ms,
                             .revision = c->revision,
                             .from_member = c->from_member,
                             .from_operator = c->from_operator},
                            run};

    if (c->sender != NULL || c->source != NULL)
        memcpy(h.shown.sender, c->sender != NULL ? c->sender->b : c->source->b,
               sizeof h.shown.sender);
    return h;
}

static int organism_rule(struct coa_context *c, const void *input)
{
    struct rule_handle h = organism_handle(c);
    const struct mkf_organism *o =
        mk_container_of(h.run->machine->organism->author, struct mkf_organism, declared.author);

    (void)input;
    if (o->rule(o->arg, &h.shown) != MKF_RULE_DONE && h.run->result != ORGANISM_HALTED)
        return coa_halt(c, "it was interrupted");
    return 0;
}

static int organism_driver(struct coa_io *io, const void *content, const void *settings,
                           struct mk_fault *reterr)
{
    const struct mkf_organism *o =
        mk_container_of(organism_io_organism(io)->author, struct mkf_organism, declared.author);
    struct mk_buf c = {0}, s = {0};
    int rv;

    if (content != NULL)
        mk_encode(&c, o->declared.author.content.type, content);
    if (settings != NULL)
        mk_encode(&s, o->declared.author.settings.type, settings);
    rv = o->driver(o->arg, io, c.p, c.n, s.p, s.n, reterr);
    mk_buf_done(&c);
    mk_buf_done(&s);
    return rv == MKF_RULE_DONE ? 0 : MK_EIO;
}

/* --- the definition --------------------------------------------------------------------------- */

struct mkf_organism *mkf_organism_new(const char *type, const char *about, uint16_t revision,
                                      mkf_rule_cb *rule, mkf_driver_cb *driver, void *arg)
{
    struct mkf_organism *o = mk_alloc(sizeof *o);

    organism_declared_init(&o->declared, type, about, revision, organism_rule);
    o->declared.author.driver = driver != NULL ? organism_driver : NULL;
    o->rule = rule;
    o->driver = driver;
    o->arg = arg;
    return o;
}

void mkf_organism_free(struct mkf_organism *o)
{
    if (o == NULL)
        return;
    coa_organism_undefine(o->service);
    wasm_service_free(o->module);
    organism_declared_done(&o->declared);
    mk_free(o);
}

void mkf_organism_content(struct mkf_organism *o, const char *layout, const char *defaults,
                          unsigned n_added)
{
    o->declared.author.content =
        organism_declare_form(&o->declared, "the content", layout, defaults);
    o->declared.author.content.n_added = n_added;
}

void mkf_organism_settings(struct mkf_organism *o, const char *layout, const char *defaults)
{
    o->declared.author.settings =
        organism_declare_form(&o->declared, "the settings", layout, defaults);
}

void mkf_organism_surface(struct mkf_organism *o, const char *name, const char *layout,
                          uint16_t since)
{
    organism_declare_surface(&o->declared, name, layout, since);
}

void mkf_organism_command(struct mkf_organism *o, const char *name, const char *input,
                          const char *answer, uint16_t since)
{
    organism_declare_handler(&o->declared, ORGANISM_COMMAND, name, input, answer, since);
}

void mkf_organism_query(struct mkf_organism *o, const char *name, const char *input,
                        const char *answer, uint16_t since)
{
    organism_declare_handler(&o->declared, ORGANISM_QUERY, name, input, answer, since);
}

void mkf_organism_source_since(struct mkf_organism *o, const char *role, const char *name,
                               const char *layout, uint16_t since)
{
    organism_declare_source(&o->declared, role, name, layout, since);
}

void mkf_organism_source(struct mkf_organism *o, const char *role, const char *name,
                         const char *layout)
{
    mkf_organism_source_since(o, role, name, layout, 0);
}

void mkf_organism_adopt(struct mkf_organism *o, uint16_t source_revision, uint16_t since)
{
    organism_declare_adoption(&o->declared, source_revision, since);
}

void mkf_organism_closed(struct mkf_organism *o, uint32_t closure, uint16_t since)
{
    organism_declare_closed(&o->declared, closure, since);
}

void mkf_organism_ordered(struct mkf_organism *o, bool is_source)
{
    organism_declare_ordered(&o->declared, is_source);
}

void mkf_organism_report(struct mkf_organism *o, const char *command, uint16_t since)
{
    organism_declare_report(&o->declared, command, since);
}

void mkf_organism_gaps(struct mkf_organism *o)
{
    o->declared.author.gap = organism_rule;
}

int mkf_organism_interpreted(struct mkf_organism *o, int (*fork)(void))
{
    o->fork = fork;
    return MK_GUARD_SIGNAL;
}

static int organism_finish(struct mkf_organism *o, struct mk_fault *reterr)
{
    int rv = organism_declared_finish(&o->declared, reterr);

    if (rv == 0 && o->service == NULL)
        rv = coa_organism_define(&o->service, &o->declared.author, reterr);
    o->declared.is_used = o->service != NULL;
    return rv;
}

int mkf_organism_service(struct mkf_organism *o, const struct coa_service **ret,
                         struct mk_fault *reterr)
{
    const int rv = organism_finish(o, reterr);
    struct organism *defined;

    if (rv != 0)
        return rv;
    defined = (struct organism *)organism_of(o->service);
    defined->has_binding = true;
    defined->fork = o->fork;
    *ret = o->service;
    return 0;
}

/* --- inside of a rule ------------------------------------------------------------------------- */

bool mkf_rule_get(struct mkf_rule *r, unsigned map, const uint8_t *key, size_t n_key)
{
    return organism_encoded_get(RUN_OF(r), map, MK_BYTES(key, n_key), &r->value);
}

bool mkf_rule_next(struct mkf_rule *r, unsigned map, uint8_t cursor[32])
{
    return organism_encoded_next(RUN_OF(r), map, (struct mk_id *)cursor, &r->key, &r->value);
}

_Static_assert(sizeof(struct mk_range_cursor) <= 528, "Python and Rust reserve that much");

bool mkf_rule_range_next(struct mkf_rule *r, unsigned map, const uint8_t *query, size_t n,
                         struct mk_range_cursor *cursor)
{
    return organism_encoded_range_next(RUN_OF(r), map, MK_BYTES(query, n), cursor, &r->key,
                                       &r->value);
}

void mkf_rule_deployment(struct mkf_rule *r, struct mk_id *ret)
{
    *ret = *RUN_OF(r)->context.deployment;
}

void mkf_rule_caller(struct mkf_rule *r, uint8_t ret[32])
{
    memcpy(ret, coa_caller(&RUN_OF(r)->context), sizeof(struct mk_peer));
}

uint64_t mkf_rule_count(struct mkf_rule *r, unsigned surface)
{
    return coa_count(&RUN_OF(r)->context, surface);
}

void mkf_rule_set(struct mkf_rule *r, unsigned map, const uint8_t *key, size_t n_key,
                  const uint8_t *value, size_t n_value)
{
    organism_encoded_set(RUN_OF(r), map, MK_BYTES(key, n_key), MK_BYTES(value, n_value));
}

void mkf_rule_delete(struct mkf_rule *r, unsigned map, const uint8_t *key, size_t n_key)
{
    organism_encoded_delete(RUN_OF(r), map, MK_BYTES(key, n_key));
}

void mkf_rule_append(struct mkf_rule *r, unsigned stream, const uint8_t *item, size_t n)
{
    organism_encoded_append(RUN_OF(r), stream, MK_BYTES(item, n));
}

void mkf_rule_answer(struct mkf_rule *r, const uint8_t *answer, size_t n)
{
    struct organism_run *run = RUN_OF(r);

    if (organism_encoded_is_answer(run, MK_BYTES(answer, n)))
        organism_run_answer(run, mk_arena_bytes(&run->arena, MK_BYTES(answer, n)));
}

void mkf_rule_set_timer(struct mkf_rule *r, const char *name, size_t n, uint64_t at_ms)
{
    coa_set_timer(&RUN_OF(r)->context, (struct mk_str){name, n}, at_ms);
}

void mkf_rule_refuse(struct mkf_rule *r, const char *text)
{
    coa_refuse(&RUN_OF(r)->context, "%s", text);
}

void mkf_rule_fail(struct mkf_rule *r, const char *why)
{
    coa_fail(&RUN_OF(r)->context, why);
}

void mkf_rule_halt(struct mkf_rule *r, const char *why)
{
    coa_halt(&RUN_OF(r)->context, why);
}

void mkf_rule_exhausted(struct mkf_rule *r, bool stack, const char *why)
{
    coa_halt(&RUN_OF(r)->context, why);
    RUN_OF(r)->halt_cause = stack ? MK_RUN_STACK : MK_RUN_MEMORY;
    RUN_OF(r)->cause = stack ? ORGANISM_OUT_OF_STACK : ORGANISM_OUT_OF_MEMORY;
}

bool mkf_rule_expired(void)
{
    return mk_guard_expired() != MK_GUARD_FINISHED;
}

/* --- inside of a driver ----------------------------------------------------------------------- */

bool mkf_io_sleep(struct coa_io *io, uint64_t ms)
{
    return coa_io_sleep(io, ms);
}

bool mkf_io_leads(struct coa_io *io)
{
    return coa_io_leads(io);
}

int mkf_io_call(struct coa_io *io, uint8_t *ret_answer, size_t *ret_n, uint32_t kind,
                unsigned index, const uint8_t *input, size_t n, struct mk_fault *reterr)
{
    struct mk_buf answer = {0};
    const int rv = organism_io_call(io, &answer, kind, index, MK_BYTES(input, n), reterr);

    if (rv == 0 && answer.n > 0)
        memcpy(ret_answer, answer.p, answer.n);
    if (rv == 0)
        *ret_n = answer.n;
    mk_buf_done(&answer);
    return rv;
}

/* --- unit tests ------------------------------------------------------------------------------- */

int mkf_module_interpreter(uint8_t ret[32], const uint8_t *module, size_t n,
                           struct mk_fault *reterr)
{
    struct wasm_module *m = NULL;
    const int rv = wasm_module_read(&m, MK_BYTES(module, n), reterr);

    if (rv == 0)
        memcpy(ret, m->interpreter_id.hash.b, sizeof m->interpreter_id.hash.b);
    wasm_module_release(m);
    return rv;
}

static bool organism_layouts_equal(const struct coa_service *a, const struct coa_service *b)
{
    struct mk_buf texts[2] = {{0}};
    bool equal;

    for (size_t i = 0; i < 2; i++) {
        const struct organism_machine m = {.organism = organism_of(i == 0 ? a : b)};

        organism_describe(&m.base, m.organism->author->revision, &texts[i]);
    }
    equal = mk_bytes_eq(mk_buf_bytes(&texts[0]), mk_buf_bytes(&texts[1]));
    mk_buf_done(&texts[0]);
    mk_buf_done(&texts[1]);
    return equal;
}

int mkf_test_use_module(struct mkf_organism *o, const uint8_t *module, size_t n,
                        const uint8_t *interpreter, size_t n_interpreter, struct mk_fault *reterr)
{
    struct wasm_module *m = NULL, *runner = NULL;
    const struct coa_service *service = NULL;
    int rv = o->module != NULL ? mk_fault(reterr, MK_EINVALID, "it has a module already")
                               : organism_finish(o, reterr);

    if (rv == 0)
        rv = wasm_module_read(&m, MK_BYTES(module, n), reterr);
    if (rv == 0 && n_interpreter > 0)
        rv = wasm_interpreter_read(&runner, MK_BYTES(interpreter, n_interpreter), reterr);
    if (runner != NULL)
        rv = wasm_module_link(m, runner, reterr);
    if (rv == 0)
        rv = wasm_service_new(&service, &m, 1, reterr);
    if (rv == 0 && !organism_layouts_equal(service, o->service))
        rv = mk_fault(reterr, MK_EINVALID,
                      "the module has other layouts or another revision than %s; build it again",
                      o->service->type);
    if (rv == 0)
        rv = wasm_service_prepare(service, reterr);
    if (rv == 0)
        o->module = service;
    else
        wasm_service_free(service);
    wasm_module_release(runner);
    wasm_module_release(m);
    return rv;
}

int mkf_test_open(struct mkf_organism *o, struct coa_test **ret, const char *content,
                  uint16_t revision, struct mk_fault *reterr)
{
    const int rv = organism_finish(o, reterr);

    if (o->module != NULL)
        return organism_test_open(ret, o->module, content, revision, reterr);
    return rv != 0 ? rv : coa_test_open(ret, &o->declared.author, content, revision, reterr);
}

void mkf_test_close(struct coa_test *t)
{
    coa_test_close(t);
}

void mkf_test_peer(uint8_t ret[32], const char *name)
{
    const struct mk_peer peer = coa_test_peer(name);

    memcpy(ret, peer.b, sizeof peer.b);
}

int mkf_test_call(struct coa_test *t, struct mk_bytes *ret_answer, uint32_t kind, unsigned index,
                  const uint8_t *sender, const uint8_t *input, size_t n, struct mk_fault *reterr)
{
    return organism_test_call(t, ret_answer, kind, index, (const struct mk_peer *)sender,
                              MK_BYTES(input, n), reterr);
}

int mkf_test_advance(struct coa_test *t, uint64_t ms, struct mk_fault *reterr)
{
    return coa_test_advance(t, ms, reterr);
}

int mkf_test_upgrade(struct coa_test *t, struct mk_fault *reterr)
{
    return coa_test_upgrade(t, reterr);
}

struct mkf_rule *mkf_test_state(struct coa_test *t)
{
    const struct rule_handle h = organism_handle(coa_test_state(t));

    return mk_arena_copy(&h.run->arena, &h, sizeof h);
}

bool mkf_test_item(struct coa_test *t, struct mk_bytes *ret, unsigned stream, uint64_t index)
{
    return organism_test_item(t, ret, stream, index);
}

void mkf_test_hash(struct coa_test *t, uint8_t ret[32])
{
    const struct mk_id hash = coa_test_hash(t);

    memcpy(ret, hash.b, sizeof hash.b);
}
