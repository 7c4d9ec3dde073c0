/* answers.c - what a client makes of a member's answers.
 *
 * No certified outcome is reported before the proofs add up; a member whose proofs do not is
 * dropped by name, and the call goes to another. A refusal cannot be proven, unless commands are
 * signed (signing.c). refusals.c decides when an unproven one ends a call. */
#include "reader/direct.h"
#include "reader/proof.h"

#include "base/planted.h"

#include <internal/apply.h>
#include <internal/cause.h>
#include <internal/outcome.h>

#include <stdio.h>
#include <string.h>

#define ANSWERS_AGAIN_MS 50u /* "ask again": first after, doubling */
#define AGAIN_MAX_MS 1000u
#define MOVE_MS 1000u /* between two moves to whom a member calls the leader */

static struct mk_client_call *answers_call_find(struct mk_client *c, uint64_t id)
{
    mk_list_each_of (struct mk_client_call, k, &c->calls, node) {
        if (k->id == id)
            return k;
    }
    return NULL;
}

static void answers_call_again(struct mk_client_call *k, int status, const struct mk_fault *said)
{
    uint64_t wait = ANSWERS_AGAIN_MS << (k->tries < 5 ? k->tries : 5);

    if (k->receipt != NULL) /* of an outcome that does not end the call */
        k->receipt->is_set = false;
    k->last = status;
    k->tries++;
    k->put_off++;
    k->with_member = false;
    k->again_ns = mk_now(k->client->env) + (wait < AGAIN_MAX_MS ? wait : AGAIN_MAX_MS) * MK_MS;
    k->said = *said;
    mk_client_wake(k->client);
}

void mk_client_ask_for_receipt(struct mk_client_call *k)
{
    k->certified = true;
    k->id = ++k->client->ids;
    k->with_member = false;
    k->again_ns = 0;
    mk_client_wake(k->client);
}

static bool answers_is_again(int status)
{
    return status == MK_ETIMEDOUT || status == MK_ENOTLEADER || status == MK_EFULL ||
           status == MK_ENOMAJORITY || status == MK_ECANCELED;
}

bool mk_client_asks_again(const struct mk_outcome *o)
{
    return answers_is_again(-(int)o->status);
}

static bool answers_is_carried(const struct mk_client_call *k, int status,
                               const struct mk_fault *why)
{
    return status != 0 && mk_fault_is_carried(why) &&
           status == (mk_fault_is_gated(why) ? MK_EREFUSED : MK_ERETIRED) &&
           mk_chooser_carried(&k->client->chooser);
}

/* The replicated refusal cannot say why a rule did not finish. */
static void answers_add_limit(const struct mk_client_call *k, int status, struct mk_fault *io)
{
    const enum mk_cause cause = mk_fault_cause(io);

    if (cause == MK_CAUSE_RULE_FAILED && k->limit != NULL)
        mk_fault_from(io, status, io, "%s; on member %.16s it %s", io->text, MK_HEX(&k->stopped_on),
                      k->limit);
    else if (cause == MK_CAUSE_PAUSED && k->limit != NULL)
        mk_fault_from(io, status, io, "%s; the last such command %s; see `coalition status`",
                      io->text, k->limit);
    else if (cause == MK_CAUSE_PAUSED)
        mk_fault_from(io, status, io, "%s; `coalition status` says why", io->text);
}

static void answers_call_answer(struct mk_client_call *k, const struct mk_outcome *o)
{
    struct mk_fault fault;
    const int status = mk_outcome_fault(o, &fault);

    if (status == 0) {
        mk_client_call_end(k, 0, o, NULL);
        return;
    }
    if (answers_is_carried(k, status, &fault)) {
        k->retired = status == MK_ERETIRED; /* a clause refuses before the session is asked */
        if (k->is_signed)
            k->id = ++k->client->ids;
        answers_call_again(k, status, &fault);
        return;
    }
    if (k->absent.n > 0 && mk_fault_cause(&fault) == MK_CAUSE_NO_ROOM)
        mk_fault_from(&fault, status, &fault, "%s%.*s", fault.text, (int)k->absent.n,
                      (const char *)k->absent.p);
    answers_add_limit(k, status, &fault);
    if (mk_fault_is_carried(&fault))
        mk_chooser_advise(&k->client->chooser, &fault);
    k->is_answered = true;
    mk_client_call_end(k, status, NULL, &fault);
}

