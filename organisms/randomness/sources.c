/* sources.c - the four schemes (spec/services.md, "Randomness"). */
#include "randomness/sources.h"
#include "verifier.h"

#include <inttypes.h>
#include <string.h>

const struct mk_evidence_surface randomness_cited = {&randomness_surfaces[RANDOMNESS_BEACON],
                                                     "round"};

static const struct {
    const char *name;
    const struct mk_type *params;
} sources_schemes[] = {
    [RANDOMNESS_BLS] = {"threshold-bls", &randomness_chain_type},
    [RANDOMNESS_VRF] = {"vrf", &mk_b32_type},
    [RANDOMNESS_TDX] = {"tdx-attested", &randomness_enclave_type},
    [RANDOMNESS_EXTERNAL] = {"external", &randomness_external_type},
};

static int sources_prepare(struct randomness_source *s, struct mk_fault *reterr)
{
    switch (s->scheme) {
    case RANDOMNESS_BLS:
        if (s->params.chain.first == 0)
            return mk_fault(reterr, MK_EMALFORMED, "first: a chain begins with round 1");
        return randomness_drand_init(&s->drand, &s->params.chain, reterr);
    case RANDOMNESS_TDX:
        if (s->params.enclave.root.n > 0)
            return mk_quote_root_new(&s->root, s->params.enclave.root, reterr);
        s->root = mk_quote_root_intel();
        break;
    case RANDOMNESS_EXTERNAL:
        if (!mk_id_eq(&s->params.external.module, &s->params.external.roster.deployment))
            return mk_fault(reterr, MK_EMALFORMED, "roster: it is another module's");
        break;
    case RANDOMNESS_VRF:
        break;
    }
    return 0;
}

static int sources_decode(struct randomness_source *ret, const struct coa_source *s,
                          struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_bytes params = {mk_arena_copy(a, s->params.p, s->params.n), s->params.n};

    for (unsigned i = 0; i < MK_COUNT(sources_schemes); i++) {
        if (!mk_str_is(s->scheme, sources_schemes[i].name))
            continue;
        ret->scheme = i;
        ret->provider = s->provider;
        if (mk_decode(&ret->params, sources_schemes[i].params, params, a, reterr) != 0)
            return MK_EMALFORMED;
        return sources_prepare(ret, reterr);
    }
    return mk_fault(reterr, MK_EMALFORMED, "its scheme is unknown");
}

int randomness_sources_init(struct randomness_sources *ret, const struct coa_start *s,
                            struct mk_fault *reterr)
{
    const struct coa_randomness_content *c = s->content;
    struct mk_fault fault;

    *ret =
        (struct randomness_sources){s->deployment, c->period_ms, c->first_round, .n = c->sources.n};
    ret->v = mk_arena_take(&ret->arena, (ret->n + 1) * sizeof *ret->v);
    for (size_t i = 0; i < ret->n; i++) {
        int rv = sources_decode(&ret->v[i], &c->sources.v[i], &ret->arena, &fault);

        if (rv != 0)
            return mk_fault_from(
                reterr, rv, &fault,
                "randomness.sources.%zu.params: %s; `coalition randomness source` writes them", i,
                fault.text);
    }
    return 0;
}

void randomness_sources_done(struct randomness_sources *s)
{
    for (size_t i = 0; i < s->n; i++)
        mk_quote_root_free(s->v[i].root);
    mk_arena_done(&s->arena);
}

const struct randomness_source *randomness_source_of(const struct randomness_sources *s,
                                                     uint64_t round)
{
    return &s->v[round % s->n];
}

uint64_t randomness_chain_round(const struct randomness_sources *s, uint64_t round)
{
    return randomness_source_of(s, round)->params.chain.first + (round - s->first_round);
}

uint64_t randomness_due_ms(const struct randomness_sources *s, uint64_t round)
{
    const struct randomness_source *source = randomness_source_of(s, round);

    if (source->scheme != RANDOMNESS_BLS)
        return 0;
    return randomness_drand_time_ms(&source->params.chain, randomness_chain_round(s, round));
}

/* --- vrf -------------------------------------------------------------------------------------- */

static struct mk_id sources_alpha(const struct mk_id *module, const struct randomness_position *at)
{
    struct mk_buf round = {0};
    struct mk_id alpha;

    mk_buf_put_u64le(&round, at->round);
    alpha = mk_hash_many(THRESHOLD_PARTS(MK_BYTES("beacon", 6), MK_ID_BYTES(module),
                                         mk_buf_bytes(&round), MK_ID_BYTES(&at->previous)));
    mk_buf_done(&round);
    return alpha;
}

void randomness_vrf_key(struct mk_key *ret, const struct mk_key *provider)
{
    struct mk_id seed = mk_tagged("randomness-vrf", &MK_BYTES(provider->secret, 32), 1);

    mk_key_from_seed(ret, seed.b);
    mk_wipe(&seed, sizeof seed);
}

void randomness_vrf_commit(struct randomness_commit *ret, uint8_t proof[RANDOMNESS_VRF_PROOF_LEN],
                           const struct mk_key *vrf, const struct mk_id *module,
                           const struct randomness_position *at)
{
    struct mk_id alpha = sources_alpha(module, at);
    uint8_t beta[64];

    mk_vrf_prove(proof, beta, vrf, MK_ID_BYTES(&alpha));
    *ret = (struct randomness_commit){at->round, .proof = {proof, RANDOMNESS_VRF_PROOF_LEN}};
    memcpy(ret->value.b, beta, sizeof ret->value.b);
}

