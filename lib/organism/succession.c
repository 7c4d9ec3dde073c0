/* succession.c - approvals, and the step from one module to the next (docs/spec/code.md).
 *
 * A module begins only in an entry that moves machine time, and before any other rule runs there.
 * So two heads with the same time were signed under the same module, which readers' proofs rely on.
 * The texts of refusals here are replicated, and must never change. */
#include "organism/succession.h"

#include <internal/apply.h>
#include <internal/assert.h>
#include <internal/code_hooks.h>
#include <mosaik/collection.h>
#include <mosaik/distrust.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#include <string.h>

/* --- the map ---------------------------------------------------------------------------------- */

static const struct coa_code_entry *succession_get(const struct mk_surfaces *s, const char *key,
                                                   enum coa_code_entry_tag tag,
                                                   struct mk_arena *arena)
{
    return coa_code_entry_at(mk_surfaces_view(s, MK_CODE_SURFACE), coa_code_key(key, arena), tag,
                             arena);
}

static void succession_insert(void *apply, struct mk_bytes key, struct mk_bytes value)
{
    const int rv = mk_map_insert(apply, MK_CODE_SURFACE, key, value, NULL);

    MK_ASSERT(rv == 0);
}

static void succession_put(struct mk_apply *a, struct mk_bytes key, struct coa_code_entry entry,
                           struct mk_arena *arena)
{
    succession_insert(a, key, mk_encode_in(arena, &coa_code_entry_type, &entry));
}

static void succession_remove(struct mk_apply *a, const char *key, struct mk_arena *arena)
{
    (void)mk_map_remove(a, MK_CODE_SURFACE, coa_code_key(key, arena), NULL);
}

static struct coa_code_period succession_current(const struct organism_machine *m,
                                                 const struct mk_apply *a, struct mk_arena *arena)
{
    const struct coa_code_entry *e =
        succession_get(mk_apply_surfaces(a), CODE_KEY_CURRENT, coa_code_entry_Period, arena);

    MK_ASSERT(e != NULL && coa_code_module_eq(&e->u.period.module, organism_module_in_force(m)));
    return e->u.period;
}

/* It must not depend on the surfaces of later revisions, which some members lack. Those are empty.
 */
static struct coa_code_boundary succession_boundary_at(const struct organism_machine *m,
                                                       const uint64_t *commits,
                                                       struct mk_arena *arena)
{
    const struct coa_organism *o = m->organism->author;
    struct coa_code_position *v = mk_arena_take(arena, o->n_specs * sizeof *v);
    size_t n = 0;

    for (unsigned i = 0; i < o->n_specs; i++) {
        if (commits[i] > 0)
            v[n++] = (struct coa_code_position){mk_str_of(o->specs[i].name), commits[i]};
    }
    return (struct coa_code_boundary){m->time_ms, {v, n}};
}

static struct coa_code_boundary succession_boundary(const struct organism_machine *m,
                                                    const struct mk_apply *a,
                                                    struct mk_arena *arena)
{
    uint64_t commits[ORGANISM_SURFACES_MAX] = {0};

    for (unsigned i = 0; i < m->organism->author->n_specs; i++)
        commits[i] = mk_surface_index(mk_apply_surfaces(a), m->organism->first_surface + i);
    return succession_boundary_at(m, commits, arena);
}

static void succession_write(struct coa_code_period period,
                             void (*put)(void *arg, struct mk_bytes key, struct mk_bytes value),
                             void *arg, struct mk_arena *arena)
{
    const struct coa_code_entry entry = {coa_code_entry_Period, .u.period = period};
    const struct mk_bytes value = mk_encode_in(arena, &coa_code_entry_type, &entry);

    if (period.module.interpreter.some) {
        const struct coa_code_entry named = {coa_code_entry_Interpreter,
                                             .u.interpreter = period.module.interpreter.v};
        const char *key =
            mk_arena_printf(arena, CODE_KEY_INTERPRETER "%s", MK_HEX(&named.u.interpreter.hash));

        put(arg, coa_code_key(key, arena), mk_encode_in(arena, &coa_code_entry_type, &named));
    }
    put(arg, coa_code_period_key(period.number, arena), value);
    put(arg, coa_code_key(CODE_KEY_CURRENT, arena), value);
}

static void succession_record(struct mk_apply *a, struct coa_code_period period,
                              struct mk_arena *arena)
{
    succession_write(period, succession_insert, a, arena);
}

void organism_succession_start(struct organism_machine *m, struct mk_apply *a)
{
    struct mk_arena arena = {0};

    succession_record(a, (struct coa_code_period){0, *organism_module_in_force(m), {m->time_ms}},
                      &arena);
    mk_arena_done(&arena);
}

/* --- approvals -------------------------------------------------------------------------------- */

