/* state.h - small JSON files in the agent directory whose loss only repeats a notification. */
#ifndef DOOR_DIRECTORY_STATE_H
#define DOOR_DIRECTORY_STATE_H

#include "web/json.h"

/** A worker's file in a folder of the agent directory; lent from a. */
const char *door_state_path(struct mk_arena *a, const char *home, const char *folder,
                            const char *worker);
/** An object; given. It is empty if the file is missing or damaged. */
json_t *door_state_load(struct mk_env *loop, const char *path);
/** Fails as mk_files_write(). */
[[nodiscard]] int door_state_save(struct mk_env *loop, const char *path, const json_t *state,
                                  struct mk_fault *reterr);

#endif
