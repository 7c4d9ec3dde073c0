/* code_in_force.c - see code_in_force.h. */
#include "group/admin/code_in_force.h"

#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "state/revision.h"

#include <internal/code_hooks.h>

#define CODE_HAND_OVER_NS (2 * MK_S)

void mk_code_in_force_tell(struct mk_group *g, struct mk_member *m)
{
    const struct mk_machine *own = mk_state_own_machine(g->st);
    const struct mk_code_hooks *hooks = mk_machine_code_hooks(own);
    struct mk_member_message msg = {.tag = mk_member_message_InForce};
    struct mk_buf code = {0};

    if (hooks == NULL || !g->described.settled || g->described.revision != own->revision)
        return;
    hooks->save(own, &code);
    msg.u.in_force = mk_buf_bytes(&code);
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *to = g->members.v[i];

        if (i != g->members.self && to->up && (m == NULL || m == to))
            mk_member_send(to, &msg);
    }
    mk_buf_done(&code);
}

void mk_code_in_force_received(struct mk_member *m, struct mk_bytes code)
{
    struct mk_group *g = m->g;
    struct mk_machine *own = mk_state_own_machine(g->st);
    const struct mk_code_hooks *hooks = mk_machine_code_hooks(own);
    struct mk_fault why;
    size_t witnesses = 0;

    m->lacked_code = MK_ZERO_ID;
    if (hooks == NULL || hooks->load(own, code, /* take= */ false, &why) != MK_ENOTSUP)
        return;
    m->lacked_code = mk_hash(code);
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *x = g->members.v[i];

        witnesses += x->used && x->up && x->in_roster && mk_id_eq(&x->lacked_code, &m->lacked_code);
    }
    if (witnesses >= mk_trust_to_forge(mk_seals_trust(g), mk_group_roster(g))) {
        g->code_in_force.lacked = why;
        mk_group_wake(g);
    }
}

bool mk_code_in_force_has_stopped(const struct mk_group *g)
{
    return g->life.state == MK_GROUP_FAILED && g->life.cause == MK_CAUSE_LACKS_CODE;
}

static void code_hand_over(struct mk_group *g)
{
    uint64_t slots = 0;

    g->code_in_force.lead_until_ns = mk_now(g->env) + CODE_HAND_OVER_NS;
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *x = g->members.v[i];

        if (x->used && x->up && x->in_roster && !mk_id_is_zero(&x->lacked_code))
            slots |= UINT64_C(1) << i;
    }
    MK_ORDER_NOTIFY(g, MK_ORDER_STEP_ASIDE, .n = slots);
}

bool mk_code_in_force_stops(struct mk_group *g)
{
    if (mk_code_in_force_lacked(g) == NULL)
        return false;
    if (mk_order_is_hub(g) && g->code_in_force.lead_until_ns == 0)
        code_hand_over(g);
    if (!mk_order_is_hub(g) || mk_now(g->env) >= g->code_in_force.lead_until_ns) {
        mk_life_stop(g, mk_code_in_force_lacked(g)->text);
        mk_life_take_cause(g, mk_code_in_force_lacked(g));
    }
    return true;
}
