/* values.c - hex, addresses, words and account keys as people and nodes write them. */
#include "evm/evm.h"

#include "web/text.h"

#include <ctype.h>
#include <mosaik/crypto.h>
#include <string.h>

#define ETHER_DECIMALS 18u

static struct mk_str values_digits(struct mk_str text)
{
    if (text.n >= 2 && text.p[0] == '0' && (text.p[1] == 'x' || text.p[1] == 'X'))
        return (struct mk_str){text.p + 2, text.n - 2};
    return text;
}

int evm_unhex_exact(void *ret, size_t n, struct mk_str text)
{
    struct mk_str digits = values_digits(text);

    return mk_unhex(ret, n, digits.p, digits.n);
}

int evm_unhex(struct mk_buf *out, struct mk_str text)
{
    size_t n = values_digits(text).n / 2;
    int rv;

    mk_buf_reserve(out, n + 1);
    rv = evm_unhex_exact(out->p + out->n, n, text);
    if (rv == 0)
        out->n += n;
    return rv;
}

const char *evm_address_text(const struct evm_address *a, char out[EVM_ADDRESS_TEXT])
{
    char *digits = out + 2;
    uint8_t hash[32];

    memcpy(out, "0x", 2);
    mk_hex(digits, a->b, sizeof a->b);
    mk_keccak256(hash, MK_BYTES(digits, 2 * sizeof a->b));
    for (size_t i = 0; i < 2 * sizeof a->b; i++) {
        if ((hash[i / 2] & (i % 2 == 0 ? 0x80 : 0x08)) != 0)
            digits[i] = (char)toupper(digits[i]);
    }
    return out;
}

int evm_address_parse(struct evm_address *ret, struct mk_str text, struct mk_fault *reterr)
{
    struct mk_str digits = values_digits(text);
    bool lower = false, upper = false;
    char checked[EVM_ADDRESS_TEXT];
    struct evm_address a;

    if (evm_unhex_exact(a.b, sizeof a.b, text) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "an address is 0x and 40 hex digits");
    for (size_t i = 0; i < digits.n; i++) {
        lower |= islower(digits.p[i]) != 0;
        upper |= isupper(digits.p[i]) != 0;
    }
    if (lower && upper && !mk_str_is(digits, evm_address_text(&a, checked) + 2))
        return mk_fault(reterr, MK_EMALFORMED, "%.*s fails its checksum (EIP-55); is it mistyped?",
                        (int)text.n, text.p);
    *ret = a;
    return 0;
}

struct evm_word evm_keccak(struct mk_bytes bytes)
{
    struct evm_word hash;

    mk_keccak256(hash.b, bytes);
    return hash;
}

struct evm_word evm_word_of(mk_u128_d number)
{
    struct evm_word w = {{0}};

    for (size_t i = sizeof w.b; number != 0; number >>= 8)
        w.b[--i] = (uint8_t)number;
    return w;
}

int evm_word_number(mk_u128_d *ret, const struct evm_word *w)
{
    mk_u128_d number = 0;

    for (size_t i = 0; i < sizeof w->b; i++) {
        if (i < sizeof w->b - sizeof number && w->b[i] != 0)
            return MK_ELIMIT;
        number = number << 8 | w->b[i];
    }
    *ret = number;
    return 0;
}

int evm_account_parse(struct evm_account *ret, struct mk_bytes file, struct mk_fault *reterr)
{
    struct evm_account a;
    int rv = 0;

    if (evm_unhex_exact(a.key, sizeof a.key, web_trim(file)) != 0 ||
        mk_evm_address(a.address.b, a.key) != 0)
        rv = mk_fault(reterr, MK_EMALFORMED,
                      "an account file is UTF-8 text with a secp256k1 key of 64 hex digits; "
                      "`coalition account new FILE` makes one");
    else
        *ret = a;
    mk_wipe(&a, sizeof a);
    return rv;
}

bool evm_address_eq(const struct evm_address *a, const struct evm_address *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

bool evm_word_eq(const struct evm_word *a, const struct evm_word *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

static const char *values_decimal(evm_wei amount, unsigned decimals, char out[EVM_AMOUNT_TEXT])
{
    char *at = out + EVM_AMOUNT_TEXT;

    *--at = 0;
    for (; decimals > 0 && amount % 10 == 0; decimals--)
        amount /= 10;
    for (unsigned i = 0; amount > 0 || i <= decimals; i++, amount /= 10) {
        if (i == decimals && i > 0)
            *--at = '.';
        *--at = (char)('0' + amount % 10);
    }
    return at;
}

const char *evm_wei_text(evm_wei amount, char out[EVM_AMOUNT_TEXT])
{
    return values_decimal(amount, 0, out);
}

const char *evm_ether_text(evm_wei amount, char out[EVM_AMOUNT_TEXT])
{
    return values_decimal(amount, ETHER_DECIMALS, out);
}
