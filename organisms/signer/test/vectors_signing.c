/* vectors_signing.c - signer.json: FROST, BLS, ECDSA, and Ethereum's duties. */
#include "vectors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static json_t *signing_ceremony(struct judge *j, json_t *c)
{
    return judge_lookup(j, "ceremonies", "name", judge_text(j, c, "key_of"));
}

static struct mk_bytes signing_same(struct judge *j, json_t *v, const struct mk_buf *got)
{
    judge_same_bytes(j, v, NULL, mk_buf_bytes(got));
    return mk_buf_bytes(got);
}

static void signing_expect(struct judge *j, json_t *c, const char *key, bool holds)
{
    if (!holds)
        judge_stop(j, c, key, "the code's check gives the other verdict");
}

static void signing_frost(struct judge *j, json_t *c)
{
    json_t *ceremony = signing_ceremony(j, c);
    const struct signer_key *k = vectors_key(j, ceremony, "signer");
    const struct threshold_frost *f =
        mk_str_is(judge_text(j, c, "suite"), threshold_frost_bip340.name) ? &threshold_frost_bip340
                                                                          : k->frost;
    struct mk_bytes partials[THRESHOLD_SLOTS] = {0}, message = judge_bytes(j, c, "message");
    struct threshold_pair pairs[THRESHOLD_SLOTS] = {0};
    struct threshold_nonce nonces[THRESHOLD_SLOTS];
    uint16_t signers = vectors_set(j, c, "signers");
    struct threshold_session session;
    struct mk_buf *out;

    signing_expect(j, c, "suite", f != NULL && mk_str_is(judge_text(j, c, "suite"), f->name));
    THRESHOLD_EACH (i, signers) {
        struct mk_scalar share = vectors_share(j, ceremony, f->suite, i);
        uint8_t entropy[64];

        for (size_t half = 0; half < 2; half++)
            memcpy(entropy + 32 * half,
                   vectors_secret(j, vectors_of(j, c, "randomness", i), NULL, half), 32);
        threshold_frost_nonce(f, &nonces[i], &pairs[i], entropy, &share);
        threshold_put_point(f->suite, out = judge_buf(j), &pairs[i].hiding);
        threshold_put_point(f->suite, out, &pairs[i].binding);
        signing_same(j, vectors_of(j, c, "pairs", i), out);
    }
    threshold_frost_begin(f, &session, k->encoded, message, signers, pairs);
    THRESHOLD_EACH (i, signers) {
        struct mk_scalar share = vectors_share(j, ceremony, f->suite, i);

        threshold_frost_sign(&session, out = judge_buf(j), i, &share, &nonces[i]);
        partials[i] = signing_same(j, vectors_of(j, c, "partials", i), out);
    }
    threshold_frost_combine(&session, out = judge_buf(j), partials);
    signing_expect(j, c, "signature",
                   threshold_frost_verify(f, k->encoded, message,
                                          signing_same(j, judge_at(j, c, "signature"), out)) == 0);
}

static void signing_bls(struct judge *j, json_t *c)
{
    json_t *ceremony = signing_ceremony(j, c), *beacon = judge_optional(j, c, "beacon");
    const struct signer_key *k = vectors_key(j, ceremony, "signer");
    const struct threshold_bls *b =
        mk_str_is(judge_text(j, c, "suite"), threshold_bls_g2.dst) ? &threshold_bls_g2 : k->bls;
    struct mk_bytes partials[THRESHOLD_SLOTS] = {0}, message = judge_bytes(j, c, "message");
    uint16_t signers = vectors_set(j, c, "signers");
    struct mk_b32 value = {{0}};
    struct mk_buf *out;

    signing_expect(j, c, "suite",
                   b != NULL && b->keys == k->suite &&
                       mk_str_is(judge_text(j, c, "suite"), b->dst));
    THRESHOLD_EACH (i, signers) {
        struct mk_scalar share = vectors_share(j, ceremony, k->suite, i);

        threshold_bls_sign(b, out = judge_buf(j), &share, message);
        partials[i] = signing_same(j, vectors_of(j, c, "partials", i), out);
    }
    threshold_bls_combine(b, out = judge_buf(j), signers, partials);
    signing_expect(j, c, "signature",
                   threshold_bls_verify(b, &k->point, message,
                                        signing_same(j, judge_at(j, c, "signature"), out)) == 0);
    if (beacon == NULL)
        return;
    /* A failure shows in the values that are judged. */
    (void)randomness_drand_verify(&(struct randomness_drand){b, false, k->point}, &value,
                                  judge_unsigned(j, beacon, "round", UINT64_MAX),
                                  &(struct randomness_bls_proof){mk_buf_bytes(out)}, NULL);
    judge_same_bytes(j, beacon, "randomness", MK_ID_BYTES(&value));
}

