/* cards.c - which keys the member `fabric` calls attested, and until when (span.h).
 *
 * The frame follows the fabric's stream and not its map, because evidence of a map may begin at its
 * present state and would then miss the cards that exist. */
#include "span/state.h"

MK_STRUCT_DEFINE(span_attested, "Attested", SPAN_ATTESTED_TABLE)

void span_cards_learn(struct span *s, const struct span_attested *x)
{
    const struct span_card card = {x->peer,
                                   x->score_bps >= s->frame.attested_bps ? x->valid_until_ms : 0};

    for (size_t i = s->cards.n; i-- > 0;) {
        const struct span_card *old = coa_table_at(&s->cards, i);

        if (old->until_ms <= s->progress.time_ms)
            coa_table_remove(&s->cards, old);
    }
    if (s->cards.n < SPAN_CARDS_MAX || coa_table_find(&s->cards, &card) != NULL)
        coa_table_put(&s->cards, &card);
}

bool span_cards_cover(const struct span *s, const struct span_datum *d)
{
    if (s->frame.attested_bps == 0 || d->role == SPAN_CLOCK || d->role == SPAN_FABRIC)
        return true;
    for (size_t i = 0; i < d->n_signers; i++) {
        const struct span_card *card = coa_table_find(&s->cards, &d->signers[i]);

        if (card == NULL || card->until_ms <= s->progress.time_ms)
            return false;
    }
    return true;
}
