/* A member whose stored records, or whose snapshot, are not what was written (store.h,
 * mk_store_damage).
 *
 * It may have forgotten a vote, or an entry that it acknowledged: what is left must neither
 * vote nor count. So nothing of it is opened; the member keeps its links, names no Raft id, and
 * asks the others for a linearizable read. An answer comes only from a leader whom a majority
 * confirmed after the question, and this member was not part of it: so the others have all that was
 * ever acknowledged, and need nothing that is left here. Then the group's part of the store is
 * removed and the member starts afresh as one that lost its disk: with another Raft id, which
 * nothing was promised by, seated again by the leader (raft/voters.c), filled from its snapshot and
 * log, promoted when it holds everything.
 *
 * Without such an answer nothing is removed and nobody is misled: with a majority damaged the
 * group halts, and each of them names file and place. A restart changes none of that: the
 * damage is a fact of the store.
 *
 * A member may look whole and have forgotten all the same: an old copy of its log was put back, or
 * a disk lost what it had synced. Its leader, which holds a higher acknowledgement from it, tells
 * it so (consensus.h, mk_consensus_short). Then it is damaged like the others, and stops, since its
 * consensus runs already; it starts afresh at its next start. A false report only makes it fetch
 * again what it had: nothing is removed without the word of a majority of the others.
 *
 * Where a minority may lie, that report is only a warning, and nothing is removed before a quorum
 * of the others have each shown a log of their own, or the owners have signed a recovery
 * (recover.c).
 *
 * Other groups of the process are not concerned. */
#include "group/recovery/mend.h"

#include "base/planted.h"
#include "group/certificates/results.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "group/core/wake.h"
#include "group/roster/ended.h"
#include "group/roster/roster.h"

#include <mosaik/outcome.h>
#include <stdio.h>

#define ASK_MS 500u /* at least: only an answer to the newest question counts */

void mk_mend_begin(struct mk_group *g, const char *why)
{
    mk_group_damaged(g, why);
    mk_life_move(g, MK_GROUP_DAMAGED);
    mk_seals_forget(g);
    mk_results_close(g);
    g->mend.ask_ns = 0;
    do
        mk_entropy(g->env, &g->mend.next_id, sizeof g->mend.next_id);
    while (g->mend.next_id == 0);
}

static void mend_forgot_stored(struct mk_store_wait *w, int status)
{
    struct mk_group *g = mk_container_of(w, struct mk_group, mend.forgot_wait);

    mk_group_fail(g, status != 0 ? status : MK_ECORRUPT,
                  "its log was rolled back or lost: restart it, and the others will refill it");
}

void mk_mend_forgot(struct mk_member *m, const char *detail)
{
    struct mk_group *g = m->g;
    char why[MK_REASON_MAX];
    uint64_t lsn;

    if (!g->order.is_open || g->life.state == MK_GROUP_FAILED || m != g->ordering->hub(g) ||
        g->mend.forgot || mk_ended_contradicted(g, "it lacks entries that it had acknowledged"))
        return;
    if (mk_trusted_doubts(g) && !MK_PLANTED(LEADER_ERASES)) {
        mk_warning_doubt(g, m,
                         "says that this member has lost entries: if an old copy was put back "
                         "here, start it with an empty directory");
        return;
    }
    snprintf(why, sizeof why, "%s", detail); /* of the conversation that ends */
    g->mend.forgot = true;
    mk_found_withdraw(g);
    mk_group_damaged(g, why);
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i] != m)
            mk_member_drop(g->members.v[i], MK_CLOSE_NOT_READY, why);
    if (mk_store_set_damage(g->disk, &lsn, why) != 0)
        lsn = 0; /* a store that is dead says so at once */
    g->mend.forgot_wait.cb = mend_forgot_stored;
    mk_store_wait(g->store, &g->mend.forgot_wait, lsn);
}

