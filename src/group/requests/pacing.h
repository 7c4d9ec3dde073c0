/* pacing.h - when a member may run a query of an author's organism (internal/queries.h).
 *
 * Such a query blocks the member, and nobody knows beforehand for how long. A module's query leaves
 * the node running, but its member still applies nothing. So:
 *
 *   pause   After a query that took d, none begins for d/4. Links and the log are served then.
 *   rest    A query is slow from 100 ms on. It adds at least 4d to a debt that time pays off, and
 *           makes its rule suspect. During that rest, a suspect rule is run only for a sender or
 *           with arguments for which it has been quick. If such a run is slow too, the rule is
 *           closed to these as well. So slow queries get a quarter of the time, after at most two
 *           runs of each rule, and the other rules are still answered. A slow query whose answers
 *           differed may run once more at once, which adds to the debt.
 *   hold    Members tell each other while they run queries. One that then falls silent counts as
 *           blocked. While blocked members cost the committee its quorum, nobody begins a query,
 *           so writes wait for one deadline and not for several in a row. While one member is
 *           blocked, suspect rules rest on the others.
 *   risk    A query may have crashed a member that is lost or silent while it runs queries, and its
 *           client will bring it here. So for a while the machine is told to isolate queries,
 *           except those whose arguments have been quick here.
 *
 * None of this is replicated, and safety does not depend on it. */
#ifndef GROUP_PACING_H
#define GROUP_PACING_H

#include "group/parts/parts.h"

#include <internal/queries.h>

/** What pacing needs to know of one query. */
struct mk_paced {
    uint64_t rule; /* one bit */
    uint64_t by_sender, by_arguments;
    struct mk_peer sender;
    bool is_repeat; /* the members' first answers differed (polled.h) */
};

/** Those of mk_state_own_machine(). NULL: its queries are not paced. */
const struct mk_query_hooks *mk_pacing_hooks(const struct mk_group *g);
struct mk_paced mk_pacing_describe(const struct mk_peer *sender, struct mk_bytes query);

/** The time before which no query begins. */
uint64_t mk_pacing_next_ns(const struct mk_group *g);
/** For how much longer this query is not run here; 0: it may begin. */
uint64_t mk_pacing_rest_ns(struct mk_group *g, const struct mk_paced *q);
/** Was the last run here with these very arguments quick? */
bool mk_pacing_knows_arguments(const struct mk_group *g, const struct mk_paced *q);
/** That, or the last run of this rule for this sender. */
bool mk_pacing_was_quick(const struct mk_group *g, const struct mk_paced *q);
bool mk_pacing_is_risky(const struct mk_group *g, const struct mk_paced *q);
/** A query will run in the next turn of the loop, after what is sent now has left. */
void mk_pacing_begin(struct mk_group *g);
/** It goes on in a later turn. Nothing is applied meanwhile, so the member counts as blocked. */
void mk_pacing_suspend(struct mk_group *g);
/** It ran from began_ns until now. True: that was slow. */
bool mk_pacing_end(struct mk_group *g, const struct mk_paced *q, uint64_t began_ns);

/** Has it announced a query, and been silent since? No event reports that. */
bool mk_pacing_is_blocked(const struct mk_member *m);
void mk_pacing_received(struct mk_member *m, bool querying);
void mk_pacing_member_down(struct mk_member *m);
void mk_pacing_close(struct mk_group *g);

#endif
