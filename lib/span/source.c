/* source.c - follows one member and queues its commits until the state has them (driver.h).
 *
 * Feeds open where the state stands, and a commit leaves the queue only when the state has passed
 * it. So restarts and new leaders miss nothing, and whatever is dropped here is fetched again. */
#include "span/driver.h"
#include "trouble.h"

#include <mosaik/handover.h>

#include <string.h>

#define QUEUE_COMMITS_MAX 256u
#define QUEUE_BYTES_MAX (4u << 20)
#define PAUSE_NS (5 * MK_S)

static const struct span_seat *source_seat(const struct span_source *src)
{
    return &src->driver->span->seats[src->seat];
}

static const struct mk_evidence_surface *source_cited(const struct span_source *src)
{
    return src->driver->span->rules.cited[source_seat(src)->member.role];
}

static void source_wake(struct span_source *src)
{
    mk_later(src->driver->loop, &src->driver->task);
}

struct span_cursor span_source_cursor(const struct span_source *src, unsigned surface)
{
    const struct span_history *h = span_seat_history(source_seat(src), &src->deployment);

    return h != NULL ? h->cursors[surface] : (struct span_cursor){0};
}

/* --- the queue -------------------------------------------------------------------------------- */

struct span_waiting *span_source_next(const struct span_source *src, const struct span_waiting *w)
{
    struct mk_list *next = w != NULL ? w->node.next : src->queue.next;

    return next != &src->queue ? mk_container_of(next, struct span_waiting, node) : NULL;
}

static void source_drop(struct span_source *src, struct span_waiting *w)
{
    mk_list_del(&w->node);
    src->queued--;
    src->queued_bytes -= w->size;
    mk_arena_done(&w->arena);
    mk_free(w);
}

static void source_enqueue(struct span_source *src, unsigned surface, const struct mk_exhibit *e)
{
    struct span_waiting *w = mk_alloc(sizeof *w);
    const struct mk_bytes copy = mk_encode_in(&w->arena, &mk_exhibit_type, e);

    w->since_ns = mk_now(src->driver->loop);
    w->surface = surface;
    w->after = src->feeds[surface].last;
    src->feeds[surface].last = e->index;
    w->size = copy.n;
    mk_list_add_tail(&src->queue, &w->node);
    src->queued++;
    src->queued_bytes += w->size;
    if (mk_decode(&w->exhibit, &mk_exhibit_type, copy, &w->arena, NULL) != 0)
        source_drop(src, w);
}

/* A commit that contradicts the state stays: observing it convicts the member. */
static void source_drop_observed(struct span_source *src)
{
    struct span_waiting *w;

    while ((w = span_source_next(src, NULL)) != NULL) {
        struct span_cursor last = span_source_cursor(src, w->surface);

        if ((w->exhibit.index > last.index && !last.retired) ||
            span_contradicts(&last, &w->exhibit))
            return;
        society_page_observed(src->driver->page, source_cited(src)[w->surface].spec, &w->exhibit);
        source_drop(src, w);
        src->trouble.text[0] = '\0';
    }
}

/* --- feeds ------------------------------------------------------------------------------------ */

static void source_evidence(struct coa_follower *follower, const struct mk_exhibit *e)
{
    struct span_feed *f = mk_container_of(follower, struct span_feed, follower);
    struct span_source *src = f->source;

    source_wake(src);
    if (!mk_id_eq(&e->certificate.head.deployment, &src->deployment))
        return; /* the bond has moved on, and the next sync follows it */
    f->received = e->certificate.head.index;
    source_enqueue(src, (unsigned)(f - src->feeds), e);
    if (src->queued >= QUEUE_COMMITS_MAX || src->queued_bytes >= QUEUE_BYTES_MAX)
        coa_follower_stop(follower);
}

static void source_note(struct span_source *src, const char *why)
{
    char hex[MK_ID_HEX];

    if (coa_trouble_note(&src->trouble, why))
        mk_host_log(src->driver->host, "the member %.40s is not observed: %s",
                    mk_id_hex(&source_seat(src)->member.stable_id, hex), why);
}

/* The next sync pauses the whole member, once its queue is empty. */
static void source_ended(struct coa_follower *follower, int status, const char *why)
{
    struct span_source *src = mk_container_of(follower, struct span_feed, follower)->source;

    if (status == MK_ERETIRED || src->seat >= src->driver->span->n_seats)
        return;
    src->failed = true;
    source_note(src, why);
    source_wake(src);
}

static const struct coa_follower_ops source_ops = {
    .evidence = source_evidence, .ended = source_ended, .pause_ns = PAUSE_NS, .resumes_maps = true};

static void source_open_feeds(struct span_source *src)
{
    const struct mk_evidence_surface *cited = source_cited(src);

    for (unsigned i = 0; i < SPAN_CITED_MAX && cited[i].spec != NULL; i++) {
        struct span_cursor last = span_source_cursor(src, i);
        struct span_feed *f = &src->feeds[i];

        if (last.retired || !coa_follower_idle(&f->follower))
            continue;
        f->schema = mk_surface_schema(cited[i].spec);
        f->last = last.index;
        coa_follower_start(&f->follower, src->bond, &cited[i], last.index, &last.commit);
    }
}

