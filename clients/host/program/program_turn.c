/* program_turn.c - whether the other hosts can spare this one now (program.h).
 *
 * A node first claims the turn in its status, and then reads the others' statuses. Of two that
 * claim it, at least one therefore sees the other's claim or gets no answer from it, and in both
 * cases does not count on that host. The one with the higher peer id withdraws its claim. */
#include "host/program/program.h"

#include <internal/hosted.h>
#include <internal/pause.h>
#include <mosaik/text.h>

#include <string.h>

#define TURN_ASK_MS 2000u
#define TURN_PAUSE_MS 200u /* in which a host that keeps up applies what this one had applied */
#define TURN_LOOKS 4u      /* with a claim */
#define TURN_SLACK 256u    /* entries that a host may lack at the look before the claim */

struct turn {
    const struct proposal_site *site;
    const struct program_move *move;
    struct mk_peer_status *own; /* from before the first look */
    struct mk_peers peers;      /* the other members of all its committees */
    struct mk_peer_status **said;
    uint64_t slack;
    struct mk_arena arena;
};

static bool turn_is_seat(const struct turn *t, const struct mk_component_status *c)
{
    return !c->has_ended && !c->carry.awaits && mk_component_lists(c, t->site->self);
}

static void turn_list_peers(struct turn *t)
{
    const struct mk_component_status *c;
    struct mk_peer *v =
        mk_arena_take(&t->arena, (t->own->n_components * MK_ROSTER_MAX + 1) * sizeof *v);
    size_t n = 0;

    for (size_t i = 0; (c = mk_peer_component_at(t->own, i)) != NULL; i++) {
        for (size_t k = 0; turn_is_seat(t, c) && k < c->roster.n; k++) {
            if (!mk_peer_eq(&c->roster.v[k], t->site->self) &&
                !mk_peer_among(&c->roster.v[k], v, n))
                v[n++] = c->roster.v[k];
        }
    }
    t->peers = (struct mk_peers){v, n};
    t->said = mk_arena_take(&t->arena, (n + 1) * sizeof(struct mk_peer_status *));
}

static const struct mk_peer_status *turn_status(const struct turn *t, const struct mk_peer *peer)
{
    for (size_t i = 0; i < t->peers.n; i++) {
        if (mk_peer_eq(&t->peers.v[i], peer))
            return t->said[i];
    }
    return NULL;
}

static const struct mk_component_status *
turn_member(const struct turn *t, const struct mk_component_status *own, const struct mk_peer *peer)
{
    const struct mk_component_status *c = mk_peer_component(turn_status(t, peer), &own->deployment);

    return c != NULL ? c : &mk_no_component;
}

/* NULL: the committee can count on that member. */
static const char *turn_weakness(const struct turn *t, const struct mk_component_status *own,
                                 const struct mk_peer *peer)
{
    const struct mk_component_status *c = turn_member(t, own, peer);

    if (turn_status(t, peer) == NULL)
        return "does not answer";
    if (!mk_component_votes(c) || c->cannot_certify || c->is_blocked_by_disk)
        return "does not vote";
    if (c->epoch != own->epoch)
        return "has another roster";
    return c->applied + t->slack < own->applied ? "is behind" : NULL;
}

/* How many sound members, itself included, that one reaches without this node. */
static size_t turn_count_links(const struct turn *t, const struct mk_component_status *own,
                               const struct mk_peer *peer)
{
    size_t n = 1;

    for (const struct mk_peer *o = own->roster.v; o < own->roster.v + own->roster.n; o++) {
        n += !mk_peer_eq(o, peer) && turn_weakness(t, own, o) == NULL &&
             mk_component_links_without(turn_member(t, own, peer), o, t->site->self);
    }
    return n;
}

/* A committee that can never spare a member pauses, but only while all others are there. */
static int turn_check_committee(struct turn *t, const struct mk_component_status *own,
                                struct mk_fault *reterr)
{
    const size_t quorum = mk_max(own->trust.quorum, own->roster.n / 2 + 1);
    const size_t needed = mk_min(quorum, own->roster.n - 1);
    const struct mk_peer *weak = NULL;
    const char *why = NULL;
    size_t n = 0;

    for (const struct mk_peer *o = own->roster.v; o < own->roster.v + own->roster.n; o++) {
        const char *weakness = turn_weakness(t, own, o);

        if (mk_peer_eq(o, t->site->self))
            continue;
        if (weakness == NULL && turn_count_links(t, own, o) >= needed) {
            n++;
        } else if (weakness != NULL || weak == NULL) {
            weak = o;
            why = weakness != NULL ? weakness : "is linked to too few of the others";
        }
    }
    if (n >= needed)
        return 0;
    return mk_fault(reterr, MK_ENOMAJORITY, "waits to restart until %s can spare it: %s %s",
                    own->label, proposal_site_name(t->site, weak, &t->arena), why);
}

