/* cmd_organism.c - `coalition organism`: the ids of an organism file. */
#include "code.h"
#include "target.h"

#include <stdio.h>

#include <coalition/service.h>

/** The name of the id that its service or its module adds; NULL: there is none. */
static const char *organism_content_id(struct mk_id *ret, const struct coa_organism_file *f)
{
    struct coa_code code;

    if (coa_code_of(&code, f->config.content)) {
        *ret = code.module.hash;
        return "code";
    }
    if (f->content == NULL || f->service == NULL || f->service->content_id == NULL)
        return NULL;
    return f->service->content_id(ret, f->content);
}

static void organism_print_json(const struct coa_organism_file *f,
                                const struct coa_organism_ids *ids)
{
    struct mk_id extra;
    const char *name = organism_content_id(&extra, f);
    json_t *o = json_pack("{s:o, s:o, s:o, s:o, s:o}", "stable_id", json_id(&ids->stable_id),
                          "organism_id", json_id(&ids->organism_id), "content_hash",
                          json_id(&ids->content_hash), "committee", json_id(&ids->committee),
                          "surfaces", json_surfaces(f->surfaces, &ids->stable_id));

    if (name != NULL)
        json_object_set_new(o, name, json_id(&extra));
    print_json_warned(o);
}

static void organism_print_text(const struct coa_organism_file *f,
                                const struct coa_organism_ids *ids)
{
    struct mk_id extra;
    const char *name = organism_content_id(&extra, f);

    printf("name            %s\n", f->config.name.p);
    printf("stable_id       %s\n", MK_HEX(&ids->stable_id));
    printf("organism_id     %s\n", MK_HEX(&ids->organism_id));
    printf("content_hash    %s\n", MK_HEX(&ids->content_hash));
    printf("committee       %s\n", MK_HEX(&ids->committee));
    printf("private network %s\n", MK_HEX(&ids->private_network));
    printf("mr_config_id    %s%032d\n", MK_HEX(&ids->content_fp), 0); /* 16 zero bytes */
    if (name != NULL)
        printf("%-15s %s\n", name, MK_HEX(&extra));
    for (size_t i = 0; i < f->surfaces.n; i++) {
        struct mk_id id = coa_surface_id_of(&f->surfaces.v[i], &ids->stable_id);

        printf("surface         %s  %s %.*s\n", MK_HEX(&id), f->surfaces.v[i].kind.p,
               (int)f->surfaces.v[i].name.n, f->surfaces.v[i].name.p);
    }
}

int cmd_organism(int argc, char **argv)
{
    const struct syntax syntax = {
        .usage = "FILE",
        .json = JSON_ONE,
        .least = 1,
        .most = 1,
    };
    struct words in = {0};
    struct coa_organism_file f;
    struct coa_organism_ids ids;
    int status;

    parse_command(&in, &syntax, argc, argv);
    status = load_organism(
        &f, code_given_file(target_organism_file(file_in_folder(in.v[0], "agent.toml"))));
    if (status != 0)
        return status;
    coa_organism_file_ids(&f, &ids);
    if (in.json)
        organism_print_json(&f, &ids);
    else
        organism_print_text(&f, &ids);
    coa_organism_file_done(&f);
    return STATUS_DONE;
}
