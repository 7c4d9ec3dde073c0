/* unpinned.h - the readers' warnings about TDX pins that admit other programs (mosaik/pins.h).
 * No committee is founded off loopback from a file that has one (internal/choices.h). */
#ifndef COALITION_UNPINNED_H
#define COALITION_UNPINNED_H

#include "coalition/reader.h"

/** The key `partial_pins`, which withdraws these warnings from the whole file. */
field_read coa_read_partial_pins;
/** Warns at that place if one of n pins needs it. */
void coa_warn_unpinned(struct reader *r, struct toml_place at, const struct mk_measurements *pins,
                       size_t n);
/** The same for the pins in the params of a Randomness source. */
void coa_warn_unpinned_source(struct reader *r, struct toml_place at, const struct coa_source *s);
/** The same for all pins in a config that was decoded, and so has no places. */
void coa_warn_unpinned_config(struct reader *r, const struct coa_coalition_config *c);
/** Takes over those warnings of a file that this one refers to. */
void coa_warn_unpinned_again(struct reader *r, struct coa_warnings referenced);

#endif
