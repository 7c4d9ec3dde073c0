/* host_change.h - proposals of the kind "host": one host joins some committees, one leaves them, or
 * both (spec/proposals.md). */
#ifndef HOST_HOST_CHANGE_H
#define HOST_HOST_CHANGE_H

#include "host/proposal_kinds.h"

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

/** A proposal's body, checked; lent from the arena. */
struct change {
    const struct proposal_site *site;
    const struct mk_proposal_header *header; /* with the committees that it applies to now */
    struct host_change body;
    struct coa_contact joins; /* if body.joins is not empty */
    struct mk_arena arena;
};
/** End with mk_arena_done(), also after a failure. */
[[nodiscard]] int change_read(struct change *ret, const struct proposal_site *s,
                              const struct mk_proposal_header *h, struct mk_fault *reterr);
bool change_has_newcomer(const struct change *c);
/** proposal_site_label() of its i-th committee. */
const char *change_label(const struct change *c, size_t i);
/** service_before_change() for its i-th committee, which has that roster. */
int change_ask_service(const struct change *c, struct mk_buf *out, size_t i, struct mk_peers roster,
                       struct mk_fault *reterr);
/** service_issuer_duty() for the host that leaves. */
const char *change_issuer_duty(const struct change *c);
/** The name of the host that leaves; there must be one. */
const char *change_leaver(struct change *c);
/** The contact that has the newcomer's name so far, unless it is the one that is replaced. */
const struct coa_contact *change_namesake(const struct change *c);

#endif
