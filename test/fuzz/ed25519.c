/* ed25519.c - mk_verify() and mk_sign() agree with libsodium, whichever library they use.
 * An input is a public key, a signature and a message. */
#include "../organisms/ed25519_edges.h"
#include "targets.h"

#include <mosaik/key.h>
#include <sodium.h>

static bool ed25519_verdict(const struct mk_peer *peer, struct mk_bytes message,
                            const struct mk_signature *sig)
{
    const bool ours = mk_verify(peer, message, sig) == 0;

    FUZZ_CHECK(ours == (crypto_sign_verify_detached(sig->b, message.p, message.n, peer->b) == 0));
    return ours;
}

/* No fuzzer guesses a signature, so the input also chooses a key and an edge case to sign with. */
static void ed25519_sign(const uint8_t seed[32], struct mk_bytes message)
{
    const struct edge edge = edge_case(seed[0] % EDGE_CASES);
    const struct mk_peer peer = edge_peer(edge);
    struct mk_signature ours, theirs;
    struct mk_key key;
    const bool due = edge_sign(&ours, edge, message);

    FUZZ_CHECK(ed25519_verdict(&peer, message, &ours) == due);
    mk_key_from_seed(&key, seed);
    mk_sign(&key, message, &ours);
    crypto_sign_detached(theirs.b, NULL, message.p, message.n, key.secret);
    FUZZ_CHECK(memcmp(ours.b, theirs.b, sizeof ours.b) == 0);
    mk_key_done(&key);
}

bool fuzz_ed25519(const uint8_t *p, size_t n)
{
    struct mk_peer peer;
    struct mk_signature sig;
    const size_t head = sizeof peer.b + sizeof sig.b;

    if (n < head)
        return false;
    memcpy(peer.b, p, sizeof peer.b);
    memcpy(sig.b, p + sizeof peer.b, sizeof sig.b);
    ed25519_sign(p, MK_BYTES(p + head, n - head));
    return ed25519_verdict(&peer, MK_BYTES(p + head, n - head), &sig);
}

void fuzz_make_ed25519(struct fuzz_random *r, struct mk_buf *out)
{
    uint8_t bytes[256];
    const struct mk_bytes message = MK_BYTES(bytes, fuzz_below(r, sizeof bytes));
    struct mk_signature sig;
    struct mk_key key;

    for (size_t i = 0; i < sizeof bytes; i++)
        bytes[i] = (uint8_t)fuzz_u64(r);
    mk_key_from_seed(&key, bytes);
    mk_sign(&key, message, &sig);
    mk_buf_put(out, key.peer.b, sizeof key.peer.b);
    mk_buf_put(out, sig.b, sizeof sig.b);
    mk_buf_put(out, message.p, message.n);
    mk_key_done(&key);
}
