/* jobs.c - a request, from its acceptance to its outcome. */
#include "signer/machine/machine.h"

#include <internal/libc.h>

#include <stdlib.h>

#define JOBS_KEEP_MS 3600000u     /* a signature can be fetched for so long */
#define JOBS_FINISHED_MAX 262144u /* beyond, those go early whose deadline has passed */
#define JOBS_ROUNDS_MAX 32768u    /* signatures that a beacon keeps */
#define JOBS_ROUND_PERIODS 10u    /* from a round to its deadline */

const char signer_rule_too_early[] =
    "deadline: it is more than 600 s ahead of the committee's time";
static const char jobs_unbound[] = "request: it is not open, or not bound to this holder";

static int jobs_by_seq(const void *a, const void *b)
{
    const struct signer_job *const *x = a, *const *y = b;

    return ((*x)->seq > (*y)->seq) - ((*x)->seq < (*y)->seq);
}

struct signer_job **signer_jobs_in_order(const struct signer_machine *m)
{
    struct signer_job **jobs = mk_alloc((m->jobs.n + 1) * sizeof *jobs);

    for (size_t i = 0; i < m->jobs.n; i++)
        jobs[i] = coa_table_at(&m->jobs, i);
    mk_sort(jobs, m->jobs.n, sizeof *jobs, jobs_by_seq);
    return jobs;
}

/* --- outcomes --------------------------------------------------------------------------------- */

static int jobs_by_id(const void *a, const void *b)
{
    return mk_id_cmp(a, b);
}

static struct mk_ids jobs_provider_ids(const struct signer_machine *m,
                                       struct mk_id room[MK_ROSTER_MAX], uint16_t holders)
{
    size_t n = 0;

    THRESHOLD_EACH (i, holders)
        room[n++] = signer_provider_id(&signer_record_of(m, SIGNER_CURRENT)->holders.v[i - 1]);
    mk_sort(room, n, sizeof *room, jobs_by_id);
    return (struct mk_ids){room, n};
}

static void jobs_finish(struct signer_machine *m, struct signer_job *job,
                        struct signer_result result, struct mk_bytes signature)
{
    struct signer_outcome outcome = {
        .request = job->id, .result = result, .at_ms = m->state.time_ms};

    society_publish(m->apply, SIGNER_OUTCOMES, &outcome);
    coa_table_put(&m->finished, &(struct signer_finished){job->id, m->state.time_ms,
                                                          job->request.reply, signature});
    signer_notices_drop(m, &job->id);
    coa_table_remove(&m->paths, &job->id);
    coa_table_remove(&m->jobs, job);
}

void signer_job_fail(struct signer_machine *m, struct signer_job *job, struct mk_str rule,
                     uint16_t at_fault)
{
    struct mk_id room[MK_ROSTER_MAX];
    struct signer_failure failure = {rule, jobs_provider_ids(m, room, at_fault)};

    m->state.failures++;
    jobs_finish(m, job, (struct signer_result){signer_result_Failed, .u.failure = failure},
                MK_BYTES(NULL, 0));
}

/* Ends the job if the signature verifies. */
static bool jobs_accept(struct signer_machine *m, struct signer_job *job, uint16_t signers,
                        struct mk_bytes signature)
{
    struct signer_holders holders = signer_holders_of(m, signer_roster(m));
    struct mk_id room[MK_ROSTER_MAX];
    struct signer_success success = {mk_hash(signature), jobs_provider_ids(m, room, signers),
                                     UINT8_MAX, signer_record_of(m, SIGNER_CURRENT)->epoch};

    if (signer_verify(&m->key, job->request.body, signature) != 0)
        return false;
    THRESHOLD_EACH (i, signers) {
        if (holders.levels[i] < success.level)
            success.level = holders.levels[i];
    }
    if (m->key.type == SIGNER_BEACON) {
        coa_table_put(&m->rounds, &(struct signer_signed_round){
                                      signer_beacon_round(job->request.body), signature});
        coa_table_trim(&m->rounds, JOBS_ROUNDS_MAX);
    }
    m->state.successes++;
    jobs_finish(m, job, (struct signer_result){signer_result_Signed, .u.success = success},
                signature);
    return true;
}

/* --- requests --------------------------------------------------------------------------------- */

static bool jobs_can_sign(const struct signer_machine *m)
{
    return m->key.content.key.n > 0 && signer_record_of(m, SIGNER_CURRENT) != NULL;
}

static bool jobs_is_known(const struct signer_machine *m, const struct mk_id *id)
{
    return coa_table_find(&m->jobs, id) != NULL || coa_table_find(&m->finished, id) != NULL;
}

static size_t jobs_size(const struct signer_request *r)
{
    size_t size = r->body.n;

    for (size_t i = 0; i < r->tickets.n; i++)
        size += r->tickets.v[i].n;
    return size;
}

