/* stall.c - see stall.h.
 *
 * A certificate takes three steps, and each has its own clock, so the first that is late names the
 * cause: the leader marks an entry (marks.c), a quorum seals it (seals.c), and a quorum signs the
 * heads (overdue.c). Whatever else delays a request or a probe counts last (upkeep/probe.c). An
 * idle committee has no step open, so time alone never makes it stalled. */
#include "group/certificates/stall.h"

#include "group/certificates/certificates.h"
#include "group/certificates/heads.h"
#include "group/certificates/seals.h"
#include "group/core/core.h"
#include "group/core/distance.h"
#include "group/core/order.h"
#include "state/retirement.h"

#include <inttypes.h>

#define STALL_TRIPS 20u
#define STALL_TIMEOUTS 10u    /* of a view; liars can delay a write by nine */
#define STALL_LOOK_AHEAD 512u /* entries; an honest leader marks at least every 256th */

static bool stall_has_mark(struct mk_bytes entry)
{
    return entry.n > 0 && (entry.p[0] & MK_ENTRY_MARK) != 0;
}

void mk_stall_applied(struct mk_group *g, struct mk_bytes entry, bool marked)
{
    struct mk_overdue_part *o = &g->overdue;
    const uint64_t epoch = mk_state_roster(g->st)->epoch;

    if (marked)
        o->unmarked_ns = 0;
    else if (entry.n > 0 && o->unmarked_ns == 0)
        o->unmarked_ns = mk_max(mk_now(g->env), 1);
    /* The state marks a Propose by itself, so only a later mark shows that the leader works. */
    if (stall_has_mark(entry) && mk_state_draft(g->st) == NULL && o->mark_epoch != epoch) {
        o->mark_epoch = epoch;
        o->mark_index = mk_state_index(g->st);
    }
}

/* This member is then only busy with the entries before that mark. */
static bool stall_mark_is_committed(const struct mk_group *g)
{
    const uint64_t applied = mk_state_index(g->st);

    for (uint64_t i = applied + 1; i <= mk_min(g->order.committed, applied + STALL_LOOK_AHEAD);
         i++) {
        const struct mk_order_entry e = mk_order_entry(g, i);

        if (!e.exists || (e.is_input && stall_has_mark(e.bytes)))
            return true;
    }
    return false;
}

static const struct mk_peer *stall_leader(struct mk_group *g)
{
    const struct mk_member *leader = g->ordering->hub(g);

    return leader != NULL ? &leader->peer : NULL;
}

/* Has the member signed a head of this epoch that covers the commit? */
static bool stall_has_signed(const struct mk_group *g, const struct mk_member *m, unsigned surface,
                             uint64_t commit)
{
    const struct mk_kept_signature *kept = g->heads.surfaces[surface].kept;

    for (unsigned i = 0; kept != NULL && i < g->heads.surfaces[surface].room; i++) {
        const struct mk_kept_signature *k = &kept[m->i * g->heads.surfaces[surface].room + i];

        if (k->have && k->head.epoch == g->reseat.roster.epoch && k->head.index >= commit)
            return true;
    }
    return false;
}

/* A slow member is not named, even if the others wait for it. */
static void stall_find_by_conduct(struct mk_group *g, struct mk_stall *io)
{
    const struct mk_peers *peers = &g->reseat.roster.peers;

    for (const struct mk_peer *p = peers->v; p < peers->v + peers->n; p++) {
        const enum mk_conduct c = mk_stall_judge(g, p).conduct;

        if (c == MK_CONDUCT_SILENT || c == MK_CONDUCT_UNSIGNING)
            io->unsigning[io->n_unsigning++] = *p;
    }
}

/* Those who have not signed that commit of the surface; for commit 0, those who have not sealed. */
static void stall_find_unsigning(struct mk_group *g, struct mk_stall *io, unsigned surface,
                                 uint64_t commit)
{
    const struct mk_peers *peers = &g->reseat.roster.peers;

    if (mk_order_is(g, MK_ORDER_LEADERLESS)) {
        stall_find_by_conduct(g, io);
        return;
    }
    for (const struct mk_peer *p = peers->v; p < peers->v + peers->n; p++) {
        const struct mk_member *m = mk_members_find(g, p);

        if (commit == 0 ? mk_seals_has_open(g, p)
                        : m != NULL && stall_has_signed(g, m, surface, commit))
            continue;
        io->unsigning[io->n_unsigning++] = *p;
    }
    /* A leader can withhold entries from the others, so it is the first to suspect. */
    io->by_leader = mk_peer_among(&io->leader, io->unsigning, io->n_unsigning);
}

struct mk_member_health mk_stall_judge(struct mk_group *g, const struct mk_peer *peer)
{
    struct mk_member *m = mk_members_find(g, peer);
    struct mk_member_health h = {*peer};

