/* uv_secrets.h - recognises secret files by their content (uv_files.c). */
#ifndef UV_SECRETS_H
#define UV_SECRETS_H

#include <stdbool.h>

/** Is it a key, a seat, a share, an invitation, or a private file of 64 hex digits? */
bool mk_uv_is_own_secret(const char *path);

#endif
