/* snap_source.h - a snapshot file as a source (mosaik/blocks.h). */
#ifndef STORE_SNAP_SOURCE_H
#define STORE_SNAP_SOURCE_H

#include "store/store.h"

#include <mosaik/blocks.h>

struct mk_snap_source {
    struct mk_source source; /* reading it blocks, and fails as mk_snap_each() */
    /* private */
    struct mk_store_group *group;
    uint64_t index, chunk;
    struct mk_snap_reader *reader; /* NULL until the first read */
};
struct mk_snap_source mk_snap_source_of(struct mk_store_group *g, uint64_t index);
void mk_snap_source_done(struct mk_snap_source *s);

#endif /* STORE_SNAP_SOURCE_H */
