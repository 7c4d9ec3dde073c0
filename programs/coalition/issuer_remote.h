/* issuer_remote.h - what `coalition tickets` and a node ask of a running issuer. */
#ifndef PROGRAMS_ISSUER_REMOTE_H
#define PROGRAMS_ISSUER_REMOTE_H

#include "agent.h"
#include "revoke.h"

#include <mosaik/issuance.h>

/* Each returns a status, after a complaint. file ships the issuer. */

/** Appends pc(Ticket). */
int remote_request(struct mk_buf *out, const char *file, const struct reach *reach,
                   const struct mk_ticket_request *r);
/** Prints the signers' records; sub may be NULL. */
int remote_list(const char *file, const struct reach *reach, const struct mk_peer *sub, bool json);
/** Revokes r's tickets and, unless sub is NULL, all on record of that bearer. The ids of those
 * are appended to ret_held, as struct mk_b16. */
int remote_revoke(const struct revoke *r, struct mk_buf *ret_held, const struct reach *reach,
                  const struct mk_peer *sub);

/** Replaces the ticket in a file by one with the same rights and life, if that is due. *io_retry_s
 * spaces the attempts; it starts at 0. Blocks. 0, also if nothing was due, or a library error. */
int remote_renew(struct mk_network *net, const char *path, uint64_t *io_retry_s,
                 struct mk_fault *reterr);

#endif
