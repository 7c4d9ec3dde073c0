/* restore.h - what the files of `coalition restore` share. Functions return an exit status. */
#ifndef PROGRAMS_RESTORE_H
#define PROGRAMS_RESTORE_H

#include "backup.h"

struct restore {
    struct words words; /* BACKUP, FOLDER */
    struct reach reach;
    bool check, no_load, accept_loss, start, no_unit;
    const char *key_path, *folder;
    const char *aside; /* the data of the empty node that it has stopped; NULL: none */

    struct store_key store;
    struct mk_env *loop; /* in the backup's folder, if it is encrypted */
    struct mk_id manifest_hash;
    json_t *manifest, *files;
    struct mk_stored_logs logs;
    bool *lost; /* by log: it comes from the backup */
    struct backup_node node;
    json_t *created; /* the outermost paths that did not exist before, as keys */
    json_t *code;    /* {deployment: {component, modules}}; NULL until it is looked for */
    uint64_t bytes;
    unsigned written, kept;
    unsigned held; /* an agent's queued messages that are not sent again */
    struct mk_arena arena;
};

/** Verifies an unencrypted backup as `restore --check` does, and prints only complaints.
 * *ret_manifest is given. */
int restore_inspect(json_t **ret_manifest, const char *backup);

/** Verifies a node's backup, and writes its `files` and `outside`, decrypted, below folder. The
 * logs stay in the backup. key_path may be NULL. *ret_manifest and *ret_key are given. */
int restore_unpack(json_t **ret_manifest, struct store_key *ret_key, const char *backup,
                   const char *key_path, const char *folder);

/** Does any log come from the backup? */
bool restore_went_back(const struct restore *r);

/* --- restore_start.c -------------------------------------------------------------------------- */

/** If `host start` runs r->node and it has no entries, stops it and renames its data. */
int restore_stop_empty_node(struct restore *r);
/** Undoes that, if it was done. */
void restore_resume_empty_node(struct restore *r);
int restore_start_node(struct restore *r);

/* --- restore_code.c --------------------------------------------------------------------------- */

/** Adds the WebAssembly modules that a restored node file may run to r->code. */
void restore_find_code(struct restore *r, const char *config);
void restore_print_code(const struct restore *r);
/** r->code, given; NULL if it is empty. */
json_t *restore_code_json(const struct restore *r);

/* --- restore_files.c -------------------------------------------------------------------------- */

/** The path of a file of the backup. */
const char *restore_source(struct restore *r, const char *name);
/** Renames durably. */
int restore_move(const char *from, const char *to);
/** Creates r->folder, unless it exists, and keeps what will be restored out of git. */
int restore_make_folder(struct restore *r);
/** Removes what restore_make_folder() and restore_tree() have created. */
void restore_undo(struct restore *r);
/** Writes all below BACKUP/files into r->folder, with empty folders and execute permissions. */
int restore_tree(struct restore *r);
/** Writes all below BACKUP/outside into folder/outside. */
int restore_outside(struct restore *r, const char *folder);
/** Writes the logs and snapshots of the store at `prefix` in the backup into dir, or all else. */
[[nodiscard]] int restore_store_part(struct restore *r, const char *prefix, bool logs,
                                     const char *dir);
/** Marks r->logs and the components of r->node as restored, in dir. */
int restore_mark(struct restore *r, const char *dir);
/** The time of the backup, as Unix time in ms; 0: the manifest has none. */
uint64_t restore_time_ms(const struct restore *r);
/** These name the files that the user must put in place. */
void restore_advise_outside(struct restore *r);
void restore_advise_keys(struct restore *r);
/** Says what to do about r->held. */
void restore_advise_queue(const struct restore *r);

/* --- restore_directory.c ---------------------------------------------------------------------- */

/** Checks or restores a backup of backup_directory(), whose hashes have been verified. */
int restore_directory(struct restore *r);

#endif
