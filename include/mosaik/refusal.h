/* refusal.h - tells refusals apart by their rule.
 *
 * A machine's refusal begins with the name of the rule that was broken, and a colon:
 *
 *     full: this lot has 64 bids
 *
 * Programs branch on that name. The rest is for people, and may quote what a user wrote. */
#ifndef MOSAIK_REFUSAL_H
#define MOSAIK_REFUSAL_H

#include <mosaik/error.h>

#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The machine cannot read the command, or does not know it at its revision. */
#define MK_RULE_COMMAND "command"
/** A cap is reached (cap.h). */
#define MK_RULE_FULL "full"

/** True if the text begins with that rule and a colon. False if f is NULL. */
bool mk_fault_is(const struct mk_fault *f, const char *rule);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_REFUSAL_H */
