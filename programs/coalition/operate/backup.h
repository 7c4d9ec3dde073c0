/* backup.h - what `backup` and `restore` share (docs/how-to/backup.md).
 *
 *   BACKUP/manifest.json   whose it is, and each file's BLAKE3; written last
 *   BACKUP/files/          the node file and the files of its folder that it names; or all of a
 *                          directory that the program made
 *   BACKUP/outside/        the other files that it names, by their absolute paths
 *   BACKUP/data/           the node's `dir`; a backup without a node file has its logs in `files`
 *   BACKUP/manifest.mac    with a store key: the manifest's hash, encrypted
 *
 * With a store key `data` is encrypted as it was, and `files` and `outside` are as they are copied.
 *
 * Files get mode 0600 and folders 0700. Functions return an exit status, after a complaint. */
#ifndef PROGRAMS_BACKUP_H
#define PROGRAMS_BACKUP_H

#include "backup_manifest.h"
#include "node_keys.h"
#include "program.h"

#include <mosaik/stored.h>

#include <dirent.h>

#define BACKUP_MANIFEST "manifest.json"
#define BACKUP_MAC "manifest.mac"
#define BACKUP_NAMED_MAX UINT32_MAX /* bytes of a named file that is encrypted */
#define BACKUP_FILES "files/"
#define BACKUP_OUTSIDE "outside/"
#define BACKUP_DATA "data/"
#define BACKUP_NOT_LOADED "not_loaded" /* in the manifest: what backup_load_logs() has left out */
#define BACKUP_MEMBERSHIP "membership.json" /* marks a society's host or agent */
#define BACKUP_STAGE ".restoring"           /* in the node's `dir` */

/** Prints what a backup holds. */
void backup_print(const char *folder, json_t *manifest, bool json);

/* --- backup_files.c --------------------------------------------------------------------------- */

/** folder/name; lent from a. */
const char *backup_join(struct mk_arena *a, const char *folder, const char *name);
/** What follows the prefix in path; NULL: it begins otherwise. */
const char *backup_below(const char *path, const char *prefix);
/** Is this path, relative to a node's `dir`, part of a log or a snapshot? */
bool backup_is_log(const char *path);
/** Is it part of a cache of compiled WebAssembly? That is machine code, so it is neither backed up
 * nor restored. in_data: the path is relative to a node's `dir`. */
bool backup_is_compiled(const char *path, bool in_data);
/** Does this folder hold the logs of a node or an agent? */
bool backup_is_store(const char *folder);
/** Does it hold any part of them, which a restore must not mix with older ones? */
bool backup_has_log(const char *folder);
/** The filter for scandir(). */
int backup_is_listed(const struct dirent *entry);
/** Appends the paths of all regular files below folder/part, relative to folder, to the array. part
 * is empty or ends with a slash. A file or folder that vanishes meanwhile is left out. */
int backup_list(json_t *paths, const char *folder, const char *part);
/** Brings a copy up to date, and makes the folders above it. It does not sync, and a source that
 * has vanished is no error. */
int backup_copy(const char *from, const char *to);
/** Makes the folders above a path. */
int backup_make_parents(const char *path);
/** The BLAKE3 of a file. Its size is added to *io_bytes. */
int backup_hash(const char *path, struct mk_id *ret, uint64_t *io_bytes);
/** Makes a file and its name durable. */
[[nodiscard]] int backup_sync(const char *path);
/** Removes a folder that this command made, with all that is in it. */
void backup_discard(const char *folder);
/** The copy of a file that a node names, below the folder of restore_unpack(); else path itself. */
const char *backup_copy_of(struct mk_arena *a, json_t *manifest, const char *unpacked,
                           const char *path);
/** Complains of errno. */
int backup_failed(const char *path);

/* --- backup_node.c ---------------------------------------------------------------------------- */

struct backup_node {
    const char *path, *key, *dir;
    const char *store_key; /* its path, or NULL */
    struct coa_node_file file;
    struct mk_peer peer;
    struct store_key store;
    json_t *components; /* that it is a member of: {deployment: {name, type, stable_id, retired}} */
    json_t *addresses;  /* all that its files state: {peer: "peer@host:port"} */
    json_t *named;      /* the paths of the files that it names, as keys; without the key file */
    json_t *in_settings;          /* likewise, every text of its settings that might be a path */
    struct mk_fault bad_settings; /* why some settings cannot be read; else empty */
    struct mk_arena arena;
};
/** Reads a node file and all that it names. End with _close(), also after a failure. */
int backup_node_open(struct backup_node *ret, const char *path);
void backup_node_close(struct backup_node *n);
/** Visits each text in a value, such as a service's settings. */
void backup_each_text(const struct mk_type *t, const void *value,
                      void (*visit)(void *arg, const struct mk_str *text), void *arg);
/** {component, type, deployment, entries, members}; given. The first two are null if the node file
 * does not name that deployment. */
json_t *backup_describe(const struct backup_node *n, const struct mk_stored_log *log);
/** The component of such an object, or else its deployment. */
const char *backup_name_of(const json_t *log);
/** mk_stored_logs_check() of a folder; it returns that function's code, and does not complain. */
[[nodiscard]] int backup_check_logs(const char *folder, const struct store_key *key,
                                    struct mk_stored_logs *ret, struct mk_arena *a,
                                    struct mk_fault *reterr);

/* --- backup_load.c ---------------------------------------------------------------------------- */

/** Loads each log in a folder into the machine that a node file names for it. If a rule does not
 * finish or a module cannot run, it warns and adds the component's name as a key to io_unloaded.
 * MK_ECORRUPT: one does not load; MK_EINVALID: the node file, or one that it names, is unreadable;
 * MK_ENOMEM: this host has no memory to spare for it, and a warning has said so. */
[[nodiscard]] int backup_load_logs(json_t *io_unloaded, const char *node_file, const char *folder,
                                   const struct store_key *key, struct mk_fault *reterr);
/** Adds the name of each of a manifest's logs, from that index on, to its BACKUP_NOT_LOADED. */
void backup_note_not_loaded(json_t *io_manifest, size_t first);
/** Fails if a society's host or agent could not read its membership from this folder. */
[[nodiscard]] int backup_check_membership(const char *folder);

/* --- restore_survey.c ------------------------------------------------------------------------- */

/** Asks the other members which of these logs nobody else has, and sets ret_lost[i] for those. It
 * fails if that cannot be told of a component that the node runs, unless a rotation retired it.
 * If a member reports a backup from after time_ms, it warns, or with wants_newest fails. */
int restore_survey(const struct backup_node *n, struct mk_stored_logs logs, uint32_t timeout_ms,
                   uint64_t time_ms, bool wants_newest, bool *ret_lost);

#endif
