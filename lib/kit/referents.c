/* referents.c - see referents.h.
 *
 *   running --a member says "retired"--> suspected --the certified marker--> retired
 *      ^--------------no marker within its time, or a new deployment------------'
 *
 * Reading the marker takes a surface, so a suspect without a config is asked for that first. */
#include "referents.h"
#include "known_services.h"

#include <coalition/service.h>
#include <internal/descent.h>
#include <internal/evidence.h>
#include <mosaik/describe.h>
#include <mosaik/evidence.h>
#include <mosaik/member.h>
#include <mosaik/reference.h>

#include <string.h>

#define REFERENTS_ROUND_NS (2 * MK_S)
#define REFERENTS_READ_NS (60 * MK_S) /* for a feed to reach the marker */

struct referent {
    struct coa_sighting seen;
    struct mk_reference reference;
    struct mk_bond *bond;
    struct mk_member_ask ask;
    struct mk_member_standing standings[MK_ROSTER_MAX]; /* one for each peer, the newest first */
    size_t n_standings;
    bool suspected;
    struct mk_surface_spec spec; /* of the deployment spec_of; name NULL: none is known */
    struct mk_id spec_of;
    struct mk_evidence_surface surface;
    struct mk_evidence_feed *feed;
    uint64_t feed_until_ns;
    unsigned n_reads;
    struct mk_arena arena, marker_arena; /* the first holds the spec */
};

struct coa_referents {
    struct referent *v;
    size_t n;
    struct mk_host *host;
    struct mk_timer timer;
    void (*looked)(void *arg);
    void *arg;
    struct mk_arena arena;
};

bool coa_sighting_has_ended(const struct coa_sighting *s)
{
    return s->retired && !(s->marker.replacement.some &&
                           mk_id_eq(&s->marker.replacement.v.stable_id, &s->component.stable_id));
}

/* --- one member ------------------------------------------------------------------------------- */

static void referents_take_spec(struct referent *m, const struct coa_organism_file *f)
{
    struct coa_organism_ids ids;
    struct coa_surface first;

    if (f == NULL || f->surfaces.n == 0)
        return;
    mk_arena_done(&m->arena);
    first = (struct coa_surface){mk_arena_str(&m->arena, f->surfaces.v[0].kind),
                                 mk_arena_str(&m->arena, f->surfaces.v[0].name),
                                 mk_arena_str(&m->arena, f->surfaces.v[0].layout)};
    coa_organism_file_ids(f, &ids);
    m->spec_of = ids.organism_id;
    if (coa_surface_spec(&m->spec, &first, &m->arena, NULL) != 0)
        m->spec.name = NULL;
}

static bool referents_is_present(const struct referent *m, const struct mk_id *deployment)
{
    return mk_id_eq(deployment, &m->seen.component.deployment.v);
}

static void referents_on_commit(struct mk_evidence_feed *feed, const struct mk_exhibit *e)
{
    struct referent *m = mk_evidence_feed_owner(feed);

    if (!e->marker || m->seen.retired || !referents_is_present(m, &e->certificate.head.deployment))
        return;
    mk_arena_done(&m->marker_arena);
    m->seen.pointer = e->pointer;
    m->seen.retired =
        mk_decode(&m->seen.marker, &mk_retirement_marker_type,
                  mk_arena_bytes(&m->marker_arena, e->payload), &m->marker_arena, NULL) == 0;
}

static void referents_on_end(struct mk_evidence_feed *feed, int status, const struct mk_fault *why)
{
    (void)status;
    (void)why;
    ((struct referent *)mk_evidence_feed_owner(feed))->feed_until_ns = 0;
}

