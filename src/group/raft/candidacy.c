/* How many groups of a process stand for election at once.
 *
 * A process that starts, or loses another one, may have thousands of groups without a leader. If
 * all of them ask for votes at once, the answers come later than an election timeout, all begin
 * again, and none is ever elected. So a group whose timer ends takes one of MK_CANDIDATES_MAX
 * places, or waits in line for one:
 *
 *   timer ends --a place is free--> stands --elected and ready, or another leads--> gives it back
 *         \--none is--> waits, in order ---'  \--its timer ends again, and others wait--> waits
 *
 * Fewer groups than that never wait. A waiting group still votes, and follows a leader that is
 * elected elsewhere: then its timer runs again, and it leaves the line. A group that cannot win,
 * since no majority is linked, needs no place: it asks nobody.
 *
 * A process starved of CPU sees its timers late, and what leaders said meanwhile waits in its
 * sockets; or it is the leaders' process that has none, with thousands of groups awake. Each would
 * stand against a leader that lives, and that makes all of them busier still. So a timer that is
 * seen late is given as long again for what waits to be read, a second at most, and one more
 * millisecond for each other group that is awake, three seconds at most: so many would wait longer
 * in the line anyway.
 *
 * Safety rests on none of it. */
#include "group/core/core.h"
#include "group/core/hub_int.h"
#include "group/core/wake.h"
#include "group/raft/raft_int.h"

#define LATE_MS 20u       /* a timer that ended longer ago is late */
#define LATE_MAX_MS 1000u /* what it is given at most */
#define CROWD 128u        /* groups awake that are none */
#define CROWD_MAX_MS 3000u
#define READY_TIMEOUTS 3u /* a leader that is not ready by then does not keep its place */

static struct mk_hub *candidacy_office(const struct mk_group *g)
{
    return g->hub.door.hub != NULL ? g->hub.door.hub
                                   : g->hub.joined; /* one a process, also for private ones */
}

bool mk_candidacy_can_win(struct mk_group *g)
{
    const struct mk_configuration *conf = mk_consensus_configuration(g->drive.raft);
    unsigned n = 0;

    for (unsigned i = 0; i < conf->n; i++) {
        const struct mk_server *s = &conf->servers[i];
        const struct mk_member *m = mk_member_of_raft(g, s->id);

        n += s->role == MK_SERVER_VOTER && (s->id == g->found.raft_id || (m != NULL && m->up));
    }
    return n > mk_configuration_voters(conf) / 2;
}

static void candidacy_leave_line(struct mk_group *g)
{
    if (!g->candidacy.waits)
        return;
    g->candidacy.waits = false;
    mk_list_del(&g->candidacy.node);
}

static void candidacy_join_line(struct mk_group *g)
{
    if (g->candidacy.waits)
        return;
    g->candidacy.waits = true;
    mk_list_add_tail(&candidacy_office(g)->candidacies, &g->candidacy.node);
}

static void candidacy_take_place(struct mk_group *g)
{
    candidacy_leave_line(g);
    g->candidacy.stands = true;
    g->candidacy.tried = false;
    g->candidacy.since_ns = mk_now(g->env);
    candidacy_office(g)->n_candidates++;
}

/* It goes to the first in line. */
static void candidacy_give_back(struct mk_group *g)
{
    struct mk_hub *h = candidacy_office(g);
    struct mk_group *next;

    if (!g->candidacy.stands)
        return;
    g->candidacy.stands = false;
    h->n_candidates--;
    if (mk_list_empty(&h->candidacies))
        return;
    next = mk_container_of(h->candidacies.next, struct mk_group, candidacy.node);
    candidacy_take_place(next);
    mk_group_wake(next);
}

static uint64_t candidacy_grace_ms(struct mk_group *g, uint64_t late)
{
    uint64_t crowd = candidacy_office(g)->n_awake, ms = late > LATE_MAX_MS ? LATE_MAX_MS : late;

    if (ms <= LATE_MS)
        ms = 0;
    if (crowd <= CROWD)
        return ms;
    return ms + (crowd - CROWD > CROWD_MAX_MS ? CROWD_MAX_MS : crowd - CROWD);
}

/* May what would have reset the timer be under way? Asked again until it may not. */
static bool candidacy_is_patient(struct mk_group *g)
{
    uint64_t now = mk_drive_now_ms(g);

    if (g->candidacy.late_for != g->drive.deadline_ms) {
        g->candidacy.late_for = g->drive.deadline_ms;
        g->candidacy.until_ms = now + candidacy_grace_ms(g, now - g->drive.deadline_ms);
    }
    return now < g->candidacy.until_ms;
}

uint64_t mk_candidacy_deadline(const struct mk_group *g)
{
    bool late = g->drive.role != MK_ROLE_LEADER && g->candidacy.late_for == g->drive.deadline_ms;

    return late && g->candidacy.until_ms > g->drive.deadline_ms ? g->candidacy.until_ms
                                                                : g->drive.deadline_ms;
}

bool mk_candidacy_may(struct mk_group *g)
{
    struct mk_hub *h = candidacy_office(g);

    if (g->drive.role == MK_ROLE_LEADER || !mk_candidacy_can_win(g)) {
        mk_candidacy_close(g);
        return true;
    }
    if (candidacy_is_patient(g))
        return false;
    if (g->candidacy.stands && g->candidacy.tried && !mk_list_empty(&h->candidacies))
        candidacy_give_back(g); /* once a turn */
    if (!g->candidacy.stands && h->n_candidates < MK_CANDIDATES_MAX)
        candidacy_take_place(g);
    if (!g->candidacy.stands)
        candidacy_join_line(g);
    g->candidacy.tried = g->candidacy.stands;
    return g->candidacy.stands;
}

/* Its timer has ended: consensus says "in a ms" then. */
static bool candidacy_is_due(const struct mk_group *g)
{
    return g->drive.role != MK_ROLE_LEADER && g->drive.deadline_ms <= mk_drive_now_ms(g) + 1;
}

static bool candidacy_is_under_way(const struct mk_group *g)
{
    if (!g->candidacy.tried)
        return candidacy_is_due(g);
    if (g->drive.role != MK_ROLE_LEADER)
        return g->drive.role == MK_ROLE_CANDIDATE;
    return !mk_consensus_ready(g->drive.raft) &&
           mk_now(g->env) < g->candidacy.since_ns +
                                READY_TIMEOUTS * MK_MS * mk_consensus_timeout_ms(g->drive.raft);
}

static void candidacy_count_awake(struct mk_group *g, bool awake)
{
    if (awake == g->candidacy.awake)
        return;
    g->candidacy.awake = awake;
    candidacy_office(g)->n_awake += awake ? 1 : -1u;
}

void mk_candidacy_turn(struct mk_group *g)
{
    candidacy_count_awake(g, !mk_consensus_is_quiet(g->drive.raft));
    if (g->candidacy.waits && !candidacy_is_due(g))
        candidacy_leave_line(g);
    if (g->candidacy.stands && !candidacy_is_under_way(g))
        candidacy_give_back(g);
}

void mk_candidacy_close(struct mk_group *g)
{
    candidacy_leave_line(g);
    candidacy_give_back(g);
}

void mk_candidacy_gone(struct mk_group *g)
{
    mk_candidacy_close(g);
    candidacy_count_awake(g, false);
}
