/* adoption.c - see adoption.h. */
#include "state/adoption.h"

#include "collections/frozen.h"
#include "state/state_int.h"

#include <internal/code_hooks.h>
#include <mosaik/text.h>

#include <string.h>

#define ADOPTION_OTHER "the two deployments run different state machines"

_Static_assert(MK_CODE_SURFACE == 0, "the code map comes before the native surfaces");

static bool adoption_adds_code(const struct mk_machine *old, const struct mk_machine *next)
{
    return mk_machine_code_hooks(old) == NULL && mk_machine_code_hooks(next) != NULL;
}

/* A signature covers neither later revisions, nor queries, nor sources. Descriptions do. */
static int adoption_check_layouts(const struct mk_machine *native, const struct mk_machine *module,
                                  struct mk_fault *reterr)
{
    struct mk_buf was = {0}, is = {0};
    int rv = 0;

    native->ops->describe(native, native->revision, &was);
    module->ops->describe(module, module->revision, &is);
    for (struct mk_str a = mk_buf_str(&was), b = mk_buf_str(&is); rv == 0 && a.n + b.n > 0;) {
        const struct mk_str had = a.n > 0 ? mk_str_cut(&a, '\n') : a;
        const struct mk_str has = b.n > 0 ? mk_str_cut(&b, '\n') : b;
        struct mk_str line = had.n > 0 ? had : has;

        if (!mk_str_eq(had, has)) {
            const struct mk_str kind = mk_str_cut(&line, '\t'), name = mk_str_cut(&line, '\t');

            rv = mk_fault(reterr, MK_EINVALID,
                          "the module differs from the native program in the %.*s %.*s; build it "
                          "from the same source",
                          (int)kind.n, kind.p, (int)name.n, name.p);
        }
    }
    mk_buf_done(&was);
    mk_buf_done(&is);
    return rv;
}

static int adoption_check_module(const struct mk_state *s, const struct mk_machine *module,
                                 struct mk_fault *reterr)
{
    const struct mk_machine *native = mk_machine_innermost(s->machine);

    if (native->ops->describe != module->ops->describe)
        return mk_fault(reterr, MK_EINVALID, ADOPTION_OTHER);
    /* That revision could begin between this check and the marker, which cannot be undone. */
    if (!mk_state_retired(s) && native->ops->revision != native->revision)
        return mk_fault(
            reterr, MK_EINVALID,
            "the native program has revision %u, which has not begun; finish that upgrade first",
            native->ops->revision);
    if (module->revision != native->revision)
        return mk_fault(reterr, MK_EINVALID,
                        "the module has revision %u, but must have the native program's, %u",
                        module->revision, native->revision);
    return adoption_check_layouts(native, module, reterr);
}

int mk_adoption_check(const struct mk_state *s, const struct mk_machine *next,
                      struct mk_fault *reterr)
{
    const struct mk_id was = mk_machine_signature(s->machine->ops);
    struct mk_machine_ops ops = *next->ops;
    struct mk_id is;

    if (adoption_adds_code(s->machine, next)) {
        if (adoption_check_module(s, mk_machine_innermost(next), reterr) != 0)
            return MK_EINVALID;
        ops.surfaces++;
        ops.n_surfaces--;
    }
    is = mk_machine_signature(&ops);
    return mk_id_eq(&was, &is) ? 0 : mk_fault(reterr, MK_EINVALID, ADOPTION_OTHER);
}

static void adoption_put(void *surface, struct mk_bytes key, struct mk_bytes value)
{
    bool changed;
    const int rv = mk_surface_map_op(
        surface, &(struct mk_map_op){mk_map_op_Insert, .u.insert = {key, value}}, &changed);

    MK_ASSERT(rv == 0);
}

void mk_adoption_add_code(struct mk_state *io, struct mk_surfaces_frozen *frozen,
                          const struct mk_machine *next, struct mk_arena *arena)
{
    struct mk_surfaces *all = &io->surfaces, code;
    uint64_t commits[MK_SURFACES_MAX] = {0};
    struct mk_surface *v;

    if (!adoption_adds_code(io->machine, next))
        return;
    for (unsigned i = 0; i < mk_surfaces_live(all); i++)
        commits[i] = all->v[i].index - (all->v[i].retired ? 1 : 0);
    mk_surfaces_init(&code, next->ops->surfaces, 1, &io->stable_id, &io->deployment);
    mk_machine_code_hooks(next)->adopt(mk_machine_innermost(next),
                                       mk_machine_innermost(io->machine), commits, adoption_put,
                                       code.v);
    v = mk_arena_take(arena, (all->n + 1) * sizeof *v);
    v[MK_CODE_SURFACE] = *code.v;
    memcpy(v + 1, all->v, all->n * sizeof *v);
    all->v = v;
    all->n++;
    io->adopter = next;
    mk_surfaces_frozen_prepend(frozen, code);
}
