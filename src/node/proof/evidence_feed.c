/* evidence_feed.c - a surface of a bound component, commit by commit, with what proves each of them
 * to anyone who trusts that component's operator (mosaik/evidence.h).
 *
 * The follower verifies; here the commits of one burst wait for its end, which is a certified head,
 * and are then handed over with the links that lead there. A burst that is longer than evidence may
 * reach loses its beginning, which is reported as a gap. An owner that needs all commits takes
 * whole bursts instead (internal/evidence.h). */
#include "node/evidence.h"

#include "base/assert.h"

#include <internal/carry.h>
#include <internal/evidence.h>
#include <mosaik/feed.h>

#include <string.h>

#define REACHED (MK_EVIDENCE_LINKS_MAX + 1) /* commits of a burst that can be evidence */
#define ROOM (2 * REACHED)

struct gathered {
    uint64_t index;
    struct mk_id before, hash;
    bool marker;
    struct mk_buf payload; /* empty when it is too large to be evidence */
    bool large;
    bool erased;
};

struct mk_evidence_feed {
    struct mk_bond_part part;
    struct mk_bond *bond; /* NULL once ended */
    const struct mk_evidence_surface *surface;
    size_t payload_max;
    uint64_t after;
    struct mk_id after_commit;
    struct mk_feed_cursor
        reached;  /* the last commit handed over that is no marker; index 0: none */
    bool tracing; /* it waits to learn whether that is a commit here too */
    struct mk_evidence_feed_cbs cbs;
    void *owner;
    struct mk_follow *follow;
    struct gathered *v; /* of this burst, oldest first */
    struct mk_chain_link *links;
    size_t n;
    uint64_t lost_first, lost_last; /* commits that no evidence reaches */
    void (*on_burst)(struct mk_evidence_feed *g, struct mk_burst *burst); /* or NULL */
    struct mk_burst *burst; /* that is being gathered, in place of v and links */
    struct mk_id schema;
    unsigned depth;
    bool closed;
};

void mk_burst_free(struct mk_burst *b)
{
    if (b == NULL)
        return;
    mk_free(b->v);
    mk_arena_done(&b->arena);
    mk_free(b);
}

static void feed_forget(struct mk_evidence_feed *g)
{
    mk_burst_free(g->burst);
    g->burst = NULL;
    for (size_t i = 0; i < g->n; i++)
        mk_buf_done(&g->v[i].payload);
    g->n = 0;
}

static void feed_leave(struct mk_evidence_feed *g)
{
    if (--g->depth > 0 || !g->closed)
        return;
    feed_forget(g);
    mk_free(g->v);
    mk_free(g->links);
    mk_free(g);
}

static void feed_end(struct mk_evidence_feed *g, int status, const struct mk_fault *fault)
{
    if (g->closed)
        return;
    mk_follow_close(g->follow);
    g->follow = NULL;
    g->depth++;
    if (g->cbs.ended != NULL)
        g->cbs.ended(g, status, fault);
    feed_leave(g);
}

/* --- handing over ---------------------------------------------------------------------------- */

struct mk_roster_changes mk_bond_chain_to(struct mk_bond *b, uint64_t epoch, struct mk_arena *arena)
{
    struct mk_roster_change *v = mk_arena_take(arena, MK_EVIDENCE_CHAIN_MAX * sizeof *v);
    size_t n = 0;

    for (uint64_t e = b->component.roster.epoch + 1; e <= epoch && n < MK_EVIDENCE_CHAIN_MAX; e++) {
        const struct mk_roster_change *c = mk_reader_change(b->memory, e);

        if (c != NULL)
            v[n++] = *c;
    }
    return (struct mk_roster_changes){v, n};
}

/** The operator's record of the deployment that is bound, when there is one. */
static struct mk_opt_deployment feed_record_of(struct mk_bond *b)
{
    /* Older verifiers follow no hand-over, so the pinned key's record goes first. */
    const struct mk_peer *signers[] = {&b->reference.operator_.v, &b->operator_};
    struct mk_opt_deployment d = {.some = false};

    for (size_t i = 0; !d.some && b->version > 0 && i < MK_COUNT(signers); i++)
        d.some = mk_discovery_deployment(b->network->discovery, &d.v, &b->reference.stable_id,
                                         signers[i]) == 0 &&
                 mk_id_eq(&d.v.deployment, &b->component.deployment);
    return d;
}

