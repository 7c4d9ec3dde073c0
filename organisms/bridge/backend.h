/* backend.h - a kind of machine as a table of pure steps.
 *
 * A step writes one request and reads its answer, which ends the task or names the next step.
 * task.c decides about tokens, refusals and retries, and caller.c does all I/O. A further kind is
 * one file with a `struct bridge_backend`, and a line in bridge_backends[]. */
#ifndef ORGANISMS_BRIDGE_BACKEND_H
#define ORGANISMS_BRIDGE_BACKEND_H

#include "bridge/login.h"
#include "bridge/settings.h"
#include "compute/guest.h"
#include "compute/remote.h"

#include <internal/json.h>
#include <mosaik/http.h>

#define BRIDGE_BODY_MAX (4u << 20)
#define BRIDGE_FIELDS_MAX 8u
#define BRIDGE_DOOR_PORT 2200u /* of a cloud's machine */
#define BRIDGE_MARK "coalition-bridge"
#define BRIDGE_GRANT "coalition-grant"
#define BRIDGE_NAME_TEXT (COMPUTE_NAME_DIGITS + 1)
#define BRIDGE_TEXT(text) (int)(text).n, (text).p /* for "%.*s" */

enum bridge_next {
    BRIDGE_CALL,      /* the task's step follows at once */
    BRIDGE_WAIT,      /* it follows after a pause */
    BRIDGE_AGAIN,     /* a refusal that passes */
    BRIDGE_GARBLED,   /* the answer cannot be read */
    BRIDGE_UP,        /* the machine is there, or the list is whole. From here on a task is over */
    BRIDGE_GONE,      /* the machine is not there, or will never run again */
    BRIDGE_ELSEWHERE, /* any other refusal: no capacity or quota, or a wrong place or type */
    BRIDGE_CLOSED,    /* credentials, permission or billing */
    BRIDGE_LATE,      /* the task's time has run out */
    BRIDGE_NEXTS
};
extern const char *const bridge_next_names[BRIDGE_NEXTS];

/** One host, or one cloud account in one region. */
struct bridge_site {
    const struct bridge_backend *backend;
    const struct bridge_settings *settings;
    const struct bridge_account *account;
    const struct bridge_host *host; /* NULL for a cloud */
    const struct mk_id *secret;
    struct bridge_stall stall;
    const char *endpoint; /* without a last slash */
    char mark[BRIDGE_NAME_TEXT];
    char label[MK_NAME_MAX]; /* "aws-2": for logs and the page */
    uint32_t id;             /* stays when the settings are reordered */
    /* Secrets: no text for people is ever made of these. */
    struct mk_buf identity, password, token; /* each terminated, or empty */
    uint64_t token_until_ms;
    const char *login_path;
    struct mk_id login_hash;

    int64_t skew_ms;          /* the cloud's clock less ours, if that is over a minute */
    uint64_t closed_until_ms; /* monotonic */
    struct mk_fault trouble;
    uint64_t calls[BRIDGE_NEXTS];
};
/** Wipes its secrets. */
void bridge_site_done(struct bridge_site *s);

struct bridge_machine {
    char grant[BRIDGE_NAME_TEXT];
    char id[MK_NAME_MAX]; /* what tells two of one grant and kind apart; "" while unknown */
    char address[MK_NAME_MAX + 1];
    uint16_t port;
    uint64_t created_ms; /* 0: the backend does not say */
};

/** Either HTTP, with a url, or SSH. Lent from the task until its next request. */
struct bridge_call {
    const char *method, *url;
    struct mk_http_field fields[BRIDGE_FIELDS_MAX];
    size_t n_fields;
    const char *body; /* for SSH a line of input; may be NULL */
    uint32_t held_ms; /* the cloud may hold the request this long before it answers */
    struct compute_remote remote;
    const char *command;
};

/** Status 0: none came. For SSH the body is the output, and the status 200 after an exit with 0. */
struct bridge_answer {
    const struct mk_http_message *head;
    unsigned status;
    struct mk_str body;
    json_t *json;     /* of the body, or NULL */
    const char *code; /* the cloud's name for an error, or "" */
};

enum bridge_workload { BRIDGE_UNKNOWN, BRIDGE_STARTING, BRIDGE_RUNNING, BRIDGE_ENDED };

