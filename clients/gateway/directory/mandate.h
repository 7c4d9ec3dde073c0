/* mandate.h - what an agent may do, as whoever runs it wrote into HOME/mandate.toml. Pure. */
#ifndef DOOR_MANDATE_H
#define DOOR_MANDATE_H

#include "gateway/directory/deeds.h"
#include "gateway/data/text.h"

#define DOOR_MEMORY "memory:notes" /* where `write` goes unless it names a surface */
#define DOOR_OUTBOX "outbox"       /* folders of HOME */
#define DOOR_INBOX "inbox"
#define DOOR_STAGED "private/staged"
/* The default. New mandates state it, so that it also binds a gateway of 0.7.0. */
#define DOOR_MANDATE_ANSWERS \
    "answers = \"owner\" # only a person answers questions and accepts this agent's own results\n"

/** {until, may: {tool: "confirm 5/h", write: {surface: rate}}, folders, per_act, per_day,
 * confirm_over, compatibility?, offline?, git_results?, answers?, calls?: [{role, name, rate,
 * layout}], history?: {role: true}} of a file's text; given. The rates of calls are also in
 * may.call, by "ROLE NAME". NULL: reterr has the place and the rule. */
json_t *door_mandate_read(const char *file, struct mk_bytes text, struct mk_fault *reterr);
bool door_mandate_is_rate(struct mk_str text);
/** That rate, with a person's confirmation of each use. Lent from rate or a. */
const char *door_mandate_confirming(const char *rate, struct mk_arena *a);
bool door_mandate_offers(const json_t *mandate, const char *tool);
/** What it allows a tool with scopes: each "ROLE NAME" of `call`, or the maps of `write`; given. */
json_t *door_mandate_scopes(const json_t *mandate, const char *tool);
/** The entries of `calls` whose rates allow anything; given. mandate may be NULL. */
json_t *door_mandate_calls(const json_t *mandate);
/** Does it let callers read that role's past commands and changes? mandate may be NULL. */
bool door_mandate_allows_history(const json_t *mandate, const char *role, uint64_t now_ms);

struct door_verdict {
    const char *refused; /* "may", "until", "rate", "per_act", "per_day"; NULL: allowed */
    uint64_t retry_ms;   /* of "rate" */
    bool confirm;        /* a person must allow it */
};
/** A deed of `write` is named "write SURFACE". One of `say` is bound by the rate of `mail` too. */
struct door_verdict door_mandate_judge(const json_t *mandate, struct door_deeds *past,
                                       const struct door_deed *deed);
/** What may still be spent, counting the 24 hours up to now. */
uint64_t door_mandate_left(const json_t *mandate, struct door_deeds *past, uint64_t now_ms);

#endif
