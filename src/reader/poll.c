/* poll.c - see poll.h. It decides whom to ask, and when a poll ends.
 *
 * At first only as many members are asked as must agree, and another for each that fails or is
 * late. An author's query may block or crash a member, so those run it one after the other, unless
 * they know its arguments as harmless. If the answers differ, all members are asked to follow the
 * log and to sign (group/requests/polled.h).
 */
#include "reader/poll_int.h"

#include "base/assert.h"
#include "state/carry.h"

#include <internal/outcome.h>
#include <mosaik/values.h>

#include <string.h>

#define POLL_AGAIN_MS 50u /* "ask again": first after, doubling */
#define POLL_AGAIN_DOUBLINGS 4u
#define POLL_SLOW_NS (100 * MK_MS) /* as in group/requests/pacing.h */
#define POLL_RUN_GRACE_MS 4000u    /* after a query's deadline, for the member to end it */
#define POLL_RUN_MAX_MS 3600000u
#define POLL_LOSS_PAUSE_NS                                                                      \
    (1500 * MK_MS)                       /* until the others isolate queries (pacing.h, "risk") \
                                          */
#define POLL_CHANGING_NS (10000 * MK_MS) /* after members have last answered differently */

/* Transactions with equal versions have one id. A member may have missed or ended an earlier one,
 * whose release would then end a later one. So the client counts them, and releases only the last.
 */
struct poll_kept {
    struct mk_list node;
    struct mk_id id;
    size_t n;
};

static uint64_t poll_now(const struct mk_poll *p)
{
    return mk_now(p->of->client->env);
}

/* No wait takes all of a poll's time. */
static uint64_t poll_within_half(const struct mk_poll *p, uint64_t ns)
{
    return poll_now(p) + mk_min(ns, mk_sub_sat(p->deadline_ns, poll_now(p)) / 2);
}

void mk_polls_wake(struct mk_polls *s)
{
    if (!s->client->closed)
        mk_later(s->client->env, &s->task);
}

static bool poll_steer(struct mk_poll *p, unsigned member, enum mk_steer what)
{
    const struct mk_exec_request r = {
        mk_exec_request_Steer,
        .u.steer = {p->id,
                    (uint8_t)what,
                    {what == MK_STEER_KEEP || what == MK_STEER_KEEP_AGAIN, p->winner.outcome}}};

    return mk_poll_member_send(&p->of->members[member], &r);
}

/* --- ending ----------------------------------------------------------------------------------- */

static void poll_withdraw(struct mk_poll *p)
{
    for (unsigned i = 0; i < p->of->n_members; i++) {
        if (p->asks[i].state == MK_ASK_OPEN)
            (void)poll_steer(p, i, MK_STEER_CANCEL);
    }
}

static void poll_detach(struct mk_poll *p)
{
    poll_withdraw(p);
    mk_list_del(&p->node);
    mk_list_del(&p->due);
    p->of->n--;
    p->of = NULL;
}

static void poll_free(struct mk_poll *p)
{
    mk_buf_done(&p->query);
    mk_buf_done(&p->awaited);
    mk_buf_done(&p->votes);
    mk_buf_done(&p->outcome);
    mk_free(p);
}

/* p is detached. The callback may close the client. */
static void poll_report(struct mk_poll *p, int status, const struct mk_poll_result *result,
                        const struct mk_fault *fault)
{
    struct mk_fault why = fault != NULL ? *fault : (struct mk_fault){""};

    if (status != 0)
        mk_fault_set_effect(&why, MK_EFFECT_NONE);
    p->user->impl = NULL;
    p->user->cb(p->user, status, result, status != 0 ? &why : NULL);
    poll_free(p);
}

static void poll_fail(struct mk_poll *p, int status, const struct mk_fault *fault)
{
    struct mk_fault why = *fault;

    if (mk_fault_is_carried(&why))
        mk_chooser_advise(&p->of->chooser, &why);
    poll_detach(p);
    poll_report(p, status, NULL, &why);
}

static struct poll_kept *polls_find_kept(const struct mk_polls *s, const struct mk_id *id)
{
    mk_list_each_of (struct poll_kept, k, &s->kept, node) {
        if (mk_id_eq(&k->id, id))
            return k;
    }
    return NULL;
}

