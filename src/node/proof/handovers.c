/* handovers.c - gathers the hand-overs that a verifier needs to accept a later operator's
 * Deployment (mosaik/handover.h). */
#include "node/evidence.h"

#include <internal/descent.h>
#include <internal/following.h>

struct mk_roster_changes mk_handovers_prepend(struct mk_discovery *d, const struct mk_peer *pinned,
                                              const struct mk_opt_deployment *record,
                                              struct mk_roster_changes chain, size_t most,
                                              struct mk_arena *arena)
{
    const struct mk_peer *signer = &record->v.operator;
    struct mk_roster_change *v;
    struct mk_id subject, id;
    size_t n = 0;

    if (!record->some || mk_peer_eq(pinned, signer))
        return chain;
    subject = mk_deployment_subject(&record->v, NULL);
    id = mk_handover_id(&subject);
    v = mk_arena_take(arena, (MK_HANDOVERS_MAX + chain.n) * sizeof *v);
    for (const struct mk_peer *key = pinned; !mk_peer_eq(key, signer); n++) {
        struct mk_deployment statement;

        if (n == MK_HANDOVERS_MAX || n + chain.n >= most ||
            mk_discovery_deployment(d, &statement, &id, key) != 0 ||
            mk_handover_next(&statement, &subject) == NULL)
            return chain;
        v[n] = mk_handover_entry(&statement, arena);
        key = v[n].roster.peers.v;
    }
    for (size_t i = 0; i < chain.n; i++)
        v[n++] = chain.v[i];
    return (struct mk_roster_changes){v, n};
}

bool mk_bond_handed_over(struct mk_bond *b, struct mk_deployment *ret,
                         struct mk_roster_changes *ret_chain, struct mk_arena *arena)
{
    const struct mk_reference *r = &b->reference;
    struct mk_discovery *d = b->network->discovery;
    struct mk_opt_deployment record = {.some = true};
    struct mk_roster_changes chain = {0};

    if (!r->operator_.some || mk_peer_eq(&b->operator_, &r->operator_.v) || b->superseded ||
        mk_discovery_deployment(d, &record.v, &r->stable_id, &b->operator_) != 0 ||
        record.v.version != b->version)
        return false;
    chain = mk_handovers_prepend(d, &r->operator_.v, &record, chain, MK_HANDOVERS_MAX, arena);
    if (chain.n == 0)
        return false;
    *ret = record.v;
    *ret_chain = chain;
    return true;
}

bool mk_bond_offer(struct mk_bond *b, struct mk_bond_offer *ret, struct mk_arena *arena)
{
    const struct mk_reference *r = &b->reference;
    struct mk_discovery *d = b->network->discovery;
    struct mk_opt_deployment record = {.some = true};
    struct mk_roster_changes chain = {0};

    if (!r->operator_.some ||
        mk_discovery_deployment(d, &record.v, &r->stable_id, &b->operator_) != 0)
        return false;
    chain = mk_handovers_prepend(d, &r->operator_.v, &record, chain, MK_HANDOVERS_MAX, arena);
    *ret = (struct mk_bond_offer){record.v, chain, b->probe.elsewhere || mk_bond_ended_for(b).some};
    return true;
}
