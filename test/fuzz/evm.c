/* evm.c - signed transactions, logs and ABI results: what decodes lies within its input, and a
 * transaction has one encoding. */
#include "targets.h"

#include "compute/rail.h"
#include "evm/block.h"
#include "feed/chain.h"

#include <mosaik/crypto.h>

static const struct evm_account signer = {{1}};

bool fuzz_evm_tx(const uint8_t *p, size_t n)
{
    struct evm_address sender, ours;
    struct mk_buf again = {0};
    struct mk_bytes content;
    struct evm_tx tx;

    if (evm_abi_get_dynamic(&content, MK_BYTES(p, n), 0, 1) == 0)
        FUZZ_CHECK(content.p + content.n <= p + n);
    if (compute_payment_decode(&(struct compute_payment){0}, MK_BYTES(p, n)) == 0)
        FUZZ_CHECK(n >= 7 * sizeof(struct evm_word));
    json_decref(evm_header_decode(MK_BYTES(p, n)));
    json_decref(evm_json_signed_tx(MK_BYTES(p, n)));
    if (evm_tx_decode(&tx, &sender, MK_BYTES(p, n), NULL) != 0)
        return false;
    evm_tx_sign(&again, &tx, &signer);
    mk_evm_address(ours.b, signer.key);
    FUZZ_CHECK(mk_bytes_eq(mk_buf_bytes(&again), MK_BYTES(p, n)) ==
               mk_bytes_eq(MK_ID_BYTES(&sender), MK_ID_BYTES(&ours)));
    mk_buf_done(&again);
    return true;
}

void fuzz_make_evm_tx(struct fuzz_random *r, struct mk_buf *out)
{
    static const uint8_t data[300], authorization[] = {0xda, 1, 0x94, [23] = 1, 1, 1, 1};
    struct evm_tx tx = {.type = (enum evm_tx_type)fuzz_below(r, 3)};

    tx.chain_id = fuzz_odd_number(r);
    tx.nonce = fuzz_odd_number(r);
    tx.max_fee = fuzz_odd_number(r);
    tx.value = tx.max_fee * tx.nonce;
    tx.creates = fuzz_below(r, 2) == 0;
    tx.data = MK_BYTES(data, fuzz_below(r, sizeof data));
    if (fuzz_below(r, 4) == 0) {
        tx.type = EVM_TX_SET_CODE;
        tx.creates = false;
        tx.authorizations = MK_BYTES(authorization, sizeof authorization);
    }
    evm_tx_sign(out, &tx, &signer);
}

/* A log that is read fits into a feed's record, unless its data is too long. */
bool fuzz_evm_log(const uint8_t *p, size_t n)
{
    json_t *j = json_loadb((const char *)p, n, 0, NULL);
    struct mk_arena arena = {0};
    struct feed_log log;
    const bool read = feed_log_read(&log, j, &arena);

    if (read && log.data.n <= FEED_BODY_MAX)
        FUZZ_CHECK(mk_validate(&feed_log_type, &log, NULL) == 0);
    json_decref(j);
    mk_arena_done(&arena);
    return read;
}

void fuzz_make_evm_log(struct fuzz_random *r, struct mk_buf *out)
{
    fuzz_put_json(
        r, out, "{'logIndex':'0x1f','transactionHash':$32,'address':$20,'data':$40,'topics':[$32");
    for (uint64_t more = fuzz_below(r, FEED_TOPICS_MAX); more > 0; more--)
        fuzz_put_json(r, out, ",$32");
    mk_buf_put_str(out, "]}");
}
