/* machine.c - the rules of Compute's commands (spec/services.md, "Compute").
 *
 * No rule looks at who sent a command. Signatures and proofs in the command say whose it is, and
 * admission is left to the ACL. */
#include "compute/state.h"
#include "almanac/almanac.h"

#include <internal/descent.h>
#include <mosaik/handover.h>

#include <mosaik/deployment.h>
#include <mosaik/distrust.h>
#include <mosaik/proof.h>

#include <inttypes.h>
#include <string.h>

#define MACHINE_HORIZON_MS 86400000u /* the longest wait: a deadline may be too far for a timer */

/* The operator that the coalition file stated for a component at the founding, if any. */
static const struct mk_peer *machine_stated_operator(const struct mk_apply *a,
                                                     const struct mk_id *id)
{
    const struct mk_member_operators *all = &mk_apply_founding(a)->operators;

    for (size_t i = 0; i < all->n; i++)
        if (mk_id_eq(&all->v[i].member, id))
            return &all->v[i].operator;
    return NULL;
}

static struct mk_opt_peer machine_operator(const struct mk_apply *a, const struct mk_id *id)
{
    const struct mk_peer *stated = machine_stated_operator(a, id);

    return stated != NULL ? (struct mk_opt_peer){true, *stated}
                          : mk_apply_founding(a)->default_operator;
}

/* --- requests --------------------------------------------------------------------------------- */

/* The evidence is not under the requester's signature, so whoever relays the request could attach a
 * Deployment of their own. It counts only from an operator whom the requester can know in advance.
 */
static int machine_check_content(struct mk_apply *a, const struct compute_submit *s,
                                 const struct mk_id *hash)
{
    const struct compute_request *r = &s->request;
    const struct mk_deployment *d = &s->evidence.deployment.v;
    const struct mk_peer *stated;

    if (r->pin.some)
        return mk_id_eq(&r->pin.v, hash) ? 0 : mk_refuse(a, "pin: not the hash of this content");
    if (!s->evidence.deployment.some)
        return mk_refuse(a, "evidence: a request without a pin needs the workload's Deployment");
    if (!mk_id_eq(&d->stable_id, &r->workload) || !mk_id_eq(&d->content_hash, hash))
        return mk_refuse(a, "evidence: the Deployment is of another workload or content");
    stated = machine_stated_operator(a, &r->workload);
    if (!mk_peer_eq(stated != NULL ? stated : &r->requester_key, &d->operator) ||
        mk_deployment_verify(d) != 0)
        return mk_refuse(
            a, "evidence: the workload's operator did not sign it; pin the content instead");
    return 0;
}

static int machine_check_request(const struct compute *c, struct mk_apply *a,
                                 struct compute_entry *io, const struct compute_submit *s)
{
    const struct compute_request *r = &s->request;
    struct mk_member_id requester = compute_party_id(&r->requester_key);
    struct mk_fault fault;

    if (memcmp(&requester, &r->requester, sizeof requester) != 0)
        return mk_refuse(a, "requester: not the first 20 bytes of the hash of requester_key");
    if (r->duration_sec == 0 || r->duration_sec > COMPUTE_DURATION_MAX)
        return mk_refuse(a, "duration_sec: must be 1 to 2^24");
    if ((c->machine.revision >= 1
             ? compute_content_decode(&io->workload, &io->registers, s->evidence.content, &fault)
             : mk_decode(&io->workload, &compute_workload_type, s->evidence.content, NULL,
                         &fault)) != 0)
        return mk_refuse(a, "content: not a Workload: %.120s", fault.text);
    io->job.millicores = io->workload.min_cpu_millicores;
    io->job.ram_mib = io->workload.min_ram_mib;
    if (io->job.millicores > COMPUTE_SIZE_MAX || io->job.ram_mib > COMPUTE_SIZE_MAX)
        return mk_refuse(a, "content: over 2^32 millicores or MiB");
    if (mk_verify_value(&compute_request_type, r, COMPUTE_REQUEST_TAG, mk_apply_deployment(a),
                        &r->requester_key) != 0)
        return mk_refuse(a, "signature: not the requester's over this request and this module");
    return machine_check_content(a, s, &io->content_hash);
}

