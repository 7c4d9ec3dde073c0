/* known_services.h - the services of this process: the built-in ones, then those of coa_main(). */
#ifndef KIT_KNOWN_SERVICES_H
#define KIT_KNOWN_SERVICES_H

#include <coalition/service.h>

/** Ends with NULL; lent until the process ends. */
const struct coa_service *const *coa_known_services(void);
/** The end of that list: the services that are not built in. */
const struct coa_service *const *coa_added_services(void);
/** Adds services (borrowed; the list ends with NULL). Call it once, before any thread starts.
 * MK_EINVALID: two services have the same type. */
int coa_add_services(const struct coa_service *const *services, struct mk_fault *reterr);

#endif
