/* module.c - reads and checks a module without the engine (module.h). */
#include "wasm/loaded.h"
#include "wasm/rollback.h"
#include "wasm/types.h"

#include <internal/about.h>
#include <internal/assert.h>
#include <mosaik/display.h>
#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

#define MODULE_ABOUT_MAX 1000u

enum module_role { MODULE_ORGANISM, MODULE_INTERPRETER, MODULE_UNSEALED };

/* --- the manifest ----------------------------------------------------------------------------- */

/* Terminates the text. False: it holds something that a terminal obeys or hides. */
static bool module_keep_shown(struct mk_arena *a, struct mk_str *io)
{
    *io = mk_arena_str(a, *io);
    return mk_str_eq(mk_display_text(a, *io), *io) && strpbrk(io->p, "\t\n") == NULL;
}

/* NULL for an empty one. */
static const char *module_keep(struct wasm_loaded *m, struct mk_str *io)
{
    *io = mk_arena_str(&m->arena, *io);
    if (strlen(io->p) != io->n)
        mk_fault(&m->declared.mistake, 0, "a layout or a default holds a zero byte");
    return io->n > 0 ? io->p : NULL;
}

static const char *module_keep_name(struct wasm_loaded *m, struct mk_str *io)
{
    if (!module_keep_shown(&m->arena, io))
        mk_fault(&m->declared.mistake, 0, "the text \"%s\" has a control character", io->p);
    return io->p;
}

/* The lists were decoded into the module's own arena, so their items may be changed. */
static void module_declare_handlers(struct wasm_loaded *m, enum organism_kind kind,
                                    struct wasm_handlers list)
{
    for (size_t i = 0; i < list.n; i++) {
        struct wasm_handler *h = (struct wasm_handler *)&list.v[i];

        organism_declare_handler(&m->declared, kind, module_keep_name(m, &h->name),
                                 module_keep(m, &h->input), module_keep(m, &h->answer), h->since);
    }
}

static void module_declare_source(struct wasm_loaded *m, struct wasm_source *s)
{
    (void)module_keep(m, &s->surface.layout);
    organism_declare_source(&m->declared, module_keep_name(m, &s->role),
                            module_keep_name(m, &s->surface.name), s->surface.layout.p,
                            s->surface.since);
    if (s->surface.ordered)
        organism_declare_ordered(&m->declared, /* is_source= */ true);
    for (size_t i = 0; i < s->adopts.n; i++)
        organism_declare_adoption(&m->declared, s->adopts.v[i].source_revision,
                                  s->adopts.v[i].since);
}

static void module_declare(struct wasm_loaded *m)
{
    struct wasm_definition *d = &m->shown.manifest.definition;
    struct organism_declared *o = &m->declared;
    struct mk_bytes descriptions;

    d->type = mk_arena_str(&m->arena, d->type);
    d->about = mk_arena_str(&m->arena, d->about);
    organism_declared_init(o, d->type.p, d->about.p, d->revision, wasm_rule);
    if (wasm_custom_section(&descriptions, m->outline.file, WASM_DESCRIPTIONS_SECTION) &&
        descriptions.n <= WASM_MANIFEST_MAX)
        o->author.about = mk_arena_printf(&m->arena, "%s%c%.*s", d->about.p, COA_ABOUT_MARK,
                                          (int)descriptions.n, (const char *)descriptions.p);
    /* Members with a longer chain must start the same runs, so wasm_rule() looks at d->gaps. */
    o->author.gap = wasm_rule;
    (void)module_keep_name(m, &d->type);
    (void)module_keep_name(m, &d->about);
    (void)module_keep_name(m, &m->shown.manifest.language);
    (void)module_keep_name(m, &m->shown.manifest.compiler);
    o->author.content = organism_declare_form(o, "the content", module_keep(m, &d->content),
                                              module_keep(m, &d->defaults));
    o->author.content.n_added = d->n_added;
    for (size_t i = 0; i < d->surfaces.n; i++) {
        struct wasm_surface *s = (struct wasm_surface *)&d->surfaces.v[i];

        organism_declare_surface(o, module_keep_name(m, &s->name), module_keep(m, &s->layout),
                                 s->since);
        if (s->ordered)
            organism_declare_ordered(o, /* is_source= */ false);
        if (s->closure.some)
            organism_declare_closed(o, s->closure.v.closed, s->closure.v.since);
    }
    module_declare_handlers(m, ORGANISM_COMMAND, d->commands);
    module_declare_handlers(m, ORGANISM_QUERY, d->queries);
    for (size_t i = 0; i < d->sources.n; i++)
        module_declare_source(m, (struct wasm_source *)&d->sources.v[i]);
}

