/* table.h - all tools. MCP and `agent do` offer those that tools.json describes. */
#ifndef DOOR_TOOLS_TABLE_H
#define DOOR_TOOLS_TABLE_H

#include "gateway/calls/call.h"

/** X(name) stands for `const struct door_tool door_name`. */
#define DOOR_TOOLS(X)  \
    X(a2a_task)        \
    X(a2a_tasks)       \
    X(approvals)       \
    X(approve)         \
    X(artifact_bytes)  \
    X(artifact_copies) \
    X(artifact_erase)  \
    X(ask)             \
    X(attach)          \
    X(bid)             \
    X(decline)         \
    X(detach)          \
    X(erase)           \
    X(erase_status)    \
    X(erase_traces)    \
    X(export_page)     \
    X(export_segment)  \
    X(fetch)           \
    X(finish_task)     \
    X(forecast)        \
    X(hold)            \
    X(import)          \
    X(import_batch)    \
    X(locate_archived) \
    X(label)           \
    X(news)            \
    X(message_erase)   \
    X(message_texts)   \
    X(note_erase)      \
    X(note_texts)      \
    X(organism_call)   \
    X(overview)        \
    X(page_notes)      \
    X(page_read)       \
    X(page_task)       \
    X(page_view)       \
    X(post_task)       \
    X(purse)           \
    X(queue_drop)      \
    X(queue_retry)     \
    X(read)            \
    X(reserved)        \
    X(reserved_names)  \
    X(review_task)     \
    X(say)             \
    X(take_task)       \
    X(tasks)           \
    X(unsent_erase)    \
    X(update_task)     \
    X(verify)          \
    X(wait)            \
    X(watch_map)       \
    X(write)

#define DOOR_TOOL_DECLARE(name) extern const struct door_tool door_##name;
DOOR_TOOLS(DOOR_TOOL_DECLARE)

/** For door.tools and door.program_tools. */
extern const struct door_tool *const door_tools[];
extern const struct door_tool door_life_tools[];

/** Of {nonce, deadline}: {request, unit_ms, prices by provider}; and sending that request. */
void door_quote(struct door_call *c);
void door_rent(struct door_call *c);
/** Is it the stream `questions` of one of that agent's judges? */
bool door_is_judge_of(const struct door_component *agent, const struct door_surface *s);

/** Is a `read` answered with only what has changed? And that answer (changes.c). */
bool door_wants_changes(const struct door_call *c, const struct door_surface *s);
void door_read_changes(struct door_call *c, struct door_surface *s);
/** Before the bonds close. */
void door_watches_close(struct door *d);

/* --- the market (bid.c) ----------------------------------------------------------------------- */

/** Gives `bid` its further arguments, if the coalition has a market of numbered items. */
void door_bid_extend(struct door *d);
/** Gives `read` its arguments for ranges, if the coalition has an ordered map. */
void door_read_extend(struct door *d);

/* --- the broker (ask.c) ----------------------------------------------------------------------- */

void door_broker_open(struct door *d, bool has_credentials);
/** Returns to the wallet the coupons that could not be written before. */
void door_broker_flush(struct door *d);
void door_broker_close(struct door *d);

/* --- the purse (budget.c) --------------------------------------------------------------------- */

int door_budget_open(struct door *d, struct mk_fault *reterr);

#endif
