/* shell.h - what `compute shell` and `compute shuffle` share. Functions return an exit status. */
#ifndef CLIENTS_COMPUTE_SHELL_H
#define CLIENTS_COMPUTE_SHELL_H

#include "compute/commands.h"
#include "compute/courier.h"

#define COMPUTE_LOGIN_FILES 4u
#define COMPUTE_LEAVE_MS 2000u

/** compute_tool_ask(), and a check of --from. */
int compute_tool_ask_from(struct coa_tool *t, struct compute_ask *ret);
/** The files with which `ssh -F config grant` logs in from their folder; lent from r and a. */
void compute_login_files(struct coa_tool_file ret[COMPUTE_LOGIN_FILES],
                         const struct compute_remote *r, struct mk_arena *a);
int compute_tool_shuffle(struct coa_tool *t);

#endif
