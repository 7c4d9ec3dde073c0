/* certified.c - see mosaik/certified.h. */
#include <mosaik/certified.h>

#include "collections/certificate.h"
#include "collections/trie.h"
#include "node/evidence.h"
#include "node/node.h"
#include "state/state.h"

MK_STRUCT_DEFINE(mk_certified, "Certified", MK_CERTIFIED_TABLE)

static const struct mk_certificate *certified_newest(struct mk_host *h, unsigned surface)
{
    const struct mk_id id = mk_surface_id(&h->machine->ops->surfaces[surface], &h->stable_id);
    const struct mk_bond *bond = mk_host_bond(h);
    const struct mk_certificate *c = NULL;

    if (bond != NULL)
        return bond->bound && mk_reader_newest(bond->memory, &id, &c) == 0 ? c : NULL;
    if (mk_group_certificate(h->group, &id, &c) != 0 ||
        mk_host_time_ms(h) > c->head.time_ms + MK_HEAD_RENEW_MS)
        mk_group_renew_heads(h->group);
    return c;
}

static struct mk_opt_deployment certified_record(struct mk_host *h, const struct mk_peer *operator_,
                                                 const struct mk_head *head)
{
    struct mk_opt_deployment d = {0};

    d.some =
        mk_discovery_deployment(h->of->network->discovery, &d.v, &h->stable_id, operator_) == 0 &&
        mk_id_eq(&d.v.deployment, &head->deployment);
    return d;
}

int mk_host_certified(struct mk_host *h, struct mk_certified *ret, unsigned surface,
                      const struct mk_peer *operator_, struct mk_arena *arena)
{
    const struct mk_certificate *c = mk_host_founded(h) ? certified_newest(h, surface) : NULL;
    struct mk_opt_deployment record = {0};
    struct mk_discovery *d = h->of->network->discovery;
    struct mk_roster_changes whole;
    struct mk_roster_change *chain;
    size_t n = 0;

    if (c == NULL || c->head.index != mk_surface_index(mk_host_surfaces(h), surface))
        return MK_ESTALE;
    while (mk_host_roster_change(h, c->head.epoch - n) != NULL)
        n++;
    chain = mk_arena_take(arena, (n + 1) * sizeof *chain);
    for (size_t i = 0; i < n; i++)
        chain[n - 1 - i] = *mk_host_roster_change(h, c->head.epoch - i);
    if (operator_ != NULL) {
        struct mk_peer present = *operator_;

        record = certified_record(h, operator_, &c->head);
        if (!record.some && mk_discovery_operator(d, &present, &h->stable_id) == 0)
            record = certified_record(h, &present, &c->head);
    }
    whole = mk_handovers_prepend(d, operator_, &record, (struct mk_roster_changes){chain, n},
                                 MK_PROOF_CHAIN_MAX, arena);
    *ret = (struct mk_certified){record, {whole.v, whole.n}, *c};
    return 0;
}

int mk_certified_map_check(const struct mk_certified *c, const struct mk_reference *anchor,
                           const struct mk_surface_spec *spec, const struct mk_certified_entry *v,
                           size_t n, struct mk_fault *reterr)
{
    const struct mk_id surface = mk_surface_id(spec, &anchor->stable_id);
    const struct mk_proof proof = {.stable_id = anchor->stable_id,
                                   .record = c->record,
                                   .chain = c->chain,
                                   .certificate = c->certificate};
    struct mk_trie trie = {0};
    struct mk_id root;
    unsigned members;
    bool same;

    if (!mk_id_eq(&surface, &c->certificate.head.surface))
        return mk_fault(reterr, MK_EREFUSED, "it is for another component or surface");
    mk_trie_init(&trie, mk_surface_order(spec));
    for (size_t i = 0; i < n; i++)
        mk_trie_set(&trie, v[i].key, v[i].value);
    root = mk_trie_root(&trie);
    same = trie.count == n && mk_id_eq(&root, &c->certificate.head.state);
    mk_trie_done(&trie);
    if (!same)
        return mk_fault(reterr, MK_ESIGNATURE,
                        "an entry was changed, added or removed: the certified root differs");
    return mk_proof_certified(&members, &proof, anchor, reterr);
}
