/* archive.h - the archive of a society's board, from revision 5 on (spec/society.md "The archive").
 *
 * Old ended tasks leave the board's maps for segments, which are files of the file store. A segment
 * is a sequence of records, each with all of one task. The board builds each segment from its own
 * state, and removes the tasks once a quorum of its members has the file.
 *
 * To read a task that the board's other maps lack:
 *   1. Look up board_index_key() in `index`, and further pages while `more` is set.
 *      board_index_consider() picks the task's place from each page. If there is none, the task is
 *      not archived.
 *   2. Look up the place's segment in `segments`.
 *   3. Fetch `size` bytes at `offset` of that file, and pass them to board_archived_decode().
 *   4. Bring the record up to date with board_archived_update().
 * To list all tasks, read the segments from 0 up to the tally's `segments`, with
 * board_segment_next(), and skip the records that are superseded. An erasure turns those into
 * zeros.
 *
 * A task is on the board or has a current record, never both. One command moves it, so read the
 * maps at or after the heads of one query HeadsV5.
 *
 * A command on an archived task is refused with BOARD_ARCHIVED. Send Restore, and then repeat it.
 * An archived task can be named as a blocker or a parent without that.
 *
 * The uncertified archives of release 0.4.0 are adopted. A record that fewer than a quorum of the
 * hosts had is only their statement (board_segment_stated_by()). Show it as that. The rules ignore
 * a statement: it cannot be restored or named, and a new task with its id supersedes it. */
#ifndef ORGANISMS_BOARD_ARCHIVE_H
#define ORGANISMS_BOARD_ARCHIVE_H

#include "board/board.h"

#define BOARD_SEGMENT_TASKS 256u
#define BOARD_SEGMENT_MAX (65u << 20) /* bytes; only a single record takes a segment past 1 MiB */
#define BOARD_SEGMENT_HOSTS 32u
#define BOARD_INDEX_BITS 14u /* that choose a bucket */
#define BOARD_PAGE_ENTRIES 64u

/** The start of a refusal with MK_CAUSE_ARCHIVED, which a Restore resolves. It goes on with
 * a space and the task's id in hex, in parentheses. */
#define BOARD_ARCHIVED "task: it is archived"

/* --- records and segments --------------------------------------------------------------------- */

MK_OPTION_DECLARE(board_opt_long_text, board_long_text)
MK_SEQ_DECLARE(board_timeline, board_record)
/** A record: all of one done or cancelled task. */
#define BOARD_ARCHIVED_TABLE(F, S)                                                            \
    F(S, board_card, card) /* without `older` and `older_own` */                              \
    F(S, board_task, task)                                                                    \
    F(S, board_detail, detail)                                                                \
    F(S, mk_opt_id, origin)         /* the digest of the command that posted it */            \
    F(S, board_opt_long_text, text) /* none: the board had dropped it */                      \
    F(S, board_body, result)        /* if the timeline lacks it; see board_archived_result */ \
    F(S, board_timeline, timeline)
MK_STRUCT_DECLARE(board_archived, BOARD_ARCHIVED_TABLE)

/** Appends a record to a segment: its length as a varint, and its encoding. */
void board_segment_put(struct mk_buf *segment, const struct board_archived *r);
/** Takes the next record's bytes from the rest of a segment. False at the end, and with
 * rest->failed if the segment is malformed. */
bool board_segment_next(struct mk_reader *rest, struct mk_bytes *ret);
/** Decodes a record and checks that its parts agree; lent from in and a. MK_EMALFORMED. It does not
 * check the hash. */
[[nodiscard]] int board_archived_decode(struct board_archived *ret, struct mk_bytes in,
                                        struct mk_arena *a, struct mk_fault *reterr);
/** The whole result of a done task; empty if it has none. */
struct mk_bytes board_archived_result(const struct board_archived *r);

/* --- the maps --------------------------------------------------------------------------------- */

/** A value of `sealed`: a segment that waits for the members to store it. */
#define BOARD_FILE_TABLE(F, S) \
    F(S, mk_id, hash)          \
    F(S, mk_u32, size)
