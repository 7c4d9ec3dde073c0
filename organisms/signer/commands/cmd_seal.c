/* cmd_seal.c - `coalition seal`: sealing a credential to an image, and in the guest opening it and
 * deriving keys (image_keys.h). */
#include "credentials/core_files.h"
#include "signer/commands/commands.h"
#include "signer/images/image_keys.h"

#include <internal/output.h>
#include <mosaik/files.h>
#include <mosaik/pins.h>
#include <mosaik/sealed.h>
#include <mosaik/text.h>
#include <mosaik/world.h>
#include <stdio.h>

/* --- anywhere --------------------------------------------------------------------------------- */

/* The published.json in an image's folder, or else `to` itself. It is read to tell, because for
 * mk_files_exists() a path below a regular file is present. */
static const char *seal_find_published(struct coa_tool *t, const char *to)
{
    const char *inside = mk_files_join(&t->arena, to, MK_STR("published.json"));
    struct mk_buf text = {0};
    const int rv = mk_files_read(t->loop, &text, inside, 0, 1u << 20, NULL);

    mk_buf_done(&text);
    return rv == 0 ? inside : to;
}

static int seal_add_images(struct coa_tool *t, struct signer_image *images, size_t *io_n,
                           const char *to)
{
    const char *path = seal_find_published(t, to);
    struct mk_published *v = NULL;
    struct mk_fault fault;
    struct mk_bytes json;
    size_t n = 0;
    const int status = coa_tool_read(t, path, false, &json);

    if (status != 0)
        return status;
    mk_fault(&fault, 0, "it names no TDX image");
    if (mk_published_parse(&v, &n, &t->arena, json, &fault) != 0 || n == 0)
        return coa_tool_error_from(t, MK_EINVALID, &fault,
                                   "%s: %s; --to takes an image's folder or its published.json",
                                   path, fault.text);
    for (size_t i = 0; i < n; i++) {
        if (v[i].any || mk_measurements_unpinned(&v[i].pins) != NULL)
            return coa_tool_error(t, MK_EINVALID,
                                  "%s: entry %zu must state mr_td, rtmr1 and rtmr2, as `coalition "
                                  "image measure --published` does",
                                  path, i + 1);
        if (*io_n == SIGNER_SEALED_IMAGES_MAX)
            return coa_tool_misuse(t, "--to names more than %u images", SIGNER_SEALED_IMAGES_MAX);
        images[(*io_n)++] = signer_image_of(&v[i].pins);
    }
    return 0;
}

static int seal_check_signer(const struct signer_session *s)
{
    struct mk_fault fault;

    return coa_tool_fail(s->tool,
                         signer_image_keys_check(&s->key, s->path,
                                                 coa_tool_word(s->tool, "--signer-key", 0), &fault),
                         &fault);
}

/* Sealing cannot be undone outside the guest, so it must not replace the credential itself. */
static bool seal_may_replace(struct coa_tool *t, const char *path)
{
    struct mk_buf text = {0};
    const int rv = mk_files_read(t->loop, &text, path, 0, MK_SEALED_FILE_MAX, NULL);
    const bool sealed =
        mk_str_starts(mk_bytes_str(mk_without_bom(mk_buf_bytes(&text))), MK_SEALED_TAG);

    mk_buf_wipe(&text);
    return rv == MK_ENOTFOUND || sealed;
}

