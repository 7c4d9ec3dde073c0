/* handshake_folder.h - writes a handshake into the folder that an operator publishes. */
#ifndef ORGANISMS_HANDSHAKE_FOLDER_H
#define ORGANISMS_HANDSHAKE_FOLDER_H

#include <coalition/report.h>

struct mk_env;

/** Writes NAME.html and NAME.json, and creates the folder. With as_entry, it also writes
 * COA_HANDSHAKE_ENTRY, by which commands open the folder. That entry stands for the coalition that
 * was written last, or else for the folder's first name. Fails as mk_files_write() does. */
[[nodiscard]] int coa_handshake_save(struct mk_env *e, const char *folder,
                                     const struct coa_handshake *h, bool as_entry,
                                     struct mk_fault *reterr);
/** Is a folder's COA_HANDSHAKE_ENTRY, at this path, absent or one that h supersedes? */
bool coa_handshake_may_replace(struct mk_env *e, const char *entry, const struct coa_handshake *h);

#endif
