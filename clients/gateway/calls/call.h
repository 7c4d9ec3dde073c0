/* call.h - what a tool is, and how a call of it runs.
 *
 * A tool is one function, its step. The door runs the step when the call begins and again whenever
 * anything changed, until it has set a result. So a step looks at the present state each time, and
 * keeps little, in a DOOR_CALL_STATE(). Helpers that return false or NULL have either ended the
 * call with an error or found that it must wait; the step returns in both cases. */
#ifndef DOOR_CALLS_CALL_H
#define DOOR_CALLS_CALL_H

#include "gateway/calls/request.h"
#include "gateway/directory/gateway.h"

#include <mosaik/cause.h>
#include <mosaik/query.h>

struct door_tool {
    const char *name;
    void (*step)(struct door_call *c);
    /* Of a tool that acts, else NULL: the surface that it needs, or NULL where there is none. */
    struct door_surface *(*target)(const struct door *d);
    /* A step that runs after the act, also across restarts, while its record has `due`. */
    void (*duty)(struct door_call *c);
    /* Does it act on items of this surface? May be NULL. */
    bool (*acts_on)(const struct door *d, const struct door_surface *s);
    /* Where the mandate has a rate for each surface: the one that a call names, and whether the
     * mandate's `may` names s. Else NULL. */
    const char *(*scope)(const json_t *arguments, struct mk_arena *a);
    bool (*in_scope)(const json_t *may, const struct door_surface *s);
    /* Of a tool that only reads: is it of use here? NULL: always. */
    bool (*offered)(const struct door *d);
    /* Adjusts c->arguments once they are checked, from what the caller gave. May be NULL. */
    void (*prepare)(struct door_call *c, const json_t *given);
    /* Updates the answer to a repeat of the successful action c->repeated. False: wait. May be
     * NULL. */
    bool (*refresh)(struct door_call *c, json_t *io_answer);
    /* Of a tool that acts: do these arguments ask for no action? May be NULL. */
    bool (*only_reads)(const json_t *arguments);
    /* Where c->arguments can be written in several ways: them in a form that is the same for all
     * those; given, or NULL. May be NULL. */
    json_t *(*normal_form)(struct door_call *c);
    bool acquires; /* it gets a claim or a reservation for the calling worker */
};

struct door_call {
    struct mk_list node;
    struct door *door;
    const struct door_tool *tool;
    struct door_request *request; /* NULL: a duty, or nobody waits any more */
    json_t *arguments, *result, *proof, *legend;
    uint64_t lost; /* these two as in struct door_answer */
    bool changed;
    struct door_state *states; /* of door_call_state() */
    struct mk_arena arena;     /* emptied after each step */
    char worker[DOOR_WORKER_BYTES];
    bool worker_named;
    unsigned news; /* added to the answer, but not to the recorded outcome */
    bool is_duty, raw;
    bool offline;          /* it is the scratch call of door_read_copies() */
    bool hosts_away;       /* so it need not wait for what it can do without */
    bool answered_locally; /* its result says nothing about the hosts, and is not kept as a copy */

    uint64_t began_ns, elapsed_ms, told_ms, every_ms;
    uint32_t timeout_ms;
    uint64_t limit_ms; /* of elapsed_ms; a step may raise it */
    uint64_t again_ms; /* the step runs by then at the latest */
    struct mk_task task;
    struct mk_timer timer;

    /* An act. */
    json_t *repeated;        /* the record whose outcome it repeats */
    uint64_t microusd;       /* the most that it can cost; its step sets that */
    json_t *record;          /* in the journal, once it has begun */
    bool word_given;         /* its `once` is not the caller's */
    bool shares_key;         /* it runs a stored call that has DOOR_SHARED_KEY */
    bool admitted;           /* the mandate allowed it when it came */
    bool resumed;            /* an earlier call began it, and may have been committed */
    bool unapplied;          /* this step has shown that no earlier call had an effect */
    bool unstored;           /* it ended with door_fail_storage() */
    json_t *delivery;        /* the entry of the queue that it delivers, which keeps its record */
    json_t *question;        /* for a person */
    const json_t *abandoned; /* its record, once it has ended with a command in flight */
    struct mk_exec exec;
    struct mk_querying asking;
    struct door_component *sent_to;
    bool sending, sent;     /* no step runs while sending */
    bool querying, queried; /* the last that was sent is a query; and its answer has come */
    int status;             /* of what was sent */
    struct mk_fault fault;
    bool only_reads;     /* it is a query, although it has an act's record */
    bool may_have_acted; /* a command that it has sent was applied, or may have been */
    struct mk_buf answer;
    json_t *vouching;      /* of the last query: see door_add_vouching(); may be NULL */
    struct mk_buf receipt; /* the proof of the last command, if that was requested */
    struct mk_buf commits; /* that it made: an array of struct mk_commit_ref */
};

