/* types.c - the types of Compute, their ids and the checks that readers make (compute.h). */
#include "compute/compute.h"
#include "verifier.h"

#include <mosaik/crypto.h>
#include <string.h>

MK_STRUCT_DEFINE(compute_request, "ComputeRequest", COMPUTE_REQUEST_TABLE)
MK_STRUCT_DEFINE(compute_grant, "ComputeGrant", COMPUTE_GRANT_TABLE)
MK_STRUCT_DEFINE(compute_usage, "ComputeUsage", COMPUTE_USAGE_TABLE)
MK_STRUCT_DEFINE(compute_log, "ComputeLog", COMPUTE_LOG_TABLE)
MK_STRUCT_DEFINE(compute_clearing, "ClearingRecord", COMPUTE_CLEARING_TABLE)
MK_OPTION_DEFINE(compute_opt_text, compute_text)
MK_STRUCT_DEFINE(compute_workload, "Workload", COMPUTE_WORKLOAD_TABLE)
MK_STRUCT_DEFINE(compute_evidence, "WorkloadEvidence", COMPUTE_EVIDENCE_TABLE)
MK_STRUCT_DEFINE(compute_submit, "ComputeSubmit", COMPUTE_SUBMIT_TABLE)
MK_STRUCT_DEFINE(compute_deregister, "ComputeDeregister", COMPUTE_DEREGISTER_TABLE)
MK_STRUCT_DEFINE(compute_clear, "ComputeClear", COMPUTE_CLEAR_TABLE)
MK_STRUCT_DEFINE(compute_score, "ComputeScore", COMPUTE_SCORE_TABLE)
MK_TEXT_DEFINE(compute_scheme, COMPUTE_SCHEME_NAME_MAX, 0)
MK_SEQ_DEFINE(compute_schemes, compute_scheme, COMPUTE_SCHEMES_MAX, 0)
MK_BLOB_DEFINE(compute_id_prefix, sizeof(struct mk_id))
MK_SEQ_DEFINE(compute_id_prefixes, compute_id_prefix, COMPUTE_AVOID_MAX, 0)
MK_STRUCT_DEFINE(compute_needs, "ComputeNeeds", COMPUTE_NEEDS_TABLE)
MK_STRUCT_DEFINE(compute_submit_needs, "ComputeSubmitNeeds", COMPUTE_SUBMIT_NEEDS_TABLE)
MK_OPTION_DEFINE(compute_opt_price, mk_u64)
MK_STRUCT_DEFINE(compute_limits, "ComputeLimits", COMPUTE_LIMITS_TABLE)
MK_STRUCT_DEFINE(compute_submit_limits, "ComputeSubmitLimits", COMPUTE_SUBMIT_LIMITS_TABLE)
MK_SEQ_DEFINE(compute_request_ids, mk_id, COMPUTE_WITHDRAW_MAX, 0)
MK_STRUCT_DEFINE(compute_withdraw, "ComputeWithdraw", COMPUTE_WITHDRAW_TABLE)
MK_STRUCT_DEFINE(compute_withdrawn, "ComputeWithdrawn", COMPUTE_WITHDRAWN_TABLE)
MK_STRUCT_DEFINE(compute_verified, "ComputeVerified", COMPUTE_VERIFIED_TABLE)
MK_OPTION_DEFINE(compute_opt_verified, compute_verified)
MK_STRUCT_DEFINE(compute_attestation, "ComputeAttestation", COMPUTE_ATTESTATION_TABLE)
MK_STRUCT_DEFINE(compute_attest, "ComputeAttest", COMPUTE_ATTEST_TABLE)
MK_SEQ_DEFINE(compute_docs, mk_blob, COA_VERIFIER_DOCS_MAX, MK_SEQ_NONEMPTY)
MK_STRUCT_DEFINE(compute_collateral, "ComputeCollateral", COMPUTE_COLLATERAL_TABLE)
MK_STRUCT_DEFINE(compute_trust, "ComputeTrust", COMPUTE_TRUST_TABLE)
MK_ENUM_DEFINE(compute_command, "ComputeCommand", COMPUTE_COMMAND_TABLE)
MK_CHOICE_DEFINE(compute_phase, COMPUTE_PHASE_TABLE)
MK_STRUCT_DEFINE(compute_job, "ComputeJob", COMPUTE_JOB_TABLE)
MK_SEQ_DEFINE(compute_jobs, compute_job, COMPUTE_REPORT_JOBS_MAX, 0)
MK_STRUCT_DEFINE(compute_query, "ComputeQuery", COMPUTE_QUERY_TABLE)
MK_STRUCT_DEFINE(compute_report, "ComputeReport", COMPUTE_REPORT_TABLE)

#define TYPES_FIRST_SURFACES                                            \
    {MK_SURFACE_MAP, "requests", &mk_id_type, &compute_request_type},   \
        {MK_SURFACE_MAP, "grants", &mk_id_type, &compute_grant_type},   \
        {MK_SURFACE_MAP, "providers", &mk_id_type, &compute_card_type}, \
        {MK_SURFACE_STREAM, "logs", NULL, &compute_log_type},           \
        {MK_SURFACE_STREAM, "clearings", NULL, &compute_clearing_type},