void mk_exhibit_certify(struct mk_exhibit *e, struct mk_bond *b, const struct mk_certificate *c,
                        struct mk_arena *arena)
{
    e->stable_id = b->reference.stable_id;
    e->record = feed_record_of(b);
    e->chain = mk_handovers_prepend(b->network->discovery, &b->reference.operator_.v, &e->record,
                                    mk_bond_chain_to(b, c->head.epoch, arena),
                                    MK_EVIDENCE_CHAIN_MAX, arena);
    e->certificate = *c;
    e->pointer.member = mk_member_id_of(&e->stable_id);
    e->pointer.surface = c->head.surface;
}

struct mk_chain_link mk_exhibit_link(const struct mk_surface_spec *spec, struct mk_bytes payload,
                                     bool marker)
{
    return (struct mk_chain_link){.digest = marker ? mk_schema_digest(&mk_retirement_marker_type)
                                                   : mk_surface_schema(spec),
                                  .payload = mk_hash(payload)};
}

struct mk_chain_link mk_delivered_link(const struct mk_follow *f,
                                       const struct mk_surface_spec *spec, struct mk_bytes payload,
                                       bool marker)
{
    return mk_follow_is_erased(f)
               ? (struct mk_chain_link){mk_surface_schema(spec), mk_follow_payload_hash(f, payload)}
               : mk_exhibit_link(spec, payload, marker);
}

static void feed_hand_over(struct mk_evidence_feed *g, const struct mk_certificate *c)
{
    struct mk_arena arena = {0};
    struct mk_exhibit e = {0};

    mk_exhibit_certify(&e, g->bond, c, &arena);
    for (size_t i = 0; i < g->n && !g->closed; i++) {
        const struct gathered *x = &g->v[i];

        if (!x->marker)
            g->reached = (struct mk_feed_cursor){
                .deployment = c->head.deployment, .index = x->index, .commit = x->hash};
        if (x->erased && g->cbs.gap != NULL)
            g->cbs.gap(g, x->index, x->index);
        if (x->large || x->erased ||
            mk_evidence_clock(g->surface, x->index, x->marker, mk_buf_bytes(&x->payload),
                              &e.pointer.clock) != 0)
            continue;
        e.pointer.commit = x->hash;
        e.index = x->index;
        e.before = x->before;
        e.marker = x->marker;
        e.payload = mk_buf_bytes(&x->payload);
        e.between = (struct mk_evidence_links){g->links + i + 1, g->n - i - 1};
        g->cbs.evidence(g, &e);
    }
    mk_arena_done(&arena);
}

static void feed_tell_lost(struct mk_evidence_feed *g)
{
    if (g->lost_last == 0)
        return;
    if (g->cbs.gap != NULL)
        g->cbs.gap(g, g->lost_first, g->lost_last);
    g->lost_last = 0;
}

/* --- what the follower says ------------------------------------------------------------------- */

/* All but the newest that a certified head at their end would still reach. */
static void feed_drop_unreached(struct mk_evidence_feed *g)
{
    size_t drop = g->n > REACHED ? g->n - REACHED : 0;

    if (drop == 0)
        return;
    if (g->lost_last == 0)
        g->lost_first = g->v[0].index;
    g->lost_last = g->v[drop - 1].index;
    for (size_t i = 0; i < drop; i++)
        mk_buf_done(&g->v[i].payload);
    g->n -= drop;
    memmove(&g->v[0], &g->v[drop], g->n * sizeof *g->v);
    memmove(&g->links[0], &g->links[drop], g->n * sizeof *g->links);
}

static void feed_keep(struct mk_evidence_feed *g, uint64_t index, struct mk_bytes payload,
                      bool marker)
{
    struct gathered *x;

    if (g->n == ROOM)
        feed_drop_unreached(g);
    x = &g->v[g->n];
    *x = (struct gathered){.index = index,
                           .before = *mk_follow_before(g->follow),
                           .hash = *mk_follow_hash(g->follow),
                           .marker = marker,
                           .large = payload.n > g->payload_max,
                           .erased = mk_follow_is_erased(g->follow)};
    if (!x->large)
        mk_buf_put(&x->payload, payload.p, payload.n);
    g->links[g->n++] = mk_delivered_link(g->follow, g->surface->spec, payload, marker);
}

