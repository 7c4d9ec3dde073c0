/* feed.c - a committee's Stream, followed on a bond: certified items in order.
 *
 * With callbacks, items are passed on as they come. Without, they wait in a queue of
 * at most FEED_QUEUE_MAX items; above it the follower is paused, its credit runs out, and
 * the member keeps the rest in its history.
 *
 * The cursor is that of the user, not of the link: it moves when an item is handed out. Before the
 * first it is where the member began, once a certificate has shown that this is a place. A loss is
 * reported with the next item, so a cursor saved earlier lies before the loss, and a feed that
 * resumes there reports it again. */
#include "node/feed.h"
#include "reader/gap.h"
#include "collections/erasures.h"
#include "node/client/carried.h"

#include <internal/changes.h>

#include <stdio.h>
#include <string.h>

#define FEED_QUEUE_MAX 1024u

struct queued {
    struct mk_list node;
    struct mk_feed_cursor here;
    uint64_t lost;          /* right before it */
    uint64_t number, at_ns; /* which of those that came, and when */
    size_t n;
    uint8_t p[];
};

/** Asks one peer for the Deployments that it knows. */
struct inquiry {
    struct mk_discovery_sync sync;
    struct mk_feed *feed;
};

struct mk_feed {
    struct mk_bond_part part;
    struct mk_bond *bond; /* NULL once ended */
    struct mk_env *env;
    struct mk_signal signal;
    const struct mk_surface_spec *spec;
    struct mk_feed_options options;
    struct mk_feed_cbs cbs;
    void *owner;
    struct mk_follow *follow;
    bool blocking, asks_all;
    struct mk_list queue;
    unsigned queued;
    uint64_t came; /* items, ever */
    bool full;     /* paused until some of the queue are taken */
    bool paused;   /* by the user */
    struct mk_feed_cursor cursor;
    bool placed;   /* cursor means something */
    uint64_t lost; /* not told yet; and before the last one taken: */
    uint64_t lost_before;
    struct mk_feed_cursor reached; /* behind the last item that came, also if it still waits */
    bool has_reached;
    bool began;   /* a follower was opened before */
    bool tracing; /* it has no follower until the bond knows where `reached` belongs */
    bool unsure;  /* the cursor's deployment may be newer than the bond's */
    struct inquiry inquiries[MK_ROSTER_MAX];
    size_t n_inquiries;
    int ended;
    struct mk_fault why;
};

static void feed_stop_inquiries(struct mk_feed *f)
{
    while (f->n_inquiries > 0)
        mk_discovery_sync_cancel(&f->inquiries[--f->n_inquiries].sync);
}

static void feed_end(struct mk_feed *f, int status, const struct mk_fault *fault)
{
    if (f->ended != 0)
        return;
    f->ended = status;
    mk_signal_raise(&f->signal, NULL);
    if (fault != NULL)
        f->why = *fault;
    feed_stop_inquiries(f);
    mk_follow_close(f->follow);
    f->follow = NULL;
    if (f->cbs.ended != NULL)
        f->cbs.ended(f, status, fault);
}

/** All reasons to wait. */
static void feed_set_pause(struct mk_feed *f)
{
    if (f->follow != NULL)
        mk_follow_pause(f->follow, f->full || f->paused || f->n_inquiries > 0);
}

static void feed_inquiry_ended(struct mk_discovery_sync *s, int status,
                               const struct mk_fault *fault)
{
    struct mk_feed *f = mk_container_of(s, struct inquiry, sync)->feed;

    (void)status;
    (void)fault;
    feed_stop_inquiries(f);
    feed_set_pause(f);
    mk_bond_advance(f->bond);
}

/* An old file binds a replaced deployment until gossip brings the present one. A cursor in the
 * present one must not get the old log again, so the feed waits for one linked peer's records. */
