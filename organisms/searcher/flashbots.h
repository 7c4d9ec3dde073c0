/* flashbots.h - the requests of stock searchers: eth_sendBundle, eth_cancelBundle, eth_callBundle
 * and mev_sendBundle v0.1, with their header X-Flashbots-Signature. Pure. */
#ifndef ORGANISMS_SEARCHER_FLASHBOTS_H
#define ORGANISMS_SEARCHER_FLASHBOTS_H

#include "offer/offer.h"

#include <internal/json.h>

/** JSON-RPC's error codes. */
enum {
    SEARCHER_RPC_PARSE = -32700,
    SEARCHER_RPC_INVALID = -32600,
    SEARCHER_RPC_NO_METHOD = -32601,
    SEARCHER_RPC_PARAMS = -32602,
    SEARCHER_RPC_INTERNAL = -32603,
};

struct searcher_request {
    bool cancels, simulates;
    struct offer_bundle bundle;       /* without its payee */
    struct evm_word hash;             /* Keccak of the transactions' hashes */
    struct mk_id name;                /* of the replacementUuid; without one, of that hash */
    uint64_t version;                 /* replacementNonce */
    uint64_t first_block, last_block; /* 0: the next one */
    uint64_t state_block;             /* of a simulation; 0: the latest */
    uint64_t min_time, max_time;      /* 0: any */
};

/** message is NULL where the body was no JSON. 0, or an error code with its text in reterr. ret is
 * lent from a. */
[[nodiscard]] int searcher_request_parse(struct searcher_request *ret, const json_t *message,
                                         uint64_t chain_id, struct mk_arena *a,
                                         struct mk_fault *reterr);
/** Checks the header "ADDRESS:SIGNATURE" of a body. False: that address has not signed it. */
bool searcher_request_signer(struct evm_address *ret, struct mk_str header, struct mk_bytes body);

#endif /* ORGANISMS_SEARCHER_FLASHBOTS_H */