/* Every member is told to keep a transaction, so that it outlasts those that vouched for it. */
static void poll_keep(struct mk_poll *p, struct mk_held_ref *ret, unsigned winners)
{
    struct mk_polls *s = p->of;
    struct poll_kept *k = polls_find_kept(s, &p->winner.outcome);

    if (k == NULL) {
        k = mk_alloc(sizeof *k);
        k->id = p->winner.outcome;
        mk_list_add_tail(&s->kept, &k->node);
    }
    k->n++;
    mk_lookups_release(s->client, &k->id); /* they remember who lacked an earlier one */
    *ret = (struct mk_held_ref){.id = p->winner.outcome,
                                .holder = s->members[__builtin_ctz(winners)].peer};
    for (unsigned i = 0; i < s->n_members; i++) {
        (void)poll_steer(p, i, k->n == 1 ? MK_STEER_KEEP : MK_STEER_KEEP_AGAIN);
        p->asks[i].state = MK_ASK_NONE;
    }
}

static void poll_conclude(struct mk_poll *p)
{
    const unsigned winners = mk_votes_like(p, &p->winner);
    struct mk_peer_signature room[MK_ROSTER_MAX];
    struct mk_certificate certificate;
    struct mk_arena arena = {0};
    struct mk_poll_result r = {mk_decode_in(&arena, &mk_outcome_type, mk_buf_bytes(&p->outcome)),
                               MK_VOUCHED_CERTIFIED};
    struct mk_fault why;
    int status;

    MK_ASSERT(r.outcome != NULL && winners != 0);
    mk_votes_date(p, &r);
    status = mk_outcome_fault(r.outcome, &why);
    if (status != 0 && mk_fault_is_carried(&why))
        mk_chooser_advise(&p->of->chooser, &why);
    if (p->o.with_proof) {
        certificate = mk_votes_certificate(p, room);
        r.certificate = &certificate;
    }
    mk_votes_report_dissent(p, &p->winner);
    mk_poll_members_prefer(p->of, winners);
    if (p->o.begins_read && status == 0)
        poll_keep(p, &r.held, winners);
    poll_detach(p);
    poll_report(p, status, &r, status != 0 ? &why : NULL);
    mk_arena_done(&arena);
}

static void poll_refuse(struct mk_poll *p)
{
    struct mk_fault fault;

    mk_fault_for(&fault, MK_ENOTSUP, MK_CAUSE_NOT_CERTIFIED, "%s: %s",
                 p->o.begins_read ? "no read transaction is possible"
                                  : "the answer cannot be certified",
                 mk_vouched_reason(MK_VOUCHED_NOT_DETERMINISTIC));
    poll_fail(p, MK_ENOTSUP, &fault);
}

static const struct mk_poll_member *poll_runner(const struct mk_poll *p)
{
    for (unsigned i = 0; i < p->of->n_members; i++) {
        if (p->asks[i].state == MK_ASK_OPEN && p->asks[i].begun_ns != 0)
            return &p->of->members[i];
    }
    return NULL;
}

static void poll_expire(struct mk_poll *p)
{
    const struct mk_poll_member *runner = poll_runner(p);
    const enum mk_cause said = mk_fault_cause(&p->said);
    struct mk_fault why, fault;
    int status = mk_chooser_why(&p->of->chooser, &why);

    if (p->failure != 0) {
        poll_fail(p, p->failure, &p->said);
        return;
    }
    if (!p->was_sent) {
        poll_fail(p, status, &why);
        return;
    }
    if (runner != NULL)
        mk_fault(&why, 0, "member %.16s has begun to run this query", MK_HEX(&runner->peer));
    else if (p->said.text[0] != '\0')
        mk_fault_from(
            &why, 0, mk_cause_denies_access(said) || said == MK_CAUSE_NO_MAJORITY ? &p->said : NULL,
            "%.16s says: %.199s", MK_HEX(&p->said_by), p->said.text);
    if (mk_votes_contradict(p))
        mk_fault(&why, 0,
                 "%zu members must answer alike, and some have given different answers at one "
                 "entry; `coalition status` names them",
                 mk_votes_needed(p));
    else if (p->votes.n > 0)
        mk_fault_from(&why, 0, &why,
                      "%zu members must answer alike, so allow more time or reach more of them; %s",
                      mk_votes_needed(p), why.text);
    mk_fault_from(&fault, MK_ETIMEDOUT, &why, "no answer within %u ms; %.340s", p->o.timeout_ms,
                  why.text);
    poll_fail(p, MK_ETIMEDOUT, &fault);
}

