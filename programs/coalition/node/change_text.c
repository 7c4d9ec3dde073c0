/* change_text.c - see change_text.h. */
#include "change_text.h"
#include "host/service_hooks.h"
#include "hosting.h"
#include "node_address.h"
#include "operate/owners.h"

#include <internal/choices.h>
#include <mosaik/roster.h>
#include <mosaik/text.h>

#include <string.h>
#include <strings.h>

bool host_change_may_be_key(const char *word)
{
    return strlen(word) >= PEER_PREFIX_MIN && word[strspn(word, "0123456789abcdefABCDEF")] == '\0';
}

int host_change_find(struct mk_peer *ret, const char *word, struct coa_contacts names,
                     struct mk_peers members)
{
    const struct coa_contact *named = coa_contacts_named(names, mk_str_of(word));
    const size_t digits = strlen(word);
    const struct mk_peer *found = NULL;

    for (const struct mk_peer *p = members.v; p < members.v + members.n; p++) {
        if (named != NULL ? !mk_peer_eq(p, &named->peer)
                          : digits < PEER_PREFIX_MIN || strncasecmp(MK_HEX(p), word, digits) != 0)
            continue;
        if (found != NULL && !mk_peer_eq(found, p))
            return complain(STATUS_USAGE, "%s matches several members; give more digits", word);
        found = p;
    }
    if (found == NULL)
        return complain(STATUS_CHECK,
                        "%s is not a present member of these committees; `coalition status` lists "
                        "the members, and you can name one by the first %u digits of its key",
                        word, PEER_PREFIX_MIN);
    *ret = *found;
    return 0;
}

struct mk_tolerance host_change_tolerance(const struct host_change *c, struct coa_choices choices,
                                          const struct mk_tolerance *now, bool adds, bool removes)
{
    const size_t members = now->members + adds - removes;

    choices.trusts_all = !c->takes_trust; /* the proposal decides that for all its committees */
    return mk_tolerance_of(coa_choices_next_rule(&choices, now, members), members);
}

bool host_change_effect(const struct proposal_site *s, struct mk_tolerance *ret_now,
                        struct mk_tolerance *ret_next, const struct mk_proposal_header *h, size_t i)
{
    const struct mk_component_status *component =
        proposal_site_component(s, &h->committees.v[i].deployment);
    struct change c;
    const bool known = change_read(&c, s, h, NULL) == 0 && component != &mk_no_component;
    const bool adds =
        known && change_has_newcomer(&c) && !mk_component_lists(component, &c.joins.peer);
    const bool removes =
        known && c.body.leaves.some && mk_component_lists(component, &c.body.leaves.v);

    if (adds || removes) {
        const struct present_component *own =
            present_find(proposal_site_present(s), &h->committees.v[i].deployment);

        *ret_now = owners_tolerance(component);
        *ret_next = host_change_tolerance(
            &c.body, own != NULL ? own->choices : (struct coa_choices){0}, ret_now, adds, removes);
    }
    mk_arena_done(&c.arena);
    return adds || removes;
}

void host_change_put_effects(const struct proposal_site *s, struct mk_buf *out,
                             const struct mk_proposal_header *h)
{
    struct owners_effects all = {0};
    struct mk_tolerance now, next;

    for (size_t i = 0; i < h->committees.n; i++) {
        const struct present_component *own =
            present_find(proposal_site_present(s), &h->committees.v[i].deployment);

        if (own == NULL || !host_change_effect(s, &now, &next, h, i))
            continue;
        owners_effects_add(&all, own->name, &now, &next);
        all.spares_none |= service_needs_every_host(own->organism);
    }
    owners_effects_finish(&all, out);
}

int host_change_put_services(const struct proposal_site *s, struct mk_buf *out,
                             const struct mk_proposal_header *h, struct mk_fault *reterr)
{
    struct change c;
    int rv = change_read(&c, s, h, reterr);

    for (size_t i = 0; rv == 0 && i < c.header->committees.n; i++) {
        const struct mk_component_status *component =
            proposal_site_component(s, &c.header->committees.v[i].deployment);

        if (component != &mk_no_component)
            rv = change_ask_service(&c, out, i, component->roster, reterr);
    }
    if (rv == 0 && change_issuer_duty(&c) != NULL)
        mk_buf_printf(out, "%s.\n", change_issuer_duty(&c));
    mk_arena_done(&c.arena);
    return rv;
}

/* A proposer with an old handshake may not know the committee that holds a key. */
static void change_put_unnamed(struct mk_buf *out, struct change *c)
{
    const struct present *p = proposal_site_present(c->site);

    for (const struct present_component *x = p->v; c->body.leaves.some && x < p->v + p->n; x++) {
        bool is_named = false;

        for (size_t i = 0; i < c->header->committees.n; i++)
            is_named |= mk_id_eq(&c->header->committees.v[i].deployment, &x->deployment);
        if (!is_named && x->organism != NULL && coa_hosting_of(x->organism->service) != NULL &&
            mk_component_lists(proposal_site_component(c->site, &x->deployment), &c->body.leaves.v))
            mk_buf_printf(out,
                          "It does NOT cover %s, where that host keeps its seat and its keys.\n",
                          x->name);
    }
}

static void change_put_description(struct mk_buf *out, struct change *c)
{
    const struct coa_contact *namesake = change_namesake(c);

    if (change_has_newcomer(c))
        mk_buf_printf(out, "joins:    %s, key %s, at %s\n", c->joins.name.p, MK_HEX(&c->joins.peer),
                      strchr(c->joins.address.p, '@') + 1);
    if (c->body.leaves.some)
        mk_buf_printf(out, "leaves:   %s, key %s%s\n", change_leaver(c), MK_HEX(&c->body.leaves.v),
                      mk_peer_eq(&c->body.leaves.v, c->site->self) ? " (this is YOUR node)" : "");
    if (change_has_newcomer(c))
        mk_buf_put_str(out,
                       "The new host gets a vote, and a copy of all data of those committees.\n");
    for (size_t i = 0; i < c->header->committees.n; i++) {
        if (change_label(c, i) == NULL)
            mk_buf_printf(
                out,
                "Your consent also covers the deployment %.16s, if your node comes to run it.\n",
                MK_HEX(&c->header->committees.v[i].deployment));
    }
    if (namesake != NULL)
        mk_buf_printf(out, "Its name has belonged to another key so far, %.16s.\n",
                      MK_HEX(&namesake->peer));
    if (c->body.takes_trust && change_has_newcomer(c))
        mk_buf_put_str(out, "A committee that gets its third member takes trust = \"majority\" "
                            "permanently: no host can\nthen forge alone, and its operator's key no "
                            "longer changes its members.\n");
    host_change_put_effects(c->site, out, c->header);
    change_put_unnamed(out, c);
}

static int change_describe(const struct proposal_site *s, struct mk_buf *out,
                           const struct mk_proposal_view *v, struct mk_bytes content,
                           struct mk_fault *reterr)
{
    struct change c;
    const int rv = change_read(&c, s, &v->record.header, reterr);

    (void)content;
    if (rv == 0)
        change_put_description(out, &c);
    mk_arena_done(&c.arena);
    return rv != 0 ? rv : host_change_put_services(s, out, &v->record.header, reterr);
}

const struct proposal_text host_change_text = {&host_change_kind, change_describe};
