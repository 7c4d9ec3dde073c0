/* key.c - what follows from a signer's content: its rules, its ids, and which messages it signs. */
#include "signer/wire.h"
#include "threshold/ecdsa.h"

#include <internal/assert.h>

#include <stdio.h>
#include <string.h>

#define KEY_SCHEME(name) (1u << signer_scheme_##name)
#define KEY_INTERVAL_MS_MIN 1000u
#define KEY_INTERVAL_MS_MAX (36500ull * 86400000)

static const struct {
    const struct mk_suite *suite;
    const struct threshold_bls *bls;
    const struct threshold_frost *frost;
} key_schemes[] = {
    [signer_scheme_BlsAggregateG1] = {&mk_bls_g2, &threshold_bls_g1},
    [signer_scheme_BlsAggregateG2] = {&mk_bls_g1, &threshold_bls_ethereum},
    [signer_scheme_FrostSchnorrSecp256k1] = {&mk_secp256k1, NULL, &threshold_frost_secp256k1},
    [signer_scheme_FrostSchnorrEd25519] = {&mk_ed25519, NULL, &threshold_frost_ed25519},
    [signer_scheme_FrostEcdsaSecp256k1] = {&mk_secp256k1},
    [signer_scheme_LagrangeBls] = {&mk_bls_g1, &threshold_bls_g2},
};

static const struct {
    const char *tag;
    unsigned schemes;
    const char *named;
} key_types[] = {
    [SIGNER_OPAQUE] = {"opaque-bytes.v1", ~0u, "one of 0 to 5"},
    [SIGNER_KECCAK] = {"keccak-bytes.v1", KEY_SCHEME(FrostEcdsaSecp256k1), "frost-ecdsa-secp256k1"},
    [SIGNER_BIP340] = {"bip340-bytes.v1", KEY_SCHEME(FrostSchnorrSecp256k1),
                       "frost-schnorr-secp256k1"},
    [SIGNER_RETIREMENT] = {"coalition.retirement.v1", ~KEY_SCHEME(FrostEcdsaSecp256k1),
                           "a BLS or Schnorr scheme"},
    [SIGNER_BEACON] = {"beacon-round.v1", KEY_SCHEME(BlsAggregateG1) | KEY_SCHEME(LagrangeBls),
                       "bls-aggregate-g1 or lagrange-bls"},
    [SIGNER_ETH2] = {"eth2-validator.v1", KEY_SCHEME(BlsAggregateG2), "bls-aggregate-g2"},
    [SIGNER_IMAGE_KEYS] = {"image-key.v1", KEY_SCHEME(BlsAggregateG1), "bls-aggregate-g1"},
    {0},
};

/* --- rules ------------------------------------------------------------------------------------ */

static unsigned key_type_of(struct mk_str tag)
{
    unsigned type = 0;

    while (key_types[type].tag != NULL && !mk_str_is(tag, key_types[type].tag))
        type++;
    return type;
}

static const char *key_rule(const struct signer_content *c, enum signer_type type)
{
    if (c->committee_size < 1 || c->committee_size > THRESHOLD_HOLDERS_MAX)
        return "committee_size: a signer has 1 to 15 members";
    if (c->threshold < 1 || c->threshold > c->committee_size)
        return "threshold: it is from 1 to committee_size";
    if (c->scheme == signer_scheme_FrostEcdsaSecp256k1 &&
        (c->threshold < 3 || c->threshold % 2 == 0))
        return "threshold: ECDSA needs an odd one of at least 3";
    if (type == SIGNER_ETH2 && 3 * c->threshold <= 2 * c->committee_size)
        return "threshold: a validator needs more than two thirds of the committee (3t > 2n), as 3 "
               "of 4";
    if (c->chain.some != (type == SIGNER_ETH2))
        return "chain: eth2-validator.v1 needs the genesis_validators_root, and no other type "
               "takes it";
    if (c->rounds.some != (type == SIGNER_BEACON) || (c->rounds.some && c->rounds.v.period_s == 0))
        return "rounds: beacon-round.v1 needs genesis_s and period_s, and no other type takes them";
    if (c->level > signer_level_TdxPlusReproducibleBuild)
        return "level: it is from 0 to 4";
    if (c->generation == 0)
        return "generation: the first is 1";
    if (c->refresh_ms < KEY_INTERVAL_MS_MIN || c->refresh_ms > KEY_INTERVAL_MS_MAX)
        return "refresh_ms: it is from a second to a hundred years";
    if (c->card_max_age_ms < KEY_INTERVAL_MS_MIN || c->card_max_age_ms > KEY_INTERVAL_MS_MAX)
        return "card_max_age_ms: it is from a second to a hundred years";
    return NULL;
}