static struct coa_code_approvals succession_approvals(const struct mk_surfaces *s,
                                                      struct mk_arena *arena)
{
    const struct coa_code_entry *e =
        succession_get(s, CODE_KEY_APPROVALS, coa_code_entry_Pending, arena);

    return e != NULL ? e->u.pending.approvals : (struct coa_code_approvals){0};
}

/* Keeps only the approvals of the present roster, and replaces that of `member`, which may be NULL.
 * Returns what remains. */
static struct coa_code_approvals succession_update(struct mk_apply *a, const struct mk_peer *member,
                                                   const struct coa_code_module *module,
                                                   struct mk_arena *arena)
{
    const struct code_map before = {.approvals = succession_approvals(mk_apply_surfaces(a), arena)};
    const struct mk_peers *roster = &mk_apply_roster(a)->peers;
    struct coa_code_approval *v = mk_arena_take(arena, roster->n * sizeof *v);
    struct coa_code_approvals after = {v, 0};

    for (const struct mk_peer *p = roster->v; p < roster->v + roster->n; p++) {
        const struct coa_code_module *approved =
            member != NULL && mk_peer_eq(p, member) ? module : coa_code_map_approval(&before, p);

        if (approved != NULL)
            v[after.n++] = (struct coa_code_approval){*p, *approved};
    }
    if (after.n == 0)
        succession_remove(a, CODE_KEY_APPROVALS, arena);
    else
        succession_put(a, coa_code_key(CODE_KEY_APPROVALS, arena),
                       (struct coa_code_entry){coa_code_entry_Pending, .u.pending = {after}},
                       arena);
    return after;
}

static bool succession_is_file(const struct coa_code_file *f)
{
    return f->size > 0 && f->size <= MK_FILE_MAX;
}

static bool succession_has_files(const struct coa_code_module *module)
{
    return succession_is_file(&module->file) &&
           (!module->interpreter.some || succession_is_file(&module->interpreter.v));
}

static int succession_approve(struct organism_machine *m, struct mk_apply *a,
                              const struct coa_code_module *module, struct mk_arena *arena)
{
    const struct coa_code_period current = succession_current(m, a, arena);

    if (coa_code_module_eq(module, &current.module))
        return 0;
    if (module->revision <= current.module.revision)
        return mk_refuse(a, "revision: %u is in force, so the next module needs a higher one",
                         current.module.revision);
    if (!succession_has_files(module))
        return mk_refuse(a, "size: a module has 1 to %u bytes", MK_FILE_MAX);
    if (current.number + 1 >= CODE_MODULES_MAX)
        return mk_refuse(a, "full: this organism has had %u modules; start a new one",
                         CODE_MODULES_MAX);
    succession_update(a, mk_apply_sender(a), module, arena);
    return 0;
}

int organism_succession_approve(struct organism_machine *m, struct mk_apply *a, struct mk_reader in)
{
    struct mk_arena arena = {0};
    const struct coa_code_opt_module *approved =
        mk_decode_in(&arena, &coa_code_opt_module_type, MK_BYTES(in.p, in.n));
    int rv = 0;

    if (!mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)))
        rv = mk_refuse(a, "sender: only members approve a module");
    else if (approved == NULL)
        rv = mk_refuse(a, "command: the approval is malformed");
    else if (approved->some)
        rv = succession_approve(m, a, &approved->v, &arena);
    else
        succession_update(a, mk_apply_sender(a), NULL, &arena);
    mk_arena_done(&arena);
    return rv;
}

/* A quorum is more than half, so there is at most one. */
static const struct coa_code_module *
succession_chosen(struct coa_code_approvals all, const struct mk_roster *roster, size_t quorum)
{
    for (size_t i = 0; i < all.n; i++) {
        size_t votes = 0;

        for (size_t k = 0; k < all.n; k++)
            votes += mk_roster_has(roster, &all.v[k].member) &&
                     coa_code_module_eq(&all.v[i].module, &all.v[k].module);
        if (votes >= quorum)
            return &all.v[i].module;
    }
    return NULL;
}

/* --- beginning a module ----------------------------------------------------------------------- */

static int succession_lacks(struct mk_fault *reterr, const struct coa_code_module *module)
{
    struct mk_fault subject;

    mk_fault(&subject, 0, "revision %u", module->revision);
    return mk_fault_lacks_code(reterr, subject.text, &module->file.hash,
                               "which is not loaded here; that needs its owner's consent "
                               "(`coalition host agree`), if not given yet");
}

/* A module further on does not count: the one between would run the first of its upgrades. */
static bool succession_is_next(const struct organism_machine *m,
                               const struct coa_code_module *module)
{
    const struct organism *o = m->organism;

    return m->in_force + 1 < o->n_modules &&
           coa_code_module_eq(&o->modules[m->in_force + 1], module);
}

