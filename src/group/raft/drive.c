/* Consensus decides, this carries out: the store for what must last, the links for what
 * must be said, in the order that consensus.h asks for.
 *
 *   effects --meta----> store ---------.
 *          \-entries--> store --durable--> mk_consensus_persisted
 *           \-messages: wait only for meta; so a leader's AppendEntries leave while its
 *             own disk still writes
 *
 * Messages that wait for a term or vote to be durable are held here in order. Those to
 * a member that is not up are dropped: consensus repeats what matters. A member is whom it
 * names on the link: a lost disk has a fresh Raft id, which nothing was promised to or
 * by, and which votes only once a configuration lists it.
 *
 * A follower hears of a commit with the next AppendEntries. When the leader has nothing
 * more to send it sends one without entries, 3 ms later, so that signatures and
 * readers on followers do not wait for a heartbeat. Where somebody waits for
 * certificates it does so at once, to each follower as that acknowledges the last entry. */
#include "base/planted.h"
#include "consensus/peek.h"
#include "group/certificates/certificates.h"
#include "group/certificates/heads.h"
#include "group/core/core.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/raft/frozen/intake.h"
#include "group/raft/raft_int.h"
#include "group/raft/frozen/removal.h"
#include "group/replication/replication.h"
#include "group/requests/pending.h"
#include "group/requests/query.h"
#include "group/skips/doubts.h"
#include "group/snapshots/snapshots.h"

#include <stdio.h>
#include <string.h>

#define RAFT_HELD_MAX (2u << 20)    /* bytes waiting for a member above which raft's are dropped */
#define NUDGE_NS (3 * MK_MS)        /* an idle leader announces a commit after this long */
#define NUDGE_AGAIN_NS (12 * MK_MS) /* after a commit; later the next heartbeat tells of it */
#define NUDGE_IDLE_NS (50 * MK_MS)  /* between commits, for a leader that is not busy */

#define QUICK_APPLY_NS 50000u /* about what another message costs its sender and its receiver */
#define QUICK_APPLY_ENTRIES 8u

#define BUSY_NS \
    (2500u * 1000u) /* less than the 3 ms after which an idle leader tells of a commit */

struct held {
    struct mk_list node;
    uint64_t lsn, raft_id;
    struct mk_member *to;
    size_t n;
    uint8_t p[];
};

struct persist {
    struct mk_store_wait wait;
    struct mk_list node;
    struct mk_group *g;
    uint64_t index, term, lsn;
};

/* Anything but 0 from consensus that is not the message's fault ends this member. */
static void drive_input_done(struct mk_group *g, int rv)
{
    if (rv != 0)
        mk_group_fail(g, rv, "the log and consensus contradict each other");
    else
        mk_group_wake_log(g);
}

/* --- opening ------------------------------------------------------------------------ */

void mk_drive_init(struct mk_group *g)
{
    mk_list_init(&g->drive.held);
    mk_list_init(&g->drive.persists);
    g->drive.deadline_ms = UINT64_MAX;
}

int mk_drive_open(struct mk_group *g, const struct mk_consensus_start *start,
                  struct mk_fault *reterr)
{
    struct mk_consensus_options o = {
        .id = g->found.raft_id,
        .election_ms = g->options.election_ms,
        .heartbeat_ms = g->options.heartbeat_ms,
        .lease_ms = g->options.lease_ms,
        .uncured = g->options.uncured,
    };
    int rv;

    mk_entropy(g->env, &o.seed, sizeof o.seed);
    rv = mk_consensus_open(&g->drive.raft, &o, start, mk_drive_now_ms(g));
    if (rv != 0)
        return mk_fault(reterr, rv, "the stored log is inconsistent");
    g->order.is_open = true;
    mk_life_move(g, MK_GROUP_FOLLOWING);
    mk_heads_start_after(g, mk_consensus_last(g->drive.raft));
    mk_stances_open(g);
    mk_drive_relink(g);
    mk_group_wake(g);
    return 0;
}

void mk_drive_close(struct mk_group *g)
{
    struct mk_list *at;

    mk_candidacy_close(g);
    mk_store_wait_cancel(&g->drive.held_wait);
    mk_rollback_close(g);
    while ((at = mk_list_pop(&g->drive.held)) != NULL)
        mk_free(mk_container_of(at, struct held, node));
    while ((at = mk_list_pop(&g->drive.persists)) != NULL) {
        struct persist *p = mk_container_of(at, struct persist, node);

        mk_store_wait_cancel(&p->wait);
        mk_free(p);
    }
    mk_consensus_free(g->drive.raft);
    g->drive.raft = NULL;
    g->order.is_open = false;
    mk_buf_done(&g->drive.scratch);
}