static int sources_verify_vrf(const struct randomness_source *s, struct mk_b32 *ret,
                              struct mk_id alpha, struct mk_bytes proof, struct mk_fault *reterr)
{
    uint8_t beta[64];

    if (proof.n != RANDOMNESS_VRF_PROOF_LEN ||
        mk_vrf_verify(beta, s->params.vrf_key.b, MK_ID_BYTES(&alpha), proof.p) != 0)
        return mk_fault(reterr, MK_ESIGNATURE,
                        "the source's VRF key did not make it for this round");
    memcpy(ret->b, beta, sizeof ret->b);
    return 0;
}

/* --- tdx-attested ----------------------------------------------------------------------------- */

void randomness_report_data(uint8_t ret[64], const struct mk_id *module,
                            const struct randomness_position *at, const struct mk_b32 *value)
{
    struct mk_id halves[2] = {0};
    struct mk_hasher h;

    mk_hasher_init(&h);
    mk_hasher_put_str(&h, "beacon|");
    mk_hasher_put(&h, module->b, sizeof module->b);
    mk_hasher_put_u64le(&h, at->round);
    mk_hasher_put(&h, at->previous.b, sizeof at->previous.b);
    mk_hasher_put(&h, value->b, sizeof value->b);
    halves[0] = mk_hasher_end(&h);
    memcpy(ret, halves, sizeof halves);
}

/* Collateral differs between members and over time, so a machine must do without it. */
static int sources_verify_quote(const struct randomness_source *s, const struct mk_id *module,
                                const struct randomness_position *at,
                                const struct randomness_commit *c, struct mk_fault *reterr)
{
    struct mk_quote_verdict verdict;
    struct mk_quote quote;
    const char *differs;
    uint8_t expected[64];

    if (coa_verifier_parse(&quote, c->proof, /* extended= */ false, NULL) != 0)
        return mk_fault(reterr, MK_EMALFORMED, "it is no TDX quote");
    randomness_report_data(expected, module, at, &c->value);
    if (memcmp(expected, mk_quote_report_data(&quote), sizeof expected) != 0)
        return mk_fault(reterr, MK_EREFUSED, "the quote is of another round or value");
    differs = mk_measurements_differ(&s->params.enclave.measurements, &quote.td);
    if (differs != NULL)
        return mk_fault(reterr, MK_EREFUSED, "the quote shows another %s", differs);
    mk_quote_verify(s->root, NULL, &quote, NULL, at->time_ms / 1000, &verdict);
    if (!verdict.ok || verdict.chain != MK_QUOTE_CHAIN_OK)
        return mk_fault(
            reterr, MK_ESIGNATURE,
            "the quote does not verify under the source's root; `coalition check tdx` says why");
    return 0;
}

/* --- external --------------------------------------------------------------------------------- */

static int sources_verify_exhibit(const struct randomness_source *s, struct mk_b32 *ret,
                                  const struct randomness_commit *c, struct mk_evidence_book *book,
                                  struct mk_arena *a, struct mk_fault *reterr)
{
    struct mk_evidence_anchor anchor = {
        .first = &s->params.external.roster, .surfaces = &randomness_cited, .n_surfaces = 1};
    struct randomness_tick tick;
    struct mk_resolved resolved;
    struct mk_exhibit exhibit;

    if (mk_decode(&exhibit, &mk_exhibit_type, c->proof, a, reterr) != 0)
        return MK_EMALFORMED;
    anchor.stable_id = exhibit.stable_id; /* the roster pins the module, and so its stable id */
    if (mk_evidence_resolve(book, &anchor, &exhibit, &resolved, reterr) != 0)
        return MK_EREFUSED;
    if (resolved.marker ||
        mk_decode(&tick, &randomness_tick_type, resolved.payload, a, NULL) != 0 ||
        tick.round != c->round)
        return mk_fault(reterr, MK_EREFUSED, "it is not that module's round %" PRIu64, c->round);
    *ret = tick.value;
    return 0;
}

int randomness_verify(const struct randomness_sources *s, const struct randomness_position *at,
                      const struct randomness_commit *c, struct mk_evidence_book *book,
                      struct mk_fault *reterr)
{
    const struct randomness_source *source = randomness_source_of(s, at->round);
    struct randomness_bls_proof bls;
    struct mk_b32 proven = c->value;
    struct mk_arena arena = {0};
    int rv = MK_EINVALID;

    switch (source->scheme) {
    case RANDOMNESS_BLS:
        rv = mk_decode(&bls, &randomness_bls_proof_type, c->proof, NULL, reterr);
        if (rv == 0)
            rv = randomness_drand_verify(&source->drand, &proven,
                                         randomness_chain_round(s, at->round), &bls, reterr);
        break;
    case RANDOMNESS_VRF:
        rv = sources_verify_vrf(source, &proven, sources_alpha(&s->module, at), c->proof, reterr);
        break;
    case RANDOMNESS_TDX:
        rv = sources_verify_quote(source, &s->module, at, c, reterr);
        break;
    case RANDOMNESS_EXTERNAL:
        rv = sources_verify_exhibit(source, &proven, c, book, &arena, reterr);
        break;
    }
    mk_arena_done(&arena);
    if (rv == 0 && memcmp(proven.b, c->value.b, sizeof proven.b) != 0)
        return mk_fault(reterr, MK_EREFUSED, "it proves another value");
    return rv;
}
