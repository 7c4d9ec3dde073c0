/* flashbots.c - see flashbots.h. */
#include "searcher/flashbots.h"
#include "atelier/executor.h"
#include "web/reader.h"

#include <string.h>

#define PARITY_OFFSET 27u
#define NO_REVERTS "a lattice takes a bundle whole or not at all"
#define NO_REFUNDS "the lattice's own rule divides what a bundle pays"

struct parser {
    struct web_reader json;
    uint64_t chain_id;
    struct searcher_request request;
    struct mk_bytes *txs;
    struct evm_word *orders;
    struct mk_buf hashes;
};

/** A number or a quantity; 0 if it is left out. */
static uint64_t flashbots_number(struct parser *p, const json_t *o, const char *key)
{
    uint64_t number = 0;

    if (web_has(o, key) && evm_json_get_u64(&number, json_object_get(o, key)) != 0)
        return web_read_number(&p->json, o, key);
    return number;
}

/** Refuses members that ask for what a lattice cannot do. Clients send them empty by default. */
static void flashbots_refuse(struct parser *p, const json_t *o, const char *const *keys,
                             const char *why)
{
    for (; *keys != NULL; keys++) {
        const json_t *j = json_object_get(o, *keys);
        uint64_t number = 1;

        /* A text that is no number counts as a value that is set. */
        (void)evm_json_get_u64(&number, j);
        if (json_array_size(j) > 0 || json_object_size(j) > 0 || json_is_true(j) ||
            json_number_value(j) != 0 || (json_string_length(j) > 0 && number != 0))
            web_reader_fail(&p->json, *keys, why);
    }
}

static const json_t *flashbots_items(struct parser *p, const json_t *o, const char *key)
{
    const json_t *list = web_read_list(&p->json, o, key);

    if (json_array_size(list) > ATELIER_BUNDLE_MAX)
        web_reader_fail(&p->json, key, "a bundle has at most 128");
    p->request.bundle.txs.v = p->txs =
        mk_arena_take(p->json.arena, ATELIER_BUNDLE_MAX * sizeof *p->txs);
    p->request.bundle.depends_on.v = p->orders =
        mk_arena_take(p->json.arena, ATELIER_BUNDLE_MAX * sizeof *p->orders);
    return p->json.failed ? NULL : list;
}

static void flashbots_add_tx(struct parser *p, const json_t *hex)
{
    struct atelier_entry entry;
    struct mk_bytes raw;

    if (!json_is_string(hex) ||
        web_unhex(&raw, mk_str_of(json_string_value(hex)), p->json.arena) != 0 ||
        !atelier_entry_decode(&entry, raw, p->chain_id)) {
        web_reader_fail(&p->json, "txs", "expected signed transactions of this chain");
        return;
    }
    p->txs[p->request.bundle.txs.n++] = raw;
    mk_buf_put(&p->hashes, &entry.hash, sizeof entry.hash);
}

static void flashbots_add_order(struct parser *p, const json_t *item)
{
    struct evm_word *hash = &p->orders[p->request.bundle.depends_on.n++];

    if (p->request.bundle.txs.n > 0)
        web_reader_fail(&p->json, "body",
                        "a bundle stands behind the orders, so hashes come first");
    web_read_fixed(&p->json, hash, sizeof *hash, item, "hash");
    mk_buf_put(&p->hashes, hash, sizeof *hash);
}

/** `uuid` is the older name. */
static const char *flashbots_name_key(const json_t *o)
{
    return web_has(o, "uuid") && !web_has(o, "replacementUuid") ? "uuid" : "replacementUuid";
}

static void flashbots_read_eth(struct parser *p, const json_t *o)
{
    const json_t *txs = flashbots_items(p, o, "txs");

    for (size_t i = 0; i < json_array_size(txs); i++)
        flashbots_add_tx(p, json_array_get(txs, i));
    flashbots_refuse(p, o, (const char *[]){"revertingTxHashes", "droppingTxHashes", NULL},
                     NO_REVERTS);
    flashbots_refuse(p, o,
                     (const char *[]){"refundPercent", "refundRecipient", "refundTxHashes",
                                      "refundIndex", "delayedRefund", NULL},
                     NO_REFUNDS);
    p->request.version = flashbots_number(p, o, "replacementNonce");
    p->request.first_block = flashbots_number(p, o, "blockNumber");
    p->request.min_time = flashbots_number(p, o, "minTimestamp");
    p->request.max_time = flashbots_number(p, o, "maxTimestamp");
}

/** Without transactions, a bundle that replaces another cancels it. */
static void flashbots_read_send(struct parser *p, const json_t *o)
{
    const json_t *txs = json_object_get(o, "txs");

    p->request.cancels = web_has(o, flashbots_name_key(o)) && json_array_size(txs) == 0 &&
                         (json_is_array(txs) || !web_has(o, "txs"));
    if (p->request.cancels)
        p->request.version = flashbots_number(p, o, "replacementNonce");
    else
        flashbots_read_eth(p, o);
}

