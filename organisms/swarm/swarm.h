/* swarm.h - makes one forecast of many, weighted by reputation (spec/society.md).
 *
 * README.md in this folder is the manual. */
#ifndef ORGANISMS_SWARM_H
#define ORGANISMS_SWARM_H

#include "span/span.h"
#include "voice/voice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SWARM_RULE_TABLE(F, S) \
    F(S, Median, 0)            \
    F(S, Mean, 1)
MK_CHOICE_DECLARE(swarm_rule, SWARM_RULE_TABLE)

#define SWARM_TABLE(F, S)                                                     \
    F(S, span_frame, frame) /* voices, judges, and a reputation as `ranks` */ \
    F(S, swarm_rule, rule)
MK_STRUCT_DECLARE(swarm, SWARM_TABLE)

/** With fewer forecasts than the quorum, p and `of` are empty. */
#define SWARM_FORECAST_TABLE(F, S)                                   \
    F(S, mk_u64, seq)                                                \
    F(S, mk_id, question)                                            \
    F(S, voice_probabilities, p)                                     \
    F(S, mk_opt_evidence_pointer, ranks) /* that gave the weights */ \
    F(S, voice_cites, of)                /* the forecasts, by member */
MK_STRUCT_DECLARE(swarm_forecast, SWARM_FORECAST_TABLE)

enum { SWARM_FORECASTS, SWARM_SURFACES };
extern const struct mk_surface_spec swarm_surfaces[SWARM_SURFACES];
extern const struct mk_metric swarm_metrics[];

/* In both functions n is at most SPAN_DEPLOYMENTS_MAX. */

/** Turns scores into weights: what lies above 5000, capped at the lower median of those above 0. */
void swarm_weigh(uint64_t *io, size_t n);
/** Combines n forecasts, at least one and all of one length, into ret. If none has weight, all
 * count alike. */
void swarm_combine(uint16_t ret[VOICE_OUTCOMES_MAX], unsigned rule,
                   const struct voice_probabilities *forecasts, const uint64_t *weights, size_t n);

int swarm_machine_open(struct mk_machine **ret, const struct coa_start *s, struct mk_fault *reterr);
extern const struct coa_service swarm_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_SWARM_H */
