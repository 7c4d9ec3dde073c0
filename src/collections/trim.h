/* trim.h - giving up the retained commits of collections when their memory is needed.
 *
 * No state machine reads a collection's past, so from MK_PROTOCOL_TRIMMING on only its newest
 * commit is replicated state. Each member keeps as many of the others as it has room for. Streams
 * are never trimmed, since machines read their items. */
#ifndef COLLECTIONS_TRIM_H
#define COLLECTIONS_TRIM_H

#include "collections/surface.h"

/** Takes the collections' older commits out of the replicated state. It drops none. */
void mk_surfaces_allow_trimming(struct mk_surfaces *s);

/** About the memory that a collection's retained commits take; 0 for a stream. */
uint64_t mk_surface_history_memory(const struct mk_surface *s);
uint64_t mk_surfaces_history_memory(const struct mk_surfaces *s);
/** The most that any one collection may take, by its declared and promised retention. */
uint64_t mk_surfaces_largest_promise(const struct mk_surfaces *s);
/** Bytes of dropped commits that a snapshot still holds, and frees when it is written. */
uint64_t mk_surfaces_dropped_memory(const struct mk_surfaces *s);

/** Appends a u64 for each collection that may be trimmed: the memory of its retained commits. */
void mk_surfaces_list_histories(const struct mk_surfaces *s, struct mk_buf *io_sizes);
/** The largest size to which all of these can be cut so that they add up to at most `total`. So the
 * longest histories lose their commits first. */
uint64_t mk_trim_share(const struct mk_buf *sizes, uint64_t total);
/** Drops the oldest commits until at most `share` is left, if the surface may be trimmed. It keeps
 * the newest commit, and those after the index `needed_after`. */
void mk_surface_trim(struct mk_surface *s, uint64_t share, uint64_t needed_after);

#endif
