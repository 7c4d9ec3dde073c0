/* backup_writer.h - filling a new backup's folder (backup.h). Functions return an exit status. */
#ifndef PROGRAMS_BACKUP_WRITER_H
#define PROGRAMS_BACKUP_WRITER_H

#include "backup.h"

struct backup {
    const char *source; /* the folder that is copied to BACKUP/files */
    const char *folder;
    bool with_key, no_load;
    struct mk_env *loop; /* in the backup's folder, if it is encrypted */
    json_t *manifest;
    json_t *handled; /* as keys, the absolute paths that were copied or left out already */
    struct mk_arena arena;
};

/* --- backup_writer.c -------------------------------------------------------------------------- */

/** Creates the folder and an empty manifest of this format. */
int backup_begin(struct backup *b, const char *format);
/** With status 0 it writes the manifest; otherwise it removes the folder. Returns the status. */
int backup_end(struct backup *b, int status);
/** The path of a file relative to a folder; NULL: it is not inside. The file may be a link. */
const char *backup_inside(struct backup *b, const char *folder, const char *file);
/** Names a file as missing from the backup. Later calls do not add it. */
void backup_leave_out(struct backup *b, const char *path);
/** Adds the node's key, and all files that its node file and its settings name. */
int backup_add_named(struct backup *b, struct backup_node *n);
/** Adds everything below b->source, except earlier backups and nodes' data. The folders with such
 * data are appended to stores, relative to b->source. */
int backup_add_tree(struct backup *b, json_t *stores);

/* --- backup_store.c --------------------------------------------------------------------------- */

/** A folder with logs, whose node or agent may be running. */
struct backup_store {
    const char *dir, *copy;
    const struct backup_node *node; /* all zero for an agent */
    struct mk_stored_logs logs;     /* set by the copy */
};
/** Copies and verifies it, and adds its logs to the manifest. */
[[nodiscard]] int backup_add_store(struct backup *b, struct backup_store *s);

/* --- backup_directory.c ----------------------------------------------------------------------- */

/** The whole backup of b->source, which has no node.toml. */
int backup_directory(struct backup *b);

#endif
