/* file_parts.h - mk_files_store() for content that does not fit in memory. It is not installed. */
#ifndef INTERNAL_FILE_PARTS_H
#define INTERNAL_FILE_PARTS_H

#include <mosaik/files.h>

struct mk_file_parts {
    /** Gives the next part, which is lent until the next call and empty at the end. False cancels.
     */
    bool (*next)(void *arg, struct mk_bytes *ret);
    void *arg;
};

/** As mk_files_store(). Also MK_ECANCELED, which leaves the file as it was. */
[[nodiscard]] int mk_files_store_parts(const char *path, unsigned flags, unsigned mode,
                                       const struct mk_file_parts *parts, struct mk_fault *reterr);

#endif
