/* leases.h - the leases of a component and the keys under them: replicated state beside the
 * surfaces. leases.c keeps the table, lease_clock.c decides when a lease ends. */
#ifndef COLLECTIONS_LEASES_H
#define COLLECTIONS_LEASES_H

#include "collections/stage.h"
#include <mosaik/lease.h>

/* A holder has this long to come back after an outage: twice the longest pause between two dials.
 */
#define MK_LEASE_GRACE_MS 10000u

/* The caps from revision 1 on. One key gets four fifths of a cap, which is all that it could have
 * before. */
#define MK_LEASES_SHARED (MK_LEASES_MAX + MK_LEASES_MAX / 4)
#define MK_LEASES_BYTES_SHARED (MK_LEASES_BYTES_MAX + MK_LEASES_BYTES_MAX / 4)

/** All that one key holds. It follows from the records, so no snapshot has it. */
struct mk_lease_holding {
    struct mk_peer holder;
    size_t leases, bytes;
};

struct mk_lease_record {
    uint64_t id; /* the log index of its grant */
    struct mk_lease_holding *holding;
    uint32_t ttl_ms;
    bool running;         /* false: renewed, and machine time has not caught up with that yet */
    uint64_t at;          /* running: its deadline in machine time; else the renewal's log index */
    struct mk_order keys; /* the surface's number, one byte, and the key */
    size_t bytes;         /* what they cost */
    size_t staged;        /* used inside mk_leases_fit() */
};

/** A member's clock as the log has it, and the log index at which the table first saw that. */
struct mk_lease_reading {
    uint64_t ms, seen;
};

/** All zero is empty. */
struct mk_leases {
    struct mk_order by_id, renewed, running; /* notes point to records; the last two by (at, id) */
    struct mk_order owners;                  /* all records' keys; notes point to records */
    struct mk_order holdings;                /* by holder; notes point to holdings */
    size_t bytes;
    struct mk_lease_reading readings[MK_ROSTER_MAX];
    struct mk_lease_reading now; /* the one that was machine time at the last advance */
};

/** The current position in the log. */
struct mk_lease_moment {
    uint64_t index, time_ms;
    const uint64_t *readings; /* the last Advance of each member; MK_ROSTER_MAX of them */
};

void mk_leases_done(struct mk_leases *t); /* empty again */
/** NULL: none. */
struct mk_lease_record *mk_leases_find(const struct mk_leases *t, uint64_t id);
struct mk_lease_record *mk_leases_after(const struct mk_leases *t, uint64_t id);
/** The one with the lowest `at` among the running or the renewed ones. */
struct mk_lease_record *mk_leases_first(const struct mk_leases *t, bool running);
/** How many leases a key holds. */
size_t mk_leases_held(const struct mk_leases *t, const struct mk_peer *holder);
/** In the order of the holders' keys; NULL past the last. */
const struct mk_lease_holding *mk_leases_holding_at(const struct mk_leases *t, size_t rank);
/** MK_ENOTFOUND, in words. */
int mk_leases_missing(uint64_t id, struct mk_fault *reterr);
/** A new one, to be scheduled or renewed next. */
struct mk_lease_record *mk_leases_add(struct mk_leases *t, uint64_t id,
                                      const struct mk_peer *holder, uint32_t ttl_ms);
void mk_leases_schedule(struct mk_leases *t, struct mk_lease_record *l, bool running, uint64_t at);
/** Ends the running leases whose deadline is at most time_ms, and removes their entries. Returns a
 * bit for each surface that has new commits. */
uint64_t mk_leases_expire(struct mk_leases *t, struct mk_surfaces *s, uint64_t time_ms);
uint64_t mk_leases_revoke(struct mk_leases *t, struct mk_surfaces *s, struct mk_lease_record *l);

/** The lease of a key as the store has it; 0: none. */
uint64_t mk_leases_of(const struct mk_leases *t, unsigned surface, struct mk_bytes key);
/** The machine's rule on the keys under all leases. */
struct mk_lease_quota {
    /** May `more` bytes come under the leases of a holder who has `own`? 0, or the refusal. */
    int (*admit)(struct mk_lease_quota *q, size_t own, size_t more);
};
/** Is there room for the keys that n stages put under leases? MK_EREFUSED with the limit of one
 * lease, or what the quota returns. */
int mk_leases_fit(struct mk_leases *t, const struct mk_surfaces *s, const struct mk_stage *stages,
                  size_t n, struct mk_lease_quota *quota, struct mk_fault *reterr);
/** The stage was committed: each key that it touched is under the lease that it noted, or none. */
void mk_leases_follow(struct mk_leases *t, unsigned surface, const struct mk_stage *st);

/** Deterministic bytes, none without leases; and back, whatever t held. MK_EMALFORMED. */
void mk_leases_snapshot(const struct mk_leases *t, struct mk_buf *out);
[[nodiscard]] int mk_leases_restore(struct mk_leases *t, unsigned n_surfaces,
                                    struct mk_bytes snapshot, struct mk_fault *reterr);

/* lease_clock.c */
void mk_leases_renew(struct mk_leases *t, struct mk_lease_record *l,
                     const struct mk_lease_moment *m);
/** Machine time moved. Returns what mk_leases_expire() does. */
uint64_t mk_leases_advance(struct mk_leases *t, struct mk_surfaces *s,
                           const struct mk_lease_moment *m);
/** The machine time that is to be logged next; UINT64_MAX: none. */
uint64_t mk_leases_waits_for(const struct mk_leases *t);

#endif
