/* quorum_consent.c - see quorum_consent.h. */
#include "quorum_consent.h"
#include "change_text.h"
#include "operate/owners.h"
#include "target.h"

#include <internal/cleanup.h>
#include <internal/output.h>
#include <mosaik/text.h>

#include <stdio.h>

static int quorum_describe(const struct proposal_site *s, struct mk_buf *text,
                           const struct mk_proposal_view *v, struct mk_bytes content,
                           struct mk_fault *reterr)
{
    const struct mk_proposal_committees *all = &v->record.header.committees;
    struct owners_effects effects = {0};

    (void)content;
    (void)reterr;
    mk_buf_put_str(text, "Two thirds of the members must then sign, permanently. No id or file "
                         "changes.\n");
    for (size_t i = 0; i < all->n; i++) {
        const struct mk_component_status *c = proposal_site_component(s, &all->v[i].deployment);
        const struct mk_tolerance now = owners_tolerance(c);
        const struct mk_tolerance next = mk_tolerance_of(MK_TRUST_TWO_THIRDS, now.members);

        if (now.rule == MK_TRUST_MAJORITY)
            owners_effects_add(&effects, c->label, &now, &next);
    }
    owners_effects_finish(&effects, text);
    return 0;
}

const struct proposal_text quorum_text = {&quorum_kind, quorum_describe};

int quorum_consent_for_change(struct host_owner *o, const struct mk_proposal_header *change,
                              bool json)
{
    struct mk_proposal_committee v[MK_PROPOSAL_COMMITTEES_MAX];
    struct mk_proposal_view raise = {0};
    struct mk_tolerance now, next;
    size_t n = 0;

    for (size_t i = 0; i < change->committees.n; i++) {
        if (host_change_effect(&o->site, &now, &next, change, i) && now.rule == MK_TRUST_MAJORITY &&
            next.rule == MK_TRUST_TWO_THIRDS)
            v[n++] = change->committees.v[i];
    }
    if (n == 0)
        return 0;
    MK_TRY(host_owner_consent(o, &raise, &quorum_kind, (struct mk_proposal_committees){v, n},
                              (struct mk_bytes){}));
    if (!json)
        puts("With this change you also agree that two thirds of the hosts must sign.");
    return 0;
}
