/* light.c - reads pools by storage proofs below the headers that a light client has verified.
 *
 * Pools with the same checkpoint and beacon nodes share a follower. After each of its polls, a pool
 * that has no quote of the newest block asks for proofs; a bad answer sends it to the next node.
 * From Gloas on only a block's hash is proven, so the pool first asks for the header with it. */
#include "chains/chains.h"

#include "chains/follower.h"
#include "chains/pool.h"
#include "chains/proof.h"
#include "evm/block.h"
#include "evm/errors.h"

#include <string.h>

#define FINALIZED_AGE_EPOCHS 3u /* that a finalized block reaches on a healthy chain */

struct light_pool {
    struct light_pool *next;
    struct sources_source *source;
    const struct sources_light *config;
    struct evm_address address;
    struct chains_block block; /* that is being read, or was last */
    struct chains_storage storage;
    bool reading;
    unsigned node, failures;
    struct evm_rpc rpc;
};

struct chains_light {
    struct chains_light *next;
    struct light_pool *pools;
    struct chains_follower follower;
};

static void light_ask(struct light_pool *p)
{
    const struct sources_endpoint *node = &p->config->execution.v[p->node];
    json_t *keys;

    p->reading = true;
    if (p->block.hash_only) {
        chains_rpc_start(p->source->reader, &p->rpc, node, "eth_getBlockByHash",
                         json_pack("[ob]", evm_json_data(MK_ID_BYTES(&p->block.hash)), false));
        return;
    }
    keys = json_array();
    for (size_t i = p->storage.known; i < p->storage.n; i++) {
        struct evm_word slot = evm_word_of(p->storage.slots[i]);

        json_array_append_new(keys, evm_json_data(MK_ID_BYTES(&slot)));
    }
    chains_rpc_start(p->source->reader, &p->rpc, node, "eth_getProof",
                     json_pack("[ooo]", evm_json_address(&p->address), keys,
                               evm_json_quantity(p->block.number)));
}

/* Reports the price, or asks for the slots that it still needs. */
static void light_evaluate(struct light_pool *p)
{
    struct chains_storage *s = &p->storage;
    struct sources_ratio price;
    const char *rule = p->block.hash_only ? NULL
                                          : chains_price_of_storage(&price, &p->source->from->u.amm,
                                                                    s, p->block.time_s);

    if (p->block.hash_only || s->known < s->n)
        light_ask(p);
    else if (rule != NULL)
        sources_refuse(p->source, rule);
    else
        chains_quote(p->source, &price, &p->block.hash, p->block.time_s,
                     MK_BYTES(s->values, s->n * sizeof s->values[0]));
}

static const char *light_verify_header(struct chains_block *io, const json_t *result)
{
    json_t *header = evm_header_verified(result, &io->hash);

    io->hash_only = evm_json_get_u64(&io->number, json_object_get(header, "number")) != 0 ||
                    evm_json_get_u64(&io->time_s, json_object_get(header, "timestamp")) != 0 ||
                    evm_json_get_exact(&io->state_root, sizeof io->state_root,
                                       json_object_get(header, "stateRoot")) != 0;
    json_decref(header);
    if (!io->hash_only)
        return NULL;
    return json_is_null(result) ? "it does not have the block"
                                : "header: it has another hash, or is of a fork after Amsterdam";
}

static const char *light_verify(struct light_pool *p, const json_t *result)
{
    const json_t *items = json_object_get(result, "storageProof");
    struct chains_storage *s = &p->storage;
    struct evm_word root;
    const char *rule = chains_proof_account(&root, &p->block.state_root, &p->address, result);

    for (size_t i = s->known; rule == NULL && i < s->n; i++) {
        struct evm_word slot = evm_word_of(s->slots[i]);

        rule = chains_proof_slot(&s->values[i], &root, &slot, json_array_get(items, i - s->known));
    }
    if (rule == NULL)
        s->known = s->n;
    return rule;
}

static void light_answered(struct evm_rpc *r, int status, json_t *result,
                           const struct mk_fault *fault)
{
    struct light_pool *p = mk_container_of(r, struct light_pool, rpc);
    const char *problem;
    struct mk_fault why;

    if (status != 0)
        problem = fault->text;
    else
        problem =
            p->block.hash_only ? light_verify_header(&p->block, result) : light_verify(p, result);
    p->reading = false;
    if (problem == NULL) {
        light_evaluate(p);
        return;
    }
    if (status == 0)
        sources_count_refusal(p->source->reader, problem);
    mk_fault(&why, 0, "execution node %u: %s%s", p->node, problem,
             status == MK_EREFUSED && evm_error_is_about(result, EVM_TOPIC_PROOF_WINDOW)
                 ? "; start reth with --rpc.eth-proof-window 128"
                 : "");
    p->node = (p->node + 1) % (unsigned)p->config->execution.n;
    if (++p->failures < p->config->execution.n)
        light_ask(p);
    else if (status == 0 || status == MK_EREFUSED)
        sources_explain(p->source, why.text);
    else
        sources_set_state(p->source, SOURCES_CONNECTING, why.text);
}

