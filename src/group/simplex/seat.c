/* seat.c - when this member may vote, and which state it reports.
 *
 * A founder votes from the start. Any other disk may replace one whose votes are lost. It submits a
 * Seat with its random id, and votes once that is finalized, in later views only. No earlier disk
 * can have voted in those, since nobody could enter them before the Seat existed. */
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/recovery/standing.h"
#include "group/simplex/driver_int.h"
#include "state/statements.h"

#define SEAT_AGAIN_TIMEOUTS 4u

int mk_sx_seat_admit(struct mk_sx *x)
{
    x->seat.is_admitted = true;
    mk_group_wake(x->g);
    return mk_store_set_term(x->g->disk, NULL, 1, x->g->found.raft_id);
}

bool mk_sx_takes_part(const struct mk_sx *x)
{
    const struct mk_member *self = x->g->members.v[x->g->members.self];

    return x->current != NULL &&
           (self->in_roster || mk_roster_has(&x->current->roster, &self->peer));
}

static void seat_ask(struct mk_sx *x)
{
    struct mk_group *g = x->g;

    if (!g->members.v[g->members.self]->in_roster || !mk_order_is(g, MK_ORDER_CAUGHT_UP))
        return;
    if (mk_now(g->env) >= x->seat.again_ns) {
        const struct mk_logged e = mk_statement_seat(g->st, g->key, g->found.raft_id);

        x->seat.again_ns = mk_now(g->env) + SEAT_AGAIN_TIMEOUTS * mk_sx_timeout_ns(x);
        (void)mk_order_submit(g, &e, NULL);
    }
    mk_sx_wake_at(x, x->seat.again_ns);
}

static enum mk_group_state seat_state(const struct mk_sx *x)
{
    struct mk_group *g = x->g;
    const struct mk_member *self = g->members.v[g->members.self];

    if (!self->in_roster || !mk_roster_has(mk_rosters_newest(g), &self->peer))
        return MK_GROUP_OUTSIDE;
    if (!x->seat.is_admitted)
        return MK_GROUP_LOST_DISK;
    if (g->rejoin.sign_wait || x->current == NULL ||
        !mk_roster_has(&x->current->roster, &self->peer))
        return MK_GROUP_JOINING;
    return mk_order_is_hub(g) ? MK_GROUP_LEADING : MK_GROUP_FOLLOWING;
}

void mk_sx_seat_turn(struct mk_sx *x)
{
    struct mk_group *g = x->g;

    if (mk_state_seat(g->st, mk_net_self(g->net)) != g->found.raft_id)
        seat_ask(x);
    else if (!x->seat.is_admitted && mk_sx_seat_admit(x) != 0)
        mk_group_fail(g, MK_EIO, "the disk failed");
    if (x->seat.is_admitted && g->rejoin.sign_wait) /* all that it has signed is in this log */
        mk_rejoin_end(g);
    mk_standing_note(g, seat_state(x));
}