int signer_content_check(const void *content, struct mk_fault *reterr)
{
    const struct signer_content *c = content;
    unsigned type = key_type_of(c->type_tag);
    const struct mk_suite *suite;
    struct mk_point point;
    const char *rule;

    if (key_types[type].tag == NULL)
        return mk_fault(reterr, MK_EMALFORMED,
                        "type_tag: expected opaque-bytes.v1, keccak-bytes.v1, bip340-bytes.v1, "
                        "coalition.retirement.v1, beacon-round.v1, eth2-validator.v1 or "
                        "image-key.v1");
    if (c->scheme > signer_scheme_LagrangeBls || (key_types[type].schemes >> c->scheme & 1) == 0)
        return mk_fault(reterr, MK_EMALFORMED, "scheme: %s needs %s", key_types[type].tag,
                        key_types[type].named);
    suite = key_schemes[c->scheme].suite;
    if (c->key.n > 0 && (c->key.n != mk_point_len(suite) ||
                         mk_point_decode(suite, &point, c->key.p) == MK_EMALFORMED))
        return mk_fault(reterr, MK_EMALFORMED, "key: this scheme's is a valid point of %zu bytes",
                        mk_point_len(suite));
    rule = key_rule(c, type);
    return rule == NULL ? 0 : mk_fault(reterr, MK_EMALFORMED, "%s", rule);
}

bool signer_may_carry(const struct signer_key *from, const struct signer_key *to)
{
    const struct signer_content *a = &from->content, *b = &to->content;

    return a->key.n > 0 && mk_bytes_eq(a->key, b->key) && a->scheme == b->scheme &&
           from->type == to->type && mk_id_eq(&a->chain.v, &b->chain.v) &&
           a->rounds.v.genesis_s == b->rounds.v.genesis_s &&
           a->rounds.v.period_s == b->rounds.v.period_s &&
           !mk_id_eq(&from->deployment, &to->deployment);
}

/* --- ids -------------------------------------------------------------------------------------- */

static void key_derive_ids(struct signer_key *k)
{
    const struct signer_content *c = &k->content;
    const struct mk_id content_fp = mk_hash_value("", NULL, &signer_content_type, c);

    k->content_hash =
        mk_hash_many(THRESHOLD_PARTS(MK_ID_BYTES(&content_fp), MK_ID_BYTES(&k->acl_fp)));
    k->digest = mk_tagged("signer-key", THRESHOLD_PARTS(c->key, MK_ID_BYTES(&k->content_hash)));
    k->deployment = coa_signer_id(
        &(struct coa_signer_config){mk_str_of(k->name), c->type_tag, c->scheme, c->threshold,
                                    c->committee_size, c->level, k->digest});
}

int signer_key_with(struct signer_key *ret, const struct signer_key *of, struct mk_bytes key,
                    struct mk_fault *reterr)
{
    struct signer_content *c = &ret->content;

    *ret = *of;
    c->key = key;
    if (signer_content_check(c, reterr) != 0)
        return MK_EMALFORMED;
    ret->type = key_type_of(c->type_tag);
    ret->k = signer_quorum(c->scheme, c->threshold);
    ret->suite = key_schemes[c->scheme].suite;
    ret->bls = key_schemes[c->scheme].bls;
    ret->frost =
        ret->type == SIGNER_BIP340 ? &threshold_frost_bip340 : key_schemes[c->scheme].frost;
    c->type_tag = mk_str_of(key_types[ret->type].tag);
    c->key.p = ret->encoded;
    if (key.n > 0) {
        memcpy(ret->encoded, key.p, key.n);
        MK_MUST(mk_point_decode(ret->suite, &ret->point, key.p));
    }
    key_derive_ids(ret);
    return 0;
}

int signer_key_init(struct signer_key *ret, const struct coa_organism_config *config,
                    struct mk_fault *reterr)
{
    struct signer_key stated = {0};
    struct coa_organism_ids ids;

    if (mk_decode(&stated.content, &signer_content_type, config->content, NULL, reterr) != 0)
        return MK_EMALFORMED;
    coa_organism_derive(config, &ids, NULL);
    stated.stable_id = ids.stable_id;
    stated.acl_fp = ids.acl_fp;
    snprintf(stated.name, sizeof stated.name, "%.*s", (int)config->name.n, config->name.p);
    return signer_key_with(ret, &stated, stated.content.key, reterr);
}

int signer_file_read(struct coa_organism_file *ret_file, struct signer_key *ret, const char *path,
                     struct mk_bytes text, struct mk_fault *reterr)
{
    static const struct coa_service *const services[] = {&signer_service, NULL};
    struct coa_service_loader loader = COA_SERVICE_LOADER(NULL, services);
    int rv = coa_organism_file_read(ret_file, path, text, &loader.loader, reterr);

    if (rv == 0 && ret_file->service != &signer_service)
        return mk_fault(reterr, MK_EMALFORMED, "%s: it is no signer", path);
    return rv != 0 ? rv : signer_key_init(ret, &ret_file->config, reterr);
}

