/* neutral.h - reads an organism file without its service's code. */
#ifndef COALITION_NEUTRAL_H
#define COALITION_NEUTRAL_H

#include <coalition/service.h>
#include <internal/json.h>

/** Sets f->published and the content's bytes from the neutral form in the file's text; they are
 * lent from f->arena. `foreign`: this build lacks its type, so its values may have gained fields
 * since. MK_ENOTFOUND: it has none. MK_EMALFORMED with the reason. */
int coa_neutral_take(struct coa_organism_file *f, struct mk_bytes text, bool foreign,
                     struct mk_fault *reterr);

/** The surface's layout with its additions, as it is published; given. NULL: it has none. */
json_t *coa_neutral_grown(const struct coa_surface *s);

#endif
