/* chain.h - a chain of plain transfers with its proposer, for the simulated world. One server
 * answers the JSON-RPC of atelier and tally and the offers of relay. It fails the test at an
 * invalid block. */
#ifndef LATTICE_TEST_CHAIN_H
#define LATTICE_TEST_CHAIN_H

#include "bed.h"
#include "relay/wire.h"

#define CHAIN_NODE BED_NODES
#define CHAIN_BLOCKS_MAX 512u
#define CHAIN_BASE_FEE 7u
#define CHAIN_BALANCE 1000000000u                 /* of every account */
enum { CHAIN_REVERTS = 666, CHAIN_BREAKS = 667 }; /* values at which a simulation does that */
enum { CHAIN_INVALID = 668 };                     /* only a simulation with validation breaks */
enum { CHAIN_PROPOSER = 1, CHAIN_WALLET, CHAIN_SEARCHER }; /* accounts */

struct chain_block {
    uint64_t slot, time;
    evm_wei earned; /* so far */
    struct lattice_blobs txs;
    struct evm_address senders[2];
};
struct chain {
    struct lattice_bed *bed;
    char url[32];
    struct chain_block blocks[CHAIN_BLOCKS_MAX];
    uint64_t head;
    bool mute;      /* the proposer takes blocks, but its answers are lost */
    bool lying;     /* it acknowledges blocks, and mines others */
    bool amsterdam; /* its blocks have that fork's slot number */
    bool garbled;   /* it answers eth_blockNumber with no number */
    /* private */
    struct mk_http_server server;
    struct mk_timer timer;
    uint64_t slot;
    struct lattice_blobs chosen;
    struct mk_id acknowledged[CHAIN_BLOCKS_MAX]; /* by slot */
};

/** Completes a plan for the chain with the id 1. */
void chain_plan(struct lattice_plan *p);
/** Does that to the bed's plan, and starts mining once a slot. */
struct chain *chain_open(struct lattice_bed *b);
/** Frees the bed too. */
void chain_close(struct chain *c);

struct evm_account chain_account(unsigned number);
uint64_t chain_nonce(const struct chain *c, unsigned account);
/** Signs a transfer. The chain, the gas and the fee have defaults. */
struct mk_bytes chain_sign(struct lattice_bed *b, unsigned account, struct evm_tx tx);

#endif
