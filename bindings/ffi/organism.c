/* organism.c - see organism.h. All of a definition's rules are one function, which calls back. */
#include "organism.h"

#include "ffi/private.h"
#include "organism/driver.h"
#include "organism/growth.h"
#include "organism/guard.h"
#include "organism/testing.h"

#include <internal/guard.h>
#include <jansson.h>
#include <string.h>

_Static_assert((int)MKF_RULE_QUERY == (int)ORGANISM_QUERY && (int)MKF_RULE_GAP == (int)ORGANISM_GAP,
               "the two lists of kinds have one order");

struct mkf_organism {
    struct coa_organism author;
    mkf_rule_cb *rule;
    mkf_driver_cb *driver;
    void *arg;
    int (*fork)(void);
    struct mk_buf specs, commands, queries, sources; /* arrays, while they grow */
    const struct coa_service *service;
    struct mk_fault mistake;
    struct mk_arena arena;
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
        mk_container_of(h.run->machine->organism->author, struct mkf_organism, author);

    (void)input;
    if (o->rule(o->arg, &h.shown) != MKF_RULE_DONE && h.run->result != ORGANISM_HALTED)
        return coa_halt(c, "it was interrupted");
    return 0;
}

static int organism_driver(struct coa_io *io, const void *content, const void *settings,
                           struct mk_fault *reterr)
{
    const struct mkf_organism *o =
        mk_container_of(organism_io_organism(io)->author, struct mkf_organism, author);
    struct mk_buf c = {0}, s = {0};
    int rv;

    if (content != NULL)
        mk_encode(&c, o->author.content.type, content);
    if (settings != NULL)
        mk_encode(&s, o->author.settings.type, settings);
    rv = o->driver(o->arg, io, c.p, c.n, s.p, s.n, reterr);
    mk_buf_done(&c);
    mk_buf_done(&s);
    return rv == MKF_RULE_DONE ? 0 : MK_EIO;
}

/* --- the definition --------------------------------------------------------------------------- */

static const char *organism_text(struct mkf_organism *o, const char *text)
{
    return mk_arena_str(&o->arena, mk_str_of(text != NULL ? text : "")).p;
}

struct mkf_organism *mkf_organism_new(const char *type, const char *about, uint16_t revision,
                                      mkf_rule_cb *rule, mkf_driver_cb *driver, void *arg)
{
    struct mkf_organism *o = mk_alloc(sizeof *o);

    o->rule = rule;
    o->driver = driver;
    o->arg = arg;
    o->author.type = organism_text(o, type);
    o->author.about = organism_text(o, about);
    o->author.revision = revision;
    o->author.start = o->author.timer = o->author.upgrade = organism_rule;
    o->author.driver = driver != NULL ? organism_driver : NULL;
    return o;
}

void mkf_organism_free(struct mkf_organism *o)
{
    if (o == NULL)
        return;
    coa_organism_undefine(o->service);
    mk_buf_done(&o->specs);
    mk_buf_done(&o->commands);
    mk_buf_done(&o->queries);
    mk_buf_done(&o->sources);
    mk_arena_done(&o->arena);
    mk_free(o);
}

/* NULL for no layout, or after a mistake. With ret_key it may be a map's. */
static const struct mk_type *organism_layout(struct mkf_organism *o, const struct mk_type **ret_key,
                                             const char *name, const char *layout)
{
    const struct mk_type *key = NULL, *t = NULL;
    struct mk_fault why;

    if (layout != NULL &&
        mk_type_of_grown_layout(&key, &t, mk_str_of(layout), &o->arena, &why) != 0)
        mk_fault(&o->mistake, 0, "the layout of %s, %s: %s", name, why.text, layout);
    if (ret_key != NULL)
        *ret_key = key;
    else if (key != NULL)
        mk_fault(&o->mistake, 0, "the layout of %s must be one type", name);
    return t;
}

static void organism_default(struct mkf_organism *o, void *ret, const struct mk_field *f,
                             const json_t *value)
{
    const size_t n = json_dumpb(value, NULL, 0, JSON_ENCODE_ANY);
    char *text = mk_arena_take(&o->arena, n);
    struct mk_fault why;

    json_dumpb(value, text, n, JSON_ENCODE_ANY);
    if (coa_read_json(ret, f->type, f->name, (struct mk_str){text, n}, &o->arena, &why) != 0)
        mk_fault(&o->mistake, 0, "the default of %s", why.text);
}

