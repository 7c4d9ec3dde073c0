/* lookup.h - the steps of archive.h that all readers share, on a reader's copies of the maps.
 *
 * The copy's `get` must read the archive's maps. Each function passes on its errors. */
#ifndef ORGANISMS_BOARD_LOOKUP_H
#define ORGANISMS_BOARD_LOOKUP_H

#include "board/archive.h"
#include "board/listing.h"

#define BOARD_ENDED (BOARD_STAGE(Done) | BOARD_STAGE(Cancelled))

/** Decodes an entry of any map; key and ret have that map's types. MK_ENOTFOUND. */
[[nodiscard]] int board_copy_read(const struct board_copy *c, void *ret, unsigned surface,
                                  const void *key);
/** The counts of an author, or with NULL of all. They are zero if there is no entry. */
int board_copy_archive_tally(const struct board_copy *c, struct board_archive_tally *ret,
                             const struct mk_peer *author);
int board_copy_key_changes(const struct board_copy *c, struct board_key_changes *ret);
/** Where the task with this id or short id is. MK_ENOTFOUND. */
int board_copy_locate(const struct board_copy *c, struct board_place *ret, const struct mk_id *id,
                      unsigned bytes);

/** Decodes the record at a place and brings it up to date; lent from bytes and a. children is NULL
 * if the map has none. False: it is not that task's record. */
bool board_archived_open(struct board_archived *ret, struct mk_bytes bytes,
                         const struct board_place *place, struct board_key_changes changes,
                         const struct board_children *children, struct mk_arena *a);
/** Does the filter let it through, but for its stages? */
bool board_archived_passes(const struct board_filter *f, const struct board_archived *r);
/** How many of a segment's tasks have one of the stages; 0 if an author is given who has none. */
size_t board_segment_wanted(const struct board_segment *s, uint32_t number,
                            struct board_key_changes changes, unsigned stages,
                            const struct mk_peer *author);
/** Splits a segment into its records, and returns their number. They are lent from content. */
unsigned board_segment_split(struct mk_bytes ret[BOARD_SEGMENT_TASKS], struct mk_bytes content);

/** Lists have the archived tasks last, by this number descending. */
uint64_t board_archive_order(uint64_t segment, uint64_t position);
/** A cursor "aS.P" names the first task of a page by its segment and position. */
const char *board_archive_cursor(uint64_t order, struct mk_arena *a);
bool board_is_archive_cursor(struct mk_str after);
[[nodiscard]] bool board_parse_archive_cursor(uint64_t *ret_order, struct mk_str after);

#endif /* ORGANISMS_BOARD_LOOKUP_H */
