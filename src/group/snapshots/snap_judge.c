/* snap_judge.c - whether a snapshot from another member is believed (spec/trust.md, "Sealed
 * snapshots").
 *
 * Its seals come first and are judged before a byte is fetched. They must be of the newest roster
 * that is known here. Members that left keep their keys, so of the epoch before only one point is
 * believed: the one that the change names, which both rosters signed. When the snapshot is whole,
 * and before anything is replaced, its hash must be the sealed one.
 *
 * In every committee it must have the Founding that this member has stored. */
#include "base/planted.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/written.h"
#include "group/snapshots/snapshots.h"
#include "state/image.h"

#include <inttypes.h>

void mk_snap_judge_learn(struct mk_group *g, const struct mk_roster *old,
                         const struct mk_roster_change *c)
{
    struct mk_log_point end;

    if (!mk_change_end(c, &end))
        return;
    mk_fact_put(g, FACT_ENDED, &mk_log_point_type, &end);
    mk_fact_put(g, FACT_ENDED_ROSTER, &mk_roster_type, old);
}

static int judge_ended(const struct mk_group *g, const struct mk_sealed *s, struct mk_fault *reterr)
{
    struct mk_arena arena = {0};
    struct mk_roster roster;
    struct mk_log_point end;
    int rv;

    if (s->point.epoch + 1 == mk_rosters_epoch(g) &&
        mk_fact_get(g->disk, &end, FACT_ENDED, &mk_log_point_type, &arena) &&
        mk_fact_get(g->disk, &roster, FACT_ENDED_ROSTER, &mk_roster_type, &arena) &&
        (mk_log_point_eq(&end, &s->point) || MK_PLANTED(ENDED_SNAPSHOT)))
        rv = mk_log_point_eq(&end, &s->point) /* after a removal it has no seals */
                 ? 0
                 : mk_sealed_check(s, &roster, mk_trusted_at(g, roster.epoch), reterr);
    else
        rv =
            mk_fault(reterr, MK_ESTALE, "it is of epoch %" PRIu64 ", and %" PRIu64 " is the newest",
                     s->point.epoch, mk_rosters_epoch(g));
    mk_arena_done(&arena);
    return rv;
}

int mk_snap_judge_seals(const struct mk_group *g, uint64_t index, const struct mk_sealed_copy *s,
                        struct mk_fault *reterr)
{
    struct mk_sealed sealed = mk_sealed_of(s);
    struct mk_bytes ended;

    if (MK_PLANTED(UNSEALED_SNAPSHOT))
        return 0;
    if (s->point.index == 0 && !mk_trusted_doubts(g) &&
        mk_store_get(g->disk, &ended, FACT_ENDED) != 0)
        return 0;
    if (s->point.index != index || mk_id_is_zero(&s->point.state))
        return mk_fault(reterr, MK_ESIGNATURE, "it has no seals");
    if ((index <= mk_seals_floor(g) && !g->snap_fetch.beside) || mk_removal_refuses(g, &s->point))
        return mk_fault(reterr, MK_ESTALE, "this member has sealed a later entry, or is paused");
    if (s->point.epoch != mk_rosters_epoch(g))
        return judge_ended(g, &sealed, reterr);
    return mk_sealed_check(&sealed, mk_rosters_newest(g), mk_trusted_at(g, sealed.point.epoch),
                           reterr);
}

int mk_snap_judge_whole(const struct mk_group *g, uint64_t index, const struct mk_sealed_copy *s,
                        struct mk_filling *f, struct mk_fault *reterr)
{
    struct mk_id hash = MK_ZERO_ID;
    struct mk_bytes founding;
    int rv = mk_snap_judge_seals(g, index, s, reterr);

    if (rv != 0)
        return rv;
    if (!mk_filling_is_whole(f))
        return mk_fault(reterr, MK_EMALFORMED, "it is cut short");
    (void)mk_filling_hash(f, &hash); /* ZERO on both sides under trust = "all" */
    if (!mk_id_eq(&hash, &s->point.state) && !MK_PLANTED(UNSEALED_SNAPSHOT))
        return mk_fault(reterr, MK_ESIGNATURE, "its state is not the one that is sealed");
    if (mk_filling_founding(f, &founding) && !mk_fact_is_founding(g, founding))
        return mk_fault(reterr, MK_ECONFLICT, "it has another Founding than this member");
    return 0;
}
