/* roots.h - a member's directory remembers SSL_CERT_FILE and SSL_CERT_DIR.
 *
 * MCP clients and service managers start a program without the shell's variables. Only the paths
 * are stored, so a certificate that is renewed in place keeps working. */
#ifndef DOOR_ROOTS_H
#define DOOR_ROOTS_H

#include "web/json.h"

#include <coalition/file.h>

#define DOOR_ROOTS_FILE "certificates.json"

struct mk_env;

/** Stores the variables of this process, if it has any and one of the contacts is behind HTTPS. */
int door_roots_remember(struct mk_env *loop, const char *dir, struct coa_contacts contacts,
                        struct mk_fault *reterr);
/** *ret is the list of stored paths, given; NULL if there is no such file. */
[[nodiscard]] int door_roots_read(struct mk_env *loop, json_t **ret, const char *dir,
                                  struct mk_fault *reterr);
/** Makes this process trust the stored certificates too. */
int door_roots_recall(struct mk_env *loop, const char *dir, struct mk_fault *reterr);

#endif
