/* served.c - the rule `served`: how much of its grants' time a provider has logged (state.h).
 *
 * The module takes only disjoint logs within their grant, so their lengths can be added up, even
 * before the grant is observed. A grant is scored one window after its end, which leaves time for
 * the last log and for the requester's report. */
#include "reputation/state.h"

#define SERVED_REPORT_TAG "reputation.report.v1"
#define SERVED_TOLERANCE 10u /* two meters may differ by one part in so many, and by rounding */

#define GRANT_TABLE(F, S)                                    \
    F(S, mk_id, id)                                          \
    F(S, mk_member_id, provider)                             \
    F(S, mk_u64, from)                                       \
    F(S, mk_u64, to) /* 0: only logs were observed so far */ \
    F(S, mk_u64, used)                                       \
    F(S, mk_evidence_pointer, pointer)
MK_STRUCT_DECLARE(reputation_grant, GRANT_TABLE)
MK_STRUCT_DEFINE(reputation_grant, "ReputationGrant", GRANT_TABLE)

/* What both sides say of a grant. */
#define USAGE_TABLE(F, S)                                                 \
    F(S, mk_id, id)                                                       \
    F(S, compute_usage, logged)                                           \
    F(S, mk_id, report) /* the hash of `measured`; zero: none has come */ \
    F(S, mk_u32, duration_sec)                                            \
    F(S, reputation_measured, measured)
MK_STRUCT_DECLARE(reputation_usage, USAGE_TABLE)
MK_STRUCT_DEFINE(reputation_usage, "ReputationUsage", USAGE_TABLE)

void reputation_served_init(struct reputation_machine *r)
{
    struct mk_evidence_surface *cited = r->rules.cited[SPAN_MARKET];

    cited[0].spec = &compute_surfaces[COMPUTE_GRANTS];
    cited[1].spec = &compute_surfaces[COMPUTE_LOGS];
    cited[2].spec = &compute_surfaces[COMPUTE_PROVIDERS];
    society_machine_table(&r->base, &r->grants, &reputation_grant_type, sizeof(struct mk_id));
    r->usages = (struct coa_table){&reputation_usage_type, sizeof(struct mk_id)};
}

static bool served_grant(struct reputation_machine *r, struct span *s,
                         const struct compute_grant *g, const struct mk_evidence_pointer *pointer)
{
    struct reputation_grant *row =
        coa_table_ensure(&r->grants, &(struct reputation_grant){g->request_id});
    /* A grant from a backlog has ended already, and would be scored before its logs are observed.
     */
    const uint64_t end =
        span_revision(s) >= SPAN_REVISION_RUNS ? mk_max(g->valid_to, span_now(s)) : g->valid_to;

    *row = (struct reputation_grant){row->id,     g->provider, g->valid_from,
                                     g->valid_to, row->used,   *pointer};
    return span_open(s, MK_ID_BYTES(&row->id), mk_add_sat(end, r->content.frame.window));
}

static void served_add_usage(struct reputation_machine *r, const struct compute_log *log)
{
    struct reputation_usage *row =
        coa_table_ensure(&r->usages, &(struct reputation_usage){log->grant_id});
    struct compute_usage *sum = &row->logged;

    sum->cpu_core_seconds = mk_add_sat(sum->cpu_core_seconds, log->usage.cpu_core_seconds);
    sum->ram_mib_seconds = mk_add_sat(sum->ram_mib_seconds, log->usage.ram_mib_seconds);
    sum->net_bytes = mk_add_sat(sum->net_bytes, log->usage.net_bytes);
    coa_table_trim(&r->usages, SOCIETY_KEYS_MAX);
}

static void served_log(struct reputation_machine *r, const struct compute_log *log)
{
    const struct compute_usage *u = &log->usage;
    struct reputation_grant *row;

    if (r->base.machine.revision >= 2)
        served_add_usage(r, log);
    if (log->end <= log->start ||
        (u->cpu_core_seconds == 0 && u->ram_mib_seconds == 0 && u->net_bytes == 0))
        return;
    row = coa_table_ensure(&r->grants, &(struct reputation_grant){log->grant_id});
    row->used = mk_add_sat(row->used, log->end - log->start);
}