static void source_close_feeds(struct span_source *src)
{
    for (unsigned i = 0; i < SPAN_CITED_MAX; i++) {
        coa_follower_stop(&src->feeds[i].follower);
        src->feeds[i].received = 0;
    }
    while (src->queued > 0)
        source_drop(src, span_source_next(src, NULL));
}

/* --- the bond --------------------------------------------------------------------------------- */

static void source_bond_changed(struct mk_bond_watch *w, struct mk_bond *b)
{
    (void)b;
    source_wake(mk_container_of(w, struct span_source, watch));
}

static void source_unbind(struct span_source *src)
{
    source_close_feeds(src);
    if (src->bond != NULL)
        mk_bond_unwatch(src->bond, &src->watch);
    mk_bond_close(src->bond);
    src->bond = NULL;
    src->failed = false;
    src->handed_over = false;
}

void span_source_pause(struct span_source *src, const char *why)
{
    source_note(src, why);
    source_unbind(src);
    src->paused_ns = mk_now(src->driver->loop) + PAUSE_NS;
}

/* The enrolled record says where to begin; discovery brings newer ones of the same operator. */
static void source_bind(struct span_source *src)
{
    const struct span_seat *seat = source_seat(src);
    const struct mk_deployment *d = &seat->record;
    const char *role = span_role_label(src->driver->span, seat->member.role);
    struct mk_reference r = {.label = mk_str_of(role),
                             .stable_id = seat->member.stable_id,
                             .operator_ = {.some = true},
                             .has_version0 = d->version > 0,
                             .deployment = d->deployment,
                             .deployed_content = d->content_hash,
                             .roster = d->roster,
                             .addresses = d->addresses.v,
                             .n_addresses = d->addresses.n,
                             .trust = span_seat_trust(seat)};
    struct mk_fault fault;

    r.operator_.v = src->operator_ = *span_seat_operator(seat);
    src->enrolled = d->version;
    if (mk_bond_open(mk_host_network(src->driver->host), &src->bond, &r, &fault) == 0)
        mk_bond_watch(src->bond, &src->watch);
    else
        span_source_pause(src, fault.text);
}

static void source_notice_handover(struct span_source *src)
{
    struct mk_arena arena = {0};
    struct span_handover h;

    if (!src->handed_over)
        src->handed_ns = mk_now(src->driver->loop);
    src->handed_over = span_revision(src->driver->span) >= 2 &&
                       mk_bond_handed_over(src->bond, &h.record, &h.chain, &arena);
    mk_arena_done(&arena);
}

static void source_follow(struct span_source *src)
{
    uint64_t enrolled = source_seat(src)->record.version;
    struct mk_bond_status bond;

    mk_bond_status(src->bond, &bond);
    if (bond.state == MK_BOND_FAILED || (src->failed && src->queued == 0)) {
        span_source_pause(src, src->failed ? src->trouble.text : bond.text);
    } else if ((enrolled != src->enrolled && enrolled > bond.version) ||
               !mk_peer_eq(&src->operator_, span_seat_operator(source_seat(src)))) {
        source_unbind(src);
        source_wake(src);
    } else if (bond.state != MK_BOND_RESOLVING) {
        if (!mk_id_eq(&bond.deployment, &src->deployment))
            source_close_feeds(src);
        src->deployment = bond.deployment;
        source_notice_handover(src);
        if (src->queued == 0)
            source_open_feeds(src);
    }
}

static void source_change_hands(struct span_source *src)
{
    source_unbind(src);
    src->member = source_seat(src)->member;
    src->paused_ns = 0;
    src->suspect = false;
    src->trouble.text[0] = '\0';
}

void span_source_sync(struct span_source *src)
{
    if (memcmp(&src->member, &source_seat(src)->member, sizeof src->member) != 0)
        source_change_hands(src);
    if (source_seat(src)->activity.bars != 0) {
        source_unbind(src);
        return;
    }
    source_drop_observed(src);
    if (src->bond == NULL && mk_now(src->driver->loop) >= src->paused_ns)
        source_bind(src);
    if (src->bond != NULL)
        source_follow(src);
}

struct span_source *span_source_new(struct span_driver *d, size_t seat)
{
    struct span_source *src = mk_alloc(sizeof *src);

    src->driver = d;
    src->seat = seat;
    src->watch.changed = source_bond_changed;
    mk_list_init(&src->queue);
    for (unsigned i = 0; i < SPAN_CITED_MAX; i++)
        src->feeds[i] = (struct span_feed){src, {&source_ops, d->host}};
    return src;
}

void span_source_free(struct span_source *src)
{
    source_unbind(src);
    mk_free(src);
}