static int module_check_types(const struct coa_organism *o, struct mk_fault *reterr)
{
    int rv = 0;

    for (unsigned i = 0; rv == 0 && i < o->n_specs + o->n_sources; i++) {
        const struct mk_surface_spec *s =
            i < o->n_specs ? &o->specs[i] : &o->sources[i - o->n_specs].surface;

        if ((rv = wasm_type_check(s->key, reterr)) == 0)
            rv = wasm_type_check(s->value, reterr);
    }
    for (unsigned i = 0; rv == 0 && i < o->n_commands + o->n_queries; i++) {
        const struct coa_handler *h =
            i < o->n_commands ? &o->commands[i] : &o->queries[i - o->n_commands];

        if ((rv = wasm_type_check(h->input, reterr)) == 0)
            rv = wasm_type_check(h->answer, reterr);
    }
    return rv;
}

static int module_check_definition(struct wasm_loaded *m, struct mk_fault *reterr)
{
    struct wasm_module *const chain[] = {&m->shown};
    const struct wasm_definition *d = &m->shown.manifest.definition;
    const struct coa_service *service;
    int rv = wasm_content_check(d->content, d->defaults, reterr);

    if (rv != 0)
        return rv;
    if (d->about.n > MODULE_ABOUT_MAX)
        return mk_fault(reterr, MK_ELIMIT, "its description has over %u bytes", MODULE_ABOUT_MAX);
    module_declare(m);
    if (organism_declared_finish(&m->declared, reterr) != 0)
        return MK_EMALFORMED;
    rv = module_check_types(&m->declared.author, reterr);
    if (rv == 0 && wasm_service_new(&service, chain, 1, reterr) != 0)
        rv = MK_EMALFORMED;
    if (rv == 0)
        wasm_service_free(service);
    return rv;
}

static int module_check_limits(const struct wasm_loaded *m, struct mk_fault *reterr)
{
    const struct wasm_limits *l = &m->shown.manifest.limits;

    if (l->fuel < WASM_FUEL_MIN || l->fuel > WASM_FUEL_MAX)
        return mk_fault(reterr, MK_ELIMIT, "its fuel must be from %llu to %llu", WASM_FUEL_MIN,
                        WASM_FUEL_MAX);
    if (l->memory_mib == 0 || l->memory_mib > WASM_MEMORY_MIB_MAX)
        return mk_fault(reterr, MK_ELIMIT, "its memory limit must be from 1 to %u MiB",
                        WASM_MEMORY_MIB_MAX);
    if (l->state_mib == 0 || l->state_mib > WASM_STATE_MIB_MAX)
        return mk_fault(reterr, MK_ELIMIT, "its state limit must be from 1 to %u MiB",
                        WASM_STATE_MIB_MAX);
    if (m->outline.memory_min > (uint64_t)l->memory_mib << 20)
        return mk_fault(reterr, MK_ELIMIT,
                        "its memory begins with %" PRIu64 " KiB, which is over its limit of %u MiB",
                        m->outline.memory_min >> 10, l->memory_mib);
    return 0;
}

static int module_read_manifest(struct wasm_loaded *m, struct mk_fault *reterr)
{
    const struct mk_bytes bytes = m->outline.manifest;
    const uint64_t abi = mk_read_varint(&(struct mk_reader){bytes.p, bytes.n});
    struct wasm_manifest *manifest = &m->shown.manifest;
    struct mk_fault why;

    if (bytes.p == NULL)
        return mk_fault(reterr, MK_EMALFORMED,
                        "it has no manifest; make it with `coalition build`");
    if (abi > WASM_ABI_NEWEST)
        return mk_fault(reterr, MK_ENOTSUP,
                        "it was built for a later release; upgrade this program");
    if (bytes.n > WASM_MANIFEST_MAX)
        return mk_fault(reterr, MK_ELIMIT, "its manifest has over %u bytes", WASM_MANIFEST_MAX);
    if (mk_decode(manifest, &wasm_manifest_type, bytes, &m->arena, &why) != 0)
        return mk_fault_from(reterr, MK_EMALFORMED, &why, "its manifest is malformed: %.300s",
                             why.text);
    if (abi == 0)
        return mk_fault(reterr, MK_EMALFORMED, "its manifest names no ABI");
    if (abi != wasm_abi_of(&manifest->definition, wasm_has_fixed_fuel(manifest)))
        return mk_fault(reterr, MK_EMALFORMED, "its manifest's ABI does not fit its closed maps");
    if (manifest->interpreter.some) {
        const struct wasm_file *f = &manifest->interpreter.v;

        if (f->size == 0 || f->size > WASM_FILE_MAX || m->outline.has_code)
            return mk_fault(
                reterr, MK_EMALFORMED,
                "with an interpreter, it must give that one's size, and have only data");
        m->shown.interpreter_id = (struct mk_file_id){f->hash, f->size};
    }
    return module_check_limits(m, reterr);
}

/* --- files ------------------------------------------------------------------------------------ */

static int module_check_exports(const struct wasm_outline *o, enum module_role role,
                                struct mk_fault *reterr)
{
    const bool needed[WASM_EXPORTS] = {true, role != MODULE_ORGANISM, role == MODULE_INTERPRETER};

