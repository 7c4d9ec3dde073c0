/* chains.h - pools on EVM chains as sources of a price oracle. See README.md. */
#ifndef ORGANISMS_CHAINS_CHAINS_H
#define ORGANISMS_CHAINS_CHAINS_H

#include "evm/rpc.h"
#include "sources/source.h"

/** Reads sources of the variant Amm. Its start fails only for a malformed chain file. */
extern const struct sources_kind chains_kind;

/* --- within this folder --- */

/** The two ways of reading. Each takes all Amm sources and passes over those of the other. */
struct chains_archive *chains_archive_start(struct sources_source *const *v, size_t n);
void chains_archive_stop(struct chains_archive *list);
struct chains_network;
struct chains_light *chains_light_start(struct sources_source *const *v, size_t n,
                                        const struct chains_network *network);
void chains_light_stop(struct chains_light *list);

/** evm_rpc_start() with an endpoint's pins and a reader's limits. */
void chains_rpc_start(struct sources_reader *r, struct evm_rpc *rpc,
                      const struct sources_endpoint *node, const char *method, json_t *params);
/** sources_quote() of a block. The evidence is its hash and the data behind the price. */
bool chains_quote(struct sources_source *s, const struct sources_ratio *price,
                  const struct evm_word *block, uint64_t time_s, struct mk_bytes data);

struct coa_tool;
int chains_command_check(struct coa_tool *t);

#endif /* ORGANISMS_CHAINS_CHAINS_H */