/* --- inputs -------------------------------------------------------------------------------- */

static bool drive_speaks_raft(const struct mk_group *g, const struct mk_member *m)
{
    return g->drive.raft != NULL && m->up && m->raft_id != 0 && g->rollback.entry == 0 &&
           mk_removal_shares_raft(g, m) && !g->restored.listens && !mk_ended_forbids_leading(g);
}

static void drive_tell_path(struct mk_group *g, struct mk_member *m)
{
    struct mk_rtt rtt = mk_link_rtt(m->conv->link);

    m->told_rto_ms = rtt.rto_ms;
    mk_consensus_path(g->drive.raft, m->raft_id, rtt.srtt_ms, rtt.rto_ms);
}

static void drive_tell_paths(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->up && m->conv != NULL && mk_link_rtt(m->conv->link).rto_ms != m->told_rto_ms)
            drive_tell_path(g, m);
    }
}

/* Before consensus judges anybody's silence, it hears whose messages are only held up. */
static int drive_tell_transfers(struct mk_group *g)
{
    int rv = 0;

    for (unsigned i = 0; i < g->members.n && rv == 0; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->conv == NULL || !drive_speaks_raft(g, m) ||
            mk_link_transfer_ns(m->conv->link) <= m->told_transfer_ns)
            continue;
        m->told_transfer_ns = mk_link_transfer_ns(m->conv->link);
        rv = mk_consensus_transferring(g->drive.raft, m->raft_id, m->told_transfer_ns / MK_MS,
                                       mk_drive_now_ms(g));
    }
    return rv;
}

/* Its vote of before may be forgotten, too, and an entry that it helped to commit: it is not spoken
 * to as it is. */
static void drive_drop_who_forgot(struct mk_group *g, struct mk_member *m)
{
    struct mk_consensus_short s;
    char detail[MK_REASON_MAX];

    if (!mk_consensus_short(g->drive.raft, &s) || s.id != m->raft_id)
        return;
    snprintf(detail, sizeof detail,
             "node %.16s acknowledged entry %llu, and its log ends at entry %llu now: an old copy "
             "of it was put back, or its disk lost what it had synced",
             MK_HEX(&m->peer), (unsigned long long)s.had, (unsigned long long)s.has);
    g->drive.n_forgot++;
    mk_member_estranged(m, MK_CLOSE_FORGOT, detail);
    mk_member_drop(m, MK_CLOSE_FORGOT, detail);
}

void mk_drive_received(struct mk_group *g, struct mk_member *m, struct mk_bytes raft)
{
    int rv;

    if (!drive_speaks_raft(g, m) || !mk_intake_allows_message(m, raft))
        return;
    mk_quiet_said(m);
    mk_quiet_heard(g);
    rv = mk_group_leads(g) || m->raft_id == g->drive.leader ? 0 : drive_tell_transfers(g);
    if (rv == 0)
        rv = mk_consensus_receive(g->drive.raft, m->raft_id, raft, mk_drive_now_ms(g));
    if (rv == MK_EMALFORMED)
        mk_member_drop(m, MK_CLOSE_MALFORMED, "malformed raft message");
    else
        drive_input_done(g, rv == MK_EPROTOCOL ? 0 : rv);
    drive_drop_who_forgot(g, m);
    mk_rollback_check(g, m);
}

void mk_drive_link(struct mk_group *g, struct mk_member *m, bool up)
{
    if (g->drive.raft == NULL)
        return;
    mk_quiet_heard(g);
    if (up && m->conv != NULL)
        drive_tell_path(g, m);
    mk_consensus_link(g->drive.raft, m->raft_id, up && drive_speaks_raft(g, m), mk_drive_now_ms(g));
    mk_group_wake(g);
}

void mk_drive_relink(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->up)
            mk_drive_link(g, g->members.v[i], true);
}

static void drive_persist_done(struct mk_store_wait *w, int status)
{
    struct persist *p = mk_container_of(w, struct persist, wait);
    struct mk_group *g = p->g;
    uint64_t index = p->index, term = p->term;

    MK_ASSERT_RULE(status != 0 || p->lsn <= mk_store_durable(g->store));

    mk_list_del(&p->node);
    mk_free(p);
    if (status != 0) {
        mk_group_fail(g, status, "the disk failed");
        return;
    }
    g->drive.persisted_ns = mk_now(g->env);
    drive_input_done(g, mk_consensus_persisted(g->drive.raft, index, term, mk_drive_now_ms(g)));
    mk_batch_persisted(g, index);
}