static const char *jobs_check_room(const struct signer_machine *m, const struct signer_request *r)
{
    size_t bytes = jobs_size(r), own = 0;

    for (size_t i = 0; i < m->jobs.n; i++) {
        const struct signer_job *job = coa_table_at(&m->jobs, i);

        bytes += jobs_size(&job->request);
        own += mk_peer_eq(&job->request.requester, &r->requester);
    }
    if (own >= SIGNER_REQUESTER_MAX)
        return "full: a requester has at most 64 open requests";
    if (m->jobs.n >= SIGNER_OPEN_MAX || bytes > SIGNER_OPEN_BYTES_MAX)
        return "full: at most 1,024 requests and 16 MiB are open";
    return m->finished.n < 2 * JOBS_FINISHED_MAX ? NULL : "full: too many requests in ten minutes";
}

void signer_jobs_caps(const struct signer_machine *m, struct mk_caps *io)
{
    static const char remedy[] =
        "requests end within ten minutes; check that enough holders answer";
    size_t bytes = 0;

    for (size_t i = 0; i < m->jobs.n; i++)
        bytes += jobs_size(&((struct signer_job *)coa_table_at(&m->jobs, i))->request);
    mk_caps_put(io, (struct mk_cap){"open_requests", m->jobs.n, SIGNER_OPEN_MAX, .remedy = remedy});
    mk_caps_put(
        io, (struct mk_cap){"open_request_bytes", bytes, SIGNER_OPEN_BYTES_MAX, .remedy = remedy});
    mk_caps_put(io, (struct mk_cap){"finished_requests", m->finished.n, 2ull * JOBS_FINISHED_MAX,
                                    .remedy = "send fewer requests for ten minutes"});
    if (m->key.type == SIGNER_BEACON)
        mk_caps_put(io,
                    (struct mk_cap){"kept_rounds", m->rounds.n, JOBS_ROUNDS_MAX, .rolls = true});
}

static const char *jobs_check(const struct signer_machine *m, const struct signer_request *r)
{
    struct mk_buf message = {0};
    const char *rule = signer_message(&m->key, &message, r->body);
    struct signer_duty duty;

    mk_buf_done(&message);
    if (m->base.machine.revision == 0 && m->key.type == SIGNER_ETH2 &&
        mk_decode(&duty, &signer_duty_type, r->body, NULL, NULL) == 0 &&
        signer_duty_is_gloas(&duty))
        return SIGNER_DOMAIN_RULE;
    if (rule != NULL)
        return rule;
    if (r->reply.some && !threshold_kex_valid(&r->reply.v))
        return "reply: the key is of small order";
    if (r->deadline_ms <= m->state.time_ms)
        return "deadline: it has passed";
    if (r->deadline_ms - m->state.time_ms > SIGNER_DEADLINE_MS_MAX)
        return signer_rule_too_early;
    return jobs_check_room(m, r);
}

/* A duty counts from its acceptance, since partials may exist even if no outcome follows. */
static const char *jobs_pass_guard(struct signer_machine *m, struct mk_bytes body)
{
    struct signer_context context;
    struct signer_duty duty;
    const char *rule;

    if (m->key.type != SIGNER_ETH2 || mk_decode(&duty, &signer_duty_type, body, NULL, NULL) != 0)
        return NULL;
    if (!m->state.guarded)
        return SIGNER_UNGUARDED_RULE;
    context = signer_context_of(m);
    if (m->base.machine.revision == 0)
        context.chain = NULL;
    rule = signer_duty_judge(NULL, &m->state.guard, &duty, &context);
    m->guard_refusals += rule != NULL;
    return rule;
}

static void jobs_open(struct signer_machine *m, const struct mk_id *id,
                      const struct signer_request *r)
{
    struct signer_holders holders = signer_holders_of(m, signer_roster(m));

    signer_bind(m, coa_table_put(&m->jobs, &(struct signer_job){*id, ++m->state.requests, *r}),
                &holders);
}

struct signer_path signer_job_path(const struct signer_machine *m, const struct signer_job *job)
{
    const struct signer_job_path *row = coa_table_find(&m->paths, &job->id);

    return row != NULL ? row->path : (struct signer_path){0};
}

const char *signer_jobs_request(struct signer_machine *m, const struct signer_request *r,
                                struct signer_path path)
{
    struct mk_id id = signer_request_id(r, &m->key.deployment);

    if (!jobs_can_sign(m))
        return "key: the members hold no shares yet; see `coalition signer create`";
    if (!signer_request_valid(r, path, &m->key.deployment))
        return "signature: the requester did not sign this request for this deployment";
    if (!jobs_is_known(m, &id)) {
        const char *rule = jobs_check(m, r);

        if (rule != NULL || (rule = jobs_pass_guard(m, r->body)) != NULL)
            return rule;
        if (path.siblings.n > 0)
            coa_table_put(&m->paths, &(struct signer_job_path){id, path});
        jobs_open(m, &id, r);
    }
    mk_apply_answer(m->apply, &mk_bool_type, &(bool){coa_table_find(&m->jobs, &id) != NULL});
    return NULL;
}

