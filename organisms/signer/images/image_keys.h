/* image_keys.h - keys that only an image gets, from a signer of the type image-key.v1
 * (spec/signer.md, "Image keys").
 *
 * An identity is an image and a purpose. The committee's BLS signature of it is a secret: each
 * holder verifies the guest's quote and seals its partial to a key in that quote, beside the log.
 * Only the guest combines them.
 *
 *   image_keys.c    identities and requests       image_holder.c  a member's side of a call
 *   image_derive.c  the guest's side              image_sealed.c  files sealed to an identity
 *   image_node.c    a node's [sealing]            cmd_seal.c      `coalition seal` */
#ifndef ORGANISMS_SIGNER_IMAGE_KEYS_H
#define ORGANISMS_SIGNER_IMAGE_KEYS_H

#include "signer/client.h"

#define SIGNER_PURPOSES_MAX 4u /* of one request */
#define SIGNER_SEALED_IMAGES_MAX 64u
#define SIGNER_SEALED_SECRET_MAX (256u << 10)
#define SIGNER_IMAGE_PARTIAL_LEN 48u

/* --- identities ------------------------------------------------------------------------------- */

/** What covers the program. The other registers depend on the host. */
#define SIGNER_IMAGE_TABLE(F, S) \
    F(S, mk_b48, mr_td)          \
    F(S, mk_b48, rtmr1)          \
    F(S, mk_b48, rtmr2)
MK_STRUCT_DECLARE(signer_image, SIGNER_IMAGE_TABLE)
#define SIGNER_LABEL_TABLE(F, S) \
    F(S, mk_name, name)          \
    F(S, mk_opt_peer, host) /* only a caller with this key gets it */
MK_STRUCT_DECLARE(signer_label, SIGNER_LABEL_TABLE)
#define SIGNER_PURPOSE_TABLE(F, S)                         \
    F(S, Files, 0, mk_unit, files) /* opens sealed ones */ \
    F(S, Key, 1, signer_label, key)
MK_ENUM_DECLARE(signer_purpose, SIGNER_PURPOSE_TABLE)

/** The identity's point in G1. Its domain is that of no other type of signer, so a request for a
 * signature cannot reach it even where the same key was dealt to such a signer too. */
struct mk_point signer_identity_hash(const struct signer_image *image,
                                     const struct signer_purpose *purpose);
/** The key that an identity's signature stands for. Wipe it. */
struct mk_id signer_identity_key(const struct mk_point *signature);
/** Registers that are not stated count as zero. */
struct signer_image signer_image_of(const struct mk_measurements *m);
/** Is it a signer of image keys that has its key, and is that `pinned` (hex; NULL: any)?
 * MK_EINVALID, with the path in the fault. */
[[nodiscard]] int signer_image_keys_check(const struct signer_key *k, const char *path,
                                          const char *pinned, struct mk_fault *reterr);

/* --- a call to a holder ----------------------------------------------------------------------- */

MK_SEQ_DECLARE(signer_purposes, signer_purpose)
#define SIGNER_IMAGE_ASK_TABLE(F, S)            \
    F(S, mk_b32, kex) /* fresh, of the guest */ \
    F(S, signer_purposes, purposes)             \
    F(S, signer_quote, quote)
MK_STRUCT_DECLARE(signer_image_ask, SIGNER_IMAGE_ASK_TABLE)
#define SIGNER_IMAGE_GIVEN_TABLE(F, S) \
    F(S, mk_u64, epoch)                \
    F(S, mk_u16, holder)               \
    F(S, threshold_blob, commitments)  \
    F(S, threshold_blob, box) /* a partial for each purpose */
MK_STRUCT_DECLARE(signer_image_given, SIGNER_IMAGE_GIVEN_TABLE)
#define SIGNER_IMAGE_REPLY_TABLE(F, S)        \
    F(S, Given, 0, signer_image_given, given) \
    F(S, Later, 1, mk_text, later)            \
    F(S, Refused, 2, mk_text, refused)