/* --- effects --------------------------------------------------------------------------------- */

/* A planted bug: what is in the store already stays as it is there. */
static bool drive_is_stored(struct mk_group *g, uint64_t index)
{
    struct mk_store_state s;

    mk_store_state(g->disk, &s);
    return index <= s.last_index;
}

static void drive_persist_entries(struct mk_group *g, uint64_t from, uint64_t last)
{
    struct persist *p = mk_alloc(sizeof *p);
    uint64_t lsn = 0;

    mk_rollback_writing(g);
    mk_completed_store(g);
    for (uint64_t i = from; i <= last; i++) {
        const struct mk_entry *e = mk_consensus_entry(g->drive.raft, i);
        struct mk_store_entry s;
        int rv;

        MK_ASSERT(e != NULL);
        s = (struct mk_store_entry){i, e->term, (uint8_t)e->type, MK_BYTES(e->blob->p, e->blob->n)};
        rv = MK_PLANTED(LOST_TRUNCATION) && drive_is_stored(g, i)
                 ? 0
                 : mk_store_append(g->disk, &lsn, &s);
        if (rv != 0) {
            mk_free(p);
            mk_group_fail(g, rv, "the log could not be written");
            return;
        }
        p->index = i;
        p->term = e->term;
    }
    p->g = g;
    p->lsn = lsn;
    p->wait.cb = drive_persist_done;
    mk_list_add_tail(&g->drive.persists, &p->node);
    mk_store_wait(g->store, &p->wait, MK_PLANTED(EARLY_ACK) ? 0 : lsn);
}

static void drive_send_raft(struct mk_group *g, struct mk_member *to, struct mk_bytes message)
{
    uint8_t head[8];
    struct mk_buf h = {.p = head, .cap = sizeof head};
    struct mk_bytes parts[2];

    if (!drive_speaks_raft(g, to) || to->out.held.n - to->out.at > RAFT_HELD_MAX)
        return;
    if (g->ended.missing != 0 && mk_message_peek(message).claims_lead)
        return; /* only members that went back to older data would vote for this log */
    mk_put_varint(&h, mk_member_message_Raft);
    mk_put_varint(&h, message.n);
    parts[0] = mk_buf_bytes(&h);
    parts[1] = message;
    mk_member_put(to, parts, 2);
}

static void drive_held_durable(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, drive.held_wait);

    g->drive.held_waiting = false;
    if (status != 0) {
        mk_group_fail(g, status, "the disk failed");
        return;
    }
    mk_list_each_of (struct held, h, &g->drive.held, node) {
        if (h->lsn > mk_store_durable(g->store)) {
            g->drive.held_waiting = true;
            mk_store_wait(g->store, &g->drive.held_wait, h->lsn);
            return;
        }
        mk_list_del(&h->node);
        if (h->to->raft_id == h->raft_id)
            drive_send_raft(g, h->to, MK_BYTES(h->p, h->n));
        mk_free(h);
    }
}

static void drive_hold(struct mk_group *g, struct mk_member *to, struct mk_bytes message)
{
    struct held *h = mk_alloc(sizeof *h + message.n);

    h->lsn = g->drive.meta_lsn;
    h->to = to;
    h->raft_id = to->raft_id;
    h->n = message.n;
    memcpy(h->p, message.p, message.n);
    mk_list_add_tail(&g->drive.held, &h->node);
    if (g->drive.held_waiting)
        return;
    g->drive.held_waiting = true;
    g->drive.held_wait.cb = drive_held_durable;
    mk_store_wait(g->store, &g->drive.held_wait, h->lsn);
}

static void drive_send_messages(struct mk_group *g, unsigned n)
{
    bool now = mk_store_durable(g->store) >= g->drive.meta_lsn && mk_list_empty(&g->drive.held);

    for (unsigned i = 0; i < n; i++) {
        struct mk_member *to;

        mk_buf_clear(&g->drive.scratch);
        to = mk_member_of_raft(g, mk_consensus_encode(g->drive.raft, i, &g->drive.scratch));
        if (to == NULL)
            continue;
        if (now)
            drive_send_raft(g, to, mk_buf_bytes(&g->drive.scratch));
        else
            drive_hold(g, to, mk_buf_bytes(&g->drive.scratch));
    }
}