/* --- a beacon's own requests ------------------------------------------------------------------ */

static void jobs_open_round(struct signer_machine *m, uint64_t round, uint64_t from_ms)
{
    uint64_t life_ms = JOBS_ROUND_PERIODS * 1000ull * m->key.content.rounds.v.period_s;
    uint8_t body[sizeof round];
    struct signer_request r = {.body = signer_beacon_body(body, round),
                               .deadline_ms = from_ms + mk_min(life_ms, SIGNER_DEADLINE_MS_MAX)};
    struct mk_id id = signer_request_id(&r, &m->key.deployment);

    if (r.deadline_ms > m->state.time_ms && !jobs_is_known(m, &id))
        jobs_open(m, &id, &r);
}

/* A round is opened one period early, so that members sign it on time by their own clocks. */
static void jobs_open_rounds(struct signer_machine *m)
{
    struct randomness_chain chain = signer_beacon_chain(&m->key);
    uint64_t last = randomness_drand_round_at(&chain, m->state.time_ms);

    if (m->state.round == 0 || m->state.round + JOBS_ROUND_PERIODS < last)
        m->state.round = last > 0 ? last - 1 : 0;
    while (m->state.round <= last) {
        m->state.round++;
        jobs_open_round(m, m->state.round, randomness_drand_time_ms(&chain, m->state.round));
    }
}

const char *signer_jobs_reopen(struct signer_machine *m, uint64_t round)
{
    const char *rule = jobs_check_room(m, &(struct signer_request){0});

    if (!jobs_can_sign(m) || round == 0 || round >= m->state.round ||
        coa_table_find(&m->rounds, &round) != NULL)
        return "round: it was not missed";
    for (size_t i = 0; i < m->jobs.n; i++)
        if (signer_beacon_round(((struct signer_job *)coa_table_at(&m->jobs, i))->request.body) ==
            round)
            return NULL;
    if (rule == NULL)
        jobs_open_round(m, round, m->state.time_ms);
    return rule;
}

/* --- partials --------------------------------------------------------------------------------- */

/* The holders who signed these partials for the job's binding; 0 unless they are `threshold`. */
static uint16_t jobs_signers(const struct signer_machine *m, const struct signer_job *job,
                             struct signer_partials partials, struct signer_paths paths)
{
    uint16_t signers = 0;

    if (paths.n != 0 && paths.n != partials.n)
        return 0;
    for (size_t i = 0; i < partials.n; i++) {
        const struct signer_partial *p = &partials.v[i];
        struct signer_path path = paths.n > 0 ? paths.v[i] : (struct signer_path){0};

        if (!threshold_has(job->bound & ~signers, p->number) ||
            !mk_id_eq(&p->request, &job->binding) ||
            !signer_partial_valid(p, path, signer_record_of(m, SIGNER_CURRENT), &m->key.deployment))
            return 0;
        signers |= THRESHOLD_ONE(p->number);
    }
    return partials.n == m->key.content.threshold ? signers : 0;
}

/* The stated signature is wrong. Either whoever combined it lied, or a partial is wrong. */
static void jobs_investigate(struct signer_machine *m, struct signer_job *job, uint16_t signers,
                             struct signer_partials partials)
{
    struct signer_signing *s = signer_signing_new(&m->key, job);
    uint16_t culprits = s->garbled;
    struct mk_buf signature = {0};

    if (culprits == 0)
        culprits = signer_signing_culprits(s, signer_record_of(m, SIGNER_CURRENT), partials);
    signer_blame_holders(m, culprits, s->garbled != 0 ? "encoding" : "partial");
    signer_signing_combine(s, &signature, partials);
    if (culprits == 0 && !jobs_accept(m, job, signers, mk_buf_bytes(&signature)) &&
        m->key.content.scheme == signer_scheme_FrostEcdsaSecp256k1) {
        job->disputed = partials;
        job->prove_by_ms = m->state.time_ms + SIGNER_PROOF_MS;
        coa_table_put(&m->jobs, job);
    }
    mk_buf_done(&signature);
    signer_signing_free(s);
}

const char *signer_jobs_combined(struct signer_machine *m, const struct signer_leaf_combined *said)
{
    const struct signer_combined *w = &said->combined;
    struct signer_job *job = coa_table_find(&m->jobs, &w->request);
    uint16_t signers;

    if (job == NULL)
        return jobs_is_known(m, &w->request) ? NULL : jobs_unbound; /* another member was first */
    signers = jobs_signers(m, job, w->partials, said->paths);
    if (signers == 0)
        return "partials: they must be `threshold` many, each signed by another bound holder";
    if (!jobs_accept(m, job, signers, w->signature) && job->disputed.n == 0)
        jobs_investigate(m, job, signers, w->partials);
    return NULL;
}

