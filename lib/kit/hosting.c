/* hosting.c - see hosting.h. */
#include "hosting.h"

const struct coa_hosting *coa_hosting_of(const struct coa_service *service)
{
    for (const struct coa_hosting *const *h = coa_hostings; *h != NULL; h++) {
        if ((*h)->service == service)
            return *h;
    }
    return NULL;
}
