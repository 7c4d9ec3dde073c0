/* keystore.c - Ethereum's encrypted keystores (EIP-2335). */
#include "signer/ethereum/eth2.h"
#include "web/reader.h"
#include "threshold/threshold.h"

#include <string.h>
#include <utf8proc.h>

#define KEYSTORE_VERSION 4u
#define KEYSTORE_AES_KEY_LEN 16u

static bool keystore_says(struct web_reader *j, const json_t *o, const char *key, const char *value)
{
    return mk_str_is(web_read_text(j, o, key), value);
}

static void keystore_read_kdf(struct web_reader *j, struct signer_keystore *ret, const json_t *kdf)
{
    const json_t *params = web_read_object(j, kdf, "params");

    ret->salt = web_read_hex(j, params, "salt");
    if (keystore_says(j, kdf, "function", "scrypt")) {
        ret->n = web_read_number(j, params, "n");
        ret->r = web_read_number(j, params, "r");
        ret->p = web_read_number(j, params, "p");
    } else if (keystore_says(j, kdf, "function", "pbkdf2") &&
               keystore_says(j, params, "prf", "hmac-sha256")) {
        ret->rounds = web_read_number(j, params, "c");
    } else {
        web_reader_fail(j, "kdf", "it must be scrypt, or pbkdf2 with hmac-sha256");
    }
}

int signer_keystore_parse(struct signer_keystore *ret, struct mk_bytes json, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    const json_t *crypto, *checksum, *cipher;
    struct web_reader j;

    *ret = (struct signer_keystore){0};
    web_reader_open(&j, json, a);
    if (web_read_number(&j, j.root, "version") != KEYSTORE_VERSION)
        web_reader_fail(&j, "version", "it must be 4, a keystore of EIP-2335");
    if (web_has(j.root, "pubkey"))
        ret->key = web_read_hex(&j, j.root, "pubkey");
    crypto = web_read_object(&j, j.root, "crypto");
    keystore_read_kdf(&j, ret, web_read_object(&j, crypto, "kdf"));
    checksum = web_read_object(&j, crypto, "checksum");
    cipher = web_read_object(&j, crypto, "cipher");
    if (!keystore_says(&j, checksum, "function", "sha256") ||
        !keystore_says(&j, cipher, "function", "aes-128-ctr"))
        web_reader_fail(&j, "function", "the checksum must be sha256 and the cipher aes-128-ctr");
    web_read_fixed(&j, ret->checksum, sizeof ret->checksum, checksum, "message");
    web_read_fixed(&j, ret->encrypted, sizeof ret->encrypted, cipher, "message");
    web_read_fixed(&j, ret->iv, sizeof ret->iv, web_read_object(&j, cipher, "params"), "iv");
    return web_reader_close(&j, reterr);
}

/* Appends the password as the standard hashes it: in NFKD form, without control characters. */
static int keystore_normalize(struct mk_buf *out, struct mk_bytes password)
{
    const utf8proc_option_t nfkd = UTF8PROC_STABLE | UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT;
    utf8proc_ssize_t n =
        utf8proc_decompose(password.p, (utf8proc_ssize_t)password.n, NULL, 0, nfkd);
    utf8proc_int32_t *points;
    size_t size = (size_t)(n + 1) * sizeof *points;

    if (n < 0)
        return MK_EMALFORMED;
    points = mk_alloc(size);
    mk_buf_reserve(out, size);
    utf8proc_decompose(password.p, (utf8proc_ssize_t)password.n, points, n, nfkd);
    for (utf8proc_ssize_t i = 0; i < n; i++)
        if (utf8proc_category(points[i]) != UTF8PROC_CATEGORY_CC)
            out->n += (size_t)utf8proc_encode_char(points[i], out->p + out->n);
    mk_wipe(points, size);
    mk_free(points);
    return 0;
}

static int keystore_derive(const struct signer_keystore *k, uint8_t ret[32],
                           struct mk_bytes password)
{
    struct mk_buf normal = {0};
    int rv = keystore_normalize(&normal, password);
    struct mk_str text = mk_buf_str(&normal);

    if (rv == 0)
        rv = k->rounds > 0 ? mk_pbkdf2_sha256(ret, text, k->salt, k->rounds)
                           : mk_scrypt(ret, text, k->salt, k->n, k->r, k->p);
    mk_buf_wipe(&normal);
    return rv;
}

static const char *keystore_hint(struct mk_bytes password)
{
    if (password.n == 0)
        return "; it is empty";
    return web_trim(password).n < password.n ? "; the blanks at its ends are part of it" : "";
}

int signer_keystore_open(const struct signer_keystore *k, uint8_t ret[32], struct mk_bytes password,
                         struct mk_fault *reterr)
{
    uint8_t joined[32 + sizeof k->encrypted]; /* the derived key, then the cipher text */
    uint8_t checksum[32];
    int rv = keystore_derive(k, joined, password);

    if (rv != 0)
        return mk_fault(reterr, rv, "kdf: its parameters are %s",
                        rv == MK_ELIMIT ? "too costly" : "invalid");
    memcpy(joined + 32, k->encrypted, sizeof k->encrypted);
    mk_sha256(checksum,
              MK_BYTES(joined + KEYSTORE_AES_KEY_LEN, sizeof joined - KEYSTORE_AES_KEY_LEN));
    if (mk_secret_eq(checksum, k->checksum, sizeof checksum)) {
        memcpy(ret, k->encrypted, sizeof k->encrypted);
        mk_aes128_ctr(ret, sizeof k->encrypted, joined, k->iv);
    } else {
        rv = mk_fault(reterr, MK_EREFUSED, "the password is wrong%s", keystore_hint(password));
    }
    mk_wipe(joined, sizeof joined);
    return rv;
}
