/* versions.h - the hash of the versions of a surface's keys. */
#ifndef COLLECTIONS_VERSIONS_H
#define COLLECTIONS_VERSIONS_H

#include "collections/surface.h"

/** Walks the keys that mk_versions_prepare() has not. */
struct mk_id mk_versions_hash(struct mk_surface *s);
/** Walks at most that many more keys. true: no surface has any left, until it changes. */
bool mk_versions_prepare(struct mk_surfaces *s, size_t keys);
/** For a surface whose keys cannot be walked (outline.h). */
void mk_versions_set(struct mk_surface *s, const struct mk_id *hash);
void mk_versions_free(struct mk_versions *v); /* NULL is fine */

#endif
