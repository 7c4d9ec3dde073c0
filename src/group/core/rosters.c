/* rosters.c - what a member knows of past, present and coming rosters. roster/ changes that. */
#include "group/core/core.h"
#include "group/core/order.h"
#include "state/carry.h"

#include <string.h>

#define FORMER_EPOCHS 256u /* so many newest rosters are searched for a former peer */

const struct mk_roster *mk_rosters_newest(const struct mk_group *g)
{
    return g->reseat.ahead.epoch > g->reseat.roster.epoch ? &g->reseat.ahead : &g->reseat.roster;
}

uint64_t mk_rosters_epoch(const struct mk_group *g)
{
    return mk_rosters_newest(g)->epoch;
}

size_t mk_group_quorum(const struct mk_group *g)
{
    return mk_trust_quorum(mk_state_trust(g->st), &g->reseat.roster);
}

const struct mk_roster *mk_group_roster(const struct mk_group *g)
{
    return mk_state_roster(g->st);
}

const struct mk_roster_change *mk_ended_change(const struct mk_group *g, uint64_t epoch)
{
    for (size_t i = 0; i < g->ended.changes.n; i++)
        if (g->ended.changes.v[i].roster.epoch == epoch)
            return &g->ended.changes.v[i];
    return NULL;
}

bool mk_rosters_are_equal(const struct mk_roster *a, const struct mk_roster *b)
{
    const struct mk_id x = mk_roster_id(a), y = mk_roster_id(b);

    return mk_id_eq(&x, &y);
}

static bool rosters_change_has_head(const struct mk_roster_change *c, const struct mk_head *h)
{
    for (size_t i = 0; i < c->heads.n; i++)
        if (mk_head_eq(&c->heads.v[i], h))
            return true;
    return false;
}

/* A change of release 0.3.0 may have more heads than the draft. */
bool mk_ended_is_applied(const struct mk_group *g, const struct mk_roster_change *c)
{
    const struct mk_roster_change *draft = mk_state_draft(g->st);
    const struct mk_roster *roster = mk_state_roster(g->st);

    if (roster->epoch != c->roster.epoch)
        return roster->epoch > c->roster.epoch;
    for (size_t i = 0; draft != NULL && i < draft->heads.n; i++)
        if (!rosters_change_has_head(c, &draft->heads.v[i]))
            return false;
    return mk_rosters_are_equal(roster, &c->roster);
}

/* Is c a certified change from `last`, or from a later roster that is known without the log? */
static bool rosters_is_certified(const struct mk_group *g, const struct mk_roster_change *c,
                                 const struct mk_roster *last)
{
    const struct mk_roster_change *before = mk_ended_change(g, c->roster.epoch - 1);
    const struct mk_roster *signers = before != NULL ? &before->roster : last;
    struct mk_trust trust = *mk_trusted_at(g, signers->epoch);

    return mk_trust_check_change(&trust, c, signers, NULL) == 0;
}

/* A liar can log any Changed, and the state has not judged these yet. */
static bool rosters_find_logged(const struct mk_group *g, struct mk_roster_change *ret,
                                uint64_t epoch, struct mk_arena *arena)
{
    const struct mk_roster *before = mk_state_roster_before(g->st);
    struct mk_roster last = before != NULL ? *before : *mk_state_roster(g->st);
    struct mk_order_entry e;
    struct mk_logged logged;

    for (uint64_t i = mk_state_index(g->st) + 1; (e = mk_order_entry(g, i)).exists; i++) {
        if (!mk_order_entry_is(e, mk_logged_Changed) ||
            mk_decode(&logged, &mk_logged_type, MK_BYTES(e.bytes.p + 1, e.bytes.n - 1), arena,
                      NULL) != 0 ||
            (mk_trusted_doubts(g) && !rosters_is_certified(g, &logged.u.changed, &last)))
            continue;
        if (logged.u.changed.roster.epoch == epoch) {
            *ret = logged.u.changed;
            return true;
        }
        if (logged.u.changed.roster.epoch > last.epoch)
            last = logged.u.changed.roster;
    }
    return false;
}

/* A member that restarts without a majority applies nothing, and may be the only one that has the
 * chain. A change proves itself, so it can be given from the log. */
bool mk_rosters_change(const struct mk_group *g, struct mk_roster_change *ret, uint64_t epoch,
                       struct mk_arena *arena)
{
    const struct mk_roster_change *known = mk_state_change(g->st, epoch);

    if (known == NULL)
        known = mk_ended_change(g, epoch);
    if (known == NULL && g->switched.proof != NULL &&
        g->switched.proof->change.roster.epoch == epoch)
        known = &g->switched.proof->change;
    if (known != NULL) {
        *ret = *known;
        return true;
    }
    return g->order.is_open && epoch >= g->reseat.roster.epoch && epoch <= mk_rosters_epoch(g) &&
           rosters_find_logged(g, ret, epoch, arena);
}

bool mk_rosters_ever_had(const struct mk_group *g, const struct mk_peer *peer)
{
    const struct mk_roster_change *c;
    uint64_t last = mk_state_roster(g->st)->epoch;

    if (mk_roster_has(&g->plan.roster, peer) || mk_roster_has(&g->reseat.roster, peer) ||
        mk_roster_has(mk_rosters_newest(g), peer))
        return true;
    for (uint64_t e = last; e > 0 && last - e < FORMER_EPOCHS; e--) {
        c = mk_state_change(g->st, e);
        if (c != NULL && mk_roster_has(&c->roster, peer))
            return true;
    }
    return false;
}

bool mk_standby_names(const struct mk_group *g, const struct mk_peer *peer)
{
    return mk_peer_among(peer, g->standby.v, g->standby.n);
}

bool mk_rosters_expect(const struct mk_group *g, const struct mk_peer *peer)
{
    return mk_standby_names(g, peer) ||
           (g->order.next_roster != NULL && mk_roster_has(g->order.next_roster, peer));
}

bool mk_unlisted_is_proposed(const struct mk_group *g, const struct mk_peer *peer)
{
    const struct mk_roster *next = g->order.next_roster;

    return next != NULL && mk_roster_has(next, peer);
}

void mk_group_note_continued(struct mk_group *g)
{
    g->rosters.is_continued = true;
}

bool mk_carry_has_successor(const struct mk_group *g)
{
    return mk_state_carries(g->st, NULL) || g->rosters.is_continued;
}

bool mk_rosters_have_same_peers(const struct mk_roster *a, const struct mk_roster *b)
{
    return a->peers.n == b->peers.n &&
           memcmp(a->peers.v, b->peers.v, a->peers.n * sizeof *a->peers.v) == 0;
}
