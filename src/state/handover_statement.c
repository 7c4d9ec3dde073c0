/* handover_statement.c - the statement of a hand-over, alone and in a proof (mosaik/handover.h). */
#include <mosaik/handover.h>

struct mk_id mk_handover_id(const struct mk_id *stable_id)
{
    return mk_derive(stable_id, MK_STR("operator.handover"));
}

struct mk_deployment mk_handover_statement(const struct mk_id *stable_id,
                                           const struct mk_peer *next)
{
    return (struct mk_deployment){.stable_id = mk_handover_id(stable_id),
                                  .content_hash = *stable_id,
                                  .version = UINT64_MAX,
                                  .roster = {.epoch = 1, .peers = {next, 1}}};
}

const struct mk_peer *mk_handover_next(const struct mk_deployment *d, const struct mk_id *stable_id)
{
    const struct mk_id id = mk_handover_id(stable_id);

    return mk_id_eq(&d->stable_id, &id) && d->version == UINT64_MAX && d->roster.peers.n == 1 &&
                   mk_id_eq(&d->roster.deployment, &d->deployment)
               ? d->roster.peers.v
               : NULL;
}

struct mk_roster_change mk_handover_entry(const struct mk_deployment *statement,
                                          struct mk_arena *arena)
{
    const struct mk_peer_signature by = {statement->operator, statement->signature};
    const struct mk_peer *next = mk_arena_copy(arena, statement->roster.peers.v, sizeof *next);

    return (struct mk_roster_change){.roster.peers = {next, 1},
                                     .old = {mk_arena_copy(arena, &by, sizeof by), 1}};
}

static bool handover_entry_is_valid(const struct mk_roster_change *entry,
                                    const struct mk_id *stable_id)
{
    struct mk_deployment statement = mk_handover_statement(stable_id, entry->roster.peers.v);

    statement.operator = entry->old.v[0].peer;
    statement.signature = entry->old.v[0].signature;
    return mk_deployment_verify(&statement) == 0;
}

bool mk_handover_leads(struct mk_roster_changes chain, const struct mk_id *stable_id,
                       const struct mk_peer *from, const struct mk_peer *to)
{
    for (size_t i = 0; i < chain.n && i < MK_HANDOVERS_MAX && !mk_peer_eq(from, to); i++) {
        const struct mk_roster_change *entry = &chain.v[i];

        if (entry->roster.epoch != 0 || entry->roster.peers.n != 1 || entry->old.n != 1)
            return false;
        if (!mk_peer_eq(&entry->old.v[0].peer, from))
            continue; /* it is for a verifier that pins an earlier key */
        if (!handover_entry_is_valid(entry, stable_id))
            return false;
        from = entry->roster.peers.v;
    }
    return mk_peer_eq(from, to);
}

void mk_handover_follow(struct mk_evidence_anchor *io, const struct mk_exhibit *e)
{
    if (io->operator_.some && e->record.some &&
        mk_handover_leads(e->chain, &io->stable_id, &io->operator_.v, &e->record.v.operator))
        io->operator_.v = e->record.v.operator;
}
