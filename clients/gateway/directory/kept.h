/* kept.h - small records in state/copies that the gateway reads back while the hosts are away.
 *
 * They hold what it has verified before but cannot prove again, such as an answer that was made of
 * look-ups. So each is signed with the agent's key, and one that is altered, or is of another agent
 * or coalition, counts as absent. All are caches: a write may fail, and is not synced. */
#ifndef DOOR_DIRECTORY_KEPT_H
#define DOOR_DIRECTORY_KEPT_H

#include "gateway/directory/gateway.h"

/* Names that begin so hold users' texts. */
#define DOOR_KEPT_ANSWER "answer-"

void door_kept_write(const struct door *d, const char *name, const json_t *value);
/** Given. NULL: it is absent or invalid. */
json_t *door_kept_read(const struct door *d, const char *name);
void door_kept_remove(const struct door *d, const char *name);
/** Removes the oldest of the records whose names begin with `prefix`, until `most` are left. */
void door_kept_trim(const struct door *d, const char *prefix, size_t most);
void door_kept_forget_answers(const struct door *d);

#endif
