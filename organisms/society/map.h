/* map.h - published maps that keep their SOCIETY_KEYS_MAX most recently written entries. */
#ifndef ORGANISMS_SOCIETY_MAP_H
#define ORGANISMS_SOCIETY_MAP_H

#include "society/machine.h"

#ifdef __cplusplus
extern "C" {
#endif

/** Lives inside its machine. */
struct society_map {
    const struct society_machine *machine;
    unsigned surface;
    struct society_table keys; /* by age */
};
/** Makes *map the way to a surface of m, and part of its state. */
void society_machine_map(struct society_machine *m, struct society_map *map, unsigned surface);

/** Is there such a key? If ret is not NULL it gets the value, which must have a fixed size. */
bool society_map_get(const struct society_map *map, const struct mk_apply *a, const void *key,
                     void *ret);
/** The index that the next change will have, for a value's `seq`. */
uint64_t society_map_seq(const struct society_map *map, const struct mk_apply *a);
/** Sets an entry, or removes it if value is NULL. */
void society_map_set(struct society_map *map, struct mk_apply *a, const void *key,
                     const void *value);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SOCIETY_MAP_H */