void mk_mend_close(struct mk_group *g)
{
    mk_store_wait_cancel(&g->mend.forgot_wait);
}

static void mend_ask(struct mk_group *g, struct mk_member *m)
{
    struct mk_member_message msg = {.tag = mk_member_message_Forward};

    msg.u.forward.id = mk_members_forward_id(g);
    msg.u.forward.query = MK_READ_LINEAR;
    msg.u.forward.execute.sender = *mk_net_self(g->net);
    mk_member_send(m, &msg);
}

/** Of the newest roster that we know: what is left here may be of an older one, and only a leader
 * answers; others show us the chain of rosters as soon as we are linked (roster/reseat.c). */
static bool mend_may_lead(const struct mk_group *g, const struct mk_member *m)
{
    return m->in_roster || (g->reseat.ahead.epoch > g->reseat.roster.epoch &&
                            mk_roster_has(&g->reseat.ahead, &m->peer));
}

void mk_mend_turn(struct mk_group *g)
{
    if (g->life.state != MK_GROUP_DAMAGED || mk_now(g->env) < g->mend.ask_ns)
        return;
    g->mend.ask_ns = mk_now(g->env) + mk_members_patience_ns(g, ASK_MS, 3);
    g->mend.asked = g->members.forward_ids;
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (i != g->members.self && mend_may_lead(g, m) && m->up && m->founded)
            mend_ask(g, m);
    }
}

uint64_t mk_mend_deadline(const struct mk_group *g)
{
    return g->life.state == MK_GROUP_DAMAGED ? g->mend.ask_ns : UINT64_MAX;
}

/* What the group itself answers to a read that no majority confirmed; anything else the machine
 * said. */
static bool mend_is_confirmed(const struct mk_outcome *o)
{
    static const int unconfirmed[] = {MK_ENOTLEADER, MK_EFULL, MK_ETIMEDOUT, MK_ECANCELED,
                                      MK_ENOMAJORITY};

    for (size_t i = 0; i < MK_COUNT(unconfirmed); i++)
        if (o->status == (uint32_t)-unconfirmed[i])
            return false;
    return true;
}

static bool mend_others_suffice(const struct mk_group *g)
{
    const struct mk_roster *roster = mk_rosters_newest(g);
    size_t n = 0;

    if (!mk_trust_tolerates_liars(mk_seals_trust(g), roster->epoch) || MK_PLANTED(LEADER_ERASES))
        return true;
    for (unsigned i = 0; i < g->members.n; i++)
        n += mk_seals_heard(g->members.v[i]) && mk_roster_has(roster, &g->members.v[i]->peer);
    return n >= mk_trust_quorum(mk_seals_trust(g), roster);
}

void mk_mend_discard(struct mk_group *g)
{
    uint64_t lsn;
    int rv;

    MK_ASSERT(g->life.state == MK_GROUP_DAMAGED);
    rv = mk_store_remove(g->disk, &lsn);
    if (rv != 0) {
        mk_group_fail(g, rv, "the damaged data could not be removed");
        return;
    }
    mk_life_move(g, MK_GROUP_BLANK);
    g->mend.refilling = true;
    for (unsigned i = 0; i < g->members.n; i++)
        mk_member_drop(g->members.v[i], MK_CLOSE_NOT_READY, "this member starts with an empty log");
    mk_found_anew(g);
    MK_ORDER_NOTIFY(g, MK_ORDER_LOG_DISCARDED);
    mk_group_changed(g);
}

void mk_mend_answered(struct mk_group *g, uint64_t id, const struct mk_outcome *o)
{
    if (g->life.state == MK_GROUP_DAMAGED && id > g->mend.asked && mend_is_confirmed(o) &&
        mend_others_suffice(g))
        mk_mend_discard(g);
}

void mk_mend_voting(struct mk_group *g)
{
    if (g->mend.refilling)
        g->mend.n_mended++;
    g->mend.refilling = false;
}
