/* records.c - signatures, ids and envelopes of a signer's records (wire.h). */
#include "compute/card.h"
#include "signer/wire.h"

#include <string.h>

void signer_unsigned(struct mk_buf *out, const struct mk_type *type, const void *record)
{
    for (size_t i = 0; i + 1 < type->n_fields; i++)
        mk_encode(out, type->fields[i].type, (const char *)record + type->fields[i].offset);
}

void signer_numbered(struct mk_buf *out, uint64_t number, const struct mk_type *type,
                     const void *value)
{
    mk_buf_put_u64le(out, number);
    mk_encode(out, type, value);
}

struct mk_signature signer_sign_numbered(const struct mk_key *key, const char *tag,
                                         const struct mk_id *deployment, uint64_t number,
                                         const struct mk_type *type, const void *value)
{
    struct mk_signature signature;
    struct mk_buf message = {0};

    mk_buf_put_str(&message, tag);
    mk_encode(&message, &mk_id_type, deployment);
    signer_numbered(&message, number, type, value);
    mk_sign(key, mk_buf_bytes(&message), &signature);
    mk_buf_done(&message);
    return signature;
}

bool signer_word_valid(const struct signer_signed_word *w, const struct mk_id *deployment)
{
    struct mk_buf text = {0};
    int rv;

    signer_numbered(&text, w->number, &signer_word_type, &w->word);
    rv =
        mk_verify_record(&w->peer, SIGNER_TAG_WORD, deployment, mk_buf_bytes(&text), &w->signature);
    mk_buf_done(&text);
    return rv == 0;
}

bool signer_request_valid(const struct signer_request *r, struct signer_path path,
                          const struct mk_id *deployment)
{
    const struct signer_kind kind = {&signer_request_type, SIGNER_TAG_REQUEST, deployment};

    return signer_signed_by(&kind, &r->requester, r, path);
}

bool signer_partial_valid(const struct signer_partial *p, struct signer_path path,
                          const struct signer_record *r, const struct mk_id *deployment)
{
    const struct signer_kind kind = {&signer_partial_type, SIGNER_TAG_PARTIAL, deployment};

    return p->epoch == r->epoch && p->number >= 1 && p->number <= r->holders.n &&
           signer_signed_by(&kind, &r->holders.v[p->number - 1], p, path);
}

struct mk_id signer_request_id(const struct signer_request *r, const struct mk_id *deployment)
{
    struct mk_buf text = {0};
    struct mk_id id;

    signer_unsigned(&text, &signer_request_type, r);
    id = mk_tagged("signature-request",
                   THRESHOLD_PARTS(MK_ID_BYTES(deployment), mk_buf_bytes(&text)));
    mk_buf_done(&text);
    return id;
}

struct mk_id signer_provider_id(const struct mk_peer *peer)
{
    return mk_hash(MK_ID_BYTES(peer));
}

void signer_card_report_data(uint8_t ret[64], const struct signer_card *card)
{
    struct mk_id halves[2] = {0};
    struct mk_buf refreshed = {0};

    mk_buf_put_u64le(&refreshed, card->refreshed_ms);
    halves[0] = mk_tagged("signer-provider",
                          THRESHOLD_PARTS(MK_ID_BYTES(&card->peer), mk_buf_bytes(&refreshed)));
    memcpy(ret, halves, sizeof halves);
    mk_buf_done(&refreshed);
}

bool signer_admissible(const struct signer_outcome *o, uint8_t floor)
{
    return o->result.tag == signer_result_Signed && o->result.u.success.level >= floor;
}

/* --- envelopes -------------------------------------------------------------------------------- */

void signer_envelope_seal(struct mk_buf *out, const struct mk_id *request,
                          const struct signer_opt_kex *reply, struct mk_bytes signature)
{
    struct mk_id ephemeral =
        mk_tagged("signer-envelope-secret", THRESHOLD_PARTS(signature, MK_ID_BYTES(request)));
    struct threshold_box to = {"signer-envelope", *request, reply->v};
    struct signer_envelope envelope = {.request = *request};
    struct mk_buf box = {0};

    if (!reply->some) {
        envelope.sealed = signature;
    } else if (threshold_box_seal(&to, &box, ephemeral.b, signature) == 0) {
        memcpy(&envelope.ephemeral, box.p, sizeof envelope.ephemeral);
        mk_buf_drop_front(&box, sizeof envelope.ephemeral);
        envelope.sealed = mk_buf_bytes(&box);
    }
    mk_encode(out, &signer_envelope_type, &envelope);
    mk_buf_done(&box);
}

