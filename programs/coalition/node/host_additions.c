/* host_additions.c - see host_additions.h. */
#include "host_additions.h"
#include "host.h"
#include "known_services.h"
#include "project.h"

#include <internal/choices.h>
#include <internal/cleanup.h>
#include <internal/code_key.h>
#include <internal/node_program.h>

#include <sys/stat.h>
#include <unistd.h>

static bool additions_lacks_program(const struct coa_organism_file *f)
{
    return f->published != NULL && !coa_code_of(NULL, f->config.content);
}

/** May this program become the node's? It must run everything that the node runs now. */
static int additions_check_present(const char *config, struct mk_fault *reterr)
{
    struct present p;
    struct stat st;
    int rv = present_read(&p, config, reterr) == 0 ? 0 : MK_ENOTSUP;

    if (stat(config, &st) == 0 && st.st_uid != geteuid())
        rv = mk_fault(reterr, MK_ENOTSUP, "only the owner of %s may change its program", config);
    for (size_t i = 0; rv == 0 && i < p.n; i++) {
        struct coa_coalition_file f = {0};

        if (coa_file_open(&f, p.v[i].file, disk_loader(), NULL) == 0 && f.alone != NULL &&
            additions_lacks_program(f.alone))
            rv = mk_fault(reterr, MK_ENOTSUP,
                          "your node also runs %s; repeat --program with its script", p.v[i].name);
        coa_coalition_file_done(&f);
    }
    present_done(&p);
    return rv;
}

static bool additions_is_nodes_program(const char *config)
{
    struct coa_node_program program;
    struct mk_arena a = {0};
    struct mk_bytes text;
    const bool is = load_kept(&a, config, &text, NULL) == 0 &&
                    project_read(&program, config, text, &a) && project_is_self(&program);

    mk_arena_done(&a);
    return is;
}

int host_additions_offer(const struct proposal_site *s, const struct coa_component *added,
                         struct mk_fault *reterr)
{
    const struct coa_organism_file *f = added->organism;
    const bool is_native =
        f->service != NULL && !coa_code_of(NULL, f->config.content) &&
        coa_service_of(coa_added_services(), mk_str_of(f->service->type)) != NULL;
    const bool adopts = is_native && project_was_named();

    if (additions_is_known(proposal_site_present(s), &added->reference))
        return MK_EEXISTS;
    /* A project around the working directory may have chosen this program, and not the owner. */
    if (additions_lacks_program(f) ||
        (is_native && !adopts && !additions_is_nodes_program(s->config)))
        return mk_fault(
            reterr, MK_ENOTFOUND,
            "the node lacks its program; get that from its author, and if you trust it, agree with "
            "--program for it and for each script that the node runs now");
    MK_TRY(coa_choices_check_new((const struct coa_chooser[]){coa_chooser_of_organism(f)},
                                 f->config.name,
                                 proposal_site_present(s)->generations.node.listen.p, reterr));
    if (adopts && additions_check_present(s->config, reterr) != 0)
        return MK_ENOTSUP;
    s->additions->adopts_program |= adopts;
    return 0;
}

int host_additions_accept(const struct proposal_site *s, const struct mk_id *proposal)
{
    const struct mk_id *v = (const void *)s->additions->deployments.p;
    const size_t n = s->additions->deployments.n / sizeof *v;
    struct mk_arena a = {0};
    int status;

    if (n == 0)
        return 0;
    status = host_become_owner(mk_files_beside(&a, s->config, MK_STR(".")));
    if (status == 0)
        status = host_make_folder(additions_folder(s, &a));
    if (status == 0 && s->additions->adopts_program)
        status = project_install(s->config);
    for (size_t i = 0; status == 0 && i < n; i++)
        status = save_file(additions_consent_path(s, proposal, &v[i], &a), MK_BYTES("", 0), 0644);
    mk_arena_done(&a);
    return status;
}
