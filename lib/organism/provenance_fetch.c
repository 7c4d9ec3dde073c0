/* provenance_fetch.c - gathers a proof of which module wrote a result (provenance.h).
 *
 * A map's proof shows a value, but not when it was written. Only the commit does, so the retained
 * commits are searched for it. The code map is read last, since it must not be older. */
#include "organism/provenance.h"

#include <internal/evidence.h>
#include <internal/pause.h>
#include <mosaik/clock.h>

#include <inttypes.h>

#define FETCH_LINKS_MAX 100000u /* so that the proof fits MK_PROOF_MAX in hex */
#define FETCH_AGAIN_MS 50u
#define FETCH_RECENT_MS 1000u

struct provenance_fetch {
    struct mk_env *loop;
    struct mk_bond *bond;
    struct mk_arena *arena;
    uint64_t deadline_ns;
    struct coa_code_proof proof;
    struct code_origin origin;
    uint64_t result_ms; /* the code map must be as recent */
    /* Of the search for the commit. */
    struct mk_proof map; /* an earlier look-up in the code map */
    struct mk_id wanted; /* the hash of a map's commit */
    bool done;
    int status;
    struct mk_fault fault;
};

static uint32_t fetch_left_ms(const struct provenance_fetch *f)
{
    return (uint32_t)mk_max(mk_sub_sat(f->deadline_ns, mk_now(f->loop)) / MK_MS, 1);
}

/* --- the code map ----------------------------------------------------------------------------- */

static int fetch_period(struct provenance_fetch *f, struct mk_bytes key, uint64_t max_age_ms,
                        struct mk_fault *reterr)
{
    struct mk_buf bytes = {0};
    const struct coa_code_entry *e;
    int rv = mk_collection_prove_wait(f->bond, &organism_code_spec, key, max_age_ms,
                                      max_age_ms > 0 ? mk_min(fetch_left_ms(f), FETCH_RECENT_MS)
                                                     : fetch_left_ms(f),
                                      &bytes, reterr);

    f->proof.period = mk_arena_keep_bytes(f->arena, &bytes);
    if (rv == 0)
        rv = mk_proof_decode(&f->map, f->proof.period, f->arena, reterr);
    if (rv != 0)
        return rv;
    e = f->map.stored.some ? mk_decode_in(f->arena, &coa_code_entry_type, f->map.stored.v) : NULL;
    if (e == NULL || e->tag != coa_code_entry_Period)
        return mk_fault(reterr, MK_ESTALE, "the code map names no module yet; try again");
    f->origin.period = e->u.period;
    return 0;
}

/* The member that answers may lag. Asking for a recent certificate makes it catch up. */
static int fetch_period_since(struct provenance_fetch *f, struct mk_bytes key,
                              struct mk_fault *reterr)
{
    for (;;) {
        const int rv = fetch_period(f, key, 0, reterr);

        if (rv != 0 && rv != MK_ESTALE)
            return rv;
        if (rv == 0 &&
            (f->origin.period.ended.some || f->map.certificate.head.time_ms >= f->result_ms))
            return 0;
        if (fetch_left_ms(f) <= FETCH_AGAIN_MS)
            return mk_fault(reterr, MK_ETIMEDOUT,
                            "no member had a code map as recent as the result in time");
        (void)fetch_period(f, key, FETCH_RECENT_MS, NULL);
        mk_loop_pause(f->loop, FETCH_AGAIN_MS);
    }
}

/* Finds the last module that began before the commit. */
static int fetch_period_of(struct provenance_fetch *f, uint64_t commit, struct mk_fault *reterr)
{
    const struct coa_code_period *p = &f->origin.period;
    const char *surface = f->origin.surface.name;
    int rv = fetch_period_since(f, coa_code_key(CODE_KEY_CURRENT, f->arena), reterr);
    uint32_t low = 0, high = p->number + 1;

    while (rv == 0) {
        if (commit <= coa_code_boundary_commits(&p->began, surface))
            high = mk_min(p->number, high - 1);
        else if (p->ended.some && commit > coa_code_boundary_commits(&p->ended.v, surface))
            low = mk_max(p->number, low) + 1;
        else
            break;
        if (high == 0)
            return mk_fault(reterr, MK_EREFUSED,
                            "no module wrote it: the organism was still a native program then");
        if (low >= high)
            return mk_fault(reterr, MK_EMALFORMED,
                            "the committee has certified an invalid code map");
        rv = fetch_period_since(f, coa_code_period_key(low + (high - low) / 2, f->arena), reterr);
    }
    return rv;
}