/* The follower delivers up to the certified head without a break, so the length is known. */
static void feed_begin_burst(struct mk_evidence_feed *g, uint64_t index)
{
    const struct mk_certificate *c = mk_follow_certificate(g->follow);
    struct mk_burst *b = g->burst = mk_alloc(sizeof *b);
    struct mk_arena arena = {0};
    struct mk_exhibit shared = {0};

    b->first = index;
    b->before = *mk_follow_before(g->follow);
    b->bytes = (size_t)(c->head.index - index + 1) * sizeof *b->v;
    b->v = mk_alloc(b->bytes);
    mk_exhibit_certify(&shared, g->bond, c, &arena);
    mk_datum_copy(&b->shared, &mk_exhibit_type, &shared, &b->arena);
    mk_arena_done(&arena);
}

static void feed_extend_burst(struct mk_evidence_feed *g, uint64_t index, struct mk_bytes payload,
                              bool marker)
{
    struct mk_burst_commit x = {*mk_follow_hash(g->follow),
                                {g->schema, mk_follow_payload_hash(g->follow, payload)},
                                .marker = marker,
                                .erased = mk_follow_is_erased(g->follow)};
    struct mk_burst *b;

    if (g->burst == NULL)
        feed_begin_burst(g, index);
    b = g->burst;
    MK_ASSERT(index == b->first + b->n && index <= b->shared.certificate.head.index);
    if (mk_follow_omitted(g->follow))
        x.omitted = !x.erased;
    else
        x.payload = mk_arena_bytes(&b->arena, payload);
    if (marker)
        x.link.digest = mk_schema_digest(&mk_retirement_marker_type);
    b->v[b->n++] = x;
    b->bytes += x.payload.n;
    if (index < b->shared.certificate.head.index)
        return;
    g->burst = NULL;
    g->depth++;
    g->on_burst(g, b);
    feed_leave(g);
}

static void feed_follow_commit(struct mk_follow *fo, uint64_t index, struct mk_bytes payload,
                               bool marker)
{
    struct mk_evidence_feed *g = mk_follow_owner(fo);
    const struct mk_certificate *c = mk_follow_certificate(fo);

    if (g->on_burst != NULL) {
        feed_extend_burst(g, index, payload, marker);
        return;
    }
    feed_keep(g, index, payload, marker);
    if (index != c->head.index)
        return;
    feed_drop_unreached(g);
    g->depth++;
    feed_tell_lost(g);
    if (!g->closed)
        feed_hand_over(g, c);
    feed_forget(g);
    feed_leave(g);
}

static void feed_follow_certified(struct mk_follow *fo, const struct mk_certificate *c)
{
    struct mk_evidence_feed *g = mk_follow_owner(fo);

    (void)c;
    mk_bond_remember(g->bond, false);
}

static void feed_follow_snapshot(struct mk_follow *fo, uint64_t index)
{
    struct mk_evidence_feed *g = mk_follow_owner(fo);

    (void)index;
    feed_forget(g);
}

static void feed_follow_gap(struct mk_follow *fo, uint64_t from, uint64_t to)
{
    struct mk_evidence_feed *g = mk_follow_owner(fo);

    feed_forget(g);
    g->depth++;
    if (g->cbs.gap != NULL)
        g->cbs.gap(g, from, to);
    feed_leave(g);
}

static void feed_follow_failed(struct mk_follow *fo, int status, const struct mk_fault *fault)
{
    feed_end(mk_follow_owner(fo), status, fault);
}

static const struct mk_follow_cbs follow_cbs = {.commit = feed_follow_commit,
                                                .snapshot = feed_follow_snapshot,
                                                .certified = feed_follow_certified,
                                                .gap = feed_follow_gap,
                                                .failed = feed_follow_failed};

static void feed_follow(struct mk_evidence_feed *g, struct mk_follow_options from)
{
    int rv;

    feed_forget(g);
    rv = mk_bond_follow(g->bond, &g->follow, g->surface->spec, from, &follow_cbs, g);
    if (rv != 0)
        feed_end(g, rv, NULL);
}

