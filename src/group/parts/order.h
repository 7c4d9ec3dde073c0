/* order.h - the data that a member shares with its ordering (core/order.h). */
#ifndef GROUP_PARTS_ORDER_H
#define GROUP_PARTS_ORDER_H

#include "group/parts/limits.h"

struct mk_blob;

/** What the ordering publishes.
 * Also used by all. */
struct mk_order_part {
    bool is_open;                        /* the member is founded, and has its log */
    uint64_t committed;                  /* entries up to it may be applied */
    const struct mk_roster *next_roster; /* of a change that is being prepared here; or NULL */
};

/** When an input was last passed on, to which seat, and how often it was passed over. */
struct mk_sent {
    uint64_t due_ns, to, applied;
    unsigned passes;
};

enum mk_input_place {
    MK_INPUT_WAITS,     /* the ordering has not taken it */
    MK_INPUT_QUEUED,    /* here, for the next entries */
    MK_INPUT_PROPOSED,  /* in this member's log */
    MK_INPUT_FORWARDED, /* another member has it */
    MK_INPUT_HELD,      /* applied here, but the answer waits (mk_group_withholds()) */
};

/** Something for the log. The submitter sets `kind`, and one of the next two. */
struct mk_order_input {
    enum mk_logged_tag kind;
    const struct mk_logged *logged; /* borrowed during a call */
    struct mk_blob
        *entry; /* of a command, which is part of a struct mk_pending and is kept encoded */
    enum mk_input_place where;
    struct mk_list queue; /* while it is QUEUED */
    uint64_t forward_id;
    struct mk_sent sent;
};

#endif
