/* throttle.h - a member submits its clients' commands only as fast as it applies them.
 *
 * An author's rule can take far longer than ordering its command, and a logged command must run
 * even if its caller has gone. So each member keeps only a window of estimated work (costs.h)
 * between submitting and applying. Other commands wait here in a queue for each sender, and the
 * senders get equal shares of time (self-clocked fair queueing). One that has waited too long is
 * answered with MK_EFULL. Clients of all releases then ask again, and never take it for an outcome.
 *
 * A member holds back only its own clients' commands, and an empty window admits any command. So a
 * leader logs at once what a follower forwards, and no member can close another's window.
 *
 * None of this is replicated, and safety does not depend on it. */
#ifndef GROUP_REQUESTS_THROTTLE_H
#define GROUP_REQUESTS_THROTTLE_H

#include "group/parts/parts.h"

struct mk_pending;

/** The throttle's part of a struct mk_pending. It begins as zeros. */
struct mk_throttled {
    struct mk_throttle_queue *queue; /* NULL: it does not wait here */
    struct mk_list node;
    uint64_t charged_ns; /* its part of the window */
    bool is_admitted;
};

#define MK_THROTTLE_WAIT 1

/** 0: p may be submitted. MK_THROTTLE_WAIT: it is queued; ask again from time to time. MK_EFULL: it
 * has waited too long, or its sender has sent too much at once. MK_ECANCELED: its client has gone.
 */
int mk_throttle_admit(struct mk_group *g, struct mk_pending *p, struct mk_fault *reterr);
/** Takes the next command from the queues, for mk_throttle_admit(). NULL: there is none, or the
 * window is full. */
struct mk_pending *mk_throttle_next(struct mk_group *g);
/** p leaves its queue or the window. Unless it is applied here, its work may still lie ahead. */
void mk_throttle_release(struct mk_group *g, struct mk_pending *p, bool is_applied);
/** If p waits because the committee is busy, returns MK_EFULL and says so. Otherwise 0. */
int mk_throttle_why(const struct mk_group *g, const struct mk_pending *p, struct mk_fault *reterr);

/** These enclose the applying of an entry, which may take several turns. It is timed from the
 * start of its first slice, or from the end of the previous entry in that slice. */
void mk_throttle_applying(struct mk_group *g, uint64_t slice_began_ns);
void mk_throttle_applied(struct mk_group *g, struct mk_bytes entry, const struct mk_applied *a);
/** After the last command has been released. */
void mk_throttle_close(struct mk_group *g);

#endif
