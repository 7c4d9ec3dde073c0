/* supplier.c - see supplier.h. */
#include "randomness/internal.h"
#include "trouble.h"

#include <mosaik/distance.h>

#define SUPPLIER_POLLS_PER_PERIOD 4u
#define SUPPLIER_POLL_MS_MIN 5u
#define SUPPLIER_POLL_MS_MAX 500u
#define SUPPLIER_TIMEOUT_MS 5000u

static uint64_t supplier_poll_ms(const struct randomness_supplier *s)
{
    return mk_min(SUPPLIER_POLL_MS_MIN + s->sources.period_ms / SUPPLIER_POLLS_PER_PERIOD,
                  SUPPLIER_POLL_MS_MAX);
}

static uint32_t supplier_timeout_ms(const struct randomness_supplier *s)
{
    return mk_bond_patience_ms(s->bond, SUPPLIER_TIMEOUT_MS, 4);
}

static void supplier_wake_in(struct randomness_supplier *s, uint64_t ms)
{
    struct mk_env *loop = mk_host_loop(s->host);

    mk_timer_start(loop, &s->timer, mk_now(loop) + ms * MK_MS);
}

void randomness_supplier_fail(struct randomness_supplier *s, const char *why)
{
    if (coa_trouble_note(&s->trouble, why))
        mk_host_log(s->host, "no value for the open round: %s", why);
    s->failures++;
    s->retry_ms = mk_host_time_ms(s->host) + supplier_poll_ms(s);
}

/* Chains and other modules have their own pace. The rest keep a period between rounds, except that
 * they do not hold up a chain that the module has fallen behind. */
static uint64_t supplier_due_ms(const struct randomness_supplier *s, uint64_t round, uint64_t now)
{
    const struct randomness_sources *all = &s->sources;
    uint64_t steady = s->due_ms + all->period_ms;

    for (uint64_t ahead = 0; ahead < all->n; ahead++) {
        uint64_t due = randomness_due_ms(all, round + ahead), before = ahead * all->period_ms;

        if (randomness_source_of(all, round + ahead)->scheme == RANDOMNESS_BLS)
            return due > now + before ? due - before : now;
    }
    if (round == all->first_round ||
        randomness_source_of(all, round)->scheme == RANDOMNESS_EXTERNAL)
        return now;
    return steady > now && s->due_ms <= now ? steady : now + all->period_ms;
}

static void supplier_observe(struct randomness_supplier *s, const struct randomness_position *at)
{
    uint64_t now = mk_host_time_ms(s->host);

    if (at->time_ms == 0)
        return;
    if (s->at.time_ms == 0 || at->round != s->at.round) {
        s->due_ms = supplier_due_ms(s, at->round, now);
        s->opened_ms = now;
    }
    s->at = *at;
    if (now < s->due_ms && s->due_ms - now < supplier_poll_ms(s))
        supplier_wake_in(s, s->due_ms - now);
    if (now >= s->due_ms && now >= s->retry_ms)
        s->wanted(s, now - s->due_ms);
}

static void supplier_answered(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                              const struct mk_fault *fault)
{
    struct randomness_supplier *s = mk_container_of(x, struct randomness_supplier, call);
    struct randomness_position at;

    (void)fault; /* the bond's status tells */
    s->calling = false;
    if (status == 0 && mk_decode(&at, &randomness_position_type, outcome->answer, NULL, NULL) == 0)
        supplier_observe(s, &at);
}

void randomness_supplier_poll(struct randomness_supplier *s)
{
    if (s->calling)
        return;
    s->call.cb = supplier_answered;
    if (s->bond == NULL)
        supplier_observe(s, randomness_machine_position(s->machine));
    else
        s->calling = mk_query(s->bond, &s->call, MK_BYTES(NULL, 0), MK_READ_LINEAR,
                              supplier_timeout_ms(s)) == 0;
}

static void supplier_sent(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                          const struct mk_fault *fault)
{
    struct randomness_supplier *s = mk_container_of(x, struct randomness_supplier, call);

    (void)outcome;
    s->calling = false;
    if (status == MK_ECANCELED || status == MK_ESTALE) /* stale: another was first */
        return;
    if (status != 0) {
        randomness_supplier_fail(s, fault != NULL ? fault->text : mk_strerror(status));
        return;
    }
    s->accepted++;
    s->trouble.text[0] = '\0';
    supplier_wake_in(s, 0);
}

void randomness_supplier_send(struct randomness_supplier *s, const struct randomness_command *c)
{
    if (s->calling)
        return;
    s->call.cb = supplier_sent;
    if (s->bond == NULL)
        s->calling = mk_host_execute_value(s->host, &s->call, &randomness_command_type, c) == 0;
    else
        s->calling = mk_execute_value(s->bond, &s->call, &randomness_command_type, c,
                                      MK_STEP_RELIABLE, supplier_timeout_ms(s)) == 0;
}

void randomness_supplier_send_bls(struct randomness_supplier *s, uint64_t round,
                                  const struct randomness_bls_proof *proof)
{
    struct randomness_command c = {randomness_command_CommitBeacon, .u.commit = {.round = round}};
    struct mk_buf bytes = {0};

    mk_encode(&bytes, &randomness_bls_proof_type, proof);
    mk_sha256(c.u.commit.value.b, proof->signature);
    c.u.commit.proof = mk_buf_bytes(&bytes);
    randomness_supplier_send(s, &c);
    mk_buf_done(&bytes);
}

static void supplier_tick(struct mk_timer *timer)
{
    struct randomness_supplier *s = mk_container_of(timer, struct randomness_supplier, timer);

    supplier_wake_in(s, supplier_poll_ms(s));
    randomness_supplier_poll(s);
}

void randomness_supplier_start(struct randomness_supplier *s, struct mk_host *h)
{
    s->host = h;
    s->timer.cb = supplier_tick;
    supplier_wake_in(s, 0);
}

void randomness_supplier_stop(struct randomness_supplier *s)
{
    if (s->calling && s->bond != NULL) /* the host drops the callbacks of a driver that stops */
        mk_exec_abandon(&s->call);
    mk_timer_stop(&s->timer);
    randomness_sources_done(&s->sources);
}