/* The committee may have taken the trust since the call began. A command that was in the log by
 * then gets MK_ENOTSUP without the chain of rosters; the member sends that when asked again. */
static bool answers_learn_to_sign(struct mk_client *c, int status, const struct mk_fault *why)
{
    if (mk_cause_of(status, why) != MK_CAUSE_UNSIGNED)
        return false;
    c->component.trust = mk_trust_join(&c->component.trust, mk_reader_trust(c->memory));
    return c->component.trust.rule != MK_TRUST_ALL || status == MK_ENOTSUP;
}

static void answers_ask_another(struct mk_client_call *k, int status, const struct mk_fault *why)
{
    struct mk_client *c = k->client;

    answers_call_again(k, status, why);
    snprintf(c->turned_away, sizeof c->turned_away, "%.*s", (int)sizeof c->turned_away - 1,
             why->text);
}

/* A member cannot tell that it lacks the command that has just enrolled this key. */
static bool answers_may_be_enrolled(struct mk_client_call *k, int status,
                                    const struct mk_fault *why)
{
    if (status != MK_EREFUSED || k->is_signed || !mk_fault_is_gated(why) ||
        mk_fault_cause(why) != MK_CAUSE_NOT_ENROLLED)
        return false;
    return !mk_signing_turned_away(k, status) || mk_refusals_asks_on(k);
}

void mk_client_conclude(struct mk_client_call *k, const struct mk_outcome *o)
{
    struct mk_fault why;
    const int status = mk_outcome_fault(o, &why);

    if (answers_is_again(status) || answers_learn_to_sign(k->client, status, &why)) {
        answers_call_again(k, status, &why);
    } else if (answers_may_be_enrolled(k, status, &why)) {
        answers_ask_another(k, status, &why);
    } else if (status == MK_EUNKNOWN && k->session != NULL && k->session->number > 1 &&
               k->place == NULL && mk_fault_cause(&why) == MK_CAUSE_EXPIRED) {
        mk_client_session_replace(k);
        mk_client_wake(k->client);
    } else if (status != 0 || !k->certified || o->commits.n == 0) {
        answers_call_answer(k, o); /* else step two comes */
    }
}

/* The outcome of a signed command. Only a receipt is reason to sign it again with a later end, or
 * to report a refusal: the member could still log the command. */
static void answers_on_applied(struct mk_client_call *k, const struct mk_outcome *o, bool proven)
{
    struct mk_fault why;
    const int status = mk_outcome_fault(o, &why);

    k->may_be_held &= !proven;
    k->holders = proven ? 0 : k->holders;
    if (k->cancels) {
        mk_refusals_on_receipt(k, o);
    } else if (status == MK_ETIMEDOUT && mk_fault_cause(&why) == MK_CAUSE_EXPIRED) {
        k->end_ms = proven ? 0 : k->end_ms;
        mk_client_ask_for_receipt(k);
        answers_call_again(k, MK_ETIMEDOUT, &why);
    } else if (o->status != 0 && !proven && !MK_PLANTED(EARLY_REFUSAL)) {
        mk_client_ask_for_receipt(k);
    } else {
        if (!k->barrier)
            mk_writer_time_confirm(k->client);
        answers_call_answer(k, o);
    }
}

void mk_client_on_receipt(struct mk_client_call *k, const struct mk_outcome *o)
{
    answers_on_applied(k, o, /* proven= */ true);
}