static struct coa_form organism_form(struct mkf_organism *o, const char *name, const char *layout,
                                     const char *defaults)
{
    struct coa_form form = {organism_layout(o, NULL, name, layout)};
    struct mk_buf needs = {0};
    json_error_t error;
    json_t *given;
    char *value;

    if (form.type == NULL || form.type->kind != MK_KIND_STRUCT)
        return form;
    given = json_loads(defaults != NULL ? defaults : "{}", 0, &error);
    if (given == NULL)
        mk_fault(&o->mistake, 0, "the defaults of %s: %s", name, error.text);
    form.defaults = value = mk_arena_take(&o->arena, form.type->size);
    for (size_t i = 0; i < form.type->n_fields; i++) {
        const struct mk_field *f = &form.type->fields[i];

        if (json_object_get(given, f->name) != NULL)
            organism_default(o, value + f->offset, f, json_object_get(given, f->name));
        else if (f->type->kind != MK_KIND_OPTION)
            mk_buf_printf(&needs, "%s ", f->name);
    }
    form.needs = organism_text(o, mk_buf_text(&needs));
    mk_buf_done(&needs);
    json_decref(given);
    return form;
}

void mkf_organism_content(struct mkf_organism *o, const char *layout, const char *defaults,
                          unsigned n_added)
{
    o->author.content = organism_form(o, "the content", layout, defaults);
    o->author.content.n_added = n_added;
}

void mkf_organism_settings(struct mkf_organism *o, const char *layout, const char *defaults)
{
    o->author.settings = organism_form(o, "the settings", layout, defaults);
}

static struct mk_surface_spec organism_spec(struct mkf_organism *o, const char *name,
                                            const char *layout)
{
    struct mk_surface_spec s = {.name = organism_text(o, name)};

    s.value = organism_layout(o, &s.key, name, layout);
    s.kind = s.key != NULL ? MK_SURFACE_MAP : MK_SURFACE_STREAM;
    return s;
}

static void organism_add(struct mkf_organism *o, struct mk_buf *list, const void *item, size_t size)
{
    if (o->service != NULL)
        mk_fault(&o->mistake, 0, "the organism was changed after its first use");
    else
        mk_buf_put(list, item, size);
}

void mkf_organism_surface(struct mkf_organism *o, const char *name, const char *layout,
                          uint16_t since)
{
    struct mk_surface_spec s = organism_spec(o, name, layout);

    s.since = since;
    organism_add(o, &o->specs, &s, sizeof s);
}

static void organism_add_handler(struct mkf_organism *o, struct mk_buf *list, const char *name,
                                 const char *input, const char *answer, uint16_t since)
{
    const struct coa_handler h = {organism_text(o, name), organism_layout(o, NULL, name, input),
                                  organism_layout(o, NULL, name, answer), organism_rule, since};

    organism_add(o, list, &h, sizeof h);
}

void mkf_organism_command(struct mkf_organism *o, const char *name, const char *input,
                          const char *answer, uint16_t since)
{
    organism_add_handler(o, &o->commands, name, input, answer, since);
}

void mkf_organism_query(struct mkf_organism *o, const char *name, const char *input,
                        const char *answer, uint16_t since)
{
    organism_add_handler(o, &o->queries, name, input, answer, since);
}

void mkf_organism_source_since(struct mkf_organism *o, const char *role, const char *name,
                               const char *layout, uint16_t since)
{
    const struct coa_observed s = {organism_text(o, role), organism_spec(o, name, layout),
                                   organism_rule, since};

    organism_add(o, &o->sources, &s, sizeof s);
}

void mkf_organism_source(struct mkf_organism *o, const char *role, const char *name,
                         const char *layout)
{
    mkf_organism_source_since(o, role, name, layout, 0);
}

void mkf_organism_adopt(struct mkf_organism *o, uint16_t source_revision, uint16_t since)
{
    struct coa_observed *last;
    struct coa_adoption *all;

    if (o->service != NULL || o->sources.n == 0) {
        mk_fault(&o->mistake, 0, "an adoption must follow its source");
        return;
    }
    last = (struct coa_observed *)(void *)(o->sources.p + o->sources.n) - 1;
    all = mk_arena_take(&o->arena, (last->n_adopts + 1) * sizeof *all);
    for (unsigned i = 0; i < last->n_adopts; i++)
        all[i] = last->adopts[i];
    all[last->n_adopts++] = (struct coa_adoption){source_revision, since};
    last->adopts = all;
}

void mkf_organism_ordered(struct mkf_organism *o, bool is_source)
{
    const struct mk_buf *list = is_source ? &o->sources : &o->specs;
    void *end;

    if (o->service != NULL || list->n == 0) {
        mk_fault(&o->mistake, 0, "a map must be declared before it is made ordered");
        return;
    }
    end = list->p + list->n;
    if (is_source)
        ((struct coa_observed *)end)[-1].surface.kind = MK_SURFACE_ORDERED;
    else
        ((struct mk_surface_spec *)end)[-1].kind = MK_SURFACE_ORDERED;
}

void mkf_organism_gaps(struct mkf_organism *o)
{
    o->author.gap = organism_rule;
}

int mkf_organism_interpreted(struct mkf_organism *o, int (*fork)(void))
{
    o->fork = fork;
    return MK_GUARD_SIGNAL;
}