static void feed_inquire(struct mk_feed *f)
{
    const struct mk_bond *b = f->bond;
    bool through = b->component.n_through > 0;
    const struct mk_peer *peers = through ? b->component.through : b->members;
    size_t n = through ? b->component.n_through : b->n_members;

    f->unsure = false;
    for (size_t i = 0; i < n && f->n_inquiries < MK_ROSTER_MAX; i++) {
        struct inquiry *q = &f->inquiries[f->n_inquiries];

        if (mk_net_link(b->network->net, &peers[i]) == NULL ||
            mk_peer_eq(&peers[i], &b->network->key.peer))
            continue;
        *q = (struct inquiry){{feed_inquiry_ended}, f};
        f->n_inquiries++;
        mk_discovery_sync(b->network->discovery, &q->sync, &peers[i], NULL);
    }
    feed_set_pause(f);
}

static void feed_enqueue(struct mk_feed *f, const struct mk_feed_cursor *here, struct mk_bytes item)
{
    struct queued *q = mk_alloc(sizeof *q + item.n);

    q->here = *here;
    q->lost = f->lost;
    f->lost = 0;
    q->number = f->came;
    q->at_ns = mk_now(f->env);
    q->n = item.n;
    memcpy(q->p, item.p, item.n);
    mk_list_add_tail(&f->queue, &q->node);
    if (++f->queued < FEED_QUEUE_MAX)
        return;
    f->full = true;
    feed_set_pause(f);
}

static struct mk_id feed_surface_of(const struct mk_feed *f)
{
    return mk_surface_id(f->spec, &f->bond->reference.stable_id);
}

static void feed_place(struct mk_feed *f, const struct mk_feed_cursor *at)
{
    f->cursor = *at;
    f->placed = true;
}

static void feed_follow_gap(struct mk_follow *fo, uint64_t from, uint64_t to)
{
    struct mk_feed *f = mk_follow_owner(fo);

    f->lost += to - from + 1;
    if (f->cbs.gap != NULL)
        f->cbs.gap(f, from, to);
}

/* Items that wait in the queue become losses before the next one. */
static void feed_follow_erased(struct mk_follow *fo)
{
    struct mk_feed *f = mk_follow_owner(fo);
    size_t n;
    const struct mk_erasures *e = mk_follow_erasures(fo, &n);
    uint64_t lost = 0;

    mk_list_each_of (struct queued, q, &f->queue, node) {
        bool erased = false;

        for (size_t i = 0; i < n && !erased; i++)
            erased = mk_erasures_at(e, i)->index == q->here.index;
        q->lost += lost;
        lost = 0;
        if (!erased || !mk_bond_continues(f->bond, &q->here.deployment))
            continue;
        lost = q->lost + 1;
        mk_list_del(&q->node);
        mk_free(q);
        f->queued--;
    }
    f->lost += lost;
}

static void feed_follow_commit(struct mk_follow *fo, uint64_t index, struct mk_bytes payload,
                               bool marker)
{
    struct mk_feed *f = mk_follow_owner(fo);
    struct mk_feed_cursor here = {feed_surface_of(f), f->bond->component.deployment, index,
                                  *mk_follow_hash(fo)};

    if (marker)
        return;
    f->reached = here;
    f->has_reached = true;
    if (mk_follow_is_erased(fo)) {
        feed_follow_gap(fo, index, index);
        return;
    }
    f->came++;
    mk_signal_raise(&f->signal, &payload);
    if (f->blocking) {
        feed_enqueue(f, &here, payload);
        return;
    }
    feed_place(f, &here);
    f->cbs.item(f, index, payload);
}

static void feed_follow_certified(struct mk_follow *fo, const struct mk_certificate *c)
{
    struct mk_feed *f = mk_follow_owner(fo);
    struct mk_feed_cursor begin = {.surface = feed_surface_of(f),
                                   .deployment = f->bond->component.deployment};

    (void)c;
    mk_bond_remember(f->bond, false);
    if (f->unsure)
        feed_inquire(f);
    if (f->placed || !mk_follow_position(fo, &begin.index, &begin.commit))
        return;
    feed_place(f, &begin);
    f->reached = begin;
    f->has_reached = true;
}

