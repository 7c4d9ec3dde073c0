/* chain.c - see chain.h.
 *
 *     logs:     head -> block -> its logs -> block ...     back where a parent is not the one seen
 *     pending:  filter -> its changes -> their transactions -> its changes ...
 *
 * The reader does not know what the stream has. It tells of every block, also of one without logs,
 * and begins FEED_DEPTH_BLOCKS back. The machine finds what is new and what was replaced. */
#include "feed/chain.h"

#include <mosaik/crypto.h>

#include <string.h>

#define BATCH_MAX 100u    /* calls; nodes limit a batch */
#define LOG_OVERHEAD 256u /* bytes of a log besides its data, at most */

static feed_chain_step chain_block_came, chain_txs_came;

static void chain_ask(struct feed_chain *c, const char *method, json_t *params,
                      feed_chain_step *next)
{
    c->step = next;
    evm_rpc_start(c->source->reader->env, &c->rpc, c->url, method, params, SOURCES_TIMEOUT_MS);
}

static void chain_ask_batch(struct feed_chain *c, json_t *batch, feed_chain_step *next)
{
    c->step = next;
    evm_batch_start(c->source->reader->env, &c->rpc, c->url, batch, SOURCES_TIMEOUT_MS);
}

static void chain_rest(struct feed_chain *c)
{
    c->failures = 0;
    sources_set_state(c->source, SOURCES_FRESH, "");
    sources_wake_in(c->source->reader, &c->timer, c->content->interval_ms * MK_MS);
}

static bool chain_get_data(struct mk_bytes *ret, const json_t *j, struct mk_arena *a)
{
    struct mk_buf data = {0};
    const bool good = evm_json_get_data(&data, j) == 0;

    *ret = mk_arena_keep_bytes(a, &data);
    return good;
}

/* --- logs ------------------------------------------------------------------------------------- */

bool feed_log_read(struct feed_log *ret, const json_t *j, struct mk_arena *a)
{
    const json_t *topics = json_object_get(j, "topics");
    struct mk_b32 *v = mk_arena_take(a, FEED_TOPICS_MAX * sizeof *v);
    bool good = json_is_array(topics) && json_array_size(topics) <= FEED_TOPICS_MAX;

    *ret = (struct feed_log){.topics = {v, json_array_size(topics)}};
    for (size_t i = 0; good && i < ret->topics.n; i++)
        good = evm_json_get_exact(&v[i], sizeof v[i], json_array_get(topics, i)) == 0;
    return good && evm_json_get_u64(&ret->index, json_object_get(j, "logIndex")) == 0 &&
           evm_json_get_exact(&ret->tx, sizeof ret->tx, json_object_get(j, "transactionHash")) ==
               0 &&
           evm_json_get_exact(&ret->address, sizeof ret->address, json_object_get(j, "address")) ==
               0 &&
           chain_get_data(&ret->data, json_object_get(j, "data"), a);
}

static struct feed_seen *chain_seen(struct feed_chain *c, uint64_t number)
{
    return &c->seen[number % FEED_DEPTH_BLOCKS];
}

static bool chain_has_seen(struct feed_chain *c, uint64_t number, const struct evm_word *hash)
{
    return chain_seen(c, number)->number == number &&
           evm_word_eq(&chain_seen(c, number)->hash, hash);
}

static void chain_ask_block(struct feed_chain *c)
{
    chain_ask(c, "eth_getBlockByNumber", json_pack("[ob]", evm_json_quantity(c->next), false),
              chain_block_came);
}

/** Tells of a block in as many parts as its logs need, and in one if it has none. */
static void chain_tell_block(struct feed_chain *c, const struct feed_log *logs, size_t n)
{
    struct feed_command told = {feed_command_Logs,
                                .u.logs = {sources_now_ms(c->source->reader), c->block.number}};
    struct feed_block *b = &told.u.logs;
    size_t at = 0;

    memcpy(b->hash.b, c->block.hash.b, sizeof b->hash.b);
    do {
        size_t bytes = 0;

        b->logs = (struct feed_logs){logs + at, 0};
        while (at < n && bytes < FEED_BODY_MAX) {
            bytes += logs[at++].data.n + LOG_OVERHEAD;
            b->logs.n++;
        }
        c->found(c, &told);
        b->part++;
    } while (at < n);
}

