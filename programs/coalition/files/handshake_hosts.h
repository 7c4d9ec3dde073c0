/* handshake_hosts.h - asks a node's committees who their members are now, for `handshake`. */
#ifndef PROGRAMS_HANDSHAKE_HOSTS_H
#define PROGRAMS_HANDSHAKE_HOSTS_H

#include "program.h"

#include <coalition/report.h>

/** The handshake of a node's directory, with the present hosts in `peers` and in the roll call. It
 * asks under a fresh key, so a running node keeps its links. It warns of each committee of which no
 * majority answers, and appends that one's name to `unconfirmed`. A status. */
int handshake_of_node(struct coa_handshake *ret, json_t *unconfirmed, const char *dir,
                      uint32_t timeout_ms);
/** The same for an old handshake (followed.h). */
int handshake_followed(struct coa_handshake *ret, json_t *unconfirmed, const char *path,
                       uint32_t timeout_ms);

#endif
