/* link.h - a subscription at an exchange that outlasts its connections.
 *
 * After a failure the link backs off and dials again. Where an end is announced, it opens the new
 * connection first and reads the old one until then. */
#ifndef ORGANISMS_SOURCES_LINK_H
#define ORGANISMS_SOURCES_LINK_H

#include "sources/source.h"
#include "sources/subscription.h"
#include "sources/websocket.h"

#define SOURCES_DENIED_TEXT "the venue refused the subscription; check the symbol"

/** The owner sets the first block. */
struct sources_link {
    struct sources_reader *reader;
    const struct sources_cex *cex; /* its venue and endpoint */
    size_t message_max;
    /** A new connection has taken over. */
    void (*opened)(struct sources_link *l);
    void (*message)(struct sources_link *l, const struct sources_message *m);
    void (*lost)(struct sources_link *l, const char *why);

    struct mk_buf url;
    struct sources_subscription subscription;
    struct sources_websocket sockets[2], *current;
    struct mk_timer dial, deadline, ask;
    uint64_t dialed_ns, asked_ns;
    unsigned failures;
    bool shared, dialing, paused, delivered;
};

/** Subscribes to the tickers of the symbols (a JSON list, taken), or to books of so many levels. */
void sources_link_start(struct sources_link *l, json_t *symbols, unsigned levels);
void sources_link_stop(struct sources_link *l);
/** The connection has delivered good data, so the next failure counts as the first. */
void sources_link_delivered(struct sources_link *l);
/** Drops the connection and dials again later. code is the HTTP status that caused it, or 0. */
void sources_link_fail(struct sources_link *l, unsigned code, const char *why);

#endif /* ORGANISMS_SOURCES_LINK_H */
