/* proposal_texts.c - see proposal_texts.h. */
#include "proposal_texts.h"
#include "health.h"

#include <mosaik/text.h>

#include <string.h>

static const struct proposal_text *const proposal_texts[] = {
    &access_text, &host_change_text, &quorum_text, &rotation_proposal_text, &upgrade_text,
};

const struct proposal_text *proposal_text_of(struct mk_str kind)
{
    for (size_t i = 0; i < MK_COUNT(proposal_texts); i++) {
        if (mk_str_is(kind, proposal_texts[i]->kind->name))
            return proposal_texts[i];
    }
    return NULL;
}

const json_t *proposal_site_component(const struct proposal_site *s, const struct mk_id *deployment)
{
    const json_t *all = json_object_get(s->status, "components");

    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *c = json_array_get(all, i);

        if (strcmp(text_at(c, "deployment"), MK_HEX(deployment)) == 0 && !health_has_ended(c))
            return c;
    }
    return NULL;
}
