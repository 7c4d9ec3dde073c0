/* results.c - members compare their results before they sign them (results.h).
 *
 *   marked entry applied --> a point, reported to all --> a quorum has the same --> recorded
 *   --durable--> heads up to there are signed (withheld.c)
 *
 * Reports are not signed and bind nobody. If the members split, no result has a quorum, so none is
 * signed, and the owners only have to correct the code. A result covers all earlier ones, so only
 * the newest point with a quorum matters. Safety rests on the record alone: a false report can cost
 * a member its way back, but gets nothing signed twice.
 *
 * Under trust = "all" followers need no links to each other, so the hub tells them when it
 * has a quorum. */
#include "group/certificates/results.h"

#include "base/planted.h"
#include "group/certificates/certificates.h"
#include "group/certificates/signers.h"
#include "group/core/code.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "state/requests.h"
#include "state/runs.h"

#include <stdio.h>
#include <string.h>

#define POINTS_MAX 256u  /* above it the older half goes */
#define POINTS_KEPT 8u   /* the newest, also once they are recorded: others may still need them */
#define EARLY_MAX 64u    /* reports of one member on entries that are not applied here yet */
#define ENTRY_START 128u /* bytes that hold a command's sender, session and number */

#define STEADY_ENTRIES 32u /* between two records */
#define RECORD_WAIT_NS (10 * MK_MS)

struct results_point {
    struct mk_activity at;
    struct mk_id log, result;
    struct mk_id other;    /* the first other result that was reported */
    uint32_t same, others; /* slots of the members that have `result`, and `other`, as bits */
    uint32_t certain;      /* those of `others` that have had a quorum for it */
    bool repeats;          /* no rule has run since the point before it, and nothing has changed */
    bool storing;          /* a record that stands for it may not be durable yet */
    uint64_t lsn;
    bool noted;         /* ready_lsn is known */
    uint64_t ready_lsn; /* that must be durable before it is reported (completed.c) */
};

static struct results_point *results_points(const struct mk_group *g, size_t *ret_n)
{
    *ret_n = g->results.points.n / sizeof(struct results_point);
    return (struct results_point *)(void *)g->results.points.p;
}

/* Each point has its tips (recorded.c) at the same place of another buffer. */
static struct mk_bytes results_tips(const struct mk_group *g, size_t i)
{
    size_t n, each;

    (void)results_points(g, &n);
    MK_ASSERT(i < n && g->results.tips.n % n == 0);
    each = g->results.tips.n / n;
    return MK_BYTES(g->results.tips.p + i * each, each);
}

static void results_drop_points(struct mk_group *g, size_t n)
{
    if (n == 0)
        return;
    mk_buf_drop_front(&g->results.tips, n * results_tips(g, 0).n);
    mk_buf_drop_front(&g->results.points, n * sizeof(struct results_point));
}

/* The first points, which may be reported and counted. */
static const struct results_point *results_ready_points(const struct mk_group *g, size_t *ret_n)
{
    const struct results_point *v = results_points(g, ret_n);

    while (*ret_n > 0 &&
           (!v[*ret_n - 1].noted || v[*ret_n - 1].ready_lsn > mk_store_durable(g->store)))
        --*ret_n;
    return v;
}

/* --- reports ---------------------------------------------------------------------------------- */

/* Under trust = "all" a follower mostly needs only the hub's report. On Simplex a report
 * travels with the seal of its entry, without which it cannot be recorded. */
static bool results_is_urgent(struct mk_group *g, const struct mk_member *to)
{
    return mk_order_is(g, MK_ORDER_MARKS_FAST) && !mk_order_is(g, MK_ORDER_LEADERLESS) &&
           (mk_order_is_hub(g) || to == mk_order_remote_hub(g) || mk_state_tolerates_liars(g->st));
}

/* It cannot use the hub's report yet, which can therefore travel with the entry or its commit. */
static bool results_lacks_entry(const struct mk_member *m, uint64_t index)
{
    return !mk_state_tolerates_liars(m->g->st) && mk_order_is_hub(m->g) &&
           m->g->ordering->stored_by(m) < index;
}

/* Could a quorum skip an input that the hub and one follower have completed? Then that follower
 * presumes nothing, and waits for the hub to say that it has a quorum. */