static int organism_finish(struct mkf_organism *o, struct mk_fault *reterr)
{
    struct coa_organism *a = &o->author;

    if (o->mistake.text[0] != '\0')
        return mk_fault(reterr, MK_EINVALID, "%s", o->mistake.text);
    if (o->service != NULL)
        return 0;
    a->specs = (const void *)o->specs.p;
    a->n_specs = (unsigned)(o->specs.n / sizeof *a->specs);
    a->commands = (const void *)o->commands.p;
    a->n_commands = (unsigned)(o->commands.n / sizeof *a->commands);
    a->queries = (const void *)o->queries.p;
    a->n_queries = (unsigned)(o->queries.n / sizeof *a->queries);
    a->sources = (const void *)o->sources.p;
    a->n_sources = (unsigned)(o->sources.n / sizeof *a->sources);
    return coa_organism_define(&o->service, a, reterr);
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

/* Copies an encoded value, or makes the rule fail if it does not have the type. */
static bool organism_take(struct organism_run *run, struct mk_bytes *ret, const struct mk_type *t,
                          const uint8_t *p, size_t n)
{
    void *value = mk_arena_take(&run->arena, t->size);
    struct mk_fault why;

    if (mk_decode(value, t, MK_BYTES(p, n), &run->arena, &why) != 0) {
        coa_fail(&run->context, why.text);
        return false;
    }
    *ret = mk_arena_bytes(&run->arena, MK_BYTES(p, n));
    return organism_run_may_use(run, t, value);
}

bool mkf_rule_get(struct mkf_rule *r, unsigned map, const uint8_t *key, size_t n_key)
{
    return organism_run_surface(RUN_OF(r), map, MK_SURFACE_MAP) != NULL &&
           organism_run_get(RUN_OF(r), map, MK_BYTES(key, n_key), &r->value);
}

bool mkf_rule_next(struct mkf_rule *r, unsigned map, uint8_t cursor[32])
{
    return organism_run_surface(RUN_OF(r), map, MK_SURFACE_MAP) != NULL &&
           organism_run_next(RUN_OF(r), map, (struct mk_id *)cursor, &r->key, &r->value);
}

_Static_assert(sizeof(struct mk_range_cursor) <= 528, "Python and Rust reserve that much");

bool mkf_rule_range_next(struct mkf_rule *r, unsigned map, const uint8_t *query, size_t n,
                         struct mk_range_cursor *cursor)
{
    const struct mk_surface_spec *s = organism_run_surface(RUN_OF(r), map, MK_SURFACE_ORDERED);
    struct mk_arena arena = {0};
    struct mk_range range;
    struct mk_fault why;
    bool found = false;
    int rv;

    if (s == NULL)
        return false;
    rv = mkf_range_parse(&range, s, MK_BYTES(query, n), &arena, why.text);
    if (rv == MK_ELIMIT)
        organism_run_refuse_long_key(RUN_OF(r));
    else if (rv != 0)
        coa_fail(&RUN_OF(r)->context, "a range's bound does not have the type of the key");
    else
        found = organism_run_range_next(RUN_OF(r), map, &range, cursor, &r->key, &r->value);
    mk_arena_done(&arena);
    return found;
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
    const struct mk_surface_spec *s = organism_run_surface(RUN_OF(r), map, MK_SURFACE_MAP);
    struct organism_change change = {ORGANISM_SET, map};

    if (s != NULL && organism_take(RUN_OF(r), &change.key, s->key, key, n_key) &&
        organism_take(RUN_OF(r), &change.value, s->value, value, n_value))
        organism_run_write(RUN_OF(r), change);
}

void mkf_rule_delete(struct mkf_rule *r, unsigned map, const uint8_t *key, size_t n_key)
{
    const struct mk_surface_spec *s = organism_run_surface(RUN_OF(r), map, MK_SURFACE_MAP);
    struct organism_change change = {ORGANISM_DELETE, map};

    if (s != NULL && organism_take(RUN_OF(r), &change.key, s->key, key, n_key))
        organism_run_write(RUN_OF(r), change);
}

void mkf_rule_append(struct mkf_rule *r, unsigned stream, const uint8_t *item, size_t n)
{
    const struct mk_surface_spec *s = organism_run_surface(RUN_OF(r), stream, MK_SURFACE_STREAM);
    struct organism_change change = {ORGANISM_APPEND, stream};

    if (s != NULL && organism_take(RUN_OF(r), &change.value, s->value, item, n))
        organism_run_write(RUN_OF(r), change);
}

void mkf_rule_answer(struct mkf_rule *r, const uint8_t *answer, size_t n)
{
    const struct mk_type *t = organism_run_answer_type(RUN_OF(r));
    struct mk_bytes copy;

    if (t != NULL && organism_take(RUN_OF(r), &copy, t, answer, n))
        organism_run_answer(RUN_OF(r), copy);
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

int mkf_test_open(struct mkf_organism *o, struct coa_test **ret, const char *content,
                  uint16_t revision, struct mk_fault *reterr)
{
    const int rv = organism_finish(o, reterr);

    return rv != 0 ? rv : coa_test_open(ret, &o->author, content, revision, reterr);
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
