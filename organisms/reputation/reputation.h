/* reputation.h - scores members by what came true, and ranks them (spec/society.md).
 *
 * A rule turns what is observed into samples. A round begins with its first sample and lasts one
 * window. At its end scores move, `ranks` gets an item, and keys get the cards that the ACL clause
 * ReputationFloor looks at. README.md in this folder is the manual. */
#ifndef ORGANISMS_REPUTATION_H
#define ORGANISMS_REPUTATION_H

#include "compute/compute.h"
#include "span/ranks.h"
#include "span/span.h"
#include "voice/voice.h"

#ifdef __cplusplus
extern "C" {
#endif

#define REPUTATION_ELO_START 15000000  /* ratings are in 1/10000 points */
#define REPUTATION_UNRANKED UINT16_MAX /* as a score: it has too few samples */

#define REPUTATION_RULE_TABLE(F, S) \
    F(S, Brier, 0)                  \
    F(S, Log, 1)                    \
    F(S, Share, 2)                  \
    F(S, Trust, 3)                  \
    F(S, Elo, 4)                    \
    F(S, Served, 5)                 \
    F(S, Landed, 6)
MK_CHOICE_DECLARE(reputation_rule, REPUTATION_RULE_TABLE)
MK_SEQ_DECLARE(reputation_seeds, mk_id) /* sorted */

#define REPUTATION_TABLE(F, S)                                                              \
    F(S, span_frame, frame)                                                                 \
    F(S, reputation_rule, rule)                                                             \
    F(S, mk_u32, half_life) /* in rounds */                                                 \
    F(S, mk_u16, prior_bps)                                                                 \
    F(S, mk_u16, prior_weight)    /* in samples */                                          \
    F(S, mk_u16, least)           /* samples before a rank and a card */                    \
    F(S, mk_u64, valid_ms)        /* of a card */                                           \
    F(S, reputation_seeds, seeds) /* trust: stable ids of the members that it flows from */ \
    F(S, mk_u16, seed_bps)        /* trust: the share that returns to them in each step */
MK_STRUCT_DECLARE(reputation, REPUTATION_TABLE)

#define REPUTATION_STAFF_TABLE(F, S) F(S, reputation_peers, peers)
MK_STRUCT_DECLARE(reputation_staff, REPUTATION_STAFF_TABLE)

MK_OPTION_DECLARE(reputation_measure, mk_u64)
/** What a requester measured over its whole grant. What is left out is not disputed. */
#define REPUTATION_MEASURED_TABLE(F, S)                                  \
    F(S, reputation_measure, seconds) /* for which it had the machine */ \
    F(S, reputation_measure, cpu_core_seconds)                           \
    F(S, reputation_measure, ram_mib_seconds)                            \
    F(S, reputation_measure, net_bytes)
MK_STRUCT_DECLARE(reputation_measured, REPUTATION_MEASURED_TABLE)
/** For the rule `served`, from revision 2. The first two fields give the grant's id. */
#define REPUTATION_REPORT_TABLE(F, S)   \
    F(S, mk_id, module_id)              \
    F(S, compute_request, request)      \
    F(S, reputation_measured, measured) \
    F(S, mk_signature, signature) /* the requester's */
MK_STRUCT_DECLARE(reputation_report, REPUTATION_REPORT_TABLE)
void reputation_report_sign(struct reputation_report *io, const struct mk_key *requester);

/** These travel by span_own_put(). Staff comes from the organism's operator, and replaces the
 * staff. Anybody may deliver a Report. */
#define REPUTATION_COMMAND_TABLE(F, S)      \
    F(S, Staff, 0, reputation_staff, staff) \
    F(S, Report, 1, reputation_report, report)
MK_ENUM_DECLARE(reputation_command, REPUTATION_COMMAND_TABLE)

/* --- the arithmetic --------------------------------------------------------------------------- */

/** The sample of a forecast of two or more outcomes, of which `outcome` came true. 10000 is certain
 * and right, 5000 knows nothing, and below 0 misleads. */
int32_t reputation_brier(const struct voice_probabilities *p, unsigned outcome);
int32_t reputation_log(const struct voice_probabilities *p, unsigned outcome);
/** The sample of a grant of which logs that state some use cover `used`. from is below to. */
int32_t reputation_served(uint64_t from, uint64_t to, uint64_t used);
/** The basis points that a is expected to take in a game against b. */
uint16_t reputation_elo_expected(int64_t a, int64_t b);
void reputation_elo_play(int64_t *a, int64_t *b, uint16_t a_bps);

/** A weighted mean that forgets. All zero is an empty one. */
#define REPUTATION_MEAN_TABLE(F, S)                                   \
    F(S, mk_i128, sum) /* of past rounds, faded, in units of 2^-20 */ \
    F(S, mk_i128, weight)                                             \
    F(S, mk_i64, round_sum)                                           \
    F(S, mk_i64, round_weight)
MK_STRUCT_DECLARE(reputation_mean, REPUTATION_MEAN_TABLE)
void reputation_mean_add(struct reputation_mean *m, int32_t sample, uint32_t weight);
/** Fades the past and adds the present round to it. Returns that round's mean, or 5000. */
int32_t reputation_mean_close(struct reputation_mean *m, uint32_t half_life);
uint16_t reputation_mean_score(const struct reputation_mean *m, uint16_t prior_bps,
                               uint16_t prior_weight);

struct reputation_edge {
    size_t from, to;
    uint64_t weight;
};
/** Who rated whom, among n members, up to REPUTATION_SUBJECTS_MAX. */
struct reputation_graph {
    size_t n;
    uint64_t seeds[REPUTATION_SUBJECTS_MAX]; /* 1 or 0 */
    const struct reputation_edge *edges;
    size_t n_edges;
};
/** EigenTrust: each member's part of 2^32, and that part in basis points of the largest. */
void reputation_trust(uint64_t *ret_trust, uint16_t *ret_scores, const struct reputation_graph *g,
                      uint16_t seed_bps);
/** The rank of scores[i]; 0 if it is REPUTATION_UNRANKED, or fewer than three are not. */
uint16_t reputation_rank(const uint16_t *scores, size_t n, size_t i);

extern const struct coa_service reputation_service;

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_REPUTATION_H */
