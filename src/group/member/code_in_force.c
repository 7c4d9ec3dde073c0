/* code_in_force.c - see code_in_force.h. */
#include "group/member/code_in_force.h"
#include "group/byzantine/seals.h"

#include <internal/code_hooks.h>

void mk_code_in_force_tell(struct mk_group *g, struct mk_member *m)
{
    const struct mk_machine *own = mk_machine_innermost(mk_state_machine(g->st));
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
    struct mk_machine *own =
        (struct mk_machine *)(uintptr_t)mk_machine_innermost(mk_state_machine(g->st));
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
    if (witnesses >= mk_trust_to_forge(mk_seals_trust(g), mk_group_roster(g)))
        g->revise.lacked = why;
}

const char *mk_code_in_force_lacked(const struct mk_group *g)
{
    return g->revise.lacked.text[0] != '\0' ? g->revise.lacked.text : NULL;
}