static void feed_part_rebind(struct mk_bond_part *p)
{
    struct mk_evidence_feed *g = mk_container_of(p, struct mk_evidence_feed, part);
    struct mk_follow_options o = {.from = mk_from_After, .thorough = g->on_burst != NULL};
    const bool keyed = mk_surface_keyed(g->surface->spec->kind);
    const bool moved =
        g->reached.index > 0 && !mk_id_eq(&g->reached.deployment, &g->bond->component.deployment);

    /* A successor that keeps the state has the same commits, which must not be given again. */
    g->tracing = moved && !keyed && g->bond->hosts.n == 0 &&
                 !mk_bond_continues(g->bond, &g->reached.deployment) && !mk_bond_trace(g->bond);
    if (g->tracing) {
        mk_follow_close(g->follow);
        g->follow = NULL;
        return;
    }
    if (g->after == MK_EVIDENCE_NEWEST && !o.thorough)
        o.from = mk_from_Newest;
    else if (keyed && !o.thorough)
        o.from = mk_from_Snapshot;
    else if (moved && mk_bond_continues(g->bond, &g->reached.deployment))
        o.after = (struct mk_from_after){g->reached.index, g->reached.commit};
    else if (g->follow == NULL && g->reached.index == 0 && g->after > 0)
        o.after = (struct mk_from_after){g->after, g->after_commit};
    else if (!o.thorough) /* which begins after commit 0 */
        o.from = mk_from_Oldest;
    feed_follow(g, o);
}

static void feed_part_traced(struct mk_bond_part *p)
{
    if (mk_container_of(p, struct mk_evidence_feed, part)->tracing)
        feed_part_rebind(p);
}

static void feed_part_end(struct mk_bond_part *p, int status, const struct mk_fault *fault)
{
    struct mk_evidence_feed *g = mk_container_of(p, struct mk_evidence_feed, part);

    g->bond = NULL;
    feed_end(g, status, fault);
}

int mk_evidence_feed_bursts(struct mk_bond *b, struct mk_evidence_feed **ret,
                            const struct mk_evidence_surface *surface, uint64_t after,
                            const struct mk_id *after_commit,
                            const struct mk_evidence_feed_cbs *cbs,
                            void (*burst)(struct mk_evidence_feed *g, struct mk_burst *burst),
                            void *owner)
{
    struct mk_evidence_feed *g = mk_alloc(sizeof *g);

    g->part = (struct mk_bond_part){.rebind = feed_part_rebind,
                                    .end = feed_part_end,
                                    .traced = feed_part_traced,
                                    .follows_state = burst != NULL};
    g->bond = b;
    g->surface = surface;
    g->payload_max = MK_EVIDENCE_PAYLOAD_MAX;
    g->after = after;
    if (after > 0)
        g->after_commit = *after_commit;
    g->cbs = *cbs;
    g->owner = owner;
    g->on_burst = burst;
    g->schema = mk_surface_schema(surface->spec);
    if (burst == NULL) {
        g->v = mk_alloc(ROOM * sizeof *g->v);
        g->links = mk_alloc(ROOM * sizeof *g->links);
    }
    mk_list_add_tail(&b->parts, &g->part.node);
    *ret = g;
    if (b->bound)
        feed_part_rebind(&g->part);
    return 0;
}

int mk_evidence_feed_open(struct mk_bond *b, struct mk_evidence_feed **ret,
                          const struct mk_evidence_surface *surface, uint64_t after,
                          const struct mk_id *after_commit, const struct mk_evidence_feed_cbs *cbs,
                          void *owner)
{
    return mk_evidence_feed_bursts(b, ret, surface, after, after_commit, cbs, NULL, owner);
}

void mk_evidence_feed_close(struct mk_evidence_feed *g)
{
    if (g == NULL || g->closed)
        return;
    g->closed = true;
    mk_follow_close(g->follow);
    g->follow = NULL;
    if (g->bond != NULL)
        mk_list_del(&g->part.node);
    g->bond = NULL;
    g->depth++;
    feed_leave(g);
}

void *mk_evidence_feed_owner(const struct mk_evidence_feed *g)
{
    return g->owner;
}

void mk_evidence_feed_limit(struct mk_evidence_feed *g, size_t payload_max)
{
    g->payload_max = payload_max != 0 ? payload_max : MK_EVIDENCE_PAYLOAD_MAX;
}
