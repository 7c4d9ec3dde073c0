/* recorder.h - turns the entries that a member applies into a journal's blocks.
 *
 *   entry applied --> records, in memory --the certificates of a mark come--> a block, on disk
 *
 * Only certified records reach the journal, so a rewind or a fork never does. After a crash the log
 * gives the others again, provided that mk_recorder_save() came before it was cut. */
#ifndef JOURNAL_RECORDER_H
#define JOURNAL_RECORDER_H

#include "journal/journal.h"
#include "state/state.h"

/** What a recorder needs of its member. */
struct mk_recorder_ops {
    struct mk_state *(*state)(void *arg);
    /** Of the ith signed surface at that index. False: there is none yet. */
    bool (*certificate)(void *arg, unsigned surface, uint64_t index, struct mk_certificate *ret,
                        struct mk_peer_signature room[MK_ROSTER_MAX]);
    /** Has the members sign their heads again, with the present time. */
    void (*renew)(void *arg);
    /** Logs a barrier over all surfaces. */
    void (*barrier)(void *arg);
    /** It is time to call mk_recorder_save() again. */
    void (*wake)(void *arg);
    /** The free disk space that the journal must leave to the log. */
    uint64_t (*reserve)(void *arg);
};

struct mk_recorder;

/** j is borrowed. It blocks to read where the journal ends. */
struct mk_recorder *mk_recorder_new(struct mk_env *e, struct mk_journal *j,
                                    const struct mk_id *deployment,
                                    const struct mk_recorder_ops *ops, void *arg);
/** While the member's state and certificates still exist. NULL is fine. */
void mk_recorder_free(struct mk_recorder *r);

/** Before each entry. The index may repeat or jump, after a restart, a rewind or a snapshot. */
void mk_recorder_applying(struct mk_recorder *r, uint64_t index);
/** After each that is an input. */
void mk_recorder_applied(struct mk_recorder *r, struct mk_bytes entry, const struct mk_applied *a);
/** May the log up to that entry be dropped? False: its records are not durable yet, and `wake` will
 * be called. Without may_wait, or after a while, it blocks instead. */
[[nodiscard]] bool mk_recorder_save(struct mk_recorder *r, uint64_t index, bool may_wait);

/** If all of the newest segment is older than that, begins another, so that it can be dropped. */
void mk_recorder_end_segment(struct mk_recorder *r, uint64_t before_ms);

/** Somebody waits for the newest records. */
void mk_recorder_hurry(struct mk_recorder *r);
/** The end of all that it has recorded, durable or not. */
struct mk_block_point mk_recorder_end(const struct mk_recorder *r);
/** The epoch that had signed the journal's last block when it was opened; 0: none had. */
uint64_t mk_recorder_first_epoch(const struct mk_recorder *r);
/** How often it has found that the journal belongs to another history than the log. */
unsigned mk_recorder_divergences(const struct mk_recorder *r);

#endif
