/* operate.c - the operator's commands, and who may send them (state.h, kit/endorse.h). */
#include "board/state.h"

static const char *operate_purpose(const struct board_command *c)
{
    return c->tag == board_command_Evict      ? "evicts"
           : c->tag == board_command_Retain   ? "lifts its time limits"
           : c->tag == board_command_Forget   ? "removes tasks"
           : c->tag == board_command_Appoint  ? "appoints admins"
           : c->tag == board_command_Transfer ? "transfers tasks"
           : c->tag == board_command_SetRoles ? "sets roles"
                                              : NULL;
}

bool board_needs_operator(const struct board_command *c)
{
    return operate_purpose(c) != NULL;
}

static bool operate_members_act(const struct board_machine *b)
{
    return board_has_details(b) && b->keeping.retention.retains;
}

bool board_sent_by_operator(const struct board_machine *b, const struct mk_apply *a)
{
    const struct mk_peer *sender = mk_apply_sender(a);
    struct mk_bytes value;

    /* Under majority trust, the members decide whether the operator is still an admin. */
    return society_sent_by_operator(a, operate_members_act(b)) ||
           (mk_apply_is_operator(a, sender) &&
            mk_map_get(mk_apply_surfaces(a), BOARD_ADMINS, MK_ID_BYTES(sender), &value) == 0);
}

uint32_t board_evict_key(struct board_machine *b, struct mk_apply *a,
                         const struct board_evict *evict)
{
    const struct coa_range own = coa_table_range(&b->holds, &evict->worker, sizeof evict->worker);
    const uint32_t n = (uint32_t)mk_min(own.end - own.first, BOARD_BATCH_MAX);

    for (uint32_t i = 0; i < n; i++) {
        const struct board_touch *first = coa_table_at(&b->holds, own.first);
        struct board_entry *e = board_find(b, &first->task);

        board_take_back(b, a, e, evict->reason);
        board_publish(b, a, e);
    }
    return n + board_unassign(b, a, &evict->worker, BOARD_BATCH_MAX - n);
}

/* Returns how many tasks an Evict or a Transfer has changed. */
static uint32_t operate_run(struct board_machine *b, struct mk_apply *a,
                            const struct board_command *c)
{
    if (c->tag == board_command_Evict)
        return board_evict_key(b, a, &c->u.evict);
    if (c->tag == board_command_Transfer)
        return board_transfer_tasks(b, a, &c->u.transfer);
    if (c->tag == board_command_Retain)
        board_retain(b, a);
    else if (c->tag == board_command_Forget)
        board_forget(b, a, c->u.forget.tasks);
    else if (c->tag == board_command_SetRoles)
        board_set_roles(b, a, &c->u.set_roles);
    else
        board_appoint(a, c->u.appoint.admins);
    return 0;
}

static bool operate_has_tasks(struct board_machine *b, const struct mk_peer *peer)
{
    const struct coa_range own = coa_table_range(&b->holds, peer, sizeof *peer);

    if (own.end > own.first)
        return true;
    for (size_t i = 0; i < b->details.n; i++) {
        const struct board_detail *d = coa_table_at(&b->details, i);

        if (((d->assignee.some && mk_peer_eq(&d->assignee.v, peer)) ||
             (d->reviewer.some && mk_peer_eq(&d->reviewer.v, peer))) &&
            !board_has_ended(b, &d->id))
            return true;
    }
    return false;
}

/* A host endorses a command together with the state that it would change. An endorsement that comes
 * after the effect is therefore worthless once there is something to undo. */
static struct mk_id operate_subject(struct board_machine *b, struct mk_apply *a,
                                    const struct board_command *c, struct mk_bytes command)
{
    uint64_t state = 0;

    if (c->tag == board_command_Appoint)
        state = mk_surface_index(mk_apply_surfaces(a), BOARD_ADMINS);
    else if (c->tag == board_command_SetRoles)
        state = mk_surface_index(mk_apply_surfaces(a), BOARD_ROLES);
    else if (c->tag == board_command_Evict)
        state = operate_has_tasks(b, &c->u.evict.worker);
    return mk_hash_many(
        (struct mk_bytes[]){mk_encode_in(mk_apply_arena(a), &mk_u64_type, &state), command}, 2);
}

int board_operate(struct board_machine *b, struct mk_apply *a, const struct board_command *c,
                  struct mk_bytes command)
{
    /* As a mere admin, the operator must not appoint itself or remove unarchived tasks. */
    const bool by_operator = c->tag == board_command_Evict
                                 ? board_sent_by_operator(b, a)
                                 : society_sent_by_operator(a, operate_members_act(b));
    const bool members_may =
        operate_members_act(b) || (board_has_details(b) && c->tag == board_command_Retain);
    struct mk_id subject;
    uint32_t n = 0;

    if (!by_operator && !(members_may && society_sent_by_member(a)))
        return mk_refuse(a, "operator: only %s %s",
                         mk_apply_is_operator(a, mk_apply_sender(a)) ? "a quorum of the hosts"
                                                                     : "the board's operator",
                         operate_purpose(c));
    if (c->tag == board_command_Forget && board_has_archive(b) &&
        (board_archives(b) || !by_operator))
        return mk_refuse(a, "archive: tasks leave this board only for its archive, by themselves");
    subject = operate_subject(b, a, c, command);
    if (by_operator || society_endorse(&b->endorsements, a, MK_ID_BYTES(&subject))) {
        n = operate_run(b, a, c);
        if (n < BOARD_BATCH_MAX) /* otherwise its sender repeats it */
            society_endorsements_spend(&b->endorsements, a, MK_ID_BYTES(&subject));
    }
    if (c->tag == board_command_Evict || c->tag == board_command_Transfer)
        mk_apply_answer(a, &mk_u32_type, &n);
    return 0;
}
