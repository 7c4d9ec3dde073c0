/* intake.c - limits on the unverified data that a leader can make a member store, where a minority
 * may be Byzantine.
 *
 * A member that catches up cannot verify entries or a snapshot until it has them all. So beyond a
 * fixed allowance it asks the members other than the sender what they hold sealed. A refused
 * message is dropped, and a correct leader sends it again after those reports have arrived.
 *
 * If the sender could form a quorum with the members that cannot report, it may hold the only copy
 * of sealed data. No limit applies then, because it would stop a correct committee. */
#include "consensus/peek.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/wake.h"
#include "group/raft/frozen/intake.h"
#include "group/raft/leader_checks.h"
#include "group/raft/raft_int.h"

#define INTAKE_ENTRY_COST 128u /* bytes that an entry counts besides its own */
/* For each leader, so that a successor can still have a full log sealed. */
#define RESERVE_BYTES (UINT64_C(2) << 20)
#define ASK_MS 1000u
#define WARN_NS (5 * MK_S)           /* of refusals */
#define INTAKE_FORGET_NS (30 * MK_S) /* without any */

/* The most that this member or another one besides the sender holds. false: too few can report. */
static bool intake_held(const struct mk_member *sender, struct mk_disk_report *ret)
{
    const struct mk_group *g = sender->g;
    size_t known = g->members.v[g->members.self]->in_roster && !g->rejoin.sign_wait;

    *ret = (struct mk_disk_report){.sealed = mk_max(g->seals.sealed.point.index, g->intake.exempt),
                                   .snapshot_bytes = g->snap_take.bytes};
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (m == sender || !mk_reports_reaches(m) || m->sign_wait)
            continue;
        known++;
        ret->sealed = mk_max(ret->sealed, m->report.sealed);
        ret->snapshot_bytes = mk_max(ret->snapshot_bytes, m->report.snapshot_bytes);
    }
    return known + mk_trust_quorum(mk_seals_trust(g), &g->reseat.roster) > g->reseat.roster.peers.n;
}

static void intake_refuse(struct mk_member *m, const char *what)
{
    struct mk_group *g = m->g;
    uint64_t now = mk_now(g->env);

    if (g->intake.warn_ns == 0 || now >= g->intake.ask_ns + INTAKE_FORGET_NS)
        g->intake.warn_ns = now + WARN_NS;
    if (now < g->intake.ask_ns)
        return;
    g->intake.ask_ns = now + mk_members_patience_ns(g, ASK_MS, 2);
    mk_reports_ask(g);
    if (now >= g->intake.warn_ns)
        mk_warning_doubt(g, m, "sends %s, which this member refuses: if this lasts, remove it",
                         what);
}

/* Of the entries after `after`, up to `last`. */
static uint64_t intake_cost(const struct mk_group *g, uint64_t after, uint64_t last)
{
    uint64_t cost = 0;

    for (uint64_t i = last; i > after && i >= mk_consensus_first(g->drive.raft); i--)
        cost += INTAKE_ENTRY_COST + mk_consensus_entry(g->drive.raft, i)->blob->n;
    return cost;
}

/* Counts the log, which is needed only once the room from the last count is used up. Entries after
 * prev do not count against a message, which replaces or repeats them. */
static bool intake_recount(struct mk_member *m, uint64_t prev, uint64_t cost)
{
    struct mk_group *g = m->g;
    uint64_t last = mk_consensus_last(g->drive.raft), kept, all;
    struct mk_disk_report held;

    if (!intake_held(m, &held))
        return true;
    prev = mk_min(prev, last);
    kept = cost + intake_cost(g, held.sealed, prev);
    all = kept + intake_cost(g, mk_max(held.sealed, prev), last);
    g->intake.room = MK_INTAKE_LOG_BYTES - mk_min(all, MK_INTAKE_LOG_BYTES);
    g->intake.senders = g->intake.room > 0 ? 0 : g->intake.senders | UINT64_C(1) << m->i;
    return kept <=
           MK_INTAKE_LOG_BYTES + RESERVE_BYTES * (uint64_t)__builtin_popcountll(g->intake.senders);
}

bool mk_intake_allows_message(struct mk_member *m, struct mk_bytes raft)
{
    struct mk_group *g = m->g;
    struct mk_peek peek = mk_message_peek(raft);
    uint64_t cost = raft.n + (uint64_t)peek.n_entries * INTAKE_ENTRY_COST;

    if (peek.claims_lead && mk_censorship_bars(m))
        return false;
    if (raft.n >= MK_CONSENSUS_APPEND_BYTES / 4)
        g->intake.large_ns = mk_now(g->env);
    if (peek.n_entries == 0 || !mk_trusted_doubts(g))
        return true;
    if (cost <= g->intake.room) {
        g->intake.room -= cost;
    } else if (!intake_recount(m, peek.prev, cost)) {
        intake_refuse(m, "more unsealed entries than a correct leader does");
        return false;
    }
    return true;
}

bool mk_intake_allows_snapshot(struct mk_member *m, uint64_t bytes)
{
    struct mk_disk_report held;
    struct mk_group *g;

    if (m == NULL)
        return false;
    g = m->g;
    g->intake.refused_snapshot = mk_trusted_doubts(g) && bytes > MK_INTAKE_SNAPSHOT_BYTES &&
                                 intake_held(m, &held) &&
                                 (bytes - MK_INTAKE_SNAPSHOT_BYTES) / 2 > held.snapshot_bytes;
    if (g->intake.refused_snapshot)
        intake_refuse(m, "a snapshot that is far larger than any other member's");
    return !g->intake.refused_snapshot;
}

void mk_intake_applied(struct mk_group *g, uint64_t index)
{
    if (mk_state_founding(g->st) != NULL && !mk_state_tolerates_liars(g->st))
        g->intake.exempt = index;
}

void mk_intake_reported(struct mk_group *g)
{
    if (!g->intake.refused_snapshot || g->drive.raft == NULL)
        return;
    g->intake.refused_snapshot = false;
    if (mk_consensus_ask_again(g->drive.raft, mk_drive_now_ms(g)) != 0)
        mk_group_fail(g, MK_ECORRUPT, "the log and consensus contradict each other");
    mk_group_wake(g);
}
