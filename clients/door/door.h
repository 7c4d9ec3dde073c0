/* door.h - one agent's way into a coalition: named tools that take and give JSON (spec/agents.md).
 *
 * MCP, A2A and the Python package all call these tools, so they share refs, mandate and `once`.
 * Everything belongs to the thread that turns door_loop(). The manual: docs/tutorials/agents.md. */
#ifndef DOOR_DOOR_H
#define DOOR_DOOR_H

#include "door/data/catalog.h"

#define DOOR_TIMEOUT_MS 4000u /* some clients give up after 5 s, and would never see the error */

struct door_options {
    const char *file;           /* NULL: HOME/coalition.toml */
    const char *home;           /* NULL: a guest, who only reads */
    const char *expect;         /* the fingerprint in hex; NULL: the file is believed */
    const char *const *tickets; /* paths, ending with NULL; or NULL */
    const char *const *with;    /* likewise, for door_catalog_add() */
    uint32_t timeout_ms;        /* how long a call waits for a committee */
    bool offline;               /* only files are read; no tool may be called */
    const char *const *through; /* as tickets: "ROLE=PEER@host:port" of read replicas */
    const char *key;            /* the file of a guest's key, which its tickets name; or NULL */
    const char *attest;         /* a file with the keys of [attest]; or NULL */
    const char *folder; /* where `coalition up` may have run the file; NULL: here. Borrowed. */
};
/** Returns without waiting for the network. MK_EIDENTITY: the fingerprint differs; MK_EINUSE:
 * another process has that HOME, and can be joined (share.h). */
int door_open(struct door **ret, const struct door_options *o, struct mk_fault *reterr);
/** Prints the warnings about its file and about its `--attest` file. */
void door_warn(const struct door *d, struct coa_tool *t);
/** Requests in flight get no answer. NULL is fine. */
void door_close(struct door *d);
/** The same, but while duties are due, that `coalition` (may be NULL) goes on in the background. */
void door_close_and_hand_over(struct door *d, const char *program);
/** Ends the door that `agent run` keeps for a HOME, and waits until that is free. MK_ENOTFOUND:
 * none runs; MK_EREFUSED: it is part of a program; MK_EINVALID: it is no HOME; MK_ETIMEDOUT. */
int door_stop(struct mk_env *loop, const char *home, struct mk_fault *reterr);
struct mk_env *door_loop(const struct door *d);

/** Lent for the callback. */
struct door_answer {
    json_t *value;        /* what the tool gives, or {error} */
    json_t *proof;        /* base64url of pc(AnswerProof); or NULL */
    const char *question; /* with the error `consent`: if a person agrees, call again `confirmed` */
    json_t *legend;       /* of the page that `proof` proves (catalog.h); or NULL */
};

/** Memory of the caller, in place until done() or door_cancel(). */
struct door_request {
    void (*done)(struct door_request *r, const struct door_answer *a); /* from the loop */
    void (*waiting)(struct door_request *r); /* about once a second; may be NULL */
    bool raw;                                /* for programs: see door_items() */
    bool confirmed;
    const char *trace;          /* a W3C traceparent for the journal; may be NULL */
    uint64_t progress, total;   /* bytes of an artifact, for waiting(); else 0 */
    const char *caller;         /* whose `once` it is; NULL: the HOME's owner's */
    const char *word;           /* the `once` of an act that has none; NULL or "": a new one */
    const uint32_t *timeout_ms; /* NULL: the door's */
    bool from_shell;            /* `agent do`, which ends with its call */
    const int *pid;             /* of the process that makes a raw call; NULL: this one */
    struct door_call *call;     /* private; NULL while none is in flight */
};
/** Calls a tool by its name without the prefix. arguments are copied and may be NULL. */
void door_call(struct door *d, struct door_request *r, const char *tool, json_t *arguments);
/** An act that was sent may still be committed. Safe when no call is in flight. */
void door_cancel(struct door_request *r);

/** Does the coalition have this tool's organism, and does the mandate offer it? */
bool door_offers(struct door *d, const char *tool);

/* --- making a HOME (home.c) ------------------------------------------------------------------- */

struct door_home_plan {
    const char *path, *name, *mission;
    const char *listen;                        /* "host:port"; NULL: any port of loopback */
    const char *const *speaks, *const *judges; /* each ends with NULL */
    const char *mandate;                       /* its text; NULL: the default */
    bool closed;                               /* nobody else may read its streams */
};
int door_home_make(struct mk_env *loop, struct mk_peer *ret_peer, const struct door_home_plan *plan,
                   struct mk_fault *reterr);

#endif
