/* source.c - follows one member and queues its commits until the state has them (driver.h).
 *
 * Feeds open where the state stands, and a commit leaves the queue only when the state has passed
 * it. So restarts and new leaders miss nothing, and whatever is dropped here is fetched again.
 *
 * Commits come in bursts, each under one certificate. A short one is queued as exhibits, which can
 * share a command with those of other members. Any other stays whole, and is sent in Runs. A feed
 * stops while the queue is full, and the member keeps the rest. */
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
    src->feeds[w->surface].queued--;
    src->queued_bytes -= w->size;
    mk_burst_free(w->burst);
    mk_arena_done(&w->arena);
    mk_free(w);
}

static void source_append(struct span_feed *f, struct span_waiting *w, uint64_t last)
{
    struct span_source *src = f->source;

    w->since_ns = mk_now(src->driver->loop);
    w->surface = (unsigned)(f - src->feeds);
    w->after = f->last;
    f->last = last;
    f->queued++;
    mk_list_add_tail(&src->queue, &w->node);
    src->queued++;
    src->queued_bytes += w->size;
}

static bool source_is_full(const struct span_source *src)
{
    return src->queued >= QUEUE_COMMITS_MAX || src->queued_bytes >= QUEUE_BYTES_MAX;
}

static void source_enqueue(struct span_feed *f, const struct mk_exhibit *e)
{
    struct span_waiting *w = mk_alloc(sizeof *w);
    const struct mk_bytes copy = mk_encode_in(&w->arena, &mk_exhibit_type, e);

    w->size = copy.n;
    source_append(f, w, e->index);
    if (mk_decode(&w->exhibit, &mk_exhibit_type, copy, &w->arena, NULL) != 0)
        source_drop(f->source, w);
}

/* Queues the commits from `first` on, until the queue is full. */
static void source_enqueue_exhibits(struct span_feed *f, const struct mk_burst *b, uint64_t first)
{
    const size_t skipped = (size_t)(first - b->first), n = b->n - skipped;
    struct mk_chain_link *links = mk_alloc(n * sizeof *links);
    struct mk_exhibit e;

    for (size_t i = 0; i < n; i++)
        links[i] = b->v[skipped + i].link;
    for (size_t i = 0; i < n && (i == 0 || !source_is_full(f->source)); i++) {
        if (!span_burst_exhibit(b, &e, first + i, &source_cited(f->source)[f - f->source->feeds]))
            continue;
        e.between = (struct mk_evidence_links){links + i + 1, n - i - 1};
        source_enqueue(f, &e);
    }
    mk_free(links);
}

/* Moves a burst past what the state has. False: nothing of it is left to send. */
static bool source_advance_burst(struct span_source *src, struct span_waiting *w, uint64_t cursor)
{
    const struct mk_burst *b = w->burst;
    const uint64_t end = b->first + b->n;
    uint64_t *next = &w->exhibit.index;

    for (; *next <= cursor && *next < end; ++*next) {
        const struct mk_burst_commit *c = &b->v[*next - b->first];

        society_page_observed(
            src->driver->page, source_cited(src)[w->surface].spec,
            &(struct mk_exhibit){b->shared.pointer, .marker = c->marker, .payload = c->payload});
        src->trouble.text[0] = '\0';
    }
    *next = span_burst_next(b, *next);
    return *next < end;
}

/* A commit that contradicts the state stays: observing it convicts the member. */
static void source_drop_observed(struct span_source *src)
{
    struct span_waiting *w;

    while ((w = span_source_next(src, NULL)) != NULL) {
        struct span_cursor last = span_source_cursor(src, w->surface);

        if (w->burst != NULL) {
            if (!last.retired && source_advance_burst(src, w, last.index))
                return;
        } else if ((w->exhibit.index > last.index && !last.retired) ||
                   span_contradicts(&last, &w->exhibit)) {
            return;
        } else {
            society_page_observed(src->driver->page, source_cited(src)[w->surface].spec,
                                  &w->exhibit);
        }
        source_drop(src, w);
        src->trouble.text[0] = '\0';
    }
}

/* --- feeds ------------------------------------------------------------------------------------ */

static bool source_wants_recent_only(const struct span_source *src)
{
    return src->driver->span->rules.recent_only[source_seat(src)->member.role];
}

