/* request.h - what the client's operations share.
 *
 * An open request is advanced at the end of each turn, and only there is an ended one freed. So a
 * callback may end its request, and need not look at the bond. */
#ifndef BROWSER_REQUEST_H
#define BROWSER_REQUEST_H

#include "browser/client.h"

#include "node/network.h"
#include "web/json.h"

#include <mosaik/cause.h>
#include <mosaik/read_transaction.h>

/** The committee's statement of a surface's newest version. */
struct browser_confirmation {
    uint64_t asked_ns; /* 0: there is none */
    uint64_t version;
    uint64_t time_ms; /* the committee's */
    struct mk_id deployment;
};

/** An operation's own struct begins with this. */
struct browser_request {
    struct mk_list node;
    struct browser_client *client;
    const struct browser_op *op;
    uint64_t id;
    uint32_t timeout_ms;
    uint64_t deadline_ns;
    struct browser_component *component;
    const struct mk_surface_spec *surface;
    struct mk_exec exec;
    bool is_executing; /* it cannot be freed before the callback of `exec` */
    bool has_ended;
    bool can_retry;        /* it is kept after an error */
    enum mk_effect effect; /* of the command that it has sent, if any */
    uint64_t transaction;  /* the id of the request that holds the one it reads in; 0: none */
    bool is_lenient;       /* it leaves out and counts the entries that do not fit their layout */
    uint64_t asked_ns;     /* for a confirmation, the last time */
    struct browser_confirmation confirmed;
    struct mk_fault fault; /* the reason of an error that a function below returns */
    struct mk_arena arena;
};

/** An error that one of these returns ends the request. */
struct browser_op {
    const char *name;
    const char *const *fields; /* besides op, id and timeout_ms; ends with NULL */
    size_t size;
    int (*start)(struct browser_request *r, const json_t *json);
    int (*advance)(struct browser_request *r); /* NULL: start() ends it */
    void (*stop)(struct browser_request *r);   /* after its end, at least once; may be NULL */
};
#define BROWSER_FIELDS(...) ((const char *const[]){__VA_ARGS__, NULL})

extern const struct browser_op browser_connect_op, browser_describe_op, browser_call_op,
    browser_get_op, browser_range_op, browser_watch_op, browser_copy_op, browser_read_op,
    browser_history_op;

/** The request of that id, unless it has ended and cannot be retried; or NULL. */
struct browser_request *browser_find_request(struct browser_client *c, uint64_t id);
/** Undoes `connect`. */
void browser_disconnect(struct browser_client *c);

/* --- request.c -------------------------------------------------------------------------------- */

/** Sets r->component by the field `role`, and opens its bond. */
int browser_find_component(struct browser_request *r, const json_t *json);
/** The same, and sets r->surface. */
int browser_find_surface(struct browser_request *r, const json_t *json);
/** Reads a field that is true, false or absent. */
[[nodiscard]] int browser_read_flag(struct browser_request *r, bool *ret, const json_t *json,
                                    const char *name);
/** A value's JSON text, lent from r; empty for NULL. */
struct mk_str browser_text_of(struct browser_request *r, const json_t *value);
/** The encoding of the field `key`, lent from r. */
[[nodiscard]] int browser_read_key(struct browser_request *r, struct mk_bytes *ret,
                                   const struct mk_type *t, const json_t *json);
/** The text of the field `prefix`, lent from r; empty if there is none. */
[[nodiscard]] int browser_read_prefix(struct browser_request *r, struct mk_bytes *ret,
                                      const json_t *json);
/** Narrows *io by the fields `prefix`, `from`, `after`, `through` and `before`. Lent from r. */
[[nodiscard]] int browser_read_bounds(struct browser_request *r, struct mk_range *io,
                                      const json_t *json);
/** Appends `"name":VALUE,` of an encoded value. */
int browser_put_value(struct browser_request *r, struct mk_buf *out, const char *name,
                      const struct mk_type *t, struct mk_bytes encoded);
/** The same for an entry's key and value; either may be NULL. After an error it has added nothing.
 */
int browser_put_entry(struct browser_request *r, struct mk_buf *out, const struct mk_bytes *key,
                      const struct mk_bytes *value);
/** Appends `"deployment":HEX,"versions":{NAME:VERSION},` for the surfaces that the handshake has.
 */
void browser_put_versions(struct browser_request *r, struct mk_buf *out, struct mk_read_versions v);
/** Appends `"proof":HEX,` unless it is empty. */
void browser_put_proof(struct mk_buf *out, struct mk_bytes proof);

/** Gives an event with these members besides `id`, unless r has ended. */
void browser_emit(struct browser_request *r, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/** These end r. `taken` is the result's text, and is ignored if status is an error. */
void browser_finish(struct browser_request *r, int status, struct mk_buf *taken);
void browser_succeed(struct browser_request *r, json_t *taken);
/** fault may be NULL. */
void browser_fail(struct browser_request *r, int status, const struct mk_fault *fault);
/** The same with further members for the error, which are taken. */
void browser_fail_with(struct browser_request *r, int status, const struct mk_fault *fault,
                       json_t *more);

uint64_t browser_now(const struct browser_request *r);
uint32_t browser_left_ms(const struct browser_request *r);
/** Can the bond be used now? Can it never be? */
bool browser_is_ready(struct browser_request *r);
bool browser_is_hopeless(struct browser_request *r);
/** The error of a request that has waited in vain. */
int browser_explain_wait(struct browser_request *r);

/* --- transaction.c ---------------------------------------------------------------------------- */

struct browser_held {
    struct mk_read_transaction *transaction;
    bool with_proofs;
};
/** Sets r->transaction by the field of that name, if there is one. r->component is set. */
int browser_join_transaction(struct browser_request *r, const json_t *json);
/** The transaction that r has joined, lent for this turn. MK_ESTALE: it was ended. */
int browser_find_transaction(struct browser_request *r, struct browser_held *ret);

/* --- confirm.c -------------------------------------------------------------------------------- */

/** Asks for a new r->confirmed, unless that is under way, or cannot be done yet. */
void browser_confirm(struct browser_request *r);
/** Is there one, and is it of the bond's present deployment? */
bool browser_is_confirmed(const struct browser_request *r);

#endif
