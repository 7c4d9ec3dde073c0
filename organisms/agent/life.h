/* life.h - how an agent lives on: the table [life] of its file, and the verdict of an experiment.
 * All of it is pure. docs/tutorials/life.md is the manual. */
#ifndef ORGANISMS_AGENT_LIFE_H
#define ORGANISMS_AGENT_LIFE_H

#include "agent/agent.h"

#include <coalition/amount.h>

#ifdef __cplusplus
extern "C" {
#endif

#define AGENT_SHADOW_SUFFIX ".shadow"
#define AGENT_TRIAL_TAG "trial001" /* an act's body is this and pc(Trial) */
/** The body of a renewed deployment's first act, whose thread is the deployment before. */
#define AGENT_RENEWED "renewed"

/** What a candidate must show to be adopted. */
#define AGENT_BAR_TABLE(F, S)                                \
    F(S, mk_u16, least)    /* questions */                   \
    F(S, mk_u16, margin)   /* basis points for a question */ \
    F(S, mk_u32, strength) /* Student's t, squared, in hundredths */
MK_STRUCT_DECLARE(agent_bar, AGENT_BAR_TABLE)

/** The variants are all combinations of these values. */
MK_SEQ_DECLARE(agent_values, mk_i64)
#define AGENT_AXIS_TABLE(F, S) \
    F(S, mk_name, name)        \
    F(S, agent_values, value)
MK_STRUCT_DECLARE(agent_axis, AGENT_AXIS_TABLE)
MK_SEQ_DECLARE(agent_variants, agent_axis)

/** Counts without a unit are windows. An empty text means none, or the usual role. */
#define AGENT_LIFE_TABLE(F, S)      \
    F(S, coa_ms, window)            \
    F(S, mk_text, clock)            \
    F(S, mk_text, reputation)       \
    F(S, mk_text, market)           \
    F(S, mk_text, watchdog)         \
    F(S, mk_text, partner)          \
    F(S, mk_u16, floor_bps)         \
    F(S, mk_u16, over)              \
    F(S, mk_u32, grace)             \
    F(S, mk_u32, patience)          \
    F(S, coa_small_amount, capital) \
    F(S, coa_small_amount, burn)    \
    F(S, mk_u16, share_bps)         \
    F(S, coa_ms, fresh)             \
    F(S, mk_u32, unread)            \
    F(S, coa_ms, beat)              \
    F(S, coa_ms, linger)            \
    F(S, mk_text, workload)         \
    F(S, coa_ms, grant)             \
    F(S, agent_variants, variants)  \
    F(S, mk_u16, author_bps)        \
    F(S, mk_u16, staged)            \
    F(S, coa_small_amount, cost)    \
    F(S, agent_bar, bar)
MK_STRUCT_DECLARE(agent_life, AGENT_LIFE_TABLE)
/** For a form's shorten(): refuses an amount like "5000", whose quotes alone would make it a
 * million times as much. A coa_small_amount needs no such check. paths ends with NULL. */
MK_NODISCARD int agent_check_amounts(struct coa_tree *table, const char *const *paths,
                                     struct mk_fault *reterr);

extern const struct agent_life agent_life_defaults;
/** Reads [life] from an organism file; without one, the defaults. Texts are lent from a.
 * MK_EMALFORMED with file:line:column. */
MK_NODISCARD int agent_life_read(struct agent_life *ret, const char *file, struct mk_bytes text,
                                 struct mk_arena *a, struct mk_fault *reterr);

#define AGENT_VERDICT_TABLE(F, S)                \
    F(S, Inconclusive, 0, mk_unit, inconclusive) \
    F(S, Adopt, 1, mk_unit, adopt)               \
    F(S, Reject, 2, mk_unit, reject)
MK_ENUM_DECLARE(agent_verdict, AGENT_VERDICT_TABLE)
#define AGENT_TRIAL_TABLE(F, S)                   \
    F(S, mk_id, candidate) /* its content hash */ \
    F(S, mk_u32, questions)                       \
    F(S, mk_i32, own_bps)                         \
    F(S, mk_i32, candidate_bps)                   \
    F(S, mk_i32, better_bps)                      \
    F(S, mk_u32, strength)                        \
    F(S, agent_verdict, verdict)                  \
    F(S, mk_u64, spent)
MK_STRUCT_DECLARE(agent_trial, AGENT_TRIAL_TABLE)

/** The scores of both on the same questions, summed. All zero is empty. */
struct agent_tally {
    uint32_t questions;
    mk_i128_d own, candidate, squares; /* the last is of their differences */
};
void agent_tally_add(struct agent_tally *t, int32_t own, int32_t candidate);
/** A paired t-test. `candidate` and `spent` are left zero. */
struct agent_trial agent_tally_judge(const struct agent_tally *t, const struct agent_bar *bar);

#ifdef __cplusplus
}
#endif

#endif
