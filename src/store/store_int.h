/* store_int.h - inside the store.
 *
 *   frame.c    one batch on disk            record.c  what is in it
 *   state.c    what the log says, in memory
 *   slot.c     files: which are live, which may be used again, making new ones
 *   begin.c    opening for the first time
 *   recover.c  opening: from files to state
 *   top.c      which segment is the newest
 *   append.c   from calls to records, batches, waits
 *   store.c    opening, closing, what was recovered
 *   scrub.c    reading what nobody reads
 *   presence.c are the files still there?  lost.c    the next opening if they were not
 *   purge.c    removing dead entries from the files
 *   snap.c     writing snapshot files      snap_read.c  reading and removing them
 *
 * A slot's life:
 *
 *     absent -> preparing -> spare -> current -> live -> spare ...
 *               (zeros)      (next)   (tail)     (holds live entries) */
#ifndef STORE_STORE_INT_H
#define STORE_STORE_INT_H

#include "env/cipher.h"
#include "env/env.h"
#include "store/frame.h"
#include "store/state.h"

#define MK_SLOT_FIRST (1u << 20) /* bytes of the first slot; each next is twice as large */
#define MK_SLOT_CHUNK (1u << 20) /* zeros are written so many at a time */
#define MK_SLOT_SPARES 6u        /* kept: what a snapshot frees; more are removed */

/** The highest index of a group in a slot. */
struct mk_extent {
    uint32_t group;
    uint64_t last;
};

enum mk_slot_use { MK_SLOT_SPARE, MK_SLOT_LIVE, MK_SLOT_CURRENT };

struct mk_slot {
    uint32_t file; /* log/<file>.seg */
    enum mk_slot_use use;
    uint64_t segment; /* 0: never used */
    uint64_t size;
    uint64_t end; /* of the last frame */
    bool listed;  /* by the newest checkpoint: it holds live entries */
    struct mk_extent *extents;
    size_t n_extents, cap_extents;
    struct mk_file_stamp stamp; /* while it is live; zero: not looked at yet */
};

/** The newest segment, as noted; 0: none is. */
struct mk_top {
    uint64_t segment;
    uint32_t file;
};
#define MK_TOP_PATH "log/top"
#define MK_TOP_BYTES 1024u
#define MK_STORE_RECENT 9u

/** What waits for room on a full disk (room.c). */
struct mk_room {
    struct mk_timer timer;
    struct mk_write_sync *refused; /* the timer repeats it; `writing` stays set meanwhile */
    bool repeats;                  /* the frame in flight was refused at least once */
    bool lacks_slot;               /* the last attempt to make a slot was refused */
    bool needs_slot;               /* the batch does not fit into the current one */
};

/** The entries first .. end - 1 of one group. */
struct mk_purge_kept {
    uint64_t first, end;
};

struct mk_purge {
    enum { MK_PURGE_IDLE, MK_PURGE_PREPARES, MK_PURGE_ROTATES, MK_PURGE_REWRITES } stage;
    struct mk_list waiting, served; /* struct mk_store_wait: for the next round, for this one */
    struct mk_timer timer;
    struct mk_store_wait rotation;
    int status;                 /* a spare could not be deleted */
    struct mk_purge_kept *kept; /* by group number */
    size_t n_kept;
    uint64_t segment; /* the newest that is not rewritten yet */
    struct mk_buf content;
    struct mk_file *file;
    struct mk_write_sync write;
    bool writing;
};

/** Where a frame begins. */
struct mk_frame_mark {
    uint64_t segment, offset;
};

struct mk_presence {
    const struct mk_presence_cbs *cbs; /* NULL: nobody watches */
    void *arg;
    struct mk_timer timer;
    struct mk_frame_mark from; /* the last that was read back */
    struct mk_file_stamp key;
    struct mk_buf key_file; /* its bytes on disk, by which a copy of this log is known */
    size_t group;           /* the next whose snapshot is looked at */
    bool is_suspected, is_lost;
    char why[96];
};

