/* watch.h - following one key of a committee's Map, the keys with a prefix, or a range.
 *
 * The result is a map of map.h that holds only those entries; mk_map_read() of another key returns
 * MK_EINVALID. They are verified, and a member can neither alter a change nor leave one out.
 *
 * Unlike for a whole map, changed() reports everything: the first entries, each later change, the
 * keys that clearing the map removed, and what differs after a gap or in a new deployment. synced()
 * follows the first entries, and each gap or new deployment.
 *
 * The reader needs admission to the whole map. It receives all later commits, and keeps only what
 * it follows. At the start it receives only those entries, with their proof; but for a prefix of a
 * map that is not ordered, it receives all. */
#ifndef MOSAIK_WATCH_H
#define MOSAIK_WATCH_H

#include <mosaik/map.h>
#include <mosaik/range.h>

#ifdef __cplusplus
extern "C" {
#endif

/** As mk_map_open(). key is encoded, as for mk_map_read(), and copied. MK_EINVALID: the surface is
 * not a map. MK_ELIMIT: key is longer than MK_KEY_MAX. */
int mk_map_watch_key(struct mk_bond *b, struct mk_map **ret, const struct mk_surface_spec *spec,
                     struct mk_bytes key, const struct mk_map_cbs *cbs, void *owner);
/** The same for a prefix, which may be empty. If the keys are str or bytes, it is the start of
 * their content, without a length. Otherwise it is the start of their encoding. */
int mk_map_watch_prefix(struct mk_bond *b, struct mk_map **ret, const struct mk_surface_spec *spec,
                        struct mk_bytes prefix, const struct mk_map_cbs *cbs, void *owner);
/** The same for the keys between the bounds of a range, which are copied. MK_EINVALID: the map is
 * not ordered, or the range has a limit. */
int mk_map_watch_range(struct mk_bond *b, struct mk_map **ret, const struct mk_surface_spec *spec,
                       const struct mk_range *range, const struct mk_map_cbs *cbs, void *owner);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_WATCH_H */
