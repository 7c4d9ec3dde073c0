/* journal.h - one deployment's blocks on a host's disk.
 *
 * Blocks are only appended, and written off the loop. A block that does not continue the one before
 * begins a new segment, which is how a gap is recorded. A disk that fails or is full costs blocks,
 * and stops nothing else. */
#ifndef JOURNAL_JOURNAL_H
#define JOURNAL_JOURNAL_H

#include "journal/memory.h"
#include "journal/segment.h"

struct mk_journal;

/** Lists the folder, and closes a segment that a crash has left open. With `read_only` it changes
 * nothing. Blocks. A folder that does not exist is an empty journal. MK_EIO. */
[[nodiscard]] int mk_journal_load(struct mk_env *e, struct mk_journal **ret,
                                  const struct mk_journal_path *folder, bool read_only);
/** Flushes first. NULL is fine. */
void mk_journal_free(struct mk_journal *j);
const struct mk_journal_path *mk_journal_folder_of(const struct mk_journal *j);

/** reserve: the free disk space that must remain. 0, or why the block is lost: MK_ENOSPACE;
 * MK_EFULL: the disk is too slow, or memory is short; MK_EIO. */
[[nodiscard]] int mk_journal_append(struct mk_journal *j, const struct mk_journal_block *b,
                                    uint64_t reserve);
/** Begins to write what was appended, instead of gathering more. */
void mk_journal_hurry(struct mk_journal *j);
/** Blocks until all of it is durable, or lost. */
void mk_journal_flush(struct mk_journal *j);
/** The bytes that wait to be written. */
size_t mk_journal_backlog(const struct mk_journal *j);
/** Might records of that entry, or of an earlier one, be among them? */
bool mk_journal_lacks(const struct mk_journal *j, uint64_t entry);
/** Why the last block was lost; 0: it was not. */
int mk_journal_error(const struct mk_journal *j);

/** What is durable, ordered by start. Segments may overlap. Lent until the loop is entered again.
 */
const struct mk_segment *mk_journal_segments(const struct mk_journal *j, size_t *ret_n);
/** The bytes that mk_journal_load() found after a torn or damaged frame of an unindexed segment. */
uint64_t mk_journal_unreadable(const struct mk_journal *j);
/** The index of the segment that is being written, or NULL. It may be ahead of the disk. */
const struct mk_segment_index *mk_journal_open_index(const struct mk_journal *j);
/** Reads the last block of the last segment. Blocks. MK_ENOTFOUND, MK_ECORRUPT, MK_EIO. */
int mk_journal_last_block(const struct mk_journal *j, struct mk_buf *out);

/** Durably replaces a small file beside the segments, and reads it. They block. */
[[nodiscard]] int mk_journal_store_file(struct mk_journal *j, const char *name,
                                        struct mk_bytes content);
[[nodiscard]] int mk_journal_load_file(struct mk_env *e, const struct mk_journal_path *folder,
                                       const char *name, struct mk_buf *out);

/** Moves all segments of `from`, which must begin where none of j's does, into j. MK_EIO. */
int mk_journal_adopt(struct mk_journal *j, struct mk_journal *from);
/** Deletes the first n segments. MK_EIO. */
int mk_journal_drop(struct mk_journal *j, size_t n);
/** Renames the segments that end after that count, so that they are kept but not read. */
void mk_journal_abandon(struct mk_journal *j, uint64_t count);
/** Would even a block without a gap begin another segment? */
bool mk_journal_segment_is_full(const struct mk_journal *j);
/** Closes the open segment, so that the next block begins another. */
void mk_journal_end_segment(struct mk_journal *j);

#endif
