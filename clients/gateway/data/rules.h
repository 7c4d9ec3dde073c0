/* rules.h - the decisions of an agent's life, as pure functions of JSON for the Python package.
 * Results are given. */
#ifndef DOOR_RULES_H
#define DOOR_RULES_H

#include "gateway/data/text.h"

/** Applies a rule to its arguments. NULL: there is none of that name.
 *
 * window     {life: {over, floor, author, grace, patience, fresh, unread}, state, seen: {score,
 *            purse, burn, partner, report}} gives {may, retire, mean, state}. The first state is
 *            {}, and what was not seen is null.
 * successor  {successor: ["adopted" | "leader" | stable id], me, running, ranks, gone} gives
 *            {reason} and one of deployment, member and stable_id, unless nobody follows.
 * scores     {forecasts: [basis points for each outcome], outcome} gives their scores.
 * verdict    {own, candidate: scores; least, margin, strength} gives a Trial (agent/life.h).
 * digest     {value} gives door_rule_digest() in hex. */
json_t *door_rule(const char *name, json_t *arguments);
/** The hash of a value's canonical form. */
struct mk_id door_rule_digest(const json_t *value);

#endif