struct bridge_task {
    /* Set by its owner. */
    struct bridge_site *site;
    const struct bridge_step *step;
    const struct compute_order *order; /* borrowed; NULL for a list or an orphan */
    struct mk_str type;
    uint8_t token_number; /* with the grant it names one attempt to make a machine */
    struct bridge_machine machine;
    struct mk_bytes guest_input; /* borrowed: an assignment or a probe's order, encoded; or empty */
    /* Set by the caller before each request and answer. */
    uint64_t wall_ms;

    struct bridge_call call;
    uint32_t wait_ms;
    unsigned failures, garbles, polls, pages;
    uint8_t repeats; /* of an operation that failed, each under a new id */
    bool signing_in, fresh_token;
    struct mk_id login_hash; /* the site's, when the request was made */
    int64_t skew_ms;         /* likewise */
    const char *message;     /* the cloud's, while its answer is heard; may be NULL */
    struct mk_buf link;      /* the next page or the operation; terminated */
    struct mk_buf scratch;   /* struct mk_buf each: the texts of one request and its answer */

    /* Results. */
    bool made;           /* a machine may exist, and cost money */
    struct mk_buf found; /* struct bridge_machine each */
    enum bridge_workload workload;
    struct compute_meter meter;
    struct compute_guest guest; /* all zero: none was reported */
    struct mk_buf probe;        /* encoded; empty: none came */
    struct mk_fault why;
    const char *warning; /* static; the caller reports and clears it */
};

struct bridge_step {
    void (*ask)(struct bridge_task *t);
    /** Gets every answer with a status of 2xx or `also`; for SSH, every answer. */
    enum bridge_next (*hear)(struct bridge_task *t, const struct bridge_answer *a);
    unsigned also;
    bool ssh;
    bool creates; /* a lost answer may have been that of a new machine */
};

struct bridge_backend {
    const char *kind;
    bool tdx;
    const char *const *place; /* the keys of `place`; lists end with NULL */
    const char *login_keys;   /* what its `login` holds, for messages */
    /** Sets the site's secrets from the bytes of that file. Returns NULL, or a static text that
     * says what is wrong with it. */
    const char *(*login)(struct bridge_site *s, struct mk_str file);
    /** The form that buys a bearer token. NULL: the backend needs none. */
    const char *(*sign_in)(struct bridge_task *t);
    /** A body as a tree, or NULL. Without this function, bodies are JSON. */
    json_t *(*parse)(struct mk_bytes body);
    /** The error code in an answer, or "". NULL: the body is not of this API, or not whole. */
    const char *(*code)(struct bridge_task *t, const struct bridge_answer *a);
    /** The cloud's own words about an error, or "". */
    const char *(*message)(struct bridge_task *t, const struct bridge_answer *a);
    /* Codes: of capacity and quota; that pass; of credentials, permission and billing. */
    const char *const *elsewhere, *const *again, *const *closed;
    const char *expired; /* the code for both a wrong date and credentials that have ended */

    const struct bridge_step *provision; /* the same order gives the same machine, however often */
    const struct bridge_step *watch;     /* finds the order's machine, and waits for its address */
    const struct bridge_step *usage;     /* asks `run` on it */
    const struct bridge_step *list;      /* all that bear the site's mark */
    const struct bridge_step *terminate; /* also what is half made or not there: GONE */
};
extern const struct bridge_backend bridge_metal, bridge_qemu, bridge_aws, bridge_gcp, bridge_azure;
extern const struct bridge_backend *const bridge_backends[];
const struct bridge_backend *bridge_backend_of(struct mk_str kind);

/* --- task.c ----------------------------------------------------------------------------------- */

/** Writes t->call. */
void bridge_task_ask(struct bridge_task *t);
/** Below BRIDGE_UP, ask again after t->wait_ms. chance is any random number. */
enum bridge_next bridge_task_hear(struct bridge_task *t, const struct mk_http_message *m,
                                  uint32_t chance);
void bridge_task_done(struct bridge_task *t);
/** What a refusal means: AGAIN, ELSEWHERE or CLOSED. It becomes t->why. */
enum bridge_next bridge_refusal(struct bridge_task *t, unsigned status, const char *code);
/** Moves on to that step. */
enum bridge_next bridge_then(struct bridge_task *t, const struct bridge_step *step);
/** Keeps the next page's token or URL: CALL, or UP after the last page. */
enum bridge_next bridge_turn_page(struct bridge_task *t, const char *link);
/** Adds a machine to a list, unless its mark is not the site's. */
void bridge_found(struct bridge_task *t, const char *mark, const char *grant, const char *id,
                  const char *created);
