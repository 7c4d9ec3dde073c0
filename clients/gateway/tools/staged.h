/* staged.h - files that `attach` has taken before it is known who may read them.
 *
 * Such a file waits in the agent directory. The first call that has it in `attachments` and may
 * be sent uploads it: encrypted for a private message, and as it is for anything else. */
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
/** The size of its content. */
uint32_t door_staged_bytes(struct door_call *c, const struct mk_id *artifact);
/** The ids under which private messages have sent it, oldest first; lent for the step. */
struct mk_ids door_staged_encrypted(struct door_call *c, const struct mk_id *artifact);
/** The id that `attach` returned for the file that a private message sent under that id. False:
 * this agent has sent none. */
[[nodiscard]] bool door_staged_find_plain(struct door *d, struct mk_id *ret,
                                          const struct mk_id *sent);
/** Replaces the id of a file that was staged by the newest of those, if there is one. */
void door_staged_find_encrypted(struct door_call *c, struct mk_id *io);

/* A step calls the next three in this order. It runs again after each upload. */

/** Waits for the call's upload, if it has begun one. */
[[nodiscard]] bool door_staged_await(struct door_call *c);
/** Is the file staged? Then the call cannot be sent before it is uploaded. */
bool door_staged_defer(struct door_call *c, const struct mk_id *artifact);
/** True if no file was deferred. Otherwise it uploads one, provided that the mandate and the owner
 * allow the call. Nothing but door_act_begin(), with the same `about`, may refuse the call later.
 */
[[nodiscard]] bool door_staged_send(struct door_call *c, const struct door_found *about);

#endif
