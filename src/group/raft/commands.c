/* commands.c - the way of a command (requests/pending.c) to the leader's log.
 *
 *   we lead -------> QUEUED --batch.c--> PROPOSED
 *   leader linked -> FORWARDED; under trust = "all" the leader's answer counts
 *   neither -------> WAITS
 *
 * When the leader or a link changes, nobody knows what became of the proposed and forwarded ones,
 * so they are submitted again. Those that only other members asked for are refused instead, and
 * those members send them to the new leader. */
#include "group/core/core.h"
#include "group/core/present.h"
#include "group/core/wake.h"
#include "group/raft/leader_checks.h"
#include "group/raft/raft_int.h"
#include "group/requests/barriers.h"
#include "group/requests/exec.h"
#include "group/requests/pending.h"
#include "state/writes.h"

/* The node before which p goes. What the first leader's driver sends at once begins the history,
 * such as a Chronicle's first entry, although clients may have waited longer for the Founding.
 * A member that is alone may have applied the Founding before its driver learns that it leads. */
static struct mk_list *commands_place(struct mk_group *g, const struct mk_pending *p)
{
    const struct mk_peer *self = mk_net_self(g->net);

    if (!g->commands.has_proposed && mk_peer_eq(&p->sender, self)) {
        mk_list_each_of (struct mk_pending, other, &g->commands.queue, input.queue) {
            if (!mk_peer_eq(&other->sender, self))
                return &other->input.queue;
        }
    }
    return &g->commands.queue;
}

static void commands_enqueue(struct mk_group *g, struct mk_pending *p)
{
    struct mk_blob *fresh;

    if (p->input.entry->refs > 1) { /* an earlier proposal shares it, with its mark */
        fresh = mk_blob_new(p->input.entry->p, p->input.entry->n);
        mk_blob_unref(p->input.entry);
        p->input.entry = fresh;
    }
    p->input.entry->p[0] = 0;
    p->input.where = MK_INPUT_QUEUED;
    mk_list_del(&p->input.queue);
    mk_list_add_tail(commands_place(g, p), &p->input.queue);
}

/* Both messages end with what follows the entry's frame byte and tag. */
static void commands_forward(struct mk_group *g, struct mk_pending *p, struct mk_member *leader)
{
    uint8_t head[16];
    struct mk_buf h = {.p = head, .cap = sizeof head};
    struct mk_bytes parts[2] = {[1] = MK_BYTES(p->input.entry->p + 2, p->input.entry->n - 2)};

    p->input.forward_id = mk_members_forward_id(g);
    mk_put_varint(&h, p->is_signed ? mk_member_message_Write : mk_member_message_Forward);
    mk_put_varint(&h, p->input.forward_id);
    mk_neglect_sent(g, &p->input.sent);
    if (!p->is_signed)
        mk_buf_put_u8(&h, 0); /* no query */
    parts[0] = mk_buf_bytes(&h);
    mk_member_put(leader, parts, 2);
    p->input.where = MK_INPUT_FORWARDED;
    mk_list_each_of (struct mk_waiter, w, &p->waiters, node) {
        if (w->kind == MK_WAITER_CLIENT)
            mk_exec_hint(w->client, &leader->peer);
    }
}

static bool commands_wanted_here(const struct mk_pending *p)
{
    mk_list_each_of (struct mk_waiter, w, &p->waiters, node) {
        if (w->kind != MK_WAITER_MEMBER)
            return true;
    }
    return false;
}

int mk_commands_submit(struct mk_group *g, struct mk_pending *p, struct mk_fault *reterr)
{
    struct mk_member *leader = mk_member_leader(g);

    MK_ASSERT(p->input.where == MK_INPUT_WAITS);
    (void)mk_present_request(g); /* the readings then reach the leader soon after the command */
    if (mk_group_leads(g)) {
        commands_enqueue(g, p);
        mk_group_wake_log(g);
    } else if (!commands_wanted_here(p)) {
        return mk_fault(reterr, MK_ENOTLEADER, "not the leader");
    } else if (leader != NULL && leader->up) {
        commands_forward(g, p, leader);
    }
    return 0;
}

