/* outline.h - surfaces without their data, for verifying a snapshot that does not fit beside the
 * present state.
 *
 * An outline has the numbers and hashes of the surfaces, and its size does not follow theirs. Keys,
 * values and payloads cannot be read from it. */
#ifndef COLLECTIONS_OUTLINE_H
#define COLLECTIONS_OUTLINE_H

#include "collections/surface.h"

/** Frees all entries but the last. The root stays right, and mk_trie_append() may continue. */
void mk_trie_prune(struct mk_trie *t);
/** Frees all entries and retained commits. The surfaces must then be replaced or freed. */
void mk_surfaces_drop_data(struct mk_surfaces *s);

/** About the memory that an entry or a retained commit needs beyond its bytes. */
uint64_t mk_surface_entry_overhead(const struct mk_surface *s);
uint64_t mk_surface_commit_overhead(void);
/** About the memory that mk_surfaces_drop_data() frees, apart from the views. */
uint64_t mk_surfaces_data_memory(const struct mk_surfaces *s);
/** About the memory that the order of a Vec or queue needs: for one key; for all, which it visits.
 */
uint64_t mk_surface_view_overhead(const struct mk_surface *s, struct mk_bytes key);
uint64_t mk_surfaces_views_memory(const struct mk_surfaces *s);

/* snapshot.c */
/** Reduces what was filled, and all that follows, to an outline. The same bytes are accepted. */
void mk_surfaces_fill_outline(struct mk_surfaces_filler *f);
/** About the memory that the pieces so far need with their data. For an outline, that leaves out
 * the commits that loading can trim. */
uint64_t mk_surfaces_fill_memory(const struct mk_surfaces_filler *f);

#endif
