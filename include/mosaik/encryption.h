/* encryption.h - encrypts what a node keeps in its directory (docs/how-to/encryption.md). */
#ifndef MOSAIK_ENCRYPTION_H
#define MOSAIK_ENCRYPTION_H

#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_env;

/** From now on the log, the snapshots, the drivers' notes and the files of MK_FILES_OWN in the
 * loop's directory are encrypted and authenticated under a key derived from this one (copied).
 * Call it once, before anything is opened on the loop.
 *
 * Opening a node, or reading such a file, fails with MK_EINVALID where the data has another key, or
 * is encrypted while the loop has no key, or the reverse. Names, sizes and times of files stay
 * visible, and nothing shows that a file was removed or replaced by an older version of itself. */
void mk_encrypt_files(struct mk_env *e, const uint8_t key[32]);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_ENCRYPTION_H */
