/* quorum.h - what a society's hosts tolerate, and their owners' consent to a quorum of two thirds.
 * Functions of a coa_tool that return an int return an exit status. */
#ifndef SOCIETY_QUORUM_H
#define SOCIETY_QUORUM_H

#include "host_files.h"
#include "change.h"
#include "web/json.h"

#include <coalition/file.h>
#include <internal/choices.h>

/** The command `society quorum`. */
int society_quorum(struct coa_tool *t);
/** Has the owner of the host in that folder agreed to the raise? */
bool society_quorum_is_wanted(const char *folder);
/** Whether that owner has declined it. */
struct coa_choices society_quorum_choices(const char *folder);
/** Stores the owner's choice, in the place of an earlier one. */
[[nodiscard]] int society_quorum_choose(struct mk_env *loop, const char *folder, bool two_thirds,
                                        struct mk_fault *reterr);
/** What so many voting hosts tolerate. all is as society_host_files_ask() gives it, and says
 * whether the quorum is raised; it may be empty. */
struct mk_tolerance society_tolerance(const struct membership *m, size_t voters,
                                      struct society_statuses all);
/** Warns if one voting host more, or one fewer, tolerates less. */
int society_quorum_review(struct coa_tool *t, const struct membership *m,
                          const struct membership_list *l, bool adds);

#endif