static void drive_role_changed(struct mk_group *g)
{
    g->drive.role = mk_consensus_role(g->drive.raft);
    g->drive.leader = mk_consensus_leader(g->drive.raft);
    if (g->drive.role == MK_ROLE_LEADER || g->life.state == MK_GROUP_LEADING)
        mk_life_move(g, g->drive.role == MK_ROLE_LEADER ? MK_GROUP_LEADING : MK_GROUP_FOLLOWING);
    if (g->drive.role == MK_ROLE_LEADER) {
        mk_marks_leads(g);
        mk_placement_leads(g);
    }
    mk_pending_routes_changed(g);
    mk_query_role_changed(g);
    mk_voters_look(g);
    mk_group_changed(g);
    mk_group_wake(g);
}

static bool drive_no_effects(const struct mk_effects *fx)
{
    return !fx->meta && fx->persist_from == 0 && fx->n_messages == 0 && !fx->role_changed &&
           !fx->commit_changed && fx->fetch == NULL && fx->install == NULL;
}

static void drive_carry_out(struct mk_group *g, const struct mk_effects *fx)
{
    if (fx->meta && mk_store_set_term(g->disk, &g->drive.meta_lsn, fx->term, fx->vote) != 0) {
        mk_group_fail(g, mk_store_status(g->store), "the vote could not be written");
        return;
    }
    if (fx->persist_from > 0)
        drive_persist_entries(g, fx->persist_from, fx->persist_last);
    if (g->life.state == MK_GROUP_FAILED)
        return;
    drive_send_messages(g, fx->n_messages);
    if (fx->fetch != NULL) {
        const struct mk_order_snapshot offer = mk_raft_snapshot_of(fx->fetch);

        mk_snap_fetch(g, &offer, fx->fetch_from);
    }
    if (fx->install != NULL)
        mk_raft_install(g, fx->install);
    if (fx->role_changed)
        drive_role_changed(g);
}

static bool drive_follower_waits(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->up && g->members.v[i]->waits)
            return true;
    return false;
}

static bool drive_commit_is_awaited(const struct mk_group *g)
{
    return g->marks.interest > 0 || drive_follower_waits(g);
}

/* Over a long path a sync is the least of a commit's costs. Seals need more than a majority, and a
 * follower whose readers wait needs each entry at once. */
static bool drive_may_be_thrifty(const struct mk_group *g)
{
    const struct mk_link *l = mk_members_majority_link(g);

    return l != NULL && mk_link_least_rtt_ms(l) == 0 && !mk_state_tolerates_liars(g->st) &&
           !drive_follower_waits(g);
}

/* Entries that are under way will tell of the commit later. Seals leave no time for that wait. */
static bool drive_may_nudge(const struct mk_group *g, uint64_t commit, bool due)
{
    if (mk_consensus_last(g->drive.raft) == commit)
        return due || drive_commit_is_awaited(g);
    return due && mk_state_tolerates_liars(g->st) && drive_commit_is_awaited(g);
}

void mk_drive_tell_commit(struct mk_group *g, struct mk_member *m)
{
    const uint64_t commit = mk_consensus_commit(g->drive.raft);

    if (m->up && m->told_commit < commit &&
        mk_consensus_tell_commit(g->drive.raft, m->raft_id, mk_drive_now_ms(g)))
        m->told_commit = commit;
}

static void drive_nudge(struct mk_group *g)
{
    uint64_t commit = mk_consensus_commit(g->drive.raft);
    bool recent = g->drive.nudge_ns != 0 || commit > g->order.committed;
    bool due = g->drive.nudge_ns != 0 && mk_now(g->env) >= g->drive.nudge_ns;
    bool behind = false;

    if (due)
        g->drive.nudge_ns = 0;
    if (!recent || !mk_group_leads(g) || !drive_may_nudge(g, commit, due))
        return;
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        mk_drive_tell_commit(g, m);
        behind = behind || (m->up && m->told_commit < commit);
    }
    /* A follower from which entries were held has only just been sent them. */
    if (due && behind && mk_now(g->env) < g->apply.moved_ns + NUDGE_AGAIN_NS &&
        drive_may_be_thrifty(g))
        g->drive.nudge_ns = mk_now(g->env) + NUDGE_NS;
}

/* Some followers may hear of a commit by chance, and stop in its rule with the leader. Are those
 * then always enough to skip the input, or the others enough to elect a leader? */
static bool drive_tolerates_split(const struct mk_group *g)
{
    size_t n = 0;

    for (unsigned i = 0; i < g->members.n; i++)
        n += i != g->members.self && g->members.v[i]->in_roster &&
             mk_member_is_live(g->members.v[i]);
    return n + 2 >= mk_group_quorum(g) + mk_roster_majority(&g->reseat.roster);
}

/* A rule may run into its time limit. Followers that heard of its commit only afterwards would
 * begin then, which doubles the outage. So they are told before the leader applies it. A busy
 * leader saves that message where it can: if it stops, the next one tells them. */
