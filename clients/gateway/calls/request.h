/* request.h - how a protocol or a program calls a tool. */
#ifndef DOOR_CALLS_REQUEST_H
#define DOOR_CALLS_REQUEST_H

#include "gateway/data/catalog.h"
#include "gateway/directory/workers.h"

#define DOOR_OWNER_WORKER "owner" /* the label of calls from the owner's page */

/** Lent for the callback. */
struct door_answer {
    json_t *value;        /* what the tool gives, or {error} */
    json_t *proof;        /* base64url of pc(AnswerProof); or NULL */
    const char *question; /* with the error `consent`: if a person agrees, call again `confirmed` */
    json_t *legend;       /* of the page that `proof` proves (catalog.h); or NULL */
    uint64_t lost;        /* a stream's items that are gone before that page */
    bool changed;         /* that page is of another version than the one before it */
};

/** An argument that only the gateway sets: ids of tasks to cite as far as that is possible. It is
 * no part of the digest of `once`, since stored digests lack it. */
#define DOOR_REFERENCES "references"

/** Memory of the caller, in place until done() or door_cancel(). */
struct door_request {
    void (*done)(struct door_request *r, const struct door_answer *a); /* from the loop */
    void (*waiting)(struct door_request *r); /* about once a second; may be NULL */
    bool raw;                                /* for programs: see door_items() */
    bool confirmed;
    bool by_person;     /* it comes from the owner's page, or was confirmed at a terminal */
    bool for_model;     /* its answer reaches an MCP client as it is */
    bool brief;         /* ... which has asked for brief answers */
    bool public_only;   /* `fetch` must not decrypt: the file goes to an outside caller */
    bool unattended;    /* nobody can confirm: an action that needs it is kept for the owner */
    bool collects;      /* a repeat of such an action gets its outcome, whatever its `once` */
    bool needs_outcome; /* its change is never queued */
    const char *trace;  /* a W3C traceparent for the journal; may be NULL */
    uint64_t progress, total; /* bytes of an artifact, for waiting(); else 0 */
    uint64_t downloaded;      /* for waiting(): bytes so far of the copies that are being fetched */
    const char *caller;       /* whose `once` it is; NULL: the HOME's owner's */
    const char *word;         /* the `once` of an act that has none; NULL or "": a new one */
    /* Spellings of its `once` under which a stored record may have it; or NULL. */
    const char *spellings[2];
    json_t *references;             /* borrowed, or NULL: it becomes the argument DOOR_REFERENCES */
    const uint32_t *timeout_ms;     /* NULL: the door's */
    bool from_shell;                /* `agent do`, which ends with its call */
    const int *pid;                 /* of the process that makes a raw call; NULL: this one */
    char worker[DOOR_WORKER_BYTES]; /* the label of the agent's worker that calls; may be empty */
    bool worker_named;              /* the user chose that label */
    /* Of a caller on this machine. It has the worker then, in place of the two above. */
    struct door_connection *connection;
    struct door_call *call; /* private; NULL while none is in flight */
};
/** Calls a tool by its name without the prefix. arguments are copied and may be NULL. */
void door_call(struct door *d, struct door_request *r, const char *tool, json_t *arguments);
/** An act that was sent may still be committed. Safe when no call is in flight. */
void door_cancel(struct door_request *r);

/** Does the coalition have this tool's organism, and does the mandate offer it? */
bool door_offers(struct door *d, const char *tool);
/** The names of the tools that door_offers(); given. */
json_t *door_offered(struct door *d);

/** Identifies the client of a request, for the key `client` of a record; given. A duty with that
 * key serves only that client, and does not keep the door running. MCP clients all count as one, so
 * that a restarted one continues. */
json_t *door_client_of(const struct door_request *r);

#endif
