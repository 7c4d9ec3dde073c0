/* requests.c - from a slot's pool to its results and wages (state.h).
 *
 * A slot is one case of the frame. Each result is published as soon as it is decided. The case ends
 * when every worker has spoken on every prompt or the window is over, and the wages are booked
 * then. */
#include "broker/state.h"
#include "unseal/unseal.h"

#define RULE_MAX 32u /* bytes of a worker's reason to decline */

static struct coa_range requests_of_slot(const struct broker_machine *m, uint64_t slot)
{
    return coa_table_range(&m->requests, &slot, sizeof slot);
}

static bool requests_end_at(struct span *s, uint64_t slot, uint64_t due)
{
    struct mk_buf key = {0};
    bool opened;

    mk_buf_put_u64le(&key, slot);
    opened = span_open(s, mk_buf_bytes(&key), due);
    mk_buf_done(&key);
    return opened;
}

/* --- results ---------------------------------------------------------------------------------- */

static void requests_publish(struct broker_machine *m, struct mk_apply *a, struct broker_result *r)
{
    struct broker_progress *p = &m->progress;

    switch ((enum broker_outcome_tag)r->outcome.tag) {
    case broker_outcome_Agreed:
        p->totals.agreed++;
        break;
    case broker_outcome_Split:
        p->totals.split++;
        p->split_ms = mk_apply_time_ms(a);
        break;
    case broker_outcome_Late:
        p->totals.late++;
        p->late_ms = mk_apply_time_ms(a);
        break;
    case broker_outcome_Declined:
        p->totals.declined++;
        break;
    }
    society_publish(a, BROKER_RESULTS, r);
}

static struct broker_result requests_result(const struct broker_machine *m,
                                            const struct broker_request *q, struct mk_arena *arena)
{
    struct mk_evidence_pointer *of = mk_arena_take(arena, (q->votes.n + 1) * sizeof *of);
    struct broker_result r = {0, q->id, q->slot, .of = {of, q->votes.n + 1}};

    of[0] = q->pool;
    for (size_t i = 0; i < q->votes.n; i++)
        of[i + 1] = q->votes.v[i].of;
    broker_settle(&r, q->votes, m->content.workers.n, broker_needs(&m->content), arena);
    /* All workers declined, for different reasons, so the client has no text to pay for. */
    if (m->base.machine.revision >= 2 && r.outcome.tag == broker_outcome_Split && r.dissent.n == 0)
        r.outcome =
            (struct broker_outcome){broker_outcome_Declined, .u.declined = {MK_STR("model")}};
    return r;
}

static void requests_conclude(struct broker_machine *m, struct mk_apply *a,
                              struct broker_request *q, struct broker_result *r)
{
    if (q->published)
        return;
    q->published = true;
    coa_table_remove(&m->holds, &q->seed);
    if (broker_spends(r))
        mk_apply_set(a, BROKER_SPENT, &q->seed, &q->id);
    requests_publish(m, a, r);
}

/* --- pools ------------------------------------------------------------------------------------ */

static bool requests_decline(struct broker_machine *m, struct mk_apply *a,
                             const struct broker_request *q, const char *rule)
{
    struct broker_result r = {0,
                              q->id,
                              q->slot,
                              {broker_outcome_Declined, .u.declined = {mk_str_of(rule)}},
                              .of = {&q->pool, 1}};

    requests_publish(m, a, &r);
    return false;
}

/* A request that is open or answered may come again from a retry. It gets no second result. */
static bool requests_admit(struct broker_machine *m, struct mk_apply *a, struct broker_request *q,
                           struct mk_bytes tx, struct mk_arena *arena)
{
    const struct broker_hold *hold;
    struct broker_prompt prompt;
    struct mk_bytes spender;
    int rv = broker_prompt_decode(&m->content, &prompt, tx, arena);

    if (rv != 0)
        return rv != MK_ENOTFOUND && requests_decline(m, a, q, "prompt");
    q->seed = prompt.seed;
    if (mk_map_get(mk_apply_surfaces(a), BROKER_SPENT, MK_BYTES(&q->seed, sizeof q->seed),
                   &spender) == 0)
        return !mk_bytes_eq(spender, MK_ID_BYTES(&q->id)) &&
               requests_decline(m, a, q, BROKER_RULE_SPENT);
    hold = coa_table_find(&m->holds, &q->seed);
    if (hold != NULL)
        return !mk_id_eq(&hold->request, &q->id) && requests_decline(m, a, q, "held");
    coa_table_put(&m->holds, &(struct broker_hold){q->seed, q->id});
    coa_table_put(&m->requests, q);
    return true;
}