static bool turn_runs_other(const struct turn *t, const struct mk_peer *peer)
{
    const struct program_terms *terms = &t->move->terms;
    const struct mk_peer_status *s = turn_status(t, peer);
    const struct mk_id digest = mk_restart_claim_of(s).digest;

    if (mk_id_eq(&digest, &terms->digest))
        return !mk_peer_among(peer, t->move->agreed.v, t->move->agreed.n);
    return !mk_id_is_zero(&digest) || !mk_str_is(terms->source, mk_reported_source_of(s));
}

/* A revision begins once every member knows it, whatever its rules are there. So the last host
 * waits while another has different rules, and no host returns once the revision may begin. */
static int turn_check_programs(struct turn *t, struct mk_fault *reterr)
{
    const struct program_move *m = t->move;
    const struct mk_component_status *own = mk_peer_component(t->own, &m->deployment);
    const struct mk_peer *other = NULL;
    bool all_know = true, has_begun = false;

    if (own == NULL)
        return mk_fault(reterr, MK_ENOTFOUND, "waits until the node runs that organism");
    for (const struct mk_peer *o = own->roster.v; o < own->roster.v + own->roster.n; o++) {
        const struct mk_reported_revision r = mk_reported_revision_of(turn_member(t, own, o));

        if (mk_peer_eq(o, t->site->self))
            continue;
        has_begun |= r.in_force >= m->terms.revision;
        if (turn_member(t, own, o) == &mk_no_component)
            continue; /* it may know the revision */
        all_know &= r.known > r.in_force && !r.has_failed;
        if (turn_runs_other(t, o))
            other = o;
    }
    if (m->returns && (has_begun || (all_know && !mk_reported_revision_of(own).has_failed)))
        return mk_fault(reterr, MK_ECONFLICT, "the revision may begin, so the node cannot return");
    if (m->returns || !all_know || other == NULL)
        return 0;
    return mk_fault(reterr, MK_ECONFLICT,
                    "waits to restart: %s runs another program, or its owner has withdrawn",
                    proposal_site_name(t->site, other, &t->arena));
}

/* MK_EINUSE: only hosts that must give way claim the turn too. */
static int turn_judge(struct turn *t, struct mk_fault *reterr)
{
    const struct mk_component_status *c;
    int rv = 0;

    for (size_t i = 0; i < t->peers.n && rv != MK_ECONFLICT; i++) {
        if (mk_restart_claim_of(t->said[i]).restarts)
            rv = mk_fault(reterr,
                          mk_peer_cmp(&t->peers.v[i], t->site->self) < 0 ? MK_ECONFLICT : MK_EINUSE,
                          "waits to restart until %s has restarted",
                          proposal_site_name(t->site, &t->peers.v[i], &t->arena));
    }
    for (size_t i = 0; rv == 0 && (c = mk_peer_component_at(t->own, i)) != NULL; i++) {
        if (turn_is_seat(t, c))
            rv = turn_check_committee(t, c, reterr);
    }
    return rv == 0 ? turn_check_programs(t, reterr) : rv;
}

static int turn_look(struct turn *t, struct mk_fault *reterr)
{
    int rv;

    mk_node_ask_peers(t->site->node, t->said, t->peers, TURN_ASK_MS);
    rv = turn_judge(t, reterr);
    for (size_t i = 0; i < t->peers.n; i++)
        mk_peer_status_free(t->said[i]);
    return rv;
}

/* The look without a claim keeps a host that must wait anyway from holding the others up. */
int program_turn_take(struct program_node *p, const struct proposal_site *s,
                      const struct program_move *m, struct mk_fault *reterr)
{
    struct turn t = {s, m, mk_node_own_status(s->node), .slack = TURN_SLACK};
    int rv;

    turn_list_peers(&t);
    rv = turn_look(&t, reterr);
    if (rv == 0) {
        mk_node_claim_restart(s->node, (struct mk_restart_claim){p->claim.digest, true});
        t.slack = 0;
        rv = MK_EINUSE;
        for (unsigned i = 0; rv == MK_EINUSE && i < TURN_LOOKS; i++) {
            mk_loop_pause(s->loop, TURN_PAUSE_MS);
            rv = turn_look(&t, reterr);
        }
    }
    if (rv != 0)
        mk_node_claim_restart(s->node, p->claim);
    mk_peer_status_free(t.own);
    mk_arena_done(&t.arena);
    return rv;
}