int signer_cmd_seal(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "FILE", 0), *out = coa_tool_word(t, "-o", 0);
    struct signer_image images[SIGNER_SEALED_IMAGES_MAX];
    struct signer_sealing sealing = {.images = images, .name = signer_sealed_name(out)};
    struct signer_session *s;
    struct mk_buf text = {0};
    struct mk_bytes secret;
    const char *signer = coa_tool_word(t, "--signer", 0);
    int status = coa_tool_has(t, "--expect") ? signer_session_open(t, &s, signer)
                                             : signer_session_read(t, &s, signer);

    broker_forbid_core_files();
    if (status == 0)
        status = seal_check_signer(s);
    for (unsigned i = 0; status == 0 && i < coa_tool_count(t, "--to"); i++)
        status = seal_add_images(t, images, &sealing.n_images, coa_tool_word(t, "--to", i));
    if (status == 0)
        status = coa_tool_read(t, path, false, &secret);
    if (status != 0)
        return status;
    if (secret.n == 0 || secret.n > SIGNER_SEALED_SECRET_MAX)
        return coa_tool_error(t, MK_EINVALID, "%s: a secret has 1 byte to 256 KiB", path);
    if (mk_str_is(sealing.name, "-") || mk_validate(&mk_text_type, &sealing.name, NULL) != 0)
        return coa_tool_misuse(t, "-o takes a file, with a name in UTF-8");
    if (!seal_may_replace(t, out))
        return coa_tool_error(t, MK_EINVALID, "%s exists and is not a sealed file; it stays", out);
    sealing.signer = &s->key;
    mk_entropy(t->loop, &sealing.key, sizeof sealing.key);
    signer_sealed_format(&text, &sealing, secret);
    mk_wipe(&sealing.key, sizeof sealing.key);
    return coa_tool_write(t, out, false, mk_arena_keep_bytes(&t->arena, &text));
}

static int seal_read(struct coa_tool *t, struct signer_sealed *ret)
{
    const char *path = coa_tool_word(t, "FILE", 0);
    struct mk_fault fault;
    struct mk_bytes text;
    const int status = coa_tool_read(t, path, false, &text);

    if (status != 0)
        return status;
    return coa_tool_fail(t, signer_sealed_parse(ret, path, text, &t->arena, &fault), &fault);
}

#define SEAL_SHOWN_TABLE(F, S) \
    F(S, mk_text, name)        \
    F(S, signer_value, signer) \
    F(S, mk_b48, mr_td)        \
    F(S, mk_b48, rtmr1)        \
    F(S, mk_b48, rtmr2)
MK_STRUCT_DECLARE(signer_sealed_facts, SEAL_SHOWN_TABLE)
MK_STRUCT_DEFINE(signer_sealed_facts, "SignerSealedFacts", SEAL_SHOWN_TABLE)

int signer_cmd_seal_show(struct coa_tool *t)
{
    struct signer_sealed file = {0};
    const int status = seal_read(t, &file);

    for (size_t i = 0; status == 0 && i < file.head.recipients.n; i++) {
        const struct signer_image *image = &file.head.recipients.v[i].image;

        coa_tool_say(t, &signer_sealed_facts_type,
                     &(struct signer_sealed_facts){file.head.name, file.head.signer, image->mr_td,
                                                   image->rtmr1, image->rtmr2});
    }
    return status;
}

/* --- in the guest ----------------------------------------------------------------------------- */

static void seal_tell(void *tool, const char *text)
{
    coa_tool_note(tool, "%s", text);
}

static int seal_open_signer(struct coa_tool *t, struct signer_session **ret)
{
    const int status = signer_session_open(t, ret, coa_tool_word(t, "--signer", 0));

    broker_forbid_core_files();
    return status != 0 ? status : seal_check_signer(*ret);
}

static int seal_derive(const struct signer_session *s, struct signer_derivation *ret,
                       struct signer_purpose purpose)
{
    struct coa_tool *t = s->tool;
    struct signer_client *client = NULL;
    struct mk_fault fault;
    int rv = signer_client_open(&client, t->loop, t->network, &s->file, &fault);

    *ret = (struct signer_derivation){{purpose}, 1, coa_tool_left_ms(t), seal_tell, t};
    if (rv == 0)
        rv = signer_derive_wait(client, t->loop, ret, &fault);
    signer_client_close(client);
    if (rv == MK_ENOTFOUND)
        return coa_tool_error_from(
            t, rv, &fault, "%s; run this in the guest, or give an emulator's --attest", fault.text);
    return coa_tool_fail(t, rv, &fault);
}

