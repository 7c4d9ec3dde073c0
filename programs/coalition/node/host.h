/* host.h - what the commands share that work on a node's folder: `host` and `page`. */
#ifndef PROGRAMS_HOST_H
#define PROGRAMS_HOST_H

#include "budgets.h"
#include "journal_settings.h"
#include "origins.h"
#include "program.h"
#include "host/running.h"

#define HOST_DIR "/var/lib/coalition" /* the working directory of coalition.service */
#define HOST_PEER_PORT "7700"
#define HOST_STATE "state"
#define HOST_RELEASES "releases"
#define HOST_KEY "node.key"
#define HOST_CONFIG "node.toml"
#define HOST_ADDRESS "address" /* a file with what `host init` was given */

#define HOST_LIST_MAX 64u /* as many committees as one proposal may change */

/* --- the verbs, each with a row in cli/commands.c and an entry in help/run.txt ---------------- */

int cmd_host_init(int argc, char **argv);
int cmd_host_configure(int argc, char **argv);
int cmd_host_join(int argc, char **argv);
int cmd_host_agree(int argc, char **argv);
int cmd_host_remove(int argc, char **argv);
int cmd_host_operator(int argc, char **argv);
int cmd_host_quorum(int argc, char **argv);
int cmd_host_recover(int argc, char **argv);
int cmd_host_budget(int argc, char **argv);
int cmd_host_journal(int argc, char **argv);
int cmd_host_address(int argc, char **argv);
int cmd_host_origins(int argc, char **argv);
int cmd_host_start(int argc, char **argv);
int cmd_host_stop(int argc, char **argv);

/* clang-format off */
#define HOST_OPTION_DIR(to) \
    {"dir", 'd', "DIR", "The node's directory (default: " HOST_DIR ")", .text = (to)}
#define HOST_OPTION_KEY(to) \
    {"key", 'k', "FILE", "The node's key (default: " HOST_KEY " in DIR)", .text = (to)}
/* clang-format on */

/* --- what they share. An int is a status, after a complaint; text is lent from the arena ------ */

/** Creates a node's directory, hidden from git, unless it exists or is the default one. */
int host_create_directory(const char *dir);
/** Checks that dir is writable. Root first becomes its owner. */
int host_become_owner(const char *dir);
/** Refuses an existing file of the node in dir, unless it is the caller's or root's. */
[[nodiscard]] int host_check_owner(const char *dir, const char *file);
/** The directory of the current checkout's society, for a line that names none; or wrong_usage().
 */
const char *host_default_society(void);
/** Is dir that of coalition.service? */
bool host_is_service(const char *dir);
/** The command that starts the node in dir, for a message. */
const char *host_start_command(const char *dir);
/** Writes the node file in dir. If that changes it under a node of `host start`, the next `host
 * start` restarts the node. */
[[nodiscard]] int host_save_config(const char *dir, struct mk_bytes text);
/** Restarts the node in dir if `host start` runs it, and otherwise asks the user to. */
int host_restart(const char *dir);
/** Creates a folder of mode 0700, unless it exists. */
int host_make_folder(const char *path);
/** The peer of the key at path. With `create`, a missing key is made. */
[[nodiscard]] int host_load_peer(struct mk_peer *ret, const char *path, bool create);
/** Links stay unresolved: those of a Kubernetes volume point into a folder that each update
 * renames. */
const char *host_absolute(struct mk_arena *arena, const char *path);
/** dir/name, or name if that is absolute. */
const char *host_path(struct mk_arena *arena, const char *dir, const char *name);
/** An address as the user typed it, with the default port if it has none. */
const char *host_address(struct mk_arena *arena, const char *typed);
/** Where a node listens by default if others dial it at this address, which has a port. */
const char *host_listen_address(struct mk_arena *arena, const char *address);

/** Writes host_found_mark() for the node whose directory is dir. */
int host_allow_founding(const char *dir);
/** Is the node in dir stopped and allowed to found, and has it stored no committee? Its first start
 * has then failed or is still to come, and nothing depends on its node file. */
bool host_has_yet_to_found(const char *dir);
/** Keeps the text of a node file that is replaced without --force, since it may have been edited.
 */
[[nodiscard]] int host_keep_old_config(const char *config, struct mk_bytes text);
/** Records that the key in dir was just created; says whether that record still holds; and removes
 * it, which must happen before the node first runs. */
