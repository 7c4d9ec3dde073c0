/* roles.h - readers and editors. docs/spec/membership.md has the rules, and roles.c applies them.
 */
#ifndef MEMBERSHIP_ROLES_H
#define MEMBERSHIP_ROLES_H

#include "membership/list.h"

/** The role that is in force: the agents of a reader are readers, whatever their details say. */
membership_role_d membership_list_role(const struct membership_list *l,
                                       const struct membership_record *x);
/** If not, every role is Member. This is cheaper than asking for each. */
bool membership_list_has_roles(const struct membership_list *l);
/** "member", "reader" or "editor". */
const char *membership_role_name(membership_role_d role);

#endif
