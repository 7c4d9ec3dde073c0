/* map.h - published maps that keep their SOCIETY_KEYS_MAX most recently written entries. */
#ifndef ORGANISMS_SOCIETY_MAP_H
#define ORGANISMS_SOCIETY_MAP_H

#include "span/publish.h"

/** Lives inside its machine. */
struct society_map {
    const struct mk_type *key;
    unsigned surface;
    struct coa_table keys; /* by age */
};
/** Makes *map the way to a surface of m, and part of its state. */
void society_machine_map(struct society_machine *m, struct society_map *map, unsigned surface);

/** Sets an entry, or removes it if value is NULL. */
void society_map_set(struct society_map *map, struct mk_apply *a, const void *key,
                     const void *value);

#endif /* ORGANISMS_SOCIETY_MAP_H */