static bool results_need_confirmation(const struct mk_group *g)
{
    return g->options.skips && mk_state_roster(g->st)->peers.n >= mk_group_quorum(g) + 2;
}

static void results_send(struct mk_member *m, const struct results_point *p,
                         enum mk_result_kind kind)
{
    const struct mk_member_message msg = {
        .tag = mk_member_message_Result,
        .u.result = {p->at.index, p->log, p->result, (uint8_t)kind}};

    if (m->i == m->g->members.self)
        return;
    if (kind == MK_RESULT_DIFFERS ||
        (!p->repeats && (kind == MK_RESULT_OWN || results_need_confirmation(m->g)) &&
         results_is_urgent(m->g, m) && !results_lacks_entry(m, p->at.index)))
        mk_member_send(m, &msg);
    else
        mk_member_send_late(m, &msg);
}

/* The newest points above `after`, and the recorded one. */
static void results_send_points(struct mk_member *m, uint64_t after)
{
    size_t n;
    const struct results_point *v = results_ready_points(m->g, &n);

    for (size_t i = 0; i < n; i++)
        if (v[i].at.index > after &&
            (i + POINTS_KEPT >= n || v[i].at.index == m->g->results.durable))
            results_send(m, &v[i],
                         v[i].at.index <= m->g->results.agreed ? MK_RESULT_AGREED : MK_RESULT_OWN);
}

static void results_note_difference(struct mk_member *m, const struct mk_activity *at)
{
    struct mk_member_results *r = &m->results;

    if (r->differs_at != 0)
        return;
    r->differs_at = at->index;
    r->told = false;
    mk_result_place(r->place, &r->equal, at);
    mk_group_changed(m->g);
}

static void results_compare(struct mk_member *m, struct results_point *p,
                            const struct mk_result_report *theirs)
{
    struct mk_group *g = m->g;
    const uint32_t bit = 1u << m->i;

    if (!mk_id_eq(&theirs->log, &p->log))
        return; /* another log is a matter for seals.c and rollback.c */
    if (mk_id_eq(&theirs->result, &p->result)) {
        p->same |= bit;
        m->results.equal = p->at;
        if (m->results.differs_at != 0 && m->results.differs_at <= p->at.index) {
            m->results.differs_at = 0;
            mk_group_changed(g);
        }
        if (theirs->kind == MK_RESULT_AGREED && m->in_roster && !mk_trusted_doubts(g))
            g->results.heard = mk_max(g->results.heard, p->at.index);
        return;
    }
    if (p->others == 0)
        p->other = theirs->result;
    if (mk_id_eq(&theirs->result, &p->other)) {
        p->others |= bit;
        p->certain |= theirs->kind == MK_RESULT_AGREED ? bit : 0;
    }
    /* It may be too far ahead to find that out from our own reports. */
    if (m->results.differs_at == 0 && mk_group_may(g, MK_REPORT))
        results_send(m, p, MK_RESULT_DIFFERS);
    results_note_difference(m, &p->at);
}

void mk_results_received(struct mk_member *m, const struct mk_result_report *r)
{
    struct mk_group *g = m->g;
    struct mk_buf *early = &m->results.early;
    size_t n;
    struct results_point *v = results_points(g, &n);

    if (r->index > mk_state_index(g->st)) {
        if (early->n == EARLY_MAX * sizeof *r)
            mk_buf_drop_front(early, sizeof *r);
        mk_buf_put(early, r, sizeof *r);
        return;
    }
    while (n > 0 && v[n - 1].at.index > r->index)
        n--;
    if (n > 0 && v[n - 1].at.index == r->index)
        results_compare(m, &v[n - 1], r);
    else if (r->kind == MK_RESULT_DIFFERS)
        results_note_difference(m, &(struct mk_activity){r->index});
    mk_group_wake(g);
}

static void results_take_early(struct mk_member *m, struct results_point *p)
{
    struct mk_buf *early = &m->results.early;
    const struct mk_result_report *v = (const struct mk_result_report *)(const void *)early->p;
    size_t i = 0;

    for (; i < early->n / sizeof *v && v[i].index <= p->at.index; i++)
        if (v[i].index == p->at.index)
            results_compare(m, p, &v[i]);
    if (i > 0)
        mk_buf_drop_front(early, i * sizeof *v);
}

