/* absence.c - see absence.h. */
#include "group/upkeep/absence.h"

#define ABSENCE_BRIEF_NS (10 * MK_S)
/* Well within what a member has left when it votes that it is short. */
#define ABSENCE_GROWTH_MIN (UINT64_C(8) << 20)
#define ABSENCE_GROWTH_PART 32U /* of the state */

void mk_absence_turn(struct mk_group *g, uint64_t size)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];
        struct mk_member_absence *a = &m->room.absence;

        if (i == g->members.self || !m->in_roster || m->up)
            *a = (struct mk_member_absence){0};
        else if (a->until_ns == 0)
            *a = (struct mk_member_absence){
                .until_ns = mk_now(g->env) + ABSENCE_BRIEF_NS,
                .until_size = size + mk_max(size / ABSENCE_GROWTH_PART, ABSENCE_GROWTH_MIN),
                .is_brief = true};
        else if (mk_now(g->env) >= a->until_ns || size >= a->until_size)
            a->is_brief = false;
    }
}

uint64_t mk_absence_deadline(const struct mk_group *g)
{
    uint64_t at = UINT64_MAX;

    for (unsigned i = 0; i < g->members.n; i++) {
        if (g->members.v[i]->room.absence.is_brief)
            at = mk_min(at, g->members.v[i]->room.absence.until_ns);
    }
    return at;
}

bool mk_absence_counts(const struct mk_member *m, bool with_brief)
{
    return m->in_roster && (m->up || (with_brief && m->room.absence.is_brief));
}
