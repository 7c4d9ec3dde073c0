/* cursors.h - how far the tool `wait` has delivered each stream to each worker.
 *
 * The worker without a label has wait.json, and each other one a file in cursors/. A new worker
 * starts at wait.json, or where the others were at least a day ago if that is further. So it misses
 * nothing recent, and is spared a year's mail. Two snapshots in cursors/ serve that.
 *
 *     KEY              the index of the last delivered item
 *     KEY.checkpoints  [{index, commit}], newest first, at doubling distances behind that item
 *
 * After a rollback the same index may name another item. The checkpoints then find a point that
 * both histories share, so that no new item is skipped and few old ones are repeated. */
#ifndef DOOR_CURSORS_H
#define DOOR_CURSORS_H

#include "gateway/data/catalog.h"

#define DOOR_WATCH_FOLDER "watch" /* what `agent watch` has announced */

/** Given. Creates the file of a new worker. */
json_t *door_cursors_load(struct mk_env *loop, const char *home, const char *worker);
/** Were they ever loaded? */
bool door_cursors_exist(struct mk_env *loop, const char *home, const char *worker);
/** Fails as mk_files_write(). */
[[nodiscard]] int door_cursors_save(struct mk_env *loop, const char *home, const char *worker,
                                    json_t *cursors, struct mk_fault *reterr);
/** New workers skip what the positions in that file have passed. Fails as mk_files_write(). */
[[nodiscard]] int door_cursors_start_after(struct mk_env *loop, const char *home, const char *file,
                                           struct mk_fault *reterr);
/** Moves a worker's positions forward to another worker's. */
void door_cursors_catch_up(struct mk_env *loop, const char *home, const char *worker,
                           const char *other);
/** Makes all cursors fall back to their checkpoints, and forgets what was announced. Fails as
 * mk_files_write(). */
int door_cursors_invalidate(struct mk_env *loop, const char *home, struct mk_fault *reterr);

/** The head of s must be here. After `agent resync`, a cursor also needs the stream's items. */
bool door_cursor_needs_items(const json_t *cursors, const struct door_surface *s);
uint64_t door_cursor_get(const json_t *cursors, const struct door_surface *s);
void door_cursor_set(json_t *cursors, const struct door_surface *s, uint64_t index);

#endif
