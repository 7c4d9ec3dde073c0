/* Committed entries become state, answers, heads: in order, each once.
 *
 * Answers are sent in the turn that applied; heads and signatures come in the next one, so
 * that only clients that asked for them wait for a trie's hashes and an ed25519 signature. A member
 * applies in slices (core/slice.h), so that its links and its node's other components are served
 * meanwhile. A slice may end inside an entry (state/slices.h).
 *
 * Where consensus had something to write or to say in this turn, applying waits for the
 * next one: the disk and the other members then work while we do.
 *
 * Among many busy groups, each finds its sessions and its state gone from the cache. So a follower
 * for which nobody waits lets some batches gather while more are under way, and applies them
 * together. */
#include "base/planted.h"
#include "collections/versions.h"
#include "group/admin/admin.h"
#include "group/certificates/certificates.h"
#include "group/certificates/heads.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/certificates/stall.h"
#include "group/core/clocks.h"
#include "group/core/core.h"
#include "group/core/handover.h"
#include "group/core/hub_int.h"
#include "group/core/order.h"
#include "group/core/present.h"
#include "group/core/room.h"
#include "group/core/slice.h"
#include "group/core/wake.h"
#include "group/past/migration.h"
#include "group/replication/replication.h"
#include "group/requests/pending.h"
#include "group/requests/polled.h"
#include "group/requests/query.h"
#include "group/requests/removed_keys.h"
#include "group/roster/roster.h"
#include "group/skips/doubts.h"
#include "group/snapshots/snapshots.h"
#include "group/upkeep/headroom.h"
#include "journal/recorder.h"
#include "state/access.h"
#include "state/requests.h"

#define APPLY_SLICE 2048u       /* entries of one turn */
#define APPLY_CLOCK_EVERY 32u   /* entries */
#define APPLY_SLICE_KEYS 16384u /* whose versions are hashed in one turn */
#define APPLY_WAITS 3u          /* turns that applying waits for consensus */
#define GATHER_NS (20 * MK_MS)
#define GATHER_ENTRIES 64u
#define GATHER_FROM_GROUPS 8u /* awake in this process */

static void apply_command(struct mk_group *g, uint64_t index, const struct mk_applied *a)
{
    g->apply.n_executed++;
    if (a->n_cited > 0 && a->changed != 0 && g->options.cited != NULL)
        g->options.cited(g->options.cited_arg, a);
    if (g->trace.active != NULL)
        mk_trace_command(g, index, a);
}

static void apply_stop(struct mk_group *g, const char *why)
{
    if (mk_state_halted(g->st))
        mk_life_halt(g, why);
    else
        mk_group_fail(g, MK_ENOTSUP, why);
    mk_life_take_cause(g, mk_state_beyond(g->st));
}

static void apply_conclude(struct mk_group *g, uint64_t index, const struct mk_order_entry *e,
                           const struct mk_applied *a)
{
    if (a->kind != mk_logged_Execute || a->marked)
        mk_group_wake(g);
    mk_throttle_applied(g, e->bytes, a);
    if (a->beyond != NULL) {
        apply_stop(g, a->beyond);
        return;
    }
    if (g->recorder != NULL)
        mk_recorder_applied(g->recorder, e->bytes, a);
    g->apply.yielded = mk_doubts_applied(g); /* the others may be waiting for its vote */
    mk_results_applied(g, e, a);
    if (g->recorded.stops && g->life.state == MK_GROUP_FAILED)
        return;
    if (mk_state_take_compaction(g->st)) {
        mk_snap_vacate(g);
        mk_snap_again(g);
    }
    /* The Check of a snapshot has no nonce, and must not hide that of an operator. */
    if (a->check && (a->nonce != 0 || !mk_state_tolerates_liars(g->st)) &&
        !mk_state_in_doubt(g->st))
        mk_level_checked(g, index, a->nonce);
    if (a->check)
        mk_stating_checked(g, a->nonce);
    if (a->membership)
        mk_reseat_applied(g);
    if ((a->epoch || a->certified_change) && index > g->heads.caught_up)
        mk_course_epoch(g, a->epoch ? MK_COURSE_PROPOSED : MK_COURSE_CERTIFIED,
                        g->reseat.roster.epoch);
    if (a->epoch)
        mk_heads_epoch(g);
    if (a->certified_change) {
        mk_heads_ask_all(g);
        mk_members_roster(g);
        mk_reseat_certified(g);
    }
    if (a->kind == mk_logged_Genesis && !a->refused)
        mk_found_compare(g);
    if (a->kind == mk_logged_Revise)
        mk_revise_applied(g);
    if (a->kind == mk_logged_Statement && !a->refused)
        mk_level_stated(g);
    if (a->kind == mk_logged_Handover || a->kind == mk_logged_Access)
        mk_group_note_operator(g);
    if (!a->refused && (a->kind == mk_logged_Access ||
                        (a->kind == mk_logged_Handover && mk_state_admits_by_map(g->st))))
        mk_group_rejudge(g);
    mk_removed_keys_applied(g);
    if (a->certified_change && mk_state_tolerates_liars(g->st))
        mk_snap_again(g); /* who knows of this change believes no older snapshot but its Propose */
    if (mk_state_tolerates_liars(g->st))
        mk_seals_applied(g, a, e->bytes.n);
    mk_stall_applied(g, e->bytes, a->marked);
    MK_ORDER_NOTIFY(g, MK_ORDER_APPLIED, .applied = a);
    if (a->heads != 0 && !mk_state_must_rewind(g->st))
        mk_heads_marked(g, a->heads);
    if (a->kind == mk_logged_Execute && a->outcome.n > 0) {
        apply_command(g, index, a);
        mk_pending_answer(g, &a->sender, a->session, a->number, a->outcome);
    }
    for (unsigned i = 0; i < a->n_commands; i++)
        apply_command(g, index, &a->commands[i]);
    if (a->n_commands > 0)
        mk_pending_written(g, a);
    if ((a->advanced || a->kind == mk_logged_Admit) && mk_state_tolerates_liars(g->st))
        mk_pending_release(g);
    if (a->kind == mk_logged_Advance)
        mk_time_applied(g);
    else if (a->changed != 0 || a->membership) /* a module begins at the next step of time */
        mk_present_wake(g);
    if (a->marked && g->life.state != MK_GROUP_FAILED)
        mk_polled_marked(g);
}

