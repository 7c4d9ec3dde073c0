/* rules.h - the decisions of an agent's life, as pure functions of JSON for the Python package.
 * Results are given. */
#ifndef DOOR_RULES_H
#define DOOR_RULES_H

#include "door/text.h"

/** One window. {life: {over, floor, author, grace, patience, fresh, unread}, state, seen: {score,
 * purse, burn, partner, report}} gives {may, retire, mean, state}. The first state is {}, and what
 * was not seen is null. */
json_t *door_rule_window(json_t *arguments);
/** {successor: ["adopted" | "leader" | stable id], me, running, ranks, gone} gives {reason} and one
 * of deployment, member and stable_id, unless nobody follows. */
json_t *door_rule_successor(json_t *arguments);
/** {forecasts: [basis points for each outcome], outcome} gives their scores. */
json_t *door_rule_scores(json_t *arguments);
/** {own, candidate: scores; least, margin, strength} gives a Trial (agent/life.h). */
json_t *door_rule_verdict(json_t *arguments);
/** Any of them by the last word of its name. NULL: there is none. */
json_t *door_rule(const char *name, json_t *arguments);

/** A datum as mk_print_json() prints it. */
json_t *door_json_of(const struct mk_type *type, const void *value);

#endif
