/* driver.c - passes each call of core/order.h to the file of this folder that handles it. */
#include "group/core/core.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/requests/pending.h"
#include "group/simplex/driver_int.h"
#include "group/upkeep/warning.h"
#include "net/bulk.h"
#include "state/statements.h"

/* --- messages and events ---------------------------------------------------------------------- */

static void driver_dispatch(struct mk_member *m, const struct mk_sx_message *msg)
{
    struct mk_sx_peer *p = &m->g->simplex->peers[m->i];

    switch ((enum mk_sx_message_tag)msg->tag) {
    case mk_sx_message_Core:
        mk_sx_instances_receive(m, &msg->u.core);
        break;
    case mk_sx_message_Input:
        mk_sx_queue_received(m, &msg->u.input);
        break;
    case mk_sx_message_AskHighest:
        p->asks = msg->u.ask_highest;
        break;
    case mk_sx_message_Highest:
        mk_sx_reads_answered(m, &msg->u.highest);
        break;
    case mk_sx_message_Role:
        mk_sx_role_received(m, &msg->u.role);
        break;
    case mk_sx_message_Stored:
        p->stored = msg->u.stored;
        mk_sx_snapshot_note_needs(m);
        break;
    case mk_sx_message_NoWaiters:
        p->no_waiters = msg->u.no_waiters;
        break;
    case mk_sx_message_AskSnapshot:
        mk_sx_transfer_asked(m);
        break;
    case mk_sx_message_Snapshot:
        mk_sx_transfer_offered(m, &msg->u.snapshot);
        break;
    case mk_sx_message_AskCerts:
        mk_sx_evidence_asked(m, &msg->u.ask_certs);
        break;
    case mk_sx_message_Certs:
        mk_sx_evidence_answered(m, &msg->u.certs);
        break;
    case mk_sx_message_Prepare:
        mk_sx_change_received(m, &msg->u.prepare);
        break;
    case mk_sx_message_Report:
        mk_sx_restart_received(m, &msg->u.report);
        break;
    case mk_sx_message_Wish:
        p->wish = msg->u.wish;
        break;
    case mk_sx_message_SyncTime:
        p->sync_ns = msg->u.sync_ns;
        break;
    case mk_sx_message_Seat:
        mk_sx_change_seated(m, &msg->u.seat);
        break;
    }
}

static void driver_greet(struct mk_sx *x, struct mk_member *m)
{
    mk_conv_widen(m->conv, MK_SX_QUEUE_BYTES);
    x->peers[m->i].relayed = x->peers[m->i].told_sync_ns = x->peers[m->i].told_stored = 0;
    if (!m->founded)
        x->peers[m->i].stored = 0;
    x->peers[m->i].told_role = (struct mk_sx_role){0};
    x->peers[m->i].lacks_report = true;
    x->peers[m->i].lacks_wish |= x->wishes.until_ns != 0;
    mk_group_wake(x->g);
    x->reads.again_ns = 0;
    mk_sx_evidence_ask(m);
    mk_sx_instances_link(m, true);
    mk_sx_change_greet(m);
}

/* Such a message is only noted, and has its effect in a later turn. */
static bool driver_is_sent_once(const struct mk_sx_message *msg)
{
    return msg->tag == mk_sx_message_Report || msg->tag == mk_sx_message_Wish;
}

static void driver_receive(struct mk_member *m, const struct mk_member_message *outer)
{
    struct mk_group *g = m->g;
    struct mk_arena arena = {0};
    struct mk_fault why = {{0}};
    struct mk_sx_message msg;

    if (outer->tag == mk_member_message_Transfer && m->in_roster && mk_order_is_hub(g))
        (void)mk_sx_role_transfer(g, outer->u.transfer.some ? &outer->u.transfer.v : NULL, m);
    if (outer->tag != mk_member_message_Simplex || !g->order.is_open ||
        g->life.state == MK_GROUP_FAILED)
        return;
    if (!m->founded) { /* it got its log between its hello and ours, and has not greeted again */
        m->founded = true;
        driver_greet(g->simplex, m);
    }
    mk_group_wake(g); /* first, so that what the message and the turn store shares one sync */
    if (mk_decode(&msg, &mk_sx_message_type, outer->u.simplex, &arena, &why) != 0)
        mk_member_drop(m, MK_CLOSE_MALFORMED, why.text);
    else if (!g->restored.listens || driver_is_sent_once(&msg))
        driver_dispatch(m, &msg);
    mk_arena_done(&arena);
}

