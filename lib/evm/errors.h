/* errors.h - what a node's error means. JSON-RPC has few codes, so this goes by the messages. */
#ifndef EVM_ERRORS_H
#define EVM_ERRORS_H

#include <jansson.h>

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

#endif /* EVM_ERRORS_H */
