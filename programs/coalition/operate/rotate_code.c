/* rotate_code.c - see rotate_code.h. */
#include "rotate_code.h"
#include "host/code/hosted_code.h"
#include "present.h"
#include "program.h"
#include "target.h"

struct offering {
    const char *config;
    const char *new;
    struct present node;
    bool warns;
    struct mk_arena arena;
};

static bool offer_runs_already(const struct offering *o, const struct hosted_code *code)
{
    for (size_t i = 0; i < o->node.n; i++) {
        if (mk_id_eq(&o->node.v[i].deployment, &code->deployment))
            return true;
    }
    return false;
}

/* An organism that is only listed has other hosts, which have its module. */
static bool offer_is_on_known_hosts(const struct offering *o, const struct hosted_code *code)
{
    for (size_t i = 0; i < code->committee.n; i++) {
        if (coa_contacts_find(o->node.hosts, &code->committee.v[i].peer) != NULL)
            return true;
    }
    return false;
}

static int offer_organism(struct offering *o, const char *path, const struct coa_organism_file *f)
{
    struct mk_fault why = {{0}};
    struct hosted_code code;
    int rv;

    if (!hosted_code_of(program_io(), &code, o->config, path, f, &o->arena) ||
        offer_runs_already(o, &code) || !offer_is_on_known_hosts(o, &code))
        return 0;
    rv = code_copy(o->config, &(struct code_places){program_io(), o->config, path},
                   &code.subject.first, &why);
    if (rv == MK_ENOTFOUND)
        rv = code_copy(o->config, &(struct code_places){program_io(), o->config, o->new},
                       &code.subject.first, &why);
    if (rv == MK_ENOTFOUND && o->warns)
        complain_from(
            STATUS_DONE, &why,
            "warning: the owners cannot fetch the code of %s from your node, and need its "
            "file for `host agree --program FILE`: %s",
            code.name, why.text);
    for (size_t i = 0; rv == 0 && i < o->node.n; i++)
        rv = code_offer(program_io(), o->config, &o->node.v[i].deployment, &code.subject.first,
                        &why);
    return rv == MK_ENOTFOUND ? 0 : complain_of(rv, &why);
}

int rotate_offer_code(const char *old, const char *new, bool warns)
{
    struct offering o = {file_in_folder(old, "node.toml"), target_openable(new), .warns = warns};
    struct coa_coalition_file f = {0};
    int status = 0;

    if (target_kind_of(old) != TARGET_NODE)
        return 0;
    (void)present_read(&o.node, old, NULL); /* the rotation reports files that do not open */
    if (coa_file_open(&f, o.new, disk_loader(), NULL) == 0 && f.alone != NULL)
        status = offer_organism(&o, o.new, f.alone);
    for (size_t i = 0; f.alone == NULL && f.organisms != NULL && i < f.config.organisms.n; i++) {
        const struct coa_notes *member = &f.organisms[i];

        if (status == 0 && member->organism != NULL)
            status = offer_organism(&o, mk_files_beside(&o.arena, o.new, member->config),
                                    member->organism);
    }
    coa_coalition_file_done(&f);
    present_done(&o.node);
    mk_arena_done(&o.arena);
    return status;
}
