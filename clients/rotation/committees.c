/* committees.c - how a rotation reaches committees: it asks their members, binds them, and commits
 * and reads their markers. */
#include "rotation/internal.h"
#include "routes.h"

#include <internal/carry.h>
#include <internal/levels.h>
#include <internal/pause.h>
#include <mosaik/handover.h>

#include <mosaik/clock.h>
#include <mosaik/evidence.h>

#define COMMITTEES_ASK_MS 2000u   /* for members to answer */
#define COMMITTEES_GLANCE_MS 250u /* while only those are missing that were absent before */
#define COMMITTEES_AGAIN_MIN_MS 100u
#define COMMITTEES_AGAIN_MAX_MS 800u

static bool committees_is_set(void *flag)
{
    return *(bool *)flag;
}

void rotation_pause(struct rotation *r, uint32_t ms)
{
    mk_loop_pause(r->o->loop, ms);
}

static void committees_hint(struct rotation *r, const struct coa_contacts *contacts)
{
    for (size_t i = 0; i < contacts->n; i++)
        mk_network_hint(r->o->network, contacts->v[i].address, NULL);
}

int rotation_introduce(struct rotation *r)
{
    const struct rotation_side *const sides[] = {&r->before, &r->after, &r->coalition};
    int rv = 0;

    for (size_t i = 0; rv == 0 && i < MK_COUNT(sides); i++) {
        const struct rotation_side *s = sides[i];

        committees_hint(r, &s->file.peers);
        if (!rotation_signs_offline(r, s))
            committees_hint(r, &s->file.issuer.committee);
        rv = coa_know_issuers(&s->file, &s->ids, mk_network_issuers(r->o->network), r->fault);
    }
    return rv;
}

/* --- asking ----------------------------------------------------------------------------------- */

static void committees_hear(struct rotation_view *v, const struct mk_peer_status *node,
                            const struct mk_component_status *c)
{
    const uint64_t clock_ms = node->unix_ms;
    unsigned at = v->n_clocks++;

    for (; at > 0 && v->clocks_ms[at - 1] > clock_ms; at--)
        v->clocks_ms[at] = v->clocks_ms[at - 1];
    v->clocks_ms[at] = clock_ms;
    v->n_marked += c->is_marked;
    v->readers += c->readers;
    v->clients += c->clients;
}

static void committees_forget_absence(struct rotation *r, const struct mk_peer *peer)
{
    for (size_t i = r->n_absent; i-- > 0;) {
        if (mk_peer_eq(&r->absent[i], peer))
            r->absent[i] = r->absent[--r->n_absent];
    }
}

/** Asks once. Returns whether any member is missing that was not known to be absent. */
static bool committees_ask(struct rotation *r, struct rotation_view *v, struct mk_survey *survey,
                           uint32_t ms)
{
    bool news = false;

    mk_survey_ask(survey, ms);
    mk_survey_health(survey, &v->health, 0, v->of, /* any_deployment= */ false);
    for (unsigned i = 0; i < v->health.n; i++) {
        const struct mk_peer *peer = &v->health.members[i].peer;
        const bool answered = mk_survey_member(survey, 0, i)->status == 0;

        if (answered)
            committees_forget_absence(r, peer);
        if (answered || mk_peer_among(peer, r->absent, r->n_absent))
            continue;
        news = true;
        if (ms == COMMITTEES_ASK_MS && r->n_absent < MK_COUNT(r->absent))
            r->absent[r->n_absent++] = *peer;
    }
    return news;
}

/* A rotation asks dozens of times, and would wait for an absent host each time. A repeated question
 * gets the whole time, in case that host is needed. Returns whether a member has become absent. */
static bool committees_look(struct rotation *r, struct rotation_view *v, struct mk_survey *survey,
                            uint32_t left_ms, bool thorough)
{
    const uint32_t ms = (uint32_t)mk_min(left_ms / 2, COMMITTEES_ASK_MS);
    bool has_lost = false;

    if (thorough || r->n_absent == 0 ||
        committees_ask(r, v, survey, (uint32_t)mk_min(ms, COMMITTEES_GLANCE_MS)))
        has_lost = committees_ask(r, v, survey, ms) && ms == COMMITTEES_ASK_MS;
    for (unsigned i = 0; i < v->health.n; i++) {
        const struct mk_status_answer *a = mk_survey_member(survey, 0, i);
        const struct mk_peer_status *node = mk_survey_status(survey, 0, i);
        const struct mk_component_status *c = mk_peer_component(node, &v->of->deployment);

        coa_relays_hear(&r->relays, node, &r->arena);
        v->n_answered += a->status == 0;
        if (a->status != 0) {
            v->silent = a->address;
            v->silent_why = a->fault.text;
        } else if (node != NULL && node->newest_protocol < MK_PROTOCOL_NEWEST) {
            v->n_outdated++;
            v->outdated = a->address;
        }
        if ((int)i == v->health.best)
            v->best = mk_survey_route(survey, 0, i);
        if (c != NULL)
            committees_hear(v, node, c);
        else
            v->n_marked += mk_peer_has_freed(node, &v->of->deployment);
    }
    v->marked = v->n_marked > 0;
    return has_lost;
}