static int machine_admit(struct compute *c, struct mk_apply *a, const struct compute_request *r)
{
    if (r->deadline < c->progress.now)
        return mk_refuse(a, "deadline: before the module's time, %" PRIu64, c->progress.now);
    if (c->machine.revision >= 1 && r->deadline > compute_deadline_max(c))
        return mk_refuse(a,
                         "deadline: more than %llu days after the module's time, %" PRIu64
                         "; wait less, or check this host's clock",
                         COMPUTE_PATIENCE_MS_MAX / COA_DAY_MS, c->progress.now);
    return compute_jobs_make_room(c, a, &r->requester_key);
}

static bool machine_has_same_terms(const struct compute_entry *x, const struct compute_entry *y)
{
    const struct compute_opt_price p = x->limits.max_price, q = y->limits.max_price;

    return mk_id_eq(&x->content_hash, &y->content_hash) &&
           mk_id_eq(&x->needs_hash, &y->needs_hash) && mk_str_eq(x->limits.rail, y->limits.rail) &&
           p.some == q.some && (!p.some || p.v == q.v);
}

/* limits is NULL unless the command is a SubmitLimits. */
static int machine_submit(struct compute *c, struct mk_apply *a, const struct compute_submit *s,
                          const struct compute_needs *needs, const struct compute_limits *limits)
{
    const struct compute_request *r = &s->request;
    struct compute_entry e = {
        .job = {.id = compute_request_id(r, mk_apply_deployment(a)), .deadline = r->deadline},
        .duration_sec = r->duration_sec,
        .content_hash = compute_content_hash(s->evidence.content, &s->evidence.acl_fp)};
    const struct compute_entry *known = compute_entry_of(c, &e.job.id);
    int rv = machine_check_request(c, a, &e, s);

    if (rv != 0)
        return rv;
    if (limits != NULL)
        e.limits = *limits;
    else if (c->machine.revision >= 2 && r->nonce >> 32 == COMPUTE_LIMITED_NONCE >> 32)
        return mk_refuse(a, "nonce: this request is valid only together with its limits");
    if (c->machine.revision >= 1)
        e.requester = r->requester_key;
    if (needs->schemes.n > 0 || needs->avoid.n > 0 || needs->avoid_unserved)
        e.needs_hash = mk_hash_value(COMPUTE_NEEDS_TAG, NULL, &compute_needs_type, needs);
    if (known == NULL) { /* a retry changes nothing */
        rv = machine_admit(c, a, r);
        if (rv != 0)
            return rv;
        compute_entry_put(c, &e, needs);
        compute_round_note(c, &e);
        mk_apply_set(a, COMPUTE_REQUESTS, &e.job.id, r);
        c->progress.changed = true;
    } else if (c->machine.revision >= 1 && !machine_has_same_terms(known, &e)) {
        return mk_refuse(a, "nonce: this request was made with another content or other needs; "
                            "take a new nonce");
    }
    mk_answer(a, MK_ID_BYTES(&e.job.id));
    return 0;
}

static int machine_check_needs(struct mk_apply *a, const struct compute_needs *needs)
{
    for (size_t i = 0; i < needs->schemes.n; i++)
        if (needs->schemes.v[i].n == 0 ||
            compute_scheme_name(needs->schemes.v[i]).n != needs->schemes.v[i].n)
            return mk_refuse(a, "schemes: each is one word, such as direct.v1");
    for (size_t i = 0; i < needs->avoid.n; i++)
        if (needs->avoid.v[i].n < COMPUTE_AVOID_PREFIX_MIN)
            return mk_refuse(a, "avoid: give at least the first %u bytes of a provider's id",
                             COMPUTE_AVOID_PREFIX_MIN);
    return 0;
}

