/* verify_keys.h - compares the keys that a coalition file trusts for a member with those that the
 * member's operator states. Neither the fingerprint nor the anchors digest covers them. */
#ifndef PROGRAM_VERIFY_KEYS_H
#define PROGRAM_VERIFY_KEYS_H

#include "program.h"

/** `operator` and `committee` as a handshake has them. The object is given. */
[[nodiscard]] json_t *verify_keys_of(struct coa_notes notes);
/** Appends {path, published, computed} for each key of notes that `stated`, a handshake, does not
 * confirm. Where it states no keys at all, this only warns. path names the member. */
void verify_keys(json_t *differences, const char *path, const struct coa_notes *notes,
                 const json_t *stated);

#endif