static void apply_entry(struct mk_group *g, uint64_t index, const struct mk_order_entry *e,
                        struct mk_group_slice *slice)
{
    const struct mk_applied *a;

    MK_ASSERT_RULE(index == mk_state_index(g->st) + 1 && index <= g->order.committed);
    mk_heads_settle(g);
    mk_migration_applying(g);
    mk_snap_applied(g, e->bytes.n);
    mk_headroom_applied(g, e->bytes.n);
    MK_ORDER_NOTIFY(g, MK_ORDER_APPLYING, .n = index);
    if (g->recorder != NULL)
        mk_recorder_applying(g->recorder, index);
    if (!e->is_input) {
        mk_state_skip(g->st, index);
        mk_doubts_applied(g);
        mk_results_applied(g, e, NULL);
        MK_ORDER_NOTIFY(g, MK_ORDER_SKIPPED, .n = index);
        mk_group_wake(g);
        return;
    }
    mk_throttle_applying(g, slice->began_ns);
    a = mk_state_begin_entry(g->st, e->bytes, &slice->base);
    if (a != NULL)
        apply_conclude(g, index, e, a);
}

/* A planted bug: of two commands that are both committed, the second is applied first. */
static uint64_t apply_reordered(struct mk_group *g, uint64_t index)
{
    if (g->members.self != 0 || (index | 1) > g->order.committed ||
        !mk_order_entry(g, index).is_input || !mk_order_entry(g, index ^ 1).is_input)
        return index;
    return index ^ 1;
}

/* Applying wakes the group, whose task would run the next slice before any socket is read. */
static bool apply_must_yield(struct mk_group *g, uint64_t applied, struct mk_group_slice *slice)
{
    const bool may_be_slow = g->options.skips || mk_state_tolerates_liars(g->st);

    return applied == APPLY_SLICE || mk_headroom_history_has_grown(g) ||
           ((may_be_slow || applied % APPLY_CLOCK_EVERY == 0) && mk_slice_is_over(slice));
}

/* The state hash at these entries covers the version of every key. They wait until that part is
 * ready, so that heartbeats go on meanwhile. */
static bool apply_is_prepared(struct mk_group *g, const struct mk_order_entry *e)
{
    if (!mk_state_tolerates_liars(g->st) ||
        (!mk_order_entry_is(*e, mk_logged_Check) && !mk_order_entry_is(*e, mk_logged_Propose) &&
         !mk_order_entry_is(*e, mk_logged_Statement) &&
         !mk_order_entry_is(*e, mk_logged_Reconfigure)))
        return true;
    return mk_versions_prepare(mk_state_surfaces(g->st), APPLY_SLICE_KEYS);
}

