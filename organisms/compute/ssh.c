/* ssh.c - ed25519 keys and user certificates in OpenSSH's formats (access.h). */
#include "compute/guest.h"

#include <mosaik/base64.h>
#include <string.h>

#define SSH_KEY_TYPE "ssh-ed25519"
#define SSH_CERTIFICATE_TYPE "ssh-ed25519-cert-v01@openssh.com"
#define SSH_USER_CERTIFICATE 1u
#define SSH_SKEW_S 300u
#define SSH_LINE 70u
#define SSH_BLOCK 8u
#define SSH_PRIVATE_MAX 512u /* reserved at once, since a growing buffer leaves copies */

static void ssh_number(struct mk_buf *out, uint64_t value, size_t size)
{
    while (size-- > 0)
        mk_buf_put_u8(out, (uint8_t)(value >> 8 * size));
}

/* Begins a string, whose length ssh_end() fills in. */
static size_t ssh_begin(struct mk_buf *out)
{
    ssh_number(out, 0, sizeof(uint32_t));
    return out->n;
}

static void ssh_end(struct mk_buf *out, size_t begin)
{
    for (size_t i = 0; i < sizeof(uint32_t); i++)
        out->p[begin - 1 - i] = (uint8_t)((out->n - begin) >> 8 * i);
}

static void ssh_bytes(struct mk_buf *out, struct mk_bytes bytes)
{
    ssh_number(out, bytes.n, sizeof(uint32_t));
    mk_buf_put(out, bytes.p, bytes.n);
}

static void ssh_text(struct mk_buf *out, const char *text)
{
    ssh_bytes(out, MK_BYTES(text, strlen(text)));
}

/* A string of a name and a value: a key, a signature or an option. */
static void ssh_pair(struct mk_buf *out, const char *name, struct mk_bytes value)
{
    size_t begin = ssh_begin(out);

    ssh_text(out, name);
    ssh_bytes(out, value);
    ssh_end(out, begin);
}

/* From the key id to the extensions: who may do what, and when. */
static void ssh_rights(struct mk_buf *out, const struct compute_login *l)
{
    uint64_t from_s = l->valid_from_ms / 1000;
    struct mk_buf command = {0};
    size_t begin = ssh_begin(out);
    char name[MK_ID_HEX];

    mk_hex(name, l->grant.b, COMPUTE_NAME_DIGITS / 2);
    mk_buf_printf(out, "grant %s", name);
    ssh_end(out, begin);
    begin = ssh_begin(out);
    ssh_text(out, "root");
    ssh_end(out, begin);
    ssh_number(out, from_s > SSH_SKEW_S ? from_s - SSH_SKEW_S : 0, sizeof(uint64_t));
    ssh_number(out, l->valid_to_ms / 1000, sizeof(uint64_t));
    begin = ssh_begin(&command);
    mk_buf_printf(&command, "%s/%s/run %s", l->dir, name, l->verb);
    ssh_end(&command, begin);
    ssh_pair(out, "force-command", mk_buf_bytes(&command));
    ssh_pair(out, "permit-pty", MK_BYTES("", 0));
    mk_buf_done(&command);
}

void compute_ssh_certificate_by(struct mk_buf *out, const struct compute_login *l,
                                const struct mk_key *ca, const struct mk_id *nonce)
{
    struct mk_signature signature;
    size_t start = out->n;

    ssh_text(out, SSH_CERTIFICATE_TYPE);
    ssh_bytes(out, MK_ID_BYTES(nonce));
    ssh_bytes(out, MK_ID_BYTES(&l->key));
    ssh_number(out, l->number, sizeof(uint64_t));
    ssh_number(out, SSH_USER_CERTIFICATE, sizeof(uint32_t));
    ssh_rights(out, l);
    ssh_text(out, ""); /* reserved */
    ssh_pair(out, SSH_KEY_TYPE, MK_ID_BYTES(&ca->peer));
    mk_sign(ca, MK_BYTES(out->p + start, out->n - start), &signature);
    ssh_pair(out, SSH_KEY_TYPE, MK_ID_BYTES(&signature));
}

