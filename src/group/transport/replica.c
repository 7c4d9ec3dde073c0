/* There is one follow per surface; what it delivers becomes history, what it holds becomes the map
 * that is served. A follow shows nothing that no certificate covers, so at the end of a turn each
 * surface is exactly at its follow's certificate, and the two are given to the server of readers as
 * a member's group would.
 *
 * A map that begins with a snapshot has no history before it: readers that are further behind
 * get a snapshot too. A stream whose beginning is lost begins here one commit after what the
 * member still has, whose hash is then what the first one continues.
 *
 * Failure modes: a follow that cannot go on (a conflict, a retirement) stops moving; its age shows
 * that. Where all members refuse us (a ticket, a quote that ended) they are asked again from time
 * to time: what they want may be there later. */
#include "group/transport/replica.h"

#include "base/assert.h"
#include "collections/history.h"
#include "group/readers/serve.h"
#include "group/readers/serve_int.h"
#include "group/transport/hub.h"

#include <stdio.h>
#include <string.h>

#define AGAIN_MS 5000u

struct part {
    struct mk_replica *of;
    unsigned i;
    struct mk_follow *follow;
    bool dirty, lost;      /* lost: the next commit's predecessor is not known */
    struct mk_timer again; /* while all refuse us */
};

struct mk_replica {
    struct mk_env *env;
    struct mk_id deployment;
    struct mk_gate gate;
    struct mk_witness_watch evidence;
    uint64_t refused;
    char reason[256];
    char why[MK_FAULT_MAX];
    struct mk_reader_memory *memory;
    struct mk_surfaces surfaces;
    struct mk_serve *serve;
    struct mk_serve_host host;
    struct mk_hub_reader hub;
    struct mk_task task;
    void (*changed)(void *arg);
    void *changed_arg;
    struct part parts[MK_SURFACES_MAX];
};

/* --- what the server of readers asks ----------------------------------------------------- */

static struct mk_replica *replica_of_host(struct mk_serve_host *h)
{
    return mk_container_of(h, struct mk_replica, host);
}

static struct mk_surfaces *replica_host_surfaces(struct mk_serve_host *h)
{
    return &replica_of_host(h)->surfaces;
}

static void replica_host_judge(struct mk_serve_host *h, struct mk_verdict *ret,
                               const struct mk_bearer *bearer)
{
    struct mk_replica *r = replica_of_host(h);

    mk_gate_judge(&r->gate, ret, bearer, MK_SCOPE_READ, mk_wall_ms(r->env));
    if (ret->admitted || ret->pending)
        return;
    r->refused++;
    snprintf(r->reason, sizeof r->reason, "%s", ret->reason);
}

static uint64_t replica_host_epoch(struct mk_serve_host *h)
{
    return mk_reader_epoch(replica_of_host(h)->memory);
}

static const struct mk_roster_change *replica_host_change(struct mk_serve_host *h, uint64_t epoch)
{
    return mk_reader_change(replica_of_host(h)->memory, epoch);
}

static void replica_host_interest(struct mk_serve_host *h, unsigned surface, int more)
{
    (void)h;
    (void)surface;
    (void)more; /* we are a reader ourselves: heads are renewed for us */
}

static const struct mk_certificate *replica_host_certificate(struct mk_serve_host *h,
                                                             unsigned surface)
{
    struct mk_replica *r = replica_of_host(h);
    const struct mk_certificate *c = mk_follow_certificate(r->parts[surface].follow);

    return c != NULL && c->head.index == r->surfaces.v[surface].index ? c : NULL;
}

/* A quote was judged, or counts no longer. */
static void replica_evidence_changed(struct mk_witness_watch *w, const struct mk_peer *peer)
{
    mk_serve_rejudge(mk_container_of(w, struct mk_replica, evidence)->serve, peer);
}

/* --- what the follows tell ----------------------------------------------------------------- */

static void replica_part_changed(struct part *p)
{
    p->dirty = true;
    mk_later(p->of->env, &p->of->task);
}

static void replica_on_certified(struct mk_follow *f, const struct mk_certificate *c)
{
    struct part *p = mk_follow_owner(f);

    (void)c;
    p->of->why[0] = '\0';
    p->of->surfaces.v[p->i].closed.is = false;
    replica_part_changed(p);
}

static void replica_on_gap(struct mk_follow *f, uint64_t from, uint64_t to)
{
    struct part *p = mk_follow_owner(f);

    (void)from;
    (void)to;
    p->lost = true;
}

/* Starts the surface at a point, with no history before it. */
static void replica_begin_at(struct mk_surface *s, uint64_t index, const struct mk_id *commit)
{
    s->index = index;
    s->commit = *commit;
    mk_history_reset(s->history, commit);
}

