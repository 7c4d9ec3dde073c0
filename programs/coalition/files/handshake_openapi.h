/* handshake_openapi.h - writes openapi.json beside a handshake. */
#ifndef PROGRAM_HANDSHAKE_OPENAPI_H
#define PROGRAM_HANDSHAKE_OPENAPI_H

#include <coalition/bind.h>
#include <internal/interfaces.h>

/** It only warns if somebody else's file is at that path. Errors as mk_files_write(). */
[[nodiscard]] int handshake_openapi_save(struct mk_env *e, const char *path,
                                         const struct coa_coalition_file *file,
                                         const struct coa_openapi_options *o,
                                         struct mk_fault *reterr);

#endif
