/* digests.h - the values that owners compare, over another channel, before they trust a file. */
#ifndef PROGRAMS_DIGESTS_H
#define PROGRAMS_DIGESTS_H

#include "program.h"

/** A list of {name, digest}; given. A coalition has "fingerprint" and "anchors". These cover
 * neither the rules nor the hosts of its organisms, so each organism whose file is at hand follows,
 * with a digest of its deployment, operator, first roster and trust. */
json_t *digests_of(const struct coa_coalition_file *f);
/** Prints one indented line for each. */
void digests_print(const json_t *digests);

#endif