static void drive_tell_before_applying(struct mk_group *g)
{
    const uint64_t term = mk_consensus_term(g->drive.raft), now = mk_now(g->env);
    bool busy;

    if (!g->options.skips || !mk_group_leads(g) ||
        mk_consensus_commit(g->drive.raft) <= g->order.committed)
        return;
    busy = g->drive.told_term == term && now < g->drive.committed_ns + NUDGE_IDLE_NS;
    g->drive.told_term = term;
    g->drive.committed_ns = now;
    if (g->members.n == 1 || (busy && drive_tolerates_split(g)))
        return;
    mk_apply_yield(g);
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->up && m->told_commit < mk_consensus_commit(g->drive.raft) &&
            mk_consensus_offer_commit(g->drive.raft, m->raft_id, mk_drive_now_ms(g)))
            m->told_commit = mk_consensus_commit(g->drive.raft);
    }
}

/* Once the whole log is committed, messages only announce or acknowledge that. A certificate also
 * needs their sender's result, so it applies first and sends both together. A leader does so only
 * if applying is quick, since its followers could apply meanwhile. */
static bool drive_sends_with_result(const struct mk_group *g)
{
    const uint64_t unapplied = mk_sub_sat(g->order.committed, mk_state_index(g->st));

    if (unapplied == 0 || mk_consensus_last(g->drive.raft) != g->order.committed ||
        !mk_list_empty(&g->drive.persists) || !drive_commit_is_awaited(g) ||
        mk_state_tolerates_liars(g->st))
        return false;
    return !mk_group_leads(g) || (!g->options.skips && unapplied <= QUICK_APPLY_ENTRIES &&
                                  g->apply.spent_ns < QUICK_APPLY_NS);
}

void mk_drive_turn(struct mk_group *g)
{
    struct mk_effects fx;

    drive_tell_paths(g);
    mk_consensus_thrifty(g->drive.raft, mk_group_leads(g) && drive_may_be_thrifty(g));
    if (g->drive.n_certificates != g->heads.n_certificates)
        mk_consensus_certified(g->drive.raft, mk_drive_now_ms(g));
    g->drive.n_certificates = g->heads.n_certificates;
    if (mk_drive_now_ms(g) >= g->drive.deadline_ms && mk_candidacy_may(g)) {
        int rv = drive_tell_transfers(g);

        if (rv == 0)
            rv = mk_consensus_timeout(g->drive.raft, mk_drive_now_ms(g));
        if (rv != 0) {
            drive_input_done(g, rv);
            return;
        }
    }
    drive_nudge(g);
    drive_tell_before_applying(g);
    mk_quiet_ask(g);
    g->drive.busy = false;
    do {
        mk_consensus_effects(g->drive.raft, &fx);
        g->drive.deadline_ms = fx.deadline_ms;
        g->drive.busy = g->drive.busy || fx.persist_from > 0 || fx.n_messages > 0;
        if (fx.persist_from > 0 || fx.commit_changed || fx.role_changed)
            mk_quiet_stir(g);
        drive_carry_out(g, &fx);
        if (g->life.state == MK_GROUP_FAILED)
            return;
        if (fx.commit > g->order.committed) {
            g->order.committed = fx.commit;
            if (mk_group_leads(g))
                g->drive.nudge_ns = mk_now(g->env) + NUDGE_NS;
        }
        mk_reads_confirmed(g, fx.reads_done, fx.read_index);
    } while (!drive_no_effects(&fx));
    mk_candidacy_turn(g);
    g->drive.busy = g->drive.busy && !drive_sends_with_result(g);
    if (g->drive.busy)
        mk_heads_hurry(g);
}

/* A leader has its own signature where clients ask for certificates, and speaks to all within
 * NUDGE_NS. A follower that writes entries will soon answer for some more. But once the whole log
 * is committed no other message is to come, so a member that waits gets the signature now. */
bool mk_drive_sends_soon(struct mk_group *g, const struct mk_member *to)
{
    if (to->waits && mk_consensus_last(g->drive.raft) == g->order.committed)
        return false;
    return mk_group_leads(g) || to != mk_member_leader(g) || !mk_list_empty(&g->drive.persists) ||
           mk_now(g->env) < g->drive.persisted_ns + BUSY_NS;
}

void mk_drive_mute_if_ended(struct mk_group *g)
{
    if (g->drive.muted == mk_ended_forbids_leading(g))
        return;
    g->drive.muted = !g->drive.muted;
    mk_drive_relink(g); /* without followers it steps down */
}
