/* attempt.c - continues a command that has ended without an outcome, in its first session.
 *
 * A signed command has an end, by which the committee knows whether it may have forgotten it. An
 * unsigned one that began its session would count as new, so the writer stops long before that. */
#include "reader/attempt.h"
#include "env/shared.h"
#include "reader/client_int.h"
#include "state/sessions.h"

#include <internal/cause.h>

#include <string.h>

static struct mk_id attempt_digest(const struct mk_client *c, struct mk_bytes command)
{
    const struct mk_id sender = mk_hash(MK_BYTES(mk_net_self(c->net)->b, sizeof(struct mk_peer)));

    return mk_derive(&sender, mk_bytes_str(command));
}

/* For how long it may still be sent. The monotonic clock stands still while a computer sleeps. */
static uint64_t attempt_left_ms(const struct mk_client *c, const struct mk_retry *a)
{
    const uint64_t age_ms = mk_max((mk_clock(c->env) - a->first_ns) / MK_MS,
                                   mk_sub_sat(mk_wall_ms(c->env), a->first_wall_ms));

    return a->is_signed ? UINT64_MAX : mk_sub_sat(MK_SESSION_IDLE_NS / MK_MS, age_ms);
}

static bool attempt_can_resume(const struct mk_client *c, const struct mk_retry *a,
                               const struct mk_id *digest)
{
    return a->is_open && a->forks == mk_env_forks(c->env) && mk_id_eq(&a->digest, digest) &&
           (a->lineage == c->lineage || mk_id_eq(&a->deployment, &c->component.deployment)) &&
           attempt_left_ms(c, a) > 0;
}

static struct mk_client_session *attempt_resume(struct mk_client_call *k, const struct mk_retry *a)
{
    struct mk_client_session *s = mk_client_session_new(k->client);

    s->id = a->session;
    s->number = a->number - 1;
    s->first_wall_ms = a->first_wall_ms;
    k->end_ms = a->end_ms;
    k->resumed = k->sent = k->exposed = true;
    return s;
}

int mk_client_execute_once(struct mk_client *c, struct mk_call *call, struct mk_retry *io,
                           struct mk_bytes command, enum mk_want want, uint32_t timeout_ms)
{
    const struct mk_id digest = attempt_digest(c, command);
    const bool resumes = io->has_left;
    struct mk_client_call *k;
    int rv;

    if (resumes && !attempt_can_resume(c, io, &digest))
        return MK_EUNKNOWN;
    if (resumes)
        timeout_ms = (uint32_t)mk_min(timeout_ms, attempt_left_ms(c, io));
    rv = mk_client_call_start(c, call, &k, command, timeout_ms);
    if (rv != 0)
        return rv;
    while (c->lineage == 0)
        mk_entropy(c->env, &c->lineage, sizeof c->lineage);
    if (!resumes)
        *io = (struct mk_retry){.has_left = true,
                                .is_signed = c->component.trust.rule != MK_TRUST_ALL,
                                .forks = mk_env_forks(c->env),
                                .first_ns = mk_clock(c->env),
                                .first_wall_ms = mk_wall_ms(c->env),
                                .digest = digest};
    io->is_open = false;
    k->attempt = io;
    k->certified = want == MK_WANT_CERTIFIED;
    mk_client_session_use(k, resumes ? attempt_resume(k, io) : mk_client_session_take(c), command);
    return 0;
}

int mk_attempt_end(struct mk_client_call *k, int status, bool known, const struct mk_fault *fault)
{
    struct mk_retry *a = k->attempt;
    const bool is_outcome =
        status == 0 || (known && k->session != NULL && mk_fault_cause(fault) != MK_CAUSE_NO_ROOM);

    a->is_open = status == MK_ETIMEDOUT || status == MK_ENOMAJORITY || status == MK_EUNREACHABLE ||
                 status == MK_ECANCELED;
    a->has_left = k->exposed || k->inherited || k->is_signed || k->resumed;
    a->end_ms = k->end_ms;
    a->lineage = k->client->lineage;
    a->deployment = k->client->component.deployment;
    /* A refusal that comes before the session is asked says nothing about the earlier attempt. */
    return k->resumed && !a->is_open && !is_outcome ? MK_EUNKNOWN : status;
}