/* That is one member's word, so the next is asked, once this one's other answers are read. */
static void answers_on_turned_away(struct mk_client_call *k, const struct mk_outcome *o)
{
    struct mk_client *c = k->client;
    struct mk_fault why;
    const int status = mk_outcome_runtime_fault(o, &why);

    if (status == MK_EUNKNOWN)
        mk_writer_time_forget(c);
    if (!answers_is_again(status) && !answers_is_carried(k, status, &why) &&
        mk_signing_turned_away(k, status) && !(status == MK_EREFUSED && mk_refusals_asks_on(k))) {
        mk_refusals_confirm(k, status, &why);
        return;
    }
    if (answers_is_again(status))
        answers_call_again(k, status, &why);
    else
        answers_ask_another(k, status, &why);
}

/* k may be NULL. */
static void answers_on_bad_proof(struct mk_client *c, struct mk_client_call *k, int rv,
                                 const struct mk_fault *fault)
{
    if (rv == MK_ESIGNATURE)
        mk_client_drop_member(c, MK_CLOSE_CONFLICT, fault->text, /* lied= */ true);
    else if (rv == MK_ENOTFOUND || k == NULL)
        mk_client_drop_member(c, MK_CLOSE_NONE, fault->text, /* lied= */ false);
    else
        mk_client_call_end(k, rv, NULL, fault);
}

static int answers_check_commits(struct mk_client *c, const struct mk_exec_answer *a,
                                 struct mk_fault *reterr)
{
    if (a->step == MK_EXEC_STEP_SHARED)
        return mk_commit_proofs_cover(c->memory, &c->proven, &a->outcome, reterr);
    if (a->proofs.n == 0 && c->pieces.commits.n > 0)
        return mk_proof_pieces_cover(c->memory, &c->pieces, &a->outcome, reterr);
    return mk_commit_proofs_learn(c->memory, &c->proven, &a->outcome, &a->proofs, reterr);
}

static void answers_on_certified(struct mk_client *c, struct mk_client_call *k,
                                 const struct mk_exec_answer *a)
{
    struct mk_fault fault;
    int rv = k->is_signed && !MK_PLANTED(UNPROVEN_ANSWER)
                 ? mk_signing_check(k, &c->receipts, &a->outcome, &fault)
                 : 0;

    if (rv == 0 && k->barrier && a->outcome.status == 0 && a->outcome.commits.n != 1)
        rv = mk_fault(&fault, MK_ESIGNATURE, "a barrier that names no commit");
    if (rv == 0)
        rv = k->is_signed ? mk_signing_check_heads(c, &a->outcome, &fault)
                          : answers_check_commits(c, a, &fault);
    if (rv != 0 && k->receipt != NULL)
        k->receipt->is_set = false;
    if (rv != 0)
        answers_on_bad_proof(c, k, rv, &fault);
    else if (k->is_signed)
        answers_on_applied(k, &a->outcome, /* proven= */ true);
    else
        mk_client_call_end(k, 0, &a->outcome, NULL);
}

/* After a failure the answers that rest on it must not be taken for lies. */
static void answers_on_proof(struct mk_client *c, struct mk_client_call *k,
                             const struct mk_commit_proofs *proofs)
{
    struct mk_commit_proof known = proofs->n == 1 ? proofs->v[0] : (struct mk_commit_proof){0};
    /* After a direct write, the same head comes again with other signatures. */
    const bool is_known = k == NULL && c->direct != NULL && proofs->n == 1 &&
                          mk_direct_use_verified(c, &known.certificate);
    struct mk_fault fault;
    const int rv = mk_signing_learn(
        c, &c->receipts, is_known ? &(struct mk_commit_proofs){&known, 1} : proofs, &fault);

    if (rv != 0)
        answers_on_bad_proof(c, NULL, rv, &fault);
    if (rv == MK_ECONFLICT && k != NULL)
        mk_client_call_end(k, rv, NULL, &fault);
}

static void answers_on_piece(struct mk_client *c, const struct mk_commit_proofs *proofs)
{
    struct mk_fault fault;
    const int rv = proofs->n == 1
                       ? mk_proof_pieces_add(c->memory, &c->pieces, &proofs->v[0], &fault)
                       : mk_fault(&fault, MK_ESIGNATURE, "a piece that is not one proof");

    if (rv != 0)
        answers_on_bad_proof(c, NULL, rv, &fault);
}