static int machine_submit_needs(struct compute *c, struct mk_apply *a,
                                const struct compute_submit_needs *s)
{
    if (machine_check_needs(a, &s->needs) != 0)
        return MK_EREFUSED;
    if (mk_verify_value(&compute_submit_needs_type, s, COMPUTE_NEEDS_TAG, mk_apply_deployment(a),
                        &s->submit.request.requester_key) != 0)
        return mk_refuse(a, "signature: not the requester's over these needs and this module");
    return machine_submit(c, a, &s->submit, &s->needs, NULL);
}

static int machine_submit_limits(struct compute *c, struct mk_apply *a,
                                 const struct compute_submit_limits *s)
{
    if (machine_check_needs(a, &s->needs) != 0)
        return MK_EREFUSED;
    if (mk_verify_value(&compute_submit_limits_type, s, COMPUTE_LIMITS_TAG, mk_apply_deployment(a),
                        &s->submit.request.requester_key) != 0)
        return mk_refuse(a, "signature: not the requester's over these limits and this module");
    return machine_submit(c, a, &s->submit, &s->needs, &s->limits);
}

/* What its requester took back is remembered until its deadline, so that nobody can replay it.
 * What the operator removed is not, since the operator wants the room. */
static int machine_withdraw(struct compute *c, struct mk_apply *a, const struct compute_withdraw *w)
{
    struct compute_withdrawn counts = {0};

    if (mk_verify_value(&compute_withdraw_type, w, COMPUTE_WITHDRAW_TAG, mk_apply_deployment(a),
                        &w->signer) != 0)
        return mk_refuse(a, "signature: not the signer's over this withdrawal and this module");
    for (size_t i = 0; i < w->requests.n && !mk_apply_is_operator(a, &w->signer); i++) {
        const struct compute_entry *e = compute_entry_of(c, &w->requests.v[i]);

        if (e != NULL && !mk_peer_eq(&e->requester, &w->signer))
            return mk_refuse(a, "signer: only its requester or the operator can withdraw %.16s",
                             MK_HEX(&e->job.id));
    }
    for (size_t i = 0; i < w->requests.n; i++) {
        struct compute_entry *e = compute_entry_of(c, &w->requests.v[i]);

        if (e == NULL) {
            counts.unknown++;
        } else if (e->job.phase == compute_phase_Open) {
            compute_job_withdraw(c, a, e, mk_peer_eq(&e->requester, &w->signer));
            counts.withdrawn++;
        } else if (e->job.phase == compute_phase_Expired) {
            counts.expired++;
        } else {
            counts.granted++;
        }
    }
    mk_apply_answer(a, &compute_withdrawn_type, &counts);
    return 0;
}

/* --- providers -------------------------------------------------------------------------------- */

static int machine_register(struct compute *c, struct mk_apply *a, const struct compute_card *card)
{
    struct compute_account *p = compute_account_of(c, &card->operator);
    struct mk_fault fault;
    int rv = compute_card_check(card, mk_apply_deployment(a), p != NULL ? &p->refreshed_at : NULL,
                                c->progress.now, &fault);

    if (rv != 0) {
        mk_refuse(a, "%s", fault.text);
        return rv;
    }
    if (p == NULL)
        p = compute_account_add(c, a, &card->operator);
    if (p == NULL)
        return MK_EREFUSED;
    if (p->registration == 0)
        p->registration = mk_apply_index(a);
    p->refreshed_at = card->refreshed_at;
    mk_apply_set(a, COMPUTE_PROVIDERS, &card->provider_id, card);
    compute_attestation_note_card(c, a, card);
    c->progress.changed = true;
    return 0;
}

static bool machine_may_deregister(const struct compute *c, const struct mk_apply *a,
                                   const struct compute_deregister *d,
                                   const struct mk_peer *provider)
{
    const struct mk_opt_peer present = mk_apply_operator(a), *operator_ = &present;
    const struct mk_id *module_id = mk_apply_deployment(a);

    return mk_verify_value(&compute_deregister_type, d, COMPUTE_DEREGISTER_TAG, module_id,
                           provider) == 0 ||
           (c->machine.revision >= 1 && operator_->some &&
            mk_verify_value(&compute_deregister_type, d, COMPUTE_DEREGISTER_TAG, module_id,
                            &operator_->v) == 0);
}

