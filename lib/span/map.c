/* map.c - published maps of a bounded size (map.h). */
#include "span/map.h"

#define KEY_TABLE(F, S) \
    F(S, mk_id, hash)   \
    F(S, mk_blob, encoded)
MK_STRUCT_DECLARE(society_map_key, KEY_TABLE)
MK_STRUCT_DEFINE(society_map_key, "SocietyMapKey", KEY_TABLE)

void society_machine_map(struct society_machine *m, struct society_map *map, unsigned surface)
{
    *map = (struct society_map){m->machine.ops->surfaces[surface].key, surface};
    society_machine_table(m, &map->keys, &society_map_key_type, sizeof(struct mk_id));
}

void society_map_set(struct society_map *map, struct mk_apply *a, const void *key,
                     const void *value)
{
    const struct mk_bytes encoded = mk_encode_in(mk_apply_arena(a), map->key, key);
    const struct society_map_key row = {mk_hash(encoded), encoded};

    mk_apply_set(a, map->surface, key, value);
    if (value != NULL)
        coa_table_put(&map->keys, &row);
    else
        coa_table_remove(&map->keys, &row);
    if (map->keys.n > SOCIETY_KEYS_MAX) {
        const struct society_map_key *oldest = coa_table_oldest(&map->keys);

        mk_map_remove(a, map->surface, oldest->encoded, NULL);
        coa_table_remove(&map->keys, oldest);
    }
}
