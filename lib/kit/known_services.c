/* known_services.c - see known_services.h. */
#include "known_services.h"

static const struct coa_service *const *known = coa_services;

static size_t known_count(const struct coa_service *const *services)
{
    size_t n = 0;

    while (services[n] != NULL)
        n++;
    return n;
}

const struct coa_service *const *coa_known_services(void)
{
    return known;
}

const struct coa_service *const *coa_added_services(void)
{
    return known + known_count(coa_services);
}

int coa_add_services(const struct coa_service *const *services, struct mk_fault *reterr)
{
    const size_t built_in = known_count(coa_services), n = built_in + known_count(services);
    const struct coa_service **all = mk_alloc((n + 1) * sizeof(const struct coa_service *));

    for (size_t i = 0; i < n; i++) {
        const struct coa_service *s = i < built_in ? coa_services[i] : services[i - built_in];

        if (s->type != NULL && coa_service_of(all, mk_str_of(s->type)) != NULL) {
            mk_free(all);
            return mk_fault(reterr, MK_EINVALID,
                            "there is already a service of type \"%s\"; choose another name",
                            s->type);
        }
        all[i] = s;
    }
    known = all;
    return 0;
}
