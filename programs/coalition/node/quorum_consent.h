/* quorum_consent.h - an owner's side of raising the quorum (host/quorum_kind.h). */
#ifndef PROGRAMS_NODE_QUORUM_CONSENT_H
#define PROGRAMS_NODE_QUORUM_CONSENT_H

#include "host/quorum_kind.h"
#include "host_owner.h"

/** Agrees to the raise that comes with that change of hosts, if one does (coa_choices_next_rule()).
 * A status, after a complaint. */
int quorum_consent_for_change(struct host_owner *o, const struct mk_proposal_header *change,
                              bool json);

#endif
