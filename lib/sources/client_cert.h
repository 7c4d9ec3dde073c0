/* client_cert.h - reads the files that the setting `client_cert` names. */
#ifndef ORGANISMS_SOURCES_CLIENT_CERT_H
#define ORGANISMS_SOURCES_CLIENT_CERT_H

#include "sources/sources.h"

struct mk_env;

/** Replaces each path, relative to folder, by the file's text, which is lent from a. A key is read
 * as a secret, so it may be sealed if the loop opens sealed files. On failure io is as it was:
 * MK_EINVALID, with the file and the reason. */
[[nodiscard]] int sources_client_certs_read(struct mk_env *loop, struct sources_client_certs *io,
                                            const char *folder, struct mk_arena *a,
                                            struct mk_fault *reterr);
/** Wipes the keys of a list that was read. */
void sources_client_certs_wipe(struct sources_client_certs list);

#endif /* ORGANISMS_SOURCES_CLIENT_CERT_H */