    if (m == NULL)
        h.conduct = MK_CONDUCT_SILENT;
    else if (g->order.is_open && mk_order_is(g, MK_ORDER_LEADERLESS))
        g->ordering->judge(m, &h);
    return h;
}

uint64_t mk_stall_limit_ms(const struct mk_group *g)
{
    const uint64_t ms = mk_members_patience_ns(g, MK_STALL_MS, STALL_TRIPS) / MK_MS;
    struct mk_group_status status = {0};

    if (mk_order_is(g, MK_ORDER_LEADERLESS))
        g->ordering->describe(g, &status);
    return mk_max(ms, mk_min(STALL_TIMEOUTS * status.timeout_ms, MK_PENDING_LIFE_MS));
}

static bool stall_find_step(struct mk_group *g, struct mk_stall *io, uint64_t limit_ms)
{
    const uint64_t unmarked_ns = g->overdue.unmarked_ns;

    io->waited_ms = mk_seals_waited_ns(g) / MK_MS;
    if (io->waited_ms > limit_ms) {
        stall_find_unsigning(g, io, 0, 0);
        return true;
    }
    if (stall_mark_is_committed(g))
        return false;
    io->waited_ms = unmarked_ns != 0 ? mk_sub_sat(mk_now(g->env), unmarked_ns) / MK_MS : 0;
    io->by_leader = io->waited_ms > limit_ms && !mk_order_is(g, MK_ORDER_LEADERLESS);
    for (unsigned i = 0; !io->by_leader && i < mk_state_n_signed(g->st); i++) {
        uint64_t commit;

        io->waited_ms = mk_overdue_awaited_ms(g, &commit, i);
        if (io->waited_ms > limit_ms) {
            stall_find_unsigning(g, io, i, commit);
            return true;
        }
    }
    return io->by_leader;
}

static bool stall_find(struct mk_group *g, struct mk_stall *io)
{
    const uint64_t limit_ms = mk_stall_limit_ms(g), waits_ns = g->probe.waits_ns;

    if (stall_find_step(g, io, limit_ms))
        return true;
    io->waited_ms = waits_ns != 0 ? mk_sub_sat(mk_now(g->env), waits_ns) / MK_MS : 0;
    if (io->waited_ms > limit_ms && mk_order_is(g, MK_ORDER_LEADERLESS))
        stall_find_by_conduct(g, io);
    return io->waited_ms > limit_ms;
}

static bool stall_takes_part(const struct mk_group *g)
{
    return g->order.is_open &&
           (g->life.state == MK_GROUP_FOLLOWING || g->life.state == MK_GROUP_LEADING);
}

bool mk_group_stall(struct mk_group *g, struct mk_stall *ret)
{
    const struct mk_peer *leader = stall_takes_part(g) ? stall_leader(g) : NULL;
    struct mk_stall s = {0};

    /* Simplex needs a quorum, but no leading member. */
    if ((leader == NULL && !(stall_takes_part(g) && mk_order_is(g, MK_ORDER_LEADERLESS) &&
                             mk_order_is(g, MK_ORDER_AVAILABLE))) ||
        mk_state_retired(g->st) || g->seals.paused)
        return false;
    if (leader != NULL)
        s.leader = *leader;
    if (!stall_find(g, &s))
        return false;
    *ret = s;
    return true;
}

void mk_stall_put_cause(struct mk_buf *out, const struct mk_stall *s)
{
    mk_buf_printf(out, "nothing has been certified for %" PRIu64 " s", s->waited_ms / 1000);
    if (s->by_leader) {
        mk_buf_printf(out, ", because the leader %.16s prevents it", MK_HEX(&s->leader));
        return;
    }
    for (size_t i = 0; i < s->n_unsigning; i++)
        mk_buf_printf(out, "%s%.16s",
                      i == 0                   ? ", because "
                      : i + 1 < s->n_unsigning ? ", "
                                               : " and ",
                      MK_HEX(&s->unsigning[i]));
    if (s->n_unsigning > 0)
        mk_buf_printf(out, " %s not sign", s->n_unsigning == 1 ? "does" : "do");
}

bool mk_group_certifies(struct mk_group *g)
{
    const struct mk_peer *leader = stall_takes_part(g) ? stall_leader(g) : NULL;
    const struct mk_overdue_part *o = &g->overdue;
    struct mk_stall s;

    if (leader == NULL || !mk_roster_has(&g->reseat.roster, leader) ||
        mk_state_draft(g->st) != NULL || g->seals.paused || mk_group_stall(g, &s))
        return false;
    if (o->mark_epoch != g->reseat.roster.epoch) /* a snapshot may hold that mark */
        return o->unmarked_ns == 0;
    return !mk_state_tolerates_liars(g->st) || g->seals.sealed.point.index >= o->mark_index;
}
