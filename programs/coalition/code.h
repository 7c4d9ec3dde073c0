/* code.h - the WebAssembly modules that a command line names, and commands that wait for one. */
#ifndef PROGRAMS_CODE_H
#define PROGRAMS_CODE_H

#include "host/code/code.h"

#define CODE_ADVICE_NATIVE \
    "move it to a module with `coalition rotate` (docs/how-to/native-to-module.md)"

struct code_fetch;
struct mk_bond;

/** Lets the parser find modules. */
void code_view_install(void);
/** From now on the parser also looks beside this node file, and shows an organism with the layouts
 * of the newest module that the node may run. */
void code_view_node(const char *node_file);
const char *code_node_in_view(void); /* NULL: none */
/** Makes it pass over that organism's modules above a revision. */
void code_view_revision(const struct mk_id *stable_id, uint16_t revision);

/** Reads the module that the command line names; path is borrowed. Returns an exit status, after a
 * complaint. The functions below give NULL or do nothing without one. */
int code_give(const char *path);
/** The hashes of all that were given; lent. The other functions mean the last one. */
struct mk_ids code_given_hashes(void);
/** Organisms of its type are shown with its layouts, whichever module their files name. */
void code_view_given_as_upgrade(void);
const char *code_given_path(void);
const struct coa_service *code_given_service(void);
/** Appends an organism file for it, with default content; it must exist. name NULL: its type. */
void code_put_given(struct mk_buf *out, const char *name);
/** Sets `code` in an organism file's text. False: there is no module, or no [content]. */
bool code_set_given(struct mk_buf *io_text);
/** Ends the command if a parameter of the service (may be NULL) has no default. path: its code. */
void code_need_defaults(const struct coa_service *service, const char *path);
/** Returns the path, or a spelling of it under which loaders get an organism file that names the
 * given module. That is for the module's own path, and for an organism file without `code`. */
const char *code_given_file(const char *path);
/** Is it an organism's file or handshake that names a module? */
bool code_is_named_in(const char *path);

/** If the file at path names a module, attaches that alone, and compiles it. Returns an exit
 * status, after a complaint. */
int code_attach_ready(struct coa_organism_file *io, const char *path);
/** Runs the loop until the end, and says on standard error what it waits for, and
 * how far it is. Fails as x->cb. */
int code_fetch_wait(struct code_fetch *x, uint32_t timeout_ms, struct mk_fault *reterr);
/** The definition of the module that the committee certifies as in force. It is looked for beside
 * `file`, or else fetched, and is never run. Lent until the process ends. */
int code_running_service(const struct coa_service **ret, struct mk_bond *bond, const char *file,
                         uint32_t timeout_ms, struct mk_fault *reterr);

#endif
