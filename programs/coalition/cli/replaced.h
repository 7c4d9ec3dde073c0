/* replaced.h - the error for a command or an option that another has replaced. */
#ifndef PROGRAMS_REPLACED_H
#define PROGRAMS_REPLACED_H

#include "catalog.h"

/** A status, after a complaint that names the successor. e is the entry that a line's first words
 * name, and `rest` its other words, which end with NULL. */
[[nodiscard]] int replaced_refuse(const struct catalog_entry *e, char *const *rest);

#endif
