/* thrifty.c - under steady writes, only a majority gets each batch at once.
 *
 * A commit needs the leader and half of the other voters. Each further copy of a batch costs a
 * message, a wake-up and a sync, and does not make the commit sooner. So the voters that answered
 * first get every batch, and each other voter gets what has gathered every HOLD_MS. It then races
 * the others, and takes the place of one that it beats.
 *
 * Nothing is held once commits pause for STALL_MS. That is the most that a voter which stalls or
 * dies adds to a commit. Holding begins only after a run of quick commits, so writes that
 * come alone or in short bursts go to all, and so do all writes where disks or paths are slow.
 * An occasional short stall, as when a state root is hashed, does not end that run.
 *
 * Safety does not rest on this: to Raft a held entry is a slow message. */
#include "consensus/core.h"

#define HOLD_MS 8u
#define STALL_MS 2u
#define STEADY_MOVES 32u /* without a stall, before anything is held */
#define STALL_MOVES 8u   /* that make up for one short stall */

static bool thrifty_votes(const struct mk_consensus *c, uint64_t id)
{
    const struct mk_server *s = mk_configuration_find(&c->conf, id);

    return s != NULL && s->role == MK_SERVER_VOTER;
}

static bool thrifty_is_ahead(const struct mk_core_flow *a, const struct mk_core_flow *b)
{
    return a->match != b->match ? a->match > b->match : a->ack_number < b->ack_number;
}

/* The leader and the voters that are ahead of this one make a majority. */
static bool thrifty_is_spare(const struct mk_consensus *c, const struct mk_core_flow *f)
{
    unsigned ahead = thrifty_votes(c, c->o.id);

    for (unsigned i = 0; i < c->n_flows; i++) {
        const struct mk_core_flow *other = &c->flows[i];

        ahead += !other->probing && thrifty_votes(c, other->id) && thrifty_is_ahead(other, f);
    }
    return thrifty_votes(c, f->id) && ahead > mk_configuration_voters(&c->conf) / 2;
}

static uint64_t thrifty_release_ms(const struct mk_consensus *c, const struct mk_core_flow *f)
{
    return mk_min(f->hold_until_ms, c->moved_ms + STALL_MS);
}

void mk_consensus_thrifty(struct mk_consensus *c, bool on)
{
    c->thrifty = on;
}

void mk_core_thrifty_moved(struct mk_consensus *c)
{
    if (c->now > c->moved_ms + HOLD_MS)
        c->steady = 0;
    else if (c->now > c->moved_ms + STALL_MS)
        c->steady -= mk_min(c->steady, STALL_MOVES);
    else if (c->steady < 2 * STEADY_MOVES)
        c->steady++;
    c->moved_ms = c->now;
}

void mk_consensus_certified(struct mk_consensus *c, uint64_t now_ms)
{
    if (c->commit == mk_consensus_last(c) && now_ms <= c->moved_ms + STALL_MS)
        c->moved_ms = now_ms;
}

bool mk_core_thrifty_holds(const struct mk_consensus *c, const struct mk_core_flow *f)
{
    return c->thrifty && c->steady >= STEADY_MOVES && c->now < thrifty_release_ms(c, f) &&
           thrifty_is_spare(c, f);
}

void mk_core_thrifty_sent(const struct mk_consensus *c, struct mk_core_flow *f)
{
    f->hold_until_ms = f->sent == f->wanted ? c->now + HOLD_MS : 0; /* none while it catches up */
}

uint64_t mk_core_thrifty_deadline(const struct mk_consensus *c)
{
    uint64_t at = UINT64_MAX;

    for (unsigned i = 0; i < c->n_flows; i++)
        if (c->flows[i].held)
            at = mk_min(at, thrifty_release_ms(c, &c->flows[i]));
    return at;
}
