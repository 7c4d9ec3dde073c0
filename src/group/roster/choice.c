/* choice.c - see choice.h.
 *
 * One older host means Raft, but a liar can name another protocol on each link. So no member goes
 * by what it was told itself. Each reports the hosts for whose sake it would choose Raft, and a
 * host counts as older if most of the *others* say so:
 *
 *   about the liar, only honest members report, and each tells everybody the same
 *   about an honest host, the liar's report is outvoted
 *
 * A member's seat stands for its report, which can only confirm the verdict that it took it by. */
#include "group/roster/choice.h"

#include "group/core/core.h"
#include "group/core/wake.h"
#include "group/roster/founding.h"
#include "group/roster/reserved.h"

#define FACT_OLDER_HOSTS "older-hosts" /* pc(u32): this member's report, as bits by position */
#define CHOICE_EVERYBODY UINT32_MAX
#define CHOICE_POLL_NS (10 * MK_MS) /* for the disk */

/* What is known of the hosts of the first roster, by their positions. */
struct choice_view {
    uint32_t linked, older; /* their nodes */
    unsigned on_raft, on_simplex;
};

static bool choice_is_seated(const struct mk_member *m, size_t at)
{
    return m != NULL && m->up && m->founded && mk_reserved_is_id(m->raft_id, at);
}

static struct choice_view choice_look(const struct mk_group *g)
{
    const struct mk_peers *peers = &g->plan.roster.peers;
    struct choice_view v = {0};

    for (size_t i = 0; i < peers->n; i++) {
        const struct mk_member *m = mk_members_find(g, &peers->v[i]);
        const struct mk_link *l = mk_net_link(g->outer, &peers->v[i]);

        v.linked |= (uint32_t)(l != NULL || mk_peer_eq(&peers->v[i], mk_net_self(g->net))) << i;
        v.older |= (uint32_t)(l != NULL && mk_link_protocols(l).newest < MK_PROTOCOL_STATEMENTS)
                   << i;
        v.on_raft += choice_is_seated(m, i) && m->raft_id == mk_reserved_id(i);
        v.on_simplex += choice_is_seated(m, i) && m->raft_id != mk_reserved_id(i);
    }
    return v;
}

static size_t choice_quorum(const struct mk_group *g)
{
    return mk_trust_quorum(mk_seals_trust(g), &g->plan.roster);
}

/* Where one liar can fork the log, a bare quorum also has too few reports for a verdict. */
static bool choice_takes_reports(const struct mk_group *g)
{
    return mk_founding_can_use_simplex(g) && 2 * choice_quorum(g) >= g->plan.roster.peers.n + 2 &&
           mk_net_protocols(g->net).newest >= MK_PROTOCOL_CHOICE;
}

/* --- reports ---------------------------------------------------------------------------------- */

static bool choice_own(const struct mk_group *g, uint32_t *ret)
{
    struct mk_bytes pc;

    return mk_store_get(g->disk, &pc, FACT_OLDER_HOSTS) == 0 &&
           mk_decode(ret, &mk_u32_type, pc, NULL, NULL) == 0;
}

/* An absent host is not taken for an older one, since it does not hold the level back either. */
static uint32_t choice_observe(const struct mk_group *g)
{
    const enum mk_inherited inherited = mk_founding_inherits(g);
    const uint32_t older = choice_look(g).older;

    if (inherited == MK_INHERITS_SIMPLEX)
        return 0;
    return inherited == MK_INHERITS_RAFT && older == 0 ? CHOICE_EVERYBODY : older;
}

/* It is stored first, or a liar could get two different ones by way of a restart. */
void mk_choice_report(struct mk_group *g)
{
    uint32_t own;

    if (!choice_takes_reports(g))
        return;
    if (!choice_own(g, &own)) {
        own = choice_observe(g);
        g->choice.lsn = mk_fact_put(g, FACT_OLDER_HOSTS, &mk_u32_type, &own);
    }
    if (g->choice.lsn > mk_store_durable(g->store))
        return;
    g->choice.lsn = 0;
    for (unsigned i = 0; i < g->members.n; i++) {
        struct mk_member *m = g->members.v[i];

        if (m->up && !m->older_hosts.is_told && m->newest >= MK_PROTOCOL_CHOICE)
            m->older_hosts.is_told = mk_member_send(
                m, &(struct mk_member_message){mk_member_message_OlderHosts, .u.older_hosts = own});
    }
}

