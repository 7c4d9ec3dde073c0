/* ssz.c - see ssz.h. */
#include "chains/ssz.h"

#include "chains/beacon.h"

#include <string.h>

struct mk_id signer_ssz_merkleize(struct mk_bytes data, size_t limit)
{
    struct evm_word word = chains_merkleize_padded(data, limit);
    struct mk_id root;

    memcpy(root.b, word.b, sizeof root.b);
    return root;
}

struct mk_id signer_ssz_number(uint64_t value)
{
    struct mk_id chunk = {{0}};

    for (size_t i = 0; i < sizeof value; i++)
        chunk.b[i] = (uint8_t)(value >> 8 * i);
    return chunk;
}

struct signer_b4 signer_domain_bytes(uint32_t domain)
{
    return (struct signer_b4){{(uint8_t)domain, (uint8_t)(domain >> 8), (uint8_t)(domain >> 16),
                               (uint8_t)(domain >> 24)}};
}
