/* duties.c - finds the reasons to object to a leading member: missed turns, and overdue work. */
#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/simplex/driver_int.h"
#include "state/retirement.h"
#include "state/statements.h"

#define DUTIES_MISSED_TURNS 3u
#define DUTIES_MISSED_NS (5 * MK_S) /* a member that is cut off needs time to notice that */
#define DUTIES_RECENT_TURNS 32u
#define DUTIES_RECENT_NS (3600 * MK_S) /* after the last miss, since an idle group has no turns */
#define DUTIES_DOUBLINGS_MAX 4u

/* --- turns ------------------------------------------------------------------------------------ */

static uint32_t duties_recent_misses(const struct mk_sx_turns *t, uint64_t now)
{
    return now < t->missed_ns + DUTIES_RECENT_NS ? t->recent : 0;
}

/* The missed turns come first. */
static void duties_add_turns(struct mk_sx_turns *t, uint64_t missed, bool took_one, uint64_t now)
{
    const uint64_t shift = mk_min(missed, DUTIES_RECENT_TURNS);
    const uint64_t earlier = (uint64_t)duties_recent_misses(t, now) << shift;

    t->total += missed + took_one;
    t->missed += missed;
    t->recent = (uint32_t)((earlier | ((UINT64_C(1) << shift) - 1)) << took_one);
    t->n_recent = (unsigned)mk_min(t->n_recent + shift + took_one, DUTIES_RECENT_TURNS);
    if (missed > 0)
        t->missed_ns = now;
}

struct mk_order_turns mk_sx_turns_of(const struct mk_sx *x, size_t place)
{
    const struct mk_sx_turns *t = &x->current->turns[place];

    return (struct mk_order_turns){
        t->total, t->missed, t->n_recent,
        (unsigned)__builtin_popcount(duties_recent_misses(t, mk_now(x->g->env)))};
}

void mk_sx_count_turns(struct mk_sx *x, uint64_t parent, uint64_t view)
{
    const uint64_t n = x->current->roster.peers.n, now = mk_now(x->g->env);

    MK_ASSERT(parent < view);
    mk_sx_conduct_note_block(x, view);
    for (uint64_t v = parent + 1; v <= mk_min(view, parent + n); v++) {
        const struct mk_member *m = mk_members_find(x->g, &x->current->peers[(v - 1) % n]);
        const uint64_t missed = (view - v + n - 1) / n;
        const bool took_one = (view - v) % n == 0;
        /* An absence of either side is not held against a member that has returned, unless
         * that member has kept the role meanwhile. */
        const bool is_excused =
            (!mk_sx_can_sign(m) && (m == NULL || !mk_sx_holds_term(m))) || x->reads.goal == 0;
        struct mk_sx_turns *turns = &x->current->turns[(v - 1) % n];
        struct mk_sx_misses *run;

        duties_add_turns(turns, missed, took_one, now);
        if (is_excused)
            turns->recent = turns->n_recent = 0;
        if (m == NULL)
            continue;
        run = &x->peers[m->i].misses;
        if (took_one || is_excused)
            *run = (struct mk_sx_misses){0};
        else
            *run = (struct mk_sx_misses){run->n + missed, run->n > 0 ? run->first_ns : now, now};
    }
}

bool mk_sx_misses_turns(const struct mk_member *m)
{
    const struct mk_sx_misses *run = &m->g->simplex->peers[m->i].misses;

    return run->n >= DUTIES_MISSED_TURNS && run->last_ns >= run->first_ns + DUTIES_MISSED_NS;
}

/* --- work ------------------------------------------------------------------------------------- */

void mk_sx_expect(struct mk_group *g, unsigned duty, uint64_t step, uint64_t within_ms)
{
    struct mk_sx_duty *d;

    MK_ASSERT(duty < MK_COUNT(g->simplex->duties));
    d = &g->simplex->duties[duty];
    if (d->within_ms == 0 && within_ms == 0)
        return;
    if (d->step != step || d->within_ms == 0 || within_ms == 0) {
        *d = (struct mk_sx_duty){.step = step, .since_ns = mk_now(g->env)};
        mk_group_wake(g);
    }
    d->within_ms = mk_min(within_ms, UINT32_MAX);
}

void mk_sx_duties_note_input(struct mk_sx *x, struct mk_bytes input)
{
    struct mk_sx_duty *d = &x->duties[MK_DUTY_ANY_COMMAND];
    struct mk_arena arena = {0};
    struct mk_logged e;

    if (d->within_ms != 0 && x->role.hub != NULL &&
        mk_decode(&e, &mk_logged_type, input, &arena, NULL) == 0 && e.tag == mk_logged_Write &&
        mk_peer_eq(&e.u.write.sender, &x->role.hub->peer)) {
        d->since_ns = mk_now(x->g->env);
        d->holders = 0;
    }
    mk_arena_done(&arena);
}

void mk_sx_duties_turn(struct mk_sx *x)
{
    const struct mk_group *g = x->g;
    const bool was_possible = x->role.can_work;

    x->role.can_work = mk_order_is(g, MK_ORDER_CAUGHT_UP) && !mk_state_is_paused(g->st) &&
                       !mk_state_retired(g->st);
    if (!was_possible)
        for (size_t i = 0; i < MK_COUNT(x->duties); i++)
            x->duties[i].since_ns = mk_now(g->env);
}

void mk_sx_duties_pass_on(struct mk_sx *x)
{
    for (size_t i = 0; i < MK_COUNT(x->duties); i++) {
        x->duties[i].since_ns = mk_now(x->g->env);
        x->duties[i].holders += x->duties[i].within_ms != 0;
    }
}

/* Work that no member can do must not keep the role moving quickly, so the wait doubles. */
bool mk_sx_duties_are_overdue(struct mk_sx *x)
{
    const size_t n = x->current->roster.peers.n;

    for (const struct mk_sx_duty *d = x->duties; d < x->duties + MK_COUNT(x->duties); d++) {
        uint64_t due_ns;

        if (d->within_ms == 0 || !x->role.can_work)
            continue;
        due_ns = d->since_ns + ((d->within_ms * MK_MS + 2 * n * mk_sx_timeout_ns(x))
                                << mk_min(d->holders / n, DUTIES_DOUBLINGS_MAX));
        if (mk_now(x->g->env) >= due_ns)
            return true;
        mk_sx_wake_at(x, due_ns);
    }
    return false;
}

uint64_t mk_sx_duties_rounds(const struct mk_sx *x)
{
    uint64_t holders = 0;

    for (size_t i = 0; i < MK_DUTY_ANY_COMMAND; i++)
        holders = mk_max(holders, x->duties[i].holders);
    return holders / x->current->roster.peers.n;
}
