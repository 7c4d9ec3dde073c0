/* rollback.h - recognising that a committee went back to older data.
 *
 * A reader remembers the newest certificate of each surface. When a committee is restored from a
 * backup, or recovered from a member that was behind, its history no longer contains that point.
 * The reader then fails rather than show either history as current. Only its owner can accept the
 * loss, by removing the folder MK_READERS_FOLDER from the reader's directory while it is stopped.
 */
#ifndef MOSAIK_ROLLBACK_H
#define MOSAIK_ROLLBACK_H

#include <mosaik/error.h>

#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

#define MK_READERS_FOLDER "readers"

/** Did a read fail because the committee's history lacks what this reader has verified before? */
bool mk_is_rollback(const struct mk_fault *fault);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_ROLLBACK_H */
