/* json.c - values as a node's JSON has them (rpc.h). */
#include "evm/rpc.h"
#include "web/json.h"

#include <inttypes.h>
#include <string.h>

json_t *evm_json_data(struct mk_bytes data)
{
    struct mk_buf text = {0};

    mk_buf_put_str(&text, "0x");
    mk_buf_put_hex(&text, data.p, data.n);
    return web_json_string(&text);
}

json_t *evm_json_address(const struct evm_address *a)
{
    return evm_json_data(MK_ID_BYTES(a));
}

json_t *evm_json_quantity(mk_u128_d number)
{
    if (number <= UINT64_MAX)
        return json_sprintf("0x%" PRIx64, (uint64_t)number);
    return json_sprintf("0x%" PRIx64 "%016" PRIx64, (uint64_t)(number >> 64), (uint64_t)number);
}

json_t *evm_json_decimal(mk_u128_d number)
{
    char text[EVM_AMOUNT_TEXT];

    return json_string(evm_wei_text(number, text));
}

json_t *evm_json_block(const struct evm_word *hash)
{
    return json_pack("{so}", "blockHash", evm_json_data(MK_ID_BYTES(hash)));
}

json_t *evm_json_call(const struct evm_address *to, const char *signature,
                      const struct evm_abi *args, size_t n)
{
    struct mk_buf data = {0};
    json_t *params;

    evm_abi_call(&data, signature, args, n);
    params = json_pack("[{soso}s]", "to", evm_json_address(to), "data",
                       evm_json_data(mk_buf_bytes(&data)), "latest");
    mk_buf_done(&data);
    return params;
}

int evm_json_get_data(struct mk_buf *out, const json_t *j)
{
    return json_is_string(j) ? evm_unhex(out, web_str(j)) : MK_EMALFORMED;
}

int evm_json_get_exact(void *ret, size_t n, const json_t *j)
{
    return json_is_string(j) ? evm_unhex_exact(ret, n, web_str(j)) : MK_EMALFORMED;
}

int evm_json_get_word(struct evm_word *ret, const json_t *j)
{
    struct mk_str text = web_str(j);
    struct evm_word word;
    char padded[2 * sizeof word.b];

    if (text.n <= 2 || text.n - 2 > sizeof padded || memcmp(text.p, "0x", 2) != 0)
        return MK_EMALFORMED;
    memset(padded, '0', sizeof padded);
    memcpy(padded + sizeof padded - (text.n - 2), text.p + 2, text.n - 2);
    if (mk_unhex(word.b, sizeof word.b, padded, sizeof padded) != 0)
        return MK_EMALFORMED;
    *ret = word;
    return 0;
}

int evm_json_get_quantity(mk_u128_d *ret, const json_t *j)
{
    struct evm_word word;

    return evm_json_get_word(&word, j) == 0 && evm_word_number(ret, &word) == 0 ? 0 : MK_EMALFORMED;
}

int evm_json_get_decimal(mk_u128_d *ret, const json_t *j)
{
    const struct mk_str text = web_str(j);
    mk_u128_d number = 0;

    if (text.n == 0)
        return MK_EMALFORMED;
    for (size_t i = 0; i < text.n; i++) {
        const unsigned digit = (unsigned)(text.p[i] - '0');

        if (digit > 9 || number > (~(mk_u128_d)0 - digit) / 10)
            return MK_EMALFORMED;
        number = 10 * number + digit;
    }
    *ret = number;
    return 0;
}

int evm_json_get_u64(uint64_t *ret, const json_t *j)
{
    mk_u128_d number;

    if (evm_json_get_quantity(&number, j) != 0 || number > UINT64_MAX)
        return MK_EMALFORMED;
    *ret = (uint64_t)number;
    return 0;
}

void evm_json_put(struct mk_buf *out, json_t *j)
{
    web_put(out, j);
}
