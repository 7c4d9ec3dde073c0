/* exec.h - one client's conversation, as exec.c, proving.c and query.c see it. */
#ifndef GROUP_EXEC_H
#define GROUP_EXEC_H

#include "group/parts/parts.h"
#include "group/requests/pending.h"

struct mk_exec_conv {
    struct mk_group *g;
    struct mk_list node; /* g->exec.clients */
    struct mk_list dead; /* g->exec.dead_clients, once it has ended */
    struct mk_conv *conv;
    struct mk_outbox out;
    struct mk_list waiters;
    struct mk_query_lane lane;
    struct mk_list polled;   /* its queries of that kind (polled.h) */
    struct mk_list awaiting; /* those that wait for a change (awaiting.h) */
    struct mk_list direct;   /* answers that wait for a signature (direct.h) */
    unsigned n_following, n_awaiting;
    bool knows_of_deferring;
    uint64_t dissent_ns;      /* before which no further report of it is read */
    unsigned n_waiting;       /* commands and queries in flight */
    bool may_write, may_read; /* at all; see mk_exec_permits() */
    uint64_t epoch;           /* the newest that it knows */
    uint64_t expires_ms;      /* of its admission; unix */
    struct mk_verdict denied; /* of the scope that it lacks; counted when it is used */
    uint64_t said_ns;         /* when it was last told that it waits */
    uint64_t barriers_ns;     /* its rate limit (barriers.c) */
    struct mk_peer hinted;    /* the leader it was told of last */
    uint64_t n_forwarded_reads;
    uint64_t proven_after, proven_to;  /* the receipts of the last proof that it was sent */
    uint64_t unshown[MK_SURFACES_MAX]; /* the first index beyond the last certificate it was sent */
    uint64_t shared_round;             /* in which its last step 2 had complete proofs; or 0 */
    uint64_t shared[MK_SURFACES_MAX];  /* the first index that those cover */
    struct mk_arena mem;
    struct mk_bytes *tickets;
    size_t n_tickets;
};

/** proofs: pc of their list, or empty for none. Drops a client that does not read. */
void mk_exec_send_answer(struct mk_exec_conv *x, uint64_t id, unsigned step,
                         struct mk_bytes outcome, struct mk_bytes proofs);
void mk_exec_fault(struct mk_exec_conv *x, uint64_t id, unsigned step, int err,
                   const struct mk_fault *why);
/** The same, where the error code is the only cause. */
void mk_exec_error(struct mk_exec_conv *x, uint64_t id, unsigned step, int err, const char *text);
/** May it send that command or query now? Empty: a read that is no query of the machine. If not,
 * mk_exec_refusal() says why. */
bool mk_exec_permits(struct mk_exec_conv *x, enum mk_scope scope, struct mk_bytes call);
/** Counts and explains what the client may not do. MK_EREFUSED; MK_ENOTLEADER: ask again. */
int mk_exec_refusal(struct mk_exec_conv *x, struct mk_fault *reterr);
/** The chain of rosters comes before the first answer that needs it. */
void mk_exec_send_chain(struct mk_exec_conv *x, uint64_t id);
/** Starts it, or tells the client why not. */
void mk_exec_poll(struct mk_exec_conv *x, const struct mk_exec_poll *poll);
/** Answers a query with MK_READ_AGAIN (lanes.c). false: it is to be run. */
bool mk_query_recall(struct mk_exec_conv *x, const struct mk_exec_query *request);
/** Answers a Time request (proving.c). */
void mk_proving_time(struct mk_exec_conv *x, const struct mk_exec_time *request);
/** A client's waiter that is in no pending command yet. */
struct mk_waiter *mk_exec_waiter_new(struct mk_exec_conv *x, uint64_t id, bool certified);
/** What to tell a client for whose command mk_pending_add() has failed; static. */
const char *mk_exec_not_taken(int err);
/** Frees a client's waiter, which makes room for another of its requests. */
void mk_exec_waiter_done(struct mk_waiter *w);

unsigned mk_exec_accept(struct mk_group *g, struct mk_conv *c, const struct mk_exec_hello *h,
                        char detail[MK_REASON_MAX]);
/** Step one; takes w: frees it, or keeps it for step two. */
void mk_exec_answered(struct mk_group *g, struct mk_waiter *w, struct mk_bytes outcome);
/** Tells a client, once, who leads: its command was passed on. */
void mk_exec_hint(struct mk_exec_conv *x, const struct mk_peer *leader);
/** A step one, or an answer of a query, that no waiter stands for. */
void mk_exec_plain(struct mk_exec_conv *x, uint64_t id, unsigned step, struct mk_bytes outcome);
/** Step 0, of the request that is nth in line. in_time: the paths explain its wait so far. */
void mk_exec_say_fault(struct mk_exec_conv *x, uint64_t id, unsigned nth,
                       const struct mk_fault *why, bool in_time);
static inline void mk_exec_say(struct mk_exec_conv *x, uint64_t id, unsigned nth, const char *text,
                               bool in_time)
{
    struct mk_fault why;

    (void)mk_fault(&why, 0, "%s", text);
    mk_exec_say_fault(x, id, nth, &why, in_time);
}
/** Do the round trips between members explain a wait since then? */
bool mk_exec_in_time(const struct mk_group *g, uint64_t since_ns);
void mk_exec_init(struct mk_group *g);
void mk_exec_close(struct mk_group *g);
/** Every client is told to find another member. */
void mk_exec_dismiss(struct mk_group *g, const char *detail);
/** What is known of a peer changed: its conversations are judged again in the next turn. */
void mk_exec_rejudge(struct mk_group *g, const struct mk_peer *peer);
void mk_exec_retake(struct mk_group *g, const struct mk_link *from,
                    const struct mk_wire_tickets *tickets);
void mk_exec_turn(struct mk_group *g); /* expiries, and memory of those that ended */
uint64_t mk_exec_deadline(const struct mk_group *g);
/** The newest known roster has changed: checks everybody again, if that can make a difference. */
void mk_admission_roster_changed(struct mk_group *g);

#endif
