/* doubts.c - what a member does about a run that it has abandoned (doubts.h).
 *
 *   abandoned --> the others are asked --> a vote, stored and then sent --> decided, final: done
 *                      \--no quorum forms--> a withdrawal --final--> rewind, next attempt
 *
 * A member that completed a run which is then skipped rewinds as well. One that fails again and
 * again at a run which the others have completed waits ever longer between attempts. Meanwhile it
 * sends its clients to the others, and asks for their snapshot (bypass.c).
 *
 * Failure modes: a leader that drops ballots is replaced like one that drops writes
 * (censorship.c). While nobody has completed the run, a vote stands for as long as it takes. */
#include "group/skips/doubts.h"

#include "base/planted.h"
#include "group/admin/code_in_force.h"
#include "group/certificates/certificates.h"
#include "group/core/code.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/skip_record.h"
#include "group/core/wake.h"
#include "group/readers/serve.h"
#include "group/requests/exec.h"
#include "group/requests/limits.h"

#include <internal/cause.h>
#include <internal/code_hooks.h>
#include <internal/fatal_run.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define DOUBTS_TICK_NS (250 * MK_MS) /* between questions, and between copies of a ballot */
#define DOUBTS_RESEND_MAX_NS (2 * MK_S)
#define DOUBTS_OVERDUE_MS 2000u
#define DOUBTS_PATIENCE_MS 5000u /* for the other votes, besides the time limit of the run */
/* The pause before the third attempt. Each later one is four times as long. */
#define DOUBTS_PAUSE_NS (5 * MK_S)
#define DOUBTS_PAUSE_MAX_NS (600 * MK_S)

MK_STRUCT_DEFINE(mk_stored_run, "StoredRun", MK_STORED_RUN_TABLE)
MK_SEQ_DEFINE(mk_stored_runs, mk_stored_run, MK_RUN_NOTES_MAX, 0)
MK_STRUCT_DEFINE(mk_stored_doubts, "StoredDoubts", MK_STORED_DOUBTS_TABLE)

static bool doubts_after_fatal_run; /* a fact about the process, and so about all of its members */

void mk_note_fatal_run(void)
{
    doubts_after_fatal_run = true;
}

/* --- what is stored --------------------------------------------------------------------------- */

static void doubts_store(struct mk_group *g)
{
    struct mk_stored_run v[MK_RUN_NOTES_MAX];
    struct mk_stored_doubts all = {
        g->doubts.ballot, g->doubts.open, mk_code_to_wire(&g->code), {v}};
    const struct mk_run_note *x;

    while ((x = mk_state_note_at(g->st, all.runs.n)) != NULL)
        v[all.runs.n++] = (struct mk_stored_run){x->id.index,       x->id.skips, x->id.number,
                                                 x->id.attempt,     x->id.log,   x->abandoned,
                                                 (uint8_t)x->cause, x->limit_ms, mk_str_of(x->why)};
    g->doubts.lsn = mk_fact_put(g, FACT_DOUBTS, &mk_stored_doubts_type, &all);
}

/* A restart may have corrected the cause, or brought a missing module. That is judged for each run:
 * one that ends the process would else never pause, and its votes never stand together. */
static void doubts_load_note(struct mk_group *g, const struct mk_stored_run *x, bool new_code)
{
    struct mk_run_note note = {{x->index, x->skips, x->number, x->attempt, x->log},
                               x->abandoned,
                               (enum mk_run_cause)x->cause,
                               x->limit_ms};
    const char *lacked;

    (void)snprintf(note.why, sizeof note.why, "%.*s", (int)x->why.n, x->why.p);
    lacked = mk_code_lacked_in(note.why);
    /* Without a hash no module is awaited. */
    if (lacked != NULL)
        (void)mk_id_unhex(&note.lacked,
                          (struct mk_str){lacked, strnlen(lacked, 2 * sizeof note.lacked.b)});
    note.retries_now = new_code || (note.abandoned && (!doubts_after_fatal_run || lacked != NULL));
    mk_state_add_note(g->st, &note);
}