static bool apply_gathers(const struct mk_group *g)
{
    if (!g->options.gathers || g->hub.joined == NULL ||
        g->hub.joined->n_awake < GATHER_FROM_GROUPS || !mk_order_is(g, MK_ORDER_PASSIVE))
        return false;
    if (g->pending.table.n > 0 || g->query.n > 0 || mk_order_is(g, MK_ORDER_MARKS_FAST) ||
        mk_state_tolerates_liars(g->st))
        return false;
    return mk_order_index(g, MK_ORDER_LAST) > g->order.committed &&
           g->order.committed - mk_state_index(g->st) < GATHER_ENTRIES &&
           mk_now(g->env) < g->apply.moved_ns + GATHER_NS;
}

uint64_t mk_apply_deadline(const struct mk_group *g)
{
    uint64_t next = mk_state_index(g->st) + 1;

    if (mk_state_is_partial(g->st) && mk_order_entry(g, next).exists)
        return mk_now(g->env);
    if (next > g->order.committed || !mk_order_entry(g, next).exists || g->doubts.blocked ||
        mk_order_has_ended(g) || mk_snap_delays_applying(g))
        return UINT64_MAX;
    return apply_gathers(g) ? g->apply.moved_ns + GATHER_NS
                            : mk_max(mk_now(g->env), mk_polled_hold_ns(g));
}

static void apply_end_slice(struct mk_group *g, const struct mk_group_slice *slice)
{
    /* A state that stopped the member must reach no query or snapshot. */
    if (mk_state_halted(g->st) || g->recorded.stops)
        return;
    g->apply.moved_ns = mk_now(g->env);
    g->apply.spent_ns = mk_slice_spent_ns(slice);
    mk_snap_spent(g, g->apply.spent_ns);
    if (mk_state_is_partial(g->st))
        return;
    mk_overdue_applied(g);
    mk_query_applied(g);
    mk_snap_turn(g);
    mk_group_applied(g);
}

void mk_apply_turn(struct mk_group *g)
{
    uint64_t index = mk_state_index(g->st), from = index;
    struct mk_group_slice slice;

    if (mk_state_is_partial(g->st) || mk_state_is_queried(g->st))
        return;
    if (index < g->order.committed && apply_gathers(g))
        return;
    if (index < g->order.committed && mk_order_is(g, MK_ORDER_BUSY) &&
        g->apply.waited < APPLY_WAITS) {
        g->apply.waited++;
        return; /* mk_apply_deadline() asks for a turn at once */
    }
    g->apply.waited = 0;
    if (index >= g->order.committed)
        return;
    slice = mk_slice_begin(g);
    mk_doubts_look_ahead(g);
    while (index < g->order.committed && !g->apply.yielded && g->life.state != MK_GROUP_FAILED) {
        const struct mk_order_entry e = mk_order_entry(
            g, MK_PLANTED(REORDERED_APPLY) ? apply_reordered(g, index + 1) : index + 1);

        if (!e.exists)
            break; /* a snapshot that covers it is being fetched */
        if (mk_order_has_ended(g) || mk_snap_delays_applying(g) || mk_polled_holds_log(g) ||
            (e.is_input && !mk_doubts_allow(g, e.bytes)))
            break;
        mk_snap_check_limit(g);
        g->apply.yielded = !apply_is_prepared(g, &e);
        if (g->apply.yielded)
            break;
        apply_entry(g, ++index, &e, &slice);
        if (mk_state_is_partial(g->st)) {
            g->apply.yielded = true;
            break;
        }
        if (g->options.applied != NULL)
            g->options.applied(g->options.applied_arg, index);
        g->apply.yielded = index < g->order.committed &&
                           (g->apply.yielded || apply_must_yield(g, index - from, &slice));
    }
    if (index != from)
        apply_end_slice(g, &slice);
}

void mk_apply_continue(struct mk_group *g)
{
    const uint64_t index = mk_state_index(g->st) + 1;
    const struct mk_applied *a;
    struct mk_group_slice slice;
    struct mk_order_entry e;

    if (!mk_state_is_partial(g->st) || g->apply.yielded || g->life.state == MK_GROUP_FAILED)
        return;
    e = mk_order_entry(g, index);
    if (!e.exists)
        return; /* a snapshot that covers it is about to be installed */
    slice = mk_slice_begin(g);
    a = mk_state_continue_entry(g->st, &slice.base);
    if (a != NULL) {
        apply_conclude(g, index, &e, a);
        if (g->options.applied != NULL)
            g->options.applied(g->options.applied_arg, index);
    }
    g->apply.yielded = true;
    apply_end_slice(g, &slice);
    if (a != NULL)
        mk_query_continue(g);
}

void mk_apply_yield(struct mk_group *g)
{
    g->apply.yielded = true;
}

void mk_apply_resume(struct mk_group *g)
{
    g->apply.yielded = false;
}
