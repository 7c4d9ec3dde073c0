/* driver.c - decides which commands go next (driver.h).
 *
 * The leader sends at once. The roster's other peers send what they have had for two seconds and
 * the state still lacks, so a member that the leader cannot reach or leaves out is heard anyway.
 *
 * Commands go in waves, and the next wave waits for all answers. A member has a place in only one
 * command of a wave. So a flood delays nobody else, and a refusal leaves no gap in its commits. */
#include "span/driver.h"

#include <mosaik/distrust.h>
#include <mosaik/distance.h>
#include <mosaik/handover.h>

#define GRACE_MS 2000u             /* that the leader has before the others send */
#define STALE_MS 2500u             /* machine time that lags more has stood still */
#define WAKING_MS 3000u            /* data wait so long for it to catch up */
#define RECHECK_NS (100 * MK_MS)   /* while something waits */
#define OBSERVE_BYTES (192u << 10) /* of evidence in one command */
#define RUN_QUICK_MS 300u   /* a Run that takes less may grow, and one of twice that must shrink */
#define ROOM_NS (60 * MK_S) /* a backlog waits so long for room in the machine */
#define WAVE_BYTES (2u << 20)
/* So that what sharing adds fits between OBSERVE_BYTES and MK_COMMAND_MAX. */
#define SHARED_LINKS_MAX 24u

struct batch {
    struct mk_exhibit exhibits[MK_EVIDENCE_MAX];
    struct mk_evidence_pointer pointers[MK_EVIDENCE_MAX];
    size_t n, bytes;
    struct mk_arena arena;
};

/* --- sending ---------------------------------------------------------------------------------- */

/* Rules run on the event loop, so slow ones get few items at a time. So does a role whose backlog
 * is short anyway, since the other members' fresh commits wait for each wave. */
static void driver_size_runs(struct span_source *src, const struct span_exec *x)
{
    const uint64_t took_ms = (mk_now(x->driver->loop) - x->sent_ns) / MK_MS;
    const uint64_t quick_ms = mk_host_patience_ms(x->driver->host, RUN_QUICK_MS, 4);

    if (took_ms > 2 * quick_ms)
        src->run_items = mk_max(src->run_items / 2, MK_EVIDENCE_MAX);
    else if (took_ms < quick_ms && x->full_run &&
             !x->driver->span->rules.recent_only[src->member.role])
        src->run_items = mk_min(src->run_items * 2, SPAN_RUN_ITEMS_MAX);
}

/* One bad exhibit refuses a whole Observe. Its members then go one by one, to find the cause. */
static void driver_executed(struct mk_exec *x, int status, const struct mk_outcome *outcome,
                            const struct mk_fault *fault)
{
    struct span_driver *d = mk_container_of(x, struct span_exec, exec)->driver;

    (void)outcome;
    d->executing--;
    d->retired |= status == MK_ERETIRED;
    if (status != 0)
        d->retry_ns = mk_now(d->loop) + RECHECK_NS;
    for (size_t i = 0; i < d->n_sources && i < d->span->n_seats; i++) {
        struct span_source *src = d->sources[i];

        if (src->sent != x)
            continue;
        if (status != 0 && src->suspect)
            span_source_pause(src, fault->text);
        driver_size_runs(src, mk_container_of(x, struct span_exec, exec));
        src->suspect = status != 0;
        src->sent = NULL;
    }
    mk_later(d->loop, &d->task);
}

static struct mk_exec *driver_next_exec(struct span_driver *d)
{
    return &d->wave[d->executing].exec;
}

static void driver_execute(struct span_driver *d, struct mk_bytes command, bool full_run)
{
    struct mk_exec *x = driver_next_exec(d);
    struct mk_buf tagged = {0};
    struct mk_fault fault;
    int rv;

    if (d->span->late) {
        mk_put_varint(&tagged, SPAN_LATE_TAG);
        mk_buf_put(&tagged, command.p, command.n);
        command = mk_buf_bytes(&tagged);
    }
    d->wave[d->executing++] = (struct span_exec){{driver_executed}, d, mk_now(d->loop), full_run};
    rv = mk_host_execute(d->host, x, command);
    mk_buf_done(&tagged);
    if (rv != 0)
        driver_executed(x, mk_fault(&fault, rv, "%s", mk_strerror(rv)), NULL, &fault);
}