void mk_doubts_open(struct mk_group *g)
{
    struct mk_arena arena = {0};
    struct mk_stored_doubts all;
    struct mk_bytes pc;

    mk_completed_open(g);
    if (!MK_PLANTED(FORGOTTEN_VOTE) && mk_store_get(g->disk, &pc, FACT_DOUBTS) == 0 &&
        mk_decode(&all, &mk_stored_doubts_type, pc, &arena, NULL) == 0) {
        const struct mk_code code = mk_code_from_wire(&all.code);
        const bool new_code = code.hash[0] != '\0' && !mk_code_eq(&code, &g->code);

        g->doubts.ballot = all.ballot;
        g->doubts.open = all.open;
        for (size_t i = 0; i < all.runs.n; i++)
            doubts_load_note(g, &all.runs.v[i], new_code);
    }
    mk_arena_done(&arena);
}

void mk_doubts_erase(struct mk_group *g)
{
    mk_store_set(g->disk, NULL, FACT_DOUBTS, MK_BYTES(NULL, 0));
    mk_store_set(g->disk, NULL, FACT_ORDER_SKIPS, MK_BYTES(NULL, 0));
    mk_completed_erase(g);
}

void mk_doubts_close(struct mk_group *g)
{
    mk_store_wait_cancel(&g->doubts.wait);
    memset(&g->doubts, 0, sizeof g->doubts);
    mk_state_forget_notes(g->st);
    mk_state_forget_foreseen(g->st);
}

/* --- applying --------------------------------------------------------------------------------- */

void mk_doubts_look_ahead(struct mk_group *g)
{
    struct mk_order_entry e;

    if (!g->options.skips)
        return;
    g->doubts.seen = mk_max(g->doubts.seen, mk_state_index(g->st));
    while (g->doubts.seen < g->order.committed &&
           (e = mk_order_entry(g, g->doubts.seen + 1)).exists &&
           (!e.is_input || mk_state_foresee(g->st, g->doubts.seen + 1, e.bytes)))
        g->doubts.seen++;
}

/* The change would name heads that the others do not have. It also ends all voting. */
bool mk_doubts_allow(struct mk_group *g, struct mk_bytes entry)
{
    g->doubts.blocked =
        g->options.skips && mk_state_in_doubt(g->st) && mk_state_would_change(g->st, entry);
    return !g->doubts.blocked;
}

/* A member that was restored from a backup finds a ballot there that it does not know. */
static void doubts_follow_own_ballot(struct mk_group *g)
{
    struct mk_doubts_part *d = &g->doubts;
    const struct mk_skip_ballot *logged = mk_state_ballot(g->st, mk_net_self(g->net));

    if (logged != NULL && logged->raft_id == g->found.raft_id &&
        mk_skip_ballot_cmp(logged, &d->ballot) > 0 && !MK_PLANTED(FORGOTTEN_VOTE)) {
        d->ballot = *logged;
        d->open = true;
        d->ended_at = 0;
    }
    if (!d->open || d->ended_at != 0)
        return;
    if (mk_state_outdates(g->st, &d->ballot) ||
        (d->ballot.withdrawn && logged != NULL && mk_skip_ballot_cmp(logged, &d->ballot) == 0))
        d->ended_at = mk_state_index(g->st);
}

bool mk_doubts_note_abandoned(struct mk_group *g)
{
    const uint64_t index = mk_state_index(g->st);
    const struct mk_doubt *x;
    bool abandoned = false;

    if (!mk_state_in_doubt(g->st))
        return false;
    /* A member whose disk is newer than an entry does not know what it has signed after that. */
    if (mk_state_seat(g->st, mk_net_self(g->net)) != g->found.raft_id)
        g->doubts.unseated_at = index;
    for (size_t i = 0; (x = mk_state_doubt(g->st, i)) != NULL; i++)
        abandoned |= x->place.index == index && x->foreseen == 0;
    if (abandoned)
        doubts_store(g);
    return abandoned;
}

bool mk_doubts_applied(struct mk_group *g)
{
    if (!g->options.skips)
        return false;
    doubts_follow_own_ballot(g);
    mk_completed_applied(g);
    if (!mk_group_withholds(g))
        mk_shown_up_to(g, mk_state_index(g->st));
    return mk_doubts_note_abandoned(g);
}

