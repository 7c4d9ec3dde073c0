/* chain.c - a chain of modules as a service, whose rules call the guest (module.h). */
#include "wasm/loaded.h"

#include "organism/code.h"
#include "organism/guard.h"
#include "organism/guest.h"

#include <internal/fiber.h>
#include <mosaik/text.h>

#include <inttypes.h>

_Static_assert(WASM_CHAIN_MAX == CODE_MODULES_MAX, "a host can run all that a code map holds");

struct wasm_service {
    struct organism_guest guest;
    struct wasm_module *chain[WASM_CHAIN_MAX];
    size_t n;
    struct wasm_loaded *_Atomic last; /* that has run */
};

static struct wasm_service *chain_of(const struct organism_guest *g)
{
    return mk_container_of(g, struct wasm_service, guest);
}

/* --- running a rule --------------------------------------------------------------------------- */

static void chain_halt(struct organism_run *r, enum mk_run_cause cause, const char *why)
{
    coa_halt(&r->context, why);
    r->halt_cause = cause;
    r->cause = r->why;
}

/* A later module may have added keys. */
static struct mk_bytes chain_content(struct organism_run *r, const struct wasm_loaded *m)
{
    struct mk_type known = *organism_type_or_empty(r->machine->organism->author->content.type);
    const size_t n = organism_type_or_empty(m->declared.author.content.type)->n_fields;

    if (n == known.n_fields)
        return r->machine->encoded;
    known.n_fields = n;
    return mk_encode_in(&r->arena, &known, r->machine->content);
}

static void chain_conclude(struct organism_run *r, const struct wasm_call *c, enum wasm_end end,
                           uint64_t limit)
{
    switch (end) {
    case WASM_RETURNED:
        break;
    case WASM_TRAPPED:
        coa_fail(&r->context, c->why.text);
        break;
    case WASM_STOPPED:
        r->out_of_fuel = c->host.stop == WASM_STOP_FUEL;
        if (r->out_of_fuel)
            chain_halt(
                r, MK_RUN_FUEL,
                mk_arena_printf(&r->arena, "it ran out of fuel (fuel = %" PRIu64 ")", limit));
        else if (c->host.stop == WASM_STOP_GUARD && mk_guard_expired() == MK_GUARD_FINISHED)
            chain_halt(r, MK_RUN_TIME, "it was interrupted"); /* else the guard says why */
        break;
    case WASM_OUT_OF_STACK:
        chain_halt(r, MK_RUN_STACK, ORGANISM_OUT_OF_STACK);
        break;
    case WASM_HOST_FAILED:
        chain_halt(r, MK_RUN_MEMORY, c->why.text);
        break;
    }
}

static enum wasm_end chain_call(struct wasm_call *c, struct wasm_loaded *m)
{
    const enum wasm_export rule = WASM_EXPORT_RULE;
    enum wasm_end end = WASM_HOST_FAILED;

    c->instance = wasm_pool_take(m);
    if (wasm_memory_open(&c->instance->memory, &m->outline,
                         (size_t)m->shown.manifest.limits.memory_mib << 20)) {
        end = wasm_call(c, &rule, 1, c->host.run->kind, c->host.run->index);
        wasm_instance_reset(c->instance);
    } else {
        mk_fault(&c->why, 0, "this host has no room for the module's memory; see `ulimit -v`");
    }
    wasm_pool_return(m, c->instance);
    wasm_host_done(&c->host);
    return end;
}

/* Each run has its own fuel, so that its outcome does not depend on how inputs were batched. */
static void chain_run(struct organism_run *r, struct wasm_loaded *m)
{
    const uint32_t factor = (uint32_t)mk_max(r->factor, 1);
    const uint64_t limit = m->shown.manifest.limits.fuel;
    const struct wasm_loaded *runner = wasm_runner_of(&m->shown);
    struct wasm_call c = {{r, .fuel = limit * factor, .factor = factor},
                          runner->code,
                          &runner->outline.effects,
                          .deep = factor > 1};
    uint64_t allowed;

    c.host.fixed_fuel = wasm_has_fixed_fuel(&m->shown.manifest);
    c.host.slots[WASM_SLOT_INPUT] = r->input;
    c.host.slots[WASM_SLOT_CONTENT] = chain_content(r, m);
    chain_conclude(r, &c, chain_call(&c, m), limit);
    allowed = limit + c.host.earned;
    r->fuel_used = mk_max(r->fuel_used, mk_sub_sat(allowed * factor, c.host.fuel));
    r->expensive |= mk_sub_sat(allowed * factor, c.host.fuel) > allowed / 100;
}

/* Otherwise a replay would keep the memory of every module of the chain. */
static void chain_switch(struct wasm_service *s, struct wasm_loaded *m)
{
    struct wasm_loaded *before = s->last != m ? atomic_exchange(&s->last, m) : NULL;

    if (before != NULL)
        wasm_pool_close_idle(before);
}

/* The first that knows the revision. The machine makes sure that the code map names it. */
static struct wasm_module *chain_module_of(const struct wasm_service *s, uint16_t revision)
{
    size_t i = 0;

