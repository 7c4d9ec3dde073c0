/* confirm.c - asks the committee for a surface's newest version, before anything of it is read.
 *
 * An old certificate stays valid, and a visitor's clock is too often wrong to judge its age. Where
 * members may lie, the answer is the certified receipt of this very request, so it cannot be
 * replayed. The reader then leaves a member that serves less. */
#include "browser/request.h"

#include "state/writes.h"

#include <mosaik/consistency.h>

#define CONFIRM_AGAIN_NS (500 * MK_MS)
#define CONFIRM_TIMEOUT_MS 10000u

static uint64_t confirm_time_ms(const struct mk_bond *b)
{
    const struct mk_id receipts = mk_receipts_id(&b->reference.stable_id);
    const struct mk_certificate *c;
    struct mk_bond_status status;

    if (mk_reader_newest(b->memory, &receipts, &c) == 0)
        return c->head.time_ms;
    mk_bond_status(b, &status);
    return status.certified_ms;
}

static void confirm_cb(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                       const struct mk_fault *fault)
{
    struct browser_request *r = mk_container_of(x, struct browser_request, exec);
    const struct mk_bond *b = r->component->bond;

    r->is_executing = false;
    if (status == 0 && outcome->commits.n == 1)
        r->confirmed = (struct browser_confirmation){r->asked_ns, outcome->commits.v[0].index,
                                                     confirm_time_ms(b), b->component.deployment};
    else if (status == MK_EREFUSED || status == MK_ENOTFOUND || status == MK_ECONFLICT ||
             status == MK_ERETIRED)
        browser_fail(r, status, fault);
}

void browser_confirm(struct browser_request *r)
{
    if (browser_is_hopeless(r))
        browser_fail(r, browser_explain_wait(r), &r->fault);
    if (r->is_executing || browser_now(r) < r->asked_ns + CONFIRM_AGAIN_NS || !browser_is_ready(r))
        return;
    r->asked_ns = browser_now(r);
    r->exec.cb = confirm_cb;
    r->is_executing =
        mk_bond_ask_newest(r->component->bond, &r->exec, r->surface, CONFIRM_TIMEOUT_MS) == 0;
}

bool browser_is_confirmed(const struct browser_request *r)
{
    const struct mk_bond *b = r->component->bond;

    return r->confirmed.asked_ns != 0 && b->bound &&
           mk_id_eq(&r->confirmed.deployment, &b->component.deployment);
}
