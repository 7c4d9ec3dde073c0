/* relaying.c - for whom a node relays; see struct mk_relay_options.
 *
 * By default the components decide. Whoever may read one can make this node send any amount
 * already, so carrying a bounded rate for the same peers gives nothing new away. And a fellow
 * member is linked with anybody, as it would be if both had public addresses. */
#include "group/group.h"
#include "group/core/wire.h"
#include "net/relay.h"
#include "node/node.h"

#include <internal/reach.h>
#include <mosaik/reach.h>
#include <mosaik/standing.h>
#include <stdio.h>
#include <string.h>

struct mk_relaying {
    struct mk_node *node;
    struct mk_relay *relay;
    struct mk_acl_composition *acl; /* NULL: the components decide */
    struct mk_arena arena;
    bool only_hosts, exempts_hosts; /* see mk_node_relay_only() */
    struct mk_peer *hosts;
    size_t n_hosts;
};

static bool relaying_is_fellow(const struct mk_host *h, const struct mk_peer *peer)
{
    char detail[MK_REASON_MAX];
    struct mk_peer member;
    uint64_t match;
    bool linked;

    if (!mk_peer_among(peer, h->wanted, h->n_wanted)) /* which has former members too */
        return false;
    for (unsigned i = 0; mk_group_member(h->group, i, &member, &linked, &match, detail); i++) {
        if (mk_peer_eq(&member, peer))
            return true;
    }
    return false;
}

static bool relaying_is_member(const struct mk_node *n, const struct mk_peer *peer)
{
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        if (relaying_is_fellow(h, peer))
            return true;
    }
    return false;
}

static void relaying_ask_acl(const struct mk_relaying *x, struct mk_verdict *ret,
                             const struct mk_bearer *b)
{
    struct mk_network *net = x->node->network;
    struct mk_gate gate = {.acl = x->acl,
                           .issuers = mk_issuer_book_issuers(net->issuers),
                           .attestation = net->streams.attestation,
                           .standing = mk_network_standing(net)};

    memcpy(gate.stable_id.b, net->key.peer.b, sizeof gate.stable_id.b);
    mk_gate_judge(&gate, ret, b, MK_SCOPE_WRITE, mk_wall_ms(net->env));
}

static void relaying_ask_components(const struct mk_node *n, struct mk_verdict *ret,
                                    const struct mk_bearer *b)
{
    *ret = (struct mk_verdict){.reason = "it runs no member, and its file has no relay.acl"};
    mk_list_each_of (const struct mk_host, h, &n->hosts, node) {
        mk_gate_judge(mk_group_gate(h->group), ret, b, MK_SCOPE_READ, mk_wall_ms(n->env));
        if (!ret->admitted)
            mk_gate_judge(mk_group_gate(h->group), ret, b, MK_SCOPE_WRITE, mk_wall_ms(n->env));
        if (ret->admitted)
            return;
    }
}

/* A newcomer has no ticket yet, so only the host that it asks for can be checked. */
static enum mk_relay_verdict relaying_ask_hosts(const struct mk_relaying *x,
                                                const struct mk_peer *asker,
                                                const struct mk_peer *target,
                                                char why[MK_REASON_MAX])
{
    const int ends =
        mk_peer_among(target, x->hosts, x->n_hosts) + mk_peer_among(asker, x->hosts, x->n_hosts);

    if (ends > 0)
        return ends == 2 && x->exempts_hosts ? MK_RELAY_MEMBER : MK_RELAY_GUEST;
    snprintf(why, MK_REASON_MAX, "its owner must run `coalition relay --allow %s`", MK_HEX(target));
    return MK_RELAY_REFUSED;
}

static enum mk_relay_verdict relaying_judge(void *arg, const struct mk_peer *asker,
                                            const struct mk_peer *target,
                                            struct mk_bytes credentials, char why[MK_REASON_MAX])
{
    const struct mk_relaying *x = arg;
    unsigned members = (unsigned)relaying_is_member(x->node, asker) +
                       (unsigned)relaying_is_member(x->node, target);
    struct mk_verdict v = {.reason = "its tickets are malformed"};
    struct mk_arena arena = {0};
    struct mk_wire_tickets tickets;

    if (x->only_hosts)
        return relaying_ask_hosts(x, asker, target, why);
    if (members == 2)
        return MK_RELAY_MEMBER;
    if (members == 1 && x->acl == NULL)
        return MK_RELAY_GUEST;
    if (mk_decode(&tickets, &mk_wire_tickets_type, credentials, &arena, NULL) == 0) {
        struct mk_bearer b = {*asker, tickets.v, tickets.n, MK_SOME_SURFACE};

        if (x->acl != NULL)
            relaying_ask_acl(x, &v, &b);
        else
            relaying_ask_components(x->node, &v, &b);
    }
    mk_arena_done(&arena);
    snprintf(why, MK_REASON_MAX, "%s", v.reason);
    return v.admitted ? MK_RELAY_GUEST : MK_RELAY_REFUSED;
}

static struct mk_relay_policy relaying_policy(struct mk_relaying *x, uint32_t mbit, uint32_t peers)
{
    return (struct mk_relay_policy){relaying_judge, x, mbit * UINT64_C(125000), peers};
}

void mk_relaying_open(struct mk_node *n)
{
    struct mk_relaying *x = mk_alloc(sizeof *x);
    struct mk_relay_policy policy = relaying_policy(x, MK_RELAY_MBIT, MK_RELAY_PEERS);

    x->node = n;
    x->relay = mk_relay_open(n->network->net, &policy);
    n->relaying = x;
}

void mk_relaying_close(struct mk_node *n)
{
    mk_relay_close(n->relaying->relay);
    mk_arena_done(&n->relaying->arena);
    mk_free(n->relaying->hosts);
    mk_free(n->relaying);
}

struct mk_relay_stats mk_relaying_stats(const struct mk_node *n)
{
    return mk_relay_stats(n->relaying->relay);
}

int mk_node_relay(struct mk_node *n, const struct mk_relay_options *o, struct mk_fault *reterr)
{
    struct mk_relaying *x = n->relaying;
    struct mk_relay_policy policy = relaying_policy(x, o->mbit, o->peers);

    if (o->mbit == 0)
        return mk_fault(reterr, MK_EINVALID, "relay: mbit must be at least 1");
    if (o->acl != NULL && mk_acl_check(o->acl, reterr) != 0)
        return MK_EINVALID;
    mk_arena_done(&x->arena);
    x->acl = NULL;
    if (o->acl != NULL) {
        x->acl = mk_arena_take(&x->arena, sizeof *x->acl);
        mk_datum_copy(x->acl, &mk_acl_composition_type, o->acl, &x->arena);
    }
    mk_relay_set_policy(x->relay, &policy);
    return 0;
}

void mk_node_relay_only(struct mk_node *n, const struct mk_peer *hosts, size_t n_hosts,
                        bool exempts)
{
    struct mk_relaying *x = n->relaying;

    mk_free(x->hosts);
    x->hosts = n_hosts > 0 ? mk_memdup(hosts, n_hosts * sizeof *hosts) : NULL;
    x->n_hosts = n_hosts;
    x->only_hosts = true;
    x->exempts_hosts = exempts;
}