static int machine_deregister(struct compute *c, struct mk_apply *a,
                              const struct compute_deregister *d)
{
    const struct compute_card *card = mk_apply_get(a, COMPUTE_PROVIDERS, &d->provider);
    struct compute_account *p = card != NULL ? compute_account_of(c, &card->operator) : NULL;

    if (p == NULL)
        return mk_refuse(a, "provider: it has no card here");
    if (!machine_may_deregister(c, a, d, &p->key))
        return mk_refuse(a, "signature: not the provider's");
    if (d->refreshed_at != p->refreshed_at)
        return mk_refuse(a, "refreshed_at: the stored card has %" PRIu64, p->refreshed_at);
    p->registration = 0;
    compute_attestation_forget(c, a, &d->provider);
    return mk_apply_set(a, COMPUTE_PROVIDERS, &d->provider, NULL);
}

static int machine_log(struct compute *c, struct mk_apply *a, const struct compute_log *log)
{
    struct compute_entry *e = compute_entry_of(c, &log->grant_id);
    struct compute_job *job = e != NULL ? &e->job : NULL;
    struct mk_fault fault;

    if (job == NULL || job->phase < compute_phase_Granted)
        return mk_refuse(a, "grant_id: no such grant");
    if (compute_log_check(log, &job->provider_key, mk_apply_deployment(a), &fault) != 0)
        return mk_refuse(a, "%s", fault.text);
    if (job->phase == compute_phase_Closed)
        return mk_refuse(a, "final: this grant already has its final log");
    if (log->start < job->logged_to || log->end > job->valid_to)
        return mk_refuse(a, "window: not within %" PRIu64 " to %" PRIu64, job->logged_to,
                         job->valid_to);
    if (log->end < log->start || (log->end == log->start && !log->final))
        return mk_refuse(a, "window: it must end after it starts");
    job->logged_to = log->end;
    job->used.cpu_core_seconds =
        mk_add_sat(job->used.cpu_core_seconds, log->usage.cpu_core_seconds);
    job->used.ram_mib_seconds = mk_add_sat(job->used.ram_mib_seconds, log->usage.ram_mib_seconds);
    job->used.net_bytes = mk_add_sat(job->used.net_bytes, log->usage.net_bytes);
    if (log->final)
        compute_job_move(c, e, compute_phase_Closed);
    mk_apply_append(a, COMPUTE_LOGS, log);
    return 0;
}

/* --- what other components certify ------------------------------------------------------------ */

static int machine_score(struct compute *c, struct mk_apply *a, struct mk_bytes proof)
{
    static const struct mk_proof_rules rules = {.surface = &mk_scores_spec};
    struct mk_reference anchor = {MK_STR("provider_reputation"), c->content.provider_reputation.v};
    struct mk_score score = {0};
    struct compute_account *p;
    struct mk_proven proven;
    struct mk_fault fault;
    struct mk_peer key;

    if (!compute_uses_scores(c))
        return mk_refuse(a, "score: this module clears without scores");
    anchor.operator_ = machine_operator(a, &anchor.stable_id);
    if (mk_proof_check(&proven, proof, &anchor, &rules, mk_apply_arena(a), &fault) != 0 ||
        mk_decode(&key, &mk_peer_type, proven.key, NULL, &fault) != 0 ||
        (proven.present && mk_decode(&score, &mk_score_type, proven.value, NULL, &fault) != 0))
        return mk_refuse(a, "proof: %.140s", fault.text);
    p = compute_account_of(c, &key);
    if (p == NULL)
        return mk_refuse(a, "proof: its key is no provider's");
    if (proven.time_ms + COMPUTE_PROOF_AGE_MS < c->progress.time_ms)
        return mk_refuse(a, "proof: more than %u s old", COMPUTE_PROOF_AGE_MS / 1000);
    if (proven.time_ms < p->proven_ms ||
        (proven.time_ms == p->proven_ms && proven.version < p->proven_version))
        return mk_refuse(a, "proof: older than the one before");
    p->proven_ms = proven.time_ms;
    p->proven_version = proven.version;
    p->score = score;
    c->progress.changed = true;
    return 0;
}