/* The chain of rosters, link by link. */
static void answers_on_change(struct mk_client *c, struct mk_bytes pc)
{
    struct mk_roster_change change;
    struct mk_arena arena = {0};
    struct mk_fault fault;
    int rv = mk_decode(&change, &mk_roster_change_type, pc, &arena, &fault);

    if (rv == 0)
        rv = mk_reader_learn(c->memory, &change, &fault);
    if (rv != 0)
        mk_client_drop_member(c, MK_CLOSE_CONFLICT, fault.text, /* lied= */ true);
    mk_arena_done(&arena);
}

/* Two liars could send a call to each other for ever, so it follows such advice only once. */
static bool answers_has_moved(const struct mk_client *c)
{
    const struct mk_client_call *oldest;

    if (c->component.trust.rule == MK_TRUST_ALL || c->n_calls == 0)
        return false;
    oldest = mk_container_of(c->calls.next, struct mk_client_call, node);
    return oldest->overdue > 0 || oldest->began_ns < c->moved_ns;
}

/* The member passes our commands on, and names the leader. Members that disagree about who leads do
 * not send us round faster than MOVE_MS. */
static void answers_on_leader(struct mk_client *c, struct mk_bytes to)
{
    if (to.n != sizeof c->leader.b || answers_has_moved(c) ||
        (c->moved_ns != 0 && mk_now(c->env) < c->moved_ns + MOVE_MS * MK_MS))
        return;
    memcpy(c->leader.b, to.p, sizeof c->leader.b);
    c->moving = !mk_peer_eq(&c->leader, &c->peer);
    mk_client_move(c);
}

/* Nothing else answers a Time request: the command has not been signed yet. */
static void answers_on_time(struct mk_client_call *k, const struct mk_exec_answer *a)
{
    struct mk_fault why;
    const int status = mk_outcome_runtime_fault(&a->outcome, &why);

    if (!k->asks_time || a->step != MK_EXEC_STEP_TIME)
        return;
    /* A client that cannot follow sends its command, and so gets the usual refusal. */
    if (answers_is_carried(k, status, &why)) {
        answers_call_again(k, MK_ERETIRED, &why);
    } else if (status == 0 || status == MK_ERETIRED) {
        mk_refusals_note_taken(k->client);
        mk_writer_time_answered(k, mk_str_is(a->outcome.rule, MK_TIME_PROVEN));
    } else if (status == MK_EREFUSED) {
        mk_chooser_served(&k->client->chooser, &k->client->peer);
        answers_on_turned_away(k, &a->outcome);
    } else {
        answers_call_again(k, MK_ETIMEDOUT, &why);
    }
}

/* Ids, not text: a member must not be able to add its own words to a proven refusal. */
static void answers_on_absent(struct mk_client_call *k, struct mk_bytes ids)
{
    const struct mk_peer *peers = (const void *)ids.p;
    const size_t n = mk_min(ids.n / sizeof *peers, MK_ROSTER_MAX);

    mk_buf_clear(&k->absent);
    for (size_t i = 0; i < n; i++)
        mk_buf_printf(&k->absent, "; member %.16s is absent", MK_HEX(&peers[i]));
}

/* A number and an id, for the same reason. */
void mk_client_on_limit(struct mk_client_call *k, struct mk_bytes said)
{
    static const char *const texts[] = {
        [MK_RUN_TIME] = "reached its time limit, so give a command less to do",
        [MK_RUN_MEMORY] = "reached its memory limit, so give a command less to do",
        [MK_RUN_STACK] = "reached its stack limit",
        [MK_RUN_CRASH] = "crashed",
        [MK_RUN_HALT] = "could not run",
        [MK_RUN_FUEL] = "ran out of fuel, so give a command less to do, or the module more fuel"};

    if (said.n != 1 + sizeof k->stopped_on.b || said.p[0] >= MK_COUNT(texts))
        return;
    k->limit = texts[said.p[0]];
    memcpy(k->stopped_on.b, said.p + 1, sizeof k->stopped_on.b);
}

