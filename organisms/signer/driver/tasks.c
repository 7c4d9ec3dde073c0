/* tasks.c - what a member does for each bound job: judge it, give a partial, combine, or say why
 * not.
 *
 * It takes nothing on the log's word. It verifies the request and its tickets itself, and records a
 * validator's duty on its own disk before the partial leaves. */
#include "signer/driver/driver.h"

#include <string.h>

#define TASKS_GUARD_NOTE "guard"
#define TASKS_DOUBLINGS_MAX 4u /* of the wait, so that a slow committee still gets done */
#define TASKS_EVIDENCE_MS 50u  /* until a verdict that waits for a quote is tried again */
#define TASKS_PARTIALS_MAX SIGNER_LEAVES_MAX /* in a word, which then has at most 34 KiB */

enum task_state {
    TASK_WATCHING /* it is not bound */,
    TASK_JUDGING,
    TASK_APPROVED,
    TASK_GIVEN,
    TASK_DECLINED
};

struct task {
    struct mk_list node; /* in the order of the jobs */
    uint64_t seq, epoch;
    struct mk_id request, binding;
    enum task_state state;
    const char *rule;
    uint64_t since_ms, since_ns;
    uint64_t guard_version; /* that must be durable first */
    struct mk_sighting sighting;
    struct signer_once once;
    struct signer_signing *signing;
    struct mk_buf partial;
};
#define TASK_OF(at) mk_container_of(at, struct task, node)

static void task_free(struct task *t)
{
    mk_list_del(&t->node);
    signer_signing_free(t->signing);
    mk_buf_done(&t->partial);
    mk_wipe(t, sizeof *t);
    mk_free(t);
}

void signer_tasks_clear(struct signer_driver *d)
{
    mk_list_each_of (struct task, t, &d->tasks, node)
        task_free(t);
}

static const struct signer_signing *task_signing(struct signer_driver *d, struct task *t,
                                                 const struct signer_job *job)
{
    if (t->signing == NULL && t->state == TASK_JUDGING && d->key->frost != NULL)
        t->signing = signer_signing_new_own(
            d->key, job, signer_holder_number(d->m, mk_host_peer(d->host)), &t->once.nonce);
    else if (t->signing == NULL)
        t->signing = signer_signing_new(d->key, job);
    return t->signing;
}

/* --- this member's own guard ------------------------------------------------------------------ */

static void tasks_guard_noted(struct mk_note *note, int status)
{
    struct signer_driver *d = mk_container_of(note, struct signer_driver, guard_note);

    if (status == 0) {
        d->guard_durable = d->guard_writing;
        signer_wake(d);
    } else {
        d->guard_writing = d->guard_durable;
        signer_warn(d, "the slashing guard cannot be written: %s", mk_strerror(status));
    }
}

void signer_tasks_save_guard(struct signer_driver *d)
{
    struct mk_buf value = {0};

    if (d->guard_writing != d->guard_durable || d->guard_version == d->guard_durable)
        return;
    d->guard_writing = d->guard_version;
    mk_encode(&value, &signer_guard_type, &d->guard);
    mk_host_note(d->host, &d->guard_note, TASKS_GUARD_NOTE, mk_buf_bytes(&value));
    mk_buf_done(&value);
}

int signer_tasks_start(struct signer_driver *d, struct mk_fault *reterr)
{
    struct mk_buf value = {0};
    int rv = d->key->type == SIGNER_ETH2 ? mk_host_noted(d->host, TASKS_GUARD_NOTE, &value)
                                         : MK_ENOTFOUND;

    signer_hold_start(d);
    d->guard_note.cb = tasks_guard_noted;
    if (rv == 0)
        rv = mk_decode(&d->guard, &signer_guard_type, mk_buf_bytes(&value), NULL, NULL);
    mk_buf_done(&value);
    if (rv == 0 || rv == MK_ENOTFOUND)
        return 0;
    return mk_fault(reterr, MK_EIO,
                    "%s: the slashing guard in notes/ cannot be read (%s); without that file only "
                    "the committee's guard counts",
                    d->key->name, mk_strerror(rv));
}

static bool tasks_allows(const struct signer_driver *d, uint8_t consent)
{
    return d->settings.allow.n > 0 &&
           memchr(d->settings.allow.v, consent, d->settings.allow.n) != NULL;
}