/* The follow's certificate, once the surface has reached it; else NULL. */
static const struct mk_certificate *replica_reached(const struct part *p)
{
    const struct mk_certificate *c = mk_follow_certificate(p->follow);
    const struct mk_surface *s = &p->of->surfaces.v[p->i];

    return c != NULL && c->head.index == s->index && mk_id_eq(&c->head.commit, &s->commit) ? c
                                                                                           : NULL;
}

/* A reader may be served before the turn ends, so the map must move together with the index. */
static void replica_take_map(struct part *p)
{
    struct mk_surface *s = &p->of->surfaces.v[p->i];

    if (!mk_surface_keyed(s->spec->kind) || replica_reached(p) == NULL)
        return;
    mk_trie_done(&s->map);
    mk_trie_fork(&s->map, mk_follow_map(p->follow));
}

static void replica_on_snapshot(struct mk_follow *f, uint64_t index)
{
    struct part *p = mk_follow_owner(f);
    struct mk_id commit;

    p->of->surfaces.v[p->i].closed.is = false;
    mk_follow_position(f, &index, &commit); /* before the certified head, where that is a marker */
    replica_begin_at(&p->of->surfaces.v[p->i], index, &commit);
    replica_take_map(p);
    replica_part_changed(p);
}

static void replica_on_commit(struct mk_follow *f, uint64_t index, struct mk_bytes payload,
                              bool marker)
{
    struct part *p = mk_follow_owner(f);
    struct mk_surface *s = &p->of->surfaces.v[p->i];
    struct mk_id digest = s->schema;

    s->closed.is = false;
    if (marker && (p->lost || index != s->index + 1)) {
        replica_begin_at(s, index - 1,
                         mk_follow_before(f)); /* readers must be served the marker itself */
    } else if (p->lost || index != s->index + 1) {
        replica_begin_at(s, index, mk_follow_hash(f));
        p->lost = false;
        replica_take_map(p);
        return;
    }
    if (marker)
        digest = mk_schema_digest(&mk_retirement_marker_type);
    if (mk_follow_is_erased(f)) {
        const struct mk_id payload_hash = mk_follow_payload_hash(f, payload);

        mk_surface_commit_erased(s, &payload_hash, 0);
    } else {
        mk_surface_commit(s, &digest, payload);
    }
    replica_take_map(p);
}

static void replica_on_erased(struct mk_follow *f)
{
    struct part *p = mk_follow_owner(f);
    struct mk_surface *s = &p->of->surfaces.v[p->i];
    size_t n = 0;
    const struct mk_erasures *e = mk_follow_erasures(f, &n);

    if (e == NULL)
        mk_surface_erase_past(s, mk_min(mk_follow_past_erased(f), s->index));
    else
        mk_erasures_continue(&s->erasures, &e->before);
    for (size_t i = 0; e != NULL && i < n; i++) {
        mk_erasures_push(&s->erasures, mk_erasures_at(e, i)->index, 0);
        mk_surface_erase_payload(s, mk_erasures_at(e, i)->index);
    }
    replica_part_changed(p);
}

static void replica_again_cb(struct mk_timer *t)
{
    mk_follow_again(mk_container_of(t, struct part, again)->follow);
}

/* A surface of a later revision that was never served: the committee may not have it yet. */
static bool replica_awaits_revision(const struct part *p)
{
    return p->of->surfaces.v[p->i].spec->since > 0 && mk_follow_certificate(p->follow) == NULL;
}

static void replica_on_failed(struct mk_follow *f, int status, const struct mk_fault *fault)
{
    struct part *p = mk_follow_owner(f);
    struct mk_surface *s = &p->of->surfaces.v[p->i];

    /* It asks again, since one member's word must not end the service. */
    s->closed.is = s->spec->closed != MK_OPEN && mk_fault_cause(fault) == MK_CAUSE_PRIVATE;
    if (!replica_awaits_revision(p) && !s->closed.is) /* what we have grows old */
        snprintf(p->of->why, sizeof p->of->why, "%s", fault->text);
    p->again.cb = replica_again_cb;
    if (status == MK_EREFUSED || status == MK_EUNREACHABLE || replica_awaits_revision(p))
        mk_timer_start(p->of->env, &p->again, mk_now(p->of->env) + AGAIN_MS * MK_MS);
}

static const struct mk_follow_cbs follow_cbs = {.certified = replica_on_certified,
                                                .gap = replica_on_gap,
                                                .snapshot = replica_on_snapshot,
                                                .commit = replica_on_commit,
                                                .failed = replica_on_failed,
                                                .erased = replica_on_erased};

static void replica_publish(struct mk_replica *r, struct part *p)
{
    const struct mk_certificate *c = replica_reached(p);

    if (c == NULL)
        return;
    mk_serve_marked(r->serve, p->i);
    mk_serve_certified(r->serve, p->i, c);
}

