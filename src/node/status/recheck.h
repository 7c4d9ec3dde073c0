/* recheck.h - asks the members of a survey again until their probes have an outcome. */
#ifndef NODE_RECHECK_H
#define NODE_RECHECK_H

#include "node/status/question.h"

#include <internal/reports.h>

/** Zeroed at first. */
struct mk_recheck {
    struct mk_question question;
    struct mk_status_answer answer; /* on its way */
    struct mk_buf text;             /* the last that came */
    json_t *status;                 /* the same, parsed; NULL: none has */
    uint64_t due_ns, pause_ns;
};

/** Asks `to` whenever the last answer is old enough: for its own status, or else for that of
 * `about`. Call it between turns of the loop. */
void mk_recheck_poll(struct mk_recheck *r, struct mk_network *n, const struct mk_peer *to,
                     const struct mk_peer *about);
void mk_recheck_done(struct mk_recheck *r); /* leaves it zeroed */

/** Could later reports still show a stall? With `or_names`, also a member that does not sign. */
bool mk_recheck_is_needed(const struct mk_reports *r, bool or_names);
/** Does the member of that report still wait for something? */
bool mk_recheck_is_open(const json_t *component);
/** Does its later report have another verdict, on a stall or on any member? */
bool mk_recheck_has_news(const json_t *first, const json_t *later);

#endif
