/* left_behind.h - `society remove` and `society admin --remove` list what a member leaves behind,
 * and choose what becomes of it. The list goes to standard error, since scripts read the output. */
#ifndef SOCIETY_LEFT_BEHIND_H
#define SOCIETY_LEFT_BEHIND_H

#include "membership/membership.h"
#include "web/json.h"

/** Was --with-agents or --free-space given? */
bool society_has_removal_options(const struct coa_tool *t);
/** Lists what x leaves behind, and asks on a terminal. *io is the End or the Vote that removes x,
 * and becomes a Remove if it holds tasks back or has an option. With --json the lists go into
 * `facts` instead. Returns an exit status. */
int society_plan_removal(struct coa_tool *t, struct membership_action *io, json_t *facts,
                         const struct membership *m, const struct membership_list *l,
                         const struct membership_record *x);
/** After that action was committed: says which options are in force, or still need votes. */
void society_report_removal(struct coa_tool *t, const struct membership *m,
                            const struct membership_action *action);
/** Appends a line for each option that some hosts, but too few, ask for in a vote on x. */
void society_put_option_votes(struct mk_buf *out, const struct membership_list *l,
                              const struct membership_record *x, bool admin_only);

#endif
