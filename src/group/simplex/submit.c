/* submit.c - takes this member's inputs, and says when one must be repeated. */
#include "group/certificates/seals.h"
#include "group/requests/pending.h"
#include "group/simplex/driver_int.h"
#include "state/writes.h"

#include <mosaik/cause.h>

static struct mk_bytes submit_input_of(const struct mk_blob *entry)
{
    return MK_BYTES(entry->p + 1, entry->n - 1);
}

static bool submit_is_wanted_here(const struct mk_pending *p)
{
    mk_list_each_of (struct mk_waiter, w, &p->waiters, node) {
        if (w->kind != MK_WAITER_MEMBER)
            return true;
    }
    return false;
}

/* One that cannot leave now keeps waiting in requests/pending.c. */
static int submit_command(struct mk_sx *x, struct mk_pending *p, struct mk_fault *reterr)
{
    if (!submit_is_wanted_here(p)) /* a liar would fill this member's queue */
        return mk_fault(reterr, MK_ENOTLEADER, "each member submits its own commands");
    if (!p->is_signed &&
        x->current != NULL) /* it came before the trust; the log would not answer it */
        return mk_fault_for(reterr, MK_ENOTSUP, MK_CAUSE_UNSIGNED, MK_WRITE_UNSIGNED);
    if (!mk_sx_is_available(x) || x->queues.has_refused)
        return 0;
    if ((p->is_copy ? mk_sx_queue_copy : mk_sx_queue_own)(x, submit_input_of(p->input.entry)))
        p->input.where = MK_INPUT_FORWARDED;
    else if (!p->is_copy) /* which must not hold up the others */
        x->queues.has_refused = true;
    return 0;
}

int mk_sx_submit(struct mk_group *g, struct mk_order_input *in, struct mk_fault *reterr)
{
    struct mk_sx *x = g->simplex;
    struct mk_blob *entry;
    bool is_queued;

    if (in->kind == mk_logged_Execute || in->kind == mk_logged_Write)
        return submit_command(x, mk_container_of(in, struct mk_pending, input), reterr);
    if (!mk_sx_is_available(x) || !mk_sx_takes_part(x))
        return mk_fault(reterr, MK_ENOTLEADER, "this member is not part of a quorum now");
    if (in->kind == mk_logged_Propose)
        return mk_sx_change_submit(x, &in->logged->u.propose, reterr);
    in->sent.due_ns = mk_now(g->env) + g->members.n * mk_sx_timeout_ns(x);
    /* A log that cannot be sealed cannot be cut either, so it must not grow with time alone.
     * Nor must readings pile up while views are slow, which would slow them further. */
    if (in->kind == mk_logged_Advance && (mk_seals_stalled(g) || mk_sx_queue_has_reading(x)))
        return 0;
    entry = mk_input_encode(in->logged);
    is_queued = mk_sx_queue_own(x, submit_input_of(entry));
    mk_blob_unref(entry);
    return is_queued ? 0 : mk_fault(reterr, MK_ENOTLEADER, "too many inputs wait here; try again");
}

/* A command may have been finalized without an answer, as during a roster change. */
bool mk_sx_is_lost(struct mk_group *g, struct mk_order_input *in)
{
    if (in->entry == NULL)
        return mk_now(g->env) >= in->sent.due_ns;
    return in->where == MK_INPUT_FORWARDED &&
           !mk_sx_queue_has_own(g->simplex, submit_input_of(in->entry));
}
