/* client_int.h - what the files of a client share: calls (client.c) and single keys (lookup.c). */
#ifndef READER_CLIENT_INT_H
#define READER_CLIENT_INT_H

#include "reader/proof.h"
#include "reader/choose.h"
#include <internal/attempt.h>
#include <mosaik/world.h>

#define MK_CALL_SAID_MAX 200u
#define MK_SLOW_LINE_BYTES_PER_MS 4u

/** One conversation under "surface" for single keys of one map, or for its ranges. */
struct mk_lookups {
    struct mk_list node; /* of the client */
    struct mk_client *client;
    struct mk_id surface;
    struct mk_id transaction; /* in which it reads; or zero */
    struct mk_chooser chooser;
    struct mk_peers through;
    struct mk_conv *conv;
    struct mk_peer peer;
    bool blocked;
    struct mk_list gets;
    unsigned n_gets;
    uint64_t ids;
    uint64_t heard_ns; /* the answer that was due first, or when gets began to wait */
    unsigned misses;   /* members in a row that were left without a useful answer */
    unsigned silences; /* the last of them that gave no answer at all, as on a slow line */
    bool of_ranges;
    bool is_released; /* its transaction has ended, so it is freed once it is idle */
    /* On the present conversation: */
    unsigned unanswered;               /* ranges; also those that have ended here */
    struct mk_certificate certificate; /* the last of ranges or of a transaction; all zero: none */
    uint64_t believed_in;              /* the newest epoch when a transaction verified it; or 0 */
    struct mk_arena certificate_mem;
    struct mk_task task;
    struct mk_timer timer;
};

/** See writer_time.c. */
struct mk_writer_time {
    uint64_t known_ns; /* until when ends are chosen without a Time request */
    int64_t offset_ms; /* of the wall clock from the monotonic one, when it was compared */
    bool is_fast;      /* the wall clock does not count */
};

/** Receipts that one proof has shown. */
struct mk_receipt_run {
    struct mk_buf hashes;
    struct mk_buf proof; /* pc(CommitProof), if a call wanted it then */
};

struct mk_client {
    struct mk_env *env;
    struct mk_net *net;
    struct mk_component component;
    struct mk_arena arena;
    struct mk_reader_memory *memory;
    struct mk_chooser chooser;
    struct mk_net_watch watch;
    struct mk_task task;
    struct mk_timer timer;
    struct mk_conv *conv;
    struct mk_peer peer; /* the member in use */
    bool blocked;
    struct mk_client_call *begun; /* the query that this member runs; or NULL */
    bool stays;                   /* see mk_client_stay() */
    uint64_t heard_ns;
    uint64_t answered_ns;  /* a call, or when they began to wait */
    uint64_t oldest_ns;    /* since when the oldest call is that, at this member */
    uint64_t takes_ns;     /* when this member last showed that it takes our commands; or 0 */
    unsigned stuck;        /* members in a row that were left because they answered none */
    uint64_t moved_ns;     /* when it last went to the leader on a member's advice */
    uint64_t own_retry_ns; /* the member in this process is not asked before */
    bool moving;           /* to `leader`, once the large calls that the member has are answered */
    struct mk_peer leader;
    char turned_away[MK_CALL_SAID_MAX]; /* if not empty, why the member is to be left */
    struct mk_id receipts_id;           /* costly to derive for each proof */
    struct mk_receipt_run receipts;     /* that the member in use has proven last */
    unsigned n_keeping;                 /* calls that keep their receipt */
    struct mk_buf proven;               /* the commits that the last step 2 covered (proof.h) */
    struct mk_proof_pieces pieces;      /* of the proof of the next step 2 */
    struct mk_writer_time time;
    uint64_t lineage;     /* names the deployments that share its sessions; 0 until it is needed */
    struct mk_list calls; /* oldest first */
    struct mk_list sessions; /* idle ones */
    unsigned n_calls, n_sessions;
    uint64_t ids;
    struct mk_polls *polls;   /* NULL until the first */
    struct mk_direct *direct; /* likewise */
    struct mk_list lookups;
    unsigned n_lookups;
    unsigned depth; /* events being handled */
    bool closed;    /* in one of them */
};

struct mk_client_session {
    struct mk_list node;
    uint64_t id, number, used_ns;
    uint64_t first_wall_ms; /* when its first command began */
    unsigned forks;         /* mk_env_forks() when it was made */
};

/** A query that a member has begun (begun.c). */
struct mk_begun {
    struct mk_peer member;
    bool runs, was_quick;
    bool is_held;         /* the client has left that member, and sends the query to no other */
    struct mk_conv *conv; /* with that member, while it is held; or NULL */
    uint64_t late_ns;     /* the query's deadline there */
    uint64_t until_ns;    /* when the member is given up */
    uint64_t ask_ns;      /* when it is asked again */
    unsigned losses;      /* runs that gave no answer */
};

