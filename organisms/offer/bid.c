/* bid.c - see bid.h. */
#include "offer/bid.h"
#include "lattice/seal.h"
#include "threshold/threshold.h"

#include <mosaik/world.h>

#include <inttypes.h>
#include <string.h>

#define POLL_MS 50u

static bool bid_takes_part(const struct offer_content *c, evm_wei offered)
{
    return offered > 0 && offered >= c->reserve && offered < OFFER_AMOUNT_LIMIT;
}

struct offer_winner *offer_auction(const struct offer_content *c, struct offer_winner *bids,
                                   size_t n)
{
    struct offer_winner *best = NULL;
    evm_wei second = c->reserve;

    for (size_t i = 0; i < n; i++) {
        const struct offer_winner *beaten = &bids[i];

        if (!bid_takes_part(c, bids[i].offered))
            continue;
        if (best == NULL || bids[i].offered > best->offered ||
            (bids[i].offered == best->offered && mk_id_cmp(&bids[i].bid, &best->bid) < 0)) {
            beaten = best;
            best = &bids[i];
        }
        if (beaten != NULL && beaten->offered > second)
            second = beaten->offered;
    }
    if (best != NULL)
        best->price = c->rule.tag == offer_rule_FirstPrice ? best->offered : second;
    return best;
}

uint64_t offer_open_slot(const struct offer_content *c, uint64_t now_ms)
{
    return lattice_slot_at(&c->clock, now_ms, c->close_ms) + 1;
}

/** plain is wiped and freed. The result is empty if the content's key is none. */
static struct mk_bytes bid_seal(const struct offer_bidder *by, const struct lattice_label *label,
                                struct mk_buf *plain, struct mk_arena *a)
{
    struct mk_bytes kept = {0};
    struct mk_buf sealed = {0};

    if (lattice_seal(by->loop, &sealed, &by->content->key.public, label, mk_buf_bytes(plain)) == 0)
        kept = MK_BYTES(mk_arena_copy(a, sealed.p, sealed.n), sealed.n);
    mk_buf_done(&sealed);
    mk_buf_wipe(plain);
    return kept;
}

/** Seals the price, and the bundle padded to `room` bytes. The label's kind is set here. */
static int bid_seal_both(struct offer_sealed *ret, const struct offer_bidder *by,
                         struct lattice_label label, size_t room, evm_wei offered,
                         const struct offer_bundle *bundle, struct mk_arena *a,
                         struct mk_fault *reterr)
{
    struct mk_buf plain = {0};

    if (!bid_takes_part(by->content, offered))
        return mk_fault(
            reterr, MK_EINVALID,
            "an offer must be above 0, at least the auction's reserve, and below 2^96 wei");
    if (room < LATTICE_PAD_MORE || lattice_pad(&plain, room, &offer_bundle_type, bundle) != 0)
        return mk_fault(reterr, MK_ELIMIT, "the bundle has %zu bytes, and this auction takes %zu",
                        mk_encoded_len(&offer_bundle_type, bundle),
                        (size_t)mk_sub_sat(room, LATTICE_PAD_MORE));
    label.kind = LATTICE_BUNDLE;
    ret->bundle = bid_seal(by, &label, &plain, a);
    mk_buf_put_u64le(&plain, (uint64_t)offered);
    mk_buf_put_u64le(&plain, (uint64_t)(offered >> 64));
    label.kind = LATTICE_PRICE;
    ret->price = bid_seal(by, &label, &plain, a);
    return 0;
}

int offer_bid_make(struct offer_bid *ret, const struct offer_bidder *by, uint64_t slot,
                   uint64_t version, evm_wei offered, const struct offer_bundle *bundle,
                   struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_peer *who =
        by->signer.key != NULL ? &by->signer.key->peer : mk_network_peer(by->signer.network);
    const struct lattice_label label = {by->deployment, .slot = slot, .who = *who};
    struct offer_bid bid = {slot, version, {bundle != NULL}};
    int rv = 0;

    if (bundle != NULL)
        rv = bid_seal_both(&bid.sealed.v, by, label, by->content->bundle_bytes, offered, bundle, a,
                           reterr);
    if (rv != 0)
        return rv;
    lattice_record_sign(by->signer, "offer", &by->deployment, &offer_bid_type, &bid);
    *ret = bid;
    return 0;
}

struct mk_id offer_bid_id(const struct mk_id *deployment, const struct offer_bid *bid)
{
    return lattice_record_id("offer", deployment, &offer_bid_type, bid);
}

