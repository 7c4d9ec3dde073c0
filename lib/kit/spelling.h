/* spelling.h - how close a mistyped word is to a name. */
#ifndef KIT_SPELLING_H
#define KIT_SPELLING_H

#include <mosaik/bytes.h>

/** The edit distance from a, in any case, to the lower-case b. Swapping two neighbours is one edit.
 * UINT64_MAX if either has over 32 bytes. */
uint64_t coa_edit_distance(struct mk_str a, struct mk_str b);

#endif
