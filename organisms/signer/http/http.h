/* http.h - what the files of `coalition signer http` share.
 *
 *   cmd_http.c     the server, waiting for signatures, drand's API
 *   http_duties.c  a validator's duties, and following its chain
 *   http_health.c  what Web3Signer's operators ask: health, metrics, the list of keys */
#ifndef ORGANISMS_SIGNER_HTTP_H
#define ORGANISMS_SIGNER_HTTP_H

#include "signer/commands/commands.h"
#include "signer/pool.h"
#include "web/http.h"

#include <mosaik/clock.h>
#include <mosaik/world.h>

#define HTTP_STATUSES 5u  /* that are counted */
#define HTTP_LARGE_MAX 2u /* large bodies at once; a chain has one payload in a slot */

struct served {
    struct signer_client *client;
    const struct signer_key *key;
    struct mk_id hash; /* of a beacon's chain */
    struct server *server;

    /* A validator's chain, as the committee last gave it. */
    const struct signer_chain *chain;
    struct mk_arena arena;
    struct mk_exec query;
    struct mk_timer poll;
    bool asking;
    uint64_t asked_ns, fresh_until_ns, duty_ns;

    struct mk_timer rest; /* after a request, if there are many signers */

    /* Its health. */
    struct signer_pool_call probe;
    struct mk_buf probe_body;
    struct mk_fault trouble; /* empty: it signs */
    uint64_t judged_until_ns;
};

/* A body that takes so long to read that another thread does it, while other duties are signed. */
struct large {
    struct waiting *waiting; /* NULL: its caller has left, or the place is free */
    bool running;
    struct mk_work work;
    struct mk_buf body;
    struct signer_context context;
    struct mk_arena arena; /* of its chain */
    const struct signer_b4 *genesis_fork;
    unsigned status;
    struct signer_duty duty;
    struct mk_fault fault;
};

struct server {
    struct mk_http_server http;
    struct mk_env *loop;
    struct signer_pool *pool; /* of the validators among: */
    struct served *signers;
    size_t n;
    uint32_t deadline_ms;
    uint8_t floor;
    const struct signer_b4 *genesis_fork;
    struct mk_list waiting;
    struct mk_list unread;   /* duties that wait for their chain */
    struct mk_list checking; /* health checks that wait for probes */
    struct large large[HTTP_LARGE_MAX];
    uint64_t answers[HTTP_STATUSES], signing_ns;
};

/* One HTTP request while it is handled. */
struct exchange {
    struct server *server;
    struct mk_http_asked *asked;
    const struct mk_http_message *message;
    struct mk_str path; /* what is left of it */
    struct mk_arena arena;
};

/* One that waits for a signature. */
struct waiting {
    struct mk_list node;
    struct mk_http_asked *asked;
    struct served *signer;
    uint64_t since_ns;
    struct signer_pool_call asking; /* only its call, where that is a request */
    struct mk_timer start;
    struct mk_buf body;
    struct large *large; /* until such a body is read */
    bool wants_json;
};

/* --- cmd_http.c ------------------------------------------------------------------------------- */

/** name NULL: the first of that type. NULL: there is none. */
struct served *signer_http_find(const struct server *s, enum signer_type type,
                                const struct mk_bytes *name);
/** The names of all of a type, in hex; given. */
json_t *signer_http_names(struct exchange *x, enum signer_type type, const char *prefix);
/** Keeps a request in one of the server's lists, until signer_http_forget() or its caller's
 * leaving. */
struct waiting *signer_http_wait(struct exchange *x, struct served *signer, struct mk_list *in);
void signer_http_forget(struct waiting *w);
/** Answers and forgets it. */
void signer_http_refuse(struct waiting *w, unsigned status, const char *why);
/** Asks for a signature of w->body, and answers with it. duty: what that encodes; NULL: a round. */
void signer_http_await(struct waiting *w, const struct signer_duty *duty, uint64_t delay_ms);

/* --- http_duties.c ---------------------------------------------------------------------------- */

/** x->path is the key. */
void signer_http_sign(struct exchange *x);
/** Waits for the threads that read large bodies. */
void signer_http_stop_reading(struct server *s);
/** For served.poll. */
void signer_http_poll(struct mk_timer *t);

/* --- http_health.c ---------------------------------------------------------------------------- */

void signer_http_count(struct server *s, unsigned status);
/** trouble "": it has just signed. */
void signer_http_judge_health(struct served *signer, const char *trouble);
void signer_http_keystores(struct exchange *x);
void signer_http_health(struct exchange *x);
void signer_http_metrics(struct exchange *x);

#endif