struct mk_store {
    struct mk_env *env;
    bool read_only, closing;
    uint32_t segment_bytes;
    int status; /* why it is dead, or 0 */
    uint8_t key[MK_FRAME_KEY];
    struct mk_stored state;

    struct mk_slot *slots;
    size_t n_slots, cap_slots;
    uint32_t next_file;
    uint64_t segment;     /* of the current slot */
    uint64_t frame;       /* number of the next frame */
    struct mk_file *file; /* of the current slot */

    /* the batch */
    struct mk_buf gather; /* runs of records, behind room for a frame's header */
    size_t gather_run;    /* where the last one begins */
    uint64_t batch;       /* number of the one that is gathered */
    struct mk_buf flight; /* the frame being written */
    struct mk_write_sync write;
    bool writing;
    uint64_t write_ns;    /* when it began */
    bool sealed, sealing; /* the last frame is an empty one; the one in flight is */
    struct mk_timer seal_timer;
    struct mk_timer defer_timer; /* while it runs, the batch is not written */
    bool was_deferred;           /* a batch waits once, or steady records could hold it for ever */
    unsigned batch_groups;       /* that have records in the batch */
    struct mk_timer retry_timer; /* a slot could not be opened for lack of descriptors */
    struct mk_store_stats stats;
    uint64_t recent_ns[MK_STORE_RECENT]; /* of the last syncs; a ring */
    struct mk_file *old_file;            /* the slot before, closed when the rotation is durable */
    bool rotating;                       /* the frame in flight begins a slot */
    struct mk_file *top_file;
    struct mk_write_sync top_write; /* ... which is noted before it counts as written */
    uint8_t top[MK_TOP_BYTES / 2];
    uint64_t lsn, flight_lsn, durable;
    struct mk_task flush_task, ready_task;
    /* struct mk_store_wait: to be told, for the frame in flight, for what is gathered */
    struct mk_list told, flying, later;
    struct mk_list sweeps; /* struct mk_sweep: snapshot files to remove */

    /* preparing a slot */
    bool preparing;
    uint32_t prep_number;
    uint64_t prep_size, prep_done;
    uint64_t prep_ns; /* when its request in flight began */
    struct mk_file *prep_file;
    struct mk_write_sync prep;
    uint8_t *zeros;

    struct mk_room room;
    bool rotate_now; /* the current slot is damaged */
    struct mk_scrub *scrub;
    struct mk_purge purge;
    struct mk_presence presence;

    void (*close_cb)(void *arg);
    void *close_arg;
};

/** Older snapshot files of a group go when the newer reference is durable. */
struct mk_sweep {
    struct mk_list node;
    struct mk_id group;
    uint64_t below; /* UINT64_MAX: all */
    uint64_t lsn;
};

/* slot.c */
void mk_slot_path(char out[32], uint32_t file);
struct mk_slot *mk_slot_add(struct mk_store *s, uint32_t file, uint64_t size);
struct mk_slot *mk_slot_current(struct mk_store *s);
/** Notes that a group's entry lies in the slot. */
void mk_slot_note(struct mk_slot *slot, struct mk_store_group *g, uint64_t index);
bool mk_slot_needed(const struct mk_store *s, const struct mk_slot *slot);
/** A spare of at least size bytes; NULL: none. */
struct mk_slot *mk_slot_spare(struct mk_store *s, uint64_t size);
/** Sees to it that there will be a spare of at least size bytes. */
void mk_slot_prepare(struct mk_store *s, uint64_t size);
/** Bytes that the next new slot should have, at least `size`. */
uint64_t mk_slot_next_size(const struct mk_store *s, uint64_t size);
/** Removes spares above the limit. */
void mk_slot_trim(struct mk_store *s);
void mk_slots_done(struct mk_store *s);
/** Tells groups whose entries hold the oldest slot, when there are too many. */
void mk_slot_tell_behind(struct mk_store *s);