void mk_results_code_received(struct mk_member *m, const struct mk_wire_code *code)
{
    m->results.code = mk_code_from_wire(code);
}

/* It may have restarted with other code. A difference stays until it reports our result. */
static void results_discount(struct mk_member *m)
{
    size_t n;
    struct results_point *v = results_points(m->g, &n);

    for (size_t i = 0; i < n; i++) {
        v[i].same &= ~(1u << m->i);
        v[i].others &= ~(1u << m->i);
        v[i].certain &= ~(1u << m->i);
    }
    mk_buf_done(&m->results.early);
}

void mk_results_greet(struct mk_member *m)
{
    results_discount(m);
    mk_member_send(m, &(struct mk_member_message){.tag = mk_member_message_Code,
                                                  .u.code = mk_code_to_wire(&m->g->code)});
    mk_results_repeat(m);
}

void mk_results_repeat(struct mk_member *m)
{
    if (mk_group_may(m->g, MK_REPORT))
        results_send_points(m, 0);
}

void mk_results_forget(struct mk_member *m)
{
    results_discount(m);
    memset(&m->results, 0, sizeof m->results);
}

/* --- applying --------------------------------------------------------------------------------- */

/* Equal for members that have the same log up to e. Under trust = "all" there is no hash of the
 * log, but the entry's branch is enough, and the entry's start tells most forks apart. */
static struct mk_id results_log_id(const struct mk_group *g, const struct mk_order_entry *e)
{
    struct mk_hasher h;

    if (mk_state_tolerates_liars(g->st))
        return *mk_state_log_hash(g->st);
    mk_hasher_init(&h);
    mk_hasher_put_u64le(&h, e->branch);
    mk_hasher_put(&h, e->bytes.p, mk_min(e->bytes.n, ENTRY_START));
    return mk_hasher_end(&h);
}

static struct results_point *results_add_point(struct mk_group *g, const struct mk_id *log)
{
    struct results_point p = {g->results.now, *log, mk_result_of(g->st),
                              .same = 1u << g->members.self};
    size_t n;
    struct results_point *v = results_points(g, &n);

    p.at.index = mk_state_index(g->st);
    p.repeats =
        n > 0 && v[n - 1].at.n_entries == p.at.n_entries && mk_id_eq(&v[n - 1].result, &p.result);
    if (n == POINTS_MAX)
        results_drop_points(g, POINTS_MAX / 2);
    mk_recorded_put_tips(g, &g->results.tips);
    mk_buf_put(&g->results.points, &p, sizeof p);
    v = results_points(g, &n);
    return &v[n - 1];
}

static void results_note_activity(struct mk_group *g, const struct mk_applied *a)
{
    struct mk_activity *now = &g->results.now;

    now->index = mk_state_index(g->st);
    if (a == NULL || (a->outcome.n == 0 && a->n_commands == 0 && a->changed == 0 &&
                      mk_state_rule(g->st)[0] == '\0'))
        return;
    now->n_entries++;
    now->entry = now->index;
    memcpy(now->rule, mk_state_rule(g->st), sizeof now->rule);
}

void mk_results_applied(struct mk_group *g, const struct mk_order_entry *e,
                        const struct mk_applied *a)
{
    results_note_activity(g, a);
    if (!MK_PLANTED(UNCHECKED_REPLAY) && !mk_recorded_verify(g, &g->results.now))
        return;
    if (g->results.now.index <= g->results.agreed)
        g->results.n_agreed = g->results.now.n_entries;
    if (a != NULL && a->epoch)
        g->results.proposed_at = g->results.now.index;
    if (a != NULL && a->marked && (!mk_state_in_doubt(g->st) || MK_PLANTED(UNDOUBTED_RESULT))) {
        const struct mk_id log = results_log_id(g, e);
        struct results_point *p = results_add_point(g, &log);

        mk_signers_expect_result(g, &(struct mk_result_report){p->at.index, log, p->result});
        for (unsigned i = 0; i < g->members.n; i++)
            results_take_early(g->members.v[i], p);
    }
}

void mk_results_replaced(struct mk_group *g)
{
    g->results.n_agreed = g->results.now.n_entries;
    mk_buf_done(&g->results.points);
    mk_buf_done(&g->results.tips);
    for (unsigned i = 0; i < g->members.n; i++)
        g->members.v[i]->results.differs_at = 0;
}

