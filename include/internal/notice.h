/* notice.h - the events of a node on which another program acts, as data. Not installed.
 *
 * The node's log tells people about the same events. Its lines may quote an author's words, so no
 * program searches them. */
#ifndef INTERNAL_NOTICE_H
#define INTERNAL_NOTICE_H

#include <mosaik/cause.h>

struct mk_host;
struct mk_node;

enum mk_notice_kind {
    MK_NOTICE_RULE_FAILED,
    MK_NOTICE_TIMER_FAILED,
    MK_NOTICE_SKIPPED, /* the committee skipped an input */
    MK_NOTICE_LAYOUT,  /* a layout has changed, or the layouts are too long to be stored */
    MK_NOTICE_OUTSIDE, /* the member is not on the roster */
    /* A member has failed. MK_CAUSE_RULE_FAILED: in a rule that cannot be skipped; MK_CAUSE_LIMIT:
     * its rule `start` could not run here, which another attempt may. */
    MK_NOTICE_STOPPED,
    MK_NOTICE_LISTENING, /* of the process, as is the next */
    MK_NOTICE_ENDED,     /* with an error */
};

struct mk_notice {
    enum mk_notice_kind kind;
    enum mk_cause cause;
    const char *text; /* for people; lent */
};

/** Call it before the first component is added. */
void mk_node_on_notice(struct mk_node *n, void (*cb)(void *arg, const struct mk_notice *notice),
                       void *arg);
void mk_host_notice(struct mk_host *h, enum mk_notice_kind kind, enum mk_cause cause,
                    const char *text);

#endif
