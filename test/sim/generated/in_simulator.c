/* in_simulator.c - the liars of a simulated run.
 *
 * A liar's floods, with the views and the growth of the state that they cause, take at most a
 * quarter of the thinnest line. No protocol helps a host whose line is full, and the lines are
 * scaled down. */
#include "liar.h"
#include "run.h"
#include "users.h"

#define FLOODS_KB_PER_S 1000u /* on any line; it bounds a seed's cost */

bool lies_elapsed_ms(const struct liar *l, uint64_t *ret)
{
    (void)l;
    *ret = world_time(run.c->w) - run.lies_ms;
    return run.lies_ms != 0;
}

void lies_note_use(const struct rule *r)
{
    run.outcome->was_used[r - run.plan->rules] = true;
}

unsigned lies_number_of(const struct liar *l, const struct mk_peer *peer)
{
    (void)l;
    for (unsigned i = 0; i < run.c->n; i++)
        if (mk_peer_eq(&run.c->peers[i], peer))
            return i;
    return run.c->n + users_number(peer);
}

uint64_t lies_flood_ns(size_t bytes)
{
    uint64_t kb_per_s = FLOODS_KB_PER_S;

    for (unsigned i = 0; i < run.plan->n; i++)
        if (run.plan->hosts[i].kb_per_s != 0)
            kb_per_s = mk_min(kb_per_s, run.plan->hosts[i].kb_per_s / 4 + 1);
    return bytes * MK_MS / kb_per_s;
}