static int machine_tick(struct compute *c, struct mk_apply *a, const struct mk_exhibit *e)
{
    const struct mk_id *almanac = &c->content.clock.u.tick.almanac;
    struct mk_evidence_anchor anchor = {
        e->stable_id, .surfaces = &almanac_evidence, .n_surfaces = 1,
        .knows_trust = c->machine.revision >= 1 || mk_apply_tolerates_liars(a)};
    struct mk_resolved tick;
    struct mk_fault fault;

    if (c->content.clock.tag != coa_clock_Tick || e->marker ||
        !mk_id_eq(&e->certificate.head.deployment, almanac))
        return mk_refuse(a, "tick: not of this module's clock");
    if (e->pointer.clock <= c->progress.now || e->pointer.clock > INT64_MAX)
        return mk_refuse(a, "tick: not between %" PRIu64 " and 2^63", c->progress.now);
    anchor.operator_ = machine_operator(a, almanac);
    if (c->machine.revision >= 2)
        mk_handover_follow(&anchor, e);
    if (mk_apply_resolve(a, &c->book, &anchor, e, &tick, &fault) != 0)
        return mk_refuse(a, "tick: %.140s", fault.text);
    mk_apply_cite(a, &tick.pointer, true, NULL);
    compute_advance(c, tick.pointer.clock);
    return 0;
}

/* --- the machine ------------------------------------------------------------------------------ */

static int machine_apply(struct mk_machine *m, struct mk_apply *a, struct mk_bytes bytes)
{
    static const uint32_t newest[] = {compute_command_Tick, compute_command_Trust,
                                      compute_command_SubmitLimits}; /* by revision */
    const struct compute_command *command = mk_apply_command_until(
        a, &compute_command_type, newest[mk_min(m->revision, MK_COUNT(newest) - 1)], bytes);
    struct compute *c = COMPUTE_OF(m);

    if (command == NULL)
        return MK_EREFUSED;
    switch ((enum compute_command_tag)command->tag) {
    case compute_command_Submit:
        return machine_submit(c, a, &command->u.submit, &(struct compute_needs){0}, NULL);
    case compute_command_SubmitNeeds:
        return machine_submit_needs(c, a, &command->u.submit_needs);
    case compute_command_SubmitLimits:
        return machine_submit_limits(c, a, &command->u.submit_limits);
    case compute_command_Withdraw:
        return machine_withdraw(c, a, &command->u.withdraw);
    case compute_command_Register:
        return machine_register(c, a, &command->u.card);
    case compute_command_Deregister:
        return machine_deregister(c, a, &command->u.deregister);
    case compute_command_Log:
        return machine_log(c, a, &command->u.log);
    case compute_command_Clear:
        return compute_round(c, a, command->u.clear.round);
    case compute_command_Score:
        return machine_score(c, a, command->u.score.proof);
    case compute_command_Attest:
        return compute_attest_apply(c, a, &command->u.attest);
    case compute_command_Collateral:
        return coa_verifier_learn(
            &c->verifier, a,
            (struct coa_docs){command->u.collateral.docs.v, command->u.collateral.docs.n},
            c->progress.time_ms, /* prune= */ true);
    case compute_command_Trust:
        return compute_trust_apply(c, a, &command->u.trust);
    case compute_command_Tick:
        break;
    }
    return machine_tick(c, a, &command->u.tick);
}