bool mk_choice_has_reports(const struct mk_group *g)
{
    for (unsigned i = 0; i < g->members.n; i++)
        if (g->members.v[i]->up && g->members.v[i]->older_hosts.is_heard &&
            mk_roster_has(&g->plan.roster, &g->members.v[i]->peer))
            return true;
    return choice_own(g, &(uint32_t){0});
}

void mk_choice_greet(struct mk_member *m)
{
    m->older_hosts = (struct mk_older_hosts){0};
}

void mk_choice_received(struct mk_member *m, uint32_t hosts)
{
    m->older_hosts.is_heard = true;
    m->older_hosts.bits = hosts;
    mk_group_wake(m->g);
}

uint64_t mk_choice_deadline(const struct mk_group *g)
{
    return g->choice.lsn != 0 ? mk_now(g->env) + CHOICE_POLL_NS : UINT64_MAX;
}

/* --- the verdict ------------------------------------------------------------------------------ */

/* The report of the host at that position, or what stands for it. false: there is none yet. */
static bool choice_report_of(const struct mk_group *g, uint32_t *ret, const struct choice_view *v,
                             size_t at)
{
    const struct mk_member *m = mk_members_find(g, &g->plan.roster.peers.v[at]);

    if (m == NULL || m->i == g->members.self)
        return m != NULL && choice_own(g, ret);
    if (!m->up)
        return false;
    if (choice_is_seated(m, at))
        *ret = m->raft_id == mk_reserved_id(at) ? CHOICE_EVERYBODY : 0;
    else if (m->founded) /* it has lost its disk since, and follows the others */
        *ret = v->on_raft > v->on_simplex ? CHOICE_EVERYBODY : 0;
    else if (m->newest < MK_PROTOCOL_STATEMENTS)
        *ret = CHOICE_EVERYBODY;
    else if (m->newest < MK_PROTOCOL_CHOICE) /* it sends none, and sees the same unless one lies */
        return choice_own(g, ret);
    else if (m->older_hosts.is_heard)
        *ret = m->older_hosts.bits;
    else
        return false;
    return true;
}

static enum mk_choice choice_by_reports(const struct mk_group *g, const struct choice_view *v,
                                        const struct mk_peer **ret_disputed)
{
    const size_t n = g->plan.roster.peers.n;
    enum mk_choice choice = MK_CHOICE_SIMPLEX;
    size_t yes[MK_ROSTER_MAX] = {0}, no[MK_ROSTER_MAX] = {0};

    for (size_t by = 0; by < n; by++) {
        uint32_t hosts;

        if (!choice_report_of(g, &hosts, v, by))
            continue;
        for (size_t at = 0; at < n; at++)
            ((hosts >> at & 1) != 0 ? yes : no)[at] += at != by;
    }
    for (size_t at = 0; at < n; at++) {
        if (2 * yes[at] > n - 1)
            return MK_CHOICE_RAFT;
        if (2 * no[at] >= n - 1)
            continue;
        choice = MK_CHOICE_OPEN;
        if (yes[at] > 0)
            *ret_disputed = &g->plan.roster.peers.v[at];
    }
    return choice;
}

/* As release 0.6.0 chooses: what one liar can claim counts last. */
static bool choice_alone_is_simplex(const struct mk_group *g, const struct choice_view *v)
{
    const enum mk_inherited inherited = mk_founding_inherits(g);
    const bool all_are_linked = v->linked == (UINT32_C(1) << g->plan.roster.peers.n) - 1;

    if (inherited != MK_INHERITS_NOTHING)
        return inherited == MK_INHERITS_SIMPLEX;
    return v->on_simplex > v->on_raft || (v->older == 0 && (v->on_raft == 0 || all_are_linked));
}

enum mk_choice mk_choice_of(const struct mk_group *g, const struct mk_peer **ret_disputed)
{
    const struct choice_view v = choice_look(g);

    *ret_disputed = NULL;
    if (!mk_founding_can_use_simplex(g))
        return MK_CHOICE_RAFT;
    if (mk_max(v.on_raft, v.on_simplex) > g->plan.roster.peers.n - choice_quorum(g))
        return v.on_simplex > v.on_raft ? MK_CHOICE_SIMPLEX : MK_CHOICE_RAFT;
    if (!choice_takes_reports(g))
        return choice_alone_is_simplex(g, &v) ? MK_CHOICE_SIMPLEX : MK_CHOICE_RAFT;
    return g->choice.lsn != 0 ? MK_CHOICE_OPEN : choice_by_reports(g, &v, ret_disputed);
}
