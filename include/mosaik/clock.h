/* clock.h - a committee's present time, for those who are no members of it.
 *
 * Deadlines, closings and expiries are in machine time. That stands still in an idle committee, and
 * this host's wall clock may be wrong, so neither alone says what time it is. A bond therefore
 * carries the newest machine time that it has seen on by the monotonic clock. The wall clock counts
 * while it agrees with that. Once machine time was seen running at a distance from it, it does not.
 *
 *     struct mk_time now;
 *     rv = mk_bond_time_wait(bond, &now, &market_surfaces[MARKET_ROUNDS], 10000, &fault);
 *     lot.closes = now.ms + 60000;
 *
 * Machine time runs while a surface is followed. Two things stay with the wall clock, because a
 * replica could replay old certificates at their true pace: a reader's `max_age`, and the time of a
 * bond that reads through replicas. */
#ifndef MOSAIK_CLOCK_H
#define MOSAIK_CLOCK_H

#include <mosaik/machine.h>
#include <mosaik/network.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The wall clock counts from this far behind machine time to this far ahead of it. The second is
 * larger because a certificate is some seconds old when it is renewed. */
#define MK_CLOCK_BEHIND_MS 5000u
#define MK_CLOCK_AHEAD_MS 15000u

struct mk_time {
    uint64_t ms; /* the best estimate, in unix ms */
    /** What the committee's time has reached for certain; 0: nothing is known. It owes nothing to
     * the wall clock, so judge by it what must not happen early: paying again, stopping work. */
    uint64_t least_ms;
    int64_t ahead_ms; /* of the wall clock, if that is known to be far off; else 0 */
    /** False: the two disagree, and it is not known yet whether the committee was only idle. */
    bool sure;
};

/** The time of the bond's committee. It sends nothing. */
struct mk_time mk_bond_time(const struct mk_bond *b);
/** Blocks until the time is sure, and follows that surface (borrowed) meanwhile. That takes no time
 * on a busy bond, about a second on an idle committee, and about six if the wall clock is far off.
 * A client that may not read the surface gets an unsure time. Fails as mk_bond_wait(), as the
 * surface ends, or with MK_ETIMEDOUT: machine time stands still. */
int mk_bond_time_wait(struct mk_bond *b, struct mk_time *ret, const struct mk_surface_spec *spec,
                      uint32_t timeout_ms, struct mk_fault *reterr);
/** Tells the bond of a machine time that came in an answer. It notes those of certificates itself.
 */
void mk_bond_time_note(struct mk_bond *b, uint64_t machine_ms);
/** True if the wall clock is known to be far off; ret then says so, for people. */
bool mk_bond_clock_warning(const struct mk_bond *b, struct mk_fault *ret);

#ifdef __cplusplus
}
#endif

#endif /* MOSAIK_CLOCK_H */
