/* handshake_openapi.h - writes openapi.json beside a handshake. */
#ifndef PROGRAM_HANDSHAKE_OPENAPI_H
#define PROGRAM_HANDSHAKE_OPENAPI_H

#include "handshake_folder.h"

/** h has been saved in dir. Nothing is written if the folder stands for another handshake, or,
 * with a warning, if it has somebody else's file of that name. Errors as mk_files_write(). */
int handshake_write_openapi(struct mk_env *e, const char *dir, const struct coa_handshake *h,
                            struct mk_fault *reterr);

#endif