MK_STRUCT_DECLARE(board_file, BOARD_FILE_TABLE)

MK_SEQ_DECLARE(board_segment_peers, mk_peer)
MK_SEQ_DECLARE(board_segment_masks, mk_u32)
/** A value of `segments`, whose keys are u32 and count from 0. Tasks that ended later are mostly in
 * later segments, but restored and adopted ones are not in that order. */
#define BOARD_SEGMENT_TABLE(F, S)                                                             \
    F(S, board_file, file)                                                                    \
    F(S, mk_u16, records)                                                                     \
    F(S, mk_u16, done) /* these two leave out superseded records */                           \
    F(S, mk_u16, cancelled)                                                                   \
    F(S, mk_b32, superseded)           /* a bit for each record */                            \
    F(S, board_segment_peers, authors) /* as in the records, before transfers */              \
    F(S, board_segment_peers, hosts)   /* that have stated any of its records */              \
    F(S, board_segment_masks, stated)  /* empty, or for each record a bit for each of `hosts` \
                                          that states it; 0: it is certified */
MK_STRUCT_DECLARE(board_segment, BOARD_SEGMENT_TABLE)

/** Has the record at that position been restored, or replaced by another? */
bool board_segment_is_superseded(const struct board_segment *s, unsigned position);
/** The first host that states the record; lent from s. NULL: the record is certified. */
const struct mk_peer *board_segment_stated_by(const struct board_segment *s, unsigned position);

#define BOARD_STANDING_TABLE(F, S)         \
    F(S, Certified, 0, mk_unit, certified) \
    F(S, Stated, 1, mk_unit, stated)       \
    F(S, Replaced, 2, mk_unit, replaced) /* an adopted record; the task has another */
MK_ENUM_DECLARE(board_standing, BOARD_STANDING_TABLE)

/** Where a record is. */
#define BOARD_PLACE_TABLE(F, S)                                 \
    F(S, mk_id, task)                                           \
    F(S, mk_id, hash) /* mk_hash() of the record */             \
    F(S, mk_u32, segment)                                       \
    F(S, mk_u32, offset)                                        \
    F(S, mk_u32, size)                                          \
    F(S, mk_u8, position)   /* among the segment's records */   \
    F(S, mk_u8, author)     /* in the segment's `authors` */    \
    F(S, mk_u8, name_bytes) /* it counts, and not the card's */ \
    F(S, mk_bool, cancelled)                                    \
    F(S, board_standing, standing)
MK_STRUCT_DECLARE(board_place, BOARD_PLACE_TABLE)
MK_SEQ_DECLARE(board_places, board_place)

/** A key of `index` and of `sources`. A bucket's pages count from 0, and a missing page is empty.
 * An entry never moves to another page. */
#define BOARD_PAGE_KEY_TABLE(F, S) \
    F(S, mk_u16, bucket)           \
    F(S, mk_u32, page)
MK_STRUCT_DECLARE(board_page_key, BOARD_PAGE_KEY_TABLE)
#define BOARD_INDEX_PAGE_TABLE(F, S) \
    F(S, board_places, places)       \
    F(S, mk_bool, more)
MK_STRUCT_DECLARE(board_index_page, BOARD_INDEX_PAGE_TABLE)

/** The first page of the bucket for an id, or for its first two bytes or more. */
struct board_page_key board_index_key(const struct mk_id *id);
/** Looks in a page for the task whose id or short id has these bytes, and keeps the best place so
 * far in *io, which starts zeroed. There is a place if io->size > 0. As on the board, a name that
 * fits two tasks is that of the one with more `name_bytes`; that also decides between a task on the
 * board and an archived one. */
void board_index_consider(struct board_place *io, const struct board_index_page *page,
                          const struct mk_id *id, unsigned bytes);

/** An entry of `sources` has 8 bytes of the hash of an imported id in ASCII lower case, and then 8
 * bytes of the id of a task that may have it. Look that up in `index`, and compare the record's
 * `source`. */
#define BOARD_ALIAS_BYTES 8u
MK_SEQ_DECLARE(board_aliases, mk_b16)
#define BOARD_SOURCES_PAGE_TABLE(F, S) \
    F(S, board_aliases, aliases)       \
    F(S, mk_bool, more)
