/* neutral.h - reads an organism file without its service's code. */
#ifndef COALITION_NEUTRAL_H
#define COALITION_NEUTRAL_H

#include <coalition/service.h>

/** Sets f->published and the content's bytes from the neutral form in the file's text; they are
 * lent from f->arena. MK_ENOTFOUND: it has none. MK_EMALFORMED with the reason. */
int coa_neutral_take(struct coa_organism_file *f, struct mk_bytes text, struct mk_fault *reterr);

#endif
