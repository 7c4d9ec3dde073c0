/* proposal_texts.c - see proposal_texts.h. */
#include "proposal_texts.h"

#include <mosaik/text.h>

static const struct proposal_text *const proposal_texts[] = {
    &access_text,  &host_change_text,      &quorum_text, &recovery_text, &rotation_proposal_text,
    &upgrade_text, &program_proposal_text, &finish_text,
};

const struct proposal_text *proposal_text_of(struct mk_str kind)
{
    for (size_t i = 0; i < MK_COUNT(proposal_texts); i++) {
        if (mk_str_is(kind, proposal_texts[i]->kind->name))
            return proposal_texts[i];
    }
    return NULL;
}

const struct mk_component_status *proposal_site_component(const struct proposal_site *s,
                                                          const struct mk_id *deployment)
{
    const struct mk_component_status *c = mk_peer_component(s->status, deployment);

    return c != NULL && !c->has_ended ? c : &mk_no_component;
}
