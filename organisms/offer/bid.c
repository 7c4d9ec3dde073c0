/* bid.c - see bid.h. */
#include "offer/bid.h"
#include "lattice/seal.h"
#include "threshold/threshold.h"

#include <mosaik/world.h>

#include <inttypes.h>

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
static struct mk_bytes bid_seal(const struct offer_bidder *by, uint8_t kind, uint64_t slot,
                                struct mk_buf *plain, struct mk_arena *a)
{
    const struct mk_peer *who =
        by->signer.key != NULL ? &by->signer.key->peer : mk_network_peer(by->signer.network);
    const struct lattice_label label = {by->deployment, kind, slot, *who};
    struct mk_bytes kept = {0};
    struct mk_buf sealed = {0};

    if (lattice_seal(by->loop, &sealed, &by->content->key.public, &label, mk_buf_bytes(plain)) == 0)
        kept = MK_BYTES(mk_arena_copy(a, sealed.p, sealed.n), sealed.n);
    mk_buf_done(&sealed);
    mk_buf_wipe(plain);
    return kept;
}

int offer_bid_make(struct offer_bid *ret, const struct offer_bidder *by, uint64_t slot,
                   uint64_t version, evm_wei offered, const struct offer_bundle *bundle,
                   struct mk_arena *a, struct mk_fault *reterr)
{
    struct offer_bid bid = {slot, version, {bundle != NULL}};
    struct mk_buf plain = {0};

    if (bundle != NULL) {
        if (!bid_takes_part(by->content, offered))
            return mk_fault(
                reterr, MK_EINVALID,
                "an offer must be above 0, at least the auction's reserve, and below 2^96 wei");
        if (lattice_pad(&plain, by->content->bundle_bytes, &offer_bundle_type, bundle) != 0)
            return mk_fault(reterr, MK_ELIMIT,
                            "the bundle has %zu bytes, and this auction takes %u",
                            mk_encoded_len(&offer_bundle_type, bundle),
                            by->content->bundle_bytes - LATTICE_PAD_MORE);
        bid.sealed.v.bundle = bid_seal(by, LATTICE_BUNDLE, slot, &plain, a);
        mk_buf_put_u64le(&plain, (uint64_t)offered);
        mk_buf_put_u64le(&plain, (uint64_t)(offered >> 64));
        bid.sealed.v.price = bid_seal(by, LATTICE_PRICE, slot, &plain, a);
    }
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
