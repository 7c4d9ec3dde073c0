/* update.c - what a light client update costs beyond its BLS operations.
 *
 *     light_client_bench FOLDER      a mainnet recording, as `check light-client` reads it
 *
 * Ours runs from the JSON text to the updated store. The baseline is the specifications'
 * FastAggregateVerify with the signers' keys decompressed beforehand, plus, for an update that
 * brings a committee, decompressing that committee's keys. */
#include "measure.h"

#include "chains/beacon.h"

#include <mosaik/crypto.h>
#include <stdio.h>
#include <stdlib.h>

#define REPEATS 9u

struct cost {
    double ours_us, bls_us;
};

static struct chains_store store, before;
static struct chains_update update;
static struct mk_point keys[CHAINS_COMMITTEE_MAX], next_keys[CHAINS_COMMITTEE_MAX];

static void require(bool holds, const char *what)
{
    if (!holds)
        measure_fail(what);
}

static json_t *load(const char *folder, const char *name)
{
    char path[4096];
    json_t *j;

    snprintf(path, sizeof path, "%s/%s", folder, name);
    j = json_load_file(path, 0, NULL);
    require(j != NULL, path);
    return j;
}

static void decompress(struct mk_point *out, const struct chains_committee *c)
{
    for (size_t i = 0; i < CHAINS_COMMITTEE_MAX; i++)
        require(mk_point_decode(&mk_bls_g1, &out[i], c->keys[i]) == 0, "a key");
}

static double ours_us(struct mk_str text)
{
    double start = measure_cpu_us(0);
    json_t *j = NULL;

    require((j = web_parse(MK_BYTES(text.p, text.n), NULL)) != NULL &&
                chains_message_of_json(&update, &store.network, CHAINS_UPDATE, j, NULL) == 0 &&
                chains_store_update(&store, &update, UINT64_MAX, NULL) == 0,
            "an update");
    json_decref(j);
    return measure_cpu_us(0) - start;
}

static double bls_us(void)
{
    struct evm_word root = chains_signing_root(&store.network, &update);
    bool brings_committee = !chains_is_zero(&update.committee, sizeof update.committee);
    struct mk_point sum = {{0}}, message, signature;
    double start = measure_cpu_us(0);

    if (brings_committee)
        decompress(next_keys, &update.committee);
    for (size_t i = 0; i < CHAINS_COMMITTEE_MAX; i++)
        if (update.bits[i / 8] >> i % 8 & 1)
            mk_point_add(&mk_bls_g1, &sum, &sum, &keys[i]);
    require(mk_point_decode(&mk_bls_g2, &signature, update.signature) == 0 &&
                mk_point_of_hash(&mk_bls_g2, &message, MK_ID_BYTES(&root), CHAINS_SIGNATURE_DST) ==
                    0 &&
                mk_pairings_equal(&sum, &message, NULL, &signature),
            "a signature");
    return measure_cpu_us(0) - start;
}

/* Applies an update, and returns the medians of doing so. */
static struct cost measure(const json_t *message)
{
    char *text = json_dumps(message, JSON_COMPACT);
    double ours[REPEATS], bls[REPEATS];

    before = store;
    ours_us(mk_str_of(text));
    decompress(keys, &store.current);
    for (size_t i = 0; i < REPEATS; i++) {
        store = before;
        ours[i] = ours_us(mk_str_of(text));
        bls[i] = bls_us();
    }
    free(text);
    return (struct cost){measure_percentile(ours, REPEATS, 0.5),
                         measure_percentile(bls, REPEATS, 0.5)};
}

int main(int argc, char **argv)
{
    json_t *bootstrap, *updates, *finality, *item;
    struct cost period = {0}, head;
    struct chains_network mainnet;
    size_t n;

    require(argc == 2, "usage: light_client_bench FOLDER");
    bootstrap = load(argv[1], "bootstrap.json");
    updates = load(argv[1], "updates.json");
    finality = load(argv[1], "finality.json");
    require(chains_network_parse(&mainnet, MK_BYTES(NULL, 0), NULL) == 0 &&
                chains_message_of_json(&update, &mainnet, CHAINS_BOOTSTRAP, bootstrap, NULL) == 0 &&
                chains_store_init(&store, &mainnet, &update.attested.root, &update, NULL) == 0,
            "the bootstrap");
    json_array_foreach(updates, n, item)
    {
        struct cost one = measure(item);

        period.ours_us += one.ours_us;
        period.bls_us += one.bls_us;
    }
    head = measure(finality);
    printf("committee_us=%.0f committee_bls_us=%.0f finality_us=%.0f finality_bls_us=%.0f\n",
           period.ours_us / (double)n, period.bls_us / (double)n, head.ours_us, head.bls_us);
    json_decref(bootstrap);
    json_decref(updates);
    json_decref(finality);
    return 0;
}
