/* http.h - HTTP/1.1 on the loop: a client (http and https) and a server (plain; TLS is a proxy's).
 *
 *     static void fetched(struct mk_http_call *c, int status, const struct mk_http_message *answer,
 *                         const struct mk_fault *fault);
 *
 *     d->call.done = fetched;
 *     rv = mk_http_send(loop, &d->call, "https://rpc.example/v1", NULL, NULL, 0, 10000, &fault);
 *
 * Both run on the loop's byte streams, so they work alike in the real and in the simulated world.
 * Callbacks come from the loop, never from inside a call, and may call anything here. Messages are
 * lent for a callback and copied by calls. There are no redirects, cookies or compression.
 */
#ifndef MOSAIK_HTTP_H
#define MOSAIK_HTTP_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_env;

#define MK_HTTP_HEAD_MAX (32u << 10) /* bytes of a received start line and its fields */
#define MK_HTTP_FIELDS_MAX 128u      /* fields of a received message */
#define MK_HTTP_BODY_MAX (1u << 20)  /* what a body_max of 0 means */

/* --- messages ------------------------------------------------------------------------------- */

struct mk_http_field {
    struct mk_str name, value;
};

/** A request or an answer. Received texts are a stranger's bytes: not terminated, and not always
 * UTF-8. The library frames what is sent, so it leaves out the caller's Content-Length,
 * Transfer-Encoding and Connection. */
struct mk_http_message {
    unsigned status;              /* of an answer */
    struct mk_str method, target; /* of a request: "GET", "/a%20b?c=d" */
    const struct mk_http_field *fields;
    size_t n_fields;
    struct mk_bytes body;
};

/** The value of the first field of that name, in any case; lent as m is. p is NULL without one. */
struct mk_str mk_http_value(const struct mk_http_message *m, const char *name);
/** The path of a request's target, without the query and with %XX decoded; lent from a. It may
 * hold any byte, and "..". */
struct mk_str mk_http_path(const struct mk_http_message *m, struct mk_arena *a);

/* --- the client ----------------------------------------------------------------------------- */

#define MK_HTTP_TIMEOUT_MS 30000u /* what a timeout_ms of 0 means */

/** Which server is trusted. Without pins: TLS 1.2 or 1.3 and the system's roots (or those of
 * SSL_CERT_FILE and SSL_CERT_DIR), which a process reads once. The certificate must always name the
 * URL's host and be valid by the loop's wall clock. */
struct mk_http_trust {
    /** SHA-256 of a SubjectPublicKeyInfo each. With pins, TLS 1.3 is required, and the chain that
     * the server sends must lead to a certificate with one of these keys: the only roots. */
    const uint8_t (*pins)[32];
    size_t n_pins;
    const char *address; /* "host:port" to connect to; NULL: the URL's */
    /** Shown to a server that asks: certificates in PEM, the client's own first, and its private
     * key in PEM without a password. Empty: none. If they are bad, done() gets MK_EPROTOCOL. */
    struct mk_bytes client_cert, client_key;
};

/** Caller-allocated and zeroed except for its callbacks. It must stay in place until done() or
 * mk_http_cancel(). */
struct mk_http_call {
    /** NULL: the body is gathered for done(). Otherwise it is called once with an empty part when
     * the head has come, then with each piece of the body, or of what follows a 101. */
    void (*part)(struct mk_http_call *c, const struct mk_http_message *head, struct mk_bytes part);
    /** The call is over; c may be sent again or freed. status is 0 for every whole answer, also a
     * 404. Otherwise answer is NULL, and fault names the host and the reason, never the target or
     * a field, which may hold credentials:
     *
     *  MK_EUNREACHABLE  no connection; nothing was sent
     *  MK_EIDENTITY     the certificate is not trusted; nothing was sent
     *  MK_EPROTOCOL     TLS failed, or a 101 came that was not asked for
     *  MK_EMALFORMED    the answer is not HTTP/1
     *  MK_ELIMIT        its head or its body is too large
     *  MK_EIO           the connection ended before the answer did
     *  MK_ETIMEDOUT     see mk_http_send() */
    void (*done)(struct mk_http_call *c, int status, const struct mk_http_message *answer,
                 const struct mk_fault *fault);
    struct mk_env *env; /* private from here on */
    void *impl;
};