static void driver_send(struct span_driver *d, const struct span_command *c,
                        const struct mk_exhibit *evidence)
{
    struct mk_buf command = {0};

    span_command_put(&command, c, evidence);
    driver_execute(d, mk_buf_bytes(&command), /* full_run= */ false);
    mk_buf_done(&command);
}

static void driver_seal(struct span_driver *d)
{
    driver_send(d, &(struct span_command){.tag = span_command_Seal}, NULL);
}

/* --- choosing --------------------------------------------------------------------------------- */

static bool driver_may_send(const struct span_driver *d, uint64_t since_ns)
{
    return mk_host_leads(d->host) ||
           mk_now(d->loop) - since_ns >= mk_host_patience_ms(d->host, GRACE_MS, 3) * MK_MS;
}

/* What lies between the state and a commit that waits. */
static struct span_skip driver_gap(const struct span_source *src, const struct span_waiting *w)
{
    return (struct span_skip){w->exhibit.pointer.member, (uint8_t)w->surface, src->deployment,
                              span_source_cursor(src, w->surface).index, w->exhibit.index};
}

static bool driver_must_enrol(const struct span_driver *d, const struct span_source *src,
                              const struct span_waiting *w)
{
    return w->exhibit.record.some &&
           w->exhibit.record.v.version > d->span->seats[src->seat].record.version &&
           span_source_may_enrol(src, &w->exhibit.record.v);
}

/* Since when a commit has waited without the state moving on its surface. */
static uint64_t driver_stalled_ns(const struct span_source *src, const struct span_waiting *w)
{
    return mk_max(w->since_ns, src->feeds[w->surface].moved_ns);
}

/* Another peer may have fetched the commits of a gap while they were still retained. It sends them
 * after one grace period, so this one waits for two. */
static bool driver_gap_may_close(const struct span_driver *d, const struct span_source *src,
                                 const struct span_waiting *w)
{
    const struct span_skip gap = driver_gap(src, w);

    return gap.after > 0 && gap.next > gap.after + 1 &&
           !d->span->rules.recent_only[src->member.role] && !driver_must_enrol(d, src, w) &&
           mk_now(d->loop) - driver_stalled_ns(src, w) <
               2 * mk_host_patience_ms(d->host, GRACE_MS, 3) * MK_MS;
}

/* Would the machine leave it waiting, until more peers report the gap before it? */
static bool driver_is_held(const struct span_driver *d, const struct span_source *src,
                           const struct span_waiting *w)
{
    const struct span_skip gap = driver_gap(src, w);

    return !driver_must_enrol(d, src, w) &&
           !span_may_skip(d->span, mk_host_trust(d->host), mk_host_roster(d->host), &gap);
}

/* Reports one gap of the source that is not reported yet. Every surface counts, not only that of
 * the first commit, or two peers could each wait for the other's report. */
static void driver_report_gap(struct span_driver *d, struct span_source *src)
{
    const struct span_waiting *w = NULL;
    unsigned seen = 0;

    while ((w = span_source_next(src, w)) != NULL) {
        const struct span_command c = {span_command_Skip, .u.skip = driver_gap(src, w)};
        const bool is_first = (seen >> w->surface & 1) == 0;

        seen |= 1u << w->surface;
        if (!is_first || !driver_is_held(d, src, w) || driver_gap_may_close(d, src, w) ||
            span_gap_reported(d->span, mk_host_peer(d->host), &c.u.skip))
            continue;
        if (w->after > c.u.skip.after) /* the commits are not gone: the state has gone back */
            span_source_pause(src, "it is read again from where the sealed log stands");
        else if (mk_trust_tolerates_liars(mk_host_trust(d->host), mk_host_roster(d->host)->epoch))
            driver_send(d, &c, NULL);
        return;
    }
}

/* A commit that lacks votes for a loss (losses.c) is sent at once, by the peers that have none. */
static bool driver_has_turn(const struct span_driver *d, const struct span_source *src,
                            const struct span_waiting *w)
{
    const struct mk_roster *r = mk_host_roster(d->host);
    const struct span_skip gap = driver_gap(src, w);
    const struct span_loss_vote own = {gap.member, gap.surface, *mk_host_peer(d->host),
                                       gap.deployment, gap.next};
    const size_t votes = gap.next > gap.after ? span_loss_votes(d->span, r, own) : 0;

    if (votes > 0 && votes < mk_trust_to_forge(mk_host_trust(d->host), r))
        return !span_loss_has_vote(d->span, &own);
    /* A burst takes many commands, which the others leave to a leader that makes progress. */
    return driver_may_send(d, w->burst != NULL ? driver_stalled_ns(src, w) : w->since_ns);
}

