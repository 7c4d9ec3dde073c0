/* cursors.h - HOME/wait.json: how far the tool `wait` has delivered each stream.
 *
 *     KEY              the index of the last delivered item
 *     KEY.checkpoints  [{index, commit}], newest first, at doubling distances behind that item
 *
 * After a rollback the same index may name another item. The checkpoints then find a point that
 * both histories share, so that no new item is skipped and few old ones are repeated. */
#ifndef DOOR_CURSORS_H
#define DOOR_CURSORS_H

#include "door/data/catalog.h"

/** Given. It is empty without the file, so that every retained item is news. */
json_t *door_cursors_load(struct mk_env *loop, const char *home);
/** Fails as mk_files_write(). */
int door_cursors_save(struct mk_env *loop, const char *home, const json_t *cursors,
                      struct mk_fault *reterr);
/** Makes each cursor in the file fall back to its checkpoints. Fails as mk_files_write(). */
int door_cursors_invalidate(struct mk_env *loop, const char *home, struct mk_fault *reterr);

/** The copy of s must be loaded. */
uint64_t door_cursor_get(const json_t *cursors, const struct door_surface *s);
void door_cursor_set(json_t *cursors, const struct door_surface *s, uint64_t index);

#endif
