/* withdrawn.h - the modules from which a node's owner has withdrawn consent.
 *
 *   FOLDER/code/<hash>.withdrawn   an empty file for each, which counts for all organisms
 *
 * The allowed chain (code.h) stays as it is, because the stored state needs its layouts. */
#ifndef HOST_CODE_WITHDRAWN_H
#define HOST_CODE_WITHDRAWN_H

#include "host/io.h"

#define CODE_WITHDRAWN_EXTENSION ".withdrawn"
/** Of a deployment's history (upgrade.h), which shows whether a withdrawn module was replaced. */
#define CODE_HISTORY_EXTENSION ".history"

bool code_is_withdrawn(struct host_io *io, const char *node_file, const struct mk_id *hash);
/** Records or deletes a withdrawal. Fails as code_keep(). */
int code_set_withdrawn(struct host_io *io, const char *node_file, const struct mk_id *hash,
                       bool withdrawn, struct mk_fault *reterr);

#endif
