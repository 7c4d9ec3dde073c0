/* names.h - who may take a name that is or was in use, from the workspace's revision 3 on. Pure.
 *
 * Consent is worked out from the list when a key joins, not when it is invited. So the vote of a
 * host that has left does not count. */
#ifndef MEMBERSHIP_NAMES_H
#define MEMBERSHIP_NAMES_H

#include "membership/list.h"

/** The last agent that joined under that name, or the last reusable invitation of that name by
 * which a job joined. It may have ended. NULL: there is none. */
const struct membership_record *membership_list_holder(const struct membership_list *l,
                                                       struct mk_str name);

struct membership_name_consent {
    const struct membership_record *holder; /* see above; NULL if it is the invitation itself */
    const struct membership_record *host;   /* a host of that name that did not agree; or NULL */
    membership_handover_d by;               /* None: no consent is needed */
    size_t ayes, hosts;                     /* with Vote: how many of the voting hosts agree */
    bool awaited;                           /* too few do */
};
/** What lets a new key join by x, an agent's invitation. It need not be in the list yet. */
struct membership_name_consent membership_name_consent(const struct membership_list *l,
                                                       const struct membership_record *x);
/** When revision 3 begins: the open invitations for a new key that stay valid without a vote,
 * marked as such; lent from l and a. They are those by the founder, or by whoever first invited the
 * member. Any other needs the vote, or each admin could prepare to take every name. */
struct membership_records membership_list_keep_rekeys(const struct membership_list *l,
                                                      struct mk_arena *a);
/** Is x an open invitation for an agent that needs the hosts' vote, decided or not? */
bool membership_needs_vote(const struct membership_list *l, const struct membership_record *x,
                           uint64_t now_s);
/** Has that host made x, or approved it? */
bool membership_has_approved(const struct membership_record *x,
                             const struct membership_record *host);
/** What a vote is about: the inviter, the name, its holder and the kind of invitation. It stays the
 * same when the inviter repeats the invitation, and no other member can make one with it. */
struct mk_id membership_invitation_digest(const struct membership_list *l,
                                          const struct membership_record *x);

#endif