static const char *chain_logs_came(struct feed_chain *c, const json_t *result)
{
    struct mk_arena arena = {0};
    struct feed_log *logs = mk_arena_take(&arena, (json_array_size(result) + 1) * sizeof *logs);
    bool good = json_is_array(result);
    size_t n = 0;

    for (size_t i = 0; good && i < json_array_size(result); i++) {
        good = feed_log_read(&logs[n], json_array_get(result, i), &arena);
        if (good && logs[n].data.n > FEED_BODY_MAX)
            sources_count_refusal(c->source->reader, "log: longer than 60000 bytes");
        else
            n++;
    }
    if (good)
        chain_tell_block(c, logs, n);
    mk_arena_done(&arena);
    if (!good)
        return "rpc: the logs are malformed";
    c->source->reader->quotes += n;
    *chain_seen(c, c->block.number) = (struct feed_seen){c->block.number, c->block.hash};
    if (c->next++ < c->head)
        chain_ask_block(c);
    else
        chain_rest(c);
    return NULL;
}

static json_t *chain_filter(const struct feed_chain *c)
{
    const struct feed_filter *f = &c->content->datum.u.logs;
    json_t *addresses = json_array(), *events = json_array();

    for (size_t i = 0; i < f->addresses.n; i++)
        json_array_append_new(addresses, json_stringn(f->addresses.v[i].p, f->addresses.v[i].n));
    for (size_t i = 0; i < f->events.n; i++) {
        struct evm_word topic;

        mk_keccak256(topic.b, mk_str_bytes(f->events.v[i]));
        json_array_append_new(events, evm_json_data(MK_ID_BYTES(&topic)));
    }
    if (f->events.n > 0)
        events = json_pack("[o]", events);
    return json_pack("[{sososo}]", "blockHash", evm_json_data(MK_ID_BYTES(&c->block.hash)),
                     "address", addresses, "topics", events);
}

static const char *chain_block_came(struct feed_chain *c, const json_t *result)
{
    const uint64_t before = c->next - 1;

    if (evm_block_read(&c->block, result, NULL) != 0 || c->block.number != c->next)
        return "rpc: the node lacks a block below its head";
    c->block.txs = NULL;
    if (before > 0 && chain_seen(c, before)->number == before &&
        !chain_has_seen(c, before, &c->block.parent)) {
        c->next = before;
        *chain_seen(c, before) = (struct feed_seen){0};
        chain_ask_block(c);
    } else {
        chain_ask(c, "eth_getLogs", chain_filter(c), chain_logs_came);
    }
    return NULL;
}

static const char *chain_head_came(struct feed_chain *c, const json_t *result)
{
    struct evm_block head;

    if (evm_block_read(&head, result, NULL) != 0)
        return "rpc: the head is malformed";
    if (head.number == 0 || (chain_has_seen(c, head.number, &head.hash) && c->next > head.number)) {
        chain_rest(c);
        return NULL;
    }
    c->head = head.number;
    if (c->next == 0)
        c->next = mk_sub_sat(head.number, FEED_DEPTH_BLOCKS) + 1;
    c->next = mk_min(c->next, head.number);
    chain_ask_block(c);
    return NULL;
}

/* --- pending transactions --------------------------------------------------------------------- */

static void chain_ask_txs(struct feed_chain *c)
{
    json_t *batch;

    if (c->fetched == json_array_size(c->hashes)) {
        chain_rest(c);
        return;
    }
    batch = json_array();
    while (c->fetched < json_array_size(c->hashes) && json_array_size(batch) < BATCH_MAX)
        evm_batch_add(batch, "eth_getRawTransactionByHash",
                      json_pack("[O]", json_array_get(c->hashes, c->fetched++)));
    chain_ask_batch(c, batch, chain_txs_came);
}

