/* bid.h - a searcher's side of offer: making and sending a sealed bid, and the auction's rule.
 *
 *     uint64_t now = mk_bond_time(bond).ms;
 *
 *     offer_bid_make(&bid, &me, offer_open_slot(me.content, now), now, wei, &bundle, &arena, &f);
 *     offer_bid_wait(loop, bond, &bid, 5000, &f);
 *
 * A driver sends the bytes of offer_bid_put() with mk_execute() instead. The result is on the
 * stream `outcomes`, where winner.bid is offer_bid_id(). */
#ifndef ORGANISMS_OFFER_BID_H
#define ORGANISMS_OFFER_BID_H

#include "offer/offer.h"

#ifdef __cplusplus
extern "C" {
#endif

#define OFFER_PRICE_LEN 16u
#define OFFER_AMOUNT_LIMIT ((evm_wei)1 << 96) /* every amount is below it */

/** All borrowed. */
struct offer_bidder {
    struct mk_env *loop;
    struct lattice_signer signer;
    struct mk_id deployment;
    const struct offer_content *content;
};

/** The first slot whose bids have not closed at that unix time. It may not have opened yet. */
uint64_t offer_open_slot(const struct offer_content *c, uint64_t now_ms);
/** Seals and signs a bid; bundle NULL withdraws. Use the time in ms as the version. ret is lent
 * from a. MK_ELIMIT: the bundle is longer than bundle_bytes; MK_EINVALID: such an offer takes no
 * part. */
int offer_bid_make(struct offer_bid *ret, const struct offer_bidder *by, uint64_t slot,
                   uint64_t version, evm_wei offered, const struct offer_bundle *bundle,
                   struct mk_arena *a, struct mk_fault *reterr);
struct mk_id offer_bid_id(const struct mk_id *deployment, const struct offer_bid *bid);
/** Appends the command. */
void offer_bid_put(struct mk_buf *out, const struct offer_bid *bid);
/** Waits for the bid's slot to open, and sends it; blocks. MK_ESTALE: the slot has closed. Other
 * errors as mk_execute_wait(). */
int offer_bid_wait(struct mk_env *loop, struct mk_bond *b, const struct offer_bid *bid,
                   uint32_t timeout_ms, struct mk_fault *reterr);

/* --- through the shuffle, if the content has `unseal` ----------------------------------------- */

/** What names a shuffled bid in `bids` and `outcomes`, both as `bid` and as `searcher`. It is a
 * hash, so a sender can take neither a peer's name nor its place. */
struct mk_id offer_shuffled_id(const struct mk_id *deployment, uint64_t slot,
                               const struct mk_b16 *nonce);
/** The length to which a shuffled bundle is padded in messages of `payload` bytes; may be 0. */
size_t offer_shuffled_room(const struct offer_content *c, size_t payload);
/** Seals a bid into the `tx` of an order, which must be sent in the zipnet round of that slot
 * (unseal/wallet.h). by->signer is not used. Others must be unable to guess the nonce, or to link
 * it to the sender. ret is lent from a. Errors as offer_bid_make(). */
int offer_shuffled_make(struct mk_bytes *ret, const struct offer_bidder *by, size_t payload,
                        uint64_t slot, const struct mk_b16 *nonce, evm_wei offered,
                        const struct offer_bundle *bundle, struct mk_arena *a,
                        struct mk_fault *reterr);
/** Decodes such an order, without checking its ciphertexts; ret borrows from it. False: it is none.
 */
MK_NODISCARD bool offer_shuffled_read(struct offer_shuffled *ret, struct mk_bytes order);

/* --- the auction's rule ----------------------------------------------------------------------- */

/** Picks the winner among opened bids, of which `bid` and `offered` count, and sets its `price`.
 * NULL: none takes part. */
struct offer_winner *offer_auction(const struct offer_content *c, struct offer_winner *bids,
                                   size_t n);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_OFFER_BID_H */