/* begin.c */
#define MK_STORE_KEY_PATH "log/key"
/** There is no key: makes key and first slot, durable; MK_ECORRUPT: the log was in use. */
int mk_begin(struct mk_store *s, struct mk_fault *reterr);

/* top.c */
/** Whose the store's own facts are: no group's id, which are hashes. */
extern const struct mk_id mk_top_own;
/** 0 with *ret zero where there is no such file. MK_ECORRUPT; MK_EIO. */
[[nodiscard]] int mk_top_read(struct mk_store *s, struct mk_top *ret, struct mk_fault *reterr);
/** MK_ECORRUPT when the segment that was found newest (s->segment) is older than that, or there is
 * no note where the log says that it had one. */
[[nodiscard]] int mk_top_check(struct mk_store *s, const struct mk_top *top,
                               struct mk_fault *reterr);
/** Notes the segment that this opening goes on with, which is durable; blocks. */
int mk_top_open(struct mk_store *s);
/** Replaces the file, while no write to it is in flight; blocks. */
int mk_top_make_again(struct mk_store *s);
/** The log says from now on that there is a note. */
void mk_top_opened(struct mk_store *s);
/** Notes the current segment; cb when that is durable, or has failed. */
void mk_top_write(struct mk_store *s, void (*cb)(struct mk_write_sync *w, int status));

/* recover.c */
[[nodiscard]] int mk_recover(struct mk_store *s, struct mk_fault *reterr);

/* append.c */
void mk_append_init(struct mk_store *s);
void mk_append_done(struct mk_store *s);
void mk_append_opened(struct mk_store *s);
/** The store is dead from now on; all waiters are notified. */
void mk_store_die(struct mk_store *s, int status);
/** Something changed that a flush may have waited for. */
void mk_append_wake(struct mk_store *s);
/** A slot could not be opened. A lack of descriptors or of space passes, and the batch waits;
 * anything else ends the store. */
void mk_append_open_failed(struct mk_store *s, int status);
/** A slot's first frame, unsealed: the whole state, then what is gathered. */
void mk_append_checkpoint(struct mk_store *s, struct mk_buf *out);

/* room.c */
/** The disk refused a slot of prep_size bytes: it is made again later. */
void mk_room_await_slot(struct mk_store *s);
/** A write of the frame in flight has ended. true: the disk is full, and w is repeated later. */
bool mk_room_repeats(struct mk_store *s, struct mk_write_sync *w, int status);
void mk_room_close(struct mk_store *s);

/* snap.c, snap_read.c */
void mk_snap_path(char out[128], const struct mk_id *group, uint64_t index, const char *ext);
/** Removes what no group refers to. */
int mk_snap_clean(struct mk_store *s);
void mk_snap_sweep(struct mk_store *s, const struct mk_id *group, uint64_t below);
/** Removes what was fetched in part, but for that of the index. */
void mk_snap_sweep_parts(struct mk_store *s, const struct mk_id *group, uint64_t keep);

/* purge.c */
void mk_purge_init(struct mk_store *s);
/** During a purge: deletes the spares that were used before. */
void mk_purge_spares(struct mk_store *s);
void mk_purge_stop(struct mk_store *s); /* no wait is called any more */
void mk_purge_done(struct mk_store *s);

/* lost.c */
void mk_lost_leave_note(struct mk_store *s, const char *why, bool refill);
/** Acts on a note, before the log is opened for writing. MK_ECORRUPT: it must not be. */
int mk_lost_open(struct mk_env *e, struct mk_fault *reterr);
int mk_lost_remove_note(struct mk_env *e);

/* scrub.c */
void mk_scrub_open(struct mk_store *s);
void mk_scrub_close(struct mk_store *s);

/* store.c */
/** Frees s when nothing is in flight any more and it is closing. */
void mk_store_closed(struct mk_store *s);

#endif /* STORE_STORE_INT_H */