/** For a machine that the cloud does not know: WAIT in its first minute, since a cloud's answers
 * may lag behind its deeds, and then GONE. */
enum bridge_next bridge_unknown(const struct bridge_task *t);
/** UP once a cloud's machine has an address, else WAIT. */
enum bridge_next bridge_addressed(struct bridge_task *t, const char *address);
/** For a step that has put the tags back: the machine is watched again. */
enum bridge_next bridge_hear_marked(struct bridge_task *t, const struct bridge_answer *a);
/** Unix ms by the cloud's clock. */
uint64_t bridge_task_now_ms(const struct bridge_task *t);

/* --- request.c. Texts are terminated, lent until the next request, and then wiped. ------------ */

bool bridge_listed(const char *const *list, struct mk_str text);
/** Replaces a terminated text that may be secret; reads it back, as "" if there is none. */
void bridge_keep(struct mk_buf *b, struct mk_str text);
const char *bridge_kept(const struct mk_buf *b);
void bridge_scratch_clear(struct bridge_task *t);
/** Takes b. */
const char *bridge_scratch(struct bridge_task *t, struct mk_buf *b);
const char *bridge_format(struct bridge_task *t, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
const char *bridge_string(struct bridge_task *t, struct mk_str text);
const char *bridge_place(struct bridge_task *t, const char *key);
const char *bridge_hex(struct bridge_task *t, const uint8_t bytes[32]);
const char *bridge_base64(struct bridge_task *t, const char *text);
const char *bridge_percent(struct bridge_task *t, const char *text);
struct bridge_pair {
    const char *name, *value;
};
/** Sorts the pairs and encodes those whose value is not empty. */
const char *bridge_form(struct bridge_task *t, struct bridge_pair *pairs, size_t n);
/** Sorted and compact; j is taken. */
const char *bridge_json(struct bridge_task *t, json_t *j);
/** The text at a JSON pointer, or "". */
const char *bridge_json_at(const json_t *j, const char *pointer);
void bridge_field(struct bridge_task *t, const char *name, const char *value);
/** A request with the site's bearer token. body is taken, and may be NULL. */
void bridge_request(struct bridge_task *t, const char *method, const char *url, json_t *body);
/** H(grant || n), the idempotency token of an attempt. */
struct mk_id bridge_token(const struct bridge_task *t, uint8_t n);
/** Both tags of the task's machine, as an object; given. And whether `tags` has them. */
json_t *bridge_marks(const struct bridge_task *t);
bool bridge_is_marked(const struct bridge_task *t, const json_t *tags);

/** Sets the site's secrets from a file of that form, as bridge_backend.login does. */
const char *bridge_site_login(struct bridge_site *s, const struct bridge_login_form *form,
                              struct mk_str file);

/* --- redact.c --------------------------------------------------------------------------------- */

/** The start of a cloud's message as one line of ASCII, without anything that may be a secret. */
const char *bridge_redact(struct bridge_task *t, const char *message);

/* --- runner.c: what `coalition-run` is told, and what it answers ------------------------------ */

json_t *bridge_order_json(struct bridge_task *t); /* given */
/** What a cloud's machine runs when it starts. */
const char *bridge_script(struct bridge_task *t);
/** Takes the next line of an output that is JSON of this type; lent from a. False: no more. */
bool bridge_next_json(struct mk_str *io, void *ret, const struct mk_type *type, struct mk_arena *a);
/** Takes the next status from the lines of an output; lent from a. False: no more. */
bool bridge_next_status(struct mk_str *io, struct compute_status *ret, struct mk_arena *a);
/** Reads a workload's status into the task: UP, GONE, or AGAIN where the output has none. */
enum bridge_next bridge_hear_status(struct bridge_task *t, const struct bridge_answer *a);
/** Did the workload itself, or its image or time, cause an end with this reason? */
bool bridge_ended_itself(const struct mk_fault *why);
/** `run usage` through the grant's own sshd, which needs none of the cloud's credentials. */
extern const struct bridge_step bridge_door;
/** Has a host of the kind qemu boot its guest without a workload, for a quote (metal.c). */
extern const struct bridge_step bridge_probe;

#endif
