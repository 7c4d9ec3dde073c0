/* project.h - the program of an organism that lives in its own project (coalition/main.h).
 *
 * A command that needs such an organism's code replaces this process with that program. Three
 * things can name it, in this order: --program, the node's own file, and the record that `new
 * organism` leaves in a project. Nothing that other people supply can: see
 * docs/reference/projects.md.
 *
 * A node's directory may have come from somebody else. So only the commands that act as the node,
 * such as `host start` and `backup`, run its program unasked. The node then leaves a record, by
 * which other commands know that the user trusts it. */
#ifndef PROGRAMS_PROJECT_H
#define PROGRAMS_PROJECT_H

#include "program.h"

struct coa_node_program;

/* --- project/switch.c ------------------------------------------------------------------------- */

/** Keeps a copy of the command line, which parsing changes. */
void project_note_arguments(char **argv);
/** That copy, without the program's name; it ends with NULL. */
const char *const *project_arguments(void);
/** The option --program of a command such as "up"; NULL if it has none. */
const struct cli_option *project_option(const char *command);
/** What to append to a complaint with the cause MK_CAUSE_UNKNOWN_CONTENT. */
const char *project_advice(void);
/** Returns only if this process is the one to run the parsed command. */
void project_switch(const char *command, const struct words *w);
/** The same for a service's command, which has no --program. */
void project_switch_by_node(const char *command);
/** The same when a node's files may lack a call or a map that a revision has added. */
void project_switch_for_layouts(void);
/** Makes child processes stay the program that they are started as. */
void project_pin_children(void);
void project_unpin_children(void);
/** Did the command line have --program, or was an organism's program started directly? */
bool project_was_named(void);
/** Does the line have --program? */
bool project_has_option(void);
/** The absolute path that the node file names as `wasmtime`, if this command trusts it; else NULL.
 */
const char *project_engine(void);
/** The executable that the user started, before any switch; NULL if that was a script. */
const char *project_origin(void);
/** Is it the path of a Python script? */
bool project_is_script(const char *path);
/** Is it that, or an executable whose name has no extension? */
bool project_is_program(const char *path);
/** The interpreter for a project in Python. */
const char *project_python(void);

/* --- project/record.c ------------------------------------------------------------------------- */

#define PROJECT_RECORD ".coalition-program"

/** Records a project's program, whose path is relative to the folder. */
int project_record(const char *folder, const char *program, struct mk_fault *reterr);
/** The program of this user's project that contains path; lent from a. NULL: there is none. */
const char *project_find(struct mk_arena *a, const char *path);
/** Did this user create a project in exactly that folder? */
bool project_is_own(const char *folder);

#define PROJECT_NODE_RECORD ".coalition-node-program"
/** What project_switch() calls the command that runs a node, and sets nothing up. */
#define PROJECT_RUNS_NODE "host start --unsupervised"

/** Records that this user runs the node in that folder with this command. Failing is harmless. */
void project_record_node(const char *folder, const char *const *command);
bool project_is_node_recorded(const char *folder, const char *const *command);

/* --- project/copy.c --------------------------------------------------------------------------- */

#define PROJECT_ORIGINALS ".original" /* the extension of the record beside a copy's folder */

/** Copies this program into the directory of a node file, and checks that the copy starts. *ret is
 * its command, with paths relative to that directory; lent until the program ends. A status. */
[[nodiscard]] int project_copy(const char *const **ret, const char *config);
/** The same, and if the node file names another program, it refuses a copy that fails `check
 * upgrade` on the node's data. */
[[nodiscard]] int project_copy_and_try(const char *const **ret, const char *config);
/** A word of a node's `program`, with an absolute path if it names a copy; lent from a. */
const char *project_locate(struct mk_arena *a, const char *config, const char *word);

/** What an owner should know about the program of a node. */
struct project_notice {
    const char *what, *next;
};
/** Has the original of a copy changed, or does a node of `host start` lack a copy? The texts are
 * lent from a. */
bool project_needs_notice(struct project_notice *ret, const char *dir, struct mk_arena *a);

/* --- project/prune.c -------------------------------------------------------------------------- */

/** For a node that has just opened its data: deletes what it can of the copies that neither its
 * program, the one before it, nor an open proposal needs. */
void project_prune(const char *config);

/* --- project/node_file.c ---------------------------------------------------------------------- */

/** coa_node_program_read() of the node file at config, with the absolute paths of its copies. */
[[nodiscard]] bool project_read(struct coa_node_program *ret, const char *config,
                                struct mk_bytes text, struct mk_arena *a);
/** Gives the node its copy of this program, and appends the line of its file that names it. It does
 * nothing if this program has only built-in services. A status. */
[[nodiscard]] int project_put_program(struct mk_buf *out, const char *config);
/** Would `text` replace more in a node file than the program, if the user has chosen that? */
bool project_replaces_settings(struct mk_bytes old, struct mk_bytes text);
/** The program that a node file names, quoted for a shell, only to be shown; lent from a. NULL if
 * it names none, or if this is an organism's program already. */
const char *project_of_node(struct mk_arena *a, const char *config);
/** Says that the executable or script that a node file names is gone, and how to repair that; lent
 * from a. NULL if it is there, or the file names none. */
const char *project_missing(struct mk_arena *a, const char *config);
/** Does a node file's `program` name this program? */
bool project_is_self(const struct coa_node_program *p);
/** Refuses this program if it was named in place of a WebAssembly module, for the node in dir and
 * the file (may be NULL) that it is to run. A status. */
[[nodiscard]] int project_check_needed(const char *dir, const char *file);
/** Makes a node file name its own copy of this program, unless that has only built-in services. It
 * refuses a program that cannot run the node's organisms on their data. A status. */
[[nodiscard]] int project_install(const char *config);
/** The same without that check, for a restored node, which has no other program to keep. */
[[nodiscard]] int project_install_first(const char *config);
/** The same without a copy, for a trial whose next start takes up each edit. */
int project_update_node_file(const char *path);
/** Makes it name the first n of these words. A status. */
int project_set_program(const char *path, const char *const *words, size_t n);
/** If a file from a backup is a node file that names a program, makes it name this one instead.
 * It also removes the key `wasmtime`. MK_EINVALID if this one has only built-in services. path is
 * for the message. */
int project_adopt_node_file(struct mk_buf *io_text, const char *path, struct mk_fault *reterr);

#endif
