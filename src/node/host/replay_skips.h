/* replay_skips.h - how a replay learns from the log which inputs were skipped.
 *
 * The votes follow the run in the log, so the state is shown them ahead of time (state/runs.h). A
 * replay does not start a run that the member has abandoned either. */
#ifndef NODE_REPLAY_SKIPS_H
#define NODE_REPLAY_SKIPS_H

#include "node/runs.h"
#include "store/store.h"

struct mk_replay_skips {
    struct mk_buf ballots; /* entries to foresee, each after its u64le index and length */
    size_t shown;          /* bytes of them that the state has seen */
    uint64_t completed;    /* the member has completed all runs up to this entry */
    uint64_t certain;      /* and no later vote names a run up to this one */
    json_t *skipped, *undecided;
};

/** Reads the log ahead. s has not applied any of it. signed_index is the entry of the member's last
 * signed result, or 0. */
void mk_replay_skips_open(struct mk_replay_skips *k, struct mk_store_group *log, struct mk_state *s,
                          uint64_t signed_index);
void mk_replay_skips_done(struct mk_replay_skips *k);
/** s stands at the beginning of the log, for the first time or again. */
void mk_replay_skips_begin(struct mk_replay_skips *k, struct mk_state *s);
/** Before each entry, and after it. */
void mk_replay_skips_foresee(struct mk_replay_skips *k, struct mk_state *s);
void mk_replay_skips_applied(struct mk_replay_skips *k, const struct mk_state *s);
/** Notes a run that s has abandoned as undecided. MK_ENOTSUP: the member has completed it, so the
 * fault is with this program or host. */
int mk_replay_skips_give_up(struct mk_replay_skips *k, const struct mk_state *s,
                            const struct mk_run_place *p, struct mk_fault *reterr);
/** The first skipped entry of k whose decision is beyond `last`; UINT64_MAX: there is none. */
uint64_t mk_replay_skips_beyond(const struct mk_replay_skips *k, uint64_t last);

#endif
