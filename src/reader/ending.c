/* ending.c - how a client's call ends: its status, and whether its command may be applied. */
#include "reader/client_int.h"

#include <internal/cause.h>
#include <internal/series.h>
#include <internal/unsent.h>

#define UNKNOWN_OUTCOME "; unknown whether it was committed"

/* Where members may lie, one could hold up reads by naming commits in the answer to a query. */
static void ending_record(const struct mk_client_call *k, const struct mk_commit_ref *commit)
{
    const struct mk_client *c = k->client;

    if (!k->query || c->component.trust.rule == MK_TRUST_ALL)
        mk_acks_record(c->component.acks, c->env, &commit->surface, commit->index, k->began_ns);
}

/* Members may only have been asked for the time, which comes before a command is signed. */
static bool ending_has_left(const struct mk_client_call *k)
{
    return k->exposed || k->inherited || k->is_signed;
}

/* Every failure gets its effect here, since its cause may have been passed on from elsewhere. */
static void ending_state_effect(const struct mk_client_call *k, struct mk_fault *io)
{
    if (k->query || k->barrier || !ending_has_left(k))
        mk_fault_set_effect(io, MK_EFFECT_NONE);
    else if (!k->is_answered)
        mk_fault_set_effect(io, MK_EFFECT_UNKNOWN);
}

/* Returns the status to report, which is that of an unknown outcome if another copy of the command
 * may be applied. *ret_known: the session can be used again. */
static int ending_settle_failure(struct mk_client_call *k, bool *ret_known, int status,
                                 struct mk_fault *io)
{
    const int given = status;
    /* A clause refuses before the number reaches the group, which may therefore lack the session.
     */
    bool known = (status == MK_EREFUSED && !mk_fault_is_gated(io)) || status == MK_ESTALE ||
                 status == MK_ERETIRED;
    const bool is_of_members = status == MK_EREFUSED && (!known || k->session == NULL);

    /* The successor's ACL refuses a writer before its session could tell what became of it. */
    if (k->inherited && is_of_members) {
        status =
            mk_fault_from(io, MK_EUNKNOWN, io,
                          "%.300s; unknown whether the previous deployment committed it", io->text);
    } else if (k->may_be_held && is_of_members) {
        mk_fault_add_suffix(io, UNKNOWN_OUTCOME);
        status = MK_ETIMEDOUT;
        known = false;
    }
    if (k->attempt != NULL && mk_attempt_end(k, status, known, io) != status) {
        status =
            mk_fault_from(io, MK_EUNKNOWN, io,
                          "%.300s; unknown whether an earlier attempt was committed", io->text);
        known = false;
    }
    k->is_answered &= status == given;
    ending_state_effect(k, io);
    *ret_known = known;
    return status;
}

/* Of an answer that ends a call: has the command run, so that its session keeps this? */
static bool ending_is_of_machine(int status, const struct mk_fault *fault)
{
    return status != MK_EUNKNOWN && status != MK_ERETIRED && !mk_fault_is_gated(fault) &&
           mk_fault_cause(fault) != MK_CAUSE_UNSIGNED;
}

void mk_client_call_end(struct mk_client_call *k, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault)
{
    struct mk_client *c = k->client;
    struct mk_call *user = k->user;
    struct mk_fault why;
    bool known = true;

    if (status != 0) {
        why = *fault;
        fault = &why;
        status = ending_settle_failure(k, &known, status, &why);
    } else if (k->attempt != NULL) {
        (void)mk_attempt_end(k, 0, known, NULL);
    }
    if (k->place != NULL) {
        k->place->is_settled = status == 0 || (k->is_answered && k->session != NULL &&
                                               ending_is_of_machine(status, fault));
        known = false; /* its session is the series' */
    }
    for (size_t i = 0; outcome != NULL && i < outcome->commits.n; i++)
        ending_record(k, &outcome->commits.v[i]);
    if (c->calls.next == &k->node)
        c->oldest_ns = mk_now(c->env);
    mk_begun_release(k);
    mk_list_del(&k->node);
    c->n_calls--;
    c->n_keeping -= k->receipt != NULL;
    mk_client_session_give(c, k->session, known);
    mk_buf_done(&k->request);
    mk_buf_done(&k->turned);
    mk_free(k->refusal);
    mk_buf_done(&k->absent);
    mk_free(k);
    user->impl = NULL;
    user->cb(user, status, outcome, fault);
}

/* A command that a member has had may still be committed, also long after this. */
void mk_client_call_end_unanswered(struct mk_client_call *k, int status, const struct mk_fault *why)
{
    struct mk_fault fault = *why;

    if (!k->query)
        mk_fault_add_suffix(&fault, ending_has_left(k) ? UNKNOWN_OUTCOME : MK_PHRASE_UNSENT);
    mk_client_call_end(k, status, NULL, &fault);
}

/* Other causes of a wait usually mean that nothing was applied, which a timeout cannot promise. */
static bool ending_explains_timeout(const struct mk_fault *said)
{
    return mk_cause_denies_access(mk_fault_cause(said)) ||
           mk_fault_cause(said) == MK_CAUSE_NO_MAJORITY;
}

void mk_client_call_expire(struct mk_client_call *k)
{
    struct mk_fault why, fault;
    char hex[MK_ID_HEX];
    int status;

    if (k->begun.is_held) {
        status = mk_begun_why(k, &fault);
        mk_client_call_end(k, status, NULL, &fault);
        return;
    }
    status = mk_chooser_why(&k->client->chooser, &why);
    if (!k->sent) {
        mk_client_call_end(k, status, NULL, &why);
        return;
    }
    /* That status says "not executed", which a faulty member must not be able to claim. */
    if (k->last == MK_ENOMAJORITY && !k->with_member && !k->is_signed) {
        status = mk_fault(&fault, MK_ENOMAJORITY, "%s", k->said.text);
    } else {
        mk_peer_hex(&k->client->peer, hex);
        status = MK_ETIMEDOUT;
        if (k->said.text[0] != '\0')
            mk_fault_from(&fault, status, ending_explains_timeout(&k->said) ? &k->said : NULL,
                          "no answer within %u ms; %.16s says: %.199s", k->timeout_ms, hex,
                          k->said.text);
        else
            mk_fault_from(&fault, status, &why, "no answer within %u ms; %.300s", k->timeout_ms,
                          why.text);
    }
    mk_client_call_end_unanswered(k, status, &fault);
}
