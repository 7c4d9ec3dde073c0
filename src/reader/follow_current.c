/* follow_current.c - whether a follower has what the committee has now.
 *
 * A member sends each commit as it is certified, and a renewed head every 5 s. So a follower is
 * current while it has reached the index of its member's welcome, the link answers, and new heads
 * keep coming. A member that is cut off from the others cannot renew a head.
 *
 * That fails after a pause of this process. What waited in the socket is old, but arrives now, and
 * more may wait at the member. So the follower asks again, and the new welcome sets the mark. */
#include "env/shared.h"
#include "reader/follow_int.h"

#define CURRENT_RENEWAL_MS 15000u /* time to miss a renewal, and to get one from another member */
#define CURRENT_TRIPS 8u
#define CURRENT_RESUME_MS 2000u

bool mk_follow_is_current(struct mk_follow *f)
{
    struct mk_follow *served = f->state == FOLLOW_SUBSCRIBED ? f->source : f;
    const struct mk_link *link;

    if (served->state != FOLLOW_FOLLOWS || served->paused || !f->has_certificate)
        return false;
    if (served->asked_ns < mk_env_resumed_ns(f->env)) {
        served->must_ask = true;
        mk_follow_wake(served);
        return false;
    }
    link = served->conv->link;
    return f->certificate.head.index >= served->owed_index && !mk_link_is_silent(link) &&
           mk_clock(f->env) <
               served->renewed_ns + mk_link_patience_ns(link, CURRENT_RENEWAL_MS, CURRENT_TRIPS);
}

uint32_t mk_follow_resuming_ms(const struct mk_follow *f)
{
    const uint64_t resumed_ns = mk_env_resumed_ns(f->env);

    if (resumed_ns == 0 || !f->has_certificate)
        return 0;
    return (uint32_t)(mk_sub_sat(resumed_ns + CURRENT_RESUME_MS * MK_MS, mk_clock(f->env)) / MK_MS);
}