static bool feed_resumes_here(const struct mk_feed *f)
{
    return mk_bond_continues(f->bond, &f->options.after.deployment);
}

/** Has no member yet served the feed from the cursor that it was opened with? */
static bool feed_doubts_cursor(const struct mk_feed *f)
{
    return f->follow != NULL && mk_follow_certificate(f->follow) == NULL && f->cursor.index > 0 &&
           feed_resumes_here(f);
}

static void feed_follow_failed(struct mk_follow *fo, int status, const struct mk_fault *fault)
{
    struct mk_feed *f = mk_follow_owner(fo);
    struct mk_fault why = *fault;

    if (status == MK_EUNREACHABLE && feed_doubts_cursor(f) && mk_follow_was_contradicted(fo))
        status = mk_fault(&why, MK_ECONFLICT,
                          "%s: the cursor (item %llu) is of another history than the members "
                          "serve; if their operator began again, start without it",
                          f->spec->name, (unsigned long long)f->cursor.index);
    feed_end(f, status, &why);
}

static const struct mk_follow_cbs follow_cbs = {.commit = feed_follow_commit,
                                                .certified = feed_follow_certified,
                                                .gap = feed_follow_gap,
                                                .failed = feed_follow_failed,
                                                .erased = feed_follow_erased};

/** A deployment that began empty starts at index 1, so there is nothing to resume after. */
static struct mk_follow_options feed_starting_point(const struct mk_feed *f)
{
    const bool resumes = f->has_reached && mk_bond_continues(f->bond, &f->reached.deployment);

    if (resumes && (f->reached.index > 0 || mk_surface_keyed(f->spec->kind)))
        return (struct mk_follow_options){.from = mk_from_After,
                                          .after = {f->reached.index, f->reached.commit}};
    if (f->options.from == MK_FEED_NEWEST && !f->has_reached &&
        (!f->began || mk_bond_continues(f->bond, &f->reached.deployment)))
        return (struct mk_follow_options){.from = mk_from_Newest};
    return (struct mk_follow_options){.from = mk_from_Oldest};
}

static void feed_part_rebind(struct mk_bond_part *p)
{
    struct mk_feed *f = mk_container_of(p, struct mk_feed, part);
    int rv;

    if (f->ended != 0)
        return;
    feed_stop_inquiries(f);
    /* A position in another deployment is valid here if the state was carried between the two. */
    f->tracing = (f->began || f->has_reached) && f->bond->hosts.n == 0 &&
                 !mk_bond_continues(f->bond, &f->reached.deployment) && !mk_bond_trace(f->bond);
    if (f->tracing) {
        mk_follow_close(f->follow);
        f->follow = NULL;
        return;
    }
    if (mk_surface_keyed(f->spec->kind) && !mk_bond_continues(f->bond, &f->reached.deployment)) {
        feed_end(f, MK_ENOTFOUND, &(struct mk_fault){"the deployment has begun empty"});
        return;
    }
    f->unsure = f->options.from == MK_FEED_AFTER && f->came == 0 && f->bond->component.rebinds &&
                !feed_resumes_here(f);
    rv = mk_bond_follow(f->bond, &f->follow, f->spec, feed_starting_point(f), &follow_cbs, f);
    if (!f->has_reached && !f->began)
        f->reached.deployment = f->bond->component.deployment;
    f->began = true;
    if (rv == 0)
        mk_follow_tell_start(f->follow);
    if (rv == 0 && f->asks_all)
        mk_follow_ask_all(f->follow);
    if (rv != 0)
        feed_end(f, rv, NULL);
    else
        feed_set_pause(f);
}