/* --- ECDSA ------------------------------------------------------------------------------------ */

struct presigned {
    struct threshold_batch batch;
    const uint8_t *seeds[THRESHOLD_SLOTS], *kex_secrets[THRESHOLD_SLOTS];
    struct threshold_presecret secrets[THRESHOLD_SLOTS][THRESHOLD_BATCH_MAX];
};

static void signing_boxes(struct judge *j, json_t *c, struct presigned *p, unsigned i)
{
    uint16_t others = p->batch.signers & ~THRESHOLD_ONE(i);
    struct mk_buf *out = judge_buf(j);
    struct mk_reader boxes;
    char name[32];

    threshold_presign_step1(&p->batch, out, i, p->seeds[i]);
    p->batch.said[0][i] = mk_buf_bytes(out);
    boxes = (struct mk_reader){out->p, out->n};
    THRESHOLD_EACH (to, others) {
        snprintf(name, sizeof name, "%u>%u", i, to);
        judge_same_bytes(j, judge_object(j, c, "step1"), name,
                         mk_read_bytes(&boxes, out->n / threshold_count(others)));
    }
}

static void signing_presign(struct judge *j, json_t *c, struct presigned *p,
                            const struct mk_id *deployment)
{
    struct threshold_batch *b = &p->batch;
    struct mk_buf *out;
    size_t at = 0;

    signing_expect(j, c, "R", b->items >= 1 && b->items <= THRESHOLD_BATCH_MAX);
    THRESHOLD_EACH (i, b->signers) {
        p->seeds[i] = vectors_secret(j, c, "seeds", at);
        p->kex_secrets[i] = vectors_secret(j, c, "boot_secrets", at++);
        mk_x25519(b->kex[i].b, p->kex_secrets[i], NULL);
    }
    b->context = threshold_batch_context(b, deployment, judge_unsigned(j, c, "epoch", UINT64_MAX),
                                         judge_unsigned(j, c, "batch", UINT64_MAX));
    judge_same_id(j, c, "context", b->context);
    THRESHOLD_EACH (i, b->signers)
        signing_boxes(j, c, p, i);
    THRESHOLD_EACH (i, b->signers) {
        threshold_presign_step2(b, out = judge_buf(j), p->secrets[i], i, p->seeds[i],
                                p->kex_secrets[i]);
        b->said[1][i] = signing_same(j, vectors_of(j, c, "step2", i), out);
    }
    signing_expect(j, c, "step2", threshold_presign_check2(b, out = judge_buf(j)));
    b->nonces = mk_buf_bytes(out);
    for (unsigned item = 0; item < b->items; item++)
        judge_same_bytes(
            j, judge_item(j, c, "R", item), NULL,
            MK_BYTES(((struct threshold_ecdsa_nonce *)out->p)[item].r, THRESHOLD_SEC1_LEN));
    THRESHOLD_EACH (i, b->signers) {
        threshold_presign_step3(b, out = judge_buf(j), p->secrets[i]);
        b->said[2][i] = signing_same(j, vectors_of(j, c, "step3", i), out);
    }
    signing_expect(j, c, "step3", threshold_presign_check3(b));
}

/* Makes the proof, compares it, and returns its verdict. */
static bool signing_prove(struct judge *j, json_t *proof, const struct presigned *p,
                          struct threshold_claim claim, const struct mk_scalar *share)
{
    struct mk_buf *out = judge_buf(j);

    mk_point_mul(&mk_secp256k1, &claim.public_share, share, NULL);
    threshold_ecdsa_prove(&claim, out, share, &p->secrets[claim.holder][claim.presignature->item],
                          p->seeds[claim.holder]);
    return threshold_ecdsa_check(&claim, signing_same(j, proof, out));
}

