/* compute.h - the Compute module: a market that matches requests for machines with providers' cards
 * (spec/services.md, "Compute"). This file has its types and pure functions; client.h rents
 * machines and provider.h sells one.
 *
 *     request + card --Clear--> grant, clearing record --the provider runs it--> signed logs
 *
 * Times are in units of the module's clock: unix milliseconds, or an Almanac's ticks. */
#ifndef ORGANISMS_COMPUTE_H
#define ORGANISMS_COMPUTE_H

#include "compute/card.h"

#include <coalition/modules.h>
#include <mosaik/evidence.h>

#ifdef __cplusplus
extern "C" {
#endif

#define COMPUTE_DURATION_MAX (1u << 24) /* seconds of a request */
#define COMPUTE_PROVIDERS_MAX 4096u
#define COMPUTE_OPEN_MAX 16384u     /* requests that wait for a grant */
#define COMPUTE_JOBS_MAX 65536u     /* requests remembered, finished ones included */
#define COMPUTE_ROUND_MAX 256u      /* grants of one round; the next round continues at once */
#define COMPUTE_SCORE_DEFAULT 5000u /* of a provider that has no score */
#define COMPUTE_BPS 10000u
#define COMPUTE_PATIENCE_MS_MAX 604800000u /* a deadline is at most seven days ahead */
#define COMPUTE_SCHEMES_MAX 8u             /* that a request names */
#define COMPUTE_SCHEME_NAME_MAX 64u        /* bytes */
#define COMPUTE_AVOID_MAX 32u              /* providers that a request names */
#define COMPUTE_AVOID_PREFIX_MIN 8u        /* bytes of each one's id */
#define COMPUTE_WITHDRAW_MAX 1024u         /* requests of one Withdraw */
#define COMPUTE_VERIFIED_MS 86400000u      /* a quote counts for a day from its challenge */

#define COMPUTE_REQUEST_TAG "compute.request.v1"
#define COMPUTE_LOG_TAG "compute.log.v1"
#define COMPUTE_DEREGISTER_TAG "compute.deregister.v1"
#define COMPUTE_NEEDS_TAG "compute.needs.v1"
#define COMPUTE_LIMITS_TAG "compute.limits.v1"
#define COMPUTE_WITHDRAW_TAG "compute.withdraw.v1"
#define COMPUTE_ATTEST_TAG "compute.attest.v1"
#define COMPUTE_TRUST_TAG "compute.trust.v1"

/* --- surfaces --------------------------------------------------------------------------------- */

enum compute_surface {
    COMPUTE_REQUESTS,
    COMPUTE_GRANTS,
    COMPUTE_PROVIDERS,
    COMPUTE_LOGS,
    COMPUTE_CLEARINGS,
    COMPUTE_SURFACES
};
extern const struct mk_surface_spec compute_surfaces[COMPUTE_SURFACES];
/** The same, and then those of revision 1. */
enum { COMPUTE_ATTESTATIONS = COMPUTE_SURFACES, COMPUTE_ALL_SURFACES };
extern const struct mk_surface_spec compute_all_surfaces[COMPUTE_ALL_SURFACES];

#define COMPUTE_REQUEST_TABLE(F, S)                                           \
    F(S, mk_member_id, requester) /* compute_party_id() of the key */         \
    F(S, mk_peer, requester_key)                                              \
    F(S, mk_u64, nonce)                                                       \
    F(S, mk_id, workload) /* its stable id */                                 \
    F(S, mk_opt_id, pin)  /* its content hash */                              \
    F(S, mk_u32, duration_sec)                                                \
    F(S, mk_id, settlement) /* names a payment made elsewhere; opaque here */ \
    F(S, mk_u64, deadline)  /* the last time at which it may be granted */    \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(compute_request, COMPUTE_REQUEST_TABLE)

#define COMPUTE_GRANT_TABLE(F, S)                                      \
    F(S, mk_id, request_id)                                            \
    F(S, mk_member_id, provider)                                       \
    F(S, compute_text, endpoint_hint) /* always empty */               \
    F(S, mk_id, bearer_pointer)       /* the winning card's `reply` */ \
    F(S, mk_id, content_hash)                                          \
    F(S, mk_u64, valid_from)                                           \
    F(S, mk_u64, valid_to)                                             \
    F(S, mk_opt_b48, expected_mrtd)
MK_STRUCT_DECLARE(compute_grant, COMPUTE_GRANT_TABLE)

#define COMPUTE_USAGE_TABLE(F, S)  \
    F(S, mk_u64, cpu_core_seconds) \
    F(S, mk_u64, ram_mib_seconds)  \
    F(S, mk_u64, net_bytes)
MK_STRUCT_DECLARE(compute_usage, COMPUTE_USAGE_TABLE)

#define COMPUTE_LOG_TABLE(F, S)                                          \
    F(S, mk_id, grant_id)                                                \
    F(S, mk_member_id, provider)                                         \
    F(S, mk_u64, start)                                                  \
    F(S, mk_u64, end) /* exclusive; only a final log may be empty */     \
    F(S, mk_bool, final)                                                 \
    F(S, compute_usage, usage)                                           \
    F(S, mk_opt_evidence_pointer, evidence) /* for readers to resolve */ \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(compute_log, COMPUTE_LOG_TABLE)

#define COMPUTE_CLEARING_TABLE(F, S)                                                 \
    F(S, mk_u64, round)                                                              \
    F(S, mk_id, request_id)                                                          \
    F(S, mk_member_id, winning_provider)                                             \
    F(S, mk_u64, clearing_rate_microusd) /* a core-hour at the winning backend */    \
    F(S, compute_text, region)           /* the workload's, else the card's first */ \
    F(S, mk_bool, tdx_required)                                                      \
    F(S, mk_id, evidence) /* H(pc(the winning card)) */
MK_STRUCT_DECLARE(compute_clearing, COMPUTE_CLEARING_TABLE)

MK_TEXT_DECLARE(compute_cmdline)
/** What a guest's image gives to rtmr2, whatever its workload is. */
#define COMPUTE_BOOT_TABLE(F, S)   \
    F(S, compute_cmdline, cmdline) \
    F(S, mk_b48, initrd) /* its SHA-384 */
MK_STRUCT_DECLARE(compute_boot, COMPUTE_BOOT_TABLE)
MK_OPTION_DECLARE(compute_opt_boot, compute_boot)
/** A quote that the committee verified. */
#define COMPUTE_VERIFIED_TABLE(F, S)                                                      \
    F(S, mk_measurements, measurements)                                                   \
    F(S, compute_opt_boot, boot) /* of a guest without a workload; it gives that rtmr2 */ \
    F(S, mk_bool, intel)         /* false: under another root, such as an emulator's */   \
    F(S, mk_u64, valid_until_ms)                                                          \
    F(S, mk_id, evidence) /* H(the quote) */
MK_STRUCT_DECLARE(compute_verified, COMPUTE_VERIFIED_TABLE)
MK_OPTION_DECLARE(compute_opt_verified, compute_verified)
/** Of each card with tdx_capable, by provider id. Its times are unix milliseconds. */
#define COMPUTE_ATTESTATION_TABLE(F, S)                                    \
    F(S, mk_id, nonce) /* the challenge that its next quote must answer */ \
    F(S, mk_u64, asked_ms)                                                 \
    F(S, compute_opt_verified, verified)
MK_STRUCT_DECLARE(compute_attestation, COMPUTE_ATTESTATION_TABLE)

/* --- workloads -------------------------------------------------------------------------------- */

MK_OPTION_DECLARE(compute_opt_text, compute_text)
#define COMPUTE_WORKLOAD_TABLE(F, S)                                 \
    F(S, mk_id, image) /* BLAKE3 of a tar of its root file system */ \
    F(S, mk_u64, min_cpu_millicores)                                 \
    F(S, mk_u64, min_ram_mib)                                        \
    F(S, mk_bool, tdx)                                               \
    F(S, mk_opt_b48, mrtd)                                           \
    F(S, compute_opt_text, region)
MK_STRUCT_DECLARE(compute_workload, COMPUTE_WORKLOAD_TABLE)

/** With `mrtd`, these pin the guest that runs the workload (guest.h). From revision 1. */
#define COMPUTE_REGISTERS_TABLE(F, S) \
    F(S, mk_b48, rtmr1)               \
    F(S, mk_b48, rtmr2)
MK_STRUCT_DECLARE(compute_registers, COMPUTE_REGISTERS_TABLE)
MK_OPTION_DECLARE(compute_opt_registers, compute_registers)

#define COMPUTE_EVIDENCE_TABLE(F, S)                      \
    F(S, mk_blob, content) /* compute_content_encode() */ \
    F(S, mk_id, acl_fp)                                   \
    F(S, mk_opt_deployment, deployment) /* needed when the request has no pin */
MK_STRUCT_DECLARE(compute_evidence, COMPUTE_EVIDENCE_TABLE)

/* --- commands --------------------------------------------------------------------------------- */

#define COMPUTE_SUBMIT_TABLE(F, S) \
    F(S, compute_request, request) \
    F(S, compute_evidence, evidence)
MK_STRUCT_DECLARE(compute_submit, COMPUTE_SUBMIT_TABLE)
#define COMPUTE_DEREGISTER_TABLE(F, S)                                                       \
    F(S, mk_id, provider)                                                                    \
    F(S, mk_u64, refreshed_at) /* of the card, so that a replay cannot remove a later one */ \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(compute_deregister, COMPUTE_DEREGISTER_TABLE)
#define COMPUTE_CLEAR_TABLE(F, S) F(S, mk_u64, round) /* from 1 */
MK_STRUCT_DECLARE(compute_clear, COMPUTE_CLEAR_TABLE)
#define COMPUTE_SCORE_TABLE(F, S) F(S, mk_blob, proof) /* of a look-up in `scores` (proof.h) */
MK_STRUCT_DECLARE(compute_score, COMPUTE_SCORE_TABLE)

MK_TEXT_DECLARE(compute_scheme)
MK_SEQ_DECLARE(compute_schemes, compute_scheme)
MK_BLOB_DECLARE(compute_id_prefix)
MK_SEQ_DECLARE(compute_id_prefixes, compute_id_prefix)
/** Which providers a request takes. All zero: any. With avoid_unserved, one that has served this
 * requester nothing wins only where no other can (README.md, "Choosing providers"). */
#define COMPUTE_NEEDS_TABLE(F, S)                                                    \
    F(S, compute_schemes, schemes)   /* names; the card must have one of them */     \
    F(S, compute_id_prefixes, avoid) /* the first 8 to 32 bytes of providers' ids */ \
    F(S, mk_bool, avoid_unserved)
MK_STRUCT_DECLARE(compute_needs, COMPUTE_NEEDS_TABLE)
#define COMPUTE_SUBMIT_NEEDS_TABLE(F, S) \
    F(S, compute_submit, submit)         \
    F(S, compute_needs, needs)           \
    F(S, mk_signature, signature) /* the requester's */
MK_STRUCT_DECLARE(compute_submit_needs, COMPUTE_SUBMIT_NEEDS_TABLE)

MK_OPTION_DECLARE(compute_opt_price, mk_u64)
/** What a request can pay. All zero: anything. From revision 2. */
#define COMPUTE_LIMITS_TABLE(F, S)                                                \
    F(S, compute_opt_price, max_price) /* micro-dollars for the whole duration */ \
    F(S, compute_text, rail)           /* the first words of one of the card's schemes */
MK_STRUCT_DECLARE(compute_limits, COMPUTE_LIMITS_TABLE)
#define COMPUTE_SUBMIT_LIMITS_TABLE(F, S) \
    F(S, compute_submit, submit)          \
    F(S, compute_needs, needs)            \
    F(S, compute_limits, limits)          \
    F(S, mk_signature, signature) /* the requester's */
MK_STRUCT_DECLARE(compute_submit_limits, COMPUTE_SUBMIT_LIMITS_TABLE)
/** A request whose nonce has these upper 32 bits is accepted only in a SubmitLimits, so whoever
 * relays it cannot leave out its needs and limits. */
#define COMPUTE_LIMITED_NONCE 0xc0a1171000000000ull

MK_SEQ_DECLARE(compute_request_ids, mk_id)
/** Ends open requests, which then count as expired. A grant stands. */
#define COMPUTE_WITHDRAW_TABLE(F, S)                                      \
    F(S, compute_request_ids, requests)                                   \
    F(S, mk_peer, signer) /* their requester, or the module's operator */ \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(compute_withdraw, COMPUTE_WITHDRAW_TABLE)
/** Its answer: how many of its requests were in each case. */
#define COMPUTE_WITHDRAWN_TABLE(F, S)               \
    F(S, mk_u32, withdrawn)                         \
    F(S, mk_u32, expired) /* or withdrawn before */ \
    F(S, mk_u32, granted)                           \
    F(S, mk_u32, unknown)
MK_STRUCT_DECLARE(compute_withdrawn, COMPUTE_WITHDRAWN_TABLE)

#define COMPUTE_ATTEST_TABLE(F, S)                                               \
    F(S, mk_peer, provider)                                                      \
    F(S, compute_quote, quote)   /* of compute_attest_report_data() */           \
    F(S, compute_opt_boot, boot) /* the provider runs workloads in that guest */ \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(compute_attest, COMPUTE_ATTEST_TABLE)
MK_SEQ_DECLARE(compute_docs, mk_blob)
#define COMPUTE_COLLATERAL_TABLE(F, S) F(S, compute_docs, docs) /* with their issuer chains */
MK_STRUCT_DECLARE(compute_collateral, COMPUTE_COLLATERAL_TABLE)
/** By what quotes are judged. Until the operator sends one, all is zero. */
#define COMPUTE_TRUST_TABLE(F, S)                                                            \
    F(S, compute_quote, root) /* a certificate in DER or PEM; empty: Intel's */              \
    F(S, mk_u32, statuses)    /* of struct mk_quote_policy */                                \
    F(S, mk_u64, at_ms)       /* after that of the last one, so that none can be replayed */ \
    F(S, mk_peer, signer)     /* the module's operator */                                    \
    F(S, mk_signature, signature)
MK_STRUCT_DECLARE(compute_trust, COMPUTE_TRUST_TABLE)

/** The three kinds of Submit answer with the request's id. The leader's driver sends Clear, Score
 * and Tick. Revision 1 added the variants from 7 to 11, and revision 2 the last one. */
#define COMPUTE_COMMAND_TABLE(F, S)                          \
    F(S, Submit, 0, compute_submit, submit)                  \
    F(S, Register, 1, compute_card, card)                    \
    F(S, Deregister, 2, compute_deregister, deregister)      \
    F(S, Log, 3, compute_log, log)                           \
    F(S, Clear, 4, compute_clear, clear)                     \
    F(S, Score, 5, compute_score, score)                     \
    F(S, Tick, 6, mk_exhibit, tick)                          \
    F(S, SubmitNeeds, 7, compute_submit_needs, submit_needs) \
    F(S, Withdraw, 8, compute_withdraw, withdraw)            \
    F(S, Attest, 9, compute_attest, attest)                  \
    F(S, Collateral, 10, compute_collateral, collateral)     \
    F(S, Trust, 11, compute_trust, trust)                    \
    F(S, SubmitLimits, 12, compute_submit_limits, submit_limits)
MK_ENUM_DECLARE(compute_command, COMPUTE_COMMAND_TABLE)

/* --- the query -------------------------------------------------------------------------------- */

#define COMPUTE_PHASE_TABLE(F, S)                                   \
    F(S, Open, 0)                                                   \
    F(S, Expired, 1) /* no grant: out of time, or withdrawn */      \
    F(S, Granted, 2) /* it holds capacity */                        \
    F(S, Ended, 3)   /* valid_to has come; the final log has not */ \
    F(S, Closed, 4)  /* the final log is in */
MK_CHOICE_DECLARE(compute_phase, COMPUTE_PHASE_TABLE)

/** What became of a request. The fields after `deadline` are zero until it is granted. */
#define COMPUTE_JOB_TABLE(F, S)                                        \
    F(S, mk_id, id)                                                    \
    F(S, compute_phase, phase)                                         \
    F(S, mk_u64, millicores)                                           \
    F(S, mk_u64, ram_mib)                                              \
    F(S, mk_u64, deadline)                                             \
    F(S, mk_peer, provider_key)                                        \
    F(S, mk_u64, cost_microusd) /* of the whole duration; saturates */ \
    F(S, mk_u64, valid_from)                                           \
    F(S, mk_u64, valid_to)                                             \
    F(S, mk_u64, logged_to)   /* where the next log may start */       \
    F(S, compute_usage, used) /* the sum of its logs; saturates */
MK_STRUCT_DECLARE(compute_job, COMPUTE_JOB_TABLE)
#define COMPUTE_REPORT_JOBS_MAX 256u
MK_SEQ_DECLARE(compute_jobs, compute_job)

#define COMPUTE_QUERY_TABLE(F, S)                     \
    F(S, mk_opt_id, request)    /* report this job */ \
    F(S, mk_opt_peer, provider) /* or this operator's oldest jobs that lack a final log */
MK_STRUCT_DECLARE(compute_query, COMPUTE_QUERY_TABLE)
/** The answer of one member; unlike the surfaces it is not certified. */
#define COMPUTE_REPORT_TABLE(F, S)                                                \
    F(S, mk_u64, now)                                                             \
    F(S, mk_u32, unit_ms) /* 1 for the clock `millis` */                          \
    F(S, mk_u64, card_max_age)                                                    \
    F(S, mk_u64, round) /* the last one */                                        \
    F(S, mk_u32, open)                                                            \
    F(S, mk_bool, registered) /* this and the next are of the query's provider */ \
    F(S, mk_u64, refreshed_at)                                                    \
    F(S, compute_jobs, jobs)
MK_STRUCT_DECLARE(compute_report, COMPUTE_REPORT_TABLE)

/* --- pure functions --------------------------------------------------------------------------- */

/** Fills in requester, requester_key and the signature. */
void compute_request_sign(struct compute_request *r, const struct mk_id *module_id,
                          const struct mk_key *key);
/** The key of the request and of its grant. */
struct mk_id compute_request_id(const struct compute_request *r, const struct mk_id *module_id);
/** hash_many(H(content), acl_fp). */
struct mk_id compute_content_hash(struct mk_bytes content, const struct mk_id *acl_fp);
/** Milliseconds in a unit of the clock; milliseconds as units, rounded up. */
uint32_t compute_unit_ms(const struct coa_clock *clock);
uint64_t compute_units(uint64_t ms, uint32_t unit_ms);
/** Micro-dollars for that workload and duration, rounded up. All are within their limits. */
mk_u128_d compute_cost(const struct compute_rate *rate, const struct compute_workload *w,
                       uint32_t duration_sec);
/** Do region and TDX of a card suit the workload? */
bool compute_suits(const struct compute_capabilities *c, const struct compute_workload *w);
/** Has the card one of these schemes, and is it of no provider to avoid? */
bool compute_meets(const struct compute_card *card, const struct compute_needs *needs);
/** Do they state a price or a rail? */
bool compute_is_limited(const struct compute_limits *limits);
/** Does it set `tdx` or pin a measurement? */
bool compute_asks_tdx(const struct compute_workload *w);
/** What a provider's quote must carry to answer the nonce of its attestation. */
void compute_attest_report_data(uint8_t ret[64], const struct mk_id *module_id,
                                const struct mk_peer *provider, const struct mk_id *nonce);
/** Its proof if that still counts at this time, else NULL. Lent from a, which may be NULL. */
const struct compute_verified *compute_verified_at(const struct compute_attestation *a,
                                                   uint64_t now_ms);

struct coa_form;
/** The [content] of a workload file. */
extern const struct coa_form compute_content_form;
/** Appends a workload's content: pc(Workload), and then its registers if it has any. */
void compute_content_encode(struct mk_buf *out, const struct compute_workload *w,
                            const struct compute_opt_registers *r);
/** Reads that back; lent from content. MK_EMALFORMED. */
MK_NODISCARD int compute_content_decode(struct compute_workload *ret,
                                        struct compute_opt_registers *ret_registers,
                                        struct mk_bytes content, struct mk_fault *reterr);
/** All that a workload pins; none without `mrtd`. */
struct mk_opt_measurements compute_pins(const struct compute_workload *w,
                                        const struct compute_opt_registers *r);
/** NULL if those pins hold, else the static name of the first register that differs. */
const char *compute_pins_differ(const struct mk_measurements *pins,
                                const struct mk_measurements *measured);
/** The rtmr2 of that guest with the archive of this hash; NULL: with none. */
struct mk_b48 compute_boot_rtmr2(const struct compute_boot *b, const struct mk_id *workload);
/** Does the proof show a TD for this workload? One of a guest serves just the workloads that pin
 * this guest with their own archive, and any other just those without registers. */
bool compute_can_run(const struct compute_verified *v, const struct compute_workload *w,
                     const struct compute_opt_registers *r);

/* A dishonest member can have anything certified, so readers check what it cannot forge. These
 * return 0 or MK_EREFUSED with the rule. */

/** The requester signed this request, and the grant gives just what it asks for. */
MK_NODISCARD int compute_grant_check(const struct compute_grant *g, const struct compute_submit *s,
                                     const struct mk_id *module_id, uint32_t unit_ms,
                                     struct mk_fault *reterr);
/** The log names that operator, who signed it. */
MK_NODISCARD int compute_log_check(const struct compute_log *log, const struct mk_peer *operator_,
                                   const struct mk_id *module_id, struct mk_fault *reterr);

/** The machine of a content (copied); its group frees it. */
struct mk_machine *compute_machine_new(const struct coa_compute_content *content);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_COMPUTE_H */
