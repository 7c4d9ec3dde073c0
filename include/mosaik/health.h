/* health.h - the verdict on a committee, from the answers of a survey.
 *
 * "Healthy" means that any one member may be stopped: all of them answer, vote and hear the leader,
 * and the rest are linked well enough to elect another. A committee of one or two cannot spare a
 * member, and is healthy when all of them work.
 * The verdict rests on what the members report; nothing in it is certified. */
#ifndef MOSAIK_HEALTH_H
#define MOSAIK_HEALTH_H

#include <mosaik/survey.h>

#ifdef __cplusplus
extern "C" {
#endif

struct mk_health_member {
    struct mk_peer peer;
    int component; /* its index in "components" of the member's status; -1: no answer, or not run */
    bool votes, leads;
    uint64_t applied;
};

struct mk_health {
    struct mk_health_member members[MK_ROSTER_MAX]; /* in the order of mk_survey_member() */
    unsigned n;
    int best;                /* the leader, else the member that knows most; -1: none answered */
    uint64_t epoch, commit;  /* as that member reports them */
    unsigned voting;         /* members that answer and vote */
    unsigned with_log, lost; /* members that have their log; that lost it */
    bool majority;           /* enough voters hear each other to commit */
    bool edited;             /* the reference's first roster differs from the members' */
    bool retired;            /* a retirement is in effect */
    char why[1024];          /* what is wrong; empty: the committee is healthy */
    bool writes_blocked;     /* writes fail, or wait too long for certificates; see `why` */
};

/** Judges the last answers of a committee, which was added to the survey as r. With any_deployment
 * the members may run a later deployment than r's. */
void mk_survey_health(const struct mk_survey *s, struct mk_health *ret, size_t committee,
                      const struct mk_reference *r, bool any_deployment);
/** Has every member applied this entry? If not, h->why names one. Under a writer, pass the commit
 * of an earlier verdict: members answer at different moments. */
bool mk_health_caught_up(struct mk_health *h, uint64_t entry);
/** Appends the verdict as a JSON object. */
void mk_health_json(struct mk_buf *out, const struct mk_health *h);

#ifdef __cplusplus
}
#endif

#endif
