/* round.h - the arithmetic of a zipnet round: pads, envelopes, partials, and reading their sum
 * (spec/lattice.md, "zipnet"). All of it is pure. A "sum" has zipnet_sum_len() bytes. */
#ifndef ORGANISMS_ZIPNET_ROUND_H
#define ORGANISMS_ZIPNET_ROUND_H

#include "zipnet/zipnet.h"

#ifdef __cplusplus
extern "C" {
#endif

#define ZIPNET_TAG_LEN 16u

/** What every computation of one round depends on. */
struct zipnet_frame {
    const struct zipnet_content *content; /* borrowed */
    struct mk_id deployment;
    uint64_t slot;
    struct mk_id round; /* its id */
};
struct zipnet_frame zipnet_frame_of(const struct zipnet_content *c, const struct mk_id *deployment,
                                    const struct zipnet_round *r);
size_t zipnet_sum_len(const struct zipnet_content *c);
/** io ^= x. */
void zipnet_xor(uint8_t *io, struct mk_bytes x);
/** Compares two keys, as for qsort(). */
int zipnet_key_order(const void *a, const void *b);
/** A key's place in a sorted list, or the list's length. */
size_t zipnet_key_index(struct zipnet_keys keys, const struct mk_b32 *dh);
/** May this subset of a round's clients be opened? MK_EREFUSED with the rule. */
MK_NODISCARD int zipnet_present_check(const struct zipnet_content *c, size_t clients,
                                      struct mk_bytes present, struct mk_fault *reterr);

/* --- pads ------------------------------------------------------------------------------------- */

/** Appends the salt from which the round's pad keys are derived. */
void zipnet_salt_put(struct mk_buf *out, const struct zipnet_frame *f);
/** Adds the pad of the X25519 secret that a client and a server share. */
void zipnet_add_pad(const struct zipnet_frame *f, uint8_t *sum, const struct mk_b32 *shared);

/** A secret key, and what it shares with the other side's keys. Key agreement costs several times
 * as much as a pad, so the results are kept from round to round. Zero it and set `secret`. */
struct zipnet_keyring {
    uint8_t secret[32];
    struct mk_b32 *theirs, *shared; /* private */
    size_t n;
};
/** Wipes and frees it. */
void zipnet_keyring_done(struct zipnet_keyring *k);

/** Appends a client's sum: its pads with all servers, over a message of `payload` bytes or NULL.
 * Two envelopes of one key and round reveal their messages. MK_EREFUSED: a key is of small order.
 */
int zipnet_envelope_put(struct mk_buf *out, const struct zipnet_frame *f,
                        struct zipnet_keyring *client, const uint8_t *message);
/** Appends a server's sum: its pads with the clients that are present. MK_EREFUSED as above. */
int zipnet_partial_put(struct mk_buf *out, const struct zipnet_frame *f,
                       struct zipnet_keyring *server, struct zipnet_keys clients,
                       struct mk_bytes present);

/* --- messages --------------------------------------------------------------------------------- */

struct mk_b16 zipnet_tag(const struct zipnet_frame *f, const uint8_t *message);
/** The distinct places of a message; returns how many. */
unsigned zipnet_places(const struct zipnet_frame *f, unsigned ret[ZIPNET_COPIES_MAX],
                       const uint8_t *message);
/** Reads a sum whose pads have cancelled, and changes it. Sets io->items, lent from sum and a, and
 * io->lost. */
void zipnet_read(const struct zipnet_frame *f, struct zipnet_broadcast *io, uint8_t *sum,
                 struct mk_arena *a);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_ZIPNET_ROUND_H */
