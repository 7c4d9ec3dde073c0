/* cmd_secrets.c - opening the files that hold secrets: whole keys, keystores and share files. */
#include "signer/commands/commands.h"
#include "signer/driver/driver.h"

#include <mosaik/files.h>
#include <string.h>

/* --- a whole key ------------------------------------------------------------------------------ */

static int secrets_password(struct coa_tool *t, struct mk_bytes *ret, const char *path)
{
    int status = coa_tool_read(t, path, true, ret);

    if (status != 0)
        return status;
    *ret = signer_password_of(*ret);
    if (!mk_utf8_valid(ret->p, ret->n) || memchr(ret->p, 0, ret->n) != NULL)
        return coa_tool_error(t, MK_EMALFORMED, "%s: save the password as UTF-8", path);
    return 0;
}

static int secrets_open_keystore(struct coa_tool *t, uint8_t ret[32], struct mk_bytes *ret_key,
                                 const char *path, const char *password_path)
{
    struct mk_bytes json, password;
    struct signer_keystore store;
    struct mk_fault fault;
    int rv, status = coa_tool_read(t, path, false, &json);

    if (status == 0)
        status = secrets_password(t, &password, password_path);
    if (status != 0)
        return status;
    rv = signer_keystore_parse(&store, json, &t->arena, &fault);
    if (rv == 0)
        rv = signer_keystore_open(&store, ret, password, &fault);
    *ret_key = store.key;
    return rv == 0 ? 0 : coa_tool_error_from(t, rv, &fault, "%s: %s", path, fault.text);
}

static int secrets_open_raw(struct coa_tool *t, uint8_t ret[32], const char *path)
{
    struct mk_bytes text, raw = {0};
    struct mk_key key;
    int status = coa_tool_read(t, path, true, &text);

    if (status != 0)
        return status;
    if (mk_key_parse(&key, text, NULL) == 0)
        raw = MK_BYTES(key.secret, THRESHOLD_SCALAR_LEN);
    else if (web_unhex(&raw, web_trim(text), &t->arena) != 0 || raw.n != THRESHOLD_SCALAR_LEN)
        return coa_tool_error(
            t, MK_EMALFORMED,
            "%s: expected 64 hex digits or a key file; a keystore needs --password-file", path);
    memcpy(ret, raw.p, raw.n);
    mk_wipe((void *)raw.p, raw.n);
    return 0;
}

/* An Ed25519 key is a seed, which gives the same scalar as for X25519. */
static void secrets_expand_seed(struct mk_scalar *ret, const uint8_t seed[32])
{
    struct mk_key key;

    mk_key_from_seed(&key, seed);
    mk_x25519_of_key(ret->b, &key);
    mk_scalar_reduce(&mk_ed25519, ret, MK_ID_BYTES(ret));
    mk_key_done(&key);
}

int signer_read_secret(const struct signer_session *s, struct mk_scalar *ret,
                       struct mk_bytes *ret_key)
{
    const char *path = coa_tool_word(s->tool, "KEYSTORE", 0),
               *password = coa_tool_word(s->tool, "--password-file", 0);
    uint8_t raw[THRESHOLD_SCALAR_LEN];
    int status = password != NULL ? secrets_open_keystore(s->tool, raw, ret_key, path, password)
                                  : secrets_open_raw(s->tool, raw, path);

    if (status == 0 && s->key.suite == &mk_ed25519)
        secrets_expand_seed(ret, raw);
    else if (status == 0 && (mk_secret_eq(raw, MK_ZERO_ID.b, sizeof raw) ||
                             mk_scalar_decode(s->key.suite, ret, raw) != 0))
        status =
            coa_tool_error(s->tool, MK_EMALFORMED, "%s: it is no secret key of this scheme", path);
    mk_wipe(raw, sizeof raw);
    return status;
}

/* --- share files ------------------------------------------------------------------------------ */

