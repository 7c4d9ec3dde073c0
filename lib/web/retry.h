/* retry.h - the retry policy for outgoing HTTP.
 *
 * web_send() repeats one request until its deadline. A caller with a loop of its own (it polls,
 * changes servers, or signs each attempt) takes its pauses from web_pause_ms(). */
#ifndef ORGANISMS_WEB_RETRY_H
#define ORGANISMS_WEB_RETRY_H

#include <mosaik/http.h>
#include <mosaik/world.h>

#define WEB_BACKOFF_MAX_MS 60000u
#define WEB_RETRY_AFTER_MAX_MS 3600000u
#define WEB_CONNECT_ATTEMPTS 3u

/** Whether to send again after that outcome of mk_http_send(); answer is NULL unless status is 0.
 * Always after no connection, 408, 425, 429 and 503, where the request had no effect. If it is
 * idempotent, also after a lost or late answer and the other 5xx, except 501 and 505. */
bool web_is_transient(int status, const struct mk_http_message *answer, bool idempotent);
/** What Retry-After asks for, in seconds or as a date; at most WEB_RETRY_AFTER_MAX_MS. 0 if it is
 * missing or malformed, or answer is NULL. wall_ms is used if the answer has no Date. */
uint32_t web_retry_after_ms(const struct mk_http_message *answer, uint64_t wall_ms);
/** first_ms, doubled for each failure after the first up to WEB_BACKOFF_MAX_MS, and then reduced by
 * up to half according to the number `random`. */
uint32_t web_backoff_ms(uint32_t first_ms, unsigned failures, uint32_t random);
/** The backoff, or Retry-After with some jitter if that is longer. answer may be NULL. */
uint32_t web_pause_ms(struct mk_env *e, uint32_t first_ms, unsigned failures,
                      const struct mk_http_message *answer);

/** Caller-allocated and zeroed except for the first block. It must stay in place until done() or
 * web_cancel(). */
struct web_call {
    /** The outcome of the last attempt, as for mk_http_call. c may be sent again or freed. */
    void (*done)(struct web_call *c, int status, const struct mk_http_message *answer,
                 const struct mk_fault *fault);
    /** May be NULL. Replaces web_is_transient() for whole answers, where the body decides. */
    bool (*transient)(struct web_call *c, const struct mk_http_message *answer);
    /** May be NULL. Reports progress: another attempt follows after pause_ms. */
    void (*retrying)(struct web_call *c, const char *why, uint32_t pause_ms);
    bool idempotent; /* it may take effect twice; assumed for GET and HEAD */
    /** Otherwise a server that was never reached gets only WEB_CONNECT_ATTEMPTS, so that a wrong
     * address is reported soon. */
    bool wait_for_server;
    uint32_t attempt_ms; /* the limit of one attempt; 0: all the time that is left */
    bool once;           /* no retries: the caller has another server to try */

    unsigned attempts;         /* made by the latest web_send() */
    struct web_request *state; /* private; NULL unless a request is in progress */
};

/** As mk_http_send(), with timeout_ms for all attempts together. If a pause would leave no time for
 * another attempt, done() is called without that pause. */
int web_send(struct mk_env *e, struct web_call *c, const char *url, const struct mk_http_message *m,
             const struct mk_http_trust *t, size_t body_max, uint32_t timeout_ms,
             struct mk_fault *reterr);
/** Ends the call; no callback follows. Safe on a zeroed one, and on one that is over. */
void web_cancel(struct web_call *c);

#endif
