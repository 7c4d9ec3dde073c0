/* limits.c - see limits.h. */
#include "group/requests/limits.h"

#include "group/requests/exec.h"
#include "state/runs.h"

#include <internal/outcome.h>
#include <mosaik/values.h>

enum mk_cause mk_limits_cause_of(struct mk_bytes outcome)
{
    struct mk_arena arena = {0};
    const struct mk_outcome *o = mk_decode_in(&arena, &mk_outcome_type, outcome);
    struct mk_fault why;
    const enum mk_cause cause =
        o != NULL ? mk_cause_of(mk_outcome_fault(o, &why), &why) : MK_CAUSE_OTHER;

    mk_arena_done(&arena);
    return cause;
}

/* A pause may follow anybody's command. A rule with a bug is not skipped, so an earlier skip says
 * nothing about it. */
static const struct mk_run_note *limits_last_note(const struct mk_waiter *w, bool is_pause)
{
    const struct mk_state *st = w->client->g->st;
    const struct mk_skips all = mk_state_skips(st);

    for (size_t i = all.n; i-- > 0;) {
        const struct mk_run_place *p = &all.v[i].place;

        if (p->sender.some &&
            (is_pause || (p->index > w->since_index &&
                          mk_peer_eq(&p->sender.v, mk_link_peer(w->client->conv->link)))))
            return mk_state_note(st, p);
    }
    return NULL;
}

void mk_limits_tell(const struct mk_waiter *w, struct mk_bytes outcome)
{
    struct mk_exec_conv *x = w->client;
    const struct mk_run_note *note;
    struct mk_buf pc = {0};
    enum mk_cause cause;
    uint8_t met;

    if (outcome.p[0] == 0 /* its status */ || x->conv == NULL ||
        !mk_link_speaks(x->conv->link, MK_PROTOCOL_LIMITS))
        return;
    cause = mk_limits_cause_of(outcome);
    if (cause != MK_CAUSE_RULE_FAILED && cause != MK_CAUSE_PAUSED)
        return;
    note = limits_last_note(w, cause == MK_CAUSE_PAUSED);
    if (note == NULL || note->why[0] == '\0')
        return;
    met = (uint8_t)(note->is_fuel ? MK_RUN_FUEL : note->cause);
    mk_outcome_put(&pc, 0, "", MK_BYTES(NULL, 0), 0, MK_BYTES(&met, 1));
    mk_exec_plain(x, w->id, MK_EXEC_STEP_LIMIT, mk_buf_bytes(&pc));
    mk_buf_done(&pc);
}