static void machine_report_provider(const struct compute *c, struct compute_report *io,
                                    const struct mk_peer *key, struct mk_arena *arena)
{
    struct compute_job *jobs = mk_arena_take(arena, COMPUTE_REPORT_JOBS_MAX * sizeof *jobs);
    const struct compute_account *p = compute_account_of(c, key);

    io->registered = p != NULL && p->registration != 0;
    io->refreshed_at = p != NULL ? p->refreshed_at : 0;
    io->jobs = (struct compute_jobs){jobs, compute_jobs_of(c, jobs, key)};
}

static int machine_query(struct mk_machine *m, const struct mk_surfaces *s, struct mk_bytes bytes,
                         struct mk_buf *answer, struct mk_fault *reterr)
{
    const struct compute *c = COMPUTE_OF(m);
    struct compute_report report = {c->progress.now, compute_unit_ms(&c->content.clock),
                                    c->content.card_max_age, c->progress.round,
                                    (uint32_t)c->n_open};
    const struct compute_entry *e;
    struct mk_arena arena = {0};
    struct compute_query q;

    (void)s;
    if (mk_decode(&q, &compute_query_type, bytes, NULL, reterr) != 0)
        return MK_EMALFORMED;
    e = q.request.some ? compute_entry_of(c, &q.request.v) : NULL;
    if (e != NULL)
        report.jobs = (struct compute_jobs){&e->job, 1};
    else if (q.provider.some)
        machine_report_provider(c, &report, &q.provider.v, &arena);
    mk_encode(answer, &compute_report_type, &report);
    mk_arena_done(&arena);
    return 0;
}

static void machine_advanced(struct mk_machine *m, struct mk_apply *a)
{
    struct compute *c = COMPUTE_OF(m);
    uint64_t before = c->progress.time_ms;

    c->progress.time_ms = mk_apply_time_ms(a);
    for (size_t i = 0; i < c->accounts.n; i++) {
        uint64_t lapses = compute_account_at(c, i)->score.valid_until_ms;

        if (before < lapses && lapses <= c->progress.time_ms)
            c->progress.changed = true;
    }
    if (c->content.clock.tag == coa_clock_Millis)
        compute_advance(c, c->progress.time_ms);
    if (m->revision >= 1 && before / COA_DAY_MS != c->progress.time_ms / COA_DAY_MS)
        compute_accounts_sweep(c, a);
}

/* A provider that has sold its card's room may offer more, but only in a card of a later time. */
static bool machine_holds_up_a_card(const struct compute *c)
{
    for (size_t i = 0; c->n_open > 0 && i < c->accounts.n; i++) {
        const struct compute_account *p = compute_account_at(c, i);

        if (p->held_millicores > 0 && p->refreshed_at == c->progress.time_ms)
            return true;
    }
    return false;
}

/* Machine time stands still in an idle group, so a due round first asks for the present time. From
 * revision 1 on it never falls more than a day behind, since the limit on deadlines counts from it.
 */
static uint64_t machine_waits_for(const struct mk_machine *m)
{
    const struct compute *c = COMPUTE_OF(m);
    uint64_t horizon = c->progress.time_ms + MACHINE_HORIZON_MS, next = compute_next_change(c);

    if (compute_round_due(c) || machine_holds_up_a_card(c))
        return c->progress.time_ms + 1;
    if (c->content.clock.tag != coa_clock_Millis || (next == UINT64_MAX && m->revision == 0))
        return UINT64_MAX;
    return mk_min(next, horizon);
}

struct mk_machine *compute_machine_new(const struct coa_compute_content *content)
{
    static const struct mk_machine_ops ops = {
        .name = "compute",
        .version = 1,
        .surfaces = compute_all_surfaces,
        .n_surfaces = COMPUTE_ALL_SURFACES,
        .apply = machine_apply,
        .query = machine_query,
        .snapshot = compute_snapshot,
        .restore = compute_restore,
        .advanced = machine_advanced,
        .waits_for = machine_waits_for,
        .free = compute_free,
        .revision = 2,
        .baseline = 2,
        .revised = compute_revised,
        .caps = compute_caps,
    };
    struct compute *c = mk_alloc(sizeof *c);

    *c = compute_empty(&ops, content);
    return &c->machine;
}
