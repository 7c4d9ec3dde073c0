/* vectors_keys.c - signer.json: pieces, ceremonies, records, the share file and the election. */
#include "vectors.h"

#include "compute/card.h"
#include "threshold/share_file.h"

#include <stdio.h>
#include <string.h>

const struct signer_key *vectors_key(struct judge *j, json_t *ceremony, const char *which)
{
    struct coa_organism_config config = {
        judge_text(j, ceremony, "name"),
        .content = judge_bytes(j, judge_at(j, ceremony, which), "content")};
    struct signer_key *k = mk_arena_take(judge_arena(j), sizeof *k);
    struct mk_fault fault;
    int rv = signer_key_init(k, &config, &fault);

    if (rv == MK_ENOTSUP)
        judge_leave(j, fault.text);
    if (rv != 0)
        judge_stop(j, ceremony, which, "%s", fault.text);
    return k;
}

const uint8_t *vectors_secret(struct judge *j, json_t *v, const char *key, size_t i)
{
    return judge_id(j, judge_item(j, v, key, i), NULL)->b;
}

struct mk_scalar vectors_share(struct judge *j, json_t *ceremony, const struct mk_suite *s,
                               unsigned holder)
{
    struct mk_scalar share;

    if (mk_scalar_decode(s, &share, vectors_secret(j, ceremony, "shares", holder - 1)) != 0)
        judge_stop(j, ceremony, "shares", "one is no scalar");
    return share;
}

uint16_t vectors_set(struct judge *j, json_t *v, const char *key)
{
    uint16_t set = 0;

    for (size_t i = 0; i < json_array_size(judge_list(j, v, key)); i++)
        set |=
            THRESHOLD_ONE(judge_unsigned(j, judge_item(j, v, key, i), NULL, THRESHOLD_HOLDERS_MAX));
    return set;
}

json_t *vectors_of(struct judge *j, json_t *v, const char *key, unsigned holder)
{
    char name[16];

    snprintf(name, sizeof name, "%u", holder);
    return judge_at(j, judge_object(j, v, key), name);
}

static void keys_same_scalar(struct judge *j, json_t *v, const struct mk_suite *s,
                             struct mk_scalar got)
{
    mk_scalar_encode(s, got.b, &got);
    judge_same_bytes(j, v, NULL, MK_ID_BYTES(&got));
}

/* --- pieces ----------------------------------------------------------------------------------- */

static void keys_lagrange(struct judge *j, json_t *c, const struct mk_suite *s)
{
    uint16_t set = vectors_set(j, c, "holders");
    struct mk_scalar value;
    size_t at = 0;

    THRESHOLD_EACH (i, set) {
        threshold_lagrange(s, &value, set, i);
        keys_same_scalar(j, judge_item(j, c, "values", at++), s, value);
    }
}

static void keys_hashes(struct judge *j, json_t *c, const char *group, const struct mk_suite *s)
{
    json_t *tagged = judge_at(j, c, "tagged"),
           *scalar = judge_optional(j, judge_optional(j, c, "scalar"), group);
    struct mk_str tag = judge_text(j, tagged, "tag");
    struct mk_scalar value;
    size_t n;
    const struct mk_bytes *parts = judge_parts(j, tagged, "parts", &n);

    if (tag.n > 64 || n > THRESHOLD_PARTS_MAX)
        judge_stop(j, tagged, NULL, "its tag or its list is too long");
    judge_same_id(j, tagged, "value", mk_tagged(tag.p, parts, n));
    threshold_hash(s, &value, tag.p, parts, n);
    if (scalar != NULL)
        keys_same_scalar(j, scalar, s, value);
}

static void keys_pieces(struct judge *j, json_t *c)
{
    static const char *const names[] = {"ed25519", "secp256k1", "bls12381-g1"};
    const struct mk_suite *const suites[] = {&mk_ed25519, &mk_secp256k1, &mk_bls_g1};
    struct mk_buf *encoded = judge_buf(j), *sealed = judge_buf(j);
    struct mk_point h = threshold_second_generator();
    json_t *piece;

    for (size_t i = 0; i < 3; i++) {
        if (judge_optional(j, judge_object(j, c, NULL), "tagged") != NULL)
            keys_hashes(j, c, names[i], suites[i]);
        if ((piece = judge_optional(j, judge_optional(j, c, "lagrange_at_0"), names[i])) != NULL)
            keys_lagrange(j, piece, suites[i]);
    }
    threshold_put_point(&mk_secp256k1, encoded, &h);
    if ((piece = judge_optional(j, c, "second_generator")) != NULL)
        judge_same_bytes(j, piece, NULL, mk_buf_bytes(encoded));
    if ((piece = judge_optional(j, c, "seal")) != NULL) {
        mk_seal(sealed, judge_id(j, piece, "key")->b, MK_BYTES(NULL, 0),
                judge_bytes(j, piece, "plain"));
        judge_same_bytes(j, piece, "sealed", mk_buf_bytes(sealed));
    }
}