bool mk_commands_is_lost(struct mk_group *g, struct mk_order_input *in)
{
    if (in->where != MK_INPUT_FORWARDED)
        return false;
    if (mk_now(g->env) >= in->sent.due_ns)
        mk_censorship_overdue(g, in->entry);
    return in->kind == mk_logged_Write && mk_neglect_due(g, &in->sent, "a command");
}

bool mk_commands_is_write(const struct mk_group *g, const struct mk_logged *e)
{
    if (!mk_state_tolerates_liars(g->st))
        return e->tag == mk_logged_Execute && e->u.execute.command.n <= MK_COMMAND_MAX;
    return e->tag == mk_logged_Write && e->u.write.commands.n > 0 &&
           (!e->u.write.barrier || mk_barriers_are_valid(g, &e->u.write)) &&
           mk_encoded_len(&mk_signed_write_type, &e->u.write) <= WRITE_MAX;
}

void mk_commands_expedite(struct mk_member *from, const struct mk_logged *e)
{
    struct mk_group *g = from->g;
    struct mk_waiter *w = mk_waiter_new(MK_WAITER_MEMBER, OVERDUE_ID, false);
    bool is_signed = e->tag == mk_logged_Write;
    struct mk_execute x =
        is_signed ? (struct mk_execute){.sender = e->u.write.sender} : e->u.execute;
    struct mk_pending *p;

    if (is_signed)
        mk_write_name(&e->u.write, &x.session, &x.number);
    w->member = from;
    mk_list_add_tail(&from->waiters, &w->owner);
    if ((is_signed ? mk_pending_add_signed(g, &e->u.write, &w, 1)
                   : mk_pending_add(g, &x.sender, x.session, x.number, x.command, w)) != 0)
        mk_waiter_free(w);
    p = mk_pending_find(g, &x.sender, x.session, x.number, is_signed);
    /* The followers wait to see it in the log once more. */
    if (p != NULL && p->input.where == MK_INPUT_HELD && is_signed)
        commands_enqueue(g, p);
    mk_group_wake(g);
    if (p == NULL || p->input.where != MK_INPUT_QUEUED)
        return;
    mk_list_del(&p->input.queue);
    mk_list_add_tail(g->commands.queue.next, &p->input.queue);
}

void mk_commands_answered(struct mk_group *g, struct mk_member *m, uint64_t id,
                          const struct mk_outcome *outcome)
{
    struct mk_buf b = {0};

    if (m != mk_member_leader(g) && outcome->status != (uint32_t)-MK_ENOTLEADER)
        return;
    mk_list_each_of (struct mk_pending, p, &g->pending.all, order) {
        if (p->input.where != MK_INPUT_FORWARDED || p->input.forward_id != id)
            continue;
        if (outcome->status == (uint32_t)-MK_ENOTLEADER) {
            p->input.where = MK_INPUT_WAITS;
            break;
        }
        if (p->is_signed || mk_state_tolerates_liars(g->st))
            break; /* the leader's word is not taken */
        mk_encode(&b, &mk_outcome_type, outcome);
        mk_pending_conclude(g, p, mk_buf_bytes(&b));
        break;
    }
    mk_buf_done(&b);
}

unsigned mk_pending_take(struct mk_group *g, struct mk_blob **ret, unsigned room)
{
    struct mk_list *at;
    unsigned n = 0;

    while (n < room && (at = mk_list_pop(&g->commands.queue)) != NULL) {
        struct mk_pending *p = mk_container_of(at, struct mk_pending, input.queue);

        p->input.where = MK_INPUT_PROPOSED;
        g->commands.has_proposed = true;
        ret[n++] = mk_blob_ref(p->input.entry);
    }
    return n;
}

void mk_commands_put_back(struct mk_group *g)
{
    mk_list_each_of (struct mk_pending, p, &g->pending.all, order) {
        if (p->input.where == MK_INPUT_QUEUED ||
            (p->input.where == MK_INPUT_PROPOSED && p->input.entry->refs == 1))
            commands_enqueue(g, p);
    }
}