MK_ENUM_DECLARE(signer_image_reply, SIGNER_IMAGE_REPLY_TABLE)

/** What the partials are sealed by. Its context binds the deployment, the caller and all of the
 * request but the quote, whose report data is that context and 32 zero bytes. */
struct threshold_box signer_image_box(const struct signer_key *k, const struct mk_peer *caller,
                                      const struct signer_image_ask *ask);
void signer_image_report_data(uint8_t ret[64], const struct threshold_box *box);

/* --- the guest's side ------------------------------------------------------------------------- */

struct signer_derivation {
    struct signer_purpose purposes[SIGNER_PURPOSES_MAX];
    size_t n;
    uint32_t timeout_ms;
    /** Names a member that lied, or says what the wait is for. text is lent. */
    void (*tell)(void *arg, const char *text);
    void *arg;

    /* The results. Wipe them. */
    struct signer_image image; /* as this guest's quote has it */
    struct mk_point signatures[SIGNER_PURPOSES_MAX];
};
/** Blocks until each purpose has a signature that holds under the key of the client's file. The
 * quote comes from the client's network. MK_ENOTFOUND: this is no TDX guest; MK_EREFUSED: too many
 * members refuse or lie; MK_ETIMEDOUT. */
int signer_derive_wait(struct signer_client *c, struct mk_env *loop, struct signer_derivation *io,
                       struct mk_fault *reterr);

/* --- sealed files ----------------------------------------------------------------------------- */

#define SIGNER_RECIPIENT_TABLE(F, S) \
    F(S, signer_image, image)        \
    F(S, threshold_blob, box) /* the file's key (threshold/ibe.h) */
MK_STRUCT_DECLARE(signer_recipient, SIGNER_RECIPIENT_TABLE)
MK_SEQ_DECLARE(signer_recipients, signer_recipient)
#define SIGNER_SEALED_HEAD_TABLE(F, S)                                                           \
    F(S, mk_text, name)        /* of the file, so that a host cannot exchange two credentials */ \
    F(S, signer_value, signer) /* its public key */                                              \
    F(S, signer_recipients, recipients)
MK_STRUCT_DECLARE(signer_sealed_head, SIGNER_SEALED_HEAD_TABLE)
#define SIGNER_SEALED_TABLE(F, S)  \
    F(S, signer_sealed_head, head) \
    F(S, mk_blob, body)
MK_STRUCT_DECLARE(signer_sealed, SIGNER_SEALED_TABLE)

struct signer_sealing {
    const struct signer_key *signer;
    const struct signer_image *images; /* 1 to SIGNER_SEALED_IMAGES_MAX */
    size_t n_images;
    struct mk_str name;
    struct mk_id key; /* fresh */
};
/** Appends the text of a sealed file. */
void signer_sealed_format(struct mk_buf *out, const struct signer_sealing *s,
                          struct mk_bytes secret);
/** Lent from a; nothing in it is authenticated yet. MK_EINVALID, with the path in the fault. */
[[nodiscard]] int signer_sealed_parse(struct signer_sealed *ret, const char *path,
                                      struct mk_bytes text, struct mk_arena *a,
                                      struct mk_fault *reterr);
/** A path's last part. */
struct mk_str signer_sealed_name(const char *path);
/** Was it sealed under this name and this signer's public key? Fails as the above. */
[[nodiscard]] int signer_sealed_check(const struct signer_sealed *s, const char *path,
                                      struct mk_str name, struct mk_bytes signer,
                                      struct mk_fault *reterr);
/** Appends the secret, by an image's signature for the purpose Files. MK_EREFUSED: the file is for
 * other images, or was changed. */
[[nodiscard]] int signer_sealed_open(struct mk_buf *out, const struct signer_sealed *s,
                                     const char *path, const struct signer_image *image,
                                     const struct mk_point *signature, struct mk_fault *reterr);

#endif