/* --- ceremonies ------------------------------------------------------------------------------- */

struct played {
    struct threshold_ceremony ceremony;
    struct threshold_deal deals[THRESHOLD_SLOTS];
    struct signer_record record;
};

/* before: the ceremony whose shares are dealt, or NULL. */
static void keys_deal(struct judge *j, json_t *deal, struct played *p, unsigned i, json_t *before)
{
    struct mk_scalar share =
        before != NULL ? vectors_share(j, before, p->ceremony.suite, i) : (struct mk_scalar){{0}};

    threshold_deal_make(&p->ceremony, &p->deals[i], i, judge_id(j, deal, "seed")->b,
                        before != NULL ? &share : NULL, judge_arena(j));
    judge_same_bytes(j, deal, "commitments", p->deals[i].commitments);
    judge_same_bytes(j, deal, "proof", p->deals[i].proof);
    judge_same_bytes(j, deal, "shares", p->deals[i].shares);
    if (threshold_deal_check(&p->ceremony, &p->deals[i], i, NULL) != NULL)
        judge_stop(j, deal, NULL, "the code refuses it");
}

static void keys_play(struct judge *j, json_t *c, struct played *p, const struct signer_key *k,
                      json_t *before)
{
    struct mk_peers holders = *(struct mk_peers *)judge_datum(j, c, "holders", &mk_peers_type);
    uint16_t dealers =
        before != NULL ? vectors_set(j, c, "dealers") : THRESHOLD_ALL(k->content.committee_size);
    struct mk_buf *commitments = judge_buf(j), *record = judge_buf(j);
    struct mk_scalar share = {{0}};
    size_t at = 0;

    if (holders.n != k->content.committee_size)
        judge_stop(j, c, "holders", "they are not committee_size many");
    threshold_ceremony_init(&p->ceremony, k->suite, &k->deployment, 1,
                            before != NULL ? THRESHOLD_RESHARE : THRESHOLD_CREATE, k->k, holders);
    judge_same_id(j, c, "context", p->ceremony.context);
    for (unsigned i = 1; i <= holders.n; i++)
        mk_x25519(p->ceremony.kex[i].b, vectors_secret(j, c, "kex_secrets", i - 1), NULL);
    THRESHOLD_EACH (i, dealers)
        keys_deal(j, judge_item(j, c, "deals", at++), p, i, before);
    for (unsigned i = 1; i <= holders.n; i++) {
        threshold_share_take(&p->ceremony, &share, p->deals, dealers, i,
                             vectors_secret(j, c, "kex_secrets", i - 1));
        keys_same_scalar(j, judge_item(j, c, "shares", i - 1), k->suite, share);
    }
    threshold_commitments(&p->ceremony, commitments, p->deals, dealers);
    p->record = (struct signer_record){before != NULL ? 2 : 1,
                                       k->content.scheme,
                                       k->content.threshold,
                                       mk_buf_bytes(commitments),
                                       holders,
                                       threshold_transcript(&p->ceremony, p->deals, dealers)};
    signer_unsigned(record, &signer_record_type, &p->record);
    judge_same_bytes(j, c, "record", mk_buf_bytes(record));
}

static void keys_complaint(struct judge *j, json_t *ceremony, struct played *p)
{
    static const char *const verdicts[] = {"at_fault_when_not_spoilt", "at_fault"};
    json_t *c = judge_at(j, ceremony, "complaint");
    unsigned dealer = judge_unsigned(j, c, "dealer", p->ceremony.n),
             holder = judge_unsigned(j, c, "holder", p->ceremony.n);
    struct mk_id secret = threshold_deal_ephemeral(
        &p->ceremony, judge_id(j, judge_item(j, ceremony, "deals", dealer - 1), "seed")->b, holder);
    struct threshold_deal *deal = &p->deals[dealer];

    judge_same_id(j, c, "secret", secret);
    for (size_t i = 0; i < 2 && holder != 0; i++) {
        judge_same_text(j, c, verdicts[i],
                        mk_str_of(threshold_deal_audit(&p->ceremony, deal, dealer, holder, secret.b)
                                      ? "holder"
                                      : "dealer"));
        ((uint8_t *)deal->shares.p)[judge_unsigned(j, c, "spoilt_byte", deal->shares.n - 1)] ^= 1;
    }
}