static void referents_note_standing(struct referent *m, struct mk_bytes answer)
{
    struct mk_member_standing s;
    size_t at = 0;

    if (mk_decode(&s, &mk_member_standing_type, answer, NULL, NULL) != 0)
        return;
    while (at < m->n_standings && !mk_peer_eq(&m->standings[at].peer, &s.peer))
        at++;
    at = mk_min(at, MK_ROSTER_MAX - 1);
    m->n_standings = mk_max(m->n_standings, at + 1);
    memmove(&m->standings[1], &m->standings[0], at * sizeof s);
    m->standings[0] = s;
    m->suspected = s.retired;
    m->seen.named =
        mk_bond_named_operator(m->bond, &m->seen.is_appointed, m->standings, m->n_standings);
}

static void referents_on_answer(struct mk_member_ask *x, int status, struct mk_bytes answer,
                                const struct mk_fault *fault)
{
    struct referent *m = mk_container_of(x, struct referent, ask);
    struct coa_organism_file f;

    (void)fault;
    if (!m->suspected) {
        if (status == 0)
            referents_note_standing(m, answer);
    } else if (status == 0 && m->feed == NULL &&
               coa_config_check(&f, m->bond, answer, coa_known_services(), NULL) == 0) {
        referents_take_spec(m, &f);
        coa_organism_file_done(&f);
    }
}

static void referents_stop_reading(struct referent *m)
{
    mk_member_ask_cancel(&m->ask);
    mk_evidence_feed_close(m->feed);
    m->feed = NULL;
    m->suspected = false;
    m->n_standings = 0;
    m->seen.named.some = false;
}

static void referents_unbind(struct referent *m)
{
    referents_stop_reading(m);
    mk_bond_close(m->bond);
    m->bond = NULL;
}

static void referents_note_bond(struct referent *m, const struct mk_bond_status *b)
{
    struct coa_sighting *s = &m->seen;
    struct mk_deployment d;

    if (!referents_is_present(m, &b->deployment)) {
        referents_stop_reading(m);
        s->retired = false;
    }
    s->component.deployment = (struct mk_opt_id){true, b->deployment};
    s->component.content_hash = (struct mk_opt_id){true, b->content_hash};
    s->version = b->version;
    if (mk_bond_record(m->bond, &d) == 0)
        s->signer = (struct mk_opt_peer){true, d.operator};
    if (!s->first_content.some && b->version == 1)
        s->first_content = s->component.content_hash;
}

static void referents_read_marker(struct referent *m, uint64_t now_ns)
{
    static const struct mk_evidence_feed_cbs cbs = {referents_on_commit, .ended = referents_on_end};

    if (m->spec.name == NULL || !referents_is_present(m, &m->spec_of)) {
        mk_bond_ask(m->bond, &m->ask, MK_ASK_CONFIG);
        return;
    }
    m->surface.spec = &m->spec;
    m->feed_until_ns = now_ns + REFERENTS_READ_NS;
    /* Members give a map's marker only after its snapshot, and a freed copy only without one. */
    mk_evidence_feed_open(m->bond, &m->feed, &m->surface,
                          m->n_reads++ % 2 == 0 ? 0 : MK_EVIDENCE_NEWEST, &MK_ZERO_ID, &cbs, m);
}

static void referents_look(struct referent *m, struct mk_host *h)
{
    const uint64_t now_ns = mk_now(mk_host_loop(h));
    struct mk_bond_status b;

    if (m->bond == NULL && mk_bond_open(mk_host_network(h), &m->bond, &m->reference, NULL) != 0)
        return;
    mk_bond_status(m->bond, &b);
    if (b.state == MK_BOND_FAILED) /* a later Deployment may mend it */
        referents_unbind(m);
    if (b.state == MK_BOND_FAILED || b.state == MK_BOND_RESOLVING)
        return;
    referents_note_bond(m, &b);
    if (m->seen.retired || (m->feed != NULL && now_ns >= m->feed_until_ns))
        referents_stop_reading(m);
    else if (!m->suspected)
        mk_bond_ask(m->bond, &m->ask, MK_ASK_STANDING);
    else if (m->feed == NULL)
        referents_read_marker(m, now_ns);
}

