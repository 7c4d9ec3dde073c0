/* queries.h - a state machine whose queries run an author's code, and so may be slow or crash.
 *
 * A member runs such a query for its own client, tells the client before it begins, and paces slow
 * ones (group/requests/pacing.h). Each query must begin with a varint that selects its rule. */
#ifndef INTERNAL_QUERIES_H
#define INTERNAL_QUERIES_H

#include <mosaik/ask.h>
#include <mosaik/machine.h>

/** mk_machine_ops.query_hooks. They are called on the innermost machine, so wrappers need none. */
struct mk_query_hooks {
    /** Names the sender of the queries that follow; borrowed until the next call. NULL: unknown. */
    void (*set_sender)(struct mk_machine *m, const struct mk_peer *sender);
    /** After how long a query is ended. */
    uint32_t (*deadline_ms)(const struct mk_machine *m);
    /** Whether the next queries may have ended another member's process. May be NULL. */
    void (*set_risky)(struct mk_machine *m, bool risky);
    /** Appends the last failures of rules, oldest first, as a JSON array of {entry, time_ms,
     * reason}. They may quote private data. May be NULL. */
    void (*failures)(const struct mk_machine *m, struct mk_buf *json);
    /** Is this value of the map of the clause InMap that of a key that may only join? May be NULL.
     */
    bool (*may_only_join)(const struct mk_surface_spec *map, struct mk_bytes value);
    /** May such a key send this command or query? Needed with may_only_join. */
    bool (*is_joining)(const struct mk_machine *m, bool is_query, struct mk_bytes call);
};

/** A driver's query (copied) to its own member, whose machine has these hooks. It waits for its
 * turn without a time limit. After an error, the callback's answer is the error's text.
 * mk_ask_cancel() applies. MK_ECLOSED: the member has stopped. */
int mk_host_query(struct mk_host *h, struct mk_ask *x, struct mk_bytes query);

struct mk_key;
struct mk_network;

/** Appends what the operator signs, so that `asker` may fetch a deployment's failures. */
void mk_failures_request(struct mk_buf *out, const struct mk_id *deployment,
                         const struct mk_peer *asker);
/** Appends the `failures` of the member at that address, unchecked. It blocks. MK_EREFUSED: `by` is
 * not the operator; MK_ENOTFOUND: it runs no such rules; MK_ENOTSUP: its release is too old;
 * MK_EUNREACHABLE, MK_ETIMEDOUT. */
int mk_node_ask_failures(struct mk_network *n, struct mk_buf *json, struct mk_str address,
                         const struct mk_id *deployment, const struct mk_key *by,
                         uint32_t timeout_ms, struct mk_fault *reterr);

#endif
