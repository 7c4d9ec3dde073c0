/* upgrade_kind.c - see upgrade.h. A proposal names the modules only by their hashes, so everything
 * that an owner is shown comes from the verified files. */
#include "target.h"
#include "upgrade/upgrade.h"
#include "upgrade/upgrade_member.h"

#include <internal/pause.h>
#include <mosaik/loop.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

#define KIND_ARRIVAL_MS 10000u /* for the node to fetch the module */
#define KIND_LOOK_MS 100u

MK_STRUCT_DEFINE(upgrade_terms, "UpgradeTerms", UPGRADE_TERMS_TABLE)

int upgrade_terms_read(struct upgrade_terms *ret, const struct mk_proposal_header *h,
                       struct mk_fault *reterr)
{
    if (!mk_str_is(h->kind, upgrade_kind.name) || h->committees.n != 1 || h->content.size > 0)
        return mk_fault(reterr, MK_EMALFORMED, "an upgrade names one committee, and no content");
    return mk_decode(ret, &upgrade_terms_type, h->body, NULL, reterr);
}

static int kind_summarise(const struct proposal_site *s, struct mk_buf *out,
                          const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    const char *label;
    struct upgrade_terms t;
    const int rv = upgrade_terms_read(&t, h, reterr);

    if (rv != 0)
        return rv;
    label = upgrade_members_label(s->upgrades, &h->committees.v[0].deployment);
    if (label == NULL)
        return mk_fault(reterr, MK_EINVALID, "that component does not run a WebAssembly module");
    if (h->expires_ms > mk_wall_ms(s->loop) + (UPGRADE_DAYS + 1) * MK_PROPOSAL_DAY_MS)
        return mk_fault(reterr, MK_ELIMIT,
                        "an upgrade is proposed for at most %u days; check the clocks of both "
                        "machines",
                        UPGRADE_DAYS);
    mk_buf_printf(out, "upgrade %s to the WebAssembly module %.16s", label, MK_HEX(&t.module));
    return 0;
}

/* --- in `host agree` -------------------------------------------------------------------------- */

struct kind_modules {
    struct wasm_module *older, *newer;
};

/* The proposal may have arrived only a moment ago. All waiting of a command shares one deadline. */
static int kind_await(const struct proposal_site *s, struct wasm_module **ret,
                      const struct mk_proposal_view *v, const struct mk_id *hash,
                      struct mk_fault *reterr)
{
    static uint32_t waited_ms;
    const struct code_places at = {.node_file = s->config};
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
    h = upgrade_history_read(s->config, deployment, a);
    if (!mk_id_among(&t.replaces, h.modules.v, h.modules.n))
        return mk_fault(reterr, MK_ESTALE,
                        "it replaces the module %.16s, which your node has not seen in force",
                        MK_HEX(&t.replaces));
    rv = kind_await(s, &io->older, v, &t.replaces, reterr);
    return rv != 0 ? rv : upgrade_check_fit(io->older, io->newer, reterr);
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
        upgrade_put_difference(out, m.older, m.newer);
        upgrade_put_caution(out);
        mk_buf_printf(out, "To try it on a copy of your data:\n  %s %s\n",
                      target_fill("coalition check upgrade @", target_directory(s->config)),
                      target_fill("--program @", code_path(&a, s->config, &m.newer->id.hash)));
    }
    wasm_module_release(m.older);
    wasm_module_release(m.newer);
    mk_arena_done(&a);
    return rv;
}

static void kind_work(const struct proposal_site *s, const struct mk_proposal_view *v)
{
    upgrade_members_offer(s->upgrades, v, s->self);
}

const struct proposal_kind upgrade_kind = {
    .name = "upgrade", .summarise = kind_summarise, .describe = kind_describe, .work = kind_work};
