/* redact.h - removes erased texts from the answers that the gateway has stored.
 *
 * The gateway never learns which bytes were erased. So an answer that mentions such a task loses
 * everything under `untrusted`, which is where answers keep others' texts. */
#ifndef DOOR_TOOLS_TASKS_REDACT_H
#define DOOR_TOOLS_TASKS_REDACT_H

#include "gateway/calls/call.h"

/** Adds a task to `tasks`, which starts as an empty object. `text`: a version of its text was
 * erased, and not only a note or the like. */
void door_redact_add(json_t *io_tasks, const struct mk_id *task, bool text);
/** Redacts the actions' journals, the queue and the approvals, in memory and on disk. After an
 * error, call it again. */
int door_redact_stored(struct door *d, const json_t *tasks, struct mk_fault *reterr);
/** The same for all messages and shared notes in those answers. */
int door_redact_posts(struct door *d, struct mk_fault *reterr);
/** Removes the name of an erased attachment, whose id is given as `attach` shows it. */
int door_redact_artifact(struct door *d, const char *artifact, struct mk_fault *reterr);

#endif