static const char *chain_txs_came(struct feed_chain *c, const json_t *results)
{
    struct sources_reader *r = c->source->reader;

    for (size_t i = 0; i < json_array_size(results); i++) {
        struct feed_command told = {feed_command_Pending, .u.pending = {sources_now_ms(r)}};
        struct feed_pending *p = &told.u.pending;
        struct mk_arena arena = {0};

        if (!chain_get_data(&p->raw, json_array_get(results, i), &arena) || p->raw.n == 0) {
            r->ignored++; /* it has left the pool meanwhile */
        } else if (p->raw.n > FEED_BODY_MAX) {
            sources_count_refusal(r, "transaction: longer than 60000 bytes");
        } else {
            r->quotes++;
            mk_keccak256(p->hash.b, p->raw);
            c->found(c, &told);
        }
        mk_arena_done(&arena);
    }
    chain_ask_txs(c);
    return NULL;
}

static const char *chain_changes_came(struct feed_chain *c, const json_t *result)
{
    if (!json_is_array(result))
        return "rpc: the filter's changes are malformed";
    json_decref(c->hashes);
    c->hashes = json_deep_copy(result);
    c->fetched = 0;
    chain_ask_txs(c);
    return NULL;
}

static const char *chain_filter_came(struct feed_chain *c, const json_t *result)
{
    if (!json_is_string(result))
        return "rpc: the filter's id is malformed";
    c->filter = json_deep_copy(result);
    chain_rest(c);
    return NULL;
}

/* --- polling ---------------------------------------------------------------------------------- */

static void chain_read(struct feed_chain *c)
{
    if (c->content->datum.tag == feed_datum_Logs)
        chain_ask(c, "eth_getBlockByNumber", json_pack("[sb]", "latest", false), chain_head_came);
    else if (c->filter == NULL)
        chain_ask(c, "eth_newPendingTransactionFilter", NULL, chain_filter_came);
    else
        chain_ask(c, "eth_getFilterChanges", json_pack("[O]", c->filter), chain_changes_came);
}

static const char *chain_id_came(struct feed_chain *c, const json_t *result)
{
    const struct feed_datum *d = &c->content->datum;

    if (evm_chain_check(result,
                        d->tag == feed_datum_Logs ? d->u.logs.chain_id : d->u.pending.chain_id,
                        NULL) != 0)
        return "rpc: the node is of another chain than `chain_id`";
    chain_read(c);
    return NULL;
}

static void chain_poll(struct mk_timer *t)
{
    struct feed_chain *c = mk_container_of(t, struct feed_chain, timer);

    c->source->reader->connects++;
    chain_ask(c, "eth_chainId", NULL, chain_id_came);
}

static void chain_answered(struct evm_rpc *rpc, int status, json_t *result,
                           const struct mk_fault *fault)
{
    struct feed_chain *c = mk_container_of(rpc, struct feed_chain, rpc);
    struct sources_reader *r = c->source->reader;
    const char *why = status == 0 ? c->step(c, result) : fault->text;

    if (why == NULL)
        return;
    if (status == 0)
        sources_count_refusal(r, why);
    json_decref(c->filter); /* a node forgets it when it restarts */
    c->filter = NULL;
    sources_set_state(c->source, SOURCES_CONNECTING, why);
    sources_wake_in(r, &c->timer, sources_backoff_ns(r, ++c->failures));
}

void feed_chain_start(struct feed_chain *c, struct mk_arena *a)
{
    const struct sources_endpoint *node = &c->content->from.u.http.endpoint;

    c->url = mk_arena_str(a, node->url).p;
    c->trust = sources_trust(c->source->reader, node);
    c->rpc = (struct evm_rpc){chain_answered, &c->trust};
    c->timer.cb = chain_poll;
    sources_wake_in(c->source->reader, &c->timer, 0);
}

void feed_chain_stop(struct feed_chain *c)
{
    mk_timer_stop(&c->timer);
    evm_rpc_cancel(&c->rpc);
    json_decref(c->filter);
    json_decref(c->hashes);
}