void offer_bid_put(struct mk_buf *out, const struct offer_bid *bid)
{
    mk_encode(out, &offer_command_type, &(struct offer_command){offer_command_Bid, .u.bid = *bid});
}

int offer_bid_wait(struct mk_env *loop, struct mk_bond *b, const struct offer_bid *bid,
                   uint32_t timeout_ms, struct mk_fault *reterr)
{
    const uint64_t deadline_ns = mk_now(loop) + timeout_ms * MK_MS;
    struct lattice_report report = {0};
    struct mk_arena arena = {0};
    struct mk_buf command = {0};
    int rv;

    while ((rv = lattice_report_wait(b, &report, bid->slot, timeout_ms, &arena, reterr)) == 0 &&
           report.stage == 0) {
        mk_arena_done(&arena);
        for (uint64_t until = mk_now(loop) + POLL_MS * MK_MS; mk_now(loop) < until;)
            mk_loop_turn(loop, POLL_MS);
        if (mk_now(loop) >= deadline_ns)
            return mk_fault(reterr, MK_ETIMEDOUT, "slot %" PRIu64 " has not opened for bids",
                            bid->slot);
        timeout_ms = (uint32_t)((deadline_ns - mk_now(loop)) / MK_MS) + 1;
    }
    offer_bid_put(&command, bid);
    if (rv == 0)
        rv = mk_execute_wait(b, NULL, mk_buf_bytes(&command), MK_STEP_RELIABLE, timeout_ms, &arena,
                             reterr);
    mk_buf_done(&command);
    mk_arena_done(&arena);
    return rv;
}

/* --- through the shuffle ---------------------------------------------------------------------- */

/* No transaction begins with a zero byte, so atelier leaves such an order out. */
static const uint8_t bid_shuffled_mark[] = {0, 'b', 'i', 'd'};

/* Of a message: the order's seal, padding and framing; the mark and the nonce; the sealed price;
 * the bundle's seal; and two lengths of two bytes. */
#define SHUFFLED_MORE                                                                              \
    (LATTICE_SEAL_MORE + LATTICE_PAD_MORE + 3 + sizeof bid_shuffled_mark + sizeof(struct mk_b16) + \
     OFFER_PRICE_LEN + LATTICE_SEAL_MORE + LATTICE_SEAL_MORE + 4)

struct mk_id offer_shuffled_id(const struct mk_id *deployment, uint64_t slot,
                               const struct mk_b16 *nonce)
{
    struct mk_buf text = {0};
    struct mk_id id;

    mk_buf_put_str(&text, "offer.shuffled.v1");
    mk_buf_put(&text, deployment->b, sizeof deployment->b);
    mk_buf_put_u64le(&text, slot);
    mk_buf_put(&text, nonce->b, sizeof nonce->b);
    id = mk_hash(mk_buf_bytes(&text));
    mk_buf_done(&text);
    return id;
}

size_t offer_shuffled_room(const struct offer_content *c, size_t payload)
{
    return (size_t)mk_min(mk_sub_sat(payload, SHUFFLED_MORE), c->bundle_bytes);
}

int offer_shuffled_make(struct mk_bytes *ret, const struct offer_bidder *by, size_t payload,
                        uint64_t slot, const struct mk_b16 *nonce, evm_wei offered,
                        const struct offer_bundle *bundle, struct mk_arena *a,
                        struct mk_fault *reterr)
{
    const struct mk_id id = offer_shuffled_id(&by->deployment, slot, nonce);
    struct lattice_label label = {by->deployment, .slot = slot};
    struct offer_shuffled bid = {*nonce};
    struct mk_buf order = {0};
    int rv;

    memcpy(label.who.b, id.b, sizeof id.b);
    rv = bid_seal_both(&bid.sealed, by, label, offer_shuffled_room(by->content, payload), offered,
                       bundle, a, reterr);
    if (rv != 0)
        return rv;
    mk_buf_put(&order, bid_shuffled_mark, sizeof bid_shuffled_mark);
    mk_encode(&order, &offer_shuffled_type, &bid);
    *ret = mk_arena_keep_bytes(a, &order);
    return 0;
}

bool offer_shuffled_read(struct offer_shuffled *ret, struct mk_bytes order)
{
    const size_t n = sizeof bid_shuffled_mark;

    return order.n > n && memcmp(order.p, bid_shuffled_mark, n) == 0 &&
           mk_decode(ret, &offer_shuffled_type, MK_BYTES(order.p + n, order.n - n), NULL, NULL) ==
               0;
}
