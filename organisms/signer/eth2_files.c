/* eth2_files.c - interchange files (EIP-3076) and keystores (EIP-2335). */
#include "signer/eth2.h"
#include "threshold/json.h"
#include "threshold/threshold.h"

#include <inttypes.h>
#include <string.h>

#define FILES_INTERCHANGE_VERSION 5u
#define FILES_KEYSTORE_VERSION 4u
#define FILES_AES_KEY_LEN 16u

static struct signer_opt_u64 files_number(struct threshold_json *j, const json_t *o,
                                          const char *key)
{
    return (struct signer_opt_u64){true, threshold_json_number(j, o, key)};
}

static void files_read_history(struct threshold_json *j, struct signer_guard *io,
                               const json_t *entry)
{
    const json_t *blocks = threshold_json_list(j, entry, "signed_blocks");
    const json_t *votes = threshold_json_list(j, entry, "signed_attestations");

    for (size_t i = 0; i < json_array_size(blocks); i++)
        signer_guard_raise(io, &(struct signer_maxima){
                                   .slot = files_number(j, json_array_get(blocks, i), "slot")});
    for (size_t i = 0; i < json_array_size(votes); i++) {
        const json_t *vote = json_array_get(votes, i);

        signer_guard_raise(
            io, &(struct signer_maxima){.source = files_number(j, vote, "source_epoch"),
                                        .target = files_number(j, vote, "target_epoch")});
    }
}

int signer_interchange_parse(struct signer_maxima *ret, struct mk_bytes json,
                             const struct mk_id *chain, struct mk_bytes key,
                             struct mk_fault *reterr)
{
    struct signer_guard guard = {0};
    struct mk_arena arena = {0};
    const json_t *metadata, *data;
    struct threshold_json j;
    struct mk_id stated;
    bool listed = false;

    threshold_json_open(&j, json, &arena);
    metadata = threshold_json_object(&j, j.root, "metadata");
    if (threshold_json_number(&j, metadata, "interchange_format_version") !=
        FILES_INTERCHANGE_VERSION)
        threshold_json_fail(&j, "interchange_format_version", "it must be 5");
    threshold_json_fixed(&j, &stated, sizeof stated, metadata, "genesis_validators_root");
    data = threshold_json_list(&j, j.root, "data");
    for (size_t i = 0; i < json_array_size(data); i++) {
        if (!mk_bytes_eq(key, threshold_json_hex(&j, json_array_get(data, i), "pubkey")))
            continue;
        files_read_history(&j, &guard, json_array_get(data, i));
        listed = true;
    }
    mk_arena_done(&arena);
    if (threshold_json_close(&j, reterr) != 0)
        return MK_EMALFORMED;
    if (!mk_id_eq(&stated, chain))
        return mk_fault(reterr, MK_EREFUSED,
                        "guard: its genesis_validators_root is another chain's");
    if (!listed)
        return mk_fault(reterr, MK_EREFUSED,
                        "guard: it has no entry for this key; one that never signed needs an entry "
                        "with empty lists");
    *ret = guard.highest;
    return 0;
}

void signer_interchange_print(struct mk_buf *out, const struct signer_maxima *m,
                              const struct mk_id *chain, struct mk_bytes key)
{
    struct mk_arena arena = {0};

    mk_buf_printf(out,
                  "{\"metadata\":{\"interchange_format_version\":\"%u\",\"genesis_validators_"
                  "root\":\"0x%s\"},",
                  FILES_INTERCHANGE_VERSION, threshold_hex(MK_ID_BYTES(chain), &arena));
    mk_buf_printf(out, "\"data\":[{\"pubkey\":\"0x%s\",\"signed_blocks\":[",
                  threshold_hex(key, &arena));
    if (m->slot.some)
        mk_buf_printf(out, "{\"slot\":\"%" PRIu64 "\"}", m->slot.v);
    mk_buf_put_str(out, "],\"signed_attestations\":[");
    if (m->source.some || m->target.some)
        mk_buf_printf(out, "{\"source_epoch\":\"%" PRIu64 "\",\"target_epoch\":\"%" PRIu64 "\"}",
                      m->source.v, m->target.v);
    mk_buf_put_str(out, "]}]}\n");
    mk_arena_done(&arena);
}

/* --- keystores -------------------------------------------------------------------------------- */

static bool files_says(struct threshold_json *j, const json_t *o, const char *key,
                       const char *value)
{
    return mk_str_is(threshold_json_text(j, o, key), value);
}