void mk_results_rewind(struct mk_group *g)
{
    mk_results_replaced(g);
    mk_recorded_rewind(g);
    g->results.reported = 0;
    for (unsigned i = 0; i < g->members.n; i++)
        mk_buf_done(&g->members.v[i]->results.early);
}

void mk_results_void(struct mk_group *g, uint64_t from)
{
    g->results.agreed = mk_min(g->results.agreed, from - 1);
    g->results.heard = mk_min(g->results.heard, from - 1);
}

void mk_results_open(struct mk_group *g)
{
    mk_recorded_open(g);
    g->results.agreed = g->results.stored = g->results.durable = g->recorded.own.index;
}

void mk_results_close(struct mk_group *g)
{
    mk_recorded_close(g);
    mk_store_wait_cancel(&g->results.wait);
    mk_store_wait_cancel(&g->results.ready_wait);
    mk_buf_done(&g->results.points);
    mk_buf_done(&g->results.tips);
    for (unsigned i = 0; i < g->members.n; i++)
        mk_buf_done(&g->members.v[i]->results.early);
    memset(&g->results, 0, sizeof g->results);
}

/* --- a quorum --------------------------------------------------------------------------------- */

static size_t results_count(const struct mk_group *g, uint32_t slots)
{
    size_t n = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        n += (slots >> i & 1) != 0 && g->members.v[i]->used && g->members.v[i]->in_roster;
    return n;
}

/* A member that came with an empty disk may have signed their result before. So it also yields to a
 * quorum that is past, once an honest member must be among those who tell of it. */
static bool results_is_outvoted(const struct mk_group *g, const struct results_point *p)
{
    return p->others != 0 &&
           (results_count(g, p->others) >= mk_group_quorum(g) ||
            (g->recorded.own.index == 0 &&
             results_count(g, p->certain) >=
                 mk_trust_to_forge(mk_state_trust(g->st), mk_state_roster(g->st))));
}

/* Their result binds this member only if they share all that it has signed. */
static void results_stop_outvoted(struct mk_group *g, const struct results_point *p)
{
    const struct mk_member *m = g->members.v[__builtin_ctz(p->others)];

    mk_recorded_outvoted(g, &(struct mk_expected){p->at.index, p->other, true, m->results.code},
                         m->results.place, m->results.equal.index >= g->recorded.own.index);
}

/* Reports between followers would cost half a round trip. So once the hub has our result, honest
 * members that run our code are presumed to have it too. */
static uint32_t results_presumed(struct mk_group *g, const struct results_point *p)
{
    const struct mk_member *hub = mk_order_remote_hub(g);
    uint32_t slots = 0;

    if (hub == NULL || (p->same >> hub->i & 1) == 0 || mk_trusted_doubts(g) ||
        g->recorded.own.index == 0)
        return 0;
    if (mk_state_takes_ballots(g->st) &&
        (mk_group_is(g, MK_RESTRAINT_AT_RISK) ||
         mk_state_roster(g->st)->peers.n >= results_count(g, p->same) + mk_group_quorum(g)))
        return 0; /* answers wait for a real quorum, or the rest could still skip an input */
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (m->results.differs_at != 0)
            return 0;
        if (m->up && mk_code_eq(&m->results.code, &g->code))
            slots |= 1u << i;
    }
    return slots;
}

static void results_tell_agreed(struct mk_group *g, const struct results_point *p)
{
    if (!mk_order_is_hub(g) || mk_trusted_doubts(g))
        return;
    for (unsigned i = 0; i < g->members.n; i++) /* unless our report and its own are a quorum */
        if (mk_group_quorum(g) > (g->members.v[i]->in_roster ? 2u : 1u))
            results_send(g->members.v[i], p, MK_RESULT_AGREED);
}

