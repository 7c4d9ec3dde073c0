/* rpc.h - an Ethereum node's JSON-RPC over HTTP(S), and account files.
 *
 *     d->rpc.done = balance_came;                                     // in a driver
 *     evm_rpc_start(loop, &d->rpc, url, "eth_getBalance",
 *                   json_pack("[os]", evm_json_address(&who), "latest"), 5000);
 *
 * A request is memory of the caller, zero but for `done`, and stays in place until `done` or its
 * cancellation. `done` comes once, from the loop, and may start the request again. The _wait
 * functions are for commands. No message has a URL's path, which often holds an API key. */
#ifndef EVM_RPC_H
#define EVM_RPC_H

#include "evm.h"

#include <jansson.h>
#include <mosaik/http.h>
#include <mosaik/world.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- JSON values ------------------------------------------------------------------------------ */

/** "0x..." of bytes, of an address, and of a number without leading zeros. Given. */
json_t *evm_json_data(struct mk_bytes data);
json_t *evm_json_address(const struct evm_address *a);
json_t *evm_json_quantity(mk_u128_d number);
/** A number as decimal text, as REST APIs have it. Given. */
json_t *evm_json_decimal(mk_u128_d number);
/** Names a block by its hash where a call takes "latest" (EIP-1898). Given. */
json_t *evm_json_block(const struct evm_word *hash);
/** Appends compact JSON; j is taken. */
void evm_json_put(struct mk_buf *out, json_t *j);
/** Posts body, which is taken; NULL makes it a GET. Otherwise as mk_http_send(). */
int evm_json_send(struct mk_env *e, struct mk_http_call *c, const char *url, json_t *body,
                  const struct mk_http_trust *trust, size_t answer_max, uint32_t timeout_ms,
                  struct mk_fault *reterr);
/** The params of an eth_call of a function (see evm_abi_call()) on the latest block. Given. */
json_t *evm_json_call(const struct evm_address *to, const char *signature,
                      const struct evm_abi *args, size_t n);
/** The other way; j may be NULL. MK_EMALFORMED: it is no such text, or does not fit. */
MK_NODISCARD int evm_json_get_data(struct mk_buf *out, const json_t *j);
MK_NODISCARD int evm_json_get_exact(void *ret, size_t n, const json_t *j);
MK_NODISCARD int evm_json_get_word(struct evm_word *ret,
                                   const json_t *j); /* a quantity of up to 256 bits */
MK_NODISCARD int evm_json_get_quantity(mk_u128_d *ret, const json_t *j);
MK_NODISCARD int evm_json_get_decimal(mk_u128_d *ret, const json_t *j);
MK_NODISCARD int evm_json_get_u64(uint64_t *ret, const json_t *j);

/* --- one call --------------------------------------------------------------------------------- */

#define EVM_RPC_ANSWER_MAX (32u << 20)

struct evm_rpc {
    /** 0 and the result, which may be JSON's null. MK_EREFUSED and the node's error object, whose
     * message is in fault. Both are lent. Otherwise result is NULL: MK_EPROTOCOL for what is no
     * JSON-RPC answer, MK_EINVALID for a bad URL, or an error of mosaik/http.h. */
    void (*done)(struct evm_rpc *r, int status, json_t *result, const struct mk_fault *fault);
    const struct mk_http_trust *trust; /* pins; may be NULL */
    size_t answer_max;                 /* bytes; 0: EVM_RPC_ANSWER_MAX */
    /** Until the timeout, repeat the call after a rate limit, a gateway's error, a lost answer, or
     * an answer from a node that lacks the block. Only for calls that may take effect twice. */
    bool retries;
    /* private */
    bool reports_lag;     /* instead of repeating the call */
    bool temporary;       /* the failure may pass */
    bool maybe_delivered; /* by an earlier attempt */
    uint32_t retry_after_ms;
    struct evm_retrying *retrying;
    const char *method;
    size_t batched; /* calls; 0: it is a single one */
    struct mk_http_call call;
    struct mk_timer unsent;
    struct mk_fault fault;
};
/** url is copied, method is static, params is always taken (NULL: none). */
void evm_rpc_start(struct mk_env *e, struct evm_rpc *r, const char *url, const char *method,
                   json_t *params, uint32_t timeout_ms);
