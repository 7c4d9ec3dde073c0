/* timer.c - when to skip a view, and when to be idle (docs/spec/simplex.md, "Timers").
 *
 * Only progress depends on this file. The rules are safe whenever a timer ends. */
#include "base/assert.h"
#include "simplex/simplex_int.h"

#define TIMER_DOUBLINGS_MAX 6u /* beyond that, the owner's timeout must follow the network */

/* The timeout doubles with each view since the last finalization. A member's absence may have been
 * the cause, so after its return the timeout grows anew, with the time since then. */
static uint64_t timer_length(const struct mk_simplex *s)
{
    const uint64_t views = s->view - s->finalized.view - 1, started = s->timer.started;
    const uint64_t returned = s->timer.returned;
    const uint64_t apart = started > returned ? started - returned : returned - started;
    uint64_t doubled;

    MK_ASSERT(s->turn.timeout > 0 && s->turn.timeout < UINT64_MAX >> (TIMER_DOUBLINGS_MAX + 1));
    doubled = s->turn.timeout << (views < TIMER_DOUBLINGS_MAX ? views : TIMER_DOUBLINGS_MAX);
    return returned != 0 && apart < doubled - s->turn.timeout ? s->turn.timeout + apart : doubled;
}

/* Each member counts once for each finalization, or a liar could keep the timeout short. */
static void timer_note_returns(struct mk_simplex *s)
{
    const uint64_t members = s->links & (MK_SIMPLEX_BIT(s->c.n) - 1);
    const uint64_t returns = members & ~s->timer.links;

    if (s->timer.finalized != s->finalized.view)
        s->timer.returns = 0;
    if ((returns & ~s->timer.returns) != 0)
        s->timer.returned = s->turn.now;
    s->timer.returns |= returns;
    s->timer.links = members;
    s->timer.finalized = s->finalized.view;
}

static bool timer_follows_skip(const struct mk_simplex *s)
{
    return mk_simplex_view_cert(s, s->view - 1, mk_simplex_kind_Skip) != NULL;
}

/* Does anybody wait for a block of this view? A vote counts, since its member may have an input
 * that the others lack. */
static bool timer_is_awaited(const struct mk_simplex *s)
{
    const struct mk_simplex_view *v = mk_simplex_view_find(s, s->view);

    return s->turn.waiting || timer_follows_skip(s) ||
           v->tally[mk_simplex_kind_Notarize].voters != 0 ||
           v->tally[mk_simplex_kind_Skip].voters != 0;
}

/* Is a finalization missing, for the view before this one or for the base? */
static bool timer_is_unsettled(const struct mk_simplex *s)
{
    return s->finalized.view + 1 < s->view || s->finalized.view < s->committed.view;
}

/* An absent leader is skipped at once, or each of its turns would cost a timeout. It is absent if
 * it has no link, is blocked, or has neither voted nor proposed for a whole round of leaders. A
 * block counts since it needs no sync: a slow disk makes its member's votes too late, but not its
 * turns. What arrives after the window does not count, or each turn would cost that delay. A
 * mistake, as before the links are up after a restart, costs only this member's vote to finalize
 * one view. */
static bool timer_leader_is_absent(const struct mk_simplex *s)
{
    unsigned leader = mk_simplex_leader(s, s->view);

    return leader != s->c.self && !mk_simplex_view_find(s, s->view)->proposed &&
           (!(s->links & ~s->turn.blocked & MK_SIMPLEX_BIT(leader)) ||
            s->timer.silent[leader] > s->c.n);
}

void mk_simplex_timer_enter(struct mk_simplex *s)
{
    s->timer.runs = false;
    for (unsigned member = 0; member < s->c.n; member++)
        if (s->timer.silent[member] <= s->c.n)
            s->timer.silent[member]++;
}

bool mk_simplex_timer_has_ended(const struct mk_simplex *s)
{
    return s->timer.runs && (s->turn.now >= s->timer.started + timer_length(s) ||
                             (timer_is_awaited(s) && timer_leader_is_absent(s)));
}

void mk_simplex_timer_note_skip(struct mk_simplex *s)
{
    const uint64_t leader = MK_SIMPLEX_BIT(mk_simplex_leader(s, s->view));

    s->timer.absent &= ~leader;
    if (timer_leader_is_absent(s))
        s->timer.absent |= leader;
}

/* Only a finalization lets the group become idle. That of a notarized view is usually on its way,
 * and an empty block at once would need another after it. So the leader waits half of its time,
 * unless somebody has voted to skip that view, and so will never vote to finalize it. */
bool mk_simplex_timer_needs_block(const struct mk_simplex *s)
{
    const struct mk_simplex_view *before = mk_simplex_view_find(s, s->view - 1);
    bool is_doubtful = before != NULL && before->number > s->finalized.view &&
                       before->tally[mk_simplex_kind_Skip].voters != 0;

    return s->timer.runs && (is_doubtful || s->turn.now >= s->timer.started + timer_length(s) / 2);
}

uint64_t mk_simplex_timer_turn(struct mk_simplex *s)
{
    uint64_t now = s->turn.now, length;

    timer_note_returns(s);
    if (!s->timer.runs)
        s->timer.started = s->timer.repaired = now;
    length = timer_length(s);
    s->timer.runs = !s->retired && (timer_is_awaited(s) || timer_is_unsettled(s));
    if (!s->timer.runs)
        return UINT64_MAX;
    if (now >= s->timer.repaired + length) {
        s->timer.repaired = now;
        mk_simplex_send_repair(s, s->links);
    }
    if (mk_simplex_leader(s, s->view) == s->c.self && now < s->timer.started + length / 2)
        return s->timer.started + length / 2;
    return now < s->timer.started + length ? s->timer.started + length : s->timer.repaired + length;
}
