/* http_guard.h - keeps web pages away from HTTP servers that trust whoever can connect.
 *
 * Any page that the user opens can reach loopback: it can post there, and it can read the answers
 * by pointing its own name at 127.0.0.1 (DNS rebinding). The fields Origin and Host give it away.
 */
#ifndef MOSAIK_HTTP_GUARD_H
#define MOSAIK_HTTP_GUARD_H

#include <mosaik/http.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Is "host" or "host:port" localhost, [::1] or an address in 127.0.0.0/8? */
bool mk_http_is_loopback(struct mk_str authority);
/** Is it the value of an Origin field of a page that was served from loopback? */
bool mk_http_is_loopback_origin(struct mk_str origin);

/** Why a request must be refused, as a line for its client; NULL: it may pass.
 *
 *  loopback  the server listens there, so its Host must be one that no stranger can own: an
 * address, a name without dots, or one below localhost or internal. Any Host passes through a
 *            reverse proxy that says so (Forwarded, X-Forwarded-For, X-Forwarded-Proto, Via),
 * unless a page could have forged that. A server elsewhere was published under names that it does
 * not know, and takes all.
 *
 * On any server, only pages from loopback may use other methods than GET and HEAD. */
const char *mk_http_refusal(const struct mk_http_message *m, bool loopback);
/** Answers 403 and returns false if mk_http_refusal() has a reason. Call it first in asked(). */
bool mk_http_admit(struct mk_http_asked *a, const struct mk_http_message *m);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_HTTP_GUARD_H */