/** The label of the worker for which the call runs; "" if it has none. */
static inline const char *door_worker(const struct door_call *c)
{
    return c->worker;
}

static inline bool door_is_own_worker(const struct door_call *c, struct mk_str label)
{
    return mk_str_is(label, c->worker);
}

/** May the call finish that worker's task, or release its reservation by name? Work without a label
 * is everybody's, and a caller without one is the agent as a whole. */
static inline bool door_may_end_work_of(const struct door_call *c, struct mk_str label)
{
    return label.n == 0 || c->worker[0] == '\0' || door_is_own_worker(c, label);
}

/** A kind of state that a tool, or a helper of tools, keeps between the steps of a call. */
struct door_state_type {
    size_t size;
    void (*done)(void *state); /* frees its members; may be NULL */
};
/** The call's state of that type. It is zero at first, stays in place, and is freed with the call.
 */
void *door_call_state(struct door_call *c, const struct door_state_type *type);
/** Defines `struct name *name(struct door_call *c)`, a typed door_call_state() for one file. */
#define DOOR_CALL_STATE(name, done)                                             \
    static struct name *name(struct door_call *c)                               \
    {                                                                           \
        static const struct door_state_type type = {sizeof(struct name), done}; \
        return door_call_state(c, &type);                                       \
    }

const struct door_tool *door_tool_named(const struct door *d, const char *name);
struct door_call *door_call_new(struct door *d, const struct door_tool *tool);
void door_call_free(struct door_call *c);
/** Runs every step again at the end of this turn. arg is the door. */
void door_wake(void *arg);
/** Ends the call with an error and returns false. The text must hold no words of others. */
bool door_fail(struct door_call *c, const char *code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** After door_fail(): says what to do, where the sentence of the error's code would mislead. */
void door_advise(struct door_call *c, const char *next);
/** After door_fail(): gives the cause, where the error's code says too little. */
void door_blame(struct door_call *c, enum mk_cause cause);
/** door_fail() because a file of the agent directory cannot be written, before the call has had an
 * effect. `cause` names the file and the reason. The same `once` works again later. */
bool door_fail_storage(struct door_call *c, const char *cause);
/** door_fail() for an error of the library. What another committee said goes under `untrusted`. */
bool door_fail_by(struct door_call *c, const struct door_component *by, int err,
                  const struct mk_fault *fault);
/** Is the call younger than ms? Then its step runs again when it is that old. */
bool door_before(struct door_call *c, uint64_t ms);
/** True at once, and then each time that ms have passed. */
bool door_every(struct door_call *c, uint64_t ms);
/** Sends a command to a component that is followed. The step runs again once c->sent is set. */
void door_send(struct door_call *c, struct door_component *to, const struct mk_type *type,
               const void *command);
void door_send_bytes(struct door_call *c, struct door_component *to, struct mk_bytes command);
/** The same for a query of another committee. The step runs again once c->queried is set. */
void door_query(struct door_call *c, struct door_component *to, const struct mk_type *type,
                const void *query);
/** The same with options. The timeout is the call's. */
void door_query_as(struct door_call *c, struct door_component *to, struct mk_query_request request);
/** door_query() that saves a round trip under trust = "all", where any member may answer from
 * its own state. */
void door_query_any(struct door_call *c, struct door_component *to, const struct mk_type *type,
                    const void *query);
/** Says in c->result, or in its error if the machine refused, who vouches for the last query:
 * `certified`, `vouched`, and where they apply `warning` and `proof`. Programs also get `entry` and
 * `time_ms`. After a command it adds only the `proof`, if there is one. */
void door_add_vouching(struct door_call *c);
/** Has door_send() ended? Then so has the call, with {} or the error. */
bool door_was_sent(struct door_call *c, const struct door_component *to);
/** A member of `extra`: arguments for programs, which tools.json does not offer to models. */
json_t *door_extra(const struct door_call *c, const char *key);

#endif
