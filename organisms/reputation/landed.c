/* landed.c - the rule `landed`: how many of a searcher's bids tally has paid out (state.h).
 *
 * The bids are those that offer lists under a voice's keys, so a searcher can neither hide one that
 * lost nor claim another's. The three streams are observed in any order, so each slot gathers what
 * they say, and a bid waits until that decides it. */
#include "reputation/state.h"

#include "offer/offer.h"
#include "searcher/searcher.h"
#include "tally/tally.h"

#define SLOT_TABLE(F, S)                                     \
    F(S, mk_u64, slot)                                       \
    F(S, mk_opt_evidence_pointer, outcome)                   \
    F(S, mk_bool, held) /* the auction was, so bids count */ \
    F(S, mk_opt_peer, winner)                                \
    F(S, mk_u128, price)                                     \
    F(S, mk_opt_evidence_pointer, refund)                    \
    F(S, mk_bool, shared)   /* it pays out of a bid */       \
    F(S, mk_u128, proposer) /* what that gets */
MK_STRUCT_DECLARE(reputation_slot, SLOT_TABLE)
MK_STRUCT_DEFINE(reputation_slot, "ReputationSlot", SLOT_TABLE)

#define BID_TABLE(F, S)        \
    F(S, mk_u64, slot)         \
    F(S, mk_member_id, member) \
    F(S, mk_peer, key)
MK_STRUCT_DECLARE(reputation_bid, BID_TABLE)
MK_STRUCT_DEFINE(reputation_bid, "ReputationBid", BID_TABLE)

void reputation_landed_init(struct reputation_machine *r)
{
    r->rules.cited[SPAN_VOICE][0] =
        (struct mk_evidence_surface){&searcher_surfaces[SEARCHER_INTENTS], "slot"};
    r->rules.cited[SPAN_JUDGE][0] =
        (struct mk_evidence_surface){&offer_surfaces[OFFER_BIDS], "slot"};
    r->rules.cited[SPAN_JUDGE][1] = offer_evidence;
    r->rules.cited[SPAN_MARKET][0] = tally_evidence;
    /* In a longer backlog a slot's refund could be forgotten before its bid is scored. */
    for (unsigned role = 0; role < SPAN_FABRIC; role++)
        r->rules.recent_only[role] = true;
    society_machine_table(&r->base, &r->slots, &reputation_slot_type, sizeof(uint64_t));
    society_machine_table(&r->base, &r->bids, &reputation_bid_type,
                          COA_KEY_SIZE(reputation_bid, key));
}

static void landed_bids(struct reputation_machine *r, const struct offer_bids *bids)
{
    for (size_t i = 0; i < r->signers.n; i++) {
        const struct reputation_signer *signer = coa_table_at(&r->signers, i);

        for (size_t k = 0; k < bids->bids.n; k++) {
            if (mk_peer_eq(&bids->bids.v[k].searcher, &signer->key))
                coa_table_put(&r->bids,
                              &(struct reputation_bid){bids->slot, signer->member, signer->key});
        }
    }
}

static void landed_outcome(struct reputation_machine *r, const struct offer_outcome *o,
                           const struct mk_evidence_pointer *pointer)
{
    struct reputation_slot *row = coa_table_ensure(&r->slots, &(struct reputation_slot){o->slot});

    row->outcome = (struct mk_opt_evidence_pointer){true, *pointer};
    row->held = o->cause.tag != lattice_cause_Late && o->cause.tag != lattice_cause_Overtaken;
    if (o->winner.some) {
        row->winner = (struct mk_opt_peer){true, o->winner.v.searcher};
        row->price = o->winner.v.price;
    }
}

static void landed_refund(struct reputation_machine *r, const struct tally_refund *refund,
                          const struct mk_evidence_pointer *pointer)
{
    struct reputation_slot *row =
        coa_table_ensure(&r->slots, &(struct reputation_slot){refund->slot});

    row->refund = (struct mk_opt_evidence_pointer){true, *pointer};
    for (size_t i = 0; i < refund->payments.n; i++) {
        if (refund->payments.v[i].why.tag == tally_why_Proposer)
            row->proposer = refund->payments.v[i].amount;
        else
            row->shared = true;
    }
}

/** False: the bid has to wait. refunded: the highest slot that has a refund. */
static bool landed_score(struct reputation_machine *r, struct span *s,
                         const struct reputation_bid *bid, uint64_t refunded)
{
    const struct reputation_slot *row = coa_table_find(&r->slots, &bid->slot);
    bool won, paid;

    if (row == NULL || !row->outcome.some)
        return false;
    won = row->winner.some && mk_peer_eq(&row->winner.v, &bid->key);
    if (won && refunded < bid->slot)
        return false;
    /* A block whose bundle was left out has a refund too, of its tips to the proposer. */
    paid = won && row->refund.some && (row->shared || row->proposer >= row->price);
    if (row->held && reputation_present(r, s, &bid->member))
        reputation_sample(r, s, &bid->member, paid ? SOCIETY_BPS : 0, 1,
                          paid ? &row->refund.v : &row->outcome.v);
    return true;
}

static uint64_t landed_refunded(const struct reputation_machine *r)
{
    uint64_t highest = 0;

    for (size_t i = 0; i < r->slots.n; i++) {
        const struct reputation_slot *row = coa_table_at(&r->slots, i);

        if (row->refund.some)
            highest = mk_max(highest, row->slot);
    }
    return highest;
}

void reputation_landed_hear(struct reputation_machine *r, struct span *s,
                            const struct span_datum *d)
{
    const struct mk_type *type = d->value != NULL ? d->commit->spec->value : NULL;
    uint64_t refunded;

    if (type == &offer_bids_type)
        landed_bids(r, d->value);
    else if (type == &offer_outcome_type)
        landed_outcome(r, d->value, &d->commit->pointer);
    else if (type == &tally_refund_type)
        landed_refund(r, d->value, &d->commit->pointer);
    refunded = r->bids.n > 0 ? landed_refunded(r) : 0;
    for (size_t i = r->bids.n; i-- > 0;) {
        const struct reputation_bid *bid = coa_table_at(&r->bids, i);

        if (landed_score(r, s, bid, refunded))
            coa_table_remove(&r->bids, bid);
    }
    coa_table_trim(&r->slots, REPUTATION_SLOTS_MAX);
    coa_table_trim(&r->bids, REPUTATION_SLOTS_MAX);
}
