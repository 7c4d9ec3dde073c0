/* listings.c - the map `lots` (state.h).
 *
 * A lot can be open for 30 days, and a busy market's `rounds` holds far less. So its terms and its
 * awards stand in a map for as long as it is under way, and afterwards until newer ones push it
 * out.
 */
#include "market/state.h"

MK_STRUCT_DEFINE(market_past, "MarketPast", MARKET_PAST_TABLE)

struct market_listing *market_listing_of(const struct market_machine *m, struct mk_apply *a,
                                         const struct mk_id *lot)
{
    return market_revised(m) ? mk_apply_get(a, MARKET_LOTS, lot) : NULL;
}

void market_list_outcome(const struct market_machine *m, struct mk_apply *a,
                         const struct mk_id *lot, uint8_t state, struct market_awards awards)
{
    struct market_listing *listing = market_listing_of(m, a, lot);

    if (listing == NULL)
        return;
    listing->state = state;
    listing->awards = awards;
    mk_apply_set(a, MARKET_LOTS, lot, listing);
}

void market_list_past(struct market_machine *m, struct mk_apply *a, const struct mk_id *lot)
{
    const struct market_listing *listing = market_listing_of(m, a, lot);

    if (listing == NULL || coa_table_find(&m->past, lot) != NULL)
        return;
    coa_table_put(&m->past, &(struct market_past){*lot, (uint8_t)listing->awards.n});
    m->past_awards += listing->awards.n;
    while (m->past.n > SOCIETY_KEYS_MAX || m->past_awards > MARKET_PAST_AWARDS_MAX) {
        const struct market_past *oldest = coa_table_oldest(&m->past);

        mk_apply_set(a, MARKET_LOTS, &oldest->lot, NULL);
        m->past_awards -= oldest->awards;
        coa_table_remove(&m->past, oldest);
    }
}

void market_list_all(struct mk_machine *machine, struct mk_apply *a)
{
    const struct market_machine *m = market_machine_of(machine);
    const struct mk_surfaces *surfaces = mk_apply_surfaces(a);
    struct mk_bytes item;

    for (size_t i = 0; i < m->lots.n; i++) {
        const struct market_lot *lot = coa_table_at(&m->lots, i);

        mk_apply_set(a, MARKET_LOTS, &lot->id, &(struct market_listing){lot->posted});
    }
    /* The awards of lots that are being settled were kept nowhere else. */
    for (uint64_t i = mk_surface_index(surfaces, MARKET_ROUNDS);
         i > 0 && mk_stream_get(surfaces, MARKET_ROUNDS, i, &item) == 0; i--) {
        struct mk_arena arena = {0};
        const struct market_event *e = mk_decode_in(&arena, &market_event_type, item);

        if (e != NULL && e->event.tag == market_step_Cleared)
            market_list_outcome(m, a, &e->lot, market_state_Cleared, e->event.u.cleared.awards);
        mk_arena_done(&arena);
    }
}
