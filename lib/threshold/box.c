/* box.c - a text sealed to one recipient, which the sender can later open for everybody. */
#include "threshold/threshold.h"

#include <string.h>

#define BOX_KEY_LEN 32u

/* The keys of small order are 0, 1, p - 1, p, p + 1 and two of order 8. Only a key that begins like
 * one of them is worth a multiplication. */
bool threshold_kex_valid(const struct mk_b32 *kex)
{
    static const uint8_t suspects[] = {0x00, 0x01, 0xec, 0xed, 0xee, 0x5f, 0xe0};
    uint8_t product[BOX_KEY_LEN];

    return memchr(suspects, kex->b[0], sizeof suspects) == NULL ||
           mk_x25519(product, (const uint8_t[BOX_KEY_LEN]){1}, kex->b) == 0;
}

/* Either side gets the key from its own secret and the other's public key. */
static int box_key(const struct threshold_box *b, struct mk_id *ret,
                   const uint8_t *ephemeral_public, const uint8_t *secret, const uint8_t *theirs)
{
    const uint8_t numbers[] = {(uint8_t)b->from, 0, (uint8_t)b->to, 0};
    uint8_t shared[BOX_KEY_LEN];
    const struct mk_bytes parts[] = {{shared, BOX_KEY_LEN},
                                     {ephemeral_public, BOX_KEY_LEN},
                                     MK_ID_BYTES(&b->kex),
                                     MK_ID_BYTES(&b->context),
                                     {numbers, sizeof numbers}};
    int rv = mk_x25519(shared, secret, theirs);

    if (rv == 0)
        *ret = mk_tagged(b->tag, parts, MK_COUNT(parts) - (b->to == 0));
    mk_wipe(shared, sizeof shared);
    return rv;
}

int threshold_box_seal(const struct threshold_box *b, struct mk_buf *out,
                       const uint8_t ephemeral[32], struct mk_bytes plain)
{
    uint8_t shown[BOX_KEY_LEN];
    struct mk_id key;

    mk_x25519(shown, ephemeral, NULL);
    if (box_key(b, &key, shown, ephemeral, b->kex.b) != 0)
        return MK_EREFUSED;
    mk_buf_put(out, shown, sizeof shown);
    mk_seal(out, key.b, MK_BYTES(NULL, 0), plain);
    mk_wipe(&key, sizeof key);
    return 0;
}

static int box_unseal(const struct threshold_box *b, struct mk_buf *out, const uint8_t *secret,
                      const uint8_t *theirs, struct mk_bytes box)
{
    struct mk_id key;
    int rv;

    if (box.n < THRESHOLD_BOX_MORE || box_key(b, &key, box.p, secret, theirs) != 0)
        return MK_ESIGNATURE;
    rv = mk_unseal(out, key.b, MK_BYTES(NULL, 0),
                   MK_BYTES(box.p + BOX_KEY_LEN, box.n - BOX_KEY_LEN));
    mk_wipe(&key, sizeof key);
    return rv;
}

int threshold_box_open(const struct threshold_box *b, struct mk_buf *out,
                       const uint8_t kex_secret[32], struct mk_bytes box)
{
    return box_unseal(b, out, kex_secret, box.p, box);
}

int threshold_box_audit(const struct threshold_box *b, struct mk_buf *out,
                        const uint8_t ephemeral[32], struct mk_bytes box)
{
    uint8_t shown[BOX_KEY_LEN];

    mk_x25519(shown, ephemeral, NULL);
    if (box.n < sizeof shown || !mk_secret_eq(shown, box.p, sizeof shown))
        return MK_ESIGNATURE;
    return box_unseal(b, out, ephemeral, b->kex.b, box);
}
