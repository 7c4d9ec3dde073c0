/* stored_files.h - the file store (filestore.h) as operators see it: in a node's status, and in a
 * directory that is backed up, replayed or forked. It is not installed. */
#ifndef INTERNAL_STORED_FILES_H
#define INTERNAL_STORED_FILES_H

#include <internal/filestore.h>
#include <internal/json.h>
#include <mosaik/replay.h>

#define MK_FILES_LISTED 8u

/* --- a node's status -------------------------------------------------------------------------- */

struct mk_files_problem {
    char text[128];     /* "lacks 3 of 40 files, which ..."; it follows the member's name */
    const char *advice; /* static */
    bool lasts;         /* waiting does not help */
};
/** From one of the `components` of a status, which may be another owner's. False: it has none. */
bool mk_files_problem_of(struct mk_files_problem *ret, const json_t *component);

/* --- a directory ------------------------------------------------------------------------------ */

/** The committed files that a replayed state names. */
struct mk_stored_files {
    uint64_t files, bytes;
    uint64_t missing;                          /* or damaged */
    struct mk_file_id listed[MK_FILES_LISTED]; /* the first of those */
};
/** Verifies each against its hash, in the directory of the replay. It blocks. */
void mk_replay_check_files(struct mk_replay *r, struct mk_stored_files *ret);
/** As mk_filestore_load(), for a file of which only the hash is known. */
[[nodiscard]] int mk_filestore_load_hash(struct mk_env *e, struct mk_buf *out,
                                         const struct mk_id *deployment, const struct mk_id *hash);
/** "2 of 40 files are missing or damaged: HASH-SIZE, HASH-SIZE"; lent from a. */
const char *mk_stored_files_text(const struct mk_stored_files *f, struct mk_arena *a);

#endif
