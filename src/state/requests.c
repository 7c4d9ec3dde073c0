/* requests.c - see internal/apply.h and requests.h. */
#include "state/requests.h"
#include "state/state_int.h"

#include <internal/apply.h>

void mk_apply_halt(struct mk_apply *a, const char *why)
{
    mk_apply_halt_for(a, MK_CAUSE_NONE, why);
}

void mk_apply_halt_for(struct mk_apply *a, enum mk_cause cause, const char *why)
{
    struct mk_fault fault;

    mk_fault_for(&fault, 0, cause, "%s", why);
    mk_apply_halt_with(a, &fault);
}

void mk_apply_halt_with(struct mk_apply *a, const struct mk_fault *why)
{
    struct mk_state *s = a->s;

    if (mk_fiber_is_cancelled())
        return;
    if (!s->halted && !s->runs.halts)
        s->beyond = *why;
    /* The cause may be an outcome that the committee will not take, and the member must vote. */
    if (mk_state_in_doubt(s))
        s->runs.halts = true;
    else
        s->halted = true;
}

void mk_apply_compact(struct mk_apply *a)
{
    a->s->wants_compaction = true;
}

void mk_apply_name_rule(struct mk_apply *a, const char *name)
{
    size_t n = 0;

    for (; name[n] != '\0' && n + 1 < sizeof a->s->rule; n++)
        a->s->rule[n] = (char)(name[n] > ' ' && name[n] <= '~' ? name[n] : '?');
    a->s->rule[n] = '\0';
}

void mk_apply_each_satisfied(const struct mk_apply *a,
                             bool (*visit)(void *arg, const struct mk_peer *sender), void *arg)
{
    const struct mk_list *order = &a->s->sessions.order;

    for (const struct mk_list *at = order->prev; at != order; at = at->prev) {
        const struct mk_session *x = mk_container_of(at, struct mk_session, order);

        /* An outcome begins with its status. */
        if (x->n > 0 && x->outcome[0] == 0 && !visit(arg, &x->peer))
            return;
    }
}

const char *mk_state_rule(const struct mk_state *s)
{
    return s->rule;
}

bool mk_state_halted(const struct mk_state *s)
{
    return s->halted;
}

const struct mk_fault *mk_state_beyond(const struct mk_state *s)
{
    return &s->beyond;
}

bool mk_state_take_compaction(struct mk_state *s)
{
    const bool wanted = s->wants_compaction;

    s->wants_compaction = false;
    return wanted;
}
