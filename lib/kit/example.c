/* example.c - see example.h. */
#include "example.h"

#include <stdio.h>
#include <string.h>

extern const char *const coa_example_files[][2]; /* made by tools/embed */

static int example_module(struct coa_example *e, enum coa_module_kind kind, const char *path,
                          struct mk_fault *reterr)
{
    int rv = coa_coalition_file_parse(&e->coalition, path, MK_BYTES(e->text, strlen(e->text)), NULL,
                                      reterr);

    e->surfaces = coa_module_surfaces(kind);
    return rv != 0 ? rv
                   : coa_module_start(&e->start, &e->coalition.config, kind, &e->arena, reterr);
}

static int example_organism(struct coa_example *e, const struct coa_service *service,
                            const char *path, struct mk_fault *reterr)
{
    const struct coa_service *const services[] = {service, NULL};
    struct coa_service_loader l = COA_SERVICE_LOADER(NULL, services);
    int rv = coa_organism_file_read(&e->organism, path, MK_BYTES(e->text, strlen(e->text)),
                                    &l.loader, reterr);

    if (rv != 0)
        return rv;
    if (e->organism.service != service)
        return mk_fault(reterr, MK_EMALFORMED, "%s: its content is no %s", path, service->type);
    e->surfaces = e->organism.surfaces;
    coa_organism_start(&e->start, &e->organism);
    return 0;
}

int coa_example_open(struct coa_example *ret, const struct coa_service *service, const char *text,
                     struct mk_fault *reterr)
{
    enum coa_module_kind kind;
    char path[MK_NAME_MAX + sizeof "/example.toml"];

    *ret = (struct coa_example){.text = text, .start = {.folder = ".", .member = true}};
    snprintf(path, sizeof path, "%s/example.toml", service->type);
    for (size_t i = 0; ret->text == NULL && coa_example_files[i][0] != NULL; i++) {
        if (strcmp(coa_example_files[i][0], path) == 0)
            ret->text = coa_example_files[i][1];
    }
    if (ret->text == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "organisms/%s was not there when meson ran", path);
    if (coa_module_kind_of(&kind, mk_str_of(service->type)) == 0)
        return example_module(ret, kind, path, reterr);
    return example_organism(ret, service, path, reterr);
}

void coa_example_done(struct coa_example *e)
{
    coa_organism_file_done(&e->organism);
    coa_coalition_file_done(&e->coalition);
    mk_arena_done(&e->arena);
}
