/* hosting.c - what a change of hosts means for the oracle's contracts (kit/hosting.h).
 *
 * A member's address follows from its node's key, and a contract's signers never change. The
 * committee does not know which contracts exist, so it cannot wait for new ones. */
#include "hosting.h"
#include "price-oracle/internal.h"

static int hosting_before(struct mk_buf *out, const struct coa_host_change *c,
                          struct mk_fault *reterr)
{
    const struct price_oracle_content *content = c->organism->content;

    (void)reterr;
    if (content->evm.some)
        mk_buf_put_str(out, "a contract of `coalition oracle contract` keeps its signers: a host "
                            "that leaves still counts there, and a new one does not. Afterwards, "
                            "deploy a new contract and move its consumers.");
    return 0;
}

const struct coa_hosting price_oracle_hosting = {&price_oracle_service, .before = hosting_before};
