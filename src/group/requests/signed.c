/* signed.c - signed commands before they go to the log.
 *
 * The log turns a Write away if its writer has no admission there, or if its end lies too far ahead
 * of machine time, which stands still while a group rests. So the member that was given the Write
 * holds it, and asks for both. It verifies no signature: all members do when they apply it. */
#include "group/core/clocks.h"
#include "group/core/consent.h"
#include "group/core/order.h"
#include "group/requests/barriers.h"
#include "group/requests/pending.h"
#include "group/signed.h"
#include "state/retirement.h"

/* Writing keeps machine time so close, so that ends pass and sessions can be forgotten. */
#define TIME_LAG_MS 60000u

const char *mk_signed_why_held(const struct mk_group *g)
{
    if (mk_order_is(g, MK_ORDER_AVAILABLE) && mk_consent_holds_time(g))
        return MK_CONSENT_BUSY;
    if (mk_order_is(g, MK_ORDER_AVAILABLE))
        return "the committee's time is behind; waiting for members' clocks";
    return mk_order_is(g, MK_ORDER_LEADERLESS)
               ? "the committee has no quorum; its status shows which members are missing"
               : "the committee has no quorum, or is electing a leader";
}

static int signed_time_ready(struct mk_group *g, uint64_t end_ms, struct mk_fault *reterr)
{
    uint64_t now_ms = mk_time_reading_ms(g);

    if (end_ms <= mk_state_time_ms(g->st) + MK_WRITE_AHEAD_MS) {
        if (mk_state_last_ms(g->st, mk_net_self(g->net)) + TIME_LAG_MS < now_ms)
            mk_time_want(g);
        return 0;
    }
    if (end_ms > now_ms + MK_WRITE_AHEAD_MS)
        return mk_fault(reterr, MK_EREFUSED, MK_WRITE_AHEAD);
    mk_time_holds_write(g);
    mk_fault(reterr, MK_ETIMEDOUT, "%s", mk_signed_why_held(g));
    return MK_SIGNED_HOLD;
}

/* Its client or driver, even if it was first passed on or copied. NULL: neither waits here. */
static const struct mk_waiter *signed_writer(const struct mk_pending *p)
{
    mk_list_each_of (const struct mk_waiter, w, &p->waiters, node) {
        if (w->kind != MK_WAITER_MEMBER && !w->is_copy)
            return w;
    }
    return NULL;
}

int mk_signed_ready(struct mk_group *g, const struct mk_pending *p, struct mk_fault *reterr)
{
    const struct mk_waiter *w = signed_writer(p);
    int rv, admitted = 0;

    if (p->end_ms == 0 || w == NULL || mk_state_retired(g->st))
        return 0;
    rv = signed_time_ready(g, p->end_ms, reterr);
    if (rv >= 0 && w->kind == MK_WAITER_CLIENT && !p->is_barrier)
        admitted = mk_admit_ready(g, w->client, reterr);
    return admitted != 0 ? admitted : rv;
}

/* An approval must not wait for machine time, which may be waiting for it (core/consent.h). */
static uint64_t signed_start_ms(struct mk_group *g, struct mk_bytes command)
{
    const uint64_t machine_ms = mk_state_time_ms(g->st);

    return machine_ms != 0 && mk_consent_is_approval(g, command) ? machine_ms
                                                                 : mk_time_reading_ms(g);
}

/* A retry keeps its end: with a later one it could be applied again once its session is forgotten.
 */
int mk_signed_submit(struct mk_group *g, struct mk_waiter *w, uint64_t session, uint64_t number,
                     struct mk_bytes command)
{
    struct mk_write_command *c = &w->submit->last;
    struct mk_signed_write write = {.commands = {c, 1}};

    if (command.n > MK_COMMAND_MAX)
        return MK_ELIMIT;
    if (c->end_ms == 0 || c->session != session || c->number != number)
        c->end_ms = signed_start_ms(g, command) + MK_WRITE_LIFE_MS;
    *c = (struct mk_write_command){session, number, c->end_ms, command};
    mk_write_sign(&write, g->key, &g->deployment);
    return mk_pending_add_signed(g, &write, &w, 1);
}

void mk_signed_forwarded_in(struct mk_member *m, const struct mk_forward_write *f)
{
    struct mk_waiter *w;

    if (!mk_state_tolerates_liars(m->g->st))
        return; /* not applied here yet; the sender tries again */
    if (f->write.barrier && !mk_barriers_are_valid(m->g, &f->write))
        return; /* the sender may be faulty */
    w = mk_waiter_new(MK_WAITER_MEMBER, f->id, false);
    w->member = m;
    mk_list_add_tail(&m->waiters, &w->owner);
    if (mk_pending_add_signed(m->g, &f->write, &w, 1) != 0)
        mk_waiter_free(w);
}
