/* plan.h - the changes that `agent setup` collects, shows, and then makes.
 *
 * The first error is reported and kept in `status`; later steps then do nothing. The user is shown
 * only text that this program wrote, never the content of a file. */
#ifndef SETUP_PLAN_H
#define SETUP_PLAN_H

#include "setup/edit.h"

struct door_hooks;

struct setup_file {
    struct setup_file *next;
    const char *path;
    const char *target; /* path without symbolic links */
    bool exists;
    bool has_entry; /* of the server */
    unsigned mode;  /* if it is created */
    struct mk_buf before, after;
    struct mk_buf summary; /* one line for each change; empty: the file is left alone */
    const char *move_to;   /* the present file is renamed first; or NULL */
    const char *move_from; /* that file takes its place; or NULL */
    const struct setup_format *format;
    json_t *settings; /* `after`, parsed; replaced by each change */
};

struct setup_plan {
    struct coa_tool *tool;
    const char *program, *agent; /* absolute paths */
    bool undo;
    bool unattended;    /* nobody is shown the plan, so its maker looks out for tracked files */
    int status;         /* of the command */
    const char *client; /* whose settings the files with a format are; or NULL */
    const char *root;   /* their worktree; NULL: they are the user's */
    struct setup_file *files;
    json_t *git_config;  /* a list of [repository, key, value?] */
    struct mk_buf notes; /* what the changes permit, and what is left to do */
};

/** The absolute path, without symbolic links as far as it exists; lent from a. */
const char *setup_resolve(struct mk_arena *a, const char *path);
void setup_fail(struct setup_plan *p, int err, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
bool setup_is_link(const char *path);
/** Adds a file, which need not exist, unless it was added before; lent from p. format NULL: the
 * caller edits `after`. A file that ends up empty is deleted. */
struct setup_file *setup_open(struct setup_plan *p, const char *path,
                              const struct setup_format *format);
/** setup_edit() of a value that is taken. */
void setup_set(struct setup_plan *p, struct setup_file *f, const char *const *path, json_t *value);
/** Sets a key in a repository's own configuration; value NULL removes it. */
void setup_git_config(struct setup_plan *p, const char *repository, const char *key,
                      const char *value);
/** "Create", "Change" or "Delete". */
const char *setup_verb(struct setup_file *f);
bool setup_has_changes(const struct setup_plan *p);
/** Shows the plan, asks, writes, and frees it. Returns the exit status. */
int setup_finish(struct setup_plan *p);

/* --- lines.c ---------------------------------------------------------------------------------- */

/** The line ends with a newline. */
void setup_insert_line(struct setup_file *f, size_t at, const char *line);
/** Removes the line that ends with `ending`, if there is one. */
void setup_remove_line(struct setup_file *f, const char *ending);
/** Adds the line `prefix folder` at the offset, or removes it for --undo. A change also drops the
 * later lines of that form whose folder is gone. Returns how many existing folders are listed. */
size_t setup_list_folder(struct setup_plan *p, struct setup_file *f, size_t at, const char *prefix,
                         const char *folder);

/* --- what is planned -------------------------------------------------------------------------- */

/** Where a client's settings have the server's entry. */
struct setup_entry {
    struct setup_file *file;
    const char *section, *name;
    bool is_new;
};

/** Plans the settings of a coding agent (clients.c), or the pre-commit hook (git.c). */
void setup_plan_client(struct setup_plan *p, const char *name);
void setup_plan_git(struct setup_plan *p);
/** Plans the lines in the hooks of all worktrees (hooks.c). h is of the working directory. */
void setup_plan_hooks(struct setup_plan *p, const struct door_hooks *h);
/** Plans the hook that sets up the clients in each new worktree (hooks.c). */
void setup_plan_new_worktrees(struct setup_plan *p);
/** Plans whether git ignores that file of the plan, and the hook that ends this (ignore.c). */
void setup_plan_ignoring(struct setup_plan *p, const struct setup_file *f);
/** Plans offline work and brief answers, after the client's other settings (options.c). For git,
 * e is NULL, and nothing is proposed. */
void setup_plan_options(struct setup_plan *p, const struct setup_entry *e);
/** Whether the text begins with a whole `#!` line that names a POSIX shell. */
bool setup_is_shell_script(const char *text);
/** Does the repository of the working directory track the file? */
bool setup_is_tracked(const char *path, struct mk_arena *a);
/** The root of the git worktree, or else the working directory; lent from t. */
const char *setup_project_root(struct coa_tool *t);

#endif
