/* service_hooks.c - see service_hooks.h. */
#include "host/service_hooks.h"
#include "known_services.h"

#include <internal/contacts.h>
#include <internal/gather.h>
#include <internal/hosted.h>
#include <mosaik/roster.h>

static const struct coa_hosting *service_hooks_of(const struct service_change *c)
{
    return coa_hosting_of(c->organism != NULL
                              ? c->organism->service
                              : coa_service_of(coa_known_services(), mk_str_of(c->name)));
}

bool service_needs_every_host(const struct coa_organism_file *organism)
{
    const struct coa_hosting *hooks = coa_hosting_of(organism != NULL ? organism->service : NULL);

    return hooks != NULL && hooks->needs_every_host;
}

struct mk_peers service_one_peer(const struct mk_peer *peer)
{
    return (struct mk_peers){peer, peer != NULL};
}

/* Appends those of `all` that are in `set`, or those that are not; returns all of the buffer's. */
static struct mk_peers service_select(struct mk_buf *io, struct mk_peers all, struct mk_peers set,
                                      bool inside)
{
    for (size_t i = 0; i < all.n; i++) {
        if (mk_peer_among(&all.v[i], set.v, set.n) == inside)
            mk_buf_put(io, &all.v[i], sizeof *all.v);
    }
    return (struct mk_peers){(const void *)io->p, io->n / sizeof *all.v};
}

int service_before_change(struct mk_buf *out, const struct service_change *c,
                          struct mk_fault *reterr)
{
    const struct coa_hosting *hooks = service_hooks_of(c);
    struct mk_buf joins = {0}, leaves = {0}, next = {0}, text = {0};
    struct coa_host_change change = {c->file, c->organism};
    struct mk_fault why = {{0}};
    int rv = 0;

    if (hooks == NULL || hooks->before == NULL)
        return 0;
    change.joins = service_select(&joins, c->joins, c->roster, /* inside= */ false);
    change.leaves = service_select(&leaves, c->leaves, c->roster, /* inside= */ true);
    service_select(&next, c->roster, c->leaves, /* inside= */ false);
    change.next = service_select(&next, c->joins, c->roster, /* inside= */ false);
    if (change.joins.n + change.leaves.n > 0)
        rv = hooks->before(&text, &change, &why);
    if (rv == 0 && out != NULL && text.n > 0)
        mk_buf_printf(out, "%s: %s\n", c->name, mk_buf_text(&text));
    mk_buf_done(&joins);
    mk_buf_done(&leaves);
    mk_buf_done(&next);
    mk_buf_done(&text);
    return rv == 0 ? 0 : mk_fault_from(reterr, MK_EREFUSED, &why, "%s: %s", c->name, why.text);
}

int service_check_newcomer(struct mk_env *e, const char *settings, const struct service_change *c,
                           struct mk_fault *reterr)
{
    const struct coa_hosting *hooks = service_hooks_of(c);
    struct coa_host_change change = {c->file, c->organism, c->joins};
    struct mk_buf leaves = {0}, next = {0};
    struct mk_fault why = {{0}};
    int rv;

    if (hooks == NULL || hooks->equipped == NULL)
        return 0;
    change.leaves = service_select(&leaves, c->leaves, c->roster, /* inside= */ true);
    service_select(&next, c->roster, c->leaves, /* inside= */ false);
    change.next = service_select(&next, c->joins, c->roster, /* inside= */ false);
    rv = hooks->equipped(e, settings, &change, &why);
    mk_buf_done(&leaves);
    mk_buf_done(&next);
    return rv == 0 ? 0 : mk_fault_from(reterr, MK_EREFUSED, &why, "%s: %s", c->name, why.text);
}

int service_after_change(struct mk_node *node, const struct mk_id *deployment,
                         const struct service_change *c, struct mk_fault *reterr)
{
    const struct coa_hosting *hooks = service_hooks_of(c);
    const struct mk_roster *roster;
    struct coa_hosted_member member = {node, *deployment, NULL, mk_hosted_driver(node, deployment)};
    struct mk_hosted state;

    if (hooks == NULL || !mk_seating_roster(node, &roster, deployment))
        return 0;
    if (!mk_roster_has(roster, mk_network_peer(mk_node_network(node))))
        return hooks->after_leaving != NULL ? hooks->after_leaving(&member, reterr) : 0;
    if (hooks->after == NULL)
        return 0;
    if (!mk_hosted_state(node, &state, deployment) || state.replaying)
        return mk_fault(reterr, MK_ESTALE, "this node is catching up");
    member.machine = state.machine;
    return hooks->after(
        &member,
        &(struct coa_host_change){c->file, c->organism, c->joins, c->leaves, roster->peers},
        reterr);
}

const char *service_issuer_duty(const struct coa_coalition_file *f, const struct mk_peer *leaves)
{
    if (f == NULL || leaves == NULL || coa_contacts_find(f->issuer.committee, leaves) == NULL)
        return NULL;
    return "ticket_issuer: the former host's key stays a signer until `coalition rotate` changes "
           "the issuer's `committee` and `name` (docs/how-to/tickets.md)";
}
