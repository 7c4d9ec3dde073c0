/* archive.c - reads a pool through RPC nodes, of which a quorum must give the same answer.
 *
 * One node, the proposer, names its newest block. Each node then confirms that block's time, since
 * the proposer could pass off an old block as new, and calls the pool at its hash. A poll ends as
 * soon as a quorum agrees. When it gives no quote, the next node proposes. */
#include "chains/chains.h"

#include "chains/pool.h"
#include "evm/errors.h"

#include <string.h>

#define POLLS_PER_MAX_AGE 12u
#define POLL_MIN_MS 250u
#define POLL_MAX_MS 3000u

struct archive_node {
    struct chains_archive *archive;
    unsigned number;
    bool right_chain, answered;
    struct mk_buf answer;
    struct evm_rpc rpc;
};

struct archive_block {
    struct evm_word hash;
    uint64_t time_s;
};

struct chains_archive {
    struct chains_archive *next;
    struct sources_source *source;
    const struct sources_archive *config;
    struct archive_block block, quoted;
    unsigned proposer, failures; /* proposers that failed in a row */
    size_t pending;              /* nodes that this poll waits for */
    size_t forgotten;            /* nodes whose call reverted with V3's "OLD" */
    struct mk_fault why;         /* this poll has no quorum */
    struct mk_timer timer;
    struct archive_node nodes[];
};

static void archive_ask(struct archive_node *n, const char *method, json_t *params,
                        void (*done)(struct evm_rpc *, int, json_t *, const struct mk_fault *))
{
    struct chains_archive *a = n->archive;

    n->rpc.done = done;
    chains_rpc_start(a->source->reader, &n->rpc, &a->config->nodes.v[n->number], method, params);
}

static void archive_end_poll(struct chains_archive *a, bool keep_proposer, uint64_t pause_ns)
{
    for (size_t i = 0; i < a->config->nodes.n; i++) {
        evm_rpc_cancel(&a->nodes[i].rpc);
        mk_buf_done(&a->nodes[i].answer);
        a->nodes[i].answered = false;
    }
    if (!keep_proposer)
        a->proposer = (a->proposer + 1) % (unsigned)a->config->nodes.n;
    sources_wake_in(a->source->reader, &a->timer, pause_ns);
}

static uint64_t archive_interval_ns(const struct chains_archive *a)
{
    uint64_t ms = a->source->max_age_ms / POLLS_PER_MAX_AGE;

    return mk_min(mk_max(ms, POLL_MIN_MS), POLL_MAX_MS) * MK_MS;
}

static bool archive_block_of(struct archive_block *ret, const json_t *j)
{
    return evm_json_get_exact(&ret->hash, sizeof ret->hash, json_object_get(j, "hash")) == 0 &&
           evm_json_get_u64(&ret->time_s, json_object_get(j, "timestamp")) == 0 &&
           ret->time_s <= INT64_MAX / 1000;
}

/* A node is done without completing a quorum. problem is NULL if it did answer. */
static void archive_node_done(struct archive_node *n, const char *problem)
{
    struct chains_archive *a = n->archive;

    if (problem != NULL)
        mk_fault(&a->why, 0, "below quorum: node %u: %s", n->number, problem);
    if (--a->pending > 0)
        return;
    if (a->forgotten >= a->config->quorum) {
        sources_refuse(a->source, CHAINS_WINDOW_TOO_OLD);
    } else {
        sources_count_refusal(a->source->reader, "nodes: below quorum");
        sources_explain(a->source, a->why.text);
    }
    archive_end_poll(a, false, archive_interval_ns(a));
}

static void archive_accept(struct chains_archive *a, struct mk_bytes answer)
{
    struct sources_ratio price;
    const char *rule = chains_price_of_result(&price, &a->source->from->u.amm, answer);
    bool quoted =
        rule == NULL && chains_quote(a->source, &price, &a->block.hash, a->block.time_s, answer);

    if (rule != NULL)
        sources_refuse(a->source, rule);
    if (quoted)
        a->quoted = a->block;
    archive_end_poll(a, quoted, archive_interval_ns(a));
}

static void archive_called(struct evm_rpc *r, int status, json_t *result,
                           const struct mk_fault *fault)
{
    struct archive_node *n = mk_container_of(r, struct archive_node, rpc);
    struct chains_archive *a = n->archive;
    size_t equal = 0;

    if (status != 0 || evm_json_get_data(&n->answer, result) != 0) {
        a->forgotten += status == MK_EREFUSED && evm_error_is_about(result, EVM_TOPIC_OLD);
        archive_node_done(n, status != 0 ? fault->text : "eth_call: the result is not hex");
        return;
    }
    n->answered = true;
    for (size_t i = 0; i < a->config->nodes.n; i++)
        equal += a->nodes[i].answered &&
                 mk_bytes_eq(mk_buf_bytes(&a->nodes[i].answer), mk_buf_bytes(&n->answer));
    if (equal >= a->config->quorum)
        archive_accept(a, mk_buf_bytes(&n->answer));
    else
        archive_node_done(n, NULL);
}