static void feed_part_traced(struct mk_bond_part *p)
{
    if (mk_container_of(p, struct mk_feed, part)->tracing)
        feed_part_rebind(p);
}

bool mk_feed_continues(const struct mk_feed *f, const struct mk_id *deployment)
{
    return f->bond != NULL && mk_bond_continues(f->bond, deployment);
}

static void feed_part_end(struct mk_bond_part *p, int status, const struct mk_fault *fault)
{
    struct mk_feed *f = mk_container_of(p, struct mk_feed, part);

    feed_end(f, status, fault);
    f->bond = NULL;
}

static int feed_open(struct mk_bond *b, struct mk_feed **ret, const struct mk_surface_spec *spec,
                     const struct mk_feed_options *o, const struct mk_feed_cbs *cbs, void *owner)
{
    struct mk_id surface = mk_surface_id(spec, &b->reference.stable_id);
    struct mk_feed *f;

    if (o != NULL && o->from == MK_FEED_AFTER && !mk_id_eq(&o->after.surface, &surface))
        return MK_EINVALID;
    f = mk_alloc(sizeof *f);
    f->part = (struct mk_bond_part){.rebind = feed_part_rebind,
                                    .end = feed_part_end,
                                    .traced = feed_part_traced,
                                    .follows_state = true};
    f->bond = b;
    f->env = b->network->env;
    f->spec = spec;
    if (o != NULL)
        f->options = *o;
    f->has_reached = f->options.from == MK_FEED_AFTER;
    if (f->has_reached) {
        feed_place(f, &f->options.after);
        f->reached = f->options.after;
    }
    f->blocking = cbs == NULL;
    if (cbs != NULL)
        f->cbs = *cbs;
    f->owner = owner;
    mk_list_init(&f->queue);
    mk_list_add_tail(&b->parts, &f->part.node);
    if (b->bound)
        feed_part_rebind(&f->part);
    *ret = f;
    return 0;
}

int mk_feed_open(struct mk_bond *b, struct mk_feed **ret, const struct mk_surface_spec *spec,
                 const struct mk_feed_options *o, const struct mk_feed_cbs *cbs, void *owner)
{
    MK_ASSERT(spec->kind == MK_SURFACE_STREAM);
    return feed_open(b, ret, spec, o, cbs, owner);
}

int mk_feed_open_changes(struct mk_bond *b, struct mk_feed **ret,
                         const struct mk_surface_spec *spec, const struct mk_feed_cursor *after,
                         const struct mk_feed_cbs *cbs, void *owner)
{
    MK_ASSERT(mk_surface_keyed(spec->kind));
    return feed_open(b, ret, spec, &(struct mk_feed_options){MK_FEED_AFTER, *after}, cbs, owner);
}

void mk_feed_ask_all(struct mk_feed *f)
{
    f->asks_all = true;
    if (f->follow != NULL)
        mk_follow_ask_all(f->follow);
}

struct mk_feed_standing mk_feed_standing(struct mk_feed *f, const struct mk_id *deployment)
{
    struct mk_id commit;
    uint64_t delivered = 0;
    const bool current = f->follow != NULL && mk_follow_is_current(f->follow) &&
                         mk_follow_position(f->follow, &delivered, &commit) &&
                         delivered >= mk_follow_certificate(f->follow)->head.index;
    const struct mk_certificate *c = f->follow != NULL ? mk_follow_certificate(f->follow) : NULL;

    return (struct mk_feed_standing){current, mk_feed_continues(f, deployment), f->reached.index,
                                     c != NULL ? c->head.index : 0};
}

void mk_feed_close(struct mk_feed *f)
{
    if (f == NULL)
        return;
    mk_signal_close(&f->signal);
    feed_stop_inquiries(f);
    mk_follow_close(f->follow);
    if (f->bond != NULL)
        mk_list_del(&f->part.node);
    mk_list_each_of (struct queued, q, &f->queue, node)
        mk_free(q);
    mk_free(f);
}

