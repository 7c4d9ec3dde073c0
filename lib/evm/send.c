/* send.c - evm_send_start(): the transaction manager without an account file. */
#include "evm/manager.h"

#include <mosaik/loop.h>

struct evm_sending {
    struct evm_txmgr manager;
    struct evm_send *send;
};

static void send_done(struct evm_txmgr *m, int status, const struct mk_fault *fault)
{
    struct evm_send *s = mk_container_of(m, struct evm_sending, manager)->send;

    evm_send_cancel(s);
    s->done(s, status, fault);
}

void evm_send_start(struct mk_env *e, struct evm_send *s, const struct evm_send_options *o)
{
    s->impl = mk_alloc(sizeof *s->impl);
    *s->impl = (struct evm_sending){{send_done}, s};
    evm_txmgr_start(e, &s->impl->manager, &(struct evm_request){*o}, EVM_SEND_UNLIMITED);
}

void evm_send_cancel(struct evm_send *s)
{
    if (s->impl == NULL)
        return;
    s->receipt = s->impl->manager.receipt;
    evm_txmgr_close(&s->impl->manager);
    mk_free(s->impl);
    s->impl = NULL;
}

struct send_waiter {
    struct evm_send send;
    struct mk_fault *reterr;
    bool over;
    int status;
};

static void send_wake(struct evm_send *s, int status, const struct mk_fault *fault)
{
    struct send_waiter *w = mk_container_of(s, struct send_waiter, send);

    w->over = true;
    if (status != 0)
        w->status = mk_fault_from(w->reterr, status, fault, "%s", fault->text);
}

int evm_send_wait(struct mk_env *e, struct evm_receipt *ret, const struct evm_send_options *o,
                  struct mk_fault *reterr)
{
    struct send_waiter w = {{send_wake}, reterr};

    evm_send_start(e, &w.send, o);
    while (!w.over)
        mk_loop_turn(e, o->timeout_ms);
    if (w.status == 0)
        *ret = w.send.receipt;
    return w.status;
}
