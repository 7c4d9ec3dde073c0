/* adaptive.c - a searcher that learns its share: it bids more after losing an auction, and less
 * after winning one.
 *
 *     adaptive bot/node.toml */
#include "searcher/policy.h"

#include <inttypes.h>
#include <stdio.h>

enum { FIRST_BPS = 8500, LEAST_BPS = 5000, MOST_BPS = 9900, RAISE_BPS = 300, CUT_BPS = 100 };

struct adaptive {
    struct searcher_policy policy;
    uint16_t share_bps;
};

static int adaptive_decide(struct searcher_policy *p, const struct searcher_view *v,
                           struct searcher_answer *ret)
{
    const struct adaptive *a = mk_container_of(p, struct adaptive, policy);
    struct searcher_trade trade;

    if (searcher_detect(&trade, v->pools, v->n_pools))
        searcher_bid(ret, v, &trade, a->share_bps);
    return 0;
}

static void adaptive_report(struct searcher_policy *p, const struct searcher_report *r)
{
    struct adaptive *a = mk_container_of(p, struct adaptive, policy);

    if (r->result.tag == searcher_result_Outbid && a->share_bps + RAISE_BPS <= MOST_BPS)
        a->share_bps += RAISE_BPS;
    else if (r->result.tag == searcher_result_Landed && r->final && a->share_bps > LEAST_BPS)
        a->share_bps -= CUT_BPS;
    fprintf(stderr, "slot %" PRIu64 ": the share is 0.%04u\n", r->slot, a->share_bps);
}

int main(int argc, char **argv)
{
    struct adaptive a = {{adaptive_decide, adaptive_report}, FIRST_BPS};
    struct mk_fault fault = {"usage: adaptive NODE"};

    if (argc == 2 && searcher_run(argv[1], &a.policy, &fault) == 0)
        return 0;
    fprintf(stderr, "%s\n", fault.text);
    return 1;
}
