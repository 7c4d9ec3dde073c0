/* proof_file.h - where --proof puts a proof. */
#ifndef PROGRAMS_DATA_PROOF_FILE_H
#define PROGRAMS_DATA_PROOF_FILE_H

#include <mosaik/proof.h>

/** Writes a proof as one line of hex, which survives being pasted. The path "-" prints it. A
 * status, after a complaint. */
[[nodiscard]] int proof_file_write(const char *path, struct mk_bytes proof, struct mk_arena *arena);
/** Warns if the user's own file, which gave this reference, cannot verify the proof. */
void proof_file_warn_if_outdated(const struct mk_reference *file, const struct mk_proof *p);
/** Both, for the proof of a look-up, a page, an answer or a receipt. */
[[nodiscard]] int proof_file_keep(const char *path, struct mk_bytes proof,
                                  const struct mk_reference *file, struct mk_arena *arena);

/** Before a command is sent: can its receipt be written there? A status, after a complaint. */
[[nodiscard]] int proof_file_check_for_receipt(const char *path, struct mk_arena *arena);

#endif
