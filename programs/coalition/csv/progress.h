/* progress.h - the file that lets an import resume.
 *
 * It has two copies of a record, each with a hash, which are overwritten in turn. So a power cut
 * leaves the newest that was synced. The refusals follow as lines of text. The file is locked while
 * it is open. */
#ifndef PROGRAMS_CSV_PROGRESS_H
#define PROGRAMS_CSV_PROGRESS_H

#include <mosaik/datum.h>

/* Rows are counted from 0. Those below `settled` have an outcome, and those from there up to `sent`
 * may have been applied. The row `first` has place 1 in the series. */
#define CSV_RECORD_TABLE(F, S) \
    F(S, mk_u64, generation)   \
    F(S, mk_id, file)          \
    F(S, mk_u64, from_line)    \
    F(S, mk_id, command)       \
    F(S, mk_id, stable_id)     \
    F(S, mk_id, committee)     \
    F(S, mk_peer, sender)      \
    F(S, mk_u64, series)       \
    F(S, mk_u64, first)        \
    F(S, mk_u64, settled)      \
    F(S, mk_u64, settled_line) \
    F(S, mk_u64, sent)         \
    F(S, mk_u64, sent_line)    \
    F(S, mk_u64, refused)      \
    F(S, mk_u64, refusal_bytes)
MK_STRUCT_DECLARE(csv_record, CSV_RECORD_TABLE)

struct csv_progress {
    const char *path;         /* set by the caller, and borrowed */
    int fd;                   /* -1 until it is open */
    struct csv_record record; /* generation 0: nothing was ever sent */
    struct mk_buf refusals;   /* lines that the next save appends */
};

/** Creates or reads the file, and locks it. These three return a status, after a complaint. */
int csv_progress_open(struct csv_progress *p);
/** The record and the refusals are durable when it returns 0. */
[[nodiscard]] int csv_progress_save(struct csv_progress *p);
/** Prints the saved refusals on standard error. */
int csv_progress_show_refusals(const struct csv_progress *p);
/** Removes the file if it has no record. */
void csv_progress_close(struct csv_progress *p);

#endif
