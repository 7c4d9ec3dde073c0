/* overlay.h - edited versions of files, which exist only in the memory of this process.
 *
 * A command that is given a node's directory reads the node's coalition file with the present hosts
 * and members filled in. Nothing is written for that, since the directory may be read-only. The
 * loaders of the command line and of disk.h look here first. For the main thread only. */
#ifndef ORGANISMS_OVERLAY_H
#define ORGANISMS_OVERLAY_H

#include <mosaik/bytes.h>

/** Returns another spelling of path, under which loaders get text (copied); lent until the process
 * ends. It still names the file on disk, so the files beside it are found as before, and another
 * process reads the unedited file. */
const char *coa_overlay_add(const char *path, struct mk_bytes text);
/** Appends the text of such a path. False: it is none. */
[[nodiscard]] bool coa_overlay_read(const char *path, struct mk_buf *out);

#endif
