/* archiving.h - the state and the rules behind the archive (archive.h), for the board's files and
 * for a host's duty.
 *
 *   index.c    the maps that say where each record is
 *   sealing.c  which tasks go into a segment, and their removal once it is stored
 *   restore.c  how a task comes back
 *   past/adopt.c  records from the hosts' old archives */
#ifndef ORGANISMS_BOARD_ARCHIVING_H
#define ORGANISMS_BOARD_ARCHIVING_H

#include "board/archive.h"
#include "kit/table.h"

#include <internal/assert.h>

struct board_machine;

/** An ended task that is in no sealed segment. */
#define BOARD_QUEUED_TABLE(F, S)                            \
    F(S, mk_id, task)                                       \
    F(S, mk_u64, turn) /* orders the rows of both queues */ \
    F(S, mk_u64, bytes)
MK_STRUCT_DECLARE(board_queued, BOARD_QUEUED_TABLE)

MK_BLOB_DECLARE(board_segment_bytes)
/** A segment whose content is fixed. The state has its bytes, so every member can write the file
 * without the others. The last few stay after they are stored, since a quorum does not wait for a
 * slow member or a standby, and may then be lost. */
#define BOARD_SEALED_TABLE(F, S)                                         \
    F(S, mk_id, key) /* in the map `sealed`; it is never used again */   \
    F(S, mk_id, hash)                                                    \
    F(S, mk_opt_peer, host) /* whose old archive the records are from */ \
    F(S, mk_bool, stored)                                                \
    F(S, board_segment_bytes, bytes)
MK_STRUCT_DECLARE(board_sealed, BOARD_SEALED_TABLE)

/** A part that waits for the last one. */
#define BOARD_STAGED_TABLE(F, S)                               \
    F(S, mk_peer, sender)                                      \
    F(S, mk_id, subject)                                       \
    F(S, mk_b16, index) /* big-endian, in its first 4 bytes */ \
    F(S, mk_u64, at_ms)                                        \
    F(S, board_part_bytes, bytes)
MK_STRUCT_DECLARE(board_staged, BOARD_STAGED_TABLE)

#define BOARD_BUCKETS (1u << BOARD_INDEX_BITS)
#define BOARD_ADOPTED_BYTES_MAX (UINT64_C(4) << 30) /* of one host */
MK_BLOB_DECLARE(board_bucket_counts)
/** What a host has added from its old archive, under majority trust. */
#define BOARD_ADOPTER_TABLE(F, S) \
    F(S, mk_peer, host)           \
    F(S, mk_u64, bytes)           \
    F(S, board_bucket_counts, records) /* a byte for each bucket of the index */
MK_STRUCT_DECLARE(board_adopter, BOARD_ADOPTER_TABLE)

#define BOARD_ARCHIVING_TABLE(F, S)                                       \
    F(S, mk_bool, begun)                                                  \
    F(S, mk_u64, begun_at) /* the newest trace at that time */            \
    F(S, mk_u64, turns)    /* numbers queued tasks and sealed segments */ \
    F(S, mk_u64, queued_bytes)
MK_STRUCT_DECLARE(board_archiving, BOARD_ARCHIVING_TABLE)

struct board_archive {
    struct board_archiving progress;
    struct coa_table done, cancelled; /* of board_queued, least recently changed first */
    struct coa_table sealed;
    struct coa_table receipts; /* of board_touch: a member has stored the sealed segment `task` */
    struct coa_table staged;
    struct coa_table adopters; /* the machine saves it, from revision 6 */
};

/** The archive of a board, which may be wrapped; lent from it. NULL before revision 5. */
const struct board_archive *board_archive_of(const struct mk_machine *m);
/** Has that member's report of a sealed segment been applied? */
bool board_archive_has_receipt(const struct board_archive *x, const struct mk_peer *member,
                               const struct mk_id *sealed);

/* --- index.c; results are lent from the arena ------------------------------------------------- */

/** All places in the bucket of an id. */
struct board_places board_bucket_of(const struct mk_surfaces *s, const struct mk_id *id,
                                    struct mk_arena *arena);
/** The place of the task's record with that hash, whatever its standing; or NULL. */
const struct board_place *board_place_of_record(const struct mk_surfaces *s,
                                                const struct mk_id *task, const struct mk_id *hash,
                                                struct mk_arena *arena);
/** NULL: there is no such segment. */
struct board_segment *board_segment_at(const struct mk_surfaces *s, uint32_t number,
                                       struct mk_arena *arena);
struct board_archive_tally board_archive_tally_of(const struct mk_surfaces *s,
                                                  const struct mk_peer *author);
struct board_key_changes board_key_changes_of(const struct mk_surfaces *s, struct mk_arena *arena);

/** Gets the place of a task's certified record. ret may be NULL. */
bool board_is_archived(const struct board_machine *b, const struct mk_surfaces *s,
                       struct board_place *ret, const struct mk_id *task);
/** Is the task on the board, or has it a certified record? */
bool board_is_known(const struct board_machine *b, const struct mk_apply *a,
                    const struct mk_id *task);
/** The refusal for a task that is not on the board. Returns MK_EREFUSED. */
int board_explain_absence(const struct board_machine *b, const struct mk_surfaces *s,
                          const struct mk_id *task, struct mk_fault *reterr);
