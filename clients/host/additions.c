/* additions.c - see additions.h. */
#include "host/additions.h"

#include <mosaik/text.h>

const char *additions_folder(const struct proposal_site *s, struct mk_arena *a)
{
    return mk_files_beside(a, s->config, proposal_site_present(s)->generations.node.releases);
}

const char *additions_consent_path(const struct proposal_site *s, const struct mk_id *proposal,
                                   const struct mk_id *deployment, struct mk_arena *a)
{
    return mk_arena_printf(a, "%s/.agreed-%s-%s", additions_folder(s, a), MK_HEX(proposal),
                           MK_HEX(deployment));
}

/* A release with another deployment of that stable id would count as replacing the node's own. */
bool additions_is_known(const struct present *p, const struct mk_reference *added)
{
    for (size_t i = 0; i < p->n; i++) {
        if (mk_id_eq(&p->v[i].stable_id, &added->stable_id))
            return true;
    }
    return generations_has_ended(&p->generations, &added->stable_id, &added->deployment);
}

/* A release is written several times, and keeps an organism that it has had once. */
bool additions_allow(const struct proposal_site *s, const struct mk_id *proposal,
                     const char *folder, const struct mk_reference *added)
{
    struct mk_arena a = {0};
    const bool allows =
        io_has(s->io, mk_files_join(&a, folder,
                                    mk_str_of(rotation_addition_name(&a, &added->deployment)))) ||
        (io_has(s->io, additions_consent_path(s, proposal, &added->deployment, &a)) &&
         !additions_is_known(proposal_site_present(s), added));

    mk_arena_done(&a);
    return allows;
}