/* --- answers ---------------------------------------------------------------------------------- */

static void poll_note_said(struct mk_poll *p, unsigned member, const struct mk_fault *why)
{
    if (p->failure != 0)
        return;
    p->said = *why;
    p->said_by = p->of->members[member].peer;
}

static void poll_ask_again(struct mk_poll *p, unsigned member)
{
    struct mk_poll_ask *ask = &p->asks[member];

    if (p->follows)
        (void)poll_steer(p, member, MK_STEER_CANCEL);
    ask->state = MK_ASK_NONE;
    ask->again_ns =
        poll_now(p) + ((uint64_t)POLL_AGAIN_MS << mk_min(ask->tries, POLL_AGAIN_DOUBLINGS)) * MK_MS;
    ask->tries++;
}

/* Such errors name their member, so they count together by code and cause. */
static void poll_on_failure(struct mk_poll *p, unsigned member, int status,
                            const struct mk_fault *why)
{
    const enum mk_cause cause = mk_cause_of(status, why);
    size_t alike = 0;

    if (p->follows)
        (void)poll_steer(p, member, MK_STEER_CANCEL);
    p->asks[member].state = MK_ASK_FAILED;
    p->asks[member].status = status;
    p->asks[member].cause = cause;
    for (const struct mk_poll_ask *a = p->asks; a < p->asks + p->of->n_members; a++)
        alike += a->state == MK_ASK_FAILED && a->status == status && a->cause == cause;
    poll_note_said(p, member, why);
    if (alike >= p->of->to_forge && p->failure == 0)
        p->failure = status;
}

/* False: it is an answer to compare. */
static bool poll_on_error(struct mk_poll *p, unsigned member, const struct mk_outcome *o,
                          bool is_of_machine)
{
    struct mk_fault why;
    const int status =
        is_of_machine ? mk_outcome_fault(o, &why) : mk_outcome_runtime_fault(o, &why);

    if (status == 0)
        return false;
    if (mk_client_asks_again(o) ||
        (mk_fault_is_carried(&why) && mk_chooser_carried(&p->of->chooser))) {
        poll_note_said(p, member, &why);
        poll_ask_again(p, member);
    } else if (!is_of_machine || mk_cause_of(status, &why) == MK_CAUSE_RULE_FAILED) {
        poll_on_failure(p, member, status, &why);
    } else {
        return false;
    }
    return true;
}

static void poll_begin_following(struct mk_poll *p)
{
    poll_withdraw(p);
    p->follows = true;
    p->id = ++p->of->ids;
    for (struct mk_poll_ask *a = p->asks; a < p->asks + p->of->n_members; a++) {
        if (a->state != MK_ASK_FAILED)
            *a = (struct mk_poll_ask){
                .was_lost = a->was_lost, .is_recent = a->is_recent, .least_entry = a->least_entry};
    }
}

/* The owners can be told of a false answer only with its signature. */
static bool poll_lingers(const struct mk_poll *p)
{
    for (unsigned i = 0; i < p->of->n_members && poll_now(p) < p->linger_ns; i++) {
        if (p->asks[i].state == MK_ASK_OPEN && mk_votes_owes_signature(p, i))
            return true;
    }
    return false;
}

static size_t poll_count_voted(const struct mk_poll *p)
{
    size_t n = 0;

    for (unsigned i = 0; i < p->of->n_members; i++)
        n += p->asks[i].state == MK_ASK_VOTED;
    return n;
}

/* Earlier answers may differ from the new ones, which can still agree. */
static bool poll_awaits_repeat(const struct mk_poll *p)
{
    return p->has_repeated && poll_count_voted(p) < mk_votes_needed(p);
}

