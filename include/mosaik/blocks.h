/* blocks.h - a large state on its way into a snapshot and out of one, without a whole copy.
 *
 * A machine keeps the bulk of its state in immutable blocks, which mk_machine_ops.share lends to
 * the snapshot that is being written. mk_machine_ops.restore_from reads the bytes back from a
 * source, a record at a time. Everything here belongs to the loop's thread. */
#ifndef MOSAIK_BLOCKS_H
#define MOSAIK_BLOCKS_H

#include <mosaik/datum.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- writing ---------------------------------------------------------------------------------- */

/** Bytes with a reference count. They must not change once they are in a list. */
struct mk_block {
    struct mk_buf bytes;
    unsigned references; /* private */
};
/** An empty block with one reference. */
struct mk_block *mk_block_new(void);
/** Gives up a reference; the last one frees the block. NULL is fine. */
void mk_block_release(struct mk_block *b);

/** Blocks in order; all zero is an empty list. */
struct mk_blocks {
    struct mk_block **v;
    size_t n;
    uint64_t bytes; /* of all blocks */
};
/** Appends a block, and takes a reference to it. */
void mk_blocks_add(struct mk_blocks *io, struct mk_block *b);
/** Appends a new block that takes over the buffer, which is left empty. */
void mk_blocks_take(struct mk_blocks *io, struct mk_buf *bytes);
/** Appends the bytes of all blocks to out. */
void mk_blocks_put(struct mk_buf *out, const struct mk_blocks *blocks);
/** Releases the blocks; the list is empty again. */
void mk_blocks_done(struct mk_blocks *io);

/* --- reading ---------------------------------------------------------------------------------- */

/** Bytes of which only a window is in memory; the base of its owner's struct. */
struct mk_source {
    uint64_t left; /* bytes that were not parsed yet */
    /** Appends at least one more byte to out, or fails. */
    int (*read)(struct mk_source *s, struct mk_buf *out, struct mk_fault *reterr);
    /* private */
    struct mk_bytes window;
    struct mk_buf buffer;
};
/** A source of bytes that are in memory; borrowed. It needs no mk_source_done(). */
struct mk_source mk_source_of(struct mk_bytes bytes);
/** Frees the window. */
void mk_source_done(struct mk_source *s);

/** Reads one record from the start of in, whose bytes are lent for the call. */
typedef int (*mk_source_parser)(void *arg, struct mk_reader *in, struct mk_fault *reterr);
/** Parses the next record, and consumes what parse has read. If parse returns MK_EMALFORMED, it is
 * called again with twice the window, until it has seen all that is left; so it must undo or redo
 * its work. Returns the last result of parse, or an error of `read`. */
MK_NODISCARD int mk_source_parse(struct mk_source *s, mk_source_parser parse, void *arg,
                                 struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_BLOCKS_H */
