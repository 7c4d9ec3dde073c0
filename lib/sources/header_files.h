/* header_files.h - reads the secrets that the setting `headers` names as "file:PATH". */
#ifndef ORGANISMS_SOURCES_HEADER_FILES_H
#define ORGANISMS_SOURCES_HEADER_FILES_H

#include "sources/sources.h"

struct mk_env;

/** Replaces *io by a copy, lent from a, in which each such value is the line of its file. Paths are
 * relative to folder. A file may be sealed if the loop opens sealed files. On failure io is as it
 * was: MK_EINVALID, with the file and the reason. */
[[nodiscard]] int sources_headers_read(struct mk_env *loop, struct sources_credentials *io,
                                       const char *folder, struct mk_arena *a,
                                       struct mk_fault *reterr);
/** Wipes the values of such a copy. */
void sources_headers_wipe(struct sources_credentials list);

#endif /* ORGANISMS_SOURCES_HEADER_FILES_H */