static void archive_call(struct archive_node *n)
{
    const struct sources_amm *amm = &n->archive->source->from->u.amm;
    struct mk_buf data = {0};
    json_t *call, *block;

    chains_pool_call(&data, amm);
    call = json_pack("{soso}", "to", evm_json_data(MK_ID_BYTES(&amm->pool)), "data",
                     evm_json_data(mk_buf_bytes(&data)));
    block = json_pack("{sosb}", "blockHash", evm_json_data(MK_ID_BYTES(&n->archive->block.hash)),
                      "requireCanonical", true);
    archive_ask(n, "eth_call", json_pack("[oo]", call, block), archive_called);
    mk_buf_done(&data);
}

static void archive_confirmed(struct evm_rpc *r, int status, json_t *result,
                              const struct mk_fault *fault)
{
    struct archive_node *n = mk_container_of(r, struct archive_node, rpc);
    struct archive_block block;

    if (status != 0)
        archive_node_done(n, fault->text);
    else if (!archive_block_of(&block, result))
        archive_node_done(n, "it does not have the block");
    else if (block.time_s != n->archive->block.time_s)
        archive_node_done(n, "it has another time for the block");
    else
        archive_call(n);
}

static void archive_confirm(struct archive_node *n)
{
    json_t *hash = evm_json_data(MK_ID_BYTES(&n->archive->block.hash));

    archive_ask(n, "eth_getBlockByHash", json_pack("[ob]", hash, false), archive_confirmed);
}

static void archive_identified(struct evm_rpc *r, int status, json_t *result,
                               const struct mk_fault *fault)
{
    struct archive_node *n = mk_container_of(r, struct archive_node, rpc);
    struct mk_fault why;

    n->right_chain =
        status == 0 && evm_chain_check(result, n->archive->source->from->u.amm.chain_id, &why) == 0;
    if (n->right_chain)
        archive_confirm(n);
    else
        archive_node_done(n, status != 0 ? fault->text : why.text);
}

static void archive_ask_all(struct chains_archive *a)
{
    a->pending = a->config->nodes.n;
    a->forgotten = 0;
    mk_fault(&a->why, 0, "below quorum: the nodes disagree");
    for (size_t i = 0; i < a->config->nodes.n; i++) {
        if (a->nodes[i].right_chain)
            archive_confirm(&a->nodes[i]);
        else
            archive_ask(&a->nodes[i], "eth_chainId", NULL, archive_identified);
    }
}

static void archive_proposer_failed(struct chains_archive *a, const char *problem)
{
    unsigned nodes = (unsigned)a->config->nodes.n;
    uint64_t pause_ns = 0;

    if (++a->failures % nodes == 0) {
        mk_fault(&a->why, 0, "node %u: %s", a->proposer, problem);
        sources_set_state(a->source, SOURCES_CONNECTING, a->why.text);
        pause_ns = sources_backoff_ns(a->source->reader, a->failures / nodes);
    }
    archive_end_poll(a, false, pause_ns);
}

static void archive_proposed(struct evm_rpc *r, int status, json_t *result,
                             const struct mk_fault *fault)
{
    struct chains_archive *a = mk_container_of(r, struct archive_node, rpc)->archive;
    struct sources_source *s = a->source;
    bool known, recent;

    if (status != 0 || !archive_block_of(&a->block, result)) {
        archive_proposer_failed(a, status != 0 ? fault->text : "it names no newest block");
        return;
    }
    a->failures = 0;
    known = evm_word_eq(&a->block.hash, &a->quoted.hash);
    /* A proposer that is stuck is replaced while the quote is still good. */
    recent = a->quoted.time_s * 1000 + s->max_age_ms / 2 > sources_now_ms(s->reader);
    if (a->block.time_s < a->quoted.time_s || (known && s->state != SOURCES_CONNECTING))
        archive_end_poll(a, known && recent, archive_interval_ns(a));
    else
        archive_ask_all(a);
}

static void archive_poll(struct mk_timer *t)
{
    struct chains_archive *a = mk_container_of(t, struct chains_archive, timer);

    archive_ask(&a->nodes[a->proposer], "eth_getBlockByNumber", json_pack("[sb]", "latest", false),
                archive_proposed);
}

struct chains_archive *chains_archive_start(struct sources_source *const *v, size_t n)
{
    struct chains_archive *list = NULL;

    for (size_t i = 0; i < n; i++) {
        const struct sources_read *read = &v[i]->from->u.amm.read;
        struct chains_archive *a;

        if (read->tag != sources_read_Archive)
            continue;
        a = mk_alloc(sizeof *a + read->u.archive.nodes.n * sizeof a->nodes[0]);
        *a = (struct chains_archive){list, v[i], &read->u.archive, .timer.cb = archive_poll};
        for (unsigned k = 0; k < a->config->nodes.n; k++)
            a->nodes[k] = (struct archive_node){a, k};
        archive_poll(&a->timer);
        list = a;
    }
    return list;
}

void chains_archive_stop(struct chains_archive *list)
{
    while (list != NULL) {
        struct chains_archive *a = list;

        list = a->next;
        archive_end_poll(a, true, 0);
        mk_timer_stop(&a->timer);
        mk_free(a);
    }
}
