/* searcher.c - what a searcher reads from others: views, answers, past swaps, bundles and reverts.
 * A view or an answer that is accepted is written and read back, and the reference decides on any
 * view.
 */
#include "targets.h"

#include "searcher/calls.h"
#include "searcher/flashbots.h"
#include "searcher/lines.h"
#include "searcher/swaps.h"

#define SLOT 7u
#define CHAIN 1u

static bool searcher_fuzz_lines(struct mk_str line, struct mk_arena *a)
{
    struct mk_buf again = {0}, answered = {0};
    struct searcher_view view = {SLOT};
    struct searcher_answer answer;
    bool accepted = true;

    if (searcher_view_parse(&view, line, a, NULL) == 0) {
        searcher_view_put(&again, &view);
        FUZZ_CHECK(searcher_view_parse(&view, mk_buf_str(&again), a, NULL) == 0);
        searcher_policy_ask(&(struct searcher_policy){searcher_two_pools}, &answered, &view);
    } else if (searcher_answer_parse(&answer, SLOT, line, a, NULL) == 0) {
        searcher_answer_put(&answered, SLOT, &answer);
    } else {
        accepted = false;
    }
    FUZZ_CHECK(!accepted ||
               searcher_answer_parse(&answer, view.slot, mk_buf_str(&answered), a, NULL) == 0);
    mk_buf_done(&again);
    mk_buf_done(&answered);
    return accepted;
}

static void searcher_fuzz_token(struct searcher_replay *r, const struct searcher_hindsight *h)
{
    (void)r;
    FUZZ_CHECK(h->at_end <= h->best.y - h->best.x);
}

bool fuzz_searcher(const uint8_t *p, size_t n)
{
    const struct mk_str text = {(const char *)p, n};
    struct searcher_request request;
    struct mk_arena arena = {0};
    struct evm_address signer;
    struct web_reader j;
    bool accepted = searcher_fuzz_lines(text, &arena);

    FUZZ_CHECK(!searcher_request_signer(&signer, text, MK_BYTES(p, n)));
    web_reader_open(&j, MK_BYTES(p, n), &arena);
    searcher_revert_of(j.root);
    accepted |= searcher_request_parse(&request, j.root, CHAIN, &arena, NULL) == 0;
    searcher_replay_block(&(struct searcher_replay){.token = searcher_fuzz_token}, &j);
    accepted |= web_reader_close(&j, NULL) == 0;
    mk_arena_done(&arena);
    return accepted;
}

static void searcher_make_line(struct fuzz_random *r, struct mk_buf *out)
{
    const struct searcher_pool pools[] = {{{1}, {3}, fuzz_u64(r), fuzz_u64(r), 30},
                                          {{2}, {3}, fuzz_u64(r), fuzz_u64(r), 5}};
    const struct searcher_order order = {{4}, (const uint16_t[]){1}, 1};
    struct searcher_view v = {SLOT,          .pools = pools,         .n_pools = 2, .orders = &order,
                              .n_orders = 1, .terms.share_bps = 9000};

    v.desk.some = fuzz_u64(r) % 2;
    v.desk.v =
        (struct searcher_desk){{{3}}, 6, fuzz_u64(r), fuzz_u64(r), {fuzz_u64(r), 8}, 10, 20, 1000};
    if (fuzz_u64(r) % 2)
        searcher_view_put(out, &v);
    else
        searcher_policy_ask(&(struct searcher_policy){searcher_two_pools}, out, &v);
}

static void searcher_make_request(struct fuzz_random *r, struct mk_buf *out)
{
    struct mk_arena arena = {0};
    json_t *tx = evm_json_data(evm_tx_signed(&(struct evm_tx){EVM_TX_DYNAMIC_FEE, CHAIN},
                                             &(struct evm_account){{1}}, &arena));

    if (fuzz_u64(r) % 2)
        evm_json_put(out, json_pack("{sss[{s[o]ss}]}", "method",
                                    fuzz_u64(r) % 2 ? "eth_sendBundle" : "eth_callBundle", "params",
                                    "txs", tx, "blockNumber", "0x1"));
    else
        evm_json_put(out, json_pack("{sss[{sss[{so}]}]}", "method", "mev_sendBundle", "params",
                                    "version", "v0.1", "body", "tx", tx));
    mk_arena_done(&arena);
}

static void searcher_make_block(struct fuzz_random *r, struct mk_buf *out)
{
    mk_buf_put_str(out, "{\"block\":1,\"swaps\":[");
    for (unsigned i = 0; i < 2; i++)
        mk_buf_printf(
            out,
            "{\"tx\":\"%064u\",\"pair\":\"%040u\",\"token0\":\"%040u\",\"token1\":\"%040u\","
            "\"reserve0\":900,\"reserve1\":800,\"balance0_after\":%u,\"balance1_after\":700}%s",
            i, i, 0, 1, (uint32_t)fuzz_u64(r), i == 0 ? "," : "]}");
}

void fuzz_make_searcher(struct fuzz_random *r, struct mk_buf *out)
{
    static void (*const makers[])(struct fuzz_random *, struct mk_buf *) = {
        searcher_make_line, searcher_make_request, searcher_make_block};

    makers[fuzz_u64(r) % (sizeof makers / sizeof makers[0])](r, out);
}
