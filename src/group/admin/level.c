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
 * unless a quorum is replacing it by a peer that needs the next one (roster/unlisted.h), or it has
 * never taken its reserved seat (roster/reserved.h).
 *
 * A check: every member takes the hash of its whole state at one entry of the log, on demand, since
 * it costs as much as a snapshot without the surfaces; operators compare what the members say
 * (`coalition committee --check`). */
#include "group/admin/admin.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/restraints.h"
#include "group/core/wake.h"
#include "group/roster/reserved.h"
#include "group/roster/unlisted.h"
#include "state/closing.h"
#include "state/headroom.h"
#include "state/series.h"
#include "state/skips.h"
#include "state/statements.h"

#include <mosaik/cause.h>

#include <stdio.h>

#define AGAIN_MS 1000u

bool mk_level_takes_part(const struct mk_member *m)
{
    return m->used && !mk_reserved_is_vacant(m) &&
           (m->in_roster || mk_order_member_is(m, MK_ORDER_TAKES_PART));
}

/* The first peer that must know the next protocol and, as far as we know, does not. */
static const struct mk_member *level_behind(const struct mk_group *g, uint16_t next)
{
    if (!g->order.is_open)
        return NULL;
    for (unsigned i = 0; i < g->members.n; i++) {
        const struct mk_member *m = g->members.v[i];

        if (i != g->members.self && mk_level_takes_part(m) && (!m->up || m->newest < next) &&
            !mk_unlisted_replaces(m))
            return m;
    }
    return NULL;
}

static uint16_t level_automatic(const struct mk_group *g)
{
    const struct mk_protocols known = mk_net_protocols(g->net);

    if (mk_state_log_is_untrusted(g->st))
        return (uint16_t)mk_min(known.newest, mk_state_common_level(g->st));
    /* A vote shows that another member may need to state its capacity. */
    if (mk_state_skips_observed(g->st) || g->capacity.shares || mk_headroom_has_votes(g->st) ||
        mk_state_may_evict_sessions(g->st) || g->retention.wants_level ||
        mk_closing_is_ahead(g->st) || mk_state_wants_series(g->st))
        return known.newest;
    return mk_protocols_automatic(known);
}

int mk_level_can_enter(const struct mk_group *g, uint16_t wanted, const char *purpose,
                       struct mk_fault *reterr)
{
    const uint16_t level = mk_state_level(g->st);
    const struct mk_member *late = level_behind(g, wanted);

    if (level >= wanted)
        return 0;
    if (late != NULL && late->up)
        return mk_fault(reterr, MK_EREFUSED,
                        "member %.16s runs release 0.5.0 or earlier, which does not support %s; "
                        "its owner must upgrade it first",
                        MK_HEX(&late->peer), purpose);
    if (late != NULL)
        return mk_fault_for(reterr, MK_EREFUSED, MK_CAUSE_MEMBER_UNLINKED,
                            "%s needs every member, and %.16s " MK_PHRASE_UNLINKED
                            "; start it or replace it first",
                            purpose, MK_HEX(&late->peer));
    if (level < wanted - 1 || mk_net_protocols(g->net).newest < wanted)
        return mk_fault(reterr, MK_EREFUSED,
                        "the group works at protocol %u, and %s needs %u; upgrade and start every "
                        "member first",
                        level, purpose, wanted);
    return 0;
}

int mk_group_can_raise(const struct mk_group *g, struct mk_fault *reterr)
{
    return mk_level_can_enter(g, MK_PROTOCOL_RAISE, "raising the quorum", reterr);
}

int mk_group_can_close(const struct mk_group *g, struct mk_fault *reterr)
{
    const struct mk_member *late = level_behind(g, MK_PROTOCOL_CLOSED);

    if (!mk_closing_is_ahead(g->st) || mk_state_level(g->st) >= MK_PROTOCOL_CLOSED || late == NULL)
        return 0;
    return mk_fault_for(reterr, MK_EREFUSED, late->up ? MK_CAUSE_REFUSED : MK_CAUSE_MEMBER_UNLINKED,
                        "closing a map or stream needs release 0.7.0 on every member, and %.16s %s",
                        MK_HEX(&late->peer),
                        late->up ? "runs an earlier one; its owner must upgrade it first"
                                 : MK_PHRASE_UNLINKED "; start it or replace it first");
}

/* Do all members know a later protocol, or later rules of the machine? */
static bool level_due(const struct mk_group *g)
{
    uint16_t level = mk_state_level(g->st);

    /* Either entry would keep the earlier program from taking over again. */
    if (!mk_order_is(g, MK_ORDER_TAKES_DUE) || !mk_group_may(g, MK_SNAPSHOT))
        return false;
    return (level < level_automatic(g) && level_behind(g, level + 1) == NULL) ||
           (level >= MK_PROTOCOL_REVISIONS && mk_revise_due(g));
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
    while (e.u.level.protocol < level_automatic(g) &&
           level_behind(g, e.u.level.protocol + 1) == NULL) {
        e.u.level.protocol++;
        (void)mk_order_submit(g, &e, NULL);
    }
    if (e.u.level.protocol >= MK_PROTOCOL_REVISIONS && mk_revise_due(g))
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
                 "the group works at protocol %u; node %.16s knows protocols up to %u", level, them,
                 newest);
        return MK_CLOSE_OTHER_VERSION;
    }
    if (theirs > ours) {
        snprintf(detail, MK_REASON_MAX,
                 "the group works at protocol %u; node %.16s knows protocols up to %u", theirs, us,
                 ours);
        return MK_CLOSE_OTHER_VERSION;
    }
    return 0;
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
    const struct mk_member *late;

    if (mk_state_level(g->st) < MK_PROTOCOL_CHECK) {
        late = level_behind(g, MK_PROTOCOL_CHECK);
        return mk_fault(reterr, MK_ENOTSUP,
                        "the group works at protocol %u, checks came with %u%s%.16s%s",
                        mk_state_level(g->st), MK_PROTOCOL_CHECK, late != NULL ? "; node " : "",
                        late != NULL ? MK_HEX(&late->peer) : "",
                        late == NULL ? ""
                        : late->up   ? " does not know that yet"
                                     : " is away");
    }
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
