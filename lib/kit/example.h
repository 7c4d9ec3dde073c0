/* example.h - the example.toml of each service, compiled in: `coalition services` shows it, and the
 * tests and fuzz targets of all services start from it. A module's is a coalition file. */
#ifndef ORGANISMS_EXAMPLE_H
#define ORGANISMS_EXAMPLE_H

#include <coalition/service.h>

#ifdef __cplusplus
extern "C" {
#endif

struct coa_example {
    const char *text;
    struct coa_start start; /* of a member, without settings */
    struct coa_surfaces surfaces;
    struct coa_organism_file organism; /* zero for a module */
    struct coa_coalition_file coalition;
    struct mk_arena arena;
};

/** Reads the service's example, or text (borrowed) where that is not NULL. MK_ENOTFOUND: its folder
 * has none; MK_EMALFORMED. End it with _done in any case. */
int coa_example_open(struct coa_example *ret, const struct coa_service *service, const char *text,
                     struct mk_fault *reterr);
void coa_example_done(struct coa_example *e);

#ifdef __cplusplus
}
#endif

#endif
