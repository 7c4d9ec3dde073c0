/* replays.c - see replays.h. */
#include "replays.h"
#include "jobs.h"

#include <internal/fork.h>
#include <internal/skips.h>

#include <inttypes.h>

#define COPY_NODE 32u /* and those that follow */

static void replays_check_settled(struct cluster *c, unsigned i, struct mk_replay *r)
{
    const struct mk_id live = mk_group_state_hash(cluster_group(c, i));
    struct mk_id state;
    uint64_t index;

    if (mk_replay_undecided(r) != NULL)
        cluster_violation("a replay of member %u leaves a run undecided", i);
    mk_replay_position(r, &index, &state);
    if (!mk_id_eq(&state, &live))
        cluster_violation("a replay of member %u ends in another state, at entry %" PRIu64, i,
                          index);
}

/* NULL: the member has no log yet. */
static struct mk_replay *replays_open(struct cluster *c, unsigned i, bool settled)
{
    static uint64_t endless;
    const struct mk_replay_options o = {c->stable_id, c->deployment, &c->roster,
                                        jobs_replayer(&endless), cluster_trust(c)};
    struct mk_replay *r = NULL;
    struct mk_fault f;
    int rv;

    endless = 0;
    world_kill(c->w, COPY_NODE + i);
    world_disk_copy(c->w, COPY_NODE + i, jobs_disk_node(i), NULL);
    rv = mk_replay_open(world_node(c->w, COPY_NODE + i), &r, &o, &f);
    if (rv != 0 && (settled || rv != MK_ENOTFOUND))
        cluster_violation("the log of member %u is not replayed: %s", i, f.text);
    if (settled && endless > 0)
        cluster_violation("a replay of member %u runs an input that its log skips", i);
    if (settled)
        replays_check_settled(c, i, r);
    return r;
}

void replays_check(struct cluster *c, unsigned members, bool settled, struct replay_counts *counts)
{
    struct mk_replay *v[CLUSTER_MEMBERS_MAX];
    struct mk_replay_step a, b;
    unsigned n = 0;

    for (unsigned i = 0; i < c->n; i++) {
        struct mk_replay *r = (members >> i & 1) != 0 ? replays_open(c, i, settled) : NULL;

        if (r == NULL)
            continue;
        counts->skips += json_array_size(mk_replay_skipped(r));
        counts->undecided += mk_replay_undecided(r) != NULL;
        for (unsigned k = 0; k < n; k++)
            if (mk_replay_differ(v[k], r, &a, &b))
                cluster_violation("the replay of member %u differs from another at entry %" PRIu64,
                                  i, a.index);
        v[n++] = r;
    }
    while (n > 0)
        mk_replay_close(v[--n]);
}