/** Several calls in one request: batch is a json_array() that evm_batch_add() has filled, and is
 * taken. The result is the array of their results, in order. One error fails them all. */
void evm_batch_add(json_t *batch, const char *method, json_t *params);
void evm_batch_start(struct mk_env *e, struct evm_rpc *r, const char *url, json_t *batch,
                     uint32_t timeout_ms);
/** No callback follows. Safe on a zeroed or finished request. */
void evm_rpc_cancel(struct evm_rpc *r);
/** Blocks, with `retries` for the standard methods that only read. *ret is given: json_decref(). */
int evm_rpc_wait(struct mk_env *e, json_t **ret, const char *url, const char *method,
                 json_t *params, uint32_t timeout_ms, struct mk_fault *reterr);
/** Judges the result of eth_chainId. MK_EIDENTITY, naming both ids; MK_EPROTOCOL. */
MK_NODISCARD int evm_chain_check(const json_t *result, uint64_t expected, struct mk_fault *reterr);
/** Asks the node and judges its answer; blocks. */
int evm_chain_wait(struct mk_env *e, const char *url, uint64_t expected, uint32_t timeout_ms,
                   struct mk_fault *reterr);

/* --- a transaction, from its fees to its receipt ---------------------------------------------- */

struct evm_send_options {
    const char *url;                   /* borrowed */
    const struct evm_account *account; /* borrowed */
    uint64_t chain_id;                 /* a node of another chain is refused; 0: any */
    const struct evm_address *to;      /* copied; NULL: data is a contract to deploy */
    evm_wei value;
    struct mk_bytes data; /* copied */
    uint64_t gas;         /* 0: the node's estimate and a quarter */
    /** 0: it queues behind the account's pending transactions. n: it replaces the first of them,
     * with fees raised by n quarters; for the n-th retry after a time-out. */
    unsigned replace;
    uint32_t timeout_ms; /* for all steps */
};

struct evm_receipt {
    struct evm_word hash;
    uint64_t chain_id, block, gas_used;
    struct evm_address contract; /* that was deployed */
};

struct evm_send {
    /** 0: it is in a block and succeeded; see `receipt`. MK_EREFUSED: the node refused it, or it
     * reverted. MK_EIDENTITY: another chain. Once it may have reached the node, errors only make
     * it ask again for the receipt; the end is then MK_ETIMEDOUT, with the hash in fault, and it
     * may still be mined. */
    void (*done)(struct evm_send *s, int status, const struct mk_fault *fault);
    struct evm_receipt receipt;
    struct evm_sending *impl; /* private */
};
/** Asks for the nonce, the fees and the gas, signs (EIP-1559, or legacy on a chain without a base
 * fee), sends, and polls for the receipt. It resends a transaction that is dropped, and replaces
 * one that is stuck. It keeps no journal and trusts the node's gas price. */
void evm_send_start(struct mk_env *e, struct evm_send *s, const struct evm_send_options *o);
/** As evm_rpc_cancel(). */
void evm_send_cancel(struct evm_send *s);
/** Blocks. */
int evm_send_wait(struct mk_env *e, struct evm_receipt *ret, const struct evm_send_options *o,
                  struct mk_fault *reterr);

/* --- account files ---------------------------------------------------------------------------- */

struct coa_tool;

/** Reads an account file, which must have mode 0600. MK_EINVALID with the path and the reason. */
MK_NODISCARD int evm_account_load(struct mk_env *e, struct evm_account *ret, const char *path,
                                  struct mk_fault *reterr);
/** The same of the file that a command's word names, "--account". Returns an exit status. */
int evm_tool_account(struct coa_tool *t, const char *word, struct evm_account *ret);

#ifdef __cplusplus
}
#endif

#endif /* EVM_RPC_H */