/* --- the commit ------------------------------------------------------------------------------- */

/* A look-up's proof has the operator's Deployment also where the bond does not need it. */
static struct mk_excerpt_proof fetch_lineage(const struct provenance_fetch *f,
                                             const struct mk_exhibit *e)
{
    struct mk_excerpt_proof p = {e->record, {e->chain.v, e->chain.n}, e->certificate};
    const struct mk_head *known = &f->map.certificate.head;

    if (known->epoch == p.certificate.head.epoch &&
        mk_id_eq(&known->deployment, &p.certificate.head.deployment)) {
        p.record = f->map.record;
        p.chain = f->map.chain;
    }
    return p;
}

static void fetch_keep_commit(struct provenance_fetch *f, const struct mk_burst *b, size_t at)
{
    struct mk_excerpt_link *links = mk_alloc((b->n - at) * sizeof *links);
    struct mk_excerpt_proof p = fetch_lineage(f, &b->shared);
    struct code_origin *o = &f->origin;
    struct mk_bytes item;

    for (size_t i = at; i < b->n; i++)
        links[i - at] = (struct mk_excerpt_link){b->v[i].marker, b->v[i].link.payload};
    p.before = at > 0 ? b->v[at - 1].hash : b->before;
    p.links = (struct mk_excerpt_links){links, b->n - at};
    f->result_ms = p.certificate.head.time_ms;
    o->written = b->first + at;
    if (o->surface.kind == MK_SURFACE_STREAM) {
        o->deployment = p.certificate.head.deployment;
        o->time_ms = f->result_ms;
        item = o->value = mk_arena_bytes(f->arena, b->v[at].payload);
    } else {
        item = coa_code_insertion(o->key, o->value, f->arena);
    }
    f->proof.commit =
        (struct coa_code_opt_commit){true,
                                     {p.certificate.head.deployment,
                                      o->written,
                                      {mk_arena_copy(f->arena, &item, sizeof item), 1},
                                      mk_encode_in(f->arena, &mk_excerpt_proof_type, &p)}};
    mk_free(links);
}

static bool fetch_is_wanted(const struct provenance_fetch *f, const struct mk_burst *b, size_t at)
{
    const struct mk_burst_commit *c = &b->v[at];

    if (c->marker || b->first + at > f->origin.version)
        return false;
    if (f->origin.surface.kind == MK_SURFACE_STREAM)
        return b->first + at == f->origin.version && !c->omitted && !c->erased;
    return mk_id_eq(&c->link.payload, &f->wanted) &&
           mk_id_eq(&b->shared.certificate.head.deployment, &f->origin.deployment);
}

static void fetch_burst(struct mk_evidence_feed *g, struct mk_burst *b)
{
    struct provenance_fetch *f = mk_evidence_feed_owner(g);
    size_t at = b->n;

    while (at > 0 && !fetch_is_wanted(f, b, at - 1))
        at--;
    if (at > 0 && b->n - at < FETCH_LINKS_MAX && !f->done)
        fetch_keep_commit(f, b, at - 1);
    f->done |= b->first + b->n > f->origin.version;
    mk_burst_free(b);
}

static void fetch_ended(struct mk_evidence_feed *g, int status, const struct mk_fault *fault)
{
    struct provenance_fetch *f = mk_evidence_feed_owner(g);

    if (!f->done)
        f->status = mk_fault_from(&f->fault, status, fault, "%s",
                                  fault != NULL ? fault->text : mk_strerror(status));
    f->done = true;
}

static bool fetch_is_done(void *f)
{
    return ((struct provenance_fetch *)f)->done;
}