static uint32_t committees_left_ms(const struct rotation *r, uint64_t deadline_ns)
{
    return (uint32_t)(mk_sub_sat(deadline_ns, mk_now(r->o->loop)) / MK_MS) + 1;
}

int rotation_await(struct rotation *r, const struct mk_reference *of, rotation_judge *judge,
                   void *arg)
{
    uint64_t deadline = mk_now(r->o->loop) + r->o->timeout_ms * MK_MS;
    struct mk_survey *survey = mk_survey_new(r->o->network);
    uint32_t pause_ms = COMMITTEES_AGAIN_MIN_MS;
    uint64_t relinked_ns = 0;
    bool was_cut_off = false;
    int rv;

    mk_survey_add(survey, of);
    for (;;) {
        struct rotation_view v = {of, survey};
        const uint64_t asked_ns = mk_now(r->o->loop);

        /* A question fails at once if its link breaks, so the member gets the rest of its time. */
        if (committees_look(r, &v, survey, committees_left_ms(r, deadline),
                            pause_ms >= COMMITTEES_AGAIN_MAX_MS))
            relinked_ns = mk_max(relinked_ns, asked_ns + COMMITTEES_ASK_MS * MK_MS);
        /* Our own links return one by one, and a member that still has followers may be last. */
        if (was_cut_off)
            relinked_ns = mk_now(r->o->loop) + COMMITTEES_ASK_MS * MK_MS;
        was_cut_off = v.n_answered == 0;
        if (!was_cut_off && v.n_answered < v.health.n && mk_now(r->o->loop) < relinked_ns) {
            rotation_pause(r, COMMITTEES_AGAIN_MIN_MS);
            pause_ms = COMMITTEES_AGAIN_MAX_MS;
            continue;
        }
        v.left_ms = committees_left_ms(r, deadline);
        rv = judge(r, &v, arg);
        if (rv != MK_ETIMEDOUT || committees_left_ms(r, deadline) <= 2 * pause_ms)
            break;
        rotation_pause(r, pause_ms);
        if (pause_ms < COMMITTEES_AGAIN_MAX_MS)
            pause_ms *= 2;
    }
    mk_survey_free(survey);
    return rv;
}

int rotation_need_answers(struct rotation *r, const struct rotation_view *v)
{
    if (2 * v->n_answered > v->health.n)
        return 0;
    return mk_fault(r->fault, MK_ETIMEDOUT,
                    "only %u of the %u members of %s answer; check `coalition status`",
                    v->n_answered, v->health.n, v->of->label.p);
}

static int committees_sync(struct rotation *r, const struct rotation_view *v, void *unused)
{
    int rv = mk_fault(r->fault, MK_ETIMEDOUT, "no member answers");

    (void)unused;
    for (unsigned i = 0; i < v->health.n; i++) {
        const struct mk_status_answer *a = mk_survey_member(v->survey, 0, i);

        if (a->status == 0 && mk_network_sync_wait(r->o->network, mk_survey_route(v->survey, 0, i),
                                                   v->left_ms, r->fault) == 0)
            rv = 0;
    }
    return rv;
}

int rotation_gossip(struct rotation *r, const struct mk_reference *with)
{
    return rotation_blame(r, rotation_await(r, with, committees_sync, NULL), with->label.p);
}

/* --- binding ---------------------------------------------------------------------------------- */

void rotation_unbind(struct rotation *r)
{
    mk_bond_close(r->bond);
    r->bond = NULL;
}

int rotation_bind(struct rotation *r, const struct mk_reference *to)
{
    struct mk_reference exact = *to;
    int rv;

    if (r->bond != NULL && mk_id_eq(&r->bound, &to->deployment))
        return 0;
    rotation_unbind(r);
    r->bound = to->deployment;
    exact.operator_.some &= !exact.has_version0; /* so that no later Deployment moves the bond */
    rv = rotation_show_ticket(r, to);
    if (rv == 0)
        rv = mk_bond_open(r->o->network, &r->bond, &exact, r->fault);
    return rv != 0 ? rv : mk_bond_wait(r->bond, r->o->timeout_ms, r->fault);
}

int rotation_bind_module(struct rotation *r, const struct rotation_side *of,
                         enum coa_module_kind kind)
{
    struct mk_reference module;
    int rv = coa_module_reference(&of->file, &of->ids, kind, &module, &r->arena);

    return rv != 0 ? rv : rotation_bind(r, &module);
}

/* --- markers ---------------------------------------------------------------------------------- */

#define NO_MEMBER "no member that runs this file's deployment answers; check `coalition status`"

struct marking {
    const struct mk_retirement_marker *marker;
    const struct mk_signers *by;
    bool changed;
};

