/* ask.h - what a member asks all hosts, inside the request Ask of wire.h, and what each replies.
 *
 * The founder answers alone until the workspace takes majority trust or loses the founder. From
 * then on the hosts show the workspace's roster changes, and only a quorum's answer counts. */
#ifndef MEMBERSHIP_ASK_H
#define MEMBERSHIP_ASK_H

#include "membership/rules.h"

#include <mosaik/trust.h>

#define MEMBERSHIP_PAGE 256u /* records in the reply to List */
/* Always added to List's `from`. The reply has `entries`. */
#define MEMBERSHIP_WITH_DETAILS (1u << 24)
#define MEMBERSHIP_CHANGES_MAX 128u

#define MEMBERSHIP_SUBMIT_TABLE(F, S) \
    F(S, membership_command, command) \
    F(S, mk_bool, trial) /* only says whether it would work */
MK_STRUCT_DECLARE(membership_submit, MEMBERSHIP_SUBMIT_TABLE)
#define MEMBERSHIP_FROM_TABLE(F, S) F(S, mk_u32, from)
MK_STRUCT_DECLARE(membership_from, MEMBERSHIP_FROM_TABLE)
#define MEMBERSHIP_WHICH_TABLE(F, S) F(S, mk_id, id) /* zero: the asker's own record */
MK_STRUCT_DECLARE(membership_which, MEMBERSHIP_WHICH_TABLE)
#define MEMBERSHIP_BASIC_TABLE(F, S) F(S, membership_request, request)
MK_STRUCT_DECLARE(membership_basic, MEMBERSHIP_BASIC_TABLE)
#define MEMBERSHIP_JTIS_MAX 256u
/* Parts of the refusals of CheckRevocation, which askers get as MK_CAUSE_INVALID and _STALE. */
#define MEMBERSHIP_NEEDS_NO_TICKET "needs no ticket"
#define MEMBERSHIP_HAS_NEWER_TICKETS "newer tickets are due"
MK_SEQ_DECLARE(membership_jtis, mk_b16)
#define MEMBERSHIP_REVOCATION_TABLE(F, S) \
    F(S, mk_opt_peer, bearer)             \
    F(S, membership_jtis, jtis)
MK_STRUCT_DECLARE(membership_revocation, MEMBERSHIP_REVOCATION_TABLE)

/** List is for members, and omits mandates. Show
 * gives the result of membership_show(), with the files. CheckRevocation changes nothing, and is
 * refused if the hosts would ignore that revocation. The founder's refusal of it decides, because
 * only its host has a record of the tickets that were issued under earlier settings. */
#define MEMBERSHIP_QUERY_TABLE(F, S)           \
    F(S, Basic, 0, membership_basic, basic)    \
    F(S, Submit, 1, membership_submit, submit) \
    F(S, List, 2, membership_from, list)       \
    F(S, Show, 3, membership_which, show)      \
    F(S, CheckRevocation, 4, membership_revocation, revocation)
MK_ENUM_DECLARE(membership_query, MEMBERSHIP_QUERY_TABLE)

#define MEMBERSHIP_ASK_TABLE(F, S)                                             \
    F(S, mk_u64, epoch) /* of the newest roster that the asker has verified */ \
    F(S, membership_query, query)                                              \
    F(S, mk_bool, has_quorum_tickets) /* and would exchange them for the founder's */
MK_STRUCT_DECLARE(membership_ask, MEMBERSHIP_ASK_TABLE)

/** A host's signature for a ticket of the asker's epoch. */
#define MEMBERSHIP_SHARE_TABLE(F, S) \
    F(S, mk_blob, claims)            \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(membership_share, MEMBERSHIP_SHARE_TABLE)
MK_SEQ_DECLARE(membership_shares, membership_share)
MK_SEQ_DECLARE(membership_changes, mk_roster_change)
MK_OPTION_DECLARE(membership_opt_entries, membership_entries)

#define MEMBERSHIP_REPLY_TABLE(F, S)                                                           \
    F(S, membership_changes, changes) /* after the asker's epoch; if any, the rest is empty */ \
    F(S, mk_text, refusal)            /* the rule; empty: none */                              \
    F(S, membership_answer, answer)                                                            \
    F(S, membership_records, records)                                                          \
    F(S, membership_shares, shares)                                                            \
    F(S, membership_opt_entries, entries, .since = MEMBERSHIP_DETAILS_SINCE)
MK_STRUCT_DECLARE(membership_reply, MEMBERSHIP_REPLY_TABLE)

/** What Show tells `asker`, which is NULL for a stranger, about a record. Members and the record's
 * own key get all of it. A newcomer asks with a temporary key, so from revision 3 on anybody else
 * who knows the id gets only the invitation's terms. Lent from l and a. NULL: nothing. */
const struct membership_record *membership_show(const struct membership_list *l,
                                                const struct mk_id *id,
                                                const struct membership_record *asker,
                                                uint64_t now_s, struct mk_arena *a);

/** Whose answers count: a roster of the workspace. In epoch 1 that is the founder. */
#define MEMBERSHIP_ISSUER_TABLE(F, S) \
    F(S, mk_roster, roster)           \
    F(S, mk_trust, trust)
MK_STRUCT_DECLARE(membership_issuer, MEMBERSHIP_ISSUER_TABLE)

/** Follows the changes that continue *io, up to the first invalid one. Sets *io_pin to zero when it
 * passes the roster of that id. The roster is lent from a. Returns whether it moved. */
bool membership_issuer_follow(struct membership_issuer *io, struct mk_id *io_pin,
                              const struct membership_changes *changes, struct mk_arena *a);

enum membership_agreement {
    MEMBERSHIP_UNDECIDED,
    MEMBERSHIP_DECIDED, /* but not the hosts, files or tickets; such a part is left empty */
    MEMBERSHIP_COMPLETE,
};
/** What a quorum agrees on. replies has one for each peer of the roster, or NULL. The results are
 * lent from those and from a. */
enum membership_agreement
membership_tally(struct membership_reply *ret, struct mk_granted_tickets *ret_tickets,
                 const struct membership_issuer *issuer, const struct mk_id *root,
                 const struct membership_reply *const *replies, struct mk_arena *a);

/** Are these n tickets of epoch 1, signed by the founder, with the claims of `like`? */
bool membership_founder_signed(const struct mk_bytes *tickets, const struct mk_bytes *like,
                               size_t n, const struct mk_peer *founder, const struct mk_id *root);

#endif