const char *signer_member_judge(struct signer_driver *d, struct signer_guard *own,
                                const struct signer_validator *v, const struct signer_duty *duty)
{
    struct signer_context context = signer_context_of(d->m);
    const char *rule;

    if (d->held)
        return SIGNER_HELD_RULE;
    if (signer_duty_domain(duty) == SIGNER_DOMAIN_EXIT && !tasks_allows(d, signer_consent_Exit))
        return "allow: the members' settings do not allow an exit";
    if (signer_duty_domain(duty) == SIGNER_DOMAIN_DEPOSIT &&
        !tasks_allows(d, signer_consent_Deposit))
        return "allow: the members' settings do not allow a deposit";
    context.now_ms = d->now_ms;
    context.freed = v->freed.some ? &v->freed.v : NULL;
    if (context.freed != NULL)
        signer_guard_lower(own, context.freed, signer_chain_horizon(context.chain, d->now_ms));
    signer_guard_raise(own, &v->imported.highest);
    rule = signer_duty_judge(NULL, own, duty, &context);
    d->guard_refusals += rule != NULL;
    return rule;
}

static const char *task_judge_duty(struct signer_driver *d, struct task *t, struct mk_bytes body)
{
    struct mk_b48 key = signer_page_key(d->key->content.key, 1, 0);
    struct signer_validator v = {0};
    struct signer_duty duty = {0};
    const char *rule;

    if (mk_decode(&duty, &signer_duty_type, body, NULL, NULL) != 0)
        return "body: it is no duty";
    signer_validator_of(d->m, &v, &key);
    rule = signer_member_judge(d, &d->guard, &v, &duty);
    if (rule == NULL && duty.duty.tag != signer_object_Other)
        t->guard_version = ++d->guard_version;
    return rule;
}

/* --- judging and signing ---------------------------------------------------------------------- */

static void task_decide(struct signer_driver *d, struct task *t, const char *rule)
{
    t->state = rule == NULL ? TASK_APPROVED : TASK_DECLINED;
    t->rule = rule;
    d->declined += rule != NULL;
}

static uint64_t task_due_ms(const struct signer_driver *d, const struct signer_request *r)
{
    struct randomness_chain chain;

    if (d->key->type != SIGNER_BEACON)
        return 0;
    chain = signer_beacon_chain(d->key);
    return randomness_drand_time_ms(&chain, signer_beacon_round(r->body));
}

static void task_judge_request(struct signer_driver *d, struct task *t,
                               const struct signer_job *job)
{
    const struct signer_request *r = &job->request;
    struct mk_verdict verdict;

    mk_host_judge(d->host, &verdict, &(struct mk_bearer){r->requester, r->tickets.v, r->tickets.n},
                  MK_SCOPE_WRITE);
    if (verdict.pending)
        signer_is_due(d, d->now_ms + TASKS_EVIDENCE_MS);
    else if (!verdict.admitted)
        task_decide(d, t, "tickets: the ACL does not admit the requester");
    else if (!signer_request_valid(r, signer_job_path(d->m, job), &d->key->deployment))
        task_decide(d, t, "signature: the requester did not sign this request");
    else if (d->now_ms > r->deadline_ms + SIGNER_HEARTBEAT_MS)
        task_decide(d, t, "deadline: it has passed by this member's clock");
    else if (task_due_ms(d, r) > d->now_ms)
        task_decide(d, t, "round: its time has not come");
    else
        task_decide(d, t, d->key->type == SIGNER_ETH2 ? task_judge_duty(d, t, r->body) : NULL);
}

static void task_judge(struct signer_driver *d, struct task *t, const struct signer_job *job)
{
    bool own_round = d->key->type == SIGNER_BEACON &&
                     mk_peer_eq(&job->request.requester, &(struct mk_peer){{0}});

    if (d->vault.state == SIGNER_VAULT_OPENING)
        return;
    if (d->holder == 0) {
        task_decide(d, t, "share: a member has none of the present epoch");
    } else if (task_signing(d, t, job)->garbled != 0) {
        task_decide(d, t, "encoding: a nonce commitment is no point of the group");
    } else if (!own_round) {
        task_judge_request(d, t, job);
    } else if (signer_is_due(d, task_due_ms(d, &job->request))) {
        t->since_ms = d->now_ms;
        t->since_ns = mk_now(mk_host_loop(d->host));
        task_decide(d, t, NULL);
    }
}

