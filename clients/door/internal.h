/* internal.h - what the files of the door share.
 *
 * A tool is one function, its step. The door runs the step when the call begins and again whenever
 * anything changed, until it has set a result. So a step looks at the present state each time, and
 * keeps next to nothing. Helpers that return false or NULL have either ended the call with an error
 * or found that it must wait; the step returns in both cases. */
#ifndef DOOR_INTERNAL_H
#define DOOR_INTERNAL_H

#include "agent/life.h"
#include "credentials/credentials.h"
#include "door/door.h"
#include "door/data/folder.h"
#include "door/directory/journal.h"
#include "door/directory/mandate.h"
#include "door/calls/member.h"
#include "door/data/schema.h"
#include "door/daemon/upkeep.h"
#include "voice/voice.h"

#include <mosaik/world.h>

#define DOOR_HOME_FILE "coalition.toml"
#define DOOR_UNSHARED \
    "this agent runs already, in a process that does not share its door; end that first"

/** A deployment that runs in this process. */
struct door_hosted {
    struct door_hosted *next;
    struct door_component *component;
    struct coa_organism_ids ids;
    struct mk_roster roster;
    struct mk_driver driver;
    struct mk_host *host;
};

/** The agent's folder, and its component, which runs in this process. */
struct door_home {
    const char *path, *mandate_path;
    struct door_component *component; /* NULL: a guest */
    struct door_component *shadow;    /* NULL before the first trial */
    struct compute_ask *workload;     /* of [life], or NULL */
    struct agent_life life;
    struct door_hosted *hosted;
    json_t *history; /* of deployments */
    struct mk_node *node;
    struct mk_network *reader; /* of the component, since a network cannot link to itself */
    struct mk_key reader_key;
    struct door_journal acts_file, purse_file;
    json_t *acts; /* the records that still matter, oldest first, by the hash of tool and `once` */
    size_t acts_unswept;     /* begun since the expired records were last removed */
    struct door_deeds deeds; /* the acts that count against the mandate */
    json_t *purse;
    uint64_t spoke_ms; /* the date of its last act on a stream of its own; or 0 */
};

struct door {
    struct mk_env *loop;
    struct mk_network *net;
    struct mk_key key;
    struct credentials_attest attest;
    struct door_catalog catalog;
    struct door_home home;
    struct door_upkeep upkeep;
    struct door_member *member; /* NULL: it has joined no society */
    struct door_share *share;   /* NULL: a guest, or offline */
    const char *file;           /* the coalition's, as an absolute path */
    struct mk_id files;         /* the hash of what it and HOME say of who runs where */
    void (*log)(void *arg, const char *line); /* may be NULL */
    void *log_arg;
    struct door_broker *broker;            /* NULL: a guest, or the coalition has none */
    struct door_board_state *board;        /* NULL until a call needs the board */
    enum door_compatibility compatibility; /* by the last valid mandate */
    json_t *schema;
    json_t *counts; /* of calls, by their labels in Prometheus' text */
    uint64_t answered, busy_ms;
    uint64_t opened_ns;
    uint32_t timeout_ms; /* while a step runs, that of its call */
    struct mk_list calls;
};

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
    const char *(*scope)(const json_t *arguments);
    bool (*in_scope)(const json_t *may, const struct door_surface *s);
    /* Of a tool that only reads: is it of use here? NULL: always. */
    bool (*offered)(const struct door *d);
};
extern const struct door_tool door_overview, door_read, door_verify, door_say, door_forecast,
    door_label, door_post_task, door_take_task, door_finish_task, door_review_task, door_bid,
    door_ask;
extern const struct door_tool door_tasks;
/** A2A's Task of {id, wait, url}, with `wait` once it has ended; ListTasks of {params, url}. */
extern const struct door_tool door_a2a_task, door_a2a_tasks;
extern const struct door_tool door_purse;        /* for Python; MCP lacks it */
extern const struct door_tool door_life_tools[]; /* for Python with a HOME; ends with a zero */
/** Of {nonce, deadline}: {request, unit_ms, prices by provider}; and sending that request. */
void door_quote(struct door_call *c);
void door_rent(struct door_call *c);
/** Is it the stream `questions` of one of that agent's judges? */
bool door_is_judge_of(const struct door_component *agent, const struct door_surface *s);

