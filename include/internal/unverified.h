/* unverified.h - the warning for a service whose content majority trust does not cover. */
#ifndef INTERNAL_UNVERIFIED_H
#define INTERNAL_UNVERIFIED_H

#include <stdbool.h>

struct coa_organism_file;
struct mk_fault;

/** Whether f's service has such a warning, whatever trust f states. f may be NULL. */
bool coa_unverified_warning(struct mk_fault *ret, const struct coa_organism_file *f);

#endif