/* False: the old module stays in force. */
static bool succession_upgrade(struct organism_machine *m, struct mk_apply *a)
{
    const uint16_t before = m->base.revision;

    m->in_force++;
    mk_apply_set_revision(a, organism_module_in_force(m)->revision);
    if (!m->started || organism_machine_upgrade(m, a, before))
        return true;
    m->in_force--;
    mk_apply_set_revision(a, before);
    return false;
}

static void succession_begin(struct organism_machine *m, struct mk_apply *a,
                             const struct coa_code_module *module, struct mk_arena *arena)
{
    struct coa_code_period old = succession_current(m, a, arena);
    const struct coa_code_boundary here = succession_boundary(m, a, arena);
    struct mk_fault why;
    bool begun = false;

    MK_ASSERT(module->revision > m->base.revision);
    succession_lacks(&why, module);
    if (succession_is_next(m, module)) {
        begun = succession_upgrade(m, a);
    } else if (!mk_run_pass_upgrade(a, &why)) {
        mk_apply_halt_with(a, &why);
        m->halted = true;
        return;
    }
    succession_remove(a, CODE_KEY_APPROVALS, arena);
    if (!begun) {
        succession_put(
            a, coa_code_key(CODE_KEY_FAILURE, arena),
            (struct coa_code_entry){coa_code_entry_Failure, .u.failure = {*module, m->time_ms}},
            arena);
        return;
    }
    succession_remove(a, CODE_KEY_FAILURE, arena);
    old.ended = (struct coa_code_opt_boundary){true, here};
    succession_put(a, coa_code_period_key(old.number, arena),
                   (struct coa_code_entry){coa_code_entry_Period, .u.period = old}, arena);
    succession_record(a, (struct coa_code_period){old.number + 1, *module, here}, arena);
}

void organism_succession_step(struct organism_machine *m, struct mk_apply *a)
{
    struct mk_arena arena = {0};
    const struct coa_code_module *chosen;

    if (m->halted)
        return;
    chosen = succession_chosen(succession_update(a, NULL, NULL, &arena), mk_apply_roster(a),
                               mk_trust_quorum(mk_apply_trust(a), mk_apply_roster(a)));
    if (chosen != NULL)
        succession_begin(m, a, chosen, &arena);
    mk_arena_done(&arena);
}

/* --- hooks ------------------------------------------------------------------------------------ */

static void succession_try_next(struct mk_machine *base, struct mk_apply *a)
{
    struct organism_machine *m = organism_machine_of(base);
    struct mk_arena arena = {0};

    if (m->in_force + 1 == m->organism->n_modules)
        return;
    if (m->started)
        succession_begin(m, a, organism_module_in_force(m) + 1, &arena);
    else
        (void)succession_upgrade(m, a);
    mk_arena_done(&arena);
}

/* The module's period begins after the native program's commits, so no proof credits it with them.
 */
static void succession_adopt(const struct mk_machine *base, const struct mk_machine *native,
                             const uint64_t *commits,
                             void (*put)(void *arg, struct mk_bytes key, struct mk_bytes value),
                             void *arg)
{
    const struct organism_machine *m = organism_machine_of(base),
                                  *old = organism_machine_of(native);
    struct mk_arena arena = {0};

    MK_ASSERT(m->in_force == 0 && native->ops->describe == organism_describe);
    if (old->started)
        succession_write((struct coa_code_period){0, *organism_module_in_force(m),
                                                  succession_boundary_at(old, commits, &arena)},
                         put, arg, &arena);
    mk_arena_done(&arena);
}

static void succession_save(const struct mk_machine *base, struct mk_buf *out)
{
    mk_encode(out, &coa_code_module_type, organism_module_in_force(organism_machine_of(base)));
}

static int succession_load(struct mk_machine *base, struct mk_bytes saved, bool take,
                           struct mk_fault *reterr)
{
    struct organism_machine *m = organism_machine_of(base);
    struct mk_arena unused = {0};
    struct coa_code_module module;

    if (mk_decode(&module, &coa_code_module_type, saved, &unused, NULL) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "snapshot: it names no module");
    for (size_t i = 0; i < m->organism->n_modules; i++) {
        if (!coa_code_module_eq(&m->organism->modules[i], &module))
            continue;
        if (take)
            m->in_force = i;
        return 0;
    }
    return succession_lacks(reterr, &module);
}

static bool succession_is_approval(struct mk_bytes command)
{
    return mk_read_varint(&(struct mk_reader){command.p, command.n}) == ORGANISM_TAG_APPROVE;
}

static bool succession_is_approved(const struct mk_surfaces *s, const struct mk_roster *roster,
                                   size_t quorum)
{
    struct mk_arena arena = {0};
    const bool is_approved =
        succession_chosen(succession_approvals(s, &arena), roster, quorum) != NULL;

    mk_arena_done(&arena);
    return is_approved;
}