void mk_doubts_replaced(struct mk_group *g)
{
    mk_state_forget_foreseen(g->st);
    g->doubts.seen = g->doubts.since_ns = g->doubts.ended_at = 0;
    g->doubts.blocked = g->doubts.lags = false;
    doubts_follow_own_ballot(g);
}

/* --- what is final ---------------------------------------------------------------------------- */

static void doubts_note_final(struct mk_group *g)
{
    struct mk_doubts_part *d = &g->doubts;
    const struct mk_skips skips = mk_state_skips(g->st);

    if (d->open && (d->blocked ? d->ballot.place.epoch <= mk_state_roster(g->st)->epoch
                               : d->ended_at != 0 && mk_doubts_is_final(g, d->ended_at))) {
        d->open = false;
        doubts_store(g);
        mk_group_changed(g);
    }
    if (skips.n == 0 || !mk_doubts_skips_are_final(g))
        return;
    mk_completed_void(g);
    if (d->final_at < skips.v[skips.n - 1].decided_at) {
        d->final_at = skips.v[skips.n - 1].decided_at;
        mk_group_changed(g);
    }
}

/* --- ballots ---------------------------------------------------------------------------------- */

static void doubts_stored(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, doubts.wait);

    if (status != 0)
        mk_group_fail(g, status, "the disk failed");
    mk_group_wake(g);
}

static void doubts_sign(struct mk_group *g, struct mk_skip_ballot b)
{
    struct mk_doubts_part *d = &g->doubts;

    MK_ASSERT(mk_skip_ballot_cmp(&b, &d->ballot) > 0 && (b.withdrawn || !d->open));
    /* A quorum of results and a quorum of votes exclude each other only if nobody is in both. */
    MK_ASSERT_RULE(b.withdrawn || b.place.index > mk_max(g->completed.index, d->unseated_at));
    MK_ASSERT_RULE(b.withdrawn || !mk_state_tolerates_liars(g->st) ||
                   b.place.index <= g->seals.durable);
    mk_skip_ballot_sign(&b, g->key, &g->deployment);
    d->ballot = b;
    d->open = true;
    d->ended_at = d->send_ns = 0;
    d->signed_ns = mk_now(g->env);
    doubts_store(g);
    mk_store_wait_cancel(&d->wait);
    d->wait.cb = doubts_stored;
    mk_store_wait(g->store, &d->wait, d->lsn);
    mk_group_changed(g);
}

static void doubts_withdraw(struct mk_group *g)
{
    struct mk_skip_ballot b = g->doubts.ballot;

    if (!g->doubts.open || b.withdrawn || g->doubts.ended_at != 0)
        return;
    b.withdrawn = true;
    doubts_sign(g, b);
}

static void doubts_send(struct mk_group *g)
{
    struct mk_doubts_part *d = &g->doubts;
    const struct mk_skip_ballot *logged = mk_state_ballot(g->st, mk_net_self(g->net));
    const struct mk_logged e = {mk_logged_Ballot, .u.ballot = d->ballot};
    const uint64_t now = mk_now(g->env);

    if (!d->open || d->ended_at != 0 || d->lsn > mk_store_durable(g->store) || now < d->send_ns ||
        (logged != NULL && mk_skip_ballot_cmp(logged, &d->ballot) >= 0))
        return;
    /* A ping that has waited for a rule makes the round trip seem as long as the time limit. */
    d->send_ns =
        now + mk_min(mk_members_patience_ns(g, DOUBTS_TICK_NS / MK_MS, 2), DOUBTS_RESEND_MAX_NS);
    (void)mk_order_submit(g, &e, NULL);
    if (mk_state_tolerates_liars(g->st) &&
        now >= d->signed_ns + mk_members_patience_ns(g, DOUBTS_OVERDUE_MS, 4))
        (void)g->ordering->is_lost(g, &(struct mk_order_input){mk_logged_Ballot, &e});
}

/* --- the first doubt -------------------------------------------------------------------------- */

static struct mk_skip_ballot doubts_vote_for(const struct mk_group *g, const struct mk_doubt *x)
{
    return (struct mk_skip_ballot){*mk_net_self(g->net), g->found.raft_id, x->place, x->attempt};
}

static bool doubts_has_voted(const struct mk_group *g, const struct mk_doubt *x)
{
    return mk_run_place_eq(&g->doubts.ballot.place, &x->place) &&
           g->doubts.ballot.attempt == x->attempt;
}

