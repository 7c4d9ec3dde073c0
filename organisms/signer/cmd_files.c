/* cmd_files.c - the commands around files: keystores, interchange files, share files, node files.
 */
#include "compute/card.h"
#include "signer/commands.h"
#include "signer/driver.h"

#include <mosaik/files.h>
#include <string.h>

/* --- a whole key ------------------------------------------------------------------------------ */

static int files_password(struct coa_tool *t, struct mk_bytes *ret, const char *path)
{
    int status = coa_tool_read(t, path, true, ret);

    if (status != 0)
        return status;
    *ret = signer_password_of(*ret);
    if (!mk_utf8_valid(ret->p, ret->n) || memchr(ret->p, 0, ret->n) != NULL)
        return coa_tool_error(t, MK_EMALFORMED, "%s: save the password as UTF-8", path);
    return 0;
}

static int files_open_keystore(struct coa_tool *t, uint8_t ret[32], struct mk_bytes *ret_key,
                               const char *path, const char *password_path)
{
    struct mk_bytes json, password;
    struct signer_keystore store;
    struct mk_fault fault;
    int rv, status = coa_tool_read(t, path, false, &json);

    if (status == 0)
        status = files_password(t, &password, password_path);
    if (status != 0)
        return status;
    rv = signer_keystore_parse(&store, json, &t->arena, &fault);
    if (rv == 0)
        rv = signer_keystore_open(&store, ret, password, &fault);
    *ret_key = store.key;
    return rv == 0 ? 0 : coa_tool_error(t, rv, "%s: %s", path, fault.text);
}

static int files_open_raw(struct coa_tool *t, uint8_t ret[32], const char *path)
{
    struct mk_bytes text, raw = {0};
    struct mk_key key;
    int status = coa_tool_read(t, path, true, &text);

    if (status != 0)
        return status;
    if (mk_key_parse(&key, text, NULL) == 0)
        raw = MK_BYTES(key.secret, THRESHOLD_SCALAR_LEN);
    else if (threshold_unhex(&raw, threshold_trim(text), &t->arena) != 0 ||
             raw.n != THRESHOLD_SCALAR_LEN)
        return coa_tool_error(
            t, MK_EMALFORMED,
            "%s: expected 64 hex digits or a key file; a keystore needs --password-file", path);
    memcpy(ret, raw.p, raw.n);
    mk_wipe((void *)raw.p, raw.n);
    return 0;
}

/* An Ed25519 key is a seed, which gives the same scalar as for X25519. */
static void files_expand_seed(struct mk_scalar *ret, const uint8_t seed[32])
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
    int status = password != NULL ? files_open_keystore(s->tool, raw, ret_key, path, password)
                                  : files_open_raw(s->tool, raw, path);

    if (status == 0 && s->key.suite == &mk_ed25519)
        files_expand_seed(ret, raw);
    else if (status == 0 && (mk_secret_eq(raw, MK_ZERO_ID.b, sizeof raw) ||
                             mk_scalar_decode(s->key.suite, ret, raw) != 0))
        status =
            coa_tool_error(s->tool, MK_EMALFORMED, "%s: it is no secret key of this scheme", path);
    mk_wipe(raw, sizeof raw);
    return status;
}

/* --- interchange ------------------------------------------------------------------------------ */

static int files_open_validator(struct coa_tool *t, struct signer_session **ret)
{
    int status = signer_session_open(t, ret, coa_tool_word(t, "ORGANISM", 0));

    if (status == 0 && (*ret)->key.type != SIGNER_ETH2)
        return coa_tool_error(t, MK_EINVALID, "%s: only a signer of eth2-validator.v1 has a guard",
                              (*ret)->path);
    return status;
}