/* Derives the master from the file of one of two options, or from the node's --key. */
static int secrets_derive(struct coa_tool *t, struct threshold_lock *io,
                          const char *password_option, const char *key_option)
{
    const char *password = coa_tool_word(t, password_option, 0),
               *key_file = coa_tool_word(t, key_option, 0);
    uint8_t derived[32];
    struct mk_bytes secret = {derived, sizeof derived};
    const struct mk_key *node;
    struct mk_fault fault;
    int status;

    if ((io->kib > 0) != (password != NULL))
        return coa_tool_misuse(t, "SHARE is locked with a %s", io->kib > 0 ? "password" : "key");
    if (password != NULL)
        status = secrets_password(t, &secret, password);
    else if (key_file != NULL)
        status = coa_tool_read(t, key_file, true, &secret);
    else if ((status = coa_tool_key(t, 0, &node)) == 0)
        mk_key_secret(node, SIGNER_VAULT_LABEL, 0, derived);
    if (status == 0 && (secret.n < (password != NULL ? 1 : SIGNER_KEY_FILE_MIN) ||
                        secret.n > SIGNER_SECRET_FILE_MAX))
        status = coa_tool_misuse(t, "a password has 1 to 4096 bytes, and a key file 16 to 4096");
    if (status == 0)
        status = coa_tool_fail(t, threshold_lock_derive(io, secret, &fault), &fault);
    mk_wipe(derived, sizeof derived);
    return status;
}

static int secrets_open_share(struct coa_tool *t, struct threshold_shares *ret)
{
    const char *path = coa_tool_word(t, "SHARE", 0);
    struct threshold_lock lock;
    struct mk_fault fault;
    struct mk_bytes text;
    int rv, status = coa_tool_read(t, path, false, &text);

    if (status != 0)
        return status;
    rv = threshold_lock_parse(&lock, text, &fault);
    if (rv == 0 && (status = secrets_derive(t, &lock, "--password-file", "--key-file")) == 0)
        rv = threshold_shares_open(&lock, ret, text, &fault);
    mk_wipe(&lock, sizeof lock);
    return rv == 0 ? status : coa_tool_error_from(t, rv, &fault, "%s: %s", path, fault.text);
}

MK_SEQ_DECLARE(signer_epochs, mk_u64)
MK_SEQ_DEFINE(signer_epochs, mk_u64, THRESHOLD_HELD_MAX, 0)
#define SECRETS_SHARE_TABLE(F, S) \
    F(S, mk_id, deployment)       \
    F(S, signer_scheme, scheme)   \
    F(S, signer_value, key)       \
    F(S, signer_epochs, epochs)   \
    F(S, mk_bool, ceremony)
MK_STRUCT_DECLARE(signer_share_facts, SECRETS_SHARE_TABLE)
MK_STRUCT_DEFINE(signer_share_facts, "SignerShareFacts", SECRETS_SHARE_TABLE)

int signer_cmd_share_show(struct coa_tool *t)
{
    uint64_t epochs[THRESHOLD_HELD_MAX];
    struct threshold_shares s = {0};
    int status = secrets_open_share(t, &s);

    for (size_t i = 0; i < THRESHOLD_HELD_MAX; i++)
        epochs[i] = s.held[i].epoch;
    if (status == 0)
        coa_tool_say(t, &signer_share_facts_type,
                     &(struct signer_share_facts){s.file.deployment,
                                                  s.file.scheme,
                                                  s.file.key,
                                                  {epochs, s.file.held.n},
                                                  s.file.work.some});
    mk_wipe(&s, sizeof s);
    return status;
}

static int secrets_lock_anew(struct coa_tool *t, const struct threshold_share_file *file)
{
    struct threshold_lock lock = {0};
    struct mk_buf line = {0};
    struct mk_fault fault;
    uint8_t fresh[32];
    int status;

    if (coa_tool_has(t, "--new-password-file"))
        lock = (struct threshold_lock){THRESHOLD_ARGON2_KIB, THRESHOLD_ARGON2_PASSES};
    mk_entropy(t->loop, lock.salt, sizeof lock.salt);
    mk_entropy(t->loop, fresh, sizeof fresh);
    status = secrets_derive(t, &lock, "--new-password-file", "--new-key-file");
    if (status == 0) {
        threshold_shares_seal(&lock, &line, file, fresh);
        status = coa_tool_fail(t,
                               mk_files_write(t->loop, coa_tool_word(t, "SHARE", 0),
                                              MK_FILES_SECRET, mk_buf_bytes(&line), &fault),
                               &fault);
    }
    mk_wipe(&lock, sizeof lock);
    mk_buf_done(&line);
    return status;
}

int signer_cmd_share_passwd(struct coa_tool *t)
{
    struct threshold_shares shares;
    int status = secrets_open_share(t, &shares);

    if (status == 0)
        status = secrets_lock_anew(t, &shares.file);
    mk_wipe(&shares, sizeof shares);
    return status;
}
