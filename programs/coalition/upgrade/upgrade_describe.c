/* upgrade_describe.c - see upgrade.h. A proposal names the modules only by their hashes, so
 * everything that an owner is shown comes from the verified files. */
#include "budgets.h"
#include "target.h"
#include "upgrade/upgrade.h"

#include <internal/pause.h>
#include <mosaik/text.h>

#define KIND_ARRIVAL_MS 10000u /* for the node to fetch the module */
#define KIND_LOOK_MS 100u

struct kind_modules {
    struct wasm_module *older, *newer;
    struct mk_ids history;
};

/* The proposal may have arrived only a moment ago. All waiting of a command shares one deadline. */
static int kind_await(const struct proposal_site *s, struct wasm_module **ret,
                      const struct mk_proposal_view *v, const struct mk_id *hash,
                      struct mk_fault *reterr)
{
    static uint32_t waited_ms;
    const struct code_places at = {program_io(), .node_file = s->config};
    int rv;

    while ((rv = upgrade_load(ret, &at, hash, /* linked= */ true, reterr)) == MK_ENOTFOUND &&
           waited_ms < KIND_ARRIVAL_MS) {
        mk_loop_pause(s->loop, KIND_LOOK_MS);
        waited_ms += KIND_LOOK_MS;
    }
    if (rv != MK_ENOTFOUND)
        return rv;
    return mk_fault(reterr, rv,
                    "your node does not have the module %.16s yet; try again later%s%.*s",
                    MK_HEX(hash), v->note.n > 0 ? ". It says: " : "", (int)v->note.n, v->note.p);
}

static int kind_load(const struct proposal_site *s, struct kind_modules *io,
                     const struct mk_proposal_view *v, struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_id *deployment = &v->record.header.committees.v[0].deployment;
    struct upgrade_history h;
    struct upgrade_terms t;
    int rv = upgrade_terms_read(&t, &v->record.header, reterr);

    if (rv == 0)
        rv = kind_await(s, &io->newer, v, &t.module, reterr);
    if (rv != 0)
        return rv;
    h = upgrade_history_read(program_io(), s->config, deployment, a);
    if (!mk_id_among(&t.replaces, h.modules.v, h.modules.n))
        return mk_fault(reterr, MK_ESTALE,
                        "it replaces the module %.16s, which your node has not seen in force",
                        MK_HEX(&t.replaces));
    io->history = h.modules;
    rv = kind_await(s, &io->older, v, &t.replaces, reterr);
    return rv != 0 ? rv : upgrade_check_fit(io->older, io->newer, h.modules, reterr);
}

static int kind_describe(const struct proposal_site *s, struct mk_buf *out,
                         const struct mk_proposal_view *v, struct mk_bytes content,
                         struct mk_fault *reterr)
{
    struct kind_modules m = {0};
    struct mk_arena a = {0};
    const int rv = kind_load(s, &m, v, &a, reterr);

    (void)content;
    if (rv == 0) {
        const struct present_component *c =
            present_find(proposal_site_present(s), &v->record.header.committees.v[0].deployment);

        upgrade_put_difference(out, m.older, m.newer);
        upgrade_put_withdrawn_rules(out, s->config, m.history, m.newer);
        if (c != NULL)
            budgets_explain(out, s->config, NULL, c->name);
        upgrade_put_caution(out, s->config);
        upgrade_put_withdrawal(out, s->config, &m.older->id.hash);
        mk_buf_printf(out, "To try it on a copy of your data:\n  %s %s\n",
                      target_fill("coalition check upgrade @", target_directory(s->config)),
                      target_fill("--program @", code_path(&a, s->config, &m.newer->id.hash)));
    }
    wasm_module_release(m.older);
    wasm_module_release(m.newer);
    mk_arena_done(&a);
    return rv;
}

const struct proposal_text upgrade_text = {&upgrade_kind, kind_describe};
