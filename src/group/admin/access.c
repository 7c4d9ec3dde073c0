/* access.c - see access.h. */
#include "group/admin/access.h"

#include "group/admin/admin.h"
#include "group/core/admission.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "state/retirement.h"

#include <internal/levels.h>

static int access_need_current(const struct mk_group *g, struct mk_fault *reterr)
{
    if (mk_state_retired(g->st))
        return mk_state_retired_fault(g->st, reterr);
    if (!g->order.is_open || !mk_order_is(g, MK_ORDER_CAUGHT_UP) ||
        mk_state_founding(g->st) == NULL)
        return mk_fault(reterr, MK_ENOTLEADER, "this host has not caught up with its committee");
    return mk_group_check_serves(g, reterr);
}

int mk_group_access(const struct mk_group *g, struct mk_access_view *ret, struct mk_arena *arena,
                    struct mk_fault *reterr)
{
    int rv = access_need_current(g, reterr);

    if (rv == 0 && mk_admission_list_is_behind(g))
        rv = mk_fault(reterr, MK_ENOTLEADER, "a change of the writers is being committed");
    if (rv == 0)
        *ret = mk_state_access(g->st, arena);
    return rv;
}

uint64_t mk_group_access_version(const struct mk_group *g)
{
    return mk_state_access_version(g->st);
}

int mk_group_check_access(const struct mk_group *g, const struct mk_access_change *c,
                          struct mk_fault *reterr)
{
    int rv = access_need_current(g, reterr);

    if (rv == 0)
        rv = mk_access_check(g->st, c, reterr);
    if (rv != MK_ENOTSUP || !mk_group_may(g, MK_SNAPSHOT))
        return rv;
    /* The leader enters the level that the change needs: that of 0.7.0 when it gets the change. */
    return mk_level_check_leader(g, MK_PROTOCOL_ACCESS, "this change", reterr);
}

int mk_group_change_access(struct mk_group *g, const struct mk_signed_access *x,
                           struct mk_fault *reterr)
{
    const int rv = mk_group_check_access(g, &x->change, reterr);

    if (rv != 0)
        return rv;
    if (!mk_access_is_signed(g->st, x))
        return mk_fault(reterr, MK_ESIGNATURE, "a quorum of the present members must sign it");
    return mk_order_submit(g, &(struct mk_logged){mk_logged_Access, .u.access = *x}, reterr);
}