static void served_card(struct reputation_machine *r, const struct compute_card *card)
{
    struct mk_member_id provider = compute_party_id(&card->operator);

    reputation_add_signer(r, &provider, &card->operator);
}

bool reputation_served_hear(struct reputation_machine *r, struct span *s,
                            const struct span_datum *d)
{
    const void *value = d->value;
    const struct mk_type *type = value != NULL ? d->commit->spec->value : NULL;
    bool fits = true;

    if (type == &compute_grant_type)
        fits = served_grant(r, s, value, &d->commit->pointer);
    else if (type == &compute_log_type)
        served_log(r, value);
    else if (type == &compute_card_type)
        served_card(r, value);
    coa_table_trim(&r->grants, SOCIETY_KEYS_MAX);
    return fits;
}

void reputation_report_sign(struct reputation_report *io, const struct mk_key *requester)
{
    mk_sign_value(&reputation_report_type, io, SERVED_REPORT_TAG, &io->module_id, requester);
}

/* A grant's id is the hash of its request, so the request proves whose key counts. */
int reputation_served_report(struct reputation_machine *r, struct mk_apply *a,
                             const struct reputation_report *report)
{
    const struct mk_id id = compute_request_id(&report->request, &report->module_id);
    const struct mk_id hash =
        mk_hash_value(SERVED_REPORT_TAG, NULL, &reputation_measured_type, &report->measured);
    const struct reputation_grant *g;
    struct reputation_usage *row;

    if (r->content.rule != reputation_rule_Served)
        return mk_refuse(a, "rule: only a reputation with the rule \"served\" takes reports");
    if (mk_verify_value(&reputation_report_type, report, SERVED_REPORT_TAG, &report->module_id,
                        &report->request.requester_key) != 0)
        return mk_refuse(a, "signature: a report needs the key that signed the request");
    g = coa_table_find(&r->grants, &id);
    if (g == NULL || g->to == 0)
        return mk_refuse(a,
                         "grant: it is not observed yet, or was scored one window after its end");
    row = coa_table_ensure(&r->usages, &(struct reputation_usage){id});
    if (!mk_id_is_zero(&row->report) && !mk_id_eq(&row->report, &hash))
        return mk_refuse(a, "report: this grant has another one, and the first counts");
    *row = (struct reputation_usage){id, row->logged, hash, report->request.duration_sec,
                                     report->measured};
    coa_table_trim(&r->usages, SOCIETY_KEYS_MAX);
    return 0;
}

/* The basis points of a claim that a measurement confirms. */
static uint64_t served_confirmed(uint64_t claimed, struct reputation_measure m)
{
    if (!m.some || claimed <= mk_add_sat(m.v, m.v / SERVED_TOLERANCE + 1))
        return SOCIETY_BPS;
    return (uint64_t)reputation_served(0, claimed, m.v);
}

/* Either side can lie, so the sample is the mean of what they say. */
static int32_t served_sample(const struct reputation_grant *g, const struct reputation_usage *u)
{
    const uint64_t covered = (uint64_t)reputation_served(g->from, g->to, g->used);
    uint64_t confirmed = SOCIETY_BPS;

    if (u != NULL) {
        const uint64_t shares[] = {
            served_confirmed(covered * u->duration_sec / SOCIETY_BPS, u->measured.seconds),
            served_confirmed(u->logged.cpu_core_seconds, u->measured.cpu_core_seconds),
            served_confirmed(u->logged.ram_mib_seconds, u->measured.ram_mib_seconds),
            served_confirmed(u->logged.net_bytes, u->measured.net_bytes)};

        for (size_t i = 0; i < MK_COUNT(shares); i++)
            confirmed = mk_min(confirmed, shares[i]);
    }
    return (int32_t)((covered + covered * confirmed / SOCIETY_BPS) / 2);
}

void reputation_served_end(struct reputation_machine *r, struct span *s, struct mk_bytes grant)
{
    const struct reputation_grant *g =
        grant.n == sizeof g->id ? coa_table_find(&r->grants, grant.p) : NULL;

    if (g == NULL)
        return;
    if (g->from < g->to)
        reputation_sample(r, s, &g->provider, served_sample(g, coa_table_find(&r->usages, &g->id)),
                          1, &g->pointer);
    coa_table_remove(&r->usages, &g->id);
    coa_table_remove(&r->grants, g);
}