/** The fewest bytes that tell an id from those of all other archived tasks. */
unsigned board_archive_name_bytes(const struct board_machine *b, const struct mk_surfaces *s,
                                  const struct mk_id *task);

/** A segment while its records are entered, each with one call of add or skip. */
struct board_filing {
    const struct board_sealed *sealed;
    uint32_t number;
    struct board_segment segment;
    struct mk_peer authors[BOARD_SEGMENT_TASKS];
    struct board_archive_tally tallies[BOARD_SEGMENT_TASKS]; /* of those */
    uint32_t stated[BOARD_SEGMENT_TASKS];
    struct mk_opt_id skipped[BOARD_SEGMENT_TASKS]; /* by position, the task */
};
void board_filing_begin(struct board_filing *ret, const struct mk_apply *a,
                        const struct board_sealed *sealed);
/** `bytes` is the record's encoding within the sealed segment. */
void board_filing_add(struct board_filing *f, struct mk_apply *a, const struct board_archived *r,
                      struct mk_bytes bytes, unsigned name_bytes, enum board_standing_tag standing);
void board_filing_skip(struct board_filing *f, const struct mk_id *task);
/** Publishes the segment. False: no record was added, so it is dropped. */
bool board_filing_end(struct board_filing *f, struct board_machine *b, struct mk_apply *a);

/** Takes a restored task's record out of the index and the counts. */
void board_index_withdraw(struct mk_apply *a, const struct board_place *place,
                          const struct board_archived *r);
/** Makes a stated record the task's certified one. */
void board_index_certify(struct mk_apply *a, const struct board_place *place);
/** Supersedes all stated records of a task. */
void board_index_overrule(const struct board_machine *b, struct mk_apply *a,
                          const struct mk_id *task);
/** Adds to the counts of a parent that is not on the board; and takes them back for its detail. */
void board_children_add(struct mk_apply *a, const struct mk_id *parent, struct board_children more);
struct board_children board_children_take(const struct board_machine *b, struct mk_apply *a,
                                          const struct mk_id *parent);
/** Applies a Transfer to the archived tasks. */
void board_archive_transfer(struct mk_apply *a, const struct board_transfer *x);
/** Extends all earlier transfers to a segment that was just adopted, if it has an old key. */
void board_archive_repeat_transfers(struct mk_apply *a, struct board_segment_peers authors);

/* --- sealing.c -------------------------------------------------------------------------------- */

void board_archive_init(struct board_archive *ret);
void board_archive_clear(struct board_archive *x);
void board_archive_save(const struct board_archive *x, struct mk_buf *out);
/** Sets in->failed if it is malformed. */
void board_archive_load(struct board_archive *x, struct mk_reader *in);
extern const struct mk_file_hooks board_file_hooks;

/** A task has ended or come back; has been reopened; has gained so many bytes of history. */
void board_queue_add(struct board_machine *b, struct mk_apply *a, const struct mk_id *task);
void board_queue_remove(struct board_machine *b, const struct mk_id *task);
void board_queue_touch(struct board_machine *b, const struct mk_id *task, uint64_t bytes);
/** Seals segments while the board has too many ended tasks. */
void board_seal_surplus(struct board_machine *b, struct mk_apply *a);
/** host is NULL for the board's own records. */
void board_seal(struct board_machine *b, struct mk_apply *a, struct mk_bytes segment,
                const struct mk_peer *host);
/** Takes a task's records out of the sealed segments. Those that wait are sealed again. */
void board_unseal(struct board_machine *b, struct mk_apply *a, const struct mk_id *task);
/** The encoded record of a task on the board; lent from the arena. */
struct mk_bytes board_record_encode(const struct board_machine *b, const struct mk_surfaces *s,
                                    const struct mk_id *task, struct mk_arena *arena);
int board_note_stored(struct board_machine *b, struct mk_apply *a, struct board_batch sealed);

/* --- restore.c -------------------------------------------------------------------------------- */

/** Keeps a part that is not the last, and leaves *ret empty. Otherwise it joins all parts in the
 * command's arena, and changes nothing. It may refuse the command. */
int board_parts_join(struct board_machine *b, struct mk_apply *a, struct mk_bytes *ret,
                     const struct board_part *part);
void board_parts_drop(struct board_machine *b, const struct mk_apply *a,
                      const struct mk_id *subject);
/** The same of all senders. */
void board_parts_drop_all(struct board_machine *b, const struct mk_id *subject);
void board_parts_expire(struct board_machine *b);
int board_restore(struct board_machine *b, struct mk_apply *a, const struct board_part *part);

/* --- past/adopt.c ----------------------------------------------------------------------------- */

#define BOARD_PENDING_OF_HOST 2u
/** How many of a host's segments wait to be stored. At the limit, its Adopt is refused. */
size_t board_archive_pending_of(const struct board_archive *x, const struct mk_peer *host);
int board_adopt(struct board_machine *b, struct mk_apply *a, const struct board_part *part);
/** Enters a host's segment once it is stored. Returns as board_filing_end(). */
bool board_adopt_commit(struct board_machine *b, struct mk_apply *a,
                        const struct board_sealed *sealed);

#endif /* ORGANISMS_BOARD_ARCHIVING_H */
