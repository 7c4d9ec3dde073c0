/* http_upgrade.h - lets a request of the HTTP server go on in another protocol, such as WebSocket.
 */
#ifndef MOSAIK_HTTP_UPGRADE_H
#define MOSAIK_HTTP_UPGRADE_H

#include <mosaik/http.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Answers 101 with these fields (copied), which must name the protocol in Upgrade. From then on
 * mk_http_part() sends bytes as they are, an empty part closes the connection, and received() gets
 * what the client sends. The request stays in the owner's hands as a streamed answer does.
 * MK_EINVALID: a field could break the head; nothing was answered. */
int mk_http_upgrade(struct mk_http_asked *a, const struct mk_http_field *fields, size_t n_fields,
                    void (*received)(void *arg, struct mk_bytes bytes), void *arg);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_HTTP_UPGRADE_H */
