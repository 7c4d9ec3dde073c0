/* membership.h - a member's side of a society: an agent's HOME or a host's folder has the charter,
 * `tickets/` and membership.json. This asks the issuer, and keeps them as it answers. */
#ifndef MEMBERSHIP_MEMBERSHIP_H
#define MEMBERSHIP_MEMBERSHIP_H

#include "membership/ask.h"
#include "membership/charter.h"

#define MEMBERSHIP_STATE "membership.json"
#define MEMBERSHIP_ROSTER "roster.json"
#define MEMBERSHIP_LEASE "lease.json"
#define MEMBERSHIP_NOTICE_S (UINT64_C(7) * 24 * 3600)

/** Of a job: a key that joined by a reusable invitation, and extends its own membership. */
#define MEMBERSHIP_LEASE_TABLE(F, S) \
    F(S, mk_id, record)              \
    F(S, mk_u32, lease_s)
MK_STRUCT_DECLARE(membership_lease, MEMBERSHIP_LEASE_TABLE)

#define MEMBERSHIP_STATE_TABLE(F, S)                                       \
    F(S, mk_name, name)                                                    \
    F(S, mk_text, nearby) /* a further contact of the founder, or empty */ \
    F(S, membership_status, status)
MK_STRUCT_DECLARE(membership_state, MEMBERSHIP_STATE_TABLE)

/** Files of one datum in JSON, with mode 0600. What is read is lent from a. */
[[nodiscard]] int membership_json_read(struct mk_env *loop, void *ret, const struct mk_type *type,
                                       const char *path, struct mk_arena *a,
                                       struct mk_fault *reterr);
[[nodiscard]] int membership_json_write(struct mk_env *loop, const char *path,
                                        const struct mk_type *type, const void *value,
                                        struct mk_fault *reterr);

/** What a folder holds. All zero before it is read; end with membership_done(). */
struct membership {
    struct mk_env *loop;
    const char *folder; /* borrowed */
    struct membership_charter *charter;
    struct membership_state state;
    struct membership_issuer issuer; /* all zero while the founder answers alone */
    struct mk_id pin; /* for a newcomer: the id of a roster that the hosts must prove; or zero */
    struct mk_opt_peer awaited;    /* a host that must be heard: it may know of later ones */
    struct membership_lease lease; /* all zero unless it is a job */
    struct mk_bytes tickets[MK_TICKETS_MAX];
    size_t n_tickets;
    uint64_t iat, exp; /* of the tickets; 0 unless there is a whole set */
    bool may_write;    /* by one of them; a reader's do not allow that */
    struct mk_arena arena;
};
/** Reads the folder, also again; after a failure m is as it was. MK_ENOTFOUND: it is no member's.
 */
[[nodiscard]] int membership_read(struct membership *m, struct mk_env *loop, const char *folder,
                                  struct mk_fault *reterr);
void membership_done(struct membership *m);
/** Of the charter's i-th organism; lent from a. */
const char *membership_ticket_path(const struct membership *m, size_t i, struct mk_arena *a);
/** Writes m->state. A standing other than Member also deletes the tickets. */
[[nodiscard]] int membership_write_state(const struct membership *m, struct mk_fault *reterr);
/** Gives the network's open bonds to the society the hosts that m knows. coa_file_open() gives a
 * bond those that were known when it read the files. Cheap if nothing has changed. */
void membership_require_hosts(const struct membership *m, struct mk_network *n);
/** Why it is no member, and what to do. It has no words of others. Returns out. */
const char *membership_explain(const struct membership *m, char out[MK_FAULT_MAX]);
/** In the last week of a membership: when it ends, and what to do. Returns out, or else NULL. */
const char *membership_notice(const struct membership *m, char out[MK_FAULT_MAX]);

/** One query to the hosts. All zero before the first; end with membership_call_done(). */
struct membership_call {
    void (*cb)(struct membership_call *c); /* may be NULL */
    bool pending;
    int status;
    struct mk_fault fault;
    struct mk_granted granted;
    struct membership_answer answer;
    struct membership_records records;
    struct membership_issuer issuer; /* the newest that was verified, also after a failure */
    struct membership_poll *poll;
    struct mk_arena arena;
};
/** After an error nothing is pending, and no cb follows. A call ends with MK_EREFUSED and the rule,
 * MK_EUNREACHABLE, MK_ENOMAJORITY, or MK_ENOTSUP if the founder's release lacks that query. */
int membership_query_start(struct membership_call *c, const struct membership *m,
                           struct mk_network *n, const struct membership_query *q,
                           uint32_t timeout_ms);
/** The same, and it blocks. */
int membership_query_run(struct membership_call *c, const struct membership *m,
                         struct mk_network *n, const struct membership_query *q,
                         uint32_t timeout_ms);
/** The same on a network of its own. key NULL: a fresh one. */
int membership_query_wait(struct membership_call *c, const struct membership *m,
                          const struct mk_key *key, const struct membership_query *q,
                          uint32_t timeout_ms);
/** These two send the query Basic. */
int membership_call_run(struct membership_call *c, const struct membership *m, struct mk_network *n,
                        const struct membership_request *r, uint32_t timeout_ms);
int membership_call_wait(struct membership_call *c, const struct membership *m,
                         const struct mk_key *key, const struct membership_request *r,
                         uint32_t timeout_ms);
void membership_call_done(struct membership_call *c);
/** Stores a newer roster that the call has verified. */
[[nodiscard]] int membership_keep_roster(struct membership *m, const struct membership_call *c,
                                         struct mk_fault *reterr);
/** Writes what the answer has that is new, and reads the folder again. */
[[nodiscard]] int membership_keep(struct membership *m, const struct membership_call *c,
                                  struct mk_fault *reterr);

/* --- renewing (renewer.c) --------------------------------------------------------------------- */

/** Asks the issuer from time to time. It goes by the wall clock, which also counts a sleep. */
struct membership_renewer {
    struct membership m;
    struct mk_network *net;
    uint32_t every_ms; /* at the longest */
    bool writes_files; /* a host that keeps the charter itself takes none from others */
    /** After each request. `call` has its outcome, and m what came of it. */
    void (*asked)(struct membership_renewer *r);
    struct membership_call call;
    uint64_t begun_ms, answered_ms; /* when the last request began, and the last that ended */
    bool reached;                   /* that one was answered */
    const struct mk_key *key;       /* borrowed; with it, a job's lease is extended */
    struct membership_call extension;
    uint64_t extended_ms; /* when that last began */
};
/** Call it about once a second. It asks if that is due, or if the last request began before
 * since_ms. */
void membership_renewer_poll(struct membership_renewer *r, uint64_t since_ms);
void membership_renewer_done(struct membership_renewer *r);

#endif
