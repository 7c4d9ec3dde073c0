/* censorship.c - followers replace a leader that keeps a write out of the log.
 *
 *   a forwarded write is late --Overdue--> every follower tracks it, and sends it to the leader
 *   --still not applied--> Complaint, to all --from a majority--> the leader is barred
 *
 * A correct leader puts an overdue write first in its queue, so load does not explain its absence.
 * A follower complains only of a write that it has sent itself, so one member cannot discredit a
 * leader. Each member can have one write tracked at a time.
 *
 * A barred member keeps its seat, its vote and its signature. The bar ends early if no other leader
 * emerges, and each replacement doubles the patience with the next leader. */
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/wake.h"
#include "group/raft/leader_checks.h"
#include "group/raft/prepare.h"
#include "group/raft/raft_int.h"
#include "net/bulk.h"
#include "state/sessions.h"
#include "state/skips.h"

#define TIMEOUT_MS 1000u
#define TIMEOUT_TRIPS 4u
#define TIMEOUT_SYNCS 8u
#define MISSES 2u /* timeouts after sending a write, before the first complaint */
#define DOUBLINGS_MAX 7u
#define COMPLAINT_TIMEOUTS 3u  /* for which a complaint counts */
#define LEADERLESS_TIMEOUTS 3u /* after which a bar ends */
#define BAR_NS (600 * MK_S)

struct mk_tracked_write {
    struct mk_buf logged; /* pc(Logged) */
    uint64_t term, due_ns;
    uint64_t checked_ns, last; /* the previous check, and the end of the log then */
    unsigned sends;
};

static uint64_t censorship_timeout_ns(const struct mk_group *g)
{
    return mk_members_patience_ns(g, TIMEOUT_MS, TIMEOUT_TRIPS) +
           TIMEOUT_SYNCS * mk_store_sync_ns(g->store);
}

static void censorship_send_all(struct mk_group *g, const struct mk_member_message *msg)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (mk_reports_reaches(g->members.v[i]))
            mk_member_send(g->members.v[i], msg);
}

static struct mk_member *censorship_leader(struct mk_group *g)
{
    struct mk_member *leader = mk_member_leader(g);

    return leader != NULL && mk_reports_reaches(leader) ? leader : NULL;
}

/* --- barring --------------------------------------------------------------------------------- */

bool mk_censorship_bars(const struct mk_member *m)
{
    const struct mk_censorship_part *c = &m->g->censorship;

    return c->bars && mk_peer_eq(&c->barred, &m->peer) && mk_now(m->g->env) < c->until_ns;
}

static void censorship_bar(struct mk_group *g, struct mk_member *m)
{
    struct mk_censorship_part *c = &g->censorship;

    c->doublings = mk_now(g->env) < c->until_ns ? mk_min(c->doublings + 1, DOUBLINGS_MAX) : 1;
    c->bars = true;
    c->barred = m->peer;
    c->until_ns = mk_now(g->env) + BAR_NS;
    c->leaderless_ns = 0;
    if (!mk_switching_is_late(g)) /* for that, another member may be to blame */
        mk_warning_doubt(
            g, m,
            "kept a write out of the log as leader, so a majority stopped following it; "
            "it is still a member: ask its owner to check it, or remove it");
    /* A broken link to the leader starts an election at once, also in a group at rest. */
    mk_drive_link(g, m, false);
    mk_drive_link(g, m, true);
}

void mk_censorship_complaint_received(struct mk_member *m, const struct mk_peer *leader)
{
    struct mk_group *g = m->g;
    struct mk_member *accused = mk_member_of_peer(g, leader);
    size_t n = 0;

    if (accused == NULL || accused == m || accused->i == g->members.self ||
        mk_censorship_bars(accused))
        return;
    m->complains_of = *leader;
    m->complains_until_ns = mk_now(g->env) + COMPLAINT_TIMEOUTS * censorship_timeout_ns(g);
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *other = g->members.v[i];

        n += other->in_roster && mk_now(g->env) < other->complains_until_ns &&
             mk_peer_eq(&other->complains_of, leader);
    }
    if (n >= mk_roster_majority(&g->reseat.roster))
        censorship_bar(g, accused);
}

