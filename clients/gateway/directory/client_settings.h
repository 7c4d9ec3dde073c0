/* client_settings.h - the coding agents' settings that were set up for an agent.
 *
 * The agent directory lists them, so that `doctor` can tell when one has lost its entry. It also
 * has copies of those in a worktree: `git clean -x` and the removal of a worktree delete a file
 * that git ignores, and the user may have added settings to one that the setup created. */
#ifndef DOOR_DIRECTORY_CLIENT_SETTINGS_H
#define DOOR_DIRECTORY_CLIENT_SETTINGS_H

#include "web/json.h"

#define DOOR_SETTINGS_COPIES "client-settings" /* a folder of the agent directory */
#define DOOR_SETTINGS_MAX (64U << 20) /* some clients keep their history beside their settings */

/** {path: {client, root?, has_entry?}}; given. `root` is the worktree of a project's file, and
 * `has_entry` marks the file in which the server's entry names the agent directory. */
json_t *door_settings_list(struct mk_env *loop, const char *agent);
/** Stores that list, without the files of deleted worktrees. Fails as mk_files_write(). */
[[nodiscard]] int door_settings_save(struct mk_env *loop, const char *agent, json_t *list,
                                     struct mk_fault *reterr);
/** Copies each listed file of a worktree, unless there is a copy with that content. Fails as
 * mk_files_write(). */
[[nodiscard]] int door_settings_copy(struct mk_env *loop, const char *agent,
                                     struct mk_fault *reterr);

#endif
