/* cap.c - verdicts on caps, and the rule by which writers share one (mosaik/cap.h).
 *
 * The share is a dynamic threshold, as switches use for a shared buffer: it shrinks with what is
 * free. A fixed share would either waste the cap on a service with one writer or let a few fill it.
 * The rule and its refusals are replicated state, so changing them takes a protocol level, or a
 * revision of each machine that calls mk_cap_admit(). */
#include <mosaik/cap.h>
#include <mosaik/distrust.h>
#include <mosaik/handover.h>

#include "base/assert.h"
#include "state/state_int.h"

#include <internal/apply.h>
#include <internal/levels.h>
#include <internal/member_cap.h>

#include <inttypes.h>

#define SHARE_OF_FREE 4u
#define RESERVE_PART 16u

void mk_caps_put(struct mk_caps *io, struct mk_cap cap)
{
    MK_ASSERT(io->n < MK_CAPS_MAX);
    io->v[io->n++] = cap;
}

void mk_machine_caps(const struct mk_machine *m, const struct mk_surfaces *s, struct mk_caps *io)
{
    if (m->inner != NULL)
        mk_machine_caps(m->inner, s, io);
    if (m->ops->caps != NULL)
        m->ops->caps(m, s, io);
}

enum mk_cap_verdict mk_cap_verdict(const struct mk_cap *cap)
{
    if (cap->rolls)
        return MK_CAP_OK;
    if (cap->used >= cap->allowed)
        return MK_CAP_FULL;
    return (mk_u128_d)cap->used * 100 >= (mk_u128_d)cap->allowed * MK_CAP_ALERT_PERCENT
               ? MK_CAP_NEARLY_FULL
               : MK_CAP_OK;
}

const char *mk_cap_verdict_name(enum mk_cap_verdict v)
{
    switch (v) {
    case MK_CAP_NEARLY_FULL:
        return "nearly full";
    case MK_CAP_FULL:
        return "full";
    case MK_CAP_OK:
        break;
    }
    return "ok";
}

void mk_holders_put(struct mk_holders *io, const struct mk_peer *key, uint64_t held)
{
    unsigned at = io->n;

    if (held == 0 || mk_peer_eq(key, &(struct mk_peer){{0}}))
        return;
    io->n += io->n < MK_HOLDERS_MAX;
    for (; at > 0 && io->v[at - 1].held < held; at--)
        if (at < MK_HOLDERS_MAX)
            io->v[at] = io->v[at - 1];
    if (at < MK_HOLDERS_MAX)
        io->v[at] = (struct mk_holder){*key, held};
}

struct mk_holders mk_cap_holders(const struct mk_cap *cap)
{
    struct mk_holders holders = {.n = 0};

    if (cap->holders != NULL && mk_cap_verdict(cap) != MK_CAP_OK)
        cap->holders(cap->of, &holders);
    return holders;
}

bool mk_apply_is_operator(const struct mk_apply *a, const struct mk_peer *key)
{
    const struct mk_opt_peer present = mk_apply_operator(a);

    return key != NULL && present.some && mk_peer_eq(&present.v, key);
}

static bool cap_fits(uint64_t used, uint64_t more, uint64_t limit)
{
    return used <= limit && more <= limit - used;
}

bool mk_cap_has_share(const struct mk_cap *cap, uint64_t own, uint64_t more)
{
    return cap_fits(cap->used, more, cap->allowed) &&
           own / SHARE_OF_FREE < cap->allowed - cap->used;
}

uint64_t mk_cap_reserve(const struct mk_cap *cap)
{
    return cap->allowed / RESERVE_PART > RESERVE_PART ? cap->allowed / RESERVE_PART : RESERVE_PART;
}

/* What members send keeps a service running, but one that lies would fill the others' disks. */
static bool cap_ignores_headroom(const struct mk_apply *a)
{
    if (mk_apply_sender(a) == NULL)
        return true;
    return mk_roster_has(mk_apply_roster(a), mk_apply_sender(a)) &&
           !(mk_apply_tolerates_liars(a) && a->s->level >= MK_PROTOCOL_STATEMENTS);
}

int mk_cap_admit(struct mk_apply *a, const struct mk_cap *cap, const struct mk_peer *writer,
                 uint64_t own, uint64_t more)
{
    char rule[MK_RULE_MAX];

    if (more > 0 && mk_apply_lacks_room(a, rule) && !cap_ignores_headroom(a))
        return mk_refuse_for(a, MK_CAUSE_NO_ROOM, "%s", rule);
    if (mk_apply_is_operator(a, writer)
            ? cap_fits(cap->used, more, mk_add_sat(cap->allowed, mk_cap_reserve(cap)))
            : mk_cap_has_share(cap, own, more))
        return 0;
    if (cap_fits(cap->used, more, cap->allowed))
        return mk_refuse_for(a, MK_CAUSE_FULL,
                             "full: this key has its share, %" PRIu64 " of %" PRIu64 " %s; %s", own,
                             cap->allowed, cap->name, cap->remedy);
    return mk_refuse_for(a, MK_CAUSE_FULL, "full: %" PRIu64 " of %" PRIu64 " %s are in use; %s",
                         cap->used, cap->allowed, cap->name, cap->remedy);
}

uint64_t mk_cap_member_limit(const struct mk_apply *a, uint64_t allowed)
{
    const struct mk_roster *roster = mk_apply_roster(a);
    uint64_t liars;

    if (!mk_apply_tolerates_liars(a) || mk_apply_sender(a) == NULL ||
        !mk_roster_has(roster, mk_apply_sender(a)))
        return UINT64_MAX;
    liars = mk_max(mk_trust_to_forge(mk_apply_trust(a), roster), 2) - 1;
    return mk_max(allowed / (2 * liars), 1);
}

int mk_cap_admit_own_key(struct mk_apply *a, const struct mk_peer *key)
{
    if (mk_cap_member_limit(a, 1) == UINT64_MAX || mk_peer_eq(mk_apply_sender(a), key))
        return 0;
    return mk_refuse(a, "sender: a member of the committee may send this only for its own key; "
                        "send it with the key that signed it");
}