int signer_envelope_open(struct mk_buf *out, struct mk_bytes envelope, const struct mk_b32 *reply,
                         const uint8_t secret[32])
{
    struct signer_envelope e;
    struct mk_buf box = {0};
    int rv;

    if (mk_decode(&e, &signer_envelope_type, envelope, NULL, NULL) != 0)
        return MK_EMALFORMED;
    mk_buf_put(&box, &e.ephemeral, sizeof e.ephemeral);
    mk_buf_put(&box, e.sealed.p, e.sealed.n);
    rv = threshold_box_open(&(struct threshold_box){"signer-envelope", e.request, *reply}, out,
                            secret, mk_buf_bytes(&box));
    mk_buf_done(&box);
    return rv;
}

/* --- key records and ceremonies --------------------------------------------------------------- */

unsigned signer_quorum(uint8_t scheme, unsigned threshold)
{
    return scheme == signer_scheme_FrostEcdsaSecp256k1 ? (threshold + 1) / 2 : threshold;
}

struct mk_point signer_public_share(const struct mk_suite *s, const struct signer_record *r,
                                    unsigned i)
{
    struct mk_point commitments[THRESHOLD_HOLDERS_MAX], share;
    unsigned k = signer_quorum(r->scheme, r->threshold);

    threshold_points(s, commitments, k, r->commitments);
    threshold_evaluate_points(s, &share, commitments, k, i);
    return share;
}

bool signer_record_valid(const struct signer_key *k, const struct signer_record *r,
                         const struct mk_id *deployment)
{
    struct mk_point commitments[THRESHOLD_HOLDERS_MAX];
    struct mk_buf text = {0};
    bool valid = true;

    if (r->scheme != k->content.scheme || r->threshold == 0 || r->threshold > r->holders.n ||
        r->signatures.n != r->holders.n ||
        threshold_points(k->suite, commitments, signer_quorum(r->scheme, r->threshold),
                         r->commitments) != 0 ||
        memcmp(r->commitments.p, k->encoded, k->content.key.n) != 0)
        return false;
    signer_unsigned(&text, &signer_record_type, r);
    for (size_t i = 0; valid && i < r->holders.n; i++)
        valid = mk_peer_eq(&r->holders.v[i], &r->signatures.v[i].peer) &&
                mk_verify_record(&r->holders.v[i], SIGNER_TAG_KEY, deployment, mk_buf_bytes(&text),
                                 &r->signatures.v[i].signature) == 0;
    mk_buf_done(&text);
    return valid;
}

bool signer_same_peers(struct mk_peers a, struct mk_peers b)
{
    return mk_bytes_eq(MK_BYTES(a.v, a.n * sizeof *a.v), MK_BYTES(b.v, b.n * sizeof *b.v));
}

static bool records_complaint_valid(const struct signer_attempt *a, const struct mk_id *deployment,
                                    struct mk_peers holders)
{
    struct signer_word complaint = {signer_word_Complain, .u.complain = {a->number, a->accused}};

    if (a->complainer == 0)
        return true;
    return a->complainer <= holders.n &&
           signer_word_valid(&(struct signer_signed_word){holders.v[a->complainer - 1],
                                                          a->complaint_number, complaint,
                                                          a->complaint_signature},
                             deployment);
}

bool signer_view_ceremony(struct threshold_ceremony *ret, const struct signer_view *v,
                          const struct signer_key *k, struct mk_peers holders)
{
    if (!v->attempt.running || holders.n != k->content.committee_size || v->seats.n != holders.n ||
        v->attempt.joined != THRESHOLD_ALL(holders.n))
        return false;
    threshold_ceremony_init(ret, k->suite, &k->deployment, v->attempt.number, v->attempt.kind, k->k,
                            holders);
    for (size_t i = 0; i < holders.n; i++) {
        const struct signer_seat *seat = &v->seats.v[i];
        struct signer_signed_word join = {
            holders.v[i],
            seat->join_number,
            {signer_word_Join, .u.join = {v->attempt.number, seat->kex}},
            seat->join_signature};

        if (!signer_word_valid(&join, &k->deployment))
            return false;
        ret->kex[i + 1] = seat->kex;
    }
    return records_complaint_valid(&v->attempt, &k->deployment, holders);
}
