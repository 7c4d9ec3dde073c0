/* os.h - what the signer's commands ask of the operating system. No machine or driver uses it. */
#ifndef ORGANISMS_SIGNER_OS_H
#define ORGANISMS_SIGNER_OS_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

bool signer_is_folder(const char *path);
/** The names in a folder, sorted by their bytes; lent from a. MK_EINVALID: it cannot be read. */
int signer_list_folder(const char ***ret, size_t *ret_n, const char *path, struct mk_arena *a,
                       struct mk_fault *reterr);

/** A file or a pipe that is read in pieces. */
struct signer_input {
    const char *path; /* NULL: not open */
    int fd;
    uint64_t size; /* 0: not known */
};
/** "-" is standard input. The path is borrowed. MK_EINVALID names it. */
int signer_input_open(struct signer_input *ret, const char *path, struct mk_fault *reterr);
/** Replaces the content of out by the next piece, which is empty at the end. MK_ETIMEDOUT: nothing
 * came for a moment, so call again; MK_EIO. */
[[nodiscard]] int signer_input_read(const struct signer_input *in, struct mk_buf *out,
                                    struct mk_fault *reterr);
/** Safe on a zeroed one. */
void signer_input_close(struct signer_input *in);

/** Lets this process open as many descriptors as it may. */
void signer_use_all_descriptors(void);

#endif