static void driver_forget(struct mk_sx_peer *p)
{
    mk_sx_queue_clear(&p->queue);
    mk_buf_done(&p->offer);
    *p = (struct mk_sx_peer){.stored = p->stored}; /* a stopped member keeps its log */
    mk_list_init(&p->queue.inputs);
}

static void driver_part(struct mk_sx *x, struct mk_member *m)
{
    const struct mk_sx_misses misses = x->peers[m->i].misses;

    mk_sx_instances_link(m, false);
    mk_sx_queue_abandon(x, m->i);
    driver_forget(&x->peers[m->i]);
    if (mk_sx_holds_term(m)) /* or it could keep the role by reconnecting to each member in turn */
        x->peers[m->i].misses = misses;
}

/* A member votes to skip only on a sealed entry, and in doubt it cannot seal a state. */
static void driver_help_to_seal(struct mk_sx *x, uint64_t index)
{
    if (index <= x->g->seals.sealed.point.index || mk_sx_log_at(x, index) == NULL ||
        !mk_sx_takes_part(x))
        return;
    for (const struct mk_sx_entry *e; (e = mk_sx_log_at(x, index)) != NULL; index++)
        if (e->type == MK_SX_INPUT && (e->blob->p[0] & MK_ENTRY_MARK) != 0 &&
            mk_sx_input_rank(MK_BYTES(e->blob->p + 1, e->blob->n - 1)) == MK_SX_PLAIN)
            return;
    (void)mk_sx_queue_own(x, MK_BYTES("", 0));
}

static void driver_notify(struct mk_group *g, const struct mk_order_event *e)
{
    struct mk_sx *x = g->simplex;

    if (e->kind == MK_ORDER_MEMBER_SENT) {
        mk_sx_shares_received(e->member, e->n);
    } else if (e->kind == MK_ORDER_MEMBER_SERVED) {
        mk_sx_shares_served(e->member, e->n);
    } else if (e->kind == MK_ORDER_APPLIED) {
        mk_sx_shares_applied(x, e->applied);
    } else if (e->kind == MK_ORDER_MEMBER_UP || e->kind == MK_ORDER_MEMBER_FOUNDED) {
        driver_greet(x, e->member);
    } else if (e->kind == MK_ORDER_MEMBER_DOWN) {
        driver_part(x, e->member);
    } else if (e->kind == MK_ORDER_SEATS || e->kind == MK_ORDER_RESUMED) {
        mk_group_wake(g);
    } else if (e->kind == MK_ORDER_WAITER_CAME) {
        x->waiter_at = mk_sx_last(x);
    } else if (e->kind == MK_ORDER_STEP_ASIDE) {
        mk_sx_role_step_aside(x, e->n);
    } else if (e->kind == MK_ORDER_COMPUTED) {
        mk_warning_note_busy(g);
    } else if (e->kind == MK_ORDER_MARK_WANTED) {
        driver_help_to_seal(x, e->n);
    } else if (e->kind == MK_ORDER_LOG_PINNED && x->current != NULL) {
        mk_sx_journal_rewrite(x);
    }
}

/* --- the turn --------------------------------------------------------------------------------- */

static void driver_route_commands(struct mk_sx *x)
{
    struct mk_group *g = x->g;

    if (x->was_available != mk_sx_is_available(x)) {
        x->was_available = !x->was_available;
        mk_pending_routes_changed(g);
        mk_group_changed(g);
    }
    if (x->queues.has_refused) {
        x->queues.has_refused = false;
        mk_pending_release(g);
    }
    (void)mk_pending_reroute(g);
}

static void driver_commit(struct mk_sx *x)
{
    x->deadline = UINT64_MAX;
    mk_sx_transfer_turn(x);
    if (x->g->life.state == MK_GROUP_FAILED)
        return;
    driver_route_commands(x);
    mk_sx_tell_sync_time(x);
    mk_sx_tell_demand(x);
    mk_sx_queues_relay(x);
    mk_sx_pace_turn(x);
    mk_sx_instances_turn(x);
    x->was_waiting = mk_sx_queues_wait(x);
    mk_sx_journal_flush(x);
}

