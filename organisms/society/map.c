/* map.c - published maps of a bounded size (map.h). */
#include "society/map.h"

#define KEY_TABLE(F, S) \
    F(S, mk_id, hash)   \
    F(S, mk_blob, encoded)
MK_STRUCT_DECLARE(society_map_key, KEY_TABLE)
MK_STRUCT_DEFINE(society_map_key, "SocietyMapKey", KEY_TABLE)

static const struct mk_surface_spec *map_spec(const struct society_map *map)
{
    return &map->machine->machine.ops->surfaces[map->surface];
}

void society_machine_map(struct society_machine *m, struct society_map *map, unsigned surface)
{
    *map = (struct society_map){m, surface};
    society_machine_table(m, &map->keys, &society_map_key_type, sizeof(struct mk_id));
}

bool society_map_get(const struct society_map *map, const struct mk_apply *a, const void *key,
                     void *ret)
{
    struct mk_buf encoded = {0};
    struct mk_bytes value;
    int rv;

    mk_encode(&encoded, map_spec(map)->key, key);
    rv = mk_map_get(mk_apply_surfaces(a), map->surface, mk_buf_bytes(&encoded), &value);
    mk_buf_done(&encoded);
    return rv == 0 && (ret == NULL || mk_decode(ret, map_spec(map)->value, value, NULL, NULL) == 0);
}

uint64_t society_map_seq(const struct society_map *map, const struct mk_apply *a)
{
    return mk_surface_index(mk_apply_surfaces(a), map->surface) + 1;
}

void society_map_set(struct society_map *map, struct mk_apply *a, const void *key,
                     const void *value)
{
    struct mk_buf encoded = {0};
    struct society_map_key row;

    society_set(map->machine, a, map->surface, key, value);
    mk_encode(&encoded, map_spec(map)->key, key);
    row = (struct society_map_key){mk_hash(mk_buf_bytes(&encoded)), mk_buf_bytes(&encoded)};
    if (value != NULL)
        society_table_put(&map->keys, &row);
    else
        society_table_remove(&map->keys, &row);
    mk_buf_done(&encoded);
    if (map->keys.n > SOCIETY_KEYS_MAX) {
        const struct society_map_key *oldest = society_table_oldest(&map->keys);
        bool changed;

        mk_map_remove(a, map->surface, oldest->encoded, &changed);
        society_table_remove(&map->keys, oldest);
    }
}
