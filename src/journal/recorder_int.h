/* recorder_int.h - what the files of a recorder share (recorder.h). */
#ifndef JOURNAL_RECORDER_INT_H
#define JOURNAL_RECORDER_INT_H

#include "journal/recorder.h"
#include "state/writes.h"

#define RECORDER_TAIL "tail" /* a block without certificates, which the log no longer has */
#define RECORDER_MARKS 16u
#define RECORDER_BLOCK_BYTES (256u << 10)
#define RECORDER_PENDING_MAX (MK_BLOCK_MAX - (1u << 20))
#define RECORDER_GATHER_NS (250 * MK_MS)
#define RECORDER_POLL_NS (10 * MK_MS)
#define RECORDER_POLL_MAX_NS (60 * MK_S)
#define RECORDER_DISK_NS (10 * MK_S) /* that a snapshot waits for the journal */
#define RECORDER_RENEW_NS MK_S
#define RECORDER_STALE_MS 5000u /* machine time stands still unless somebody asks for it */

/** The end of one entry's records. */
struct recorder_stop {
    uint64_t entry;
    size_t offset; /* in `pending` */
    struct mk_block_point point;
    uint64_t unproven; /* bit i: that chain has commits without a receipt, and no barrier since */
};

/** A stop at which the members may sign. */
struct recorder_mark {
    struct recorder_stop stop;
    uint64_t receipts;
    uint64_t indexes[MK_SURFACES_MAX]; /* by chain */
};

/** Where the commits of one signed command end in `commits`. */
struct recorder_cut {
    size_t offset, n;
    bool is_vouched;
};

struct mk_recorder {
    struct mk_env *env;
    struct mk_journal *journal;
    struct mk_id deployment;
    const struct mk_recorder_ops *ops;
    void *arg;
    struct mk_timer timer;
    uint64_t due_ns;
    struct mk_timer save_timer;
    uint64_t save_index, save_since_ns;
    unsigned divergences;
    uint64_t first_epoch;

    bool has_closed; /* a record may have commits of a closed surface */
    bool has_base;
    struct mk_chain_ends ends; /* before the pending records, */
    struct recorder_stop base; /* and likewise */
    uint64_t final_entry;      /* no entry up to it is recorded again */
    uint64_t replay_count;     /* where the state was when that began; UINT64_MAX: it has not */

    struct mk_buf pending, stops;
    struct recorder_mark marks[RECORDER_MARKS]; /* oldest first */
    unsigned n_marks;
    uint64_t since_ns, since_ms, renewed_ns; /* the first two: of the oldest pending record */
    uint64_t barrier_ns;                     /* it asks for none before */

    uint64_t entry; /* that is being recorded, or was last; 0: none is */
    struct mk_commit_sink sink;
    struct mk_buf commits;
    size_t n_commits;
    bool has_overflowed; /* they do not fit into memory, so the journal will have a gap */
    bool is_vouched;     /* the commits after the last cut have a receipt of their own */
    struct recorder_cut cuts[MK_WRITE_COMMANDS_MAX];
    unsigned n_cuts;
};

static inline struct mk_state *recorder_state(const struct mk_recorder *r)
{
    return r->ops->state(r->arg);
}

static inline struct mk_surface *recorder_receipts(struct mk_state *s)
{
    return mk_state_surface(s, mk_state_surfaces(s)->n);
}

static inline size_t recorder_n_stops(const struct mk_recorder *r)
{
    return r->stops.n / sizeof(struct recorder_stop);
}

static inline struct recorder_stop *recorder_stops(const struct mk_recorder *r)
{
    return (void *)r->stops.p;
}

static inline struct recorder_stop recorder_last(const struct mk_recorder *r)
{
    return r->stops.n > 0 ? recorder_stops(r)[recorder_n_stops(r) - 1] : r->base;
}

static inline struct mk_journal_block recorder_block(const struct mk_recorder *r,
                                                     const struct recorder_stop *end)
{
    return (struct mk_journal_block){{r->deployment,
                                      r->ends.receipts,
                                      r->ends.receipt,
                                      {r->ends.v, r->ends.n},
                                      r->base.point.entry,
                                      end->point,
                                      end->entry},
                                     MK_BYTES(r->pending.p, end->offset)};
}

static inline uint64_t recorder_count_of(struct mk_state *s)
{
    uint64_t count = 0;

    for (unsigned i = 0; i <= mk_state_surfaces(s)->n; i++)
        count += mk_state_surface(s, i)->index;
    return count;
}

/* --- recorder_close.c ------------------------------------------------------------------------- */

void mk_recorder_mark_of(const struct mk_recorder *r, struct recorder_mark *ret);
bool mk_recorder_needs_barrier(const struct mk_recorder *r, struct recorder_stop end);
void mk_recorder_close(struct mk_recorder *r);
void mk_recorder_renew(struct mk_recorder *r);
void mk_recorder_try_in(struct mk_recorder *r, uint64_t ns);
void mk_recorder_timer_cb(struct mk_timer *t);
void mk_recorder_save_timer_cb(struct mk_timer *t);

/* --- recorder_resume.c ------------------------------------------------------------------------ */

void mk_recorder_drop_pending(struct mk_recorder *r);
bool mk_recorder_resume(struct mk_recorder *r, uint64_t index);

#endif