/* The secret's bytes exactly, which coa_tool_print() would end with a line break. */
static int seal_put(struct coa_tool *t, struct mk_bytes secret)
{
    if (coa_tool_has(t, "-o"))
        return coa_tool_write(t, coa_tool_word(t, "-o", 0), true, secret);
    if (fwrite(secret.p, 1, secret.n, stdout) != secret.n || fflush(stdout) != 0)
        return coa_tool_error(t, MK_EIO, "standard output cannot be written");
    return 0;
}

int signer_cmd_seal_open(struct coa_tool *t)
{
    const char *path = coa_tool_word(t, "FILE", 0);
    const struct mk_str name = signer_sealed_name(coa_tool_word_or(t, "--name", path));
    struct signer_derivation d = {0};
    struct signer_sealed file = {0};
    struct mk_buf secret = {0};
    struct signer_session *s = NULL;
    struct mk_fault fault;
    int status = mk_str_is(name, "-") ? coa_tool_misuse(t, "standard input needs --name")
                                      : seal_read(t, &file);

    if (status == 0)
        status = seal_open_signer(t, &s);
    if (status == 0)
        status = coa_tool_fail(
            t, signer_sealed_check(&file, path, name, s->key.content.key, &fault), &fault);
    if (status == 0)
        status = seal_derive(s, &d, (struct signer_purpose){signer_purpose_Files});
    if (status == 0)
        status = coa_tool_fail(
            t, signer_sealed_open(&secret, &file, path, &d.image, d.signatures, &fault), &fault);
    if (status == 0)
        status = seal_put(t, mk_buf_bytes(&secret));
    mk_buf_wipe(&secret);
    mk_wipe(&d, sizeof d);
    return status;
}

#define SEAL_DERIVED_TABLE(F, S) F(S, mk_peer, peer)
MK_STRUCT_DECLARE(signer_derived_facts, SEAL_DERIVED_TABLE)
MK_STRUCT_DEFINE(signer_derived_facts, "SignerDerivedFacts", SEAL_DERIVED_TABLE)

static int seal_put_key(struct coa_tool *t, const struct mk_point *signature)
{
    struct mk_id seed = signer_identity_key(signature);
    struct mk_buf text = {0};
    struct mk_key key;
    int status = 0;

    mk_key_from_seed(&key, seed.b);
    mk_key_format(&key, &text);
    if (coa_tool_has(t, "-o"))
        status = seal_put(t, coa_tool_has(t, "--raw") ? MK_ID_BYTES(&seed) : mk_buf_bytes(&text));
    if (status == 0)
        coa_tool_say(t, &signer_derived_facts_type, &(struct signer_derived_facts){key.peer});
    mk_buf_wipe(&text);
    mk_key_done(&key);
    mk_wipe(&seed, sizeof seed);
    return status;
}

int signer_cmd_seal_derive(struct coa_tool *t)
{
    struct signer_label label = {0};
    struct signer_derivation d = {0};
    struct signer_session *s = NULL;
    int status = coa_tool_value(t, "--label", 0, &mk_name_type, &label.name);

    if (status == 0 && coa_tool_has(t, "--raw") && !coa_tool_has(t, "-o"))
        return coa_tool_misuse(t, "--raw needs -o FILE");
    if (status == 0)
        status = seal_open_signer(t, &s);
    if (status != 0)
        return status;
    if (coa_tool_has(t, "--key"))
        label.host = (struct mk_opt_peer){true, *mk_network_peer(t->network)};
    status = seal_derive(s, &d, (struct signer_purpose){signer_purpose_Key, .u.key = label});
    if (status == 0)
        status = seal_put_key(t, d.signatures);
    mk_wipe(&d, sizeof d);
    return status;
}