/* The first commit of the burst that is to be observed. */
static uint64_t source_first_wanted(const struct span_source *src, const struct mk_burst *b)
{
    if (!source_wants_recent_only(src))
        return b->first;
    for (size_t i = 0; i < b->n; i++) {
        if (b->v[i].omitted) /* it is read again once the cursor has come that far */
            return b->first;
    }
    return b->first + mk_sub_sat(b->n, MK_EVIDENCE_LINKS_MAX + 1);
}

/* Before there are Runs, exhibits go as far as they can without a loss. Where they cannot, the
 * burst waits for the revision. */
static bool source_wants_exhibits(const struct span_feed *f, const struct mk_burst *b,
                                  uint64_t first)
{
    const struct span_source *src = f->source;
    const uint64_t end = b->first + b->n;
    struct mk_exhibit e;

    if (end - first > MK_EVIDENCE_MAX)
        return false;
    for (uint64_t i = first; i < end; i++) {
        if (!span_burst_exhibit(b, &e, i, &source_cited(src)[f - src->feeds]))
            return false;
    }
    return true;
}

static void source_enqueue_burst(struct span_feed *f, struct mk_burst *b)
{
    const uint64_t first = source_first_wanted(f->source, b);
    struct span_waiting *w;

    if (source_wants_exhibits(f, b, first)) {
        source_enqueue_exhibits(f, b, first);
        mk_burst_free(b);
        return;
    }
    w = mk_alloc(sizeof *w);
    *w = (struct span_waiting){.size = b->bytes, .exhibit = b->shared, .burst = b};
    w->exhibit.index = span_burst_next(b, first);
    source_append(f, w, b->first + b->n - 1);
}

static void source_burst(struct coa_follower *follower, struct mk_burst *b)
{
    struct span_feed *f = mk_container_of(follower, struct span_feed, follower);
    struct span_source *src = f->source;
    const struct mk_head *head = &b->shared.certificate.head;

    source_wake(src);
    /* If the bond has moved on, or the seat has gone, the next sync follows. */
    if (!mk_id_eq(&head->deployment, &src->deployment) || src->seat >= src->driver->span->n_seats) {
        mk_burst_free(b);
        return;
    }
    f->received = head->index;
    source_enqueue_burst(f, b);
    if (source_is_full(src))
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
    .burst = source_burst, .ended = source_ended, .pause_ns = PAUSE_NS};

static void source_open_feeds(struct span_source *src)
{
    const struct mk_evidence_surface *cited = source_cited(src);
    const unsigned n = span_role_surfaces(src->driver->span, source_seat(src)->member.role);

    for (unsigned i = 0; i < n; i++) {
        struct span_cursor last = span_source_cursor(src, i);
        struct span_feed *f = &src->feeds[i];

        if (last.retired || f->queued > 0 || !coa_follower_idle(&f->follower))
            continue;
        f->schema = mk_surface_schema(cited[i].spec);
        f->last = span_cursor_has_hash(&last) ? last.index : 0;
        coa_follower_start(&f->follower, src->bond, &cited[i], f->last, &last.commit);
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
    mk_bond_close(src->pinned);
    src->bond = src->pinned = NULL;
    src->failed = false;
    src->handed_over = false;
    src->crossing = false;
    src->traced = MK_ZERO_ID;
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
                             .trust = span_verified_trust(seat)};
    struct mk_fault fault;

    r.operator_.v = src->operator_ = *span_seat_operator(seat);
    src->enrolled = d->version;
    src->opened_ns = mk_now(src->driver->loop);
    src->anchored = span_has_owners(seat);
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
    src->handed_over = mk_bond_handed_over(src->bond, &h.record, &h.chain, &arena) &&
                       span_source_may_enrol(src, &h.record);
    mk_arena_done(&arena);
}

/* What is queued of a deployment that has been replaced could not be fetched again. */
static bool source_finishes_deployment(const struct span_source *src,
                                       const struct mk_bond_status *bond)
{
    return src->queued > 0 && !mk_id_eq(&bond->deployment, &src->deployment) &&
           mk_id_eq(&source_seat(src)->record.deployment, &src->deployment);
}

static void source_notice_carry(struct span_source *src)
{
    const enum span_crossing crossing = span_source_cross(src);

    if (crossing == SPAN_CROSSING_NONE) {
        if (src->crossing && !src->suspect)
            src->trouble.text[0] = '\0';
        src->crossing = false;
        return;
    }
    if (!src->crossing)
        src->crossing_ns = mk_now(src->driver->loop);
    src->crossing = true;
    source_close_feeds(src);
}

