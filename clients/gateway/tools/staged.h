/* staged.h - files that `attach` has taken before it is known who may read them.
 *
 * Such a file waits in the agent directory. The first call that has it in `attachments` uploads it:
 * encrypted for a private message, and as it is for anything else. */
#ifndef DOOR_TOOLS_STAGED_H
#define DOOR_TOOLS_STAGED_H

#include "gateway/tools/workspace.h"

#define DOOR_STAGED_HOURS 720 /* after which an unsent file may be deleted */

/** Stores a file under the hash of its content. name has at most WORKSPACE_NAME_MAX bytes. */
[[nodiscard]] bool door_staged_store(struct door_call *c, const struct mk_id *artifact,
                                     struct mk_str name, struct mk_bytes content);
/** Appends its content to the empty `out`. *ret_name is lent for the step. */
[[nodiscard]] bool door_staged_load(struct door_call *c, struct mk_buf *out,
                                    struct mk_str *ret_name, const struct mk_id *artifact);
/** Where it is, or would be; lent from a. */
const char *door_staged_path(const struct door *d, const struct mk_id *artifact,
                             struct mk_arena *a);
bool door_is_staged(struct door_call *c, const struct mk_id *artifact);
/** Uploads the file if it is staged. For a private call, *io then becomes the id of its encrypted
 * form, as it does if an earlier call has sent it. */
[[nodiscard]] bool door_staged_send(struct door_call *c, struct mk_id *io);
/** Replaces the id of a file that was staged by that of its encrypted form, if it has one. */
void door_staged_find_encrypted(struct door_call *c, struct mk_id *io);

#endif