static void replica_publish_cb(struct mk_task *t)
{
    struct mk_replica *r = mk_container_of(t, struct mk_replica, task);

    for (unsigned i = 0; i < r->surfaces.n; i++) {
        if (!r->parts[i].dirty)
            continue;
        r->parts[i].dirty = false;
        replica_publish(r, &r->parts[i]);
    }
    if (r->changed != NULL)
        r->changed(r->changed_arg);
}

/* --- open and close -------------------------------------------------------------------------- */

static int replica_follow_all(struct mk_replica *r, struct mk_net *net,
                              const struct mk_replica_options *o)
{
    for (unsigned i = 0; i < r->surfaces.n; i++) {
        const struct mk_surface *s = &r->surfaces.v[i];
        struct mk_follow_options f = {.surface = s->id,
                                      .kind = s->spec->kind,
                                      .schema = s->schema,
                                      .order = mk_surface_order(s->spec),
                                      .from = mk_surface_keyed(s->spec->kind) ? mk_from_Snapshot
                                                                              : mk_from_Oldest};
        int rv;

        r->parts[i].of = r;
        r->parts[i].i = i;
        rv = mk_follow_open(r->env, net, &r->parts[i].follow, o->component, o->memory, &f,
                            &follow_cbs, &r->parts[i], o->report);
        if (rv != 0)
            return rv;
    }
    return 0;
}

int mk_replica_open(struct mk_env *e, struct mk_net *net, struct mk_replica **ret,
                    const struct mk_replica_options *o)
{
    struct mk_replica *r = mk_alloc(sizeof *r);
    int rv;

    MK_ASSERT(o->n_specs <= MK_SURFACES_MAX);
    r->env = e;
    r->deployment = o->component->deployment;
    r->gate = (struct mk_gate){.acl = o->acl,
                               .stable_id = o->component->stable_id,
                               .own_issuer = o->own_issuer,
                               .issuers = o->issuers,
                               .standing = o->standing,
                               .attestation =
                                   o->witness != NULL ? mk_witness_attestation(o->witness) : NULL};
    r->memory = o->memory;
    r->changed = o->changed;
    r->changed_arg = o->changed_arg;
    r->task.cb = replica_publish_cb;
    r->host = (struct mk_serve_host){replica_host_surfaces, replica_host_judge,
                                     replica_host_epoch,    replica_host_change,
                                     replica_host_interest, replica_host_certificate};
    mk_surfaces_init(&r->surfaces, o->specs, o->n_specs, &o->component->stable_id, &r->deployment);
    rv = mk_serve_open(e, &r->serve, &r->host);
    if (rv == 0) {
        r->hub.deployment = r->deployment;
        r->hub.serve = r->serve;
        rv = mk_hub_add_reader(e, net, &r->hub);
    }
    if (rv == 0)
        rv = replica_follow_all(r, net, o);
    if (rv != 0) {
        mk_replica_close(r);
        return rv;
    }
    r->evidence.changed = replica_evidence_changed;
    if (o->witness != NULL)
        mk_witness_watch(o->witness, &r->evidence);
    *ret = r;
    return 0;
}

void mk_replica_close(struct mk_replica *r)
{
    if (r == NULL)
        return;
    mk_witness_unwatch(&r->evidence);
    mk_hub_remove_reader(&r->hub);
    mk_serve_close(r->serve);
    for (unsigned i = 0; i < r->surfaces.n; i++) {
        mk_timer_stop(&r->parts[i].again);
        mk_follow_close(r->parts[i].follow);
    }
    mk_later_cancel(&r->task);
    mk_surfaces_done(&r->surfaces);
    mk_free(r);
}

uint64_t mk_replica_age_ms(const struct mk_replica *r)
{
    uint64_t now = mk_wall_ms(r->env), oldest = 0;

    for (unsigned i = 0; i < r->surfaces.n; i++) {
        const struct mk_certificate *c = mk_follow_certificate(r->parts[i].follow);

        if (replica_awaits_revision(&r->parts[i]) || r->surfaces.v[i].closed.is)
            continue;
        if (c == NULL)
            return UINT64_MAX;
        if (c->head.time_ms < now && now - c->head.time_ms > oldest)
            oldest = now - c->head.time_ms;
    }
    return oldest;
}

unsigned mk_replica_readers(const struct mk_replica *r)
{
    return mk_serve_readers(r->serve);
}

const char *mk_replica_why(const struct mk_replica *r)
{
    return r->why;
}

uint64_t mk_replica_refused(const struct mk_replica *r, const char **ret_reason)
{
    *ret_reason = r->reason;
    return r->refused;
}

const struct mk_surfaces *mk_replica_surfaces(const struct mk_replica *r)
{
    return &r->surfaces;
}

void mk_replica_rejudge(struct mk_replica *r)
{
    mk_serve_rejudge(r->serve, NULL);
}

void mk_replica_retake(struct mk_replica *r, const struct mk_link *from,
                       const struct mk_wire_tickets *tickets)
{
    mk_serve_retake(r->serve, from, tickets);
}
