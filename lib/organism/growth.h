/* growth.h - fields, variants and arguments that an organism's revisions add to its types
 * (internal/growth.h), and those that its sources add to theirs. */
#ifndef ORGANISM_GROWTH_H
#define ORGANISM_GROWTH_H

#include "organism/run.h"

#include <internal/growth.h>

/* --- the definition --------------------------------------------------------------------------- */

/** Can each type grow where it does, and in that revision? MK_EINVALID with the place and why. */
[[nodiscard]] int organism_check_growth(const struct coa_organism *o, struct mk_fault *reterr);
/** The surfaces for the organism's readers, whose types skip later fields. Lent from a and o. */
const struct mk_surface_spec *organism_open_surfaces(const struct coa_organism *o,
                                                     struct mk_arena *a);
/** The revision of its source whose layout s's rule sees at this revision of the observer. */
uint16_t organism_adopted(const struct coa_observed *s, uint16_t revision);

/* --- a run ------------------------------------------------------------------------------------ */

/** Has h's answer gained a field by this revision? Only then is there a call for the full one. */
bool organism_has_full_answer(const struct coa_handler *h, uint16_t revision);
/** Decodes r->input as a program of r's revision would; NULL if that refuses it. */
const void *organism_run_arguments(struct organism_run *r, const struct coa_handler *h);
/** Removes the added fields from r->answer, for a caller that did not ask for them. A query of an
 * older client is refused if an added variant remains, since that client would show the bytes. */
void organism_run_shorten_answer(struct organism_run *r, const struct coa_handler *h);
/** True if a valid value uses nothing of a later revision. Otherwise the run fails. */
bool organism_run_may_use(struct organism_run *r, const struct mk_type *t, const void *value);

/* --- observed commits; an entry is an item, or a key followed by its value -------------------- */

/** Removes the fields that s has not adopted at this revision; the result is lent from a or is
 * `entry`. MK_EMALFORMED, MK_ELIMIT: it does not fit even so. */
int organism_trim_entry(struct mk_bytes *ret, const struct coa_observed *s, uint16_t revision,
                        struct mk_bytes entry, struct mk_arena *a, struct mk_fault *reterr);
/** Decodes the entry r->input, after trimming it if `trim`, and sets r->context.source_key. Returns
 * the value, or NULL if it does not fit. */
const void *organism_run_commit_value(struct organism_run *r, const struct coa_observed *s,
                                      bool trim);

#endif
