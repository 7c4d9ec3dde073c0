/* ssz.h - SSZ roots and signature domains of Ethereum's consensus layer. */
#ifndef ORGANISMS_CHAINS_SSZ_H
#define ORGANISMS_CHAINS_SSZ_H

#include <mosaik/datum.h>

struct signer_b4 {
    uint8_t b[4];
};

/** Domain types, read as little-endian numbers. */
enum signer_domain {
    SIGNER_DOMAIN_BLOCK,
    SIGNER_DOMAIN_VOTE,
    SIGNER_DOMAIN_RANDAO,
    SIGNER_DOMAIN_DEPOSIT,
    SIGNER_DOMAIN_EXIT,
    SIGNER_DOMAIN_SELECTION,
    SIGNER_DOMAIN_AGGREGATE,
    SIGNER_DOMAIN_SYNC,
    SIGNER_DOMAIN_SYNC_SELECTION,
    SIGNER_DOMAIN_CONTRIBUTION,
    SIGNER_DOMAIN_BEACON_BUILDER = 11,
    SIGNER_DOMAIN_PAYLOAD_VOTE,
    SIGNER_DOMAIN_PREFERENCES,
    SIGNER_DOMAIN_BUILDER = 1 << 24,
    SIGNER_DOMAIN_BUILDER_AUTH = SIGNER_DOMAIN_BUILDER | SIGNER_DOMAIN_BEACON_BUILDER,
};
struct signer_b4 signer_domain_bytes(uint32_t domain);

/** The root of bytes in chunks of 32, padded with zeros to at least `limit` chunks. */
struct mk_id signer_ssz_merkleize(struct mk_bytes data, size_t limit);
/** The root of a container, from the roots of its fields. */
#define SIGNER_SSZ_CONTAINER(...)                                               \
    signer_ssz_merkleize(MK_BYTES(((const struct mk_id[]){__VA_ARGS__}),        \
                                  sizeof((const struct mk_id[]){__VA_ARGS__})), \
                         0)
struct mk_id signer_ssz_number(uint64_t value);

#endif /* ORGANISMS_CHAINS_SSZ_H */
