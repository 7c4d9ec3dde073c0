/* last_blocks.h - the end of BLAKE3 for several short inputs at once.
 *
 * The library hashes inputs side by side only in whole blocks. A node of a trie has 69 bytes, so
 * its last five would be compressed alone, at several times the cost of its first 64. */
#ifndef CRYPTO_LAST_BLOCKS_H
#define CRYPTO_LAST_BLOCKS_H

#include <mosaik/id.h>

#define MK_LAST_BLOCKS_LANES 8u

/** False where the processor lacks the instructions; mk_last_blocks() must not be called then. */
bool mk_last_blocks_supported(void);

/** Ends n <= MK_LAST_BLOCKS_LANES hashes of inputs that have len bytes: at least four, less than
 * one chunk, and no multiple of 64. hashes[i] holds the chaining value after the whole blocks of
 * inputs[i] (the IV where it has none), and is replaced by the hash. Nothing behind an input is
 * read. */
void mk_last_blocks(struct mk_id *hashes, const uint8_t *const *inputs, size_t n, size_t len);

#endif