static void source_follow(struct span_source *src)
{
    uint64_t enrolled = source_seat(src)->record.version;
    struct mk_bond_status bond;

    mk_bond_status(src->bond, &bond);
    if (span_source_has_strayed(src, &bond) && bond.state != MK_BOND_FAILED) {
        source_unbind(src);
        source_wake(src);
    } else if (span_source_weigh_offer(src) || span_source_breaks_pin(src, &bond)) {
        source_close_feeds(src);
        if (!src->crossing)
            src->crossing_ns = mk_now(src->driver->loop);
        src->crossing = true;
    } else if (bond.state == MK_BOND_FAILED || (src->failed && src->queued == 0)) {
        span_source_pause(src, src->failed ? src->trouble.text : bond.text);
    } else if ((enrolled != src->enrolled && enrolled > bond.version) ||
               !mk_peer_eq(&src->operator_, span_seat_operator(source_seat(src)))) {
        source_unbind(src);
        source_wake(src);
    } else if (bond.state != MK_BOND_RESOLVING && !source_finishes_deployment(src, &bond)) {
        if (!mk_id_eq(&bond.deployment, &src->deployment))
            source_close_feeds(src);
        src->deployment = bond.deployment;
        source_notice_handover(src);
        source_notice_carry(src);
        if (!src->failed && !src->crossing)
            source_open_feeds(src);
    }
}

static void source_change_hands(struct span_source *src)
{
    source_unbind(src);
    src->member = source_seat(src)->member;
    src->paused_ns = 0;
    src->refused_version = 0;
    src->suspect = false;
    src->trouble.text[0] = '\0';
}

/* Waiting for the member's allowance is no sign that the other peers lack a commit. */
static void source_note_progress(struct span_source *src)
{
    const struct span *s = src->driver->span;

    for (unsigned i = 0; i < SPAN_CITED_MAX; i++) {
        const struct coa_range checkpoints = span_checkpoints_of(s, source_seat(src), i);
        const uint64_t cursor = span_source_cursor(src, i).index;
        struct span_feed *f = &src->feeds[i];

        if (f->cursor != cursor || f->checkpoints != checkpoints.end - checkpoints.first ||
            span_allowance(s, source_seat(src)) == 0)
            f->moved_ns = mk_now(src->driver->loop);
        f->cursor = cursor;
        f->checkpoints = checkpoints.end - checkpoints.first;
    }
}

/* A rewind or a snapshot may move a cursor back, to commits that have left the queue. Sending the
 * rest of the queue would turn those into a gap. */
static bool source_has_gone_back(const struct span_source *src)
{
    for (unsigned i = 0; i < SPAN_CITED_MAX; i++) {
        if (span_source_cursor(src, i).index < src->feeds[i].cursor)
            return true;
    }
    return false;
}

/* Reads again from where the state stands, if that gives more than the queue has. */
static void source_check_queue(struct span_source *src)
{
    const struct span_waiting *w = span_source_next(src, NULL);

    if (w != NULL && w->burst != NULL && w->burst->v[w->exhibit.index - w->burst->first].omitted)
        source_close_feeds(src);
}

void span_source_sync(struct span_source *src)
{
    mk_buf_clear(&src->command);
    if (memcmp(&src->member, &source_seat(src)->member, sizeof src->member) != 0)
        source_change_hands(src);
    if (source_seat(src)->activity.bars != 0) {
        src->refused_version = 0;
        source_unbind(src);
        return;
    }
    if (source_has_gone_back(src))
        source_close_feeds(src);
    source_drop_observed(src);
    source_check_queue(src);
    if (src->bond == NULL && mk_now(src->driver->loop) >= src->paused_ns)
        source_bind(src);
    if (src->bond != NULL)
        source_follow(src);
    source_note_progress(src); /* last, since the deployment may have changed */
}

struct span_source *span_source_new(struct span_driver *d, size_t seat)
{
    struct span_source *src = mk_alloc(sizeof *src);

    src->driver = d;
    src->seat = seat;
    src->run_items = MK_EVIDENCE_MAX;
    src->watch.changed = source_bond_changed;
    mk_list_init(&src->queue);
    for (unsigned i = 0; i < SPAN_CITED_MAX; i++)
        src->feeds[i] = (struct span_feed){src, {&source_ops, d->host}};
    return src;
}

void span_source_free(struct span_source *src)
{
    source_unbind(src);
    mk_buf_done(&src->command);
    mk_free(src);
}
