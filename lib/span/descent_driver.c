/* descent_driver.c - what a peer does with the Deployments of a member that has majority trust
 * (driver.h, descent.c).
 *
 * The bond to such a member begins at the enrolled roster, so only certificates move it. The peer
 * looks at the operator's newest record itself, and either enrols it or reports it. */
#include "span/driver.h"

#include <internal/carry.h>
#include <internal/descent.h>
#include <mosaik/member.h>

static const struct span_seat *offer_seat(const struct span_source *src)
{
    return &src->driver->span->seats[src->seat];
}

bool span_source_may_enrol(const struct span_source *src, const struct mk_deployment *r)
{
    const struct span_seat *seat = offer_seat(src);

    return !span_has_owners(seat) ||
           span_descent_of(src->driver->span, seat, r) == SPAN_DESCENT_SAME;
}

bool span_source_has_strayed(const struct span_source *src, const struct mk_bond_status *bond)
{
    const struct mk_deployment *enrolled = &offer_seat(src)->record;

    if (!span_has_owners(offer_seat(src)))
        return false;
    if (!src->anchored || !mk_bond_continues(src->bond, &enrolled->deployment))
        return true;
    return mk_id_eq(&bond->deployment, &enrolled->deployment) &&
           !span_same_roster(mk_bond_roster(src->bond, enrolled->roster.epoch), &enrolled->roster);
}

static bool offer_is_all_read(const struct span_source *src)
{
    const unsigned n = span_role_surfaces(src->driver->span, offer_seat(src)->member.role);

    for (unsigned i = 0; i < n; i++) {
        if (!span_source_cursor(src, i).retired)
            return false;
    }
    return true;
}

/* The state learns of a roster only with a commit, so the bond may know a later one. */
static bool offer_is_foreign(const struct span_source *src, const struct mk_deployment *r)
{
    const struct mk_deployment *enrolled = &offer_seat(src)->record;

    if (!mk_id_eq(&r->deployment, &src->deployment))
        return !mk_bond_continues(src->bond, &r->deployment);
    return r->roster.epoch >= enrolled->roster.epoch &&
           !span_same_roster(mk_bond_roster(src->bond, r->roster.epoch), &r->roster);
}

static void offer_enrol(struct span_source *src, const struct mk_bond_offer *o)
{
    struct span_command c = {span_command_Enrol, .u.enrol = {src->member.role, o->record}};

    if (o->handovers.n > 0)
        c = (struct span_command){span_command_Handover, .u.handover = {o->record, o->handovers}};
    span_command_put(&src->command, &c, NULL);
}

bool span_source_weigh_offer(struct span_source *src)
{
    const struct span_seat *seat = offer_seat(src);
    struct mk_arena arena = {0};
    struct mk_bond_offer o;

    src->refused_version = 0;
    if (src->anchored && mk_id_eq(&src->deployment, &seat->record.deployment) &&
        mk_bond_offer(src->bond, &o, &arena) &&
        (o.handovers.n > 0 || o.record.version > seat->record.version)) {
        const enum span_descent descent = span_descent_of(src->driver->span, seat, &o.record);

        if (descent == SPAN_DESCENT_NONE && offer_is_foreign(src, &o.record))
            src->refused_version = o.record.version;
        if (descent == SPAN_DESCENT_HOSTS && src->queued == 0 &&
            !mk_bond_continues(src->bond, &o.record.deployment) &&
            (o.has_ended || offer_is_all_read(src)))
            offer_enrol(src, &o);
    }
    mk_arena_done(&arena);
    return src->command.n > 0;
}