/* The log has gone on in a way that needs a quorum which has completed the run. */
static bool doubts_is_closed(const struct mk_group *g, const struct mk_doubt *x)
{
    return g->doubts.blocked || x->place.skips < mk_state_n_skips(g->st);
}

bool mk_doubts_abstains(const struct mk_group *g)
{
    const struct mk_doubt *x = mk_state_doubt(g->st, 0);
    struct mk_skip_ballot vote;

    if (x == NULL || x->foreseen != 0 || doubts_has_voted(g, x))
        return false;
    vote = doubts_vote_for(g, x);
    return (x->place.index <= g->completed.index && !MK_PLANTED(FORGOTTEN_RUN)) ||
           x->place.index <= g->doubts.unseated_at ||
           mk_skip_ballot_cmp(&vote, &g->doubts.ballot) <= 0;
}

static bool doubts_may_vote(const struct mk_group *g, const struct mk_doubt *x,
                            const struct mk_stance_count *others)
{
    if (g->doubts.open || doubts_has_voted(g, x) || mk_doubts_abstains(g) ||
        !mk_doubts_skips_are_final(g))
        return false;
    return mk_state_tolerates_liars(g->st) ? mk_doubts_is_final(g, x->place.index)
                                           : !others->awaited;
}

static bool doubts_retries_now(const struct mk_group *g, const struct mk_doubt *x)
{
    const struct mk_run_note *note = mk_state_note(g->st, &x->place);

    return note != NULL && note->retries_now;
}

uint64_t mk_doubts_pause_ns(const struct mk_group *g, const struct mk_doubt *x)
{
    if (x->attempt == 0 || doubts_retries_now(g, x))
        return 0;
    return mk_min(DOUBTS_PAUSE_NS << 2 * mk_min(x->attempt - 1, 8), DOUBTS_PAUSE_MAX_NS);
}

/* A member that began the run later needs up to its whole time limit to vote. If votes stood only
 * that long, members could take turns at voting and retrying for ever. So once the limits have
 * stopped growing, each vote stands longer than the last. */
static uint64_t doubts_patience_ns(const struct mk_group *g, const struct mk_doubt *x)
{
    const struct mk_run_note *note = mk_state_note(g->st, &x->place);
    const uint64_t limits = mk_min(mk_max(x->attempt, 1), UINT64_C(2) * MK_ROSTER_MAX);

    return mk_members_patience_ns(g, DOUBTS_PATIENCE_MS, 8) +
           (note != NULL ? mk_min(note->limit_ms, UINT32_MAX) * MK_MS * limits : 0);
}

static void doubts_begin(struct mk_group *g, const struct mk_doubt *x)
{
    struct mk_doubts_part *d = &g->doubts;

    if (d->since_ns != 0 && mk_run_place_eq(&d->place, &x->place))
        return;
    d->place = x->place;
    d->since_ns = mk_clock(g->env);
    d->ask_ns = 0;
    d->lags = false;
    mk_group_changed(g);
}

/* Clients and the lead go to members that have the result. finisher may be NULL. */
static void doubts_step_aside(struct mk_group *g, const struct mk_member *finisher)
{
    char why[MK_REASON_MAX];

    if (finisher != NULL)
        MK_ORDER_NOTIFY(g, MK_ORDER_STEP_ASIDE, .n = UINT64_C(1) << finisher->i);
    mk_bypass_ask(g);
    if (g->doubts.lags)
        return;
    g->doubts.lags = true;
    (void)mk_doubts_lags(g, why);
    mk_exec_dismiss(g, why);
    mk_serve_dismiss(g->serve, why);
    mk_group_changed(g);
}

void mk_doubts_next_attempt(struct mk_group *g, const struct mk_doubt *x)
{
    mk_state_retry(g->st, x);
    doubts_store(g);
}

static void doubts_retry(struct mk_group *g, const struct mk_doubt *x)
{
    if (doubts_has_voted(g, x))
        doubts_withdraw(g);
    if ((g->doubts.open && doubts_has_voted(g, x)) || !mk_doubts_skips_are_final(g))
        return;
    mk_doubts_next_attempt(g, x);
    mk_rewind(g);
}

