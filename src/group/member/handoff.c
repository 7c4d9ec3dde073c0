/* handoff.c - hands the member's log to Raft or to Simplex (spec/simplex.md, "Which ordering"). */
#include "group/core/core.h"
#include "group/core/written.h"
#include "group/member/member.h"
#include "group/raft/raft.h"
#include "group/roster/founding.h"
#include "group/simplex/driver.h"

/* false: it has that one already. */
static bool handoff_choose(struct mk_group *g, bool is_simplex)
{
    const struct mk_order_ops *next = is_simplex ? &mk_simplex_ordering : &mk_raft_ordering;

    if (next == g->ordering)
        return false;
    g->ordering->run(g, MK_ORDER_LEAVE);
    g->ordering->run(g, MK_ORDER_DESTROY);
    g->ordering->close(g);
    g->ordering = next;
    g->ordering->run(g, MK_ORDER_CREATE);
    return true;
}

int mk_handoff_open(struct mk_group *g, struct mk_fault *reterr)
{
    const uint16_t newest = mk_net_protocols(g->net).newest;
    const bool is_simplex =
        g->found.known ? mk_written_by_simplex(g->disk) : mk_founding_can_use_simplex(g);

    if (is_simplex && newest < MK_PROTOCOL_STATEMENTS)
        return mk_fault(reterr, MK_ENOTSUP,
                        "the group works at protocol %u; this build knows protocols up to %u",
                        MK_PROTOCOL_STATEMENTS, newest);
    (void)handoff_choose(g, is_simplex);
    return 0;
}

void mk_handoff_founded(struct mk_group *g)
{
    const bool is_simplex = mk_founding_uses_simplex(g, &g->found.founding);

    MK_ASSERT(g->found.known && !g->order.is_open);
    mk_written_put(g->disk, mk_state_machine(g->st)->ops);
    if (is_simplex)
        mk_written_note_simplex(g->disk);
    if (!handoff_choose(g, is_simplex))
        return;
    g->ordering->run(g, MK_ORDER_LOAD);
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->up)
            MK_ORDER_NOTIFY(g, MK_ORDER_MEMBER_UP, g->members.v[i]);
}
