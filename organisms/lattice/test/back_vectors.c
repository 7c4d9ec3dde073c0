/* back_vectors.c - the sections of lattice.json for atelier, relay and tally. */
#include "judge.h"

#include "atelier/internal.h"
#include "relay/boost.h"
#include "tally/internal.h"

#define DATUM(token, v, key) (*(token##_d *)judge_datum(j, v, key, &token##_type))

static void back_arrange(struct judge *j, json_t *c)
{
    const size_t n = json_array_size(judge_list(j, c, "txs"));
    struct atelier_entry *v = mk_arena_take(judge_arena(j), n * sizeof *v);

    for (size_t i = 0; i < n; i++) {
        json_t *tx = judge_item(j, c, "txs", i);

        v[i] = (struct atelier_entry){
            DATUM(lattice_hash, tx, "hash"), DATUM(lattice_address, tx, "sender"),
            .nonce = DATUM(mk_u64, tx, "nonce"), .priority = DATUM(mk_u128, tx, "priority")};
    }
    atelier_arrange(v, n);
    if (json_array_size(judge_list(j, c, "order")) != n)
        judge_stop(j, c, "order", "it has another length");
    for (size_t i = 0; i < n; i++)
        judge_same_bytes(j, judge_item(j, c, "order", i), NULL, MK_ID_BYTES(&v[i].hash));
}
JUDGE_SECTION("arrange", "txs", back_arrange)

static void back_split(struct judge *j, json_t *c)
{
    const struct atelier_content content = {.payer = DATUM(mk_bool, c, "payer"),
                                            .flow_bps = DATUM(mk_u16, c, "flow_bps"),
                                            .builder_bps = DATUM(mk_u16, c, "builder_bps")};
    const struct tally_seen seen = {.earned = DATUM(mk_u128, c, "seen"),
                                    .fees = DATUM(tally_fees, c, "fees"),
                                    .builder = DATUM(lattice_address, c, "builder_address")};
    struct atelier_candidate got = {.block.some = content.payer,
                                    .orders = DATUM(atelier_orders, c, "orders"),
                                    .bid = DATUM(mk_opt_id, c, "bid"),
                                    .payee = DATUM(lattice_address, c, "payee")};
    struct mk_buf *ours = judge_buf(j), *theirs = judge_buf(j);
    struct tally_payments payments;

    atelier_split(&got, &content, DATUM(mk_u128, c, "offered"), DATUM(mk_u128, c, "price"));
    if (content.payer)
        got.value = DATUM(mk_u128, c, "tail");
    judge_same_integer(j, c, "flow", (mk_i128_d)got.flow);
    judge_same_integer(j, c, "back", (mk_i128_d)got.back);
    judge_same_integer(j, c, "builder", (mk_i128_d)got.builder);
    judge_same_integer(j, c, "value", (mk_i128_d)got.value);
    judge_same_integer(j, c, "earned", (mk_i128_d)got.earned);
    if (tally_seen_check(&seen, &got, NULL) != 0)
        judge_stop(j, c, "seen", "tally refuses it");
    payments = tally_divide(&seen, &got, &DATUM(lattice_address, c, "proposer"), judge_arena(j));
    mk_print_json(ours, &tally_payments_type, &payments);
    mk_print_json(theirs, &tally_payments_type, &DATUM(tally_payments, c, "payments"));
    if (!mk_bytes_eq(mk_buf_bytes(ours), mk_buf_bytes(theirs)))
        judge_differs(j, c, "payments", "got %.*s", (int)ours->n, (const char *)ours->p);
}
JUDGE_SECTION("split", "flow_bps", back_split)

static void back_signer(struct judge *j, json_t *c, const char *address_key,
                        const struct evm_word *digest)
{
    struct lattice_ecdsa signature;
    struct evm_address address = {0};

    mk_evm_sign(signature.b, judge_fixed(j, c, "secret", 32), digest->b);
    /* A failure shows in the values that are judged. */
    (void)mk_evm_recover(address.b, digest->b, signature.b);
    judge_same_bytes(j, c, "signature", MK_ID_BYTES(&signature));
    judge_same_bytes(j, c, address_key, MK_ID_BYTES(&address));
}

static void back_refund(struct judge *j, json_t *c)
{
    const struct tally_content content = {.chain_id = DATUM(mk_u64, c, "chain_id"),
                                          .settlement = DATUM(lattice_address, c, "settlement")};
    const struct tally_refund refund = {DATUM(mk_u64, c, "slot"), DATUM(mk_u64, c, "number"),
                                        DATUM(lattice_hash, c, "block"),
                                        DATUM(tally_payments, c, "payments")};
    const struct evm_word digest = tally_refund_digest(&content, &refund);

    judge_same_bytes(j, c, "digest", MK_ID_BYTES(&digest));
    for (size_t i = 0; i < json_array_size(judge_list(j, c, "signers")); i++)
        back_signer(j, judge_item(j, c, "signers", i), "address", &digest);
}
JUDGE_SECTION("refund", "settlement", back_refund)

static void back_ack(struct judge *j, json_t *c)
{
    const struct relay_ack ack = {DATUM(mk_u64, c, "slot"), DATUM(lattice_address, c, "payee")};
    const struct evm_word digest =
        relay_ack_digest(DATUM(mk_u64, c, "chain_id"), &ack, judge_id(j, c, "candidate"));

    judge_same_bytes(j, c, "digest", MK_ID_BYTES(&digest));
    back_signer(j, c, "proposer", &digest);
}
JUDGE_SECTION("ack", "candidate", back_ack)

static void back_bid_trace(struct judge *j, json_t *c)
{
    const struct relay_roots r =
        relay_bid_trace_roots(&DATUM(relay_bid_trace, c, "message"), (struct relay_fork){0});

    judge_same_id(j, c, "root", r.trace);
    judge_same_id(j, c, "domain", r.domain);
    judge_same_id(j, c, "signing_root", r.signing);
}
JUDGE_SECTION("bid_trace", NULL, back_bid_trace)
