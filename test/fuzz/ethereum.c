/* ethereum.c - what beacon and RPC nodes send to an oracle: light client messages, trie nodes, and
 * a pool's results and storage. */
#include "targets.h"

#include "chains/beacon.h"
#include "chains/pool.h"
#include "chains/proof.h"

#include <mosaik/crypto.h>

/* The SSZ of a Deneb bootstrap with 32 keys, in bytes. */
#define BOOTSTRAP_FIXED 1748u
#define BEACON_HEADER 112u
#define HEADER_FIXED 244u
#define PAYLOAD_BEFORE_EXTRA 436u
#define PAYLOAD_FIXED 584u
#define OFFSET 4u

static const struct chains_network deneb = {32, 8, 64, 6, .forks[CHAINS_DENEB] = {true}};

static void ethereum_put_noise(struct fuzz_random *r, struct mk_buf *out, size_t n)
{
    while (n-- > 0)
        mk_buf_put_u8(out, (uint8_t)fuzz_u64(r));
}

bool fuzz_light_client(const uint8_t *p, size_t n)
{
    static struct chains_store store;
    struct chains_network network;
    struct chains_update m;
    bool decoded = chains_network_parse(&network, MK_BYTES(p, n), NULL) == 0;
    json_t *j = NULL;

    j = web_parse(MK_BYTES(p, n), NULL);
    store.network = deneb;
    for (enum chains_message kind = CHAINS_BOOTSTRAP; kind <= CHAINS_UPDATE; kind++) {
        if (chains_message_of_json(&m, &deneb, kind, j, NULL) != 0 &&
            chains_message_of_ssz(&m, &deneb, kind, MK_BYTES(p, n), NULL) != 0)
            continue;
        decoded = true;
        FUZZ_CHECK(chains_store_update(&store, &m, UINT64_MAX, NULL) != 0); /* it has no keys */
    }
    json_decref(j);
    return decoded;
}

void fuzz_make_light_client(struct fuzz_random *r, struct mk_buf *out)
{
    mk_buf_put_u32le(out, BOOTSTRAP_FIXED);
    ethereum_put_noise(r, out, BOOTSTRAP_FIXED - OFFSET + BEACON_HEADER);
    mk_buf_put_u32le(out, HEADER_FIXED);
    ethereum_put_noise(r, out, HEADER_FIXED - BEACON_HEADER - OFFSET + PAYLOAD_BEFORE_EXTRA);
    mk_buf_put_u32le(out, PAYLOAD_FIXED);
    ethereum_put_noise(r, out, PAYLOAD_FIXED - PAYLOAD_BEFORE_EXTRA - OFFSET + fuzz_below(r, 33));
}

/* The input is a trie's root node, a call's result, and the words of a pool's slots. */
bool fuzz_pool(const uint8_t *p, size_t n)
{
    const struct sources_amm pool = {
        .protocol = {sources_protocol_UniswapV3, .u.uniswap_v3 = {INT32_MAX}}};
    struct mk_bytes input = MK_BYTES(p, n), value;
    struct chains_storage s = {0};
    struct sources_ratio price;
    struct evm_word root;

    chains_price_of_result(&price, &pool, input);
    do {
        /* What the input lacks stays zero. */
        for (; s.known < s.n; s.known++)
            (void)evm_abi_get(&s.values[s.known], input, s.known);
        chains_price_of_storage(&price, &pool, &s, 0);
    } while (s.known < s.n);
    mk_keccak256(root.b, input);
    if (chains_trie_get(&value, &root, MK_BYTES("", 0), &input, 1) != NULL)
        return false;
    FUZZ_CHECK(value.n == 0 || (value.p >= p && value.p + value.n <= p + n));
    return true;
}

void fuzz_make_pool(struct fuzz_random *r, struct mk_buf *out)
{
    uint8_t leaf_path[33] = {0x20};
    struct mk_buf value = {0};

    mk_keccak256(leaf_path + 1, MK_BYTES("", 0));
    ethereum_put_noise(r, &value, 1 + fuzz_below(r, CHAINS_SLOTS_MAX * sizeof(struct evm_word)));
    evm_rlp_put(out, MK_BYTES(leaf_path, sizeof leaf_path));
    evm_rlp_put(out, mk_buf_bytes(&value));
    evm_rlp_wrap(out, 0);
    mk_buf_done(&value);
}
