/* host_change.h - proposals of the kind "host": one host joins some committees, one leaves them, or
 * both (spec/proposals.md). */
#ifndef PROGRAMS_HOST_CHANGE_H
#define PROGRAMS_HOST_CHANGE_H

#include "proposal_kinds.h"

#include <internal/tolerance.h>

#define HOST_CHANGE_DAYS 30u /* until such a proposal expires */

#define HOST_CHANGE_TABLE(F, S)                                                   \
    F(S, mk_text, joins) /* NAME=PEER@HOST:PORT of the proposer; empty: nobody */ \
    F(S, mk_opt_peer, leaves)                                                     \
    F(S, mk_bool, takes_trust) /* as in struct mk_seating */
MK_STRUCT_DECLARE(host_change, HOST_CHANGE_TABLE)

extern const struct proposal_kind host_change_kind;

/** The signed proposal, to which the proposer agrees; lent from a and committees. */
struct mk_proposal_record host_change_propose(const struct host_change *c,
                                              struct mk_proposal_committees committees,
                                              const struct mk_key *proposer, uint64_t now_ms,
                                              struct mk_arena *a);
/** Is it such a proposal, and would it seat that peer? */
bool host_change_seats(const struct mk_proposal_header *h, const struct mk_peer *peer);
/** Is it such a proposal, and done in every committee that the running node has not retired? */
bool host_change_is_done(const struct proposal_site *s, const struct mk_proposal_header *h);

/** What a committee tolerates after c, which adds a host to it, removes one, or both. */
struct mk_tolerance host_change_tolerance(const struct host_change *c,
                                          const struct mk_tolerance *now, bool adds, bool removes);
/** The same for the i-th committee of h, by s->status. False: h does not change it. */
bool host_change_effect(const struct proposal_site *s, struct mk_tolerance *ret_now,
                        struct mk_tolerance *ret_next, const struct mk_proposal_header *h,
                        size_t i);
/** Appends that for all its committees, as lines. */
void host_change_put_effects(const struct proposal_site *s, struct mk_buf *out,
                             const struct mk_proposal_header *h);

/** Finds a host by its name, or its peer id or the start of that. A status, after a complaint. */
int host_change_find(struct mk_peer *ret, const char *word, struct coa_contacts names,
                     struct mk_peers members);

#endif
