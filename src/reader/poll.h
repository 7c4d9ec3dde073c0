/* poll.h - a query that so many members answer alike that one of them is honest (spec/trust.md,
 * "Queries"), and the read transactions that begin with one. */
#ifndef READER_POLL_H
#define READER_POLL_H

#include "reader/client.h"

#include <mosaik/vouching.h>

/** Lent for the callback. */
struct mk_poll_result {
    const struct mk_outcome
        *outcome; /* also of a refusal by the machine; NULL if one member refused */
    enum mk_vouched vouched;
    uint64_t entry, time_ms;                  /* as in struct mk_query_result */
    const struct mk_certificate *certificate; /* of mk_vouch_head(), if a proof was wanted */
    struct mk_held_ref held;                  /* of MK_QUERY_READ, without a version */
};

struct mk_polling {
    /** Exactly once, as mk_call.cb. result is NULL unless the machine has answered or refused.
     * MK_ENOTSUP: honest members answer it differently.     */
    void (*cb)(struct mk_polling *p, int status, const struct mk_poll_result *result,
               const struct mk_fault *fault);
    void *impl;
};

struct mk_poll_options {
    bool with_proof;  /* a quorum signs */
    bool begins_read; /* the query is MK_QUERY_READ */
    uint32_t timeout_ms;
    const struct mk_read_change *change; /* with begins_read, and no proof; copied; may be NULL */
};
/** query is copied. Fails as mk_client_execute(). */
int mk_client_poll(struct mk_client *c, struct mk_polling *p, struct mk_bytes query,
                   const struct mk_poll_options *o);
/** Ends one that is under way; no cb follows. */
void mk_client_cancel_poll(struct mk_polling *p);
/** Tells the members that a read transaction has ended. Its look-ups that are under way go on. */
void mk_client_release(struct mk_client *c, const struct mk_id *transaction);

#endif