static void results_agree(struct mk_group *g)
{
    const struct results_point *newest = NULL;
    size_t n;
    const struct results_point *v = results_ready_points(g, &n);

    for (size_t i = 0; i < n; i++) {
        const struct results_point *p = &v[i];

        if (results_is_outvoted(g, p)) {
            results_stop_outvoted(g, p);
            return;
        }
        if (p->at.index <= g->results.agreed)
            continue;
        if (p->repeats && i > 0 && v[i - 1].at.index <= g->results.agreed) {
            g->results.agreed = p->at.index;
        } else if (MK_PLANTED(UNCOMPARED_RESULTS) || p->at.index <= g->results.heard ||
                   results_count(g, p->same | results_presumed(g, p)) >= mk_group_quorum(g)) {
            g->results.agreed = p->at.index;
            newest = p;
        }
        if (p->at.index == g->results.agreed)
            g->results.n_agreed = mk_max(g->results.n_agreed, p->at.n_entries);
    }
    if (newest != NULL)
        results_tell_agreed(g, newest);
}

static void results_ready(struct mk_store_wait *w, int status)
{
    (void)status; /* whoever writes next finds the disk failed */
    mk_group_wake(mk_container_of(w, struct mk_group, results.ready_wait));
}

static void results_note_new_points(struct mk_group *g)
{
    size_t n, ready;
    struct results_point *v = results_points(g, &n);

    for (size_t i = n; i > 0 && !v[i - 1].noted; i--) {
        v[i - 1].noted = true;
        v[i - 1].ready_lsn = mk_completed_before_report(g);
    }
    (void)results_ready_points(g, &ready);
    mk_store_wait_cancel(&g->results.ready_wait);
    g->results.ready_wait.cb = results_ready;
    if (ready < n && mk_store_status(g->store) == 0)
        mk_store_wait(g->store, &g->results.ready_wait, v[ready].ready_lsn);
}

void mk_results_turn(struct mk_group *g)
{
    const struct results_point *v;
    size_t n;

    if (g->results.points.n == 0 || !mk_group_may(g, MK_REPORT))
        return;
    MK_ASSERT_RULE(!mk_state_in_doubt(g->st));
    results_note_new_points(g);
    v = results_ready_points(g, &n);
    if (n == 0)
        return;
    if (v[n - 1].at.index > g->results.reported)
        for (unsigned i = 0; i < g->members.n; i++)
            results_send_points(g->members.v[i], g->results.reported);
    g->results.reported = v[n - 1].at.index;
    /* A new roster counts only once the old one has signed the change, with its results. */
    if (mk_state_draft(g->st) == NULL)
        results_agree(g);
}

bool mk_results_agreed(const struct mk_group *g, uint64_t index)
{
    return index <= g->results.agreed && mk_group_may(g, MK_ENDORSE);
}

/* --- recording -------------------------------------------------------------------------------- */

/* A point that repeats a recorded one needs no record, so a reader of an idle group costs no sync.
 */
static void results_store_up_to(struct mk_group *g, uint64_t index)
{
    struct results_point *newest = NULL;
    bool changed = false;
    size_t n;
    struct results_point *v = results_points(g, &n);

    for (size_t i = 0; i < n && v[i].at.index <= index; i++) {
        if (v[i].at.index <= g->results.stored)
            continue;
        changed |= !v[i].repeats || i == 0;
        newest = &v[i];
    }
    if (newest == NULL)
        return;
    if (changed)
        g->results.lsn = mk_recorded_put(g, newest->at.index, &newest->result,
                                         results_tips(g, (size_t)(newest - v)));
    g->results.stored = newest->at.index;
    newest->storing = true;
    newest->lsn = g->results.lsn;
}

static void results_synced(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, results.wait);

    if (status != 0)
        mk_group_fail(g, status, "the disk failed");
    mk_group_wake(g);
}

/* Notes what has become durable, and waits for the first record that has not. */
static void results_await(struct mk_group *g)
{
    size_t n, done = 0;
    struct results_point *v = results_points(g, &n);

    mk_store_wait_cancel(&g->results.wait);
    for (size_t i = 0; i < n; i++) {
        if (!v[i].storing)
            continue;
        if (v[i].lsn > mk_store_durable(g->store) && !MK_PLANTED(UNSYNCED_RESULT)) {
            g->results.wait.cb = results_synced;
            mk_store_wait(g->store, &g->results.wait, v[i].lsn);
            break;
        }
        MK_ASSERT_RULE(v[i].lsn <= mk_store_durable(g->store) &&
                       v[i].at.index <= g->results.stored);
        g->results.durable = v[i].at.index;
        v[i].storing = false;
    }
    while (done + POINTS_KEPT < n && v[done + 1].at.index <= g->results.durable)
        done++;
    results_drop_points(g, done);
}

