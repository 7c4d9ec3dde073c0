/* convert.h - converts an agent directory that a release up to 0.7.0 has made or served.
 *
 * Each step gives the same result when it is repeated, and the files that tell which steps are due
 * change last. So the next start completes a conversion that was interrupted. */
#ifndef DOOR_PAST_CONVERT_H
#define DOOR_PAST_CONVERT_H

#include "gateway/directory/gateway.h"

/** Call it once the node has locked the directory, and before the journal is read. Fails as
 * mk_files_write(), or with MK_ECORRUPT. */
[[nodiscard]] int door_past_convert(struct door *d, struct mk_fault *reterr);

#endif
