/* timing.c - election timeouts that follow the round trips, so that no setting is needed.
 *
 * With rto the retransmission timeout of a link (RFC 6298; a little over its round trip):
 *
 *   follower    heartbeat + 2 rto of its leader: a heartbeat that TCP must send again still counts
 *   no leader   the same of the farthest voter, since the nearer ones may be the ones that died
 *   leader      heartbeat + 4 rto of the farthest voter, before it steps down or gives a transfer
 *               up; waiting long here delays no fail-over
 *
 * None is below options.election_ms or above MK_CONSENSUS_TIMEOUT_MAX_MS. Where the estimate is too
 * low all the same (a slow disk), elections lead to no commit, and the timeouts double.
 *
 * Silence is what counts. While a large message crawls over the link, heartbeats and their answers
 * wait behind it, and its progress stands for them.
 *
 * Leases do not depend on any of this: a promise lasts a fixed time, whatever the timers say
 * (lease.c), and timeouts only ever get longer than the one that bounds it. */
#include "consensus/core.h"

#define FAILED_TERMS_FREE 2u /* a split vote or two is no sign of a wrong estimate */
#define DOUBLINGS_MAX 6u
#define TRANSFER_MAX_MS 60000u /* for which a transfer stands for the leader's messages */

static unsigned timing_clamp(uint64_t ms, unsigned least)
{
    if (ms > MK_CONSENSUS_TIMEOUT_MAX_MS)
        ms = MK_CONSENSUS_TIMEOUT_MAX_MS;
    return ms < least ? least : (unsigned)ms;
}

unsigned mk_consensus_silence_ms(unsigned least_ms, unsigned heartbeat_ms, unsigned rto_ms)
{
    return timing_clamp(heartbeat_ms + 2ull * rto_ms, least_ms);
}

struct mk_core_path mk_core_path(const struct mk_consensus *c, uint64_t id)
{
    for (unsigned i = 0; i < c->n_peers; i++)
        if (c->peers[i].id == id)
            return c->peers[i].path;
    return (struct mk_core_path){0};
}

/* Of the linked servers of the configuration. */
static struct mk_core_path timing_farthest(const struct mk_consensus *c, bool voters_only)
{
    struct mk_core_path far = {0};

    for (unsigned i = 0; i < c->n_peers; i++) {
        const struct mk_core_peer *p = &c->peers[i];
        const struct mk_server *s = mk_configuration_find(&c->conf, p->id);

        if (p->up && s != NULL && (!voters_only || s->role == MK_SERVER_VOTER) &&
            p->path.rto_ms > far.rto_ms)
            far = p->path;
    }
    return far;
}

static unsigned timing_timeout_ms(const struct mk_consensus *c)
{
    unsigned doublings =
        c->failed_terms > FAILED_TERMS_FREE ? c->failed_terms - FAILED_TERMS_FREE : 0;
    unsigned rto = c->role == MK_ROLE_LEADER ? 2 * c->farthest.rto_ms
                   : c->leader != 0          ? mk_core_path(c, c->leader).rto_ms
                                             : c->farthest.rto_ms;
    uint64_t ms = mk_consensus_silence_ms(c->o.election_ms, c->o.heartbeat_ms, rto);

    return timing_clamp(ms << (doublings < DOUBLINGS_MAX ? doublings : DOUBLINGS_MAX),
                        c->o.election_ms);
}

void mk_core_retime(struct mk_consensus *c)
{
    unsigned ms, now = c->raft.election_timeout;

    c->farthest = timing_farthest(c, /* voters_only= */ true);
    c->farthest_any = timing_farthest(c, /* voters_only= */ false);
    ms = timing_timeout_ms(c);
    /* The core draws its timer anew each time, so small changes are left out. */
    if (ms != now && (ms == c->o.election_ms || ms > now + now / 16 || ms < now - now / 16))
        raft_set_election_timeout(&c->raft, ms);
}

void mk_core_term_began(struct mk_consensus *c)
{
    c->failed_terms += c->term_is_open;
    c->term_is_open = true;
}

void mk_core_committed(struct mk_consensus *c)
{
    c->term_is_open = false;
    if (c->failed_terms == 0)
        return;
    c->failed_terms = 0;
    mk_core_retime(c);
}

void mk_consensus_path(struct mk_consensus *c, uint64_t id, unsigned srtt_ms, unsigned rto_ms)
{
    struct mk_core_peer *p = id == 0 || id == c->o.id ? NULL : mk_core_peer(c, id);

    if (p == NULL)
        return;
    p->path = (struct mk_core_path){timing_clamp(srtt_ms, 0), timing_clamp(rto_ms, 0)};
    mk_core_retime(c);
}

/* A leader whose process is busy with other groups may have stopped leading this one. It then
 * stands for election, which ends its credit here (receive.c); TRANSFER_MAX_MS covers the rest. */
static void timing_leader_lives(struct mk_consensus *c, uint64_t at_ms)
{
    uint64_t ago = c->now - at_ms, core = mk_core_time(c);

    if (c->leader_lost || at_ms <= c->heard || c->spoke == 0 || at_ms > c->spoke + TRANSFER_MAX_MS)
        return;
    c->heard = at_ms;
    if (core > c->raft.election_timer_start + ago)
        c->raft.election_timer_start = core - ago;
}

int mk_consensus_transferring(struct mk_consensus *c, uint64_t id, uint64_t at_ms, uint64_t now_ms)
{
    int rv = mk_core_enter(c, now_ms);

    if (rv != 0 || c->quiet || at_ms > c->now)
        return rv;
    if (c->role == MK_ROLE_FOLLOWER && id == c->leader)
        timing_leader_lives(c, at_ms);
    else if (c->role == MK_ROLE_LEADER && c->now < at_ms + c->raft.election_timeout)
        return mk_core_follower_lives(c, id);
    return 0;
}

unsigned mk_consensus_timeout_ms(const struct mk_consensus *c)
{
    return c->raft.election_timeout;
}

unsigned mk_consensus_failed_terms(const struct mk_consensus *c)
{
    return c->failed_terms;
}
