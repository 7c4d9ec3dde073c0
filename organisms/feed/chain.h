/* chain.h - reads an EVM node for a feed: the logs of each block, or pending transactions. */
#ifndef ORGANISMS_FEED_CHAIN_H
#define ORGANISMS_FEED_CHAIN_H

#include "evm/block.h"
#include "feed/feed.h"
#include "sources/source.h"

struct feed_chain;
/** Takes a node's answer, and asks for more or waits. NULL, or the rule that the answer breaks. */
typedef const char *feed_chain_step(struct feed_chain *c, const json_t *result);

/** The owner sets the first block. Failures become the state of `source`, and are retried. */
struct feed_chain {
    struct sources_source *source;
    const struct feed_content *content;
    void (*found)(struct feed_chain *c, const struct feed_command *command);

    const char *url;
    struct mk_http_trust trust;
    struct evm_rpc rpc;
    feed_chain_step *step;
    struct mk_timer timer;
    unsigned failures;
    /* logs */
    struct feed_seen {
        uint64_t number;
        struct evm_word hash;
    } seen[FEED_DEPTH_BLOCKS]; /* by number */
    uint64_t next, head;       /* next 0: nothing was read yet */
    struct evm_block block;    /* whose logs are asked for */
    /* pending transactions */
    json_t *filter, *hashes;
    size_t fetched; /* of the hashes */
};

/** a is borrowed. */
void feed_chain_start(struct feed_chain *c, struct mk_arena *a);
/** Safe on a zeroed one. */
void feed_chain_stop(struct feed_chain *c);
/** Reads an item of eth_getLogs; lent from a. False: it is malformed. */
[[nodiscard]] bool feed_log_read(struct feed_log *ret, const json_t *j, struct mk_arena *a);

#endif /* ORGANISMS_FEED_CHAIN_H */
