/* later_hosts.h - the file `hosts` in a node's directory: the hosts that came after its files were
 * written. It has one contact a line, such as NAME=PEER@HOST:PORT, and comments that start with #.
 *
 * It gives names and addresses only. Who is a member follows from the signed rosters. */
#ifndef HOST_LATER_HOSTS_H
#define HOST_LATER_HOSTS_H

#include "host/io.h"

#define LATER_HOSTS_FILE "hosts"

/** dir: the node's directory. A missing file has no contacts. Lent from a. MK_EMALFORMED with the
 * line; MK_EIO. */
[[nodiscard]] int later_hosts_read(struct host_io *io, struct coa_contacts *ret, const char *dir,
                                   struct mk_arena *a, struct mk_fault *reterr);
/** Adds a line, durably, in place of those with the same peer or the same name. Call it only for a
 * host that the owner or a quorum has agreed to. It writes nothing if the line is there. Fails as
 * later_hosts_read() and io_write() do. */
int later_hosts_put(struct host_io *io, const char *dir, const struct coa_contact *host,
                    struct mk_fault *reterr);
/** Removes a byte order mark from a file of contacts. MK_EMALFORMED if it is UTF-16. */
[[nodiscard]] int later_hosts_decode(struct mk_str *io_text, const char *path,
                                     struct mk_fault *reterr);

#endif
