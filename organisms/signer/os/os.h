/* os.h - what the signer's commands ask of the operating system. No machine or driver uses it. */
#ifndef ORGANISMS_SIGNER_OS_H
#define ORGANISMS_SIGNER_OS_H

#include <mosaik/bytes.h>
#include <mosaik/error.h>

bool signer_is_folder(const char *path);
/** The names in a folder, sorted by their bytes; lent from a. MK_EINVALID: it cannot be read. */
int signer_list_folder(const char ***ret, size_t *ret_n, const char *path, struct mk_arena *a,
                       struct mk_fault *reterr);
/** Lets this process open as many descriptors as it may. */
void signer_use_all_descriptors(void);

#endif