static void answers_on_begun(struct mk_client *c, struct mk_client_call *k,
                             const struct mk_outcome *o)
{
    c->begun = k;
    mk_begun_note(k, &c->peer, o->answer);
}

static void answers_on_waiting(struct mk_client_call *k, const struct mk_outcome *o)
{
    k->said = mk_exec_waiting_fault(o);
    if (mk_fault_is_carried(&k->said))
        (void)mk_chooser_carried(&k->client->chooser);
}

void mk_client_answer(struct mk_client *c, const struct mk_exec_answer *a)
{
    struct mk_client_call *k = answers_call_find(c, a->id);

    c->heard_ns = mk_now(c->env);
    if (a->step == MK_EXEC_STEP_LEADER) {
        mk_refusals_note_taken(c);
        answers_on_leader(c, a->outcome.answer);
        return;
    }
    if (a->step == 3) {
        answers_on_change(c, a->outcome.answer);
        return;
    }
    if (a->step == MK_EXEC_STEP_PROOF) {
        answers_on_proof(c, k, &a->proofs);
        return;
    }
    if (a->step == MK_EXEC_STEP_SIGNED) {
        mk_refusals_note_taken(c);
        mk_chooser_served(&c->chooser, &c->peer);
        mk_direct_signed(c, &c->peer, a);
        return;
    }
    if (a->step == MK_EXEC_STEP_PIECE) {
        answers_on_piece(c, &a->proofs);
        return;
    }
    if (k == NULL ||
        !k->with_member) { /* timed out here meanwhile, or answered by another member */
        if (a->step == 2 && (a->proofs.n > 0 || c->pieces.commits.n > 0))
            (void)answers_check_commits(c, a, NULL); /* later answers may share its proofs */
        return;
    }
    if (k->asks_time || a->step == MK_EXEC_STEP_TIME) {
        answers_on_time(k, a);
        return;
    }
    if (a->step == MK_EXEC_STEP_ABSENT) {
        answers_on_absent(k, a->outcome.answer);
        return;
    }
    if (a->step == MK_EXEC_STEP_LIMIT) {
        mk_client_on_limit(k, a->outcome.answer);
        return;
    }
    mk_refusals_note_answer(k, a);
    mk_chooser_served(&c->chooser, &c->peer);
    if (a->step != 0 && !answers_is_again(-(int)a->outcome.status)) {
        c->answered_ns = c->heard_ns;
        c->stuck = 0;
    } else if (a->step == 0 && a->outcome.answer.n > 0 &&
               a->outcome.answer.p[0] == MK_EXEC_IN_TIME) {
        c->answered_ns = c->heard_ns;
    }
    if (c->moving)
        mk_client_wake(c);
    if (a->step == 1)
        mk_begun_release(k);
    if (a->step == MK_EXEC_STEP_BEGUN && k->query && c->begun == NULL)
        answers_on_begun(c, k, &a->outcome);
    else if (a->step == 0)
        answers_on_waiting(k, &a->outcome);
    else if (a->step == 1 && !k->is_signed)
        mk_client_conclude(k, &a->outcome);
    else if (a->step == 1 && !k->certified)
        answers_on_applied(k, &a->outcome, /* proven= */ false);
    else if (a->step == MK_EXEC_STEP_TURNED_AWAY && k->is_signed && a->outcome.status != 0)
        answers_on_turned_away(k, &a->outcome);
    else if ((a->step == 2 || a->step == MK_EXEC_STEP_SHARED) && k->certified &&
             (k->is_signed || a->outcome.status == 0))
        answers_on_certified(c, k, a);
    else if (a->step != 1)
        mk_client_drop_member(c, MK_CLOSE_MALFORMED, "an unsolicited answer",
                              /* lied= */ true);
}
