/* cipher.c - see cipher.h. */
#include "env/cipher.h"

#include "base/assert.h"
#include "crypto/sodium_ready.h"
#include "env/env_ops.h"

#include <mosaik/encryption.h>

#include <sodium.h>
#include <string.h>

#define MAGIC "MKENC001"
#define MAGIC_BYTES (sizeof MAGIC - 1)
#define HEAD_BYTES (MK_CIPHER_FILE_MORE - MK_BOX_MORE)
#define NONCE_BYTES crypto_aead_xchacha20poly1305_ietf_NPUBBYTES

_Static_assert(MK_BOX_MORE == NONCE_BYTES + crypto_aead_xchacha20poly1305_ietf_ABYTES,
               "a nonce and a tag");

/* The key may be a peer's too, so neither it nor a plain hash of it is used. */
void mk_encrypt_files(struct mk_env *e, const uint8_t key[32])
{
    static const char context[crypto_kdf_CONTEXTBYTES + 1] = "mk.store";

    MK_ASSERT(!e->has_node);
    mk_sodium_ready();
    crypto_kdf_derive_from_key(e->cipher.key, sizeof e->cipher.key, 1, context, key);
    crypto_kdf_derive_from_key(e->cipher.fingerprint, sizeof e->cipher.fingerprint, 2, context,
                               key);
    e->cipher.on = true;
}

bool mk_env_encrypts(const struct mk_env *e)
{
    return e->cipher.on;
}

size_t mk_box_more(const struct mk_env *e)
{
    return e->cipher.on ? MK_BOX_MORE : 0;
}

void mk_box_put(struct mk_env *e, struct mk_buf *out, struct mk_bytes place,
                struct mk_bytes content)
{
    uint8_t *box;

    if (!e->cipher.on) {
        mk_buf_put(out, content.p, content.n);
        return;
    }
    box = mk_buf_grow(out, MK_BOX_MORE + content.n);
    mk_entropy(e, box, NONCE_BYTES);
    crypto_aead_xchacha20poly1305_ietf_encrypt_detached(box + MK_BOX_MORE, box + NONCE_BYTES, NULL,
                                                        content.p, content.n, place.p, place.n,
                                                        NULL, box, e->cipher.key);
}

int mk_box_open(const struct mk_env *e, struct mk_buf *out, struct mk_bytes place,
                struct mk_bytes box)
{
    size_t n;

    if (!e->cipher.on) {
        mk_buf_put(out, box.p, box.n);
        return 0;
    }
    if (box.n < MK_BOX_MORE)
        return MK_ECORRUPT;
    n = box.n - MK_BOX_MORE;
    if (crypto_aead_xchacha20poly1305_ietf_decrypt_detached(
            n > 0 ? mk_buf_grow(out, n) : NULL, NULL, box.p + MK_BOX_MORE, n, box.p + NONCE_BYTES,
            place.p, place.n, box.p, e->cipher.key) == 0)
        return 0;
    out->n -= n;
    return MK_ECORRUPT;
}

void mk_cipher_put_file(struct mk_env *e, struct mk_buf *out, const char *path,
                        struct mk_bytes content)
{
    mk_buf_put_str(out, MAGIC);
    mk_buf_put(out, e->cipher.fingerprint, HEAD_BYTES - MAGIC_BYTES);
    mk_box_put(e, out, MK_BYTES(path, strlen(path)), content);
}

bool mk_cipher_is_file(struct mk_bytes file)
{
    return file.n >= MAGIC_BYTES && memcmp(file.p, MAGIC, MAGIC_BYTES) == 0;
}

/* The head only chooses the message, so that a flipped bit in it is not taken for a wrong key. */
int mk_cipher_open_file(const struct mk_env *e, struct mk_buf *out, const char *path,
                        struct mk_bytes file, struct mk_fault *reterr)
{
    if (file.n >= HEAD_BYTES &&
        mk_box_open(e, out, MK_BYTES(path, strlen(path)),
                    MK_BYTES(file.p + HEAD_BYTES, file.n - HEAD_BYTES)) == 0)
        return 0;
    if (file.n >= MAGIC_BYTES && !mk_cipher_is_file(file))
        return mk_fault(reterr, MK_EINVALID,
                        "%s: it is not encrypted, but a store key is given; leave the key out, or "
                        "give this node an empty directory, which the other members fill",
                        path);
    if (file.n >= HEAD_BYTES &&
        memcmp(file.p + MAGIC_BYTES, e->cipher.fingerprint, HEAD_BYTES - MAGIC_BYTES) != 0)
        return mk_fault(reterr, MK_EINVALID,
                        "%s: it is encrypted with another store key; give the key that wrote it",
                        path);
    return mk_fault(reterr, MK_ECORRUPT, "%s: it is damaged, or was changed without its key", path);
}