static void poll_count(struct mk_poll *p, const struct mk_poll_vote *v, struct mk_bytes outcome)
{
    const enum mk_poll_verdict verdict = mk_votes_add(p, v);

    if (verdict == MK_POLL_AGREED && !p->is_decided) {
        p->is_decided = true;
        p->winner = *v;
        p->linger_ns = poll_within_half(p, p->of->patience_ns);
        mk_buf_put(&p->outcome, outcome.p, outcome.n);
    }
    if (verdict == MK_POLL_DIFFERS)
        p->of->changing_ns = poll_now(p) + POLL_CHANGING_NS;
    if (p->is_decided || verdict == MK_POLL_NOT_DETERMINISTIC)
        mk_votes_report_dissent(p, v);
    if (p->is_decided && !poll_lingers(p))
        poll_conclude(p);
    else if (!p->is_decided && verdict == MK_POLL_NOT_DETERMINISTIC)
        poll_refuse(p);
    else if (verdict == MK_POLL_DIFFERS && !p->follows && !poll_awaits_repeat(p))
        poll_begin_following(p);
}

static void poll_on_vouch(struct mk_poll *p, struct mk_poll_member *m, struct mk_bytes pc,
                          struct mk_arena *arena)
{
    const unsigned member = (unsigned)(m - p->of->members);
    const struct mk_vouch *vouch = mk_decode_in(arena, &mk_vouch_type, pc);
    const struct mk_outcome *outcome =
        vouch != NULL ? mk_decode_in(arena, &mk_outcome_type, vouch->outcome) : NULL;
    struct mk_poll_ask *ask = &p->asks[member];
    struct mk_poll_vote v;

    if (outcome == NULL) {
        mk_poll_member_drop(m, MK_CLOSE_MALFORMED, "a malformed answer", /* lied= */ true);
        return;
    }
    p->is_slow |= ask->begun_ns != 0 && poll_now(p) >= ask->begun_ns + POLL_SLOW_NS;
    ask->begun_ns = 0;
    ask->has_begun = false;
    if (ask->is_missed) /* only its link was lost */
        p->pause_ns = 0;
    ask->is_missed = false;
    if (!mk_poll_members_count_for(p->of, vouch->epoch) || vouch->entry < ask->least_entry) {
        poll_ask_again(p, member);
        return;
    }
    if (poll_on_error(p, member, outcome, /* is_of_machine= */ true))
        return;
    v = (struct mk_poll_vote){member,         mk_hash(vouch->outcome), vouch->entry,
                              vouch->time_ms, vouch->needs_quorum,     vouch->signature};
    if (!mk_votes_verify(p, &v)) {
        mk_poll_member_drop(m, MK_CLOSE_CONFLICT, "an answer with an invalid signature",
                            /* lied= */ true);
        return;
    }
    mk_chooser_served(&p->of->chooser, &m->peer);
    if (!p->follows) {
        ask->state = MK_ASK_VOTED;
        ask->is_recent = !v.needs_quorum;
        ask->least_entry = v.needs_quorum ? 0 : v.entry;
    }
    poll_count(p, &v, vouch->outcome);
}

/* A liar could claim a run for ever. So as many members as may lie get only half the time left. */
static void poll_on_begun(struct mk_poll *p, struct mk_poll_ask *ask, struct mk_bytes step)
{
    struct mk_reader in = {step.p, step.n};
    const uint64_t claimed_ms = mk_read_varint(&in);
    const uint64_t ns = (mk_min(claimed_ms, POLL_RUN_MAX_MS) + POLL_RUN_GRACE_MS) * MK_MS;
    const bool was_quick = mk_read_u8(&in) != 0;
    size_t running = 1;

    ask->has_begun = true;
    if (ask->begun_ns != 0 || ask->is_deferred)
        return;
    for (const struct mk_poll_ask *a = p->asks; a < p->asks + p->of->n_members; a++)
        running += a->state == MK_ASK_OPEN && a->begun_ns != 0;
    ask->begun_ns = poll_now(p);
    ask->until_ns =
        was_quick || running < p->of->to_forge ? poll_within_half(p, ns) : poll_now(p) + ns;
}