/** A command or query in flight. */
struct mk_client_call {
    struct mk_list node;
    struct mk_client *client;
    struct mk_call *user;
    uint64_t id;
    bool query, barrier, certified;
    struct mk_client_session *session;
    struct mk_buf request; /* pc(ExecRequest) */
    size_t command_len;    /* the command is its end */
    uint64_t began_ns, deadline_ns;
    uint32_t timeout_ms;
    uint64_t again_ns; /* not before; 0: now */
    unsigned tries;
    unsigned put_off;     /* times that the member in use said "ask again" */
    unsigned overdue;     /* times that it took too long as the oldest call */
    bool with_member;     /* sent on the present conversation, not answered */
    bool sent;            /* ever */
    bool exposed;         /* the present deployment was sent the command, not only a Time request */
    bool retired;         /* the present deployment has said that it did not apply it */
    bool inherited;       /* an earlier deployment may have applied it */
    bool is_answered;     /* it ends with the committee's answer, so the cause gives its effect */
    int last;             /* status of the last "ask again" */
    struct mk_fault said; /* why it waits, as a member gave it last */
    struct mk_buf absent; /* the text of a MK_EXEC_STEP_ABSENT of the member in use */
    const char *limit;    /* that of any member's MK_EXEC_STEP_LIMIT; static, or NULL */
    struct mk_peer stopped_on; /* the member that met that limit */
    struct mk_begun begun;
    /* attempt.c */
    struct mk_retry *attempt;      /* NULL: it cannot be retried */
    bool resumed;                  /* an earlier attempt may have been applied */
    struct mk_series_place *place; /* NULL: it is in no series */
    /* signing.c */
    bool is_signed; /* when it was last sent */
    bool asks_time; /* a Time request was sent in its place */
    uint64_t end_ms;
    struct mk_kept_receipt *receipt; /* of mk_client_keep_receipt(); or NULL */
    uint64_t alone_ns;               /* since when it finds no further member to ask for the time */
    struct mk_buf turned;            /* the members that turned it away, */
    int turned_status;               /* all with this */
    /* direct.h */
    uint64_t copied_as; /* the id under which its copies were sent; or 0 */
    uint32_t holders;   /* the members that have not refused theirs, as bits */
    /* refusals.c */
    bool may_be_held;         /* by a member that has not refused it */
    bool cancels;             /* its cancellation is sent in its place */
    struct mk_fault *refusal; /* why; owned */
};

/** Lists a call that has no request yet. Fails as mk_client_execute(). */
int mk_client_call_start(struct mk_client *c, struct mk_call *user, struct mk_client_call **ret,
                         struct mk_bytes bytes, uint32_t timeout_ms);
/** Updates the attempt of a call that ends. Returns the status to report. */
int mk_attempt_end(struct mk_client_call *k, int status, bool known, const struct mk_fault *fault);

struct mk_client_session *mk_client_session_new(struct mk_client *c);
/** An idle one, or a new one. */
struct mk_client_session *mk_client_session_take(struct mk_client *c);
/** s may be NULL. It is used again only if the outcome of its last command is known. */
void mk_client_session_give(struct mk_client *c, struct mk_client_session *s, bool known);
/** Makes the call's request: this command as the next of the session, which is taken. */
void mk_client_session_use(struct mk_client_call *k, struct mk_client_session *s,
                           struct mk_bytes command);
void mk_client_session_replace(struct mk_client_call *k); /* by a new one */
/** Could the group have applied this unsigned command, and now take it for a new one? */
bool mk_client_session_is_too_old(const struct mk_client_call *k);
struct mk_bytes mk_client_call_command(const struct mk_client_call *k);

/** Sends this call, and the next ones that are ready, under one signature. As mk_conv_send(). */
int mk_signing_send(struct mk_client_call *first);
/** A member's proof of receipts or of a head. As mk_commit_proofs_check(), but never MK_EUNKNOWN.
 */
int mk_signing_learn(struct mk_client *c, struct mk_receipt_run *io,
                     const struct mk_commit_proofs *proofs, struct mk_fault *reterr);
void mk_receipt_run_done(struct mk_receipt_run *run);
/** Does a receipt of that run give the call this outcome? If so, fills k->receipt. 0;
 * MK_ESIGNATURE; MK_ENOTFOUND: that proof came before the call, and was not kept. */
[[nodiscard]] int mk_signing_check(struct mk_client_call *k, const struct mk_receipt_run *run,
                                   const struct mk_outcome *o, struct mk_fault *reterr);
/** Does the client's memory hold a certificate at or after each commit? 0; MK_ENOTFOUND. */
[[nodiscard]] int mk_signing_check_heads(const struct mk_client *c, const struct mk_outcome *o,
                                         struct mk_fault *reterr);
/** The member in use turned the call away. Have so many done that, alike, that one is honest? */
bool mk_signing_turned_away(struct mk_client_call *k, int status);