/* The source's first commit, if this peer is to send it now. */
static const struct span_waiting *driver_first(const struct span_driver *d,
                                               const struct span_source *src)
{
    const struct span_waiting *w = span_source_next(src, NULL);

    if (w == NULL || src->sent != NULL || src->handed_over)
        return NULL;
    return driver_has_turn(d, src, w) && !driver_is_held(d, src, w) &&
                   !driver_gap_may_close(d, src, w)
               ? w
               : NULL;
}

static size_t driver_allowance(const struct span_driver *d, const struct span_source *src)
{
    return span_allowance(d->span, &d->span->seats[src->seat]);
}

static bool driver_add(struct batch *b, const struct span_waiting *w)
{
    if (b->n == MK_EVIDENCE_MAX || (b->n > 0 && b->bytes + w->size > OBSERVE_BYTES))
        return false;
    b->exhibits[b->n] = w->exhibit;
    b->exhibits[b->n].record.some = false; /* the state has it */
    b->pointers[b->n++] = w->exhibit.pointer;
    b->bytes += w->size;
    return true;
}

/* Proves a commit by the certificate of the next one. Replicas then verify one set of signatures
 * for a run of commits, so observing gets cheaper when it falls behind. */
static void driver_share_certificate(struct mk_exhibit *e, const struct mk_exhibit *next,
                                     const struct mk_id *schema, struct mk_arena *arena)
{
    struct mk_chain_link *links;

    if (!mk_id_eq(&next->before, &e->pointer.commit) || next->marker ||
        next->between.n >= SHARED_LINKS_MAX ||
        next->certificate.head.epoch != e->certificate.head.epoch)
        return;
    links = mk_arena_take(arena, (next->between.n + 1) * sizeof *links);
    links[0] = (struct mk_chain_link){*schema, mk_hash(next->payload)};
    for (size_t i = 0; i < next->between.n; i++)
        links[i + 1] = next->between.v[i];
    e->between = (struct mk_evidence_links){links, next->between.n + 1};
    e->certificate = next->certificate;
}

/* A commit after a gap begins a command, so that driver_first() decides about it. */
static bool driver_may_join(const struct span_driver *d, const struct span_source *src,
                            const struct span_waiting *w)
{
    return w->burst == NULL && !driver_must_enrol(d, src, w) &&
           (w == span_source_next(src, NULL) || w->exhibit.index == w->after + 1);
}

/* Adds as many of a member's commits as fit. */
static void driver_add_run(struct span_driver *d, struct batch *b, struct span_source *src)
{
    const struct mk_id *schemas[MK_EVIDENCE_MAX];
    const struct span_waiting *w = NULL;
    size_t first = b->n, allowance = driver_allowance(d, src);

    while (b->n - first < allowance && (w = span_source_next(src, w)) != NULL &&
           driver_may_join(d, src, w) && driver_add(b, w)) {
        schemas[b->n - 1] = &src->feeds[w->surface].schema;
        src->sent = driver_next_exec(d);
        d->turn = src->seat + 1;
    }
    for (size_t i = b->n; i > first + 1; i--)
        driver_share_certificate(&b->exhibits[i - 2], &b->exhibits[i - 1], schemas[i - 1],
                                 &b->arena);
}

/* Sends commits of `first`, and of the members after it whose whole queue fits. Returns the bytes.
 */
static size_t driver_observe(struct span_driver *d, struct span_source *first)
{
    struct span_command c = {.tag = span_command_Observe};
    struct batch b = {.n = 0};

    driver_add_run(d, &b, first);
    for (size_t i = 1; i < d->n_sources && !first->suspect; i++) {
        struct span_source *src = d->sources[(first->seat + i) % d->n_sources];

        if (driver_first(d, src) == NULL || driver_allowance(d, src) == 0)
            continue;
        if (!src->suspect && b.n + src->queued <= MK_EVIDENCE_MAX)
            driver_add_run(d, &b, src);
        if (src->sent == NULL)
            break; /* it is the first of the next command */
    }
    c.u.observe.pointers = (struct span_pointers){b.pointers, b.n};
    driver_send(d, &c, b.exhibits);
    mk_arena_done(&b.arena);
    return b.bytes;
}

