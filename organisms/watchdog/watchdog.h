/* watchdog.h - reports each window which voices the others rely on (README.md). */
#ifndef ORGANISMS_WATCHDOG_H
#define ORGANISMS_WATCHDOG_H

#include "span/span.h"

#ifdef __cplusplus
extern "C" {
#endif

#define WATCHDOG_TABLE(F, S)                                                    \
    F(S, span_frame, frame)                                                     \
    F(S, mk_name, watch)  /* the voices' stream: acts, forecasts or opinions */ \
    F(S, mk_u32, cites)   /* that an active voice gets in a window, at least */ \
    F(S, mk_u32, readers) /* operators that cite it, at least */
MK_STRUCT_DECLARE(watchdog, WATCHDOG_TABLE)

#define WATCHDOG_VERDICT_TABLE(F, S)                                  \
    F(S, Active, 0, mk_unit, active)                                  \
    F(S, AtRisk, 1, mk_unit, at_risk)      /* misses one threshold */ \
    F(S, Abandoned, 2, mk_unit, abandoned) /* misses both */          \
    F(S, Silent, 3, mk_unit, silent)       /* published nothing */    \
    F(S, Forked, 4, mk_unit, forked)       /* certified two histories */
MK_ENUM_DECLARE(watchdog_verdict, WATCHDOG_VERDICT_TABLE)

/** An item of `reports`: one voice in one window. */
#define WATCHDOG_REPORT_TABLE(F, S)                                                    \
    F(S, mk_u64, seq)                                                                  \
    F(S, mk_member_id, member)                                                         \
    F(S, mk_u64, from) /* in the clock's unit */                                       \
    F(S, mk_u64, to)                                                                   \
    F(S, mk_u32, commits)                                                              \
    F(S, mk_u32, cites)   /* pointers at it in the items of other operators' voices */ \
    F(S, mk_u32, readers) /* how many operators those are */                           \
    F(S, watchdog_verdict, verdict)                                                    \
    F(S, mk_opt_evidence_pointer, latest) /* its newest item, of any window */
MK_STRUCT_DECLARE(watchdog_report, WATCHDOG_REPORT_TABLE)

enum { WATCHDOG_REPORTS, WATCHDOG_SURFACES };
extern const struct mk_surface_spec watchdog_surfaces[WATCHDOG_SURFACES];
extern const struct coa_service watchdog_service;

/** The verdict that follows from a report's three counts and the thresholds. */
enum watchdog_verdict_tag watchdog_judge(const struct watchdog_report *r, uint32_t cites,
                                         uint32_t readers);

#ifdef __cplusplus
}
#endif

#endif /* ORGANISMS_WATCHDOG_H */