static void keys_ids(struct judge *j, json_t *c, const struct signer_key *k)
{
    judge_same_encoding(j, c, "content", &signer_content_type, &k->content);
    judge_same_id(j, c, "content_hash", k->content_hash);
    judge_same_id(j, c, "key_digest", k->digest);
    judge_same_id(j, c, "signer_id", k->deployment);
}

static void keys_signatures(struct judge *j, json_t *c, struct played *p,
                            const struct signer_key *twin)
{
    struct mk_peer_signature signatures[MK_ROSTER_MAX];
    struct signer_record record = p->record;
    struct mk_key key;

    for (unsigned i = 0; i < p->ceremony.n; i++) {
        mk_key_from_seed(&key, vectors_secret(j, c, "peer_seeds", i));
        signatures[i].peer = key.peer;
        memcpy(&signatures[i].signature,
               judge_fixed(j, judge_item(j, c, "signatures", i), NULL, 64), 64);
        judge_same_bytes(j, judge_item(j, c, "kex", i), NULL, MK_ID_BYTES(&p->ceremony.kex[i + 1]));
    }
    record.signatures = (struct mk_peer_signatures){signatures, p->ceremony.n};
    if (!signer_record_valid(twin, &record, &twin->deployment))
        judge_differs(j, c, "signatures", "they do not verify");
}

static void keys_ceremony(struct judge *j, json_t *c)
{
    const struct signer_key *twin = vectors_key(j, c, "keyless");
    struct signer_key signer;
    struct played p = {0};

    judge_same_text(j, c, "type_tag", twin->content.type_tag);
    judge_same_integer(j, c, "scheme", twin->content.scheme);
    judge_same_integer(j, c, "threshold", twin->content.threshold);
    judge_same_integer(j, c, "committee_size", twin->content.committee_size);
    keys_ids(j, judge_at(j, c, "keyless"), twin);
    keys_play(j, c, &p, twin, NULL);
    judge_same_id(j, c, "transcript", p.record.transcript);
    signer_key_with(&signer, twin, MK_BYTES(p.record.commitments.p, mk_point_len(twin->suite)),
                    NULL);
    judge_same_bytes(j, c, "public_key", signer.content.key);
    keys_ids(j, judge_at(j, c, "signer"), &signer);
    keys_signatures(j, c, &p, twin);
    keys_complaint(j, c, &p);
    keys_play(j, judge_at(j, c, "reshare"), &p, &signer, c);
}

/* --- records ---------------------------------------------------------------------------------- */

static void *keys_signed_again(struct judge *j, json_t *c, const struct mk_type *type,
                               const char *tag, const char *seed)
{
    void *record = judge_decoded(j, c, type->name, type);
    struct mk_key key;

    mk_key_from_seed(&key, judge_id(j, c, seed)->b);
    mk_sign_value(type, record, tag, judge_id(j, c, "deployment"), &key);
    judge_same_encoding(j, c, type->name, type, record);
    return record;
}

/* The envelope's key must open what the code seals. */
static struct mk_id keys_envelope(struct judge *j, json_t *c, const struct signer_request *request)
{
    const struct signer_envelope *stated =
        judge_decoded(j, c, "SealedSignature", &signer_envelope_type);
    struct mk_buf *signature = judge_buf(j), *sealed = judge_buf(j);

    /* A failure shows in the values that are judged. */
    (void)signer_envelope_open(signature, judge_bytes(j, c, "SealedSignature"), &request->reply.v,
                               judge_id(j, c, "reply_secret")->b);
    signer_envelope_seal(sealed, judge_id(j, c, "request_id"), &request->reply,
                         mk_buf_bytes(signature));
    judge_same_bytes(j, c, "SealedSignature", mk_buf_bytes(sealed));
    if (mk_unseal(judge_buf(j), judge_id(j, c, "envelope_key")->b, MK_BYTES(NULL, 0),
                  stated->sealed) != 0)
        judge_differs(j, c, "envelope_key", "it does not open the envelope");
    return mk_hash(mk_buf_bytes(signature));
}