static void signing_ecdsa(struct judge *j, json_t *c)
{
    json_t *ceremony = signing_ceremony(j, c), *lie = judge_at(j, c, "refused_proof");
    struct presigned p = {
        {.signers = vectors_set(j, c, "signers"), .items = json_array_size(judge_list(j, c, "R"))}};
    struct mk_bytes partials[THRESHOLD_SLOTS] = {0}, body = judge_bytes(j, c, "body");
    const struct signer_key *k = vectors_key(j, ceremony, "signer");
    struct threshold_presignature item;
    struct mk_buf *out = judge_buf(j);

    signer_message(k, out, body);
    signing_same(j, judge_at(j, c, "digest"), out);
    signing_presign(j, c, &p, &k->deployment);
    threshold_presignature(&p.batch, &item, judge_unsigned(j, c, "item", p.batch.items - 1));
    THRESHOLD_EACH (i, p.batch.signers) {
        struct threshold_claim claim = {&item, judge_id(j, c, "digest")->b, i};
        struct mk_scalar share = vectors_share(j, ceremony, k->suite, i);

        threshold_ecdsa_sign(&item, out = judge_buf(j), claim.digest, &share,
                             &p.secrets[i][item.item]);
        claim.partial = partials[i] = signing_same(j, vectors_of(j, c, "partials", i), out);
        signing_expect(j, c, "proofs",
                       signing_prove(j, vectors_of(j, c, "proofs", i), &p, claim, &share));
        claim.partial = judge_bytes(j, lie, "partial");
        if (i == judge_integer(j, lie, "signer"))
            signing_expect(j, lie, "proof",
                           !signing_prove(j, judge_at(j, lie, "proof"), &p, claim, &share));
    }
    threshold_ecdsa_combine(&item, out = judge_buf(j), p.batch.signers, partials);
    signing_expect(j, c, "signature",
                   signer_verify(k, body, signing_same(j, judge_at(j, c, "signature"), out)) == 0);
}

/* --- Ethereum --------------------------------------------------------------------------------- */

static void signing_request(struct judge *j, json_t *c)
{
    json_t *body = judge_object(j, c, "http_body");
    char *text = json_dumps(body, 0);
    struct signer_duty duty;
    const char *guess;
    struct mk_fault fault;

    judge_defer(j, free, text);
    judge_same_json(j, c, "http_body",
                    json_loads(text, 0, NULL)); /* all of it goes to the parser */
    if (signer_duty_parse(&duty, &guess, MK_BYTES(text, strlen(text)),
                          &(struct signer_context){&MK_ZERO_ID}, NULL, &fault) != 0)
        judge_stop(j, c, "http_body", "%s", fault.text);
    judge_same_encoding(j, c, "duty", &signer_duty_type, &duty);
    judge_same_id(j, c, "signing_root", signer_duty_root(&duty));
}

static void signing_guard_step(struct judge *j, json_t *step, struct signer_guard *guard)
{
    json_t *block = judge_optional(j, step, "block"),
           *vote = block == NULL ? judge_at(j, step, "vote") : NULL;
    struct signer_duty d = {.duty.tag = block != NULL ? signer_object_Block : signer_object_Vote};

    if (block != NULL)
        d.duty.u.block = (struct signer_block){judge_integer(j, block, "0"),
                                               .body = mk_id_of_text(judge_text(j, block, "1"))};
    else
        d.duty.u.vote = (struct signer_vote){.block = mk_id_of_text(judge_text(j, vote, "2")),
                                             .source = judge_integer(j, vote, "0"),
                                             .target = judge_integer(j, vote, "1")};
    judge_same_json(j, step, "signs", json_boolean(signer_guard_pass(guard, &d) == NULL));
}

static void signing_eth2(struct judge *j, json_t *c)
{
    struct signer_guard guard = {0};

    judge_optional(j, c, "signed"); /* a remark */
    for (size_t i = 0; i < json_array_size(judge_optional(j, c, "requests")); i++)
        signing_request(j, judge_item(j, c, "requests", i));
    for (size_t i = 0; i < json_array_size(judge_optional(j, c, "guard")); i++)
        signing_guard_step(j, judge_item(j, c, "guard", i), &guard);
}

JUDGE_SECTION("frost", NULL, signing_frost)
JUDGE_SECTION("bls", NULL, signing_bls)
JUDGE_SECTION("ecdsa", NULL, signing_ecdsa)
JUDGE_SECTION("eth2", NULL, signing_eth2)