static size_t driver_room(const struct span_driver *d, struct span_source *src)
{
    const struct span *s = d->span;
    const size_t room = s->rules.backlog_room != NULL ? s->rules.backlog_room(s->inner) : SIZE_MAX;

    if (room > 0) {
        src->no_room_ns = 0;
        return room;
    }
    if (src->no_room_ns == 0)
        src->no_room_ns = mk_now(d->loop);
    return mk_now(d->loop) - src->no_room_ns < ROOM_NS ? 0 : SIZE_MAX;
}

/* Sends the next part of a burst. Returns the bytes. */
static size_t driver_run(struct span_driver *d, struct span_source *src,
                         const struct span_waiting *w)
{
    const size_t room = driver_room(d, src), allowance = driver_allowance(d, src);
    struct mk_arena arena = {0};
    struct mk_buf command = {0};
    struct span_run run;
    size_t bytes;

    if (room == 0)
        return 0;
    run = span_burst_run(src, w, mk_min(src->run_items, mk_min(room, allowance)), &arena);
    span_run_put(&command, &run);
    bytes = command.n;
    src->sent = driver_next_exec(d);
    d->turn = src->seat + 1;
    driver_execute(d, mk_buf_bytes(&command), run.items.n == src->run_items);
    mk_buf_done(&command);
    mk_arena_done(&arena);
    return bytes;
}

static void driver_enrol(struct span_driver *d, struct span_source *src,
                         const struct span_waiting *w)
{
    struct span_command c = {
        .tag = span_command_Enrol,
        .u.enrol = {d->span->seats[src->seat].member.role, w->exhibit.record.v}};

    src->sent = driver_next_exec(d);
    d->turn = src->seat + 1;
    driver_send(d, &c, NULL);
}

static void driver_hand_over(struct span_driver *d, struct span_source *src)
{
    struct span_command c = {.tag = span_command_Handover};
    struct mk_arena arena = {0};

    if (mk_bond_handed_over(src->bond, &c.u.handover.record, &c.u.handover.chain, &arena)) {
        src->sent = driver_next_exec(d);
        d->turn = src->seat + 1;
        driver_send(d, &c, NULL);
    }
    mk_arena_done(&arena);
}

static void driver_cross(struct span_driver *d, struct span_source *src)
{
    src->sent = driver_next_exec(d);
    d->turn = src->seat + 1;
    driver_execute(d, mk_buf_bytes(&src->command), /* full_run= */ false);
}

/* Would data be judged at a time that is long past? Then this sets machine time going. */
static bool driver_waits_for_time(struct span_driver *d, const struct span_waiting *w)
{
    const struct span_progress *p = &d->span->progress;
    uint64_t now = mk_now(d->loop), waking_ns;

    if (mk_host_time_ms(d->host) <= p->time_ms + STALE_MS)
        return false;
    waking_ns = mk_host_patience_ms(d->host, WAKING_MS, 6) * MK_MS;
    /* If it moves and still lags, our own clock is ahead, and more waiting would not help. */
    if (now - w->since_ns >= waking_ns && now - d->moved_ns < waking_ns && p->time_ms > 0)
        return false;
    if (p->wake_ms <= p->time_ms && d->executing == 0)
        driver_seal(d);
    return true;
}

static void driver_choose(struct span_driver *d)
{
    /* The others send little, since the leader may merely be behind. */
    unsigned most = mk_host_leads(d->host) ? SPAN_WAVE_MAX : 1;
    size_t turn = d->turn, bytes = 0;

    if (span_cases_due(d->span) && driver_may_send(d, d->due_ns)) {
        driver_seal(d);
        return;
    }
    if (mk_host_tolerates_liars(d->host)) {
        for (size_t i = 0; i < d->n_sources && d->executing == 0; i++)
            driver_report_gap(d, d->sources[i]);
    }
    for (size_t i = 0; i < d->n_sources && d->executing < most && bytes < WAVE_BYTES; i++) {
        struct span_source *src = d->sources[(turn + i) % d->n_sources];
        const struct span_waiting *w = driver_first(d, src);

        if (src->handed_over && driver_may_send(d, src->handed_ns))
            driver_hand_over(d, src);
        else if (src->command.n > 0 && driver_may_send(d, src->crossing_ns))
            driver_cross(d, src);
        /* In this order, so that machine time reaches the end of a waiting voice's minute. */
        if (w == NULL || driver_waits_for_time(d, w) || driver_allowance(d, src) == 0)
            continue;
        if (driver_must_enrol(d, src, w))
            driver_enrol(d, src, w);
        else if (w->burst != NULL)
            bytes += driver_run(d, src, w);
        else
            bytes += driver_observe(d, src);
    }
}

