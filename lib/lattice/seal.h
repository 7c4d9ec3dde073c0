/* seal.h - threshold encryption for unseal and offer: TDH2 over ristretto255 (spec/lattice.md,
 * "Sealing"). Anybody can seal to a committee's key and check a ciphertext. Each seat proves its
 * shares, and `threshold` seats open exactly the ciphertexts that they made shares of.
 *
 * All but lattice_scalar_draw() and lattice_seal() are pure, so machines may call them. */
#ifndef ORGANISMS_LATTICE_SEAL_H
#define ORGANISMS_LATTICE_SEAL_H

#include "lattice/lattice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define LATTICE_SEAL_MORE 144u /* bytes by which a ciphertext is longer than its plaintext */
#define LATTICE_PAD_MORE 2u    /* bytes of a padded plaintext that state its length */

enum lattice_sealed_kind { LATTICE_ORDER, LATTICE_PRICE, LATTICE_BUNDLE };

/** What a ciphertext is bound to. Under any other label it neither checks nor opens. */
struct lattice_label {
    struct mk_id deployment;
    uint8_t kind;
    uint64_t slot;
    struct mk_peer who; /* the searcher; zero for an order. Shares do not depend on it */
};
/** These append the label, and the context of a seat's shares, as they are hashed. */
void lattice_label_put(struct mk_buf *out, const struct lattice_label *l);
void lattice_context_put(struct mk_buf *out, const struct lattice_label *l, unsigned seat);
/** The second generator, whose logarithm nobody knows. */
struct mk_b32 lattice_second_generator(void);

/** MK_EMALFORMED unless the threshold is a majority of at most 15 seats, and all seats' points and
 * `public` lie on one polynomial. */
MK_NODISCARD int lattice_key_check(const struct lattice_key *k, struct mk_fault *reterr);
/** Is this the secret of that seat of the key? */
bool lattice_key_has_seat(const struct lattice_key *k, const struct lattice_seat *seat);

/* --- sealing ---------------------------------------------------------------------------------- */

void lattice_scalar_draw(struct mk_env *e, struct mk_scalar *ret);
/** Appends a fresh ciphertext. MK_EMALFORMED: `to` is no public key. */
int lattice_seal(struct mk_env *e, struct mk_buf *out, const struct mk_b32 *to,
                 const struct lattice_label *l, struct mk_bytes plain);
/** The same with the two random scalars given. Using either twice reveals the plaintexts. */
int lattice_seal_with(struct mk_buf *out, const struct mk_b32 *to, const struct lattice_label *l,
                      struct mk_bytes plain, const struct mk_scalar *r, const struct mk_scalar *s);
/** Did its sender seal it, for this label? Only such a ciphertext may be given shares. */
MK_NODISCARD bool lattice_sealed_check(const struct lattice_label *l, struct mk_bytes ciphertext);

/** Appends u16le length || pc(*value) || zeros, `size` bytes in all. MK_ELIMIT: it does not fit. */
int lattice_pad(struct mk_buf *out, size_t size, const struct mk_type *t, const void *value);
/** The reverse; ret is lent from padded and a. MK_EMALFORMED. */
int lattice_unpad(void *ret, const struct mk_type *t, struct mk_bytes padded, struct mk_arena *a);

/* --- opening ---------------------------------------------------------------------------------- */

/* `heads` lists the first 32 bytes of each checked ciphertext that is to be opened. */

/** What Shares.of must be. */
struct mk_id lattice_heads_id(struct lattice_points heads);
/** nonce must be fresh and secret. ret is lent from a. MK_EMALFORMED: a head is no point. */
int lattice_shares_make(struct lattice_shares *ret, const struct lattice_seat *seat,
                        const struct lattice_label *l, struct lattice_points heads,
                        const struct mk_scalar *nonce, struct mk_arena *a);
/** Are they that seat's shares of these heads? */
MK_NODISCARD bool lattice_shares_verify(const struct lattice_shares *s, const struct lattice_key *k,
                                        const struct lattice_label *l, struct lattice_points heads);
/** The secret point of the i-th ciphertext, from the verified shares of `threshold` distinct seats.
 */
struct mk_b32 lattice_shares_combine(const struct lattice_shares *v, size_t threshold, size_t i);
/** Appends the plaintext. MK_ESIGNATURE, MK_EMALFORMED: it was not sealed to this key. */
int lattice_open(struct mk_buf *out, const struct lattice_label *l, struct mk_bytes ciphertext,
                 const struct mk_b32 *secret);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_LATTICE_SEAL_H */