struct door_call {
    struct mk_list node;
    struct door *door;
    const struct door_tool *tool;
    struct door_request *request; /* NULL: a duty, or nobody waits any more */
    json_t *arguments, *result, *proof, *legend;
    json_t *scratch;       /* an object for the step */
    struct mk_arena arena; /* emptied after each step */
    bool is_duty, raw;
    bool as_0_2; /* it behaves as in 0.2.0 where the releases disagree */

    uint64_t began_ns, elapsed_ms, told_ms, every_ms;
    uint32_t timeout_ms;
    uint64_t limit_ms; /* of elapsed_ms; a step may raise it */
    uint64_t again_ms; /* the step runs by then at the latest */
    struct mk_task task;
    struct mk_timer timer;

    /* An act. */
    bool word_given;   /* its `once` is not the caller's */
    json_t *repeated;  /* the record whose outcome it repeats */
    bool admitted;     /* the mandate allowed it when it came */
    uint64_t microusd; /* the most that it can cost; its step sets that */
    json_t *record;    /* in the journal, once it has begun */
    bool resumed;      /* an earlier call began it, and may have been committed */
    json_t *question;  /* for a person */
    struct mk_exec exec;
    struct door_component *sent_to;
    bool sending, sent;     /* no step runs while sending */
    bool querying, queried; /* the last that was sent is a query; and its answer has come */
    int status;             /* of what was sent */
    struct mk_fault fault;
    struct mk_buf answer;
    struct door_transfer *transfer; /* of an artifact (transfer.h); or NULL */
};
void door_transfer_free(struct door_transfer *t);

/* --- the door (door.c) ------------------------------------------------------------------------ */

