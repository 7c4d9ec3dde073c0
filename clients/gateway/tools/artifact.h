/* artifact.h - what the tools for attachments share.
 *
 *   artifact.c          attach and fetch
 *   remove_artifact.c   detach, and erasing one
 *   erase_artifacts.c   what a search for a secret reads
 *   erased_artifacts.c  removing erased ones from the agent directory
 *
 * Only programs call these, and all may be repeated:
 *
 *   detach {artifact, missing_ok?, explain?} -> {note?}; the note needs `explain`
 *   artifact_copies {after?, artifact?} -> {copies, next?}; each copy is
 *                                          {artifact, owner, by, name, bytes, whole}
 *   artifact_bytes {artifact, offset}   -> {bytes, next?, name?}; without its key {private: true}
 *   artifact_erase {artifact}           -> {erased, denied, note?, gap?}
 *
 * Bytes are in base64, and `name` there is that of a private file. The copies of one `artifact`
 * include the staged file and its encrypted forms (staged.h), under that id. */
#ifndef DOOR_TOOLS_ARTIFACT_H
#define DOOR_TOOLS_ARTIFACT_H

#include "gateway/tools/workspace.h"

#define DOOR_INBOX_DIGITS 20 /* of the hash, which begin the name of a fetched file */

/** `attach` of {staged, private, once}. It is no action, since staging the file was one. */
extern const struct door_tool door_upload_staged;

/** `argument` is the name of the text, for the error. */
[[nodiscard]] bool door_artifact_parse(struct door_call *c, struct mk_id *ret, const char *argument,
                                       const json_t *text);

struct door_artifact {
    struct workspace_copy copy;
    uint32_t bytes;
    struct mk_str name; /* lent for the step */
    bool is_file;
};
/** Finds a whole copy of io->copy.artifact. MK_ENOTFOUND; MK_ESTALE: the call has failed or must
 * wait. */
int door_artifact_find(struct door_call *c, struct door_artifact *io);

/** Removes the name of an erased artifact from the journal and the approvals. With `is_gone` it
 * also deletes the fetched file, unless that was edited, a staged copy, and the key of a private
 * one. MK_EIO. */
int door_artifact_forget(struct door *d, const struct mk_id *artifact, bool is_gone,
                         struct mk_fault *reterr);

#endif
