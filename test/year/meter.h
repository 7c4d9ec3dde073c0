/* meter.h - looks into the members of a simulated committee, and scales their limits.
 *
 * The linker sends a few functions of the library through meter.c (meson.build lists them). Each
 * still does its work, so the members run the product's own code. */
#ifndef TEST_METER_H
#define TEST_METER_H

#include <mosaik/machine.h>

/* What `scaled` sets. A year then passes each bound many times, as a busy service's would. */
#define METER_SNAPSHOT_ENTRIES 512u
#define METER_HISTORY_COMMITS 64u
#define METER_SEGMENT_BYTES (1u << 20)

struct meter {
    bool scaled;    /* read when a member boots */
    bool unrevised; /* likewise: its machine knows revision 0 alone */
    /** The work of applying entries: allocations, hashes, comparisons, and rows of tables and maps
     * that were visited. One build always counts the same. */
    uint64_t steps;
    /** Each state that goes on from this log index is compared with this hash. 0: none is. */
    uint64_t watched_index;
    struct mk_id watched_hash;
    unsigned alike, unlike;
    struct mk_arena arena; /* private */
};
extern struct meter meter;

/** Makes it all zero again, after the world was freed. */
void meter_reset(void);

#endif