static void files_read_kdf(struct threshold_json *j, struct signer_keystore *ret, const json_t *kdf)
{
    const json_t *params = threshold_json_object(j, kdf, "params");

    ret->salt = threshold_json_hex(j, params, "salt");
    if (files_says(j, kdf, "function", "scrypt")) {
        ret->n = threshold_json_number(j, params, "n");
        ret->r = threshold_json_number(j, params, "r");
        ret->p = threshold_json_number(j, params, "p");
    } else if (files_says(j, kdf, "function", "pbkdf2") &&
               files_says(j, params, "prf", "hmac-sha256")) {
        ret->rounds = threshold_json_number(j, params, "c");
    } else {
        threshold_json_fail(j, "kdf", "it must be scrypt, or pbkdf2 with hmac-sha256");
    }
}

int signer_keystore_parse(struct signer_keystore *ret, struct mk_bytes json, struct mk_arena *a,
                          struct mk_fault *reterr)
{
    const json_t *crypto, *checksum, *cipher;
    struct threshold_json j;

    *ret = (struct signer_keystore){0};
    threshold_json_open(&j, json, a);
    if (threshold_json_number(&j, j.root, "version") != FILES_KEYSTORE_VERSION)
        threshold_json_fail(&j, "version", "it must be 4, a keystore of EIP-2335");
    if (threshold_json_has(j.root, "pubkey"))
        ret->key = threshold_json_hex(&j, j.root, "pubkey");
    crypto = threshold_json_object(&j, j.root, "crypto");
    files_read_kdf(&j, ret, threshold_json_object(&j, crypto, "kdf"));
    checksum = threshold_json_object(&j, crypto, "checksum");
    cipher = threshold_json_object(&j, crypto, "cipher");
    if (!files_says(&j, checksum, "function", "sha256") ||
        !files_says(&j, cipher, "function", "aes-128-ctr"))
        threshold_json_fail(&j, "function",
                            "the checksum must be sha256 and the cipher aes-128-ctr");
    threshold_json_fixed(&j, ret->checksum, sizeof ret->checksum, checksum, "message");
    threshold_json_fixed(&j, ret->encrypted, sizeof ret->encrypted, cipher, "message");
    threshold_json_fixed(&j, ret->iv, sizeof ret->iv, threshold_json_object(&j, cipher, "params"),
                         "iv");
    return threshold_json_close(&j, reterr);
}

/* The standard removes C0 and C1 controls and DEL from a password. */
static int files_derive(const struct signer_keystore *k, uint8_t ret[32], struct mk_bytes password)
{
    char *kept = mk_alloc(password.n + 1);
    struct mk_str text = {kept, 0};
    int rv;

    for (size_t i = 0; i < password.n; i++) {
        if (password.p[i] == 0xc2 && i + 1 < password.n && password.p[i + 1] < 0xa0)
            i++;
        else if (password.p[i] >= ' ' && password.p[i] != 0x7f)
            kept[text.n++] = (char)password.p[i];
    }
    rv = k->rounds > 0 ? mk_pbkdf2_sha256(ret, text, k->salt, k->rounds)
                       : mk_scrypt(ret, text, k->salt, k->n, k->r, k->p);
    mk_wipe(kept, text.n);
    mk_free(kept);
    return rv;
}

int signer_keystore_open(const struct signer_keystore *k, uint8_t ret[32], struct mk_bytes password,
                         struct mk_fault *reterr)
{
    uint8_t joined[32 + sizeof k->encrypted],
        checksum[32]; /* the derived key, then the cipher text */
    int rv = files_derive(k, joined, password);

    if (rv != 0)
        return mk_fault(reterr, rv, "kdf: its parameters are %s",
                        rv == MK_ELIMIT ? "too costly" : "invalid");
    memcpy(joined + 32, k->encrypted, sizeof k->encrypted);
    mk_sha256(checksum, MK_BYTES(joined + FILES_AES_KEY_LEN, sizeof joined - FILES_AES_KEY_LEN));
    if (mk_secret_eq(checksum, k->checksum, sizeof checksum)) {
        memcpy(ret, k->encrypted, sizeof k->encrypted);
        mk_aes128_ctr(ret, sizeof k->encrypted, joined, k->iv);
    } else {
        rv = mk_fault(
            reterr, MK_EREFUSED,
            "the password is wrong; one that is not ASCII must be saved in Unicode's NFKD form");
    }
    mk_wipe(joined, sizeof joined);
    return rv;
}