/* The barred member may be the only one that can win, and a censoring leader is better than none.
 */
static void censorship_review_bar(struct mk_group *g)
{
    struct mk_censorship_part *c = &g->censorship;
    const struct mk_member *leader = mk_member_leader(g);
    uint64_t now = mk_now(g->env);

    if (mk_group_leads(g) || (leader != NULL && !mk_censorship_bars(leader)))
        c->leaderless_ns = 0;
    else if (c->leaderless_ns == 0)
        c->leaderless_ns = now + LEADERLESS_TIMEOUTS * censorship_timeout_ns(g);
    c->bars = now < c->until_ns && (c->leaderless_ns == 0 || now < c->leaderless_ns);
}

/* --- tracking -------------------------------------------------------------------------------- */

static void censorship_untrack(struct mk_member *m)
{
    if (m->tracked == NULL)
        return;
    MK_ASSERT(m->g->censorship.n_tracked > 0);
    m->g->censorship.n_tracked--;
    mk_buf_done(&m->tracked->logged);
    mk_free(m->tracked);
    m->tracked = NULL;
}

static void censorship_arm(const struct mk_group *g, struct mk_tracked_write *t)
{
    t->checked_ns = mk_now(g->env);
    t->due_ns = t->checked_ns + censorship_timeout_ns(g);
    t->last = mk_consensus_last(g->drive.raft);
}

static void censorship_track(struct mk_member *m, struct mk_bytes logged)
{
    struct mk_group *g = m->g;

    MK_ASSERT(m->tracked == NULL);
    m->tracked = mk_alloc(sizeof *m->tracked);
    mk_buf_put(&m->tracked->logged, logged.p, logged.n);
    m->tracked->term = mk_consensus_term(g->drive.raft);
    censorship_arm(g, m->tracked);
    g->censorship.n_tracked++;
    mk_group_wake(g);
}

/* Could a correct leader's entry have been held up since then? */
static bool censorship_is_excused(const struct mk_member *leader, uint64_t since_ns)
{
    const struct mk_group *g = leader->g;
    bool large = g->intake.large_ns > since_ns || g->pending.bytes >= MK_EXEC_LARGE ||
                 mk_conv_arriving(leader->conv).bytes >= MK_EXEC_LARGE;

    return mk_state_founding(g->st) == NULL || mk_seals_stalled(g) || g->seals.paused ||
           g->snap_fetch.running != NULL ||
           (large && mk_link_transfer_ns(leader->conv->link) > since_ns);
}

void mk_censorship_overdue(struct mk_group *g, const struct mk_blob *entry)
{
    const struct mk_member_message msg = {mk_member_message_Overdue,
                                          .u.overdue = MK_BYTES(entry->p + 1, entry->n - 1)};
    struct mk_member *self = g->members.v[g->members.self];
    const struct mk_member *leader = censorship_leader(g);
    uint64_t now = mk_now(g->env);

    if (self->tracked != NULL || leader == NULL || now < g->censorship.next_ns ||
        censorship_is_excused(leader, now - mk_min(now, TIMEOUT_MS * MK_MS)))
        return;
    g->censorship.next_ns = now + censorship_timeout_ns(g);
    censorship_track(self, msg.u.overdue);
    censorship_send_all(g, &msg);
}

static bool censorship_may_track(const struct mk_group *g, const struct mk_logged *e)
{
    if (e->tag == mk_logged_Ballot)
        return mk_state_takes_ballots(g->st) && mk_state_tolerates_liars(g->st);
    return mk_commands_is_write(g, e);
}

