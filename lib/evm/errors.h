/* errors.h - what a node's error means. JSON-RPC has few codes, so this goes by the messages. */
#ifndef EVM_ERRORS_H
#define EVM_ERRORS_H

#include <jansson.h>
#include <stdbool.h>

enum evm_error {
    EVM_ERROR_OTHER,
    EVM_ERROR_INVALID,    /* the call or transaction cannot succeed as things are */
    EVM_ERROR_KNOWN,      /* the node already has the transaction */
    EVM_ERROR_NONCE_USED, /* possibly by this very transaction */
    EVM_ERROR_LAG,        /* the node does not have that block, or its state */
    EVM_ERROR_BUSY,       /* a rate limit, or trouble behind a gateway */
};

/** error: the error object of an answer; may be NULL. */
enum evm_error evm_error_of(const json_t *error);

/** What an error mentions, whatever its class. */
enum evm_topic {
    EVM_TOPIC_FUNDS, /* the sender has too few; a revert is about a contract's funds */
    EVM_TOPIC_NONCE,
    EVM_TOPIC_PROOF_WINDOW, /* reth proves only recent blocks */
    EVM_TOPIC_OLD,          /* a Uniswap pool has no observation of that age */
};
bool evm_error_is_about(const json_t *error, enum evm_topic topic);

#endif /* EVM_ERRORS_H */
