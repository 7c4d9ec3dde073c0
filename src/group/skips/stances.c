/* stances.c - what members tell each other about a run that one of them has abandoned (doubts.h).
 *
 * A member in doubt asks the others again and again, and each says how that run has ended there.
 * That tells it when no quorum of votes can form. Nothing is signed, so where a minority may lie a
 * false reply can only make it withdraw its vote sooner.
 *
 * Under trust = "all" a member answers clients before any result is agreed. A skip would undo
 * such an answer, so the reply also says whether it may have given one. If it has not, it promises
 * to wait for a quorum of results. A member that is silent for STANCES_SILENT_MS is passed over. */
#include "base/planted.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"
#include "group/skips/doubts.h"

#define STANCES_SILENT_MS 3000u
#define STANCES_SILENT_ASKS 10u /* also, since this member may have spent that time in a rule */

/* --- showing the state ------------------------------------------------------------------------ */

void mk_stances_open(struct mk_group *g)
{
    g->stances.started_with = mk_order_index(g, MK_ORDER_LAST);
}

void mk_stances_turn(struct mk_group *g)
{
    bool withholds;

    if (!g->options.skips || g->life.state == MK_GROUP_FAILED)
        return;
    mk_pending_answer_held(g);
    mk_query_answer_held(g);
    withholds = mk_group_withholds(g);
    if (!withholds && g->shown.index < mk_state_index(g->st))
        g->stances.withheld = true;
    if (!withholds && g->stances.withheld) {
        mk_shown_up_to(g, mk_state_index(g->st));
        mk_query_applied(g);
        mk_group_changed(g);
    }
    g->stances.withheld = withholds;
}

/* --- replying --------------------------------------------------------------------------------- */

static enum mk_stance_kind stances_own(const struct mk_group *g, uint64_t skips, uint64_t index,
                                       uint32_t number)
{
    const struct mk_doubt *x = mk_state_doubt(g->st, 0);
    const bool same = x != NULL && x->place.index == index && x->place.number == number;

    if (skips < mk_state_n_skips(g->st))
        return MK_STANCE_WAITS; /* the log will tell the asker */
    if (skips > mk_state_n_skips(g->st) || mk_state_must_rewind(g->st) ||
        (x != NULL && x->foreseen != 0) || index > mk_state_index(g->st))
        return index <= mk_max(g->stances.started_with, g->shown.index) ? MK_STANCE_UNKNOWN
                                                                        : MK_STANCE_WAITS;
    if (index <= g->shown.index)
        return MK_STANCE_ANSWERED;
    if (same && !mk_doubts_abstains(g))
        return MK_STANCE_WAITS;
    if (!same && x != NULL &&
        (x->place.index < index || (x->place.index == index && x->place.number < number)))
        return MK_STANCE_WAITS;
    if (same && index > g->completed.index)
        return MK_STANCE_COMPLETED; /* it has not, but it will not vote either */
    return index <= g->stances.started_with ? MK_STANCE_ANSWERED : MK_STANCE_COMPLETED;
}

static void stances_reply(struct mk_member *m, struct mk_run_stance s)
{
    struct mk_group *g = m->g;

    MK_ORDER_NOTIFY(g, MK_ORDER_MARK_WANTED, .n = s.index);
    s.kind = (uint8_t)stances_own(g, s.skips, s.index, s.number);
    if (!mk_trusted_doubts(g) && s.kind != MK_STANCE_ANSWERED)
        g->stances.promised = mk_max(g->stances.promised, s.index);
    mk_member_send(m, &(struct mk_member_message){mk_member_message_Stance, .u.stance = s});
}

void mk_stances_received(struct mk_member *m, const struct mk_run_stance *s)
{
    struct mk_group *g = m->g;
    const struct mk_run_stance *asked = &g->stances.asked;

    if (!g->options.skips || !g->order.is_open)
        return;
    if (s->kind == MK_STANCE_ASKS) {
        stances_reply(m, *s);
    } else if (s->kind == MK_STANCE_WANTS_SNAPSHOT) {
        mk_bypass_wanted(m, s->index);
    } else if (s->kind == MK_STANCE_REWOUND) {
        mk_results_repeat(m);
        mk_seals_repeat(m);
    } else if (s->skips == asked->skips && s->index == asked->index && s->number == asked->number) {
        m->stance = s->kind;
        m->stance_ns = mk_now(g->env);
        m->unanswered = 0;
        mk_group_wake(g);
    }
}

/* --- asking ----------------------------------------------------------------------------------- */

void mk_stances_ask(struct mk_group *g, const struct mk_run_place *p)
{
    const struct mk_run_stance s = {p->skips, p->index, p->number, MK_STANCE_ASKS};
    struct mk_stances_part *x = &g->stances;

    MK_ORDER_NOTIFY(g, MK_ORDER_MARK_WANTED, .n = p->index);
    if (x->asked_ns != g->doubts.since_ns || x->asked.skips != s.skips ||
        x->asked.index != s.index || x->asked.number != s.number) {
        x->asked = s;
        x->asked_ns = g->doubts.since_ns;
        for (unsigned i = 0; i < g->members.n; i++) {
            g->members.v[i]->stance = MK_STANCE_ASKS;
            g->members.v[i]->stance_ns = x->asked_ns;
            g->members.v[i]->unanswered = 0;
        }
    }
    for (unsigned i = 0; i < g->members.n; i++)
        g->members.v[i]->unanswered += g->members.v[i]->unanswered < STANCES_SILENT_ASKS;
    mk_member_send_all(g, &(struct mk_member_message){mk_member_message_Stance, .u.stance = s});
}

void mk_stances_rewound(struct mk_group *g)
{
    mk_member_send_all(g, &(struct mk_member_message){mk_member_message_Stance,
                                                      .u.stance = {.kind = MK_STANCE_REWOUND}});
}

struct mk_stance_count mk_stances_count(const struct mk_group *g)
{
    const uint64_t silent_ns = mk_members_patience_ns(g, STANCES_SILENT_MS, 6);
    const bool heeds = !mk_state_tolerates_liars(g->st) && !MK_PLANTED(IGNORED_ANSWER);
    struct mk_stance_count n = {0};

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];
        const bool heard =
            mk_now(g->env) < m->stance_ns + silent_ns || m->unanswered < STANCES_SILENT_ASKS;
        const bool completed = m->stance == MK_STANCE_COMPLETED || m->stance == MK_STANCE_ANSWERED;

        if (i == g->members.self || !m->used || !m->in_roster)
            continue;
        n.completed += completed;
        n.answered |= heeds && heard && m->stance == MK_STANCE_ANSWERED;
        n.awaited |=
            heeds && heard && (m->stance == MK_STANCE_ASKS || m->stance == MK_STANCE_UNKNOWN);
        if (completed && heard)
            n.finisher = m;
    }
    return n;
}

/* Followers need no links to each other, so a voter may not hear the one that has answered. */
bool mk_stances_forbid(const struct mk_group *g, const struct mk_run_place *p)
{
    const struct mk_run_stance *asked = &g->stances.asked;

    if (mk_state_tolerates_liars(g->st) || MK_PLANTED(IGNORED_ANSWER))
        return false;
    return stances_own(g, p->skips, p->index, p->number) == MK_STANCE_ANSWERED ||
           (asked->skips == p->skips && asked->index == p->index && asked->number == p->number &&
            mk_stances_count(g).answered);
}
