/* sightings.c - whether what a driver has read from the state is sealed (mosaik/distrust.h).
 *
 * An index alone does not say so. A member that a leader has shown a false log later installs a
 * snapshot or is rewound, and the same index is then sealed with other entries. So a sighting also
 * names the history in which it was made. */
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/wake.h"

#include <mosaik/distrust.h>

bool mk_group_sealed(struct mk_group *g, struct mk_sighting *s, struct mk_bytes fact)
{
    const uint64_t history = g->sightings.histories + 1; /* so that a new sighting is of none */
    struct mk_id hash;

    if (mk_group_withholds(g))
        return false;
    /* A log from before the trust was taken is the leader's word, and is never sealed. */
    if (!mk_state_tolerates_liars(g->st))
        return !mk_trusted_doubts(g);
    hash = mk_hash(fact);
    if (s->history != history || !mk_id_eq(&s->fact, &hash))
        *s = (struct mk_sighting){hash, history, g->seals.command};
    if (mk_seals_cover(g, s->index))
        return true;
    g->sightings.awaited =
        g->sightings.is_awaited ? mk_min(g->sightings.awaited, s->index) : s->index;
    g->sightings.is_awaited = true;
    return false;
}

void mk_sightings_void(struct mk_group *g)
{
    g->sightings.histories++;
}

void mk_sightings_turn(struct mk_group *g)
{
    if (g->sightings.is_awaited && mk_seals_cover(g, g->sightings.awaited)) {
        g->sightings.is_awaited = false;
        mk_group_changed(g);
    }
}
