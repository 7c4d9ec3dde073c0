/* referenced.h - organism and lattice files that another file names. */
#ifndef COALITION_REFERENCED_H
#define COALITION_REFERENCED_H

#include "coalition/reader.h"

/** Loads and parses the organism file at path (as written in r's file, at `at`). Given:
 * coa_referenced_done. */
[[nodiscard]] int coa_referenced_load(struct reader *r, struct toml_place at, struct mk_str path,
                                      const struct coa_organism_file **ret);
/** Loads io->config into io->organism, and checks it against the reference's stable id and pin.
 * If it cannot be parsed, this warns and sets io->unreadable instead; io->organism is then set only
 * for coa_file_pins(), if the file has what that needs. Neither is set for an
 * optional file that does not exist, or whose type of content a loader without services cannot
 * read. */
int coa_referenced_organism(struct reader *r, struct toml_place at,
                            const struct coa_organism_ref *ref, struct coa_notes *io);
void coa_referenced_done(const struct coa_organism_file *f); /* NULL is fine */
/** The same two for io->lattice, which may be set after a failure too. */
int coa_referenced_lattice(struct reader *r, struct toml_place at,
                           const struct coa_lattice_ref *ref, struct coa_notes *io);
void coa_referenced_lattice_done(const struct coa_lattice_file *f);

bool coa_roster_of(const struct coa_contacts *committee, const struct mk_id *deployment,
                   struct mk_roster *ret, struct mk_arena *arena);

/** Puts the ids of its six organisms into its config. */
void coa_lattice_take_ids(struct coa_lattice_file *f);

#endif
