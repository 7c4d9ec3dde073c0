/* kept.h - says how much of a component's past is kept. It is not installed.
 * What one node keeps is in clients/host/node_journal.h. */
#ifndef INTERNAL_KEPT_H
#define INTERNAL_KEPT_H

#include <mosaik/datum.h>

struct coa_organism_file;
struct coa_service;

/** "the present data", and each stream's retention. It is about f, or about the module's service if
 * that is NULL. `promised` is the text of a `retention`, and may be empty. The phrase has names
 * from the file. Lent from a. */
const char *coa_kept_data(const struct coa_organism_file *f, const struct coa_service *module,
                          struct mk_str promised, struct mk_arena *a);

#endif
