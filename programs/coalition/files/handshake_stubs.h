/* handshake_stubs.h - Python types for a handshake's organisms (docs/reference/python-clients.md).
 */
#ifndef COALITION_HANDSHAKE_STUBS_H
#define COALITION_HANDSHAKE_STUBS_H

#include <coalition/bind.h>

/** Writes NAME_stubs.pyi and NAME_stubs.py into the folder, if the file has an organism's
 * config. It leaves a user's files of those names alone. Fails as mk_files_write() does. */
[[nodiscard]] int handshake_stubs_save(struct mk_env *e, const char *folder, const char *name,
                                       const struct coa_coalition_file *file,
                                       struct mk_fault *reterr);

#endif
