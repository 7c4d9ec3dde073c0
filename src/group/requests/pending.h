/* pending.h - commands that are not answered yet, and who waits for them. */
#ifndef GROUP_REQUESTS_PENDING_H
#define GROUP_REQUESTS_PENDING_H

#include "group/parts/parts.h"
#include "group/requests/throttle.h"

#define OVERDUE_ID UINT64_MAX /* of the waiter for an overdue write; no request has it */
#define WRITE_MAX (MK_COMMAND_MAX + 4096u) /* bytes of a Write: its commands, and their numbers */

struct mk_exec_conv;

enum mk_waiter_kind { MK_WAITER_CLIENT, MK_WAITER_SUBMIT, MK_WAITER_MEMBER };

/** Who wants the answer of a command. */
struct mk_waiter {
    struct mk_list node;  /* in the pending's, then (step two) in g->proving.waiters */
    struct mk_list owner; /* in the client's or member's list of what it is owed */
    enum mk_waiter_kind kind;
    union {
        struct mk_exec_conv *client;
        struct mk_submit *submit;
        struct mk_member *member;
    };
    uint64_t id;
    bool certified;
    bool is_signed;
    bool is_direct;             /* it gets this member's signatures (direct.h), */
    bool is_copy;               /* and no other answer */
    bool owes_step_one;         /* while proving */
    unsigned nth;               /* its command's place in the Write */
    uint64_t receipt;           /* its index, once the command has one */
    struct mk_pending *pending; /* NULL once it is proving */
    struct mk_buf outcome;      /* while proving */
    uint64_t since_ns;          /* when a client's request came; then when proving began */
    uint64_t session, number;   /* of a client's command */
    uint64_t surfaces;          /* while proving: bit i: needs surface i's certificate */
};

struct mk_pending {
    struct mk_table_node node;
    struct mk_list order; /* g->pending.all, by arrival */
    struct mk_order_input input;
    struct mk_peer sender;
    uint64_t session, number;
    struct mk_list waiters;
    uint64_t since_ns;
    bool is_signed; /* a Write, under its name (mk_write_name()) */
    bool is_barrier;
    bool is_copy;                /* all its waiters are, so another member relays it */
    uint64_t end_ms;             /* the latest of its commands; 0: it is a read's barrier */
    struct mk_held_answer *held; /* NULL: none */
    struct mk_throttled throttled;
};

struct mk_waiter *mk_waiter_new(enum mk_waiter_kind kind, uint64_t id, bool certified);
void mk_waiter_free(struct mk_waiter *w);
/** Frees all waiters of an owner's list: nobody is there to hear the answers. */
void mk_waiters_forget(struct mk_group *g, struct mk_list *owner);
/** Takes w. A command of `sender`, new or known; may answer at once (in this call). 0;
 * MK_EFULL, MK_ELIMIT: w is still the caller's. */
int mk_pending_add(struct mk_group *g, const struct mk_peer *sender, uint64_t session,
                   uint64_t number, struct mk_bytes command, struct mk_waiter *w);
/** A command was applied (or found applied): answers its waiters. */
void mk_pending_answer(struct mk_group *g, const struct mk_peer *sender, uint64_t session,
                       uint64_t number, struct mk_bytes outcome);
/** The same of a Write. Takes the n waiters, each for the command that it names. */
int mk_pending_add_signed(struct mk_group *g, const struct mk_signed_write *write,
                          struct mk_waiter **waiters, size_t n);
void mk_pending_written(struct mk_group *g, const struct mk_applied *a);
/** Gives the held answers that may be given now. */
void mk_pending_answer_held(struct mk_group *g);
/** The state is rewound, so those commands find their way anew. */
void mk_pending_forget_held(struct mk_group *g);
/** Time or admissions have changed: Writes that were held may go on, or be turned away. */
void mk_pending_release(struct mk_group *g);
/** Submits the commands for which the throttle has room now. */
void mk_pending_turn(struct mk_group *g);
/** Leadership or a link changed: everything not answered finds its way anew. */
void mk_pending_routes_changed(struct mk_group *g);
/** Carries that out; false: nothing has changed. */
bool mk_pending_reroute(struct mk_group *g);
/** Explains long waits; part of the turn. */
void mk_pending_old(struct mk_group *g, const struct mk_fault *why);
void mk_pending_fail(struct mk_group *g); /* the member has failed: notifies all waiters */
void mk_pending_init(struct mk_group *g);
void mk_pending_close(struct mk_group *g);
uint64_t mk_pending_deadline(const struct mk_group *g);
/** The answer goes to one waiter; frees it, or keeps it for step two. */
void mk_waiter_answer(struct mk_group *g, struct mk_waiter *w, struct mk_bytes outcome);
/** NULL: no such command waits here. */
struct mk_pending *mk_pending_find(const struct mk_group *g, const struct mk_peer *sender,
                                   uint64_t session, uint64_t number, bool is_signed);
/** All its waiters get the outcome, and p is freed. */
void mk_pending_conclude(struct mk_group *g, struct mk_pending *p, struct mk_bytes outcome);

#endif
