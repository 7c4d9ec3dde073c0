/* recheck.h - has the members of a survey begin probes, and asks until those have an outcome. */
#ifndef NODE_RECHECK_H
#define NODE_RECHECK_H

#include "node/status/question.h"

#include <internal/peer_status.h>

/** Zeroed at first. */
struct mk_recheck {
    struct mk_question question;
    struct mk_status_answer answer; /* on its way */
    struct mk_buf text;             /* the last that came */
    struct mk_peer_status *status;  /* the same, decoded; NULL: none has */
    uint64_t due_ns, pause_ns;
};

/** Asks `to` whenever the last answer is old enough: for its own status, or else for that of
 * `about`. The first question asks for probes of those stable ids. Call it between turns of the
 * loop. */
void mk_recheck_poll(struct mk_recheck *r, struct mk_network *n, const struct mk_peer *to,
                     const struct mk_peer *about, struct mk_bytes stable_ids);
void mk_recheck_done(struct mk_recheck *r); /* leaves it zeroed */

/** The members of one committee, by what they last reported. */
struct mk_recheck_tally {
    size_t members, blocked, reading, awaiting;
};
/** Counts a member's last report, which may be mk_no_component. true: it must be asked again. */
bool mk_recheck_count(struct mk_recheck_tally *io, const struct mk_recheck *r,
                      const struct mk_component_status *component);
/** Could later reports still show a stall? With `or_names`, also a member that does not sign. */
bool mk_recheck_is_needed(const struct mk_recheck_tally *t, bool or_names);
/** Does its later report have another verdict, on a stall or on any member? */
bool mk_recheck_has_news(const struct mk_component_status *first,
                         const struct mk_component_status *later);

#endif