/* It signs the message as it was when it was judged. */
static void task_sign(struct signer_driver *d, struct task *t)
{
    struct signer_partial p = {t->binding, (uint16_t)d->holder, t->epoch};
    const struct signer_signing *s = t->signing;

    if (d->key->bls != NULL)
        threshold_bls_sign(d->key->bls, &t->partial, &d->share, mk_buf_bytes(&s->message));
    else if (d->key->frost != NULL)
        threshold_frost_sign(&s->session, &t->partial, d->holder, &d->share, &t->once.nonce);
    else
        threshold_ecdsa_sign(&s->presignature, &t->partial, s->message.p, &d->share,
                             &t->once.presecret);
    t->state = TASK_GIVEN;
    d->given++;
    p.share = mk_buf_bytes(&t->partial);
    signer_exchange_send(
        d, &p,
        MK_BYTES(s->session.commitment, d->key->frost != NULL ? mk_point_len(d->key->suite) : 0));
}

static void task_advance(struct signer_driver *d, struct task *t, const struct signer_job *job,
                         unsigned holder)
{
    if (t->state == TASK_WATCHING && threshold_has(job->bound, holder)) {
        t->state = TASK_JUDGING;
        if (!signer_stock_take(d, &t->once, job))
            task_decide(d, t, "nonce: it was used, or another process offered it");
    }
    if (t->state == TASK_JUDGING)
        task_judge(d, t, job);
    if (t->state == TASK_APPROVED && t->guard_version <= d->guard_durable &&
        mk_host_sealed(d->host, &t->sighting, MK_ID_BYTES(&t->binding)))
        task_sign(d, t);
}

/* --- following the jobs ----------------------------------------------------------------------- */

static void tasks_drop_outdated(struct signer_driver *d, uint64_t epoch)
{
    mk_list_each_of (struct task, t, &d->tasks, node) {
        const struct signer_job *job = coa_table_find(&d->m->jobs, &t->request);

        if (job == NULL)
            mk_took(&d->took, mk_now(mk_host_loop(d->host)) - t->since_ns);
        if (job == NULL || job->bound == 0 || job->seq != t->seq || t->epoch != epoch ||
            !mk_id_eq(&job->binding, &t->binding))
            task_free(t);
    }
}

void signer_tasks_step(struct signer_driver *d)
{
    const struct signer_record *record = signer_record_of(d->m, SIGNER_CURRENT);
    unsigned holder = signer_holder_number(d->m, mk_host_peer(d->host));
    struct signer_job **jobs = signer_jobs_in_order(d->m);
    uint64_t epoch = record != NULL ? record->epoch : 0;
    struct mk_list *at;

    tasks_drop_outdated(d, epoch);
    at = d->tasks.next;
    for (struct signer_job **job = jobs; *job != NULL; job++) {
        if ((*job)->bound == 0)
            continue;
        if (at == &d->tasks || !mk_id_eq(&TASK_OF(at)->request, &(*job)->id)) {
            struct task *t = mk_alloc(sizeof *t);

            *t = (struct task){.seq = (*job)->seq,
                               .epoch = epoch,
                               .request = (*job)->id,
                               .binding = (*job)->binding,
                               .since_ms = d->now_ms,
                               .since_ns = mk_now(mk_host_loop(d->host))};
            mk_list_add_tail(at, &t->node);
            at = &t->node;
        }
        task_advance(d, TASK_OF(at), *job, holder);
        at = at->next;
    }
    mk_free(jobs);
    signer_exchange_flush(d);
    signer_tasks_save_guard(d);
}

/* --- words ------------------------------------------------------------------------------------ */

/* What is combined in one step, for one word. */
struct tasks_combined {
    struct signer_leaf_combined list[SIGNER_LEAVES_MAX];
    size_t n;
    struct mk_arena arena;
};

static void tasks_say_combined(struct signer_driver *d, struct tasks_combined *c)
{
    if (c->n > 0)
        signer_say(d, (struct signer_word){signer_word_SignedMany, .u.many = {{c->list, c->n}}});
    c->n = 0;
}

