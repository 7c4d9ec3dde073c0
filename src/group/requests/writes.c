/* writes.c - see writes.h. */
#include "group/requests/writes.h"

#include "group/core/order.h"
#include "group/requests/barriers.h"
#include "group/requests/direct.h"
#include "state/cancellations.h"
#include "state/writes.h"

/* A key that may only join must be able to take back a command that was refused. */
static bool writes_are_permitted(struct mk_exec_conv *x, const struct mk_signed_write *w)
{
    bool all = w->barrier ? x->may_read : x->may_write;

    for (size_t i = 0; all && i < w->commands.n; i++) {
        const struct mk_bytes command = w->commands.v[i].command;

        all = w->barrier ? mk_cancellation_is(x->g->st, command) ||
                               mk_exec_permits(x, MK_SCOPE_READ, MK_BYTES(NULL, 0))
                         : mk_exec_permits(x, MK_SCOPE_WRITE, command);
    }
    return all;
}

static int writes_check(struct mk_exec_conv *x, const struct mk_exec_write *w,
                        struct mk_fault *reterr)
{
    struct mk_group *g = x->g;

    if (!writes_are_permitted(x, &w->write))
        return mk_exec_refusal(x, reterr);
    if (x->n_waiting + w->ids.n > MK_EXECUTING_MAX)
        return mk_fault(reterr, MK_EFULL, "too many commands of this client in flight");
    if (mk_state_tolerates_liars(g->st))
        return w->write.barrier ? mk_barriers_admit(x, &g->exec.barriers_ns, &w->write, reterr) : 0;
    if (!mk_order_is(g, MK_ORDER_AVAILABLE) ||
        mk_state_index(g->st) < mk_order_index(g, MK_ORDER_LAST))
        return mk_fault(reterr, MK_ENOTLEADER, "this member is behind, or " MK_WRITE_UNTRUSTED);
    return mk_fault(reterr, MK_EREFUSED, MK_WRITE_UNTRUSTED);
}

static struct mk_waiter *writes_waiter(struct mk_exec_conv *x, const struct mk_exec_request *r,
                                       size_t nth)
{
    struct mk_waiter *w = mk_exec_waiter_new(x, r->u.write.ids.v[nth], r->u.write.certified);

    w->session = r->u.write.write.commands.v[nth].session;
    w->number = r->u.write.write.commands.v[nth].number;
    w->nth = (unsigned)nth;
    w->is_signed = true;
    w->is_direct = r->tag != mk_exec_request_Write;
    w->is_copy = r->tag == mk_exec_request_Copy;
    return w;
}

static int writes_add(struct mk_exec_conv *x, const struct mk_exec_request *r,
                      struct mk_fault *reterr)
{
    const struct mk_exec_write *w = &r->u.write;
    struct mk_waiter *waiters[MK_WRITE_COMMANDS_MAX];
    int rv;

    if (r->tag == mk_exec_request_Copy && !mk_direct_takes_copy(x, &w->write))
        return mk_fault(reterr, MK_EREFUSED, "this member takes no copy of it now");
    for (size_t i = 0; i < w->ids.n; i++)
        waiters[i] = writes_waiter(x, r, i);
    rv = mk_pending_add_signed(x->g, &w->write, waiters, w->ids.n);
    if (rv == 0)
        return 0;
    for (size_t i = 0; i < w->ids.n; i++)
        mk_exec_waiter_done(waiters[i]);
    return mk_fault(reterr, rv, "%s", mk_exec_not_taken(rv));
}

/* Keeps a direct write from being logged twice. True: nothing more is to be done for it. */
static bool writes_answer_late(struct mk_exec_conv *x, const struct mk_exec_request *r)
{
    const struct mk_exec_write *w = &r->u.write;
    struct mk_applied *commands = mk_alloc((w->ids.n + 1) * sizeof *commands);
    const enum mk_direct_past past = mk_direct_look_back(x->g, commands, &w->write);

    for (size_t i = 0; past == MK_DIRECT_APPLIED && i < w->ids.n; i++) {
        struct mk_waiter *waiter = writes_waiter(x, r, i);

        waiter->receipt = commands[i].receipt;
        mk_exec_answered(x->g, waiter, commands[i].outcome);
    }
    mk_free(commands);
    return past == MK_DIRECT_APPLIED ||
           (past == MK_DIRECT_UNCERTAIN && r->tag == mk_exec_request_Copy);
}

void mk_writes_receive(struct mk_exec_conv *x, const struct mk_exec_request *r)
{
    const struct mk_exec_write *w = &r->u.write;
    struct mk_fault why;
    int rv = writes_check(x, w, &why);

    if (rv == 0 && (r->tag == mk_exec_request_Write || !writes_answer_late(x, r)))
        rv = writes_add(x, r, &why);
    /* Whatever the reason, the client must learn that this member does not hold the copy. */
    if (rv != 0 && r->tag == mk_exec_request_Copy)
        rv = MK_EREFUSED;
    for (size_t i = 0; i < w->ids.n && rv != 0; i++)
        mk_exec_fault(x, w->ids.v[i], MK_EXEC_STEP_TURNED_AWAY, rv, &why);
}