static bool succession_name_file(struct mk_named_file *ret, unsigned surface, struct mk_bytes key,
                                 struct mk_bytes value)
{
    struct mk_arena arena = {0};
    const struct coa_code_entry *e = mk_decode_in(&arena, &coa_code_entry_type, value);
    const struct coa_code_file *file = NULL;

    (void)surface;
    (void)key;
    if (e != NULL && e->tag == coa_code_entry_Period)
        file = &e->u.period.module.file;
    else if (e != NULL && e->tag == coa_code_entry_Interpreter)
        file = &e->u.interpreter;
    if (file != NULL)
        *ret = (struct mk_named_file){{file->hash, file->size}, .committed = true};
    mk_arena_done(&arena);
    return file != NULL;
}

static const struct mk_code_hooks succession_code_hooks = {
    succession_save,  succession_load,        succession_try_next,
    succession_adopt, succession_is_approval, succession_is_approved};
static const struct mk_file_hooks succession_file_hooks = {
    1u << MK_CODE_SURFACE, succession_name_file, .code = &succession_code_hooks};

/* --- the service ------------------------------------------------------------------------------ */

static int succession_check(const struct coa_organism *author, const struct coa_code_module *chain,
                            size_t n, struct mk_fault *reterr)
{
    if (n == 0 || n > CODE_MODULES_MAX)
        return mk_fault(reterr, MK_EINVALID, "an organism has 1 to %u modules", CODE_MODULES_MAX);
    for (size_t i = 0; i < n; i++) {
        if (!succession_has_files(&chain[i]))
            return mk_fault(reterr, MK_EINVALID, "a module has 1 to %u bytes", MK_FILE_MAX);
        if (i > 0 && chain[i].revision <= chain[i - 1].revision)
            return mk_fault(reterr, MK_EINVALID,
                            "a module of revision %u cannot follow revision %u; raise its revision",
                            chain[i].revision, chain[i - 1].revision);
    }
    if (chain[n - 1].revision != author->revision)
        return mk_fault(reterr, MK_EINVALID, "the definition is not that of the newest module");
    for (unsigned i = 0; i < author->n_specs; i++)
        if (strcmp(author->specs[i].name, CODE_MAP_NAME) == 0)
            return mk_fault(reterr, MK_EINVALID, "the name " CODE_MAP_NAME " is reserved");
    return 0;
}

/* The machine has the code map first, since the surfaces of later revisions must come last. Readers
 * have it last, so that the author's keep their positions. */
static void succession_add_map(struct organism *o)
{
    const unsigned n = o->author->n_specs;
    struct mk_surface_spec *own = mk_arena_take(&o->arena, (n + 1) * sizeof *own);
    struct mk_surface_spec *published = mk_arena_take(&o->arena, (n + 1) * sizeof *published);

    own[MK_CODE_SURFACE] = published[n] = organism_code_spec;
    o->first_surface = MK_CODE_SURFACE + 1;
    memcpy(own + o->first_surface, o->ops.surfaces, n * sizeof *own);
    memcpy(published, o->service.specs, n * sizeof *published);
    o->ops.surfaces = own;
    o->service.specs = published;
    o->ops.n_surfaces = o->service.n_specs = n + 1;
    o->ops.file_hooks = &succession_file_hooks;
}

int organism_code_define(const struct coa_service **ret, const struct coa_organism *author,
                         const struct coa_code_module *chain, size_t n, struct mk_fault *reterr)
{
    const struct coa_service *service;
    struct organism *o;

    if (coa_organism_define(&service, author, reterr) != 0)
        return MK_EINVALID;
    if (succession_check(author, chain, n, reterr) != 0) {
        coa_organism_undefine(service);
        return MK_EINVALID;
    }
    o = (struct organism *)organism_of(service);
    o->modules = mk_arena_copy(&o->arena, chain, n * sizeof *chain);
    o->n_modules = n;
    succession_add_map(o);
    *ret = service;
    return 0;
}

size_t organism_code_chain(const struct mk_machine *m, const struct coa_code_module **ret)
{
    const struct organism *o;

    if (mk_machine_code_hooks(m) != &succession_code_hooks)
        return 0;
    o = organism_machine_of(mk_machine_innermost(m))->organism;
    *ret = o->modules;
    return o->n_modules;
}

bool organism_code_read(struct code_map *ret, const struct mk_machine *m,
                        const struct mk_surfaces *s, struct mk_arena *a)
{
    return mk_machine_code_hooks(m) == &succession_code_hooks &&
           coa_code_map_of(ret, mk_surfaces_view(s, MK_CODE_SURFACE), a);
}