void compute_ssh_certificate(struct mk_buf *out, const struct compute_login *l,
                             const struct mk_id *secret)
{
    struct mk_buf context = {0};
    struct mk_id nonce;
    struct mk_key ca;

    mk_encode(&context, &mk_id_type, &l->grant);
    mk_encode(&context, &mk_b32_type, &l->key);
    mk_put_varint(&context, l->number);
    nonce = compute_secret(secret, "nonce", mk_buf_bytes(&context));
    compute_grant_key(&ca, secret, "ca", &l->grant);
    compute_ssh_certificate_by(out, l, &ca, &nonce);
    mk_key_done(&ca);
    mk_buf_done(&context);
}

static void ssh_line(struct mk_buf *out, const char *type, struct mk_bytes blob)
{
    mk_buf_printf(out, "%s ", type);
    mk_base64_put(out, blob);
    mk_buf_put_u8(out, '\n');
}

void compute_ssh_certificate_file(struct mk_buf *out, struct mk_bytes certificate)
{
    ssh_line(out, SSH_CERTIFICATE_TYPE, certificate);
}

void compute_ssh_public_file(struct mk_buf *out, const uint8_t key[32])
{
    struct mk_buf blob = {0};

    ssh_text(&blob, SSH_KEY_TYPE);
    ssh_bytes(&blob, MK_BYTES(key, sizeof(struct mk_peer)));
    ssh_line(out, SSH_KEY_TYPE, mk_buf_bytes(&blob));
    mk_buf_done(&blob);
}

static void ssh_private(struct mk_buf *out, const struct mk_key *key)
{
    static const char magic[] = "openssh-key-v1";
    size_t begin;

    mk_buf_put(out, magic, sizeof magic);
    ssh_text(out, "none"); /* cipher */
    ssh_text(out, "none"); /* key derivation, then its options */
    ssh_text(out, "");
    ssh_number(out, 1, sizeof(uint32_t));
    ssh_pair(out, SSH_KEY_TYPE, MK_ID_BYTES(&key->peer));
    begin = ssh_begin(out);
    ssh_number(out, 0, sizeof(uint64_t)); /* two equal check numbers */
    ssh_text(out, SSH_KEY_TYPE);
    ssh_bytes(out, MK_ID_BYTES(&key->peer));
    ssh_bytes(out, MK_BYTES(key->secret, sizeof key->secret));
    ssh_text(out, ""); /* comment */
    for (uint8_t pad = 1; (out->n - begin) % SSH_BLOCK != 0; pad++)
        mk_buf_put_u8(out, pad);
    ssh_end(out, begin);
}

void compute_ssh_private_file(struct mk_buf *out, const struct mk_key *key)
{
    static const char label[] = "OPENSSH PRIVATE KEY";
    struct mk_buf blob = {0}, text = {0};

    mk_buf_reserve(&blob, SSH_PRIVATE_MAX);
    mk_buf_reserve(&text, SSH_PRIVATE_MAX);
    mk_buf_reserve(out, SSH_PRIVATE_MAX);
    ssh_private(&blob, key);
    mk_base64_put(&text, mk_buf_bytes(&blob));
    mk_buf_printf(out, "-----BEGIN %s-----\n", label);
    for (size_t at = 0; at < text.n; at += SSH_LINE) {
        mk_buf_put(out, text.p + at, text.n - at < SSH_LINE ? text.n - at : SSH_LINE);
        mk_buf_put_u8(out, '\n');
    }
    mk_buf_printf(out, "-----END %s-----\n", label);
    mk_wipe(blob.p, blob.n);
    mk_wipe(text.p, text.n);
    mk_buf_done(&blob);
    mk_buf_done(&text);
}