struct mk_reference signer_reference(const struct signer_key *k, const struct coa_notes *notes,
                                     const struct mk_acl_composition *acl, struct mk_arena *a)
{
    const struct coa_contacts *committee = &notes->committee;
    struct mk_peer *peers = mk_arena_take(a, (committee->n + 1) * sizeof *peers);
    struct mk_str *addresses = mk_arena_take(a, (committee->n + 1) * sizeof *addresses);

    for (size_t i = 0; i < committee->n; i++) {
        peers[i] = committee->v[i].peer;
        addresses[i] = committee->v[i].address;
    }
    return (struct mk_reference){
        .label = mk_str_of(k->name),
        .stable_id = k->stable_id,
        .has_version0 = committee->n > 0,
        .deployment = k->deployment,
        .deployed_content = k->content_hash,
        .roster = {.deployment = k->deployment, .epoch = 1, .peers = {peers, committee->n}},
        .addresses = addresses,
        .n_addresses = committee->n,
        .acl = acl,
        .trust = notes->trust};
}

/* --- messages --------------------------------------------------------------------------------- */

struct randomness_chain signer_beacon_chain(const struct signer_key *k)
{
    return (struct randomness_chain){mk_str_of(randomness_drand_scheme(k->bls)), k->content.key,
                                     k->content.rounds.v.genesis_s, k->content.rounds.v.period_s,
                                     1};
}

uint64_t signer_beacon_round(struct mk_bytes body)
{
    struct mk_reader r = {body.p, body.n, body.n != sizeof(uint64_t)};

    return __builtin_bswap64(mk_read_u64le(&r));
}

struct mk_bytes signer_beacon_body(uint8_t ret[8], uint64_t round)
{
    for (size_t i = sizeof round; i-- > 0; round >>= 8)
        ret[i] = (uint8_t)round;
    return MK_BYTES(ret, sizeof round);
}

static const char *key_retirement(struct mk_buf *out, struct mk_bytes body)
{
    struct mk_reader r = {body.p, body.n, false};
    struct mk_bytes deployment = mk_read_bytes(&r, sizeof(struct mk_id));
    struct mk_retirement_marker marker;

    if (r.failed ||
        mk_decode(&marker, &mk_retirement_marker_type, MK_BYTES(r.p, r.n), NULL, NULL) != 0 ||
        mk_retirement_marker_check(&marker, NULL) != 0)
        return "body: it must be a deployment id and a valid RetirementMarker";
    mk_retire_message(out, (const struct mk_id *)deployment.p, &marker);
    return NULL;
}

static const char *key_duty(const struct signer_key *k, struct mk_buf *out, struct mk_bytes body)
{
    struct signer_duty duty;
    struct mk_id root;

    if (mk_decode(&duty, &signer_duty_type, body, NULL, NULL) != 0)
        return "body: it must be an Eth2Duty";
    root = signer_duty_root(&duty);
    mk_buf_put(out, root.b, sizeof root.b);
    return signer_duty_check(&duty, &k->content.chain.v);
}

const char *signer_message(const struct signer_key *k, struct mk_buf *out, struct mk_bytes body)
{
    if (body.n == 0 || body.n > SIGNER_BODY_MAX)
        return "body: it has 1 byte to 64 KiB";
    switch (k->type) {
    case SIGNER_RETIREMENT:
        return key_retirement(out, body);
    case SIGNER_ETH2:
        return key_duty(k, out, body);
    case SIGNER_IMAGE_KEYS:
        return "type_tag: this signer takes no requests; guests get their keys with `coalition "
               "seal`";
    case SIGNER_BEACON:
        mk_sha256(mk_buf_grow(out, sizeof(struct mk_id)), body);
        return signer_beacon_round(body) > 0
                   ? NULL
                   : "body: it must be a round from 1, as 8 big-endian bytes";
    case SIGNER_KECCAK:
        mk_keccak256(mk_buf_grow(out, sizeof(struct mk_id)), body);
        break;
    case SIGNER_OPAQUE:
    case SIGNER_BIP340:
        if (k->content.scheme == signer_scheme_FrostEcdsaSecp256k1)
            mk_sha256(mk_buf_grow(out, sizeof(struct mk_id)), body);
        else
            mk_buf_put(out, body.p, body.n);
        break;
    }
    return NULL;
}

int signer_verify(const struct signer_key *k, struct mk_bytes body, struct mk_bytes signature)
{
    struct mk_buf message = {0};
    int rv;

    if (k->content.key.n == 0 || signer_message(k, &message, body) != NULL)
        rv = MK_ESIGNATURE;
    else if (k->bls != NULL)
        rv = threshold_bls_verify(k->bls, &k->point, mk_buf_bytes(&message), signature);
    else if (k->frost != NULL)
        rv = threshold_frost_verify(k->frost, k->encoded, mk_buf_bytes(&message), signature);
    else
        rv = threshold_ecdsa_verify(&k->point, message.p, signature);
    mk_buf_done(&message);
    return rv == 0 ? 0 : MK_ESIGNATURE;
}