int signer_cmd_interchange_import(struct coa_tool *t)
{
    struct signer_order order = {.tag = signer_order_Guard};
    const char *path = coa_tool_word(t, "JSON", 0);
    struct signer_session *s;
    struct mk_fault fault;
    struct mk_bytes json;
    int rv, status = files_open_validator(t, &s);

    if (status == 0)
        status = coa_tool_read(t, path, false, &json);
    if (status != 0)
        return status;
    rv = signer_interchange_parse(&order.u.guard, json, &s->key.content.chain.v, s->key.content.key,
                                  &fault);
    if (rv != 0)
        return coa_tool_error(t, rv, "%s: %s", path, fault.text);
    status = signer_session_await(s, NULL, "the committee");
    if (status == 0)
        status = signer_session_order(s, order, NULL);
    if (status == 0)
        coa_tool_say(t, &signer_maxima_type, &order.u.guard);
    return status;
}

int signer_cmd_interchange_export(struct coa_tool *t)
{
    struct signer_census legacy;
    struct signer_session *s;
    struct mk_buf json = {0};
    int status = files_open_validator(t, &s);

    if (status == 0)
        status = signer_session_legacy(s, &legacy);
    if (status != 0)
        return status;
    signer_interchange_print(&json, &legacy.guard.highest, &s->key.content.chain.v,
                             s->key.content.key);
    status = coa_tool_write(t, coa_tool_word(t, "JSON", 0), false, mk_buf_bytes(&json));
    if (status == 0)
        coa_tool_say(t, &signer_maxima_type, &legacy.guard.highest);
    mk_buf_done(&json);
    return status;
}

/* --- share files ------------------------------------------------------------------------------ */

/* Derives the master from the file of one of two options, or from the node's --key. */
static int files_derive(struct coa_tool *t, struct threshold_lock *io, const char *password_option,
                        const char *key_option)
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
        status = files_password(t, &secret, password);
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

static int files_open_share(struct coa_tool *t, struct threshold_shares *ret)
{
    const char *path = coa_tool_word(t, "SHARE", 0);
    struct threshold_lock lock;
    struct mk_fault fault;
    struct mk_bytes text;
    int rv, status = coa_tool_read(t, path, false, &text);

    if (status != 0)
        return status;
    rv = threshold_lock_parse(&lock, text, &fault);
    if (rv == 0 && (status = files_derive(t, &lock, "--password-file", "--key-file")) == 0)
        rv = threshold_shares_open(&lock, ret, text, &fault);
    mk_wipe(&lock, sizeof lock);
    return rv == 0 ? status : coa_tool_error(t, rv, "%s: %s", path, fault.text);
}

MK_SEQ_DECLARE(signer_epochs, mk_u64)
MK_SEQ_DEFINE(signer_epochs, mk_u64, THRESHOLD_HELD_MAX, 0)
#define FILES_SHARE_TABLE(F, S) \
    F(S, mk_id, deployment)     \
    F(S, signer_scheme, scheme) \
    F(S, signer_value, key)     \
    F(S, signer_epochs, epochs) \
    F(S, mk_bool, ceremony)
MK_STRUCT_DECLARE(signer_share_facts, FILES_SHARE_TABLE)
MK_STRUCT_DEFINE(signer_share_facts, "SignerShareFacts", FILES_SHARE_TABLE)