const struct mk_surface_spec compute_surfaces[COMPUTE_SURFACES] = {TYPES_FIRST_SURFACES};
const struct mk_surface_spec compute_all_surfaces[COMPUTE_ALL_SURFACES] = {
    TYPES_FIRST_SURFACES{MK_SURFACE_MAP, "attestations", &mk_id_type, &compute_attestation_type,
                         .since = 1},
};

void compute_request_sign(struct compute_request *r, const struct mk_id *module_id,
                          const struct mk_key *key)
{
    r->requester_key = key->peer;
    r->requester = compute_party_id(&key->peer);
    mk_sign_value(&compute_request_type, r, COMPUTE_REQUEST_TAG, module_id, key);
}

struct mk_id compute_request_id(const struct compute_request *r, const struct mk_id *module_id)
{
    struct mk_buf preimage = {0};
    struct mk_id id;

    mk_buf_put_str(&preimage, "compute-request|");
    mk_buf_put_u8(&preimage, COA_SCHEMA_VERSION);
    mk_encode(&preimage, &mk_id_type, module_id);
    mk_encode(&preimage, &compute_request_type, r);
    id = mk_hash(MK_BYTES(preimage.p, preimage.n - sizeof r->signature));
    mk_buf_done(&preimage);
    return id;
}

struct mk_id compute_content_hash(struct mk_bytes content, const struct mk_id *acl_fp)
{
    struct mk_id content_fp = coa_content_fp(content);

    return coa_content_hash(&content_fp, acl_fp);
}

uint32_t compute_unit_ms(const struct coa_clock *clock)
{
    return clock->tag == coa_clock_Tick ? clock->u.tick.cadence_ms : 1;
}

uint64_t compute_units(uint64_t ms, uint32_t unit_ms)
{
    return ms / unit_ms + (ms % unit_ms != 0);
}

bool compute_is_limited(const struct compute_limits *limits)
{
    return limits->max_price.some || limits->rail.n > 0;
}

bool compute_asks_tdx(const struct compute_workload *w)
{
    return w->tdx || w->mrtd.some;
}

void compute_attest_report_data(uint8_t ret[64], const struct mk_id *module_id,
                                const struct mk_peer *provider, const struct mk_id *nonce)
{
    const struct mk_bytes parts[] = {MK_ID_BYTES(module_id), MK_ID_BYTES(provider),
                                     MK_ID_BYTES(nonce)};
    const struct mk_id halves[2] = {mk_tagged("compute-attest", parts, MK_COUNT(parts))};

    memcpy(ret, halves, sizeof halves);
}

const struct compute_verified *compute_verified_at(const struct compute_attestation *a,
                                                   uint64_t now_ms)
{
    return a != NULL && a->verified.some && now_ms < a->verified.v.valid_until_ms ? &a->verified.v
                                                                                  : NULL;
}

int compute_grant_check(const struct compute_grant *g, const struct compute_submit *s,
                        const struct mk_id *module_id, uint32_t unit_ms, struct mk_fault *reterr)
{
    const struct compute_request *r = &s->request;
    struct mk_id id = compute_request_id(r, module_id);
    struct mk_id hash = compute_content_hash(s->evidence.content, &s->evidence.acl_fp);
    struct compute_opt_registers registers;
    struct compute_workload w;

    if (!mk_id_eq(&id, &g->request_id) ||
        mk_verify_value(&compute_request_type, r, COMPUTE_REQUEST_TAG, module_id,
                        &r->requester_key) != 0)
        return mk_fault(reterr, MK_EREFUSED, "grant: not of a request that its requester signed");
    if (!mk_id_eq(&hash, &g->content_hash) || (r->pin.some && !mk_id_eq(&hash, &r->pin.v)) ||
        compute_content_decode(&w, &registers, s->evidence.content, NULL) != 0)
        return mk_fault(reterr, MK_EREFUSED, "content: not what was granted");
    if (w.mrtd.some != g->expected_mrtd.some ||
        (w.mrtd.some && memcmp(&w.mrtd.v, &g->expected_mrtd.v, sizeof w.mrtd.v) != 0))
        return mk_fault(reterr, MK_EREFUSED, "grant: expected_mrtd is not the workload's");
    if (g->valid_from > r->deadline)
        return mk_fault(reterr, MK_EREFUSED, "grant: it begins after the request's deadline");
    if (g->valid_to < g->valid_from ||
        g->valid_to - g->valid_from != compute_units(r->duration_sec * 1000ull, unit_ms))
        return mk_fault(reterr, MK_EREFUSED, "grant: not for the requested duration");
    if (g->endpoint_hint.n > 0)
        return mk_fault(reterr, MK_EREFUSED, "grant: only the provider may name an endpoint");
    return 0;
}

int compute_log_check(const struct compute_log *log, const struct mk_peer *operator_,
                      const struct mk_id *module_id, struct mk_fault *reterr)
{
    struct mk_member_id provider = compute_party_id(operator_);

    if (memcmp(&provider, &log->provider, sizeof provider) != 0)
        return mk_fault(reterr, MK_EREFUSED, "provider: not the grant's provider");
    if (mk_verify_value(&compute_log_type, log, COMPUTE_LOG_TAG, module_id, operator_) != 0)
        return mk_fault(reterr, MK_EREFUSED,
                        "signature: not the provider's over this log and this module");
    return 0;
}
