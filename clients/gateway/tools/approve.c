/* approve.c - the owner's tools for approvals. tools.json omits them, so no model is offered them.
 */
#include "gateway/calls/approvals.h"
#include "gateway/tools/table.h"

static void approve_yes(struct door_call *c)
{
    door_approval_decide(c, true);
}

static void approve_no(struct door_call *c)
{
    door_approval_decide(c, false);
}

const struct door_tool door_approvals = {"approvals", door_approvals_list};
const struct door_tool door_approve = {"approve", approve_yes};
const struct door_tool door_decline = {"decline", approve_no};
