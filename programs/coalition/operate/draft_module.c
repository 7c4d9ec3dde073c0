/* draft_module.c - lets the draft of a rotation keep an upgraded WebAssembly module (drafting.h).
 *
 * An organism's content always names its first module, and its data says which one is in force.
 * The operator composes new settings with the one in force, and so seems to change the module. */
#include "drafting.h"
#include "program.h"

#include <coalition/bind.h>
#include <internal/calls.h>
#include <internal/cleanup.h>
#include <internal/code_key.h>
#include <internal/peer_status.h>
#include <mosaik/health.h>
#include <mosaik/survey.h>
#include <mosaik/text.h>

#define MODULE_ASK_MS 3000u

static bool module_has_majority(const struct mk_survey *s, const struct mk_reference *of,
                                const struct mk_id *module)
{
    struct mk_health health;
    unsigned n = 0;

    mk_survey_health(s, &health, 0, of, /* any_deployment= */ false);
    for (unsigned i = 0; i < health.n; i++) {
        const struct mk_reported_code *code =
            mk_peer_code(mk_survey_status(s, 0, i), &of->deployment);

        n += code != NULL && code->problem == NULL && mk_id_eq(&code->module, module);
    }
    return 2 * n > health.n;
}

static int module_is_in_force(struct drafting *x, bool *ret, const struct mk_reference *of,
                              const struct mk_id *module)
{
    struct mk_network *net;
    struct mk_survey *s;

    MK_TRY(mk_network_open(x->loop, &net, &(struct mk_network_options){}, &x->fault));
    for (size_t i = 0; i < x->known.n; i++)
        mk_network_hint(net, x->known.v[i].address, NULL);
    s = mk_survey_new(net);
    mk_survey_add(s, of);
    mk_survey_ask(s, MODULE_ASK_MS);
    *ret = module_has_majority(s, of, module);
    mk_survey_free(s);
    mk_network_close(net);
    return 0;
}

int draft_name_first_module(struct drafting *x, const struct coa_component *old)
{
    MK_AUTO(coa_organism_file_done) struct coa_organism_file new = {};
    MK_AUTO_BUF(content);
    struct coa_code first, named;
    bool is_in_force;

    if (old->organism == NULL || !coa_code_of(&first, old->organism->config.content))
        return 0;
    MK_TRY(coa_organism_file_read(&new, x->o->after, mk_buf_bytes(&x->text), disk_loader(),
                                  &x->fault));
    if (!coa_code_of(&named, new.config.content) ||
        mk_id_eq(&named.module.hash, &first.module.hash))
        return 0;
    MK_TRY(module_is_in_force(x, &is_in_force, &old->reference, &named.module.hash));
    if (!is_in_force) /* the plan refuses it */
        return 0;
    named.module = first.module;
    coa_code_encode(&content, &named);
    new.config.content = mk_buf_bytes(&content);
    MK_TRY(draft_set(x, "content", "code",
                     mk_arena_printf(x->arena, "\"%s\"", MK_HEX(&first.module.hash))));
    coa_neutral_put(&x->text, &new, COA_FILE_MAX);
    return 0;
}
