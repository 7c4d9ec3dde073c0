/* blocks.h - what the targets of blinded blocks share (blocks.c). */
#ifndef FUZZ_BLOCKS_H
#define FUZZ_BLOCKS_H

#include "targets.h"

#include <jansson.h>

/** A beacon node's limits of lists, all of them small. Lent. */
json_t *fuzz_beacon_spec(void);

#endif