/* --- all of them ------------------------------------------------------------------------------ */

static void referents_round(struct mk_timer *t)
{
    struct coa_referents *r = mk_container_of(t, struct coa_referents, timer);
    struct mk_env *loop = mk_host_loop(r->host);

    /* A retired module can record nothing more, and a node may keep one from every rotation. */
    if (mk_host_marker(r->host).n > 0) {
        for (size_t i = 0; i < r->n; i++)
            referents_unbind(&r->v[i]);
        return;
    }
    for (size_t i = 0; i < r->n; i++)
        referents_look(&r->v[i], r->host);
    mk_timer_start(loop, t, mk_now(loop) + REFERENTS_ROUND_NS);
    r->looked(r->arg);
}

static void referents_add(struct coa_referents *r, const struct mk_id *member,
                          const struct mk_reference *lent, const struct coa_organism_file *own)
{
    struct referent *m = &r->v[r->n];
    struct mk_reference ref;

    if (r->n == COA_REFERENTS_MAX || (!lent->has_version0 && !lent->operator_.some))
        return;
    r->n++;
    mk_reference_copy(&ref, lent, &r->arena);
    m->seen = (struct coa_sighting){
        *member,
        {MK_COMPONENT_ORGANISM, ref.label, ref.stable_id, .operator = ref.operator_},
        ref.has_version0 ? (struct mk_opt_id){true, ref.deployed_content} : ref.content_hash};
    ref.content_hash.some = false; /* content that breaks a pin is what most needs recording */
    m->reference = ref;
    m->ask.cb = referents_on_answer;
    referents_take_spec(m, own);
}

struct coa_referents *coa_referents_new(const struct coa_coalition_file *f)
{
    const struct coa_coalition_config *c = &f->config;
    const size_t of_lattices = f->lattices != NULL ? c->lattices.n * COA_LATTICE_ORGANISMS : 0;
    struct coa_referents *r = mk_alloc(sizeof *r);
    struct mk_reference ref;

    r->v = mk_alloc((mk_min(c->organisms.n + of_lattices, COA_REFERENTS_MAX) + 1) * sizeof *r->v);
    for (size_t i = 0; f->organisms != NULL && i < c->organisms.n; i++) {
        coa_organism_binding(f, i, &ref, &r->arena);
        referents_add(r, &ref.stable_id, &ref, f->organisms[i].organism);
    }
    for (size_t at = 0; at < of_lattices; at++) {
        const size_t i = at / COA_LATTICE_ORGANISMS, k = at % COA_LATTICE_ORGANISMS;
        const struct coa_lattice_file *own = f->lattices[i].lattice;

        coa_lattice_binding(f, i, (unsigned)k, &ref, &r->arena);
        referents_add(r, &c->lattices.v[i].stable_id, &ref, own != NULL ? own->organisms[k] : NULL);
    }
    return r;
}

void coa_referents_start(struct coa_referents *r, struct mk_host *h, void (*looked)(void *arg),
                         void *arg)
{
    r->host = h;
    r->looked = looked;
    r->arg = arg;
    r->timer.cb = referents_round;
    if (r->n > 0)
        mk_timer_start(mk_host_loop(h), &r->timer, mk_now(mk_host_loop(h)));
}

const struct coa_sighting *coa_referents_at(const struct coa_referents *r, size_t i)
{
    return i < r->n ? &r->v[i].seen : NULL;
}

void coa_referents_free(struct coa_referents *r)
{
    if (r == NULL)
        return;
    mk_timer_stop(&r->timer);
    for (struct referent *m = r->v; m < r->v + r->n; m++) {
        referents_unbind(m);
        mk_arena_done(&m->arena);
        mk_arena_done(&m->marker_arena);
    }
    mk_free(r->v);
    mk_arena_done(&r->arena);
    mk_free(r);
}