/** tools.json as a door offers it; given. */
json_t *door_schema_open(void);
/** A line for whoever runs the door. It must hold no secret, and no words of others. */
void door_log(struct door *d, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/** door_catalog_add() while the door runs. */
int door_add(struct door *d, const char *with, struct mk_fault *reterr);
/** The names of the tools that door_offers(); given. */
json_t *door_offered(struct door *d);

/* --- calls (call.c) --------------------------------------------------------------------------- */

const struct door_tool *door_tool_named(const char *name);
struct door_call *door_call_new(struct door *d, const struct door_tool *tool);
void door_call_free(struct door_call *c);
/** Runs every step again at the end of this turn. arg is the door. */
void door_wake(void *arg);
/** Ends the call with an error and returns false. The text must hold no words of others. */
bool door_fail(struct door_call *c, const char *code, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/** After door_fail(): says what to do, where the sentence of the error's code would mislead. */
void door_advise(struct door_call *c, const char *next);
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
/** Has door_send() ended? Then so has the call, with {} or the error. */
bool door_was_sent(struct door_call *c, const struct door_component *to);
/** A member of `extra`: arguments for programs, which tools.json does not offer to models. */
json_t *door_extra(const struct door_call *c, const char *key);

/* --- surfaces and refs (surfaces.c) ----------------------------------------------------------- */

/** Begins to follow a surface, unless the door does. NULL: its component cannot be bound. */
const struct mk_archive_status *door_follow(struct door *d, struct door_surface *s);
/** Did an ACL refuse, rather than a machine's rule? */
bool door_is_acl_refusal(int err, const struct mk_fault *fault);
/** What to ask for after such a refusal; lent from a. */
const char *door_ticket_advice(const struct door *d, const struct door_component *k, bool writes,
                               struct mk_arena *a);
/** Its verified copy is here. */
bool door_need(struct door_call *c, struct door_surface *s);
/** And its committee answers, so the copy is current. */
bool door_need_current(struct door_call *c, struct door_surface *s);

/** And the time of its committee is sure (mosaik/clock.h). */
bool door_need_time(struct door_call *c, struct door_surface *s);
/** That time, of a surface that is followed. */
uint64_t door_time_ms(const struct door_surface *s);

/** A module's surface, once its copy is current. */
struct door_surface *door_need_module(struct door_call *c, enum coa_module_kind kind,
                                      const struct mk_surface_spec *spec);

struct mk_archive_state *door_present(const struct door_surface *s);

/** What a ref names; lent for this step. */
struct door_found {
    struct door_ref ref;
    struct door_surface *surface;
    struct mk_evidence_pointer pointer;
    struct mk_bytes payload;        /* of a stream */
    struct mk_archive_state *state; /* of a collection */
};
/** name is the argument's, for messages. */
bool door_find(struct door_call *c, struct door_found *ret, const char *name, json_t *ref);
/** Decodes a stream's item, if it is held and the stream is declared as spec is. */
bool door_decode(void *ret, const struct door_surface *s, const struct mk_surface_spec *spec,
                 uint64_t index, struct mk_arena *a);
/** The pointers of `first` (may be NULL) and of the argument `cites`. */
bool door_cites(struct door_call *c, struct voice_cites *ret, const struct door_found *first);
/** The ref of a stream's item that is held; given. */
json_t *door_ref_at(const struct door_surface *s, uint64_t index);

/* --- acts (acts.c) ---------------------------------------------------------------------------- */

/** The mandate as its file is now; given. NULL: a guest, or the file is bad. */
json_t *door_mandate(struct door *d, struct mk_fault *reterr);
int door_acts_open(struct door *d, struct mk_fault *reterr);
/** Around the step of a tool that acts. */
bool door_act_admit(struct door_call *c);
void door_act_end(struct door_call *c);
/** Call it before anything is sent. It applies the mandate, and makes the act's record durable with
 * the members of note (taken), from which a later call can tell what became of it. about is a ref
 * for the person who is asked, or NULL. */
bool door_act_begin(struct door_call *c, json_t *note, const struct door_found *about);
/** For nonces and salts: unguessable, yet the same whenever that `once` and number come again. */
struct mk_id door_act_secret(const struct door *d, const json_t *with_once, uint64_t number);

/* --- `once` (once.c) -------------------------------------------------------------------------- */

/** A word that was never used; given. */
json_t *door_word_new(struct mk_env *loop);
/** Gives the arguments of an act a `once` if they have none, and its `caller` unless that is the
 * HOME's owner. */
void door_once_scope(struct door_call *c);
/** The key in home.acts of an act's arguments, or of its record. */
const char *door_once_key(char out[MK_ID_HEX], const char *tool, const json_t *with_once);
/** What a record keeps of its arguments; given. `kept` names one that counts even if it is empty.
 */
json_t *door_once_digest(json_t *arguments, const char *kept);
bool door_once_is_same(const json_t *record, json_t *arguments);
/** Ends a call with the outcome of c->repeated, and with what has become of that since. */
void door_once_repeat(struct door_call *c);

/* --- the market (bid.c) ----------------------------------------------------------------------- */

/** Gives `bid` its further arguments, if the coalition has a market of numbered items. */
void door_bid_extend(struct door *d);

/* --- the broker (ask.c) ----------------------------------------------------------------------- */

void door_broker_open(struct door *d, bool has_credentials);
void door_broker_close(struct door *d);

/* --- HOME (home.c) ---------------------------------------------------------------------------- */

/** MK_EINVALID: it is no HOME. */
int door_home_check(const char *path, struct mk_fault *reterr);
/** Reads the key and the constitution. */
int door_home_read(struct door *d, const char *path, struct mk_fault *reterr);
/** Starts the component. Its node's network becomes the door's. */
int door_home_start(struct door *d, const struct mk_network_options *o, struct mk_fault *reterr);
/** A path in HOME; lent until the door closes. */
const char *door_home_file(struct door *d, const char *name);
/** door_folder_list() of a folder in HOME; empty for a guest. */
json_t *door_home_list(const struct door *d, const char *name);
/** Reads a small file, which is lent for as long. Fails as mk_files_read(). */
int door_read_file(struct door *d, struct mk_bytes *ret, const char *path, struct mk_fault *reterr);
/** Reads operator.key, which is in memory only while it signs. MK_EINVALID: it is another's. */
int door_operator_key(struct door *d, struct mk_key *ret, struct mk_fault *reterr);

/* --- deployments (hosting.c) ------------------------------------------------------------------ */

int door_hosting_read(struct door *d, struct mk_fault *reterr);
int door_hosting_start(struct door *d, struct mk_fault *reterr);
/** Founds and announces the agent or its shadow with these [{name, value}], unless it has them. */
int door_hosting_deploy(struct door *d, bool shadow, json_t *params, struct mk_fault *reterr);
/** Of the agent's Deployment; 0 for a guest. */
uint64_t door_hosting_version(struct door *d);
struct door_hosted *door_hosted_find(const struct door *d, const struct mk_id *deployment);

/** The command `check trial` (trial.c); returns an exit status. */
int door_check_trial(struct door *d, struct coa_tool *t);

#endif
