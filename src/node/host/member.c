/* member.c - see mosaik/member.h, mosaik/ask.h and mosaik/redeploy.h. */
#include "collections/certificate.h"
#include "group/group.h"
#include "group/core/handover.h"
#include "group/requests/ask.h"
#include "node/node.h"

#include <internal/queries.h>
#include <mosaik/redeploy.h>
#include <mosaik/text.h>

void mk_host_judge(struct mk_host *h, struct mk_verdict *ret, const struct mk_bearer *bearer,
                   enum mk_scope scope)
{
    mk_gate_judge(mk_group_gate(h->group), ret, bearer, scope, mk_host_time_ms(h));
}

int mk_host_ask(struct mk_host *h, struct mk_ask *x, const struct mk_peer *member,
                struct mk_bytes query)
{
    return h->group != NULL ? mk_group_ask(h->group, x, member, query) : MK_EUNREACHABLE;
}

int mk_host_query(struct mk_host *h, struct mk_ask *x, struct mk_bytes query)
{
    return h->group != NULL ? mk_group_query(h->group, x, query) : MK_ECLOSED;
}

const struct mk_bytes *mk_network_tickets(const struct mk_network *n, size_t *ret_n)
{
    *ret_n = n->wallet.n;
    return n->wallet.v;
}

struct mk_bytes mk_host_marker(const struct mk_host *h)
{
    bool over;

    return h->group != NULL ? mk_group_marker(h->group, &over) : MK_BYTES(NULL, 0);
}

struct mk_reference mk_host_reference(const struct mk_host *h)
{
    return (struct mk_reference){
        .label = h->label,
        .stable_id = h->stable_id,
        .has_version0 = true,
        .deployment = h->deployment,
        .deployed_content = h->content_hash,
        .roster = h->roster,
        .acl = mk_group_gate(h->group)->acl,
        .trust = mk_trust_stated(mk_group_trust(h->group), mk_group_raised(h->group))};
}

const struct mk_roster *mk_bond_roster(const struct mk_bond *b, uint64_t epoch)
{
    return b->bound ? mk_reader_roster(b->memory, epoch) : NULL;
}

int mk_network_publish(struct mk_network *n, struct mk_bytes record, struct mk_fault *reterr)
{
    return mk_discovery_publish(n->discovery, record, reterr);
}

int mk_host_retire(struct mk_host *h, const struct mk_retirement_marker *m,
                   const struct mk_key *key, struct mk_fault *reterr)
{
    struct mk_peer_signature signer = {key->peer};
    struct mk_buf message = {0};
    int rv = mk_validate(&mk_retirement_marker_type, m, reterr);

    if (rv != 0)
        return rv;
    if (h->group == NULL)
        return mk_fault(reterr, MK_EREFUSED, "retire: this node is no member");
    mk_retire_message(&message, &h->deployment, m);
    mk_sign(key, mk_buf_bytes(&message), &signer.signature);
    mk_buf_done(&message);
    return mk_group_retire(h->group, &(struct mk_retire){*m, {&signer, 1}}, reterr);
}

/* mk_node_add() takes a driver on some failures only, so the driver is started apart. */
static int member_add(struct mk_node *n, struct mk_component_options *o, struct mk_driver *driver,
                      struct mk_fault *reterr)
{
    struct mk_host *added;
    int rv;

    if (mk_node_host_of(n, &o->deployment) != NULL) {
        driver->ops->stop(driver);
        o->machine->ops->free(o->machine);
        return mk_fault(reterr, MK_EEXISTS, "this node runs the successor already");
    }
    rv = mk_node_add(n, o, reterr);
    if (rv != 0) {
        driver->ops->stop(driver);
        return rv;
    }
    added = mk_node_host_of(n, &o->deployment);
    o->driver = driver;
    rv = mk_driver_start(added, o, reterr);
    if (rv != 0)
        mk_host_close(added);
    return rv;
}

int mk_host_add_successor(struct mk_host *h, const struct mk_successor *next, const char *suffix,
                          struct mk_fault *reterr)
{
    const struct mk_gate *gate = mk_group_gate(h->group);
    const struct mk_trust *trust = mk_group_trust(h->group);
    struct mk_roster roster = {.deployment = next->deployment, .epoch = 1, .peers = next->peers};
    struct mk_founding founding = {next->deployment, roster,
                                   .default_operator = mk_group_operator(h->group)};
    struct mk_component_options o = {.label = h->label,
                                     .stable_id = h->stable_id,
                                     .content_hash = next->content_hash,
                                     .deployment = next->deployment,
                                     .roster = &roster,
                                     .founding = &founding,
                                     .acl = gate->acl,
                                     .own_issuer = gate->own_issuer,
                                     .issuers = gate->issuers,
                                     .machine = next->machine,
                                     .found = true,
                                     .trust = {trust->rule, trust->rule != MK_TRUST_ALL},
                                     .type = h->type,
                                     .signs = h->signs};
    int rv;

    if (h->inner != NULL)
        o.inner = mk_derive(&next->deployment, MK_STR("private"));
    mk_node_unlist(h);
    h->label = mk_str_of(mk_arena_printf(&h->arena, "%s%s", h->label.p, suffix));
    mk_node_list(h);
    rv = member_add(h->of, &o, next->driver, reterr);
    mk_node_unlist(h); /* a search for the stable id finds the successor first */
    mk_node_list(h);
    return rv;
}
