/* targets.c - finds the lattice of a leg, and checks the leg's chain (targets.h).
 *
 * The router's content states no chain ids, so its state machine cannot check this. */
#include "intents/targets.h"
#include "lattice/tool.h"

#include <mosaik/text.h>

#include <inttypes.h>
#include <string.h>

const struct coa_lattice_file *intents_target_file(struct coa_tool *t,
                                                   const struct mk_member_id *target, bool fetch)
{
    const struct coa_coalition_file *f = t->coalition;

    for (size_t i = 0; f->lattices != NULL && i < f->config.lattices.n; i++) {
        const struct coa_lattice_ref *ref = &f->config.lattices.v[i];
        const struct coa_notes *notes = &f->lattices[i];
        struct mk_bond *bond;

        if (memcmp(&ref->stable_id, target, sizeof *target) != 0)
            continue;
        /* Binding one organism fetches the config of all six. */
        if (fetch && notes->lattice == NULL && notes->operator.some)
            coa_tool_bond(t, coa_tool_word(t, "COALITION", 0),
                          mk_arena_printf(&t->arena, "%s.atelier", ref->name.p), &bond);
        return f->lattices[i].lattice;
    }
    return NULL;
}

const struct offer_content *intents_target_offer(const struct coa_lattice_file *l)
{
    const struct coa_organism_file *o = l != NULL ? l->organisms[LATTICE_OFFER] : NULL;

    return o != NULL && mk_str_is(o->content_type, "offer") ? o->content : NULL;
}

static int targets_check_leg(struct coa_tool *t, const struct intents_leg *leg, size_t number)
{
    const struct coa_lattice_file *l = intents_target_file(t, &leg->target, /* fetch= */ false);
    struct evm_tx tx;

    if (evm_tx_decode(&tx, NULL, leg->tx, NULL) != 0)
        return 0; /* intents_signed_rule() refuses it */
    if (tx.chain_id == 0)
        return coa_tool_error(
            t, MK_EINVALID,
            "leg %zu has no chain id, so no lattice runs it; sign it with one (EIP-155)", number);
    if (l == NULL)
        coa_tool_note(t,
                      "warning: leg %zu is signed for chain %" PRIu64
                      ", which is not checked: the file lacks the `config` of its lattice",
                      number, tx.chain_id);
    else if (tx.chain_id != l->config.chain_id)
        return coa_tool_error(t, MK_EINVALID,
                              "leg %zu is signed for chain %" PRIu64
                              ", but %s builds for chain %" PRIu64
                              "; sign it again with that chain id",
                              number, tx.chain_id, l->config.name.p, l->config.chain_id);
    return 0;
}

int intents_targets_check(struct coa_tool *t, struct intents_legs legs)
{
    int status = 0;

    for (size_t i = 0; status == 0 && i < legs.n; i++)
        status = targets_check_leg(t, &legs.v[i], i + 1);
    return status;
}
