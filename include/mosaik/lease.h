/* lease.h - entries that end when their holder does, and locks made of them, in a component of
 * collections (collection.h). docs/reference/transactions.md says when a lease ends.
 *
 *     struct mk_lease *lease = mk_lease_open(bond, &(struct mk_lease_options){.ttl_ms = 10000});
 *     if (mk_lock_wait(lease, &locks, key, our_name, 60000, &token, &fault) == 0)
 *         while (mk_lease_state(lease) == MK_LEASE_HELD)
 *             ... lead, and run the loop ...
 *     mk_lease_revoke_wait(bond, mk_lease_id(lease), 5000, &fault);
 *     mk_lease_close(lease);
 *
 * The holder of a lease is the peer that asked for it, and only the holder keeps it alive. Every
 * admitted writer may put entries under it (transaction.h), look at it and revoke it. */
#ifndef MOSAIK_LEASE_H
#define MOSAIK_LEASE_H

#include <mosaik/transaction.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A component has a quarter more than MK_LEASES_MAX and MK_LEASES_BYTES_MAX, shared as cap.h says.
 * While a member of the first release is left, the two are the limits of all keys together. */
#define MK_LEASE_TTL_MIN_MS 1000u
#define MK_LEASE_TTL_MAX_MS (30u * 86400000u)
#define MK_LEASES_MAX 65536u            /* of one key in a component */
#define MK_LEASE_KEY_COST 8u            /* what each key counts beside its bytes, towards: */
#define MK_LEASE_BYTES_MAX (256u << 10) /* the keys of one lease, which one commit must remove */
#define MK_LEASES_BYTES_MAX (16u << 20) /* the keys of all leases of one holder */
#define MK_LEASE_PAGE_MAX 512u          /* leases of one mk_lease_list_wait() */

#define MK_LEASE_INFO_TABLE(F, S)                                                  \
    F(S, mk_u64, id)           /* never 0, and never used again by a deployment */ \
    F(S, mk_peer, holder)      /* who keeps it alive */                            \
    F(S, mk_u32, ttl_ms)       /* as granted */                                    \
    F(S, mk_u32, remaining_ms) /* its time to live; an estimate, by our clock */   \
    F(S, mk_u32, entries)      /* how many end with it */
MK_STRUCT_DECLARE(mk_lease_info, MK_LEASE_INFO_TABLE)
MK_SEQ_DECLARE(mk_lease_infos, mk_lease_info)

/* --- a lease that keeps itself alive while the loop runs ------------------------------------- */

struct mk_lease;

enum mk_lease_state {
    MK_LEASE_ASKED,    /* the committee has not answered yet */
    MK_LEASE_HELD,     /* it confirmed a request that was sent less than ttl_ms ago */
    MK_LEASE_IN_DOUBT, /* it did not: others may have our locks. May become HELD again. */
    MK_LEASE_ENDED,    /* expired, revoked, refused, or the bond is gone; for good */
};
struct mk_lease_options {
    uint32_t ttl_ms; /* of a new lease */
    uint64_t id;     /* not 0: keeps this lease of ours alive instead */
    /** Called from the loop when the state changes. May be NULL, and may close the lease. */
    void (*changed)(struct mk_lease *l, void *owner);
    void *owner;
};
/** Asks for a lease as soon as the bond is ready, and renews it every third of its ttl. Returns at
 * once; given. */
struct mk_lease *mk_lease_open(struct mk_bond *b, const struct mk_lease_options *o);
/** Stops renewing and frees l; the lease runs out unless it is revoked. NULL is fine. */
void mk_lease_close(struct mk_lease *l);
uint64_t mk_lease_id(const struct mk_lease *l); /* 0 until it is granted */
/** The state by the current clock, so it is right even after long work outside the loop. A
 * revocation by somebody else shows at the next renewal. */
enum mk_lease_state mk_lease_state(const struct mk_lease *l);
/** Blocks until it is HELD (0) or ENDED (why: MK_ENOTFOUND where it expired or was revoked). At the
 * deadline it returns the error of the last attempt, or MK_ETIMEDOUT. With timeout_ms 0 it only
 * polls, and may be called from a callback. */
int mk_lease_wait(struct mk_lease *l, uint32_t timeout_ms, struct mk_fault *reterr);

/* --- one request at a time ------------------------------------------------------------------- */
/* All of these block, and fail as mk_txn_commit_wait() does. MK_ENOTFOUND: the lease has ended or
 * never existed. */

/** A new lease, which nothing keeps alive yet. MK_EREFUSED: ttl_ms is out of range, or there are
 * too many leases. */
int mk_lease_grant_wait(struct mk_bond *b, uint32_t ttl_ms, uint32_t timeout_ms,
                        struct mk_lease_info *ret, struct mk_fault *reterr);
/** Restarts the lease's ttl. MK_EREFUSED: another peer holds it. */
MK_NODISCARD int mk_lease_keep_alive_wait(struct mk_bond *b, uint64_t id, uint32_t timeout_ms,
                                          struct mk_lease_info *ret, struct mk_fault *reterr);
/** Tells how long it has to live, and changes nothing. */
int mk_lease_ttl_wait(struct mk_bond *b, uint64_t id, uint32_t timeout_ms,
                      struct mk_lease_info *ret, struct mk_fault *reterr);
/** Ends it now; returns when the removal of its entries is certified. */
int mk_lease_revoke_wait(struct mk_bond *b, uint64_t id, uint32_t timeout_ms,
                         struct mk_fault *reterr);
/** The first MK_LEASE_PAGE_MAX leases whose ids are above `after`, in order; lent from arena. */
int mk_lease_list_wait(struct mk_bond *b, uint64_t after, uint32_t timeout_ms,
                       struct mk_lease_infos *ret, struct mk_arena *arena, struct mk_fault *reterr);

/* --- locks and elections: a key of a map, or a cell, that is set under a lease --------------- */

/** Blocks until the key is absent, and sets it to value under l; one that is under l already counts
 * as taken. Any follower of the collection sees who leads. timeout_ms bounds the wait for another
 * holder, and 0 tries once; each request has 10 s of its own.
 *   0             *ret_token is the key's version, greater with each holder: a fencing token.
 *   MK_EINUSE     somebody else held it until the deadline.
 *   MK_ETIMEDOUT  not known whether it was taken: call again, or revoke the lease.
 * Else as mk_lease_wait() and mk_txn_commit_wait(). */
int mk_lock_wait(struct mk_lease *l, const struct mk_surface_spec *spec, struct mk_bytes key,
                 struct mk_bytes value, uint32_t timeout_ms, uint64_t *ret_token,
                 struct mk_fault *reterr);
/** Removes the key if it is under l. Blocks. MK_ENOTFOUND: it was not. */
int mk_unlock_wait(struct mk_lease *l, const struct mk_surface_spec *spec, struct mk_bytes key,
                   uint32_t timeout_ms, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_LEASE_H */
