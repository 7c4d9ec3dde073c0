/* slow_disk.c - a leader whose disk is much slower than a quorum's hands over.
 *
 * While it commits and its syncs are slow, the leader asks the others for their sync times once a
 * second. It hands over after several comparisons in a row in which a quorum without it is faster.
 * Nothing happens when all disks are slow, or when every quorum needs the slow disk anyway.
 *
 * Leading may itself be what slows a disk. So each hand-over doubles the number of comparisons that
 * this member needs for its next one. There is no timer: an idle committee has nothing to gain. */
#include "group/core/distance.h"
#include "group/core/wake.h"
#include "group/raft/leader_checks.h"
#include "group/raft/raft_int.h"

#include <inttypes.h>
#include <stdio.h>

#define SLOW_NS (20 * MK_MS) /* below this, the scheduler matters as much as the disk */
#define FACTOR 4u
#define INTERVAL_MS 1000u
#define COMPARISONS 3u
#define SLOW_DISK_DOUBLINGS_MAX 8u
#define FORGET_NS (3600 * MK_S)

/* The member with the fastest disk, if a quorum is much faster than own_ns; else NULL. */
static const struct mk_member *slow_disk_successor(const struct mk_group *g, uint64_t own_ns)
{
    const struct mk_member *best = NULL;
    size_t faster = 0;

    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (!mk_reports_reaches(m) || m->report_ns <= g->slow_disk.compared_ns ||
            m->report.sync_ns >= own_ns / FACTOR ||
            mk_consensus_match(g->drive.raft, m->raft_id) < g->slow_disk.commit)
            continue;
        faster++;
        if (!mk_censorship_bars(m) && (best == NULL || m->report.sync_ns < best->report.sync_ns))
            best = m;
    }
    return faster >= mk_group_quorum(g) ? best : NULL;
}

/* A transfer that fails is repeated at the next comparison, and counts once. */
static void slow_disk_hand_over(struct mk_group *g, const struct mk_member *to, uint64_t own_ns)
{
    struct mk_slow_disk_part *s = &g->slow_disk;

    if (mk_group_transfer(g, &to->peer) != 0)
        return;
    s->handing_over = true;
    s->handed_ns = mk_now(g->env);
    s->slow_sync_ns = own_ns;
    mk_group_changed(g);
}

void mk_slow_disk_turn(struct mk_group *g)
{
    struct mk_slow_disk_part *s = &g->slow_disk;
    uint64_t now = mk_now(g->env), own_ns;
    const struct mk_member *to;

    if (!mk_slow_disk_persists(g))
        s->slow_sync_ns = 0;
    if (!mk_group_leads(g)) {
        s->doublings += s->handing_over && s->doublings < SLOW_DISK_DOUBLINGS_MAX;
        s->handing_over = false;
        s->streak = 0;
        return;
    }
    if (now < s->next_ns || g->order.committed == s->commit)
        return;
    if (now >= s->handed_ns + FORGET_NS)
        s->doublings = 0;
    own_ns = mk_store_sync_ns(g->store);
    to = own_ns >= SLOW_NS ? slow_disk_successor(g, own_ns) : NULL;
    s->streak = to != NULL ? s->streak + 1 : 0;
    s->compared_ns = now;
    s->next_ns = now + mk_members_patience_ns(g, INTERVAL_MS, 2);
    s->commit = g->order.committed;
    if (own_ns >= SLOW_NS)
        mk_reports_ask(g);
    if (to != NULL && s->streak >= COMPARISONS << s->doublings)
        slow_disk_hand_over(g, to, own_ns);
}

bool mk_slow_disk_persists(const struct mk_group *g)
{
    return g->slow_disk.slow_sync_ns != 0 &&
           mk_store_sync_ns(g->store) >= g->slow_disk.slow_sync_ns / FACTOR;
}

bool mk_slow_disk_warning(const struct mk_group *g, char out[MK_REASON_MAX])
{
    if (!mk_slow_disk_persists(g))
        return false;
    snprintf(out, MK_REASON_MAX,
             "the disk of member %.16s takes %" PRIu64 " ms for a sync, much longer than the "
             "other members' disks, so it gave up the lead: check that disk",
             MK_HEX(mk_net_self(g->net)), (uint64_t)(mk_store_sync_ns(g->store) / MK_MS));
    return true;
}

/* A leader whose disk hangs goes on with its heartbeats: nobody stands against it, and nothing is
 * committed as long as its log does not grow. It cannot know whether the disk comes back, so
 * a follower that has all that it sent takes over; with its own vote it could not stand again
 * before it can write. */
#define HUNG_MS 1000u

void mk_slow_disk_yield(struct mk_group *g)
{
    uint64_t since = mk_store_writing_ns(g->store), now = mk_now(g->env);

    if (since == 0 || now < since + HUNG_MS * MK_MS ||
        now < g->slow_disk.yielded_ns + HUNG_MS * MK_MS || g->members.n < 2 || !mk_group_leads(g))
        return;
    g->slow_disk.yielded_ns = now;
    mk_group_transfer(g, NULL);
}