/* Looks among the commits that follow `after`. It is no error if the commit is not retained. */
static int fetch_commit(struct provenance_fetch *f, uint64_t after, struct mk_fault *reterr)
{
    static const struct mk_evidence_feed_cbs cbs = {.ended = fetch_ended};
    const struct mk_evidence_surface surface = {&f->origin.surface};
    struct mk_evidence_feed *feed = NULL;

    (void)mk_evidence_feed_bursts(f->bond, &feed, &surface, after, &MK_ZERO_ID, &cbs, fetch_burst,
                                  f);
    if (!mk_loop_run_until(f->loop, fetch_is_done, f, fetch_left_ms(f)))
        f->status =
            mk_fault(&f->fault, MK_ETIMEDOUT, "commit %" PRIu64 " of %s did not come in time",
                     f->origin.version, f->origin.surface.name);
    mk_evidence_feed_close(feed);
    return f->status == 0 ? 0 : mk_fault_from(reterr, f->status, &f->fault, "%s", f->fault.text);
}

/* --- the proof -------------------------------------------------------------------------------- */

static int fetch_value(struct provenance_fetch *f, struct mk_bytes lookup, struct mk_fault *reterr)
{
    struct code_origin *o = &f->origin;
    struct mk_proof p;
    int rv;

    f->proof.value = (struct coa_code_opt_lookup){true, mk_arena_bytes(f->arena, lookup)};
    rv = mk_proof_decode(&p, f->proof.value.v, f->arena, reterr);
    if (rv != 0)
        return rv;
    if (!p.stored.some)
        return mk_fault(reterr, MK_ENOTFOUND, "the key is absent, so no module wrote it");
    o->deployment = p.certificate.head.deployment;
    o->key = p.key;
    o->value = p.stored.v;
    o->version = p.certificate.head.index;
    o->time_ms = f->result_ms = p.certificate.head.time_ms;
    rv = fetch_period_of(f, o->version, reterr);
    if (rv != 0 || coa_code_period_is_first(&o->period, o->surface.name))
        return rv;
    f->wanted = mk_hash(coa_code_insertion(o->key, o->value, f->arena));
    rv = fetch_commit(f, 0, reterr);
    return rv == 0 && o->written != 0 ? fetch_period_of(f, o->written, reterr) : rv;
}

static int fetch_item(struct provenance_fetch *f, uint64_t index, struct mk_fault *reterr)
{
    int rv;

    if (index == 0)
        return mk_fault(reterr, MK_EINVALID, "the items of a stream count from 1");
    f->origin.version = index;
    rv = fetch_period_since(f, coa_code_key(CODE_KEY_CURRENT, f->arena), reterr);
    if (rv == 0)
        rv = fetch_commit(f, index - 1, reterr);
    if (rv == 0 && f->origin.written == 0)
        rv = mk_fault(reterr, MK_ENOTFOUND, "item %" PRIu64 " of %s is no longer retained", index,
                      f->origin.surface.name);
    return rv != 0 ? rv : fetch_period_of(f, index, reterr);
}

int organism_code_prove(struct mk_env *loop, struct mk_bond *b, struct mk_buf *out,
                        struct code_origin *ret, const struct code_result *subject,
                        uint32_t timeout_ms, struct mk_arena *a, struct mk_fault *reterr)
{
    const struct mk_surface_spec *s = subject->surface;
    struct provenance_fetch f = {loop,
                                 b,
                                 a,
                                 mk_now(loop) + timeout_ms * MK_MS,
                                 .proof.surface = mk_str_of(s->name),
                                 .origin.surface = *s};
    int rv;

    if (mk_str_is(f.proof.surface, CODE_MAP_NAME))
        return mk_fault(reterr, MK_EINVALID, "no module writes " CODE_MAP_NAME);
    rv = s->kind == MK_SURFACE_STREAM ? fetch_item(&f, subject->item, reterr)
                                      : fetch_value(&f, subject->lookup, reterr);
    if (rv != 0)
        return rv;
    if (!mk_id_eq(&f.map.certificate.head.deployment, &f.origin.deployment))
        return mk_fault(reterr, MK_ESTALE, "another deployment took over meanwhile; try again");
    f.origin.stable_id = f.map.stable_id;
    f.origin.exact = f.origin.written != 0 || coa_code_period_is_first(&f.origin.period, s->name);
    mk_buf_put_str(out, CODE_PROOF_MAGIC);
    mk_encode(out, &coa_code_proof_type, &f.proof);
    *ret = f.origin;
    return 0;
}