struct mk_env *mk_feed_env(const struct mk_feed *f)
{
    return f->env;
}

struct mk_follow *mk_feed_follower(const struct mk_feed *f)
{
    return f->follow;
}

struct mk_signal *mk_feed_signal(struct mk_feed *f)
{
    return &f->signal;
}

uint64_t mk_feed_came(const struct mk_feed *f)
{
    return f->came;
}

unsigned mk_feed_held_up(const struct mk_feed *f)
{
    return f->full ? f->queued : 0;
}

void mk_feed_each_waiting(const struct mk_feed *f, uint64_t after,
                          bool (*cb)(const struct mk_feed_waiting *i, void *arg), void *arg)
{
    mk_list_each_of (const struct queued, q, &f->queue, node) {
        struct mk_feed_waiting i = {q->number, q->at_ns, MK_BYTES(q->p, q->n)};

        if (q->number > after && !cb(&i, arg))
            return;
    }
}

void *mk_feed_owner(const struct mk_feed *f)
{
    return f->owner;
}

void mk_feed_pause(struct mk_feed *f, bool paused)
{
    f->paused = paused;
    feed_set_pause(f);
}

uint64_t mk_feed_lost(const struct mk_feed *f)
{
    return f->lost_before;
}

bool mk_feed_cursor(const struct mk_feed *f, struct mk_feed_cursor *ret)
{
    if (f->placed)
        *ret = f->cursor;
    return f->placed;
}

static bool feed_has_item_or_ended(void *arg)
{
    const struct mk_feed *f = arg;

    return f->ended != 0 || f->queued > 0;
}

/** Nothing came; where nobody ever served it, why not. */
static int feed_no_item(const struct mk_feed *f, uint32_t timeout_ms, struct mk_fault *reterr)
{
    bool served = f->follow != NULL && mk_follow_certificate(f->follow) != NULL;
    struct mk_fault why = {""};

    if (!served)
        mk_bond_why_unserved(f->bond, &why);
    if (!served && why.text[0] == '\0')
        mk_fault(&why, 0, "members are linked, but none served it");
    if (f->bond->state == MK_BOND_READY && feed_doubts_cursor(f))
        return mk_fault(reterr, MK_ETIMEDOUT,
                        "%s: no item within %u ms: no member has confirmed the cursor (item %llu); "
                        "if this lasts, it may be of another history (%s)",
                        f->spec->name, timeout_ms, (unsigned long long)f->cursor.index, why.text);
    return mk_fault_from(reterr, MK_ETIMEDOUT, &why, "%s: no item within %u ms%s%s", f->spec->name,
                         timeout_ms, why.text[0] != '\0' ? ": " : "", why.text);
}

int mk_feed_next_wait(struct mk_feed *f, struct mk_bytes *ret, uint64_t *ret_index,
                      uint32_t timeout_ms, struct mk_arena *arena, struct mk_fault *reterr)
{
    struct mk_list *n;
    struct queued *q;

    MK_ASSERT(f->blocking);
    if (f->queued == 0 && f->ended == 0)
        mk_loop_run_until(f->bond->network->env, feed_has_item_or_ended, f, timeout_ms);
    n = mk_list_pop(&f->queue);
    if (n == NULL && f->ended != 0)
        return mk_fault_from(reterr, f->ended, &f->why, "%s", f->why.text);
    if (n == NULL)
        return feed_no_item(f, timeout_ms, reterr);
    q = mk_container_of(n, struct queued, node);
    if (--f->queued == FEED_QUEUE_MAX / 2) {
        f->full = false;
        feed_set_pause(f);
    }
    feed_place(f, &q->here);
    f->lost_before = q->lost;
    *ret = MK_BYTES(mk_arena_copy(arena, q->p, q->n), q->n);
    if (ret_index != NULL)
        *ret_index = q->here.index;
    mk_free(q);
    return 0;
}