static void driver_after_applying(struct mk_sx *x)
{
    struct mk_group *g = x->g;

    if (mk_group_may(g, MK_INSPECT))
        mk_sx_restart_turn(x);
    mk_sx_reads_turn(x);
    mk_sx_role_turn(x);
    mk_sx_tell_progress(x);
    mk_sx_conduct_turn(x);
    if (!mk_group_is(g, MK_RESTRAINT_REWINDING)) /* the role also moves during a long rule */
        mk_sx_seat_turn(x);
    if (mk_group_may(g, MK_SUBMIT)) {
        mk_sx_wishes_turn(x);
        mk_sx_change_turn(x);
    }
    /* No further snapshot will be taken, and the records alone hold an old part of the store. */
    if (g->snap_take.behind && x->current != NULL && x->log.snapshot == mk_sx_last(x))
        mk_sx_journal_rewrite(x);
}

/* No event reports that roster/epoch.c has waited long enough. */
static void driver_plan_next_turn(struct mk_sx *x)
{
    struct mk_group *g = x->g;

    mk_sx_pace_turn(x);
    mk_sx_shares_turn(x);
    if (x->was_available && mk_state_is_paused(g->st))
        mk_sx_wake_at(x, mk_now(g->env) + MK_SX_POLL_NS);
    if (x->was_waiting != mk_sx_queues_wait(x))
        mk_group_wake(g);
}

static void driver_create(struct mk_group *g)
{
    struct mk_sx *x = mk_alloc(sizeof *x);

    x->g = g;
    x->log.first = 1;
    x->deadline = UINT64_MAX;
    mk_list_init(&x->journal.records);
    mk_list_init(&x->journal.syncs);
    for (size_t i = 0; i < MK_COUNT(x->peers); i++)
        mk_list_init(&x->peers[i].queue.inputs);
    g->simplex = x;
}

static void driver_run(struct mk_group *g, enum mk_order_phase phase)
{
    if (phase == MK_ORDER_CREATE)
        driver_create(g);
    else if (phase == MK_ORDER_TURN_CLOSED && g->restored.listens)
        mk_sx_restart_note_backup(g->simplex);
    else if (phase == MK_ORDER_TURN_COMMITS)
        driver_commit(g->simplex);
    else if (phase == MK_ORDER_TURN_APPLIED)
        driver_after_applying(g->simplex);
    else if (phase == MK_ORDER_TURN_SIGNED)
        driver_plan_next_turn(g->simplex);
}

static uint64_t driver_deadline(const struct mk_group *g)
{
    return g->simplex->deadline;
}

static void driver_close(struct mk_group *g)
{
    struct mk_sx *x = g->simplex;

    mk_sx_change_close(x);
    mk_buf_done(&x->requests.ids);
    mk_sx_transfer_end(x);
    mk_sx_evidence_close(x);
    mk_sx_journal_close(x);
    mk_sx_instance_free(&x->previous);
    mk_sx_instance_free(&x->current);
    for (size_t i = 0; i < MK_COUNT(x->peers); i++)
        driver_forget(&x->peers[i]);
    mk_sx_log_drop_below(x, mk_sx_last(x) + 1);
    mk_free(x->log.v);
    mk_free(x);
    g->simplex = NULL;
    g->order.is_open = false;
}

const struct mk_order_ops mk_simplex_ordering = {
    .begin = mk_sx_begin,
    .open = mk_sx_open,
    .close = driver_close,
    .submit = mk_sx_submit,
    .is_lost = mk_sx_is_lost,
    .read = mk_sx_read,
    .entry = mk_sx_entry,
    .snapshot = mk_sx_snapshot,
    .recover = mk_sx_recover,
    .recovery_progress = mk_sx_recovery_progress,
    .force = mk_sx_force,
    .receive = driver_receive,
    .notify = driver_notify,
    .run = driver_run,
    .deadline = driver_deadline,
    .index = mk_sx_index,
    .holds = mk_sx_holds,
    .hub = mk_sx_hub,
    .transfer = mk_sx_role_transfer,
    .expect = mk_sx_expect,
    .standing = mk_sx_standing,
    .judge = mk_sx_judge,
    .stored_by = mk_sx_stored_by,
    .describe = mk_sx_describe,
    .warn = mk_sx_warn,
    .check_invariants = mk_sx_check_invariants,
};
