/* kept.h - says in one sentence how much of a component's past is kept. It is not installed.
 * What one node keeps is in clients/host/node_journal.h. */
#ifndef INTERNAL_KEPT_H
#define INTERNAL_KEPT_H

#include <mosaik/datum.h>

struct coa_notes;
struct coa_organism_file;
struct coa_service;

/** What the organism's file alone says, which is all but whether a host keeps a journal. The
 * sentence begins in lower case, has no full stop, and has names from the file. Lent from a. */
const char *coa_kept_by_file(const struct coa_organism_file *f, struct mk_arena *a);

/** The same for a module, which has no journal. */
const char *coa_kept_by_module(const struct coa_service *module, const struct coa_notes *notes,
                               struct mk_arena *a);

/** The part of such a sentence that lists each stream's retention; NULL: there is no stream. It is
 * about f, or about the module's service if that is NULL. `promised` is the text of a `retention`,
 * and may be empty. Lent from a. */
const char *coa_kept_streams(const struct coa_organism_file *f, const struct coa_service *module,
                             struct mk_str promised, struct mk_arena *a);

#endif