static struct mk_poll *polls_find(const struct mk_polls *s, uint64_t id)
{
    mk_list_each_of (struct mk_poll, p, &s->all, node) {
        if (p->id == id)
            return p;
    }
    return NULL;
}

static void poll_on_waiting(struct mk_poll *p, unsigned member, const struct mk_outcome *o)
{
    const struct mk_fault why = mk_exec_waiting_fault(o);

    if (!p->asks[member].is_deferred || p->said.text[0] == '\0')
        poll_note_said(p, member, &why);
    if (mk_fault_is_carried(&why))
        (void)mk_chooser_carried(&p->of->chooser);
}

void mk_polls_receive(struct mk_poll_member *m, const struct mk_exec_answer *a)
{
    struct mk_polls *s = m->of;
    const unsigned member = (unsigned)(m - s->members);
    struct mk_poll *p = polls_find(s, a->id);
    struct mk_arena arena = {0};

    if (p == NULL || p->asks[member].state != MK_ASK_OPEN)
        return;
    mk_polls_wake(s);
    if (a->step == 0)
        poll_on_waiting(p, member, &a->outcome);
    else if (a->step == MK_EXEC_STEP_BEGUN)
        poll_on_begun(p, &p->asks[member], a->outcome.answer);
    else if (a->step == MK_EXEC_STEP_VOUCH)
        poll_on_vouch(p, m, a->outcome.answer, &arena);
    else if (a->step != 1 || !poll_on_error(p, member, &a->outcome, /* is_of_machine= */ false))
        mk_poll_member_drop(m, MK_CLOSE_MALFORMED, "an unsolicited answer", /* lied= */ true);
    mk_arena_done(&arena);
}

/* The query may have crashed that member, and must not do so with all the others. A liar could be
 * lost again and again, so each member causes one pause. */
static void poll_count_loss(struct mk_poll *p, unsigned member)
{
    size_t lost = 0;

    if (!p->asks[member].was_lost)
        p->pause_ns = poll_within_half(p, POLL_LOSS_PAUSE_NS);
    p->asks[member].was_lost = p->asks[member].is_missed = true;
    for (unsigned i = 0; i < p->of->n_members; i++)
        lost += p->asks[i].is_missed;
    if (lost >= mk_max(p->of->to_forge, 2) && p->failure == 0 && p->votes.n == 0)
        p->failure =
            mk_fault_for(&p->said, MK_EREFUSED, MK_CAUSE_RULE_FAILED, MK_QUERY_LOST_TEXT " %.16s",
                         MK_HEX(&p->of->members[member].peer));
}

void mk_polls_lose(struct mk_poll_member *m)
{
    const unsigned member = (unsigned)(m - m->of->members);

    mk_list_each_of (struct mk_poll, p, &m->of->all, node) {
        if (p->asks[member].state != MK_ASK_OPEN)
            continue;
        if (p->asks[member].has_begun)
            poll_count_loss(p, member);
        p->asks[member].state = MK_ASK_NONE;
    }
    mk_polls_wake(m->of);
}

/* --- asking ----------------------------------------------------------------------------------- */

static bool poll_awaits_turn(const struct mk_poll *p, unsigned member)
{
    return p->asks[member].is_deferred && p->of->members[member].defers;
}

/* Is it asked, and neither late nor done? */
static bool poll_is_pending(const struct mk_poll *p, unsigned member)
{
    return p->asks[member].state == MK_ASK_OPEN &&
           (poll_awaits_turn(p, member) || poll_now(p) < p->asks[member].until_ns);
}

static bool poll_may_be_running(const struct mk_poll *p)
{
    for (unsigned i = 0; i < p->of->n_members; i++) {
        if (poll_is_pending(p, i) && !p->asks[i].is_deferred)
            return true;
    }
    return poll_now(p) < p->pause_ns;
}

/* A member that is asked again waits only for the rest of the time. */
static bool poll_send(const struct mk_poll *p, struct mk_poll_member *m,
                      const struct mk_exec_request *poll)
{
    const uint64_t wait_ms = mk_sub_sat(p->await_ns, poll_now(p)) / MK_MS;
    const struct mk_exec_request await = {
        mk_exec_request_Await,
        .u.await = {p->id,
                    (uint32_t)wait_ms,
                    {(const void *)p->awaited.p, p->awaited.n / sizeof(struct mk_read_version)},
                    p->after_entry}};

    return mk_poll_member_send(m, wait_ms > 0 ? &await : poll);
}

