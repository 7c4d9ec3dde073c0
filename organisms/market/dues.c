/* dues.c - see dues.h. */
#include "market/dues.h"

#include <mosaik/crypto.h>

/* A lot's id can be used again after a long time, but the number of its Cleared cannot. */
#define DUES_REFERENCE_TABLE(F, S) \
    F(S, mk_id, deployment)        \
    F(S, mk_id, lot)               \
    F(S, mk_u64, cleared)          \
    F(S, mk_peer, payer)           \
    F(S, mk_peer, payee)
MK_STRUCT_DECLARE(market_due_reference, DUES_REFERENCE_TABLE)
MK_STRUCT_DEFINE(market_due_reference, "MarketDueReference", DUES_REFERENCE_TABLE)

/* In a pool only the difference between payout and stake changes hands. */
struct market_due market_due_of(const struct market_record *r, size_t i)
{
    const struct market_award *award = &r->cleared.awards.v[i];
    const struct mk_peer *poster = &r->posted.poster;
    bool poster_pays = r->posted.reverse;
    uint64_t amount = award->pays;

    if (r->clearing == market_clearing_Pool && i < r->cleared.bids.n) {
        uint64_t stake = market_stake(&r->cleared.bids.v[i].entries);

        poster_pays = award->pays >= stake;
        amount = poster_pays ? award->pays - stake : stake - award->pays;
    }
    return (struct market_due){poster_pays ? *poster : award->peer,
                               poster_pays ? award->peer : *poster, amount};
}

static void dues_open(struct market_dues *io, const struct market_event *e)
{
    const struct market_record r = {
        .clearing = io->clearing, .posted = io->posted, .cleared = e->event.u.cleared};

    io->cleared = true;
    io->n = 0;
    for (size_t i = 0; i < r.cleared.awards.n && i < MARKET_BIDS_MAX; i++) {
        struct market_due due = market_due_of(&r, i);
        const struct market_due_reference reference = {io->deployment, io->lot, e->seq, due.payer,
                                                       due.payee};

        due.reference = mk_hash_value("market-due", NULL, &market_due_reference_type, &reference);
        if (due.amount > 0 &&
            (mk_peer_eq(&due.payer, &io->peer) || mk_peer_eq(&due.payee, &io->peer)))
            io->v[io->n++] = due;
    }
}

static void dues_close(struct market_dues *io, const struct mk_peer *payer,
                       const struct mk_peer *payee, enum market_due_state state)
{
    for (size_t i = 0; i < io->n; i++) {
        if (mk_peer_eq(&io->v[i].payer, payer) && mk_peer_eq(&io->v[i].payee, payee))
            io->v[i].state = state;
    }
}

void market_dues_apply(struct market_dues *io, const struct market_event *e)
{
    const struct market_step *step = &e->event;

    if (!mk_id_eq(&e->lot, &io->lot))
        return;
    switch ((enum market_step_tag)step->tag) {
    case market_step_Posted:
        io->posted = step->u.posted;
        io->cleared = false;
        io->n = 0;
        break;
    case market_step_Cleared:
        dues_open(io, e);
        break;
    case market_step_Settled:
        dues_close(io, &step->u.settled.payer, &step->u.settled.payee, MARKET_DUE_SETTLED);
        break;
    case market_step_Failed:
        dues_close(io, &step->u.failed.payer, &step->u.failed.payee, MARKET_DUE_FAILED);
        break;
    }
}
