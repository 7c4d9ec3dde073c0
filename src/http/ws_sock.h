/* ws_sock.h - a WebSocket that serves as a socket, so that a link passes an HTTPS reverse proxy.
 *
 *     dialer --- the web's TLS, WebSocket ---> reverse proxy --- WebSocket ---> listener
 *            <===================== the link, with its own TLS ==============>
 *
 * The remote address of both ends begins with "wss://", so nobody behind a proxy counts as local.
 */
#ifndef HTTP_WS_SOCK_H
#define HTTP_WS_SOCK_H

#include "env/env.h"
#include <internal/origins.h>

/** As mk_connect(), for a wss:// address. The server's certificate is verified against the system's
 * roots. c->why explains a failure. Such a request is cancelled only by the second function. */
int mk_ws_connect(struct mk_env *e, struct mk_connect *c, const char *url);
void mk_ws_connect_cancel(struct mk_connect *c);

/** Serves a WebSocket on *s, which has sent `first`, and replaces *s by it. The callbacks and owner
 * carry over, and may be called before this returns. A protocol violation ends it with
 * MK_EPROTOCOL, as does a web page whose origin is not listed. origins is borrowed.
 */
void mk_ws_accept(struct mk_sock **s, struct mk_bytes first, struct mk_origins origins);
/** The reason for that MK_EPROTOCOL; lent. */
const char *mk_ws_failure(const struct mk_sock *s);

/** The connection under s if s is a WebSocket, else s; lent. */
struct mk_sock *mk_ws_carrier(struct mk_sock *s);

#endif