void mk_censorship_overdue_received(struct mk_member *m, struct mk_bytes logged)
{
    struct mk_group *g = m->g;
    struct mk_arena arena = {0};
    struct mk_logged e;

    if (m->in_roster && mk_decode(&e, &mk_logged_type, logged, &arena, NULL) == 0 &&
        censorship_may_track(g, &e)) {
        if (mk_group_leads(g) && e.tag == mk_logged_Ballot)
            mk_inputs_take(m, &e);
        else if (mk_group_leads(g))
            mk_commands_expedite(m, &e);
        else if (m->tracked == NULL && censorship_leader(g) != NULL)
            censorship_track(m, logged);
    }
    mk_arena_done(&arena);
}

void mk_censorship_applied(struct mk_group *g, const struct mk_blob *entry)
{
    for (unsigned i = 0; g->censorship.n_tracked > 0 && entry->n > 0 && i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->tracked != NULL &&
            mk_bytes_eq(mk_buf_bytes(&m->tracked->logged), MK_BYTES(entry->p + 1, entry->n - 1)))
            censorship_untrack(m);
    }
}

/* A leader answers a repeated unsigned command from its session, without a new entry. */
static bool censorship_needs_entry(const struct mk_group *g, struct mk_bytes logged)
{
    struct mk_arena arena = {0};
    struct mk_bytes outcome;
    struct mk_logged e;
    bool needs =
        mk_decode(&e, &mk_logged_type, logged, &arena, NULL) == 0 && censorship_may_track(g, &e);

    if (needs && e.tag == mk_logged_Execute)
        needs = mk_state_look(g->st, &e.u.execute.sender, e.u.execute.session, e.u.execute.number,
                              &outcome) != MK_SESSION_REPEATED;
    mk_arena_done(&arena);
    return needs;
}

void mk_censorship_complain(struct mk_group *g)
{
    const struct mk_member *leader = censorship_leader(g);

    if (leader == NULL)
        return;
    censorship_send_all(
        g, &(struct mk_member_message){mk_member_message_Complaint, .u.complaint = leader->peer});
    mk_censorship_complaint_received(g->members.v[g->members.self], &leader->peer);
}

unsigned mk_censorship_doublings(const struct mk_group *g)
{
    return mk_now(g->env) < g->censorship.until_ns ? g->censorship.doublings : 0;
}

static void censorship_check(struct mk_group *g, struct mk_member *m)
{
    struct mk_tracked_write *t = m->tracked;
    const struct mk_member_message msg = {mk_member_message_Overdue,
                                          .u.overdue = mk_buf_bytes(&t->logged)};
    struct mk_member *leader = censorship_leader(g);

    if (leader == NULL || t->term != mk_consensus_term(g->drive.raft) ||
        !censorship_needs_entry(g, msg.u.overdue)) {
        censorship_untrack(m);
        return;
    }
    if (mk_state_index(g->st) >= t->last && !censorship_is_excused(leader, t->checked_ns)) {
        if (t->sends++ >= MISSES << mk_censorship_doublings(g))
            mk_censorship_complain(g);
        if (m->i == g->members.self) /* the others may have been tracking an earlier one of ours */
            censorship_send_all(g, &msg);
        else
            mk_member_send(leader, &msg);
    }
    censorship_arm(g, t);
}

void mk_censorship_turn(struct mk_group *g)
{
    if (g->censorship.bars)
        censorship_review_bar(g);
    for (unsigned i = 0; g->censorship.n_tracked > 0 && i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->tracked != NULL && mk_now(g->env) >= m->tracked->due_ns)
            censorship_check(g, m);
    }
}

uint64_t mk_censorship_deadline(const struct mk_group *g)
{
    const struct mk_censorship_part *c = &g->censorship;
    uint64_t at = c->bars && c->leaderless_ns != 0 ? c->leaderless_ns : UINT64_MAX;

    for (unsigned i = 0; c->n_tracked > 0 && i < g->members.n; i++)
        if (g->members.v[i]->tracked != NULL)
            at = mk_min(at, g->members.v[i]->tracked->due_ns);
    return at;
}

void mk_censorship_close(struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        censorship_untrack(g->members.v[i]);
}