    while (i + 1 < s->n && s->chain[i]->manifest.definition.revision < revision)
        i++;
    return s->chain[i];
}

static void chain_compile(void *run)
{
    struct organism_run *r = run;
    struct wasm_module *m =
        chain_module_of(chain_of(r->machine->organism->guest), r->context.revision);
    struct mk_fault why;

    if (wasm_has_failed(m, &why) || wasm_prepare(m, &why) != 0)
        chain_halt(r, MK_RUN_HALT, why.text);
}

int wasm_rule(struct coa_context *c, const void *input)
{
    struct organism_run *r = organism_run_of(c);
    struct wasm_service *s = chain_of(r->machine->organism->guest);
    struct wasm_loaded *m = wasm_loaded_of(chain_module_of(s, c->revision));
    const uint16_t revision = c->revision;

    (void)input;
    if (r->kind == ORGANISM_GAP && !m->shown.manifest.definition.gaps)
        return 0;
    /* The rules of a rollback have converted the data before, and know only their own revision. */
    if (r->kind == ORGANISM_UPGRADE && revision > m->built_revision)
        return 0;
    chain_switch(s, m);
    if (!wasm_is_prepared(&m->shown))
        mk_fiber_call_outside(chain_compile, r);
    c->revision = (uint16_t)mk_min(revision, m->built_revision);
    if (r->result != ORGANISM_HALTED)
        chain_run(r, m);
    c->revision = revision;
    return 0;
}

/* --- the service ------------------------------------------------------------------------------ */

static int chain_prepare(const struct organism_guest *g, struct mk_fault *reterr)
{
    const struct wasm_service *s = chain_of(g);

    for (size_t i = 0; i + 1 < s->n; i++) {
        struct mk_fault why;
        const int rv = wasm_has_failed(s->chain[i], NULL) ? 0 : wasm_prepare(s->chain[i], &why);

        if (rv != 0 && !wasm_has_failed(s->chain[i], NULL))
            return mk_fault_from(reterr, rv, &why, "%s", why.text);
    }
    return wasm_prepare(s->chain[s->n - 1], reterr);
}

static void chain_release(struct wasm_service *s)
{
    for (size_t i = 0; i < s->n; i++)
        wasm_module_release(s->chain[i]);
    mk_free(s);
}

static int chain_check_chain(struct wasm_module *const *chain, size_t n, struct mk_fault *reterr)
{
    if (n == 0 || n > WASM_CHAIN_MAX)
        return mk_fault(reterr, MK_EINVALID, "an organism has 1 to %u WebAssembly modules",
                        WASM_CHAIN_MAX);
    for (size_t i = 0; i < n; i++) {
        if (chain[i]->is_interpreter)
            return mk_fault(reterr, MK_EINVALID, "an interpreter is not an organism's module");
        if (i > 0 && wasm_module_follows(chain[i - 1], chain[i], reterr) != 0)
            return MK_EINVALID;
    }
    return 0;
}

static struct coa_code_module chain_link(const struct wasm_module *m)
{
    const struct mk_file_id *interpreter = &m->interpreter_id;

    return (struct coa_code_module){
        m->manifest.definition.revision,
        {m->id.hash, m->id.size},
        {interpreter->size != 0, {interpreter->hash, interpreter->size}},
        (uint64_t)m->manifest.limits.state_mib << 20};
}

int wasm_service_new(const struct coa_service **ret, struct wasm_module *const *chain, size_t n,
                     struct mk_fault *reterr)
{
    struct coa_code_module links[WASM_CHAIN_MAX];
    struct wasm_service *s;
    struct organism *o;

    if (chain_check_chain(chain, n, reterr) != 0)
        return MK_EINVALID;
    for (size_t i = 0; i < n; i++)
        links[i] = chain_link(chain[i]);
    if (organism_code_define(ret, &wasm_loaded_of(chain[n - 1])->declared.author, links, n,
                             reterr) != 0)
        return MK_EINVALID;
    s = mk_alloc(sizeof *s);
    s->guest.prepare = chain_prepare;
    for (; s->n < n; s->n++)
        s->chain[s->n] = wasm_module_hold(chain[s->n]);
    o = (struct organism *)organism_of(*ret);
    o->guest = &s->guest;
    o->has_binding = true; /* the guard must not jump out of the engine */
    return 0;
}

static struct wasm_service *chain_behind(const struct coa_service *s)
{
    const struct organism *o = organism_of(s);

    return o != NULL && o->guest != NULL ? chain_of(o->guest) : NULL;
}

void wasm_service_free(const struct coa_service *s)
{
    struct wasm_service *own = chain_behind(s);

    if (own == NULL)
        return;
    coa_organism_undefine(s);
    chain_release(own);
}

size_t wasm_service_chain(const struct coa_service *s, struct wasm_module *const **ret)
{
    const struct wasm_service *own = chain_behind(s);

    if (own == NULL)
        return 0;
    *ret = own->chain;
    return own->n;
}

int wasm_service_prepare(const struct coa_service *s, struct mk_fault *reterr)
{
    const struct wasm_service *own = chain_behind(s);

    return own != NULL ? chain_prepare(&own->guest, reterr) : 0;
}