static bool poll_ask(struct mk_poll *p, unsigned member)
{
    struct mk_poll_member *m = &p->of->members[member];
    struct mk_poll_ask *ask = &p->asks[member];
    const bool defers = !p->follows && !ask->is_recent && poll_may_be_running(p);
    const bool signs = p->o.with_proof || (p->follows && !p->o.begins_read);
    const struct mk_exec_request r = {
        mk_exec_request_Poll,
        .u.poll = {p->id,
                   (uint8_t)((signs ? MK_POLL_SIGN : 0) | (p->follows ? MK_POLL_FOLLOW : 0) |
                             (defers ? MK_POLL_DEFER : 0) | (p->is_slow ? MK_POLL_SLOW : 0) |
                             (ask->is_missed ? MK_POLL_AGAIN : 0) |
                             (ask->is_recent ? MK_POLL_RECENT : 0)),
                   mk_buf_bytes(&p->query)}};

    if (ask->state != MK_ASK_NONE || poll_now(p) < ask->again_ns || !mk_poll_member_connect(m) ||
        !poll_send(p, m, &r))
        return false;
    ask->state = MK_ASK_OPEN;
    ask->is_deferred = defers;
    ask->is_recent = ask->has_begun = false;
    ask->begun_ns = 0;
    ask->until_ns = poll_within_half(p, p->of->patience_ns);
    p->was_sent = true;
    return true;
}

/* The last member runs the query a round trip after the others, and a changing answer is another
 * one by then. So they run it again at the same time, which has not harmed them before. */
static void poll_repeat_with_last(struct mk_poll *p)
{
    if (p->has_repeated || p->is_slow || poll_now(p) >= p->of->changing_ns ||
        poll_count_voted(p) + 1 != mk_votes_needed(p))
        return;
    for (unsigned i = 0; i < p->of->n_members; i++) {
        if (p->asks[i].state != MK_ASK_VOTED || !p->asks[i].is_recent)
            continue;
        p->asks[i].state = MK_ASK_NONE;
        if (poll_ask(p, i))
            p->has_repeated = true;
        else
            p->asks[i].state = MK_ASK_VOTED;
    }
}

static void poll_give_turn(struct mk_poll *p)
{
    for (unsigned i = 0; i < p->of->n_members && !poll_may_be_running(p); i++) {
        const unsigned member = p->of->order[i];
        struct mk_poll_ask *ask = &p->asks[member];

        if (ask->state != MK_ASK_OPEN || !poll_awaits_turn(p, member) ||
            !poll_steer(p, member, MK_STEER_RUN))
            continue;
        ask->is_deferred = false;
        ask->until_ns = poll_within_half(p, p->of->patience_ns);
        poll_repeat_with_last(p);
    }
}

/* Returns whether an answer is still expected in time. */
static bool poll_ask_more(struct mk_poll *p)
{
    const struct mk_polls *s = p->of;
    const size_t wanted = p->follows ? s->n_members : mk_votes_needed(p);
    size_t pending = 0, voted;

    poll_give_turn(p);
    voted = poll_count_voted(p);
    for (unsigned i = 0; i < s->n_members; i++)
        pending += poll_is_pending(p, i);
    for (unsigned i = 0; i < s->n_members && pending + voted < wanted; i++)
        pending += poll_ask(p, s->order[i]);
    for (unsigned i = 0; i < s->n_members; i++)
        pending += p->asks[i].is_missed && poll_ask(p, i);
    return pending > 0;
}

/* When it needs its next turn, unless a message comes. */
static uint64_t poll_deadline_ns(const struct mk_poll *p)
{
    uint64_t times[MK_ROSTER_MAX + 2] = {p->pause_ns, p->linger_ns};
    uint64_t next = p->deadline_ns;

    for (unsigned i = 0; i < p->of->n_members; i++)
        times[2 + i] = p->asks[i].state == MK_ASK_OPEN ? p->asks[i].until_ns : p->asks[i].again_ns;
    for (size_t i = 0; i < 2 + p->of->n_members; i++)
        next = times[i] > poll_now(p) ? mk_min(next, times[i]) : next;
    return next;
}

