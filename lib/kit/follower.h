/* follower.h - a driver's evidence feed (mosaik/evidence.h) that outlasts failures.
 *
 * A feed that fails is closed, and its follower pauses. After the pause the owner starts it again,
 * since only the owner knows the last commit that it still has. Bonds and queues are the owner's.
 */
#ifndef KIT_FOLLOWER_H
#define KIT_FOLLOWER_H

#include <mosaik/evidence.h>
#include <mosaik/node.h>
#include <mosaik/world.h>

struct coa_follower;

struct mk_burst;

/** One of `evidence` and `burst` is required. The other hooks may be NULL. */
struct coa_follower_ops {
    /** As in struct mk_evidence_feed_cbs. It may stop or pause the follower. */
    void (*evidence)(struct coa_follower *f, const struct mk_exhibit *e);
    void (*gap)(struct coa_follower *f, uint64_t first, uint64_t last);
    /** The feed has ended, and the pause has begun. After MK_ERETIRED there is no pause: the feed
     * goes on by itself if the bond moves to another deployment. The bond may be visiting its
     * feeds, so do not close it here. */
    void (*ended)(struct coa_follower *f, int status, const char *why);
    /** The pause is over, so coa_follower_start() works again. */
    void (*ready)(struct coa_follower *f);
    uint64_t pause_ns;
    size_t payload_max; /* as for mk_evidence_feed_limit() */
    /** As for mk_evidence_feed_bursts(). It may stop or pause the follower. */
    void (*burst)(struct coa_follower *f, struct mk_burst *burst);
};

/** Embed it, and set the first two fields. It must not move until it is stopped. */
struct coa_follower {
    const struct coa_follower_ops *ops;
    struct mk_host *host;
    /* private */
    struct mk_evidence_feed *feed;
    struct mk_timer timer;
    bool paused;
};

/** Opens the feed, with the arguments of mk_evidence_feed_open(). Does nothing while the feed is
 * open or the follower pauses, so a driver may call it in each of its turns. */
void coa_follower_start(struct coa_follower *f, struct mk_bond *b,
                        const struct mk_evidence_surface *surface, uint64_t after,
                        const struct mk_id *after_commit);
/** Closes the feed and begins the pause, for a failure that the owner has found. */
void coa_follower_pause(struct coa_follower *f);
bool coa_follower_paused(const struct coa_follower *f);
/** True if it has no feed and does not pause. */
bool coa_follower_idle(const struct coa_follower *f);
/** Closes the feed and cancels the pause. Fine for one that is all zeros. */
void coa_follower_stop(struct coa_follower *f);

#endif
