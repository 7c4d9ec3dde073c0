/* fork_code.c - the WebAssembly modules of a forked organism (fork.h). */
#include "code.h"
#include "fork/fork.h"
#include "host/code/withdrawn.h"
#include "host/upgrade/upgrade.h"
#include "node/host.h"

#include "wasm/module.h"

/* Naming the module is the consent, since `host agree` would also start the source's member. */
static int fork_code_check_consent(struct fork *f, const struct mk_id *module,
                                   struct mk_fault *reterr)
{
    const struct mk_ids given = code_chain_of(code_given_service(), &f->arena);

    if (!code_is_withdrawn(program_io(), f->config, module) ||
        mk_id_among(module, given.v, given.n))
        return 0;
    return mk_fault(
        reterr, MK_EREFUSED,
        "you have withdrawn consent from its module; to run it in the fork, add --program %s",
        code_path(&f->arena, f->config, module));
}

/* The replay runs the module too. One that the owner has agreed to replace may run for that. */
static int fork_code_check_replay(struct fork *f, const struct code_places *at, struct mk_ids chain,
                                  struct mk_fault *reterr)
{
    const struct upgrade_history h =
        upgrade_history_read(at->io, f->config, &at->deployment, &f->arena);
    int rv = 0;

    for (size_t i = mk_sub_sat(upgrade_common(h.modules, chain), 1); rv == 0 && i < chain.n; i++)
        rv = fork_code_check_consent(f, &chain.v[i], reterr);
    return rv;
}

int fork_code_open(struct fork *f, struct fork_part *p, struct mk_fault *reterr)
{
    struct coa_organism_file *file = (struct coa_organism_file *)p->component.organism;
    const struct code_places at = {program_io(), f->config, p->entry.file.p, f->from,
                                   p->component.reference.deployment};
    struct code_subject s;
    struct mk_ids chain;
    int rv;

    if (!code_subject_of(&s, file))
        return 0;
    rv = code_allowed(program_io(), &chain, f->config, &s, &f->arena, reterr);
    if (rv == 0)
        rv = fork_code_check_replay(f, &at, chain.n > 0 ? chain : (struct mk_ids){&s.first, 1},
                                    reterr);
    if (rv == 0)
        rv = code_attach(file, &at, chain, reterr);
    if (rv == 0)
        p->service = file->service;
    return rv;
}

/* The only host of a fork is its quorum, so a module that was merely allowed would begin at once.
 */
void fork_code_choose(struct fork *f, struct fork_part *p)
{
    const uint16_t in_force = mk_machine_innermost(p->copy.machine)->revision;
    struct wasm_module *const *chain;

    p->code = code_chain_of(p->service, &f->arena);
    wasm_service_chain(p->service, &chain);
    while (p->code.n > 1 && chain[p->code.n - 2]->manifest.definition.revision >= in_force)
        p->code.n--;
    if (p->code.n > 0) /* the copy may end before the replacement */
        (void)fork_code_check_consent(f, &p->code.v[p->code.n - 1], &p->damage);
}

int fork_code_check_given(struct fork *f)
{
    const struct mk_ids given = code_chain_of(code_given_service(), &f->arena);

    if (given.n == 0)
        return 0;
    FORK_EACH_CHOSEN(p, f)
    {
        if (!mk_id_among(given.v, p->code.v, p->code.n))
            continue;
        if (!mk_id_eq(given.v, &p->code.v[p->code.n - 1]))
            complain(STATUS_DONE,
                     "warning: %s is an earlier module of %s, and the fork runs the one in force; "
                     "return to it afterwards with `coalition upgrade --rollback`",
                     code_given_path(), p->name);
        return 0;
    }
    return complain(
        STATUS_USAGE,
        "a fork keeps its rules, and %s has not run the module %s; fork without --program. Then "
        "use `coalition upgrade`, or for a native organism, " CODE_ADVICE_NATIVE,
        f->words.v[0], code_given_path());
}

const char *fork_code_text(struct fork *f, const struct fork_part *p)
{
    if (p->code.n == 0)
        return NULL;
    return mk_arena_printf(&f->arena, "the WebAssembly module %s",
                           MK_HEX(&p->code.v[p->code.n - 1]));
}

int fork_code_write(struct fork *f, struct fork_part *p)
{
    const char *config = fork_path(f, HOST_CONFIG);
    struct mk_fault fault = {{0}};
    struct wasm_module *const *chain;
    struct code_subject s;
    int rv = 0;

    if (!code_subject_of(&s, &p->fork))
        return 0;
    wasm_service_chain(p->service, &chain);
    for (size_t i = 0; i < p->code.n && rv == 0; i++)
        rv = code_keep_module(program_io(), config, chain[i], &fault);
    if (rv == 0)
        rv = code_allow_chain(program_io(), config, &s, p->code, &fault);
    fork_note(p, "It runs %s.", fork_code_text(f, p));
    return complain_of(rv, &fault);
}
