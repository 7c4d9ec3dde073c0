/* changes.h - the writes of one rule, held back until it succeeds, and reads that see them. */
#ifndef ORGANISM_CHANGES_H
#define ORGANISM_CHANGES_H

#include <mosaik/range.h>

/* Few enough for a committee with a trust, which signs three more heads. */
#define ORGANISM_SURFACES_MAX 32u

enum organism_change_kind { ORGANISM_SET, ORGANISM_DELETE, ORGANISM_APPEND, ORGANISM_SET_TIMER };

struct organism_change {
    enum organism_change_kind kind;
    unsigned surface;
    struct mk_bytes key, value; /* a timer's name is its key */
    uint64_t at_ms;
    struct organism_change *next;
};

/** Empty when the first four fields are set and the rest is zero. */
struct organism_changes {
    const struct mk_surfaces *surfaces;
    struct mk_arena *arena;
    const struct mk_surface_spec *specs;
    unsigned first_surface; /* the number in `surfaces` of specs[0] */
    struct organism_change *first, *last;
    uint64_t written; /* a bit for each surface */
    struct organism_change *unindexed;
    struct organism_overlay *overlays;
    size_t checked; /* the arena's size when the process last had room */
};

/** Call it as the arena grows. The guard ends the run if the process is short of memory. */
void organism_changes_check_memory(struct organism_changes *c);

/** Its key and value are borrowed. */
void organism_changes_add(struct organism_changes *c, struct organism_change change);

/** The value of a key before these changes. */
bool organism_changes_stored(const struct organism_changes *c, unsigned map, struct mk_bytes key,
                             struct mk_bytes *ret_value);
/** As mk_map_get(), mk_map_next() and mk_map_count(); a stream counts its items. */
bool organism_changes_get(struct organism_changes *c, unsigned map, struct mk_bytes key,
                          struct mk_bytes *ret_value);
bool organism_changes_next(struct organism_changes *c, unsigned map, struct mk_id *cursor,
                           struct mk_bytes *ret_key, struct mk_bytes *ret_value);
uint64_t organism_changes_count(struct organism_changes *c, unsigned surface, bool is_map);
/** By how many bytes the maps would grow, if an entry counts entry_bytes besides key and value. */
int64_t organism_changes_map_growth(struct organism_changes *c, size_t entry_bytes);
/** As mk_map_range_next(). */
bool organism_changes_range_next(struct organism_changes *c, unsigned map, const struct mk_range *r,
                                 struct mk_range_cursor *cursor, struct mk_bytes *ret_key,
                                 struct mk_bytes *ret_value);
/** Is it the last change of its key? It sets or deletes one. */
bool organism_changes_is_last(struct organism_changes *c, const struct organism_change *change);

#endif
