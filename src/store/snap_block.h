/* snap_block.h - how much of a snapshot is buffered on its way to the disk. */
#ifndef STORE_SNAP_BLOCK_H
#define STORE_SNAP_BLOCK_H

#include "store/store.h"

/** The bytes that w gathers for one write. Its caller keeps only a few such blocks pending. They
 * are small while memory is scarce, since a nearly full heap has no large free range. */
size_t mk_snap_block(const struct mk_snap_writer *w);

#endif
