/* snap_parts.h - the parts of a snapshot file (snap.c): its chunks, its table and its end.
 *
 * Where the env encrypts, each part is a box (env/cipher.h) that is bound to the group, the index
 * and its own offset. All calls may be made from a mk_work's run. */
#ifndef STORE_SNAP_PARTS_H
#define STORE_SNAP_PARTS_H

#include <mosaik/id.h>

struct mk_env;
struct mk_file;

struct mk_snap_name {
    struct mk_env *env;
    struct mk_id group;
    uint64_t index;
};

/** Bytes on disk of the chunks that hold the first `size` bytes of content. */
uint64_t mk_snap_on_disk(const struct mk_snap_name *s, uint64_t size);
/** Appends the part that will be at that offset of the file. */
void mk_snap_part_put(const struct mk_snap_name *s, struct mk_buf *out, uint64_t off,
                      struct mk_bytes content);
/** Appends the n bytes of content of the part at that offset. On failure out is as it was.
 * MK_ECORRUPT: the part is short, or not authentic; MK_EIO. */
[[nodiscard]] int mk_snap_part_read(const struct mk_snap_name *s, struct mk_file *f,
                                    struct mk_buf *out, uint64_t off, size_t n);
/** The same for chunk i, which must have that hash. */
[[nodiscard]] int mk_snap_chunk_read(const struct mk_snap_name *s, struct mk_file *f,
                                     struct mk_buf *out, uint64_t i, size_t n,
                                     const struct mk_id *hash);

#endif
