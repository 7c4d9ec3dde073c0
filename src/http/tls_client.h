/* tls_client.h - the client's side of the web's TLS, from buffer to buffer. */
#ifndef HTTP_TLS_CLIENT_H
#define HTTP_TLS_CLIENT_H

#include <mosaik/http.h>

struct mk_tls_client;

/** Reads the system's roots, once a process. That takes tens of milliseconds, so a mk_work does it
 * before a session without pins begins. */
void mk_tls_client_load_roots(void);

/** A session with host, whose certificate is judged at wall_ms. trust is copied. Given; NULL when
 * OpenSSL cannot make one. */
struct mk_tls_client *mk_tls_client_new(const char *host, const struct mk_http_trust *trust,
                                        uint64_t wall_ms);
/** Sets the client certificate of trust, if it has one. MK_EPROTOCOL with the reason. */
int mk_tls_client_identify(struct mk_tls_client *t, const struct mk_http_trust *trust,
                           struct mk_fault *reterr);
void mk_tls_client_free(struct mk_tls_client *t); /* NULL is fine */

/** Takes bytes of the server (none, to begin) and appends what they decrypt to, also where it
 * fails. MK_ECLOSED: the server ended the session properly; MK_EIDENTITY; MK_EPROTOCOL. */
[[nodiscard]] int mk_tls_client_read(struct mk_tls_client *t, struct mk_buf *plain,
                                     struct mk_bytes wire, struct mk_fault *reterr);
/** The handshake is through, and the server is believed. */
bool mk_tls_client_ready(const struct mk_tls_client *t);
/** Encrypts plain (empty unless ready) and appends all that is to be sent. MK_ECLOSED. */
[[nodiscard]] int mk_tls_client_write(struct mk_tls_client *t, struct mk_buf *wire,
                                      struct mk_bytes plain);
/** Ends the session; the next write brings the notice. */
void mk_tls_client_shutdown(struct mk_tls_client *t);

#endif
