/* conduct.c - judges each other member by its votes and signatures, for the status.
 *
 * A member that is behind may never sign what it has missed, and looks like one that refuses. So
 * only one that claims to have an entry is blamed for not signing it. A liar can avoid that by
 * claiming less, and is then named as slow. */
#include "group/certificates/signers.h"
#include "group/certificates/stall.h"
#include "group/core/core.h"
#include "group/simplex/driver_int.h"

#define CONDUCT_PATIENCE_NS (MK_STALL_MS * MK_MS / 2) /* so that a stall has its names at once */
#define CONDUCT_SYNCS 4u                              /* from a block to its heads */
#define CONDUCT_SYNC_MAX_NS (4 * MK_S)                /* that a member is believed */
#define CONDUCT_CLAIM_NS (500 * MK_MS) /* until a member has said that it has stored an entry */
#define CONDUCT_TRIP_MAX_MS 1000u

/* A vote may never come, since nobody votes in a view that it knows to be finalized. */
void mk_sx_conduct_note_votes(struct mk_member *m, const struct mk_simplex_votes *votes)
{
    struct mk_sx_conduct *p = &m->g->simplex->peers[m->i].conduct;
    const uint64_t now = mk_now(m->g->env);

    for (size_t i = 0; i < votes->n; i++) {
        const uint64_t view = votes->v[i].says.block.view;

        if (view == p->awaited && view != 0)
            mk_lateness_add(&p->lateness, now - p->ended_ns, now);
        if (view >= p->awaited)
            p->awaited = 0;
        p->voted = view;
        p->voted_ns = now;
    }
}

void mk_sx_conduct_note_block(struct mk_sx *x, uint64_t view)
{
    const uint64_t now = mk_now(x->g->env);

    for (unsigned i = 0; i < x->g->members.n; i++) {
        struct mk_sx_conduct *p = &x->peers[i].conduct;

        if (p->voted >= view && p->voted <= view + x->current->roster.peers.n) {
            mk_lateness_add(&p->lateness, 0, now);
            p->awaited = 0;
        } else if (p->awaited == 0 || p->awaited > view) { /* views restart with each epoch */
            p->awaited = view;
            p->ended_ns = now;
        }
    }
}

static bool conduct_lagged_behind(struct mk_debt d, uint64_t stored, uint64_t now)
{
    return stored < d.index && now > d.since_ns + MK_SIGNERS_BEHIND_NS;
}

/* Its claim has grown. If it was far behind, it may have come there by a snapshot. */
static void conduct_note_progress(struct mk_member *m, const struct mk_sx_conduct *p)
{
    const struct mk_signer s = mk_signers_of(m);
    const uint64_t now = mk_now(m->g->env);

    if (p->stored < p->linked_at || conduct_lagged_behind(s.owed, p->stored, now) ||
        conduct_lagged_behind(s.due, p->stored, now))
        mk_signers_excuse(m);
}

static void conduct_note_views(struct mk_sx *x)
{
    const struct mk_simplex_status s = mk_sx_status(x);
    const bool was_idle = x->conduct.view == 0;
    const uint64_t now = mk_now(x->g->env);

    if (was_idle || s.view != x->conduct.view) {
        if (now > x->conduct.view_ns + CONDUCT_PATIENCE_NS)
            x->conduct.delayed |= x->conduct.awaited;
        x->conduct.view_ns = now;
    }
    if (was_idle || s.finalized.view != x->conduct.finalized) {
        x->conduct.finalized_ns = now;
        x->conduct.delayed = 0;
    }
    x->conduct.awaited = s.voting ? mk_simplex_abstainers(x->current->core, s.view, s.view) : 0;
    x->conduct.finalized = s.finalized.view;
    x->conduct.view = s.idle ? 0 : s.view;
}

/* Without blocks nobody owes a statement, so only the votes show who holds the committee up. */
static bool conduct_abstains(const struct mk_member *m, uint64_t patience_ns)
{
    const struct mk_sx *x = m->g->simplex;
    const uint64_t now = mk_now(m->g->env), view = x->conduct.view;
    const struct mk_simplex *core = x->current->core;
    const size_t n = x->current->roster.peers.n;
    unsigned abstainers;

    if (view == 0 || core == NULL || now <= x->conduct.finalized_ns + patience_ns)
        return false;
    /* A liar may withhold a kind of vote that is rarely due, or stop after a first one. */
    abstainers = x->conduct.delayed | mk_simplex_abstainers(core, 0, view - 1) |
                 mk_simplex_abstainers(core, mk_sub_sat(view, n), view - 1) |
                 (now > x->conduct.view_ns + patience_ns ? x->conduct.awaited : 0);
    for (size_t i = 0; i < n; i++)
        if (mk_peer_eq(&x->current->peers[i], &m->peer))
            return (abstainers >> i & 1) != 0;
    return false;
}

