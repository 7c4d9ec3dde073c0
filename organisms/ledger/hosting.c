/* hosting.c - the signers' seats in a change of hosts (kit/hosting.h). A seat is a file of its
 * owner, so only the owner can move it. */
#include "hosting.h"
#include "ledger/internal.h"

static int hosting_before(struct mk_buf *out, const struct coa_host_change *c,
                          struct mk_fault *reterr)
{
    const struct ledger_content *content = c->organism->content;

    (void)reterr;
    if (content->signers.n > 0 && c->leaves.n > 0)
        mk_buf_printf(out,
                      "its `signers` do not change, and %u of them must run. If the host that "
                      "leaves has a seat, name that file in the setting `seat` of another host.",
                      (unsigned)content->threshold);
    return 0;
}

/* With fewer signers than hosts, the host that left may have had no seat. */
static int hosting_after(const struct coa_hosted_member *m, const struct coa_host_change *c,
                         struct mk_fault *reterr)
{
    const struct ledger_content *content = c->organism->content;

    if (c->leaves.n > 0 && content->signers.n >= c->next.n &&
        mk_peer_among(mk_network_peer(mk_node_network(m->node)), c->joins.v, c->joins.n) &&
        !ledger_driver_has_seat(m->driver))
        return mk_fault(reterr, MK_ESTALE,
                        "this host has no seat; name the former host's in the setting `seat`, and "
                        "restart the node");
    return 0;
}

const struct coa_hosting ledger_hosting = {&ledger_service, .before = hosting_before,
                                           .after = hosting_after};
