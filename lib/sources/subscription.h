/* subscription.h - which messages ask an exchange for a connection's symbols. Pure.
 *
 * Coinbase refuses a subscription as a whole for one bad product. So a product that its error names
 * is asked for alone from then on, until it gives a ticker. If the error names none, all are. */
#ifndef ORGANISMS_SOURCES_SUBSCRIPTION_H
#define ORGANISMS_SOURCES_SUBSCRIPTION_H

#include "sources/venue.h"

struct sources_subscription {
    uint32_t venue;
    unsigned levels;
    json_t *together, *alone; /* lists of symbols */
    /* Of the present connection: */
    bool together_sent, accepted;
    size_t alone_sent;
};

/** symbols is a JSON list, which is taken. levels: of books; 0 asks for tickers. */
void sources_subscription_init(struct sources_subscription *s, uint32_t venue, json_t *symbols,
                               unsigned levels);
void sources_subscription_done(struct sources_subscription *s);
/** A new connection has opened. */
void sources_subscription_restart(struct sources_subscription *s);
/** Appends the next message to send, if there is one. */
void sources_subscription_next(struct sources_subscription *s, struct mk_buf *out);
/** Takes note of a message. After a refusal there may be more to send. */
void sources_subscription_hear(struct sources_subscription *s, const struct sources_message *m);

#endif /* ORGANISMS_SOURCES_SUBSCRIPTION_H */
