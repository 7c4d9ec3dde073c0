/* drand_json.c - chains and rounds as drand's HTTP API prints them. */
#include "randomness/drand.h"
#include "web/reader.h"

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
    for (size_t i = 0; i < MK_COUNT(drand_networks); i++) {
        if (strcmp(name, drand_networks[i].name) != 0)
            continue;
        *ret = (struct randomness_chain){.scheme = mk_str_of(drand_networks[i].scheme),
                                         .genesis = drand_networks[i].genesis,
                                         .period = drand_networks[i].period,
                                         .first = 1};
        return web_unhex(&ret->public_key, mk_str_of(drand_networks[i].key), a);
    }
    return MK_ENOTFOUND;
}

int randomness_chain_parse(struct randomness_chain *ret, struct mk_bytes json, struct mk_arena *a,
                           struct mk_fault *reterr)
{
    struct web_reader j;
    const char *scheme;
    uint64_t period;

    /* Answers from before there were several schemes name none. */
    *ret = (struct randomness_chain){.scheme = MK_STR("pedersen-bls-chained"), .first = 1};
    web_reader_open(&j, json, a);
    scheme = web_reader_either(j.root, "scheme", "schemeID");
    if (web_has(j.root, scheme))
        ret->scheme = web_read_text(&j, j.root, scheme);
    ret->public_key = web_read_hex(&j, j.root, "public_key");
    ret->genesis = web_read_number(&j, j.root, "genesis_time");
    period = web_read_number(&j, j.root, "period");
    if (period > UINT32_MAX)
        web_reader_fail(&j, "period", "it is too long");
    ret->period = (uint32_t)period;
    return web_reader_close(&j, reterr);
}

static void drand_read_round(struct web_reader *j, struct randomness_round *ret, json_t *o)
{
    ret->round = web_read_number(j, o, "round");
    ret->proof.signature = web_read_hex(j, o, "signature");
    if (web_has(o, "previous_signature"))
        ret->proof.previous = web_read_hex(j, o, "previous_signature");
    if (web_has(o, "randomness"))
        ret->randomness = web_read_hex(j, o, "randomness");
}

int randomness_rounds_parse(const struct randomness_round **ret, size_t *ret_n,
                            struct mk_bytes json, struct mk_arena *a, struct mk_fault *reterr)
{
    struct randomness_round *rounds;
    struct web_reader j;
    size_t n;

    web_reader_open(&j, json, a);
    n = json_is_array(j.root) ? json_array_size(j.root) : 1;
    if (n == 0)
        web_reader_fail(&j, "round", "the list is empty");
    rounds = mk_arena_take(a, (n + 1) * sizeof *rounds);
    for (size_t i = 0; i < n && !j.failed; i++)
        drand_read_round(&j, &rounds[i],
                         json_is_array(j.root) ? json_array_get(j.root, i) : j.root);
    *ret = rounds;
    *ret_n = n;
    return web_reader_close(&j, reterr);
}
