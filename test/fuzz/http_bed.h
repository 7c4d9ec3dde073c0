/* http_bed.h - one connection to an HTTP server of the simulated world, for any bytes. */
#ifndef FUZZ_HTTP_BED_H
#define FUZZ_HTTP_BED_H

#include "targets.h"

#include "http/parser.h"
#include "world.h"

#define FUZZ_ROUND_MS 50u /* enough for an answer that waits for nothing */
#define FUZZ_ANY(r, choices) ((choices)[fuzz_below(r, MK_COUNT(choices))])

/** Zeroed but for `judge`. */
struct fuzz_client {
    void (*judge)(struct fuzz_client *c, const struct mk_http_message *request,
                  const struct mk_http_message *answer);
    struct mk_buf answers;
    /* private */
    struct mk_connect connect;
    struct mk_sock *sock;
    struct mk_bytes requests;
};

/** Connects from node 1 and writes the requests, which are borrowed. The caller runs the world. */
void fuzz_client_send(struct fuzz_client *c, struct world *w, const char *address,
                      struct mk_bytes requests);
/** Has each answer judged with its request, and closes. Returns how many there were. body_max is
 * the server's. */
unsigned fuzz_client_finish(struct fuzz_client *c, size_t body_max);

/** mk_http_is_loopback(), written a second time. */
bool fuzz_host_is_local(struct mk_str host, struct mk_arena *a);

#endif
