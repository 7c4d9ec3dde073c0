/* anchor.h - anchors in a file and in the contracts of anchors.sol and threshold_anchors.sol.
 *
 * An anchor is the log's state (a coa_continuation) after a multiple of anchor_every entries. Lists
 * of them are arrays in a mk_buf. */
#ifndef CHRONICLE_ANCHOR_H
#define CHRONICLE_ANCHOR_H

#include "chronicle/audit.h"
#include "chronicle/log.h"
#include "evm/rpc.h"

#define CHRONICLE_ANCHOR_FILE_MAX (1u << 30)
#define CHRONICLE_ANCHOR_BATCH 32u /* in one transaction: about 2.2 million gas */

/** Appends the line "MODULE SEQ DIGEST ROOT". */
void chronicle_anchor_put(struct mk_buf *out, const struct coa_continuation *anchor);
/** Appends the anchors of a file. MK_EMALFORMED with the name and the line. */
[[nodiscard]] int chronicle_anchors_parse(struct mk_buf *out, const char *name,
                                          struct mk_bytes file, struct mk_fault *reterr);

struct chronicle_contract {
    uint64_t chain_id;
    struct evm_address address;
};
/** From a content's `anchor`. MK_EINVALID: it names no contract. */
[[nodiscard]] int chronicle_contract_parse(struct chronicle_contract *ret, struct mk_str anchor,
                                           struct mk_fault *reterr);
/** Append a transaction's data: the contract with its writers, or n anchors from the index-th on.
 * threshold is the number of writers that must send an anchor; 1 gives anchors.sol. */
void chronicle_contract_create(struct mk_buf *out, const struct evm_abi *writers, size_t n,
                               uint32_t threshold);
void chronicle_contract_append(struct mk_buf *out, const struct chronicle_log *l, uint32_t every,
                               uint64_t index, size_t n);
/** The params (given) of the eth_call that counts a log's anchors, and the meaning of its result.
 */
json_t *chronicle_contract_count(const struct chronicle_contract *c, const struct mk_id *module);
int chronicle_contract_counted(uint64_t *ret, const json_t *result, struct mk_fault *reterr);
/** The same params for the anchors that a writer has sent. anchors.sol refuses this call. */
json_t *chronicle_contract_sent(const struct chronicle_contract *c, const struct mk_id *module,
                                const struct evm_address *writer);
/** Appends all anchors of the log, from the node at rpc->name, and says how many writers must have
 * sent each. Blocks. */
[[nodiscard]] int chronicle_contract_read(struct mk_buf *out, uint64_t *ret_threshold,
                                          const struct chronicle_trust *t,
                                          const struct chronicle_source *rpc,
                                          struct mk_fault *reterr);

#endif /* CHRONICLE_ANCHOR_H */