/* Under steady writes, a record that nobody awaits can share the sync of the next entries. */
static bool results_record_can_wait(struct mk_group *g, uint64_t index)
{
    return index >= g->results.stored + STEADY_ENTRIES && !mk_store_has_batch(g->store) &&
           !mk_state_tolerates_liars(g->st) && !mk_order_is(g, MK_ORDER_MARKS_FAST);
}

void mk_results_record(struct mk_group *g)
{
    uint64_t index = g->results.agreed;
    bool can_wait;

    if (g->life.state == MK_GROUP_FAILED || !mk_group_may(g, MK_ENDORSE))
        return;
    if (mk_state_tolerates_liars(g->st)) /* entries beyond it may still be replaced */
        index = mk_min(index, g->seals.sealed.point.index);
    can_wait = results_record_can_wait(g, index);
    results_store_up_to(g, index);
    if (can_wait)
        mk_store_defer(g->disk, RECORD_WAIT_NS);
    results_await(g);
}

bool mk_results_cover(const struct mk_group *g, uint64_t index)
{
    return index <= g->results.durable && mk_results_agreed(g, index);
}

/* A change names the last heads of its epoch, so it is recorded like them. Where a minority may
 * lie, its sealed point has the state's hash, and seals.c compares that on a replay. */
bool mk_results_may_sign_change(struct mk_group *g)
{
    const uint64_t epoch = mk_state_draft(g->st)->roster.epoch;
    size_t n;
    const struct results_point *v = results_points(g, &n);

    if (mk_state_tolerates_liars(g->st))
        return true;
    if (!mk_group_may(g, MK_SNAPSHOT))
        return false;
    if (g->results.change_epoch != epoch) {
        g->results.change_epoch = epoch;
        g->results.change_index = mk_state_index(g->st);
        for (size_t i = 0; i < n && !mk_group_may(g, MK_RELY);
             i++) /* later runs may yet be skipped */
            if (v[i].at.index == g->results.proposed_at)
                g->results.change_index = v[i].at.index;
        if (n == 0 || v[n - 1].at.index < g->results.change_index)
            results_add_point(g, &MK_ZERO_ID);
        results_store_up_to(g, g->results.change_index);
        results_await(g);
    }
    return g->results.change_index <= g->results.durable;
}

/* --- differences ------------------------------------------------------------------------------ */

bool mk_results_may_differ(const struct mk_member *m)
{
    size_t n;
    const struct results_point *v = results_points(m->g, &n);
    const bool unreported = m->g->results.now.n_entries > (n > 0 ? v[n - 1].at.n_entries : 0);

    return m->results.differs_at != 0 || !mk_group_may(m->g, MK_ENDORSE) ||
           !mk_group_may(m->g, MK_RELY) || (unreported && m->results.early.n > 0);
}

bool mk_results_block(const struct mk_group *g, char ret[MK_REASON_MAX])
{
    /* A member that has stopped for its own result cannot tell: the others may have a quorum. */
    const struct mk_member *m = g->recorded.stops ? NULL : mk_results_disputer(g);

    if (m != NULL)
        (void)snprintf(ret, MK_REASON_MAX,
                       "the members' results differ at %s, and none has a quorum: give all of them "
                       "the same program",
                       m->results.place);
    return m != NULL;
}

static void results_describe(const struct mk_member *m, struct mk_group_difference *ret)
{
    *ret = (struct mk_group_difference){m->peer, m->results.differs_at, m->results.place,
                                        &m->results.code};
}

bool mk_group_difference(const struct mk_group *g, unsigned i, struct mk_group_difference *ret)
{
    for (unsigned k = 0; k < g->members.n; k++) {
        const struct mk_member *m = g->members.v[k];

        if (m->used && m->in_roster && m->results.differs_at != 0 && i-- == 0) {
            results_describe(m, ret);
            return true;
        }
    }
    return false;
}

bool mk_group_difference_news(struct mk_group *g, struct mk_group_difference *ret)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->results.differs_at != 0 && !m->results.told) {
            m->results.told = true;
            results_describe(m, ret);
            return true;
        }
    }
    return false;
}
