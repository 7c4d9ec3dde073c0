/* access.h - the writers and the operator that a quorum has put into the log (internal/access.h).
 *
 * The clause Listed names the first writers. The state has a row for each key that was admitted or
 * excluded since, and a row overrides the clause. The rows go into a successor and a fork, so an
 * excluded key stays out although their files still name it.
 *
 * The clause InMap adds the operator, and the keys that one of the machine's maps holds. That map
 * is replicated like any other, so the clause needs no state of its own. */
#ifndef STATE_ACCESS_H
#define STATE_ACCESS_H

#include "state/state.h"

#define MK_ACCESS_ROWS_MAX 16384u

/** All zero: no clause and no change. */
struct mk_access {
    struct mk_buf first; /* struct mk_peer, sorted; from the ACL, and in no snapshot */
    struct mk_buf map;   /* the name in the clause InMap; likewise */
    uint64_t version;
    uint64_t forgotten; /* rows up to this version may have been dropped */
    struct mk_buf rows; /* sorted by key */
    /* The operator that a quorum named last. It is in office until the next handover. */
    struct mk_opt_peer appointed;
    uint64_t appointed_version, appointed_handovers;
    struct mk_buf replaced; /* struct mk_peer: the operator before each appointment */
};

/** acl may be NULL. */
void mk_access_init(struct mk_access *a, const struct mk_acl_composition *acl);
void mk_access_done(struct mk_access *a);

/** Does the ACL have the clause Listed? */
bool mk_state_is_listed(const struct mk_state *s);
/** Does it have the clause InMap? */
bool mk_state_admits_by_map(const struct mk_state *s);
/** That clause's map; lent. NULL: there is no clause, or the machine has no such map with peer
 * keys.
 */
const struct mk_surface *mk_state_access_map(const struct mk_state *s);
/** MK_EINVALID: the clause names a map that this machine will never have. */
[[nodiscard]] int mk_state_check_access_map(const struct mk_state *s, struct mk_fault *reterr);
/** Does it have either clause, and is that peer not a writer now? */
bool mk_state_omits_writer(const struct mk_state *s, const struct mk_peer *peer);
/** Is it a writer only through an entry of the map that lets it join, such as an invitation? The
 * members enforce that when they admit a request. No entry of the log depends on it. */
bool mk_state_may_only_join(const struct mk_state *s, const struct mk_peer *peer);
/** May such a key send that command or query? Only ask if there is one. */
bool mk_state_is_joining(const struct mk_state *s, bool is_query, struct mk_bytes call);
/** What a peer that is no writer is told. Returns MK_EREFUSED. */
int mk_state_omitted_fault(const struct mk_state *s, struct mk_fault *reterr);
/** The same as the refusal of a command. */
int mk_apply_refuse_omitted(struct mk_apply *a);
uint64_t mk_state_access_version(const struct mk_state *s);
/** Is it the present operator, and was it named by a quorum? */
bool mk_state_is_appointed(const struct mk_state *s, const struct mk_peer *peer);
size_t mk_state_appointments(const struct mk_state *s);
/** Lent from arena. */
struct mk_access_view mk_state_access(const struct mk_state *s, struct mk_arena *arena);

/** What the members sign: "mosaik.access.v1" || deployment || pc(AccessChange). */
void mk_access_message(struct mk_buf *out, const struct mk_id *deployment,
                       const struct mk_access_change *c);
/** Could a quorum make it now? Errors as mk_gather_access(); MK_ERETIRED; MK_ENOTLEADER: this state
 * has not reached its version; MK_ENOTSUP: only the group's protocol is too low. */
[[nodiscard]] int mk_access_check(const struct mk_state *s, const struct mk_access_change *c,
                                  struct mk_fault *reterr);
/** Has a quorum of the present roster signed it? The operator's key never counts. */
bool mk_access_is_signed(const struct mk_state *s, const struct mk_signed_access *x);
void mk_apply_access(struct mk_state *s, const struct mk_signed_access *x, struct mk_applied *ret);

/** What a successor starts with, whose file names that operator; it borrows from s. */
struct mk_access mk_access_carry(const struct mk_state *s, const struct mk_opt_peer *stated);
/** A fork keeps the writers, and has its own operator. */
void mk_access_fork(struct mk_access *a);
/** Only once its version is above 0. */
void mk_access_snapshot(const struct mk_access *a, struct mk_buf *out);
/** Replaces all but what the ACL gave. Empty bytes stand for version 0. False: they are malformed.
 */
[[nodiscard]] bool mk_access_restore(struct mk_access *a, struct mk_bytes pc);

#endif