/** The member in use has shown that it takes this client's commands. */
void mk_refusals_note_taken(struct mk_client *c);
/** That member answers k, before anything else is made of it. */
void mk_refusals_note_answer(struct mk_client_call *k, const struct mk_exec_answer *a);
/** It has ended the conversation, with that code. */
void mk_refusals_note_close(struct mk_client *c, unsigned close);
/** The client leaves it, for any reason. */
void mk_refusals_note_leave(struct mk_client *c);
/** Could the members that have not refused k still admit it, and can one of them be asked? */
bool mk_refusals_asks_on(struct mk_client_call *k);
/** So many members have turned k away that one is honest. Ends k, or begins to cancel it. */
void mk_refusals_confirm(struct mk_client_call *k, int status, const struct mk_fault *why);
/** The proven outcome of k's cancellation. Ends k. */
void mk_refusals_on_receipt(struct mk_client_call *k, const struct mk_outcome *o);
/** The members refuse the conversation. Ends k. */
void mk_refusals_shut_out(struct mk_client_call *k, const struct mk_fault *why);

/** Must a member be asked for the time before this call is signed? */
bool mk_writer_time_is_needed(const struct mk_client_call *k);
/** The member in use has answered k's Time request. is_proven: it says that its proof was recent.
 * The calls that waited are signed next, or ask another member. */
void mk_writer_time_answered(struct mk_client_call *k, bool is_proven);
/** A command was applied before its end. */
void mk_writer_time_confirm(struct mk_client *c);
/** The next command is signed only after a member has answered a Time request. */
void mk_writer_time_forget(struct mk_client *c);
uint64_t mk_writer_time_ms(const struct mk_client *c);

/** step is the answer of a MK_EXEC_STEP_BEGUN. */
void mk_begun_note(struct mk_client_call *k, const struct mk_peer *member, struct mk_bytes step);
/** The client leaves the member that runs k, and k takes the conversation. */
void mk_begun_keep(struct mk_client_call *k, struct mk_conv *conv);
/** The conversation with that member has ended. */
void mk_begun_lost(struct mk_client_call *k);
/** k no longer belongs to a member. Safe for any call. */
void mk_begun_release(struct mk_client_call *k);
/* For a call that is held. One that must fail gets a deadline of now, and mk_begun_why() has the
 * reason and the status. */
void mk_begun_advance(struct mk_client_call *k);
uint64_t mk_begun_deadline(const struct mk_client_call *k);
int mk_begun_why(const struct mk_client_call *k, struct mk_fault *ret);

/** Opens a conversation under "exec". As mk_conv_open(). */
int mk_client_greet(struct mk_client *c, struct mk_link *link, struct mk_conv **ret,
                    const struct mk_conv_cbs *cbs, void *owner);
/** Does this step 1 mean "ask again"? */
bool mk_client_asks_again(const struct mk_outcome *o);
/** Step 1 of a call that is not signed. */
void mk_client_conclude(struct mk_client_call *k, const struct mk_outcome *o);
/** Sends a signed call again at once, for a certified answer. Earlier answers are ignored. */
void mk_client_ask_for_receipt(struct mk_client_call *k);
/** The outcome of a signed call, which a certified receipt proves. */
void mk_client_on_receipt(struct mk_client_call *k, const struct mk_outcome *o);
/** The answer of a MK_EXEC_STEP_LIMIT. */
void mk_client_on_limit(struct mk_client_call *k, struct mk_bytes said);
void mk_client_answer(struct mk_client *c, const struct mk_exec_answer *a);
/** Frees k, and calls its user. */
void mk_client_call_end(struct mk_client_call *k, int status, const struct mk_outcome *outcome,
                        const struct mk_fault *fault);
/** The same without an answer. The text then says whether the command was sent. */
void mk_client_call_end_unanswered(struct mk_client_call *k, int status,
                                   const struct mk_fault *why);
/** Ends k at its deadline. */
void mk_client_call_expire(struct mk_client_call *k);
/** All open calls go to the next member. */
void mk_client_drop_member(struct mk_client *c, unsigned close, const char *detail, bool lied);
void mk_client_move(struct mk_client *c); /* to the leader, if `moving` */
void mk_client_wake(struct mk_client *c);
void mk_client_enter(struct mk_client *c);
void mk_client_leave(struct mk_client *c);
/** Ends all gets with MK_ECANCELED and frees the conversations. */
void mk_lookups_close(struct mk_client *c);
/** The client has another deployment: all gets are asked again there. */
void mk_lookups_inherit(struct mk_client *c);
void mk_lookups_link_up(struct mk_client *c);
void mk_lookups_release(struct mk_client *c, const struct mk_id *transaction);

/* poll.c; like those of the look-ups */
bool mk_polls_are_open(const struct mk_client *c);
void mk_polls_look_again(struct mk_client *c);
void mk_polls_inherit(struct mk_client *c);
void mk_polls_close(struct mk_client *c);

#endif