    if (o->imports_memory != (role == MODULE_INTERPRETER))
        return mk_fault(reterr, MK_EMALFORMED,
                        "an interpreter must import its memory, and no other module may");
    for (unsigned i = 0; i < WASM_EXPORTS; i++)
        if (needed[i] && !o->exports[i])
            return mk_fault(reterr, MK_EMALFORMED, "it does not export %s", wasm_export_names[i]);
    return 0;
}

static int module_take_revision(struct wasm_loaded *m, uint16_t rollback, struct mk_fault *reterr)
{
    struct wasm_definition *d = &m->shown.manifest.definition;

    m->built_revision = d->revision;
    if (rollback == 0)
        return 0;
    if (rollback <= d->revision)
        return mk_fault(reterr, MK_EMALFORMED, "a rollback needs a higher revision than its rules");
    d->revision = rollback;
    return 0;
}

static int module_check(struct wasm_loaded *m, enum module_role role, struct mk_fault *reterr)
{
    struct mk_bytes built = m->shown.bytes;
    const uint16_t rollback = role == MODULE_ORGANISM ? wasm_rollback_strip(&built) : 0;
    int rv = wasm_outline_read(&m->outline, built, reterr);

    if (rv == 0 && role == MODULE_ORGANISM)
        rv = module_read_manifest(m, reterr);
    if (rv == 0)
        rv = module_take_revision(m, rollback, reterr);
    if (rv == 0 && m->shown.interpreter_id.size == 0)
        rv = module_check_exports(&m->outline, role, reterr);
    if (rv == 0 && role == MODULE_ORGANISM)
        rv = module_check_definition(m, reterr);
    return rv;
}

static int module_read(struct wasm_module **ret, struct mk_bytes bytes, enum module_role role,
                       struct mk_fault *reterr)
{
    struct wasm_loaded *m;
    struct mk_fault why;
    int rv;

    if (bytes.n > WASM_FILE_MAX)
        return mk_fault(reterr, MK_ELIMIT, "it has over %u MiB", WASM_FILE_MAX >> 20);
    m = mk_alloc(sizeof *m);
    m->references = 1;
    pthread_mutex_init(&m->lock, NULL);
    m->shown.id = (struct mk_file_id){mk_hash(bytes), bytes.n};
    m->shown.bytes = mk_arena_bytes(&m->arena, bytes);
    m->shown.is_interpreter = role == MODULE_INTERPRETER;
    rv = module_check(m, role, &why);
    if (rv != 0) {
        wasm_module_release(&m->shown);
        return wasm_fault(reterr, rv, mk_str_of(why.text));
    }
    *ret = &m->shown;
    return 0;
}

int wasm_module_read(struct wasm_module **ret, struct mk_bytes bytes, struct mk_fault *reterr)
{
    return module_read(ret, bytes, MODULE_ORGANISM, reterr);
}

int wasm_interpreter_read(struct wasm_module **ret, struct mk_bytes bytes, struct mk_fault *reterr)
{
    return module_read(ret, bytes, MODULE_INTERPRETER, reterr);
}

int wasm_unsealed_read(struct wasm_module **ret, struct mk_bytes bytes, struct mk_fault *reterr)
{
    return module_read(ret, bytes, MODULE_UNSEALED, reterr);
}

int wasm_module_link(struct wasm_module *m, struct wasm_module *interpreter,
                     struct mk_fault *reterr)
{
    const struct wasm_outline *image = &wasm_loaded_of(m)->outline;
    const struct wasm_outline *code = &wasm_loaded_of(interpreter)->outline;

    if (!interpreter->is_interpreter || m->interpreter_id.size != interpreter->id.size ||
        !mk_id_eq(&m->interpreter_id.hash, &interpreter->id.hash))
        return mk_fault(reterr, MK_EINVALID, "the module names another interpreter");
    if (image->memory_min < code->memory_min || image->memory_min > code->memory_max)
        return mk_fault(reterr, MK_EINVALID, "the module's memory does not fit its interpreter");
    if (m->interpreter == NULL)
        m->interpreter = wasm_module_hold(interpreter);
    return 0;
}

struct wasm_module *wasm_module_hold(struct wasm_module *m)
{
    wasm_loaded_of(m)->references++;
    return m;
}

void wasm_module_release(struct wasm_module *shown)
{
    struct wasm_loaded *m = shown != NULL ? wasm_loaded_of(shown) : NULL;

    if (m == NULL || --m->references > 0)
        return;
    wasm_pool_close_idle(m);
    MK_ASSERT(!m->instance.is_taken && m->instance.next == NULL);
    wasm_code_release(m->code);
    wasm_module_release(m->shown.interpreter);
    organism_declared_done(&m->declared);
    pthread_mutex_destroy(&m->lock);
    mk_arena_done(&m->arena);
    mk_free(m);
}