bool broker_observe_pool(struct broker_machine *m, struct span *s, struct mk_apply *a,
                         const struct span_datum *d, struct mk_arena *arena)
{
    struct broker_job job = {
        0, mk_add_sat(span_now(s), m->content.frame.window), {broker_work_Infer}};
    struct broker_order *admitted;
    struct coa_range open;
    struct unseal_pool pool;
    size_t n = 0;

    if (mk_decode(&pool, &unseal_pool_type, d->commit->payload, arena, NULL) != 0)
        return true;
    if (pool.cause.tag == lattice_cause_Done)
        m->progress.opened_slot = pool.slot;
    open = requests_of_slot(m, pool.slot);
    if (pool.orders.n == 0 || open.first < open.end)
        return true;
    if (!requests_end_at(s, pool.slot, job.due_ms))
        return false;
    admitted = mk_arena_take(arena, pool.orders.n * sizeof *admitted);
    for (uint16_t i = 0; i < pool.orders.n; i++) {
        struct mk_bytes tx = pool.orders.v[i].tx;
        struct broker_request q = {pool.slot, i, mk_hash(tx), .pool = d->commit->pointer};

        if (requests_admit(m, a, &q, tx, arena))
            admitted[n++] = (struct broker_order){i, tx};
    }
    job.work.u.infer = (struct broker_infer){pool.slot, {admitted, n}};
    if (n > 0)
        society_publish(a, BROKER_JOBS, &job);
    return true;
}

/* --- answers ---------------------------------------------------------------------------------- */

static const struct broker_request *requests_find(const struct broker_machine *m, uint64_t slot,
                                                  uint16_t prompt)
{
    return coa_table_find(&m->requests, &(struct broker_request){slot, prompt});
}

static void requests_vote(struct broker_machine *m, struct mk_apply *a, struct broker_request q,
                          const struct broker_vote *vote, struct mk_arena *arena)
{
    struct broker_result r;

    if (!broker_votes_add(&q.votes, vote, arena))
        return;
    r = requests_result(m, &q, arena);
    if (r.outcome.tag != broker_outcome_Late)
        requests_conclude(m, a, &q, &r);
    coa_table_put(&m->requests, &q);
}

static bool requests_all_heard(const struct broker_machine *m, uint64_t slot)
{
    struct coa_range open = requests_of_slot(m, slot);

    for (size_t i = open.first; i < open.end; i++) {
        const struct broker_request *q = coa_table_at(&m->requests, i);

        if (q->votes.n < m->content.workers.n)
            return false;
    }
    return open.first < open.end;
}

void broker_observe_answer(struct broker_machine *m, struct span *s, struct mk_apply *a,
                           const struct span_datum *d, struct mk_arena *arena)
{
    struct broker_vote vote = {(uint8_t)broker_seat_of(&m->content, d->signers),
                               .of = d->commit->pointer};
    struct voice_answer answer;

    if (d->n_signers != 1 || vote.worker == m->content.workers.n ||
        voice_decode(&answer, VOICE_ANSWERS, d->commit->payload, arena, NULL) != 0)
        return;
    for (size_t i = 0; i < answer.says.n; i++) {
        const struct voice_said *said = &answer.says.v[i];
        const struct broker_request *q = requests_find(m, answer.slot, said->prompt);

        vote.outcome = (struct broker_outcome){broker_outcome_Agreed, .u.agreed = {said->digest}};
        if (q != NULL && broker_answer_verify(said, &q->id, d->signers))
            requests_vote(m, a, *q, &vote, arena);
    }
    for (size_t i = 0; i < answer.declines.n; i++) {
        const struct voice_declined *declined = &answer.declines.v[i];
        const struct broker_request *q = requests_find(m, answer.slot, declined->prompt);

        vote.outcome =
            (struct broker_outcome){broker_outcome_Declined, .u.declined = {declined->rule}};
        if (q != NULL && declined->rule.n <= RULE_MAX)
            requests_vote(m, a, *q, &vote, arena);
    }
    if (requests_all_heard(m, answer.slot))
        requests_end_at(s, answer.slot, span_now(s));
}

void broker_close_slot(struct mk_machine *machine, struct span *s, struct mk_apply *a,
                       struct span_case *c)
{
    struct broker_machine *m = SOCIETY_OF(machine, broker_machine);
    struct coa_range open =
        requests_of_slot(m, mk_read_u64le(&(struct mk_reader){c->key.p, c->key.n}));

    (void)s;
    for (size_t i = open.first; i < open.end; i++) {
        struct broker_request *q = coa_table_at(&m->requests, i);
        struct broker_result r = requests_result(m, q, mk_apply_arena(a));

        requests_conclude(m, a, q, &r);
        broker_book(m, q, &r);
    }
    coa_table_remove_range(&m->requests, open);
    broker_publish_books(m, a);
}