static void doubts_pursue(struct mk_group *g, const struct mk_doubt *x)
{
    struct mk_doubts_part *d = &g->doubts;
    const size_t spare = mk_state_roster(g->st)->peers.n - mk_group_quorum(g);
    const uint64_t now = mk_now(g->env);
    struct mk_stance_count others;
    unsigned against;
    bool hopeless, late, due, ticks;

    doubts_begin(g, x);
    ticks = now >= d->ask_ns;
    if (ticks) {
        d->ask_ns = now + DOUBTS_TICK_NS;
        mk_limits_report(g, x);
        mk_stances_ask(g, &x->place);
    }
    others = mk_stances_count(g);
    against =
        others.completed + (mk_doubts_abstains(g) && g->members.v[g->members.self]->in_roster);
    hopeless = doubts_is_closed(g, x) || against > spare || others.answered;
    late = against > 0 && now >= mk_max(d->since_ns, d->signed_ns) + doubts_patience_ns(g, x);
    late |= against > 0 && doubts_retries_now(g, x) && x->attempt > 0;
    due = now >= d->since_ns + mk_doubts_pause_ns(g, x) && mk_rewind_is_possible(g) &&
          g->snap_fetch.running == NULL;
    if (!hopeless && doubts_may_vote(g, x, &others))
        doubts_sign(g, doubts_vote_for(g, x));
    else if (due && (hopeless || late || (doubts_has_voted(g, x) && d->ballot.withdrawn)))
        doubts_retry(g, x);
    else if (hopeless && (x->attempt > 0 || !mk_rewind_is_possible(g)))
        doubts_step_aside(g, ticks ? others.finisher : NULL); /* a transfer asks for a turn */
}

/* --- the turn --------------------------------------------------------------------------------- */

/* A vote for a run that is not in doubt here, such as one before an installed snapshot. */
static bool doubts_vote_is_stray(const struct mk_group *g)
{
    const struct mk_doubt *x;

    for (size_t i = 0; (x = mk_state_doubt(g->st, i)) != NULL; i++)
        if (doubts_has_voted(g, x))
            return false;
    return g->doubts.ballot.place.index <= mk_state_index(g->st);
}

/* Nothing is decided on a part of the log, since the rest may hold the decision. */
static bool doubts_is_current(const struct mk_group *g)
{
    return g->doubts.blocked || mk_state_index(g->st) >= g->order.committed ||
           (g->doubts.since_ns != 0 && !mk_group_is(g, MK_RESTRAINT_REWINDING));
}

static void doubts_leave_wrong_state(struct mk_group *g)
{
    if (!mk_doubts_skips_are_final(g))
        return;
    if (mk_rewind_is_possible(g))
        mk_rewind(g);
    else
        doubts_step_aside(g, NULL);
}

void mk_doubts_turn(struct mk_group *g)
{
    const struct mk_doubt *x;

    if (!g->options.skips)
        return;
    doubts_note_final(g);
    x = mk_state_doubt(g->st, 0);
    if (x != NULL && mk_code_in_force_stops(g))
        return;
    if (x == NULL)
        g->doubts.since_ns = 0;
    if (!mk_state_in_doubt(g->st))
        g->doubts.lags = false;
    if (mk_bypass_is_ready(g) || (x == NULL && mk_state_must_rewind(g->st))) {
        doubts_leave_wrong_state(g);
        return;
    }
    if (!mk_group_is(g, MK_RESTRAINT_IN_DOUBT) && x == NULL)
        return;
    if (doubts_is_current(g)) {
        if (doubts_vote_is_stray(g))
            doubts_withdraw(g);
        if (x != NULL && (x->foreseen == 0 || g->doubts.blocked))
            doubts_pursue(g, x);
    }
    if (g->life.state != MK_GROUP_FAILED && mk_group_may(g, MK_SUBMIT))
        doubts_send(g);
}

uint64_t mk_doubts_deadline(const struct mk_group *g)
{
    const uint64_t now = mk_now(g->env);

    if (!mk_group_is(g, MK_RESTRAINT_IN_DOUBT) && !mk_state_in_doubt(g->st))
        return UINT64_MAX;
    return g->doubts.ask_ns > now ? g->doubts.ask_ns : now + DOUBTS_TICK_NS;
}