/* --- the loop --------------------------------------------------------------------------------- */

static void driver_resize(struct span_driver *d, size_t n)
{
    while (d->n_sources > n)
        span_source_free(d->sources[--d->n_sources]);
    for (; d->n_sources < n; d->n_sources++)
        d->sources[d->n_sources] = span_source_new(d, d->n_sources);
}

/* Notes since when the state has been as it is. */
static void driver_look(struct span_driver *d)
{
    uint64_t due = span_cases_due(d->span) ? span_cases_next(d->span) : UINT64_MAX;

    if (due != d->due)
        d->due_ns = mk_now(d->loop);
    if (d->span->progress.time_ms != d->time_ms)
        d->moved_ns = mk_now(d->loop);
    d->due = due;
    d->time_ms = d->span->progress.time_ms;
}

static void driver_turn(struct mk_task *t)
{
    struct span_driver *d = mk_container_of(t, struct span_driver, task);
    uint64_t now = mk_now(d->loop);
    bool waits = span_cases_due(d->span);

    driver_resize(d, d->retired ? 0 : d->span->n_seats);
    if (d->retired || !mk_host_founded(d->host))
        return;
    driver_look(d);
    for (size_t i = 0; i < d->n_sources; i++) {
        span_source_sync(d->sources[i]);
        waits = waits || d->sources[i]->queued > 0 || d->sources[i]->handed_over ||
                d->sources[i]->crossing || d->sources[i]->paused_ns > now;
    }
    if (d->executing == 0 && now >= d->retry_ns)
        driver_choose(d);
    if (waits)
        mk_timer_start(d->loop, &d->timer, now + RECHECK_NS);
}

static void driver_changed(struct mk_driver *driver)
{
    struct span_driver *d = mk_container_of(driver, struct span_driver, driver);

    mk_later(d->loop, &d->task);
}

static void driver_recheck(struct mk_timer *t)
{
    driver_changed(&mk_container_of(t, struct span_driver, timer)->driver);
}

static int driver_start(struct mk_driver *driver, struct mk_host *h, struct mk_fault *reterr)
{
    struct span_driver *d = mk_container_of(driver, struct span_driver, driver);

    (void)reterr;
    d->host = h;
    d->loop = mk_host_loop(h);
    society_page_start(d->page, h);
    driver_changed(driver);
    return 0;
}

static void driver_stop(struct mk_driver *driver)
{
    struct span_driver *d = mk_container_of(driver, struct span_driver, driver);

    driver_resize(d, 0);
    mk_later_cancel(&d->task);
    mk_timer_stop(&d->timer);
    society_page_free(d->page);
    mk_arena_done(&d->pins.arena);
    mk_free(d);
}

static bool driver_page(struct mk_driver *driver, struct mk_str path, struct mk_buf *ret)
{
    return society_page_get(mk_container_of(driver, struct span_driver, driver)->page, path, ret);
}

struct mk_driver *span_driver_new(struct mk_machine *of)
{
    static const struct mk_driver_ops ops = {.start = driver_start,
                                             .changed = driver_changed,
                                             .status = span_report_status,
                                             .metrics = span_report_metrics,
                                             .page = driver_page,
                                             .stop = driver_stop};
    struct span_driver *d = mk_alloc(sizeof *d);

    d->driver.ops = &ops;
    d->span = span_within(of);
    d->task.cb = driver_turn;
    d->timer.cb = driver_recheck;
    return &d->driver;
}

int span_service_driver(struct mk_driver **ret, const struct coa_start *s, struct mk_fault *reterr)
{
    struct span_driver *d;

    (void)reterr;
    *ret = s->member ? span_driver_new(s->machine) : NULL;
    if (!s->member)
        return 0;
    d = mk_container_of(*ret, struct span_driver, driver);
    d->page = society_page_new(s);
    if (s->coalition != NULL)
        span_pins_take(&d->pins, s->coalition);
    return 0;
}
