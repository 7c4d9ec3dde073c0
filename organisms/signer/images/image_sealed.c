/* image_sealed.c - a file that only certain images can open (image_keys.h).
 *
 * It is the tag and the base64 of a SignerSealed. A fresh key seals the secret with the head as
 * associated data, and an identity-based box for each image holds that key. */
#include "signer/images/image_keys.h"
#include "threshold/ibe.h"

#include <mosaik/base64.h>
#include <mosaik/sealed.h>
#include <mosaik/text.h>
#include <string.h>

#define SEALED_COLUMNS 76u

static struct mk_point sealed_identity(const struct signer_image *image)
{
    return signer_identity_hash(image, &(struct signer_purpose){signer_purpose_Files});
}

static struct mk_id sealed_body_key(const struct mk_id *key)
{
    return mk_tagged("image-key-file", THRESHOLD_PARTS(MK_ID_BYTES(key)));
}

void signer_sealed_format(struct mk_buf *out, const struct signer_sealing *s,
                          struct mk_bytes secret)
{
    struct signer_recipient recipients[SIGNER_SEALED_IMAGES_MAX];
    struct signer_sealed file = {{s->name, s->signer->content.key, {recipients, s->n_images}}};
    struct mk_id key = sealed_body_key(&s->key);
    struct mk_buf part = {0}, text = {0};
    struct mk_arena arena = {0};

    for (size_t i = 0; i < s->n_images; i++) {
        const struct mk_point hashed = sealed_identity(&s->images[i]);

        threshold_ibe_seal(&part, &s->signer->point, &hashed, &s->key);
        recipients[i] = (struct signer_recipient){s->images[i], mk_arena_keep_bytes(&arena, &part)};
    }
    mk_seal(&part, key.b, mk_encode_in(&arena, &signer_sealed_head_type, &file.head), secret);
    mk_wipe(&key, sizeof key);
    file.body = mk_arena_keep_bytes(&arena, &part);
    mk_base64_put(&text, mk_encode_in(&arena, &signer_sealed_type, &file));
    mk_buf_put_str(out, MK_SEALED_TAG "\n");
    for (size_t at = 0; at < text.n; at += SEALED_COLUMNS) {
        mk_buf_put(out, text.p + at, mk_min(SEALED_COLUMNS, text.n - at));
        mk_buf_put_str(out, "\n");
    }
    mk_buf_done(&text);
    mk_arena_done(&arena);
}

int signer_sealed_parse(struct signer_sealed *ret, const char *path, struct mk_bytes text,
                        struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_str rest = mk_bytes_str(mk_without_bom(text));
    struct mk_buf digits = {0}, bytes = {0};
    int rv;

    if (!mk_str_skip(&rest, MK_SEALED_TAG))
        return mk_fault(reterr, MK_EINVALID, "%s: it is not a file of `coalition seal`", path);
    while (rest.n > 0) {
        const struct mk_str line = mk_str_trim(mk_str_cut(&rest, '\n'));

        mk_buf_put(&digits, line.p, line.n);
    }
    rv = mk_base64_get(&bytes, mk_bytes_str(mk_buf_bytes(&digits)));
    mk_buf_done(&digits);
    if (rv == 0)
        rv = mk_decode(ret, &signer_sealed_type, mk_arena_keep_bytes(a, &bytes), a, NULL);
    mk_buf_done(&bytes);
    if (rv != 0)
        return mk_fault(reterr, MK_EINVALID, "%s: this sealed file is cut short or damaged", path);
    return 0;
}

struct mk_str signer_sealed_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return mk_str_of(slash != NULL ? slash + 1 : path);
}

int signer_sealed_check(const struct signer_sealed *s, const char *path, struct mk_str name,
                        struct mk_bytes signer, struct mk_fault *reterr)
{
    if (!mk_bytes_eq(s->head.signer, signer))
        return mk_fault(reterr, MK_EINVALID, "%s: it was sealed under another signer's key", path);
    if (!mk_str_eq(s->head.name, name))
        return mk_fault(reterr, MK_EINVALID,
                        "%s: it was sealed as \"%.*s\", and opens under that name only", path,
                        (int)s->head.name.n, s->head.name.p);
    return 0;
}

static int sealed_open_for(struct mk_buf *out, const struct signer_sealed *s,
                           const struct signer_recipient *r, const struct mk_point *signature)
{
    const struct mk_point hashed = sealed_identity(&r->image);
    struct mk_buf head = {0};
    struct mk_id key;
    int rv = threshold_ibe_open(&key, signature, &hashed, r->box);

    if (rv != 0)
        return rv;
    key = sealed_body_key(&key);
    mk_encode(&head, &signer_sealed_head_type, &s->head);
    mk_buf_reserve(out, s->body.n);
    rv = mk_unseal(out, key.b, mk_buf_bytes(&head), s->body);
    mk_wipe(&key, sizeof key);
    mk_buf_done(&head);
    return rv;
}

int signer_sealed_open(struct mk_buf *out, const struct signer_sealed *s, const char *path,
                       const struct signer_image *image, const struct mk_point *signature,
                       struct mk_fault *reterr)
{
    for (size_t i = 0; i < s->head.recipients.n; i++) {
        const struct signer_recipient *r = &s->head.recipients.v[i];

        if (memcmp(&r->image, image, sizeof *image) != 0)
            continue;
        if (sealed_open_for(out, s, r, signature) != 0)
            return mk_fault(reterr, MK_EREFUSED, "%s: it was changed after it was sealed", path);
        return 0;
    }
    return mk_fault(reterr, MK_EREFUSED,
                    "%s: it is sealed to another image (see `coalition seal show`); this guest has "
                    "mr_td %.16s..., rtmr1 %.16s..., rtmr2 %.16s...",
                    path, MK_HEX(&image->mr_td), MK_HEX(&image->rtmr1), MK_HEX(&image->rtmr2));
}
