/* image_keys.c - identities, and what binds a request to its quote (image_keys.h). */
#include "signer/images/image_keys.h"
#include "web/text.h"

#include <string.h>
#include <strings.h>

#define IMAGE_DST "COALITION-IMAGE-KEY-V1_BLS12381G1_XMD:SHA-256_SSWU_RO_"

MK_STRUCT_DEFINE(signer_image, "SignerImage", SIGNER_IMAGE_TABLE)
MK_STRUCT_DEFINE(signer_label, "SignerLabel", SIGNER_LABEL_TABLE)
MK_ENUM_DEFINE(signer_purpose, "SignerPurpose", SIGNER_PURPOSE_TABLE)
MK_SEQ_DEFINE(signer_purposes, signer_purpose, SIGNER_PURPOSES_MAX, 0)
MK_STRUCT_DEFINE(signer_image_ask, "SignerImageAsk", SIGNER_IMAGE_ASK_TABLE)
MK_STRUCT_DEFINE(signer_image_given, "SignerImageGiven", SIGNER_IMAGE_GIVEN_TABLE)
MK_ENUM_DEFINE(signer_image_reply, "SignerImageReply", SIGNER_IMAGE_REPLY_TABLE)
MK_STRUCT_DEFINE(signer_recipient, "SignerRecipient", SIGNER_RECIPIENT_TABLE)
MK_SEQ_DEFINE(signer_recipients, signer_recipient, SIGNER_SEALED_IMAGES_MAX, 0)
MK_STRUCT_DEFINE(signer_sealed_head, "SignerSealedHead", SIGNER_SEALED_HEAD_TABLE)
MK_STRUCT_DEFINE(signer_sealed, "SignerSealed", SIGNER_SEALED_TABLE)

struct mk_point signer_identity_hash(const struct signer_image *image,
                                     const struct signer_purpose *purpose)
{
    struct mk_point hashed = {{0}};
    struct mk_buf message = {0};

    mk_encode(&message, &signer_image_type, image);
    mk_encode(&message, &signer_purpose_type, purpose);
    mk_point_of_hash(&mk_bls_g1, &hashed, mk_buf_bytes(&message), IMAGE_DST);
    mk_buf_done(&message);
    return hashed;
}

struct mk_id signer_identity_key(const struct mk_point *signature)
{
    uint8_t encoded[SIGNER_IMAGE_PARTIAL_LEN];
    struct mk_id key;

    mk_point_encode(&mk_bls_g1, encoded, signature);
    key = mk_tagged("image-key", THRESHOLD_PARTS({encoded, sizeof encoded}));
    mk_wipe(encoded, sizeof encoded);
    return key;
}

struct signer_image signer_image_of(const struct mk_measurements *m)
{
    return (struct signer_image){m->mr_td, m->rtmr1.v, m->rtmr2.v};
}

int signer_image_keys_check(const struct signer_key *k, const char *path, const char *pinned,
                            struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    int rv = 0;

    if (k->type != SIGNER_IMAGE_KEYS)
        rv = mk_fault(reterr, MK_EINVALID, "%s: its type_tag must be image-key.v1", path);
    else if (k->content.key.n == 0)
        rv =
            mk_fault(reterr, MK_EINVALID, "%s has no key yet; run `coalition signer create`", path);
    else if (pinned != NULL && strcasecmp(pinned, web_hex(k->content.key, &arena)) != 0)
        rv = mk_fault(reterr, MK_EINVALID, "%s: its `key` is not the pinned one", path);
    mk_arena_done(&arena);
    return rv;
}

struct threshold_box signer_image_box(const struct signer_key *k, const struct mk_peer *caller,
                                      const struct signer_image_ask *ask)
{
    const struct mk_id purposes = mk_hash_value("", NULL, &signer_purposes_type, &ask->purposes);

    return (struct threshold_box){
        .tag = "image-key-box",
        .context = mk_tagged("image-key-request",
                             THRESHOLD_PARTS(MK_ID_BYTES(&k->deployment), MK_ID_BYTES(caller),
                                             MK_ID_BYTES(&ask->kex), MK_ID_BYTES(&purposes))),
        .kex = ask->kex};
}

void signer_image_report_data(uint8_t ret[64], const struct threshold_box *box)
{
    memcpy(ret, box->context.b, sizeof box->context.b);
    memset(ret + sizeof box->context.b, 0, sizeof box->context.b);
}