static void flashbots_read_call(struct parser *p, const json_t *o)
{
    const char *state = json_string_value(json_object_get(o, "stateBlockNumber"));

    p->request.simulates = true;
    flashbots_read_eth(p, o);
    flashbots_refuse(
        p, o, (const char *[]){"timestamp", "coinbase", "baseFee", "gasLimit", "difficulty", NULL},
        "a bundle is simulated in the block that the lattice will build");
    if (state == NULL || strcmp(state, "latest") != 0)
        p->request.state_block = flashbots_number(p, o, "stateBlockNumber");
}

static void flashbots_read_mev(struct parser *p, const json_t *o)
{
    const json_t *body = flashbots_items(p, o, "body"),
                 *inclusion = json_object_get(o, "inclusion");

    if (!mk_str_is(web_read_text(&p->json, o, "version"), "v0.1"))
        web_reader_fail(&p->json, "version", "expected v0.1");
    for (size_t i = 0; i < json_array_size(body); i++) {
        const json_t *item = json_array_get(body, i);

        if (json_is_true(json_object_get(item, "canRevert")))
            web_reader_fail(&p->json, "canRevert", NO_REVERTS);
        else if (web_has(item, "bundle"))
            web_reader_fail(&p->json, "body", "bundles cannot be nested here");
        else if (web_has(item, "hash"))
            flashbots_add_order(p, item);
        else
            flashbots_add_tx(p, json_object_get(item, "tx"));
    }
    flashbots_refuse(p, json_object_get(o, "validity"),
                     (const char *[]){"refund", "refundConfig", NULL}, NO_REFUNDS);
    p->request.first_block = flashbots_number(p, inclusion, "block");
    p->request.last_block = flashbots_number(p, inclusion, "maxBlock");
}

static void flashbots_finish(struct parser *p, const json_t *o)
{
    struct searcher_request *r = &p->request;

    mk_keccak256(r->hash.b, mk_buf_bytes(&p->hashes));
    mk_buf_done(&p->hashes);
    r->name = mk_hash(MK_ID_BYTES(&r->hash));
    if (r->cancels || web_has(o, flashbots_name_key(o)))
        r->name = mk_id_of_text(web_read_text(&p->json, o, flashbots_name_key(o)));
    if (!r->cancels && r->bundle.txs.n == 0)
        web_reader_fail(&p->json, "txs", "a bundle needs a transaction");
    if (r->last_block == 0)
        r->last_block = r->first_block;
}

int searcher_request_parse(struct searcher_request *ret, const json_t *message, uint64_t chain_id,
                           struct mk_arena *a, struct mk_fault *reterr)
{
    const char *method = json_string_value(json_object_get(message, "method"));
    const json_t *o = json_array_get(json_object_get(message, "params"), 0);
    struct parser p = {{.arena = a}, chain_id};

    if (method == NULL)
        return mk_fault(reterr, message == NULL ? SEARCHER_RPC_PARSE : SEARCHER_RPC_INVALID,
                        "expected one JSON-RPC request");
    if (strcmp(method, "eth_sendBundle") == 0)
        flashbots_read_send(&p, o);
    else if (strcmp(method, "eth_callBundle") == 0)
        flashbots_read_call(&p, o);
    else if (strcmp(method, "mev_sendBundle") == 0)
        flashbots_read_mev(&p, o);
    else if (strcmp(method, "eth_cancelBundle") == 0)
        p.request.cancels = true;
    else
        return mk_fault(
            reterr, SEARCHER_RPC_NO_METHOD,
            "the methods are eth_sendBundle, eth_cancelBundle, eth_callBundle and mev_sendBundle");
    flashbots_finish(&p, o);
    if (web_reader_close(&p.json, reterr) != 0)
        return SEARCHER_RPC_PARAMS;
    *ret = p.request;
    return 0;
}

/** What is signed is the hex text of the body's hash, as a personal message (EIP-191). */
static struct evm_word flashbots_digest(struct mk_bytes body)
{
    struct mk_buf message = {0};
    struct evm_word hash;

    mk_keccak256(hash.b, body);
    mk_buf_printf(&message, "\031Ethereum Signed Message:\n%zu0x%s",
                  strlen("0x") + 2 * sizeof hash.b, MK_HEX(&hash));
    mk_keccak256(hash.b, mk_buf_bytes(&message));
    mk_buf_done(&message);
    return hash;
}

bool searcher_request_signer(struct evm_address *ret, struct mk_str header, struct mk_bytes body)
{
    const struct mk_str address = mk_str_cut(&header, ':');
    const struct evm_word digest = flashbots_digest(body);
    struct lattice_ecdsa signature;
    uint8_t *v = &signature.b[sizeof signature.b - 1];
    struct evm_address claimed;

    if (header.p == NULL || evm_unhex_exact(&claimed, sizeof claimed, address) != 0 ||
        evm_unhex_exact(&signature, sizeof signature, header) != 0)
        return false;
    if (*v < PARITY_OFFSET) /* as Go's clients send it */
        *v += PARITY_OFFSET;
    return mk_evm_recover(ret->b, digest.b, signature.b) == 0 && evm_address_eq(ret, &claimed);
}
