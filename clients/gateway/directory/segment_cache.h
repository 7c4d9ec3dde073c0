/* segment_cache.h - segments of the board's archive, kept in HOME/state/segments.
 *
 * A segment's number decides its file name, so the folder is bounded without any bookkeeping. What
 * is read is verified, so the files need no sync, and anybody may delete them. */
#ifndef DOOR_DIRECTORY_SEGMENT_CACHE_H
#define DOOR_DIRECTORY_SEGMENT_CACHE_H

#include "gateway/directory/gateway.h"

#define DOOR_CACHED_SEGMENTS 256u /* the newest; a few files more hold the last other ones */

/** A part of a segment, or all of it. */
struct door_segment_piece {
    uint32_t segment;
    uint32_t segment_size;
    uint32_t offset, size;
    struct mk_id hash; /* of the piece */
};

/** Fills an empty buffer. False: it is not there, or damaged. */
[[nodiscard]] bool door_segment_cache_read(const struct door *d, struct mk_buf *out,
                                           const struct door_segment_piece *p);
/** Keeps a verified segment, of an archive that has so many. A failure is ignored. */
void door_segment_cache_write(const struct door *d, uint32_t segment, uint32_t segments,
                              struct mk_bytes content);
/** Does it cost so much to fetch that even a reader that passes once should keep it? */
bool door_segment_is_large(size_t size);

#endif