static void light_read(struct light_pool *p, const struct chains_follower *f)
{
    struct sources_source *s = p->source;
    const struct chains_header *h =
        p->config->finalized ? &f->store.finalized : &f->store.supermajority;
    const struct chains_block *block = &h->block;
    const char *rule = sources_time_rule(chains_store_time_s(&f->store, h->slot) * 1000,
                                         sources_now_ms(s->reader), s->max_age_ms);

    if (rule != NULL) {
        if (f->setback.text[0] != '\0')
            rule = f->setback.text;
        sources_explain(s, f->undersigned ? "fewer than two thirds of the sync committee signed"
                                          : rule);
        return;
    }
    if (!evm_word_eq(&block->hash, &p->block.hash)) {
        p->block = *block;
        p->storage.known = p->storage.n = 0;
    } else if (s->state == SOURCES_FRESH && p->storage.known == p->storage.n) {
        return;
    }
    p->storage.n = p->storage.known;
    p->failures = 0;
    light_evaluate(p);
}

static void light_polled(struct chains_follower *f, const char *failure)
{
    struct chains_light *l = mk_container_of(f, struct chains_light, follower);

    for (struct light_pool *p = l->pools; p != NULL; p = p->next) {
        if (failure != NULL)
            sources_set_state(p->source, SOURCES_CONNECTING, failure);
        else if (!p->reading)
            light_read(p, f);
    }
}

static bool light_same_chain(const struct sources_light *a, const struct sources_light *b)
{
    const struct mk_id of_a =
        mk_hash_value("", &a->checkpoint, &sources_endpoints_type, &a->beacon);
    const struct mk_id of_b =
        mk_hash_value("", &b->checkpoint, &sources_endpoints_type, &b->beacon);

    return mk_id_eq(&of_a, &of_b);
}

static void light_add(struct chains_light **list, struct sources_source *s,
                      const struct chains_network *network)
{
    const struct sources_light *config = &s->from->u.amm.read.u.light;
    uint64_t epoch_ms = network->slots_per_epoch * network->seconds_per_slot * 1000;
    struct light_pool *p = mk_alloc(sizeof *p);

    while (*list != NULL && !light_same_chain((*list)->follower.config, config))
        list = &(*list)->next;
    if (*list == NULL) {
        *list = mk_alloc(sizeof **list);
        (*list)->follower = (struct chains_follower){s->reader, network, config, light_polled};
        chains_follower_start(&(*list)->follower);
    }
    *p = (struct light_pool){(*list)->pools, s, config, .rpc.done = light_answered};
    memcpy(&p->address, &s->from->u.amm.pool, sizeof p->address);
    (*list)->pools = p;
    if (config->finalized && s->max_age_ms < FINALIZED_AGE_EPOCHS * epoch_ms &&
        s->reader->warn != NULL)
        s->reader->warn(s->reader, "a finalized block is up to three epochs old (20 minutes on "
                                   "mainnet): raise max_age_ms of the source that reads it");
}

struct chains_light *chains_light_start(struct sources_source *const *v, size_t n,
                                        const struct chains_network *network)
{
    struct chains_light *list = NULL;

    for (size_t i = 0; i < n; i++) {
        const struct sources_amm *amm = &v[i]->from->u.amm;

        if (amm->read.tag != sources_read_Light)
            continue;
        if (network->chain_id == 0 || network->chain_id == amm->chain_id)
            light_add(&list, v[i], network);
        else
            sources_explain(v[i], "chain_id is of another chain than the light client follows; "
                                  "describe that chain with --chain FILE");
    }
    return list;
}

void chains_light_stop(struct chains_light *list)
{
    while (list != NULL) {
        struct chains_light *l = list;

        list = l->next;
        while (l->pools != NULL) {
            struct light_pool *p = l->pools;

            l->pools = p->next;
            evm_rpc_cancel(&p->rpc);
            mk_free(p);
        }
        chains_follower_stop(&l->follower);
        mk_free(l);
    }
}
