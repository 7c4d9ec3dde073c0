/* drand_json.c - chains and rounds as drand's HTTP API prints them. */
#include "randomness/drand.h"
#include "threshold/json.h"

#include <string.h>

/* The public parameters of the League of Entropy's two networks (drand.love). */
static const struct {
    const char *name, *scheme, *key;
    uint64_t genesis;
    uint32_t period;
} drand_networks[] = {
    {"default", "pedersen-bls-chained",
     "868f005eb8e6e4ca0a47c8a77ceaa5309a47978a7c71bc5c"
     "ce96366b5d7a569937c529eeda66c7293784a9402801af31",
     1595431050, 30},
    {"quicknet", "bls-unchained-g1-rfc9380",
     "83cf0f2896adee7eb8b5f01fcad3912212c437e0073e911fb90022d3e760183c"
     "8c4b450b6a0a6c3ac6a5776a2d1064510d1fec758c921cc22b0e17e63aaf4bcb"
     "5ed66304de9cf809bd274ca73bab4af5a6e9c76a4bc09e76eae8991ef5ece45a",
     1692803367, 3},
};

int randomness_chain_known(struct randomness_chain *ret, const char *name, struct mk_arena *a)
{
    for (size_t i = 0; i < sizeof drand_networks / sizeof drand_networks[0]; i++) {
        if (strcmp(name, drand_networks[i].name) != 0)
            continue;
        *ret = (struct randomness_chain){.scheme = mk_str_of(drand_networks[i].scheme),
                                         .genesis = drand_networks[i].genesis,
                                         .period = drand_networks[i].period,
                                         .first = 1};
        return threshold_unhex(&ret->public_key, mk_str_of(drand_networks[i].key), a);
    }
    return MK_ENOTFOUND;
}

int randomness_chain_parse(struct randomness_chain *ret, struct mk_bytes json, struct mk_arena *a,
                           struct mk_fault *reterr)
{
    struct threshold_json j;
    const char *scheme;
    uint64_t period;

    /* Answers from before there were several schemes name none. */
    *ret = (struct randomness_chain){.scheme = MK_STR("pedersen-bls-chained"), .first = 1};
    threshold_json_open(&j, json, a);
    scheme = threshold_json_either(j.root, "scheme", "schemeID");
    if (threshold_json_has(j.root, scheme))
        ret->scheme = threshold_json_text(&j, j.root, scheme);
    ret->public_key = threshold_json_hex(&j, j.root, "public_key");
    ret->genesis = threshold_json_number(&j, j.root, "genesis_time");
    period = threshold_json_number(&j, j.root, "period");
    if (period > UINT32_MAX)
        threshold_json_fail(&j, "period", "it is too long");
    ret->period = (uint32_t)period;
    return threshold_json_close(&j, reterr);
}

static void drand_read_round(struct threshold_json *j, struct randomness_round *ret, json_t *o)
{
    ret->round = threshold_json_number(j, o, "round");
    ret->proof.signature = threshold_json_hex(j, o, "signature");
    if (threshold_json_has(o, "previous_signature"))
        ret->proof.previous = threshold_json_hex(j, o, "previous_signature");
    if (threshold_json_has(o, "randomness"))
        ret->randomness = threshold_json_hex(j, o, "randomness");
}

int randomness_rounds_parse(const struct randomness_round **ret, size_t *ret_n,
                            struct mk_bytes json, struct mk_arena *a, struct mk_fault *reterr)
{
    struct randomness_round *rounds;
    struct threshold_json j;
    size_t n;

    threshold_json_open(&j, json, a);
    n = json_is_array(j.root) ? json_array_size(j.root) : 1;
    if (n == 0)
        threshold_json_fail(&j, "round", "the list is empty");
    rounds = mk_arena_take(a, (n + 1) * sizeof *rounds);
    for (size_t i = 0; i < n && !j.failed; i++)
        drand_read_round(&j, &rounds[i],
                         json_is_array(j.root) ? json_array_get(j.root, i) : j.root);
    *ret = rounds;
    *ret_n = n;
    return threshold_json_close(&j, reterr);
}
