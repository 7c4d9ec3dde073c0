/* self.h - how this program starts itself. It may be a script that an interpreter runs. */
#ifndef PROGRAMS_SELF_H
#define PROGRAMS_SELF_H

#include <mosaik/bytes.h>

/** command: as for coa_main(). */
void self_set_command(const char *const *command);
/** The words that start this program; ends with NULL. */
const char *const *self_command(void);
/** One executable that has the built-in commands; NULL: look for `coalition` in PATH. */
const char *self_executable(void);
/** The path of `name` relative to the running executable's folder; NULL if nothing is there. */
const char *self_beside(const char *name);
/** The real path of the Rust crate of this installation, or of the source tree in which it was
 * built; lent from a. NULL: there is none. */
const char *self_rust_crate(struct mk_arena *a);

/** The length of a list that ends with NULL. */
size_t words_count(const char *const *list);
/** Two such lists as one; lent from a. */
const char *const *words_join(struct mk_arena *a, const char *const *first,
                              const char *const *second);

#endif
