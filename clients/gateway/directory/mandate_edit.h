/* mandate_edit.h - changes a mandate's text for its owner, and keeps its comments and layout. */
#ifndef DOOR_DIRECTORY_MANDATE_EDIT_H
#define DOOR_DIRECTORY_MANDATE_EDIT_H

#include "gateway/data/text.h"

/** Tells an owner what `offline = true` does. */
#define DOOR_OFFLINE_NOTE                                                                        \
    "Offline: while no host answers, the agent reads its last verified copy, and its changes\n"  \
    "  are queued. That also applies to scripts that use this agent directory. To do without,\n" \
    "  use --no-offline.\n"

/** Sets the key `offline`. It adds none to turn it off, which is the default. Fails as
 * door_mandate_read(), and then leaves the text alone. `file` is for the message. */
int door_mandate_set_offline(struct mk_buf *io_text, const char *file, bool on,
                             struct mk_fault *reterr);
/** As door_mandate_set_offline(), for the key `keep_tasks`. */
[[nodiscard]] int door_mandate_set_keep_tasks(struct mk_buf *io_text, const char *file, bool on,
                                              struct mk_fault *reterr);

#endif