/* Returns its next deadline; UINT64_MAX: it has ended. */
static uint64_t poll_advance(struct mk_poll *p)
{
    /* A faulty member and an honest one that is behind must not refuse an admitted reader. */
    const bool asks_on = p->failure == 0 || mk_fault_is_gated(&p->said);

    if (p->is_decided && !poll_lingers(p))
        poll_conclude(p);
    else if (poll_now(p) >= p->deadline_ns)
        poll_expire(p);
    else if (!p->is_decided && !(asks_on && poll_ask_more(p)) && p->failure != 0)
        poll_fail(p, p->failure, &p->said);
    else
        return poll_deadline_ns(p);
    return UINT64_MAX;
}

/* --- all polls -------------------------------------------------------------------------------- */

/* Votes count within one roster. */
static void polls_restart(struct mk_polls *s)
{
    mk_list_each_of (struct mk_poll, p, &s->all, node) {
        p->id = ++s->ids;
        p->follows = p->o.begins_read;
        p->is_decided = p->has_repeated = false;
        p->failure = 0;
        p->said = (struct mk_fault){""};
        memset(p->asks, 0, sizeof p->asks);
        mk_buf_clear(&p->votes);
        mk_buf_clear(&p->outcome);
    }
}

/* Callbacks may begin further polls, which are left alone, and may close the client. */
static void polls_fail_all(struct mk_polls *s, int status, const struct mk_fault *fault)
{
    const struct mk_client *c = s->client;

    for (unsigned n = s->n; n > 0 && c->polls == s && !mk_list_empty(&s->all); n--)
        poll_fail(mk_container_of(s->all.next, struct mk_poll, node), status, fault);
}

/* A callback may cancel any poll, so each is taken from a list of those that are still due. */
static uint64_t polls_advance_each(struct mk_polls *s)
{
    const struct mk_client *c = s->client;
    uint64_t next = UINT64_MAX;
    struct mk_list *at;

    mk_list_each_of (struct mk_poll, p, &s->all, node)
        mk_list_add_tail(&s->due, &p->due);
    while (c->polls == s && (at = mk_list_pop(&s->due)) != NULL) {
        const uint64_t due_ns = poll_advance(mk_container_of(at, struct mk_poll, due));

        next = mk_min(next, due_ns);
    }
    return next;
}

static void polls_advance(struct mk_polls *s)
{
    struct mk_client *c = s->client;
    struct mk_fault fault = {MK_CARRY_RULE};
    uint64_t next;

    mk_timer_stop(&s->timer);
    if (s->n == 0)
        return;
    if (c->stays) {
        mk_fault_set_carried(&fault);
        polls_fail_all(s, MK_ERETIRED, &fault);
        return;
    }
    if (mk_poll_members_refresh(s))
        polls_restart(s);
    next = polls_advance_each(s);
    if (c->polls != s || s->n == 0)
        return;
    if (mk_poll_members_are_hopeless(s))
        polls_fail_all(s, mk_chooser_why(&s->chooser, &fault), &fault);
    else if (next != UINT64_MAX)
        mk_timer_start(c->env, &s->timer, mk_min(next, mk_poll_members_retry_ns(s)));
}

static void polls_task_cb(struct mk_task *t)
{
    struct mk_polls *s = mk_container_of(t, struct mk_polls, task);
    struct mk_client *c = s->client;

    mk_client_enter(c);
    polls_advance(s);
    mk_client_leave(c);
}

static void polls_timer_cb(struct mk_timer *t)
{
    polls_task_cb(&mk_container_of(t, struct mk_polls, timer)->task);
}

static void polls_init_chooser(struct mk_polls *s)
{
    struct mk_client *c = s->client;

    mk_chooser_init(&s->chooser, c->env, c->net, c->memory, &c->component, c->chooser.report,
                    &s->task);
}

static struct mk_polls *polls_of(struct mk_client *c)
{
    struct mk_polls *s = c->polls;

