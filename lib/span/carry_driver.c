/* carry_driver.c - brings the state along when a member carries its own to a new deployment
 * (driver.h, carry.c).
 *
 * The bond gets there first, by the committee's certificates or by the operator's Deployment. No
 * commit is read there until the state knows whether it has some of them already. */
#include "span/driver.h"

#include <internal/carry.h>

static enum span_crossing crossing_carry(struct span_source *src, struct mk_roster_changes chain,
                                         struct mk_bytes carried)
{
    const struct span_command c = {
        span_command_Carry, .u.carry = {mk_member_id_of(&src->member.stable_id), chain, carried}};

    span_command_put(&src->command, &c, NULL);
    return SPAN_CROSSING_WAITS;
}

static bool crossing_is_traced(struct span_source *src)
{
    if (!mk_id_eq(&src->traced, &src->deployment) && mk_bond_origin(src->bond).n == 0 &&
        !mk_bond_trace(src->bond))
        return false;
    src->traced = src->deployment;
    return true;
}

/* The bond's deployment has a predecessor, and is not the enrolled one. */
static enum span_crossing crossing_enrol(struct span_source *src, const struct span_seat *seat)
{
    struct span_command c = {span_command_Enrol, .u.enrol.role = seat->member.role};

    if (mk_bond_continued_record(src->bond, &c.u.enrol.record) &&
        c.u.enrol.record.version > seat->record.version && !src->handed_over)
        span_command_put(&src->command, &c, NULL);
    return SPAN_CROSSING_WAITS;
}

enum span_crossing span_source_cross(struct span_source *src)
{
    const struct span *s = src->driver->span;
    const struct span_seat *seat = &s->seats[src->seat];
    const bool enrolled = mk_id_eq(&seat->record.deployment, &src->deployment);
    struct mk_roster_changes chain = {0};
    struct mk_bytes carried;

    if (mk_bond_departure(src->bond, &seat->record.deployment, &chain, &carried))
        return crossing_carry(src, chain, carried);
    if (span_is_superseded(s, seat, &src->deployment)) {
        (void)mk_bond_trace(src->bond); /* the state is ahead, and the answers move the bond */
        return SPAN_CROSSING_WAITS;
    }
    if (enrolled && !span_origin_is_open(s, seat))
        return SPAN_CROSSING_NONE;
    if (seat->n_histories > 0 && !crossing_is_traced(src))
        return SPAN_CROSSING_WAITS;
    carried = mk_bond_origin(src->bond);
    if (carried.n == 0)
        return SPAN_CROSSING_NONE;
    if (!enrolled)
        return crossing_enrol(src, seat);
    return crossing_carry(src, chain, carried);
}
