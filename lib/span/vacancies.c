/* vacancies.c - how the seats and the deployments of those who left come back (state.h).
 *
 * A vacant seat changes hands only when no new one is left. Until then its member can return to all
 * that the organism knows of it. All of this holds from revision 1. */
#include "span/state.h"

#include <string.h>

MK_STRUCT_DEFINE(span_barred, "SpanBarred", SPAN_BARRED_TABLE)

#define ABSENT_MS (30 * COA_DAY_MS)
#define OPERATOR_SEATS 16u /* mk_cap_reserve() of the others */

/* Why a seat is vacant, in the order in which such seats are taken. A member that renews itself is
 * retired for a moment, so those go last. */
enum vacancy { VACANCY_BARRED, VACANCY_ABSENT, VACANCY_RETIRED, VACANCY_NONE };

/* Where anybody may enrol, nobody knows the voices well enough to dismiss those that vanish. */
static bool vacancy_absent(const struct span *s, const struct span_seat *seat)
{
    const struct coa_clock *clock = &s->frame.clock;
    uint64_t unit_ms = clock->tag == coa_clock_Tick ? mk_max(clock->u.tick.cadence_ms, 1) : 1;

    return s->frame.enrol == span_enrolment_Open && seat->member.role == SPAN_VOICE &&
           span_now(s) - seat->activity.heard > mk_max(ABSENT_MS / unit_ms, s->frame.patience);
}

static enum vacancy vacancy_of(const struct span *s, const struct span_seat *seat)
{
    if ((size_t)(seat - s->seats) < s->n_listed)
        return VACANCY_NONE;
    if (seat->activity.bars != 0)
        return VACANCY_BARRED;
    if (vacancy_absent(s, seat))
        return VACANCY_ABSENT;
    return span_seat_retired(seat) ? VACANCY_RETIRED : VACANCY_NONE;
}

bool span_seat_vacant(const struct span *s, const struct span_seat *seat)
{
    return vacancy_of(s, seat) != VACANCY_NONE;
}

/* How many of the first n seats an operator's members hold. */
static uint64_t vacancy_held(const struct span *s, size_t n, const struct mk_peer *operator_)
{
    uint64_t held = 0;

    for (size_t i = 0; i < n; i++)
        held += mk_peer_eq(&s->seats[i].member.operator, operator_) &&
                !span_seat_vacant(s, &s->seats[i]);
    return held;
}

static void vacancy_holders(const void *of, struct mk_holders *io)
{
    const struct span *s = of;

    for (size_t i = 0; i < s->n_seats; i++) {
        const struct mk_peer *operator_ = &s->seats[i].member.operator;

        if (!span_seat_vacant(s, &s->seats[i]) && vacancy_held(s, i, operator_) == 0)
            mk_holders_put(io, operator_, vacancy_held(s, s->n_seats, operator_));
    }
}

struct mk_cap span_seats_cap(const struct span *s)
{
    struct mk_cap cap = {"members", .allowed = SPAN_DEPLOYMENTS_MAX,
                         .remedy = "end memberships with `coalition dismiss`",
                         .holders = vacancy_holders, .of = s};

    if (s->frame.enrol == span_enrolment_Open)
        cap.allowed -= OPERATOR_SEATS;
    for (size_t i = 0; i < s->n_seats; i++)
        cap.used += !span_seat_vacant(s, &s->seats[i]);
    return cap;
}

int span_seats_admit(const struct span *s, struct mk_apply *a, const struct mk_peer *operator_)
{
    const struct mk_cap cap = span_seats_cap(s);

    if (cap.used >= SPAN_DEPLOYMENTS_MAX)
        return mk_refuse(a, "full: %u members are enrolled; %s", SPAN_DEPLOYMENTS_MAX, cap.remedy);
    if (s->frame.enrol != span_enrolment_Open)
        return 0;
    return mk_cap_admit(a, &cap, mk_apply_sender(a), vacancy_held(s, s->n_seats, operator_), 1);
}

void span_seat_forget_history(struct span *s, struct span_seat *seat, size_t i)
{
    const struct mk_member_id member = mk_member_id_of(&seat->member.stable_id);
    struct span_history *h = &seat->histories[i];

    if (s->rules.forget_deployment != NULL)
        s->rules.forget_deployment(s->inner, &member, &h->deployment);
    memmove(h, h + 1, (--seat->n_histories - i) * sizeof *h);
}

void span_seat_trim(struct span *s, struct span_seat *seat)
{
    while (seat->n_histories > SPAN_HISTORIES_MAX)
        span_seat_forget_history(s, seat, 1); /* the present one is first, and the oldest next */
}

static void vacancy_clear(struct span *s, struct span_seat *seat)
{
    const struct span_barred barred = {mk_member_id_of(&seat->member.stable_id),
                                       seat->activity.bars & (SPAN_DISMISSED | SPAN_FORKED)};

    if (barred.bars != 0)
        coa_table_put(&s->barred, &barred);
    coa_table_trim(&s->barred, SPAN_BARRED_MAX);
    while (seat->n_histories > 0)
        span_seat_forget_history(s, seat, seat->n_histories - 1);
    if (s->rules.forget_member != NULL)
        s->rules.forget_member(s->inner, (size_t)(seat - s->seats), &barred.member);
    span_cases_forget(s, seat);
    span_gaps_forget(s, &barred.member);
    span_missing_forget(s, &barred.member);
    span_approvals_forget(s, &barred.member);
    coa_table_remove_range(&s->checkpoints,
                           coa_table_range(&s->checkpoints, &barred.member, sizeof barred.member));
    coa_table_remove_range(&s->lineage,
                           coa_table_range(&s->lineage, &barred.member, sizeof barred.member));
    coa_table_remove_range(&s->losses,
                           coa_table_range(&s->losses, &barred.member, sizeof barred.member));
    span_seat_done(seat);
    coa_table_remove(&s->seated, &barred.member);
}

static bool vacancy_precedes(const struct span *s, const struct span_seat *x,
                             const struct span_seat *y)
{
    enum vacancy of_x = vacancy_of(s, x), of_y = vacancy_of(s, y);

    return of_x != of_y ? of_x < of_y : x->activity.heard < y->activity.heard;
}

struct span_seat *span_seat_take(struct span *s, const struct span_member *m)
{
    const struct mk_member_id member = mk_member_id_of(&m->stable_id);
    struct span_seat *seat = s->seats;

    coa_table_remove(&s->barred, &member);
    if (s->n_seats < SPAN_DEPLOYMENTS_MAX)
        return span_seat_add(s, m);
    for (size_t i = 1; i < s->n_seats; i++)
        if (vacancy_precedes(s, &s->seats[i], seat))
            seat = &s->seats[i];
    vacancy_clear(s, seat);
    return span_seat_assign(s, seat, m);
}