MK_STRUCT_DECLARE(board_sources_page, BOARD_SOURCES_PAGE_TABLE)

struct board_page_key board_sources_key(struct mk_str imported_id);
struct mk_b16 board_alias_of(struct mk_str imported_id, const struct mk_id *task);
/** Steps through a page's candidates for an imported id; start with *io 0. *ret has the first
 * BOARD_ALIAS_BYTES of a task's id, and is zero after them. */
bool board_sources_next(const struct board_sources_page *page, size_t *io, struct mk_id *ret,
                        struct mk_str imported_id);

/** A value of `archived`: the current records of an author, or under the zero peer of all. Add it
 * to `tallies` and to the cancelled cards for the true counts. */
#define BOARD_ARCHIVE_TALLY_TABLE(F, S)                       \
    F(S, mk_u32, done)                                        \
    F(S, mk_u32, cancelled)                                   \
    F(S, mk_u32, stated)   /* how many of both are only so */ \
    F(S, mk_u32, segments) /* under the zero peer */
MK_STRUCT_DECLARE(board_archive_tally, BOARD_ARCHIVE_TALLY_TABLE)

/** A value of `children`, by an archived task's id: what to add to the counts in its detail. */
#define BOARD_CHILDREN_TABLE(F, S) \
    F(S, mk_i32, children)         \
    F(S, mk_i32, open_children)
MK_STRUCT_DECLARE(board_children, BOARD_CHILDREN_TABLE)

/** A value of `transfers`, whose keys are u32 and count from 0: a Transfer that applies to the
 * records of the segments below `segments`. */
#define BOARD_KEY_CHANGE_TABLE(F, S) \
    BOARD_TRANSFER_TABLE(F, S)       \
    F(S, mk_u32, segments)
MK_STRUCT_DECLARE(board_key_change, BOARD_KEY_CHANGE_TABLE)
/** All values of `transfers`, in the order of their keys. */
struct board_key_changes {
    const struct board_key_change *v;
    size_t n;
};
/** The key that has replaced one which that segment names, or else the same. */
struct mk_peer board_present_key(struct board_key_changes all, uint32_t segment,
                                 const struct mk_peer *key);
/** Applies what has changed since a record was archived. children is NULL if the map has none. */
void board_archived_update(struct board_archived *io, uint32_t segment,
                           struct board_key_changes all, const struct board_children *children);

enum {
    BOARD_SEGMENTS = BOARD_SURFACES_V4,
    BOARD_SEALED,
    BOARD_INDEX,
    BOARD_SOURCES,
    BOARD_ARCHIVE_TALLIES, /* the map `archived` */
    BOARD_CHILDREN,
    BOARD_TRANSFERS,
    BOARD_CLAIMS,   /* claim.h */
    BOARD_ERASURES, /* erasure.h */
    BOARD_SURFACES_V5
};
extern const struct mk_surface_spec board_surfaces_v5[BOARD_SURFACES_V5];

/** The answer to the query HeadsV5. */
#define BOARD_HEADS_V5_TABLE(F, S) \
    BOARD_HEADS_V3_TABLE(F, S)     \
    F(S, mk_u64, roles)            \
    F(S, mk_u64, segments)         \
    F(S, mk_u64, sealed)           \
    F(S, mk_u64, index)            \
    F(S, mk_u64, sources)          \
    F(S, mk_u64, archived)         \
    F(S, mk_u64, children)         \
    F(S, mk_u64, transfers)        \
    F(S, mk_u64, claims)           \
    F(S, mk_u64, erasures)
MK_STRUCT_DECLARE(board_heads_v5, BOARD_HEADS_V5_TABLE)

/* --- commands --------------------------------------------------------------------------------- */

/** How many commands Restore or Adopt take for so many bytes, and the payload of each; lent from
 * `whole`. Send them in order. */
uint32_t board_part_count(size_t bytes);
struct board_part board_part_of(const struct mk_id *subject, struct mk_bytes whole, uint32_t index);

#endif /* ORGANISMS_BOARD_ARCHIVE_H */
