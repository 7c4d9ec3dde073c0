/* follower.c - see follower.h. */
#include "follower.h"

#include <internal/evidence.h>

static void follower_evidence(struct mk_evidence_feed *feed, const struct mk_exhibit *e)
{
    struct coa_follower *f = mk_evidence_feed_owner(feed);

    f->ops->evidence(f, e);
}

static void follower_burst(struct mk_evidence_feed *feed, struct mk_burst *burst)
{
    struct coa_follower *f = mk_evidence_feed_owner(feed);

    f->ops->burst(f, burst);
}

static void follower_gap(struct mk_evidence_feed *feed, uint64_t first, uint64_t last)
{
    struct coa_follower *f = mk_evidence_feed_owner(feed);

    if (f->ops->gap != NULL)
        f->ops->gap(f, first, last);
}

static void follower_ended(struct mk_evidence_feed *feed, int status, const struct mk_fault *fault)
{
    struct coa_follower *f = mk_evidence_feed_owner(feed);
    struct mk_fault why;

    if (status == MK_ECANCELED) /* the bond was closed */
        return;
    mk_fault_from(&why, status, fault, "%s", fault != NULL ? fault->text : mk_strerror(status));
    if (status != MK_ERETIRED)
        coa_follower_pause(f);
    if (f->ops->ended != NULL)
        f->ops->ended(f, status, why.text);
}

static void follower_pause_over(struct mk_timer *t)
{
    struct coa_follower *f = mk_container_of(t, struct coa_follower, timer);

    f->paused = false;
    if (f->ops->ready != NULL)
        f->ops->ready(f);
}

void coa_follower_start(struct coa_follower *f, struct mk_bond *b,
                        const struct mk_evidence_surface *surface, uint64_t after,
                        const struct mk_id *after_commit)
{
    static const struct mk_evidence_feed_cbs cbs = {follower_evidence, follower_gap,
                                                    follower_ended};

    if (!coa_follower_idle(f))
        return;
    if (f->ops->burst != NULL)
        mk_evidence_feed_bursts(b, &f->feed, surface, after, after_commit, &cbs, follower_burst, f);
    else
        mk_evidence_feed_open(b, &f->feed, surface, after, after_commit, &cbs, f);
    if (f->feed != NULL) /* it can end while it opens */
        mk_evidence_feed_limit(f->feed, f->ops->payload_max);
}

void coa_follower_pause(struct coa_follower *f)
{
    struct mk_env *loop = mk_host_loop(f->host);

    coa_follower_stop(f);
    f->paused = true;
    f->timer.cb = follower_pause_over;
    mk_timer_start(loop, &f->timer, mk_now(loop) + f->ops->pause_ns);
}

bool coa_follower_paused(const struct coa_follower *f)
{
    return f->paused;
}

bool coa_follower_idle(const struct coa_follower *f)
{
    return f->feed == NULL && !f->paused;
}

void coa_follower_stop(struct coa_follower *f)
{
    mk_evidence_feed_close(f->feed);
    mk_timer_stop(&f->timer);
    f->feed = NULL;
    f->paused = false;
}
