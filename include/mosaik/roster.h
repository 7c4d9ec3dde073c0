/* roster.h - committee membership, and whether one roster follows another. Pure, so machines may
 * call it. */
#ifndef MOSAIK_ROSTER_H
#define MOSAIK_ROSTER_H

#include <mosaik/records.h>

#ifdef __cplusplus
extern "C" {
#endif

/** H("roster|" || V || "|" || pc(r)). */
struct mk_id mk_roster_id(const struct mk_roster *r);
/** Is the peer a member? */
bool mk_roster_has(const struct mk_roster *r, const struct mk_peer *p);
/** The smallest number of members that is more than half. */
size_t mk_roster_majority(const struct mk_roster *r);

/** 0 if the change leads from `old` to change->roster: it has the next epoch, names the old roster,
 * and majorities of both have signed it. Otherwise reterr says what is wrong. */
MK_NODISCARD int mk_roster_change_check(const struct mk_roster_change *change,
                                        const struct mk_roster *old, struct mk_fault *reterr);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_ROSTER_H */
