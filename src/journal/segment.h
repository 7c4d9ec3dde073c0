/* segment.h - a journal's files (spec/journal.md, "Files").
 *
 *   journal/DEPLOYMENT/COUNT-ENTRY.seg   blocks without a gap, from that point on
 *   journal/DEPLOYMENT/COUNT-ENTRY.idx   written once, when the segment is closed
 *
 * Both are sequences of frames, each with a checksum or, if the node encrypts, in a box. An index
 * can be rebuilt from its segment. All calls may be made from a mk_work's run. */
#ifndef JOURNAL_SEGMENT_H
#define JOURNAL_SEGMENT_H

#include "env/env.h"
#include "journal/block.h"

#define MK_JOURNAL_FOLDER "journal"

struct mk_journal_path {
    char text[160];
};

/* One side of a segment. */
#define MK_SEGMENT_EDGE_TABLE(F, S)                  \
    F(S, mk_block_point, point)                      \
    F(S, mk_u64, receipts)                           \
    F(S, mk_id, hash)     /* mk_chain_ends_hash() */ \
    F(S, mk_u64, time_ms) /* of its first or last certificate; 0: it has none */
MK_STRUCT_DECLARE(mk_segment_edge, MK_SEGMENT_EDGE_TABLE)
#define MK_SEGMENT_TABLE(F, S)                   \
    F(S, mk_segment_edge, start)                 \
    F(S, mk_segment_edge, end)                   \
    F(S, mk_u64, size) /* of its whole blocks */ \
    F(S, mk_u64, last) /* the offset of the last one */
MK_STRUCT_DECLARE(mk_segment, MK_SEGMENT_TABLE)

#define MK_SEGMENT_STOP_TABLE(F, S) \
    F(S, mk_block_point, start)     \
    F(S, mk_u64, offset)
MK_STRUCT_DECLARE(mk_segment_stop, MK_SEGMENT_STOP_TABLE)

/** What finds a block in a segment. All zero is empty. */
struct mk_segment_index {
    struct mk_segment segment;
    struct mk_buf stops; /* struct mk_segment_stop: some of the blocks, in order */
    struct mk_buf terms; /* struct mk_segment_term, by offset */
};
struct mk_segment_term {
    uint32_t term, offset;
};

/** A search looks for the blocks that have one of these. */
struct mk_search {
    uint32_t terms[2];
    unsigned n; /* 0: for all blocks */
};
/** key NULL: any change of the surface. */
struct mk_search mk_search_of(const struct mk_id *surface, const struct mk_bytes *key);

struct mk_journal_path mk_journal_folder(const struct mk_id *deployment);
/** Appends the struct mk_id of each deployment that has such a folder. */
void mk_journal_list_folders(struct mk_env *e, struct mk_buf *out);
struct mk_journal_path mk_journal_file(const struct mk_journal_path *folder, const char *name);
/** ending: "seg" or "idx". */
struct mk_journal_path mk_segment_path(const struct mk_journal_path *folder,
                                       struct mk_block_point start, const char *ending);
/** The reverse, for a name that ends in ".seg". */
[[nodiscard]] bool mk_segment_parse_name(struct mk_block_point *ret, const char *name);

void mk_journal_put_frame(struct mk_env *e, struct mk_buf *out, struct mk_bytes content);
/** The same with a block as its content. */
void mk_journal_put_block(struct mk_env *e, struct mk_buf *out, const struct mk_journal_block *b);
/** The bytes of the frame at that offset; 0: it cannot be read. */
uint64_t mk_journal_frame_size(struct mk_file *f, uint64_t offset);
/** Replaces out with the content of the frame at *io_offset, and moves that on. MK_ECORRUPT, also
 * if it ends beyond `size`; MK_EIO. */
int mk_journal_get_frame(struct mk_env *e, struct mk_file *f, struct mk_buf *out,
                         uint64_t *io_offset, uint64_t size);

void mk_segment_index_done(struct mk_segment_index *x);
/** The block was appended as a frame of that many bytes. */
void mk_segment_index_add(struct mk_segment_index *x, const struct mk_journal_block *b,
                          uint64_t bytes);
/** Appends the index's file. */
void mk_segment_index_put(struct mk_env *e, struct mk_buf *out, const struct mk_segment_index *x);
/** Reads such a file, with only the terms of the search. MK_ENOTFOUND, MK_ECORRUPT, MK_EIO. */
[[nodiscard]] int mk_segment_index_load(struct mk_env *e, struct mk_segment_index *ret,
                                        const char *path, const struct mk_search *search);
/** The same from memory. */
void mk_segment_index_select(struct mk_segment_index *ret, const struct mk_segment_index *x,
                             const struct mk_search *search);
/** Rebuilds it from the segment, up to the first frame that is torn or damaged. MK_EIO. */
int mk_segment_scan(struct mk_env *e, struct mk_segment_index *ret, const char *path);

#endif