const char *signer_jobs_combined_many(struct signer_machine *m, struct signer_combined_list list)
{
    const char *rule = "list: it is empty";

    for (size_t i = 0; i < list.n; i++) {
        const char *refusal = signer_jobs_combined(m, &list.v[i]);

        if (refusal == NULL)
            signer_settle(m); /* a holder who was blamed just now signs no further job */
        rule = rule != NULL ? refusal : NULL;
    }
    return rule;
}

/* Ends a dispute in which no further proof can come. Some partial is wrong, so a single one without
 * a proof is. Of several, any may be that of an honest holder who has restarted. */
static void jobs_conclude(struct signer_machine *m, struct signer_job *job)
{
    uint16_t unproved = job->bound & ~job->proved;

    if (unproved == 0 || (unproved & ~signer_notices_rebooted(m, job)) != 0)
        return;
    if (threshold_count(unproved) == 1)
        signer_blame_holders(m, unproved, "partial");
    signer_unbind(job);
    m->unsettled = true;
}

void signer_job_rebooted(struct signer_machine *m, struct signer_job *job,
                         const struct mk_peer *peer)
{
    if (job->disputed.n > 0 && signer_distrusts_members(m)) {
        signer_notices_boot(m, job, peer);
        jobs_conclude(m, job);
    } else {
        signer_unbind(job);
    }
}

const char *signer_jobs_prove(struct signer_machine *m, unsigned holder,
                              const struct signer_prove *w)
{
    struct signer_job *job = signer_job_bound_as(m, &w->request);
    struct threshold_claim claim;
    struct mk_bytes partial = {0};
    struct signer_signing *s;

    if (job == NULL || job->disputed.n == 0 || !threshold_has(job->bound & ~job->proved, holder))
        return jobs_unbound;
    for (size_t i = 0; i < job->disputed.n; i++)
        if (job->disputed.v[i].number == holder)
            partial = job->disputed.v[i].share;
    s = signer_signing_new(&m->key, job);
    claim = signer_signing_claim(s, signer_record_of(m, SIGNER_CURRENT), holder, partial);
    if (threshold_ecdsa_check(&claim, w->proof))
        job->proved |= THRESHOLD_ONE(holder);
    else
        signer_blame_holders(m, THRESHOLD_ONE(holder), "proof");
    jobs_conclude(m, job);
    signer_signing_free(s);
    return NULL;
}

/* Offered pairs are decoded only by those who sign with them, so a Decline may be about one. */
const char *signer_jobs_decline(struct signer_machine *m, unsigned holder,
                                const struct signer_decline *w)
{
    struct signer_job *job = signer_job_bound_as(m, &w->request);
    struct signer_signing *s;

    if (job == NULL || job->disputed.n > 0 || !threshold_has(job->bound, holder))
        return jobs_unbound;
    s = signer_signing_new(&m->key, job);
    signer_blame_holders(m, s->garbled, "encoding");
    if (s->garbled == 0) {
        job->declined |= THRESHOLD_ONE(holder);
        job->rule = job->rule.n > 0 ? job->rule : w->rule;
        coa_table_put(&m->jobs, job);
        m->unsettled = true;
    }
    signer_signing_free(s);
    return NULL;
}

/* --- time ------------------------------------------------------------------------------------- */

void signer_jobs_advance(struct signer_machine *m)
{
    const struct signer_finished *oldest;
    uint64_t now = m->state.time_ms;

    for (size_t i = m->jobs.n; i-- > 0;) {
        struct signer_job *job = coa_table_at(&m->jobs, i);
        struct signer_result late = {signer_result_TimedOut,
                                     .u.timeout = {(uint16_t)job->disputed.n}};

        if (job->disputed.n > 0 && now >= job->prove_by_ms) {
            signer_blame_holders(m, job->bound & ~job->proved & ~signer_notices_rebooted(m, job),
                                 "silent");
            signer_unbind(job);
        }
        if (job->disputed.n == 0 && now >= job->request.deadline_ms) {
            m->state.timeouts++;
            jobs_finish(m, job, late, MK_BYTES(NULL, 0));
        }
    }
    while ((oldest = coa_table_oldest(&m->finished)) != NULL &&
           now >= oldest->at_ms +
                      (m->finished.n > JOBS_FINISHED_MAX ? SIGNER_DEADLINE_MS_MAX : JOBS_KEEP_MS))
        coa_table_remove(&m->finished, oldest);
    if (m->key.type == SIGNER_BEACON && jobs_can_sign(m))
        jobs_open_rounds(m);
}