    if (s != NULL)
        return s;
    s = c->polls = mk_alloc(sizeof *s);
    s->client = c;
    s->task.cb = polls_task_cb;
    s->timer.cb = polls_timer_cb;
    mk_list_init(&s->all);
    mk_list_init(&s->due);
    mk_list_init(&s->kept);
    polls_init_chooser(s);
    return s;
}

static void poll_await(struct mk_poll *p, const struct mk_read_change *change)
{
    const uint64_t wait_ns = mk_min(change->wait_ms, MK_READ_WAIT_MAX_MS) * MK_MS;

    MK_ASSERT(p->o.begins_read && !p->o.with_proof);
    mk_buf_put(&p->awaited, change->versions.v, change->versions.n * sizeof *change->versions.v);
    p->after_entry = change->after_entry;
    p->await_ns = p->began_ns + wait_ns;
    p->deadline_ns += wait_ns;
    p->o.change = NULL;
}

int mk_client_poll(struct mk_client *c, struct mk_polling *user, struct mk_bytes query,
                   const struct mk_poll_options *o)
{
    struct mk_polls *s;
    struct mk_poll *p;

    if (c->closed)
        return MK_ECLOSED;
    if (query.n > MK_COMMAND_MAX)
        return MK_ELIMIT;
    s = polls_of(c);
    if (s->n >= MK_CALLS_MAX)
        return MK_EFULL;
    if (s->n == 0)
        mk_chooser_forgive_unenrolled(&s->chooser);
    p = mk_alloc(sizeof *p);
    p->of = s;
    p->user = user;
    p->o = *o;
    p->id = ++s->ids;
    p->follows = o->begins_read;
    p->began_ns = mk_clock(c->env); /* a callback may have taken long */
    p->deadline_ns = p->began_ns + o->timeout_ms * MK_MS;
    if (o->change != NULL)
        poll_await(p, o->change);
    mk_buf_put(&p->query, query.p, query.n);
    mk_list_init(&p->due);
    mk_list_add_tail(&s->all, &p->node);
    s->n++;
    user->impl = p;
    mk_polls_wake(s);
    return 0;
}

void mk_client_cancel_poll(struct mk_polling *user)
{
    struct mk_poll *p = user->impl;

    user->impl = NULL;
    poll_detach(p);
    poll_free(p);
}

void mk_client_release(struct mk_client *c, const struct mk_id *transaction)
{
    const struct mk_exec_request r = {mk_exec_request_Steer,
                                      .u.steer = {0, MK_STEER_RELEASE, {true, *transaction}}};
    struct poll_kept *k = c->polls != NULL ? polls_find_kept(c->polls, transaction) : NULL;

    if (k == NULL || --k->n > 0)
        return;
    mk_list_del(&k->node);
    mk_free(k);
    mk_lookups_release(c, transaction);
    for (unsigned i = 0; i < c->polls->n_members; i++)
        (void)mk_poll_member_send(&c->polls->members[i], &r);
}

bool mk_polls_are_open(const struct mk_client *c)
{
    return c->polls != NULL && c->polls->n > 0;
}

void mk_polls_look_again(struct mk_client *c)
{
    if (mk_polls_are_open(c))
        mk_polls_wake(c->polls);
}

void mk_polls_inherit(struct mk_client *c)
{
    struct mk_polls *s = c->polls;

    if (s == NULL)
        return;
    mk_poll_members_close(s);
    mk_chooser_done(&s->chooser);
    polls_init_chooser(s);
    mk_polls_wake(s);
}

void mk_polls_close(struct mk_client *c)
{
    struct mk_polls *s = c->polls;
    struct mk_fault fault;

    if (s == NULL)
        return;
    mk_poll_members_close(s);
    polls_fail_all(s, mk_fault(&fault, MK_ECANCELED, "%s", mk_strerror(MK_ECANCELED)), &fault);
    mk_chooser_done(&s->chooser);
    mk_later_cancel(&s->task);
    mk_timer_stop(&s->timer);
    mk_list_each_of (struct poll_kept, k, &s->kept, node)
        mk_free(k);
    c->polls = NULL;
    mk_free(s);
}