int signer_cmd_share_show(struct coa_tool *t)
{
    uint64_t epochs[THRESHOLD_HELD_MAX];
    struct threshold_shares s = {0};
    int status = files_open_share(t, &s);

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

static int files_lock_anew(struct coa_tool *t, struct mk_env *loop,
                           const struct threshold_share_file *file)
{
    struct threshold_lock lock = {0};
    struct mk_buf line = {0};
    struct mk_fault fault;
    uint8_t fresh[32];
    int status;

    if (coa_tool_word(t, "--new-password-file", 0) != NULL)
        lock = (struct threshold_lock){THRESHOLD_ARGON2_KIB, THRESHOLD_ARGON2_PASSES};
    mk_entropy(loop, lock.salt, sizeof lock.salt);
    mk_entropy(loop, fresh, sizeof fresh);
    status = files_derive(t, &lock, "--new-password-file", "--new-key-file");
    if (status == 0) {
        threshold_shares_seal(&lock, &line, file, fresh);
        status = coa_tool_fail(t,
                               mk_files_write(loop, coa_tool_word(t, "SHARE", 0), MK_FILES_SECRET,
                                              mk_buf_bytes(&line), &fault),
                               &fault);
    }
    mk_wipe(&lock, sizeof lock);
    mk_buf_done(&line);
    return status;
}

int signer_cmd_share_passwd(struct coa_tool *t)
{
    struct threshold_shares shares;
    struct mk_env *loop;
    int status = coa_tool_loop(t, &loop);

    if (status == 0)
        status = files_open_share(t, &shares);
    if (status == 0)
        status = files_lock_anew(t, loop, &shares.file);
    mk_wipe(&shares, sizeof shares);
    return status;
}

/* --- a node's card ---------------------------------------------------------------------------- */

static const char *files_beside(struct coa_tool *t, const char *file, struct mk_str path)
{
    const char *slash = strrchr(file, '/');

    return mk_files_join(
        &t->arena,
        slash != NULL ? mk_arena_str(&t->arena, (struct mk_str){file, (size_t)(slash - file)}).p
                      : NULL,
        path);
}

static int files_read_key(struct coa_tool *t, struct mk_key *ret, const char *path)
{
    struct mk_fault fault;
    struct mk_bytes text;
    int status = coa_tool_read(t, path, true, &text);

    return status != 0 ? status : coa_tool_fail(t, mk_key_parse(ret, text, &fault), &fault);
}

/* The first `card` in a component's settings. Returns the file that states it, or NULL. */
static const char *files_find_terms(struct coa_tool *t, struct signer_terms *ret,
                                    const struct coa_node_file *node, const char *node_path)
{
    for (const struct coa_node_component *c = node->components;
         c < node->components + node->n_components; c++) {
        const char *path =
            c->settings.p != NULL ? files_beside(t, node_path, c->settings) : node_path;
        struct signer_settings settings;
        struct mk_bytes text;
        int rv = MK_ENOTFOUND;

        if (c->settings_table != NULL)
            rv = coa_read_tree(&settings, &signer_service.settings, c->settings_table, &t->arena,
                               NULL);
        else if (c->settings.p != NULL && coa_tool_read(t, path, false, &text) == 0)
            rv = coa_read(&settings, &signer_service.settings, path, threshold_trim(text),
                          &t->arena, NULL);
        if (rv == 0 && settings.card.some) {
            *ret = settings.card.v;
            return path;
        }
    }
    return NULL;
}

static int files_publish_card(struct signer_session *s, const struct coa_node_file *node,
                              const char *node_path)
{
    struct signer_command c = {.tag = signer_command_Card};
    struct coa_tool *t = s->tool;
    struct signer_terms terms;
    const char *stated_in = files_find_terms(t, &terms, node, node_path);
    struct mk_key key = {0};
    int status;

    if (stated_in == NULL)
        return coa_tool_error(
            t, MK_EINVALID,
            "%s: no component has settings with card = { operator_key, fee_wei, capacity }",
            node_path);
    status = files_read_key(t, &key, files_beside(t, node_path, node->key));
    c.u.card = signer_card_of(&s->key, &terms, &key.peer, s->view.time_ms);
    if (status == 0)
        status = files_read_key(t, &key, files_beside(t, stated_in, terms.operator_key));
    if (status == 0) {
        c.u.card.operator= key.peer;
        compute_sign(&signer_card_type, &c.u.card, SIGNER_TAG_CARD, &s->key.deployment, &key);
        status = coa_tool_execute(t, s->bond, &signer_command_type, &c, NULL);
    }
    if (status == 0)
        coa_tool_say(t, &signer_card_type, &c.u.card);
    mk_key_done(&key);
    return status;
}

int signer_cmd_card(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "--node", 0);
    struct coa_node_file node = {0};
    struct signer_session *s;
    struct mk_fault fault;
    struct mk_bytes text;
    int status = coa_tool_read(t, path, false, &text);

    if (status == 0)
        status = coa_tool_fail(t, coa_node_file_parse(&node, path, text, &fault), &fault);
    if (status == 0)
        status = signer_session_begin(t, &s);
    if (status == 0)
        status = files_publish_card(s, &node, path);
    coa_node_file_done(&node);
    return status;
}