static void task_prove(struct signer_driver *d, const struct task *t)
{
    struct threshold_claim claim = signer_signing_claim(
        t->signing, signer_record_of(d->m, SIGNER_CURRENT), d->holder, mk_buf_bytes(&t->partial));
    struct mk_buf proof = {0};

    threshold_ecdsa_prove(&claim, &proof, &d->share, &t->once.presecret, t->once.seed.b);
    signer_say(
        d, (struct signer_word){signer_word_Prove, .u.prove = {t->binding, mk_buf_bytes(&proof)}});
    mk_buf_done(&proof);
}

/* A member that did not sign takes R from those who did, if they agree. That is no trust: the
 * machine verifies the signature, and blames only by its own arithmetic. */
static void task_put_signature(struct signer_driver *d, struct mk_buf *out, struct task *t,
                               const struct signer_job *job, const struct signer_received *given,
                               struct signer_partials partials)
{
    bool agreed = t->signing == NULL && d->key->frost != NULL &&
                  given[0].commitment.n == mk_point_len(d->key->suite);
    struct signer_signing *stated;

    for (size_t i = 1; i < partials.n; i++)
        agreed = agreed && mk_bytes_eq(given[i].commitment, given[0].commitment);
    stated = agreed ? signer_signing_new_stated(d->key, job, given[0].commitment.p) : NULL;
    signer_signing_combine(agreed ? stated : task_signing(d, t, job), out, partials);
    signer_signing_free(stated);
}

static bool task_combine(struct signer_driver *d, struct task *t, const struct signer_job *job,
                         struct tasks_combined *c)
{
    size_t n = d->key->content.threshold;
    struct signer_received given[MK_ROSTER_MAX];
    struct signer_partial partials[MK_ROSTER_MAX];
    struct signer_path paths[MK_ROSTER_MAX];
    struct signer_leaf_combined w = {{job->id, .partials = {partials, n}}, {paths, 0}};
    struct mk_buf signature = {0};

    if (!signer_exchange_collect(d, given, job))
        return false;
    for (size_t i = 0; i < n; i++) {
        partials[i] = given[i].partial;
        paths[i] = given[i].path;
        if (paths[i].siblings.n > 0)
            w.paths.n = n;
    }
    task_put_signature(d, &signature, t, job, given, w.combined.partials);
    w.combined.signature = mk_buf_bytes(&signature);
    if (w.paths.n == 0)
        signer_say(d, (struct signer_word){signer_word_Signed, .u.combined = w.combined});
    else
        mk_datum_copy(&c->list[c->n++], &signer_leaf_combined_type, &w, &c->arena);
    if ((c->n + 1) * n > TASKS_PARTIALS_MAX)
        tasks_say_combined(d, c);
    mk_buf_done(&signature);
    return true;
}

static void task_speak(struct signer_driver *d, struct task *t, const struct signer_job *job,
                       unsigned holder, struct tasks_combined *c)
{
    uint64_t doublings = mk_min(job->bindings - 1, TASKS_DOUBLINGS_MAX);

    if (job->disputed.n > 0) {
        if (t->state == TASK_GIVEN && !threshold_has(job->proved, holder))
            task_prove(d, t);
    } else if (t->state == TASK_DECLINED && threshold_has(job->bound, holder)) {
        signer_say(d, (struct signer_word){signer_word_Decline,
                                           .u.decline = {t->binding, mk_str_of(t->rule)}});
    } else if (d->leads ||
               signer_is_due(d, t->since_ms + mk_host_patience_ms(d->host, SIGNER_WAIT_MS,
                                                                  SIGNER_WAIT_TRIPS))) {
        if (!task_combine(d, t, job, c) && d->key->bls == NULL &&
            signer_is_overdue(
                d, t->since_ms,
                (uint64_t)mk_host_patience_ms(d->host, SIGNER_WAIT_MS, SIGNER_WAIT_TRIPS)
                    << doublings))
            signer_say_absent(d, SIGNER_JOB_TOPIC(job), &t->binding,
                              job->bound & ~signer_exchange_senders(d, job));
    }
}

void signer_tasks_speak(struct signer_driver *d)
{
    unsigned holder = signer_holder_number(d->m, mk_host_peer(d->host));
    struct tasks_combined c = {0};

    for (struct mk_list *at = d->tasks.next; at != &d->tasks && signer_has_room(d); at = at->next)
        task_speak(d, TASK_OF(at), coa_table_find(&d->m->jobs, &TASK_OF(at)->request), holder, &c);
    tasks_say_combined(d, &c);
    mk_arena_done(&c.arena);
}