int host_mark_new_key(const char *dir);
bool host_key_is_new(const char *dir);
int host_unmark_key(const char *dir);

struct host_plan;
/** HOST:PORT for the web page of a node: that of its node file, or a free one on loopback. */
const char *host_choose_http(struct mk_arena *arena, const struct host_plan *plan,
                             const char *listen);

/** Sets a key in a node file's text to a TOML value. These functions return an exit status. */
int host_set_key(struct mk_buf *io, const char *key, const char *value);
/** Saves a node file with its present mode. */
[[nodiscard]] int host_rewrite_file(const char *config, struct mk_bytes text);
/** The same, and restarts a node that `host start` runs. */
[[nodiscard]] int host_replace_file(const char *config, struct mk_bytes text);

/** Carries the address that `host address` has added to the file `config` over to a new text. */
[[nodiscard]] int host_keep_url(struct mk_buf *io, const char *config, struct mk_arena *arena);

/** The `http` of the node file in dir; NULL: there is none. */
const char *host_stated_http(struct mk_arena *arena, const char *dir);

/** The public files that a file or a handshake consists of, and where their copies go. */
struct host_public {
    const char *source, *dir; /* borrowed */
    const char *folder;       /* relative to dir */
    const char *first;        /* the path of the copy that names the others */
    json_t *files;            /* [{name, text}]; given */
};
/** dir is the node's, and absolute. Nothing is written yet. */
[[nodiscard]] int host_public_read(struct host_public *ret, const char *source, const char *dir,
                                   struct mk_arena *arena);
[[nodiscard]] int host_public_write(const struct host_public *p, struct mk_arena *arena);

/** What a node file is made from. */
struct host_plan {
    const char *dir, *key, *listen, *http, *role;
    const char *joins[HOST_LIST_MAX], *sources[HOST_LIST_MAX];
    unsigned n_joins, n_sources;
    const char *const *files;
    unsigned n_files;
    const char *address;        /* where others dial this host; NULL: the files say it */
    struct coa_contacts relays; /* none: those of the list in dir */
    /** The files are those of host_public_write() in dir, and are named relative to it. An `http`
     * of NULL is chosen. */
    bool self_contained;
    bool founds; /* all committees are new, so their files must state the owners' choices */
    /** Gets the path of each organism's file whose rules are a WebAssembly module, terminated. */
    struct mk_buf *code_files;
    struct budget_words budgets;  /* they change those of the node file in dir */
    struct origin_words origins;  /* they are added to those of that file */
    struct journal_words journal; /* neither: as in that file */
};
/** wrong_usage() unless each source is NAME=SOURCE. */
void host_check_sources(const struct host_plan *plan);

/** The name of the key in seats/ beside a file that is this peer's, as "member-1"; NULL: none. */
const char *host_seat(struct mk_arena *arena, const char *file, const struct mk_peer *peer);
/** Copies a folder's seats and settings into a node's directory, and replaces none. It appends the
 * paths of the new files to `created`, for host_remove_seats(). A status. */
int host_copy_seats(struct mk_buf *created, const char *from, const char *dir,
                    struct mk_arena *arena);
void host_remove_seats(const struct mk_buf *created);
/** Copies the Deployments of one folder into another. A status. */
int host_copy_deployments(const char *from, const char *to, struct mk_arena *arena);
/** What this peer does beside the organism's committee: by --role, by its seat's name (may be
 * NULL), or by a list of the content, as zipnet's `aggregators`. NULL: nothing. */
const char *host_role(const struct host_plan *plan, const struct coa_organism_file *f,
                      const char *seat, const struct mk_peer *peer);

/** A component that this host is to run. */
struct host_wish {
    const char *file, *stem, *seat;    /* seat may be NULL */
    const struct coa_service *service; /* NULL: its settings are not checked */
    bool member;
};
/** Finds and checks STEM.settings.toml: in the node's folder, as seats/SEAT.STEM.settings.toml, or
 * beside the file. *ret is as the node file states it, or NULL. A status, after a complaint. */
int host_settings(const char **ret, const struct host_plan *plan, const struct host_wish *w,
                  struct mk_arena *arena);

/** Appends the node file for that peer to text, and the names of its components to names. The
 * plan's files have absolute paths. A status, after a complaint. */
int host_node_file(const struct host_plan *plan, const struct mk_peer *peer, struct mk_buf *text,
                   json_t *names);

#endif
