/* disk.h - how the store's files lie on a disk.
 *
 *   files/DEPLOYMENT/HASH-SIZE          a whole file
 *   files/DEPLOYMENT/HASH-SIZE.WRITER   the start of one; WRITER is the peer that sends it
 *
 * A file is a sequence of blocks, each with a checksum or, if the node encrypts, in a box. So a
 * piece can be verified without reading the rest. A block is bound to the file's id and not to its
 * path, so files can be renamed and copied. */
#ifndef GROUP_FILES_DISK_H
#define GROUP_FILES_DISK_H

#include "env/env.h"

#include <internal/filestore.h>

#define MK_FILE_BLOCK (64u << 10)
#define MK_FILE_FOLDER "files"

struct mk_file_path {
    char text[224];
};
struct mk_file_path mk_file_folder(const struct mk_id *deployment);
/** writer NULL: the whole file. */
struct mk_file_path mk_file_path(const struct mk_id *deployment, const struct mk_file_id *id,
                                 const struct mk_peer *writer);
/** The reverse, from a name in the folder. False: it is not one of ours. */
[[nodiscard]] bool mk_file_parse_name(struct mk_file_id *ret, struct mk_opt_peer *ret_writer,
                                      const char *name);
/** Creates the folder durably. */
int mk_file_make_folder(struct mk_env *e, const struct mk_id *deployment);

/** Where the block that begins at this offset of the content lies in the file. */
uint64_t mk_file_position(const struct mk_env *e, uint64_t offset);
/** Appends the stored form of content, which begins at a block and ends at one or at the end. */
void mk_file_put_blocks(struct mk_env *e, struct mk_buf *out, const struct mk_file_id *id,
                        uint64_t offset, struct mk_bytes content);
/** Appends a piece that is within the file. MK_ECORRUPT, also if it cannot be read. */
int mk_file_get_blocks(struct mk_file *f, struct mk_buf *out, const struct mk_file_id *id,
                       uint64_t offset, size_t length);
/** The same from a whole file, which it opens and closes. MK_ENOTFOUND; MK_EIO: it cannot be opened
 * now. */
[[nodiscard]] int mk_file_read_piece(struct mk_env *e, struct mk_buf *out,
                                     const struct mk_id *deployment, const struct mk_file_id *id,
                                     uint64_t offset, size_t length);

#endif
