/* query.h - reads that are not answered yet. query.c has their steps. */
#ifndef GROUP_REQUESTS_QUERY_H
#define GROUP_REQUESTS_QUERY_H

#include "group/readers/held.h"
#include "group/requests/exec.h"
#include "group/requests/pacing.h"

/* From a member. The answer is the index, as a varint, at which a read is linearizable. */
#define QUERY_INDEX MK_STR("mosaik.read-index.v1")

enum mk_query_place {
    MK_QUERY_WAITS,
    MK_QUERY_FORWARDED,
    MK_QUERY_CONFIRMING,
    MK_QUERY_APPLYING,
    MK_QUERY_ASKED,
    MK_QUERY_READY,
    MK_QUERY_BEGUN,
    MK_QUERY_HELD,
    MK_QUERY_DEFERRED,
    MK_QUERY_FOLLOWING
};

/** Of a query that its client asks several members (polled.h). */
struct mk_query_polled {
    bool is_on;
    uint8_t flags;
    bool begins;       /* a read transaction */
    bool needs_quorum; /* set by the ordering: see struct mk_vouch */
    unsigned runs;
    struct mk_held_moment ran; /* of the last run or offer */
    uint64_t start, from_ns;   /* of its following */
    uint64_t tried_at;
    struct mk_list node, of_client;
};

struct mk_query {
    struct mk_list node;
    struct mk_exec_conv *x; /* or */
    struct mk_member *m;    /* or */
    struct mk_ask *ask;     /* NULL once it is canceled */
    uint64_t id;
    enum mk_query_place where;
    enum mk_read read;
    uint64_t ticket, index, forward_id;
    uint64_t since_ns;
    struct mk_member *asked; /* to which it was forwarded */
    bool wants_index;        /* of that one, and not an answer */
    bool is_paced, is_local; /* the latter: of this member's driver */
    bool has_sender;
    struct mk_paced paced;
    struct mk_query_polled polled;
    struct mk_list in_lane;          /* while it is READY */
    struct mk_buf outcome;           /* while it is HELD */
    bool has_started;                /* of one that is BEGUN: it has had a slice */
    uint64_t spent_ns;               /* in all its slices */
    uint64_t ran_at, ran_ns, needed; /* see mk_group_may_show() */
    bool was_slow;
    size_t n;
    uint8_t p[];
};

/** Answers a client (x) or member (m) under id, now or when leadership was confirmed. */
void mk_query_start(struct mk_group *g, struct mk_exec_conv *x, struct mk_member *m, uint64_t id,
                    enum mk_read read, struct mk_bytes query);
void mk_query_applied(struct mk_group *g);
/** Gives the paced queries a slice, for which they may have waited during an entry. */
void mk_query_continue(struct mk_group *g);
void mk_query_answer_held(struct mk_group *g); /* those whose state is agreed now */
void mk_query_forget_held(struct mk_group *g); /* the state that they saw is replaced */
void mk_query_forwarded(struct mk_member *from, uint64_t id, const struct mk_outcome *outcome);
void mk_query_role_changed(struct mk_group *g);
void mk_query_forget(struct mk_group *g, const struct mk_exec_conv *x, struct mk_member *m);
void mk_query_init(struct mk_group *g);
void mk_query_close(struct mk_group *g);
void mk_query_turn(struct mk_group *g, const struct mk_fault *why);
uint64_t mk_query_deadline(const struct mk_group *g);
/** Answers with that error, and frees q. */
void mk_query_fail(struct mk_group *g, struct mk_query *q, int err, const char *text);
/** It may run once that entry is applied, which may be now. */
void mk_query_readable(struct mk_group *g, struct mk_query *q, uint64_t index);

#endif