/** Sends a request on a connection of its own.
 *
 *  url         http://, https://, or their other names ws:// and wss://.
 *  m           copied; NULL: a GET. Without a method it is GET, or POST if there is a body. A
 *              target replaces the URL's path and query. Host and User-Agent are added unless
 *              given. An Upgrade field asks for a 101 and needs part().
 *  t           copied; may be NULL.
 *  body_max    bytes of the answer's body; 0: MK_HTTP_BODY_MAX, or no limit with part().
 *  timeout_ms  for the whole call; with part(), until the head and then between two pieces.
 *              Neither limit holds after a 101.
 *
 * 0, and done() follows. MK_EINVALID with the reason in reterr: a bad URL, address, method or field
 * (a line break in it, say), or pins without TLS. */
int mk_http_send(struct mk_env *e, struct mk_http_call *c, const char *url,
                 const struct mk_http_message *m, const struct mk_http_trust *t, size_t body_max,
                 uint32_t timeout_ms, struct mk_fault *reterr);
/** Sends bytes (copied) after a 101. MK_EFULL: 4 MiB wait already, and these were not taken;
 * MK_EINVALID: no 101 has come; MK_ECLOSED: the call is over. */
int mk_http_more(struct mk_http_call *c, struct mk_bytes bytes);
/** Stops or resumes reading after a 101; otherwise it does nothing. */
void mk_http_pause(struct mk_http_call *c, bool paused);
/** Ends the call; no callback follows. Safe on a zeroed one, and on one that is over. */
void mk_http_cancel(struct mk_http_call *c);

/* --- the server ----------------------------------------------------------------------------- */

#define MK_HTTP_CALLS_MAX 64u /* what a calls_max of 0 means */
/** Connections besides calls_max. One more displaces the one that has kept the server waiting
 * longest, so slow clients keep nobody out. */
#define MK_HTTP_SPARE_CONNECTIONS 128u
/** A client has this long for a request, and a second more for each 64 KiB of body that it has
 * sent. It may leave its answer unread for as long, and be idle for 330 s after it. */
#define MK_HTTP_DEADLINE_MS 10000u

/** A request that the owner is handling. It lives until it is fully answered, until gone(), or
 * until the server is closed. */
struct mk_http_asked;

/** Caller-allocated; it must stay in place until mk_http_close(). */
struct mk_http_server {
    /** A whole request has come; answer it now or at any later time. The server itself answers what
     * is malformed (400), late (408) or too large (413, 431). */
    void (*asked)(struct mk_http_server *s, struct mk_http_asked *a,
                  const struct mk_http_message *m);
    /** Nobody waits for the answer any more: forget a. May be NULL if asked() always answers whole.
     */
    void (*gone)(struct mk_http_server *s, struct mk_http_asked *a);
    size_t body_max;    /* bytes of one body; all input together gets 4 times that, or 32 MiB */
    unsigned calls_max; /* requests being handled; further ones get 503 */
    struct mk_env *env; /* private from here on */
    void *impl;
};

/** Listens on "host:port"; port 0 picks one. MK_EINVALID, MK_EEXISTS (in use) or MK_EIO, with the
 * reason in reterr. */
int mk_http_listen(struct mk_env *e, struct mk_http_server *s, const char *address,
                   struct mk_fault *reterr);
/** The port that it listens on; 0 when it does not. */
uint16_t mk_http_port(const struct mk_http_server *s);
/** Ends all connections and requests; no callback follows. Safe on a zeroed or closed server. */
void mk_http_close(struct mk_http_server *s);

/** Answers, once. m is copied; a status of 0 means 200. With more, m's body is only the beginning,
 * and mk_http_part() sends the rest. The body is left out for HEAD, 204 and 304. A status outside
 * 200 to 599, or a field that could break the head (a line break in it), makes the answer a 500. */
void mk_http_answer(struct mk_http_asked *a, const struct mk_http_message *m, bool more);
/** The next piece of the body, copied; an empty one ends the answer. A client for which more than
 * 4 MiB wait already is dropped instead, and gone() follows unless the answer is ended first. */
void mk_http_part(struct mk_http_asked *a, struct mk_bytes part);
/** Bytes queued for the client; use this to pace a long answer. */
size_t mk_http_unsent(const struct mk_http_asked *a);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_HTTP_H */
