/* kind.c - what a reader starts for its pools, and what both ways of reading them share. */
#include "chains/chains.h"

#include "chains/beacon.h"

struct kind_started {
    struct chains_network network;
    struct chains_archive *archives;
    struct chains_light *lights;
};

void chains_rpc_start(struct sources_reader *r, struct evm_rpc *rpc,
                      const struct sources_endpoint *node, const char *method, json_t *params)
{
    const struct mk_http_trust trust = sources_trust(r, node);
    struct mk_arena a = {0};

    rpc->trust = &trust;
    rpc->answer_max = SOURCES_ANSWER_MAX;
    evm_rpc_start(r->env, rpc, mk_arena_str(&a, node->url).p, method, params, SOURCES_TIMEOUT_MS);
    rpc->trust = NULL;
    mk_arena_done(&a);
}

bool chains_quote(struct sources_source *s, const struct sources_ratio *price,
                  const struct evm_word *block, uint64_t time_s, struct mk_bytes data)
{
    struct mk_buf raw = {0};
    bool taken;

    mk_buf_put(&raw, block->b, sizeof block->b);
    mk_buf_put(&raw, data.p, data.n);
    taken = sources_quote(s, price, time_s * 1000, mk_buf_bytes(&raw));
    mk_buf_done(&raw);
    return taken;
}

static int kind_start(void **ret, struct sources_source *const *v, size_t n,
                      struct mk_fault *reterr)
{
    struct kind_started *k = mk_alloc(sizeof *k);
    struct mk_fault why;

    if (chains_network_parse(&k->network, v[0]->reader->chain, &why) != 0) {
        mk_free(k);
        return mk_fault_from(reterr, MK_EMALFORMED, &why, "the chain file: %s", why.text);
    }
    k->archives = chains_archive_start(v, n);
    k->lights = chains_light_start(v, n, &k->network);
    *ret = k;
    return 0;
}

static void kind_stop(void *started)
{
    struct kind_started *k = started;

    chains_archive_stop(k->archives);
    chains_light_stop(k->lights);
    mk_free(k);
}

const struct sources_kind chains_kind = {kind_start, kind_stop};
