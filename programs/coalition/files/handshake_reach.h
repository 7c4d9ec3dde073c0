/* handshake_reach.h - warnings about the clients that a handshake's addresses leave out. */
#ifndef PROGRAMS_HANDSHAKE_REACH_H
#define PROGRAMS_HANDSHAKE_REACH_H

#include "program.h"

/** Warns if only a private network can dial any of the file's contacts. */
void handshake_warn_of_private(const struct coa_coalition_file *f);
/** Warns of the hosts that an https page cannot dial, if one of them has a wss:// address or
 * `has_origins`. A host may have several contacts. */
void handshake_warn_of_pages(struct coa_contacts hosts, struct coa_contacts relays,
                             bool has_origins);

#endif
