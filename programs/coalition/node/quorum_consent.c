/* quorum_consent.c - see quorum_consent.h. */
#include "quorum_consent.h"
#include "change_text.h"
#include "operate/owners.h"
#include "target.h"

#include <internal/cleanup.h>
#include <internal/output.h>
#include <mosaik/text.h>
#include <mosaik/world.h>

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
                         "changes, and no host can\ngo back to release 0.5.0.\n");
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

static bool quorum_is_open_for(const struct mk_proposal_view *v,
                               struct mk_proposal_committees committees)
{
    const struct mk_proposal_header *h = &v->record.header;
    size_t same = 0;

    for (size_t i = 0; i < h->committees.n; i++) {
        for (size_t k = 0; k < committees.n; k++)
            same += mk_id_eq(&h->committees.v[i].deployment, &committees.v[k].deployment);
    }
    return !v->ended && mk_str_is(h->kind, quorum_kind.name) && same == committees.n &&
           same == h->committees.n;
}

static int quorum_agree(struct host_owner *o, struct mk_proposal_view *ret,
                        struct mk_proposal_record r, struct mk_fault *reterr)
{
    mk_proposal_decide(&r, &o->key, /* agrees= */ true, mk_wall_ms(o->site.loop), &o->arena);
    return mk_proposals_hand(&o->client, ret, &r, (struct mk_bytes){0}, (struct mk_bytes){0},
                             &o->arena, reterr);
}

/* Two owners may have proposed the same at once. Agreeing to both lets either reach a quorum. */
int quorum_consent(struct host_owner *o, struct mk_proposal_view *ret,
                   struct mk_proposal_committees committees)
{
    const struct mk_proposal_header h = {.kind = mk_str_of(quorum_kind.name),
                                         .expires_ms = mk_wall_ms(o->site.loop) +
                                                       HOST_CHANGE_DAYS * MK_PROPOSAL_DAY_MS,
                                         .committees = committees};
    struct mk_proposal_views all = {0};
    struct mk_fault why = {{0}};
    bool found = false;
    int rv = mk_proposals_list(&o->client, &all, &o->arena, &why);

    for (size_t i = 0; rv == 0 && i < all.n; i++) {
        struct mk_proposal_view v;

        if (!quorum_is_open_for(&all.v[i], committees))
            continue;
        rv = quorum_agree(o, &v, all.v[i].record, &why);
        if (rv == 0 && (!found || v.missing < ret->missing))
            *ret = v;
        found = true;
    }
    if (rv == 0 && !found)
        rv = quorum_agree(o, ret, mk_proposal_sign(&h, &o->key), &why);
    return host_owner_complain(o, rv, &why);
}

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
    MK_TRY(quorum_consent(o, &raise, (struct mk_proposal_committees){v, n}));
    if (!json)
        puts("With this change you also agree that two thirds of the hosts must sign.");
    return 0;
}