static int committees_mark(struct rotation *r, const struct rotation_view *v, void *arg)
{
    struct marking *m = arg;
    int rv;

    if (v->best.n == 0)
        return MK_ETIMEDOUT; /* the fault keeps what a member said last */
    if (mk_carry_is_marker(m->marker) &&
        rotation_successor_is_ready(v, &m->marker->replacement.v.deployment.v, r->fault) != 0)
        return MK_ETIMEDOUT;
    m->changed |= !v->marked;
    rv = mk_node_retire(r->o->network, v->best, &v->of->deployment, m->marker, m->by, v->left_ms,
                        r->fault);
    return rv == MK_ENOTLEADER || rv == MK_EUNREACHABLE ? MK_ETIMEDOUT : rv;
}

/* Machine time is the lower median of the members' clocks. */
static int committees_read_time(struct rotation *r, const struct rotation_view *v, void *ret_ms)
{
    const uint64_t ours = mk_wall_ms(r->o->loop);
    const uint64_t theirs = 2 * v->n_clocks > v->health.n ? v->clocks_ms[(v->n_clocks - 1) / 2] : 0;
    const bool agree = ours + MK_CLOCK_BEHIND_MS >= theirs && ours <= theirs + MK_CLOCK_AHEAD_MS;

    *(uint64_t *)ret_ms = theirs == 0 || agree ? ours : theirs;
    return rotation_need_answers(r, v);
}

uint64_t rotation_time_ms(struct rotation *r, const struct mk_reference *of)
{
    uint64_t ms = 0;

    rotation_await(r, of, committees_read_time, &ms);
    return ms;
}

int rotation_commit_marker(const struct rotation_options *o, bool *ret_changed,
                           const struct mk_reference *of, const struct mk_retirement_marker *marker,
                           const struct mk_signers *by, struct mk_fault *reterr)
{
    struct rotation r = {o, reterr};
    struct marking m = {marker, by};
    int rv;

    mk_fault(reterr, 0, NO_MEMBER);
    rv = rotation_await(&r, of, committees_mark, &m);
    if (rv == 0)
        *ret_changed = m.changed;
    return rv;
}

static int committees_hand_over(struct rotation *r, const struct rotation_view *v, void *handover)
{
    int rv = v->best.n == 0
                 ? MK_ETIMEDOUT
                 : mk_node_hand_over(r->o->network, v->best, handover, v->left_ms, r->fault);

    return rv == MK_ENOTLEADER || rv == MK_EUNREACHABLE ? MK_ETIMEDOUT : rv;
}

int rotation_commit_handover(const struct rotation_options *o, const struct mk_reference *of,
                             const struct mk_handover *h, struct mk_fault *reterr)
{
    struct rotation r = {o, reterr};
    struct mk_handover copy = *h;

    mk_fault(reterr, 0, NO_MEMBER);
    return rotation_await(&r, of, committees_hand_over, &copy);
}

struct finding {
    struct mk_evidence_pointer *pointer;
    struct mk_fault *fault;
    int status;
    bool over;
};

static void committees_commit_cb(struct mk_evidence_feed *feed, const struct mk_exhibit *e)
{
    struct finding *f = mk_evidence_feed_owner(feed);

    if (e->marker) {
        *f->pointer = e->pointer;
        f->over = true;
    }
}

static void committees_ended_cb(struct mk_evidence_feed *feed, int status,
                                const struct mk_fault *why)
{
    struct finding *f = mk_evidence_feed_owner(feed);

    if (!f->over)
        f->status = mk_fault(f->fault, status, "%s", why != NULL ? why->text : mk_strerror(status));
    f->over = true;
}

int rotation_find_marker(struct rotation *r, struct mk_evidence_pointer *ret,
                         const struct coa_part *of)
{
    static const struct mk_evidence_feed_cbs cbs = {committees_commit_cb,
                                                    .ended = committees_ended_cb};
    struct finding f = {ret, r->fault};
    struct mk_surface_spec spec;
    const struct mk_evidence_surface surface = {&spec};
    struct mk_evidence_feed *feed = NULL;
    int rv;

    *ret = (struct mk_evidence_pointer){mk_member_id_of(&of->ref.stable_id)};
    if (of->component.surfaces.n == 0)
        return 0;
    rv = coa_surface_spec(&spec, &of->component.surfaces.v[0], &r->arena, r->fault);
    if (rv == 0)
        rv = rotation_bind(r, &of->component.reference);
    if (rv == 0)
        rv = mk_evidence_feed_open(r->bond, &feed, &surface, 0, NULL, &cbs, &f);
    if (rv == 0 && !mk_loop_run_until(r->o->loop, committees_is_set, &f.over, r->o->timeout_ms))
        rv = mk_fault(r->fault, MK_ETIMEDOUT, "no member serves its certified marker");
    mk_evidence_feed_close(feed);
    return rotation_blame(r, rv != 0 ? rv : f.status, of->ref.role.p);
}