static void keys_records(struct judge *j, json_t *c)
{
    const struct signer_request *request =
        keys_signed_again(j, c, &signer_request_type, SIGNER_TAG_REQUEST, "requester_seed");
    const struct signer_card *card =
        keys_signed_again(j, c, &signer_card_type, SIGNER_TAG_CARD, "operator_seed");
    const struct signer_command *command =
        judge_decoded(j, c, "SignerCommand", &signer_command_type);
    const struct signer_partial *partial =
        judge_decoded(j, c, "SignaturePartial", &signer_partial_type);
    struct signer_outcome *outcome = judge_decoded(j, c, "SignatureOutcome", &signer_outcome_type);
    const struct mk_id *deployment = judge_id(j, c, "deployment");
    uint8_t report_data[64];

    outcome->request = signer_request_id(request, deployment);
    judge_same_id(j, c, "request_id", outcome->request);
    if (signer_admissible(outcome, 0))
        outcome->result.u.success.digest = keys_envelope(j, c, request);
    judge_same_encoding(j, c, "SignatureOutcome", &signer_outcome_type, outcome);
    signer_card_report_data(report_data, card);
    judge_same_bytes(j, c, "report_data", MK_BYTES(report_data, sizeof report_data));
    if (command->tag != signer_command_Word || !signer_word_valid(&command->u.word, deployment))
        judge_differs(j, c, "SignerCommand", "it is no valid word");
    if (!signer_partial_valid(partial, (struct signer_path){0},
                              &(struct signer_record){1, .holders = {&card->peer, 1}}, deployment))
        judge_differs(j, c, "SignaturePartial", "the first holder did not sign it");
}

/* --- the share file, an election -------------------------------------------------------------- */

static void keys_share_line(struct judge *j, json_t *c, const char *key, struct mk_bytes secret)
{
    struct mk_str line = judge_text(j, c, key);
    struct mk_buf *again = judge_buf(j);
    struct threshold_shares shares;
    struct threshold_lock lock;
    uint8_t fresh[32] = {0};

    if (threshold_lock_parse(&lock, MK_BYTES(line.p, line.n), NULL) != 0 ||
        lock.kib > THRESHOLD_ARGON2_KIB || threshold_lock_derive(&lock, secret, NULL) != 0 ||
        threshold_shares_open(&lock, &shares, MK_BYTES(line.p, line.n), NULL) != 0)
        judge_stop(j, c, key, "it does not open");
    judge_same_encoding(j, c, "plain", &threshold_share_file_type, &shares.file);
    /* A failure shows in the values that are judged. */
    (void)mk_unhex(fresh, sizeof fresh, strrchr(line.p, ' ') - 2 * sizeof fresh, 2 * sizeof fresh);
    threshold_shares_seal(&lock, again, &shares.file, fresh);
    judge_same_text(j, c, key, (struct mk_str){(const char *)again->p, again->n});
}

static void keys_share_file(struct judge *j, json_t *c)
{
    struct mk_str password = judge_text(j, c, "password");

    keys_share_line(j, c, "with_key_file", judge_bytes(j, c, "key_file"));
    keys_share_line(j, c, "with_password", MK_BYTES(password.p, password.n));
}

static void keys_election(struct judge *j, json_t *c)
{
    struct signer_key k = {.deployment = *judge_id(j, c, "deployment"),
                           .k = judge_unsigned(j, c, "shares_that_make_the_key", MK_ROSTER_MAX)};
    size_t n = json_array_size(judge_list(j, c, "candidates"));
    struct signer_listing *listings = mk_arena_take(judge_arena(j), (n + 1) * sizeof *listings);
    struct mk_id seats[MK_ROSTER_MAX];
    json_t *elected;
    char hex[MK_ID_HEX];

    k.content.level = judge_unsigned(j, c, "level", UINT8_MAX);
    k.content.committee_size = judge_unsigned(j, c, "committee_size", MK_ROSTER_MAX);
    for (size_t i = 0; i < n; i++) {
        json_t *v = judge_item(j, c, "candidates", i);
        struct signer_card card = {.capacity = judge_unsigned(j, v, "capacity", UINT32_MAX),
                                   .fee_wei = judge_integer(j, v, "fee_wei")};

        memcpy(&card.operator, mk_id_of_text(judge_text(j, v, "operator")).b, sizeof card.operator);
        listings[i] = (struct signer_listing){*judge_id(j, v, "provider"),
                                              {card, judge_unsigned(j, v, "attested", UINT8_MAX)}};
    }
    n = signer_elect(&k, seats, listings, n, judge_unsigned(j, c, "round", UINT64_MAX),
                     (struct mk_ids){0});
    elected = json_array();
    for (size_t i = 0; i < n; i++)
        json_array_append_new(elected, json_string(mk_id_hex(&seats[i], hex)));
    judge_same_json(j, c, "seats", elected);
}

JUDGE_SECTION("pieces", NULL, keys_pieces)
JUDGE_SECTION("ceremonies", NULL, keys_ceremony)
JUDGE_SECTION("records", "SignerCommand", keys_records)
JUDGE_SECTION("share_file", NULL, keys_share_file)
JUDGE_SECTION("election", "candidates", keys_election)
