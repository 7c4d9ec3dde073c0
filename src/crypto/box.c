/* box.c - see internal/box.h. */
#include <internal/box.h>

#include <sodium.h>
#include <string.h>

#define OVERHEAD (MK_PEER_BOX_NONCE + crypto_box_MACBYTES)

_Static_assert(MK_PEER_BOX_NONCE == crypto_box_NONCEBYTES, "the nonce's length");

int mk_peer_box(struct mk_bytes *ret, const struct mk_key *own, const struct mk_peer *other,
                const uint8_t nonce[MK_PEER_BOX_NONCE], struct mk_bytes plain, struct mk_arena *a)
{
    uint8_t secret[crypto_box_SECRETKEYBYTES], theirs[crypto_box_PUBLICKEYBYTES];
    uint8_t *box = mk_arena_take(a, OVERHEAD + plain.n + MK_PEER_BOX_BLOCK);
    size_t n;
    int rv;

    if (mk_x25519_of_peer(theirs, other) != 0 ||
        sodium_pad(&n, box + OVERHEAD, plain.n, MK_PEER_BOX_BLOCK, plain.n + MK_PEER_BOX_BLOCK) !=
            0)
        return MK_EMALFORMED;
    memcpy(box, nonce, MK_PEER_BOX_NONCE);
    if (plain.n > 0)
        memcpy(box + OVERHEAD, plain.p, plain.n);
    mk_x25519_of_key(secret, own);
    rv = crypto_box_easy(box + MK_PEER_BOX_NONCE, box + OVERHEAD, n, nonce, theirs, secret);
    mk_wipe(secret, sizeof secret);
    if (rv != 0)
        return MK_EMALFORMED;
    *ret = MK_BYTES(box, OVERHEAD + n);
    return 0;
}

int mk_peer_box_open(struct mk_bytes *ret, const struct mk_key *own, const struct mk_peer *other,
                     struct mk_bytes box, struct mk_arena *a)
{
    uint8_t secret[crypto_box_SECRETKEYBYTES], theirs[crypto_box_PUBLICKEYBYTES], *plain;
    size_t n;
    int rv;

    if (box.n < OVERHEAD + MK_PEER_BOX_BLOCK || mk_x25519_of_peer(theirs, other) != 0)
        return MK_EMALFORMED;
    plain = mk_arena_take(a, box.n - OVERHEAD);
    mk_x25519_of_key(secret, own);
    rv = crypto_box_open_easy(plain, box.p + MK_PEER_BOX_NONCE, box.n - MK_PEER_BOX_NONCE, box.p,
                              theirs, secret);
    mk_wipe(secret, sizeof secret);
    if (rv != 0)
        return MK_ESIGNATURE;
    if (sodium_unpad(&n, plain, box.n - OVERHEAD, MK_PEER_BOX_BLOCK) != 0)
        return MK_EMALFORMED;
    *ret = MK_BYTES(plain, n);
    return 0;
}
