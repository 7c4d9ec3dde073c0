/* removal.h - what a member leaves behind, and the votes on it. Pure. */
#ifndef MEMBERSHIP_REMOVAL_H
#define MEMBERSHIP_REMOVAL_H

#include "membership/list.h"

/** How a record is related to a member that is removed. */
enum membership_tie {
    MEMBERSHIP_UNRELATED,
    MEMBERSHIP_SELF,      /* one of the member's own records */
    MEMBERSHIP_DEPENDENT, /* it ends with the member: a sponsored agent, or a CI job */
    MEMBERSHIP_INVITEE,   /* an own agent, an invitee, or one that these have admitted */
    MEMBERSHIP_PROTECTED, /* an approved host or an admin; its invitees are unrelated */
};
/** One for each record of l; lent from a. */
const enum membership_tie *membership_list_ties(const struct membership_list *l,
                                                const struct membership_record *x,
                                                struct mk_arena *a);

/** How many voting hosts ask for each option. */
struct membership_option_votes {
    size_t with_agents, hold_tasks, free_space;
    size_t needed;
};
/** Of the vote to remove the host x, or with admin_only to take its admin role. */
struct membership_option_votes membership_list_option_votes(const struct membership_list *l,
                                                            const struct membership_record *x,
                                                            bool admin_only);

#endif
