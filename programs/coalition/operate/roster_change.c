/* roster_change.c - see roster_change.h. */
#include "roster_change.h"

#include "agent.h"

#include <internal/libc.h>

#include <stdlib.h>
#include <string.h>

#define SAME_ROSTER "roster: it is the present one" /* as a member says it */

static int change_cmp_peers(const void *a, const void *b)
{
    return mk_peer_cmp(a, b);
}

int roster_change_apply(const struct roster_change *x, struct mk_peers *ret,
                        struct mk_peer room[2 * MK_ROSTER_MAX], const struct mk_roster *present)
{
    struct mk_fault same;
    size_t n = 0;

    for (size_t i = 0; i < x->remove.n; i++)
        if (!mk_peer_among(&x->remove.v[i], present->peers.v, present->peers.n))
            return complain(STATUS_CHECK,
                            "%.16s is not a member in epoch %llu; `coalition status -v` prints the "
                            "members' ids",
                            MK_HEX(&x->remove.v[i]), (unsigned long long)present->epoch);
    for (size_t i = 0; i < present->peers.n; i++)
        if (!mk_peer_among(&present->peers.v[i], x->remove.v, x->remove.n))
            room[n++] = present->peers.v[i];
    for (size_t i = 0; i < x->add.n; i++)
        if (!mk_peer_among(&x->add.v[i], room, n))
            room[n++] = x->add.v[i];
    if (n == 0 || n > MK_ROSTER_MAX)
        return complain(STATUS_USAGE, "a roster has 1 to %u peers, this would have %zu",
                        MK_ROSTER_MAX, n);
    mk_sort(room, n, sizeof *room, change_cmp_peers);
    /* The leader would take this for a cancellation. */
    if (!x->cancel && x->add.n > 0 && x->takes == MK_TRUST_ALL && n == present->peers.n &&
        memcmp(room, present->peers.v, n * sizeof *room) == 0)
        return complain_of(mk_fault_for(&same, MK_EREFUSED, MK_CAUSE_SAME_ROSTER, SAME_ROSTER),
                           &same);
    *ret = (struct mk_peers){room, n};
    return 0;
}

/* How many more of its members may fail; negative if too many are away already. */
static int change_margin(const struct mk_component_status *component, size_t quorum,
                         const struct mk_roster *r, const struct mk_peers *add)
{
    int margin = -(int)quorum;

    for (size_t i = 0; i < r->peers.n; i++) {
        const struct mk_reported_link *m = mk_component_link(component, &r->peers.v[i]);

        margin += mk_peer_among(&r->peers.v[i], add->v, add->n) || (m != NULL && m->is_linked);
    }
    return margin;
}

void roster_change_warn(const struct roster_change *x, const struct mk_component_status *component,
                        const struct mk_roster *next)
{
    const struct mk_tolerance now = owners_tolerance(component);
    const struct mk_tolerance then =
        mk_tolerance_of(x->takes != MK_TRUST_ALL ? x->takes : now.rule, next->peers.n);
    const int margin = change_margin(component, then.quorum, next, &x->add);

    owners_warn(&now, &then);
    if (then.spare >= now.spare && margin >= 0 && (size_t)margin < then.spare)
        complain(STATUS_DONE,
                 "warning: the next roster keeps members that are away, so it can spare %d more "
                 "instead of %zu; --remove any that will not return",
                 margin, then.spare);
}

struct mk_fault roster_change_advice(const struct mk_component_status *component,
                                     const struct mk_roster *next)
{
    struct mk_fault advice = {{0}}, waits = {{0}};

    if (component == NULL || component->epoch >= next->epoch)
        return advice;
    for (size_t i = 0; i < next->peers.n; i++) {
        const struct mk_reported_link *m = mk_component_link(component, &next->peers.v[i]);

        if (m != NULL && !m->is_voter)
            mk_fault(&waits, 0, ", and %.16s has not caught up%s%s", MK_HEX(&m->peer),
                     m->detail.text[0] != '\0' ? ": " : "", m->detail.text);
    }
    mk_fault_from(&advice, 0, &waits,
                  ", end it with --cancel, or ask for another; the roster is unchanged so far%s",
                  waits.text);
    return advice;
}

int roster_change_verify(const struct mk_component_status *component, const struct mk_roster *next,
                         enum mk_trust_rule takes)
{
    if (!component->has_malformed_roster && mk_peers_are_same(component->roster, next->peers) &&
        component->trust.in_force.rule >= takes)
        return 0;
    return complain(STATUS_CHECK,
                    "another change has replaced this one; `coalition committee` shows the roster");
}

/* A member cannot tell an unauthorised change of the trust from a change of nothing. */
int roster_change_refused(int rv, const struct mk_fault *why,
                          const struct mk_component_status *component, enum mk_trust_rule takes)
{
    const struct mk_tolerance t = owners_tolerance(component);

    if (takes == MK_TRUST_ALL || t.rule == MK_TRUST_ALL ||
        mk_cause_of(rv, why) != MK_CAUSE_SAME_ROSTER)
        return complain_of(rv, why);
    return complain(STATUS_CHECK,
                    "%zu of the %zu members must sign this, and the operator's key does not count; "
                    "an owner can propose it with `coalition host quorum NODE two-thirds`",
                    t.quorum, t.members);
}

int roster_change_cancelled(int rv, const struct mk_fault *why)
{
    if (rv == 0)
        return complain(STATUS_DONE, "the change is cancelled");
    if (rv != MK_EREFUSED || mk_cause_of(rv, why) != MK_CAUSE_SAME_ROSTER)
        return complain_of(rv, why);
    return complain(STATUS_CHECK,
                    "nothing was cancelled: no change is being prepared, or these keys "
                    "may not change the roster; undo a completed change with --add and --remove");
}