void mk_sx_conduct_turn(struct mk_sx *x)
{
    conduct_note_views(x);
    mk_signers_turn(x->g);
    for (unsigned i = 0; i < x->g->members.n; i++) {
        struct mk_sx_peer *p = &x->peers[i];

        if (!x->g->members.v[i]->up)
            continue;
        if (p->conduct.linked_at == 0)
            p->conduct.linked_at = mk_sx_last(x);
        if (p->stored > p->conduct.stored)
            conduct_note_progress(x->g->members.v[i], &p->conduct);
        p->conduct.stored = mk_max(p->conduct.stored, p->stored);
    }
}

static uint64_t conduct_age_ns(struct mk_debt d, uint64_t now)
{
    return d.since_ns != 0 ? mk_sub_sat(now, d.since_ns) : 0;
}

/* Does its delay explain that it misses its turns? Any does, if the others took it for absent. */
static bool conduct_loses_turns(const struct mk_member *m, uint64_t late_ns)
{
    const struct mk_sx *x = m->g->simplex;

    for (size_t i = 0; i < x->current->roster.peers.n; i++)
        if (mk_peer_eq(&x->current->peers[i], &m->peer))
            return mk_order_turns_are_failing(mk_sx_turns_of(x, i)) &&
                   late_ns >=
                       ((mk_sx_status(x).absent >> i & 1) != 0 ? MK_MS : mk_sx_timeout_ns(x) / 4);
    return false;
}

/* Distance alone makes no member slow, while it keeps its turns. */
static bool conduct_is_late(const struct mk_member *m, uint64_t late_ns)
{
    const uint64_t trip_ms = mk_min(mk_link_least_rtt_ms(m->conv->link), CONDUCT_TRIP_MAX_MS);

    return late_ns > mk_sx_timeout_ns(m->g->simplex) / 2 + trip_ms * MK_MS ||
           conduct_loses_turns(m, late_ns);
}

static enum mk_conduct conduct_of_linked(struct mk_member *m, struct mk_member_health *io)
{
    const struct mk_sx_peer *p = &m->g->simplex->peers[m->i];
    const struct mk_signer s = mk_signers_of(m);
    const uint64_t now = mk_now(m->g->env);
    const uint64_t patience_ns =
        mk_max(CONDUCT_PATIENCE_NS, CONDUCT_SYNCS * mk_sx_timeout_ns(m->g->simplex)) +
        CONDUCT_SYNCS * mk_min(p->sync_ns, CONDUCT_SYNC_MAX_NS);
    const uint64_t late_ns = mk_max(s.late_ns, mk_lateness_ns(&p->conduct.lateness, now));
    const bool is_overdue = conduct_age_ns(s.due, now) > patience_ns;

    io->is_invalid = mk_signers_is_invalid(m);
    if (io->is_invalid)
        return MK_CONDUCT_UNSIGNING;
    if (mk_signers_are_ahead(m->g))
        return MK_CONDUCT_FINE;
    io->late_ms = conduct_age_ns(s.owed, now) / MK_MS;
    if (is_overdue && p->conduct.stored >= s.due.index && mk_sx_can_sign(m))
        return conduct_age_ns(s.due_alone, now) > patience_ns ||
                       mk_signers_had_quorum(m, s.due.index, patience_ns)
                   ? MK_CONDUCT_UNSIGNING
                   : MK_CONDUCT_SILENT;
    if (conduct_abstains(m, patience_ns)) {
        io->late_ms = (now - m->g->simplex->conduct.finalized_ns) / MK_MS;
        return MK_CONDUCT_SILENT;
    }
    if (is_overdue && mk_max(s.heard_ns, p->conduct.voted_ns) < s.due.since_ns)
        return MK_CONDUCT_SILENT;
    if (is_overdue ||
        (conduct_age_ns(s.owed, now) > patience_ns && now < s.excused_ns + patience_ns))
        return MK_CONDUCT_SLOW;
    io->is_awaited = s.due.since_ns != 0 && s.due.since_ns <= m->g->probe.ended_ns &&
                     (p->conduct.stored >= s.due.index || now < s.due.since_ns + CONDUCT_CLAIM_NS);
    io->late_ms = late_ns / MK_MS;
    return conduct_is_late(m, late_ns) ? MK_CONDUCT_SLOW : MK_CONDUCT_FINE;
}

void mk_sx_judge(struct mk_member *m, struct mk_member_health *io)
{
    const struct mk_sx *x = m->g->simplex;

    io->sync_ms = x->peers[m->i].sync_ns / MK_MS;
    if (m->i == m->g->members.self || x->current == NULL)
        return;
    io->conduct = mk_member_is_live(m) ? conduct_of_linked(m, io) : MK_CONDUCT_SILENT;
    /* Its link may be slowed for that, which makes it look slow or silent. */
    if (mk_sx_floods(x, m->i, io->flood) && io->conduct != MK_CONDUCT_UNSIGNING)
        io->conduct = MK_CONDUCT_FLOODING;
}
