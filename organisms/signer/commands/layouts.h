/* layouts.h - where validator clients keep their keystores and passwords. */
#ifndef ORGANISMS_SIGNER_LAYOUTS_H
#define ORGANISMS_SIGNER_LAYOUTS_H

#include "signer/commands/commands.h"

struct signer_key_file {
    const char *path;
    bool is_keystore;  /* or else a key in hex */
    struct mk_b48 key; /* zero: not known yet */
};

/** The key files of a folder and then of its subfolders, by name; lent from the tool. Returns the
 * command's status, which is an error if there is none. */
int signer_find_key_files(struct coa_tool *t, struct signer_key_file **ret, size_t *ret_n,
                          const char *folder);
/** The path of a keystore's password, lent from a; NULL if there is none. */
const char *signer_find_password(struct coa_tool *t, const struct signer_key_file *f,
                                 struct mk_arena *a);

#endif
