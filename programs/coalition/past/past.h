/* past.h - starts a host from what 0.7.0 and earlier releases have stored on its machine. */
#ifndef PROGRAMS_PAST_H
#define PROGRAMS_PAST_H

#include <mosaik/bytes.h>

/** If a unit, a boot script or a running supervisor of 0.7.0 has given this command line, returns
 * today's, which lasts until the program ends; otherwise argv. A society's unit is rewritten too.
 */
char **past_start_line(int *io_argc, char **argv);

/** The same for the system service's line, whose options in /etc/default/coalition may be old. */
char **past_service_options(int *io_argc, char **argv);

/** The arguments with which the interpreter runs the scripts of a node file's `program`. They are
 * `scripts`, unless the node's copy imports the package as `mosaik`; then they are lent from a.
 * Both lists end with NULL. */
const char *const *past_script_words(struct mk_arena *a, const char *config,
                                     const char *const *scripts);

#endif
