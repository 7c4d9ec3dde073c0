/* roles.h - `society role`, the option --role, and the roles that the hosts pass to the board. */
#ifndef SOCIETY_ROLES_H
#define SOCIETY_ROLES_H

#include "board/board.h"
#include "membership/roles.h"
#include "membership/rules.h"

int society_role(struct coa_tool *t);
/** Turns an Invite into an InviteAs if the command has --role. Returns an exit status. */
int society_apply_role_option(struct coa_tool *t, struct membership_action *io);

/** The newest editors and readers, as many as the board takes; lent from a. */
struct board_set_roles society_board_roles(const struct membership_list *l, uint64_t now_s,
                                           struct mk_arena *a);

#endif
