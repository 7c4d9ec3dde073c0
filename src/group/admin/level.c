/* The protocol that a group works at (base/protocol.h), and the check that protocol 2 brought.
 *
 * Happy path of an upgrade: members are restarted with the next build one after the other; each
 * says on its links what it knows. The leader, once it is of the new build and is linked to every
 * peer of the roster and they all know the next protocol, proposes a Level; from that entry on the
 * log may hold what came with it. Nothing is switched by hand.
 *
 * Failure modes: a member of the old build that comes afterwards is refused at its hello, on
 * both sides, saying both numbers; one that finds the Level in its own log, or a snapshot of that
 * level, stops and says the same. A member that is away keeps its group at the level it has,
 * unless it has never taken its reserved seat (roster/reserved.h). Nor is it awaited for a level
 * that every link requires, since it cannot return without that.
 *
 * A check: every member takes the hash of its whole state at one entry of the log, on demand, since
 * it costs as much as a snapshot without the surfaces; operators compare what the members say
 * (`coalition committee --check`). */
#include "group/admin/admin.h"
#include "group/admin/insist.h"
#include "group/core/admission.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/roster/reserved.h"
#include "state/retirement.h"
#include "state/statements.h"
#include "tickets/gate.h"

#include <internal/cleanup.h>
#include <internal/levels.h>
#include <mosaik/cause.h>

#include <stdio.h>

#define AGAIN_MS 1000u

bool mk_level_takes_part(const struct mk_member *m)
{
    return m->used && !mk_reserved_is_vacant(m) &&
           (m->in_roster || mk_order_member_is(m, MK_ORDER_TAKES_PART));
}

/* The highest level that no member stands against. A retired deployment stays as it is. */
static uint16_t level_common(const struct mk_group *g)
{
    const struct mk_protocols known = mk_net_protocols(g->net);
    uint16_t common = (uint16_t)mk_min(known.newest, mk_state_common_level(g->st));

    if (mk_state_retired(g->st))
        return mk_state_level(g->st);
    /* An entry that is not applied yet may seat an unapproved peer. */
    if (mk_state_level(g->st) < MK_PROTOCOL_FLOOR && mk_acl_omits(&g->acl, NULL) &&
        mk_state_index(g->st) < g->order.committed)
        return mk_state_level(g->st);
    if (mk_admission_unapproved(g) != NULL)
        return MK_PROTOCOL_FLOOR - 1;
    for (unsigned i = 0; i < g->members.n && common > mk_state_level(g->st); i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && mk_level_takes_part(m))
            common = (uint16_t)mk_min(common, m->up ? m->newest : known.oldest);
    }
    return (uint16_t)mk_max(common, mk_min(known.newest, mk_insist_goal(g).protocol));
}

/* Do all members know a later protocol, or later rules of the machine? */
static bool level_due(const struct mk_group *g)
{
    /* Either entry would keep the earlier program from taking over again. */
    if (!mk_order_is(g, MK_ORDER_TAKES_DUE) || !mk_group_may(g, MK_SNAPSHOT))
        return false;
    return mk_state_level(g->st) < level_common(g) || mk_revise_due(g);
}

void mk_level_turn(struct mk_group *g)
{
    struct mk_logged e = {.tag = mk_logged_Level, .u.level = {mk_state_level(g->st)}};
    uint64_t now = mk_now(g->env);

    mk_stating_turn(g);
    if (!level_due(g) || now < g->level.propose_ns || !mk_order_is(g, MK_ORDER_READY) ||
        mk_state_founding(g->st) == NULL)
        return;
    g->level.propose_ns = now + mk_members_patience_ns(g, AGAIN_MS, 2);
    /* All steps in one batch, so that a new committee takes the newest commands at once. */
    for (const uint16_t last = level_common(g); e.u.level.protocol < last;) {
        e.u.level.protocol++;
        (void)mk_order_submit(g, &e, NULL);
    }
    if (mk_revise_due(g))
        mk_revise_propose(g);
}

void mk_level_stated(struct mk_group *g)
{
    g->level.propose_ns = mk_min(g->level.propose_ns, mk_now(g->env));
}

uint64_t mk_level_deadline(const struct mk_group *g)
{
    return mk_min(mk_stating_deadline(g),
                  g->level.propose_ns != 0 && level_due(g) ? g->level.propose_ns : UINT64_MAX);
}

unsigned mk_level_judge(const struct mk_member *m, uint16_t theirs, uint16_t newest,
                        char detail[MK_REASON_MAX])
{
    const struct mk_group *g = m->g;
    uint16_t level = mk_state_level(g->st), ours = mk_net_protocols(g->net).newest;
    char us[MK_ID_HEX], them[MK_ID_HEX];

    mk_peer_hex(mk_net_self(g->net), us);
    mk_peer_hex(&m->peer, them);
    if (level > newest) {
        snprintf(detail, MK_REASON_MAX,
                 "the group works at protocol %u; node %.16s knows protocols up to %u: upgrade it",
                 level, them, newest);
        return MK_CLOSE_OTHER_VERSION;
    }
    if (theirs > ours) {
        snprintf(detail, MK_REASON_MAX,
                 "the group works at protocol %u; node %.16s knows protocols up to %u: upgrade it",
                 theirs, us, ours);
        return MK_CLOSE_OTHER_VERSION;
    }
    return 0;
}

int mk_level_check_leader(const struct mk_group *g, uint16_t level, const char *purpose,
                          struct mk_fault *reterr)
{
    const struct mk_member *leader;

    if (mk_state_level(g->st) >= level || !g->order.is_open)
        return 0;
    leader = mk_order_remote_hub((struct mk_group *)g);
    if (leader == NULL || !leader->up || leader->newest >= mk_net_protocols(g->net).newest)
        return 0;
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && mk_level_takes_part(m) && !m->up)
            return mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_MEMBER_UNLINKED,
                                "%s needs protocol %u, for which the leader awaits member %.16s; "
                                "start that member, or upgrade the leader, %.16s",
                                purpose, level, MK_HEX(&m->peer), MK_HEX(&leader->peer));
    }
    return 0;
}

int mk_level_check_raise(const struct mk_group *g, struct mk_fault *reterr)
{
    return mk_level_check_leader(g, MK_PROTOCOL_RAISE, "raising the quorum", reterr);
}

/* --- checks -------------------------------------------------------------------------------- */

void mk_level_checked(struct mk_group *g, uint64_t index, uint64_t nonce)
{
    g->level.check = (struct mk_group_check){index, nonce, mk_state_hash(g->st)};
    mk_group_changed(g);
}

int mk_group_check(struct mk_group *g, uint64_t nonce, struct mk_fault *reterr)
{
    struct mk_logged e = {.tag = mk_logged_Check, .u.check = {nonce}};

    MK_TRY(mk_group_check_serves(g, reterr));
    if (!mk_state_log_is_untrusted(g->st))
        return mk_order_submit(g, &e, reterr);
    mk_stating_want_check(g, nonce);
    return 0;
}

bool mk_group_checked(const struct mk_group *g, struct mk_group_check *ret)
{
    *ret = g->level.check;
    return g->level.check.index != 0;
}

uint16_t mk_group_level(const struct mk_group *g)
{
    return mk_state_level(g->st);
}
